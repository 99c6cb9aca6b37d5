/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the package of a program from another member, by a channel (request/channel.h). */
#ifndef BLX_PROGRAMS_SOURCE_H
#define BLX_PROGRAMS_SOURCE_H

#include "systemd/member/programs/store.h"

/* A source fails if it sends no byte for this time, or does not answer a request for that. */
#define BLX__SOURCE_SILENCE_MS 15000
#define BLX__SOURCE_ANSWER_MS  5000

struct blx__program_source;

/* Neither is called inside a function of this file. Both may close the source. */
struct blx__program_source_cbs {
	/* The next bytes, possibly none, of a package with this size. The source then waits for
	 * blx__program_source_read(). */
	void (*on_bytes)(void *data, uint64_t size, const uint8_t *bytes, size_t len);
	/* BLX_ENOENT: the node lacks the program. BLX_EBUSY: it sends to enough others. */
	void (*on_failure)(void *data, const blx_error *why);
};

/* Asks for the bytes from the offset on. NULL: out of memory, or the member stops. */
struct blx__program_source *blx__program_source_open(struct blx__host_programs *programs,
	const char *node, const char *digest, uint64_t offset,
	const struct blx__program_source_cbs *cbs, void *data);

/* Asks for more bytes. False: as for NULL above. */
bool blx__program_source_read(struct blx__program_source *source);

/* No callback follows. NULL is allowed. */
void blx__program_source_close(struct blx__program_source *source);

#endif
