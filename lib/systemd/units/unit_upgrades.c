/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_upgrades.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/dpkg.h"
#include "systemd/units/presence.h"
#include "systemd/units/unit_processes.h"

#include <stdlib.h>
#include <string.h>

/* The pause between two polls while dpkg works. */
#define DPKG_MS 500

/* The pause between two searches. It grows with their duration, so that they take at most 0.5 % of
 * a CPU. */
#define SEARCH_MS     5000
#define SEARCH_MAX_MS 300000
#define SEARCH_SHARE  200

/* The units of one work. The gates of starts are written by the same thread. */
#define SEARCH_BATCH 8

struct searched {
	uint32_t pid;
	char replaced[BLX__REPLACED_SIZE];
};

struct blx__unit_upgrades {
	struct blx__unit_bus *bus; /* borrowed */
	struct blx__dpkg dpkg;
	struct blx__timer timer;
	uint64_t due_ms; /* of the timer; 0: it does not run */
	struct blx__work work;
	struct searched *search; /* owned; the worker's, with count. NULL: none is in flight */
	size_t count;
	size_t done_count;  /* the worker's too, like the next */
	char *mounts;       /* owned, for free() */
	uint64_t search_ms; /* when the last one began */
	bool is_closed;
};

typedef void watched_visit(struct blx__watched *watched, void *data);

static void watched_each(const struct blx__unit_bus *bus, watched_visit *visit, void *data)
{
	struct blx__list *of;
	struct blx__list *at;

	blx__list_foreach (of, &bus->managers) {
		blx__list_foreach (
			at, &blx__container_of(of, struct blx__unit_manager, link)->watches) {
			visit(blx__container_of(at, struct blx__watched, link), data);
		}
	}
}

/* Never postpones a poll. */
static void upgrades_poll_in(struct blx__unit_upgrades *upgrades, uint64_t pause_ms)
{
	uint64_t due_ms = blx__mono_ms(upgrades->bus->env) + pause_ms;

	if (upgrades->due_ms == 0 || due_ms < upgrades->due_ms) {
		upgrades->due_ms = due_ms;
		(void)blx__timer_start_ms(upgrades->bus->env, &upgrades->timer, pause_ms);
	}
}

/* ---- the search for replaced files ------------------------------------------------ */

static int searched_compare(const void *left, const void *right)
{
	uint32_t a = ((const struct searched *)left)->pid;
	uint32_t b = ((const struct searched *)right)->pid;

	return (a > b) - (a < b);
}

static void search_add(struct blx__watched *watched, void *data)
{
	struct blx__unit_upgrades *upgrades = data;

	if (watched->run_pid != 0 && upgrades->search != NULL) {
		upgrades->search[upgrades->count].pid = watched->run_pid;
	}
	upgrades->count += watched->run_pid != 0;
}

static void search_run(struct blx__work *work)
{
	struct blx__unit_upgrades *upgrades = work->data;

	if (upgrades->done_count == 0) {
		upgrades->mounts = blx__presence_read_mounts();
	}
	for (size_t i = 0; i < SEARCH_BATCH && upgrades->done_count < upgrades->count; i++) {
		struct searched *searched = &upgrades->search[upgrades->done_count++];

		if (upgrades->mounts != NULL) {
			blx__unit_find_replaced(
				searched->pid, upgrades->mounts, searched->replaced);
		}
	}
}

static void search_take(struct blx__watched *watched, void *data)
{
	const struct blx__unit_upgrades *upgrades = data;
	const struct searched *found = bsearch(&(struct searched){.pid = watched->run_pid},
		upgrades->search, upgrades->count, sizeof *found, searched_compare);

	if (found != NULL && strcmp(found->replaced, watched->run.replaced) != 0) {
		memcpy(watched->run.replaced, found->replaced, sizeof found->replaced);
		blx__watched_read_again(watched);
	}
}

/* A package that dpkg has only unpacked may still restart its unit. */
static void search_done(struct blx__work *work)
{
	struct blx__unit_upgrades *upgrades = work->data;
	struct blx__unit_bus *bus = upgrades->bus;
	uint64_t pause_ms = SEARCH_SHARE * (blx__mono_ms(bus->env) - upgrades->search_ms);

	if (!upgrades->is_closed && upgrades->done_count < upgrades->count) {
		blx__env_submit(bus->env, BLX__QUEUE_HOST, work);
		return;
	}
	if (!upgrades->is_closed && blx__dpkg_is_working(&upgrades->dpkg, BLX__DPKG_DIR)) {
		upgrades_poll_in(upgrades, DPKG_MS);
	} else if (!upgrades->is_closed) {
		watched_each(bus, search_take, upgrades);
		pause_ms = pause_ms < SEARCH_MAX_MS ? pause_ms : SEARCH_MAX_MS;
		upgrades_poll_in(upgrades, pause_ms > SEARCH_MS ? pause_ms : SEARCH_MS);
	}
	blx__free(upgrades->search);
	upgrades->search = NULL;
	free(upgrades->mounts);
	upgrades->mounts = NULL;
	if (upgrades->is_closed) {
		blx__free(upgrades);
	}
	blx__unit_bus_left(bus);
}

static void search_begin(struct blx__unit_upgrades *upgrades)
{
	struct blx__unit_bus *bus = upgrades->bus;

	PRE(upgrades->search == NULL);

	upgrades->count = 0;
	watched_each(bus, search_add, upgrades);
	if (upgrades->count == 0) {
		return;
	}
	upgrades->search = blx__calloc(upgrades->count, sizeof *upgrades->search);
	if (upgrades->search == NULL) {
		upgrades_poll_in(upgrades, SEARCH_MS);
		return;
	}
	upgrades->count = 0;
	watched_each(bus, search_add, upgrades);
	qsort(upgrades->search, upgrades->count, sizeof *upgrades->search, searched_compare);
	upgrades->done_count = 0;
	upgrades->search_ms = blx__mono_ms(bus->env);
	bus->leaving++;
	blx__env_submit(bus->env, BLX__QUEUE_HOST, &upgrades->work);
}

/* ---- polls and reads -------------------------------------------------------------- */

static void watched_end_upgrade(struct blx__watched *watched, void *data)
{
	if (watched->run.is_upgrading) {
		blx__watched_read_again(watched);
	}
}

static void upgrades_on_poll(struct blx__timer *timer)
{
	struct blx__unit_upgrades *upgrades = timer->data;

	upgrades->due_ms = 0;
	if (blx__dpkg_is_working(&upgrades->dpkg, BLX__DPKG_DIR)) {
		upgrades_poll_in(upgrades, DPKG_MS);
		return;
	}
	watched_each(upgrades->bus, watched_end_upgrade, NULL);
	if (upgrades->search == NULL) {
		search_begin(upgrades);
	}
}

static struct blx__unit_upgrades *upgrades_of(struct blx__unit_bus *bus)
{
	struct blx__unit_upgrades *upgrades = bus->upgrades;

	if (upgrades == NULL && (upgrades = blx__calloc(1, sizeof *upgrades)) != NULL) {
		upgrades->bus = bus;
		upgrades->work = (struct blx__work){
			.run = search_run, .done = search_done, .data = upgrades};
		blx__list_init(&upgrades->work.link);
		blx__timer_init(&upgrades->timer, upgrades_on_poll, upgrades);
		bus->upgrades = upgrades;
	}
	return upgrades;
}

void blx__watched_note_run(struct blx__watched *watched, const blx_unit_status *status)
{
	struct blx__unit_bus *bus = watched->manager->owner;
	bool is_up = status->active == BLX_UNIT_ACTIVE || status->active == BLX_UNIT_RELOADING;
	uint32_t pid = is_up ? status->main_pid : 0;
	struct blx__unit_upgrades *upgrades =
		watched->watch->is_probe || bus->holds_nothing || bus->ending ? NULL
									      : upgrades_of(bus);

	if (upgrades == NULL) {
		return;
	}
	watched->run.is_upgrading = blx__dpkg_is_working(&upgrades->dpkg, BLX__DPKG_DIR);
	watched->run.invocation =
		is_up && pid == 0 ? BLX__INVOCATION_MIN | (uint32_t)watched->read.facts.up_from : 0;
	if (watched->run.is_upgrading) {
		upgrades_poll_in(upgrades, DPKG_MS);
	}
	if (pid != watched->run_pid) {
		watched->run_pid = pid;
		memset(watched->run.replaced, 0, sizeof watched->run.replaced);
	}
	/* Only the first run begins the searches, or frequent starts would shorten their pause. */
	if (pid != 0 && upgrades->due_ms == 0 && upgrades->search == NULL) {
		upgrades_poll_in(upgrades, SEARCH_MS);
	}
}

void blx__unit_upgrades_close(struct blx__unit_bus *bus)
{
	struct blx__unit_upgrades *upgrades = bus->upgrades;

	if (upgrades == NULL) {
		return;
	}
	bus->upgrades = NULL;
	upgrades->is_closed = true;
	blx__timer_stop(bus->env, &upgrades->timer);
	if (upgrades->search == NULL) {
		blx__free(upgrades);
	}
}
