/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_prepare_stop.h"

#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_inputs.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DROP_IN "zz-blixard_stop.conf"
#define HEAD                                                                                       \
	"# Written by blixard: the stop timeout was raised while this unit ran.\n"                 \
	"[Service]\nTimeoutStopSec="
#define TEXT_SIZE (sizeof HEAD + sizeof "4294967295ms\n")

#define SUFFIX    ".service"

/* The steps of this operation, in doing->step. */
enum { ORDER_REMOVE, ORDER_ADD, TIMEOUT_WRITE };

/* ---- the order unit --------------------------------------------------------------- */

/* Returns false if the name would be too long. */
static bool order_name(const char *unit, char ret_name[BLX_UNIT_NAME_SIZE])
{
	const char *type = strrchr(unit, '.');

	return snprintf(ret_name, BLX_UNIT_NAME_SIZE, BLX__ORDER_UNITS "%s%s", unit,
		       type != NULL && strcmp(type, SUFFIX) == 0 ? "" : SUFFIX) <
	       BLX_UNIT_NAME_SIZE;
}

static int order_on_stop(sd_bus_message *m, void *data, sd_bus_error *error)
{
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".NoSuchUnit")) {
		blx__doing_next(data);
		return 0;
	}
	return blx__doing_on_job(m, data, error);
}

static void order_remove(struct blx__doing *doing, sd_bus *bus, const char *name)
{
	sd_bus_message *m = NULL;
	int rv = sd_bus_message_new_method_call(
		bus, &m, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, "StopUnit");

	rv = rv < 0 ? rv : sd_bus_message_append(m, "ss", name, "replace");
	blx__doing_send(doing, rv < 0 ? sd_bus_message_unref(m) : m, order_on_stop);
}

/* ---- the timeout ------------------------------------------------------------------ */

uint32_t blx__unit_raised_timeout_ms(const struct blx__unit_manager *manager, const char *unit)
{
	char path[BLX__INPUTS_PATH_SIZE];
	BLX__CLEANUP_FREE char *text = blx__unit_runtime_drop_in_path(manager, unit, DROP_IN, path)
					       ? blx__file_read(path, O_NOFOLLOW, TEXT_SIZE)
					       : NULL;

	return text != NULL && strncmp(text, HEAD, strlen(HEAD)) == 0
		       ? (uint32_t)strtoul(text + strlen(HEAD), NULL, 10)
		       : 0;
}

bool blx__unit_raised_timeout_clear(const struct blx__unit_manager *manager, const char *unit)
{
	return blx__unit_raised_timeout_ms(manager, unit) != 0 &&
	       blx__unit_runtime_drop_in_put(manager, unit, DROP_IN, NULL, NULL) == 0;
}

/* A unit that systemd had unloaded needs no reload. */
static void timeout_on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;
	uint64_t wanted_us = (uint64_t)doing->call->setup->stop_timeout_ms * 1000;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else if (status->load == BLX_UNIT_LOADED &&
		   (wanted_us != 0 ? read->facts.loaded.stop_us != wanted_us
				   : read->facts.loaded.needs_reload)) {
		blx__doing_reload(doing);
	} else {
		blx__doing_next(doing);
	}
}

static void timeout_write(struct blx__doing *doing)
{
	const char *unit = doing->call->unit;
	uint32_t timeout_ms = doing->call->setup->stop_timeout_ms;
	char text[TEXT_SIZE];

	(void)snprintf(text, sizeof text, HEAD "%" PRIu32 "ms\n", timeout_ms);
	if (timeout_ms == 0 && blx__unit_raised_timeout_ms(doing->manager, unit) == 0) {
		blx__doing_next(doing);
	} else if (blx__unit_runtime_drop_in_put(doing->manager, unit, DROP_IN,
			   timeout_ms != 0 ? text : NULL, &doing->error) != 0) {
		blx__doing_finish(doing);
	} else {
		blx__doing_read(doing, timeout_on_read);
	}
}

/* ---- the steps -------------------------------------------------------------------- */

/* The order comes first: until its unit is gone, systemd cannot unload the units that it names. */
void blx__doing_prepare_stop(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;
	sd_bus *bus = blx__bus_get(doing->manager->bus);
	char name[BLX_UNIT_NAME_SIZE];
	bool has_order =
		order_name(call->unit, name) && doing->manager->owner->guard_command != NULL;
	int step = (int)doing->step;

	if (step == ORDER_REMOVE && has_order) {
		order_remove(doing, bus, name);
	} else if (step == ORDER_ADD && has_order && call->setup->argv != NULL) {
		blx__doing_send(doing,
			blx__unit_order_message(
				doing->manager, bus, name, call->unit, call->setup->argv),
			blx__doing_on_job);
	} else if (step < TIMEOUT_WRITE) {
		blx__doing_next(doing);
	} else if (step == TIMEOUT_WRITE) {
		timeout_write(doing);
	} else {
		blx__doing_finish(doing);
	}
}
