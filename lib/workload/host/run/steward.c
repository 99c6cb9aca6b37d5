/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/steward.h"

#include "core/base/assert.h"
#include "workload/host/check/bound.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "core/os/suspension.h"
#include "cluster/group/clone_v5.h"
#include "cluster/group/group.h"
#include "store/record/cluster/failover_times.h"
#include "workload/host/run/steward_endpoints.h"
#include "workload/host/run/agent_impl.h"
#include "workload/host/run/sources_file.h"
#include "workload/host/run/workloads.h"
#include "store/machine/shard/catalog.h"
#include "store/machine/region/region.h"
#include "cluster/group/own_write.h"
#include "workload/leader/loop/hosts.h"
#include "workload/leader/decide/boot.h"
#include "store/record/input/kept.h"
#include "store/record/service/on_node.h"
#include "store/record/cluster/settings.h"
#include "store/record/rule/together.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/use.h"
#include "cluster/serve/forward.h"

#include <stdio.h>
#include <string.h>

/* Number of renewals within the length of a lease. */
#define ASKS_A_LEASE 4

/* Interval between the reports that this host is halted. */
#define REPORT_NS (500 * BLX__NS_PER_MS)

/* A pass of the agent visits each service of this host. So the pause between two passes grows with
 * their number. Otherwise the work of a mass start would grow with the square of its size. With
 * cold caches, a visit takes about a twentieth of its pause. */
#define PAUSE_EACH_NS UINT64_C(100000)
#define PAUSE_MIN_NS  (2 * BLX__NS_PER_MS) /* a shorter one is left out */
#define PAUSE_MAX_NS  (100 * BLX__NS_PER_MS)

/* ---- functions for the agent ----------------------------------------------------- */

static uint64_t op_mono_ns(void *data)
{
	struct blx__steward *steward = data;

	return blx__group_now_ns(steward->group);
}

static uint64_t op_suspended_ns(void *data)
{
	struct blx__steward *steward = data;

	return blx__suspended_ns(blx__group_env(steward->group));
}

static int64_t op_time_ns(void *data)
{
	struct blx__steward *steward = data;

	return blx__group_time_ms(steward->group) * (int64_t)BLX__NS_PER_MS;
}

static struct blx__image *op_pin(void *data)
{
	struct blx__steward *steward = data;

	return blx__catalog_pin(blx__group_info(steward->group)->catalog);
}

static uint64_t op_revision(void *data)
{
	struct blx__steward *steward = data;

	return blx__machine_revision(blx__group_machine(steward->group));
}

static void on_submitted(int code, void *data, uint64_t number)
{
	struct blx__steward *steward = data;

	blx__agent_ended(&steward->agent, number, code);
}

static bool op_submit(const struct blx__txn *txn, uint64_t number, void *data)
{
	struct blx__steward *steward = data;
	struct blx__own_write_opts opts = {.cb = on_submitted, .data = steward, .number = number};

	return blx__own_write(steward->group, txn, &opts) == 0;
}

static void op_wake(void *data)
{
	struct blx__steward *steward = data;

	steward->agent_due = true;
	blx__env_post(blx__group_env(steward->group), &steward->wake);
}

static struct blx__agent_shards op_shards(void *data)
{
	struct blx__steward *steward = data;
	struct blx__catalog *catalog = blx__group_info(steward->group)->catalog;
	bool is_sharded = blx__catalog_is_sharded(catalog);

	return (struct blx__agent_shards){.is_sharded = is_sharded,
		.has_doubts = is_sharded && !blx__catalog_is_whole(catalog),
		.changes = steward->changes,
		.shifts = steward->shifts};
}

static bool op_is_confirmed(const char *service, void *data)
{
	struct blx__steward *steward = data;

	return blx__catalog_slot(blx__group_info(steward->group)->catalog, service).is_confirmed;
}

static const struct blx__agent_ops ops = {
	.mono_ns = op_mono_ns,
	.suspended_ns = op_suspended_ns,
	.time_ns = op_time_ns,
	.pin = op_pin,
	.revision = op_revision,
	.submit = op_submit,
	.wake = op_wake,
	.shards = op_shards,
	.is_confirmed = op_is_confirmed,
	.is_current = blx__steward_is_current,
	.address_of = blx__steward_address_of,
};

/* ---- applied changes ------------------------------------------------------------- */

static bool on_change(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	static const char *const dirs[] = {
		":services", ":nodes", ":migrations", ":config", ":vms", ":deployments", ":jobs"};
	struct blx__steward *steward = data;
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	size_t i;

	(void)revision;
	for (i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		if (blx__item_begins(item, dirs[i], strlen(dirs[i]))) {
			steward->agent_due = true;
			steward->leader_due = true;
			steward->lease_due = true;
			steward->nodes_due = steward->nodes_due || strcmp(dirs[i], ":nodes") == 0;
			steward->changes++;
			return false;
		}
	}
	if (blx__source_key_is(blx__item_key(item), item->key_len) ||
		blx__item_begins(item, BLX__KEPT_DIR, sizeof BLX__KEPT_DIR)) {
		steward->leader_due = true;
	}
	/* A step that has lost against another group is decided again at once. */
	if (blx__item_begins(item, BLX__USES_DIR, sizeof BLX__USES_DIR)) {
		steward->leader_due = true;
	}
	if (blx__item_begins(item, BLX__UNITS_DIR, sizeof BLX__UNITS_DIR)) {
		steward->leader_due = true;
		steward->agent_due = true;
	}
	return true;
}

static void on_replaced(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__steward *steward = data;

	(void)revision;
	(void)tree;
	steward->agent_due = true;
	steward->leader_due = true;
	steward->lease_due = true;
	steward->nodes_due = true;
	steward->shifts++;
}

/* ---- the host lease -------------------------------------------------------------- */

/* Reads the configured length. Returns false if out of memory; the default applies then. */
static bool read_setting(struct blx__steward *steward)
{
	struct blx__image *image = blx__machine_pin(blx__group_machine(steward->group));
	uint64_t max_ns = BLX__LEASE_MAX_MS * BLX__NS_PER_MS;
	uint64_t election_ms = blx__group_info(steward->group)->opts.election_timeout_ms;
	uint64_t min_ns = BLX__LEASE_ELECTIONS * election_ms * BLX__NS_PER_MS;
	uint64_t lease_ns = blx__setting_default(BLX__SETTING_HOST_LEASE);

	if (image != NULL) {
		lease_ns = blx__failover_times_of(blx__image_tree(image)).lease_ns;
		blx__image_unref(image);
	}
	if (blx__shutdown_awaits_restart(&steward->shutdown) && min_ns < BLX__RESTART_LEASE_NS) {
		min_ns = BLX__RESTART_LEASE_NS;
	}
	lease_ns = lease_ns > min_ns ? lease_ns : min_ns;
	steward->length.set_ns = lease_ns < max_ns ? lease_ns : max_ns;
	POST(steward->length.set_ns > 0);
	return image != NULL;
}

/* Reads the length, the boot and an eviction in the node's record. The length is 0 if there is none
 * or when out of memory. A record of a previous member with the same name does not count. */
static void read_told(struct blx__steward *steward)
{
	const struct blx__identity *own = blx__group_info(steward->group)->identity;
	BLX__CLEANUP_FREE struct blx__host *info = blx__malloc(sizeof *info);
	uint64_t revision;

	steward->length.recorded_ns = 0;
	steward->recorded_boot = 0;
	if (info != NULL && blx__hosts_record(steward->group, own->name, info, &revision)) {
		if (info->member == (int64_t)own->id) {
			steward->length.recorded_ns = (uint64_t)info->lease * BLX__NS_PER_MS;
			steward->recorded_boot =
				blx__lease_boot_of(blx__group_inside(steward->group).tree, info);
			steward->agent.is_evicted = info->evicted != 0;
		}
		blx__free(info->extra);
	}
}

/* Called on each tick, so it reads only after a change. */
static void read_lease(struct blx__steward *steward)
{
	uint64_t election_ns = blx__group_timeout_ns(steward->group);

	if (steward->lease_due || steward->election_ns != election_ns ||
		blx__shutdown_awaits_restart(&steward->shutdown)) {
		bool is_set = read_setting(steward);

		steward->election_ns = election_ns;
		read_told(steward);
		steward->lease_due = !is_set || steward->length.recorded_ns == 0;
	}
}

bool blx__steward_leader_take(struct blx__steward *steward)
{
	bool due = steward->leader_due;

	steward->leader_due = false;
	return due;
}

/* Returns the length of the lease that the previous run may still hold, from the node's
 * record. If the record has none, the length is unknown and the maximum counts, unless no
 * service can be running here. */
static uint64_t told_before(const struct blx__steward *steward)
{
	struct blx__image *image;
	bool may_run = true;

	if (steward->length.recorded_ns != 0) {
		return steward->length.recorded_ns;
	}
	if (blx__machine_region(blx__group_machine(steward->group))->role == BLX__REGION_FOLLOWER) {
		return 0; /* the records name nodes of its source */
	}
	image = blx__catalog_pin(blx__group_info(steward->group)->catalog);
	if (image != NULL) { /* without memory it stays true */
		(void)blx__node_may_run(
			blx__image_tree(image), blx__group_own_name(steward->group), &may_run);
	}
	blx__image_unref(image);
	return may_run ? BLX__LEASE_MAX_MS * BLX__NS_PER_MS : 0;
}

int64_t blx__steward_lease_ms(struct blx__steward *steward)
{
	uint64_t lease_ns;

	if (steward->units == NULL || blx__workloads_hide_host(steward->workloads,
					      blx__group_inside(steward->group).tree)) {
		return 0;
	}
	read_lease(steward);
	if (blx__steward_is_other_boot(steward) && !blx__steward_may_claim_boot(steward) &&
		steward->length.recorded_ns != 0) {
		/* This process does not know the leases of that boot. */
		return (int64_t)(steward->length.recorded_ns / BLX__NS_PER_MS);
	}
	lease_ns = blx__lease_length_to_record(
		&steward->length, told_before(steward), steward->agent.begun_ns);
	return (int64_t)(lease_ns / BLX__NS_PER_MS);
}

/* Uses the renewed lease when the replica has reached the leader's revision. */
static void take_effect(struct blx__steward *steward)
{
	if (!steward->confirmed || blx__machine_revision(blx__group_machine(steward->group)) <
					   steward->confirmed_revision) {
		return;
	}
	INVARIANT(!steward->keeping); /* sent_ns is that of the confirmed renewal */
	steward->confirmed = false;
	/* No revision shows that slots were frozen, so only a read confirms sharded ones. */
	if (!blx__catalog_is_sharded(blx__group_info(steward->group)->catalog)) {
		blx__catalog_confirm(blx__group_info(steward->group)->catalog, BLX__SYSTEM_GROUP);
	}
	blx__lease_length_grant(&steward->length, steward->sent_ns);
	blx__agent_lease(&steward->agent, steward->sent_ns + steward->length.granted_ns);
	steward->agent_due = true;
}

bool blx__steward_has_lapsed(const struct blx__steward *steward)
{
	uint64_t until_ns = steward->agent.lease_until_ns;

	return until_ns != 0 && !steward->agent.stands_down &&
	       until_ns < blx__group_now_ns(steward->group);
}

static void on_kept(struct blx__request *request, const struct blx__response *response)
{
	struct blx__steward *steward = request->data;

	INVARIANT(steward->keeping);
	INVARIANT(!steward->confirmed);
	steward->keeping = false;
	blx__group_submit_done(steward->group);
	if (response->code == 0) {
		steward->status.told = steward->status.in_renewal;
		steward->told_lapses = steward->lapses_in_renewal;
	}
	/* A new leader may answer from an outdated record. */
	if (response->code == BLX_EINUSE && blx__steward_is_other_boot(steward)) {
		steward->is_refused = true;
	}
	if (response->code == 0 && !steward->is_reporting && !steward->agent.is_retired &&
		!blx__clone_is_suspected(steward->group)) {
		steward->confirmed = true;
		steward->confirmed_revision = response->revision;
		take_effect(steward);
	} else {
		steward->length.requested_ns = 0;
	}
}

/* Returns false if out of memory. */
static bool prepare(struct blx__steward *steward, uint64_t timeout_ns, enum blx__keep_form form)
{
	struct blx__group *group = steward->group;

	PRE(!steward->keeping);

	steward->status.in_renewal = blx__steward_encode(steward, form, &steward->body);
	steward->lapses_in_renewal = form == BLX__KEEP_RENEWAL
					     ? blx__steward_lapses_to_tell(steward)
					     : steward->told_lapses;
	if (!blx__buf_ok(&steward->body)) {
		return false;
	}
	steward->keep = (struct blx__request){.op = BLX__OP_HOST_KEEP,
		.timeout_ms = (uint32_t)(timeout_ns / BLX__NS_PER_MS) + 1,
		.body = steward->body.data,
		.body_len = steward->body.len,
		.done = on_kept,
		.data = steward};
	steward->keep.subject = blx__subject_of_member(blx__group_own_name(group));
	steward->keeping = true;
	steward->is_reporting = form == BLX__KEEP_HALTED;
	/* only one renewal at a time, or their times would be mixed up */
	steward->confirmed = false;
	steward->length.requested_ns = 0;
	return true;
}

static void keep(struct blx__steward *steward, uint64_t lease_ns)
{
	PRE(lease_ns != 0);
	PRE(lease_ns <= steward->length.recorded_ns); /* other hosts wait no longer than that */

	if (prepare(steward, lease_ns / 2, BLX__KEEP_RENEWAL)) {
		steward->sent_ns = blx__group_now_ns(steward->group);
		steward->length.requested_ns = lease_ns;
		blx__group_submit(steward->group, &steward->keep);
	}
}

static void report_halt(struct blx__steward *steward)
{
	uint64_t now = blx__group_now_ns(steward->group);

	if (!steward->keeping && now - steward->reported_ns >= REPORT_NS &&
		blx__agent_is_halted(&steward->agent) &&
		prepare(steward, REPORT_NS, BLX__KEEP_HALTED)) {
		steward->reported_ns = now;
		blx__group_submit(steward->group, &steward->keep);
	}
}

static void renew(struct blx__steward *steward)
{
	uint64_t now = blx__group_now_ns(steward->group);
	struct blx__lease_facts facts = blx__steward_lease_facts(steward);
	uint64_t lease_ns;
	bool due;

	PRE(steward->units != NULL);

	lease_ns = blx__lease_length_next(&steward->length);
	/* A member that keeps crashing may not live to tell of a lapse later. Most refusals last
	 * only for a commit of the leader, so the time counts from the last granted request. */
	due = facts.is_resuming || blx__steward_v5_retracts(steward) ||
	      blx__steward_lapses_to_tell(steward) != steward->told_lapses ||
	      now - steward->length.renewed_ns >= lease_ns / ASKS_A_LEASE ||
	      steward->length.renewed_ns + steward->length.granted_ns < now + lease_ns / 2;
	/* Until the first lease, that of the previous process counts, which may be longer. */
	steward->agent.lease_ns =
		steward->length.granted_ns == 0 ? steward->length.recorded_ns : lease_ns;
	steward->is_claiming = blx__steward_awaits_claim(steward);
	if (lease_ns != 0 && due && !steward->keeping && !steward->is_claiming &&
		!steward->agent.is_retired && blx__lease_may_renew(&facts)) {
		keep(steward, lease_ns);
	}
}

/* A clean reboot must not wait for another tick, so the first renewal follows the claim at once. */
static void renew_after_claim(struct blx__steward *steward)
{
	struct blx__group *group = steward->group;

	if (steward->is_claiming && steward->lease_due && !blx__group_info(group)->stopping &&
		blx__group_has_leader(group) && !steward->agent.stands_down) {
		read_lease(steward);
		renew(steward);
	}
}

/* ---- the regular run ------------------------------------------------------------- */

static void follow_role(struct blx__steward *steward)
{
	bool stands_down = !blx__machine_is_primary(blx__group_machine(steward->group));

	steward->agent_due = steward->agent_due || stands_down != steward->agent.stands_down;
	blx__agent_stand_down(&steward->agent, stands_down);
}

static bool can_announce(const struct blx__steward *steward)
{
	return blx__setting_of(blx__group_inside(steward->group).tree, BLX__SETTING_VERSION) >=
	       BLX__FORMAT_HOST_REPORTS;
}

bool blx__steward_shuts_down(const struct blx__steward *steward)
{
	return steward->agent.shuts_down && can_announce(steward);
}

static void hand_over(struct blx__steward *steward)
{
	struct blx__group *group = steward->group;
	BLX__CLEANUP_FREE struct blx__host *info = blx__malloc(sizeof *info);
	struct blx__shutdown_view view = {.group = group,
		.wake = &steward->wake,
		.can_announce = can_announce(steward),
		.has_leader = blx__group_has_leader(group),
		.is_removed = blx__group_info(group)->removed,
		.election_ns = blx__group_timeout_ns(group)};
	uint64_t revision;

	if (info != NULL && blx__hosts_record(group, blx__group_own_name(group), info, &revision)) {
		view.announced_at = info->shutting_down ? revision : 0;
		view.boot = info->lease_boot == steward->boot.id ? &steward->boot : NULL;
		blx__free(info->extra);
	}
	blx__shutdown_step(&steward->shutdown, &view);
}

/* Returns whether the agent's pass must wait. The timer then polls again. A renewed lease goes to
 * the guard at once. */
static bool defer_pass(struct blx__steward *steward)
{
	struct blx__env *env = blx__group_env(steward->group);
	uint64_t pause_ns = PAUSE_EACH_NS * steward->agent.index.awake_count;
	uint64_t waited_ns;

	if (pause_ns < PAUSE_MIN_NS || steward->agent.hold_due || steward->agent.ending) {
		return false;
	}
	pause_ns = pause_ns < PAUSE_MAX_NS ? pause_ns : PAUSE_MAX_NS;
	waited_ns = blx__group_now_ns(steward->group) - steward->passed_ns;
	return waited_ns < pause_ns &&
	       env->ops->timer_start(env, &steward->pause, pause_ns - waited_ns) == 0;
}

/* The services of a host that has got its lease back must not wait for a tick to count as ready. */
static void attest_early(struct blx__steward *steward)
{
	struct blx__group *group = steward->group;

	if (!blx__group_set_has(&steward->status.attestation.covered, BLX__SYSTEM_GROUP) &&
		blx__agent_is_licensed(&steward->agent) && blx__group_has_leader(group) &&
		!blx__group_info(group)->stopping) {
		blx__steward_update_status(steward, true);
		blx__steward_send_status(steward);
	}
}

void blx__steward_poll(struct blx__steward *steward)
{
	struct blx__group *group = steward->group;

	if (steward->units == NULL || !blx__group_is_running(group)) {
		return;
	}
	take_effect(steward);
	follow_role(steward);
	renew_after_claim(steward);
	if (steward->agent_due && blx__group_info(group)->caught_up && !defer_pass(steward)) {
		const char *before = blx__env_does(blx__group_env(group), "agent");

		steward->agent_due = false;
		blx__shutdown_watch(&steward->shutdown);
		blx__agent_look(&steward->agent);
		blx__sources_file_update(steward->sources);
		steward->passed_ns = blx__group_now_ns(group);
		(void)blx__env_does(blx__group_env(group), before);
		attest_early(steward);
	}
	if (blx__shutdown_is_asked(&steward->shutdown)) {
		hand_over(steward);
	}
}

void blx__steward_tick(struct blx__steward *steward)
{
	struct blx__group *group = steward->group;
	bool has_primary;

	if (steward->units == NULL || blx__group_info(group)->stopping) {
		return;
	}
	has_primary =
		blx__group_has_leader(group) && blx__machine_is_primary(blx__group_machine(group));
	if (has_primary) {
		read_lease(steward);
	}
	blx__steward_await_original(steward);
	blx__steward_update_status(steward, has_primary);
	if (has_primary && blx__group_info(group)->caught_up) {
		renew(steward);
	}
	if (has_primary) {
		blx__steward_send_status(steward);
	}
	blx__steward_v5_follow_lag(steward);
	if (steward->shutdown.workloads != NULL) {
		blx__rest_tick(steward);
	}
	steward->agent_due = true; /* the agent also depends on time */
	blx__steward_poll(steward);
	if (blx__group_info(group)->caught_up && blx__group_has_leader(group) &&
		!blx__machine_is_primary(blx__group_machine(group))) {
		report_halt(steward);
	}
}

static void on_wake(struct blx__post *post)
{
	blx__steward_poll(post->data);
}

static void on_pause(struct blx__timer *timer)
{
	blx__steward_poll(timer->data);
}

/* ---- questions from other members ------------------------------------------------ */

static void answer_can_run(
	struct blx__steward *steward, struct blx__request *request, const char *service)
{
	struct blx__response response = {.code = 0};
	char why[BLX__DETAIL_MAX];
	struct blx__buf body;
	int rv = BLX_ENOSYS;

	if (steward->units != NULL && !steward->agent.ending) {
		follow_role(steward);
		rv = blx__agent_can_run(&steward->agent, service, why);
	}
	if ((rv == 0 || rv == BLX_EBUSY) && steward->agent.lacks_lease) {
		(void)snprintf(why, sizeof why, "has no host lease: %s", steward->status.fault);
		rv = BLX_ENOPLACE;
	}
	if (rv != 0 && rv != BLX_ENOPLACE) {
		blx__request_fail(request, rv, "check whether %s can run on %s: %s", service,
			blx__group_own_name(steward->group),
			rv == BLX_EBUSY    ? "not known yet"
			: rv == BLX_ENOSYS ? "it runs no services"
					   : blx_strerror(rv));
		return;
	}
	blx__buf_init(&body);
	blx__put_u32(&body, rv == 0 ? BLX_REASON_ACCEPTED : BLX_REASON_REFUSED);
	blx__put_text(&body, why);
	response.code = body.failed ? BLX_ENOMEM : 0;
	response.body = body.data;
	response.body_len = body.len;
	blx__request_finish(request, &response);
	blx__buf_finish(&body);
}

void blx__steward_can_run(struct blx__steward *steward, struct blx__request *request)
{
	struct blx__group *group = steward->group;
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *name = blx__get_text(&reader, BLX__NAME_LEN_MAX);
	BLX__CLEANUP_FREE char *service = blx__get_text(&reader, BLX_NAME_SIZE);

	if (!blx__reader_done(&reader) || name == NULL || service == NULL) {
		blx__request_fail(request, BLX_EPROTO,
			"check whether a service can run: the request is malformed");
	} else if (!blx__forward_to(group, request, name)) {
		answer_can_run(steward, request, service);
	}
}

/* ---- creation and destruction ---------------------------------------------------- */

void blx__steward_init(struct blx__steward *steward, struct blx__group *group)
{
	*steward = (struct blx__steward){.group = group, .leader_due = true, .lease_due = true};
	blx__buf_init(&steward->body);
	blx__buf_init(&steward->status.body);
	blx__post_init(&steward->wake, on_wake, steward);
	blx__timer_init(&steward->pause, on_pause, steward);
}

void blx__steward_begin(struct blx__steward *steward)
{
	struct blx__machine_observer observer = {.only_system = true,
		.changed = on_change,
		.replaced = on_replaced,
		.data = steward};

	blx__catalog_observe(blx__group_info(steward->group)->catalog, &observer);
}

void blx__steward_units(struct blx__steward *steward, struct blx__units *units)
{
	PRE(steward->units == NULL && units != NULL);

	steward->units = units;
	blx__agent_init(&steward->agent, &ops, steward, units, blx__group_own_name(steward->group));
	steward->agent.member = (int64_t)blx__group_own_id(steward->group);
	blx__steward_open_boot(steward);
	steward->sources = blx__sources_file_open(blx__group_env(steward->group),
		blx__group_info(steward->group)->data_dir, steward->boot.id);
	steward->agent.saved = steward->sources != NULL ? &steward->sources->saved : NULL;
	blx__cluster_id_text(
		blx__group_info(steward->group)->identity->cluster_id, steward->agent.cluster);
	if (blx__group_env(steward->group)->ops->run_two != NULL) {
		steward->agent.own_address = blx__group_info(steward->group)->identity->address;
		steward->agent.assign.is_bound = blx__port_is_bound;
	}
	blx__shutdown_init(&steward->shutdown, &steward->agent);
}

void blx__steward_end(struct blx__steward *steward, void (*cb)(void *data), void *data)
{
	PRE(steward->units != NULL);
	PRE(!steward->agent.ending);

	blx__timer_stop(blx__group_env(steward->group), &steward->pause);
	read_told(steward);
	blx__steward_note_stop(steward);
	blx__sources_file_update(steward->sources);
	blx__agent_end(&steward->agent);
	steward->units->ops->close(steward->units, cb, data);
}

void blx__steward_finish(struct blx__steward *steward)
{
	PRE(!steward->keeping && !steward->status.is_sending);

	if (steward->units != NULL) {
		blx__agent_finish(&steward->agent);
	}
	if (steward->workloads != NULL) {
		blx__workloads_finish(steward->workloads);
		blx__free(steward->workloads);
	}
	blx__sources_file_destroy(steward->sources);
	blx__buf_finish(&steward->body);
	blx__buf_finish(&steward->status.body);
}
