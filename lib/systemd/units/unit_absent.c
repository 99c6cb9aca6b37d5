/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_absent.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* status.id has the name of the unit while the queries are in flight. */
static void read_all(struct blx__unit_read *read)
{
	char unit[sizeof read->status.id];

	memcpy(unit, read->status.id, sizeof unit);
	blx__unit_read_begin(read, read->bus, unit);
}

static void take_defaults(struct blx__unit_read *read)
{
	blx_unit_status *status = &read->status;

	status->load = BLX_UNIT_NOT_FOUND;
	status->active = BLX_UNIT_INACTIVE;
	(void)snprintf(status->sub, sizeof status->sub, "dead");
	(void)snprintf(status->result, sizeof status->result, "success");
	read->facts =
		(struct blx__unit_facts){.result = "success", .has_user = true, .uid = UINT32_MAX};
}

static int on_load_state(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_read *read = data;
	const char *state = "";
	bool is_absent = !sd_bus_message_is_method_error(m, NULL) &&
			 sd_bus_message_read(m, "v", "s", &state) > 0 &&
			 blx__unit_load_of(state) == BLX_UNIT_NOT_FOUND;

	(void)error;
	read->slot = sd_bus_slot_unref(read->slot);
	if (is_absent) {
		take_defaults(read);
		blx__unit_read_end(read, true);
	} else {
		read_all(read);
	}
	return 0;
}

/* A unit in memory may have processes or a past, even without a file. */
static int on_unit(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_read *read = data;
	bool is_in_memory = !sd_bus_message_is_method_error(m, BLX__SD_DEST ".NoSuchUnit");
	char *path = NULL;

	(void)error;
	read->slot = sd_bus_slot_unref(read->slot);
	if (is_in_memory || sd_bus_path_encode(BLX__SD_PATH "/unit", read->status.id, &path) < 0 ||
		sd_bus_call_method_async(read->bus, &read->slot, BLX__SD_DEST, path,
			"org.freedesktop.DBus.Properties", "Get", on_load_state, read, "ss",
			BLX__SD_UNIT, "LoadState") < 0) {
		read_all(read);
	}
	free(path); /* allocated by libsystemd */
	return 0;
}

void blx__unit_read_begin_absent(struct blx__unit_read *read, sd_bus *bus, const char *unit)
{
	PRE(read->slot == NULL);
	PRE(read->cb != NULL); /* it is called much later */

	read->bus = bus;
	read->status = (blx_unit_status){.size = sizeof read->status};
	read->triggers = NULL;
	if ((size_t)snprintf(read->status.id, sizeof read->status.id, "%s", unit) >=
			sizeof read->status.id ||
		sd_bus_call_method_async(bus, &read->slot, BLX__SD_DEST, BLX__SD_PATH,
			BLX__SD_MANAGER, "GetUnit", on_unit, read, "s", unit) < 0) {
		blx__unit_read_begin(read, bus, unit);
	}
}
