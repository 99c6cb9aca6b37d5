/* SPDX-License-Identifier: Apache-2.0 */
#include "consumers.h"

#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "groups.h"
#include "handles.h"
#include "watch_judge.h"

#include <stdlib.h>
#include <string.h>

#define CONSUMERS 3
#define OPEN_MS   1000

/* All have closed their handles within this time. */
#define STOP_NS (10 * SIM_S)

enum start { START_NOW, START_REVISION, START_POSITION };

struct consumer {
	struct sim_guest guest;
	struct sim_consumers *all; /* borrowed */
	struct sim_watch_judge judge;
	bool is_steady;         /* it closes no watch by choice */
	struct sim_member *aim; /* of the next watch; NULL: any */

	blx_client *remote; /* owned; may be NULL */
	pthread_t thread;   /* makes the blocking calls */
	bool has_thread;
	bool is_blocked;

	struct sim_member *member; /* that embeds the watch, or that a new handle tries first */
	unsigned incarnation;      /* of the member */
	bool is_embedded;
	enum start start;
	blx_watch_opts opts;
	blx_watch *watch;  /* owned, in the memory of its host; NULL: none is open */
	uint64_t until_ns; /* when it closes the watch */
	blx_error last;    /* why the last call has failed */
	char position[BLX_WATCH_POSITION_SIZE]; /* empty: it cannot resume */
};

struct sim_consumers {
	struct sim_groups *groups;   /* borrowed */
	struct sim_handles *handles; /* a reference */
	struct consumer list[CONSUMERS];
	unsigned aimed; /* so far */
	bool is_stopping;
};

static struct sim_world *world_of(const struct consumer *consumer)
{
	return consumer->guest.cluster->world;
}

static bool is_calm(const struct consumer *consumer)
{
	return consumer->all->groups->calm_ns != 0;
}

/* ---- an open watch ---- */

static void save_position(struct consumer *consumer)
{
	INVARIANT(blx_watch_position(consumer->watch, consumer->position, sizeof consumer->position,
			  NULL) == 0);
}

static void close_watch(struct consumer *consumer)
{
	save_position(consumer);
	blx_watch_free(consumer->watch);
	consumer->watch = NULL;
}

/* A remote watch outlasts its members. An embedded one ends with its member. */
static bool may_end_with(const struct consumer *consumer, int code)
{
	const struct sim_member *member = consumer->member;

	return code == BLX_ECOMPACTED || code == BLX_EREMOVED ||
	       (consumer->is_embedded &&
		       (!sim_member_is_up(member) || blx__group_info(member->node->group)->failed));
}

/* At a learner the rules bind root, too, and its rule does not cover the time before they came. */
static bool is_older_than_rules(const struct consumer *consumer, const blx_error *error)
{
	return consumer->guest.cluster->plan->rules && error->code == BLX_EPERM &&
	       strstr(error->message, "the access rules for this client changed") != NULL;
}

static void take_end(struct consumer *consumer, const blx_error *error)
{
	sim_tell(world_of(consumer), NULL, "watch %u ends: %s", consumer->guest.number,
		error->message);
	if (!may_end_with(consumer, error->code) && !is_older_than_rules(consumer, error)) {
		sim_fail(world_of(consumer), "odd error: watch %u ends with %s: %s",
			consumer->guest.number, blx_err_name(error->code), error->message);
	}
	consumer->last = *error;
	close_watch(consumer);
	if (error->code == BLX_ECOMPACTED) {
		consumer->all->groups->counters[SIM_COUNT_COMPACTED]++;
	}
	if (error->code == BLX_ECOMPACTED || error->code == BLX_EPERM) {
		consumer->position[0] = '\0';
	}
}

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct consumer *consumer = data;

	if (code != 0) {
		take_end(consumer, error);
		return;
	}
	sim_watch_judge_take(&consumer->judge, event);
	if (consumer->is_embedded) {
		save_position(consumer); /* its process may be killed */
	}
}

/* Reads some events, so that the watch may be closed between any two. */
static void read_some(struct consumer *consumer)
{
	struct sim_owner *was = sim_memory_enter(&consumer->all->handles->host->owner);
	uint64_t count = is_calm(consumer) ? UINT64_MAX : sim_spread(&consumer->guest.rng, 1, 256);
	blx_event event = BLX_EVENT_INIT;
	int rv = 0;

	while (count-- > 0 &&
		(rv = blx_watch_next(consumer->watch, 0, &event, &consumer->last)) == 0) {
		sim_watch_judge_take(&consumer->judge, &event);
	}
	if (rv != 0 && rv != BLX_ETIMEOUT) {
		take_end(consumer, &consumer->last);
	}
	(void)sim_memory_enter(was);
}

/* Its member will never get changes again. A remote handle must notice that by itself. */
static bool is_stranded(struct consumer *consumer)
{
	struct sim_cluster *cluster = consumer->guest.cluster;

	return consumer->is_embedded && sim_cluster_leader(cluster) != NULL &&
	       !sim_cluster_has(cluster, consumer->member);
}

static bool wants_to_close(struct consumer *consumer)
{
	if (is_calm(consumer)) {
		return consumer->all->is_stopping || is_stranded(consumer);
	}
	return consumer->aim != NULL ||
	       (!consumer->is_steady && world_of(consumer)->now_ns >= consumer->until_ns);
}

static void tend_watch(struct consumer *consumer)
{
	const struct sim_member *member = consumer->member;

	if (consumer->is_embedded &&
		(member->node == NULL || member->incarnation != consumer->incarnation)) {
		consumer->watch = NULL; /* it has ended with its process */
		return;
	}
	if (consumer->opts.on_event == NULL) {
		read_some(consumer);
	}
	if (consumer->watch != NULL && wants_to_close(consumer)) {
		close_watch(consumer);
	} else if (!consumer->is_embedded && !is_calm(consumer) &&
		   (consumer->guest.cluster->plan->faults & SIM_FAULT_RESET) != 0 &&
		   sim_chance(&consumer->guest.rng, 10)) {
		sim_net_reset(&consumer->guest.cluster->net, SIM_CLIENT_HOST, member->number);
	}
}

/* ---- opening ---- */

static void choose_start(struct consumer *consumer)
{
	struct blx__rng *rng = &consumer->guest.rng;
	bool is_aimed = consumer->aim != NULL;

	if (consumer->position[0] != '\0' && !is_aimed &&
		(consumer->is_steady || is_calm(consumer) || sim_chance(rng, 600))) {
		consumer->start = START_POSITION;
		consumer->opts.from_position = consumer->position;
		sim_watch_judge_resume(&consumer->judge);
		return;
	}
	consumer->position[0] = '\0';
	consumer->start = START_NOW;
	sim_watch_judge_init(
		&consumer->judge, consumer->all->groups, consumer->guest.number, rng, is_aimed);
	if (consumer->judge.is_narrow && sim_chance(rng, 500)) {
		consumer->start = START_REVISION;
		consumer->opts.from_revision = sim_watch_judge_start_earlier(&consumer->judge, rng);
	}
}

static void choose_watch(struct consumer *consumer, struct sim_member *member)
{
	struct blx__rng *rng = &consumer->guest.rng;

	consumer->member = member;
	consumer->incarnation = member->incarnation;
	consumer->is_embedded = !member->ghost && sim_chance(rng, 350);
	consumer->opts = (blx_watch_opts)BLX_WATCH_OPTS_INIT;
	consumer->opts.timeout_ms = OPEN_MS;
	consumer->opts.data = consumer;
	consumer->opts.on_event = consumer->is_embedded || sim_chance(rng, 300) ? on_event : NULL;
	consumer->opts.buffer_bytes = sim_chance(rng, 300) ? sim_spread(rng, 1, 4096) : 0;
	consumer->opts.progress_ms =
		sim_chance(rng, 400) ? (uint32_t)sim_spread(rng, 200, 2000) : 0;
	consumer->until_ns = world_of(consumer)->now_ns + sim_spread(rng, 200, 4000) * SIM_MS;
	choose_start(consumer);
	consumer->aim = NULL;
}

static void take_refusal(struct consumer *consumer)
{
	const blx_error *error = &consumer->last;

	sim_tell(world_of(consumer), NULL, "watch %u does not open: %s", consumer->guest.number,
		error->message);
	if (!blx_err_is_temporary(error->code) && !may_end_with(consumer, error->code)) {
		sim_fail(world_of(consumer), "odd error: watch %u does not open, with %s: %s",
			consumer->guest.number, blx_err_name(error->code), error->message);
	}
}

static void open_watch(struct consumer *consumer, blx_client *client)
{
	static const char *const starts[] = {"now", "a revision", "its position"};

	if (blx_watch_open(client, consumer->judge.pattern, &consumer->opts, &consumer->watch,
		    &consumer->last) != 0) {
		take_refusal(consumer);
		return;
	}
	if (consumer->start == START_NOW) {
		sim_watch_judge_start_now(&consumer->judge);
	}
	save_position(consumer);
	consumer->all->groups->counters[SIM_COUNT_WATCHES]++;
	sim_tell(world_of(consumer), NULL, "watch %u of %s opens %s %s, from %s: %s",
		consumer->guest.number, consumer->judge.pattern,
		consumer->is_embedded ? "in" : "through", consumer->member->name,
		starts[consumer->start], consumer->position);
}

static void *run_blocking(void *data)
{
	struct consumer *consumer = data;
	struct sim_handles *handles = consumer->all->handles;

	(void)sim_memory_enter(&handles->host->owner);
	blx_client_free(consumer->remote);
	consumer->remote = NULL;
	if (!consumer->all->is_stopping) {
		if (sim_handles_open(
			    handles, consumer->member, &consumer->remote, &consumer->last) == 0) {
			open_watch(consumer, consumer->remote);
		} else {
			take_refusal(consumer);
		}
	}
	consumer->is_blocked = false;
	return NULL;
}

/* Closes the remote handle. Opens another one and its watch, unless the run ends. */
static void begin_blocking(struct consumer *consumer)
{
	consumer->has_thread = consumer->is_blocked = true;
	if (pthread_create(&consumer->thread, NULL, run_blocking, consumer) != 0) {
		IMPOSSIBLE("the simulator cannot start a thread");
	}
}

static void reap(struct consumer *consumer)
{
	if (consumer->has_thread && !consumer->is_blocked) {
		(void)pthread_join(consumer->thread, NULL);
		consumer->has_thread = false;
	}
}

static void begin_watch(struct consumer *consumer, struct sim_member *any)
{
	struct sim_member *member =
		consumer->aim != NULL && sim_member_is_up(consumer->aim) ? consumer->aim : any;

	choose_watch(consumer, member);
	if (consumer->is_embedded) {
		sim_env_enter(&member->env, false);
		open_watch(consumer, sim_handles_local(consumer->all->handles, member));
		sim_env_leave(&member->env);
	} else {
		begin_blocking(consumer);
	}
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct consumer *consumer = blx__container_of(guest, struct consumer, guest);

	reap(consumer);
	if (!consumer->is_blocked && consumer->watch != NULL) {
		tend_watch(consumer);
	}
	if (!consumer->is_blocked && consumer->watch == NULL) {
		if (!consumer->all->is_stopping) {
			begin_watch(consumer, member);
		} else if (consumer->remote != NULL) {
			begin_blocking(consumer);
		} else {
			return;
		}
	}
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 5, 300) * SIM_MS);
}

/* ---- all of them ---- */

/* Consumer 0 is left alone. */
void sim_consumers_aim(struct sim_consumers *consumers, struct sim_member *member)
{
	struct consumer *consumer = &consumers->list[1 + consumers->aimed++ % (CONSUMERS - 1)];

	consumer->aim = member;
	sim_guest_turn_after(&consumer->guest, sim_spread(&consumer->guest.rng, 5, 200) * SIM_MS);
}

bool sim_consumers_done(const struct sim_consumers *consumers, char *ret_why, size_t size)
{
	unsigned i;

	for (i = 0; i < CONSUMERS; i++) {
		const struct consumer *consumer = &consumers->list[i];
		const char *path = sim_watch_judge_missing(&consumer->judge);

		if (consumer->watch == NULL) {
			(void)snprintf(ret_why, size, "watch %u does not open: %.200s", i,
				consumer->last.message);
			return false;
		}
		if (path != NULL) {
			(void)snprintf(ret_why, size,
				"watch %u stalls before a change of %s: %.150s", i, path,
				consumer->last.message);
			return false;
		}
	}
	return true;
}

static bool have_stopped(const struct sim_consumers *consumers)
{
	unsigned i;

	for (i = 0; i < CONSUMERS; i++) {
		if (sim_event_pending(&consumers->list[i].guest.next)) {
			return false;
		}
	}
	return true;
}

void sim_consumers_stop(struct sim_consumers *consumers)
{
	struct sim_world *world = consumers->groups->cluster->world;
	uint64_t until_ns = world->now_ns + STOP_NS;

	consumers->is_stopping = true;
	while (!have_stopped(consumers) && sim_world_step(world, until_ns)) {
	}
	if (!have_stopped(consumers)) {
		sim_fail(world, "the handles of the watches are closed, and leave a call behind");
	}
}

struct sim_consumers *sim_consumers_create(struct sim_groups *groups, struct sim_guests *guests)
{
	struct sim_consumers *consumers = sim_alloc(sizeof *consumers);
	unsigned i;

	consumers->groups = groups;
	consumers->handles = sim_handles_ref(groups->cluster);
	for (i = 0; i < CONSUMERS; i++) {
		struct consumer *consumer = &consumers->list[i];

		consumer->guest.turn = on_turn;
		consumer->all = consumers;
		blx_error_init(&consumer->last);
		sim_guest_init(&consumer->guest, guests, "consumer", i);
		consumer->is_steady = i == 0 && sim_chance(&consumer->guest.rng, 600);
	}
	return consumers;
}

void sim_consumers_destroy(struct sim_consumers *consumers)
{
	unsigned i;

	for (i = 0; i < CONSUMERS; i++) {
		reap(&consumers->list[i]);
	}
	sim_handles_unref(consumers->handles);
	free(consumers);
}
