/* SPDX-License-Identifier: Apache-2.0 */
/* Tells clients what this host's list of allowed units has. */
#include "workload/host/run/steward.h"

#include "cluster/group/group.h"
#include "cluster/serve/forward.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "store/record/table/names.h"

static void answer_list(struct blx__steward *steward, struct blx__request *request)
{
	struct blx__units *units = steward->agent.ending ? NULL : steward->units;
	struct blx__list_rules rules;
	int rv = units != NULL && units->ops->list_rules != NULL
			 ? units->ops->list_rules(units, &rules)
			 : BLX_ENOSYS;
	const char *fault = rv == 0 ? units->ops->list_fault(units) : NULL;
	struct blx__buf body;

	if (rv != 0) {
		blx__request_fail(request, rv, "read the list of allowed units of %s: %s",
			blx__group_own_name(steward->group),
			rv == BLX_ENOSYS ? "it obeys none, or its blixard-agentd is too old to tell"
					 : "its blixard-agentd does not answer");
		return;
	}
	blx__buf_init(&body);
	blx__put_text(&body, fault != NULL ? fault : "");
	blx__put_text(&body, rules.text);
	blx__request_finish(request, &(struct blx__response){.code = body.failed ? BLX_ENOMEM : 0,
					     .body = body.data,
					     .body_len = body.len});
	blx__buf_finish(&body);
}

void blx__steward_tell_list(struct blx__steward *steward, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *name = blx__get_text(&reader, BLX__NAME_LEN_MAX);

	if (!blx__reader_done(&reader) || name == NULL) {
		blx__request_fail(request, BLX_EPROTO,
			"read the list of allowed units: the request is malformed");
	} else if (!blx__forward_to(steward->group, request, name)) {
		answer_list(steward, request);
	}
}
