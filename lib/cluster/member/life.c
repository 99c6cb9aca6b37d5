/* SPDX-License-Identifier: Apache-2.0 */
/* How a member is opened, started, run and freed. end.c stops it. */
#include "cluster/group/checkpoints.h"
#include "cluster/group/clone_v5.h"
#include "cluster/group/divergence.h"
#include "cluster/member/dir_watch.h"
#include "cluster/member/impl.h"
#include "cluster/member/pilot.h"
#include "cluster/member/step_down.h"
#include "cluster/member/refill.h"
#include "cluster/raft/heap.h"
#include "cluster/shard/life.h"
#include "cluster/shard/planner.h"
#include "cluster/snapshot/dir.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/os/tls/crypto.h"

#include <blixard/library.h>
#include <string.h>

#define ELECTION_TIMEOUT_MS 1000
#define SNAPSHOT_ENTRIES    100000
#define JOIN_MS             600000

_Static_assert(BLX__FAILOVER_ELECTION_MAX_MS <= ELECTION_TIMEOUT_MS, "see timeouts.h");

static void opts_default(struct blx__node_opts *opts)
{
	if (opts->election_timeout_ms == 0) {
		opts->election_timeout_ms = ELECTION_TIMEOUT_MS;
	}
	if (opts->heartbeat_ms == 0) {
		opts->heartbeat_ms = opts->election_timeout_ms / BLX__HEARTBEATS_PER_TIMEOUT;
	}
	if (opts->snapshot_entries == 0) {
		opts->snapshot_entries = SNAPSHOT_ENTRIES;
	}
}

static int opts_check(const struct blx__node_opts *opts, blx_error *error)
{
	if (opts->election_timeout_ms < 20 || opts->election_timeout_ms > 60000) {
		return blx__error_set(error, BLX_EINVAL,
			"election timeout %u ms: must be from 20 to 60000",
			(unsigned)opts->election_timeout_ms);
	}
	if (opts->heartbeat_ms == 0 || opts->heartbeat_ms * 2 > opts->election_timeout_ms) {
		return blx__error_set(error, BLX_EINVAL,
			"heartbeat %u ms: must be at least 1 and at most half the election timeout",
			(unsigned)opts->heartbeat_ms);
	}
	if ((opts->segment_bytes != 0 && opts->segment_bytes < 65536) ||
		opts->segment_bytes > (UINT64_C(1) << 30)) {
		return blx__error_set(error, BLX_EINVAL,
			"segment size %llu: must be from 64 KiB to 1 GiB",
			(unsigned long long)opts->segment_bytes);
	}
	return opts->zone != NULL ? blx__zone_check(opts->zone, strlen(opts->zone), error) : 0;
}

static void on_tick(struct blx__timer *timer);

static struct blx__node *node_of(struct blx__group *group)
{
	return blx__node_of(blx__replica_of(group)->shards);
}

static void on_group_fail(struct blx__group *group, const blx_error *why)
{
	blx__node_fail(node_of(group), why);
}

static void on_group_changed(struct blx__group *group)
{
	if (blx__group_is_system(group)) {
		blx__node_poll(node_of(group));
	} else {
		blx__replica_poll(blx__replica_of(group));
	}
}

static void on_group_answer(struct blx__group *group, struct blx__request *request)
{
	blx__node_answer_local(node_of(group), request);
}

static bool may_hold(struct blx__group *group, const char *name)
{
	return blx__planner_may_hold(blx__replica_of(group)->shards, name);
}

static void on_services(struct blx__shards *shards)
{
	struct blx__node *node = blx__node_of(shards);

	if (blx__group_is_running(node->group)) {
		blx__channels_check(&node->channels);
		blx__modules_poll(node);
	}
}

static const struct blx__group_ops group_ops = {.fail = on_group_fail,
	.changed = on_group_changed,
	.answer = on_group_answer,
	.may_hold = may_hold};

/* NULL: out of memory. */
static struct blx__group *group_create(struct blx__node *node)
{
	const struct blx__node_opts *opts = &node->opts;

	return blx__group_create(&(struct blx__group_info){.ops = &group_ops,
		.data = &node->system,
		.env = node->env,
		.desk = &node->system.desk,
		.catalog = &node->shards.catalog,
		.identity = &node->identity,
		.data_dir = node->data_dir,
		.opts = {.election_timeout_ms = opts->election_timeout_ms,
			.heartbeat_ms = opts->heartbeat_ms,
			.log_bytes = opts->log_bytes,
			.snapshot_entries = opts->snapshot_entries,
			.segment_bytes = opts->segment_bytes,
			.lease_reads = opts->lease_reads,
			.join_ms = opts->join_ms != 0 ? opts->join_ms : JOIN_MS,
			.insecure_transport = opts->insecure_transport}});
}

static void shards_init(struct blx__node *node)
{
	node->shards.system = node->group;
	blx__replica_init(&node->system, &node->shards, node->group);
	node->shards.wake_waiting = blx__node_wake_waiting;
	node->shards.on_services = on_services;
	blx__shards_init(&node->shards);
}

/* BLX_ENOMEM: the node has nothing to free. */
static int node_init(struct blx__node *node, const struct blx__node_opts *opts)
{
	struct blx__group *group;

	PRE(opts->env != NULL);

	*node = (struct blx__node){
		.env = opts->env, .opts = *opts, .data_dir = blx__strdup(opts->data_dir)};
	node->timeouts.has_own = opts->election_timeout_ms != 0;
	opts_default(&node->opts);
	group = node->data_dir != NULL ? group_create(node) : NULL;
	if (group == NULL) {
		blx__free(node->data_dir);
		return BLX_ENOMEM;
	}
	node->group = group;
	(void)pthread_mutex_init(&node->view_lock, NULL);
	blx_error_init(&node->failure);
	blx__desk_init(&node->system.desk, &blx__node_desk_ops, opts->env, node->identity.name);
	node->system.desk.tally = &node->tally;
	blx__timer_init(&node->tick, on_tick, node);
	node->lack = "it has no leader";
	blx__node_end_init(node);
	shards_init(node);
	blx__turns_init(&node->turns, opts->env, blx__node_answer, node);
	blx__keeper_init(&node->keeper, group, &node->system.watches);
	blx__queries_init(&node->queries, group);
	blx__node_cuts_init(node);
	blx__regions_init(&node->regions, &node->system, &node->cuts);
	blx__channels_init(&node->channels, group);
	node->regions.orders.is_halted = blx__modules_are_halted;
	node->regions.orders.data = node;
	blx__heard_init(&node->heard, group);
	blx__related_init(&node->related, node);
	node->audit = (struct blx__audit){.group = group};
	blx__tls_watch_init(&node->tls_watch, opts->env, opts->tls, opts->tls_dir);
	blx__own_zone_init(&node->own_zone, group, opts->zone);
	blx__rotation_init(&node->rotation, group, &node->tls_watch);
	return 0;
}

static int node_strings(struct blx__node *node)
{
	const struct blx__node_opts *opts = &node->opts;

	if (opts->socket_path != NULL) {
		node->socket_path = blx__strdup(opts->socket_path);
	}
	if (opts->listen != NULL) {
		node->listen = blx__strdup(opts->listen);
	}
	return (opts->socket_path != NULL && node->socket_path == NULL) ||
			       (opts->listen != NULL && node->listen == NULL) ||
			       blx__channels_sockets(
				       &node->channels, opts->vm_socket, opts->logs_socket) != 0
		       ? BLX_ENOMEM
		       : 0;
}

static int open_snapshots(struct blx__node *node, blx_error *error)
{
	BLX__CLEANUP_FREE char *dir = blx__group_snapshots(node->group);
	int rv;

	if (dir == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", node->data_dir);
	}
	rv = node->env->files->ops->make_dir(node->env->files, dir, error);
	return rv != 0 ? rv : blx__snapshot_dir_clean(node->env->files, dir, error);
}

static int open_integrity(struct blx__node *node, blx_error *error)
{
	if (blx__integrity_open(&node->integrity, &node->shards, node->opts.watermark_path) != 0 ||
		blx__clone_open(node->group) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", node->data_dir);
	}
	return blx__divergence_check_dir(node->env->files, node->data_dir, error);
}

static int node_open(struct blx__node *node, blx_error *error)
{
	const struct blx__files *files = node->env->files;
	int rv = opts_check(&node->opts, error);

	if (rv == 0 && (node_strings(node) != 0 ||
			       blx__functions_init(&node->functions, node->group) != 0)) {
		rv = blx__error_set(
			error, BLX_ENOMEM, "open %s: out of memory", node->opts.data_dir);
	}
	if (rv == 0) {
		rv = blx__identity_read(files, node->data_dir, &node->identity, error);
	}
	if (rv == 0) {
		rv = blx__identity_lock(files, node->data_dir, &node->lock, error);
	}
	if (rv == 0) {
		rv = open_integrity(node, error);
	}
	if (rv == 0) {
		rv = blx__known_load(node->env, node->data_dir, &node->known, error);
	}
	if (rv == 0) {
		/* These remove and truncate files, so the directory must be locked by now. */
		blx__images_clean(node->group);
		blx__refill_open(node);
		rv = blx__group_open_log(node->group, node->known, error);
	}
	if (rv == 0) {
		rv = blx__watermark_check_voters(&node->integrity.watermark, error);
	}
	rv = rv != 0 ? rv : open_snapshots(node, error);
	rv = rv != 0 ? rv : blx__dir_watch_open(node, error);
	if (rv == 0) {
		rv = blx__replica_begin_machine(&node->system);
		if (rv == 0) {
			blx__clients_begin(&node->clients, &node->env->hash_key,
				blx__group_machine(node->group));
		}
		if (rv != 0) {
			(void)blx__error_set(error, rv, "open %s: out of memory", node->data_dir);
		}
	}
	if (rv == 0) {
		rv = blx__life_open(&node->shards, error);
	}
	return rv != 0 ? rv : blx__group_open(node->group, error);
}

int blx__node_open(const struct blx__node_opts *opts, struct blx__node **ret_node, blx_error *error)
{
	struct blx__node *node;
	int rv;

	if (opts->data_dir == NULL) {
		return blx__error_set(error, BLX_EINVAL, "open a member: no data directory given");
	}
	blx__raft_heap_set();
	node = blx__malloc(sizeof *node);
	if (node == NULL || node_init(node, opts) != 0) {
		blx__free(node);
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", opts->data_dir);
	}
	rv = node_open(node, error);
	if (rv != 0) {
		blx__node_free(node);
		return rv;
	}
	*ret_node = node;
	return 0;
}

/* ---- starting -------------------------------------------------------------------- */

/* A tick that came early does not bring the next one forward, so that their number stays. */
static void tick_next(struct blx__node *node)
{
	uint64_t period_ns =
		blx__group_info(node->group)->opts.heartbeat_ms * (uint64_t)BLX__NS_PER_MS;
	uint64_t now = blx__mono_ns(node->env);

	node->tick_due_ns = (node->tick_due_ns > now ? node->tick_due_ns : now) + period_ns;
	node->tick.slack_ns = period_ns / BLX__TICK_SLACK_PART;
	(void)node->env->ops->timer_start(node->env, &node->tick, node->tick_due_ns - now);
}

int blx__node_begin(struct blx__node *node, blx_error *error)
{
	int rv;

	PRE(node->peers == NULL); /* begun once */

	blx__log_event(BLX__LOGGED(START, node->identity.name), "%s: member starts, version %s",
		node->identity.name, BLX_VERSION_STRING);
	rv = blx__node_begin_network(node, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__group_begin(node->group, error);
	if (rv == 0) {
		rv = blx__life_begin(&node->shards, error);
	}
	if (rv != 0) {
		return rv;
	}
	blx__integrity_begin(&node->integrity);
	blx__wal_begin(blx__group_info(node->group)->wal);
	blx__timeouts_tick(node);
	tick_next(node);
	blx__node_poll(node);
	if (blx__desk_check(&node->system.desk, NULL) != 0) {
		blx__desk_open(&node->system.desk);
	}
	return 0;
}

/* ---- running ---------------------------------------------------------- */

static void on_tick(struct blx__timer *timer)
{
	struct blx__node *node = timer->data;
	uint64_t seen;

	if (blx__group_info(node->group)->closing) {
		return;
	}
	tick_next(node);
	if (blx__group_info(node->group)->failed) {
		return;
	}
	blx__timeouts_tick(node);
	blx__group_tick(node->group);
	blx__node_poll(node);
	blx__group_retry(node->group);
	if (blx__watches_have_seen(&node->system.watches, &seen)) {
		blx__server_tell_seen(node->server, seen, node->system.watches.turnover);
	}
	blx__lists_tick(&node->system.lists);
	blx__images_tick(&node->system.images);
	blx__cut_pins_tick(&node->cuts.pins);
	blx__channels_tick(&node->channels);
	blx__keeper_tick(&node->keeper);
	blx__heard_tick(&node->heard);
	blx__lagging_tick(&node->lagging, node->group);
	blx__links_tick(&node->links, node->group);
	blx__related_tick(&node->related);
	blx__step_down_tick(node);
	blx__modules_foreach (module, node) {
		if (module->ops->tick != NULL) {
			module->ops->tick(module);
		}
	}
	blx__node_note_lack(node);
	if (node->has_scheduler) {
		blx__scheduling_check_lag(&node->scheduling, &node->shards);
	} else {
		blx__scheduling_tick(&node->scheduling, &node->shards);
	}
	if (blx__group_info(node->group)->lost_key) {
		blx__tls_watch_due(&node->tls_watch); /* an operator may put the file back */
	}
	blx__tls_watch_tick(&node->tls_watch);
	blx__node_metrics_tick(node);
	if (!blx__greeter_is_behind(&node->regions.greeter)) {
		blx__rotation_tick(&node->rotation);
	}
	blx__own_zone_tick(&node->own_zone);
	blx__readdress_tick(&node->readdress);
	blx__shards_tick(&node->shards);
	blx__pilot_tick(node);
	blx__regions_tick(&node->regions);
	blx__checkpoints_tick(node->group);
	blx__node_wake_waiting(&node->system);
	blx__group_pump_writes(node->group);
	blx__integrity_tick(&node->integrity);
}

/* ---- freeing --------------------------------------------------------------------- */

void blx__node_free(struct blx__node *node)
{
	if (node == NULL) {
		return;
	}
	PRE(!node->left); /* jobs on other threads still use it */

	blx__server_destroy(node->server);
	blx__peers_destroy(node->peers);
	blx__known_destroy(node->known);
	blx__shards_finish(&node->shards);
	blx__replica_finish(&node->system);
	blx__regions_finish(&node->regions);
	blx__keeper_finish(&node->keeper);
	blx__links_finish(&node->links);
	blx__related_finish(&node->related);
	blx__modules_free(node);
	blx__rotation_finish(&node->rotation);
	blx__readdress_finish(&node->readdress);
	blx__integrity_finish(&node->integrity);
	blx__clients_finish(&node->clients);
	blx__functions_finish(&node->functions);
	blx__channels_finish(&node->channels);
	if (node->lock != NULL) {
		node->lock->files->ops->close(node->lock);
	}
	blx__secret_free(node->secret, BLX__SECRET_LEN);
	blx__group_destroy(node->group);
	blx__free(node->pilot);
	blx__free(node->status);
	blx__free(node->data_dir);
	blx__free(node->socket_path);
	blx__free(node->listen);
	(void)pthread_mutex_destroy(&node->view_lock);
	blx__free(node);
}
