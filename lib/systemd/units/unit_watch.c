/* SPDX-License-Identifier: Apache-2.0 */
/* The watches on units: their begin and end, and the reading of their state. */
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "store/record/deployment/vip.h"
#include "systemd/units/address/state.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_absent.h"
#include "systemd/units/unit_allow.h"
#include "systemd/units/unit_deferral.h"
#include "systemd/units/unit_ends.h"
#include "systemd/units/unit_note.h"
#include "systemd/units/unit_upgrades.h"
#include "systemd/units/unit_watched.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Pause before a read, a write or a reload that has failed is repeated. */
#define RETRY_MS 2000

/* ---- reading -------------------------------------------------------------------- */

static void on_read(struct blx__unit_read *read, const blx_unit_status *status);

/* Reads the watches that wait, as far as the limit allows. */
static void read_next(struct blx__unit_manager *manager)
{
	sd_bus *bus = blx__bus_get(manager->bus);

	while (bus != NULL && manager->reading < BLX__WATCH_QUERIES_MAX &&
		!blx__list_empty(&manager->unread)) {
		struct blx__watched *watched = blx__container_of(
			blx__list_pop_front(&manager->unread), struct blx__watched, turn);

		watched->read = (struct blx__unit_read){.cb = on_read,
			.data = watched,
			.ends = blx__unit_ends_for(manager, watched->watch->unit),
			.wants_exec = watched->watch->program == NULL};
		watched->reading = true;
		manager->reading++;
		blx__timer_stop(manager->owner->env, &watched->retry);
		if (watched->watch->program != NULL && !watched->told) {
			blx__unit_read_begin_absent(&watched->read, bus, watched->watch->unit);
		} else {
			blx__unit_read_begin(&watched->read, bus, watched->watch->unit);
		}
	}
}

void blx__watched_read_again(struct blx__watched *watched)
{
	if (watched->reading) {
		watched->again = true;
	} else if (!watched->is_refused && blx__list_empty(&watched->turn)) {
		blx__list_push_back(&watched->manager->unread, &watched->turn);
		read_next(watched->manager);
	}
}

void blx__watched_read_later(struct blx__watched *watched)
{
	(void)blx__timer_start_ms(watched->manager->owner->env, &watched->retry, RETRY_MS);
}

static void on_retry(struct blx__timer *timer)
{
	blx__watched_read_again(timer->data);
}

static void read_end(struct blx__watched *watched)
{
	INVARIANT(watched->reading && watched->manager->reading > 0);

	watched->reading = false;
	watched->again = false;
	watched->manager->reading--;
	read_next(watched->manager);
}

/* Ends all queries and waits of the watch. */
static void read_drop(struct blx__watched *watched)
{
	blx__list_remove(&watched->turn);
	blx__unit_may_drop(&watched->may);
	watched->job_slot = sd_bus_slot_unref(watched->job_slot);
	blx__unit_gater_reset(&watched->gater);
	blx__unit_audit_drop(&watched->audit);
	blx__parts_watch_drop(watched->parts);
	blx__timer_stop(watched->manager->owner->env, &watched->retry);
	blx__timer_stop(watched->manager->owner->env, &watched->deferral);
	watched->is_deferred = watched->has_missed = false;
	if (watched->reading) {
		blx__unit_read_drop(&watched->read);
		read_end(watched);
	}
}

static void on_may(struct blx__unit_may *may, const blx_error *error)
{
	struct blx__watched *watched = may->data;

	PRE(watched->asks);

	watched->asks = false;
	read_end(watched);
	if (error->code != 0) {
		watched->is_refused = true;
		watched->watch->refused(watched->watch, error); /* may end the watch */
	} else {
		blx__watched_read_again(watched);
	}
}

static void take_read(struct blx__watched *watched, const blx_unit_status *status)
{
	const struct blx__unit_read *read = &watched->read;
	bool again = watched->again;

	if (status != NULL) {
		blx__unit_lacks_follow(&watched->lacks, &read->facts);
		blx__watched_note_user(watched, status);
		blx__watched_note_run(watched, status);
		watched->stays = !read->facts.loaded.is_bound &&
				 blx__unit_stays(watched->manager, watched->watch->unit);
	}
	read_end(watched);
	if (again) {
		blx__watched_read_again(watched);
	} else if (status == NULL) {
		blx__watched_read_later(watched);
	} else {
		blx__watched_gate_parts(watched);
		if (!blx__watched_has_gate(watched) || blx__watched_gate(watched, status)) {
			blx__watched_tell(watched, status);
		}
	}
}

static void on_audited(struct blx__unit_audit *audit)
{
	struct blx__watched *watched = audit->data;
	blx_unit_status status;

	watched->again = watched->again || audit->is_doubted; /* the connection may be lost */
	memcpy(&status, &watched->read.status, sizeof status);
	take_read(watched, &status);
}

static void on_audit_due(struct blx__unit_audit *audit)
{
	blx__watched_read_again(audit->data);
}

/* Follows the read of the unit, and that of its parts. */
static void audit_unit(struct blx__watched *watched, bool is_read)
{
	const struct blx__unit_watch *watch = watched->watch;
	blx_unit_status status;

	memcpy(&status, &watched->read.status, sizeof status);
	if (is_read && watched->parts != NULL) {
		blx__parts_watch_note(watched->parts);
	}
	if (!is_read || !watch->exclusive || watch->is_probe ||
		!blx__unit_audit_begin(&watched->audit, &watched->read)) {
		take_read(watched, is_read ? &status : NULL);
	}
}

static void on_parts_read(struct blx__parts_scan *scan, bool is_read)
{
	audit_unit(scan->data, is_read);
}

/* Fails the run that a restart has cut off, as systemd does unless the gate is a separate unit. The
 * refusal of a plain start has left the run alone. */
static void heed_refusal(struct blx__watched *watched)
{
	struct blx__once once = blx__unit_once(watched->manager, watched->watch->unit);
	blx_unit_status *status = &watched->read.status;

	if (!watched->read.facts.walled || status->job || !blx__once_was_refused(once)) {
		return;
	}
	if (status->active == BLX_UNIT_INACTIVE) {
		status->active = BLX_UNIT_HAS_FAILED;
		(void)snprintf(status->cause, sizeof status->cause, BLX__ONCE_CAUSE);
	} else if (status->active == BLX_UNIT_ACTIVE) {
		blx__once_forget_refusal(once);
	}
}

static int on_job_type(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__watched *watched = data;
	blx_unit_status *status = &watched->read.status;
	const char *type = "";

	watched->job_slot = sd_bus_slot_unref(watched->job_slot);
	if (!sd_bus_message_is_method_error(m, NULL) &&
		sd_bus_message_enter_container(m, 'a', "(ssssssouso)") > 0 &&
		sd_bus_message_read(m, "(ssssssouso)", NULL, NULL, NULL, NULL, NULL, NULL, NULL,
			NULL, &type, NULL) > 0 &&
		strcmp(type, "restart") == 0) {
		memset(status->sub, 0, sizeof status->sub);
		memcpy(status->sub, BLX__SUB_RESTARTS, sizeof BLX__SUB_RESTARTS);
	}
	audit_unit(watched, true);
	return 0;
}

/* No property of a unit has the type of its job. Returns whether the query is in flight. */
static bool ask_job_type(struct blx__watched *watched)
{
	return watched->watch->is_probe && watched->read.status.job &&
	       strcmp(watched->watch->unit, BLX__MEMBER_UNIT) == 0 &&
	       sd_bus_call_method_async(watched->read.bus, &watched->job_slot, BLX__SD_DEST,
		       BLX__SD_PATH, BLX__SD_MANAGER, "ListUnitsByNames", on_job_type, watched,
		       "as", 1, BLX__MEMBER_UNIT) >= 0;
}

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__watched *watched = read->data;

	if (status != NULL) {
		heed_refusal(watched);
	}
	read->triggers = NULL; /* freed on return, and the read may be dropped later */
	if (status != NULL && ask_job_type(watched)) {
		return;
	}
	if (watched->asks && status != NULL) {
		blx__unit_may_begin(&watched->may, read->bus, watched->path);
	} else if (status == NULL || watched->parts == NULL ||
		   !blx__parts_scan_begin(&watched->parts->scan)) {
		audit_unit(watched, status != NULL);
	}
}

/* ---- signals -------------------------------------------------------------------- */

/* Messages from systemd arrive in their order. So an answer that is still to come was made after
 * the change that the signal tells of. */
static void note_change(struct blx__watched *watched)
{
	if (watched->read.slot != NULL) {
		return;
	}
	if (watched->is_deferred) {
		watched->has_missed = true;
	} else {
		blx__watched_read_again(watched);
	}
}

static void deferral_end(struct blx__watched *watched)
{
	bool has_missed = watched->has_missed;

	blx__timer_stop(watched->manager->owner->env, &watched->deferral);
	watched->is_deferred = watched->has_missed = false;
	if (has_missed) {
		blx__watched_read_again(watched);
	}
}

static void on_deferral(struct blx__timer *timer)
{
	deferral_end(timer->data);
}

/* The stop within a restart is followed closely, so only a unit that is down is deferred. */
void blx__unit_watches_defer(struct blx__unit_manager *manager, const char *unit, uint32_t ms)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (watched->told && strcmp(watched->watch->unit, unit) == 0 &&
			(watched->status.active == BLX_UNIT_INACTIVE ||
				watched->status.active == BLX_UNIT_HAS_FAILED)) {
			watched->is_deferred = blx__timer_start_ms(manager->owner->env,
						       &watched->deferral, ms) == 0;
		}
	}
}

void blx__unit_watches_resume(struct blx__unit_manager *manager, const char *unit, uint32_t ms)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (watched->is_deferred && strcmp(watched->watch->unit, unit) == 0 &&
			(ms == 0 || blx__timer_start_ms(
					    manager->owner->env, &watched->deferral, ms) != 0)) {
			deferral_end(watched);
		}
	}
}

void blx__unit_watches_take_signal(struct blx__unit_manager *manager, sd_bus_message *signal)
{
	const char *path = sd_bus_message_get_path(signal);
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (strcmp(watched->path, path) == 0) {
			note_change(watched);
		}
		if (watched->parts != NULL &&
			blx__parts_scan_has_news(&watched->parts->scan, signal)) {
			blx__watched_read_again(watched);
		}
		blx__watched_tell_kill(watched, signal);
	}
}

void blx__unit_watches_read(struct blx__unit_manager *manager, const char *path)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		watched->audit.is_doubted = watched->audit.is_doubted || path == NULL;
		if (path == NULL || strcmp(watched->path, path) == 0) {
			blx__watched_read_again(watched);
		}
	}
}

/* Only a new read gives a status that is still true. */
static void on_lacks(void *data)
{
	blx__watched_read_again(data);
}

void blx__unit_watches_retell(struct blx__unit_bus *bus)
{
	struct blx__list *of;
	struct blx__list *at;

	blx__list_foreach (of, &bus->managers) {
		blx__list_foreach (
			at, &blx__container_of(of, struct blx__unit_manager, link)->watches) {
			blx__unit_lacks_recheck(
				&blx__container_of(at, struct blx__watched, link)->lacks);
		}
	}
}

bool blx__unit_watches_have_gate(const struct blx__unit_manager *manager)
{
	const struct blx__list *at;

	for (at = manager->watches.next; at != &manager->watches; at = at->next) {
		const struct blx__watched *watched =
			blx__container_of(at, struct blx__watched, link);

		if (watched->told && watched->watch->gated && !watched->watch->is_gate_pending) {
			return true;
		}
	}
	return false;
}

void blx__unit_watches_lost(struct blx__unit_manager *manager)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		read_drop(watched);
		(void)blx__timer_start_ms(manager->owner->env, &watched->lost, 0);
	}
}

void blx__unit_watches_stall(struct blx__unit_manager *manager)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		(void)blx__timer_start_ms(manager->owner->env,
			&blx__container_of(at, struct blx__watched, link)->lost, 0);
	}
}

/* ---- changes of files ----------------------------------------------------------- */

static void on_touched(struct blx__timer *timer)
{
	struct blx__watched *watched = timer->data;

	watched->dir_id = -1;
	watched->audit.is_doubted = true;
	blx__unit_gater_recheck(&watched->gater);
	blx__watched_read_again(watched);
}

void blx__unit_watches_touch(struct blx__unit_manager *manager, int id, const char *name)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (name == NULL || watched->dir_id == id ||
			blx__unit_has_file(watched->watch->unit, name) ||
			(watched->parts != NULL &&
				blx__parts_watch_has_file(watched->parts, name)) ||
			(watched->gater.form.walled &&
				blx__unit_has_file(BLX__GATE_UNITS ".service", name))) {
			(void)blx__timer_start_ms(
				manager->owner->env, &watched->touched, BLX__WATCH_SETTLE_MS);
		}
	}
}

static int list_check(
	struct blx__unit_bus *bus, const struct blx__unit_watch *watch, blx_error *error)
{
	struct blx__address_state state;
	struct blx__unit_run_as as;
	int rv = watch->program != NULL
			 ? blx__unit_command_allowed(bus, blx__unit_run_of_watch(watch), &as, error)
			 : blx__unit_allowed(bus, watch->manager, watch->unit, error);

	rv = rv != 0 ? rv
		     : blx__unit_parts_allowed(
			       bus, watch->manager, watch->unit, NULL, &watch->parts, error);
	/* The unit of a VIP never ends by itself, so the host must remain able to stop it. */
	if (rv != 0 || (blx__unit_is_vip(watch->unit, NULL) &&
			       blx__address_state_read(bus->run_dir, watch->unit, &state))) {
		return rv;
	}
	return blx__unit_address_allowed(bus, watch->unit, watch->address, error);
}

/* A probe may stand for a watch that something else than the list has refused. That one must not
 * be tried again without end. */
static void probe_check(struct blx__watched *watched)
{
	bool allows = list_check(watched->manager->owner, watched->watch, NULL) == 0;
	char refusal[BLX__UNIT_LACK_TEXT_SIZE] = "";

	if (!allows) {
		blx__unit_refusal_explain(watched->manager->owner, watched->watch, refusal);
	}
	watched->has_new_refusal |= strcmp(refusal, watched->watch->lack_text) != 0;
	memcpy(watched->watch->lack_text, refusal, sizeof refusal);
	watched->was_forbidden = watched->was_forbidden || !allows;
	watched->is_allowed =
		allows && (watched->was_forbidden || blx__unit_may_all(watched->manager));
}

static void on_check(struct blx__timer *timer)
{
	struct blx__watched *watched = timer->data;
	struct blx__unit_watch *watch = watched->watch;
	blx_unit_status status = watched->status;
	blx_error error = BLX_ERROR_INIT;

	if (watch->is_probe) {
		probe_check(watched);
		if (watched->told) {
			blx__watched_tell(watched, &status);
		}
	} else if (!watched->is_refused && watch->refused != NULL &&
		   list_check(watched->manager->owner, watch, &error) != 0) {
		watched->is_refused = true;
		read_drop(watched);
		watch->refused(watch, &error); /* may end the watch */
	} else if (watch->program != NULL) {   /* the list may name another user */
		blx__unit_lacks_follow(&watched->lacks, NULL);
		blx__unit_lacks_recheck(&watched->lacks);
	}
}

void blx__unit_watches_check(struct blx__unit_manager *manager)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		(void)blx__timer_start_ms(manager->owner->env,
			&blx__container_of(at, struct blx__watched, link)->check, 0);
	}
}

/* ---- begin and end -------------------------------------------------------------- */

static bool is_fenced(const struct blx__unit_watch *watch)
{
	return watch->gated || (watch->program != NULL && watch->exclusive && !watch->is_probe);
}

/* Does not wait for systemd: the unit may run from before this process. */
static void fence_set(const struct blx__watched *watched)
{
	const struct blx__unit_watch *watch = watched->watch;
	blx_error error = BLX_ERROR_INIT;

	if (is_fenced(watch) && !blx__unit_stays(watched->manager, watch->unit) &&
		blx__unit_fence_set(
			watched->manager, watch->unit, watch->stop_timeout_ms, &error) != 0) {
		blx__log(BLX__LOG_WARN, "unit", "%s: %s", watch->unit, error.message);
	}
}

/* A watch whose reads are deferred still has the status from before the start. */
static bool is_known_down(const struct blx__watched *watched)
{
	const blx_unit_status *status = &watched->read.status;

	return !watched->reading && !watched->is_deferred && blx__list_empty(&watched->turn) &&
	       !status->job &&
	       (status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED) &&
	       blx__bus_get(watched->manager->bus) != NULL &&
	       !blx__unit_has_call(watched->manager, watched->watch->unit);
}

/* Only a unit that is down and cannot pass the gate leaves the fence list. */
static void fence_clear(const struct blx__watched *watched)
{
	const struct blx__unit_manager *manager = watched->manager;
	const char *unit = watched->watch->unit;
	uint64_t epoch;

	if (is_fenced(watched->watch) && !manager->owner->ending &&
		!blx__unit_has_note(manager, unit) && is_known_down(watched) &&
		!blx__hold_has(manager->owner->run_dir, manager->name, unit, &epoch)) {
		blx__unit_fence_clear(manager, unit);
	}
}

/* Lends the results for the parts to the audit and the lacks, which must have begun. */
static void parts_connect(struct blx__watched *watched)
{
	struct blx__parts_watch *parts = watched->parts;

	if (parts != NULL) {
		parts->scan.cb = on_parts_read;
		parts->gate.cb = blx__watched_on_parts_gate;
		parts->scan.data = parts->gate.data = watched;
		watched->audit.parts = &parts->scan.list;
		watched->audit.of_parts = parts->unfenceable;
		watched->lacks.of_parts = parts->lack;
	}
}

int blx__unit_watch_begin(
	struct blx__unit_bus *bus, struct blx__unit_watch *watch, blx_error *error)
{
	struct blx__unit_manager *manager;
	struct blx__watched *watched;
	blx_error why = BLX_ERROR_INIT;
	int rv = watch->is_probe ? 0 : list_check(bus, watch, error);

	if (rv != 0) {
		return rv;
	}
	manager = blx__unit_manager_of(bus, watch->manager, &why);
	if (manager == NULL || blx__unit_may_check(manager, watch, &why) != 0) {
		blx__error_copy(error, &why);
		return why.code;
	}
	watched = blx__calloc(1, sizeof *watched);
	if (watched == NULL ||
		sd_bus_path_encode(BLX__SD_PATH "/unit", watch->unit, &watched->path) < 0 ||
		blx__parts_watch_create(manager, watch, &watched->parts) != 0) {
		free(watched != NULL ? watched->path : NULL);
		blx__free(watched);
		return blx__error_set(error, BLX_ENOMEM, "watch %s: out of memory", watch->unit);
	}
	watched->manager = manager;
	watched->watch = watch;
	watched->may = (struct blx__unit_may){.cb = on_may, .data = watched};
	watched->asks =
		!watch->is_probe && watch->refused != NULL && blx__unit_may_is_asked(manager);
	watched->gater = (struct blx__unit_gater){.manager = manager,
		.unit = watch->unit,
		.stop_timeout_ms = watch->stop_timeout_ms,
		.is_command = watch->program != NULL,
		.cb = blx__watched_on_gater,
		.data = watched};
	blx__unit_audit_init(
		&watched->audit, manager, watch->unit, on_audited, on_audit_due, watched);
	watch->impl = watched;
	watch->unfenceable[0] = '\0';
	watch->is_gate_pending = watch->gated;
	watch->is_gate_volatile = false;
	watch->stays = false;
	watch->is_allowed = false;
	watch->run_user[0] = '\0';
	watch->run_uid = 0;
	watch->run = watched->run;
	blx__timer_init(&watched->retry, on_retry, watched);
	blx__timer_init(&watched->deferral, on_deferral, watched);
	blx__timer_init(&watched->touched, on_touched, watched);
	blx__timer_init(&watched->check, on_check, watched);
	blx__list_init(&watched->turn);
	watched->dir_id = -1;
	blx__timer_init(&watched->lost, blx__watched_on_lost, watched);
	blx__list_init(&watched->link);
	blx__list_push_back(&manager->watches, &watched->link);
	blx__unit_lacks_begin(&watched->lacks, manager, watch, on_lacks, watched);
	if (watch->is_probe) {
		probe_check(watched);
	}
	parts_connect(watched);
	fence_set(watched);
	if (blx__bus_get(manager->bus) == NULL) {
		(void)blx__timer_start_ms(bus->env, &watched->lost, 0);
	} else if (!blx__unit_lacks_are_pending(&watched->lacks)) { /* otherwise on_lacks() reads */
		blx__watched_read_again(watched);
	}
	return 0;
}

void blx__unit_watch_end(struct blx__unit_bus *bus, struct blx__unit_watch *watch)
{
	struct blx__watched *watched = watch->impl;

	if (watched == NULL) {
		return;
	}
	fence_clear(watched);
	blx__unit_lacks_end(&watched->lacks);
	read_drop(watched);
	blx__timer_stop(bus->env, &watched->lost);
	blx__timer_stop(bus->env, &watched->touched);
	blx__timer_stop(bus->env, &watched->check);
	blx__list_remove(&watched->link);
	blx__unit_manager_rest(watched->manager);
	blx__parts_watch_destroy(watched->parts);
	free(watched->path); /* allocated by libsystemd */
	blx__free(watched);
	watch->impl = NULL;
}

void blx__unit_watches_end(struct blx__unit_manager *manager)
{
	while (!blx__list_empty(&manager->watches)) {
		struct blx__watched *watched =
			blx__container_of(manager->watches.next, struct blx__watched, link);

		blx__unit_watch_end(manager->owner, watched->watch);
	}
}
