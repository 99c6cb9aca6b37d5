/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs each VM as an exclusive service of the same name, so that one protocol decides who may run
 * either. This decider makes the service follow the VM's definition, and the VM's state follow the
 * service. Each step requires both records to be as they were read.
 *
 *	       an operator starts it;             its host reports
 *	       it gets its addresses              that it runs
 *	Idle --------------------------> Starting ----------------> Started
 *	 ^                                  |                          |
 *	 +----------------------------------+--------------------------+
 *	       it is to stop, and its service has left its node
 *
 * A failure in Starting ends the start: the VM is to stop, and returns the addresses that this
 * start took. A failure in Started is that of any service, which is restarted or moved.
 *
 * The start of a copy (deployment/copy.h) never fails: its deployment judges it. It waits in Idle
 *for its addresses, and returns them when it stops.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "workload/leader/decide/vm/claims.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/settled.h"
#include "workload/leader/decide/gates.h"
#include "workload/leader/decide/service/situation.h"
#include "store/record/deployment/copy.h"
#include "store/record/table/fields.h"
#include "store/record/service/health_check.h"
#include "store/record/service/ready.h"
#include "store/record/rule/rule.h"
#include "store/record/table/same.h"
#include "store/record/service/unit_of.h"
#include "store/record/vm/vm.h"
#include "store/record/vm/vm_fit.h"
#include "store/record/vm/vm_storage.h"
#include "store/record/service/outcome.h"
#include "store/record/service/start_order.h"
#include "store/record/service/explanation.h"

#include <stdio.h>
#include <string.h>

struct step {
	struct blx__hand hand;
	const char *name;
	uint64_t vm_revision;
	uint64_t service_revision; /* 0: there is no service yet */
	struct blx__vm vm;         /* both as they are to be */
	struct blx__service service;
	struct blx__vm old_vm; /* both as they were read; extra is borrowed from those above */
	struct blx__service old_service;
	bool waits;               /* for a free address, which changes neither record */
	struct blx__claims taken; /* of the whole look */
};

/* ---- the VM's record ------------------------------------------------------------ */

static void explain(struct blx__vm *vm, int reason, const char *text)
{
	memset(vm->detail, 0, sizeof vm->detail);
	(void)snprintf(vm->detail, sizeof vm->detail, "%s", text);
	blx__text_cut_whole(vm->detail);
	vm->reason = reason;
}

static void set_state(struct step *step, int state, const char node[BLX_NAME_SIZE])
{
	if (step->vm.state != state || strcmp(step->vm.host_node, node) != 0) {
		step->vm.state = state;
		memmove(step->vm.host_node, node, BLX_NAME_SIZE);
		step->vm.timestamp = step->hand.scene->time_ns;
	}
}

static bool has_failed_to_start(const struct blx__vm *vm)
{
	return vm->phase == BLX__VM_STARTING &&
	       (vm->reason == BLX_REASON_NO_PLACE || vm->reason == BLX_REASON_START_FAILED);
}

static bool is_seen(const struct blx__service *service, int state)
{
	return service->owner[0] != '\0' && service->seen == state;
}

/* ---- the phases ----------------------------------------------------------------- */

static const char nowhere[BLX_NAME_SIZE];

/* Returns an error if the next look must try again. */
static int begin_start(struct step *step)
{
	struct blx__vm *vm = &step->vm;
	/* Only if a client has removed the reason for which a copy waits. Its host explains it
	 * then. */
	bool has_owner = step->service.owner[0] != '\0';
	struct blx__why why;
	int rv = blx__claims_allocate(step->hand.scene, &step->taken, vm, &why);

	if (rv == 0) {
		rv = blx__claims_update(&step->hand, &step->taken, step->name, vm, &why);
	}
	if (rv == BLX_ENOPLACE) {
		blx__claims_rely_on_pools(&step->hand, vm);
		blx__claims_undo(vm);
		step->waits = blx__vm_is_copy(vm);
		if (!step->waits) {
			vm->wanted = BLX_SERVICE_STOPPED;
		} else if (!has_owner) {
			(void)blx__service_explain(&step->service, why.reason, why.text);
		}
		explain(vm, why.reason, why.text);
		set_state(step, step->waits ? BLX_VM_STARTING : BLX_VM_FAILED, nowhere);
		return 0;
	}
	vm->phase = BLX__VM_STARTING;
	explain(vm, BLX_REASON_NONE, "");
	set_state(step, BLX_VM_STARTING, nowhere);
	memcpy(step->service.prefer, vm->prefer, sizeof vm->prefer);
	memset(vm->prefer, 0, sizeof vm->prefer);
	if (has_owner) {
		return rv;
	}
	step->service.restart = vm->restart; /* that of a removed VM may be greater */
	step->service.restarted = vm->restart;
	blx__service_forgive(&step->service);
	blx__explanations_clear(&step->service);
	return rv;
}

/* An address that is in use matters only to the next start, which reports it. */
static int rest(struct step *step)
{
	struct blx__why why;
	int rv = blx__claims_update(&step->hand, &step->taken, step->name, &step->vm, &why);

	return rv == BLX_ENOPLACE ? 0 : rv;
}

static void fail_start(struct step *step)
{
	const struct blx__service *service = &step->service;
	bool has_node = service->owner[0] != '\0';
	/* The reasons against a preferred node begin with its name. */
	const char *what = has_node                     ? service->owner
			   : service->prefer[0] != '\0' ? BLX__TEXT_NO_SUITABLE_NODES
							: "";
	char text[BLX__DETAIL_MAX];

	(void)snprintf(
		text, sizeof text, "%s%s%s", what, what[0] != '\0' ? ": " : "", service->detail);
	explain(&step->vm, has_node ? BLX_REASON_START_FAILED : BLX_REASON_NO_PLACE, text);
	step->vm.wanted = BLX_SERVICE_STOPPED;
	set_state(step, BLX_VM_STOPPING, service->node);
}

/* A guest with a check is Starting until it has passed that for the first time after its boot. */
static bool has_come_up(const struct blx__vm *vm, const struct blx__service *service)
{
	return is_seen(service, BLX_SERVICE_RUNNING) &&
	       (!blx__check_has_probe(&service->check) || blx__service_passes_check(service) ||
		       (vm->state == BLX_VM_RUNNING && vm->epoch == service->epoch &&
			       vm->restarted == service->restarted));
}

/* A host ends a restart that a job holds back only by refusing it. */
static void fail_restart(struct step *step)
{
	const struct blx__service *service = &step->service;
	char text[BLX__DETAIL_MAX] = "a job in \"after\" holds its definition back";

	for (size_t i = 0; i < service->after_count; i++) {
		enum blx__dependency state =
			blx__dependency_state(step->hand.scene->tree, service->after[i]);

		if (blx__dependency_is_hopeless(state)) {
			blx__dependency_explain(service->after[i], state, text, sizeof text);
		}
	}
	blx__vm_fail_start(&step->vm, BLX_REASON_START_FAILED, text);
}

static void run(struct step *step)
{
	const struct blx__service *service = &step->service;
	struct blx__vm *vm = &step->vm;
	bool has_no_place = service->owner[0] == '\0' && service->reason == BLX_REASON_NO_PLACE;

	/* Only a service that has run migrates. */
	if (is_seen(service, BLX_SERVICE_RUNNING) || service->migration[0] != '\0') {
		vm->phase = BLX__VM_STARTED;
		/* The guest has used them, so it keeps them. */
		vm->allocated = blx__vm_is_copy(vm) ? vm->allocated : 0;
	}
	if (vm->phase == BLX__VM_STARTING && !blx__vm_is_copy(vm) &&
		(is_seen(service, BLX_SERVICE_FAILED) || has_no_place)) {
		fail_start(step);
		return;
	}
	if (service->migration[0] != '\0') {
		return; /* the migration's own record shows its steps */
	}
	set_state(step,
		has_come_up(vm, service)               ? BLX_VM_RUNNING
		: is_seen(service, BLX_SERVICE_FAILED) ? BLX_VM_FAILED
						       : BLX_VM_STARTING,
		service->node);
	explain(vm, service->reason, service->detail);
	if (service->awaits_job && service->restarted > vm->restarted) {
		fail_restart(step);
	}
	vm->restarted = service->restarted;
}

/* True if the service runs nowhere, and no node gets it before its record changes. */
static bool is_retired(const struct blx__service *service)
{
	return service->wanted == BLX_SERVICE_STOPPED && blx__service_is_at_rest(service) &&
	       service->node[0] == '\0';
}

static int stop(struct step *step)
{
	struct blx__vm *vm = &step->vm;
	bool has_failed = has_failed_to_start(vm);

	if (!has_failed) {
		explain(vm, BLX_REASON_NONE, "");
	}
	if (step->service_revision != 0 && !is_retired(&step->service)) {
		set_state(step, BLX_VM_STOPPING, step->service.node);
		return 0;
	}
	vm->phase = BLX__VM_IDLE;
	set_state(step, has_failed ? BLX_VM_FAILED : BLX_VM_STOPPED, nowhere);
	blx__claims_undo(vm);
	return rest(step);
}

/* ---- the service ---------------------------------------------------------------- */

static void derive(struct step *step)
{
	struct blx__service *service = &step->service;
	const struct blx__vm *vm = &step->vm;

	if (step->service_revision == 0) {
		service->state = BLX_SERVICE_STOPPED;
		service->timestamp = step->hand.scene->time_ns;
		(void)snprintf(
			service->unit, sizeof service->unit, BLX__VM_UNIT_FORMAT, step->name);
	}
	if (vm->restart > service->restart) {
		blx__service_forgive(service);
		service->restart = vm->restart;
	}
	service->wanted = vm->wanted;
	blx__vm_derive(vm, service);
	blx__vm_derive_needs(vm, service);
	if (step->hand.scene->has_unit_reports) {
		blx__vm_derive_readiness(vm, service);
	}
	blx__service_constrain(service, vm, blx__vm_pinned_node(vm));
	if (service->wanted == BLX_SERVICE_RUNNING) {
		POST(vm->phase != BLX__VM_IDLE || step->waits); /* it has its addresses */
	}
	if (service->wanted == BLX_SERVICE_RUNNING && vm->forced) {
		blx__gates_stamp(step->hand.scene, step->name, service);
	}
}

/* ---- a step --------------------------------------------------------------------- */

/* False: out of memory, or a record is not valid. Call step_finish() in either case. */
static bool step_begin(struct step *step, const struct blx__scene *scene, const char *name)
{
	int of_vm = blx__scene_read(scene, BLX_RECORD_VM, name, &step->vm, &step->vm_revision);
	int of_service = blx__scene_read(
		scene, BLX_RECORD_SERVICE, name, &step->service, &step->service_revision);

	blx__hand_begin_for(&step->hand, scene, name);
	step->name = name;
	step->waits = false;
	step->old_vm = step->vm;
	step->old_service = step->service;
	return of_vm == 0 && of_service == 0;
}

static void step_finish(struct step *step)
{
	blx__hand_drop(&step->hand);
	blx__free(step->vm.extra);
	blx__free(step->service.extra);
}

/* Writes the record if it has changed, and otherwise only relies on it. Returns which. */
static bool write(struct step *step, int kind, const void *before, const void *after)
{
	static const char *const none[] = {NULL};
	uint64_t revision = kind == BLX_RECORD_VM ? step->vm_revision : step->service_revision;
	bool has_changed = !blx__record_same(blx__record_of(kind), before, after, none);

	if (has_changed) {
		blx__hand_put(&step->hand, kind, step->name, after, revision);
	} else {
		blx__hand_rely_on_record(&step->hand, kind, step->name, revision);
	}
	return has_changed;
}

static int decide(struct step *step)
{
	bool is_wanted = step->vm.wanted == BLX_SERVICE_RUNNING;

	if (step->hand.scene->has_unit_reports) {
		blx__vm_storage_adopt(&step->vm, &step->service);
	}
	if (step->vm.phase == BLX__VM_IDLE) {
		return is_wanted ? begin_start(step) : rest(step);
	}
	if (is_wanted) {
		run(step);
		return 0;
	}
	return stop(step);
}

/* Returns whether both records are as they should be. */
static bool follow(struct step *step, struct blx__moves *moves)
{
	size_t claimed = step->taken.count;
	bool has_changed;

	if (step->service_revision != 0 && !step->service.vm) {
		return true; /* only a member could have written that: rule_service.c */
	}
	if (blx__vm_is_copy(&step->vm) && step->service.wanted != BLX_SERVICE_RUNNING) {
		step->vm.wanted = BLX_SERVICE_STOPPED; /* its deployment has ended it, for good */
	}
	if (decide(step) != 0) {
		return false;
	}
	derive(step);
	step->vm.epoch = step->service.epoch;
	if (step->hand.scene->has_outcomes) {
		/* A VM runs only after a report under its token, and after its restart. */
		blx__vm_end_requests(&step->vm, step->vm.wanted == BLX_SERVICE_RUNNING ||
							blx__service_is_stopped(&step->service));
	}
	has_changed = write(step, BLX_RECORD_SERVICE, &step->old_service, &step->service);
	if (has_changed) {
		blx__scene_moved(step->hand.scene, step->name);
	}
	has_changed |= write(step, BLX_RECORD_VM, &step->old_vm, &step->vm);
	if (!has_changed && step->taken.count == claimed) {
		return !step->waits;
	}
	blx__hand_move(&step->hand, moves, NULL);
	return false;
}

/* A VM is removed only at rest, so its service runs nowhere. */
static void remove_service(struct step *step, struct blx__moves *moves)
{
	if (!blx__vm_is_managed(&step->vm) && is_retired(&step->service) &&
		step->service.waiver != BLX_WAIVER_UNTRACED) {
		blx__hand_rely_on_record(&step->hand, BLX_RECORD_VM, step->name, step->vm_revision);
		blx__hand_rely_on_record(
			&step->hand, BLX_RECORD_SERVICE, step->name, step->service_revision);
		blx__hand_delete(&step->hand, BLX_RECORD_SERVICE, step->name);
		blx__hand_delete(&step->hand, BLX_RECORD_PLACEMENT, step->name);
		blx__scene_moved(step->hand.scene, step->name);
		blx__hand_move(&step->hand, moves, NULL);
	}
}

/* ---- a look --------------------------------------------------------------------- */

/* Allocates the step when it is first needed. Most looks have nothing to do. */
static bool has_step(struct step **step)
{
	if (*step == NULL) {
		*step = blx__calloc(1, sizeof **step);
	}
	return *step != NULL;
}

bool blx__vm_agrees(const struct blx__scene_vm *vm, const struct blx__scene_service *service)
{
	return !vm->is_managed || (service != NULL && service->revision == vm->notes->agrees_with);
}

void blx__plan_vms(const struct blx__scene *scene, struct blx__moves *moves)
{
	BLX__CLEANUP_FREE struct step *step = NULL;
	const struct blx__scene_vm *vm;
	const struct blx__scene_service *service;

	BLX__FOREACH_DUE (vm, scene, BLX__SCENE_VMS, !blx__moves_full(moves)) {
		service = blx__scene_service_of(scene, vm->name);
		if (!blx__vm_agrees(vm, service) &&
			(service != NULL ? !service->notes->moved
					 : blx__scene_holds(scene, vm->name)) &&
			has_step(&step)) {
			if (step_begin(step, scene, vm->name) && follow(step, moves)) {
				vm->notes->agrees_with = step->service_revision;
			}
			step_finish(step);
		}
	}
	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		if (service->vm && blx__service_needs_upkeep(service, BLX__UPKEEP_ORPHAN) &&
			blx__scene_vm_of(scene, service->name) == NULL && has_step(&step)) {
			if (step_begin(step, scene, service->name)) {
				remove_service(step, moves);
			}
			step_finish(step);
		}
	}
}
