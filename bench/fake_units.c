/* SPDX-License-Identifier: Apache-2.0 */
#include "fake_units.h"

#include "core/base/mem.h"

#include <inttypes.h>
#include <string.h>

struct unit {
	struct blx__table_link by_name;
	struct blx__list running;      /* in no list while the unit is inactive */
	struct blx__unit_watch *watch; /* borrowed; NULL: none */
	uint64_t held_in;              /* number of the last hold that listed the unit */
	char name[];
};

static struct unit *unit_find(const struct fake_units *fake, const char *name)
{
	struct blx__table_link *at =
		blx__table_find(&fake->by_name, blx__table_hash(name, strlen(name)));

	for (; at != NULL; at = blx__table_find_next(at)) {
		struct unit *unit = blx__container_of(at, struct unit, by_name);

		if (strcmp(unit->name, name) == 0) {
			return unit;
		}
	}
	return NULL;
}

static struct unit *unit_create(struct fake_units *fake, const char *name)
{
	size_t len = strlen(name);
	struct unit *unit = blx__calloc(1, sizeof *unit + len + 1);

	if (unit == NULL ||
		blx__table_add(&fake->by_name, &unit->by_name, blx__table_hash(name, len)) != 0) {
		blx__free(unit);
		return NULL;
	}
	blx__list_init(&unit->running);
	memcpy(unit->name, name, len + 1);
	return unit;
}

static bool unit_runs(const struct unit *unit)
{
	return !blx__list_empty(&unit->running);
}

static void unit_notify(struct fake_units *fake, const struct unit *unit)
{
	if (unit->watch != NULL && blx__list_empty(&unit->watch->link)) {
		blx__list_push_back(&fake->changed, &unit->watch->link);
		blx__env_post(fake->env, &fake->post);
	}
}

static void unit_set(struct fake_units *fake, struct unit *unit, bool runs)
{
	if (runs == unit_runs(unit)) {
		return;
	}
	(void)fprintf(fake->journal, "%s %" PRIu64 " %s\n", runs ? "start" : "stop",
		blx__mono_ns(fake->env), unit->name);
	blx__list_remove(&unit->running);
	if (runs) {
		blx__list_push_back(&fake->running, &unit->running);
	}
	unit_notify(fake, unit);
}

static void call_perform(struct fake_units *fake, struct blx__unit_call *call)
{
	struct unit *unit = unit_find(fake, call->unit);
	bool starts = call->verb == BLX_UNIT_START || call->verb == BLX_UNIT_RESTART;
	blx_error error = BLX_ERROR_INIT;

	if (starts && (unit->held_in != fake->holds || fake->until_ns <= blx__mono_ns(fake->env))) {
		(void)blx__error_set(&error, BLX_ESKIPPED, "the gate has refused the start");
	} else {
		unit_set(fake, unit, starts);
	}
	call->done(call, &error);
}

static void on_post(struct blx__post *post)
{
	struct fake_units *fake = post->data;
	blx_unit_status status = {.size = sizeof status, .load = BLX_UNIT_LOADED};
	struct blx__list *at;

	while ((at = blx__list_pop_front(&fake->calls)) != NULL) {
		call_perform(fake, blx__container_of(at, struct blx__unit_call, link));
	}
	while ((at = blx__list_pop_front(&fake->changed)) != NULL) {
		struct blx__unit_watch *watch = blx__container_of(at, struct blx__unit_watch, link);

		status.active = unit_runs(watch->impl) ? BLX_UNIT_ACTIVE : BLX_UNIT_INACTIVE;
		watch->changed(watch, &status);
	}
}

static void on_lease_expired(struct blx__timer *timer)
{
	struct fake_units *fake = timer->data;

	while (!blx__list_empty(&fake->running)) {
		unit_set(fake, blx__container_of(fake->running.next, struct unit, running), false);
	}
}

static void op_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct fake_units *fake = (struct fake_units *)units;

	blx__list_init(&call->link);
	blx__list_push_back(&fake->calls, &call->link);
	blx__env_post(fake->env, &fake->post);
}

static int op_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	struct fake_units *fake = (struct fake_units *)units;
	struct unit *unit = unit_find(fake, watch->unit);

	unit = unit != NULL ? unit : unit_create(fake, watch->unit);
	if (unit == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "watch a unit: out of memory");
	}
	unit->watch = watch;
	watch->impl = unit;
	blx__list_init(&watch->link);
	unit_notify(fake, unit);
	return 0;
}

static void op_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	((struct unit *)watch->impl)->watch = NULL;
	blx__list_remove(&watch->link);
}

static int op_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	struct fake_units *fake = (struct fake_units *)units;
	uint64_t now = blx__mono_ns(fake->env);

	fake->holds++;
	for (size_t i = 0; i < hold->count; i++) {
		unit_find(fake, hold->units[i].unit)->held_in = fake->holds;
	}
	if (hold->until_ns == fake->until_ns) {
		return 0;
	}
	if (now >= fake->until_ns) {
		on_lease_expired(&fake->guard); /* a real guard does not wait for this loop */
	}
	blx__timer_stop(fake->env, &fake->guard);
	if (fake->env->ops->timer_start(fake->env, &fake->guard,
		    hold->until_ns > now ? hold->until_ns - now : 0) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "start the guard: out of memory");
	}
	fake->until_ns = hold->until_ns;
	(void)fprintf(fake->journal, "lease %" PRIu64 "\n", fake->until_ns);
	return 0;
}

/* No fake unit outlives its process. */
static int op_found(struct blx__units *units, blx__units_found cb, void *data)
{
	return 0;
}

void fake_units_init(struct fake_units *fake, struct blx__env *env, FILE *journal)
{
	static const struct blx__units_ops ops = {.call = op_call,
		.watch = op_watch,
		.unwatch = op_unwatch,
		.hold = op_hold,
		.found = op_found};

	*fake = (struct fake_units){.units.ops = &ops, .env = env, .journal = journal};
	blx__list_init(&fake->running);
	blx__list_init(&fake->changed);
	blx__list_init(&fake->calls);
	blx__post_init(&fake->post, on_post, fake);
	blx__timer_init(&fake->guard, on_lease_expired, fake);
}
