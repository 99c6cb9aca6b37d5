/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps "deliver" and "load" of a start. The first precedes the stop of a restart, so a process
 * continues if its successor could not get its inputs.
 */
#include "store/record/table/names.h"
#include "systemd/units/unit_command.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_privileges.h"
#include "systemd/units/unit_update.h"

static bool has_inputs(const struct blx__doing *doing)
{
	return doing->call->setup->inputs != NULL;
}

static bool is_start_of_cluster(const struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;

	return call->setup != NULL && call->setup->node != NULL &&
	       (call->verb == BLX_UNIT_START || call->verb == BLX_UNIT_RESTART);
}

/* ---- deliver -------------------------------------------------------------------- */

static bool has_credentials(const struct blx__delivery *delivery)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;

	while (blx__delivery_next(&inputs, &input)) {
		if (input.kind != BLX__INPUT_ENV) {
			return true;
		}
	}
	return false;
}

int blx__doing_check_delivery(const struct blx__doing *doing, blx_error *error)
{
	const struct blx__unit_manager *manager = doing->manager;
	const char *name = manager->name[0] != '\0' ? manager->name : manager->owner->manager;
	const char *suffix = strrchr(doing->call->unit, '.');

	if (doing->delivery.problem[0] != '\0') {
		return blx__error_set(error, BLX_EDEPENDENCY, "%s", doing->delivery.problem);
	}
	if (suffix == NULL || strcmp(suffix, ".service") != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"env, secrets, files and enforce need a unit whose name ends with "
			".service");
	}
	if (name != NULL && blx__manager_uid(name) >= 0 &&
		(doing->call->setup->argv == NULL || has_credentials(&doing->delivery))) {
		return blx__error_set(error, BLX_EINVAL,
			"another user's manager takes env and enforce only for a command, and no "
			"secrets or files");
	}
	return blx__unit_inputs_allowed(manager->owner, doing->call->unit, &doing->delivery, error);
}

bool blx__doing_check_strings(struct blx__doing *doing)
{
	const struct blx__unit_setup *setup = doing->call->setup;
	blx_error error = BLX_ERROR_INIT;

	if (setup != NULL && blx__unit_setup_check_strings(setup, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	}
	return error.code == 0;
}

/* The directory of files changes only if the other inputs could be written too. */
static int write_inputs(const struct blx__doing *doing, blx_error *error)
{
	const struct blx__unit_manager *manager = doing->manager;
	const char *unit = doing->call->unit;
	const struct blx__doing_files *files = doing->files;
	struct blx__files_dir unused;
	int rv;

	if (!doing->delivery.has_files) {
		rv = blx__unit_inputs_write(manager, unit, &doing->delivery, error);
		if (rv == 0) {
			blx__files_dir_init(&unused, manager->owner->run_dir, manager->name, unit);
			blx__files_dir_remove(&unused);
		}
		return rv;
	}
	rv = blx__files_dir_draft(&files->dir, &doing->delivery, files->owners, error);
	rv = rv != 0 ? rv : blx__unit_inputs_write(manager, unit, &doing->delivery, error);
	rv = rv != 0 ? rv : blx__files_dir_swap(&files->dir, error);
	blx__files_dir_settle(&files->dir);
	return rv;
}

/* A start without inputs removes those of an earlier start. */
static void write_all(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;
	bool is_installed = call->setup->argv == NULL;
	char delay[BLX__DELAY_UNIT_SIZE];
	blx_error error = BLX_ERROR_INIT;
	int rv = 0;

	if (has_inputs(doing)) {
		rv = write_inputs(doing, &error);
		rv = rv != 0 ? rv : blx__doing_note_privileges(doing, &error);
	} else {
		blx__unit_inputs_remove(doing->manager, call->unit);
	}
	rv = rv != 0 ? rv
		     : blx__unit_inputs_drop_in(doing->manager, call->unit,
			       is_installed && has_inputs(doing) ? &doing->delivery : NULL,
			       is_installed
				       ? blx__unit_delay_name(doing->manager, call->setup, delay)
				       : "",
			       &doing->inputs_sum, &error);
	if (rv != 0) {
		blx__doing_fail(doing, rv, "%s", error.message);
		return;
	}
	doing->is_delivered = true;
	blx__doing_next(doing);
}

static void find_owners(struct blx__doing *doing)
{
	if (doing->delivery.has_files) {
		blx__doing_find_owners(doing, write_all);
	} else {
		write_all(doing);
	}
}

static void deliver(struct blx__doing *doing)
{
	blx_error error = BLX_ERROR_INIT;

	if (!blx__doing_check_strings(doing)) {
		return;
	}
	if (has_inputs(doing) && blx__doing_check_delivery(doing, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	} else {
		blx__doing_check_privileges(doing, find_owners);
	}
}

/* A unit that has started without the cluster, as at a boot, lacks its inputs until a restart. */
static void on_deliver_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;
	bool exist = blx__unit_inputs_exist(doing->manager, doing->call->unit);

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else if (status->active != BLX_UNIT_ACTIVE && status->active != BLX_UNIT_RELOADING) {
		doing->restarts = status->active == BLX_UNIT_ACTIVATING && !exist;
		deliver(doing);
	} else if (exist || doing->delivery.is_restart_pending) {
		doing->is_running = true;
		blx__doing_next(doing);
	} else {
		doing->restarts = true;
		deliver(doing);
	}
}

void blx__doing_deliver(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;

	doing->restarts = call->verb == BLX_UNIT_RESTART;
	if (!is_start_of_cluster(doing)) {
		if ((call->verb != BLX_UNIT_START && !doing->restarts) ||
			blx__doing_check_strings(doing)) {
			blx__doing_next(doing);
		}
	} else if (has_inputs(doing) && blx__delivery_decode(call->setup->inputs,
						call->setup->inputs_len, &doing->delivery) != 0) {
		blx__doing_fail(doing, BLX_EPROTO, "the inputs of the service are malformed");
	} else if (!doing->restarts &&
		   (has_inputs(doing) || blx__unit_inputs_exist(doing->manager, call->unit))) {
		blx__doing_read(doing, on_deliver_read);
	} else {
		deliver(doing);
	}
}

/* ---- load ----------------------------------------------------------------------- */

/* systemd has read the drop-in already, unless something has kept the unit loaded. */
static void on_load_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else if (status->load == BLX_UNIT_LOADED &&
		   read->facts.loaded.inputs_sum != doing->inputs_sum) {
		blx__doing_reload(doing);
	} else {
		blx__doing_next(doing);
	}
}

void blx__doing_load(struct blx__doing *doing)
{
	if (doing->is_delivered && doing->call->setup->argv == NULL &&
		doing->clear.read.facts.loaded.inputs_sum != doing->inputs_sum) {
		blx__doing_read(doing, on_load_read);
	} else {
		blx__doing_next(doing);
	}
}
