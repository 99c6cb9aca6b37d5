/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a host's report into the record of a service, and derives pauses from its failures. */
#include "workload/host/decide/agent.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "workload/leader/decide/hand.h"
#include "store/record/service/ports.h"
#include "store/record/service/explanation.h"

#include <string.h>

#define BACKOFF_SHIFT_MAX 7
#define BACKOFF_MAX_NS    (120 * BLX__NS_PER_S)
#define PROOF_MAX_NS      (30 * BLX__NS_PER_S)
#define FAILURES_MAX      1000000

static void count_failure(int64_t time_ns, struct blx__service *service)
{
	if (service->failures < FAILURES_MAX) {
		service->failures++;
	}
	service->failed_at = time_ns;
}

void blx__agent_report(
	const struct blx__agent_step *step, int64_t time_ns, struct blx__service *service)
{
	char node[BLX_NAME_SIZE];

	if (step->is_calm) {
		PRE(!step->is_note);
	}

	if (step->job_state != BLX__JOB_NONE) {
		service->job_state = step->job_state;
		service->job_exit = step->job_exit;
	}
	if (step->is_readiness || step->seen != BLX_SERVICE_UNKNOWN) {
		service->readiness = step->readiness;
		service->loopback_only = step->reach.loopback_only;
		blx__service_set_unreachable(service, step->reach.unreachable_ports);
	}
	if (!step->is_calm) {
		service->starting = step->is_starting;
	}
	if (step->is_note || step->is_readiness) {
		blx__explanation_set_host(service, step->reason, step->detail);
		return;
	}
	if (step->is_calm) {
		service->failures /= 2;
		service->failures_before = 0;
		return;
	}
	PRE(step->seen != BLX_SERVICE_UNKNOWN);
	memcpy(node, service->node, sizeof node);
	service->seen = step->seen;
	service->seen_at = time_ns;
	if (step->is_failure) {
		count_failure(time_ns, service);
	}
	if (step->was_restarted) {
		service->restarted = service->restart;
	}
	/* After the last stop, the record still says how the run has ended. */
	if (step->reason != BLX_REASON_NONE || service->owner[0] != '\0' ||
		blx__explanation_of_host(service).reason == BLX_REASON_STOP_FAILED) {
		blx__explanation_set_host(service, step->reason, step->detail);
	}
	if (service->state != BLX_SERVICE_MIGRATING) {
		blx__service_set(service, step->seen, node, time_ns);
	}
}

static int64_t smaller(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

uint64_t blx__agent_backoff_ns(int64_t failures)
{
	int64_t shift = failures < 1 ? 0 : smaller(failures - 1, BACKOFF_SHIFT_MAX);

	return (uint64_t)smaller(BLX__NS_PER_S << shift, BACKOFF_MAX_NS);
}

uint64_t blx__agent_proof_ns(const struct blx__agent_wish *wish)
{
	if (wish->failures == 0 || wish->migrating) {
		return 0;
	}
	return (uint64_t)smaller((int64_t)blx__agent_backoff_ns(wish->failures), PROOF_MAX_NS);
}

uint64_t blx__agent_left_ns(const struct blx__agent_wish *wish, int64_t time_ns)
{
	int64_t wait_ns = (int64_t)blx__agent_backoff_ns(wish->failures);
	int64_t gone_ns = time_ns - wish->failed_at;

	if (wish->seen != BLX_SERVICE_FAILED && wish->seen != BLX_SERVICE_STOPPED) {
		return 0;
	}
	if (wish->failures == 0 || gone_ns < 0) {
		return 0;
	}
	return gone_ns < wait_ns ? (uint64_t)(wait_ns - gone_ns) : 0;
}
