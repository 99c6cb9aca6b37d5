/* SPDX-License-Identifier: Apache-2.0 */
/* The changes of a service's record by which it gets, loses or changes its owner. */
#include "workload/leader/decide/hand.h"

#include "core/base/assert.h"
#include "store/record/service/explanation.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/service/outcome.h"
#include "store/record/service/ports.h"
#include "store/record/service/retry.h"
#include "store/record/service/waiver.h"

#include <string.h>

bool blx__service_explain(struct blx__service *service, int reason, const char *text)
{
	return blx__explanation_set_leader(service, reason, text);
}

void blx__service_set(struct blx__service *service, int state, const char *node, int64_t time_ns)
{
	if (service->state != state || strcmp(service->node, node) != 0) {
		service->state = state;
		blx__name_set(service->node, node);
		service->timestamp = time_ns;
	}
}

void blx__service_forgive(struct blx__service *service)
{
	service->failures = 0;
	service->failures_before = 0;
}

int64_t blx__service_next_epoch(const struct blx__service *service, uint64_t revision)
{
	/* The transaction that sets the token creates a revision of its own. Each token is
	 * therefore at most the revision that set it, and revisions never decrease. */
	int64_t next = (int64_t)revision + 1;

	next = next > service->epoch ? next : service->epoch + 1;
	POST(next > service->epoch); /* whatever an old owner writes is refused */
	return next;
}

bool blx__service_forget_left(struct blx__service *service, const char *node)
{
	size_t i;

	PRE(service->left_count <= BLX__VALUES_MAX);

	for (i = 0; i < service->left_count; i++) {
		if (strcmp(service->left[i], node) == 0) {
			service->left_count--;
			memmove(service->left[i], service->left[i + 1],
				(service->left_count - i) * sizeof service->left[0]);
			memset(service->left[service->left_count], 0, sizeof service->left[0]);
			return true;
		}
	}
	return false;
}

void blx__service_leave(struct blx__service *service, const char *to)
{
	const char *from = service->seen_node;
	/* An owner restarts a service that it reports as failed, so such a service has not
	 * ended. */
	bool ended = from[0] == '\0' ||
		     (service->owner[0] == '\0' && (service->seen == BLX_SERVICE_STOPPED ||
							   service->seen == BLX_SERVICE_FAILED));

	(void)blx__service_forget_left(service, to);
	if (service->shared && !ended && strcmp(from, to) != 0) {
		(void)blx__service_forget_left(service, from);
		/* blx__scene_is_fenced() has checked that there is room. */
		if (service->left_count < BLX__VALUES_MAX) {
			blx__name_set(service->left[service->left_count++], from);
		}
	}
	POST(service->left_count <= BLX__VALUES_MAX);
}

/* The gate lets an exclusive unit run only under the new token, which fulfils a restart. Any host
 * may have an old process of a shared one, from an earlier run or from its boot, and would only
 * bind it. So the new owner owes the restart for which an operator still waits. */
static void hand_on_restart(struct blx__service *service)
{
	bool is_retry = service->restart_digest == blx__retry_digest(service->restart);

	if (!service->shared) {
		service->restarted = service->restart;
	} else if (service->restart_digest != 0 && !is_retry) {
		if (service->restart > 0 && service->restarted >= service->restart &&
			blx__requests_open(&service->requests, BLX_SERVICE_RUNNING) != 0) {
			service->restarted = service->restart - 1;
		}
		service->restart_digest = service->restart_pid = 0;
	}
}

void blx__service_give(struct blx__service *service, const char *node, uint64_t revision)
{
	PRE(service->owner[0] == '\0' || strcmp(service->owner, node) != 0);

	blx__service_leave(service, node);
	blx__service_remove_failed_node(service, node);
	blx__name_set(service->owner, node);
	blx__name_set(service->seen_node, node);
	blx__name_set(service->prefer, "");
	service->start_reason = 0;
	blx__name_set(service->start_from, "");
	blx__service_drop_copy(service);
	service->seen = BLX_SERVICE_UNKNOWN;
	service->readiness = BLX_READINESS_UNKNOWN;
	service->starting = 0;
	service->loopback_only = 0;
	blx__service_set_unreachable(service, 0);
	service->epoch = blx__service_next_epoch(service, revision);
	service->stop_agreed =
		service->stop_timeout > 0 ? service->stop_timeout : BLX__STOP_TIMEOUT_MS;
	service->fence_agreed = service->fence_epoch = 0;
	hand_on_restart(service);
	service->failures_before = service->failures;
	service->node_maintenance = 0;
	service->waiver = blx__waiver_is_asked(service) ? BLX_WAIVER_GRANTED : BLX_WAIVER_NONE;
	POST(service->stop_agreed > 0);
	blx__explanations_clear(service);
	POST(service->epoch > 0);
}

void blx__service_allow_copy(struct blx__service *service, const char *node, uint64_t revision)
{
	PRE(service->vm);
	PRE(strcmp(service->owner, node) != 0);

	blx__name_set(service->receiver, node);
	service->receiver_epoch = blx__service_next_epoch(service, revision);
}

void blx__service_drop_copy(struct blx__service *service)
{
	blx__name_set(service->receiver, "");
	service->receiver_epoch = 0;
}

void blx__service_hand_over(struct blx__service *service, const char *node, uint64_t revision)
{
	int64_t epoch = strcmp(service->receiver, node) == 0 ? service->receiver_epoch : 0;
	int64_t last = service->epoch;
	int64_t restarted = service->restarted;

	blx__service_give(service, node, revision);
	if (epoch > last) {
		service->epoch = epoch;
		service->restarted = restarted; /* the guest continues, so a restart is still due */
	}
}

void blx__service_constrain(
	struct blx__service *service, const struct blx__vm *vm, const char *home)
{
	memcpy(service->constraints, vm->constraints, sizeof vm->constraints);
	service->constraints_count = vm->constraints_count;
	if (home[0] != '\0' && vm->constraints_count < BLX__CONSTRAINTS_MAX) { /* record/vm/vm.c */
		struct blx__constraint *pin = &service->constraints[service->constraints_count++];

		pin->kind = BLX__CONSTRAINT_ON_NODE;
		pin->values_count = 1;
		blx__name_set(pin->values[0], home);
	}
}

void blx__service_return(struct blx__service *service)
{
	PRE(service->owner[0] == '\0');
	PRE(service->seen_node[0] != '\0');

	(void)blx__service_forget_left(service, service->seen_node);
	(void)blx__service_explain(service, BLX_REASON_NONE, "");
	blx__name_set(service->owner, service->seen_node);
	service->seen = BLX_SERVICE_UNKNOWN;
}

void blx__service_revoke(struct blx__service *service)
{
	blx__name_set(service->owner, "");
	service->seen = BLX_SERVICE_UNKNOWN;
}
