/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/suspect.h"

#include "cluster/snapshot/manifest.h"
#include "store/machine/command.h"
#include "support/test.h"

#include <string.h>

static struct raft raft;

static void begin(void)
{
	memset(&raft, 0, sizeof raft);
	raft.current_term = 7;
	raft.state = RAFT_FOLLOWER;
}

static struct raft_message entries(raft_term term, struct raft_entry *list, unsigned n)
{
	struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES};

	message.append_entries.term = term;
	message.append_entries.entries = list;
	message.append_entries.n_entries = n;
	return message;
}

Test(suspect, a_term_far_ahead_is_refused_in_every_message, .init = begin)
{
	raft_term far = 7 + BLX__TERM_AHEAD_MAX + 1;
	struct raft_message messages[5] = {{.type = RAFT_IO_REQUEST_VOTE},
		{.type = RAFT_IO_REQUEST_VOTE_RESULT}, {.type = RAFT_IO_APPEND_ENTRIES_RESULT},
		{.type = RAFT_IO_TIMEOUT_NOW}, {.type = RAFT_IO_APPEND_ENTRIES}};
	raft_term *terms[] = {&messages[0].request_vote.term, &messages[1].request_vote_result.term,
		&messages[2].append_entries_result.term, &messages[3].timeout_now.term,
		&messages[4].append_entries.term};
	size_t i;

	for (i = 0; i < 5; i++) {
		*terms[i] = far - 1;
		cr_assert_null(blx__suspect(&raft, &messages[i]), "%zu", i);
		*terms[i] = far;
		cr_assert_not_null(blx__suspect(&raft, &messages[i]), "%zu", i);
		*terms[i] = UINT64_MAX;
		cr_assert_not_null(blx__suspect(&raft, &messages[i]), "%zu", i);
		*terms[i] = 3;
		cr_assert_null(blx__suspect(&raft, &messages[i]), "%zu", i);
	}
}

Test(suspect, nobody_else_leads_in_the_term_of_a_leader, .init = begin)
{
	struct raft_message message = entries(7, NULL, 0);

	cr_assert_null(blx__suspect(&raft, &message));
	raft.state = RAFT_LEADER;
	cr_assert_not_null(blx__suspect(&raft, &message));
	message.append_entries.term = 8;
	cr_assert_null(blx__suspect(&raft, &message));
}

Test(suspect, entries_that_cannot_be_applied_are_refused, .init = begin)
{
	struct blx__entry_header header = {.origin = 1, .time_ms = 5};
	struct raft_entry list[2] = {
		{.term = 7, .type = RAFT_BARRIER}, {.term = 7, .type = RAFT_COMMAND}};
	struct raft_message message = entries(7, list, 2);
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__entry_begin(&buf, &header);
	blx__entry_end(&buf);
	cr_assert(blx__buf_ok(&buf));
	list[1].buf.base = buf.data;
	list[1].buf.len = buf.len;
	cr_assert_null(blx__suspect(&raft, &message));
	list[1].buf.len = 3;
	cr_assert_not_null(blx__suspect(&raft, &message));
	list[1].buf.len = buf.len;
	buf.data[0] ^= 0x40;
	cr_assert_not_null(blx__suspect(&raft, &message));
	blx__buf_finish(&buf);
}

Test(suspect, a_manifest_that_cannot_be_read_is_refused_whatever_it_covers, .init = begin)
{
	struct blx__snapshot_info info = {
		.meta = {.index = 4, .term = 2, .revision = 3}, .size = 4096};
	struct blx__manifest manifest;
	struct raft_message message = {.type = RAFT_IO_INSTALL_SNAPSHOT};
	struct blx__buf buf;

	message.install_snapshot.term = 7;
	message.install_snapshot.last_index = 1;
	cr_assert_not_null(blx__suspect(&raft, &message));
	blx__manifest_init(&manifest, &info);
	blx__buf_init(&buf);
	blx__manifest_encode(&manifest, &buf);
	message.install_snapshot.data.base = buf.data;
	message.install_snapshot.data.len = buf.len;
	cr_assert_null(blx__suspect(&raft, &message));
	buf.data[buf.len / 2] ^= 1;
	cr_assert_not_null(blx__suspect(&raft, &message));
	blx__buf_finish(&buf);
}
