/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A process that parses a URL or an archive. It runs as the user nobody, has no descriptor that can
 * change the store, and only sends records through a pipe. The helper trusts none of them.
 */
#ifndef BLX_HELPER_CHILD_H
#define BLX_HELPER_CHILD_H

#include "program.h"

#include <sys/types.h>

enum record_type {
	RECORD_END = 1,
	RECORD_FAILURE, /* body: why. size: the seconds that a server asks to wait, or 0 */
	RECORD_MISSING, /* body: which library the host lacks */
	RECORD_DATA,    /* body: the next bytes of the download or of the file */
	/* An entry of an archive, plus its enum blx__archive_type. body: the path, a NUL, and the
	 * target of a link. */
	RECORD_ENTRY
};

struct record_head {
	uint64_t size; /* that the file or the download claims to have; 0: unknown */
	uint32_t len;  /* of the body, at most PROGRAM_CHUNK */
	uint16_t type; /* enum record_type */
	uint16_t mode; /* of an entry. Of a download, 1: it has a Content-Encoding */
};

struct record {
	struct record_head head;
	char body[PROGRAM_CHUNK + 2]; /* two NULs follow the body */
};

struct child {
	struct program *program; /* borrowed */
	pid_t pid;               /* 0: none */
	int fd;
	int failure_code; /* of RECORD_FAILURE */
};

/* Runs work(argument) in a new process, whose standard input is input_fd. Call child_finish() also
 * after a failure. */
int child_start(struct child *child, void (*work)(const void *argument), const void *argument,
	int input_fd);

/* Waits for the next record. Returns the failures of the child as errors, so the type is
 * RECORD_END, RECORD_DATA, an entry, or unknown. */
int child_receive(struct child *child, struct record *ret_record);

/* Ends the process. */
void child_finish(struct child *child);

/* ---- in the child ---- */

/* Ends the process if the helper has gone. */
void child_send(struct record_head head, const void *body);

/* Sends RECORD_FAILURE or RECORD_MISSING, and ends the process. */
__attribute__((noreturn, format(printf, 2, 3))) void child_fail(
	enum record_type type, const char *format, ...);

/* From here on the process can open nothing, start nothing, and take only a limited memory. */
void child_confine(void);

struct download {
	char *url;           /* owned, like the next; both may have a token */
	char *authorization; /* the whole line of that header; NULL: none */
	bool decodes;        /* the Content-Encoding of the response */
};

/* The work for a struct download. RECORD_END follows when it returns. */
void child_download(const void *download);

/* ---- token.c ---- */

/* Takes the URL and the secret from the request. Call download_finish() also after a failure. */
int download_init(struct download *download, const struct program *program);
void download_finish(struct download *download);

#endif
