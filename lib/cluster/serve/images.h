/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends snapshot files: pieces of the durable snapshots to members that lag, and snapshots
 * made for a client that saves one. A worker does all file work. Loop thread only.
 *
 * The file for a client lies in the data directory, or in memory if that disk is full.
 *
 * snapshot.install_rate limits the pieces for learners, over all groups of this member. Each tick
 * adds to a credit. Requests without credit wait in one queue, so installs take turns. Pieces for
 * voters are not limited, because a majority may depend on them.
 */
#ifndef BLX_SERVE_IMAGES_H
#define BLX_SERVE_IMAGES_H

#include "cluster/snapshot/snapshot.h"
#include "store/request/request.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Maximum number of files made for clients, and how long a file stays after it was last read. */
#define BLX__SAVES_MAX 4
#define BLX__SAVE_MS   60000

struct blx__images {
	struct blx__group *group;   /* borrowed */
	struct blx__images *system; /* borrowed; those of the system group */
	/* Of the system group: the bytes that all groups may send now, and when that was increased.
	 */
	int64_t credit;
	uint64_t credit_ns;
	struct {
		uint64_t token; /* 0: free */
		uint64_t used_ns;
		uint64_t size;
		struct blx__files *memory; /* owned; has the file if the disk was full, else NULL */
		bool ready;
		bool is_read; /* to its end; it stays for a retry, until the next file is made */
	} saves[BLX__SAVES_MAX];
	unsigned works;
	atomic_bool cancel; /* ANY THREAD */
};

void blx__images_init(
	struct blx__images *images, struct blx__group *group, struct blx__images *system);

/* Removes the files made for clients and cancels work under way. */
void blx__images_finish(struct blx__images *images);
void blx__images_tick(struct blx__images *images);
bool blx__images_idle(const struct blx__images *images);

/* Takes over a request with op SNAP_PIECE or IMAGE_PIECE. */
void blx__images_add(struct blx__images *images, struct blx__request *request);

/* The content of a backup. */
struct blx__save_source {
	struct blx__image *images[BLX__GROUPS_MAX]; /* borrowed; all but the first may be NULL */
	/* Makes one image of them, on a worker. NULL: the first is the content. */
	int (*join)(
		struct blx__image *const *images, struct blx__image **ret_image, blx_error *error);
	enum blx__snapshot_consistency consistency;
};

/* Takes over a request with op SNAP_MAKE, and writes its file. The source is borrowed until return.
 */
void blx__images_save(struct blx__images *images, struct blx__request *request,
	const struct blx__save_source *source);

/* Removes files that a killed process left. Call before the loop runs. */
void blx__images_clean(struct blx__group *group);

#endif
