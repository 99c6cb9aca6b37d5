/* SPDX-License-Identifier: Apache-2.0 */
/* The units of systemd, over sd-bus: the driver for all managers of systemd. */
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "core/os/trust.h"
#include "store/record/table/names.h"
#include "systemd/units/drivers.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/stay.h"
#include "systemd/units/unit_account.h"
#include "systemd/units/unit_ends.h"
#include "systemd/units/unit_needs.h"
#include "systemd/units/unit_upgrades.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct blx__unit_bus *bus_of(struct blx__units *units)
{
	return (struct blx__unit_bus *)units;
}

/* ---- signals -------------------------------------------------------------------- */

static int on_job_removed(sd_bus_message *m, void *data, sd_bus_error *error)
{
	const char *path;
	const char *unit;
	const char *result;
	uint32_t id;

	(void)error;
	if (sd_bus_message_read(m, "uoss", &id, &path, &unit, &result) >= 0) {
		blx__unit_job_removed(data, path, result);
	}
	return 0;
}

static int on_properties(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_manager *manager = data;
	const char *path = sd_bus_message_get_path(m);

	(void)error;
	if (path != NULL) {
		blx__unit_watches_take_signal(manager, m);
		blx__unit_ends_take(manager->ends, m);
	}
	return 0;
}

/* The signal comes before and after a reload. After it, any unit may have changed. */
static int on_reloaded(sd_bus_message *m, void *data, sd_bus_error *error)
{
	int begins = 0;

	(void)error;
	if (sd_bus_message_read(m, "b", &begins) < 0 || !begins) {
		blx__unit_notice_manager(data);
		blx__unit_watches_read(data, NULL);
	}
	return 0;
}

static int on_owner(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_manager *manager = data;
	sd_bus *bus = blx__bus_get(manager->bus);
	const char *name;

	(void)error;
	if (bus != NULL && sd_bus_message_read(m, "s", &name) >= 0 &&
		strcmp(name, BLX__SD_DEST) == 0) {
		(void)sd_bus_call_method_async(bus, NULL, BLX__SD_DEST, BLX__SD_PATH,
			BLX__SD_MANAGER, "Subscribe", NULL, NULL, "");
		blx__unit_watches_read(manager, NULL);
	}
	return 0;
}

static void match(struct blx__unit_manager *manager, sd_bus *bus, const char *path,
	const char *interface, const char *member, sd_bus_message_handler_t cb)
{
	const char *sender = blx__bus_is_direct(manager->bus) ? NULL : BLX__SD_DEST;

	(void)sd_bus_match_signal_async(
		bus, NULL, sender, path, interface, member, cb, NULL, manager);
}

/* Adds the matches first, then subscribes, then reads, so that no change is missed. */
static void on_up(sd_bus *bus, void *data)
{
	struct blx__unit_manager *manager = data;

	match(manager, bus, BLX__SD_PATH, BLX__SD_MANAGER, "JobRemoved", on_job_removed);
	match(manager, bus, BLX__SD_PATH, BLX__SD_MANAGER, "Reloading", on_reloaded);
	match(manager, bus, NULL, "org.freedesktop.DBus.Properties", "PropertiesChanged",
		on_properties);
	if (!blx__bus_is_direct(manager->bus)) {
		(void)sd_bus_match_signal_async(bus, NULL, "org.freedesktop.DBus",
			"/org/freedesktop/DBus", "org.freedesktop.DBus", "NameOwnerChanged",
			on_owner, NULL, manager);
	}
	(void)sd_bus_call_method_async(bus, NULL, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER,
		"Subscribe", NULL, NULL, "");
	(void)blx__timer_start_ms(manager->owner->env, &manager->resume, 0);
	blx__unit_ping_begin(manager);
	blx__unit_notice_manager(manager);
	blx__unit_watches_read(manager, NULL);
}

static void on_down(void *data)
{
	struct blx__unit_manager *manager = data;

	blx__unit_ping_end(manager);
	blx__unit_ends_clear(manager->ends);
	blx__unit_calls_lost(manager, BLX_ECONNECT);
	blx__unit_watches_lost(manager);
	blx__unit_reloads_end(manager);
}

const struct blx__bus_cbs blx__unit_bus_cbs = {.up = on_up, .down = on_down};

/* ---- the table ------------------------------------------------------------------ */

static void on_post(struct blx__post *post)
{
	struct blx__unit_bus *bus = post->data;
	struct blx__list *link;

	while ((link = blx__list_pop_front(&bus->told)) != NULL) {
		blx__unit_call_tell(link);
	}
}

/* The words of its setup are units, and no command. */
static int stop_allowed(
	struct blx__unit_bus *bus, const struct blx__unit_call *call, blx_error *error)
{
	const char *const *later = call->setup->argv;
	int rv = blx__unit_allowed(bus, call->manager, call->unit, error);

	for (; rv == 0 && later != NULL && *later != NULL; later++) {
		rv = blx__unit_allowed(bus, call->manager, *later, error);
	}
	return rv;
}

/* The unit must always be allowed. Its program and its service are checked only if they come with
 * the call. */
static int allowed(struct blx__unit_bus *bus, struct blx__unit_call *call, blx_error *error)
{
	const struct blx__unit_setup *setup = call->setup;
	int rv;

	if (call->verb == BLX__UNIT_CHECK && setup->inputs != NULL) {
		return blx__unit_fence_agent_allowed(bus, call, blx__unit_call_user(call), error);
	}
	if (call->verb == BLX__UNIT_PREPARE_STOP) {
		return stop_allowed(bus, call, error);
	}
	rv = setup != NULL && setup->argv != NULL
		     ? blx__unit_call_allowed(bus, call, error)
		     : blx__unit_allowed(bus, call->manager, call->unit, error);

	/* A revoked unit must not keep its secrets. */
	if (rv == BLX_EPERM && call->verb == BLX__UNIT_TIDY &&
		blx__unit_is_found(bus, blx__unit_manager_name(bus, call->manager), call->unit)) {
		*error = (blx_error)BLX_ERROR_INIT;
		return 0;
	}
	if (rv == 0 && setup != NULL) {
		rv = blx__unit_parts_allowed(
			bus, call->manager, call->unit, setup->service, &setup->parts, error);
	}
	return rv != 0 || setup == NULL || setup->node == NULL
		       ? rv
		       : blx__unit_service_allowed(bus, call->unit, setup->service, error);
}

/* Returns whether a call that the list forbids has nothing to do anyway. */
static bool is_needless(struct blx__unit_bus *bus, const struct blx__unit_call *call)
{
	return call->verb == BLX__UNIT_TIDY ||
	       (call->verb == BLX__UNIT_RELEASE &&
		       !blx__unit_gate_exists(
			       bus, blx__unit_manager_name(bus, call->manager), call->unit));
}

static void op_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct blx__unit_bus *bus = bus_of(units);
	struct blx__doing *doing = blx__unit_call_make(call);
	struct blx__unit_manager *manager = NULL;
	blx_error error = BLX_ERROR_INIT;

	if (doing == NULL) {
		error.code = BLX_ENOMEM; /* the only result that is reported inside the call */
		call->done(call, &error);
		return;
	}
	if (allowed(bus, call, &error) == 0 &&
		blx__unit_address_allowed(bus, call->unit,
			call->setup != NULL ? call->setup->address : NULL, &error) == 0) {
		manager = blx__unit_manager_of(bus, call->manager, &error);
	}
	if (bus->ending) {
		blx__unit_call_refuse(bus, doing, BLX_ECANCELED, "the handle is closed");
	} else if (error.code == BLX_EPERM && is_needless(bus, call)) {
		blx__unit_call_refuse(bus, doing, 0, NULL);
	} else if (manager == NULL) {
		blx__unit_call_refuse(bus, doing, error.code, error.message);
	} else {
		blx__unit_call_begin(manager, call);
	}
}

static bool op_tidy(struct blx__units *units, struct blx__unit_call *call)
{
	PRE(call->verb == BLX__UNIT_TIDY);

	op_call(units, call);
	return true;
}

static bool op_prepare_stop(struct blx__units *units, struct blx__unit_call *call)
{
	PRE(call->verb == BLX__UNIT_PREPARE_STOP && call->setup != NULL);

	op_call(units, call);
	return true;
}

static const char *op_list_fault(struct blx__units *units)
{
	const struct blx__unit_notice *notice = bus_of(units)->notice;

	return notice != NULL ? blx__unit_notice_list_fault(notice) : NULL;
}

static int op_list_rules(struct blx__units *units, struct blx__list_rules *ret_rules)
{
	const struct blx__unit_bus *bus = bus_of(units);

	if (bus->allow == NULL) {
		return BLX_ENOSYS;
	}
	return bus->notice != NULL ? blx__unit_notice_list_rules(bus->notice, ret_rules)
				   : BLX_EBUSY;
}

static void op_list_follow(struct blx__units *units, void (*cb)(void *data), void *data)
{
	bus_of(units)->list_cb = cb;
	bus_of(units)->list_data = data;
}

static int op_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	return blx__unit_watch_begin(bus_of(units), watch, error);
}

static void op_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	blx__unit_watch_end(bus_of(units), watch);
}

/* Writes the hold with the names that this table uses for the managers, because the gate
 * asks with them. */
static int hold_named(const struct blx__unit_bus *bus, const struct blx__hold *hold,
	struct blx__hold_unit *units, blx_error *error)
{
	struct blx__hold named = *hold;
	size_t i;
	int rv;

	named.units = units;
	for (i = 0; i < hold->count; i++) {
		units[i] = hold->units[i];
		units[i].manager = blx__unit_manager_name(bus, units[i].manager);
		rv = blx__unit_name_check(units[i].unit, error);
		if (rv == 0 && units[i].manager[0] != '\0' &&
			!blx__manager_name_ok(units[i].manager)) {
			rv = blx__error_set(error, BLX_EINVAL,
				"hold %s: invalid service manager \"%.40s\"", units[i].unit,
				units[i].manager);
		}
		if (rv == 0 && units[i].fence_ms != 0) {
			rv = blx__unit_limit_set(bus, &units[i], error);
		}
		if (rv != 0) {
			return rv;
		}
	}
	rv = blx__stay_expire(bus->run_dir, &named, error);
	rv = rv != 0 ? rv : blx__unit_env_write(bus->run_dir, &named, error);
	rv = rv != 0 ? rv : blx__start_permits_revoke(bus->run_dir, &named, error);
	rv = rv != 0 ? rv : blx__hold_write(bus->run_dir, &named, error);
	return rv != 0 ? rv : blx__start_permits_grant(bus->run_dir, &named, error);
}

static int op_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__hold_unit *named =
		blx__calloc(hold->count + 1, sizeof *named);
	struct blx__unit_bus *bus = bus_of(units);
	struct blx__unit_manager *manager = blx__unit_manager_find(bus, "");
	int rv;

	if (named == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "hold: out of memory");
	}
	blx__unit_allow_save(bus);
	rv = hold_named(bus, hold, named, error);
	if (rv == 0 && manager != NULL && hold->count == 0 &&
		hold->until_ns > blx__mono_ns(bus->env)) {
		blx__unit_guard_offer(manager);
	}
	return rv;
}

/* ---- closing -------------------------------------------------------------------- */

static void on_bus_closed(void *data)
{
	struct blx__unit_bus *bus = data;

	INVARIANT(bus->closing > 0);
	if (--bus->closing > 0) {
		return;
	}
	if (bus->post.queued) { /* ended calls are reported first */
		bus->closing = 1;
		(void)blx__timer_start_ms(bus->env, &bus->closed, 1);
		return;
	}
	bus->close_cb(bus->close_data);
}

void blx__unit_bus_left(struct blx__unit_bus *bus)
{
	INVARIANT(bus->leaving > 0);
	bus->leaving--;
	if (bus->ending) {
		on_bus_closed(bus);
	}
}

static void on_closed_timer(struct blx__timer *timer)
{
	on_bus_closed(timer->data);
}

static void op_close(struct blx__units *units, void (*cb)(void *data), void *data)
{
	struct blx__unit_bus *bus = bus_of(units);
	struct blx__list *at;
	struct blx__list *tmp;

	PRE(!bus->ending);
	PRE(cb != NULL);

	blx__unit_notice_close(bus->notice);
	bus->notice = NULL;
	bus->ending = true;
	bus->close_cb = cb;
	bus->close_data = data;
	bus->closing = 1 + bus->leaving; /* 1 for the timer, so that cb is not called inside this
					  * function */
	blx__list_foreach_safe (at, tmp, &bus->managers) {
		struct blx__unit_manager *manager =
			blx__container_of(at, struct blx__unit_manager, link);

		blx__unit_calls_lost(manager, BLX_ECANCELED);
		blx__unit_watches_end(manager);
		blx__unit_guard_forget(manager);
		blx__unit_ping_end(manager);
		bus->closing++;
		blx__timer_stop(bus->env, &manager->idle);
		blx__timer_stop(bus->env, &manager->resume);
		blx__unit_reloads_end(manager);
		blx__bus_close(manager->bus, on_bus_closed, bus);
		blx__list_remove(&manager->link);
		blx__unit_manager_free(manager);
	}
	blx__unit_needs_close(bus);
	blx__unit_upgrades_close(bus);
	blx__timer_init(&bus->closed, on_closed_timer, bus);
	(void)blx__timer_start_ms(bus->env, &bus->closed, 0);
}

static int op_found(struct blx__units *units, blx__units_found cb, void *data)
{
	blx__unit_found(bus_of(units), cb, data);
	return 0;
}

/* ---- create and destroy --------------------------------------------------------- */

static void op_destroy(struct blx__units *units)
{
	struct blx__unit_bus *bus = bus_of(units);

	PRE(blx__list_empty(&bus->told));     /* their callers still wait */
	PRE(blx__list_empty(&bus->managers)); /* their connections would go on */
	blx__free(bus->address);
	blx__free(bus->manager);
	blx__free(bus->run_dir);
	blx__free(bus->unit_dir);
	blx__free(bus->guard_command);
	blx__free(bus->gate_command);
	blx__allow_list_destroy(bus->allow);
	blx__free(bus);
}

static const struct blx__units_ops ops = {.call = op_call,
	.found = op_found,
	.tidy = op_tidy,
	.prepare_stop = op_prepare_stop,
	.list_fault = op_list_fault,
	.list_rules = op_list_rules,
	.list_follow = op_list_follow,
	.watch = op_watch,
	.unwatch = op_unwatch,
	.hold = op_hold,
	.close = op_close,
	.destroy = op_destroy};

static bool copy(char **to, const char *from)
{
	*to = from != NULL ? blx__strdup(from) : NULL;
	return from == NULL || *to != NULL;
}

/* The gate runs as root, so blixard-gate must be as safe as the command. A command of release 0.3
 * has none beside it. Returns false if out of memory. */
static bool find_gate(struct blx__unit_bus *bus)
{
	BLX__CLEANUP_FREE char *path = NULL;

	if (bus->guard_command == NULL) {
		return true;
	}
	path = blx__strjoin(bus->guard_command, "-gate", "");
	return path != NULL &&
	       copy(&bus->gate_command, access(path, X_OK) == 0 && blx__path_trust(path, NULL) == 0
						? path
						: bus->guard_command);
}

static int make_dirs(struct blx__unit_bus *bus, blx_error *error)
{
	char path[4096];
	int rv = blx__unit_gate_check(bus, error);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(path, sizeof path, "%s/env", bus->run_dir);
	rv = blx__dir_make(path, error);
	if (rv == 0) {
		rv = blx__path_trust(path, error); /* the guard and the gate trust its content */
	}
	if (rv == 0) {
		rv = blx__hold_prepare(bus->run_dir, error);
	}
	if (rv == 0) {
		rv = blx__start_permits_restore(bus->run_dir, error);
	}
	return rv;
}

int blx__unit_bus_create(struct blx__env *env, const struct blx__units_opts *opts,
	struct blx__units **ret_units, blx_error *error)
{
	struct blx__unit_bus *bus = blx__calloc(1, sizeof *bus);
	int rv;

	if (bus == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "units: out of memory");
	}
	bus->units.ops = &ops;
	bus->env = env;
	/* A program without a cluster and without a list decides for itself, so no unit is
	 * protected from it. */
	bus->is_strict = !opts->holds_nothing || opts->allow_file != NULL;
	bus->holds_nothing = opts->holds_nothing;
	bus->is_user = geteuid() != 0;
	blx__list_init(&bus->managers);
	blx__list_init(&bus->told);
	blx__list_init(&bus->gatings);
	blx__post_init(&bus->post, on_post, bus);
	if (!copy(&bus->address, opts->address) || !copy(&bus->manager, opts->manager) ||
		!copy(&bus->run_dir, opts->run_dir != NULL ? opts->run_dir : BLX_RUN_DIR) ||
		!copy(&bus->unit_dir, opts->unit_dir) ||
		(opts->allow_file != NULL && (bus->allow = blx__allow_list_create(opts->allow_file,
						      opts->kept_file)) == NULL) ||
		!copy(&bus->guard_command, opts->guard_command) || !find_gate(bus)) {
		rv = blx__error_set(error, BLX_ENOMEM, "units: out of memory");
	} else {
		rv = opts->holds_nothing ? 0 : make_dirs(bus, error);
	}
	if (rv == 0 && !opts->opens_without_list) {
		rv = blx__unit_allow_read(bus, error);
	}
	if (rv == 0 && blx__unit_manager_of(bus, "", error) == NULL) {
		rv = error != NULL && error->code != 0 ? error->code : BLX_EINVAL;
	}
	if (rv != 0) {
		op_destroy(&bus->units);
		return rv;
	}
	if (!opts->holds_nothing && (bus->notice = blx__unit_notice_open(bus)) == NULL) {
		blx__log(BLX__LOG_WARN, "unit", "follow changes of unit files: out of memory");
	}
	if (!opts->holds_nothing) {
		blx__unit_fence_sweep(bus);
	}
	blx__unit_allow_save(bus);
	*ret_units = &bus->units;
	return 0;
}
