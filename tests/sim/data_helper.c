/* SPDX-License-Identifier: Apache-2.0 */
#include "data_helper.h"

#include <stdlib.h>

#define HANG_STEP_NS (100 * SIM_MS)

struct order {
	struct blx__list link;
	struct sim_data_helper *helper;
	struct blx__data_call *call; /* the member's */
	struct sim_event event;
	uint64_t until_ns;
	bool is_performed;
	blx_error error;
};

static uint64_t delay_ns(struct sim_data_helper *helper)
{
	return sim_between(&helper->rng, 1, 30) * SIM_MS;
}

static bool hangs(const struct sim_data_helper *helper)
{
	return helper->all->hosts[helper->host].hangs;
}

static void order_free(struct order *order)
{
	sim_event_cancel(order->helper->env->world, &order->event);
	blx__list_remove(&order->link);
	free(order);
}

static void perform(struct order *order)
{
	struct sim_data_helper *helper = order->helper;
	bool dies = sim_chance(&helper->rng, helper->failure_chance);

	order->is_performed = true;
	if (hangs(helper)) {
		(void)blx__error_set(&order->error, BLX_ETIMEOUT, "the helper has not answered");
		return;
	}
	if (!dies || sim_chance(&helper->rng, 500)) {
		(void)fake_data_perform(helper->all, helper->host, order->call, &order->error);
	}
	if (dies) {
		(void)blx__error_set(&order->error, BLX_ECONNECT, "the helper has ended");
	}
}

static void on_order(struct sim_event *event)
{
	struct order *order = event->data;
	struct sim_env *env = order->helper->env;
	struct blx__data_call *call = order->call;
	blx_error error = order->error;

	if (!order->is_performed) {
		if (!hangs(order->helper) || env->world->now_ns >= order->until_ns) {
			perform(order);
		}
		sim_event_after(env->world, event,
			order->is_performed ? delay_ns(order->helper) : HANG_STEP_NS);
	} else if (sim_env_wake(env, event)) {
		order_free(order);
		call->done(call, &error);
		sim_env_leave(env);
	}
}

static int on_call(struct blx__data_dirs *dirs, struct blx__data_call *call, blx_error *error)
{
	struct sim_data_helper *helper = (struct sim_data_helper *)dirs;
	struct sim_world *world = helper->env->world;
	struct order *order = sim_alloc(sizeof *order);

	*order = (struct order){.helper = helper,
		.call = call,
		.until_ns = world->now_ns + call->timeout_ms * SIM_MS,
		.error = BLX_ERROR_INIT};
	call->impl = order;
	blx__list_init(&order->link);
	blx__list_push_back(&helper->orders, &order->link);
	sim_event_init(&order->event, on_order, order);
	sim_event_after(world, &order->event, delay_ns(helper));
	return 0;
}

static void hang_up(struct order *order)
{
	if (!order->is_performed && sim_chance(&order->helper->rng, 500)) {
		perform(order);
	}
	order_free(order);
}

static void on_cancel(struct blx__data_dirs *dirs, struct blx__data_call *call)
{
	hang_up(call->impl);
}

void sim_data_helper_init(
	struct sim_data_helper *helper, struct sim_env *env, struct fake_data *all, unsigned host)
{
	static const struct blx__data_dirs_ops ops = {.call = on_call, .cancel = on_cancel};

	*helper = (struct sim_data_helper){.dirs.ops = &ops, .env = env, .all = all, .host = host};
	sim_world_rng(env->world, "data helper", host, &helper->rng);
	blx__list_init(&helper->orders);
}

static void end_orders(struct sim_data_helper *helper, void (*end)(struct order *order))
{
	struct blx__list *next;

	for (struct blx__list *at = helper->orders.next; at != &helper->orders; at = next) {
		next = at->next;
		end(blx__container_of(at, struct order, link));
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
