/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/parts/scan.h"

#include "core/base/assert.h"
#include "systemd/units/guard/mounts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- reading -------------------------------------------------------------------- */

/* systemd takes a oneshot for stopped whatever its ExecStop= came to. One that has failed after it
 * became active has failed there. The role of DRBD is proven by the kernel instead. */
static bool is_stuck(
	const char *name, const blx_unit_status *status, const struct blx__unit_facts *facts)
{
	return status->active == BLX_UNIT_HAS_FAILED && strcmp(facts->type, "oneshot") == 0 &&
	       facts->main_exited != 0 && facts->up_from >= facts->main_exited &&
	       strncmp(name, BLX__DRBD_UNITS, strlen(BLX__DRBD_UNITS)) != 0;
}

static void part_add(struct blx__parts_scan *scan, const blx_unit_status *status)
{
	struct blx__part *part = &scan->parts[scan->count++];

	INVARIANT(scan->count <= sizeof scan->parts / sizeof scan->parts[0]);

	*part = (struct blx__part){.load = status->load,
		.active = status->active,
		.has_job = status->job != 0,
		.is_alias = status->id[0] != '\0' && strcmp(status->id, scan->next) != 0,
		.is_stuck = is_stuck(scan->next, status, &scan->read.facts),
		.loaded = scan->read.facts.loaded};
	memcpy(part->name, scan->next, sizeof part->name);
	if (status->active == BLX_UNIT_HAS_FAILED) {
		memcpy(part->cause, status->cause, sizeof part->cause);
	}
	/* "blixard drbd promote" leaves its cause in the status text. */
	if (status->active == BLX_UNIT_HAS_FAILED && status->text[0] != '\0' &&
		strncmp(part->name, BLX__DRBD_UNITS, strlen(BLX__DRBD_UNITS)) == 0) {
		(void)snprintf(part->cause, sizeof part->cause, "%s", status->text);
	}
}

static const struct blx__part *part_find(const struct blx__parts_scan *scan, const char *name)
{
	for (size_t i = 0; i < scan->count; i++) {
		if (strcmp(scan->parts[i].name, name) == 0) {
			return &scan->parts[i];
		}
	}
	return NULL;
}

static void path_shorten(struct blx__parts_scan *scan)
{
	while (scan->wanted->data_path[--scan->path_len] != '/') {
	}
}

/* Sets scan->next to the next mount that may have the data. */
static bool next_mount(struct blx__parts_scan *scan)
{
	while (scan->path_len > 1 &&
		!blx__mount_unit_of(scan->wanted->data_path, scan->path_len, scan->next)) {
		path_shorten(scan);
	}
	if (scan->path_len <= 1 || blx__parts_list_has(&scan->list, scan->next)) {
		scan->path_len = 0;
	}
	return scan->path_len != 0;
}

static bool next_unit(struct blx__parts_scan *scan)
{
	if (scan->count < scan->list.count) {
		memcpy(scan->next, scan->list.names[scan->count], sizeof scan->next);
		return true;
	}
	if (next_mount(scan)) {
		return true;
	}
	for (size_t i = 0; i < scan->index.count; i++) {
		if (part_find(scan, scan->index.names[i]) == NULL) {
			memcpy(scan->next, scan->index.names[i], sizeof scan->next);
			return true;
		}
	}
	return false;
}

static void take_mount(struct blx__parts_scan *scan, const blx_unit_status *status)
{
	const struct blx__unit_loaded *loaded = &scan->read.facts.loaded;

	if (status->load == BLX_UNIT_NOT_FOUND) {
		path_shorten(scan);
		return;
	}
	scan->path_len = 0;
	if (status->load == BLX_UNIT_LOADED && loaded->has_file && !loaded->is_of_host) {
		blx__parts_list_add(&scan->list, scan->next);
		part_add(scan, status);
	}
}

static bool read_next(struct blx__parts_scan *scan);

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__parts_scan *scan = read->data;

	read->triggers = NULL; /* freed on return, and the read may be dropped later */
	if (status != NULL && scan->count == scan->list.count && scan->path_len != 0) {
		take_mount(scan, status);
	} else if (status != NULL) {
		part_add(scan, status);
	}
	if (status == NULL || !read_next(scan)) {
		scan->cb(scan, status != NULL);
	}
}

static bool read_next(struct blx__parts_scan *scan)
{
	sd_bus *bus = blx__bus_get(scan->manager->bus);

	if (!next_unit(scan)) {
		return false;
	}
	scan->read = (struct blx__unit_read){.cb = on_read, .data = scan, .part_of = scan->unit};
	if (bus != NULL) { /* otherwise the loss of the connection drops the scan */
		blx__unit_read_begin(&scan->read, bus, scan->next);
	}
	return true;
}

bool blx__parts_scan_begin(struct blx__parts_scan *scan)
{
	PRE(scan->read.slot == NULL);

	(void)blx__parts_index_read(scan->manager, scan->unit, &scan->index);
	scan->count = 0;
	scan->path_len = 0;
	scan->list = scan->index;
	if (scan->wanted != NULL) {
		blx__parts_list_of(scan->wanted, &scan->list);
		scan->path_len =
			scan->wanted->data_path != NULL ? strlen(scan->wanted->data_path) : 0;
	}
	return read_next(scan);
}

void blx__parts_scan_drop(struct blx__parts_scan *scan)
{
	blx__unit_read_drop(&scan->read);
}

/* ---- signals -------------------------------------------------------------------- */

static bool differs(const struct blx__part *part, sd_bus_message *m)
{
	const char *key = "";
	const char *string = "";
	bool does = false;
	uint32_t job = 0;
	int rv = sd_bus_message_rewind(m, 1);

	rv = rv < 0 ? rv : sd_bus_message_skip(m, "s");
	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "{sv}");
	while (rv >= 0 && !does && (rv = sd_bus_message_enter_container(m, 'e', "sv")) > 0) {
		rv = sd_bus_message_read(m, "s", &key);
		if (rv >= 0 && strcmp(key, "ActiveState") == 0) {
			rv = sd_bus_message_read(m, "v", "s", &string);
			does = blx__unit_active_of(string) != part->active;
		} else if (rv >= 0 && strcmp(key, "Job") == 0) {
			rv = sd_bus_message_read(m, "v", "(uo)", &job, &string);
			does = (job != 0) != part->has_job;
		} else if (rv >= 0) {
			rv = sd_bus_message_skip(m, "v");
		}
		rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	}
	return does || rv < 0;
}

/* A read loads a unit, for which newer versions of systemd send signals about its dependencies. So
 * only another state counts. A part that is not read yet will be read after the signal. */
bool blx__parts_scan_has_news(const struct blx__parts_scan *scan, sd_bus_message *signal)
{
	const struct blx__part *part = NULL;
	char *name = NULL;

	if (sd_bus_path_decode(sd_bus_message_get_path(signal), BLX__SD_PATH "/unit", &name) > 0) {
		part = part_find(scan, name);
	}
	free(name); /* allocated by libsystemd */
	return part != NULL && differs(part, signal);
}

/* ---- the results ---------------------------------------------------------------- */

bool blx__part_is_foreign(const struct blx__part *part)
{
	return part->is_alias ||
	       (!part->loaded.needs_parts_permit &&
		       (part->loaded.has_drop_in || part->loaded.part_of[0] != '\0'));
}

const struct blx__part *blx__parts_last_up(const struct blx__parts_scan *scan, size_t from)
{
	for (size_t i = scan->count; i-- > from;) {
		const struct blx__part *part = &scan->parts[i];
		bool is_down =
			part->active == BLX_UNIT_INACTIVE || part->active == BLX_UNIT_HAS_FAILED;

		if ((!is_down || part->has_job || part->is_stuck) && !blx__part_is_foreign(part)) {
			return part;
		}
	}
	return NULL;
}

const struct blx__part *blx__parts_first_down(const struct blx__parts_scan *scan)
{
	for (size_t i = 0; i < scan->list.count; i++) {
		const struct blx__part *part = &scan->parts[i];

		if (part->active != BLX_UNIT_ACTIVE && part->active != BLX_UNIT_RELOADING) {
			return part;
		}
	}
	return NULL;
}

static const char *lack_of(const struct blx__part *part)
{
	if (part->load != BLX_UNIT_LOADED) {
		return part->load == BLX_UNIT_NOT_FOUND ? "is not installed"
		       : part->load == BLX_UNIT_MASKED  ? "is masked"
							: "cannot be loaded";
	}
	if (part->is_alias) {
		return "is an alias; name the unit itself";
	}
	return blx__part_is_foreign(part) ? "is gated for " : NULL;
}

bool blx__parts_are_lacking(
	const struct blx__parts_scan *scan, char ret_text[BLX__UNIT_LACK_TEXT_SIZE])
{
	ret_text[0] = '\0';
	for (size_t i = 0; i < scan->list.count && ret_text[0] == '\0'; i++) {
		const struct blx__part *part = &scan->parts[i];
		const char *lack = lack_of(part);

		if (lack != NULL && part->load == BLX_UNIT_LOADED && !part->is_alias) {
			(void)snprintf(ret_text, BLX__UNIT_LACK_TEXT_SIZE,
				"%.50s %s%.50s; see \"blixard svc release\"", part->name, lack,
				part->loaded.has_drop_in ? "a service of its own"
							 : part->loaded.part_of);
		} else if (lack != NULL) {
			(void)snprintf(
				ret_text, BLX__UNIT_LACK_TEXT_SIZE, "%.100s %s", part->name, lack);
		}
	}
	return ret_text[0] != '\0';
}

void blx__part_explain_up(const struct blx__part *part, char *ret_text, size_t size)
{
	const char *name = part->name;

	if (part->is_stuck) {
		(void)snprintf(ret_text, size,
			"its part %.60s has failed to stop; undo it by hand, then reset-failed it",
			name);
	} else if (strcmp(strrchr(name, '.'), ".mount") == 0) {
		(void)snprintf(ret_text, size,
			"its part %.60s is still mounted; if it is busy, end what uses it", name);
	} else {
		(void)snprintf(ret_text, size, "its part %.60s is still active", name);
	}
}
