/* SPDX-License-Identifier: Apache-2.0 */
#include "conditions.h"

#include "address.h"
#include "cluster/group/clone_v5.h"
#include "cluster/member/impl.h"
#include "workload/member/module.h"

/* "manager" in the table of docs/operate/failover.md. */
#define MANAGER_NS (9 * SIM_S)

static uint64_t now_of(const struct sim_conditions *conditions)
{
	return conditions->cluster->world->now_ns;
}

static struct sim_finding erratic(enum sim_excuse excuse)
{
	return (struct sim_finding){.is = SIM_HOST_ERRATIC, .excuse = excuse};
}

/* The beginning and the end of a fault restart the clocks, and an erratic fault holds them. */
static void finding_update(struct sim_finding *finding, struct sim_finding found, uint64_t now_ns)
{
	sim_restart_merge(&finding->since, found.since);
	if (found.is != finding->is || found.is == SIM_HOST_ERRATIC) {
		sim_restart_at(
			&finding->since, now_ns, sim_first_excuse(found.excuse, finding->excuse));
	}
	finding->is = found.is;
	finding->excuse = found.excuse;
}

/* ---- a member by itself --------------------------------------------------------- */

/* A fault counts if it has lasted beyond the last update. */
static struct sim_finding examine_process(const struct sim_member *host, uint64_t last_ns)
{
	static const struct sim_finding silent = {SIM_HOST_SILENT, SIM_EXCUSE_HOST_FAULT};
	static const struct sim_finding diskless = {SIM_HOST_DISKLESS, SIM_EXCUSE_HOST_FAULT};
	const struct sim_disk *disk = &host->env.disk;

	if ((disk->faults & SIM_DISK_READ_ONLY) != 0) {
		return diskless; /* its member ends at its first write */
	}
	if (host->state == SIM_MEMBER_STOPPING) {
		return erratic(SIM_EXCUSE_SHUTDOWN);
	}
	if (!sim_member_is_up(host) || host->ghost || host->env.paused_until_ns > last_ns) {
		return silent;
	}
	if (sim_member_has_slow_disk(host, last_ns)) {
		return erratic(SIM_EXCUSE_SLOW_DISK);
	}
	if ((disk->faults & SIM_DISK_FULL) != 0 ||
		disk->capacity != host->cluster->plan->disk_bytes) {
		return diskless;
	}
	return (struct sim_finding){.is = SIM_HOST_SOUND};
}

static void process_update(struct sim_conditions *conditions, const struct sim_member *host)
{
	struct sim_host_condition *condition = &conditions->hosts[host->number];
	struct sim_finding found = examine_process(host, conditions->updated_ns);
	bool has_run = condition->incarnation != host->incarnation ||
		       condition->initial != host->name[0] ||
		       condition->paused_until_ns != host->env.paused_until_ns;
	bool was_away = condition->process.is == SIM_HOST_SILENT ||
			condition->process.is == SIM_HOST_DISKLESS;

	if (has_run || (was_away && found.is != condition->process.is)) {
		condition->woke_ns = now_of(conditions);
		sim_restart_at(&found.since, now_of(conditions),
			sim_first_excuse(found.excuse, SIM_EXCUSE_RECONNECT));
	}
	if (has_run || (found.is != SIM_HOST_SOUND && host->state != SIM_MEMBER_GONE)) {
		conditions->injected_ns = now_of(conditions);
	}
	condition->incarnation = host->incarnation;
	condition->initial = host->name[0];
	condition->paused_until_ns = host->env.paused_until_ns;
	finding_update(&condition->process, found, now_of(conditions));
}

/* ---- all of a host -------------------------------------------------------------- */

static struct sim_finding examine_member(const struct sim_conditions *conditions,
	const struct sim_member *host, const struct sim_member *leader)
{
	struct sim_finding found = sim_links_examine(
		conditions, host->number, leader != NULL ? leader->number : host->number);

	if (found.is != SIM_HOST_SOUND || leader == NULL) {
		return found;
	}
	if (!sim_cluster_has(host->cluster, host)) {
		found.excuse = SIM_EXCUSE_NO_MEMBER;
	} else if (conditions->groups[0].lagged_ns[host->number] == now_of(conditions)) {
		found.excuse = SIM_EXCUSE_REPLICA_LAGS;
	}
	found.is = found.excuse != SIM_JUDGED ? SIM_HOST_ERRATIC : SIM_HOST_SOUND;
	return found;
}

static bool has_erratic_manager(const struct sim_manager *manager, uint64_t last_ns)
{
	bool is = manager->lost_until_ns > last_ns || manager->jobs.busy_until_ns > last_ns ||
		  manager->jobs.bus_until_ns > last_ns;

	for (unsigned i = 0; !is && i < manager->copies->count; i++) {
		is = sim_address_keeper_hangs(&manager->list[i]);
	}
	return is;
}

/* No exclusive unit starts or is bound until the guard's countdown is over. The stops at its
 * beginning are judged like any other. */
static bool awaits_guard(struct sim_manager *manager)
{
	return sim_guard_is_ending(manager) &&
	       sim_manager_boot_ns(manager) > manager->guard.ended_ns + SIM_S;
}

static bool awaits_fence(const struct sim_member *host)
{
	const struct blx__steward *steward = &blx__migration_add(host->node)->steward;

	return steward->is_refused || blx__clone_is_suspected(host->node->group);
}

static struct sim_finding examine_host(
	struct sim_conditions *conditions, struct sim_member *host, bool has_stall)
{
	const struct sim_host_condition *condition = &conditions->hosts[host->number];

	if (condition->member.is == SIM_HOST_SILENT) {
		return condition->member;
	}
	if (sim_manager_shuts_down(&host->manager)) {
		conditions->injected_ns = now_of(conditions);
		return erratic(SIM_EXCUSE_SHUTDOWN);
	}
	if (has_stall) {
		conditions->injected_ns = now_of(conditions);
		return erratic(SIM_EXCUSE_MANAGER_HANGS);
	}
	if (condition->has_sound_member && awaits_guard(&host->manager)) {
		return erratic(SIM_EXCUSE_GUARD_COUNTDOWN);
	}
	if (condition->has_sound_member && awaits_fence(host)) {
		return (struct sim_finding){
			.is = SIM_HOST_DISKLESS, .excuse = SIM_EXCUSE_BOOT_WAIT};
	}
	return condition->has_sound_member && condition->refusal != SIM_JUDGED
		       ? erratic(condition->refusal)
		       : condition->member;
}

/* A host that can write reports a manager that hangs. The end of the hang restarts the times. */
static void sight_update(struct sim_conditions *conditions, struct sim_member *host, bool has_stall)
{
	struct sim_host_condition *condition = &conditions->hosts[host->number];
	uint64_t now_ns = now_of(conditions);

	sim_restart_merge(&condition->sight.since, condition->member.since);
	finding_update(&condition->sight, examine_host(conditions, host, false), now_ns);
	if (condition->sight.is != SIM_HOST_SOUND && condition->stalled_ns != 0) {
		sim_restart_at(&condition->sight.since, now_ns, condition->sight.excuse);
	}
	if (has_stall && (condition->stalled_ns == 0 || condition->sight.since.at_ns == now_ns)) {
		condition->stalled_ns = now_ns;
	}
	if (condition->stalled_ns != 0 &&
		(!has_stall || now_ns <= condition->stalled_ns + MANAGER_NS ||
			now_ns <= host->manager.jobs.hangs_ns + MANAGER_NS / 3)) {
		condition->blind_ns = now_ns;
	}
	condition->stalled_ns = has_stall ? condition->stalled_ns : 0;
}

/* Without a leader, a host that is cut off counts as sound. It has renewed no lease all the same.
 */
static void change_update(struct sim_conditions *conditions, const struct sim_member *host)
{
	struct sim_host_condition *condition = &conditions->hosts[host->number];
	enum sim_condition is = sim_is_gray(condition->excuse) ? SIM_HOST_SOUND : condition->is;

	if (condition->changed_to == SIM_HOST_SILENT &&
		(is == SIM_HOST_SILENT || conditions->leader == NULL) &&
		sim_links_are_cut(conditions, host->number)) {
		return;
	}
	if (is != condition->changed_to) {
		sim_restart_at(&condition->changed, now_of(conditions), condition->since.excuse);
	} else if (is != SIM_HOST_SOUND) {
		sim_restart_merge(&condition->changed, condition->since);
	}
	sim_restart_at(&condition->changed, condition->woke_ns, condition->since.excuse);
	condition->changed_to = is;
}

static void host_update(
	struct sim_conditions *conditions, struct sim_member *host, const struct sim_member *leader)
{
	struct sim_host_condition *condition = &conditions->hosts[host->number];
	struct sim_finding all = {condition->is, condition->excuse, condition->since};
	bool has_stall = has_erratic_manager(&host->manager, conditions->updated_ns);

	finding_update(
		&condition->member, examine_member(conditions, host, leader), now_of(conditions));
	condition->has_sound_member = condition->member.is == SIM_HOST_SOUND;
	sim_restart_merge(&all.since, condition->member.since);
	finding_update(&all, examine_host(conditions, host, has_stall), now_of(conditions));
	sight_update(conditions, host, has_stall);
	condition->is = all.is;
	condition->excuse = all.excuse;
	condition->since = all.since;
	change_update(conditions, host);
}

void sim_conditions_update(struct sim_conditions *conditions)
{
	struct sim_cluster *cluster = conditions->cluster;

	/* A restore is in flight until its last host has joined. */
	if (sim_links_update(conditions) || cluster->are_guests_paused) {
		conditions->injected_ns = now_of(conditions);
	}
	for (unsigned i = 0; i < cluster->count; i++) {
		process_update(conditions, &cluster->members[i]);
	}
	sim_quorums_update(conditions);
	for (unsigned i = 0; i < cluster->count; i++) {
		host_update(conditions, &cluster->members[i], conditions->leader);
	}
	conditions->updated_ns = now_of(conditions);
}

enum sim_excuse sim_conditions_excuse(
	const struct sim_conditions *conditions, unsigned host, uint64_t for_ns)
{
	struct sim_restart since = sim_conditions_since(conditions, host);

	if (conditions->leader == NULL) {
		return SIM_EXCUSE_NO_QUORUM;
	}
	return sim_first_excuse(conditions->hosts[host].excuse,
		since.at_ns + for_ns > conditions->updated_ns ? since.excuse : SIM_JUDGED);
}
