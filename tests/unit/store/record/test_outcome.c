/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/outcome.h"
#include "support/test.h"

#include <string.h>

static struct blx__service service;

static int64_t ask(int wanted)
{
	service.wanted = wanted;
	return blx__requests_add(&service.requests, wanted);
}

static void report(int state)
{
	const char *node = state == BLX_SERVICE_STOPPED ? "" : "n1";

	service.state = service.seen = state;
	memcpy(service.owner, node, strlen(node) + 1);
	memcpy(service.node, node, strlen(node) + 1);
	blx__service_end_requests(&service, true);
}

static int result_of(int64_t number)
{
	const struct blx__outcome *outcome = blx__requests_find(&service.requests, number);

	return outcome != NULL ? outcome->result : BLX__RESULT_PENDING;
}

Test(outcome, a_record_that_says_ready_ends_no_start_without_proof)
{
	report(BLX_SERVICE_RUNNING);
	(void)ask(BLX_SERVICE_STOPPED);
	(void)ask(BLX_SERVICE_RUNNING);
	blx__service_end_requests(&service, false);
	cr_assert_eq(result_of(1), BLX__RESULT_OVERRULED);
	cr_assert_eq(result_of(2), BLX__RESULT_PENDING);
	cr_assert(blx__service_has_outcome_due(&service, true));
}

Test(outcome, requests_that_succeed_share_one_item)
{
	for (int i = 0; i < 20; i++) {
		int state = i % 2 == 0 ? BLX_SERVICE_RUNNING : BLX_SERVICE_STOPPED;

		(void)ask(state);
		report(state);
	}
	cr_assert_eq(service.requests.outcomes_count, 1);
	cr_assert_eq(result_of(1), BLX__RESULT_DONE);
	cr_assert_eq(result_of(20), BLX__RESULT_DONE);
}

Test(outcome, an_old_request_does_not_get_the_outcome_of_a_later_one)
{
	for (int i = 0; i <= BLX__OUTCOMES_MAX; i++) {
		(void)ask(BLX_SERVICE_RUNNING);
		report(BLX_SERVICE_FAILED);
	}
	cr_assert_eq(result_of(1), BLX__RESULT_OVERRULED);
	cr_assert_eq(result_of(2), BLX__RESULT_FAILED);
}

Test(outcome, a_restart_does_not_fail_by_the_process_before_it)
{
	service.restart = 1;
	(void)ask(BLX_SERVICE_RUNNING);
	report(BLX_SERVICE_FAILED);
	cr_assert_eq(result_of(1), BLX__RESULT_PENDING);
	service.restarted = 1;
	report(BLX_SERVICE_FAILED);
	report(BLX_SERVICE_RUNNING);
	cr_assert_eq(result_of(1), BLX__RESULT_FAILED);
}

Test(outcome, a_client_that_numbers_nothing_still_overrules)
{
	(void)ask(BLX_SERVICE_RUNNING);
	service.wanted = BLX_SERVICE_STOPPED;
	report(BLX_SERVICE_STOPPED);
	cr_assert_eq(result_of(1), BLX__RESULT_OVERRULED);
}

Test(outcome, a_stop_by_force_is_told_apart)
{
	(void)ask(BLX_SERVICE_RUNNING);
	report(BLX_SERVICE_RUNNING);
	(void)ask(BLX_SERVICE_STOPPED);
	service.killed = 1;
	report(BLX_SERVICE_STOPPED);
	cr_assert(!blx__requests_find(&service.requests, 1)->killed);
	cr_assert(blx__requests_find(&service.requests, 2)->killed);
}

Test(outcome, no_number_in_the_record_blocks_a_request)
{
	(void)ask(BLX_SERVICE_RUNNING);
	report(BLX_SERVICE_RUNNING);
	service.requests.start_request = 0;
	cr_assert_eq(ask(BLX_SERVICE_STOPPED), 2);
	service.requests.start_request = INT64_C(1) << 53;
	cr_assert_eq(ask(BLX_SERVICE_STOPPED), 1);
	cr_assert_eq(result_of(1), BLX__RESULT_PENDING);
}

Test(outcome, the_failed_start_of_a_vm_is_not_overruled_by_its_own_stop)
{
	static struct blx__vm vm = {.wanted = BLX_SERVICE_STOPPED,
		.phase = BLX__VM_STARTING,
		.state = BLX_VM_STOPPING,
		.reason = BLX_REASON_START_FAILED};

	(void)blx__requests_add(&vm.requests, BLX_SERVICE_RUNNING);
	blx__vm_end_requests(&vm, true);
	cr_assert_null(blx__requests_find(&vm.requests, 1));
	vm.phase = BLX__VM_IDLE;
	vm.state = BLX_VM_FAILED;
	blx__vm_end_requests(&vm, true);
	cr_assert_eq(blx__requests_find(&vm.requests, 1)->result, BLX__RESULT_FAILED);
}
