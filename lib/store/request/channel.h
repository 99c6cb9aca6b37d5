/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The requests and answers of BLX__OP_CHANNEL. A channel carries bytes between a client and
 * blixard-helper on the host of one member. The client chooses the id, and each read and write
 * names its offset in the stream, so every request may be repeated. Pure.
 */
#ifndef BLX_REQUEST_CHANNEL_H
#define BLX_REQUEST_CHANNEL_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/base/program_dir.h"

#include <blixard/record.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum bytes in one write, and in the answer to one read. */
#define BLX__CHANNEL_PIECE_MAX (256 * 1024)

/* Maximum wait of one read. */
#define BLX__CHANNEL_WAIT_MAX_MS 10000

/* Maximum length of a line of the helper's protocol, with its newline. */
#define BLX__CHANNEL_LINE_MAX 16384

/* Of "blixard-helper programs". */
#define BLX__PROGRAMS_SOCKET "/run/blixard-programs.socket"

/* The numbers of these enums go over the wire. */
enum blx__channel_step {
	BLX__CHANNEL_OPEN = 1,
	BLX__CHANNEL_READ = 2, /* answer: u8, 1 if no byte follows these; then the bytes */
	BLX__CHANNEL_WRITE = 3,
	BLX__CHANNEL_CLOSE = 4
};

enum blx__channel_kind {
	BLX__CHANNEL_SERVICE_LOGS = 1, /* number: lines; amount: age in ms, 0: any */
	BLX__CHANNEL_VM_LOGS = 2,      /* likewise */
	BLX__CHANNEL_INSPECT = 3,
	BLX__CHANNEL_CONSOLE = 4,
	BLX__CHANNEL_BALLOON = 5,      /* amount: MiB */
	BLX__CHANNEL_DISK_READ = 6,    /* number: index in the record's disks */
	BLX__CHANNEL_DISK_WRITE = 7,   /* number: likewise; amount: size of the image */
	BLX__CHANNEL_EXEC = 8,         /* request/exec.h */
	BLX__CHANNEL_PROGRAM_READ = 9, /* amount: offset in the package */
	BLX__CHANNEL_PROGRAM_WRITE = 10,
	BLX__CHANNEL_DATA = 11 /* describes the directory of a service's data */
};

enum blx__channel_flags {
	BLX__CHANNEL_FOLLOW = 1, /* logs */
	BLX__CHANNEL_JSON = 2,   /* logs */
	BLX__CHANNEL_REPLACE = 4 /* BLX__CHANNEL_DISK_WRITE */
};

/* Everything that a client chooses of the helper's request. */
struct blx__channel_spec {
	uint8_t kind;  /* enum blx__channel_kind */
	uint8_t flags; /* enum blx__channel_flags */
	char name[BLX_NAME_SIZE];
	uint32_t number;
	uint64_t amount;               /* at most INT64_MAX */
	char digest[BLX__DIGEST_SIZE]; /* of a program; empty for other kinds */
};

static inline bool blx__channel_is_of_program(const struct blx__channel_spec *spec)
{
	return spec->kind == BLX__CHANNEL_PROGRAM_READ || spec->kind == BLX__CHANNEL_PROGRAM_WRITE;
}

struct blx__channel_ask {
	uint64_t min_revision; /* the replicas must have reached it */
	char node[BLX_NAME_SIZE];
	uint64_t id;
	uint8_t step;                  /* enum blx__channel_step */
	struct blx__channel_spec spec; /* OPEN */
	uint64_t offset;               /* READ: the member may forget earlier bytes; WRITE */
	uint32_t wait_ms;              /* READ: for the first byte */
	const uint8_t *bytes;          /* WRITE; borrowed */
	size_t len;
};

void blx__channel_ask_put(struct blx__buf *buf, const struct blx__channel_ask *ask);

/* BLX_EPROTO: the request is malformed. */
int blx__channel_ask_get(const void *body, size_t len, struct blx__channel_ask *ret_ask);

/* Decodes a line of the helper, without its newline. Returns 0 for success, 1 for a report of
 * progress, or the helper's failure with its message. BLX_EPROTO: the line is malformed.
 * *ret_size is its field "size", or 0. */
int blx__channel_answer_get(const void *line, size_t len, uint64_t *ret_size, blx_error *error);

#endif
