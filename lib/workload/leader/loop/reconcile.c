/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/reconcile.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/cluster/failover_times.h"
#include "workload/leader/decide/boot.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/attested.h"
#include "workload/leader/decide/health.h"
#include "workload/leader/decide/probation.h"
#include "store/kv/path.h"
#include "store/kv/txn_child.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"
#include "store/record/table/structs.h"
#include "store/record/service/unit_report.h"

#include <string.h>

/* Interval between runs. */
#define LOOK_NS BLX__NS_PER_S
/* Runs in a failover.time at least, and the same while a host is about to fail over. */
#define FAILOVER_LOOKS         6
#define FAILOVER_LOOKS_OVERDUE 150
/* Interval after a change; more changes may follow. */
#define SOON_NS UINT64_C(20000000)
/* The same while at least BACKLOG_MIN services wait for their turn: BACKLOG_NS, and VISIT_NS for
 * each node and each due service. */
#define BACKLOG_MIN 16
#define BACKLOG_NS  UINT64_C(2000000)
#define VISIT_NS    UINT64_C(2000)
/* A run that comes soon checks the health of at least this many nodes. */
#define NODES_MIN 1024
/* An outage of the cluster excuses lapses for this many leases. */
#define GRACE_LEASES 2
/* The two clocks are read one after the other, so a shorter gap in leader time may be none. */
#define GAP_MIN_NS BLX__NS_PER_MS

static bool has_member(const char *name, void *data)
{
	struct blx__reconcile *reconcile = data;
	uint64_t heard_ns;

	return reconcile->ops->member(name, &heard_ns, reconcile->data) != 0;
}

static bool has_slow_disk(uint64_t member, void *data)
{
	struct blx__reconcile *reconcile = data;

	return reconcile->ops->has_slow_disk(member, reconcile->data);
}

void blx__reconcile_init(
	struct blx__reconcile *reconcile, const struct blx__reconcile_ops *ops, void *data)
{
	*reconcile = (struct blx__reconcile){.ops = ops, .data = data};
	blx__scene_init(&reconcile->scene, &reconcile->waits);
	reconcile->scene.has_member = has_member;
}

void blx__reconcile_finish(struct blx__reconcile *reconcile)
{
	blx__scene_finish(&reconcile->scene);
	blx__waits_finish(&reconcile->waits);
}

void blx__reconcile_stir(struct blx__reconcile *reconcile)
{
	reconcile->stirred = true;
}

/* Returns the interval after a change. A run places at most BLX__MOVES_MAX services, and fewer
 * after a conflict, so SOON_NS would limit their rate. The interval grows with a run's cost. */
static uint64_t soon_ns(const struct blx__reconcile *reconcile)
{
	const struct blx__scene *scene = &reconcile->scene;
	uint64_t ns = BACKLOG_NS +
		      VISIT_NS * (scene->rolls[BLX__SCENE_SERVICES].due_count + scene->nodes_count);

	return scene->notes->backlog >= BACKLOG_MIN && ns < SOON_NS ? ns : SOON_NS;
}

static uint64_t pause_ns_of(const struct blx__reconcile *reconcile)
{
	return reconcile->pause_ns != 0 ? reconcile->pause_ns : LOOK_NS;
}

uint64_t blx__reconcile_delay_ns(const struct blx__reconcile *reconcile)
{
	uint64_t passed_ns;

	if (reconcile->term == 0 || !reconcile->stirred) {
		return 0;
	}
	passed_ns = reconcile->ops->mono_ns(reconcile->data) - reconcile->looked_ns;
	return passed_ns < soon_ns(reconcile) ? soon_ns(reconcile) - passed_ns : soon_ns(reconcile);
}

void blx__reconcile_ended(struct blx__reconcile *reconcile, int code)
{
	INVARIANT(reconcile->under_way > 0);
	reconcile->under_way--;
	reconcile->changed += code == 0;
}

/* ---- silences -------------------------------------------------------------------- */

/* Returns when this member began to lead. A gap in its majority does not matter: leader time pauses
 * meanwhile, and in one term only this leader grants renewals. */
static uint64_t began_ns_of(const struct blx__reconcile *reconcile)
{
	return reconcile->term == BLX__RECONCILE_REMOTE ? reconcile->remote_ns
							: reconcile->elected_ns;
}

static struct blx__recorded_silence recorded_of(struct blx__reconcile *reconcile, const char *name)
{
	return reconcile->ops->recorded != NULL ? reconcile->ops->recorded(name, reconcile->data)
						: (struct blx__recorded_silence){.unheard_ns = 0};
}

/* Returns when a silence began. last_ns is the last sign that this member knows of. */
static uint64_t silent_since(const struct blx__reconcile *reconcile, uint64_t last_ns,
	uint64_t recorded_ns, uint64_t handed_ns)
{
	uint64_t since_ns = recorded_ns != 0 ? recorded_ns : began_ns_of(reconcile);

	since_ns = handed_ns != 0 && handed_ns < since_ns ? handed_ns : since_ns;
	return last_ns > since_ns ? last_ns : since_ns;
}

static int64_t age_of(const struct blx__reconcile *reconcile, uint64_t since_ns)
{
	int64_t age_ns = reconcile->waits.now_ns - (int64_t)since_ns;

	return age_ns > 0 ? age_ns : 0;
}

uint64_t blx__reconcile_unrenewed_since(struct blx__reconcile *reconcile, const char *name)
{
	struct blx__recorded_silence recorded = recorded_of(reconcile, name);

	return silent_since(reconcile, reconcile->ops->kept_ns(name, reconcile->data),
		recorded.unrenewed_ns, recorded.handed_unrenewed_ns);
}

static uint64_t unheard_since(struct blx__reconcile *reconcile, const char *name, uint64_t heard_ns)
{
	struct blx__recorded_silence recorded = recorded_of(reconcile, name);

	return silent_since(reconcile, heard_ns, recorded.unheard_ns, recorded.handed_unheard_ns);
}

uint64_t blx__reconcile_unheard_since(struct blx__reconcile *reconcile, const char *name)
{
	uint64_t heard_ns = 0;

	(void)reconcile->ops->member(name, &heard_ns, reconcile->data);
	return unheard_since(reconcile, name, heard_ns);
}

static bool has_renewed(struct blx__reconcile *reconcile, const char *name)
{
	return reconcile->ops->kept_ns(name, reconcile->data) >= began_ns_of(reconcile);
}

/* Returns for how long this leader has waited for the first sign of the host with this record. */
static int64_t first_wait_ns(struct blx__reconcile *reconcile, const struct blx__scene_node *node)
{
	return blx__waits_elapsed(
		&reconcile->waits, BLX__WAIT_FIRST_RENEWAL, node->name, node->revision);
}

int64_t blx__reconcile_awaited_ns(
	struct blx__reconcile *reconcile, const struct blx__scene_node *node)
{
	int64_t unrenewed_ns =
		age_of(reconcile, blx__reconcile_unrenewed_since(reconcile, node->name));
	int64_t first_ns;

	if (has_renewed(reconcile, node->name) ||
		recorded_of(reconcile, node->name).unrenewed_ns != 0) {
		return unrenewed_ns;
	}
	first_ns = first_wait_ns(reconcile, node);
	return first_ns < unrenewed_ns ? first_ns : unrenewed_ns;
}

/* Counts up to the start of the run, which saves reading the clock for each node and service. An
 * age that is too low only makes the leader wait longer.
 *
 * No lease of a host that is off counts any more. But an earlier leader may have let it return. */
static int64_t kept_ago_ns(const char *name, void *data)
{
	struct blx__reconcile *reconcile = data;
	const struct blx__scene_node *node = reconcile->is_current && reconcile->scene.has_agents
						     ? blx__scene_node_of(&reconcile->scene, name)
						     : NULL;

	if (node != NULL && node->power.is_off) {
		return INT64_MAX;
	}
	return age_of(reconcile, blx__reconcile_unrenewed_since(reconcile, name));
}

/* ---- probation ------------------------------------------------------------------- */

/* Returns the shortest outage from which the lease of a sound host may expire. Three quarters of it
 * are left at any time. An outage is noticed within an election timeout, and half of one is for the
 * next renewal. */
static int64_t harmful_outage_ns(const struct blx__reconcile *reconcile, int64_t lease_ns)
{
	const struct blx__reconcile_ops *ops = reconcile->ops;
	int64_t election_ns =
		ops->election_ns != NULL ? (int64_t)ops->election_ns(reconcile->data) : 0;
	int64_t ns = lease_ns * 3 / 4 - election_ns * 3 / 2;

	ns = ns < lease_ns / 2 ? ns : lease_ns / 2;
	return ns > lease_ns / 4 ? ns : lease_ns / 4;
}

static void judge_outage(struct blx__reconcile *reconcile)
{
	struct blx__image *image = reconcile->ops->pin(reconcile->data);
	int64_t lease_ns;

	if (image == NULL) {
		return;
	}
	lease_ns = (int64_t)blx__failover_times_of(blx__image_tree(image)).lease_ns;
	blx__image_unref(image);
	if (reconcile->outage_ns >= harmful_outage_ns(reconcile, lease_ns)) {
		reconcile->grace_ns =
			reconcile->ticked_leader_ns + GRACE_LEASES * (uint64_t)lease_ns;
	}
	reconcile->outage_ns = reconcile->outage_ns < lease_ns ? reconcile->outage_ns : lease_ns;
}

/* All hosts lose their leases while the cluster has no leader, and tell the next one. They renew
 * between two gaps, so gaps add up only as far as they exceed the leader time between them. */
static void follow_gaps(struct blx__reconcile *reconcile, uint64_t now)
{
	uint64_t leader_ns = reconcile->ops->leader_ns(reconcile->data);
	int64_t led_ns = (int64_t)(leader_ns - reconcile->ticked_leader_ns);
	int64_t gap_ns = (int64_t)(now - reconcile->ticked_ns) - led_ns;

	reconcile->ticked_ns = now;
	reconcile->ticked_leader_ns = leader_ns;
	reconcile->outage_ns = reconcile->outage_ns > led_ns ? reconcile->outage_ns - led_ns : 0;
	if (reconcile->started_ns == 0) {
		reconcile->started_ns = leader_ns;
	} else if (gap_ns >= GAP_MIN_NS) {
		reconcile->outage_ns += gap_ns;
		judge_outage(reconcile);
	}
}

/* A member that has just started cannot know whether an outage came before. A node that is not
 * Healthy has a lease_fault until a new leader renews its lease, which is no sign of a lapse. */
static struct blx__probation_step judge_probation(struct blx__reconcile *reconcile,
	const struct blx__scene_node *node, const struct blx__node_heard *heard)
{
	const struct blx__reconcile_ops *ops = reconcile->ops;
	struct blx__lease_history history = {
		.grace_ns = (int64_t)reconcile->started_ns + node->lease_ms * BLX__NS_PER_MS};

	if ((int64_t)reconcile->grace_ns > history.grace_ns) {
		history.grace_ns = (int64_t)reconcile->grace_ns;
	}
	if (heard->lease_fault != NULL &&
		((ops->lease_fault != NULL &&
			 ops->lease_fault(node->name, reconcile->data) != NULL) ||
			blx__reconcile_awaited_ns(reconcile, node) >=
				node->lease_ms * BLX__NS_PER_MS)) {
		history.fault = heard->lease_fault;
	}
	if (has_renewed(reconcile, node->name)) {
		history.renewed_ns = (int64_t)ops->kept_ns(node->name, reconcile->data);
	}
	if (ops->lapsed_ns != NULL) {
		history.lapsed_ns = (int64_t)ops->lapsed_ns(node->name, reconcile->data);
	}
	return blx__probation_judge(&reconcile->scene, node, &history);
}

/* ---- nodes ---------------------------------------------------------------------- */

/* Replaces the record that was read. The report on units ends with its member, because a new member
 * of that name writes the same key before it has the node. */
static void submit_record(struct blx__reconcile *reconcile, const char *name,
	const struct blx__host *info, uint64_t revision)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_HOST);
	bool ends_report = info->gone && reconcile->scene.has_unit_reports;
	struct blx__key key;
	struct blx__txn txn;

	blx__txn_init(&txn);
	reconcile->under_way +=
		blx__key_child(of->what, of->dir, name, &key, NULL) == 0 &&
		blx__record_replace(&txn, of, info, key.bytes, key.len, revision) == 0 &&
		(!ends_report || blx__txn_delete_child(&txn, BLX__UNITS_DIR, name) == 0) &&
		reconcile->ops->submit(&txn, "", reconcile->data);
	blx__txn_finish(&txn);
}

/* Returns the shortest silence that leads to this health. */
static int64_t silence_ns_of(const struct blx__health_limits *limits, int health)
{
	if (health == BLX_HEALTH_HEALTHY) {
		return 0;
	}
	return health == BLX_HEALTH_DEGRADED ? limits->degraded_ns : limits->failed_ns;
}

/* Returns why the host has no lease that it can use; NULL: it may have one. Before its first
 * renewal with this leader, a healthy node gets the time of a lease, and no other node heals. */
static const char *lease_fault_of(
	struct blx__reconcile *reconcile, const struct blx__scene_node *node)
{
	const struct blx__reconcile_ops *ops = reconcile->ops;
	const char *told =
		ops->lease_fault != NULL ? ops->lease_fault(node->name, reconcile->data) : NULL;
	int64_t awaited_ns = blx__reconcile_awaited_ns(reconcile, node);

	if (told != NULL) {
		return told;
	}
	if (!has_renewed(reconcile, node->name) && node->facts.health != BLX_HEALTH_HEALTHY) {
		return BLX__LEASE_NOT_RENEWED;
	}
	return awaited_ns >= node->facts.lease * BLX__NS_PER_MS ? BLX__LEASE_NOT_RENEWED : NULL;
}

/* A new node gets the time of a lease for its first attestation. */
static void judge_attestation(struct blx__reconcile *reconcile, const struct blx__scene_node *node,
	struct blx__node_heard *heard)
{
	const struct blx__reconcile_ops *ops = reconcile->ops;
	uint64_t now_ns = (uint64_t)reconcile->waits.now_ns;
	struct blx__attester attester;

	if (ops->attester == NULL) {
		return;
	}
	ops->attester(node->name, &attester, reconcile->data);
	if (!attester.has_attested) {
		uint64_t seen_ns = now_ns - (uint64_t)first_wait_ns(reconcile, node);

		attester.heard_ns = attester.heard_ns > seen_ns ? attester.heard_ns : seen_ns;
	}
	blx__attester_judge(&attester, node->facts.lease, now_ns, heard);
}

/* Returns what is known of the node's member. Nothing is heard of a member that was removed
 * or never existed.
 *
 * Until this leader hears the member, or renews its lease, the silence that the record shows goes
 * on. Otherwise each election would make a dead node Active. Only the record's health and status
 * follow from these ages: fences use kept_ago_ns(), which no record makes too long. */
static struct blx__node_heard heard_of(
	struct blx__reconcile *reconcile, const struct blx__scene_node *node)
{
	uint64_t heard_ns = 0;
	uint64_t member = reconcile->ops->member(node->name, &heard_ns, reconcile->data);
	int64_t recorded_ns = silence_ns_of(&reconcile->scene.limits, node->facts.health);
	struct blx__node_heard heard = {
		.gone = node->claimed && member != (uint64_t)node->facts.member,
		.never = member == 0 || heard_ns == 0,
		.age_ns = age_of(reconcile, unheard_since(reconcile, node->name, heard_ns)),
		.kept_ago_ns = kept_ago_ns(node->name, reconcile),
		.lease_fault = lease_fault_of(reconcile, node)};

	if (heard_ns < began_ns_of(reconcile) && heard.age_ns < recorded_ns) {
		heard.age_ns = recorded_ns;
	}
	if (reconcile->scene.has_agents && node->power.is_off &&
		heard.age_ns >= node->lease_ms * (int64_t)BLX__NS_PER_MS / 2 &&
		heard.age_ns < reconcile->scene.limits.failed_ns) {
		heard.age_ns = reconcile->scene.limits.failed_ns;
	}
	if (heard.lease_fault != NULL && heard.age_ns >= reconcile->scene.limits.degraded_ns) {
		heard.lease_fault = BLX__LEASE_NOT_HEARD;
	}
	if (node->facts.status == BLX_HOST_FAILED && !has_renewed(reconcile, node->name)) {
		heard.kept_ago_ns = INT64_MAX;
	}
	return heard;
}

static void change_node(
	struct blx__reconcile *reconcile, const char *name, const struct blx__node_heard *heard)
{
	const struct blx__scene *scene = &reconcile->scene;
	BLX__CLEANUP_FREE struct blx__host *info = blx__malloc(sizeof *info);
	uint64_t revision;

	if (info == NULL || blx__scene_read(scene, BLX_RECORD_HOST, name, info, &revision) != 0) {
		return;
	}
	if (blx__health_change(&scene->limits, heard, scene->time_ns, info)) {
		submit_record(reconcile, name, info, revision);
	}
	blx__free(info->extra);
}

/* With failover.time, a second is too long between the end of a fence and the next run. A host that
 * has missed a renewal therefore keeps the runs short until well after its fence. */
static uint64_t pause_ns_for(
	uint64_t failover_ns, const struct blx__scene_node *node, int64_t kept_ago)
{
	bool is_overdue = node->lease_ms > 0 && kept_ago > node->lease_ms * BLX__NS_PER_MS / 2 &&
			  (uint64_t)kept_ago < 2 * failover_ns;

	return failover_ns / (is_overdue ? FAILOVER_LOOKS_OVERDUE : FAILOVER_LOOKS);
}

/* Runs that follow each other closely share the nodes, because 10,000 take most of a millisecond.
 * Two checks of a node can then be up to twice LOOK_NS apart. No fence depends on them. */
static void look_at_nodes(struct blx__reconcile *reconcile, uint64_t passed_ns)
{
	const struct blx__scene *scene = &reconcile->scene;
	uint64_t version = blx__setting_of(scene->tree, BLX__SETTING_VERSION);
	uint64_t failover_ns = blx__failover_times_of(scene->tree).failover_ns;
	size_t count = scene->nodes_count;

	PRE(reconcile->term != 0);

	reconcile->pause_ns = 0;
	if (passed_ns < LOOK_NS) {
		count = NODES_MIN + (size_t)(count * passed_ns / LOOK_NS);
	}
	if (count >= scene->nodes_count) {
		count = scene->nodes_count;
		reconcile->next_node = 0;
	}
	for (; count > 0 && reconcile->under_way < BLX__RECONCILE_MAX; count--) {
		size_t i = reconcile->next_node < scene->nodes_count ? reconcile->next_node : 0;
		const struct blx__scene_node *node = scene->nodes[i];
		struct blx__node_heard heard = heard_of(reconcile, node);

		if (failover_ns != 0) {
			uint64_t pause_ns =
				pause_ns_for(failover_ns, node, kept_ago_ns(node->name, reconcile));

			reconcile->pause_ns =
				pause_ns < pause_ns_of(reconcile) ? pause_ns : reconcile->pause_ns;
		}
		heard.may_write_fault = version >= BLX__FORMAT_FITNESS;
		if (version >= BLX__FORMAT_ATTESTATIONS) {
			judge_attestation(reconcile, node, &heard);
		}
		if (version >= BLX__FORMAT_HOST_PROBATION) {
			heard.probation = judge_probation(reconcile, node, &heard);
		}
		reconcile->next_node = i + 1;
		if (blx__health_is_due(&scene->limits, &heard, &node->facts)) {
			change_node(reconcile, node->name, &heard);
		}
	}
}

/* ---- services and migrations ---------------------------------------------------- */

static void submit_moves(struct blx__reconcile *reconcile, const struct blx__moves *moves)
{
	size_t i;

	PRE(moves->count <= BLX__MOVES_MAX);

	for (i = 0; i < moves->count; i++) {
		const struct blx__move *move = &moves->list[i];

		reconcile->under_way +=
			move->is_routed
				? reconcile->ops->route(&move->txn, reconcile->data)
				: reconcile->ops->submit(&move->txn, move->from, reconcile->data);
	}
}

static void look_at_power(struct blx__reconcile *reconcile)
{
	struct blx__power_view view = reconcile->ops->members(reconcile->data);
	struct blx__moves *moves = blx__calloc(1, sizeof *moves);

	if (view.members != NULL && moves != NULL) {
		int64_t next_ns = blx__plan_power(&reconcile->scene, &view, moves);

		reconcile->power_ns =
			next_ns != INT64_MAX ? reconcile->looked_ns + (uint64_t)next_ns : 0;
		submit_moves(reconcile, moves);
		blx__moves_finish(moves);
	}
	blx__free(moves);
	blx__free((void *)view.members);
}

static void replace_boot(
	struct blx__reconcile *reconcile, const struct blx__scene_node *node, int64_t boot)
{
	struct blx__moves *moves = blx__calloc(1, sizeof *moves);

	if (moves != NULL) {
		blx__boot_replace(&reconcile->scene, node, boot, moves);
		submit_moves(reconcile, moves);
		blx__moves_finish(moves);
	}
	blx__free(moves);
}

static void look_at_boots(struct blx__reconcile *reconcile)
{
	struct blx__scene *scene = &reconcile->scene;

	for (size_t i = 0; i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		int64_t boot = reconcile->ops->waiting_boot(node->name, reconcile->data);

		if (boot != 0 && blx__boot_is_fenced(scene, node)) {
			replace_boot(reconcile, node, boot);
		}
	}
}

static void look_at_services(struct blx__reconcile *reconcile)
{
	struct blx__moves *moves = blx__calloc(1, sizeof *moves);

	PRE(reconcile->term != 0);
	PRE(reconcile->under_way == 0); /* the image may lack what those decided */

	if (moves != NULL) {
		blx__plan_all(&reconcile->scene, moves);
		submit_moves(reconcile, moves);
		blx__moves_finish(moves);
	}
	blx__free(moves);
}

/* ---- the regular run ------------------------------------------------------------- */

/* Decoding 10^5 services in one turn would take so long that the followers elect another leader. */
static bool prepare(struct blx__reconcile *reconcile)
{
	struct blx__image *image;

	if (!reconcile->is_prepared) {
		image = reconcile->ops->pin(reconcile->data);
		reconcile->is_prepared = image == NULL || blx__scene_prepare(&reconcile->scene,
								  blx__image_tree(image),
								  blx__image_meta(image)->revision);
		blx__image_unref(image);
	}
	return reconcile->is_prepared;
}

static void look(
	struct blx__reconcile *reconcile, const struct blx__image *image, uint64_t passed_ns)
{
	struct blx__scene *scene = &reconcile->scene;

	if (reconcile->ops->share != NULL) {
		scene->share = reconcile->ops->share(reconcile->data);
	}
	scene->share.is_remote = reconcile->term == BLX__RECONCILE_REMOTE;
	scene->has_slow_disk = reconcile->ops->has_slow_disk != NULL ? has_slow_disk : NULL;
	reconcile->power_ns = 0;
	reconcile->is_current = reconcile->is_current ||
				(!scene->share.is_remote && reconcile->ops->is_current != NULL &&
					reconcile->ops->is_current(reconcile->data));
	if (reconcile->ops->resume_waits != NULL) {
		reconcile->ops->resume_waits(reconcile->data);
	}
	if ((scene->share.is_remote && !scene->share.is_sharded) ||
		blx__scene_look(scene, blx__image_tree(image), blx__image_meta(image)->revision,
			reconcile->ops->wall_ns(reconcile->data), kept_ago_ns, reconcile) != 0) {
		return;
	}
	look_at_services(reconcile);
	if (reconcile->is_current && scene->has_agents) {
		look_at_power(reconcile);
	}
	if (reconcile->is_current && reconcile->ops->waiting_boot != NULL) {
		look_at_boots(reconcile);
	}
	if (!scene->share.is_remote) {
		look_at_nodes(reconcile, passed_ns);
	}
	if (!scene->share.is_remote && reconcile->ops->record_waits != NULL) {
		reconcile->ops->record_waits(reconcile->data);
	}
	blx__waits_prune(&reconcile->waits, scene);
}

/* Under another leader, a host may have renewed its lease, and a rollout may have made progress.
 * Only an unchanged revision proves that a wait has gone on. */
static bool is_of_one_term(const struct blx__leader_wait *wait, const void *data)
{
	(void)data;
	return !blx__wait_kind_has_revision(wait->kind) || wait->kind == BLX__WAIT_FIRST_RENEWAL;
}

static void change_role(struct blx__reconcile *reconcile, uint64_t term)
{
	uint64_t leader_ns = reconcile->ops->leader_ns(reconcile->data);

	if (term == BLX__RECONCILE_REMOTE) {
		reconcile->remote_ns = leader_ns;
	} else if (term != 0 && term != reconcile->elected_term) {
		reconcile->elected_term = term;
		reconcile->elected_ns = leader_ns;
		blx__waits_end_if(&reconcile->waits, is_of_one_term, NULL);
	}
	reconcile->term = term;
	reconcile->is_prepared = false;
	reconcile->is_current = false;
}

void blx__reconcile_tick(struct blx__reconcile *reconcile, uint64_t term)
{
	uint64_t now = reconcile->ops->mono_ns(reconcile->data);
	struct blx__image *image;
	uint64_t passed_ns;

	follow_gaps(reconcile, now);
	if (term != reconcile->term) {
		change_role(reconcile, term);
		reconcile->looked_ns = now;
	}
	if (reconcile->power_ns != 0 && now >= reconcile->power_ns) {
		reconcile->stirred = true;
	}
	passed_ns = now - reconcile->looked_ns;
	/* Do not decide again while transactions are under way. */
	if (term == 0 || reconcile->under_way > 0 ||
		passed_ns < (reconcile->stirred ? soon_ns(reconcile) : pause_ns_of(reconcile)) ||
		!prepare(reconcile)) {
		return;
	}
	reconcile->looked_ns = now;
	reconcile->waits.now_ns = (int64_t)reconcile->ops->leader_ns(reconcile->data);
	reconcile->stirred = false;
	image = reconcile->ops->pin(reconcile->data);
	if (image != NULL) {
		look(reconcile, image, passed_ns);
	}
	blx__image_unref(image);
}
