/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reloads of a service manager. systemd runs no job while it reloads, and each request is a full
 * reload. So one request is in flight at most, and all who ask meanwhile share the next one.
 *
 * The first request after a calm period is sent at once. While more keep coming, the next reload
 * waits for a pause between them. Both that pause and the longest wait double with each reload,
 * so the number of reloads grows with the logarithm of the duration of a burst.
 */
#include "core/base/assert.h"
#include "systemd/units/unit_impl.h"

#define PAUSE_MIN_MS 250
#define WAIT_MIN_MS  2000
#define LEVEL_MAX    6 /* a pause of 8 s, and a longest wait of 64 s */

/* A caller that waits for each reload before its next request gains nothing by a pause. So the
 * pause grows beyond this level (2 s) only while requests that are SPREAD_MS apart share reloads.
 */
#define LEVEL_ALONE 4
#define SPREAD_MS   500

/* A burst ends when nobody has asked for this long after a reload. */
#define CALM_MS 10000

/* With the bus's default of 25 s, a second request would queue behind a slow reload. */
#define ANSWER_US (UINT64_C(600) * 1000 * 1000)

static uint64_t min_of(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

uint64_t blx__unit_reload_due_ms(unsigned level, uint64_t first_ms, uint64_t last_ms)
{
	PRE(level <= LEVEL_MAX);

	if (level == 0) {
		return first_ms;
	}
	return min_of(last_ms + ((uint64_t)PAUSE_MIN_MS << (level - 1)),
		first_ms + ((uint64_t)WAIT_MIN_MS << (level - 1)));
}

unsigned blx__unit_reload_level(unsigned level, uint64_t first_ms, uint64_t last_ms)
{
	return (unsigned)min_of(
		level + 1, last_ms - first_ms >= SPREAD_MS ? LEVEL_MAX : LEVEL_ALONE);
}

static void schedule(struct blx__unit_manager *manager)
{
	struct blx__unit_reloads *reloads = &manager->reloads;
	struct blx__env *env = manager->owner->env;
	uint64_t now_ms = blx__mono_ms(env);
	uint64_t due_ms =
		blx__unit_reload_due_ms(reloads->level, reloads->first_ms, reloads->last_ms);

	if (reloads->slot == NULL && reloads->is_asked) {
		(void)blx__timer_start_ms(
			env, &reloads->timer, due_ms > now_ms ? due_ms - now_ms : 0);
	}
}

/* A callback may drop any wait, and may ask again. */
static void tell_served(struct blx__unit_reloads *reloads, const blx_error *error)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&reloads->served)) != NULL) {
		struct blx__unit_reload *wait =
			blx__container_of(link, struct blx__unit_reload, link);

		wait->is_waiting = false;
		wait->cb(wait, error);
	}
}

static int on_reloaded(sd_bus_message *m, void *data, sd_bus_error *ret_error)
{
	struct blx__unit_manager *manager = data;
	struct blx__unit_reloads *reloads = &manager->reloads;
	blx_error error = BLX_ERROR_INIT;

	(void)ret_error;
	reloads->slot = sd_bus_slot_unref(reloads->slot);
	reloads->ended_ms = blx__mono_ms(manager->owner->env);
	if (sd_bus_message_is_method_error(m, NULL)) {
		(void)blx__unit_error("reload", "the service manager", sd_bus_message_get_error(m),
			sd_bus_message_get_errno(m), &error);
	}
	tell_served(reloads, &error);
	schedule(manager);
	return 0;
}

static int send_reload(struct blx__unit_manager *manager, sd_bus *bus)
{
	sd_bus_message *m = NULL;
	int rv = sd_bus_message_new_method_call(
		bus, &m, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, "Reload");

	if (rv >= 0) {
		rv = sd_bus_call_async(
			bus, &manager->reloads.slot, m, on_reloaded, manager, ANSWER_US);
	}
	(void)sd_bus_message_unref(m);
	return rv;
}

static void on_due(struct blx__timer *timer)
{
	struct blx__unit_manager *manager = timer->data;
	struct blx__unit_reloads *reloads = &manager->reloads;
	sd_bus *bus = blx__bus_get(manager->bus);
	blx_error error = BLX_ERROR_INIT;
	int rv;

	INVARIANT(reloads->slot == NULL);

	reloads->is_asked = false;
	if (blx__list_empty(&reloads->waiting) || bus == NULL) {
		return; /* another program has reloaded, or the connection is lost */
	}
	blx__list_splice(&reloads->served, &reloads->waiting);
	reloads->level =
		blx__unit_reload_level(reloads->level, reloads->first_ms, reloads->last_ms);
	rv = send_reload(manager, bus);
	if (rv < 0) {
		(void)blx__unit_error("reload", "the service manager", NULL, -rv, &error);
		tell_served(reloads, &error);
	}
}

void blx__unit_reload_ask(struct blx__unit_manager *manager, struct blx__unit_reload *wait)
{
	struct blx__unit_reloads *reloads = &manager->reloads;
	uint64_t now_ms = blx__mono_ms(manager->owner->env);

	PRE(!wait->is_waiting);
	PRE(wait->cb != NULL);

	if (!reloads->is_asked) {
		reloads->is_asked = true;
		reloads->first_ms = now_ms;
		if (reloads->slot == NULL && now_ms - reloads->ended_ms >= CALM_MS) {
			reloads->level = 0;
		}
	}
	reloads->last_ms = now_ms;
	wait->is_waiting = true;
	blx__list_init(&wait->link);
	blx__list_push_back(&reloads->waiting, &wait->link);
	schedule(manager);
}

void blx__unit_reload_drop(struct blx__unit_reload *wait)
{
	if (wait->is_waiting) {
		wait->is_waiting = false;
		blx__list_remove(&wait->link);
	}
}

void blx__unit_reloads_init(struct blx__unit_manager *manager)
{
	blx__list_init(&manager->reloads.waiting);
	blx__list_init(&manager->reloads.served);
	blx__timer_init(&manager->reloads.timer, on_due, manager);
}

void blx__unit_reloads_end(struct blx__unit_manager *manager)
{
	struct blx__unit_reloads *reloads = &manager->reloads;

	PRE(blx__list_empty(&reloads->waiting));
	PRE(blx__list_empty(&reloads->served));

	reloads->slot = sd_bus_slot_unref(reloads->slot);
	reloads->is_asked = false;
	blx__timer_stop(manager->owner->env, &reloads->timer);
}
