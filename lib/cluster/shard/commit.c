/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/commit.h"

#include "cluster/group/group.h"
#include "cluster/group/version.h"
#include "cluster/group/voter_clocks.h"
#include "cluster/shard/commit_impl.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "cluster/shard/route.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/request/account.h"

#include <string.h>

/* The deadline of an attempt, in election timeouts. Its parts are resolved before that. */
#define DEADLINE_TIMEOUTS 3

/* These two are for cluster version 4, whose ordered attempts prepare their parts one by one. More
 * parts than this are prepared at once in any case, or their rounds might miss the deadline. */
#define ORDERED_PARTS_MAX 3

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct commit *commit = request->place;

	(void)holder;
	commit->request = NULL;
}

static const struct blx__holder holder = {.forget = forget};

static void commit_free(struct commit *commit)
{
	unsigned i;

	PRE(commit->request == NULL);
	PRE(commit->waiting == 0); /* a vote that is in flight refers to it */

	blx__commit_drop_intents(commit, 1);
	for (i = 0; i < commit->count; i++) {
		blx__free(commit->parts[i].vote);
	}
	blx__free(commit->parts);
	blx__free(commit->findings);
	if (commit->queue != NULL) {
		blx__list_remove(&commit->link);
		blx__commit_queue_advance(commit->queue);
	}
	blx__free(commit);
}

static struct blx__errand_opts errand_of(struct commit *commit, unsigned group, blx__errand_cb cb)
{
	struct blx__errand_opts opts = {
		.owner = commit->shards->system, .group = group, .cb = cb, .data = commit};

	if (commit->request != NULL) {
		opts.timeout_ms = blx__request_left_ms(commit->request) + 1;
		opts.subject = &commit->request->subject;
		opts.write = &commit->write;
	}
	return opts;
}

/* ---- the answer ------------------------------------------------------------------- */

/* Ends the attempt's request with the reply to its write, or has the write repeated. */
static void answer(struct commit *commit, const struct blx__write_reply *reply, bool is_final)
{
	struct blx__response response = {.code = reply->code,
		.revision = reply->revision,
		.message = (const char *)reply->why.data,
		.message_len = reply->why.len,
		.body = reply->body.data,
		.body_len = reply->body.len};

	if (commit->request == NULL) {
		return;
	}
	if (reply->code != 0) {
		response.for_all_copies = is_final;
		response.outcome = !is_final && commit->request->maybe_applied
					   ? BLX_OUTCOME_UNKNOWN
					   : BLX_OUTCOME_NOT_APPLIED;
	}
	if (reply->code != 0 && reply->why.len == 0) {
		response.message = blx_strerror(reply->code);
		response.message_len = strlen(response.message);
	}
	if (!blx__commit_repeats_delegated(commit, &response)) {
		blx__request_finish(commit->request, &response);
	}
}

static bool is_final(int code)
{
	return code != BLX_ESESSION && code != BLX_EBUSY && !blx__code_is_again(code);
}

void blx__commit_refuse(struct commit *commit, const struct blx__response *response)
{
	struct blx__write_reply reply = {.code = response->code != 0 ? response->code : BLX_EPROTO,
		.revision = response->revision,
		.why = {(const uint8_t *)response->message, response->message_len}};

	answer(commit, &reply, false);
}

static void refuse_with(struct commit *commit, int code, const char *text)
{
	blx__commit_refuse(
		commit, &(struct blx__response){
				.code = code, .message = text, .message_len = strlen(text)});
}

/* ---- 3. finish -------------------------------------------------------------------- */

/* Nobody waits for these. The leader of a group resolves a part whose command is lost, but needs
 * the home for that. An abort is repeated, because its cause may be a home without a majority. */
static void finish(struct commit *commit, const struct blx__decision *decision)
{
	unsigned i;

	PRE(commit->waiting == 0); /* or a part could be prepared afterwards */
	/* Only the home commits. */
	PRE(decision->verdict == BLX__VERDICT_ABORT || commit->is_deciding);

	for (i = 0; i < commit->count; i++) {
		const struct part *part = &commit->parts[i];
		struct blx__errand_opts opts = {.owner = commit->shards->system,
			.group = part->group,
			.repeats = decision->verdict == BLX__VERDICT_ABORT};
		uint8_t entry[BLX__FINISH_LEN];
		struct blx__ledger_command command = {
			.verb = BLX__VERB_FINISH, .bytes = {entry, sizeof entry}};

		blx__store_u64(entry, commit->attempt.id);
		blx__store_u64(entry + 8, part->ticket);
		entry[16] = decision->verdict;
		if (part->may_be_prepared) {
			(void)blx__errand_command(&opts, &command);
		}
	}
	commit->shards->counters.commits += decision->verdict != BLX__VERDICT_ABORT;
	commit->shards->counters.aborts += decision->verdict == BLX__VERDICT_ABORT;
}

static void abort_parts(struct commit *commit)
{
	PRE(!commit->is_deciding);

	finish(commit, &(struct blx__decision){.verdict = BLX__VERDICT_ABORT});
	commit_free(commit);
}

/* ---- 2. decide -------------------------------------------------------------------- */

static void on_asked(const struct blx__response *response, void *data, uint64_t tag)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__decision decision = blx__decision_get(&reader);

	(void)tag;
	if (response->code == 0 && blx__reader_done(&reader)) {
		finish(data, &decision);
	}
	commit_free(data);
}

/* The command may still be applied, so only the home can abort it now. */
static void ask_home(struct commit *commit)
{
	struct blx__errand_opts opts = errand_of(commit, commit->attempt.home, on_asked);
	struct blx__ledger_command ask = {.verb = BLX__VERB_ASK, .attempt = commit->attempt};

	PRE(commit->is_deciding);

	if (!blx__errand_command(&opts, &ask)) {
		commit_free(commit);
	}
}

/* Returns whether no copy of the command has reached a log, because the home has no leader. */
static bool is_undelivered(const struct blx__response *response)
{
	return (response->code == BLX_ENOQUORUM || response->code == BLX_ETIMEOUT) &&
	       response->outcome == BLX_OUTCOME_NOT_APPLIED;
}

static int64_t span_ms(const struct blx__group *system)
{
	return DEADLINE_TIMEOUTS * (int64_t)blx__group_info(system)->opts.election_timeout_ms;
}

static void on_ruling(const struct blx__response *response, void *data, uint64_t tag)
{
	struct commit *commit = data;
	struct blx__shards *shards = commit->shards;
	struct blx__ruling ruling;
	bool is_ruled =
		response->code == 0 && blx__ruling_get(response->body, response->body_len, &ruling);

	(void)tag;
	INVARIANT(commit->is_deciding);
	commit->has_intent[commit->attempt.home] &= !is_ruled;
	if (commit->request != NULL && (is_ruled ? ruling.verdict == BLX__VERDICT_ABORT
						 : response->outcome == BLX_OUTCOME_NOT_APPLIED)) {
		/* After its deadline, the home may have forgotten a verdict. Then a part was
		 * resolved. */
		commit->request->maybe_applied =
			commit->was_sent ||
			(is_ruled && (uint64_t)ruling.time_ms > commit->attempt.deadline_ms);
	}
	if (!is_ruled) {
		blx__commit_refuse(commit, response);
		commit->is_deciding = !is_undelivered(response);
		(commit->is_deciding ? ask_home : abort_parts)(commit);
		return;
	}
	shards->ahead_ms[commit->attempt.home] =
		blx__voter_clocks_lead_ms(shards->system, ruling.time_ms, span_ms(shards->system));
	finish(commit, &(struct blx__decision){.verdict = ruling.verdict});
	answer(commit, &ruling.reply, is_final(ruling.reply.code));
	commit_free(commit);
}

static struct blx__ledger_command command_of(
	struct commit *commit, unsigned group, const struct blx__buf *txn)
{
	return (struct blx__ledger_command){
		.verb = group == commit->attempt.home ? BLX__VERB_DECIDE : BLX__VERB_PREPARE,
		.attempt = blx__commit_step(commit, group),
		.digest = commit->digest,
		.version = commit->version,
		.txn = {txn->data, txn->len}};
}

static struct blx__txn_split split_of(const struct commit *commit)
{
	return (struct blx__txn_split){
		.txn = &commit->txn, .groups = commit->groups, .home = commit->attempt.home};
}

/* bytes: for the foreign results of both branches, the rest, the tickets, and the home's keys. */
static int send_rest(struct commit *commit, struct blx__buf bytes[5])
{
	struct blx__errand_opts opts = errand_of(commit, commit->attempt.home, on_ruling);
	struct blx__txn_split split = split_of(commit);
	struct blx__ledger_command command;
	int rv = blx__txn_rest(&split, commit->findings, &bytes[2], bytes);
	unsigned i;

	if (rv != 0 || bytes[BLX__THEN].len + bytes[BLX__ELSE].len > BLX__FOREIGN_MAX) {
		return rv != 0 ? rv : BLX_ETOOBIG;
	}
	for (i = 0; i < commit->count; i++) {
		INVARIANT(commit->parts[i].ticket != 0); /* each part has voted, and is locked */
		blx__put_u8(&bytes[3], commit->parts[i].group);
		blx__put_u64(&bytes[3], commit->parts[i].ticket);
	}
	command = command_of(commit, commit->attempt.home, &bytes[2]);
	blx__txn_home_keys(&split, &bytes[4]);
	command.bytes = (struct blx__span){bytes[4].data, bytes[4].len};
	command.tickets = (struct blx__span){bytes[3].data, bytes[3].len};
	for (i = BLX__THEN; i <= BLX__ELSE; i++) {
		command.foreign[i] = (struct blx__span){bytes[i].data, bytes[i].len};
		command.vetoes[i] = commit->vetoes[i];
	}
	return blx__buf_ok(&bytes[3]) && blx__buf_ok(&bytes[4]) &&
			       blx__errand_command(&opts, &command)
		       ? 0
		       : BLX_ENOMEM;
}

static bool decide(struct commit *commit)
{
	struct blx__buf bytes[5] = {{0}};
	unsigned i;
	int rv;

	PRE(commit->waiting == 0 && !commit->is_deciding);
	PRE(commit->is_confirmed || commit->count == 0 || commit->attempt.position > 0);

	rv = send_rest(commit, bytes);
	for (i = 0; i < 5; i++) {
		blx__buf_finish(&bytes[i]);
	}
	if (rv == 0) {
		commit->is_deciding = true;
		commit->request->maybe_applied = true;
		commit->request->group = commit->attempt.home;
		return true;
	}
	refuse_with(commit, rv,
		rv == BLX_ETOOBIG
			? "its paths are in several groups, so its gets may return at most 2 MiB"
			: blx_strerror(rv));
	abort_parts(commit);
	return false;
}

bool blx__commit_conclude(struct commit *commit, bool may_commit)
{
	if (may_commit && commit->request != NULL) {
		return decide(commit);
	}
	refuse_with(commit, BLX__ELOCKED, "an earlier attempt of its batch has failed");
	abort_parts(commit);
	return false;
}

/* ---- 1. prepare ------------------------------------------------------------------- */

static void take_vote(
	struct commit *commit, struct part *part, const struct blx__response *response)
{
	struct blx__vote vote;
	int i;

	if (response->code != 0) {
		part->may_be_prepared = response->outcome != BLX_OUTCOME_NOT_APPLIED;
		blx__commit_refuse(commit, response);
		return;
	}
	part->vote = blx__memdup(response->body, response->body_len);
	if (part->vote == NULL) {
		refuse_with(commit, BLX_ENOMEM, "out of memory");
	} else if (!blx__vote_get(part->vote, response->body_len, &vote)) {
		refuse_with(commit, BLX_EPROTO, "the answer of a group is malformed");
	} else if (vote.ticket == 0) {
		answer(commit, &vote.reply, true);
	} else {
		part->ticket = vote.ticket;
		commit->has_intent[part->group] = false;
		commit->findings[part->group] = vote.findings;
		for (i = BLX__THEN; i <= BLX__ELSE; i++) {
			commit->vetoes[i] =
				vote.vetoes[i].code != 0 ? vote.vetoes[i] : commit->vetoes[i];
		}
	}
}

/* Names a group that has not answered, for the message if the request times out. */
static void note_awaited(struct commit *commit)
{
	unsigned i = 0;

	while (i < commit->count && commit->parts[i].ticket != 0) {
		i++;
	}
	commit->request->group = i < commit->count ? commit->parts[i].group : commit->attempt.home;
}

/* Call after each vote, and after the confirmation. One that fails has ended the request. */
static void count_answer(struct commit *commit)
{
	PRE(commit->waiting > 0);
	PRE(!commit->is_deciding); /* all keys are locked before the decision */

	if (--commit->waiting > 0) {
		if (commit->request != NULL) {
			note_awaited(commit);
		}
	} else if (commit->queue != NULL) {
		blx__commit_queue_voted(commit->queue);
	} else {
		(void)blx__commit_conclude(commit, true);
	}
}

static void refuse_unsent(struct commit *commit)
{
	if (blx__group_is_ending(commit->shards->system)) {
		refuse_with(commit, BLX_ECANCELED, "the member is stopping");
	} else {
		refuse_with(commit, BLX_ENOMEM, "out of memory");
	}
}

static bool prepare(struct commit *commit, unsigned i);

static bool prepares_one_by_one(const struct commit *commit)
{
	return !commit->has_order && commit->attempt.is_ordered;
}

static void on_vote(const struct blx__response *response, void *data, uint64_t i)
{
	struct commit *commit = data;

	take_vote(commit, &commit->parts[i], response);
	if (prepares_one_by_one(commit) && commit->request != NULL && i + 1 < commit->count &&
		!prepare(commit, (unsigned)i + 1)) {
		refuse_unsent(commit);
	}
	count_answer(commit);
}

/* If the home is only slow or elects a leader, the write is repeated without its locks. */
static void on_confirmed(const struct blx__response *response, void *data, uint64_t tag)
{
	struct commit *commit = data;

	(void)tag;
	commit->is_confirmed = response->code == 0;
	if (!commit->is_confirmed && commit->request != NULL) {
		commit->request->group = commit->attempt.home;
		if (blx_err_is_temporary(response->code)) {
			refuse_with(commit, BLX__ELOCKED, "the home group has not answered");
		} else {
			blx__commit_refuse(commit, response);
		}
	}
	count_answer(commit);
}

/* Asks for a read index, which proves that a majority of the home is there. */
static bool confirm_home(struct commit *commit)
{
	struct blx__group *system = commit->shards->system;
	struct blx__errand_opts opts = {.owner = system,
		.group = commit->attempt.home,
		.timeout_ms = blx__group_info(system)->opts.election_timeout_ms,
		.cb = on_confirmed,
		.data = commit};
	struct blx__buf body = {0};
	bool is_sent = blx__errand_start(&opts, BLX__OP_READ_INDEX, &body);

	commit->waiting += is_sent;
	return is_sent;
}

static bool prepare(struct commit *commit, unsigned i)
{
	struct blx__errand_opts opts = errand_of(commit, commit->parts[i].group, on_vote);
	struct blx__txn_split split = split_of(commit);
	struct blx__ledger_command command;
	struct blx__buf txn;
	bool is_sent = false;

	PRE(opts.group != commit->attempt.home && opts.group != BLX__SYSTEM_GROUP);
	PRE(!commit->parts[i].may_be_prepared); /* one vote for each part */

	blx__buf_init(&txn);
	opts.tag = i;
	if (blx__txn_part(&split, opts.group, &txn) == 0) {
		command = command_of(commit, opts.group, &txn);
		is_sent = blx__errand_command(&opts, &command);
	}
	blx__buf_finish(&txn);
	commit->parts[i].may_be_prepared = is_sent;
	commit->waiting += is_sent;
	return is_sent;
}

/* ---- the beginning ---------------------------------------------------------------- */

/* Refuses what would take locks in vain. Each group checks its part again. */
static int check(struct commit *commit, blx_error *error)
{
	struct blx__request *request = commit->request;
	struct blx__machine *system = blx__group_machine(commit->shards->system);
	struct blx__command_first first;
	int rv = blx__command_check_first(request->body, request->body_len, &first, error);

	if (rv != 0) {
		request->is_at_fault = rv != BLX_ENOMEM && rv != BLX_EVERSION;
		return rv;
	}
	commit->write = first.command;
	if (commit->write.session == 0 && !blx__commit_is_of_deciders(request)) {
		return blx__error_set(
			error, BLX_EINVAL, "a transaction over several groups needs a session");
	}
	rv = blx__machine_may(
		system, system, &request->subject, &commit->write, &first.effort, error);
	/* The steps have no account at this member. */
	rv = rv != 0 ? rv : blx__account_charge(request, first.effort.ns, error);
	return rv != 0 ? rv
		       : blx__txn_read(commit->write.body, commit->write.body_len, false,
				 &commit->txn, error);
}

static bool has_no_quorum(const struct blx__shards *shards, unsigned group)
{
	const struct blx__replica *replica = blx__shards_replica(shards, group);

	return (replica == NULL || !blx__group_has_leader(replica->group)) &&
	       blx__shards_is_leaderless(shards, group);
}

bool blx__commit_ends_without_quorum(struct commit *commit)
{
	unsigned i;

	for (i = 0; i < commit->lines; i++) {
		if (has_no_quorum(commit->shards, commit->groups[i])) {
			commit->request->group = commit->groups[i];
			blx__route_fail_without_quorum(commit->shards, commit->request);
			return true;
		}
	}
	return false;
}

/* Gives the attempt its deadline. In cluster version 4, also says how its steps wait for locks. */
static void start_attempt(struct commit *commit)
{
	struct blx__group *system = commit->shards->system;
	struct blx__attempt *attempt = &commit->attempt;
	int64_t time_ms =
		blx__voter_clocks_time_ms(system) + commit->shards->ahead_ms[attempt->home];

	attempt->deadline_ms = (uint64_t)((time_ms > 0 ? time_ms : 0) + span_ms(system));
	if (!commit->has_order && blx__group_version(system) >= BLX__FORMAT_CONTENTION) {
		attempt->retries = commit->request->tries;
		attempt->is_ordered = commit->count == 1 ||
				      (commit->count <= ORDERED_PARTS_MAX &&
					      (commit->request->tries > 0 || commit->has_waited));
	}
}

static void prepare_all(struct commit *commit)
{
	unsigned count = prepares_one_by_one(commit) ? 1 : commit->count;
	unsigned i = 0;

	note_awaited(commit);
	while (i < count && prepare(commit, i)) {
		i++;
	}
	if (i < count || (commit->attempt.position == 0 && !confirm_home(commit))) {
		refuse_unsent(commit);
	}
}

bool blx__commit_prepare(struct commit *commit, const struct blx__attempt *before)
{
	if (commit->request == NULL || blx__commit_ends_without_quorum(commit)) {
		commit_free(commit);
		return false;
	}
	commit->digest = blx__command_digest(&commit->write);
	if (before != NULL) {
		PRE(before->home == commit->attempt.home);
		PRE(commit->highest_asked == BLX__SYSTEM_GROUP); /* no intent has its old id */
		commit->attempt = blx__attempt_after(before);
	} else {
		start_attempt(commit);
	}
	if (commit->count == 0) {
		return decide(commit);
	}
	prepare_all(commit);
	if (commit->waiting == 0) {
		commit_free(commit);
		return false;
	}
	return true;
}

void blx__commit_begin(struct blx__shards *shards, struct blx__request *request, bool is_ahead)
{
	struct commit *commit = blx__calloc(1, sizeof *commit);
	blx_error why = BLX_ERROR_INIT;
	int rv;

	if (commit == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	commit->shards = shards;
	commit->request = request;
	commit->version = shards->map->version;
	commit->was_sent = request->maybe_applied;
	commit->is_ahead = is_ahead;
	commit->has_order = blx__commit_has_order(shards);
	/* A batch counts up from the id. */
	commit->attempt.id = blx__random_u64(blx__group_env(shards->system)) >> 1 | 1;
	blx__request_hold(request, BLX__REQUEST_WORKING, &request->desk->working, &holder, commit);
	rv = check(commit, &why);
	if (rv == 0 && blx__commit_divide(commit) != 0) {
		rv = blx__error_set(&why, BLX_ENOMEM, "out of memory");
	}
	if (rv != 0) {
		blx__request_fail(request, rv, "%s", why.message);
		commit_free(commit);
	} else if (!blx__commit_queue_takes(commit) && !blx__commit_send_intents(commit)) {
		(void)blx__commit_prepare(commit, NULL);
	}
}
