/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/stay.h"

#include "core/os/text_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void blx__stay_path(const char *run_dir, const char *manager, const char *unit,
	char ret_path[BLX__STAY_PATH_SIZE])
{
	(void)snprintf(ret_path, BLX__STAY_PATH_SIZE, "%s/stay/%s/%s", run_dir,
		manager[0] != '\0' ? manager : "system", unit);
}

/* A note that cannot be read, for lack of descriptors, still is one. No hold has its token. */
uint64_t blx__stay_get(const char *run_dir, const char *manager, const char *unit)
{
	char path[BLX__STAY_PATH_SIZE];
	char text[32];
	uint64_t epoch;

	blx__stay_path(run_dir, manager, unit, path);
	if (access(path, F_OK) != 0) {
		return 0;
	}
	blx__kernel_file_read(path, text, sizeof text);
	epoch = strtoull(text, NULL, 10);
	return epoch != 0 ? epoch : UINT64_MAX;
}

int blx__stay_set(const char *run_dir, const char *manager, const char *unit, uint64_t epoch,
	blx_error *error)
{
	char path[BLX__STAY_PATH_SIZE];
	char text[32];
	int rv;

	if (epoch != 0) {
		blx__stay_path(run_dir, manager, "", path);
		rv = blx__dir_make(path, error);
		blx__stay_path(run_dir, manager, unit, path);
		(void)snprintf(text, sizeof text, "%" PRIu64 "\n", epoch);
		return rv != 0 ? rv : blx__file_replace(path, text, strlen(text), error);
	}
	blx__stay_path(run_dir, manager, unit, path);
	return unlink(path) == 0 || errno == ENOENT
		       ? 0
		       : blx__error_set(error, blx__code_of_errno(errno), "remove %.200s: %s", path,
				 strerror(errno));
}

int blx__stay_expire(const char *run_dir, const struct blx__hold *hold, blx_error *error)
{
	char dir[BLX__STAY_PATH_SIZE];
	int rv = 0;

	(void)snprintf(dir, sizeof dir, "%s/stay", run_dir);
	if (access(dir, F_OK) != 0 && errno == ENOENT) {
		return 0;
	}
	for (size_t i = 0; rv == 0 && i < hold->count; i++) {
		const struct blx__hold_unit *unit = &hold->units[i];
		uint64_t epoch = blx__stay_get(run_dir, unit->manager, unit->unit);

		if (epoch == UINT64_MAX) {
			rv = blx__error_set(error, BLX_EIO,
				"hold %s: its note in %.200s is unreadable", unit->unit, dir);
		} else if (epoch != 0 && epoch != unit->epoch) {
			rv = blx__stay_set(run_dir, unit->manager, unit->unit, 0, error);
		}
	}
	return rv;
}
