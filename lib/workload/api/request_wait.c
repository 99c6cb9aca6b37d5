/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for the stored outcome of a start, a restart or a stop (service/outcome.h). */
#include "workload/api/service.h"

#include "core/os/cancel.h"
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "client/kit/verdict.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "store/record/service/outcome.h"
#include "store/record/table/public.h"
#include "store/record/vm/vm.h"

#include <string.h>

struct waiter {
	const struct blx__request_wait *wait; /* borrowed */
	int kind;                             /* BLX_RECORD_SERVICE or BLX_RECORD_VM */
	union {
		struct blx__service service;
		struct blx__vm vm;
	} record;
	uint64_t revision;          /* of the last read; 0: none yet */
	bool has_proof;             /* service/outcome.h */
	char cause[BLX_CAUSE_SIZE]; /* by the verdict */
};

static const struct blx__requests *waiter_requests(const struct waiter *waiter)
{
	return waiter->kind == BLX_RECORD_VM ? &waiter->record.vm.requests
					     : &waiter->record.service.requests;
}

/* ---- reading ---------------------------------------------------------------------- */

static int waiter_load(struct waiter *waiter, blx_client *client, int consistency, blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = blx__left_ms(waiter->wait->until_ns),
		.consistency = consistency};

	return blx__record_load(client, waiter->kind, waiter->wait->name, &opts, &waiter->record,
		&waiter->revision, error);
}

/* Returns whether the record may be from before the call. A call that had nothing to write can see
 * such a record. */
static bool service_may_be_old(
	const struct blx__service *service, const struct blx__request_wait *wait)
{
	return wait->request != 0 ? blx__requests_last(&service->requests) < wait->request
				  : (service->wanted == BLX_SERVICE_RUNNING) !=
					    (wait->wanted == BLX_SERVICE_RUNNING);
}

/* A follower answers a write before it has applied it, so the first read waits for that. */
static int waiter_read(struct waiter *waiter, blx_client *client, blx_error *error)
{
	int rv;

	if (waiter->kind == BLX_RECORD_SERVICE) {
		rv = waiter_load(waiter, client,
			waiter->revision == 0 ? BLX_READ_OWN_WRITES : BLX_READ_LOCAL, error);
		if (rv != 0 || !service_may_be_old(&waiter->record.service, waiter->wait)) {
			return rv;
		}
		blx__record_clear(waiter->kind, &waiter->record);
	}
	return waiter_load(waiter, client, BLX_READ_LINEARIZABLE, error);
}

/* The VM's record cannot tell whether a former cluster may run it. The leader has asked its service
 * before it stores an outcome. A client that may not read the service must believe the VM's record.
 */
static bool waiter_has_proof_of_stop(const struct waiter *waiter, blx_client *client)
{
	const struct blx__request_wait *wait = waiter->wait;
	blx_read_opts opts = {sizeof opts, .timeout_ms = blx__left_ms(wait->until_ns),
		.consistency = BLX_READ_LINEARIZABLE};
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	bool is_stopped;
	int rv;

	if (!blx__vm_is_at_rest(&waiter->record.vm) ||
		(wait->request != 0 && waiter->record.vm.requests.outcomes_count > 0)) {
		return false;
	}
	service = blx__malloc(sizeof *service);
	rv = service != NULL ? blx__cancel_keep(blx__record_load(client, BLX_RECORD_SERVICE,
				       wait->name, &opts, service, NULL, NULL))
			     : BLX_ENOMEM;
	if (rv != 0) {
		return rv == BLX_ENOENT || rv == BLX_EPERM;
	}
	is_stopped = blx__service_is_stopped(service);
	blx__record_clear(BLX_RECORD_SERVICE, service);
	return is_stopped;
}

/* The stop of a service does not depend on its node, so it spares that request. */
static void waiter_read_verdict(struct waiter *waiter, blx_client *client)
{
	struct blx__verdict_reader reader = {.client = client, .until_ns = waiter->wait->until_ns};
	const struct blx__service *service = &waiter->record.service;
	int verdict;

	if (waiter->kind == BLX_RECORD_VM) {
		verdict = blx__verdict_read_vm(&reader, &waiter->record.vm, waiter->cause);
	} else if (waiter->wait->wanted == BLX_SERVICE_RUNNING) {
		verdict = blx__verdict_read(&reader, service, waiter->cause);
	} else {
		verdict = blx__service_verdict(service, NULL, 0, waiter->cause);
	}
	waiter->has_proof =
		waiter->kind == BLX_RECORD_VM && waiter->wait->wanted != BLX_SERVICE_RUNNING
			? waiter_has_proof_of_stop(waiter, client)
			: verdict == BLX_VERDICT_READY;
	blx__verdict_reader_finish(&reader);
}

/* Without memory, the program misses this state. */
static void waiter_tell_progress(const struct waiter *waiter)
{
	const struct blx__request_wait *wait = waiter->wait;
	bool is_vm = waiter->kind == BLX_RECORD_VM;
	blx_record *record = NULL;

	if (!(is_vm ? wait->vm_opts->on_progress != NULL : wait->opts->on_progress != NULL) ||
		blx__record_wrap(waiter->kind, &waiter->record, waiter->revision, &record, NULL) !=
			0) {
		return;
	}
	if (is_vm) {
		wait->vm_opts->on_progress(wait->name, record, wait->vm_opts->data);
	} else {
		wait->opts->on_progress(wait->name, record, NULL, wait->opts->data);
	}
	blx_record_free(record);
}

/* ---- the outcome ------------------------------------------------------------------ */

/* Returns NULL while the request is open. Without a request, present gets what the state says. */
static const struct blx__outcome *waiter_find_outcome(
	struct waiter *waiter, struct blx__outcome *present)
{
	const struct blx__request_wait *wait = waiter->wait;
	struct blx__service *service = &waiter->record.service;
	struct blx__vm *vm = &waiter->record.vm;
	bool is_vm = waiter->kind == BLX_RECORD_VM;

	if (wait->request == 0) {
		if (is_vm) {
			blx__vm_judge(vm, wait->wanted, waiter->has_proof, present);
		} else {
			blx__service_judge(service, wait->wanted, waiter->has_proof, present);
		}
		return present->result != BLX__RESULT_PENDING ? present : NULL;
	}
	if (is_vm) {
		blx__vm_add_outcomes_v5(vm, waiter->has_proof);
	} else {
		blx__service_add_outcomes_v5(service, waiter->has_proof, wait->is_restart);
	}
	return blx__requests_find(waiter_requests(waiter), wait->request);
}

static int waiter_tell_failure(
	const struct waiter *waiter, const struct blx__outcome *outcome, blx_error *error)
{
	const char *name = waiter->wait->name;

	if (waiter->kind == BLX_RECORD_VM) {
		return outcome->reason == BLX_REASON_NO_PLACE
			       ? blx__error_set(error, BLX_ENOPLACE, "%s", outcome->cause)
			       : blx__error_set(error, BLX_EFAILED, BLX__TEXT_VM_START_FAILED "%s",
					 outcome->cause);
	}
	return outcome->node[0] == '\0'
		       ? blx__error_set(error, BLX_ENOPLACE, "%s: %s", name, outcome->cause)
		       : blx__error_set(error, BLX_EFAILED, "%s on %s: %s", name, outcome->node,
				 outcome->cause);
}

static int waiter_tell_overruled(
	const struct waiter *waiter, const struct blx__outcome *outcome, blx_error *error)
{
	const struct blx__request_wait *wait = waiter->wait;
	bool is_start = wait->wanted == BLX_SERVICE_RUNNING;
	const char *verb = is_start ? "start " : "stop ";
	const char *why = is_start ? "it was stopped meanwhile" : "it was started again";

	return blx__error_set(error, BLX_ECONFLICT, "%s%s: %s",
		waiter->kind == BLX_RECORD_VM ? verb : "", wait->name,
		outcome->last == 0 && wait->request != 0 ? "later requests have replaced this one"
							 : why);
}

static int waiter_judge(struct waiter *waiter, blx_error *error)
{
	const struct blx__request_wait *wait = waiter->wait;
	const struct blx__outcome *outcome;
	struct blx__outcome present;

	if (blx__requests_last(waiter_requests(waiter)) < wait->request) {
		return blx__error_set(
			error, BLX_ECONFLICT, "%s: its record was replaced meanwhile", wait->name);
	}
	outcome = waiter_find_outcome(waiter, &present);
	if (outcome == NULL || outcome->result <= BLX__RESULT_PENDING) {
		(void)blx__error_set(error, BLX_ETIMEOUT,
			"%s: not finished in time%s%s; the attempt continues", wait->name,
			waiter->cause[0] != '\0' ? ": " : "", waiter->cause);
		return BLX__AWAIT_PENDING;
	}
	if (outcome->result == BLX__RESULT_FAILED) {
		return waiter_tell_failure(waiter, outcome, error);
	}
	if (outcome->result == BLX__RESULT_OVERRULED) {
		return waiter_tell_overruled(waiter, outcome, error);
	}
	return wait->from != NULL && strcmp(waiter->record.service.owner, wait->from) == 0
		       ? blx__error_set(error, BLX_ECONFLICT, "%s: it has returned to %s",
				 wait->name, wait->from)
		       : 0;
}

/* ---- waiting ---------------------------------------------------------------------- */

static int check(struct blx__await *await, blx_error *error)
{
	struct waiter *waiter = await->data;
	uint64_t told = waiter->revision;
	int rv = waiter_read(waiter, await->client, error);

	if (rv != 0) {
		return rv;
	}
	if (waiter->revision != told) {
		waiter_tell_progress(waiter);
	}
	waiter_read_verdict(waiter, await->client);
	rv = waiter_judge(waiter, error);
	blx__await_record(await, waiter->kind, waiter->wait->name, waiter->revision);
	blx__record_clear(waiter->kind, &waiter->record);
	return rv;
}

int blx__request_wait(blx_client *client, const struct blx__request_wait *wait, blx_error *error)
{
	BLX__CLEANUP_FREE struct waiter *waiter = blx__calloc(1, sizeof *waiter);
	struct blx__await await = {.client = client,
		.until_ns = wait->until_ns,
		.poll_ms = BLX__AWAIT_POLL_MS,
		.check = check,
		.data = waiter};
	int rv;

	PRE((wait->opts == NULL) != (wait->vm_opts == NULL));
	PRE(wait->from == NULL || wait->opts != NULL);

	if (waiter == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "wait: out of memory");
	}
	waiter->wait = wait;
	waiter->kind = wait->vm_opts != NULL ? BLX_RECORD_VM : BLX_RECORD_SERVICE;
	rv = blx__await(&await, error);
	if (blx__is_no_agreement(rv)) {
		blx__error_outcome(error, BLX_OUTCOME_UNKNOWN);
	}
	return rv;
}
