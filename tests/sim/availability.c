/* SPDX-License-Identifier: Apache-2.0 */
#include "availability.h"

#include "availability_vm.h"
#include "cluster/group/contact.h"
#include "cluster/member/impl.h"
#include "cluster/shard/route.h"
#include "datasets.h"
#include "groups.h"
#include "listeners.h"
#include "meddler.h"
#include "mutate.h"
#include "sim/world/memory.h"
#include "placement/order.h"
#include "store/kv/path.h"
#include "store/record/cluster/failover_times.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/health_check.h"
#include "store/record/cluster/health_limits.h"
#include "store/record/service/definition.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/verdict.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLL_NS (200 * SIM_MS)

static const char services_dir[] = ":services"; /* the NUL separates the components */

const char *sim_availability_counter_name(unsigned i)
{
	static const char *const names[SIM_COUNT_TALLY] = {"claims of readiness judged",
		"taken back in time", "causes of lasting faults", "broken lists found reported",
		"recoveries", "from a silent host", "from a disk", "from a carrier",
		"from a program or user", "from a port", "stops with a reason",
		"takings with a reason", "undisturbed instances found ready",
		"of these with a broken list"};

	return names[i];
}

/* ---- hosts ---------------------------------------------------------------------- */

struct sim_member *sim_host_named(struct sim_cluster *cluster, const char *name)
{
	for (unsigned i = cluster->count; i-- > 0;) {
		if (strcmp(cluster->members[i].name, name) == 0) {
			return &cluster->members[i];
		}
	}
	return NULL;
}

static bool lacks_carrier(
	const struct sim_availability *judge, const struct sim_member *host, unsigned unit)
{
	return host->manager.lacks_carrier && judge->addresses[unit][0] != '\0';
}

static bool lacks_program(const struct sim_unit *unit)
{
	return unit->lacks != 0 || unit->is_missing || unit->is_forbidden ||
	       (!unit->has_process && sim_programs_lack(unit));
}

bool sim_host_suits(
	const struct sim_availability *judge, const struct sim_member *host, unsigned unit)
{
	return !lacks_carrier(judge, host, unit) && !lacks_program(&host->manager.list[unit]) &&
	       sim_data_suits(&host->manager.list[unit]);
}

enum sim_cause sim_cause_of(
	const struct sim_availability *judge, struct sim_member *host, unsigned unit)
{
	enum sim_condition condition = judge->conditions.hosts[host->number].is;
	const struct sim_unit *own = &host->manager.list[unit];
	/* No probe runs before the start has finished. */
	bool fails_probes = (judge->cluster->copies.failing_on[unit] >> host->number & 1) != 0 &&
			    own->active != BLX_UNIT_ACTIVATING;

	if (condition == SIM_HOST_SILENT || condition == SIM_HOST_DISKLESS) {
		return condition == SIM_HOST_SILENT ? SIM_CAUSE_SILENT : SIM_CAUSE_DISK;
	}
	if (lacks_carrier(judge, host, unit)) {
		return SIM_CAUSE_CARRIER;
	}
	if (!own->has_process && (lacks_program(own) || sim_vm_lacks_files(host, unit))) {
		return SIM_CAUSE_PROGRAM;
	}
	if (sim_unit_lacks_port(own)) {
		return SIM_CAUSE_PORT;
	}
	return (own->has_process && own->is_hung) || fails_probes ? SIM_CAUSE_HANG : SIM_CAUSE_EXIT;
}

const char *sim_cause_name(enum sim_cause cause)
{
	static const char *const names[SIM_CAUSES] = {"no process", "a process that hangs",
		"a silent host", "a disk that takes no writes", "a link without a carrier",
		"a missing program", "a port that another server has"};

	return names[cause];
}

static void instance_note(struct sim_availability *judge, struct sim_unit *unit)
{
	unsigned host = unit->manager->env->host.number;
	struct sim_instance *instance = &judge->instances[host][unit->number];
	uint64_t now_ns = judge->cluster->world->now_ns;
	bool answers = sim_unit_answers(unit, judge->addresses[unit->number]);

	sim_recovery_see_unit(judge, unit, answers);
	if (answers) {
		instance->answered_ns = now_ns;
		instance->answering_ns =
			instance->answering_ns != 0 ? instance->answering_ns : now_ns;
	} else {
		instance->answering_ns = 0;
	}
	if (answers && judge->cluster->members[host].state == SIM_MEMBER_GONE) {
		judge->conditions.injected_ns = now_ns; /* nothing can stop it */
	}
	if (!sim_host_suits(judge, &judge->cluster->members[host], unit->number)) {
		instance->unfit_ns = now_ns;
	}
}

static void on_unit_change(struct sim_unit *unit, void *data)
{
	instance_note(data, unit);
}

static void on_unit_stop(struct sim_unit *unit, int verb, void *data)
{
	sim_harm_judge_stop(data, unit, verb);
}

/* ---- times ---------------------------------------------------------------------- */

uint64_t sim_check_ns(const struct blx__service *service)
{
	struct blx__check check = service->check;

	blx__check_fill_defaults(&check);
	return blx__check_has_probe(&check)
		       ? (uint64_t)(check.fall * check.every + check.timeout) * SIM_MS
		       : 0;
}

/* A record that a client has put on a node has no agreed timeout, so its fence has the default. */
static uint64_t stop_ns_of(const struct blx__service *service)
{
	int64_t ms = service->stop_timeout > 0 ? service->stop_timeout : BLX__STOP_TIMEOUT_MS;
	bool is_unreported = service->seen_node[0] != '\0' && service->seen == BLX_SERVICE_UNKNOWN;
	int64_t agreed_ms = is_unreported ? blx__stop_agreed_ms(service) : service->stop_agreed;

	return sim_later_ns((uint64_t)ms, (uint64_t)agreed_ms) * SIM_MS;
}

uint64_t sim_failover_ns(const struct sim_times *times, const struct blx__service *service)
{
	uint64_t fence_ns = (times->lease_ns + 2 * stop_ns_of(service)) * 5 / 4 + times->margin_ns;

	return sim_later_ns(times->failed_ns, fence_ns) + SIM_S;
}

/* The simulated manager needs none of the 5 s that a stop may take beyond its timeouts. */
uint64_t sim_move_ns(const struct blx__service *service)
{
	return SIM_S + 2 * stop_ns_of(service);
}

bool sim_is_late(const struct sim_availability *judge, uint64_t since_ns, uint64_t bound_ns)
{
	return judge->cluster->world->now_ns > since_ns + bound_ns / 9 * 10 + POLL_NS;
}

/* A host may keep a longer lease than the setting asks for, until it has recorded the new one. */
static void times_read(struct sim_times *times, const struct sim_member *leader)
{
	struct blx__image *image = sim_catalog_pin(leader);
	const struct blx__tree *tree = blx__image_tree(image);
	struct blx__health_limits limits = blx__health_limits_of(tree);

	*times = (struct sim_times){.lease_ns = blx__failover_times_of(tree).lease_ns,
		.degraded_ns = (uint64_t)limits.degraded_ns,
		.failed_ns = (uint64_t)limits.failed_ns,
		.margin_ns = blx__failover_times_of(tree).margin_ns};
	blx__image_unref(image);
}

/* ---- polls ---------------------------------------------------------------------- */

static bool record_read(const struct blx__tree *tree, int kind, const char *name, void *ret_record)
{
	const struct blx__record *of = blx__record_of(kind);
	const struct blx__item *item = NULL;
	struct blx__key key;

	if (name[0] != '\0' && blx__key_child(of->what, of->dir, name, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	return item != NULL && blx__record_decode(of, blx__item_value(item), item->value_len,
				       ret_record, NULL) == 0;
}

bool sim_availability_read(
	const struct sim_availability *judge, int kind, const char *name, void *ret_record)
{
	return record_read(judge->records, kind, name, ret_record);
}

void sim_claim_complete(const struct sim_availability *judge, const struct blx__tree *tree,
	struct sim_claim *claim, struct sim_records *records)
{
	const char *node = blx__service_host(&records->service);

	claim->service = &records->service;
	claim->host = sim_host_named(judge->cluster, records->service.owner);
	claim->node =
		record_read(tree, BLX_RECORD_HOST, node, &records->node) ? &records->node : NULL;
}

/* What a tree of records is judged as. Without shards, the leader's tree is both. */
enum { AS_NEWEST = 1, AS_REPLICA = 2 };

static void claim_judge_as_newest(struct sim_availability *judge, const struct sim_claim *claim)
{
	struct sim_tally *tally = &judge->tally;

	if (claim->host != NULL) {
		sim_restart_merge(&judge->instances[claim->host->number][claim->unit].unheard,
			sim_shard_examine(&judge->conditions, claim->name, claim->host).reports);
	}
	if (blx__service_is_vip(claim->service)) {
		sim_tally_book(tally, claim->name, SIM_RULE_RECOVERY, sim_vip_judge(judge, claim));
	} else if (blx__service_is_copy(claim->service)) {
		sim_recovery_note_copy(judge, claim);
		sim_vip_note_copy(judge, claim);
	} else {
		sim_tally_book(
			tally, claim->name, SIM_RULE_RECOVERY, sim_recovery_judge(judge, claim));
	}
}

static void claim_judge_as_replica(struct sim_availability *judge, const struct sim_claim *claim)
{
	struct sim_tally *tally = &judge->tally;

	sim_tally_book(tally, claim->name, SIM_RULE_TRUTH, sim_truth_judge(judge, claim));
	if (claim->member == judge->conditions.leader) {
		sim_vm_judge(judge, claim);
		sim_tally_book(
			tally, claim->name, SIM_RULE_HARM, sim_harm_judge_report(judge, claim));
	}
}

/* Returns the group that answers a client's local read. The source of a move does until it has
 * released the slot, although the catalog may follow the target already. */
static unsigned group_of_read(
	struct blx__shards *shards, const char *name, const struct blx__item *item)
{
	const uint8_t *key = blx__item_key(item);
	unsigned followed = blx__catalog_slot(&shards->catalog, name).group;
	unsigned mapped = shards->map != NULL
				  ? blx__shard_map_group(shards->map, key, item->key_len, false)
				  : BLX__SYSTEM_GROUP;
	const struct blx__replica *source = blx__shards_replica(shards, mapped);

	return followed != BLX__CATALOG_NOWHERE && source != NULL &&
			       blx__holdings_custody(blx__group_inside(source->group).holdings,
				       mapped, key, item->key_len) == BLX__CUSTODY_FROZEN
		       ? mapped
		       : followed;
}

/* As ops/base/verdicts.h finds it out. A client would not get what the catalog has kept of a slot
 * without a replica here, because its read goes to another member. */
bool sim_has_outdated_group(
	const struct sim_member *member, const char *name, const struct blx__item *item)
{
	struct blx__shards *shards = &member->node->shards;
	unsigned group = group_of_read(shards, name, item);
	const struct blx__replica *replica =
		group != BLX__CATALOG_NOWHERE ? blx__shards_replica(shards, group) : NULL;
	uint64_t age_ms;

	if (replica == NULL) {
		return group != BLX__SYSTEM_GROUP;
	}
	age_ms = blx__route_age_ms(shards, replica->group, blx__item_key(item), item->key_len);
	/* The age of group 0 itself is in the member's status. */
	return (group != BLX__SYSTEM_GROUP || age_ms > blx__group_age_ms(shards->system)) &&
	       age_ms > blx__currency_limit_ms(blx__group_currency(shards->system));
}

/* A member that lags in a group shows its last known records, until that replica is outdated. */
static void note_staleness(struct sim_availability *judge, const struct sim_member *member,
	const struct blx__item *item)
{
	const struct blx__item *newest =
		blx__tree_get(judge->records, blx__item_key(item), item->key_len);

	if ((newest == NULL || newest->mod_revision != item->mod_revision) &&
		sim_shards_lag(&judge->conditions, member)) {
		judge->stale_ns[member->number] = judge->cluster->world->now_ns;
	}
}

/* As a client reads it, which does not ignore a node without a record. */
static int verdict_of(const struct sim_claim *claim, char ret_cause[BLX_CAUSE_SIZE])
{
	uint32_t flags = (claim->has_outdated_group ? BLX_VERDICT_OUTDATED : 0) |
			 (claim->node == NULL ? BLX_VERDICT_NO_NODE : 0);

	return blx__service_verdict(claim->service, claim->node, flags, ret_cause);
}

static void claim_judge(struct sim_availability *judge, const struct sim_member *member,
	const struct blx__tree *tree, const struct blx__item *item, unsigned as)
{
	static struct sim_records records;
	struct blx__service *service = &records.service;
	char name[BLX_NAME_SIZE];
	char cause[BLX_CAUSE_SIZE];
	struct sim_claim claim = {.member = member, .name = name, .cause = cause};
	struct sim_times times = judge->times;

	if (blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		    item->value_len, service, NULL) != 0 ||
		blx__service_is_job(service)) {
		return;
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)(item->key_len - sizeof services_dir),
		(const char *)blx__item_key(item) + sizeof services_dir);
	if (judge->cluster->copies.kind->number(service->unit) < 0) {
		sim_tally_book_all(&judge->tally, name, SIM_EXCUSE_OTHER_UNIT);
		return;
	}
	claim.unit = (unsigned)judge->cluster->copies.kind->number(service->unit);
	sim_claim_complete(judge, tree, &claim, &records);
	if (claim.node != NULL) {
		judge->times.lease_ns =
			sim_later_ns(times.lease_ns, (uint64_t)claim.node->lease * SIM_MS);
	}
	claim.has_outdated_group =
		(as & AS_REPLICA) != 0 && sim_has_outdated_group(member, name, item);
	claim.verdict = verdict_of(&claim, cause);
	if ((as & AS_NEWEST) != 0) {
		claim_judge_as_newest(judge, &claim);
	} else if (judge->records != NULL) {
		note_staleness(judge, member, item);
	}
	if ((as & AS_REPLICA) != 0) {
		claim_judge_as_replica(judge, &claim);
	}
	judge->times = times;
}

static void tree_judge(struct sim_availability *judge, const struct sim_member *member,
	const struct blx__tree *tree, unsigned as)
{
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)services_dir, sizeof services_dir);

	for (; blx__item_begins(item, services_dir, sizeof services_dir);
		item = blx__cursor_next(&cursor)) {
		claim_judge(judge, member, tree, item, as);
	}
}

/* Asks the next member in turn but the leader. No client can ask a paused or suspended host, and
 * its return restarts its times only at the next poll. */
static void other_judge(struct sim_availability *judge)
{
	struct sim_cluster *cluster = judge->cluster;

	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *other = &cluster->members[judge->polls++ % cluster->count];

		if (other != judge->conditions.leader && sim_member_is_up(other) &&
			judge->conditions.hosts[other->number].process.is != SIM_HOST_SILENT &&
			!other->ghost && !sim_env_paused(&other->env) &&
			other->manager.suspension.rate_ppm == 0) {
			struct blx__image *image = sim_catalog_pin(other);

			tree_judge(judge, other, blx__image_tree(image), AS_REPLICA);
			blx__image_unref(image);
			return;
		}
	}
}

static void members_judge(struct sim_availability *judge, const struct sim_member *leader)
{
	bool is_sharded = judge->cluster->plan->has_sharded_services;
	struct blx__image *image = sim_catalog_pin(leader);

	times_read(&judge->times, leader);
	judge->records = is_sharded ? judge->cluster->groups->records : blx__image_tree(image);
	judge->vip.ready = 0;
	judge->vip.answering = 0;
	judge->copies_count = 0;
	sim_waits_poll(judge);
	tree_judge(judge, leader, judge->records, is_sharded ? AS_NEWEST : AS_NEWEST | AS_REPLICA);
	if (is_sharded) {
		tree_judge(judge, leader, blx__image_tree(image), AS_REPLICA);
	}
	sim_truth_judge_lists(judge);
	sim_recovery_judge_copies(judge);
	/* The leader's replicas lack these services. */
	sim_tally_book_rest(&judge->tally, SIM_EXCUSE_REPLICA_LAGS);
	other_judge(judge);
	judge->records = NULL;
	blx__image_unref(image);
}

/* A node of a restored cluster records the longest lease, until its old one must have ended. */
static uint64_t inherited_lease_ns(const struct sim_cluster *cluster)
{
	return cluster->restored_ns != 0 ? BLX__SETTING_LEASE_MAX_MS * SIM_MS : 0;
}

static void on_poll(struct sim_event *event)
{
	struct sim_availability *judge = event->data;
	struct sim_cluster *cluster = judge->cluster;

	sim_event_after(cluster->world, event, POLL_NS);
	sim_conditions_update(&judge->conditions);
	judge->by_hand = cluster->copies.behind;
	for (unsigned host = 0; host < cluster->count; host++) {
		for (unsigned i = 0; i < cluster->copies.count; i++) {
			instance_note(judge, &cluster->members[host].manager.list[i]);
		}
	}
	sim_harm_poll(judge);
	judge->is_truthful = judge->conditions.leader != NULL;
	if (judge->conditions.leader != NULL) {
		members_judge(judge, judge->conditions.leader);
	} else {
		other_judge(judge);
		sim_tally_book_rest(&judge->tally, SIM_EXCUSE_NO_QUORUM);
	}
	sim_tally_judge_bounds(&judge->tally, cluster->world, judge->conditions.injected_ns,
		sim_harm_aftermath_ns(judge) + inherited_lease_ns(cluster));
	sim_tally_close(&judge->tally, cluster->world->now_ns);
}

struct sim_availability *sim_availability_of(const struct sim_cluster *cluster)
{
	return cluster->copies.observer.data;
}

void sim_availability_excuse(
	struct sim_cluster *cluster, const char *name, enum sim_rule rule, enum sim_excuse excuse)
{
	struct sim_availability *judge = sim_availability_of(cluster);

	if (judge != NULL) {
		sim_tally_book(&judge->tally, name, rule, excuse);
	}
}

bool sim_availability_is_settled(const struct sim_availability *judge)
{
	bool is = judge->is_truthful && judge->copies_gap.since_ns == 0;

	for (unsigned i = 0; i < SIM_UNITS; i++) {
		is = is && judge->gaps[i].since_ns == 0;
	}
	return is;
}

/* ---- changes -------------------------------------------------------------------- */

/* A run that is not judged has no polls, so its intervals end at the changes. */
static void tally_unjudged(struct sim_availability *judge)
{
	sim_tally_book_rest(&judge->tally, judge->unjudged);
	sim_tally_close(&judge->tally, judge->conditions.cluster->world->now_ns);
}

static void see_service(
	struct sim_availability *judge, const char *name, const struct blx__change *change)
{
	static struct blx__service both[2];
	const struct blx__item *items[] = {change->old_item, change->new_item};
	int unit;

	for (size_t i = 0; i < 2; i++) {
		if (items[i] == NULL || blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
						blx__item_value(items[i]), items[i]->value_len,
						&both[i], NULL) != 0) {
			memset(&both[i], 0, sizeof both[i]);
		}
	}
	if (judge->cluster == NULL) {
		tally_unjudged(judge);
	}
	sim_tally_set_exists(
		&judge->tally, name, change->new_item != NULL && !blx__service_is_job(&both[1]));
	if (judge->cluster == NULL) {
		return;
	}
	unit = judge->cluster->copies.kind->number(both[1].unit);
	if (unit >= 0) {
		memcpy(judge->addresses[unit], both[1].address, sizeof judge->addresses[unit]);
	} else {
		unit = judge->cluster->copies.kind->number(both[0].unit);
	}
	if (unit >= 0 && !blx__service_is_job(&both[1])) {
		judge->has_record[unit] = change->new_item != NULL;
		sim_recovery_see_service(judge, (unsigned)unit, &both[0], &both[1]);
		sim_colocation_see(judge, (unsigned)unit, name, &both[1]);
	}
	if (blx__service_is_copy(&both[0]) && !blx__service_is_vip(&both[0])) {
		sim_vip_see_copy(judge, &both[0], &both[1]);
	}
	sim_outcomes_see(&judge->outcomes, judge->cluster, name, &both[0], &both[1]);
	sim_harm_see_service(judge, name, &both[0], &both[1]);
}

void sim_availability_see(struct sim_availability *judge, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	char name[BLX_NAME_SIZE];
	const uint8_t *key;
	size_t len;
	int kind;

	if (judge->conditions.cluster == NULL) {
		return;
	}
	if (judge->cluster != NULL && blx__deployment_key_is(blx__item_key(item), item->key_len)) {
		sim_harm_see_deployment(judge, item);
		return;
	}
	kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &key, &len);
	if (kind == BLX_RECORD_MIGRATION &&
		(change->old_item == NULL || change->new_item == NULL)) {
		sim_colocation_see_migration(judge, item, change->new_item != NULL);
	}
	if (kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_HOST) {
		return;
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)len, (const char *)key);
	if (kind == BLX_RECORD_SERVICE) {
		see_service(judge, name, change);
	} else if (judge->cluster != NULL) {
		sim_harm_see_node(judge, name, change->new_item);
	}
}

/* ---- the whole ------------------------------------------------------------------ */

/* A run ends at its first failure. Another planted fault has a judge of its own to prove.
 * That of the reset needs a drill, which needs this judge. */
static bool awaits_another_judge(void)
{
	return sim_mutations.which != SIM_MUTATE_NONE &&
	       sim_mutations.which != SIM_MUTATE_NO_RESET &&
	       (sim_mutations.which < SIM_MUTATE_IDLE_LEASE ||
		       sim_mutations.which > SIM_MUTATE_NO_KEPT_LIST);
}

void sim_availability_begin(struct sim_availability *judge, const struct sim_nemesis *nemesis)
{
	struct sim_cluster *cluster = nemesis->cluster;

	if (cluster->plan->operators == 0 && cluster->vms == NULL) {
		return; /* it has no services */
	}
	judge->conditions = (struct sim_conditions){.cluster = cluster};
	judge->tally = (struct sim_tally){
		.sums = &judge->counters[SIM_COUNT_TALLY], .closed_ns = cluster->world->now_ns};
	judge->unjudged = awaits_another_judge() ? SIM_EXCUSE_OTHER_MUTANT
			  : cluster->plan->crowd ? SIM_EXCUSE_CROWD
						 : SIM_JUDGED;
	if (judge->unjudged != SIM_JUDGED) {
		return;
	}
	judge->cluster = cluster;
	cluster->copies.observer = (struct sim_unit_observer){
		.on_change = on_unit_change, .on_stop = on_unit_stop, .data = judge};
	sim_event_init(&judge->poll, on_poll, judge);
	sim_event_after(cluster->world, &judge->poll, POLL_NS);
}

void sim_availability_end(struct sim_availability *judge)
{
	if (judge->cluster != NULL) {
		sim_event_cancel(judge->cluster->world, &judge->poll);
		judge->cluster->copies.observer = (struct sim_unit_observer){.data = NULL};
		judge->cluster = NULL;
	} else if (judge->conditions.cluster != NULL) {
		tally_unjudged(judge);
	}
	judge->conditions.cluster = NULL;
	sim_tally_finish(&judge->tally);
}
