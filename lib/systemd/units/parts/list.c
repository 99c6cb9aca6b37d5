/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/parts/list.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "store/record/table/names.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/unit_dirs.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define INDEX_MAX 4096
#define PATH_SIZE (BLX__UNIT_DIR_SIZE + 2 * BLX_UNIT_NAME_SIZE)

/* ---- names ---------------------------------------------------------------------- */

bool blx__parts_list_has(const struct blx__parts_list *list, const char *name)
{
	for (size_t i = 0; i < list->count; i++) {
		if (strcmp(list->names[i], name) == 0) {
			return true;
		}
	}
	return false;
}

void blx__parts_list_add(struct blx__parts_list *list, const char *name)
{
	if (!blx__parts_list_has(list, name)) {
		PRE(list->count < BLX__PARTS_LIST_MAX);
		(void)snprintf(list->names[list->count++], BLX_UNIT_NAME_SIZE, "%s", name);
	}
}

void blx__parts_list_of(const struct blx__unit_parts *parts, struct blx__parts_list *ret_list)
{
	char name[BLX_UNIT_NAME_SIZE];

	ret_list->count = 0;
	if (parts->data_kind == BLX__DATA_DRBD) {
		(void)snprintf(name, sizeof name, BLX__DRBD_UNITS "%s.service", parts->drbd);
		blx__parts_list_add(ret_list, name);
	}
	for (size_t i = 0; i < parts->count; i++) {
		blx__parts_list_add(ret_list, parts->units[i]);
	}
}

void blx__part_drop_in_name(const char *unit, char ret_name[BLX__PART_DROP_IN_SIZE])
{
	(void)snprintf(ret_name, BLX__PART_DROP_IN_SIZE, BLX__PART_DROP_INS "%08" PRIx32 ".conf",
		blx__crc32c(0, unit, strlen(unit)));
}

/* ---- reading -------------------------------------------------------------------- */

bool blx__parts_are_possible(const struct blx__unit_manager *manager)
{
	const struct blx__unit_bus *bus = manager->owner;

	return !bus->holds_nothing && manager->name[0] == '\0' &&
	       (bus->manager == NULL || strcmp(bus->manager, "system") == 0);
}

static char *index_read_in(const char *dir, const char *unit)
{
	char path[PATH_SIZE];

	(void)snprintf(path, sizeof path, "%s/%s.d/" BLX__PARTS_INDEX, dir, unit);
	return dir[0] != '\0' ? blx__file_read(path, O_NOFOLLOW, INDEX_MAX) : NULL;
}

bool blx__parts_index_read(
	const struct blx__unit_manager *manager, const char *unit, struct blx__parts_list *ret_list)
{
	BLX__CLEANUP_FREE char *text = NULL;
	struct blx__unit_dirs dirs;
	char *rest = NULL;

	ret_list->count = 0;
	if (!blx__parts_are_possible(manager)) {
		return false;
	}
	blx__unit_dirs_find(manager->owner, "", &dirs);
	text = index_read_in(dirs.drop_ins, unit);
	text = text != NULL ? text : index_read_in(dirs.kept, unit);
	for (const char *line = text != NULL ? strtok_r(text, "\n", &rest) : NULL;
		line != NULL && ret_list->count < BLX__PARTS_LIST_MAX;
		line = strtok_r(NULL, "\n", &rest)) {
		if (blx__unit_name_ok(line)) {
			blx__parts_list_add(ret_list, line);
		}
	}
	return text != NULL;
}

static bool has_gate_in(const char *units_dir, const char *part)
{
	const struct dirent *at;
	char path[PATH_SIZE];
	bool has = false;
	DIR *dir;

	(void)snprintf(path, sizeof path, "%s/%s.d", units_dir, part);
	dir = units_dir[0] != '\0' ? blx__fd_opendir(AT_FDCWD, path, O_NOFOLLOW) : NULL;
	if (dir == NULL) {
		return false;
	}
	while (!has && (at = readdir(dir)) != NULL) {
		has = strncmp(at->d_name, BLX__PART_DROP_INS, strlen(BLX__PART_DROP_INS)) == 0;
	}
	(void)closedir(dir);
	return has;
}

bool blx__part_is_gated(const struct blx__unit_bus *bus, const char *part)
{
	struct blx__unit_dirs dirs;

	blx__unit_dirs_find(bus, "", &dirs);
	return has_gate_in(dirs.drop_ins, part) || has_gate_in(dirs.kept, part);
}

/* ---- writing -------------------------------------------------------------------- */

static void add(struct blx__buf *text, const char *string)
{
	blx__buf_append(text, string, strlen(string));
}

/* systemd keeps the backslashes in the name of a dependency. */
static void add_each(struct blx__buf *text, const char *key, const struct blx__parts_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		add(text, key);
		add(text, list->names[i]);
		add(text, "\n");
	}
}

static void add_permit(
	struct blx__buf *text, const char *run_dir, enum blx__permit permit, const char *unit)
{
	char path[BLX__START_PERMIT_PATH_SIZE];

	blx__permit_path(run_dir, permit, unit, path);
	add(text, "ConditionPathExists=");
	blx__unit_add_escaped(text, path, "", "");
	add(text, "\n");
}

void blx__parts_index_text(const struct blx__parts_list *list, struct blx__buf *text)
{
	add(text, "# Written by blixard: the parts of this unit.\n");
	add_each(text, "", list);
}

void blx__parts_binding_text(const char *run_dir, const char *unit,
	const struct blx__parts_list *list, bool has_data, struct blx__buf *text)
{
	add(text, "# Written by blixard: this unit never runs without its parts and its data.\n"
		  "[Unit]\n");
	if (has_data) {
		add_permit(text, run_dir, BLX__PERMIT_DATA, unit);
	}
	add_each(text, "BindsTo=", list);
	add_each(text, "After=", list);
}

/* A part pulls in nothing, so a refusal is a skipped start, which fails no target. It is not
 * ordered after the guard, because most mounts are ordered before all services. */
void blx__part_gate_text(const char *run_dir, const char *unit,
	const struct blx__parts_list *earlier, const struct blx__parts_list *after, bool stays,
	struct blx__buf *text)
{
	add(text, "# Written by blixard: this part is up where its service is, and nowhere else.\n"
		  "[Unit]\n");
	add_permit(text, run_dir, BLX__PERMIT_START, unit);
	add_permit(text, run_dir, BLX__PERMIT_PARTS, unit);
	if (!stays) {
		add(text, "StopPropagatedFrom=" BLX__GUARD_UNIT "\n");
	}
	add_each(text, "StopPropagatedFrom=", earlier);
	add_each(text, "After=", after);
}
