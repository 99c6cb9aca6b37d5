/* SPDX-License-Identifier: Apache-2.0 */
#include "host.h"

#include "cluster/group/io/io.h"
#include "cluster/raft/libraft.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "sim/world/inode.h"
#include "systemd/member/module.h"

#include <stddef.h>
#include <string.h>

#define PPM 1000000

struct host hosts[HOSTS];
struct host twin = {.active = BLX_UNIT_INACTIVE};
unsigned host_starts;
bool host_boot_ids_are_hidden;

static struct sim_inode *twin_disk; /* owned; NULL: there is no twin */

static struct host *current_host(void)
{
	return &hosts[sim_env_current()->host.number];
}

static uint64_t mono_ns(const struct host *host)
{
	return blx__mono_ns(&host->member->env.env);
}

static uint64_t boot_ns(const struct host *host)
{
	return mono_ns(host) + host->suspended_ns;
}

/* ---- the unit ------------------------------------------------------------------- */

bool host_has_process(const struct host *host)
{
	return host->active == BLX_UNIT_ACTIVE || host->active == BLX_UNIT_DEACTIVATING;
}

void host_set_unit(struct host *host, int active)
{
	host->active = active;
	host->web.is_due = true;
}

static void stop_unit(struct host *host)
{
	if (host->active == BLX_UNIT_ACTIVE) {
		host->killed_ns = boot_ns(host) + SIM_MS * 2 * host->stop_ms;
		host_set_unit(host, host->stops_slowly ? BLX_UNIT_DEACTIVATING : BLX_UNIT_INACTIVE);
	}
	if (host->active == BLX_UNIT_DEACTIVATING && boot_ns(host) >= host->killed_ns) {
		host_set_unit(host, BLX_UNIT_INACTIVE);
	}
}

static void guard_step(struct host *host)
{
	if (boot_ns(host) >= host->guard_ns || host->shuts_down ||
		host->active == BLX_UNIT_DEACTIVATING) {
		stop_unit(host);
	}
}

static int start_unit(struct host *host, const struct blx__unit_setup *setup)
{
	if (host->shuts_down) {
		return BLX_ECANCELED;
	}
	if (!host->is_held || boot_ns(host) >= host->guard_ns) {
		return BLX_ESKIPPED;
	}
	host->stop_ms = setup->stop_timeout_ms;
	host_starts += !host_has_process(host);
	host_set_unit(host, BLX_UNIT_ACTIVE);
	return 0;
}

/* ---- the member's connection ---------------------------------------------------- */

static void call_end(struct blx__unit_call **slot, int code)
{
	struct blx__unit_call *call = *slot;

	if (call != NULL) {
		*slot = NULL;
		call->done(call, &(blx_error){.code = code});
	}
}

static void calls_perform(struct host *host)
{
	if (host->is_unreachable) {
		call_end(&host->start, BLX_ECONNECT);
		call_end(&host->stop, BLX_ECONNECT);
	}
	if (host->start != NULL) {
		call_end(&host->start, start_unit(host, host->start->setup));
	}
	if (host->stop != NULL) {
		stop_unit(host);
		if (!host_has_process(host)) {
			call_end(&host->stop, 0);
		}
	}
}

static void watch_tell(const struct host *host, struct host_watch *slot, int active, bool has_job)
{
	blx_unit_status status = {.size = sizeof status,
		.load = BLX_UNIT_LOADED,
		.active = host->is_unreachable ? BLX_UNIT_LOST : active,
		.job = has_job};

	if (slot->watch != NULL && slot->is_due) {
		slot->is_due = false;
		slot->watch->changed(slot->watch, &status);
	}
}

static void op_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct host *host = (struct host *)units;
	struct blx__unit_call **slot = call->verb == BLX_UNIT_START ? &host->start : &host->stop;

	PRE(call->verb == BLX_UNIT_START || call->verb == BLX_UNIT_STOP ||
		call->verb == BLX_UNIT_KILL);
	PRE(*slot == NULL);

	*slot = call;
}

static struct host_watch *slot_of(struct blx__units *units, const struct blx__unit_watch *watch)
{
	struct host *host = (struct host *)units;

	return strcmp(watch->unit, "shutdown.target") == 0 ? &host->target : &host->web;
}

static int op_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	PRE(slot_of(units, watch)->watch == NULL);

	*slot_of(units, watch) = (struct host_watch){.watch = watch, .is_due = true};
	return 0;
}

static void op_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	slot_of(units, watch)->watch = NULL;
}

static int op_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	struct host *host = (struct host *)units;
	bool is_valid = hold->until_ns > mono_ns(host);

	if (host->is_unreachable) {
		return blx__error_set(error, BLX_ECONNECT, "hold: no connection");
	}
	blx__offsets_note(&host->offsets, (int64_t)host->suspended_ns,
		is_valid && hold->until_ns != host->lease_ns);
	host->is_held = hold->count > 0;
	host->lease_ns = hold->until_ns;
	host->guard_ns = hold->until_ns + (uint64_t)host->offsets.trusted_ns;
	return is_valid && host->guard_ns <= boot_ns(host)
		       ? blx__error_set(error, BLX_EBUSY, "hold: the host was suspended")
		       : 0;
}

/* No story removes the service. */
static int op_found(struct blx__units *units, blx__units_found cb, void *data)
{
	return 0;
}

static void on_closing(struct blx__post *post)
{
	struct host *host = post->data;

	call_end(&host->start, BLX_ECANCELED);
	call_end(&host->stop, BLX_ECANCELED);
	host->closed(host->closed_data);
}

static void op_close(struct blx__units *units, void (*cb)(void *data), void *data)
{
	struct host *host = (struct host *)units;

	host->web.watch = NULL;
	host->target.watch = NULL;
	host->closed = cb;
	host->closed_data = data;
	blx__post_init(&host->closing, on_closing, host);
	blx__env_post(&host->member->env.env, &host->closing);
}

/* ---- machines ------------------------------------------------------------------- */

static void machine_copy(struct host *to, const struct host *from)
{
	size_t at = offsetof(struct host, boot_id);

	memcpy((char *)to + at, (const char *)from + at, sizeof *to - at);
}

void host_switch_off(struct host *host)
{
	static uint64_t boots;

	machine_copy(host, &(struct host){.boot_id = ++boots, .active = BLX_UNIT_INACTIVE});
}

void host_clone(const struct host *host)
{
	host_twin_finish();
	twin_disk = sim_inode_copy(host->member->env.disk.root);
	twin.member = host->member; /* for its clock */
	host_switch_off(&twin);
}

void host_exchange(struct host *host)
{
	struct sim_inode *disk = host->member->env.disk.root;
	struct host machine = twin;

	PRE(twin.member == host->member && host->member->node == NULL);

	machine_copy(&twin, host);
	machine_copy(host, &machine);
	host->member->env.disk.root = twin_disk;
	twin_disk = disk;
}

void host_twin_step(void)
{
	if (twin_disk != NULL) {
		guard_step(&twin);
	}
}

void host_twin_finish(void)
{
	if (twin_disk != NULL) {
		sim_inode_unref(twin_disk);
		twin_disk = NULL;
	}
}

/* ---- the whole ------------------------------------------------------------------ */

void host_suspend(struct host *host, uint64_t for_ns)
{
	struct sim_env *env = &host->member->env;

	sim_env_pause(env, for_ns);
	sim_env_drift(env, 1); /* the slowest rate */
	host->resumes_ns = env->world->now_ns + for_ns;
	host->suspended_ns += for_ns;
}

void host_step(struct host *host)
{
	struct sim_env *env = &host->member->env;

	if (env->world->now_ns < host->resumes_ns) {
		return;
	}
	if (host->resumes_ns != 0) {
		host->resumes_ns = 0;
		sim_env_drift(env, PPM);
	}
	guard_step(host);
	if (host->member->node != NULL && !host->member->is_shutting) {
		bool ends;

		sim_env_enter(env, false);
		watch_tell(host, &host->target, BLX_UNIT_INACTIVE, host->shuts_down);
		calls_perform(host);
		watch_tell(host, &host->web, host->active, false);
		ends = host->shuts_down && !blx__node_hands_over(host->member->node);
		sim_env_leave(env);
		if (ends) { /* as blx_node_stop() does */
			blx__lab_shut(host->member);
		}
	}
}

/* ---- what the linker puts between the member and the library --------------------- */

struct blx__service_module *__real_blx__service_add(struct blx__node *node);
struct blx__service_module *__wrap_blx__service_add(struct blx__node *node);
uint64_t __wrap_blx__suspended_ns(struct blx__env *env);
uint32_t __wrap_blx__format(void);
void __real_blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame);
void __wrap_blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame);

struct blx__service_module *__wrap_blx__service_add(struct blx__node *node)
{
	static const struct blx__host capacity = {.cpu = 4000, .memory = 4000};
	static const struct blx__units_ops ops = {.call = op_call,
		.watch = op_watch,
		.unwatch = op_unwatch,
		.hold = op_hold,
		.found = op_found,
		.close = op_close};
	struct blx__service_module *service = __real_blx__service_add(node);
	struct host *host = current_host();

	if (service == NULL || blx__overseer_host(&service->migration->overseer, &capacity) != 0) {
		return NULL;
	}
	if (host->member == NULL) {
		host->active = BLX_UNIT_INACTIVE;
	}
	host->units.ops = &ops;
	host->member = sim_env_current()->data;
	service->migration->steward.boot.kernel = host_boot_ids_are_hidden ? 0 : host->boot_id + 1;
	blx__service_use_units(service, &host->units);
	return service;
}

uint64_t __wrap_blx__suspended_ns(struct blx__env *env)
{
	return current_host()->suspended_ns;
}

uint32_t __wrap_blx__format(void)
{
	const struct sim_env *env = sim_env_current();
	bool is_old = env != NULL && env->host.number < HOSTS && current_host()->format != 0;

	return is_old ? current_host()->format : BLX__FORMAT;
}

void __wrap_blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame)
{
	const struct host *host = current_host();

	if (!(frame->id == BLX__SYSTEM_GROUP ? host->lags_in_system : host->lags) ||
		frame->len == 0 || *(const uint8_t *)frame->payload != RAFT_IO_APPEND_ENTRIES) {
		__real_blx__io_on_frame(io, from, frame);
	}
}
