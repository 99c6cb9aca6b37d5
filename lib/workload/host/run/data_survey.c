/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a host asks about a service's directory between its starts and stops: for a first start, for
 * a question, until a refusal ends, and for a unit that runs without a stamp.
 */
#include "workload/host/run/agent_data.h"

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "workload/host/run/agent_record.h"

#include <stdio.h>
#include <string.h>

#define SURVEY_TIMEOUT_MS 30000 /* as the check of a start */
#define SYNC_TIMEOUT_MS   60000

/* How long a survey answers questions. Those who ask repeat their question until it is done. */
#define FRESH_NS BLX__NS_PER_S

/* The pause between two surveys is a quarter of the time since their cause, within these bounds. */
#define PAUSE_MIN_NS (200 * BLX__NS_PER_MS)
#define PAUSE_MAX_NS (10 * BLX__NS_PER_S)

/* Between two surveys before a first start, and after a stamp has failed. */
#define AGAIN_NS (5 * BLX__NS_PER_S)

/* A refusal that only a start can renew lasts at least long enough for the leader to act on it. */
#define REFUSAL_MIN_NS (4 * BLX__NS_PER_S)
#define REFUSAL_MAX_NS (30 * BLX__NS_PER_S)

static uint64_t clamp(uint64_t value, uint64_t min, uint64_t max)
{
	return value < min ? min : value > max ? max : value;
}

static bool has_survey(const struct blx__agent_data *data, uint64_t age_max_ns)
{
	return data->survey.ended_ns != 0 &&
	       blx__data_wish_asks_same(&data->survey.under, &data->wish) &&
	       blx__agent_data_now(data) - data->survey.ended_ns < age_max_ns;
}

static uint64_t pause_since(const struct blx__agent_data *data, uint64_t since_ns)
{
	return clamp((blx__agent_data_now(data) - since_ns) / 4, PAUSE_MIN_NS, PAUSE_MAX_NS);
}

/* Returns whether the last survey shows that a start would be refused. */
static bool survey_refuses(const struct blx__agent_data *data)
{
	const struct blx__data_result *result = &data->survey.result;

	return result->refusal != BLX__DATA_PASSES &&
	       blx__data_refusal_is_final(&data->survey.under, result->refusal, result->is_noauto);
}

static void on_surveyed(struct blx__agent_data *data)
{
	const struct blx__data_result *result = &data->call.result;

	data->survey = (struct blx__data_survey){
		.under = data->asked, .result = *result, .ended_ns = blx__agent_data_now(data)};
	if (data->refusal == BLX__DATA_PASSES ||
		!blx__data_wish_asks_same(&data->asked, &data->wish)) {
		return;
	}
	/* A directory that can be read may still take no stamp. The owner tries a start when the
	 * cause has changed, so that the record gets the new one. */
	if (result->refusal == BLX__DATA_PASSES ? data->refusal != BLX__DATA_UNCHECKED
						: survey_refuses(data) && !data->wish.is_owner) {
		data->refusal = result->refusal;
		memcpy(data->why, result->why, sizeof data->why);
	}
}

static void survey(struct blx__agent_data *data)
{
	blx__agent_data_ask(data, BLX__DATA_SURVEY, false, SURVEY_TIMEOUT_MS, on_surveyed);
}

/* ---- a refusal ------------------------------------------------------------------- */

static void follow_refusal(struct blx__agent_data *data)
{
	uint64_t lasts_ns =
		clamp(blx__agent_backoff_ns(data->refusals), REFUSAL_MIN_NS, REFUSAL_MAX_NS);
	bool is_confirmed = data->survey.ended_ns > data->refused_ns && survey_refuses(data) &&
			    data->survey.result.refusal == data->refusal;

	if (!is_confirmed && blx__agent_data_now(data) - data->refused_ns >= lasts_ns) {
		data->refusal = BLX__DATA_PASSES;
	} else if (!has_survey(data, pause_since(data, data->refused_ns)) &&
		   data->wish.is_allowed) {
		survey(data);
	}
}

/* ---- a unit that runs ------------------------------------------------------------ */

static void on_stamped(struct blx__agent_data *data)
{
	const struct blx__data_result *result = &data->call.result;

	blx__agent_data_keep_stamp(data, false);
	data->owes_stamp = data->owes_stamp && result->stamp.id == 0;
	data->stamp_again_ns = blx__agent_data_now(data) + (result->stamp.id == 0 ? AGAIN_NS : 0);
	if (result->stamp.id == 0 && !data->has_warned) {
		blx__log(BLX__LOG_WARN, "agent", "%s: %s runs without a stamp: %s",
			data->entry->agent->node, data->entry->service, result->why);
	}
	data->has_warned = result->stamp.id == 0;
	if (result->refusal != BLX__DATA_UNCHECKED) {
		(void)snprintf(data->unstamped, sizeof data->unstamped, "%s", result->why);
	}
}

static bool may_stamp(const struct blx__agent_data *data)
{
	return blx__agent_covers(data->entry) && data->wish.is_allowed &&
	       (data->wish.is_own_stamp || data->wish.stamp.id == 0) &&
	       (data->written.stamp.id == 0 ||
		       blx__data_fate_of(&data->written, &data->wish) != BLX__STAMP_IS_DUE);
}

/* An empty directory gets its stamp when the program has filled it. */
static void follow_run(struct blx__agent_data *data)
{
	const struct blx__agent_entry *entry = data->entry;
	bool is_blank = blx__data_stamp_is_blank(&data->wish.stamp);
	bool is_filled = is_blank && has_survey(data, PAUSE_MAX_NS) &&
			 data->survey.result.refusal == BLX__DATA_PASSES &&
			 data->survey.result.content != BLX__CONTENT_EMPTY;

	if (blx__agent_data_now(data) < data->stamp_again_ns) {
		return;
	}
	if (may_stamp(data) && (data->wish.stamp.id == 0 || data->owes_stamp || is_filled)) {
		blx__agent_data_ask(data, BLX__DATA_CLOSE, false, SYNC_TIMEOUT_MS, on_stamped);
	} else if (is_blank && !has_survey(data, pause_since(data, entry->state.up_ns))) {
		survey(data);
	}
}

void blx__data_survey_resume(struct blx__agent_data *data)
{
	const struct blx__agent_entry *entry = data->entry;
	bool runs = blx__agent_wish_is_to_run(&entry->wish) &&
		    entry->state.set_up == entry->wish.epoch && entry->known &&
		    blx__unit_is_up(&entry->status);

	if (data->is_asking && data->answered == on_stamped &&
		!(blx__agent_wish_is_to_run(&entry->wish) && may_stamp(data))) {
		blx__agent_data_hang_up(data); /* another host may get the data */
	}
	if (data->is_asking || entry->revision == 0 || entry->is_doubted ||
		entry->agent->stands_down) {
		return;
	}
	if (data->wish.token != 0 &&
		(data->survey.under.token != data->wish.token || !has_survey(data, AGAIN_NS))) {
		survey(data);
	} else if (data->refusal != BLX__DATA_PASSES) {
		follow_refusal(data);
	} else if (runs) {
		follow_run(data);
	}
}

/* ---- questions ------------------------------------------------------------------- */

static int answer(int rv, const char *text, char ret_why[BLX__DETAIL_MAX])
{
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", text);
	return rv;
}

static int ask_record(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	char ret_why[BLX__DETAIL_MAX])
{
	struct blx__service *service = blx__agent_read(entry, tree);
	int rv = BLX_ENOMEM;

	if (service != NULL) {
		rv = blx__data_allows(service, entry->agent->node, ret_why) ? 0 : BLX_ENOPLACE;
		blx__agent_record_destroy(service);
	}
	return rv;
}

int blx__data_survey_can_run(
	struct blx__agent_entry *entry, const struct blx__tree *tree, char ret_why[BLX__DETAIL_MAX])
{
	struct blx__agent_data *data = entry->data;
	int rv = data != NULL ? blx__driver_unit.can_run(entry, tree, ret_why) : BLX_ENOMEM;

	if (rv != 0 || !data->wish.is_allowed) {
		return rv != 0 ? rv : ask_record(entry, tree, ret_why);
	}
	if (!has_survey(data, FRESH_NS) && !data->is_asking && !entry->start.busy &&
		!entry->stop.busy && !entry->agent->ending) {
		survey(data);
	}
	if (!has_survey(data, FRESH_NS)) {
		return answer(BLX_EBUSY, "has not checked the data yet", ret_why);
	}
	if (survey_refuses(data) || data->survey.result.refusal == BLX__DATA_UNCHECKED) {
		return answer(BLX_ENOPLACE, data->survey.result.why, ret_why);
	}
	if (data->refusal != BLX__DATA_PASSES) {
		return answer(BLX_ENOPLACE, data->why, ret_why);
	}
	return answer(0,
		data->survey.result.refusal == BLX__DATA_PASSES
			? "yes"
			: "yes, if its data passes the check when it is mounted",
		ret_why);
}
