/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "systemd/units/unit_absent.h"
#include "systemd/units/unit_impl.h"

#include <string.h>

static void end(struct blx__unit_clear *clear, bool known)
{
	clear->slot = sd_bus_slot_unref(clear->slot);
	clear->cb(clear, known ? &clear->status : NULL);
}

void blx__unit_clear_drop(struct blx__unit_clear *clear)
{
	clear->slot = sd_bus_slot_unref(clear->slot);
	if (clear->reading) {
		blx__unit_read_drop(&clear->read);
		clear->reading = false;
	}
}

/* Does not wait for the answer, because the manager handles calls in order. */
static void tell(struct blx__unit_clear *clear, const char *method, const char *unit)
{
	if (strcmp(method, "StartUnit") == 0) {
		(void)sd_bus_call_method_async(clear->bus, NULL, BLX__SD_DEST, BLX__SD_PATH,
			BLX__SD_MANAGER, method, NULL, NULL, "ss", unit, "replace");
	} else {
		(void)sd_bus_call_method_async(clear->bus, NULL, BLX__SD_DEST, BLX__SD_PATH,
			BLX__SD_MANAGER, method, NULL, NULL, "s", unit);
	}
}

static int on_triggers(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_clear *clear = data;
	const char *name;
	const char *active;
	int rv = sd_bus_message_is_method_error(m, NULL)
			 ? -1
			 : sd_bus_message_enter_container(m, 'a', "(ssssssouso)");

	(void)error;
	while (rv > 0 && (rv = sd_bus_message_enter_container(m, 'r', "ssssssouso")) > 0) {
		rv = sd_bus_message_read(m, "ssss", &name, NULL, NULL, &active);
		if (rv > 0) {
			tell(clear, "ResetFailedUnit", name);
		}
		if (rv > 0 && strcmp(active, "failed") == 0) {
			tell(clear, "StartUnit", name);
		}
		rv = rv < 0 ? rv : sd_bus_message_skip(m, "ssouso");
		rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	}
	end(clear, true);
	return 0;
}

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__unit_clear *clear = read->data;
	sd_bus_message *m = NULL;
	int rv;

	clear->reading = false;
	if (status == NULL) {
		end(clear, false);
		return;
	}
	clear->status = *status;
	clear->is_transient = read->facts.loaded.is_transient;
	if (read->triggers == NULL || read->triggers[0] == NULL) {
		end(clear, true);
		return;
	}
	rv = sd_bus_message_new_method_call(
		clear->bus, &m, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, "ListUnitsByNames");
	rv = rv < 0 ? rv : sd_bus_message_append_strv(m, read->triggers);
	rv = rv < 0 ? rv : sd_bus_call_async(clear->bus, &clear->slot, m, on_triggers, clear, 0);
	(void)sd_bus_message_unref(m);
	if (rv < 0) {
		clear->slot = NULL;
		end(clear, true); /* only the units that start this one are not cleared */
	}
}

/* Ignores errors, because a unit that is not loaded has nothing to clear. */
static int on_reset(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_clear *clear = data;

	(void)error;
	clear->slot = sd_bus_slot_unref(clear->slot);
	clear->read = (struct blx__unit_read){.cb = on_read, .data = clear};
	clear->reading = true;
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".NoSuchUnit")) {
		blx__unit_read_begin_absent(&clear->read, clear->bus, clear->unit);
	} else {
		blx__unit_read_begin(&clear->read, clear->bus, clear->unit);
	}
	return 0;
}

void blx__unit_clear_begin(struct blx__unit_clear *clear, sd_bus *bus, const char *unit)
{
	PRE(!clear->reading);
	PRE(clear->cb != NULL); /* it is called much later */

	clear->bus = bus;
	clear->unit = unit;
	if (sd_bus_call_method_async(bus, &clear->slot, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER,
		    "ResetFailedUnit", on_reset, clear, "s", unit) < 0) {
		clear->slot = NULL; /* the connection is being lost, which ends the operation */
	}
}
