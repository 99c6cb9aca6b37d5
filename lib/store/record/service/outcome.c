/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/outcome.h"

#include "core/base/assert.h"
#include "store/record/service/on_node.h"
#include "store/record/service/ready.h"
#include "store/record/service/verdict.h"
#include "store/record/table/names.h"
#include "store/record/table/types_impl.h"
#include "store/record/vm/vm.h"

#include <string.h>

/* ---- numbers ---------------------------------------------------------------------- */

/* Returns the number up to which all requests have ended. */
static int64_t requests_ended(const struct blx__requests *requests)
{
	size_t count = requests->outcomes_count;

	return count > 0 ? requests->outcomes[count - 1].last : 0;
}

/* Returns the state that the last request asks for. */
static int requests_wanted(const struct blx__requests *requests)
{
	return requests->start_request > requests->stop_request ? BLX_SERVICE_RUNNING
								: BLX_SERVICE_STOPPED;
}

/* Returns the number of the last request for the other state. */
static int64_t requests_reversed(const struct blx__requests *requests)
{
	return requests->start_request > requests->stop_request ? requests->stop_request
								: requests->start_request;
}

int64_t blx__requests_last(const struct blx__requests *requests)
{
	return requests->start_request > requests->stop_request ? requests->start_request
								: requests->stop_request;
}

int64_t blx__requests_add(struct blx__requests *requests, int wanted)
{
	int64_t last = blx__requests_last(requests);
	int64_t ended = requests_ended(requests);
	/* A client may have put older numbers back, or the greatest one. */
	int64_t number = (last > ended ? last : ended) + 1;

	PRE(wanted == BLX_SERVICE_RUNNING || wanted == BLX_SERVICE_STOPPED);

	if (number > COUNTER_MAX) {
		memset(requests, 0, sizeof *requests);
		number = 1;
	}
	*(wanted == BLX_SERVICE_RUNNING ? &requests->start_request : &requests->stop_request) =
		number;
	POST(blx__requests_open(requests, wanted) == number);
	return number;
}

int64_t blx__requests_open(const struct blx__requests *requests, int wanted)
{
	int64_t last = blx__requests_last(requests);

	return last > requests_ended(requests) && requests_wanted(requests) == wanted ? last : 0;
}

const struct blx__outcome *blx__requests_find(const struct blx__requests *requests, int64_t number)
{
	static const struct blx__outcome forgotten = {.result = BLX__RESULT_OVERRULED};

	PRE(number > 0);

	for (size_t i = 0; i < requests->outcomes_count; i++) {
		if (requests->outcomes[i].first <= number && number <= requests->outcomes[i].last) {
			return &requests->outcomes[i];
		}
	}
	return number <= requests_ended(requests) ? &forgotten : NULL;
}

/* ---- the list of outcomes --------------------------------------------------------- */

/* Ends the open requests up to that number. Equal outcomes share an item, so a service whose
 * requests all succeed has one. */
static void requests_end(struct blx__requests *requests, int64_t last, struct blx__outcome *outcome)
{
	struct blx__outcome *list = requests->outcomes;
	size_t count = requests->outcomes_count;

	PRE(outcome->result > BLX__RESULT_PENDING && last > requests_ended(requests));

	outcome->first = requests_ended(requests) + 1;
	outcome->last = last;
	if (count > 0 && outcome->result != BLX__RESULT_FAILED &&
		list[count - 1].result == outcome->result &&
		list[count - 1].killed == outcome->killed) {
		list[count - 1].last = last;
		return;
	}
	if (count == BLX__OUTCOMES_MAX) {
		memmove(list, list + 1, --count * sizeof list[0]);
	}
	memcpy(&list[count], outcome, sizeof list[0]);
	requests->outcomes_count = count + 1;
}

/* Records are compared as memory. */
static void outcome_init(struct blx__outcome *outcome, int result)
{
	memset(outcome, 0, sizeof *outcome);
	outcome->result = result;
}

static void outcome_fail(
	struct blx__outcome *outcome, const char *node, int reason, const char *cause)
{
	char whole[sizeof outcome->cause] = "";

	memcpy(whole, cause, strnlen(cause, sizeof whole - 1));
	blx__text_cut_whole(whole);
	outcome_init(outcome, BLX__RESULT_FAILED);
	outcome->reason = reason;
	memcpy(outcome->node, node, strnlen(node, sizeof outcome->node - 1));
	memcpy(outcome->cause, whole, strlen(whole));
}

static bool requests_are_open(const struct blx__requests *requests)
{
	return blx__requests_last(requests) > requests_ended(requests);
}

bool blx__requests_overrule(struct blx__requests *requests)
{
	struct blx__outcome overruled;

	if (requests_reversed(requests) <= requests_ended(requests)) {
		return false;
	}
	outcome_init(&overruled, BLX__RESULT_OVERRULED);
	requests_end(requests, requests_reversed(requests), &overruled);
	return true;
}

/* outcome: that of the last request. */
static void requests_settle(struct blx__requests *requests, struct blx__outcome *outcome)
{
	(void)blx__requests_overrule(requests);
	if (outcome->result != BLX__RESULT_PENDING && requests_are_open(requests)) {
		requests_end(requests, blx__requests_last(requests), outcome);
	}
}

/* ---- a service -------------------------------------------------------------------- */

static void service_judge_start(
	const struct blx__service *service, bool has_proof, struct blx__outcome *outcome)
{
	char cause[BLX_CAUSE_SIZE];

	if (blx__service_is_ready(service)) {
		outcome->result = has_proof && service->restarted >= service->restart
					  ? BLX__RESULT_DONE
					  : BLX__RESULT_PENDING;
	} else if (service->owner[0] == '\0') {
		if (service->reason == BLX_REASON_NO_PLACE ||
			service->reason == BLX_REASON_NO_DATA) {
			outcome_fail(outcome, "", service->reason, service->detail);
		}
	} else if (service->seen == BLX_SERVICE_FAILED && service->restarted >= service->restart) {
		(void)blx__service_verdict(service, NULL, 0, cause);
		outcome_fail(outcome, service->owner, service->reason, cause);
	}
}

bool blx__service_is_stopped(const struct blx__service *service)
{
	return blx__service_has_ended(service) && service->node[0] == '\0' &&
	       service->state == BLX_SERVICE_STOPPED && service->waiver != BLX_WAIVER_UNTRACED;
}

void blx__service_judge(const struct blx__service *service, int wanted, bool has_proof,
	struct blx__outcome *ret_outcome)
{
	outcome_init(ret_outcome, BLX__RESULT_PENDING);
	if ((service->wanted == BLX_SERVICE_RUNNING) != (wanted == BLX_SERVICE_RUNNING)) {
		ret_outcome->result = BLX__RESULT_OVERRULED;
	} else if (wanted == BLX_SERVICE_RUNNING) {
		service_judge_start(service, has_proof, ret_outcome);
	} else if (blx__service_is_stopped(service)) {
		ret_outcome->result = BLX__RESULT_DONE;
	}
	ret_outcome->killed = ret_outcome->result == BLX__RESULT_DONE && service->killed;
}

void blx__service_end_requests(struct blx__service *service, bool has_proof)
{
	struct blx__outcome outcome;

	if (requests_are_open(&service->requests)) {
		blx__service_judge(
			service, requests_wanted(&service->requests), has_proof, &outcome);
		requests_settle(&service->requests, &outcome);
	}
	POST(!blx__service_has_outcome_due(service, has_proof));
}

static void requests_fail_start(
	struct blx__requests *requests, const char *node, int reason, const char *cause)
{
	struct blx__outcome outcome;

	if (blx__requests_open(requests, BLX_SERVICE_RUNNING) != 0) {
		outcome_fail(&outcome, node, reason, cause);
		requests_settle(requests, &outcome);
	}
}

void blx__service_fail_start(struct blx__service *service, int reason, const char *cause)
{
	requests_fail_start(&service->requests, service->owner, reason, cause);
}

void blx__vm_fail_start(struct blx__vm *vm, int reason, const char *cause)
{
	requests_fail_start(&vm->requests, vm->host_node, reason, cause);
}

bool blx__service_has_outcome_due(const struct blx__service *service, bool has_proof)
{
	const struct blx__requests *requests = &service->requests;
	struct blx__outcome outcome;

	if (!requests_are_open(requests)) {
		return false;
	}
	blx__service_judge(service, requests_wanted(requests), has_proof, &outcome);
	return outcome.result != BLX__RESULT_PENDING ||
	       requests_reversed(requests) > requests_ended(requests);
}

/* ---- a VM ------------------------------------------------------------------------- */

/* The leader sets wanted to Stopped when a start fails. That start ends when the VM has stopped. */
static void vm_judge_start(const struct blx__vm *vm, bool has_proof, struct blx__outcome *outcome)
{
	bool is_over = vm->wanted == BLX_SERVICE_RUNNING
			       ? vm->phase == BLX__VM_STARTED && vm->restarted >= vm->restart
			       : vm->phase == BLX__VM_IDLE;

	if (!is_over || vm->state == BLX_VM_STARTING || vm->state == BLX_VM_STOPPING) {
		return;
	}
	if (vm->state == BLX_VM_FAILED) {
		outcome_fail(outcome, vm->host_node, vm->reason, vm->detail);
	} else if (vm->state != BLX_VM_RUNNING) {
		outcome->result = BLX__RESULT_OVERRULED;
	} else if (has_proof && blx__vm_facts_of(vm).cause == BLX__BECAUSE_READY) {
		outcome->result = BLX__RESULT_DONE;
	}
}

void blx__vm_judge(
	const struct blx__vm *vm, int wanted, bool has_proof, struct blx__outcome *ret_outcome)
{
	outcome_init(ret_outcome, BLX__RESULT_PENDING);
	if (wanted == BLX_SERVICE_RUNNING) {
		vm_judge_start(vm, has_proof, ret_outcome);
	} else if (vm->wanted == BLX_SERVICE_RUNNING) {
		ret_outcome->result = BLX__RESULT_OVERRULED;
	} else if (has_proof && blx__vm_is_at_rest(vm)) {
		ret_outcome->result = BLX__RESULT_DONE;
	}
}

void blx__vm_end_requests(struct blx__vm *vm, bool has_proof)
{
	struct blx__outcome outcome;

	if (requests_are_open(&vm->requests)) {
		blx__vm_judge(vm, requests_wanted(&vm->requests), has_proof, &outcome);
		requests_settle(&vm->requests, &outcome);
	}
}
