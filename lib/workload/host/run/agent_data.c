/* SPDX-License-Identifier: Apache-2.0 */
/* What the agent knows of a service's data, how it asks the helper, and what it reports. */
#include "workload/host/run/agent_data.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/table/names.h"
#include "store/record/service/explanation.h"

#include <stdio.h>
#include <string.h>

void blx__agent_data_take(
	struct blx__agent_entry *entry, const struct blx__service *service, uint64_t created)
{
	struct blx__agent_data *data = entry->data;
	struct blx__data_wish wish;

	if (data == NULL && entry->driver == &blx__driver_data) {
		data = entry->data = blx__calloc(1, sizeof *data);
	}
	if (data == NULL) {
		return;
	}
	blx__data_wish_of(service, created, blx__agent_host(entry->agent), &wish);
	if (blx__data_wish_lifts_refusal(&data->wish, &wish)) {
		data->refusal = BLX__DATA_PASSES;
		data->refusals = 0;
	}
	if (blx__data_kind(&data->wish.data) == BLX__DATA_NONE) {
		data->is_undeclared = entry->state.set_up != 0 || entry->start.busy;
	}
	data->entry = entry;
	data->wish = wish;
}

/* ---- the helper ------------------------------------------------------------------ */

static void on_answer(struct blx__data_call *call, const blx_error *error)
{
	struct blx__agent_data *data = call->data;
	struct blx__agent *agent = data->entry->agent;

	INVARIANT(data->is_asking && agent->under_way > 0);
	data->is_asking = false;
	agent->under_way--;
	if (error->code != 0) {
		call->result = (struct blx__data_result){
			.refusal = BLX__DATA_UNCHECKED, .content = BLX__CONTENT_HIDDEN};
		(void)snprintf(call->result.why, sizeof call->result.why,
			"cannot check the data on %.63s: %s%s", agent->node, error->message,
			error->code == BLX_ETIMEOUT ? "; see whether its storage answers" : "");
		blx__text_cut_whole(call->result.why);
	}
	data->answered(data);
	agent->ops->wake(agent->data);
}

void blx__agent_data_ask(struct blx__agent_data *data, enum blx__data_verb verb, bool is_for_start,
	uint32_t timeout_ms, void (*answered)(struct blx__agent_data *data))
{
	struct blx__agent_entry *entry = data->entry;
	struct blx__data_dirs *dirs = entry->agent->data_dirs;
	blx_error error = BLX_ERROR_INIT;

	PRE(!entry->agent->ending);
	PRE(blx__data_kind(&data->wish.data) != BLX__DATA_NONE);

	blx__agent_data_hang_up(data);
	data->asked = data->wish;
	data->call = (struct blx__data_call){.verb = verb,
		.claim = {.service = entry->service,
			.node = entry->agent->node,
			.cluster = entry->agent->cluster,
			.path = data->asked.data.path,
			.kind = blx__data_kind(&data->asked.data),
			.stamp = data->asked.stamp,
			.epoch = data->asked.epoch,
			.is_accepted = data->asked.is_accepted &&
				       (is_for_start || verb == BLX__DATA_SURVEY),
			.has_run = verb == BLX__DATA_CLOSE ||
				   (data->asked.is_owner && entry->state.ran)},
		.unit = entry->unit,
		.drbd = data->asked.data.drbd,
		.timeout_ms = timeout_ms,
		.done = on_answer,
		.data = data};
	data->answered = answered;
	data->asked_ns = blx__agent_data_now(data);
	data->is_asking = true;
	entry->agent->under_way++;
	if (dirs == NULL) {
		(void)blx__error_set(&error, BLX_ENOSYS, "its member cannot call blixard-helper");
	}
	if (dirs == NULL || dirs->ops->call(dirs, &data->call, &error) != 0) {
		on_answer(&data->call, &error);
	}
}

void blx__agent_data_hang_up(struct blx__agent_data *data)
{
	if (data->is_asking) {
		struct blx__agent *agent = data->entry->agent;

		agent->data_dirs->ops->cancel(agent->data_dirs, &data->call);
		data->is_asking = false;
		INVARIANT(agent->under_way > 0);
		agent->under_way--;
	}
}

/* ---- reports --------------------------------------------------------------------- */

void blx__agent_data_keep_stamp(struct blx__agent_data *data, bool is_for_start)
{
	if (data->call.result.stamp.id != 0) {
		data->written = (struct blx__data_written){.under = data->asked,
			.stamp = data->call.result.stamp,
			.is_for_start = is_for_start};
	}
}

static bool has_stamp_due(const struct blx__agent_data *data)
{
	return data->written.stamp.id != 0 &&
	       blx__data_fate_of(&data->written, &data->wish) == BLX__STAMP_IS_DUE;
}

/* The data was declared while the unit ran, on a directory that no start would get. Any other
 * reason, such as a failed check, goes first. */
static bool owes_refusal(const struct blx__agent_data *data)
{
	return data->unstamped[0] != '\0' && data->wish.runs_unexplained &&
	       data->wish.stamp.id == 0 && !data->wish.is_accepted &&
	       blx__data_kind(&data->wish.data) != BLX__DATA_NONE;
}

bool blx__agent_data_is_unreported(const struct blx__agent_entry *entry)
{
	return entry->data != NULL && entry->revision != 0 && !entry->agent->stands_down &&
	       (has_stamp_due(entry->data) || entry->data->says_wait || owes_refusal(entry->data));
}

void blx__agent_data_report(struct blx__agent_entry *entry, struct blx__service *service)
{
	struct blx__agent_data *data = entry->data;
	char text[BLX__DETAIL_MAX];

	if (!blx__agent_data_is_unreported(entry)) {
		return;
	}
	if (has_stamp_due(data)) {
		blx__data_record(&data->written, service);
		if ((data->written.is_for_start ? data->has_said_wait
						: service->seen == BLX_SERVICE_RUNNING) &&
			blx__explanation_of_host(service).reason == BLX_REASON_NO_DATA) {
			/* The wait or the refusal is over. */
			blx__explanation_set_host(service, BLX_REASON_NONE, "");
		}
	}
	if (owes_refusal(data) && service->seen == BLX_SERVICE_RUNNING &&
		blx__explanation_of_host(service).reason == BLX_REASON_NONE) {
		blx__explanation_set_host(service, BLX_REASON_NO_DATA, data->unstamped);
	}
	if (data->says_wait && data->start_phase == BLX__DATA_CHECKING) {
		(void)snprintf(text, sizeof text,
			"its start waits for the check of %.120s on %.63s; see whether that "
			"storage "
			"answers",
			data->wish.data.path, entry->agent->node);
		blx__text_cut_whole(text);
		blx__explanation_set_host(service, BLX_REASON_NO_DATA, text);
	}
	data->has_said_wait = data->has_said_wait || data->says_wait;
	data->says_wait = false;
}

bool blx__agent_lacks_data(const struct blx__agent_entry *entry)
{
	return entry->driver == &blx__driver_data && entry->data != NULL &&
	       entry->data->refusal != BLX__DATA_PASSES;
}

/* The fault Forbidden hides from the leader that the unit is not installed. */
static bool is_bystander(const struct blx__agent_entry *entry, const struct blx__unit_row *row)
{
	return row->fault == BLX__UNIT_FAULT_FORBIDDEN && entry->known && !entry->wish.transient &&
	       (entry->status.load == BLX_UNIT_NOT_FOUND || entry->status.load == BLX_UNIT_MASKED);
}

void blx__agent_row_add_data(const struct blx__agent_entry *entry, struct blx__unit_row *row)
{
	const struct blx__agent_data *data = entry->data;

	row->data_token = 0;
	row->data = BLX__CONTENT_UNKNOWN;
	row->data_refusal = BLX__DATA_PASSES;
	if (row->fault == BLX__UNIT_FAULT_NO_DATA && data != NULL) {
		row->data_refusal = data->refusal;
	}
	if (data != NULL && data->wish.token != 0 && data->survey.ended_ns != 0 &&
		data->survey.under.token == data->wish.token) {
		row->data_token = data->wish.token;
		row->data = data->survey.result.content == BLX__CONTENT_EMPTY &&
					    data->wish.may_be_hidden
				    ? BLX__CONTENT_HIDDEN
				    : data->survey.result.content;
	}
	if (row->data == BLX__CONTENT_HIDDEN && is_bystander(entry, row)) {
		row->data = BLX__CONTENT_EMPTY;
	}
}
