/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/limit.h"

#include "core/base/time.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/guard/note.h"

#include <limits.h>
#include <stdio.h>

/* No unit has these names. Each directory is a list, and has one writer. */
#define LIMITS ".limits"
#define GUARD  ".guard"
#define FLOOR  "floor"

static const char *dir_below(const char *dir, const char *name, char ret_dir[PATH_MAX])
{
	(void)snprintf(ret_dir, PATH_MAX, "%s/%s", dir, name);
	return ret_dir;
}

static uint32_t entry_ms(const char *dir, const char *name)
{
	uint64_t ns;

	return blx__fence_list_get(dir, name, &ns) ? (uint32_t)(ns / BLX__NS_PER_MS) : 0;
}

uint32_t blx__limit_get(const char *dir, const char *unit)
{
	char limits[PATH_MAX];

	return entry_ms(dir_below(dir, LIMITS, limits), unit);
}

uint32_t blx__limit_cut(const char *dir, const char *unit, uint32_t stop_ms)
{
	uint32_t limit_ms = blx__limit_get(dir, unit);

	return limit_ms != 0 && limit_ms < stop_ms ? limit_ms : stop_ms;
}

/* A unit without an entry stays, or is not bound yet. */
static int entry_update(const char *dir, const char *name, uint32_t ms, blx_error *error)
{
	uint64_t ns;

	return blx__fence_list_get(dir, name, &ns) && ns != (uint64_t)ms * BLX__NS_PER_MS
		       ? blx__fence_list_set(dir, name, ms, error)
		       : 0;
}

int blx__limit_set(const char *dir, const char *notes_run_dir, const char *unit, uint32_t limit_ms,
	blx_error *error)
{
	struct blx__note_dir note_dir;
	struct blx__note note;
	char limits[PATH_MAX];
	int rv = blx__fence_list_set(dir_below(dir, LIMITS, limits), unit, limit_ms, error);

	rv = rv != 0 ? rv : entry_update(dir, unit, limit_ms, error);
	if (rv != 0 || notes_run_dir == NULL ||
		!blx__note_has(blx__note_dir(&note_dir, notes_run_dir, unit), BLX__NOTE_ITSELF)) {
		return rv;
	}
	if (!blx__note_read(&note_dir, &note)) { /* its prober may just have removed it */
		return blx__note_has(&note_dir, BLX__NOTE_ITSELF)
			       ? blx__error_set(error, BLX_EIO,
					 "hold %s: its note in %.200s is unreadable", unit,
					 note_dir.path)
			       : 0;
	}
	for (size_t i = 0; rv == 0 && i < note.count; i++) {
		rv = entry_update(dir, note.parts[i], limit_ms, error);
	}
	return rv != 0 ? rv : entry_update(note_dir.path, BLX__NOTE_RESET, limit_ms, error);
}

void blx__limit_clear(const char *dir, const char *unit)
{
	char limits[PATH_MAX];

	blx__fence_list_clear(dir_below(dir, LIMITS, limits), unit);
}

void blx__limit_floor_set(const char *dir, uint32_t floor_ms)
{
	char guard[PATH_MAX];

	if (blx__fence_list_set(dir_below(dir, GUARD, guard), FLOOR, floor_ms, NULL) != 0) {
		blx__fence_list_clear(guard, FLOOR); /* that of the guard before may be lower */
	}
}

uint32_t blx__limit_floor_get(const char *dir)
{
	char guard[PATH_MAX];

	return entry_ms(dir_below(dir, GUARD, guard), FLOOR);
}
