/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Messages between members, as raft/wire.h encodes them: u8 which, then a message (even) or a
 * configuration (odd). What can be read must be the same after it is written and read again.
 */
#include "targets.h"

#include "cluster/raft/conf.h"
#include "cluster/raft/inner.h"
#include "cluster/raft/members.h"
#include "cluster/raft/wire.h"
#include "core/base/codec.h"
#include "core/base/mem.h"

#include <string.h>

/* Writes the message, as a leader would that sends all entries at once. */
static void message_put(struct blx__buf *buf, const struct raft_message *message)
{
	unsigned count =
		message->type == RAFT_IO_APPEND_ENTRIES ? message->append_entries.n_entries : 0;

	FUZZ_HOLDS(blx__wire_put(buf, message, 0, count) == 0);
}

static void run_message(const uint8_t *data, size_t len)
{
	struct raft_message message;
	struct raft_message again;
	struct blx__buf first;
	struct blx__buf second;

	if (blx__wire_get(data, len, &message) != 0) {
		return;
	}
	blx__buf_init(&first);
	blx__buf_init(&second);
	message_put(&first, &message);
	if (blx__buf_ok(&first) && blx__wire_get(first.data, first.len, &again) == 0) {
		message_put(&second, &again);
		FUZZ_HOLDS(
			first.len == second.len && memcmp(first.data, second.data, first.len) == 0);
		blx__wire_free(&again);
	} else {
		FUZZ_HOLDS(false && "what was written cannot be read");
	}
	blx__wire_free(&message);
	blx__buf_finish(&first);
	blx__buf_finish(&second);
}

/* The members of a configuration, with their names, addresses and pins. */
static void run_members(const struct raft_configuration *conf)
{
	static struct blx__members members;
	static struct blx__members again;
	struct raft_configuration decoded;
	void *bytes;
	size_t len;

	blx__members_of_conf(conf, &members);
	/* Names that were not valid are empty now, and an empty name cannot be written. */
	if (blx__members_encode(&members, &bytes, &len) != 0) {
		return;
	}
	if (blx__conf_decode(bytes, len, &decoded) == 0) {
		blx__members_of_conf(&decoded, &again);
		FUZZ_HOLDS(blx__members_equal(&members, &again));
		raft_configuration_close(&decoded);
	}
	blx__free(bytes);
}

static void run_conf(const uint8_t *data, size_t len)
{
	struct blx__conf_history history;
	struct raft_configuration conf;
	struct raft_configuration copy;
	raft_index i;

	if (blx__conf_decode(data, len, &conf) != 0) {
		return;
	}
	run_members(&conf);
	if (blx__conf_copy(&conf, &copy) == 0) {
		FUZZ_HOLDS(blx__conf_equal(&conf, &copy));
		FUZZ_HOLDS(blx__conf_voters(&conf) == blx__conf_voters(&copy));
		raft_configuration_close(&copy);
	}
	blx__conf_history_init(&history);
	for (i = 1; i <= 3; i++) {
		(void)blx__conf_history_push(&history, 10 * i, &conf);
	}
	blx__conf_history_truncate(&history, 25);
	blx__conf_history_commit(&history, 20);
	FUZZ_HOLDS(blx__conf_history_last(&history) == blx__conf_history_at(&history, 20));
	blx__conf_history_finish(&history);
	raft_configuration_close(&conf);
}

static void run(const uint8_t *data, size_t len)
{
	if (len == 0) {
		return;
	}
	if (data[0] % 2 == 0) {
		run_message(data + 1, len - 1);
	} else {
		run_conf(data + 1, len - 1);
	}
}

/* ---- seeds ---- */

static void seed_message(const char *name, const struct raft_message *message)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, 0);
	message_put(&buf, message);
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

static void seed_votes(void)
{
	struct raft_message message = {.type = RAFT_IO_REQUEST_VOTE};

	message.request_vote = (struct raft_request_vote){.term = 3,
		.candidate_id = 2,
		.last_log_index = 10,
		.last_log_term = 2,
		.pre_vote = true};
	seed_message("request-vote", &message);
	message = (struct raft_message){.type = RAFT_IO_REQUEST_VOTE_RESULT};
	message.request_vote_result.term = 3;
	message.request_vote_result.vote_granted = true;
	blx__inner_pre_vote_set(&message.request_vote_result, BLX__PRE_VOTE_YES);
	seed_message("request-vote-result", &message);
	message = (struct raft_message){.type = RAFT_IO_TIMEOUT_NOW};
	message.timeout_now.term = 3;
	message.timeout_now.last_log_index = 10;
	message.timeout_now.last_log_term = 2;
	seed_message("timeout-now", &message);
}

static void seed_entries(void)
{
	static char bytes[] = "sixteen letters";
	struct raft_entry entries[3] = {{.term = 1, .type = RAFT_BARRIER, .buf = {bytes, 8}},
		{.term = 2, .type = RAFT_COMMAND, .buf = {bytes, 16}},
		{.term = 2, .type = RAFT_CHANGE, .buf = {bytes, 8}}};
	struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES};

	message.append_entries = (struct raft_append_entries){.term = 3,
		.prev_log_index = 9,
		.prev_log_term = 1,
		.leader_commit = 8,
		.entries = entries,
		.n_entries = 3};
	seed_message("append-entries", &message);
	message.append_entries.n_entries = 0;
	seed_message("heartbeat", &message);
	message = (struct raft_message){.type = RAFT_IO_APPEND_ENTRIES_RESULT};
	message.append_entries_result.term = 3;
	message.append_entries_result.last_log_index = 12;
	seed_message("append-entries-result", &message);
}

static void seed_members(void)
{
	static struct blx__members members;
	struct raft_message message = {.type = RAFT_IO_INSTALL_SNAPSHOT};
	struct blx__buf buf;
	void *bytes;
	size_t len;

	(void)blx__members_add(&members, 1, BLX__VOTER, "n1", "127.0.0.1:7001");
	(void)blx__members_add(&members, 2, BLX__LEARNER, "n2", "[::1]:7002");
	members.list[0].pins = (struct blx__pins){.count = 2, .list = {{{1}}, {{2}}}};
	blx__buf_init(&buf);
	if (blx__members_encode(&members, &bytes, &len) != 0) {
		fuzz_fail(__FILE__, __LINE__, "the members cannot be encoded");
	}
	blx__put_u8(&buf, 1);
	blx__buf_append(&buf, bytes, len);
	fuzz_seed_buf("configuration", &buf);
	message.install_snapshot = (struct raft_install_snapshot){
		.term = 3, .last_index = 10, .last_term = 2, .conf_index = 1, .data = {bytes, len}};
	if (blx__conf_decode(bytes, len, &message.install_snapshot.conf) != 0) {
		fuzz_fail(__FILE__, __LINE__, "the members cannot be decoded");
	}
	seed_message("install-snapshot", &message);
	raft_configuration_close(&message.install_snapshot.conf);
	blx__free(bytes);
	blx__buf_finish(&buf);
}

static void seed(void)
{
	seed_votes();
	seed_entries();
	seed_members();
}

const struct fuzz_target fuzz_wire = {.name = "wire", .run = run, .seed = seed, .len_max = 4096};
