/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/tally.h"

#include "core/base/assert.h"

/* For other requests, BLX_EBUSY only means "ask again". */
static bool is_limited(const struct blx__request *request)
{
	uint8_t kind = request->subject.kind;

	return (kind == BLX__SUBJECT_USER || kind == BLX__SUBJECT_CLIENT) &&
	       request->op != BLX__OP_VIEW &&
	       (request->op == BLX__OP_WRITE || blx__op_row(request->op)->is_read);
}

void blx__tally_add(struct blx__tally *tally, const struct blx__request *request,
	const struct blx__response *response)
{
	bool is_known = request->op < BLX__TALLY_OPS && blx__op_row(request->op) != NULL;
	struct blx__tally_op *op = &tally->ops[is_known ? request->op : BLX__TALLY_OPS - 1];
	int code = response->code > -BLX__TALLY_CODES ? -response->code : BLX__TALLY_CODES - 1;
	int outcome = response->outcome == BLX_OUTCOME_UNKNOWN ? BLX_OUTCOME_UNKNOWN
							       : BLX_OUTCOME_NOT_APPLIED;

	PRE(response->code <= 0);
	PRE(request->subject.kind < BLX__TALLY_SUBJECTS);

	if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		return;
	}
	op->ended[code][request->subject.kind]++;
	if (request->since_ns != 0) { /* or it has ended before it began */
		blx__histogram_add(
			&op->times, blx__mono_ns(request->desk->env) - request->since_ns);
	}
	if (request->op == BLX__OP_WRITE) {
		tally->writes[code == 0 ? BLX_OUTCOME_NONE : outcome][code]++;
	}
	blx__surge_count(&tally->surge, &request->subject);
	tally->request_bytes += request->body_len;
	tally->answer_bytes += response->body_len;
	tally->busy += response->code == BLX_EBUSY && is_known && is_limited(request);
}

static const char *op_name(uint8_t op)
{
	return blx__op_row(op) != NULL ? blx__op_row(op)->name : "unknown";
}

static void add_ended(const struct blx__tally *tally, uint8_t op, struct blx__metrics *out)
{
	static const char *const subjects[BLX__TALLY_SUBJECTS] = {
		"unknown", "system", "member", "user", "client"};
	int code;
	int kind;

	for (code = 0; code < BLX__TALLY_CODES; code++) {
		for (kind = 0; kind < BLX__TALLY_SUBJECTS; kind++) {
			uint64_t count = tally->ops[op].ended[code][kind];

			if (count > 0) {
				blx__metric_value(out,
					BLX__LABELS("operation", op_name(op), "code",
						blx_err_name(-code), "subject", subjects[kind]),
					(int64_t)count);
			}
		}
	}
}

static void add_writes(const uint64_t *by_code, const char *outcome, struct blx__metrics *out)
{
	int code;

	for (code = 0; code < BLX__TALLY_CODES; code++) {
		if (by_code[code] > 0) {
			blx__metric_value(out,
				BLX__LABELS("outcome", outcome, "code", blx_err_name(-code)),
				(int64_t)by_code[code]);
		}
	}
}

void blx__tally_metrics(const struct blx__tally *tally, struct blx__metrics *out)
{
	uint8_t op;

	blx__metric_begin(out, BLX__COUNTER, "requests_total",
		"Requests that came to this member and have ended, by operation, code and kind of "
		"subject.");
	for (op = 0; op < BLX__TALLY_OPS; op++) {
		add_ended(tally, op, out);
	}
	blx__metric_begin(out, BLX__HISTOGRAM, "request_duration_seconds",
		"Time from a request to its answer, by operation. Watches wait for changes.");
	for (op = 0; op < BLX__TALLY_OPS; op++) {
		blx__metric_buckets(
			out, BLX__LABELS("operation", op_name(op)), &tally->ops[op].times);
	}
	blx__metric_begin(out, BLX__COUNTER, "writes_total",
		"Writes that came to this member, by code and outcome: applied, not_applied or "
		"unknown.");
	add_writes(tally->writes[BLX_OUTCOME_NONE], "applied", out);
	add_writes(tally->writes[BLX_OUTCOME_NOT_APPLIED], "not_applied", out);
	add_writes(tally->writes[BLX_OUTCOME_UNKNOWN], "unknown", out);
	blx__metric_counter(out, "request_bytes_total", tally->request_bytes,
		"Bytes of the bodies of requests.");
	blx__metric_counter(out, "answer_bytes_total", tally->answer_bytes,
		"Bytes of the bodies of their last answers.");
}
