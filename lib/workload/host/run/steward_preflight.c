/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the questions of clients about definitions and addresses that this host is to get
 * (store/record/service/preflight.h). */
#include "workload/host/run/steward.h"

#include "cluster/group/group.h"
#include "cluster/serve/forward.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/table/names.h"
#include "workload/host/check/bound.h"
#include "workload/host/run/agent_preflight.h"

#include <string.h>

#define WHAT "check definitions"

/* Begins all checks before it fails with BLX_EBUSY, so that they run side by side. */
static int answer_runs(struct blx__steward *steward, const json_t *runs, json_t *answers)
{
	int rv = 0;

	if (json_array_size(runs) > 0 && (steward->units == NULL || steward->agent.ending)) {
		return BLX_ENOSYS;
	}
	for (size_t i = 0; i < json_array_size(runs); i++) {
		struct blx__unit_row row = {.fault = BLX__UNIT_FAULT_NONE};
		char text[BLX__DETAIL_MAX] = "";
		struct blx__preflight_run run;

		if (!blx__preflight_run_decode(json_array_get(runs, i), &run)) {
			return BLX_EPROTO;
		}
		if (!blx__agent_preflight(&steward->agent, &run, &row)) {
			rv = BLX_EBUSY;
		} else if (row.fault != BLX__UNIT_FAULT_NONE) {
			blx__unit_row_explain(&row, text, sizeof text);
			blx__text_cut_whole(text);
		}
		if (json_array_append_new(answers,
			    json_pack("{s:i, s:s}", "fault", row.fault, "text", text)) != 0) {
			return BLX_ENOMEM;
		}
	}
	return rv;
}

static int answer_addresses(const json_t *addresses, json_t *answers)
{
	for (size_t i = 0; i < json_array_size(addresses); i++) {
		const char *address = json_string_value(json_array_get(addresses, i));

		if (address == NULL) {
			return BLX_EPROTO;
		}
		if (json_array_append_new(
			    answers, json_boolean(!blx__address_is_foreign(address))) != 0) {
			return BLX_ENOMEM;
		}
	}
	return 0;
}

static void answer(struct blx__steward *steward, struct blx__request *request, json_t *question)
{
	const json_t *runs = json_object_get(question, "runs");
	const json_t *addresses = json_object_get(question, "addresses");
	json_t *root = json_pack("{s:[], s:[]}", "runs", "addresses");
	BLX__CLEANUP_FREE char *text = NULL;
	int rv = json_is_object(question) && json_array_size(runs) <= BLX__PREFLIGHTS_MAX &&
				 json_array_size(addresses) <= BLX__PREFLIGHTS_MAX
			 ? 0
			 : BLX_EPROTO;

	rv = rv != 0 ? rv : answer_runs(steward, runs, json_object_get(root, "runs"));
	rv = rv != 0 ? rv : answer_addresses(addresses, json_object_get(root, "addresses"));
	text = rv == 0 ? blx__json_text(root, JSON_COMPACT) : NULL;
	json_decref(root);
	if (text != NULL) {
		blx__request_finish(request, &(struct blx__response){.body = (const uint8_t *)text,
						     .body_len = strlen(text)});
		return;
	}
	rv = rv != 0 ? rv : BLX_ENOMEM;
	blx__request_fail(request, rv, WHAT " on %s: %s", blx__group_own_name(steward->group),
		rv == BLX_EBUSY    ? "not known yet"
		: rv == BLX_ENOSYS ? "it runs no services"
				   : blx_strerror(rv));
}

void blx__steward_preflight(struct blx__steward *steward, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *name = blx__get_text(&reader, BLX__NAME_LEN_MAX);
	size_t len = 0;
	const uint8_t *text = blx__get_bytes(&reader, request->body_len, &len);

	if (!blx__reader_done(&reader) || name == NULL) {
		blx__request_fail(request, BLX_EPROTO, WHAT ": the request is malformed");
	} else if (!blx__forward_to(steward->group, request, name)) {
		json_t *question = blx__json_loadb(text, len, 0);

		answer(steward, request, question);
		json_decref(question);
	}
}
