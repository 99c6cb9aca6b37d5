/* SPDX-License-Identifier: Apache-2.0 */
#include "user.h"

#include "core/base/assert.h"
#include "handles.h"
#include "store/machine/command.h"

#include <stddef.h>

/* The longest call, and the closing of its handle, end within this time. */
#define STOP_NS (30 * SIM_S)

static struct sim_world *world_of(const struct sim_user *user)
{
	return user->guest.cluster->world;
}

static struct sim_user *user_of(struct blx__list *link)
{
	return blx__container_of(link, struct sim_user, link);
}

/* ---- the thread ----------------------------------------------------------------- */

static void call_note(const struct sim_user *user, enum sim_verb verb, const int *code)
{
	const struct sim_cluster *cluster = user->guest.cluster;

	if (cluster->on_call != NULL) {
		cluster->on_call(&user->call, (int)verb, code, cluster->call_data);
	}
}

static int run_verb(struct sim_user *user, enum sim_verb verb)
{
	const struct sim_call *call = &user->call;
	blx_error error = BLX_ERROR_INIT;
	int rv;

	sim_tell(world_of(user), NULL, "%s %u: %s %s %s%s", user->name, user->number,
		sim_verb_name(verb), call->name, call->node,
		verb == call->verb && call->json != NULL ? call->json : "");
	call_note(user, verb, NULL);
	rv = sim_call_run(call, verb, user->client, &error);
	call_note(user, verb, &rv);
	sim_tell(world_of(user), NULL, "%s %u: %s ends: %s %s", user->name, user->number,
		sim_verb_name(verb), rv == 0 ? "ok" : blx_err_name(rv),
		rv == 0 ? "" : error.message);
	if (rv != 0 && (rv != error.code || !sim_verb_may_fail_with(verb, rv))) {
		sim_fail(world_of(user), "odd error: %s %s returns %s, with %s: %s",
			sim_verb_name(verb), call->name, blx_err_name(rv), blx_err_name(error.code),
			error.message);
	}
	return rv;
}

static int run_call(struct sim_user *user)
{
	int rv = 0;

	if (user->client == NULL) {
		rv = sim_handles_open(user->handles, user->member, &user->client, NULL);
	}
	if (rv == 0) {
		rv = run_verb(user, user->call.verb);
	}
	return rv == 0 && user->call.then != 0 ? run_verb(user, user->call.then) : rv;
}

static void *run_thread(void *data)
{
	struct sim_user *user = data;

	(void)sim_memory_enter(&user->handles->host->owner);
	if (user->reopens || user->is_stopping) {
		blx_client_free(user->client);
		user->client = NULL;
	}
	user->code = user->is_stopping ? BLX_ECANCELED : run_call(user);
	sim_event_after(world_of(user), &user->returned, 0);
	return NULL;
}

static void thread_start(struct sim_user *user)
{
	PRE(!user->has_thread);

	user->has_thread = true;
	if (pthread_create(&user->thread, NULL, run_thread, user) != 0) {
		IMPOSSIBLE("the simulator cannot start a thread");
	}
}

static void thread_join(struct sim_user *user)
{
	(void)pthread_join(user->thread, NULL);
	user->has_thread = false;
}

/* ---- a turn --------------------------------------------------------------------- */

static void call_end(struct sim_user *user, int code)
{
	uint64_t pause_ns = user->is_stopping ? 0 : user->take(user, &user->call, code);

	sim_call_finish(&user->call);
	sim_guest_turn_after(&user->guest, pause_ns);
}

static void on_returned(struct sim_event *event)
{
	struct sim_user *user = event->data;

	thread_join(user);
	user->reopens = blx_err_is_temporary(user->code) || sim_chance(&user->guest.rng, 100);
	call_end(user, user->code);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	call_end((struct sim_user *)guest, response != NULL ? response->code : BLX_ETIMEOUT);
}

static void on_reset(struct sim_event *event)
{
	struct sim_user *user = event->data;

	sim_net_reset(&user->guest.cluster->net, SIM_CLIENT_HOST, user->member->number);
}

static void call_begin(struct sim_user *user, struct sim_member *member)
{
	struct sim_cluster *cluster = user->guest.cluster;
	const struct sim_plan *plan = cluster->plan;
	struct blx__rng *rng = &user->guest.rng;

	if (user->client == NULL || user->reopens ||
		sim_cluster_side(cluster, member->number) !=
			sim_cluster_side(cluster, user->member->number)) {
		user->reopens = true;
		user->member = member;
	}
	if (user->call.timeout_ms == 0) {
		user->call.timeout_ms = (uint32_t)sim_spread(rng, 100, 2000);
	}
	user->call.waits = sim_chance(rng, 50);
	if ((plan->faults & SIM_FAULT_RESET) != 0 && cluster->world->now_ns < plan->chaos_ns &&
		sim_chance(rng, 150)) {
		sim_event_after(
			cluster->world, &user->reset, sim_spread(rng, 100 * SIM_US, 50 * SIM_MS));
	}
	thread_start(user);
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_user *user = (struct sim_user *)guest;
	struct blx__buf body = {0};

	if (user->is_stopping) {
		if (user->client != NULL) {
			thread_start(user);
		}
		return;
	}
	if (!user->choose(user, member, &user->call)) {
		sim_call_finish(&user->call);
		sim_guest_turn_after(guest, user->idle_ns);
		return;
	}
	user->count++;
	if (user->call.verb == SIM_PLAIN_WRITE) {
		blx__command_of_txn(&user->call.txn, &body);
		sim_guest_ask(guest, member, BLX__OP_WRITE, &body, 1000);
	} else {
		call_begin(user, member);
	}
}

void sim_user_init(
	struct sim_user *user, struct sim_guests *guests, const char *name, unsigned number)
{
	user->guest.turn = on_turn;
	user->guest.answer = on_answer;
	sim_guest_init(&user->guest, guests, name, number);
	user->name = name;
	user->number = number;
	user->handles = sim_handles_ref(guests->cluster);
	sim_call_init(&user->call);
	sim_event_init(&user->returned, on_returned, user);
	sim_event_init(&user->reset, on_reset, user);
	blx__list_init(&user->link);
	blx__list_push_back(&guests->users, &user->link);
}

bool sim_user_is_busy(const struct sim_user *user)
{
	return user->has_thread || user->guest.call != NULL;
}

bool sim_user_has_work(struct sim_user *user, struct sim_member *member)
{
	struct sim_call call;
	bool has;

	sim_call_init(&call);
	has = sim_user_is_busy(user) || user->choose(user, member, &call);
	sim_call_finish(&call);
	return has;
}

/* ---- all of them ---------------------------------------------------------------- */

bool sim_users_are_busy(const struct sim_guests *guests)
{
	struct blx__list *link;

	blx__list_foreach (link, &guests->users) {
		if (sim_user_is_busy(user_of(link))) {
			return true;
		}
	}
	return false;
}

void sim_users_reopen(struct sim_guests *guests)
{
	struct blx__list *link;

	blx__list_foreach (link, &guests->users) {
		user_of(link)->reopens = true;
	}
}

uint64_t sim_users_count(const struct sim_guests *guests)
{
	struct blx__list *link;
	uint64_t count = 0;

	blx__list_foreach (link, &guests->users) {
		count += user_of(link)->count;
	}
	return count;
}

void sim_users_stop(struct sim_guests *guests)
{
	struct sim_world *world = guests->cluster->world;
	uint64_t until_ns = world->now_ns + STOP_NS;
	struct blx__list *link;

	blx__list_foreach (link, &guests->users) {
		user_of(link)->is_stopping = true;
	}
	blx__list_foreach (link, &guests->users) {
		struct sim_user *user = user_of(link);

		while (user->has_thread || user->client != NULL) {
			if (!sim_world_step(world, until_ns)) {
				sim_fail(world, "liveness: %s %u does not return from %s",
					user->name, user->number, sim_verb_name(user->call.verb));
				return;
			}
		}
	}
}

void sim_users_finish(struct sim_guests *guests)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&guests->users)) != NULL) {
		struct sim_user *user = user_of(link);

		if (sim_event_pending(&user->returned)) {
			thread_join(user);
		}
		sim_event_cancel(world_of(user), &user->returned);
		sim_event_cancel(world_of(user), &user->reset);
		sim_call_finish(&user->call);
		sim_handles_unref(user->handles);
	}
}
