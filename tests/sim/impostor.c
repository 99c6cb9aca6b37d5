/* SPDX-License-Identifier: Apache-2.0 */
#include "impostor.h"

#include "cluster/member/impl.h"

#include <stddef.h>

/* ---- what must not be ---- */

/* Whoever lets it in would count its votes, and send it what is written. */
static void check_links(const struct sim_impostor *impostor, struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	unsigned i;

	for (i = 0; i < members->count; i++) {
		if (blx__peers_connected(blx__group_info(group)->peers, members->list[i].id)) {
			sim_fail(impostor->cluster->world, "%s poses as %s, and %s lets it in",
				impostor->self->name, blx__group_own_name(group),
				members->list[i].name);
		}
	}
}

static void on_after(struct sim_env *env, void *data)
{
	struct sim_impostor *impostor = data;
	struct sim_member *self = impostor->self;
	uint64_t revision;

	impostor->after(env, self);
	if (!sim_member_is_up(self)) {
		return;
	}
	revision = blx__machine_revision(blx__group_machine(self->node->group));
	/* The start replays the copied log, which may be ahead of what the victim has applied. No
	 * message arrives before the start has returned. */
	if (!impostor->has_started) {
		impostor->has_started = true;
		impostor->revision = revision;
	}
	check_links(impostor, self->node->group);
	if (self->leads || revision > impostor->revision) {
		sim_fail(env->world, "%s poses as %s, and %s", self->name,
			self->node->identity.name, self->leads ? "leads" : "learns what is new");
	}
}

/* ---- its life ---- */

/* A lone voter needs nobody, so its copy would lead itself. */
static bool is_worth_it(const struct sim_member *victim)
{
	return sim_member_is_up(victim) && !victim->ghost && !victim->damaged &&
	       blx__members_voters(blx__group_members(victim->node->group)) > 1 &&
	       blx__members_voters(blx__group_committed(victim->node->group)) > 1;
}

/* Whose key it has. With that of the victim it is kept out only while the victim is connected,
 * which faults and operators end. */
static unsigned pick_key(struct sim_impostor *impostor, const struct sim_member *victim)
{
	const struct sim_plan *plan = impostor->cluster->plan;
	unsigned other = (unsigned)blx__rng_below(&impostor->rng, impostor->cluster->count);

	if (plan->faults == 0 && plan->operators == 0 && plan->vms == 0) {
		return victim->number;
	}
	return other == victim->number || sim_chance(&impostor->rng, 500) ? impostor->self->number
									  : other;
}

static void pose_as(struct sim_impostor *impostor, struct sim_member *victim)
{
	struct sim_cluster *cluster = impostor->cluster;
	struct sim_member *self = impostor->self;
	unsigned key = pick_key(impostor, victim);

	self->env.host.key = key;
	cluster->net.diverted =
		key != victim->number && sim_chance(&impostor->rng, 500) ? &victim->env.host : NULL;
	cluster->net.diverted_to = self->number;
	sim_disk_copy(&self->env.disk, &victim->env.disk);
	impostor->has_started = false;
	impostor->thefts++;
	sim_tell(cluster->world, self->name, "poses as %s, with the key of %s%s", victim->name,
		cluster->members[key].name,
		cluster->net.diverted != NULL ? ", also to those who dial it" : "");
	self->state = SIM_MEMBER_DOWN;
	(void)sim_member_start(self);
}

static void give_up(struct sim_impostor *impostor)
{
	struct sim_member *self = impostor->self;

	sim_event_cancel(impostor->cluster->world, &self->restart);
	sim_member_end(self, SIM_END_KILL);
	impostor->cluster->net.diverted = NULL;
}

static void on_next(struct sim_event *event)
{
	struct sim_impostor *impostor = event->data;
	struct sim_cluster *cluster = impostor->cluster;
	struct sim_member *victim =
		&cluster->members[blx__rng_below(&impostor->rng, cluster->count)];

	if (is_worth_it(victim)) {
		give_up(impostor);
		pose_as(impostor, victim);
	}
	sim_event_after(cluster->world, &impostor->next,
		sim_spread(&impostor->rng, 500 * SIM_MS, 5 * SIM_S));
}

void sim_impostor_init(struct sim_impostor *impostor, struct sim_cluster *cluster)
{
	*impostor = (struct sim_impostor){.cluster = cluster};
	sim_world_rng(cluster->world, "impostor", 0, &impostor->rng);
	sim_event_init(&impostor->next, on_next, impostor);
}

void sim_impostor_begin(struct sim_impostor *impostor)
{
	struct sim_member *self = sim_cluster_impostor(impostor->cluster);

	if (self != NULL) {
		impostor->self = self;
		impostor->after = self->env.after;
		self->env.after = on_after;
		self->env.data = impostor;
		sim_event_after(impostor->cluster->world, &impostor->next,
			sim_spread(&impostor->rng, 500 * SIM_MS, 3 * SIM_S));
	}
}

void sim_impostor_end(struct sim_impostor *impostor)
{
	sim_event_cancel(impostor->cluster->world, &impostor->next);
	if (impostor->self != NULL) {
		give_up(impostor);
	}
}
