/* SPDX-License-Identifier: Apache-2.0 */
/* What a watch reports of its unit. */
#include "systemd/units/guard/limit.h"
#include "systemd/units/unit_note.h"
#include "systemd/units/unit_watched.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

static bool is_down(const blx_unit_status *status)
{
	return status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED;
}

/* The unit is not down while something of it lingers, of whose end no signal tells. */
static void set_lingering(struct blx__watched *watched, blx_unit_status *status, const char *what)
{
	status->active = BLX_UNIT_DEACTIVATING;
	(void)snprintf(status->sub, sizeof status->sub, "%s", what);
	(void)blx__timer_start_ms(
		watched->manager->owner->env, &watched->retry, BLX__WATCH_SETTLE_MS);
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
			(void)blx__timer_start_ms(watched->manager->owner->env, &watched->retry,
				BLX__WATCH_SETTLE_MS);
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

/* A user's manager has no User= for its own user. */
void blx__watched_note_user(struct blx__watched *watched, const blx_unit_status *status)
{
	const struct blx__unit_facts *facts = &watched->read.facts;
	const struct blx__unit_manager *manager = watched->manager;
	const char *name = manager->name[0] != '\0' ? manager->name : manager->owner->manager;

	watched->run_user[0] = '\0';
	watched->run_uid = 0;
	if (!facts->has_user || status->main_pid == 0 || manager->owner->holds_nothing) {
		return;
	}
	if (facts->user[0] != '\0' && facts->uid != UINT32_MAX) {
		(void)snprintf(watched->run_user, sizeof watched->run_user, "%.31s", facts->user);
		watched->run_uid = facts->uid;
	} else if (facts->user[0] == '\0' && facts->uid == UINT32_MAX &&
		   (name == NULL || strcmp(name, "system") == 0)) {
		memcpy(watched->run_user, "root", sizeof "root");
	}
}

static bool is_same_run(const struct blx__unit_run_facts *a, const struct blx__unit_run_facts *b)
{
	return a->is_upgrading == b->is_upgrading && a->invocation == b->invocation &&
	       strcmp(a->replaced, b->replaced) == 0;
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
	blx__carrier_refresh(&watched->lacks.carrier, status);
	if (blx__unit_lacks_tell(&watched->lacks) || watched->has_new_refusal) {
		watched->has_new_refusal = false;
		watched->status.size = 0; /* so that it differs */
	}
	if (!blx__unit_audit_tell(&watched->audit, watch->unfenceable) && watched->told &&
		watch->is_allowed == watched->is_allowed &&
		memcmp(&watched->status, status, sizeof *status) == 0 &&
		watch->is_gate_pending == is_pending && watch->stays == watched->stays &&
		watch->is_gate_volatile == watched->gater.is_volatile &&
		watch->run_uid == watched->run_uid && is_same_run(&watch->run, &watched->run) &&
		strcmp(watch->run_user, watched->run_user) == 0) {
		return;
	}
	watched->told = true;
	watched->status = *status;
	watch->is_gate_pending = is_pending;
	watch->is_gate_volatile = watched->gater.is_volatile;
	watch->is_allowed = watched->is_allowed;
	watch->stays = watched->stays;
	memcpy(watch->run_user, watched->run_user, sizeof watch->run_user);
	watch->run_uid = watched->run_uid;
	watch->run = watched->run;
	watch->fence_ms =
		blx__unit_limit_get(watched->manager, watch->unit, &watch->fence_floor_ms);
	watch->copy_digest = watch->exclusive || watched->manager->owner->holds_nothing
				     ? 0
				     : blx__unit_shared_get(watched->manager, watch->unit);
	watch->changed(watch, status);
}

void blx__watched_tell(struct blx__watched *watched, const blx_unit_status *of_unit)
{
	blx_unit_status status;

	memcpy(&status, of_unit, sizeof status); /* it is compared with its padding */
	add_parts(watched, &status);
	add_address(watched, &status);
	add_note(watched, &status);
	tell_as(watched, &status);
}

/* A restart resets the result before a read could find it, so only a signal tells that its stop
 * took SIGKILL. The watch gets systemd's name for that state. */
void blx__watched_tell_kill(struct blx__watched *watched, sd_bus_message *signal)
{
	struct blx__unit_read change = {0};
	const char *interface;
	blx_unit_status status;

	if (!watched->told || watched->status.active != BLX_UNIT_DEACTIVATING ||
		watched->status.main_pid == 0 ||
		strcmp(watched->path, sd_bus_message_get_path(signal)) != 0 ||
		sd_bus_message_rewind(signal, 1) < 0 ||
		sd_bus_message_read(signal, "s", &interface) < 0 ||
		strcmp(interface, BLX__SD_SERVICE) != 0 ||
		!blx__unit_read_changes(&change, signal) || change.facts.main.code != CLD_KILLED ||
		change.facts.main.status != SIGKILL) {
		return;
	}
	memcpy(&status, &watched->status, sizeof status);
	status.size = sizeof status;
	memset(status.sub, 0, sizeof status.sub);
	(void)snprintf(status.sub, sizeof status.sub, "stop-sigkill");
	tell_as(watched, &status);
}

void blx__watched_on_lost(struct blx__timer *timer)
{
	struct blx__watched *watched = timer->data;
	blx_unit_status status;

	memset(&status, 0, sizeof status);
	status.size = sizeof status;
	if (blx__bus_get(watched->manager->bus) == NULL) {
		blx__watched_tell(watched, &status);
	} else if (blx__unit_manager_hangs(watched->manager)) {
		(void)snprintf(status.sub, sizeof status.sub, BLX__SUB_HANGS);
		blx__watched_tell(watched, &status);
	}
}
