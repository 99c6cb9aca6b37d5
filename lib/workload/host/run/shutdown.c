/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/shutdown.h"

#include "core/base/log.h"
#include "core/base/time.h"
#include "workload/host/run/agent_impl.h"
#include "workload/host/run/workload_records.h"
#include "workload/host/run/workloads.h"
#include "store/record/table/names.h"
#include "systemd/units/parts.h"
#include "systemd/units/release_time.h"

#include <stdio.h>
#include <string.h>

/* systemd calls itself "stopping" while this unit is active or has a job. */
#define TARGET "shutdown.target"

/* How long a stop of the member waits for the manager's answer, or for its own loop. Both are at
 * their slowest while a host shuts down, and to give up costs a failover. So this only bounds a
 * hang, and ends before the 30 s of blixard.service. */
#define ANSWER_NS (15 * BLX__NS_PER_S)

/* How long the handover waits for a leader, at least, and for a manager that is lost. */
#define PATIENCE_NS (3 * BLX__NS_PER_S)
#define ELECTIONS   3

/* Interval between two scans of the workloads of other members. */
#define VOTE_NS (50 * BLX__NS_PER_MS)

/* A time that has passed, but is not 0. */
#define OVER_NS 1

static struct blx__agent_entry *entry_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__agent_entry, link);
}

/* ---- the units of the host ------------------------------------------------------- */

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	struct blx__shutdown_probe *probe = watch->data;
	struct blx__agent *agent = probe->shutdown->agent;

	probe->is_answered = true;
	if (status->active != BLX_UNIT_LOST) {
		probe->read_ns = probe->watched_ns;
		probe->is_down = !status->job && (status->active == BLX_UNIT_INACTIVE ||
							 status->active == BLX_UNIT_HAS_FAILED);
		probe->was_up = probe->was_up || blx__unit_is_up(status);
		probe->restarts = probe->restarts || strcmp(status->sub, BLX__SUB_RESTARTS) == 0;
	}
	agent->ops->wake(agent->data);
}

static void probe_init(
	struct blx__shutdown_probe *probe, struct blx__shutdown *shutdown, const char *unit)
{
	*probe = (struct blx__shutdown_probe){.shutdown = shutdown, .is_down = true};
	(void)snprintf(probe->unit, sizeof probe->unit, "%s", unit);
	probe->watch = (struct blx__unit_watch){.manager = "",
		.unit = probe->unit,
		.is_probe = true,
		.changed = on_changed,
		.data = probe};
}

/* A new watch gives a status that is not older than this call. */
static void probe_watch(struct blx__shutdown_probe *probe)
{
	const struct blx__agent *agent = probe->shutdown->agent;
	struct blx__units *units = agent->units;
	blx_error error = BLX_ERROR_INIT;

	if (probe->is_watched) {
		units->ops->unwatch(units, &probe->watch);
	}
	probe->watched_ns = agent->ops->mono_ns(agent->data);
	probe->is_answered = false;
	probe->is_watched = units->ops->watch(units, &probe->watch, &error) == 0;
}

static struct blx__shutdown_probe *user_find(struct blx__shutdown *shutdown, const char *manager)
{
	size_t i;

	for (i = 0; i < shutdown->users_count; i++) {
		if (strcmp(shutdown->users[i].manager, manager) == 0) {
			return &shutdown->users[i];
		}
	}
	return NULL;
}

/* A user's bus ends before the user's units do. Only the end of user@UID.service shows that they
 * have stopped, and only if that unit was the manager. */
static void user_watch(struct blx__shutdown *shutdown, struct blx__agent_entry *entry)
{
	struct blx__shutdown_probe *probe = user_find(shutdown, entry->manager);
	char unit[sizeof probe->unit];

	if (probe == NULL && blx__agent_is_own(&entry->wish) &&
		shutdown->users_count < BLX__SHUTDOWN_USERS_MAX &&
		blx__manager_uid(entry->manager) >= 0) {
		probe = &shutdown->users[shutdown->users_count++];
		(void)snprintf(unit, sizeof unit, "user@%u.service",
			(unsigned)blx__manager_uid(entry->manager));
		probe_init(probe, shutdown, unit);
		memcpy(probe->manager, entry->manager, sizeof probe->manager);
		probe_watch(probe);
	}
	entry->has_no_manager =
		shutdown->agent->shuts_down && probe != NULL && probe->was_up && probe->is_down;
}

/* An installed unit that a shutdown has stopped looks like one that has succeeded, and its status
 * may arrive before the target's. systemd queues both jobs at once, so a read of the target that
 * begins after the unit's end shows the shutdown. */
static void check_end_of_run(struct blx__shutdown *shutdown, struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = shutdown->agent;
	struct blx__shutdown_probe *target = &shutdown->target;
	bool has_ended =
		entry->state.job.claims == 0 && !entry->start.busy && blx__agent_is_down(entry);
	/* A user's manager may be the only one that this member can reach. */
	bool is_unreadable =
		!target->is_watched ||
		(entry->manager[0] != '\0' && target->is_answered && target->read_ns == 0);

	if (is_unreadable || entry->wish.is_workload || target->read_ns > entry->state.changed_ns) {
		entry->may_shut_down = false;
	} else if (has_ended && target->is_answered &&
		   target->watched_ns <= entry->state.changed_ns &&
		   agent->ops->mono_ns(agent->data) > entry->state.changed_ns) {
		probe_watch(target);
	}
}

/* Returns whether the member hands over because it stops, whatever its host does. */
static bool is_leaving(const struct blx__shutdown *shutdown)
{
	return shutdown->workloads != NULL && shutdown->is_waiting;
}

void blx__shutdown_init(struct blx__shutdown *shutdown, struct blx__agent *agent)
{
	shutdown->agent = agent;
	agent->watches_shutdown = true;
	probe_init(&shutdown->target, shutdown, TARGET);
	probe_init(&shutdown->member, shutdown, BLX__MEMBER_UNIT);
}

void blx__shutdown_watch(struct blx__shutdown *shutdown)
{
	struct blx__agent *agent = shutdown->agent;
	struct blx__agent_entry *entry;

	if (!shutdown->target.is_watched) {
		probe_watch(&shutdown->target);
	}
	if (!agent->shuts_down && !shutdown->target.is_down) {
		blx__log(BLX__LOG_INFO, "agent", "%s: the host shuts down", agent->node);
	}
	agent->shuts_down = !shutdown->target.is_down || is_leaving(shutdown);
	blx__agent_foreach_awake (entry, agent) {
		if (entry->manager[0] != '\0') {
			user_watch(shutdown, entry);
		}
		if (entry->may_shut_down && entry->wish.job_state == BLX__JOB_CLAIMED) {
			check_end_of_run(shutdown, entry);
		}
	}
}

/* ---- the stop of the member ------------------------------------------------------ */

static bool is_silent(
	struct blx__shutdown *shutdown, const struct blx__agent_entry *entry, uint64_t now)
{
	const struct blx__shutdown_probe *user = user_find(shutdown, entry->manager);
	/* The handover itself renews the watch, which must then gate the unit. */
	uint64_t patience_ns = entry->watching && !entry->known ? ANSWER_NS : PATIENCE_NS;

	return !blx__agent_is_answered(entry) && now - entry->silent_ns >= patience_ns &&
	       (user == NULL || !user->was_up);
}

/* Returns whether the service's record says that it may run here. */
static bool is_here(const struct blx__agent_wish *wish)
{
	bool is_reported = wish->seen == BLX_SERVICE_STOPPED || wish->seen == BLX_SERVICE_FAILED;

	return wish->owned || wish->left || (wish->here && !is_reported);
}

/* Returns whether the service waits for this host, and the host can still do its part. */
static bool is_awaited(
	struct blx__shutdown *shutdown, const struct blx__agent_entry *entry, uint64_t now)
{
	return is_here(&entry->wish) && !is_silent(shutdown, entry, now) &&
	       !entry->wish.is_suspended;
}

/* Returns whether the end of the lease could reset the host for this unit. */
static bool risks_reset(const struct blx__agent_entry *entry)
{
	const struct blx__unit_parts *parts = &entry->watch.parts;

	return (blx__unit_needs_reset(parts) || (entry->wish.vm && entry->has_disks)) &&
	       !blx__agent_is_down(entry);
}

/* The time of a unit counts from the stop of its dependents. However late it is down, the
 * slack for the report counts from then. */
static uint64_t deadline_of(
	const struct blx__shutdown *shutdown, const struct blx__agent_entry *entry)
{
	uint64_t queued_ns = entry->next_stop.queued_ns;
	uint64_t stop_ns = (queued_ns > shutdown->began_ns ? queued_ns : shutdown->began_ns) +
			   blx__shutdown_limit_ns(blx__agent_planned_stop_ms(&entry->wish));
	uint64_t report_ns = entry->state.changed_ns + BLX__SHUTDOWN_SLACK_NS;

	if (risks_reset(entry)) {
		return stop_ns + BLX__RELEASE_NS;
	}
	return blx__agent_is_down(entry) && report_ns > stop_ns ? report_ns : stop_ns;
}

/* The services that wait for this host. */
struct awaited {
	bool has_any;
	bool risks_reset;
	uint64_t deadline_ns; /* of the last one */
};

static struct awaited awaited_of(struct blx__shutdown *shutdown, uint64_t now)
{
	struct awaited awaited = {.deadline_ns = shutdown->began_ns + blx__shutdown_limit_ns(0)};
	struct blx__list *at;

	blx__list_foreach (at, &shutdown->agent->entries) {
		if (is_awaited(shutdown, entry_of(at), now)) {
			uint64_t deadline_ns = deadline_of(shutdown, entry_of(at));

			awaited.has_any = true;
			awaited.risks_reset = awaited.risks_reset || risks_reset(entry_of(at));
			if (deadline_ns > awaited.deadline_ns) {
				awaited.deadline_ns = deadline_ns;
			}
		}
	}
	return awaited;
}

/* Returns why the handover cannot be completed; NULL: it still can. To give up ends the renewals,
 * so a host that risks a reset waits for a leader as long as it has its lease. */
static const char *obstacle_of(const struct blx__shutdown *shutdown,
	const struct blx__shutdown_view *view, struct awaited awaited, uint64_t now)
{
	uint64_t alone_ns = now - shutdown->connected_ns;

	if (!view->can_announce) {
		return "the cluster version is below 4";
	}
	if (alone_ns >= PATIENCE_NS && alone_ns >= ELECTIONS * view->election_ns &&
		!(awaited.risks_reset && shutdown->agent->lease_until_ns > now)) {
		return "the host has no leader, or no lease";
	}
	if (now >= awaited.deadline_ns) {
		return "they have not stopped in time";
	}
	return NULL;
}

/* A replica that lags may lack that a service was given to this host, or has left maintenance. */
static bool knows_its_services(const struct blx__agent *agent)
{
	return !agent->shards.has_doubts &&
	       (!agent->shards.is_sharded || agent->ops->is_current == NULL ||
		       agent->ops->is_current(agent->data));
}

/* Once the record says shutting_down, the node gets no further service. */
static bool is_handing_over(
	struct blx__shutdown *shutdown, const struct blx__shutdown_view *view, uint64_t now)
{
	const struct blx__agent *agent = shutdown->agent;
	struct awaited awaited = awaited_of(shutdown, now);
	const char *obstacle = obstacle_of(shutdown, view, awaited, now);

	shutdown->is_given_up = obstacle != NULL;
	if (obstacle != NULL && awaited.has_any) {
		blx__log(BLX__LOG_WARN, "agent", "%s: leaves what it runs to a failover: %s",
			agent->node, obstacle);
	}
	return obstacle == NULL &&
	       (awaited.has_any || view->announced_at == 0 ||
		       agent->revision < view->announced_at || !knows_its_services(agent));
}

static bool is_vote_needed(
	struct blx__shutdown *shutdown, const struct blx__shutdown_view *view, uint64_t now)
{
	if (now - shutdown->connected_ns >= view->election_ns) {
		return false; /* the majority is gone anyway */
	}
	if (now >= shutdown->vote_due_ns &&
		blx__workloads_need_vote(view->group, now - shutdown->began_ns)) {
		shutdown->vote_due_ns = now + VOTE_NS;
	}
	return now < shutdown->vote_due_ns;
}

/* Runs end with the process. So those that the cluster does not take get their stop here, while
 * they may still have a lease. */
static bool is_leave_pending(struct blx__shutdown *shutdown, const struct blx__shutdown_view *view,
	bool awaits_cluster, uint64_t now)
{
	bool has_runs = blx__workloads_are_stopping(shutdown->workloads);

	if (!awaits_cluster || !view->has_leader) {
		blx__workloads_stop_all(shutdown->workloads);
	}
	if (has_runs && !view->has_leader) {
		shutdown->is_unsaved = true;
	} else if (!has_runs && view->has_leader) {
		shutdown->is_unsaved = false; /* it was only an election */
	}
	return awaits_cluster || has_runs || is_vote_needed(shutdown, view, now);
}

/* ---- the end of the boot --------------------------------------------------------- */

/* Only a process that has had a lease, or stands down, knows all units of its host. */
static bool knows_all_units(const struct blx__agent *agent)
{
	return agent->found && !agent->lacks_own && !agent->shards.has_doubts;
}

/* Without a service manager, nothing outlives the member. */
static bool may_retire(const struct blx__shutdown *shutdown, const struct blx__shutdown_view *view)
{
	return view->boot != NULL && knows_all_units(shutdown->agent) &&
	       (!shutdown->target.is_down ||
		       (is_leaving(shutdown) && shutdown->workloads->host_units == NULL));
}

/* Returns whether an exclusive unit may run, or may still pass its gate. */
static bool may_run(const struct blx__agent_entry *entry, uint64_t now)
{
	bool is_down = blx__agent_is_down(entry) ||
		       (entry->has_no_manager && !blx__agent_is_answered(entry));
	bool may_start =
		entry->start.busy || (entry->may_be_held && entry->agent->lease_until_ns > now);

	return !entry->wish.shared && !entry->loser && entry->refused.code != BLX_EINVAL &&
	       (is_here(&entry->wish) || entry->wish.receiving || entry->stray ||
		       entry->inherited) &&
	       (!is_down || may_start);
}

bool blx__shutdown_leaves_no_unit(const struct blx__shutdown *shutdown)
{
	const struct blx__agent *agent = shutdown->agent;
	uint64_t now = agent->ops->mono_ns(agent->data);
	struct blx__list *at;

	if (!knows_all_units(agent) || !agent->held || agent->holding) {
		return false;
	}
	blx__list_foreach (at, &agent->entries) {
		const struct blx__agent_entry *entry = entry_of(at);

		if (!entry->wish.is_workload && (entry->is_held || may_run(entry, now))) {
			return false;
		}
	}
	return true;
}

/* Returns whether the member's stop waits. A program's runs have had their time already. */
static bool end_boot(
	struct blx__shutdown *shutdown, const struct blx__shutdown_view *view, uint64_t now)
{
	struct blx__list *at;
	bool has_units = false;

	if (view->boot == NULL || view->boot->state != BLX__BOOT_RUNNING) {
		return view->boot != NULL && view->boot->state == BLX__BOOT_ENDING &&
		       now - shutdown->ended_ns < PATIENCE_NS;
	}
	blx__list_foreach (at, &shutdown->agent->entries) {
		const struct blx__agent_entry *entry = entry_of(at);

		if (!may_run(entry, now)) {
			continue;
		}
		if (is_silent(shutdown, entry, now) ||
			(entry->wish.is_workload && blx__agent_is_answered(entry) &&
				!blx__agent_is_down(entry)) ||
			now >= deadline_of(shutdown, entry)) {
			return false;
		}
		has_units = true;
	}
	if (!has_units) {
		shutdown->ended_ns = now;
		blx__boot_end(view->boot, view->wake);
	}
	return true;
}

/* Call when the handover is over. Returns whether the member's stop waits. */
static bool retire(
	struct blx__shutdown *shutdown, const struct blx__shutdown_view *view, uint64_t now)
{
	struct blx__agent *agent = shutdown->agent;

	if (!agent->is_retired && may_retire(shutdown, view)) {
		agent->is_retired = true;
		agent->hold_due = true;
		agent->ops->wake(agent->data);
	}
	return agent->is_retired && !agent->ending && end_boot(shutdown, view, now);
}

/* ---- a restart of the member ------------------------------------------------------ */

/* Returns whether a unit would stop if the next member needed more than a short lease. */
static bool needs_longer_lease(const struct blx__shutdown *shutdown)
{
	const struct blx__agent *agent = shutdown->agent;
	struct blx__list *at;

	if (agent->lease_ns >= BLX__RESTART_LEASE_NS || agent->shuts_down || is_leaving(shutdown) ||
		!blx__agent_is_licensed(agent)) {
		return false;
	}
	blx__list_foreach (at, &agent->entries) {
		if (entry_of(at)->is_held && !entry_of(at)->wish.is_workload) {
			return true;
		}
	}
	return false;
}

bool blx__shutdown_awaits_restart(const struct blx__shutdown *shutdown)
{
	return shutdown->member.restarts;
}

/* Returns whether the member's stop waits until the guard has that lease. Any other stop keeps the
 * usual one, and so the usual time of a failover. */
static bool prepares_restart(const struct blx__shutdown *shutdown, uint64_t now)
{
	const struct blx__shutdown_probe *member = &shutdown->member;

	return member->is_watched && (!member->is_answered || member->restarts) &&
	       shutdown->agent->held_until_ns < shutdown->began_ns + BLX__RESTART_LEASE_NS &&
	       blx__agent_is_licensed(shutdown->agent) && now - shutdown->began_ns < PATIENCE_NS;
}

/* ---- each step ------------------------------------------------------------------- */

bool blx__shutdown_is_asked(const struct blx__shutdown *shutdown)
{
	return atomic_load(&shutdown->wait_until_ns) > OVER_NS;
}

void blx__shutdown_step(struct blx__shutdown *shutdown, const struct blx__shutdown_view *view)
{
	const struct blx__agent *agent = shutdown->agent;
	uint64_t now = agent->ops->mono_ns(agent->data);
	bool waits;

	if (!shutdown->is_waiting) { /* the signal may have overtaken the watch */
		shutdown->is_waiting = true;
		shutdown->began_ns = now;
		shutdown->connected_ns = now;
		probe_watch(&shutdown->target);
		if (needs_longer_lease(shutdown)) {
			probe_watch(&shutdown->member);
		}
	}
	if (view->has_leader && blx__agent_is_licensed(agent)) {
		shutdown->connected_ns = now;
	}
	if (is_leaving(shutdown) && (agent->lease_until_ns == 0 || view->is_removed)) {
		shutdown->is_given_up = true; /* the cluster has nothing to take */
	}
	waits = (!shutdown->target.is_down || is_leaving(shutdown)) && !agent->stands_down &&
		!agent->is_retired && !shutdown->is_given_up &&
		is_handing_over(shutdown, view, now);
	if (is_leaving(shutdown) && !agent->is_retired) {
		waits = is_leave_pending(shutdown, view, waits, now);
	}
	if (waits || retire(shutdown, view, now) ||
		(view->has_leader && prepares_restart(shutdown, now))) {
		atomic_store(&shutdown->wait_until_ns, now + ANSWER_NS);
	} else if (!shutdown->target.is_down || shutdown->target.is_answered ||
		   !shutdown->target.is_watched || is_leaving(shutdown)) {
		atomic_store(&shutdown->wait_until_ns, OVER_NS);
	}
}

bool blx__shutdown_delays_stop(struct blx__shutdown *shutdown, uint64_t now_ns)
{
	uint64_t none = 0;

	if (shutdown->agent == NULL) {
		return false;
	}
	(void)atomic_compare_exchange_strong(&shutdown->wait_until_ns, &none, now_ns + ANSWER_NS);
	return now_ns < atomic_load(&shutdown->wait_until_ns);
}
