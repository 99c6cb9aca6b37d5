/* SPDX-License-Identifier: Apache-2.0 */
/* Injects faults into the calls of a file system, which is the host's or a simulated disk. */
#ifndef BLX_TESTS_FAULTY_FILES_H
#define BLX_TESTS_FAULTY_FILES_H

#include "core/os/files.h"

/* The other calls pass unseen. */
enum file_call {
	CALL_OPEN = 1 << 0,
	CALL_CREATE = 1 << 1, /* an open with BLX__OPEN_CREATE */
	CALL_READ = 1 << 2,
	CALL_SIZE = 1 << 3,
	CALL_LIST = 1 << 4,
	CALL_WRITE = 1 << 5,
	CALL_RESIZE = 1 << 6, /* allocate and truncate */
	CALL_RENAME = 1 << 7,
	CALL_REMOVE = 1 << 8,
	CALL_SYNC = 1 << 9,
	CALL_SYNC_DIR = 1 << 10
};

/* Returns 0, or the code with which the call fails. */
typedef int (*faulty_files_hook)(enum file_call call, const char *path, void *data);

struct faulty_files {
	struct blx__files files;            /* for the code under test */
	struct blx__files_ops ops;          /* a test may replace any of them */
	const struct blx__files_ops *inner; /* borrowed */
	faulty_files_hook before;           /* a call that fails here has no effect */
	faulty_files_hook after;            /* a call that fails here had its effect; may be NULL */
	void *data;
};

void faulty_files_init(struct faulty_files *faulty, const struct blx__files *inner,
	faulty_files_hook before, void *data);

#endif
