/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/custody.h"

#include "core/base/assert.h"

/* Returns how many slots of the pattern the group lacks now. The system group also holds what no
 * prefix covers. Any other group can only be whole for a narrow pattern, which has one slot. */
static int count_lacking(const struct blx__custody_question *question, bool *is_wide)
{
	bool is_system = question->group == BLX__SYSTEM_GROUP;
	int lacking = is_system ? 0 : 1;
	unsigned i;

	for (i = 0; i < question->holdings->count; i++) {
		const struct blx__slice *slice = &question->holdings->slices[i];
		enum blx__reach reach = blx__reach_of(question->pattern, &slice->prefix);
		int all = reach == BLX__REACH_WIDE ? slice->prefix.slots : reach != BLX__REACH_NONE;
		int held = (int)blx__reach_count(question->pattern, slice);

		lacking += (is_system ? all : 0) - held;
		*is_wide = *is_wide || (reach == BLX__REACH_WIDE && (held < all || !is_system));
	}
	return lacking;
}

struct blx__custody_answer blx__custody_at(const struct blx__custody_question *question)
{
	struct blx__custody_answer answer = {.is_wide = false};
	int lacking = count_lacking(question, &answer.is_wide);
	uint64_t revision = question->revision;
	const struct blx__history_move *move;

	PRE(revision <= blx__history_last(question->history) + 1);

	while ((move = blx__custody_next_move(question->history, question->pattern, revision)) !=
		NULL) {
		const struct blx__slice *slice = &move->move.slice;
		int count = (int)blx__reach_count(question->pattern, slice);

		lacking += move->move.to == question->group ? count : -count;
		answer.is_wide = answer.is_wide || blx__reach_of(question->pattern,
							   &slice->prefix) == BLX__REACH_WIDE;
		revision = move->revision + 1;
	}
	answer.is_whole = lacking == 0 && (question->group == BLX__SYSTEM_GROUP || !answer.is_wide);
	return answer;
}

const struct blx__history_move *blx__custody_next_move(
	const struct blx__history *history, const struct blx__pattern *pattern, uint64_t revision)
{
	size_t count;
	const struct blx__history_move *moves = blx__history_moves(history, &count);
	size_t i = count;

	while (i > 0 && moves[i - 1].revision >= revision) {
		i--;
	}
	while (i < count && blx__reach_count(pattern, &moves[i].move.slice) == 0) {
		i++;
	}
	return i < count ? &moves[i] : NULL;
}
