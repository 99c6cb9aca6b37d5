/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the gates of a watched unit and of its parts in place. */
#include "core/base/log.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_watched.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

/* Interval between the reads of gated parts. No signal tells of a mount whose unit is not loaded.
 */
#define PARTS_POLL_MS 5000

/* A control group that outlasts this many kills has no process that still runs. */
#define KILLS_MAX 3

static void warn_ungated(struct blx__watched *watched, const char *cause)
{
	if (!watched->has_warned) {
		blx__log(BLX__LOG_WARN, "unit", "%s is not gated: %s", watched->watch->unit, cause);
	}
	watched->has_warned = true;
}

/* After a failure the last read is reported, which has waited for this result. */
void blx__watched_on_gater(struct blx__unit_gater *gater, const blx_error *error)
{
	struct blx__watched *watched = gater->data;
	blx_unit_status status = watched->read.status;

	if (error->code == 0) {
		blx__watched_read_again(watched);
		return;
	}
	warn_ungated(watched, error->message);
	blx__watched_read_later(watched);
	if (!watched->reading && status.active != BLX_UNIT_LOST) {
		blx__watched_tell(watched, &status);
	}
}

/* The owner of a service leaves the gate to the start, so its watch is not gated. It keeps a gate
 * that it has seen loaded, which binds no running unit to a missing guard. */
bool blx__watched_has_gate(struct blx__watched *watched)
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
	(void)blx__timer_start_ms(manager->owner->env, &watched->retry, BLX__WATCH_SETTLE_MS);
}

bool blx__watched_gate(struct blx__watched *watched, const blx_unit_status *status)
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
		blx__watched_read_again(watched);
		return false;
	case BLX__GATER_WRITES: /* the disk may be slow, and must not hide a change */
		return watched->told && memcmp(&watched->status, status, sizeof *status) != 0;
	case BLX__GATER_RELOADS:
		break;
	case BLX__GATER_FAILED:
		warn_ungated(watched, error.message);
		if (error.code != BLX_EINVAL) {
			blx__watched_read_later(watched);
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

void blx__watched_on_parts_gate(struct blx__parts_gate *gate, const blx_error *error)
{
	struct blx__watched *watched = gate->data;

	blx__watched_on_gater(&watched->gater, error);
}

/* Only a start changes the parts on the owner. */
void blx__watched_gate_parts(struct blx__watched *watched)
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
		blx__watched_read_later(watched);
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
			blx__watched_read_again(watched);
		}
	}
}
