/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/workloads.h"

#include "core/base/log.h"
#include "workload/host/run/workload_run.h"
#include "workload/leader/decide/scene/scene.h"
#include "store/record/service/driver_name.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

/* Intervals of observe(): during a call, and otherwise. */
#define POLL_FAST_NS (10 * BLX__NS_PER_MS)
#define POLL_SLOW_NS (100 * BLX__NS_PER_MS)
/* A run that reports its state needs a poll only at the end of its lease, if it has one. */
#define POLL_IDLE_NS (60 * BLX__NS_PER_S)

#define NOT_ENDED    "its previous run on this member has not ended"

/* A workload, or a unit of a host without a service manager. */
struct slot {
	struct blx__table_link by_name;
	struct blx__list link; /* in polled, or in no list */
	struct blx__workloads *table;
	char manager[BLX__MANAGER_SIZE];
	char unit[BLX_UNIT_NAME_SIZE];
	const blx_driver_opts *driver; /* NULL: this member lacks it */
	struct blx__list watches;
	blx_unit_status status;
	bool has_news;
	uint64_t unknown_until_ns; /* while the status is BLX_UNIT_LOST */
	uint64_t held_in;          /* number of the last hold that listed it; below, its token */
	uint64_t held_token;
	uint64_t stay_token;           /* with which it runs without a lease; 0: it needs one */
	struct blx__workload_run *run; /* owned; NULL: none */
	struct blx__unit_call *start;  /* borrowed, like the next; NULL: none */
	struct blx__unit_call *stop;
	bool has_begun;       /* the run is that of start */
	uint64_t deadline_ns; /* of the last call */
};

static struct blx__workloads *table_of(struct blx__units *units)
{
	return blx__container_of(units, struct blx__workloads, units);
}

/* Returns the host's table if the manager belongs to it, else NULL. */
static struct blx__units *host_units_for(struct blx__units *units, const char *manager)
{
	return blx__manager_driver(manager) == NULL ? table_of(units)->host_units : NULL;
}

/* ---- drivers --------------------------------------------------------------------- */

const blx_driver_opts *blx__workloads_driver(const struct blx__workloads *table, const char *name)
{
	for (size_t i = 0; name != NULL && i < table->drivers_count; i++) {
		if (strcmp(table->drivers[i].name, name) == 0) {
			return &table->drivers[i].opts;
		}
	}
	return NULL;
}

static int refuse_manager(const char *manager, blx_error *error)
{
	const char *name = blx__manager_driver(manager);

	return blx__error_set(error, BLX_ENOSYS, "%s%s",
		name != NULL ? "the member has no driver " : "the member runs no services",
		name != NULL ? name : "");
}

/* ---- runs ------------------------------------------------------------------------ */

static void slot_set(struct slot *slot, int active)
{
	slot->has_news = slot->has_news || slot->status.active != active;
	slot->status.active = active;
}

/* cause NULL: the run has ended as it should. */
static void run_end(struct slot *slot, const char *cause)
{
	blx__workload_run_destroy(slot->run);
	slot->run = NULL;
	slot->status.sub[0] = '\0';
	(void)snprintf(slot->status.cause, sizeof slot->status.cause, "%.*s",
		(int)sizeof slot->status.cause - 1, cause != NULL ? cause : "");
	blx__text_cut_whole(slot->status.cause);
	slot_set(slot, cause != NULL ? BLX_UNIT_HAS_FAILED : BLX_UNIT_INACTIVE);
}

/* reason: as for blx__workload_run_stop(). */
static void run_stop(struct slot *slot, int reason)
{
	if (slot->run != NULL && slot->run->stopped_ns == 0) {
		slot_set(slot, BLX_UNIT_DEACTIVATING);
		blx__workload_run_stop(slot->run, reason);
	}
}

static void run_lose_lease(struct slot *slot)
{
	blx__workload_run_lose_lease(slot->run);
	run_stop(slot, BLX_WORKLOAD_BY_LEASE_LOSS);
}

/* Returns whether the cluster must assume that the workload runs here. */
static bool slot_is_up(const struct slot *slot)
{
	return slot->run != NULL && !slot->run->is_abandoned;
}

/* A run does nothing once its lease is lost for twice its stop timeout. The fence relies on that
 * too. */
static void run_enforce_stop(struct slot *slot, uint64_t now)
{
	struct blx__workload_run *run = slot->run;

	if (now >= blx__workload_run_stop_end_ns(run)) {
		blx__workload_run_lose_lease(run);
	}
	if (run->lost_ns != 0 &&
		now >= run->lost_ns + 2 * BLX__NS_PER_MS * run->workload.stop_timeout_ms) {
		blx__log(BLX__LOG_WARN, "agent",
			"%s: takes %s for stopped, although the driver %s has not reported "
			"its end",
			slot->table->node, run->name, slot->driver->name);
		run->is_abandoned = true;
		slot->status.sub[0] = '\0';
		slot_set(slot, BLX_UNIT_INACTIVE);
	}
}

static void slot_set_ready(struct slot *slot, bool is_ready, const char *why)
{
	const char *sub = is_ready ? "" : BLX__SUB_NOT_READY;

	if (strcmp(slot->status.sub, sub) != 0) {
		(void)snprintf(slot->status.sub, sizeof slot->status.sub, "%s", sub);
		(void)snprintf(slot->status.text, sizeof slot->status.text, "%.*s",
			is_ready ? 0 : (int)sizeof slot->status.text - 1, why);
		slot->has_news = true;
	}
}

static void run_observe(struct slot *slot)
{
	bool stops = slot->run->stopped_ns != 0;
	blx_error why = BLX_ERROR_INIT;
	int state = blx__workload_run_observe(slot->run, &why);

	if (state <= BLX_WORKLOAD_STOPPED) {
		run_end(slot, stops ? NULL : state < 0 ? why.message : "it has stopped by itself");
	} else if ((state == BLX_WORKLOAD_RUNNING || state == BLX_WORKLOAD_NOT_READY) && !stops) {
		slot_set_ready(slot, state == BLX_WORKLOAD_RUNNING, why.message);
		slot_set(slot, BLX_UNIT_ACTIVE);
	}
}

/* Returns the end of the lease of a run. */
static uint64_t slot_until_ns(const struct slot *slot)
{
	return slot->stay_token != 0 ? UINT64_MAX : slot->table->until_ns;
}

/* Returns whether the start only changes whether the run needs a lease. */
static bool slot_take_stay(struct slot *slot, const struct blx__unit_call *start)
{
	uint64_t token = start->setup->stays ? start->setup->epoch : 0;
	bool has_changed = slot->stay_token != token;

	slot->stay_token = token;
	slot->has_news = slot->has_news || has_changed;
	if (slot->run == NULL ||
		atomic_load(&slot->run->until_ns) <= blx__mono_ns(slot->table->env)) {
		return false;
	}
	atomic_store(&slot->run->until_ns, slot_until_ns(slot));
	return start->verb == BLX_UNIT_START && slot->status.active == BLX_UNIT_ACTIVE &&
	       slot->run->workload.token == start->setup->epoch;
}

/* The gate: only what the current hold lists, with that token, may start. */
static int run_begin(struct slot *slot, const struct blx__unit_setup *setup, blx_error *error)
{
	struct blx__workloads *table = slot->table;

	if (slot->driver == NULL) {
		slot->status.load = BLX_UNIT_BAD; /* so the leader takes it from this host */
		return refuse_manager(slot->manager, error);
	}
	if (!setup->exclusive) {
		return blx__error_set(error, BLX_EINVAL, "a workload cannot be shared");
	}
	if (slot->run != NULL) {
		return blx__error_set(error, BLX_EFAILED, NOT_ENDED);
	}
	if (table->stops_all) {
		return blx__error_set(error, BLX_ECANCELED, "the member stops");
	}
	if (slot->held_in != table->holds || slot->held_token != setup->epoch ||
		slot_until_ns(slot) <= blx__mono_ns(table->env)) {
		return blx__error_set(error, BLX_ECANCELED, "the member has no lease for it");
	}
	slot->run = blx__workload_run_create(table, slot->driver, setup);
	if (slot->run == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	atomic_store(&slot->run->until_ns, slot_until_ns(slot));
	slot->has_begun = true;
	slot_set(slot, BLX_UNIT_ACTIVATING);
	if (blx__workload_run_start(slot->run, error) < 0) {
		run_end(slot, error->message);
		error->code = BLX_EFAILED; /* the agent would take others for faults of a bus */
		return BLX_EFAILED;
	}
	run_observe(slot);
	return 0;
}

/* ---- slots ----------------------------------------------------------------------- */

static struct slot *slot_find(struct blx__workloads *table, const char *manager, const char *unit)
{
	struct blx__table_link *at =
		blx__table_find(&table->slots, blx__table_hash(unit, strlen(unit)));

	for (; at != NULL; at = blx__table_find_next(at)) {
		struct slot *slot = blx__container_of(at, struct slot, by_name);

		if (strcmp(slot->unit, unit) == 0 && strcmp(slot->manager, manager) == 0) {
			return slot;
		}
	}
	return NULL;
}

/* A previous run of this member may have had a service manager. Its units are dead only after the
 * longest lease and their time to stop. */
static struct slot *slot_create(struct blx__workloads *table, const struct blx__unit_watch *watch)
{
	const char *driver = blx__manager_driver(watch->manager);
	struct slot *slot = blx__calloc(1, sizeof *slot);

	if (slot == NULL || blx__table_add(&table->slots, &slot->by_name,
				    blx__table_hash(watch->unit, strlen(watch->unit))) != 0) {
		blx__free(slot);
		return NULL;
	}
	blx__list_init(&slot->link);
	blx__list_init(&slot->watches);
	slot->table = table;
	slot->driver = blx__workloads_driver(table, driver);
	(void)snprintf(slot->manager, sizeof slot->manager, "%s", watch->manager);
	(void)snprintf(slot->unit, sizeof slot->unit, "%s", watch->unit);
	slot->status = (blx_unit_status){
		.size = sizeof slot->status, .load = BLX_UNIT_LOADED, .active = BLX_UNIT_LOST};
	if (driver == NULL && !watch->is_probe) {
		slot->unknown_until_ns =
			table->created_ns +
			(uint64_t)blx__fence_ns(BLX__LEASE_MAX_MS, watch->stop_timeout_ms, 0);
	}
	return slot;
}

static void slot_destroy(struct slot *slot)
{
	blx__table_remove(&slot->table->slots, &slot->by_name);
	blx__workload_run_destroy(slot->run);
	blx__free(slot);
}

static void slot_wake(struct slot *slot)
{
	if (slot->table->close_cb == NULL) {
		if (blx__list_empty(&slot->link)) {
			blx__list_push_back(&slot->table->polled, &slot->link);
		}
		blx__env_post(slot->table->env, &slot->table->post);
	}
}

static void call_end(struct blx__unit_call **at, int code, const char *message)
{
	struct blx__unit_call *call = *at;
	blx_error error = BLX_ERROR_INIT;

	if (call != NULL) {
		if (code != 0) {
			(void)blx__error_set(&error, code, "%s", message);
		}
		*at = NULL;
		call->done(call, &error);
	}
}

/* A start ends an earlier run first, so it is also a restart. */
static void slot_poll_start(struct slot *slot, bool is_late)
{
	blx_error error = BLX_ERROR_INIT;

	if (!slot->has_begun && !slot_is_up(slot) &&
		run_begin(slot, slot->start->setup, &error) != 0) {
		call_end(&slot->start, error.code, error.message);
	} else if (slot->has_begun && slot->status.active == BLX_UNIT_ACTIVE) {
		call_end(&slot->start, 0, NULL);
	} else if (slot->has_begun && slot->status.active == BLX_UNIT_HAS_FAILED) {
		call_end(&slot->start, BLX_EFAILED, slot->status.cause);
	} else if (slot->has_begun && slot->status.active != BLX_UNIT_ACTIVATING) {
		call_end(&slot->start, BLX_ECANCELED, "it was stopped during its start");
	} else if (is_late) {
		run_stop(slot, BLX_WORKLOAD_BY_RESTART);
		call_end(&slot->start, BLX_ETIMEOUT, "the driver has not started it in time");
	}
}

static void slot_poll(struct slot *slot)
{
	uint64_t now = blx__mono_ns(slot->table->env);
	struct blx__list *at;

	if (slot->status.active == BLX_UNIT_LOST && now >= slot->unknown_until_ns) {
		slot_set(slot, BLX_UNIT_INACTIVE);
	}
	if (slot->run != NULL && now >= atomic_load(&slot->run->until_ns)) {
		run_lose_lease(slot);
	}
	if (slot->stop != NULL || blx__list_empty(&slot->watches)) {
		run_stop(slot, BLX_WORKLOAD_BY_UNKNOWN);
	} else if (slot->table->stops_all) {
		run_stop(slot, BLX_WORKLOAD_BY_HAND_OVER);
	} else if (slot->start != NULL && !slot->has_begun) {
		run_stop(slot, BLX_WORKLOAD_BY_RESTART);
	}
	if (slot->run != NULL) {
		run_observe(slot);
	}
	if (slot_is_up(slot) && (slot->driver->flags & BLX_DRIVER_STOP_DEADLINE) != 0) {
		run_enforce_stop(slot, now);
	}
	if (slot->stop != NULL) {
		call_end(&slot->start, BLX_ECANCELED, "a stop has canceled the start");
		if (!slot_is_up(slot) || now >= slot->deadline_ns) {
			call_end(&slot->stop, !slot_is_up(slot) ? 0 : BLX_ETIMEOUT,
				"the driver has not stopped it in time");
		}
	} else if (slot->start != NULL) {
		slot_poll_start(slot, now >= slot->deadline_ns);
	}
	if (slot->has_news) {
		slot->has_news = false;
		blx__list_foreach (at, &slot->watches) {
			struct blx__unit_watch *watch =
				blx__container_of(at, struct blx__unit_watch, link);

			watch->stays = slot->stay_token != 0;
			watch->changed(watch, &slot->status);
		}
	}
}

/* Returns the time until the next poll of a slot; UINT64_MAX: it needs none. */
static uint64_t slot_delay_ns(const struct slot *slot, uint64_t now)
{
	uint64_t until_ns = slot->run != NULL ? atomic_load(&slot->run->until_ns) : 0;
	uint64_t delay_ns = slot->status.active == BLX_UNIT_ACTIVE || !slot_is_up(slot)
				    ? POLL_SLOW_NS
				    : POLL_FAST_NS;

	if (slot->run == NULL) {
		return slot->status.active == BLX_UNIT_LOST ? POLL_SLOW_NS : UINT64_MAX;
	}
	if ((slot->driver->flags & BLX_DRIVER_REPORTS) != 0 && !slot->table->polls_reports &&
		slot->start == NULL && slot->status.active == BLX_UNIT_ACTIVE) {
		delay_ns = POLL_IDLE_NS;
	}
	if (until_ns != 0 && until_ns <= now) {
		return 0; /* it has expired since the poll */
	}
	return until_ns != 0 && until_ns - now < delay_ns ? until_ns - now : delay_ns;
}

static void table_close_slots(struct blx__workloads *table)
{
	struct blx__list *at;

	while ((at = blx__list_pop_front(&table->polled)) != NULL) {
		struct slot *slot = blx__container_of(at, struct slot, link);

		if (slot->run != NULL) {
			run_lose_lease(slot);
		}
		call_end(&slot->start, BLX_ECANCELED, "the member stops");
		call_end(&slot->stop, BLX_ECANCELED, "the member stops");
	}
}

static void on_post(struct blx__post *post)
{
	struct blx__workloads *table = post->data;
	uint64_t next_ns = UINT64_MAX;
	struct blx__list *at = table->polled.next;

	blx__timer_stop(table->env, &table->timer);
	if (table->close_cb != NULL) {
		table_close_slots(table);
		if (table->host_units != NULL) {
			table->host_units->ops->close(
				table->host_units, table->close_cb, table->close_data);
		} else {
			table->close_cb(table->close_data);
		}
		return;
	}
	while (at != &table->polled) {
		struct slot *slot = blx__container_of(at, struct slot, link);
		uint64_t delay_ns;

		slot_poll(slot);
		at = at->next;
		delay_ns = slot_delay_ns(slot, blx__mono_ns(table->env));
		next_ns = delay_ns < next_ns ? delay_ns : next_ns;
		if (delay_ns == UINT64_MAX) {
			blx__list_remove(&slot->link);
			if (blx__list_empty(&slot->watches)) {
				slot_destroy(slot);
			}
		}
	}
	if (next_ns != UINT64_MAX &&
		table->env->ops->timer_start(table->env, &table->timer, next_ns) != 0) {
		blx__env_post(table->env, &table->post); /* no lease may expire unseen */
	}
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__workloads *table = timer->data;

	blx__env_post(table->env, &table->post);
}

/* ---- the table of units ---------------------------------------------------------- */

static void op_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct blx__units *host = host_units_for(units, call->manager);
	struct slot *slot;

	if (host != NULL) {
		host->ops->call(host, call);
		return;
	}
	slot = slot_find(table_of(units), call->manager, call->unit);
	INVARIANT(slot != NULL); /* the agent calls only what it watches */
	if (call->verb == BLX_UNIT_START || call->verb == BLX_UNIT_RESTART) {
		PRE(slot->start == NULL);
		slot->start = call;
		slot->has_begun = slot_take_stay(slot, call);
	} else {
		PRE(slot->stop == NULL);
		slot->stop = call;
	}
	slot->deadline_ns = blx__mono_ns(slot->table->env) + call->timeout_ms * BLX__NS_PER_MS;
	slot_wake(slot);
}

/* Returns whether a run of the workload has lost its lease, and has not ended. */
static bool has_stale_run(const struct blx__workloads *table, const char *name)
{
	struct blx__list *at;

	blx__list_foreach (at, &table->polled) {
		const struct blx__workload_run *run = blx__container_of(at, struct slot, link)->run;

		if (run != NULL && run->lost_ns != 0 && strcmp(run->name, name) == 0) {
			return true;
		}
	}
	return false;
}

static int op_can_accept(struct blx__units *units, const char *manager,
	const struct blx__unit_setup *setup, blx_error *error)
{
	const blx_driver_opts *driver =
		blx__workloads_driver(table_of(units), blx__manager_driver(manager));
	struct blx__workload_run *run;
	int rv;

	if (driver == NULL) {
		return host_units_for(units, manager) != NULL ? 0 : refuse_manager(manager, error);
	}
	if (has_stale_run(table_of(units), setup->service)) {
		return blx__error_set(error, BLX_EFAILED, NOT_ENDED);
	}
	if (driver->can_accept == NULL) {
		return 0;
	}
	run = blx__workload_run_create(table_of(units), driver, setup);
	if (run == NULL) {
		return BLX_EBUSY;
	}
	rv = blx__workload_run_can_accept(run, error);
	blx__workload_run_destroy(run);
	return rv;
}

static int op_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	struct blx__units *host = host_units_for(units, watch->manager);
	struct slot *slot;

	if (host != NULL) {
		return host->ops->watch(host, watch, error);
	}
	slot = slot_find(table_of(units), watch->manager, watch->unit);
	if (slot != NULL && !blx__list_empty(&slot->watches)) {
		return blx__error_set(
			error, BLX_ECONFLICT, "%.100s belongs to another service", watch->unit);
	}
	slot = slot != NULL ? slot : slot_create(table_of(units), watch);
	if (slot == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "watch %.100s: out of memory", watch->unit);
	}
	watch->impl = slot;
	watch->is_gate_pending = false;
	blx__list_init(&watch->link);
	blx__list_push_back(&slot->watches, &watch->link);
	slot->has_news = true;
	slot_wake(slot);
	return 0;
}

static void op_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	struct blx__units *host = host_units_for(units, watch->manager);

	if (host != NULL) {
		host->ops->unwatch(host, watch);
	} else {
		blx__list_remove(&watch->link);
		slot_wake(watch->impl);
	}
}

/* The leader fences a host only after its lease has expired. So a lease that has never expired
 * still covers a run that the hold has dropped, and that is stopping. */
static void table_extend_leases(struct blx__workloads *table)
{
	uint64_t now = blx__mono_ns(table->env);
	struct blx__list *at;

	blx__list_foreach (at, &table->polled) {
		const struct slot *slot = blx__container_of(at, struct slot, link);

		if (slot->run != NULL && atomic_load(&slot->run->until_ns) > now) {
			atomic_store(&slot->run->until_ns, slot_until_ns(slot));
		}
	}
}

static int op_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	struct blx__workloads *table = table_of(units);
	BLX__CLEANUP_FREE struct blx__hold_unit *others =
		blx__calloc(hold->count + 1, sizeof *others);
	struct blx__hold rest = *hold;

	if (others == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "hold the units: out of memory");
	}
	table->holds++;
	table->until_ns = hold->until_ns;
	table_extend_leases(table);
	rest.units = others;
	rest.count = 0;
	for (size_t i = 0; i < hold->count; i++) {
		struct slot *slot = slot_find(table, hold->units[i].manager, hold->units[i].unit);

		if (slot != NULL) {
			slot->held_in = table->holds;
			slot->held_token = hold->units[i].epoch;
		} else {
			others[rest.count++] = hold->units[i];
		}
	}
	return table->host_units != NULL
		       ? table->host_units->ops->hold(table->host_units, &rest, error)
		       : 0;
}

/* No workload outlives its process. */
static int op_found(struct blx__units *units, blx__units_found cb, void *data)
{
	struct blx__units *host = table_of(units)->host_units;

	return host != NULL ? host->ops->found(host, cb, data) : 0;
}

static bool op_tidy(struct blx__units *units, struct blx__unit_call *call)
{
	struct blx__units *host = host_units_for(units, call->manager);

	return host != NULL && host->ops->tidy != NULL && host->ops->tidy(host, call);
}

static bool op_prepare_stop(struct blx__units *units, struct blx__unit_call *call)
{
	struct blx__units *host = host_units_for(units, call->manager);

	return host != NULL && host->ops->prepare_stop != NULL &&
	       host->ops->prepare_stop(host, call);
}

static const char *op_list_fault(struct blx__units *units)
{
	struct blx__units *host = table_of(units)->host_units;

	return host != NULL && host->ops->list_fault != NULL ? host->ops->list_fault(host) : "";
}

static int op_list_rules(struct blx__units *units, struct blx__list_rules *ret_rules)
{
	struct blx__units *host = table_of(units)->host_units;

	return host != NULL && host->ops->list_rules != NULL
		       ? host->ops->list_rules(host, ret_rules)
		       : BLX_ENOSYS;
}

static void op_close(struct blx__units *units, void (*cb)(void *data), void *data)
{
	struct blx__workloads *table = table_of(units);

	(void)pthread_mutex_lock(&table->lock);
	table->close_cb = cb;
	(void)pthread_mutex_unlock(&table->lock);
	table->close_data = data;
	blx__env_post(table->env, &table->post);
}

void blx__workloads_stop_all(struct blx__workloads *table)
{
	if (!table->stops_all && table->close_cb == NULL) {
		table->stops_all = true;
		blx__env_post(table->env, &table->post);
	}
}

bool blx__workloads_are_stopping(const struct blx__workloads *table)
{
	uint64_t now = blx__mono_ns(table->env);
	struct blx__list *at;

	blx__list_foreach (at, &table->polled) {
		const struct slot *slot = blx__container_of(at, struct slot, link);

		if (slot->run != NULL && now < blx__workload_run_stop_end_ns(slot->run)) {
			return true;
		}
	}
	return false;
}

void blx__workloads_init(
	struct blx__workloads *table, struct blx__env *env, struct blx__units *host_units)
{
	static const struct blx__units_ops ops = {.call = op_call,
		.can_accept = op_can_accept,
		.watch = op_watch,
		.unwatch = op_unwatch,
		.hold = op_hold,
		.found = op_found,
		.tidy = op_tidy,
		.prepare_stop = op_prepare_stop,
		.list_fault = op_list_fault,
		.list_rules = op_list_rules,
		.close = op_close};

	*table = (struct blx__workloads){.units.ops = &ops,
		.env = env,
		.host_units = host_units,
		.created_ns = blx__mono_ns(env)};
	(void)pthread_mutex_init(&table->lock, NULL);
	blx__list_init(&table->polled);
	blx__post_init(&table->post, on_post, table);
	blx__timer_init(&table->timer, on_timer, table);
}

bool blx__workloads_finish_runs(struct blx__workloads *table)
{
	struct blx__table_link *link;
	bool have_ended = true;

	for (size_t at = 0; (link = blx__table_first(&table->slots, &at)) != NULL; at++) {
		for (; link != NULL; link = link->next) {
			struct slot *slot = blx__container_of(link, struct slot, by_name);

			if (slot->run != NULL && !blx__workload_run_finish(slot->run)) {
				have_ended = false;
			}
			blx__workload_run_destroy(slot->run);
			slot->run = NULL;
		}
	}
	return have_ended;
}

void blx__workloads_finish(struct blx__workloads *table)
{
	struct blx__table_link *link;
	size_t at = 0;

	while ((link = blx__table_first(&table->slots, &at)) != NULL) {
		slot_destroy(blx__container_of(link, struct slot, by_name));
	}
	blx__table_finish(&table->slots);
	(void)pthread_mutex_destroy(&table->lock);
}
