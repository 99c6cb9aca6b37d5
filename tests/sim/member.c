/* SPDX-License-Identifier: Apache-2.0 */
#include "member.h"

#include "listeners.h"
#include "cluster/group/stats.h"
#include "core/base/assert.h"
#include "cluster.h"
#include "mutate.h"
#include "cluster/net/keyring_file.h"
#include "cluster/offline/found.h"
#include "cluster/member/impl.h"
#include "cluster/wal/wal_impl.h"
#include "systemd/member/module.h"
#include "origin.h"
#include "sim/world/inode.h"
#include "vms.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define DIR "/blixard"

/* An operator who joins is done sooner, or has given up. */
#define JOIN_MS 5000

/* What a program lets its member take to hand over leadership when it ends. */
#define STOP_MS 1000

/* One that was asked to stop and is not hindered has stopped by then. */
#define STOP_LATE_NS (20 * SIM_S)

static void on_restart(struct sim_event *event);
static void on_late(struct sim_event *event);
static void on_after(struct sim_env *env, void *data);

void sim_member_init(struct sim_member *member, struct sim_cluster *cluster, unsigned number)
{
	const struct sim_plan *plan = cluster->plan;
	unsigned i;

	member->cluster = cluster;
	member->number = number;
	member->state = SIM_MEMBER_NONE;
	(void)snprintf(member->name, sizeof member->name, "%c", (char)('A' + number));
	(void)snprintf(member->address, sizeof member->address, "10.0.0.%u:7000", number + 1);
	(void)snprintf(member->socket, sizeof member->socket, SIM_SOCKET, number + 1);
	sim_env_init(&member->env, &cluster->net, number, member->name);
	sim_manager_init(&member->manager, &member->env, &cluster->copies, number);
	sim_data_helper_init(&member->data_helper, member);
	sim_programs_init(&member->programs, member);
	member->env.after = on_after;
	member->env.data = member;
	for (i = 0; i < BLX__QUEUE_COUNT; i++) {
		member->env.queues[i].pace = i == BLX__QUEUE_DISK ? plan->disk : plan->work;
	}
	member->env.disk.capacity = plan->disk_bytes;
	sim_event_init(&member->restart, on_restart, member);
	sim_event_init(&member->late, on_late, member);
}

void sim_member_finish(struct sim_member *member)
{
	sim_event_cancel(member->env.world, &member->restart);
	sim_event_cancel(member->env.world, &member->late);
	sim_event_cancel(member->env.world, &member->cut);
	if (member->image != NULL) {
		sim_inode_unref(member->image);
	}
	sim_data_helper_finish(&member->data_helper);
	sim_programs_finish(&member->programs);
	sim_manager_finish(&member->manager);
	sim_env_finish(&member->env);
}

/* ---- making one ---- */

bool sim_member_found(struct sim_member *member, unsigned founders)
{
	struct blx__founder list[SIM_HOSTS_MAX];
	struct blx__found_opts opts = {.env = &member->env.env,
		.dir = DIR,
		.cluster = "sim",
		.name = member->name,
		.founders = list};
	const struct sim_cluster *cluster = member->cluster;
	blx_error error = BLX_ERROR_INIT;
	unsigned i;
	int rv;

	for (i = 0; i < founders; i++) {
		struct blx__founder founder = {
			.name = cluster->members[i].name, .address = cluster->members[i].address};

		if (cluster->plan->keys_shown) {
			founder.pins = (struct blx__pins){.count = 1, .list = {sim_host_pin(i)}};
		}
		if (sim_cluster_side(cluster, i) == sim_cluster_side(cluster, member->number)) {
			list[opts.count++] = founder;
		}
	}
	sim_env_enter(&member->env, true);
	rv = cluster->plan->origin != NULL ? sim_origin_found(cluster->plan->origin, opts, &error)
					   : blx__found(&opts, &error);
	sim_env_leave(&member->env);
	if (rv != 0) {
		sim_fail(
			member->env.world, "%s cannot be founded: %s", member->name, error.message);
		return false;
	}
	member->state = SIM_MEMBER_DOWN;
	return true;
}

bool sim_member_join(struct sim_member *member, const struct blx__identity *identity,
	const struct blx__buf *keys)
{
	struct blx__reader reader = blx__reader_of(keys->data, keys->len);
	blx_error error = BLX_ERROR_INIT;
	int rv;

	/* An operator makes a member where there is room: one that cannot be made has no state. */
	member->env.disk.faults &= ~(unsigned)(SIM_DISK_FULL | SIM_DISK_READ_ONLY);
	member->env.disk.capacity = member->cluster->plan->disk_bytes;
	sim_env_enter(&member->env, true);
	rv = blx__found_joined(&member->env.env, DIR, identity, &error);
	if (rv == 0 && keys->len > 0) {
		rv = blx__keyring_write(member->env.env.files, DIR, &reader, &error);
	}
	sim_env_leave(&member->env);
	if (rv != 0 && !member->hurt) {
		sim_fail(member->env.world, "%s cannot be made: %s", member->name, error.message);
	}
	member->state = rv == 0 ? SIM_MEMBER_DOWN : SIM_MEMBER_GONE;
	return rv == 0;
}

/* ---- watching it ---- */

static void on_change(void *data)
{
	struct sim_member *member = data;

	member->changed = true;
}

static void on_failed(struct sim_member *member)
{
	blx_error error = BLX_ERROR_INIT;
	int code;

	if (member->told_failed) {
		return;
	}
	member->told_failed = true;
	code = blx__node_failed(member->node, &error);
	sim_tell(member->env.world, member->name, "stops by itself: %s", error.message);
	if (!member->hurt) {
		sim_fail(member->env.world, "%s stops by itself with nothing wrong: %s (%s)",
			member->name, error.message, blx_err_name(code));
	}
	if (member->state == SIM_MEMBER_UP) {
		/* What supervises the process ends it and starts another. */
		sim_member_start_after(member, 300 * SIM_MS);
	}
}

/* A planted fault may lose entries, and has a checker of its own. */
static void check_alert(const struct sim_member *member)
{
	if (member->node != NULL && blx__group_disk_stats(member->node->group).went_back &&
		!member->went_back && !member->damaged && sim_mutations.which == SIM_MUTATE_NONE) {
		sim_fail(member->env.world, "false alarm: %s says that its disk went back",
			member->name);
	}
}

static void on_after(struct sim_env *env, void *data)
{
	struct sim_member *member = data;
	struct blx__node_view view;

	check_alert(member);
	if (!member->changed || member->node == NULL) {
		return;
	}
	member->changed = false;
	blx__node_view(member->node, &view);
	if (view.is_failed) {
		on_failed(member);
	}
	if (view.is_leader && !member->leads) {
		sim_checks_leads(sim_cluster_checks(member->cluster, member->number),
			BLX__SYSTEM_GROUP, member->number, member->name, view.term);
	} else if (!view.is_leader && member->leads) {
		sim_tell(env->world, member->name, "no longer leads, in term %llu",
			(unsigned long long)view.term);
	}
	member->leads = view.is_leader;
}

/* ---- its life ---- */

static int open_and_begin(struct sim_member *member, blx_error *error)
{
	/* Only VMs need capacity. */
	static struct blx__host host = {.capabilities_count = 1, .capabilities = {"simulated"}};
	const struct sim_plan *plan = member->cluster->plan;
	struct blx__node_opts opts = {.env = &member->env.env,
		.data_dir = DIR,
		.socket_path =
			plan->groups > 0 || plan->near > 0 || member->cluster->handles != NULL
				? member->socket
				: NULL,
		.watermark_path = member->has_watermark ? "/watermark" : NULL,
		.insecure_transport = !plan->keys_shown,
		.join_ms = JOIN_MS,
		.lease_reads = plan->leases,
		.election_timeout_ms = plan->has_failover_time ? 0 : plan->election_ms,
		.heartbeat_ms = plan->has_failover_time ? 0 : plan->heartbeat_ms,
		.log_bytes = plan->disk_bytes == 0 ? plan->log_bytes : 0,
		.snapshot_entries = plan->snapshot_entries,
		.segment_bytes = plan->disk_bytes == 0 ? plan->segment_bytes : 0,
		.on_change = on_change,
		.data = member};
	struct blx__service_module *service;
	int rv;

	host.cpu = host.memory = plan->node_cpu;
	member->env.host.table.has_key = plan->keys_shown;
	member->env.host.table.key = sim_host_pin(member->env.host.key);
	rv = blx__node_open(&opts, &member->node, error);

	if (rv != 0) {
		member->node = NULL;
		return rv;
	}
	service = blx__service_add(member->node);
	if (service == NULL ||
		(plan->services && blx__overseer_host(&service->migration->overseer, &host) != 0)) {
		return blx__error_set(error, BLX_ENOMEM, "add the modules: out of memory");
	}
	if (sim_plan_has_units(plan)) {
		service->migration->steward.boot.kernel = sim_env_boot_id(&member->env);
		blx__service_use_units(service, &member->manager.units);
		service->migration->steward.agent.own_address = member->address; /* listeners.h */
		service->migration->steward.agent.assign =
			(struct blx__agent_assign){.count = SIM_ASSIGNED_PORTS};
		service->migration->steward.agent.data_dirs = &member->data_helper.dirs;
		service->migration->steward.agent.programs = &member->programs.store;
	}
	if (plan->vms > 0) {
		service->migration->steward.agent.vmm =
			&member->cluster->vms->helpers[member->number].vmm;
	}
	return blx__node_begin(member->node, error);
}

void sim_member_note_met(const struct sim_member *member)
{
	const struct blx__known *known = member->node != NULL ? member->node->known : NULL;
	struct sim_cluster *cluster = member->cluster;
	unsigned i;

	/* What is still being written is lost with the process. */
	if (known == NULL || !blx__known_idle(known) || member->number >= cluster->plan->members) {
		return;
	}
	for (i = 0; i < cluster->plan->members; i++) {
		/* Founders have their ids in their order. */
		if (i != member->number && blx__known_instance(known, i + 1) != 0) {
			cluster->members[i].met |= 1u << member->number;
		}
	}
}

uint64_t sim_member_newest_known(const struct sim_member *member)
{
	const struct blx__members *members;
	uint64_t newest_id = member->cluster->plan->members; /* founders know each other */

	if (!sim_member_is_up(member)) {
		return member->newest_id > newest_id ? member->newest_id : newest_id;
	}
	members = blx__group_members(member->node->group);
	for (unsigned i = 0; i < members->count; i++) {
		newest_id = members->list[i].id > newest_id ? members->list[i].id : newest_id;
	}
	return newest_id;
}

/* Whom it met a moment ago may not be on its disk yet. Its next start shows who is. */
static void forget_met(const struct sim_member *member)
{
	unsigned i;

	for (i = 0; i < member->cluster->plan->members; i++) {
		member->cluster->members[i].met &= ~(1u << member->number);
	}
}

static void end_process(struct sim_member *member, enum sim_end how)
{
	if (how == SIM_END_POWER) {
		forget_met(member);
	}
	if (member->cluster->vms != NULL) {
		sim_helper_on_end(&member->cluster->vms->helpers[member->number]);
	}
	sim_data_helper_on_end(&member->data_helper);
	sim_programs_on_end(&member->programs);
	sim_manager_on_end(&member->manager, how == SIM_END_POWER);
	sim_env_end(&member->env, how);
}

static void refused(struct sim_member *member, int code, const blx_error *error)
{
	sim_tell(member->env.world, member->name, "does not start: %s", error->message);
	member->node = NULL;
	end_process(member, SIM_END_KILL);
	member->state = SIM_MEMBER_DOWN;
	if (code == BLX_EIO || code == BLX_ENOSPC) {
		if (!member->hurt) {
			sim_fail(member->env.world, "%s does not start: %s", member->name,
				error->message);
		}
		sim_member_start_after(member, 300 * SIM_MS);
		return;
	}
	if (member->env.host.lacks_address || (member->env.disk.faults & SIM_DISK_READ_ONLY) != 0) {
		sim_member_start_after(member, SIM_S);
		return;
	}
	if (member->outdated) {
		return; /* until it is upgraded */
	}
	if (!member->damaged) {
		sim_fail(member->env.world, "%s does not start with nothing wrong: %s (%s)",
			member->name, error->message, blx_err_name(code));
	}
	member->state = SIM_MEMBER_GONE;
}

/* The process or the host ended while it started. */
static bool ended_at_start(struct sim_member *member)
{
	if (member->start_budget == 0) {
		return false;
	}
	member->start_budget = 0;
	if (member->env.disk.budget > 0) {
		member->env.disk.budget = UINT64_MAX;
		return false;
	}
	sim_tell(member->env.world, member->name, "%s while it starts",
		member->start_end == SIM_END_KILL ? "is killed" : "loses power");
	member->node = NULL;
	member->state = SIM_MEMBER_DOWN;
	end_process(member, member->start_end);
	sim_member_start_after(member, 200 * SIM_MS);
	return true;
}

/* All groups share the log. 0: it is closed, so its mark has all records. */
static uint64_t durable_lsn_of(const struct sim_member *member)
{
	const struct blx__wal *wal = blx__group_info(member->node->group)->wal;

	return wal != NULL ? wal->confirmed_lsn : 0;
}

/* A turned bit in the last write before a crash looks like a torn write, and the log is cut there.
 * The library cannot tell, so such a member counts as one that has lost its disk. */
static bool has_lost_its_end(struct sim_member *member)
{
	bool has_lost = member->has_rotted && durable_lsn_of(member) < member->durable_lsn;

	member->has_rotted = false;
	if (has_lost) {
		sim_tell(member->env.world, member->name, "has lost the end of its log");
		sim_member_end(member, SIM_END_KILL);
		member->state = SIM_MEMBER_GONE;
	}
	return has_lost;
}

static void run_init(struct sim_member *member)
{
	member->incarnation++;
	member->changed = false;
	member->leads = false;
	member->told_failed = false;
	member->revision_read = 0;
	member->hurt = member->env.disk.faults != 0 || member->outdated;
	member->newer = member->newer_next;
	if (member->start_budget > 0) {
		member->env.disk.budget = member->start_budget;
	}
}

bool sim_member_start(struct sim_member *member)
{
	blx_error error = BLX_ERROR_INIT;
	int rv;

	PRE(member->state == SIM_MEMBER_DOWN);
	sim_host_up(&member->env.host);
	sim_manager_on_start(&member->manager);
	run_init(member);
	sim_env_enter(&member->env, true);
	rv = open_and_begin(member, &error);
	member->state = rv == 0 ? SIM_MEMBER_UP : SIM_MEMBER_DOWN;
	sim_env_leave(&member->env);
	if (ended_at_start(member)) {
		return false;
	}
	if (rv != 0) {
		refused(member, rv, &error);
		return false;
	}
	if (has_lost_its_end(member)) {
		return false;
	}
	sim_tell(member->env.world, member->name, "starts");
	return true;
}

void sim_member_start_after(struct sim_member *member, uint64_t delay_ns)
{
	sim_event_after(member->env.world, &member->restart, delay_ns);
}

static void on_restart(struct sim_event *event)
{
	struct sim_member *member = event->data;

	if (member->state == SIM_MEMBER_UP && member->told_failed) {
		sim_member_end(member, SIM_END_KILL);
	}
	if (member->state == SIM_MEMBER_DOWN) {
		(void)sim_member_start(member);
	}
}

static void ended(struct sim_member *member)
{
	sim_event_cancel(member->env.world, &member->late);
	member->node = NULL;
	member->leads = false;
	member->state = SIM_MEMBER_DOWN;
	if (member->cluster->on_end != NULL) {
		member->cluster->on_end(member, member->cluster->data);
	}
}

void sim_member_end(struct sim_member *member, enum sim_end how)
{
	if (member->state == SIM_MEMBER_DOWN && how == SIM_END_POWER) {
		/* The process has ended already; the units of its machine run on until now. */
		sim_manager_on_end(&member->manager, true);
	}
	if (member->state != SIM_MEMBER_UP && member->state != SIM_MEMBER_STOPPING) {
		return;
	}
	sim_tell(
		member->env.world, member->name, how == SIM_END_KILL ? "is killed" : "loses power");
	sim_member_note_met(member);
	member->durable_lsn = durable_lsn_of(member);
	member->newest_id = sim_member_newest_known(member);
	end_process(member, how);
	ended(member);
}

/* In good order: nothing may be left of it. */
static void on_stopped(void *data)
{
	struct sim_member *member = data;

	/* Inside of its last callback: what is left to do is done by the restart event.
	 */
	member->state = SIM_MEMBER_DOWN;
	sim_event_after(member->env.world, &member->late, 0);
}

static void clean_up(struct sim_member *member)
{
	const char *left;

	sim_member_note_met(member);
	if (blx__node_left(member->node, NULL) != 0) {
		/* A disk that stands still: what goes on ends with the process. */
		sim_tell(member->env.world, member->name, "has stopped, but not in time");
		end_process(member, SIM_END_KILL);
		ended(member);
		if (!member->cluster->over) {
			sim_member_start_after(member, 200 * SIM_MS);
		}
		return;
	}
	sim_env_enter(&member->env, true);
	/* What was posted last still uses the node. blx__api_node_release() runs it first, too. */
	while (!blx__list_empty(&member->env.posts)) {
		sim_env_run_posts(&member->env);
	}
	blx__node_free(member->node);
	member->node = NULL;
	sim_env_leave(&member->env);
	left = sim_env_left(&member->env);
	if (left != NULL) {
		sim_fail(member->env.world,
			"%s has stopped in good order and leaves %s behind (%zu blocks "
			"of memory, "
			"the first of %zu bytes)",
			member->name, left, member->env.owner.count,
			sim_owner_first(&member->env.owner));
	}
	sim_tell(member->env.world, member->name, "has stopped");
	end_process(member, SIM_END_KILL);
	ended(member);
	if (!member->cluster->over) {
		sim_member_start_after(member, 200 * SIM_MS);
	}
}

static void on_late(struct sim_event *event)
{
	struct sim_member *member = event->data;

	if (member->state == SIM_MEMBER_DOWN && member->node != NULL) {
		clean_up(member);
	} else if (member->state == SIM_MEMBER_STOPPING) {
		sim_fail(member->env.world, "%s was asked to stop %u s ago and has not",
			member->name, (unsigned)(STOP_LATE_NS / SIM_S));
	}
}

void sim_member_stop(struct sim_member *member)
{
	if (member->state != SIM_MEMBER_UP) {
		return;
	}
	sim_tell(member->env.world, member->name, "is asked to stop");
	member->newest_id = sim_member_newest_known(member);
	member->state = SIM_MEMBER_STOPPING;
	sim_event_after(member->env.world, &member->late, STOP_LATE_NS);
	sim_env_enter(&member->env, false);
	blx__node_shut(member->node, STOP_MS, on_stopped, member);
	sim_env_leave(&member->env);
}

bool sim_member_has_slow_disk(const struct sim_member *member, uint64_t since_ns)
{
	const struct sim_queue *queue = &member->env.queues[BLX__QUEUE_DISK];

	return queue->stall_until_ns > since_ns ||
	       queue->pace.low_ns > member->cluster->plan->disk.low_ns;
}

int64_t sim_member_time_ms(struct sim_member *member)
{
	int64_t wall = blx__wall_ms(&member->env.env);
	int64_t cluster = blx__machine_time_ms(blx__node_machine(member->node));

	if (member->cluster->plan->has_wrong_clock) {
		return blx__node_time_ms(member->node);
	}
	return wall > cluster ? wall : cluster;
}
