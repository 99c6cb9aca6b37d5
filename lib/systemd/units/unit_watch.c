/* SPDX-License-Identifier: Apache-2.0 */
/* The watches on units: reading their state, reporting it, and gating them. */
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/hold.h"
#include "systemd/units/parts/watch.h"
#include "systemd/units/unit_audit.h"
#include "systemd/units/unit_gater.h"
#include "systemd/units/unit_lacks.h"
#include "systemd/units/unit_note.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Pause before a read, a write or a reload that has failed is repeated. */
#define RETRY_MS 2000

/* Pause after a change of a file, in which further changes may follow. */
#define SETTLE_MS 200

/* Interval between the reads of gated parts. No signal tells of a mount whose unit is not loaded.
 */
#define PARTS_POLL_MS 5000

/* A control group that outlasts this many kills has no process that still runs. */
#define KILLS_MAX 3

/* A watch, with the state that it last reported. */
struct blx__watched {
	struct blx__list link;
	struct blx__list turn; /* in manager->unread */
	struct blx__unit_manager *manager;
	struct blx__unit_watch *watch; /* borrowed */
	char *path;                    /* owned; of the unit's D-Bus object */
	struct blx__unit_read read;
	bool reading; /* also while may is asked; counted in manager->reading */
	bool again;   /* the unit changed while it was being read */
	bool told;
	blx_unit_status status;  /* as last reported */
	struct blx__timer lost;  /* delays the report that the manager is lost */
	struct blx__timer retry; /* reads again after a failure */
	struct blx__unit_gater gater;
	struct blx__unit_audit audit; /* while it reads other units, so does the watch */
	int dir_id;                   /* of its drop-ins, for notices; -1: none */
	bool keeps_gate; /* it is not gated, but restores the gate that a start has written */
	bool is_ungated; /* a shared start or a release has removed the gate */
	struct blx__timer touched; /* checks the files again */
	struct blx__timer check;   /* checks the host's list again */
	bool is_refused;           /* nothing more is reported */
	bool was_forbidden;        /* of a probe: the list has not allowed the unit at some time */
	bool is_allowed;           /* of a probe */
	bool stays;                /* by the last read */
	bool has_leftovers;        /* the unit is down, and processes of it may run */
	unsigned kills;            /* of these */
	bool has_warned;           /* that the unit is not gated */
	struct blx__unit_lacks lacks;
	struct blx__parts_watch
		*parts; /* owned; NULL: none. While they are read, so is the watch */
	struct blx__unit_may may;
	bool asks; /* whether this process may manage the unit is not known yet */
};

/* ---- reports -------------------------------------------------------------------- */

static bool is_down(const blx_unit_status *status)
{
	return status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED;
}

/* The unit is not down while something of it lingers, of whose end no signal tells. */
static void set_lingering(struct blx__watched *watched, blx_unit_status *status, const char *what)
{
	status->active = BLX_UNIT_DEACTIVATING;
	(void)snprintf(status->sub, sizeof status->sub, "%s", what);
	(void)blx__timer_start_ms(watched->manager->owner->env, &watched->retry, SETTLE_MS);
}

static void add_address(struct blx__watched *watched, blx_unit_status *status)
{
	if (is_down(status) && blx__unit_address_lingers(watched->manager, watched->watch->unit)) {
		/* No stop will come for a unit that the list forbids. */
		if (watched->was_forbidden && !watched->is_allowed && !status->job) {
			blx__unit_address_drop(watched->manager, watched->watch->unit);
		}
		set_lingering(watched, status, "address");
	}
}

static void add_parts(struct blx__watched *watched, blx_unit_status *status)
{
	if (watched->parts != NULL && is_down(status)) {
		blx__parts_watch_amend(watched->parts, status);
		if (!is_down(status)) { /* a hold may end that, too */
			(void)blx__timer_start_ms(
				watched->manager->owner->env, &watched->retry, SETTLE_MS);
		}
	}
}

static void add_note(struct blx__watched *watched, blx_unit_status *status)
{
	char cause[BLX__NOTE_CAUSE_SIZE];

	if (is_down(status) && blx__unit_note_lingers(watched->manager, watched->watch->unit)) {
		if (watched->was_forbidden && !watched->is_allowed) { /* no stop will come */
			blx__unit_note_close(watched->manager, watched->watch->unit);
		}
		set_lingering(watched, status, BLX__SUB_PARTS);
		blx__unit_note_cause(watched->manager, watched->watch->unit, cause);
		memset(status->cause, 0, sizeof status->cause); /* it is compared as memory */
		(void)snprintf(status->cause, sizeof status->cause,
			"this host may still write: %.100s",
			cause[0] != '\0' ? cause : "its prober has no proof yet");
	}
}

static void tell_as(struct blx__watched *watched, const blx_unit_status *status)
{
	struct blx__unit_watch *watch = watched->watch;
	bool is_pending = watch->gated &&
			  (status->active == BLX_UNIT_LOST || watched->gater.is_pending ||
				  watched->is_ungated || watched->has_leftovers ||
				  (watched->parts != NULL && watched->parts->gate.is_pending));

	if (watched->is_refused || (!watched->told && status->active != BLX_UNIT_LOST &&
					   blx__unit_lacks_are_pending(&watched->lacks))) {
		return;
	}
	if (blx__unit_lacks_tell(&watched->lacks)) {
		watched->status.size = 0; /* so that it differs */
	}
	if (!blx__unit_audit_tell(&watched->audit, watch->unfenceable) && watched->told &&
		watch->is_allowed == watched->is_allowed &&
		memcmp(&watched->status, status, sizeof *status) == 0 &&
		watch->is_gate_pending == is_pending && watch->stays == watched->stays &&
		watch->is_gate_volatile == watched->gater.is_volatile) {
		return;
	}
	watched->told = true;
	watched->status = *status;
	watch->is_gate_pending = is_pending;
	watch->is_gate_volatile = watched->gater.is_volatile;
	watch->is_allowed = watched->is_allowed;
	watch->stays = watched->stays;
	watch->changed(watch, status);
}

static void tell(struct blx__watched *watched, const blx_unit_status *of_unit)
{
	blx_unit_status status;

	memcpy(&status, of_unit, sizeof status); /* it is compared with its padding */
	add_parts(watched, &status);
	add_address(watched, &status);
	add_note(watched, &status);
	tell_as(watched, &status);
}

static void on_lost(struct blx__timer *timer)
{
	struct blx__watched *watched = timer->data;
	blx_unit_status status;

	memset(&status, 0, sizeof status);
	status.size = sizeof status;
	if (blx__bus_get(watched->manager->bus) == NULL) {
		tell(watched, &status);
	}
}

/* ---- the gate ------------------------------------------------------------------- */

static void read_again(struct blx__watched *watched);

static void read_later(struct blx__watched *watched)
{
	(void)blx__timer_start_ms(watched->manager->owner->env, &watched->retry, RETRY_MS);
}

static void on_retry(struct blx__timer *timer)
{
	read_again(timer->data);
}

static void warn_ungated(struct blx__watched *watched, const char *cause)
{
	if (!watched->has_warned) {
		blx__log(BLX__LOG_WARN, "unit", "%s is not gated: %s", watched->watch->unit, cause);
	}
	watched->has_warned = true;
}

/* After a failure the last read is reported, which has waited for this result. */
static void on_gater(struct blx__unit_gater *gater, const blx_error *error)
{
	struct blx__watched *watched = gater->data;
	blx_unit_status status = watched->read.status;

	if (error->code == 0) {
		read_again(watched);
		return;
	}
	warn_ungated(watched, error->message);
	read_later(watched);
	if (!watched->reading && status.active != BLX_UNIT_LOST) {
		tell(watched, &status);
	}
}

/* The owner of a service leaves the gate to the start, so its watch is not gated. It keeps a gate
 * that it has seen loaded, which binds no running unit to a missing guard. */
static bool has_gate(struct blx__watched *watched)
{
	const struct blx__unit_watch *watch = watched->watch;
	const struct blx__unit_bus *bus = watched->manager->owner;
	uint64_t epoch;

	if (!watch->gated && !watched->keeps_gate && !watch->is_probe &&
		bus->guard_command != NULL && watch->stop_timeout_ms > 0 &&
		watched->read.facts.loaded.has_drop_in) {
		watched->keeps_gate =
			blx__hold_has(bus->run_dir, watched->manager->name, watch->unit, &epoch);
	}
	return (watch->gated || watched->keeps_gate) && !watched->is_ungated;
}

/* A unit that was stopped before it had a gate may have left processes behind (KillMode=). They are
 * a copy of the service like any other. */
static void kill_leftovers(struct blx__watched *watched, const blx_unit_status *status)
{
	struct blx__unit_manager *manager = watched->manager;
	const char *unit = watched->watch->unit;
	bool is_left =
		watched->watch->gated && watched->gater.is_written && !status->job &&
		watched->read.facts.has_cgroup &&
		(status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED);

	watched->kills = is_left ? watched->kills : 0;
	watched->has_leftovers = is_left && watched->kills < KILLS_MAX;
	if (!watched->has_leftovers) {
		return;
	}
	if (blx__list_empty(&manager->calls)) { /* or the signal could hit a new run */
		watched->kills++;
		(void)sd_bus_call_method_async(blx__bus_get(manager->bus), NULL, BLX__SD_DEST,
			BLX__SD_PATH, BLX__SD_MANAGER, "KillUnit", NULL, NULL, "ssi", unit, "all",
			SIGKILL);
	}
	(void)blx__timer_start_ms(manager->owner->env, &watched->retry, SETTLE_MS);
}

/* Returns false if the status is not to be reported, because another read follows at once. */
static bool gate(struct blx__watched *watched, const blx_unit_status *status)
{
	blx_error error = BLX_ERROR_INIT;
	enum blx__unit_gater_next next =
		blx__unit_gater_step(&watched->gater, status, &watched->read.facts, &error);

	if (watched->gater.is_written && watched->dir_id < 0) {
		watched->dir_id = blx__unit_notice_drop_ins(watched->manager, watched->watch->unit);
	}
	kill_leftovers(watched, status);
	switch (next) {
	case BLX__GATER_READ:
		read_again(watched);
		return false;
	case BLX__GATER_WRITES: /* the disk may be slow, and must not hide a change */
		return watched->told && memcmp(&watched->status, status, sizeof *status) != 0;
	case BLX__GATER_RELOADS:
		break;
	case BLX__GATER_FAILED:
		warn_ungated(watched, error.message);
		if (error.code != BLX_EINVAL) {
			read_later(watched);
		}
		break;
	case BLX__GATER_DONE:
		if (watched->gater.is_pending) {
			warn_ungated(watched, BLX__GATE_IGNORED);
		}
		watched->has_warned = watched->gater.is_pending;
		break;
	}
	return true;
}

static void on_parts_gate(struct blx__parts_gate *gate, const blx_error *error)
{
	struct blx__watched *watched = gate->data;

	on_gater(&watched->gater, error);
}

/* Only a start changes the parts on the owner. */
static void gate_parts(struct blx__watched *watched)
{
	struct blx__parts_watch *parts = watched->parts;

	if (parts == NULL || !watched->watch->gated || watched->is_ungated) {
		return;
	}
	if (parts->scan.list.count > 0) {
		(void)blx__timer_start_ms(
			watched->manager->owner->env, &watched->retry, PARTS_POLL_MS);
	}
	switch (blx__parts_gate_step(&parts->gate, &parts->scan, &watched->read, true)) {
	case BLX__GATER_FAILED:
		warn_ungated(watched, parts->gate.error.message);
		read_later(watched);
		break;
	case BLX__GATER_DONE:
		if (parts->gate.is_pending && parts->up[0] == '\0') {
			(void)snprintf(
				parts->unfenceable, sizeof parts->unfenceable, BLX__PARTS_IGNORED);
		}
		break;
	default:
		break;
	}
}

bool blx__unit_is_watched_gated(const struct blx__unit_manager *manager, const char *unit)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		const struct blx__unit_watch *watch =
			blx__container_of(at, struct blx__watched, link)->watch;

		if (watch->gated && strcmp(watch->unit, unit) == 0) {
			return true;
		}
	}
	return false;
}

void blx__unit_watches_retime(
	struct blx__unit_manager *manager, const char *unit, uint32_t stop_timeout_ms)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (strcmp(watched->watch->unit, unit) == 0) {
			watched->gater.stop_timeout_ms = stop_timeout_ms;
		}
	}
}

void blx__unit_watches_ungate(struct blx__unit_manager *manager, const char *unit)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (strcmp(watched->watch->unit, unit) == 0) {
			watched->is_ungated = true;
			blx__unit_gater_reset(&watched->gater);
			if (watched->parts != NULL) {
				blx__parts_gate_drop(&watched->parts->gate);
			}
			read_again(watched);
		}
	}
}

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
			.wants_exec = watched->watch->program == NULL};
		watched->reading = true;
		manager->reading++;
		blx__timer_stop(manager->owner->env, &watched->retry);
		blx__unit_read_begin(&watched->read, bus, watched->watch->unit);
	}
}

static void read_again(struct blx__watched *watched)
{
	if (watched->reading) {
		watched->again = true;
	} else if (!watched->is_refused && blx__list_empty(&watched->turn)) {
		blx__list_push_back(&watched->manager->unread, &watched->turn);
		read_next(watched->manager);
	}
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
	blx__unit_gater_reset(&watched->gater);
	blx__unit_audit_drop(&watched->audit);
	blx__parts_watch_drop(watched->parts);
	blx__timer_stop(watched->manager->owner->env, &watched->retry);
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
		read_again(watched);
	}
}

static void take_read(struct blx__watched *watched, const blx_unit_status *status)
{
	const struct blx__unit_read *read = &watched->read;
	bool again = watched->again;

	if (status != NULL) {
		blx__unit_lacks_follow(&watched->lacks, &read->facts);
		watched->stays = !read->facts.loaded.is_bound &&
				 blx__unit_stays(watched->manager, watched->watch->unit);
	}
	read_end(watched);
	if (again) {
		read_again(watched);
	} else if (status == NULL) {
		read_later(watched);
	} else {
		gate_parts(watched);
		if (!has_gate(watched) || gate(watched, status)) {
			tell(watched, status);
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
	read_again(audit->data);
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

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__watched *watched = read->data;

	read->triggers = NULL; /* freed on return, and the read may be dropped later */
	if (watched->asks && status != NULL) {
		blx__unit_may_begin(&watched->may, read->bus, watched->path);
	} else if (status == NULL || watched->parts == NULL ||
		   !blx__parts_scan_begin(&watched->parts->scan)) {
		audit_unit(watched, status != NULL);
	}
}

void blx__unit_watches_read_parts(struct blx__unit_manager *manager, sd_bus_message *signal)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (watched->parts != NULL &&
			blx__parts_scan_has_news(&watched->parts->scan, signal)) {
			read_again(watched);
		}
	}
}

void blx__unit_watches_read(struct blx__unit_manager *manager, const char *path)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		watched->audit.is_doubted = watched->audit.is_doubted || path == NULL;
		if (path == NULL || strcmp(watched->path, path) == 0) {
			read_again(watched);
		}
	}
}

/* Only a new read gives a status that is still true. */
static void on_lacks(void *data)
{
	read_again(data);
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

/* ---- changes of files ----------------------------------------------------------- */

static void on_touched(struct blx__timer *timer)
{
	struct blx__watched *watched = timer->data;

	watched->dir_id = -1;
	watched->audit.is_doubted = true;
	blx__unit_gater_recheck(&watched->gater);
	read_again(watched);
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
				manager->owner->env, &watched->touched, SETTLE_MS);
		}
	}
}

static int list_check(
	struct blx__unit_bus *bus, const struct blx__unit_watch *watch, blx_error *error)
{
	char user[BLX__USER_NAME_SIZE];
	int rv = watch->program != NULL
			 ? blx__unit_command_allowed(
				   bus, watch->manager, watch->unit, watch->program, user, error)
			 : blx__unit_allowed(bus, watch->manager, watch->unit, error);

	rv = rv != 0 ? rv
		     : blx__unit_parts_allowed(
			       bus, watch->manager, watch->unit, NULL, &watch->parts, error);
	return rv != 0 ? rv : blx__unit_address_allowed(bus, watch->unit, watch->address, error);
}

/* A probe may stand for a watch that something else than the list has refused. That one must not
 * be tried again without end. */
static void probe_check(struct blx__watched *watched)
{
	bool allows = list_check(watched->manager->owner, watched->watch, NULL) == 0;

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
			tell(watched, &status);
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

static bool is_known_down(const struct blx__watched *watched)
{
	const blx_unit_status *status = &watched->read.status;

	return !watched->reading && blx__list_empty(&watched->turn) && !status->job &&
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
		parts->gate.cb = on_parts_gate;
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
		.cb = on_gater,
		.data = watched};
	blx__unit_audit_init(
		&watched->audit, manager, watch->unit, on_audited, on_audit_due, watched);
	watch->impl = watched;
	watch->unfenceable[0] = '\0';
	watch->is_gate_pending = watch->gated;
	watch->is_gate_volatile = false;
	watch->stays = false;
	watch->is_allowed = false;
	blx__timer_init(&watched->retry, on_retry, watched);
	blx__timer_init(&watched->touched, on_touched, watched);
	blx__timer_init(&watched->check, on_check, watched);
	blx__list_init(&watched->turn);
	watched->dir_id = -1;
	if (watch->is_probe) {
		probe_check(watched);
	}
	blx__timer_init(&watched->lost, on_lost, watched);
	blx__list_init(&watched->link);
	blx__list_push_back(&manager->watches, &watched->link);
	blx__unit_lacks_begin(&watched->lacks, manager, watch, on_lacks, watched);
	parts_connect(watched);
	fence_set(watched);
	if (blx__bus_get(manager->bus) != NULL) {
		read_again(watched);
	} else {
		(void)blx__timer_start_ms(bus->env, &watched->lost, 0);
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
