/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/refresh.h"

#include "cluster/group/group.h"
#include "cluster/group/release.h"
#include "core/base/assert.h"

/* Pause between two portions. */
#define REST_MS 1

static void free_dead(void *dead)
{
	blx__views_free_dead(dead);
}

/* Lets a worker free discarded views, because that may take long. */
static void bury(struct blx__refresh *refresh)
{
	struct blx__view *dead = blx__views_take_dead(refresh->views);

	if (dead != NULL) {
		blx__release_later(refresh->group, free_dead, dead);
	}
}

/* While the views are behind, only the timer starts the next part of their work. Transactions
 * applied before it fires just add to the queue. */
static void rest(struct blx__refresh *refresh)
{
	refresh->is_busy =
		blx__views_behind(refresh->views) &&
		blx__timer_start_ms(blx__group_env(refresh->group), &refresh->timer, REST_MS) == 0;
	if (!refresh->is_busy) {
		blx__views_turn(refresh->views);
	}
}

static void work(void *data, const struct blx__tree *tree)
{
	(void)blx__views_work(data, tree);
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__refresh *refresh = timer->data;

	blx__machine_look(blx__group_machine(refresh->group), work, refresh->views);
	rest(refresh);
}

void blx__refresh_follow(struct blx__refresh *refresh)
{
	if (blx__views_follow(refresh->views)) {
		blx__machine_look(blx__group_machine(refresh->group), work, refresh->views);
	}
}

void blx__refresh_poll(struct blx__refresh *refresh)
{
	if (refresh->views == NULL) {
		return;
	}
	blx__refresh_follow(refresh);
	bury(refresh);
	if (!refresh->is_busy) {
		rest(refresh);
	}
}

void blx__refresh_stop(struct blx__refresh *refresh)
{
	blx__timer_stop(blx__group_env(refresh->group), &refresh->timer);
	refresh->is_busy = true; /* so that the timer is not started again */
}

/* ---- creation and destruction ---------------------------------------------------- */

void blx__refresh_init(struct blx__refresh *refresh, struct blx__group *group)
{
	*refresh = (struct blx__refresh){.group = group};
	blx__timer_init(&refresh->timer, on_timer, refresh);
}

int blx__refresh_begin(struct blx__refresh *refresh, struct blx__machine *machine,
	const struct blx__refresh *system)
{
	int rv = blx__views_create(&blx__group_env(refresh->group)->hash_key, &refresh->views);

	if (rv == 0) {
		struct blx__machine_observer observer = blx__views_observer(refresh->views);
		struct blx__views_home home = {.group = blx__group_number(refresh->group),
			.holdings = blx__machine_inside(machine).holdings};

		if (system != refresh) {
			home.system_machine = blx__group_machine(system->group);
			home.system_views = system->views;
		}
		blx__views_set_home(refresh->views, &home);
		blx__machine_observe(machine, &observer);
	}
	return rv;
}

void blx__refresh_finish(struct blx__refresh *refresh)
{
	blx__views_destroy(refresh->views);
}
