/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_pulled.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/start_permit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UNITS_MAX 64

struct blx__pulled {
	sd_bus *bus; /* borrowed */
	sd_bus_slot *slot;
	const struct blx__parts_list *parts;       /* borrowed; may be NULL */
	char units[UNITS_MAX][BLX_UNIT_NAME_SIZE]; /* the first is the exclusive unit */
	char permit[BLX__START_PERMIT_PATH_SIZE];  /* of that unit, on this host */
	size_t count;
	size_t at; /* the unit that is being read */
	char finding[BLX__UNFENCEABLE_SIZE];
	bool is_final; /* no better finding can follow */
	blx__pulled_cb *cb;
	void *data;
};

/* How a dependency relates to the exclusive unit, and to the host. */
struct relation {
	bool is_loaded;
	bool is_of_host;
	bool is_of_systemd;
	bool is_gated;
	bool is_bound;
	bool is_later;         /* ordered after the unit, or conditional on its permit */
	bool has_wrong_permit; /* a condition that never holds on this host */
	bool is_part;
	bool triggers;
};

static bool begins(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_in(const char *const *list, const char *text)
{
	while (*list != NULL && strcmp(*list, text) != 0) {
		list++;
	}
	return *list != NULL;
}

static const char *type_of(const char *unit)
{
	return strrchr(unit, '.') != NULL ? strrchr(unit, '.') + 1 : "";
}

bool blx__pulled_is_candidate(const char *name)
{
	static const char *const types[] = {
		"service", "mount", "swap", "target", "socket", "timer", "path", NULL};
	/* Most units have some of these, and then need no query. */
	static const char *const common[] = {"sysinit.target", "basic.target", "network.target",
		"network-online.target", "-.mount", "tmp.mount", "dbus.socket", BLX__GUARD_UNIT,
		NULL};

	return is_in(types, type_of(name)) && !is_in(common, name) &&
	       !begins(name, BLX__GATE_UNITS) && !begins(name, "modprobe@");
}

/* ---- the properties of one unit ------------------------------------------------- */

static bool search_has(const struct blx__pulled *search, const char *unit)
{
	for (size_t i = 0; i < search->count; i++) {
		if (strcmp(search->units[i], unit) == 0) {
			return true;
		}
	}
	return false;
}

static void note_entry(
	struct blx__pulled *search, struct relation *relation, const char *key, const char *entry)
{
	static const char *const pulls[] = {"Requires", "Wants", "BindsTo", "Upholds", NULL};
	static const char *const pulled[] = {"RequiredBy", "WantedBy", "BoundBy", "UpheldBy", NULL};
	bool is_unit = strcmp(entry, search->units[0]) == 0;

	if (is_in(pulls, key) && blx__pulled_is_candidate(entry) && !search_has(search, entry) &&
		search->count < UNITS_MAX) {
		(void)snprintf(search->units[search->count++], BLX_UNIT_NAME_SIZE, "%s", entry);
	}
	relation->is_of_host |= strcmp(key, "TriggeredBy") == 0 && !search_has(search, entry);
	relation->is_of_host |= is_in(pulled, key) && strcmp(type_of(entry), "target") == 0 &&
				!search_has(search, entry);
	/* Generators name themselves in the units that they make of a host's own files. */
	relation->is_of_systemd |=
		strcmp(key, "Documentation") == 0 && begins(entry, "man:systemd") &&
		strstr(entry, "-generator") == NULL && !begins(entry, "man:systemd-cryptsetup");
	relation->is_gated |=
		strcmp(key, "DropInPaths") == 0 && strstr(entry, "/" BLX__DROP_IN) != NULL;
	relation->is_bound |= is_unit && strcmp(key, "BindsTo") == 0;
	relation->is_later |= is_unit && strcmp(key, "After") == 0;
	relation->is_part |= is_unit && strcmp(key, "PartOf") == 0;
	relation->triggers |= is_unit && strcmp(key, "Triggers") == 0;
}

static int take_list(
	struct blx__pulled *search, struct relation *relation, sd_bus_message *m, const char *key)
{
	const char *entry;
	int rv = sd_bus_message_enter_container(m, 'a', "s");

	while (rv > 0 && (rv = sd_bus_message_read(m, "s", &entry)) > 0) {
		note_entry(search, relation, key, entry);
	}
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

static int take_conditions(
	const struct blx__pulled *search, struct relation *relation, sd_bus_message *m)
{
	const char *type;
	const char *path;
	int trigger;
	int negated;
	int rv = sd_bus_message_enter_container(m, 'a', "(sbbsi)");

	while (rv > 0 && (rv = sd_bus_message_read(
				  m, "(sbbsi)", &type, &trigger, &negated, &path, NULL)) > 0) {
		if (strcmp(type, "ConditionPathExists") == 0 && !trigger && !negated &&
			blx__start_permit_is_path(path, search->units[0])) {
			relation->is_later = true;
			relation->has_wrong_permit |= strcmp(path, search->permit) != 0;
		}
	}
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

static int take_property(struct blx__pulled *search, struct relation *relation, sd_bus_message *m)
{
	const char *key = "";
	const char *type = "";
	const char *state = "";
	int rv = sd_bus_message_read(m, "s", &key);

	rv = rv < 0 ? rv : sd_bus_message_peek_type(m, NULL, &type);
	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'v', type);
	if (rv < 0) {
		return rv;
	}
	if (strcmp(type, "as") == 0) {
		rv = take_list(search, relation, m, key);
	} else if (strcmp(key, "Conditions") == 0) {
		rv = take_conditions(search, relation, m);
	} else if (strcmp(key, "LoadState") == 0) {
		rv = sd_bus_message_read(m, "s", &state);
		relation->is_loaded = strcmp(state, "loaded") == 0;
	} else {
		rv = sd_bus_message_skip(m, NULL);
	}
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

/* Also appends the unit's dependencies to the search. */
static bool take_properties(
	struct blx__pulled *search, struct relation *relation, sd_bus_message *m)
{
	int rv = sd_bus_message_enter_container(m, 'a', "{sv}");

	while (rv >= 0 && (rv = sd_bus_message_enter_container(m, 'e', "sv")) > 0) {
		rv = take_property(search, relation, m);
		rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	}
	return rv >= 0;
}

/* ---- the search ----------------------------------------------------------------- */

static void note_finding(struct blx__pulled *search, const char *unit, bool is_part)
{
	char *text = search->finding;
	size_t size = sizeof search->finding;

	if (is_part) {
		(void)snprintf(text, size,
			"it pulls in %.80s, which has no gate; if that is the server, define the "
			"service with --unit %.80s",
			unit, unit);
	} else if (text[0] == '\0' && strcmp(type_of(unit), "mount") == 0) {
		(void)snprintf(text, size,
			"a refused start still mounts %.80s, and a stop leaves it mounted; stop "
			"the service, and give it --parts %.80s",
			unit, unit);
	} else if (text[0] == '\0') {
		(void)snprintf(text, size,
			"it pulls in %.80s, which has no gate; name it in the service's --parts, "
			"make it the service's unit, or enable it if all hosts may run it",
			unit);
	}
	search->is_final = is_part;
}

/* systemd skips a dependency whose condition fails, and starts the unit all the same. */
static void note_wrong_permit(struct blx__pulled *search, const char *unit)
{
	(void)snprintf(search->finding, sizeof search->finding,
		"it starts without %.60s, whose condition names a wrong permit; write "
		"ConditionPathExists=%.110s",
		unit, search->permit);
	search->is_final = true;
}

/* Returns whether the dependencies of the unit matter too. */
static bool judge(struct blx__pulled *search, const struct relation *relation)
{
	const char *unit = search->units[search->at];
	const char *type = type_of(unit);
	bool is_service = strcmp(type, "service") == 0;
	bool is_part = is_service && relation->is_part;
	bool is_trigger = is_in((const char *const[]){"socket", "timer", "path", NULL}, type);

	if (search->parts != NULL && blx__parts_list_has(search->parts, unit)) {
		return relation->is_loaded;
	}
	if (relation->has_wrong_permit) {
		note_wrong_permit(search, unit);
		return false;
	}
	if (!relation->is_loaded || relation->is_gated ||
		(!is_part && (relation->is_of_host || relation->is_of_systemd))) {
		return false;
	}
	if (strcmp(type, "target") == 0 || (relation->is_bound && relation->is_later) ||
		(is_trigger && (relation->triggers || relation->is_bound))) {
		return true;
	}
	note_finding(search, unit, is_part);
	return false;
}

static bool search_ask(struct blx__pulled *search);

static int on_properties(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__pulled *search = data;
	struct relation relation = {.is_loaded = false};
	size_t count = search->count;
	bool is_read =
		!sd_bus_message_is_method_error(m, NULL) && take_properties(search, &relation, m);

	(void)error;
	if (search->at > 0 && !judge(search, &relation)) {
		search->count = count;
	}
	if (is_read && ++search->at < search->count && !search->is_final) {
		if (search_ask(search)) {
			return 0;
		}
		is_read = false;
	}
	search->cb(search->data, is_read ? search->finding : NULL);
	blx__pulled_drop(search);
	return 0;
}

static bool search_ask(struct blx__pulled *search)
{
	char *path = NULL;
	int rv;

	PRE(search->at < search->count);

	search->slot = sd_bus_slot_unref(search->slot);
	rv = sd_bus_path_encode(BLX__SD_PATH "/unit", search->units[search->at], &path);
	rv = rv < 0 ? rv
		    : sd_bus_call_method_async(search->bus, &search->slot, BLX__SD_DEST, path,
			      "org.freedesktop.DBus.Properties", "GetAll", on_properties, search,
			      "s", BLX__SD_UNIT);
	free(path); /* allocated by libsystemd */
	return rv >= 0;
}

struct blx__pulled *blx__pulled_search(const struct blx__unit_manager *manager, sd_bus *bus,
	const char *unit, const struct blx__parts_list *parts, blx__pulled_cb *cb, void *data)
{
	struct blx__pulled *search = blx__calloc(1, sizeof *search);

	if (search == NULL) {
		return NULL;
	}
	blx__start_permit_path(manager->owner->run_dir, manager->name, unit, search->permit);
	search->bus = bus;
	search->parts = parts;
	search->cb = cb;
	search->data = data;
	(void)snprintf(search->units[search->count++], BLX_UNIT_NAME_SIZE, "%s", unit);
	if (!search_ask(search)) {
		blx__pulled_drop(search);
		return NULL;
	}
	return search;
}

void blx__pulled_drop(struct blx__pulled *search)
{
	if (search != NULL) {
		(void)sd_bus_slot_unref(search->slot);
		blx__free(search);
	}
}
