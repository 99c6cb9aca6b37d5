/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The floating address of a unit, as a part of that unit: a start begins with the keeper of the
 * address (address/keeper.h), a stop ends with it, and a unit is not down while its address may be
 * up. No dependency of systemd is involved, because a unit that another refers to stays loaded.
 */
#include "systemd/units/address/state.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_doing.h"

#include <stdio.h>
#include <string.h>

/* How often a stop checks whether the address of a dead keeper has expired. */
#define POLL_MS 100

/* The guard sweeps twice when it ends, and each sweep may kill a keeper (guard/sweep.h). */
#define REMOVERS_MAX 3

/* Only the system's manager can give a keeper its rights. */
static bool may_have_addresses(const struct blx__unit_manager *manager)
{
	const struct blx__unit_bus *bus = manager->owner;

	return !bus->holds_nothing && manager->name[0] == '\0' &&
	       (bus->manager == NULL || strcmp(bus->manager, "system") == 0);
}

static bool state_of(
	const struct blx__unit_manager *manager, const char *unit, struct blx__address_state *ret)
{
	return may_have_addresses(manager) &&
	       blx__address_state_read(manager->owner->run_dir, unit, ret);
}

int blx__unit_address_check(const struct blx__unit_manager *manager, const char *unit,
	const char *address, blx_error *error)
{
	if (address == NULL) {
		return 0;
	}
	if (!may_have_addresses(manager)) {
		return blx__error_set(error, BLX_EPERM,
			"%s: a floating address needs the system's service manager", unit);
	}
	if (strlen(BLX__ADDRESS_UNITS) + strlen(unit) >= BLX_UNIT_NAME_SIZE) {
		return blx__error_set(error, BLX_EPERM,
			"%.80s: the name is too long for a unit with a floating address", unit);
	}
	return 0;
}

bool blx__unit_address_lingers(const struct blx__unit_manager *manager, const char *unit)
{
	struct blx__address_state state;
	uint64_t epoch;

	return state_of(manager, unit, &state) && blx__address_may_be_up(&state) &&
	       !blx__hold_has(manager->owner->run_dir, manager->name, unit, &epoch);
}

void blx__unit_address_drop(const struct blx__unit_manager *manager, const char *unit)
{
	sd_bus *bus = blx__bus_get(manager->bus);
	char name[BLX_UNIT_NAME_SIZE];

	(void)snprintf(name, sizeof name, BLX__ADDRESS_UNITS "%s", unit);
	if (bus != NULL) {
		(void)sd_bus_call_method_async(bus, NULL, BLX__SD_DEST, BLX__SD_PATH,
			BLX__SD_MANAGER, "StopUnit", NULL, NULL, "ss", name, "replace");
	}
}

/* ---- steps ---------------------------------------------------------------------- */

static const char *address_of(const struct blx__doing *doing)
{
	return doing->call->setup != NULL ? doing->call->setup->address : NULL;
}

static void keeper_name(const struct blx__doing *doing, char ret_name[BLX_UNIT_NAME_SIZE])
{
	(void)snprintf(ret_name, BLX_UNIT_NAME_SIZE, BLX__ADDRESS_UNITS "%s", doing->call->unit);
}

bool blx__doing_stops_address(const struct blx__doing *doing)
{
	struct blx__address_state state;

	return blx__doing_is_stop(doing) && state_of(doing->manager, doing->call->unit, &state);
}

static bool awaits_remover(const struct blx__doing *doing)
{
	return blx__doing_is_stop(doing) && doing->keeper_verb == BLX_UNIT_START;
}

/* The keeper was not loaded, or it runs already. A stop can do without a remover. */
static int on_keeper(sd_bus_message *m, void *data, sd_bus_error *error)
{
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".NoSuchUnit") ||
		sd_bus_message_is_method_error(m, BLX__SD_DEST ".UnitExists") ||
		(sd_bus_message_is_method_error(m, NULL) && awaits_remover(data))) {
		blx__doing_keeper_ended(data, "done");
		return 0;
	}
	return blx__doing_on_job(m, data, error);
}

static void stop_keeper(struct blx__doing *doing)
{
	char name[BLX_UNIT_NAME_SIZE];
	sd_bus_message *m = NULL;

	keeper_name(doing, name);
	if (sd_bus_message_new_method_call(blx__bus_get(doing->manager->bus), &m, BLX__SD_DEST,
		    BLX__SD_PATH, BLX__SD_MANAGER, "StopUnit") < 0 ||
		sd_bus_message_append(m, "ss", name, "replace") < 0) {
		m = sd_bus_message_unref(m);
	}
	doing->keeper_verb = BLX_UNIT_STOP;
	blx__doing_send(doing, m, on_keeper);
}

static void start_keeper(struct blx__doing *doing, const char *address)
{
	char name[BLX_UNIT_NAME_SIZE];

	keeper_name(doing, name);
	doing->keeper_verb = BLX_UNIT_START;
	blx__doing_send(doing,
		blx__unit_keeper_message(doing->manager, blx__bus_get(doing->manager->bus), name,
			doing->call->unit, address),
		on_keeper);
}

/* A keeper that was killed has left its state, and maybe the address. The driver may lack both the
 * host's network and the rights. But a new keeper that the gate refuses removes the address, and
 * then clears the state. */
static bool needs_remover(const struct blx__doing *doing)
{
	return blx__doing_is_stop(doing) && doing->removers < REMOVERS_MAX &&
	       doing->manager->owner->guard_command != NULL &&
	       blx__unit_address_lingers(doing->manager, doing->call->unit);
}

/* Returns whether the unit has no address and no keeper. Otherwise the step is taken again. */
static bool clear(struct blx__doing *doing)
{
	struct blx__address_state state;

	if (!state_of(doing->manager, doing->call->unit, &state)) {
		return true;
	}
	if (doing->keeper_verb != BLX_UNIT_STOP) {
		stop_keeper(doing);
		return false;
	}
	if (needs_remover(doing)) {
		doing->removers++;
		start_keeper(doing, state.address);
		return false;
	}
	if (blx__address_may_be_up(&state)) {
		(void)blx__timer_start_ms(doing->manager->owner->env, &doing->poll, POLL_MS);
		return false;
	}
	blx__address_state_remove(doing->manager->owner->run_dir, doing->call->unit);
	return true;
}

static bool is_up_already(const struct blx__doing *doing)
{
	struct blx__address_state state;

	return address_of(doing) != NULL && doing->keeper_verb == 0 &&
	       state_of(doing->manager, doing->call->unit, &state) &&
	       blx__address_may_be_up(&state) && strcmp(state.address, address_of(doing)) == 0;
}

void blx__doing_add_address(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;
	struct blx__address_state state = {0};

	if (call->setup == NULL || blx__doing_is_stop(doing)) {
		blx__doing_next(doing);
		return;
	}
	if (blx__unit_address_check(doing->manager, call->unit, address_of(doing), &doing->error) !=
		0) {
		blx__doing_finish(doing);
		return;
	}
	if (is_up_already(doing)) {
		start_keeper(doing, address_of(doing));
		return;
	}
	if (!clear(doing)) {
		return;
	}
	if (address_of(doing) == NULL) {
		blx__doing_next(doing);
		return;
	}
	state.stop_ms = call->setup->stop_timeout_ms;
	(void)snprintf(state.address, sizeof state.address, "%s", address_of(doing));
	if (blx__address_state_write(
		    doing->manager->owner->run_dir, call->unit, &state, &doing->error) != 0) {
		blx__doing_finish(doing);
	} else {
		start_keeper(doing, address_of(doing));
	}
}

void blx__doing_remove_address(struct blx__doing *doing)
{
	if (!blx__doing_is_stop(doing) || clear(doing)) {
		blx__doing_next(doing);
	}
}

void blx__doing_keeper_ended(struct blx__doing *doing, const char *result)
{
	struct blx__address_state state;
	bool is_known = state_of(doing->manager, doing->call->unit, &state);

	if (awaits_remover(doing) ||
		(doing->keeper_verb == BLX_UNIT_STOP && strcmp(result, "canceled") != 0)) {
		blx__doing_step(doing);
	} else if (strcmp(result, "done") == 0 && is_known && blx__address_may_be_up(&state)) {
		blx__doing_next(doing);
	} else if (is_known && state.failure[0] != '\0') {
		blx__doing_fail(doing, BLX_EFAILED, "%s", state.failure);
	} else {
		blx__doing_fail(doing, BLX_EFAILED,
			"the unit of its address has failed; see \"journalctl "
			"-u " BLX__ADDRESS_UNITS "%.80s\"",
			doing->call->unit);
	}
}
