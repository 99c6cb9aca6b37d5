/* SPDX-License-Identifier: Apache-2.0 */
/* Asks what the manager has made of the files, because a later drop-in can undo that of the gate.
 */
#include "systemd/units/unit_files.h"

#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_impl.h"

#include <stdlib.h>
#include <string.h>

#define ANSWER_US 1000000
#define FILE_MAX  (1024 * 1024)

/* The names of the drop-ins that unit_gate.c writes begin with this. They differ between hosts. */
#define OWN_DROP_INS "/zz-blixard"

struct look {
	sd_bus *bus;
	char *path; /* of the unit's object; allocated by libsystemd */
	int rv;     /* the first failure; nothing is asked after it */
};

static char *text_of(struct look *look, const char *property)
{
	char *text = NULL;

	if (look->rv >= 0) {
		look->rv = sd_bus_get_property_string(
			look->bus, BLX__SD_DEST, look->path, BLX__SD_UNIT, property, NULL, &text);
	}
	return text;
}

static char **texts_of(struct look *look, const char *property)
{
	char **texts = NULL;

	if (look->rv >= 0) {
		look->rv = sd_bus_get_property_strv(
			look->bus, BLX__SD_DEST, look->path, BLX__SD_UNIT, property, NULL, &texts);
	}
	return texts;
}

static bool names(struct look *look, const char *property, const char *beginning)
{
	char **units = texts_of(look, property);
	bool found = false;
	size_t i;

	for (i = 0; units != NULL && units[i] != NULL; i++) {
		found = found || strncmp(units[i], beginning, strlen(beginning)) == 0;
	}
	blx__bus_texts_free(units);
	return found;
}

/* Returns whether the second word of an ExecCondition= is "gate". */
static bool asks_gate(struct look *look)
{
	sd_bus_message *m = NULL;
	bool found = false;
	int rv = sd_bus_get_property(look->bus, BLX__SD_DEST, look->path, BLX__SD_SERVICE,
		"ExecCondition", NULL, &m, "a(sasbttttuii)");

	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "(sasbttttuii)");
	while (rv >= 0 && (rv = sd_bus_message_enter_container(m, 'r', "sasbttttuii")) > 0) {
		char **words = NULL;

		rv = sd_bus_message_skip(m, "s");
		rv = rv < 0 ? rv : sd_bus_message_read_strv(m, &words);
		rv = rv < 0 ? rv : sd_bus_message_skip(m, "bttttuii");
		rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
		found = found || (words != NULL && words[0] != NULL && words[1] != NULL &&
					 strcmp(words[1], "gate") == 0);
		blx__bus_texts_free(words);
	}
	(void)sd_bus_message_unref(m);
	look->rv = rv;
	return found;
}

static bool add_file(const char *path, uint32_t *crc)
{
	BLX__CLEANUP_FREE char *text = blx__file_read(path, 0, FILE_MAX);

	if (text != NULL) {
		*crc = blx__crc32c(*crc, text, strlen(text) + 1);
	}
	return text != NULL;
}

static uint32_t checksum_of(struct look *look)
{
	char *file = text_of(look, "FragmentPath");
	char **drop_ins = texts_of(look, "DropInPaths");
	uint32_t crc = 0;
	bool is_read = file != NULL && add_file(file, &crc);
	size_t i;

	for (i = 0; is_read && drop_ins != NULL && drop_ins[i] != NULL; i++) {
		is_read = strstr(drop_ins[i], OWN_DROP_INS) != NULL || add_file(drop_ins[i], &crc);
	}
	free(file);
	blx__bus_texts_free(drop_ins);
	return !is_read ? 0 : crc != 0 ? crc : 1;
}

static void look_at_service(struct look *look, blx_unit_files *files)
{
	uint64_t stop_us = 0;

	look->rv = sd_bus_get_property_trivial(look->bus, BLX__SD_DEST, look->path, BLX__SD_SERVICE,
		"TimeoutStopUSec", NULL, 't', &stop_us);
	files->stop_timeout_ms = stop_us == UINT64_MAX ? stop_us : stop_us / 1000;
	/* A unit that stays is only ordered after the guard. */
	files->is_gated = (names(look, "BindsTo", BLX__GUARD_UNIT) ||
				  names(look, "After", BLX__GUARD_UNIT)) &&
			  (asks_gate(look) || names(look, "Requires", "blixard-gate@"));
}

/* The manager loads a unit when its object is asked for. */
static void look_at(struct look *look, const char *unit, blx_unit_files *files)
{
	char *load = text_of(look, "LoadState");

	files->load = load != NULL ? blx__unit_load_of(load) : BLX_UNIT_LOAD_UNKNOWN;
	free(load);
	if (files->load != BLX_UNIT_LOADED) {
		return;
	}
	look->rv = sd_bus_get_property_trivial(look->bus, BLX__SD_DEST, look->path, BLX__SD_UNIT,
		"NeedDaemonReload", NULL, 'b', &files->is_stale);
	files->checksum = checksum_of(look);
	if (look->rv >= 0 && strrchr(unit, '.') != NULL &&
		strcmp(strrchr(unit, '.'), ".service") == 0) {
		look_at_service(look, files);
	}
}

int blx__unit_files(const char *manager, const char *address, const char *unit,
	blx_unit_files *files, blx_error *error)
{
	struct look look = {0};
	int rv = blx__bus_open_blocking(manager, address, ANSWER_US, &look.bus, error);

	if (rv != 0) {
		return rv;
	}
	look.rv = sd_bus_path_encode(BLX__SD_PATH "/unit", unit, &look.path);
	look_at(&look, unit, files);
	free(look.path);
	(void)sd_bus_close_unref(look.bus);
	return look.rv >= 0 ? 0
			    : blx__error_set(error, BLX_ECONNECT,
				      "examine %s: ask the service manager: %s", unit,
				      strerror(-look.rv));
}
