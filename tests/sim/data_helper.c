/* SPDX-License-Identifier: Apache-2.0 */
#include "data_helper.h"

#include "core/base/assert.h"
#include "datasets.h"

#include <stdlib.h>

#define HANG_STEP_NS (100 * SIM_MS)

static uint64_t delay_ns(struct sim_data_helper *helper)
{
	return sim_between(&helper->rng, 1, 30) * SIM_MS;
}

static bool hangs(const struct sim_member *member)
{
	return member->cluster->data_dirs.hosts[member->number].hangs;
}

static void order_free(struct sim_data_order *order)
{
	sim_event_cancel(order->helper->member->env.world, &order->event);
	blx__list_remove(&order->link);
	free(order);
}

/* ---- checks and stamps ---------------------------------------------------------- */

bool sim_data_helper_admits(const struct sim_unit *unit)
{
	const struct sim_member *member =
		blx__container_of(unit->manager, struct sim_member, manager);
	struct sim_dataset *set = sim_dataset_of(unit->manager->copies, unit->number);
	struct blx__data_claim claim;

	if (!unit->parts.has_data) {
		return true;
	}
	claim = (struct blx__data_claim){.service = set->name,
		.node = member->name,
		.path = set->path,
		.kind = set->kind,
		.stamp = set->hosts[member->number].checked};
	return !hangs(member) &&
	       blx__data_judge(&claim, &sim_dataset_find(set, member->number)->facts) ==
		       BLX__DATA_PASSES;
}

static void note_stamp(struct sim_data_order *order, const struct fake_dir *dir)
{
	const struct blx__data_stamp *stamp = &order->call->result.stamp;
	unsigned host = order->helper->member->number;
	struct sim_dataset *set = order->set;

	sim_dataset_touch(set, dir);
	sim_data_faults_aim(set->all, order->helper->member);
	set->hosts[host].checked = *stamp;
	if (order->call->verb == BLX__DATA_CLOSE) {
		set->hosts[host].used = *stamp;
	}
	set->hosts[host].is_inherited = false;
	if (order->call->claim.is_accepted) {
		unsigned slot = set->hosts[host].acceptances_count++ % SIM_ACCEPTANCES;

		set->hosts[host].acceptances[slot] =
			(struct sim_acceptance){.dir = dir, .id = stamp->id, .writes = dir->writes};
		set->may_need_operator = true;
	}
	if (set->kind == BLX__DATA_DRBD && (set->in_sync >> host & 1) != 0) {
		sim_replication_send(set, host);
	}
}

static void check(struct sim_data_order *order)
{
	struct sim_member *member = order->helper->member;
	struct blx__data_call *call = order->call;
	const struct fake_dir *dir = sim_dataset_find(order->set, member->number);

	(void)fake_data_perform(&member->cluster->data_dirs, member->number, call, &order->error);
	if (call->result.stamp.id != 0) {
		note_stamp(order, dir);
	} else if (call->verb == BLX__DATA_CLOSE && call->claim.stamp.id == 0 &&
		   call->result.refusal == BLX__DATA_PASSES) {
		order->set->hosts[member->number].checked = call->claim.stamp;
	}
	if (call->verb != BLX__DATA_SURVEY) {
		sim_tell(member->env.world, member->name, "  %s: stamp %lld %s%s", order->set->name,
			(long long)call->result.stamp.serial, call->result.why,
			order->error.message);
	}
}

/* ---- one process ---------------------------------------------------------------- */

static void step(struct sim_data_order *order)
{
	struct sim_data_helper *helper = order->helper;
	bool waits = order->call->verb == BLX__DATA_RECEIVE;
	bool dies = sim_chance(
		&helper->rng, waits ? helper->failure_chance / 8 : helper->failure_chance);

	order->has_ended = true;
	if (hangs(helper->member)) {
		(void)blx__error_set(&order->error, BLX_ETIMEOUT, "the helper has not answered");
		return;
	}
	if (!dies || sim_chance(&helper->rng, 500)) {
		if (order->call->migration != NULL) {
			order->has_ended = sim_data_transfer_step(order) || dies;
		} else {
			check(order);
		}
	}
	if (dies) {
		(void)blx__error_set(&order->error, BLX_ECONNECT, "the helper has ended");
	}
}

static void answer(struct sim_data_order *order)
{
	struct sim_member *member = order->helper->member;
	struct blx__data_call *call = order->call;
	blx_error error = order->error;

	if (call->verb == BLX__DATA_STAMP &&
		(error.code != 0 || call->result.refusal != BLX__DATA_PASSES)) {
		order->set->hosts[member->number].refused_ns = member->env.world->now_ns;
		order->set->all->counters[SIM_DATA_REFUSALS]++;
	}
	order->set->all->counters[SIM_DATA_CUT_COPIES] +=
		call->verb == BLX__DATA_SEND && error.code != 0;
	order_free(order);
	call->done(call, &error);
}

static void on_order(struct sim_event *event)
{
	struct sim_data_order *order = event->data;
	struct sim_member *member = order->helper->member;
	struct sim_env *env = &member->env;

	if (!order->has_ended && !order->has_progress) {
		bool waits = hangs(member) && env->world->now_ns < order->until_ns;

		if (!waits) {
			step(order);
		}
		sim_event_after(env->world, event, waits ? HANG_STEP_NS : delay_ns(order->helper));
	} else if (sim_env_wake(env, event)) {
		if (order->has_ended) {
			answer(order);
		} else {
			order->has_progress = false;
			sim_event_after(env->world, event, delay_ns(order->helper));
			order->call->progress(order->call);
		}
		sim_env_leave(env);
	}
}

static int on_call(struct blx__data_dirs *dirs, struct blx__data_call *call, blx_error *error)
{
	struct sim_data_helper *helper = (struct sim_data_helper *)dirs;
	struct sim_world *world = helper->member->env.world;
	struct sim_data_order *order = sim_alloc(sizeof *order);

	*order = (struct sim_data_order){.helper = helper,
		.set = sim_dataset_of(
			&helper->member->cluster->copies, (unsigned)sim_unit_number(call->unit)),
		.call = call,
		.until_ns = world->now_ns + call->timeout_ms * SIM_MS,
		.error = BLX_ERROR_INIT};
	INVARIANT(order->set != NULL);
	call->impl = order;
	blx__list_init(&order->link);
	blx__list_push_back(&helper->orders, &order->link);
	sim_event_init(&order->event, on_order, order);
	sim_event_after(world, &order->event, delay_ns(helper));
	return 0;
}

static void hang_up(struct sim_data_order *order)
{
	if (!order->has_ended && sim_chance(&order->helper->rng, 500)) {
		step(order);
	}
	order_free(order);
}

static void on_cancel(struct blx__data_dirs *dirs, struct blx__data_call *call)
{
	hang_up(call->impl);
}

static int on_each_kept(struct blx__data_dirs *dirs,
	void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data)
{
	const struct sim_member *member = ((struct sim_data_helper *)dirs)->member;

	return fake_data_each_kept(&member->cluster->data_dirs, member->number, cb, data);
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_data_helper_init(struct sim_data_helper *helper, struct sim_member *member)
{
	static const struct blx__data_dirs_ops ops = {
		.call = on_call, .cancel = on_cancel, .each_kept = on_each_kept};

	*helper = (struct sim_data_helper){.dirs.ops = &ops, .member = member};
	sim_world_rng(member->env.world, "data helper", member->number, &helper->rng);
	blx__list_init(&helper->orders);
}

static void end_orders(struct sim_data_helper *helper, void (*end)(struct sim_data_order *order))
{
	struct blx__list *next;

	for (struct blx__list *at = helper->orders.next; at != &helper->orders; at = next) {
		next = at->next;
		end(blx__container_of(at, struct sim_data_order, link));
	}
}

void sim_data_helper_finish(struct sim_data_helper *helper)
{
	end_orders(helper, order_free);
}

void sim_data_helper_on_end(struct sim_data_helper *helper)
{
	end_orders(helper, hang_up);
}
