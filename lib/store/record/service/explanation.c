/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/explanation.h"

#include "store/record/table/names.h"

#include <string.h>

struct explanations {
	struct blx__explanation host;
	struct blx__explanation leader;
};

static const struct blx__explanation none = {BLX_REASON_NONE, ""};

/* Compares bytes, not meanings, to find out whether a write would change anything. */
static bool is_same(struct blx__explanation a, struct blx__explanation b)
{
	size_t len = strlen(a.detail);

	return a.reason == b.reason && len == strlen(b.detail) &&
	       memcmp(a.detail, b.detail, len) == 0;
}

/* Of a reason of the leader. The others say why the service was taken from a node. */
static bool is_obstacle(int reason)
{
	return reason != BLX_REASON_NONE && reason != BLX_REASON_NODE_DRAINED &&
	       reason != BLX_REASON_FAILED_TOO_OFTEN && reason != BLX_REASON_UNIT_UNAVAILABLE;
}

static struct blx__explanation explanations_derive(struct explanations own)
{
	return is_obstacle(own.leader.reason) || is_same(own.host, none) ? own.leader : own.host;
}

/* An earlier release, a recovery or a client may have written only the derived fields. These then
 * count for one writer, and nothing that would have hidden them counts for the other. */
static struct explanations explanations_of(const struct blx__service *service)
{
	struct blx__explanation stored = {service->reason, service->detail};
	struct explanations own = {{service->host_reason, service->host_detail},
		{service->leader_reason, service->leader_detail}};

	if (is_same(stored, explanations_derive(own))) {
		return own;
	}
	if (is_same(stored, own.host) || blx__explanation_is_hosts_v5(service)) {
		return (struct explanations){stored, none};
	}
	return (struct explanations){is_obstacle(stored.reason) ? own.host : none, stored};
}

/* Fills all bytes, because records are compared as memory. from may be the destination. */
static void explanation_store(
	struct blx__explanation from, int *ret_reason, char ret_detail[BLX__DETAIL_MAX])
{
	size_t len = strnlen(from.detail, BLX__DETAIL_MAX - 1);

	memmove(ret_detail, from.detail, len);
	ret_detail[len] = '\0';
	blx__text_cut_whole(ret_detail);
	len = strlen(ret_detail);
	memset(ret_detail + len, 0, BLX__DETAIL_MAX - len);
	*ret_reason = from.reason;
}

/* Returns whether the derived fields have changed. */
static bool explanations_store_derived(struct explanations own, struct blx__service *service)
{
	struct blx__explanation derived = explanations_derive(own);
	bool is_new =
		!is_same(derived, (struct blx__explanation){service->reason, service->detail});

	explanation_store(derived, &service->reason, service->detail);
	return is_new;
}

struct blx__explanation blx__explanation_of_host(const struct blx__service *service)
{
	return explanations_of(service).host;
}

void blx__explanation_set_host(struct blx__service *service, int reason, const char *text)
{
	struct explanations own = explanations_of(service);

	explanation_store((struct blx__explanation){reason, text}, &service->host_reason,
		service->host_detail);
	own.host = (struct blx__explanation){service->host_reason, service->host_detail};
	(void)explanations_store_derived(own, service);
}

bool blx__explanation_set_leader(struct blx__service *service, int reason, const char *text)
{
	struct explanations own = explanations_of(service);

	explanation_store((struct blx__explanation){reason, text}, &service->leader_reason,
		service->leader_detail);
	own.leader = (struct blx__explanation){service->leader_reason, service->leader_detail};
	return explanations_store_derived(own, service);
}

void blx__explanations_clear(struct blx__service *service)
{
	explanation_store(none, &service->host_reason, service->host_detail);
	explanation_store(none, &service->leader_reason, service->leader_detail);
	explanation_store(none, &service->reason, service->detail);
}
