/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/data_steps.h"

#include "core/base/assert.h"
#include "store/record/service/explanation.h"
#include "store/record/service/unit_report.h"

#include <string.h>

void blx__data_wish_of(const struct blx__service *service, uint64_t created,
	struct blx__host_id host, struct blx__data_wish *ret_wish)
{
	*ret_wish = (struct blx__data_wish){.data = service->data,
		.stamp = service->data_stamp,
		.created = created,
		.epoch = service->epoch,
		.lease_epoch = service->lease_epoch,
		.restart = service->restart,
		.token = blx__data_token(service, created),
		.is_wanted = service->wanted == BLX_SERVICE_RUNNING,
		.is_owner = blx__service_means(service, service->owner, host),
		.is_unstopped = blx__service_means(service, service->seen_node, host) &&
				service->seen != BLX_SERVICE_STOPPED &&
				service->seen != BLX_SERVICE_FAILED,
		.lacks_cause = blx__service_means(service, service->owner, host) &&
			       service->seen == BLX_SERVICE_FAILED &&
			       service->reason == BLX_REASON_NONE &&
			       blx__explanation_of_host(service).reason == BLX_REASON_NONE,
		.runs_unexplained = blx__service_means(service, service->owner, host) &&
				    service->seen == BLX_SERVICE_RUNNING &&
				    blx__explanation_of_host(service).reason == BLX_REASON_NONE,
		.is_allowed = blx__data_allows(service, host.name, NULL) &&
			      !blx__service_has_namesake(service, host),
		.is_accepted = blx__service_means(service, service->data_accepted, host),
		.is_own_stamp = service->data_stamp.id != 0 &&
				blx__service_means(service, service->data_stamp.node, host),
		.may_be_hidden = service->parts_count > 0 ||
				 blx__data_kind(&service->data) == BLX__DATA_DRBD};
}

static bool is_same_data(const struct blx__data_wish *a, const struct blx__data_wish *b)
{
	return a->created == b->created && blx__data_is_same(&a->data, &b->data);
}

bool blx__data_wish_asks_same(const struct blx__data_wish *a, const struct blx__data_wish *b)
{
	return is_same_data(a, b) && blx__data_stamp_is_same(&a->stamp, &b->stamp) &&
	       a->is_accepted == b->is_accepted;
}

bool blx__data_wish_lifts_refusal(
	const struct blx__data_wish *before, const struct blx__data_wish *after)
{
	return !after->is_wanted || after->lacks_cause || !is_same_data(before, after) ||
	       before->stamp.id != after->stamp.id || after->restart > before->restart ||
	       (after->is_owner && after->epoch != before->epoch) ||
	       (after->is_accepted && !before->is_accepted) ||
	       (after->is_allowed && !before->is_allowed);
}

enum blx__data_start blx__data_plan_start(
	const struct blx__data_wish *wish, bool goes_on, bool has_lease)
{
	/* Without a stamp, a unit that runs was adopted, or its data was declared meanwhile. */
	bool has_run_here = wish->is_own_stamp || wish->stamp.id == 0;

	if (!wish->is_allowed) {
		return BLX__DATA_START_REFUSE;
	}
	if (goes_on && has_run_here && !wish->is_accepted) {
		return BLX__DATA_START_BIND;
	}
	return !has_lease && has_run_here && !wish->is_accepted ? BLX__DATA_START_VERIFY
								: BLX__DATA_START_STAMP;
}

/* After a fence, or after the report of its end, another host may be writing its own stamp. */
bool blx__data_may_close(const struct blx__data_wish *wish, bool was_up, int64_t lease_epoch)
{
	return blx__data_kind(&wish->data) != BLX__DATA_NONE && wish->is_unstopped &&
	       wish->lease_epoch >= lease_epoch &&
	       (wish->is_own_stamp || (wish->stamp.id == 0 && was_up && wish->is_allowed));
}

bool blx__data_refusal_is_final(const struct blx__data_wish *wish, int refusal, bool is_noauto)
{
	PRE(refusal != BLX__DATA_PASSES);

	return !is_noauto && !wish->may_be_hidden;
}

enum blx__data_fate blx__data_fate_of(
	const struct blx__data_written *written, const struct blx__data_wish *wish)
{
	const struct blx__data_wish *under = &written->under;
	bool is_own = written->is_for_start ? wish->is_owner && wish->epoch == under->epoch
					    : wish->is_owner || wish->is_unstopped;
	/* These stamps lead to a start, or make this host's copy the only current one. */
	bool needs_copy = written->is_for_start || under->stamp.id == 0;

	PRE(written->stamp.id != 0);

	if (!is_same_data(under, wish) || !is_own || (needs_copy && !wish->is_allowed)) {
		return BLX__STAMP_IS_VOID;
	}
	if (blx__data_stamp_is_same(&written->stamp, &wish->stamp)) {
		return BLX__STAMP_IS_RECORDED;
	}
	return blx__data_stamp_is_same(&under->stamp, &wish->stamp) &&
			       (!written->is_for_start || under->is_accepted == wish->is_accepted)
		       ? BLX__STAMP_IS_DUE
		       : BLX__STAMP_IS_VOID;
}

void blx__data_record(const struct blx__data_written *written, struct blx__service *service)
{
	bool is_new = written->stamp.id != service->data_stamp.id;

	PRE(blx__data_stamp_is_same(&written->under.stamp, &service->data_stamp));

	service->data_stamp = written->stamp;
	if (is_new && blx__data_kind(&service->data) != BLX__DATA_SHARED) {
		blx__data_set_only_node(service, written->stamp.node);
	}
	if (written->is_for_start && written->under.is_accepted) {
		memset(service->data_accepted, 0, sizeof service->data_accepted);
	}
}
