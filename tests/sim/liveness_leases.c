/* SPDX-License-Identifier: Apache-2.0 */
/* A dead holder loses its lease, and a live one keeps its lock and its watch. See liveness.h. */
#include "liveness.h"

#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "handles.h"
#include "store/record/cluster/lease_record.h"
#include "tenants.h"

#include <blixard/lease.h>
#include <blixard/watch.h>
#include <stdio.h>

#define TTL_NS (BLX_LEASE_TTL_DEFAULT_MS * SIM_MS)

/* A leader may give way just before the lease ends, and so may a second victim. */
#define AGE_NS (4 * TTL_NS)

/* Without faults, the holders get their locks or close their handles within this time. */
#define CALM_NS (30 * SIM_S)

#define HOLD_MS 500

typedef unsigned long long ull;

/* ---- dead holders --------------------------------------------------------------- */

/* Returns whether the core has applied the grant, and not the end. */
static bool is_listed(const struct sim_liveness *liveness, uint64_t id)
{
	const struct sim_cluster *cluster = liveness->cluster;
	uint8_t key[BLX__LEASE_KEY_LEN];
	bool is = false;

	blx__lease_key(id, key);
	for (unsigned i = 0; !is && i < cluster->count; i++) {
		is = sim_gray_is_core(&liveness->gray, i) &&
		     sim_member_is_up(&cluster->members[i]) &&
		     blx__tree_get(blx__group_inside(cluster->members[i].node->group).tree, key,
			     sizeof key) != NULL;
	}
	return is;
}

static void on_turn(struct sim_guest *guest, struct sim_member *any)
{
	struct sim_lease_judge *judge = (struct sim_lease_judge *)guest;
	struct blx__buf body = {0};

	if (judge->liveness->stage == SIM_LIVENESS_ON) {
		judge->id = blx__rng_u64(&guest->rng) | 1;
		sim_lease_encode(judge->id, BLX_LEASE_TTL_DEFAULT_MS, "dead-holder", &body);
		sim_guest_ask(guest, any, BLX__OP_WRITE, &body, 1000);
	}
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_lease_judge *judge = (struct sim_lease_judge *)guest;

	judge->is_granted = response != NULL && response->code == 0;
	judge->age.used = 0;
	if (!judge->is_granted) {
		sim_guest_turn_after(guest, SIM_S);
	}
}

void sim_leases_poll(struct sim_liveness *liveness, uint64_t step_ns)
{
	struct sim_lease_judge *judge = &liveness->leases;

	if (!judge->is_granted || liveness->gray.kinds == SIM_GRAY_ALL_DISKS_HUNG) {
		return;
	}
	if (judge->age.used < TTL_NS / 2 || is_listed(liveness, judge->id)) {
		sim_liveness_spend(liveness, SIM_DEAD_LEASE, &judge->age, step_ns, AGE_NS,
			"a lease of %llu s has lasted for %llu s without a renewal",
			(ull)(TTL_NS / SIM_S), (ull)(AGE_NS / SIM_S));
		return;
	}
	liveness->counts.leases += judge->age.used <= AGE_NS;
	judge->is_granted = false;
	sim_guest_turn_after(&judge->guest, 0);
}

/* ---- live holders --------------------------------------------------------------- */

/* Returns false if the holder has lost its lock or its watch. */
static bool holder_hold(struct sim_holder *holder, blx_lock *lock, blx_watch *watch)
{
	struct sim_liveness *liveness = holder->liveness;
	blx_error error = BLX_ERROR_INIT;
	blx_event event = BLX_EVENT_INIT;
	int rv;

	holder->holds = true;
	while (liveness->stage != SIM_LIVENESS_OVER) {
		if (blx_lock_left_ms(lock) == 0) {
			sim_liveness_spend(liveness, SIM_LOST_LOCK, &holder->losses, 1, 0,
				"the remote handle that began at %s has lost its lock",
				holder->first->name);
			return false;
		}
		rv = blx_watch_next(watch, HOLD_MS, &event, &error);
		if (rv != 0 && rv != BLX_ETIMEOUT) {
			sim_liveness_spend(liveness, SIM_LOST_WATCH, &holder->losses, 1, 0,
				"the quiet watch that began at %s has ended: %s",
				holder->first->name, error.message);
			return false;
		}
	}
	liveness->counts.locks++;
	return true;
}

/* The watch must still report a change. The put is idempotent. */
static int holder_end(blx_client *client, blx_watch *watch, const char *path, blx_error *error)
{
	blx_event event = BLX_EVENT_INIT;
	int rv;

	while (blx_put(client, path, "", 0, NULL, NULL, error) != 0) {
		blx__scheduler_sleep(HOLD_MS * SIM_MS);
	}
	do {
		rv = blx_watch_next(watch, CALM_NS / 2 / SIM_MS, &event, error);
	} while (rv == 0 && event.kind != BLX_EVENT_PUT);
	return rv;
}

static void *holder_run(void *data)
{
	struct sim_holder *holder = data;
	struct sim_cluster *cluster = holder->liveness->cluster;
	blx_error error = BLX_ERROR_INIT;
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_client *client = NULL;
	blx_watch *watch = NULL;
	blx_lock *lock = NULL;
	char path[32];

	/* A member that installs a snapshot cannot tell which keys have changed. */
	opts.flags = BLX_WATCH_INITIAL | BLX_WATCH_RESUME;
	(void)sim_memory_enter(&cluster->handles->host->owner);
	(void)snprintf(path, sizeof path, "/quiet/%s", holder->first->name);
	if (sim_handles_open(cluster->handles, holder->first, &client, &error) != 0 ||
		blx_lock_acquire(client, holder->first->name, NULL, &lock, &error) != 0 ||
		blx_watch_open(client, path, &opts, &watch, &error) != 0 ||
		(holder_hold(holder, lock, watch) &&
			holder_end(client, watch, path, &error) != 0)) {
		sim_fail(cluster->world, "liveness: a call of a holder fails without faults: %s",
			error.message);
	}
	blx_watch_free(watch);
	blx_lock_free(lock);
	blx_client_free(client);
	holder->has_ended = true;
	return NULL;
}

/* Runs the world until the flag is set. Returns false if the run has failed. */
static bool await_holder(struct sim_world *world, const bool *flag)
{
	uint64_t until_ns = world->now_ns + CALM_NS;

	while (!*flag && sim_world_step(world, until_ns)) {
	}
	if (!*flag) {
		sim_fail(world, "liveness: the holder of a lock does not return without faults");
	}
	return !world->failed;
}

void sim_leases_begin(struct sim_liveness *liveness)
{
	struct sim_cluster *cluster = liveness->cluster;

	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_holder *holder = &liveness->leases.holders[i];

		*holder = (struct sim_holder){.liveness = liveness, .first = &cluster->members[i]};
		if (pthread_create(&holder->thread, NULL, holder_run, holder) != 0) {
			IMPOSSIBLE("the simulator cannot start a thread");
		}
		if (!await_holder(cluster->world, &holder->holds)) {
			return;
		}
	}
}

void sim_leases_end(struct sim_liveness *liveness)
{
	for (unsigned i = 0; i < liveness->cluster->count; i++) {
		struct sim_holder *holder = &liveness->leases.holders[i];

		if (await_holder(liveness->cluster->world, &holder->has_ended)) {
			(void)pthread_join(holder->thread, NULL);
		}
	}
}

void sim_leases_init(struct sim_liveness *liveness, struct sim_guests *guests)
{
	liveness->leases = (struct sim_lease_judge){
		.guest = {.turn = on_turn, .answer = on_answer}, .liveness = liveness};
	sim_guest_init(&liveness->leases.guest, guests, "dead holder", 0);
}
