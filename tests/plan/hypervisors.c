/* SPDX-License-Identifier: Apache-2.0 */
/* The hypervisors of a host of cluster.h. */
#include "cluster_impl.h"
#include "story.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct blx__vmm_call **slot_of(struct blx__vmm *vmm, const char *name, const void *call)
{
	char full[BLX_UNIT_NAME_SIZE];
	struct unit *unit;
	unsigned i = 0;

	(void)snprintf(full, sizeof full, "microvm@%s.service", name);
	unit = unit_of(blx__container_of(vmm, struct host, vmm), full);
	while (unit->asked[i] != call) {
		if (++i == CALLS_MAX) {
			abort();
		}
	}
	return &unit->asked[i];
}

static int op_ask(struct blx__vmm *vmm, struct blx__vmm_call *call, blx_error *error)
{
	*slot_of(vmm, call->name, NULL) = call;
	return 0;
}

static void op_cancel(struct blx__vmm *vmm, struct blx__vmm_call *call)
{
	*slot_of(vmm, call->name, call) = NULL;
}

const struct blx__vmm_ops vmm_ops = {.call = op_ask, .cancel = op_cancel};

static void wake(struct unit *unit, struct blx__vmm_call *call)
{
	call->result.discarded = unit->copy != 0 && !(unit->has_copy && unit->copy == call->epoch);
	unit->paused = call->result.discarded;
	unit->copy = 0;
	if (call->result.discarded) {
		unit_end(unit);
	}
}

static int send_guest(struct unit *unit, const struct blx__vmm_call *call)
{
	struct unit *target = unit_of(known_host(call->migration->address), unit->name);

	if (target->fault == CLUSTER_DROPS_COPIES) {
		return BLX_EUNAVAILABLE;
	}
	if (unit->status.active != BLX_UNIT_ACTIVE || target->copy != call->epoch ||
		target->fault == CLUSTER_BREAKS_COPIES) {
		return BLX_EFAILED;
	}
	unit->paused = true;
	target->has_copy = true;
	return 0;
}

static void name_process(const struct unit *unit, struct blx__vmm_call *call)
{
	if (unit->status.active == BLX_UNIT_ACTIVE) {
		(void)snprintf(call->result.process, sizeof call->result.process, "%u",
			unit->status.main_pid);
	}
}

static struct blx__vmm_engine engine_of(const struct host *host, const struct unit *unit)
{
	if (host->kvm == BLX__NODE_KVM_UNKNOWN) {
		return (struct blx__vmm_engine){.kvm = BLX__GUEST_KVM_UNKNOWN};
	}
	return (struct blx__vmm_engine){
		.kvm = unit->may_emulate ? BLX__GUEST_KVM_USED : BLX__GUEST_KVM_REQUIRED,
		.hypervisor = blx__hypervisor_of("qemu"),
		.lacks_kvm = host->kvm == BLX__NODE_KVM_UNUSABLE,
		.passes_cpu = true};
}

void vmm_set_kvm(const char *name, bool is_usable)
{
	known_host(name)->kvm = is_usable ? BLX__NODE_KVM_USABLE : BLX__NODE_KVM_UNUSABLE;
}

void vmm_allow_emulation(char **args)
{
	char full[BLX_UNIT_NAME_SIZE];

	(void)snprintf(full, sizeof full, "microvm@%s.service", args[0]);
	for (unsigned i = 0; i < world.count; i++) {
		unit_of(&world.hosts[i], full)->may_emulate = true;
	}
}

static int tell_status(const struct unit *unit, struct blx__vmm_call *call)
{
	name_process(unit, call);
	call->result.is_down = unit->fault == CLUSTER_HALTS && call->pid == unit->status.main_pid;
	(void)snprintf(call->result.paused, sizeof call->result.paused, "%s",
		call->result.is_down                  ? "has halted"
		: unit->fault == CLUSTER_DISK_IS_FULL ? "no space"
						      : "");
	if (unit->fault == CLUSTER_HIDES_STATUS) {
		return BLX_EIO;
	}
	return call->paused != NULL && strcmp(call->paused, call->result.paused) == 0;
}

/* Returns 1 if the call has to wait. */
static int answer(const struct host *host, struct unit *unit, struct blx__vmm_call *call)
{
	if (unit->fault == CLUSTER_IS_OVERLOADED &&
		(call->verb == BLX__VMM_WAKE || call->verb == BLX__VMM_RECEIVE)) {
		return 1;
	}
	switch (call->verb) {
	case BLX__VMM_INSPECT:
		call->result = (struct blx__vmm_result){.hash = "h1", .booted = "h1", .key = "k"};
		call->result.hash[1] = unit->fault == CLUSTER_HAS_NEW_RUNNER ? '2' : '1';
		call->result.interfaces = unit->fault == CLUSTER_HAS_FIXED_MAC;
		call->result.engine = engine_of(host, unit);
		(void)snprintf(call->result.cold, sizeof call->result.cold, "%s",
			unit->fault == CLUSTER_MOVES_COLD ? "it has shares" : "");
		return 0;
	case BLX__VMM_PREPARE:
		return unit->fault == CLUSTER_PREPARE_FAILS ? BLX_EIO
							    : unit->fault == CLUSTER_PREPARE_HANGS;
	case BLX__VMM_WAKE:
		wake(unit, call);
		return 0;
	case BLX__VMM_RECEIVE:
		unit->copy = call->epoch;
		memcpy(call->result.address, host->base.name, sizeof host->base.name);
		return 0;
	case BLX__VMM_AWAIT:
		name_process(unit, call);
		return !unit->has_copy || unit->fault == CLUSTER_HIDES_COPY;
	case BLX__VMM_STATUS:
		call->result.engine = engine_of(host, unit);
		return tell_status(unit, call);
	case BLX__VMM_SEND:
		return send_guest(unit, call);
	default:
		return 0;
	}
}

void vmm_step(const struct host *host, struct unit *unit)
{
	unsigned i;

	for (i = 0; i < CALLS_MAX; i++) {
		struct blx__vmm_call *call = unit->asked[i];
		blx_error error = {
			.code = call != NULL ? answer(host, unit, call) : 1, .message = "no"};

		if (error.code != 1) {
			unit->asked[i] = NULL;
			call->done(call, &error);
		}
	}
}
