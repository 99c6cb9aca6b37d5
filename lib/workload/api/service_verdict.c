/* SPDX-License-Identifier: Apache-2.0 */
/* Questions about the record of a service that a program has read. */
#include <blixard/service.h>

#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/record/table/public.h"

static int answer(const blx_record *service, bool is, int *ret_is, blx_error *error)
{
	if (ret_is == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "ask about a service: ret_is must not be NULL");
	}
	if (blx__record_expect(service, BLX_RECORD_SERVICE, error) != 0) {
		return BLX_EINVAL;
	}
	*ret_is = is;
	return 0;
}

int blx_service_is_restart_pending(const blx_record *service, int *ret_is, blx_error *error)
{
	BLX__ENTER(error);

	return answer(service, service != NULL && service->is_restart_pending, ret_is, error);
}

static int verdict_of(const blx_record *service)
{
	return service != NULL ? blx__verdict_of(blx__verdict_decide(
					 service->facts, blx__node_facts_of(NULL), 0))
			       : BLX_VERDICT_DOWN;
}

int blx_service_is_ready(const blx_record *service, int *ret_is, blx_error *error)
{
	BLX__ENTER(error);

	return answer(service, verdict_of(service) == BLX_VERDICT_READY, ret_is, error);
}

int blx_service_is_reported_ready(const blx_record *service, int *ret_is, blx_error *error)
{
	BLX__ENTER(error);

	int verdict = verdict_of(service);

	return answer(service, verdict == BLX_VERDICT_READY || verdict == BLX_VERDICT_UNCONFIRMED,
		ret_is, error);
}

static int explain(const blx_record *service, const blx_record *node,
	struct blx__node_facts node_facts, enum blx__verdict_cause cause,
	char ret_cause[BLX_CAUSE_SIZE], blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__host *host = NULL;
	struct blx__verdict_words words = {.host = "", .detail = ""};

	if (service->facts.has_detail) {
		words.detail = blx_record_text(service, "detail");
	}
	if (cause != BLX__BECAUSE_READY && service->facts.has_host) {
		words.host = blx_record_text(
			service, service->kind == BLX_RECORD_VM ? "host_node" : "owner");
		words.host =
			words.host[0] != '\0' ? words.host : blx_record_text(service, "seen_node");
	}
	if (blx__verdict_quotes_node(cause, node_facts)) {
		host = blx__calloc(1, sizeof *host);
		if (host == NULL || blx__record_unwrap(node, BLX_RECORD_HOST, host, NULL) != 0) {
			return blx__error_set(error, BLX_ENOMEM, "judge a service: out of memory");
		}
		blx__free(host->extra);
		words.node = host;
	}
	blx__verdict_explain(cause, service->facts, node_facts, &words, ret_cause);
	return 0;
}

int blx_service_verdict(const blx_record *service, const blx_record *node, uint32_t flags,
	int *ret_verdict, char ret_cause[BLX_CAUSE_SIZE], blx_error *error)
{
	BLX__ENTER(error);

	struct blx__node_facts node_facts;
	enum blx__verdict_cause cause;
	int rv;

	if (service == NULL || ret_verdict == NULL ||
		(service->kind != BLX_RECORD_SERVICE && service->kind != BLX_RECORD_VM) ||
		(node != NULL && node->kind != BLX_RECORD_HOST)) {
		return blx__error_set(error, BLX_EINVAL,
			"judge a service: needs the record of a service or a VM, that of a node or "
			"NULL, and ret_verdict");
	}
	if ((flags & ~(uint32_t)(BLX_VERDICT_OUTDATED | BLX_VERDICT_LEASE_EXPIRED |
				 BLX_VERDICT_ALLOW_START | BLX_VERDICT_NO_NODE)) != 0) {
		return blx__error_set(
			error, BLX_EINVAL, "judge a service: unknown flags %#x", (unsigned)flags);
	}
	node_facts = blx__node_facts_for(
		node != NULL ? node->node_facts : blx__node_facts_of(NULL), flags);
	cause = blx__verdict_decide(service->facts, node_facts, flags);
	rv = ret_cause != NULL ? explain(service, node, node_facts, cause, ret_cause, error) : 0;
	if (rv == 0) {
		*ret_verdict = blx__verdict_for(cause, service->facts, flags);
	}
	return rv;
}
