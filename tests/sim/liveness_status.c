/* SPDX-License-Identifier: Apache-2.0 */
/* No member is falsely reported as current or as healthy. See liveness.h. */
#include "liveness.h"

#include "availability.h"
#include "cluster/group/contact.h"
#include "cluster/member/impl.h"
#include "groups.h"

#include <jansson.h>
#include <string.h>

#define ASK_NS SIM_S

/* The leader notices within two of its periods that a member stores nothing (member/lagging.h). */
#define LAG_NS (10 * SIM_S)

/* For how long each claim may be false after its documented time, in all. Two victims may lead in
 * turn, and each of their successors has to notice a lag by itself. */
#define CURRENT_NS (2 * SIM_S)
#define HEALTHY_NS (2 * LAG_NS)

typedef unsigned long long ull;

/* ---- current -------------------------------------------------------------------- */

/* The row "the quorum is lost" of docs/operate/failover.md. */
static uint64_t outdated_ns(const struct sim_liveness *liveness)
{
	return 5 * sim_liveness_election_ns(liveness) + SIM_S + 2 * liveness->gray.core_sync_ns;
}

static bool claims_current(const struct sim_member *member, struct blx__group *group)
{
	struct blx__currency currency = blx__group_currency(member->node->group);

	return group == member->node->group
		       ? !blx__currency_is_outdated(currency)
		       : blx__group_age_ms(group) <= blx__currency_limit_ms(currency);
}

/* Returns for how long the replica has lacked an entry that another one has applied. */
static uint64_t lag_ns(const struct sim_cluster *cluster, struct blx__group *group)
{
	const struct sim_log *log = &cluster->checks.logs[blx__group_number(group)];
	uint64_t index = blx__raft_applied(blx__group_raft(group));
	const struct sim_applied *lacked = NULL;

	while (lacked == NULL && index < log->last_index) {
		lacked = sim_log_applied(log, ++index);
	}
	return lacked != NULL ? cluster->world->now_ns - lacked->first_ns : 0;
}

/* TCP can hold a write up on one lossy link, while the leader hears a majority over the others. The
 * group could then commit, and no replica lacks anything. liveness_store.c judges that write. */
static bool awaits_lossy_link(const struct sim_liveness *liveness, unsigned group)
{
	const struct sim_member *leader = sim_gray_leader(liveness->cluster, group);
	struct blx__raft *raft;

	if (leader == NULL ||
		(liveness->gray.kinds_of[leader->number] & SIM_GRAY_LOSSY_LINKS) == 0) {
		return false;
	}
	raft = blx__group_raft(sim_groups_replica(leader, group)->group);
	return blx__raft_committed(raft) == blx__raft_last(raft);
}

/* Returns for how long a write has waited while the group has committed nothing. */
static uint64_t stuck_ns(const struct sim_liveness *liveness, unsigned group)
{
	uint64_t idle_ns = liveness->core_ns - liveness->status.committed_ns[group];
	uint64_t waiting_ns = liveness->writers[group].waiting_ns;

	return idle_ns < waiting_ns ? idle_ns : waiting_ns;
}

static void judge_current(
	struct sim_liveness *liveness, const struct sim_member *member, uint64_t step_ns)
{
	for (unsigned i = 0; i <= liveness->cluster->plan->groups; i++) {
		const struct blx__replica *replica = sim_groups_replica(member, i);
		bool lags;

		if (replica == NULL || !claims_current(member, replica->group)) {
			continue;
		}
		lags = lag_ns(liveness->cluster, replica->group) > outdated_ns(liveness);
		if (lags || stuck_ns(liveness, i) > outdated_ns(liveness)) {
			sim_liveness_spend(liveness, SIM_FALSELY_CURRENT,
				&liveness->status.current[member->number], step_ns, CURRENT_NS,
				"%s claims to be current in group %u, which %s for more than %llu "
				"ms",
				member->name, i,
				lags ? "has been ahead of it" : "has not committed",
				(ull)(outdated_ns(liveness) / SIM_MS));
			return;
		}
	}
}

/* ---- healthy -------------------------------------------------------------------- */

/* A member that keeps up, however slowly, stores what the leader had at some earlier poll. */
static void note_storing(struct sim_liveness *liveness, const struct sim_member *member)
{
	struct sim_status_judge *judge = &liveness->status;
	const struct sim_member *leader = sim_cluster_leader(liveness->cluster);

	if (leader != NULL && sim_member_is_up(member) &&
		blx__raft_stored(blx__group_raft(member->node->group)) >=
			judge->due_index[member->number]) {
		judge->due_index[member->number] =
			blx__raft_last(blx__group_raft(leader->node->group));
		judge->due_ns[member->number] = liveness->core_ns;
	}
}

static void judge_healthy(struct sim_liveness *liveness, const struct sim_member *member)
{
	struct sim_budget *budget = &liveness->status.healthy[member->number];
	uint64_t bound_ns = sim_later_ns(liveness->gray.times.degraded_ns, LAG_NS) + SIM_REPORT_NS;

	if (liveness->core_ns > liveness->status.due_ns[member->number] + bound_ns) {
		sim_liveness_spend(liveness, SIM_FALSELY_HEALTHY, budget, ASK_NS, HEALTHY_NS,
			"%s is reported as healthy, but has lacked an entry for %llu ms",
			member->name,
			(ull)((liveness->core_ns - liveness->status.due_ns[member->number]) /
				SIM_MS));
	}
}

static void on_turn(struct sim_guest *guest, struct sim_member *any)
{
	struct sim_liveness *liveness = ((struct sim_status_judge *)guest)->liveness;
	struct blx__buf body = {0};

	if (liveness->stage == SIM_LIVENESS_ON) {
		sim_guest_ask(guest, any, BLX__OP_HEALTH, &body, ASK_NS / SIM_MS);
	}
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_liveness *liveness = ((struct sim_status_judge *)guest)->liveness;
	json_t *health = NULL;
	json_t *entry;
	size_t i;

	sim_guest_turn_after(guest, ASK_NS);
	if (response != NULL && response->code == 0 && liveness->stage == SIM_LIVENESS_ON) {
		health = json_loadb((const char *)response->body, response->body_len, 0, NULL);
	}
	json_array_foreach(json_object_get(health, "members"), i, entry)
	{
		const char *name = json_string_value(json_object_get(entry, "name"));

		if (strcmp(json_string_value(json_object_get(entry, "health")), "Healthy") == 0) {
			judge_healthy(liveness, sim_host_named(liveness->cluster, name));
		}
	}
	json_decref(health);
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_status_init(struct sim_liveness *liveness, struct sim_guests *guests)
{
	liveness->status = (struct sim_status_judge){
		.guest = {.turn = on_turn, .answer = on_answer}, .liveness = liveness};
	sim_guest_init(&liveness->status.guest, guests, "health", 0);
}

void sim_status_begin(struct sim_liveness *liveness)
{
	sim_guest_turn_after(&liveness->status.guest, ASK_NS);
}

void sim_status_poll(struct sim_liveness *liveness, uint64_t step_ns)
{
	struct sim_status_judge *judge = &liveness->status;
	struct sim_cluster *cluster = liveness->cluster;

	for (unsigned i = 0; i <= cluster->plan->groups; i++) {
		if (judge->last_index[i] != cluster->checks.logs[i].last_index ||
			awaits_lossy_link(liveness, i)) {
			judge->last_index[i] = cluster->checks.logs[i].last_index;
			judge->committed_ns[i] = liveness->core_ns;
		}
	}
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *member = &cluster->members[i];

		note_storing(liveness, member);
		if (sim_member_is_up(member) && !sim_env_paused(&member->env)) {
			judge_current(liveness, member, step_ns);
		}
	}
}
