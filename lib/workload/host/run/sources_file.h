/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps run/saved_sources.h in the file "unit-sources" of the data directory. The file need not
 * outlast a boot, so nothing syncs it. Loop thread only.
 */
#ifndef BLX_HOST_SOURCES_FILE_H
#define BLX_HOST_SOURCES_FILE_H

#include "core/os/env.h"
#include "workload/host/run/saved_sources.h"

struct blx__sources_file {
	struct blx__saved_sources saved;
	struct blx__env *env; /* borrowed */
	char *path;           /* owned */
	int64_t boot;
	struct blx__work work;
	struct blx__buf bytes; /* that the work writes */
	blx_error error;       /* of the work */
	bool is_writing;
};

/* Reads the file. NULL: out of memory. Blocks. */
struct blx__sources_file *blx__sources_file_open(
	struct blx__env *env, const char *data_dir, int64_t boot);

/* Lets a worker write what has changed. This and the following allow NULL. */
void blx__sources_file_update(struct blx__sources_file *file);

bool blx__sources_file_is_idle(const struct blx__sources_file *file);

void blx__sources_file_destroy(struct blx__sources_file *file);

#endif
