/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_needs.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The pause between two rounds. It grows by 1 ms with each entry. */
#define ROUND_MS 1000

/* A user that exists is looked up only in each such round: its database may be on the network. */
#define USER_ROUNDS 5

/* Likewise an account that exists or can be made. Each start looks it up again. */
#define ACCOUNT_ROUNDS 60

struct blx__unit_needs {
	struct blx__unit_bus *bus; /* borrowed */
	struct blx__table by_name;
	struct blx__list all;
	struct blx__timer timer;
	struct blx__work work;
	struct blx__unit_need **round; /* owned; the worker's, with count. NULL: none in flight */
	size_t count;
	unsigned rounds;
	bool has_new; /* some entry has not been examined, and is in no round */
	bool is_closed;
};

static struct blx__unit_need *need_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__unit_need, link);
}

static void need_free(struct blx__unit_needs *needs, struct blx__unit_need *need)
{
	PRE(need->users == 0 && needs->round == NULL);

	blx__table_remove(&needs->by_name, &need->by_name);
	blx__list_remove(&need->link);
	blx__free(need->privileges);
	blx__free(need);
}

static void needs_free(struct blx__unit_needs *needs)
{
	while (!blx__list_empty(&needs->all)) {
		need_free(needs, need_of(needs->all.next));
	}
	blx__table_finish(&needs->by_name);
	blx__free(needs);
}

/* ---- rounds --------------------------------------------------------------------- */

static void round_run(struct blx__work *work)
{
	const struct blx__unit_needs *needs = work->data;
	char *mounts = blx__presence_read_mounts();

	for (size_t i = 0; i < needs->count; i++) {
		struct blx__unit_need *need = needs->round[i];

		if (need->kind == BLX__NEED_ACCOUNT) {
			blx__account_find(need->name, &need->found_account);
		} else if (need->kind == BLX__NEED_USER) {
			need->found = blx__user_presence(need->name);
		} else if (need->privileges != NULL && mounts != NULL) {
			blx__account_explain_privileges(need->privileges->user,
				&need->privileges->wanted, mounts, need->privileges->found_why);
		} else if (mounts != NULL) {
			need->found = blx__program_presence(need->name, mounts);
		}
	}
	free(mounts);
}

static void round_schedule(struct blx__unit_needs *needs)
{
	if (needs->round == NULL && needs->by_name.count > 0) {
		(void)blx__timer_start_ms(needs->bus->env, &needs->timer,
			needs->has_new ? 0 : ROUND_MS + needs->by_name.count);
	}
}

static void round_done(struct blx__work *work)
{
	struct blx__unit_needs *needs = work->data;
	struct blx__unit_bus *bus = needs->bus;
	bool has_changed = false;

	for (size_t i = 0; i < needs->count; i++) {
		struct blx__unit_need *need = needs->round[i];

		has_changed = has_changed || !need->is_examined || need->presence != need->found ||
			      need->account.state != need->found_account.state;
		if (need->privileges != NULL &&
			strcmp(need->privileges->why, need->privileges->found_why) != 0) {
			memcpy(need->privileges->why, need->privileges->found_why,
				BLX__ACCOUNT_WHY_SIZE);
			has_changed = true;
		}
		need->presence = need->found;
		need->account = need->found_account;
		need->is_examined = true;
	}
	blx__free(needs->round);
	needs->round = NULL;
	if (needs->is_closed) {
		needs_free(needs);
	} else {
		round_schedule(needs);
		if (has_changed) {
			blx__unit_watches_retell(bus);
		}
	}
	blx__unit_bus_left(bus);
}

static bool is_due(const struct blx__unit_need *need, unsigned round)
{
	enum blx__account_state state = need->account.state;

	if (need->kind == BLX__NEED_ACCOUNT && need->is_examined) {
		return round % (state == BLX__ACCOUNT_MADE || state == BLX__ACCOUNT_MISSING
					       ? ACCOUNT_ROUNDS
					       : USER_ROUNDS) ==
		       0;
	}
	if (need->privileges != NULL && need->is_examined) {
		return round % USER_ROUNDS == 0;
	}
	return need->kind == BLX__NEED_PROGRAM || round % USER_ROUNDS == 0 ||
	       need->presence != BLX__PRESENT;
}

static void round_begin(struct blx__timer *timer)
{
	struct blx__unit_needs *needs = timer->data;
	struct blx__unit_need **round = blx__calloc(needs->by_name.count, sizeof *round);
	struct blx__list *at;
	struct blx__list *tmp;

	PRE(needs->round == NULL);

	needs->rounds++;
	needs->count = 0;
	blx__list_foreach_safe (at, tmp, &needs->all) {
		struct blx__unit_need *need = need_of(at);

		if (need->users == 0 && !needs->has_new) {
			need_free(needs, need);
		} else if (round != NULL && (!needs->has_new || !need->is_examined) &&
			   is_due(need, needs->rounds)) {
			round[needs->count++] = need;
		}
	}
	needs->has_new = false;
	if (needs->count == 0) {
		blx__free(round);
		round_schedule(needs);
		return;
	}
	needs->round = round;
	needs->bus->leaving++;
	blx__env_submit(needs->bus->env, BLX__QUEUE_HOST, &needs->work);
}

/* ---- entries -------------------------------------------------------------------- */

static struct blx__unit_needs *needs_of(struct blx__unit_bus *bus)
{
	struct blx__unit_needs *needs = bus->needs;

	if (needs == NULL && (needs = blx__calloc(1, sizeof *needs)) != NULL) {
		needs->bus = bus;
		needs->work =
			(struct blx__work){.run = round_run, .done = round_done, .data = needs};
		blx__list_init(&needs->work.link);
		blx__list_init(&needs->all);
		blx__timer_init(&needs->timer, round_begin, needs);
		bus->needs = needs;
	}
	return needs;
}

static struct blx__unit_need *need_make(
	struct blx__unit_needs *needs, const char *name, enum blx__need_kind kind, uint64_t hash)
{
	struct blx__unit_need *need = blx__calloc(1, sizeof *need + strlen(name) + 1);

	if (need == NULL || blx__table_add(&needs->by_name, &need->by_name, hash) != 0) {
		blx__free(need);
		return NULL;
	}
	memcpy(need->name, name, strlen(name) + 1);
	need->kind = kind;
	need->users = 1;
	blx__list_init(&need->link);
	blx__list_push_back(&needs->all, &need->link);
	needs->has_new = true;
	round_schedule(needs);
	return need;
}

struct blx__unit_need *blx__unit_need_get(
	struct blx__unit_bus *bus, const char *name, enum blx__need_kind kind)
{
	struct blx__unit_needs *needs = name[0] != '\0' && !bus->ending ? needs_of(bus) : NULL;
	uint64_t hash = blx__table_hash(name, strlen(name));

	if (needs == NULL) {
		return NULL;
	}
	for (struct blx__table_link *at = blx__table_find(&needs->by_name, hash); at != NULL;
		at = blx__table_find_next(at)) {
		struct blx__unit_need *need = blx__container_of(at, struct blx__unit_need, by_name);

		if (need->kind == kind && strcmp(need->name, name) == 0) {
			need->users++;
			return need;
		}
	}
	return need_make(needs, name, kind, hash);
}

struct blx__unit_need *blx__unit_need_get_privileges(
	struct blx__unit_bus *bus, const char *user, const struct blx__privileges *privileges)
{
	char name[BLX__USER_NAME_SIZE + sizeof *privileges];
	struct blx__need_privileges *own;
	struct blx__unit_need *need;

	if (privileges->state_directory[0] == '\0' && privileges->groups_count == 0) {
		return NULL;
	}
	(void)snprintf(name, sizeof name, "%.63s/%s", user, privileges->state_directory);
	for (size_t i = 0; i < privileges->groups_count; i++) {
		(void)snprintf(name + strlen(name), sizeof name - strlen(name), "/%s",
			privileges->groups[i]);
	}
	own = blx__calloc(1, sizeof *own);
	need = own != NULL ? blx__unit_need_get(bus, name, BLX__NEED_PRIVILEGES) : NULL;
	if (need == NULL || need->privileges != NULL) {
		blx__free(own);
		return need;
	}
	(void)snprintf(own->user, sizeof own->user, "%s", user);
	own->wanted = *privileges;
	need->privileges = own; /* a round begins only in a later turn of the loop */
	return need;
}

void blx__unit_need_put(struct blx__unit_need *need)
{
	if (need != NULL) {
		PRE(need->users > 0);
		need->users--;
	}
}

void blx__unit_needs_close(struct blx__unit_bus *bus)
{
	struct blx__unit_needs *needs = bus->needs;

	if (needs == NULL) {
		return;
	}
	bus->needs = NULL;
	needs->is_closed = true;
	blx__timer_stop(bus->env, &needs->timer);
	if (needs->round == NULL) {
		needs_free(needs);
	}
}
