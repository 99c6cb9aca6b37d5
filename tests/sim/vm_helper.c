/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blixard-helper. As in the real one, each verb is a step that looks at the process and is repeated
 * until it has a result. The helper may die before or after any step.
 */
#include "vms.h"

#include "core/base/assert.h"
#include "sim/world/memory.h"
#include "vm/host/vm_job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGAIN   1
#define STEP_NS (20 * SIM_MS)

/* A call. It copies what it needs, because the member may die. */
struct order {
	struct blx__list link;
	struct sim_event event;
	struct sim_site *site;
	struct blx__vmm_call *call; /* the member's */
	enum blx__vmm_verb verb;
	uint64_t epoch;
	uint64_t until_ns;
	struct sim_addresses addresses;
	bool has_local_disks;
	bool mirrors;
	bool awaits_pause;
	char stamp[BLX_NAME_SIZE];
	unsigned target_host;
	uint32_t target_pid;
	char source_process[BLX__PROCESS_SIZE];
	uint32_t pid; /* of the process that an earlier step has found; 0: none */
	int code;     /* AGAIN until it has a result */
	struct blx__vmm_result result;
};

static struct sim_vms *vms_of(const struct order *order)
{
	return order->site->vm->vms;
}

static bool has_role(const struct order *order, enum sim_role role)
{
	const struct sim_process *process = &order->site->process;

	return process->role == role && process->role_epoch == order->epoch;
}

static void set_role(const struct order *order, enum sim_role role)
{
	order->site->process.role = role;
	order->site->process.role_epoch = order->epoch;
}

/* ---- the verbs ------------------------------------------------------------------ */

static int inspect(struct order *order)
{
	struct sim_site *site = order->site;
	struct blx__vmm_result *result = &order->result;
	unsigned booted = site->process.hash;

	site->inspected |= 1u << site->hash;
	(void)strcpy(result->hash, sim_hash_text(site->hash));
	(void)strcpy(result->booted, sim_hash_text(booted));
	(void)strcpy(result->missing, order->has_local_disks && !site->has_disk ? "disk.img" : "");
	(void)strcpy(result->cold, site->is_cold                         ? "it has no hook"
				   : booted != 0 && booted != site->hash ? "a restart is pending"
									 : "");
	(void)snprintf(result->key, sizeof result->key, "key%u", site->host);
	result->shutdown = true;
	result->engine = sim_site_engine(site, sim_site_lacks_kvm(site));
	return 0;
}

static int prepare(struct order *order)
{
	struct sim_site *site = order->site;

	if (order->has_local_disks && !site->has_disk) {
		if (!order->mirrors) {
			return BLX_ENOENT;
		}
		site->has_disk = true;
		site->disk = 0;
	}
	site->prepared = order->addresses;
	return 0;
}

static int wake(struct order *order)
{
	struct sim_site *site = order->site;
	struct sim_process *process = &site->process;

	if (process->state == SIM_PROCESS_NONE) {
		return AGAIN;
	}
	if (process->state == SIM_PROCESS_RECEIVED && has_role(order, SIM_ROLE_RECEIVING)) {
		process->epoch = order->epoch;
		sim_process_resume(site);
		site->vm->arrived_boot = process->boot;
		set_role(order, SIM_ROLE_ARRIVED);
		order->result.resumed = true;
		vms_of(order)->counters.resumed++;
	} else if (process->state == SIM_PROCESS_RECEIVED ||
		   process->state == SIM_PROCESS_INCOMING) {
		sim_process_exit(site);
		site->unit->discarded_ns = sim_manager_world(site->unit->manager)->now_ns;
		order->result.discarded = true;
		vms_of(order)->counters.discarded++;
	} else if (process->role == SIM_ROLE_SENDING) {
		sim_process_recall(site);
		set_role(order, SIM_ROLE_NONE);
	}
	return 0;
}

static int shut_down(struct order *order)
{
	struct sim_site *site = order->site;

	if (order->pid != 0 && order->pid != site->process.pid) {
		return 0;
	}
	if (site->process.state != SIM_PROCESS_RUNNING) {
		sim_process_exit(site);
		return 0;
	}
	order->pid = site->process.pid;
	sim_process_ask_to_shut_down(site);
	return AGAIN;
}

static int receive(struct order *order)
{
	struct sim_site *site = order->site;
	const struct sim_process *process = &site->process;

	if (process->state == SIM_PROCESS_NONE) {
		return AGAIN;
	}
	if (has_role(order, SIM_ROLE_ARRIVED) || (order->has_local_disks && !order->mirrors)) {
		return BLX_EFAILED;
	}
	if (process->role == SIM_ROLE_RECEIVING ? process->role_epoch != order->epoch
						: process->state != SIM_PROCESS_INCOMING) {
		sim_unit_note_stop(site->unit, BLX_UNIT_KILL);
		sim_process_exit(site);
		return BLX_EFAILED;
	}
	set_role(order, SIM_ROLE_RECEIVING);
	(void)snprintf(order->result.address, sizeof order->result.address, "%u:%u", site->host,
		process->pid);
	return 0;
}

static int status(struct order *order)
{
	uint32_t pid = order->site->process.pid;

	(void)snprintf(order->result.process, sizeof order->result.process, "%.0u", pid);
	order->result.engine = sim_site_engine(order->site, order->site->process.is_emulated);
	return 0;
}

static int await(struct order *order)
{
	(void)status(order);
	if (has_role(order, SIM_ROLE_RECEIVING)) {
		return order->site->process.state == SIM_PROCESS_RECEIVED ? 0 : AGAIN;
	}
	return has_role(order, SIM_ROLE_ARRIVED) ? 0 : BLX_EFAILED;
}

static int send_guest(struct order *order)
{
	struct sim_site *site = order->site;
	const struct sim_process *process = &site->process;

	if (!has_role(order, SIM_ROLE_SENDING)) {
		if (order->source_process[0] != '\0' &&
			strtoul(order->source_process, NULL, 10) != process->pid) {
			return BLX_EFAILED;
		}
		if (order->pid != 0 || process->state != SIM_PROCESS_RUNNING ||
			process->target != NULL || (order->has_local_disks && !order->mirrors)) {
			return BLX_EFAILED;
		}
		if (sim_site_fault(site, 100)) {
			return BLX_EUNAVAILABLE;
		}
		set_role(order, SIM_ROLE_SENDING);
		sim_process_send(site, &site->vm->sites[order->target_host], order->target_pid,
			order->has_local_disks);
	}
	order->pid = process->pid;
	if (process->target != NULL) {
		order->result.copied++;
		order->result.total = 1000;
		return AGAIN;
	}
	if (process->state != SIM_PROCESS_SENT) {
		set_role(order, SIM_ROLE_NONE);
		return BLX_EFAILED;
	}
	return 0;
}

static int describe_host(struct order *order)
{
	bool lacks = sim_site_lacks_kvm(order->site);

	(void)strcpy(order->result.stamp, lacks ? "without" : "with");
	order->result.engines.kvm = lacks ? BLX__NODE_KVM_UNUSABLE : BLX__NODE_KVM_USABLE;
	return strcmp(order->stamp, order->result.stamp) == 0 ? AGAIN : 0;
}

static int step(struct order *order)
{
	static int (*const verbs[])(struct order * order) = {[BLX__VMM_INSPECT] = inspect,
		[BLX__VMM_PREPARE] = prepare,
		[BLX__VMM_WAKE] = wake,
		[BLX__VMM_SHUTDOWN] = shut_down,
		[BLX__VMM_RECEIVE] = receive,
		[BLX__VMM_AWAIT] = await,
		[BLX__VMM_SEND] = send_guest,
		[BLX__VMM_STATUS] = status};
	const struct sim_site *site = order->site;

	if (site->hash == 0 && (site->process.pid == 0 || order->verb <= BLX__VMM_PREPARE)) {
		return order->verb == BLX__VMM_SHUTDOWN ? 0 : BLX_ENOENT;
	}
	return verbs[order->verb](order);
}

/* ---- orders --------------------------------------------------------------------- */

static void order_free(struct order *order)
{
	sim_event_cancel(vms_of(order)->world, &order->event);
	blx__list_remove(&order->link);
	free(order);
}

static void deliver(struct order *order)
{
	struct sim_env *env = order->site->unit->manager->env;
	struct blx__vmm_call *call = order->call;
	blx_error error = BLX_ERROR_INIT;

	if (!sim_env_wake(env, &order->event)) {
		return;
	}
	if (order->code == 0) {
		call->result = order->result;
	} else {
		(void)blx__error_set(&error, order->code, "verb %d of the helper: %s", order->verb,
			blx_strerror(order->code));
	}
	order_free(order);
	call->done(call, &error);
	sim_env_leave(env);
}

/* Its faults concern no VM. */
static void on_host_order(struct sim_event *event)
{
	struct order *order = event->data;
	struct sim_vms *vms = vms_of(order);

	if (order->code != AGAIN) {
		deliver(order);
		return;
	}
	order->code = sim_vms_fault(vms, 5) ? BLX_ECONNECT : describe_host(order);
	sim_event_after(
		vms->world, event, order->code == AGAIN ? 2 * SIM_S : sim_vms_ms(vms, 1, 10));
}

static void on_order(struct sim_event *event)
{
	struct order *order = event->data;
	struct sim_vms *vms = vms_of(order);
	unsigned chance =
		order->pid == 0 && order->verb != BLX__VMM_AWAIT ? vms->failure_chance : 2;

	if (order->code != AGAIN) {
		deliver(order);
		return;
	}
	if (order->awaits_pause && vms->world->now_ns < order->until_ns) { /* no disk gets full */
		sim_event_after(vms->world, event, order->until_ns - vms->world->now_ns);
		return;
	}
	if (sim_site_fault(order->site, chance / 2)) {
		order->code = sim_chance(&vms->rng, 500) ? BLX_ECONNECT : BLX_EFAILED;
	} else {
		order->code = step(order);
		order->code = sim_site_fault(order->site, chance / 2) ? BLX_ECONNECT : order->code;
	}
	if (order->code == AGAIN && vms->world->now_ns >= order->until_ns) {
		order->code = BLX_ETIMEOUT;
	}
	order->call->result.copied = order->result.copied;
	order->call->result.total = order->result.total;
	sim_event_after(vms->world, event, order->code == AGAIN ? STEP_NS : sim_vms_ms(vms, 1, 10));
}

static void begin(struct sim_helper *helper, struct order *order,
	void (*cb)(struct sim_event *event), uint64_t delay_ns)
{
	order->call->impl = order;
	blx__list_init(&order->link);
	blx__list_push_back(&helper->orders, &order->link);
	sim_event_init(&order->event, cb, order);
	sim_event_after(helper->vms->world, &order->event, delay_ns);
}

static void ask_host(struct sim_helper *helper, struct blx__vmm_call *call)
{
	struct order *order = sim_alloc(sizeof *order);

	*order = (struct order){.site = &helper->vms->list[0].sites[helper->host],
		.call = call,
		.verb = call->verb,
		.code = AGAIN};
	(void)snprintf(
		order->stamp, sizeof order->stamp, "%s", call->stamp != NULL ? call->stamp : "");
	begin(helper, order, on_host_order, sim_vms_ms(helper->vms, 1, 1000));
}

static int ask_vm(struct sim_helper *helper, struct blx__vmm_call *call, blx_error *error)
{
	struct sim_vms *vms = helper->vms;
	struct sim_site *site = &sim_vms_find(vms, call->name)->sites[helper->host];
	struct order *order;

	/* A member whose lease has expired may stop the guest before the guard does. */
	if (call->verb == BLX__VMM_SHUTDOWN && site->unit->held && !sim_unit_may_run(site->unit)) {
		site->vm->sent_boot = 0;
	}
	if (call->verb == BLX__VMM_SHUTDOWN) {
		const struct blx__vm_job *job = call->data;

		sim_unit_note_stop(
			site->unit, job->task == BLX__VM_STOP ? BLX_UNIT_STOP : BLX_UNIT_RESTART);
	}
	if (sim_site_fault(site, vms->failure_chance / 8)) {
		return blx__error_set(error, BLX_ECONNECT, "the helper has no socket");
	}
	order = sim_alloc(sizeof *order);
	*order = (struct order){.site = site,
		.call = call,
		.verb = call->verb,
		.epoch = call->epoch,
		.until_ns = vms->world->now_ns + call->timeout_ms * SIM_MS,
		.awaits_pause = call->paused != NULL,
		.code = AGAIN};
	if (call->vm != NULL) {
		order->addresses = sim_addresses_of(call->vm);
		order->has_local_disks = call->vm->disks_count > 0 && !call->vm->disks[0].shared;
	}
	if (call->migration != NULL) {
		order->mirrors = call->migration->copy_disks;
		memcpy(order->source_process, call->migration->source_process,
			sizeof order->source_process);
		(void)sscanf(
			call->migration->address, "%u:%u", &order->target_host, &order->target_pid);
	}
	begin(helper, order, on_order, sim_vms_ms(vms, 1, sim_site_fault(site, 30) ? 1000 : 30));
	return 0;
}

static int on_call(struct blx__vmm *vmm, struct blx__vmm_call *call, blx_error *error)
{
	if (call->verb != BLX__VMM_HOST) {
		return ask_vm((struct sim_helper *)vmm, call, error);
	}
	ask_host((struct sim_helper *)vmm, call);
	return 0;
}

/* The helper may have been in the middle of a step. */
static void hang_up(struct order *order)
{
	if (order->code == AGAIN && order->verb != BLX__VMM_HOST &&
		sim_vms_fault(vms_of(order), 500)) {
		(void)step(order);
	}
	order_free(order);
}

static void on_cancel(struct blx__vmm *vmm, struct blx__vmm_call *call)
{
	hang_up(call->impl);
}

void sim_helper_init(struct sim_helper *helper, struct sim_vms *vms, unsigned host)
{
	static const struct blx__vmm_ops ops = {.call = on_call, .cancel = on_cancel};

	*helper = (struct sim_helper){.vmm.ops = &ops, .vms = vms, .host = host};
	blx__list_init(&helper->orders);
}

void sim_helper_on_end(struct sim_helper *helper)
{
	while (!blx__list_empty(&helper->orders)) {
		order_free(blx__container_of(helper->orders.next, struct order, link));
	}
}
