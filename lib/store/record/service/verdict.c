/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/verdict.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/record/table/names.h"
#include "store/record/service/host_id.h"
#include "store/record/service/program.h"
#include "store/record/service/ready.h"
#include "store/record/service/waiver.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* In a phrase, "@" stands for the node. */
static const struct {
	int verdict;
	bool yields; /* a current detail replaces the phrase; otherwise it follows the phrase */
	const char *phrase;
} causes[BLX__VERDICT_CAUSES] = {[BLX__BECAUSE_READY] = {BLX_VERDICT_READY, false, ""},
	[BLX__BECAUSE_UNMANAGED] = {BLX_VERDICT_IDLE, false, "the cluster does not run it"},
	[BLX__BECAUSE_STOPPED] = {BLX_VERDICT_IDLE, false, "it is stopped"},
	[BLX__BECAUSE_STOPPING] = {BLX_VERDICT_PENDING, false, "it is being stopped"},
	[BLX__BECAUSE_WITHDRAWN] = {BLX_VERDICT_PENDING, false, "it is about to be stopped"},
	[BLX__BECAUSE_MIGRATING] = {BLX_VERDICT_PENDING, false, "it is being migrated"},
	[BLX__BECAUSE_LEAVING] = {BLX_VERDICT_PENDING, false, "it waits until @ has stopped it"},
	[BLX__BECAUSE_UNPLACED] = {BLX_VERDICT_PENDING, false,
		"it waits for the leader to choose a node"},
	[BLX__BECAUSE_FETCHING] = {BLX_VERDICT_PENDING, true, "@ is fetching its program"},
	[BLX__BECAUSE_STARTING] = {BLX_VERDICT_PENDING, false,
		"@ is starting it, and the start has not finished"},
	[BLX__BECAUSE_RESTARTING] = {BLX_VERDICT_PENDING, false, "@ is restarting it"},
	[BLX__BECAUSE_UNCHECKED] = {BLX_VERDICT_PENDING, false,
		"it runs, but has not passed its check yet"},
	[BLX__BECAUSE_BLOCKED] = {BLX_VERDICT_DOWN, true, "it cannot start"},
	[BLX__BECAUSE_FAILED] = {BLX_VERDICT_DOWN, true, "it has failed on @"},
	[BLX__BECAUSE_NOT_READY] = {BLX_VERDICT_DOWN, true, "@ reports that it is not ready"},
	[BLX__BECAUSE_AWAITS_HOST] = {BLX_VERDICT_UNCONFIRMED, true,
		"its silent host may still run it"},
	[BLX__BECAUSE_NODE_DOUBTED] = {BLX_VERDICT_UNCONFIRMED, false, "its node @"},
	[BLX__BECAUSE_NODE_UNFIT] = {BLX_VERDICT_DOWN, false, "its node @"},
	[BLX__BECAUSE_LEASE_EXPIRED] = {BLX_VERDICT_DOWN, false,
		"it stops or has stopped, because the host lease of @ has expired or is not "
		"renewed"},
	[BLX__BECAUSE_OUTDATED] = {BLX_VERDICT_UNCONFIRMED, false,
		"it was ready, but the replica of this member is outdated"}};

/* ---- the record of a service ------------------------------------------------------ */

/* A reason stays in the record until another is written. One that a host reported holds only as
 * long as the state of the unit that came with it. */
static bool is_reason_current(const struct blx__service *service)
{
	bool is_wanted = service->wanted == BLX_SERVICE_RUNNING;
	/* A restart then waits for the same job. */
	bool is_held_back = service->awaits_job && service->reason == BLX_REASON_DEPENDENCY_PENDING;

	switch (service->reason) {
	case BLX_REASON_UNIT_ACTIVE:
	case BLX_REASON_NODE_SILENT:
	case BLX_REASON_MANAGER_SILENT:
	case BLX_REASON_STOP_FAILED:
		return true;
	case BLX_REASON_CHECK_FAILED:
	case BLX_REASON_GUEST_PAUSED:
	case BLX_REASON_UNIT_FAILED:
	case BLX_REASON_START_FAILED:
	case BLX_REASON_UNIT_STOPPED:
	case BLX_REASON_DEPENDENCY_PENDING:
		return is_wanted && (service->restart <= service->restarted || is_held_back) &&
		       (service->seen_node[0] == '\0' ||
			       (service->owner[0] != '\0' && service->seen != BLX_SERVICE_UNKNOWN));
	default:
		return is_wanted;
	}
}

static bool says_not_ready(int reason)
{
	return reason == BLX_REASON_CHECK_FAILED || reason == BLX_REASON_GUEST_PAUSED;
}

/* Nobody who can write to the record sees the unit. */
static bool says_silent(int reason)
{
	return reason == BLX_REASON_NODE_SILENT || reason == BLX_REASON_MANAGER_SILENT;
}

static bool is_leaving(const struct blx__service *service)
{
	return service->owner[0] == '\0' && service->seen_node[0] != '\0' &&
	       service->seen != BLX_SERVICE_STOPPED && service->seen != BLX_SERVICE_FAILED;
}

static enum blx__verdict_cause cause_of_unwanted(const struct blx__service *service)
{
	if (service->wanted != BLX_SERVICE_STOPPED) {
		return BLX__BECAUSE_UNMANAGED;
	}
	return service->state == BLX_SERVICE_STOPPED && service->reason != BLX_REASON_NODE_SILENT
		       ? BLX__BECAUSE_STOPPED
		       : BLX__BECAUSE_STOPPING;
}

/* reason is None if the record's is not current. */
static enum blx__verdict_cause cause_of_unready(const struct blx__service *service, int reason)
{
	bool is_owned = service->owner[0] != '\0';
	bool runs = is_owned && service->seen == BLX_SERVICE_RUNNING;
	bool has_failed = is_owned && service->seen == BLX_SERVICE_FAILED;
	bool restarts = is_owned && service->restart > service->restarted;

	if (service->withdrawn) {
		return BLX__BECAUSE_WITHDRAWN;
	}
	if (reason == BLX_REASON_PROGRAM_PENDING || (!runs && reason != BLX_REASON_START_FAILED &&
							    blx__service_lacks_program(service))) {
		return BLX__BECAUSE_FETCHING;
	}
	if (!restarts && (has_failed || service->state == BLX_SERVICE_FAILED) &&
		reason != BLX_REASON_DEPENDENCY_PENDING &&
		(is_owned || reason != BLX_REASON_NONE)) {
		return BLX__BECAUSE_FAILED;
	}
	if (says_not_ready(reason) ||
		(runs && !restarts && service->readiness == BLX_READINESS_NOT_READY)) {
		return BLX__BECAUSE_NOT_READY;
	}
	if (reason != BLX_REASON_NONE) {
		return BLX__BECAUSE_BLOCKED;
	}
	if (service->migration[0] != '\0') {
		return BLX__BECAUSE_MIGRATING;
	}
	if (!is_owned) {
		return is_leaving(service) ? BLX__BECAUSE_LEAVING : BLX__BECAUSE_UNPLACED;
	}
	if (restarts) {
		return BLX__BECAUSE_RESTARTING;
	}
	return runs && !blx__service_passes_check(service) ? BLX__BECAUSE_UNCHECKED
							   : BLX__BECAUSE_STARTING;
}

/* A start that follows a failure on the same host is no normal one. */
static bool is_starting(const struct blx__service *service, enum blx__verdict_cause cause)
{
	return service->starting && service->failures <= service->failures_before &&
	       ((cause == BLX__BECAUSE_NOT_READY && service->reason == BLX_REASON_CHECK_FAILED) ||
		       (cause == BLX__BECAUSE_BLOCKED &&
			       service->reason == BLX_REASON_DEPENDENCY_PENDING));
}

const char *blx__service_host(const struct blx__service *service)
{
	return is_leaving(service) ? service->seen_node : service->owner;
}

struct blx__service_facts blx__service_facts_of(const struct blx__service *service)
{
	bool is_current = is_reason_current(service);
	struct blx__service_facts facts = {.has_detail = is_current && service->detail[0] != '\0',
		.is_wanted = service->wanted == BLX_SERVICE_RUNNING,
		.has_host = blx__service_host(service)[0] != '\0',
		.needs_lease = !service->shared && !blx__waiver_is_granted(service->waiver),
		.member = blx__service_member_of(service, blx__service_host(service)),
		.lease_epoch = service->lease_epoch};

	/* A host that is back closes the gate of a fenced service. A unit that stays runs on, but
	 * loses its address. */
	if (!facts.needs_lease && (service->shared || service->address[0] == '\0')) {
		facts.lease_epoch = INT64_MAX;
	}

	if (!facts.is_wanted) {
		facts.cause = cause_of_unwanted(service);
	} else if (!blx__service_is_ready(service)) {
		facts.cause =
			cause_of_unready(service, is_current ? service->reason : BLX_REASON_NONE);
		facts.has_detail = facts.has_detail && (facts.cause != BLX__BECAUSE_FETCHING ||
							       service->owner[0] == '\0');
		facts.is_starting = is_starting(service, facts.cause);
	} else if (says_silent(service->reason)) {
		facts.cause = BLX__BECAUSE_AWAITS_HOST;
		facts.needs_lease = facts.needs_lease && service->reason != BLX_REASON_NODE_SILENT;
	} else {
		facts.cause = BLX__BECAUSE_READY;
		facts.has_detail = false;
	}
	return facts;
}

/* ---- the record of a VM ----------------------------------------------------------- */

static enum blx__verdict_cause cause_of_vm(const struct blx__vm *vm)
{
	if (vm->wanted == BLX_SERVICE_UNKNOWN) {
		return BLX__BECAUSE_UNMANAGED;
	}
	if (vm->state == BLX_VM_FAILED) { /* a failed start also sets wanted to Stopped */
		return BLX__BECAUSE_FAILED;
	}
	if (vm->wanted != BLX_SERVICE_RUNNING) {
		return vm->state == BLX_VM_STOPPED ? BLX__BECAUSE_STOPPED : BLX__BECAUSE_STOPPING;
	}
	if (says_not_ready(vm->reason)) {
		return BLX__BECAUSE_NOT_READY;
	}
	if (vm->state == BLX_VM_RUNNING) {
		return says_silent(vm->reason)       ? BLX__BECAUSE_AWAITS_HOST
		       : vm->restart > vm->restarted ? BLX__BECAUSE_RESTARTING
						     : BLX__BECAUSE_READY;
	}
	return vm->reason != BLX_REASON_NONE ? BLX__BECAUSE_BLOCKED
	       : vm->host_node[0] != '\0'    ? BLX__BECAUSE_STARTING
					     : BLX__BECAUSE_UNPLACED;
}

struct blx__service_facts blx__vm_facts_of(const struct blx__vm *vm)
{
	enum blx__verdict_cause cause = cause_of_vm(vm);

	return (struct blx__service_facts){.cause = (uint8_t)cause,
		.has_detail = cause != BLX__BECAUSE_READY && vm->detail[0] != '\0',
		.is_wanted = vm->wanted == BLX_SERVICE_RUNNING,
		.has_host = vm->host_node[0] != '\0',
		.needs_lease =
			vm->without_quorum != BLX_WITHOUT_QUORUM_STAY &&
			(cause != BLX__BECAUSE_AWAITS_HOST || vm->reason != BLX_REASON_NODE_SILENT),
		.lease_epoch = INT64_MAX};
}

/* ---- the record of a node --------------------------------------------------------- */

/* A node may count as Failed earlier than its lease ends, if the settings say so. */
static bool has_lost_lease(const struct blx__host *node)
{
	int64_t silent_ms = node->timestamp / BLX__NS_PER_MS - node->last_heartbeat * 1000;

	if (node->health != BLX_HEALTH_FAILED) {
		return node->lease_fault[0] != '\0' ||
		       (node->status == BLX_HOST_FAILED && !node->evicted);
	}
	return node->timestamp == 0 || silent_ms >= node->lease;
}

enum blx__node_condition blx__node_condition_of(const struct blx__host *node)
{
	if (node == NULL) {
		return BLX__NODE_IGNORED;
	}
	if (has_lost_lease(node)) {
		return BLX__NODE_LEASE_EXPIRED;
	}
	if (node->health != BLX_HEALTH_HEALTHY || node->evicted || node->gone) {
		return BLX__NODE_UNHEALTHY;
	}
	if (node->shutting_down) {
		return BLX__NODE_SHUTS_DOWN;
	}
	return node->unconfirmed || node->lagging_group != 0 ? BLX__NODE_UNCONFIRMED
							     : BLX__NODE_SOUND;
}

struct blx__node_facts blx__node_facts_of(const struct blx__host *node)
{
	return (struct blx__node_facts){.condition = blx__node_condition_of(node),
		.member = node != NULL ? node->member : 0,
		.lease_epoch = node != NULL ? node->lease_epoch : 0};
}

struct blx__node_facts blx__node_facts_for(struct blx__node_facts node, uint32_t flags)
{
	return (flags & BLX_VERDICT_NO_NODE) != 0
		       ? (struct blx__node_facts){.condition = BLX__NODE_MISSING}
		       : node;
}

/* ---- the verdict ------------------------------------------------------------------ */

/* The node's record was found by its name, so only the members can differ. */
static bool is_replaced(struct blx__service_facts service, struct blx__node_facts node)
{
	return node.condition >= BLX__NODE_SOUND && node.member != 0 &&
	       !blx__host_is((struct blx__host_id){"", node.member}, "", service.member);
}

/* A client may replace the record of a node that runs only shared services. Until the member has
 * written it again, it proves as little as a missing one. */
static bool is_unclaimed(struct blx__service_facts service, struct blx__node_facts node)
{
	return node.condition >= BLX__NODE_SOUND && node.member == 0 && service.member != 0;
}

/* The last report says that the service is ready. Returns what speaks against that. */
static enum blx__verdict_cause cause_of_reported(
	struct blx__service_facts service, struct blx__node_facts node, bool has_expired)
{
	bool is_fenced = service.lease_epoch < node.lease_epoch;

	if (service.needs_lease && (has_expired || is_fenced)) {
		return BLX__BECAUSE_LEASE_EXPIRED;
	}
	if ((is_fenced && service.cause == BLX__BECAUSE_READY) || is_unclaimed(service, node)) {
		return BLX__BECAUSE_NODE_DOUBTED;
	}
	return node.condition == BLX__NODE_SOUND || node.condition == BLX__NODE_IGNORED
		       ? service.cause
		       : BLX__BECAUSE_NODE_DOUBTED;
}

static bool is_step_of_owner(enum blx__verdict_cause cause)
{
	return cause >= BLX__BECAUSE_FETCHING && cause <= BLX__BECAUSE_UNCHECKED;
}

/* What an unhealthy node reported last is not the current cause. A missing attestation is no such
 * fault, because it may be about another service. A node without a record gets no lease, so it
 * takes no step that is pending. */
static enum blx__verdict_cause cause_of_unreported(
	struct blx__service_facts service, struct blx__node_facts node, bool has_expired)
{
	bool is_unfit = node.condition > BLX__NODE_UNCONFIRMED ||
			(node.condition == BLX__NODE_MISSING && is_step_of_owner(service.cause));

	if (service.needs_lease && has_expired) {
		return is_unfit ? BLX__BECAUSE_NODE_UNFIT : BLX__BECAUSE_LEASE_EXPIRED;
	}
	return is_unfit && service.cause != BLX__BECAUSE_WITHDRAWN ? BLX__BECAUSE_NODE_UNFIT
								   : service.cause;
}

enum blx__verdict_cause blx__verdict_decide(
	struct blx__service_facts service, struct blx__node_facts node, uint32_t flags)
{
	enum blx__verdict_cause cause = service.cause;
	bool was_ready = cause == BLX__BECAUSE_READY || cause == BLX__BECAUSE_AWAITS_HOST;
	bool has_expired = node.condition == BLX__NODE_LEASE_EXPIRED ||
			   (flags & BLX_VERDICT_LEASE_EXPIRED) != 0;

	PRE(cause < BLX__BECAUSE_NODE_DOUBTED);

	if (service.is_wanted && service.has_host) {
		/* The address of the node is that of another host now, so discovery omits it. */
		cause = is_replaced(service, node) ? BLX__BECAUSE_NODE_UNFIT
			: was_ready                ? cause_of_reported(service, node, has_expired)
				    : cause_of_unreported(service, node, has_expired);
	}
	return cause == BLX__BECAUSE_READY && (flags & BLX_VERDICT_OUTDATED) != 0
		       ? BLX__BECAUSE_OUTDATED
		       : cause;
}

int blx__verdict_for(
	enum blx__verdict_cause cause, struct blx__service_facts service, uint32_t flags)
{
	return (flags & BLX_VERDICT_ALLOW_START) != 0 && service.is_starting &&
			       cause == service.cause
		       ? BLX_VERDICT_PENDING
		       : blx__verdict_of(cause);
}

int blx__verdict_of(enum blx__verdict_cause cause)
{
	PRE(cause < BLX__VERDICT_CAUSES);

	return causes[cause].verdict;
}

const char *blx__verdict_name(int verdict)
{
	static const char *const names[] = {"Ready", "Idle", "Unconfirmed", "Pending", "Down"};

	PRE(verdict >= 0 && (size_t)verdict < sizeof names / sizeof names[0]);

	return names[verdict];
}

/* ---- its words -------------------------------------------------------------------- */

static bool is_by_node(enum blx__verdict_cause cause)
{
	return cause >= BLX__BECAUSE_NODE_DOUBTED && cause != BLX__BECAUSE_OUTDATED;
}

static void append(char to[BLX_CAUSE_SIZE], const char *separator, const char *string, size_t len)
{
	size_t at = strlen(to);

	(void)snprintf(
		to + at, BLX_CAUSE_SIZE - at, "%s%.*s", at > 0 ? separator : "", (int)len, string);
}

static void append_trouble(
	char to[BLX_CAUSE_SIZE], const char *separator, const struct blx__host *node)
{
	bool has_failed = node->health == BLX_HEALTH_FAILED || node->status == BLX_HOST_FAILED;
	const char *trouble = has_failed ? "is Failed" : "is Degraded";
	const char *why = "";
	char lag[48];

	if (node->gone) {
		trouble = "was removed from the cluster";
	} else if (node->evicted) {
		trouble = "was declared dead by an operator";
	} else if (node->lease_fault[0] != '\0') {
		why = node->lease_fault;
	} else if (node->health != BLX_HEALTH_HEALTHY) {
		why = "the leader does not hear it";
	} else if (has_failed) {
		why = "it has not renewed its lease";
	} else if (node->shutting_down) {
		trouble = "shuts down, or has not booted since";
	} else {
		(void)snprintf(lag, sizeof lag, "lags in group %" PRId64, node->lagging_group);
		trouble = node->lagging_group != 0 ? lag : "does not confirm its reports";
		why = "it may not have reported a failure";
	}
	append(to, separator, trouble, strlen(trouble));
	append(to, why[0] != '\0' ? ": " : "", why, strlen(why));
}

static void append_node(char to[BLX_CAUSE_SIZE], enum blx__verdict_cause cause,
	struct blx__service_facts service, struct blx__node_facts facts,
	const struct blx__host *node)
{
	static const char unread[] = "has a record that could not be read";
	static const char missing[] = "has no record in this replica";
	static const char replaced[] = "now belongs to another member";
	static const char unclaimed[] = "has a record that its member has not written";
	static const char fenced[] = "was fenced, and has not got the service's address back";

	if (cause == BLX__BECAUSE_LEASE_EXPIRED && facts.condition <= BLX__NODE_SOUND) {
		return;
	}
	if (facts.condition == BLX__NODE_UNREAD) {
		append(to, " ", unread, strlen(unread));
	} else if (facts.condition == BLX__NODE_MISSING) {
		append(to, " ", missing, strlen(missing));
	} else if (cause == BLX__BECAUSE_NODE_UNFIT && is_replaced(service, facts)) {
		append(to, " ", replaced, strlen(replaced));
	} else if (facts.condition > BLX__NODE_SOUND) {
		append_trouble(
			to, cause == BLX__BECAUSE_LEASE_EXPIRED ? "; that node " : " ", node);
	} else if (cause == BLX__BECAUSE_NODE_DOUBTED && is_unclaimed(service, facts)) {
		append(to, " ", unclaimed, strlen(unclaimed));
	} else if (cause == BLX__BECAUSE_NODE_DOUBTED) {
		append(to, " ", fenced, strlen(fenced));
	}
}

/* Only the fence ends the stop of an exclusive service on a host that does not report. */
static void append_fence(char to[BLX_CAUSE_SIZE], const char *host, const struct blx__host *node)
{
	static const char fence[] =
		"without its report, the stop waits until its lease and the fence have passed";

	append(to, "; its node ", host, strlen(host));
	append_trouble(to, " ", node);
	append(to, "; ", fence, strlen(fence));
}

/* Such a host may not know yet that it has the service. */
static void append_lag(char to[BLX_CAUSE_SIZE], const struct blx__host *node)
{
	char lag[64];

	(void)snprintf(lag, sizeof lag, "its node lags in group %" PRId64, node->lagging_group);
	append(to, "; ", lag, strlen(lag));
}

bool blx__verdict_quotes_node(enum blx__verdict_cause cause, struct blx__node_facts node)
{
	return node.condition > BLX__NODE_SOUND &&
	       (cause == BLX__BECAUSE_STOPPING || is_step_of_owner(cause) || is_by_node(cause));
}

void blx__verdict_explain(enum blx__verdict_cause cause, struct blx__service_facts service,
	struct blx__node_facts node, const struct blx__verdict_words *words,
	char ret_cause[BLX_CAUSE_SIZE])
{
	const char *phrase = causes[cause].phrase;
	const char *host = words->host[0] != '\0' ? words->host : "its node";
	size_t before = strcspn(phrase, "@");
	bool quotes_node = blx__verdict_quotes_node(cause, node);
	/* Only the leader writes a detail while the node does not report. */
	bool has_detail = service.has_detail &&
			  (!is_by_node(cause) || service.cause == BLX__BECAUSE_AWAITS_HOST ||
				  service.cause == BLX__BECAUSE_LEAVING ||
				  service.cause == BLX__BECAUSE_BLOCKED);

	PRE(!quotes_node || words->node != NULL);

	ret_cause[0] = '\0';
	if (!has_detail || !causes[cause].yields) {
		append(ret_cause, "", phrase, before);
		if (phrase[before] != '\0') {
			append(ret_cause, "", host, strlen(host));
			append(ret_cause, "", phrase + before + 1, strlen(phrase + before + 1));
		}
	}
	if (is_by_node(cause)) {
		append_node(ret_cause, cause, service, node, words->node);
	}
	if (has_detail) {
		append(ret_cause, "; ", words->detail, strlen(words->detail));
	}
	if (cause == BLX__BECAUSE_STOPPING && service.has_host && service.needs_lease &&
		node.condition >= BLX__NODE_UNHEALTHY) {
		append_fence(ret_cause, host, words->node);
	}
	if (is_step_of_owner(cause) && quotes_node && words->node->lagging_group != 0) {
		append_lag(ret_cause, words->node);
	}
	blx__text_cut_whole(ret_cause);
	POST((ret_cause[0] == '\0') == (cause == BLX__BECAUSE_READY));
}

int blx__service_verdict(const struct blx__service *service, const struct blx__host *node,
	uint32_t flags, char ret_cause[BLX_CAUSE_SIZE])
{
	struct blx__service_facts facts = blx__service_facts_of(service);
	struct blx__node_facts node_facts = blx__node_facts_for(blx__node_facts_of(node), flags);
	enum blx__verdict_cause cause = blx__verdict_decide(facts, node_facts, flags);
	struct blx__verdict_words words = {blx__service_host(service), service->detail, node};

	if (ret_cause != NULL) {
		blx__verdict_explain(cause, facts, node_facts, &words, ret_cause);
	}
	return blx__verdict_for(cause, facts, flags);
}
