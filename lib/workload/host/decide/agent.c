/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/agent.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/record/service/fence_time.h"
#include "workload/leader/decide/hand.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/explanation.h"
#include "store/record/service/health_check.h"
#include "store/record/table/names.h"
#include "store/record/service/on_node.h"
#include "store/record/service/ports.h"
#include "store/record/service/ready.h"
#include "store/record/rule/rule.h"
#include "store/record/service/unit_lack.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/waiver.h"

#include <string.h>

/* Until its first owner, a service has the timeout that this owner will get. Gates with another
 * one would have to be written and loaded again. */
static int64_t stop_ms_of(const struct blx__service *service)
{
	bool is_new = service->stop_agreed == 0 && service->epoch == 0 && service->owner[0] == '\0';

	return is_new && service->stop_timeout > 0 ? service->stop_timeout
						   : blx__stop_agreed_ms(service);
}

/* The record may have cut off the end of a long detail. */
bool blx__agent_is_same_detail(const char *a, const char *b)
{
	const size_t kept = BLX__DETAIL_MAX - sizeof(uint64_t);
	size_t len = strnlen(a, kept);

	return len == strnlen(b, kept) && memcmp(a, b, len) == 0;
}

void blx__agent_wish_decode_said(struct blx__agent_wish *wish, int reason, const char *detail)
{
	size_t len = strnlen(detail, sizeof wish->detail - 1);

	wish->said_unready = reason == BLX_REASON_CHECK_FAILED;
	wish->said_paused = reason == BLX_REASON_GUEST_PAUSED;
	wish->said_silent = reason == BLX_REASON_MANAGER_SILENT;
	wish->said_awaits_dependency = reason == BLX_REASON_DEPENDENCY_PENDING;
	wish->said_upgrading = blx__agent_is_same_detail(detail, BLX__AGENT_UPGRADING);
	wish->said_late_stop = blx__agent_is_same_detail(detail, BLX__AGENT_LATE_STOP);
	memcpy(wish->detail, detail, len);
	memset(wish->detail + len, 0, sizeof wish->detail - len);
}

static bool has_companions(const struct blx__service *service)
{
	bool has = service->colocation[0] != '\0';

	for (size_t i = 0; i < service->constraints_count; i++) {
		has = has || service->constraints[i].kind == BLX__CONSTRAINT_TOGETHER_WITH;
	}
	return has;
}

/* A shared service can return to a host that still runs it with other assigned ports. That process
 * is as stale as the copy of another template. A copy never leaves its host. */
static uint64_t digest_to_note(const struct blx__service *service)
{
	if (!service->shared) {
		return 0;
	}
	return blx__service_is_copy(service)
		       ? (uint64_t)(service->copy_base != 0 ? service->copy_base
							    : service->copy_digest)
		       : blx__assigned_ports_digest(service);
}

void blx__agent_wish_of(const struct blx__service *service, struct blx__host_id host,
	struct blx__agent_wish *ret_wish)
{
	struct blx__explanation said = blx__explanation_of_host(service);

	*ret_wish = (struct blx__agent_wish){
		.owned = blx__service_means(service, service->owner, host),
		.here = blx__service_means(service, service->seen_node, host),
		.left = blx__service_has_left(service, host.name) &&
			blx__service_means(service, host.name, host),
		.shared = service->shared != 0,
		.is_ready = blx__service_is_ready(service),
		.wants_gates = service->wanted == BLX_SERVICE_RUNNING && service->epoch == 0 &&
			       service->owner[0] == '\0' && blx__service_needs_gates(service),
		.transient = service->command_count > 0,
		.wanted = service->wanted,
		.seen = service->seen,
		.epoch = service->epoch,
		.lease_epoch = service->lease_epoch,
		.has_ended = blx__service_has_ended(service),
		.restart = service->restart,
		.restarted = service->restarted,
		.restart_digest = service->restart_digest,
		.restart_pid = service->restart_pid,
		.command = blx__service_command_digest(service),
		.started_with = service->started_with,
		.has_new_stop_timeout = blx__service_has_new_stop_timeout(service),
		.is_outdated = blx__service_is_restart_pending(service),
		.failures = service->failures,
		.failed_at = service->failed_at,
		.has_failures_max = service->failures_max > 0,
		.migrating = service->migration[0] != '\0',
		.vm = service->vm != 0,
		.job_state = service->job_state,
		.is_copy = blx__service_is_copy(service),
		.copy_digest = digest_to_note(service),
		.is_workload = blx__manager_driver(service->manager) != NULL,
		.receiver_epoch = service->receiver_epoch,
		.stop_ms = stop_ms_of(service),
		.raised_stop_ms =
			service->stop_timeout > 0 ? service->stop_timeout : BLX__STOP_TIMEOUT_MS,
		.fence_ms = blx__service_half_fence_ms(service),
		.fence_timeout = service->fence_timeout,
		.takes_fence_default = blx__service_takes_fence_default(service),
		.check_digest = blx__check_digest(service),
		.ports_digest = blx__ports_digest(service),
		.reach = {service->loopback_only != 0, blx__service_unreachable(service)},
		.has_after = service->after_count > 0,
		.has_companions = has_companions(service),
		.said_awaits_program = service->awaits_program != 0,
		.said_starting = service->starting != 0,
		.said_awaits_job = service->awaits_job != 0,
		.readiness = service->readiness};
	blx__agent_wish_decode_said(ret_wish, said.reason, said.detail);
	memcpy(ret_wish->migration, service->migration, sizeof ret_wish->migration);
	ret_wish->sending = ret_wish->owned && service->receiver[0] != '\0';
	ret_wish->receiving =
		!ret_wish->owned && blx__service_means(service, service->receiver, host);
	ret_wish->waiver = service->waiver;
	ret_wish->is_suspended = ret_wish->owned && blx__service_is_suspended(service);
	ret_wish->may_rest = ret_wish->is_workload && service->job_state == BLX__JOB_NONE &&
			     !blx__waiver_awaits_host(service);
	ret_wish->asks_waiver = blx__waiver_is_asked(service);
	ret_wish->stays =
		ret_wish->here && blx__waiver_is_granted(service->waiver) && ret_wish->asks_waiver;
	if (ret_wish->raised_stop_ms <= ret_wish->stop_ms) {
		ret_wish->raised_stop_ms = 0;
	}
	POST(ret_wish->stop_ms > 0);
}

void blx__agent_wish_stand_down(struct blx__agent_wish *wish)
{
	if (wish->owned && wish->epoch == 0) {
		wish->epoch = 1; /* it was adopted, so it runs without a token */
	}
	wish->left = wish->left || wish->owned || wish->here || wish->receiving;
	wish->owned = false;
	wish->here = false;
	wish->sending = false;
	wish->receiving = false;
	wish->migrating = false;
	memset(wish->migration, 0, sizeof wish->migration);
}

bool blx__agent_wish_is_to_run(const struct blx__agent_wish *wish)
{
	return wish->owned && wish->epoch > 0 && wish->wanted == BLX_SERVICE_RUNNING;
}

bool blx__unit_awaits_restart(const blx_unit_status *status)
{
	return !status->job && strcmp(status->sub, "auto-restart") == 0;
}
