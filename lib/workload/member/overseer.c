/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/overseer.h"

#include "cluster/net/peers.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "cluster/group/group.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/leader_time.h"
#include "cluster/group/silences.h"
#include "store/machine/shard/catalog.h"
#include "store/machine/region/region.h"
#include "cluster/group/own_write.h"
#include "workload/leader/loop/hosts.h"
#include "workload/host/run/steward.h"
#include "store/record/table/fields.h"
#include "store/record/service/address.h"
#include "store/record/service/on_node.h"
#include "store/record/table/replace.h"
#include "cluster/shard/replica.h"
#include "store/kv/path.h"
#include "core/base/format.h"
#include "store/record/cluster/settings.h"
#include "workload/member/host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Interval between checks of the own record. */
#define LOOK_NS BLX__NS_PER_S
/* The same while the host shuts down. */
#define SHUTDOWN_LOOK_NS (10 * BLX__NS_PER_MS)

/* ---- functions for reconcile ----------------------------------------------------- */

static uint64_t op_mono_ns(void *data)
{
	struct blx__overseer *overseer = data;

	return blx__group_now_ns(overseer->group);
}

static uint64_t op_leader_ns(void *data)
{
	struct blx__overseer *overseer = data;

	return blx__leader_time_ns(overseer->group);
}

static int64_t op_wall_ns(void *data)
{
	struct blx__overseer *overseer = data;

	return blx__group_time_ms(overseer->group) * BLX__NS_PER_MS;
}

static struct blx__image *op_pin(void *data)
{
	struct blx__overseer *overseer = data;

	return blx__catalog_pin(blx__group_info(overseer->group)->catalog);
}

static uint64_t op_member(const char *name, uint64_t *ret_heard_ns, void *data)
{
	struct blx__overseer *overseer = data;
	uint64_t id = blx__group_member_id(overseer->group, name);

	*ret_heard_ns = id != 0 ? blx__silence_of(overseer->group, id).heard_ns : 0;
	return id;
}

static uint64_t op_kept_ns(const char *name, void *data)
{
	struct blx__overseer *overseer = data;

	return blx__hosts_kept_ns(overseer->hosts, name);
}

static uint64_t op_election_ns(void *data)
{
	struct blx__overseer *overseer = data;

	return blx__group_timeout_ns(overseer->group);
}

static uint64_t op_lapsed_ns(const char *name, void *data)
{
	struct blx__overseer *overseer = data;

	return blx__hosts_lapsed_ns(overseer->hosts, name);
}

static const char *op_lease_fault(const char *name, void *data)
{
	struct blx__overseer *overseer = data;

	return blx__hosts_lease_fault(overseer->hosts, name);
}

static bool op_has_slow_disk(uint64_t member, void *data)
{
	struct blx__overseer *overseer = data;

	return blx__disk_is_impaired(overseer->group, member);
}

static void op_attester(const char *name, struct blx__attester *ret_attester, void *data)
{
	struct blx__overseer *overseer = data;

	*ret_attester = blx__hosts_attester(overseer->hosts, name);
}

static int64_t op_waiting_boot(const char *name, void *data)
{
	struct blx__overseer *overseer = data;

	return blx__hosts_waiting_boot(overseer->hosts, name);
}

static struct blx__recorded_silence op_recorded(const char *name, void *data)
{
	return blx__long_waits_silence(&((struct blx__overseer *)data)->long_waits, name);
}

static void op_resume_waits(void *data)
{
	blx__long_waits_resume(&((struct blx__overseer *)data)->long_waits);
}

static void op_record_waits(void *data)
{
	blx__long_waits_record(&((struct blx__overseer *)data)->long_waits);
}

static void on_reconciled(int code, void *data, uint64_t number)
{
	struct blx__overseer *overseer = data;

	(void)number;
	blx__reconcile_ended(&overseer->reconcile, code);
}

/* A transaction under way that takes something from a host. */
struct taking {
	struct blx__overseer *overseer;
	char from[BLX_NAME_SIZE];
};

static void on_taken(int code, void *data, uint64_t number)
{
	struct taking *taking = data;
	struct blx__overseer *overseer = taking->overseer;

	(void)number;
	overseer->takings += code == 0;
	blx__hosts_taken(overseer->hosts, taking->from, code);
	blx__free(taking);
	blx__reconcile_ended(&overseer->reconcile, code);
}

static bool submit_taking(
	struct blx__overseer *overseer, const struct blx__txn *txn, const char *from)
{
	struct blx__own_write_opts opts = {.here_only = true, .cb = on_taken};
	struct taking *taking = blx__calloc(1, sizeof *taking);

	PRE(strlen(from) < sizeof taking->from); /* or another host would be waited for */

	if (taking == NULL || !blx__hosts_take(overseer->hosts, from)) {
		blx__free(taking);
		return false;
	}
	taking->overseer = overseer;
	(void)snprintf(taking->from, sizeof taking->from, "%s", from);
	opts.data = taking;
	if (blx__own_write(overseer->group, txn, &opts) != 0) {
		blx__hosts_taken(overseer->hosts, from, 0);
		blx__free(taking);
		return false;
	}
	return true;
}

static bool op_submit(const struct blx__txn *txn, const char *from, void *data)
{
	struct blx__overseer *overseer = data;
	struct blx__own_write_opts opts = {
		.here_only = true, .cb = on_reconciled, .data = overseer};

	return from[0] != '\0' ? submit_taking(overseer, txn, from)
			       : blx__own_write(overseer->group, txn, &opts) == 0;
}

/* ---- sharded services ------------------------------------------------------------ */

static bool leads_group(const struct blx__overseer *overseer, unsigned number)
{
	const struct blx__replica *replica =
		blx__shards_replica(blx__replica_of(overseer->group)->shards, number);

	return replica != NULL && blx__group_leads(replica->group);
}

static bool leads_services(const struct blx__overseer *overseer)
{
	struct blx__catalog *catalog = blx__group_info(overseer->group)->catalog;
	unsigned i;

	if (!blx__catalog_is_sharded(catalog)) {
		return false;
	}
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (leads_group(overseer, i)) {
			return true;
		}
	}
	return false;
}

static bool holds(const char *name, uint64_t *ret_revision, void *data)
{
	struct blx__overseer *overseer = data;
	struct blx__catalog_slot slot =
		blx__catalog_slot(blx__group_info(overseer->group)->catalog, name);

	*ret_revision = slot.revision;
	return overseer->leads[slot.group];
}

static struct blx__scene_share op_share(void *data)
{
	struct blx__overseer *overseer = data;
	struct blx__catalog *catalog = blx__group_info(overseer->group)->catalog;
	bool has_shifted = overseer->share_version == 0;
	unsigned i;

	if (!blx__catalog_is_sharded(catalog)) {
		return (struct blx__scene_share){.is_sharded = false};
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		bool leads = i == BLX__SYSTEM_GROUP
				     ? overseer->reconcile.term != BLX__RECONCILE_REMOTE
				     : leads_group(overseer, i);

		has_shifted = has_shifted || leads != overseer->leads[i];
		overseer->leads[i] = leads;
	}
	if (has_shifted || overseer->shifts != overseer->steward->shifts) {
		overseer->shifts = overseer->steward->shifts;
		overseer->share_version = overseer->share_version % UINT32_MAX + 1;
	}
	return (struct blx__scene_share){.is_sharded = true,
		.has_gaps = !blx__catalog_is_whole(catalog),
		.version = overseer->share_version,
		.holds = holds,
		.data = overseer};
}

static bool op_route(const struct blx__txn *txn, void *data)
{
	struct blx__overseer *overseer = data;
	struct blx__own_write_opts opts = {
		.over_groups = true, .cb = on_reconciled, .data = overseer};

	return blx__own_write(overseer->group, txn, &opts) == 0;
}

/* ---- fence agents ---------------------------------------------------------------- */

static bool op_is_current(void *data)
{
	struct blx__overseer *overseer = data;
	struct blx__raft *raft = blx__group_raft(overseer->group);

	return blx__group_leads(overseer->group) &&
	       blx__raft_applied(raft) >= blx__raft_committed(raft);
}

static struct blx__power_view op_members(void *data)
{
	struct blx__overseer *overseer = data;
	struct blx__group *group = overseer->group;
	const struct blx__members *members = blx__group_members(group);
	struct blx__power_member *list = blx__calloc(members->count, sizeof *list);
	uint64_t now = blx__group_now_ns(group);

	for (unsigned i = 0; list != NULL && i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		list[i] = (struct blx__power_member){.name = member->name,
			.is_voter = member->role == BLX__VOTER,
			.is_reached = blx__group_reaches(group, member->id),
			.has_stopped =
				blx__peers_has_stopped(blx__group_info(group)->peers, member->id),
			.heard_ago_ns =
				(int64_t)(now - blx__group_heard_ns(group, member->id, now))};
	}
	return (struct blx__power_view){
		.term = (int64_t)blx__group_term(group), .members = list, .count = members->count};
}

static const struct blx__reconcile_ops ops = {
	.mono_ns = op_mono_ns,
	.leader_ns = op_leader_ns,
	.wall_ns = op_wall_ns,
	.election_ns = op_election_ns,
	.pin = op_pin,
	.member = op_member,
	.kept_ns = op_kept_ns,
	.lapsed_ns = op_lapsed_ns,
	.lease_fault = op_lease_fault,
	.has_slow_disk = op_has_slow_disk,
	.attester = op_attester,
	.waiting_boot = op_waiting_boot,
	.recorded = op_recorded,
	.resume_waits = op_resume_waits,
	.record_waits = op_record_waits,
	.submit = op_submit,
	.share = op_share,
	.route = op_route,
	.is_current = op_is_current,
	.members = op_members,
};

/* ---- the own record ------------------------------------------------------------- */

static bool same_capabilities(const struct blx__host *a, const struct blx__host *b)
{
	return a->capabilities_count == b->capabilities_count &&
	       memcmp(a->capabilities, b->capabilities, sizeof a->capabilities) == 0;
}

static bool is_fixed(const struct blx__host *record, const char *field)
{
	size_t i;

	for (i = 0; i < record->fixed_count; i++) {
		if (strcmp(record->fixed[i], field) == 0) {
			return true;
		}
	}
	return false;
}

/* Copies to the record what the host can detect itself, except for fields that an operator
 * fixed. All other fields belong to the operator. Returns true if the record changed. */
static bool merge(const struct blx__host *host, struct blx__host *record)
{
	bool cpu = record->cpu != host->cpu && !is_fixed(record, "cpu");
	bool memory = record->memory != host->memory && !is_fixed(record, "memory");
	bool capabilities = !same_capabilities(record, host) && !is_fixed(record, "capabilities");
	bool address = strcmp(record->address, host->address) != 0;
	bool zone = host->zone[0] != '\0' && strcmp(record->zone, host->zone) != 0;
	bool lease = record->lease != host->lease;
	bool member = record->member != host->member;
	bool boot = record->lease_boot != host->lease_boot;
	bool shutdown = record->shutting_down != host->shutting_down;
	bool lag = record->lagging_group != host->lagging_group;
	bool drivers = record->drivers_only != host->drivers_only ||
		       record->drivers_count != host->drivers_count ||
		       memcmp(record->drivers, host->drivers, sizeof host->drivers) != 0;

	if (cpu) {
		record->cpu = host->cpu;
	}
	if (memory) {
		record->memory = host->memory;
	}
	if (capabilities) {
		record->capabilities_count = host->capabilities_count;
		memcpy(record->capabilities, host->capabilities, sizeof record->capabilities);
	}
	if (address) {
		memcpy(record->address, host->address, sizeof record->address);
	}
	if (zone) {
		memcpy(record->zone, host->zone, sizeof record->zone);
	}
	if (member) { /* after a recovery or a promotion, the agent may be that of another host */
		memset(record->fence_agent, 0, sizeof record->fence_agent);
		memset(record->fence_options, 0, sizeof record->fence_options);
		memset(record->fence_secret, 0, sizeof record->fence_secret);
		memset(&record->fencing, 0, sizeof record->fencing);
	}
	record->lease = host->lease;
	record->member = host->member;
	record->lease_boot = host->lease_boot;
	record->shutting_down = host->shutting_down;
	record->lagging_group = host->lagging_group;
	record->drivers_only = host->drivers_only;
	record->drivers_count = host->drivers_count;
	memcpy(record->drivers, host->drivers, sizeof record->drivers);
	return drivers || cpu || memory || capabilities || address || zone || lease || member ||
	       boot || shutdown || lag;
}

static void on_written(int code, void *data, uint64_t number)
{
	struct blx__overseer *overseer = data;

	(void)code;
	(void)number;
	INVARIANT(overseer->writing);
	overseer->writing = false; /* on failure, the next check writes it again */
}

static void write_record(
	struct blx__overseer *overseer, const struct blx__host *record, uint64_t revision)
{
	struct blx__own_write_opts opts = {.cb = on_written, .data = overseer};
	const struct blx__record *of = blx__record_of(BLX_RECORD_HOST);
	struct blx__key key;
	struct blx__txn txn;

	PRE(!overseer->writing);
	PRE(record->member == (int64_t)blx__group_own_id(overseer->group));

	if (blx__key_child(of->what, of->dir, blx__group_own_name(overseer->group), &key, NULL) !=
		0) {
		return;
	}
	blx__txn_init(&txn);
	overseer->writing =
		blx__record_replace(&txn, of, record, key.bytes, key.len, revision) == 0 &&
		blx__own_write(overseer->group, &txn, &opts) == 0;
	blx__txn_finish(&txn);
}

static bool may_claim(struct blx__group *group, const struct blx__host *record)
{
	struct blx__image *image = blx__catalog_pin(blx__group_info(group)->catalog);
	bool may = false; /* without memory, the next look decides */

	if (blx__machine_region(blx__group_machine(group))->role == BLX__REGION_FOLLOWER) {
		/* The services name nodes of the source, which may have the same names. */
		may = !blx__node_is_of_another(record, blx__group_own_id(group));
	} else if (image != NULL) {
		(void)blx__node_may_claim(blx__image_tree(image), blx__group_own_name(group),
			record, blx__group_own_id(group), &may);
	}
	blx__image_unref(image);
	return may;
}

/* Returns true if the record changed. */
static bool merge_all(struct blx__overseer *overseer, struct blx__host *record)
{
	const struct blx__tree *tree = blx__group_inside(overseer->group).tree;
	BLX__CLEANUP_FREE struct blx__host *host = blx__memdup(overseer->host, sizeof *host);
	bool has_changed;

	if (host == NULL) {
		return false;
	}
	blx__host_add_engines(
		host, overseer->engines, overseer->steward->agent.vmm != NULL, record);
	has_changed = blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_VM_FIT &&
		      blx__host_merge_engines(host, record);
	return merge(host, record) || has_changed;
}

static void look_at_own(struct blx__overseer *overseer)
{
	struct blx__group *group = overseer->group;
	BLX__CLEANUP_FREE struct blx__host *record = blx__malloc(sizeof *record);
	uint64_t revision;

	if (record == NULL) {
		return;
	}
	(void)blx__hosts_record(group, blx__group_own_name(group), record, &revision);
	overseer->steward->v5.recorded_lag = record->lagging_group;
	/* Without a lease in the record, all services decide what this member may write there. */
	if ((record->lease == 0 || record->member == 0) &&
		blx__catalog_is_sharded(blx__group_info(group)->catalog) &&
		!blx__catalog_is_whole(blx__group_info(group)->catalog)) {
		blx__free(record->extra);
		return;
	}
	overseer->host->lease = blx__steward_lease_ms(overseer->steward);
	overseer->host->member = (int64_t)blx__group_own_id(group);
	overseer->host->lease_boot = blx__steward_boot_to_record(overseer->steward, record);
	overseer->host->shutting_down = blx__steward_shuts_down(overseer->steward);
	overseer->host->lagging_group = blx__steward_v5_lag(overseer->steward);
	blx__steward_list_drivers(overseer->steward, overseer->host);
	blx__node_address_of(blx__group_info(group)->identity->address, overseer->host->address);
	if (may_claim(group, record) &&
		(merge_all(overseer, record) || (revision == 0 && record->member != 0))) {
		write_record(overseer, record, revision);
	} else if (overseer->steward->workloads == NULL || overseer->host->drivers_count > 0) {
		overseer->is_registering = false;
	}
	blx__free(record->extra);
}

/* Returns whether the own record was checked. */
static bool try_own(struct blx__overseer *overseer)
{
	struct blx__group *group = overseer->group;

	if (overseer->host == NULL || overseer->writing || blx__group_info(group)->stopping ||
		!blx__group_info(group)->caught_up || !blx__group_has_leader(group)) {
		return false;
	}
	overseer->looked_ns = blx__group_now_ns(group);
	look_at_own(overseer);
	overseer->lease_ns = overseer->steward->length.set_ns;
	return true;
}

/* ---- creation and regular run ---------------------------------------------------- */

static void on_deferred(struct blx__timer *timer);

void blx__overseer_init(struct blx__overseer *overseer, struct blx__group *group,
	struct blx__hosts *hosts, struct blx__steward *steward)
{
	*overseer = (struct blx__overseer){.group = group, .hosts = hosts, .steward = steward};
	blx__reconcile_init(&overseer->reconcile, &ops, overseer);
	overseer->long_waits = (struct blx__long_waits){
		.group = group, .hosts = hosts, .reconcile = &overseer->reconcile};
	blx__timer_init(&overseer->deferred, on_deferred, overseer);
}

int blx__overseer_host(struct blx__overseer *overseer, const struct blx__host *host)
{
	PRE(overseer->host == NULL);

	overseer->host = blx__memdup(host, sizeof *host);
	overseer->is_registering = overseer->host != NULL;
	overseer->registered_changes = UINT64_MAX;
	return overseer->host != NULL ? 0 : BLX_ENOMEM;
}

void blx__overseer_stop(struct blx__overseer *overseer)
{
	blx__timer_stop(blx__group_env(overseer->group), &overseer->deferred);
}

void blx__overseer_finish(struct blx__overseer *overseer)
{
	PRE(overseer->reconcile.under_way == 0 && !overseer->writing);

	blx__long_waits_finish(&overseer->long_waits);
	blx__reconcile_finish(&overseer->reconcile);
	blx__free(overseer->host);
}

/* If the timer cannot be started, the next tick does its work. */
static void defer(struct blx__overseer *overseer)
{
	struct blx__env *env = blx__group_env(overseer->group);
	uint64_t delay_ns = blx__reconcile_delay_ns(&overseer->reconcile);

	if (delay_ns != 0) {
		(void)env->ops->timer_start(env, &overseer->deferred, delay_ns);
	}
}

static void reconcile(struct blx__overseer *overseer)
{
	struct blx__group *group = overseer->group;
	bool leads = blx__group_is_leader(group) && blx__group_has_contact(group) &&
		     blx__machine_is_primary(blx__group_machine(group));
	struct blx__leadership now = {.term = blx__group_term(group),
		.epoch = blx__machine_region(blx__group_machine(group))->claim.epoch};
	uint64_t term = now.term + now.epoch; /* after a promotion all waits begin again */
	const char *before = blx__env_does(blx__group_env(group), "placement");

	blx__long_waits_hand_over(&overseer->long_waits);
	overseer->long_waits.leadership = leads ? now : (struct blx__leadership){.term = 0};
	if (blx__steward_leader_take(overseer->steward) || overseer->hosts->has_news) {
		overseer->hosts->has_news = false;
		blx__reconcile_stir(&overseer->reconcile);
	}
	if (!leads) {
		term = blx__machine_is_primary(blx__group_machine(group)) &&
				       leads_services(overseer)
			       ? BLX__RECONCILE_REMOTE
			       : 0;
	}
	blx__reconcile_tick(&overseer->reconcile, term);
	defer(overseer);
	(void)blx__env_does(blx__group_env(group), before);
}

static void on_deferred(struct blx__timer *timer)
{
	struct blx__overseer *overseer = timer->data;

	if (!blx__group_info(overseer->group)->stopping) {
		reconcile(overseer);
	}
}

void blx__overseer_poll(struct blx__overseer *overseer)
{
	if (overseer->steward->leader_due && !blx__group_info(overseer->group)->stopping) {
		reconcile(overseer);
	}
}

/* A program starts its services as soon as blx_ready_wait() returns. So the record must not wait
 * for the timer, neither at first nor when a new cluster has reached the version that allows
 * drivers. Each further attempt needs a change of the records, so a refused write is not repeated
 * here. */
void blx__overseer_register(struct blx__overseer *overseer)
{
	uint64_t changes = overseer->steward->changes;

	if (changes != overseer->registered_changes && try_own(overseer)) {
		overseer->registered_changes = changes;
	}
}

void blx__overseer_tick(struct blx__overseer *overseer)
{
	struct blx__group *group = overseer->group;
	uint64_t now = blx__group_now_ns(group);
	uint64_t interval_ns = overseer->steward->agent.shuts_down ? SHUTDOWN_LOOK_NS : LOOK_NS;

	if (blx__group_info(group)->stopping) {
		return;
	}
	if (blx__group_is_leader(group)) {
		struct blx__service_groups groups = blx__steward_groups(overseer->steward);

		blx__hosts_follow_groups(overseer->hosts, &groups);
	}
	reconcile(overseer);
	/* A longer election timeout applies at once, so the longer lease must not wait. */
	if (now - overseer->looked_ns >= interval_ns ||
		overseer->lease_ns < overseer->steward->length.set_ns) {
		(void)try_own(overseer);
	} else if ((overseer->steward->units != NULL &&
			   overseer->steward->length.recorded_ns == 0) ||
		   blx__steward_may_claim_boot(overseer->steward) ||
		   blx__steward_v5_lag(overseer->steward) != overseer->steward->v5.recorded_lag) {
		/* No renewal counts while the record lacks the lease's length or this boot. A
		 * client may have erased it, or this node may not have claimed the record yet. And
		 * while the record lacks a lag, this host's services may wrongly count as ready. */
		blx__overseer_register(overseer);
	}
}
