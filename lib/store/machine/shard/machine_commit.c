/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a transaction over several groups, in one of them. shard/commit.h has the protocol.
 */
#include "core/base/assert.h"
#include "store/machine/machine_impl.h"
#include "store/machine/shard/batch_rules.h"

#include <string.h>

static uint64_t ticket_now(const struct blx__machine *machine)
{
	return blx__ticket_of(machine->meta.index, machine->position);
}

static struct blx__span span_of(const struct blx__buf *buf)
{
	return (struct blx__span){buf->data, buf->len};
}

static struct blx__write_reply write_reply_of(const struct blx__reply *reply)
{
	const char *why = reply->why != NULL ? reply->why : "";

	return (struct blx__write_reply){.code = reply->code,
		.revision = reply->revision,
		.why = {(const uint8_t *)why, strlen(why)},
		.body = {reply->body, reply->body_len}};
}

/* A map from before the last arrival may send the parts of a retry past the reply to its write. */
static bool is_of_old_map(
	const struct blx__machine *machine, const struct blx__ledger_command *command)
{
	return command->version < machine->holdings.arrived;
}

/* A write of the deciders has no session. Its coordinator does not repeat it if it may be applied.
 */
static enum blx__callers_verdict peek(
	struct blx__machine *machine, const struct blx__command *write, struct blx__reply *reply)
{
	struct blx__callers_now now = blx__machine_now(machine);

	return write->session != 0 ? blx__callers_peek(&machine->callers, write, &now, reply)
				   : BLX__CALLERS_APPLY;
}

/* Tells the observers of a step. before: the revision at which it began. */
static void report(const struct blx__machine *machine, const struct blx__attempt *attempt,
	uint64_t before, struct blx__machine_mark mark)
{
	unsigned i;

	mark.has_revision = machine->meta.revision != before;
	mark.home = attempt->home;
	mark.revision = machine->meta.revision;
	mark.ticket = ticket_now(machine);
	mark.id = attempt->id;
	for (i = 0; i < machine->watchers_count; i++) {
		const struct blx__machine_observer *observer = &machine->watchers[i].observer;

		if (observer->marked != NULL) {
			observer->marked(observer->data, &mark);
		}
	}
}

/* ---- locks ---------------------------------------------------------------------- */

struct locking {
	struct blx__machine *machine;
	uint64_t id;
};

static struct blx__ledger_key lock_key(
	const struct locking *locking, const struct blx__txn_line *line)
{
	return blx__ledger_key2(BLX__LEDGER_LOCK,
		blx__holdings_lock(&locking->machine->holdings, line->key, line->key_len),
		locking->id);
}

static int lock_line(void *data, const struct blx__txn_line *line)
{
	const struct locking *locking = data;
	struct blx__machine *machine = locking->machine;
	struct blx__ledger_key key = lock_key(locking, line);
	struct blx__lock lock = {
		.ticket = ticket_now(machine), .is_exclusive = blx__txn_writes(line->kind)};
	struct blx__buf value;

	if (!lock.is_exclusive && blx__ledger_get(machine->ledger, key) != NULL) {
		return 0;
	}
	blx__buf_init(&value);
	blx__lock_put(&value, &lock);
	return blx__ledger_put(&machine->ledger, key, &value);
}

static int unlock_line(void *data, const struct blx__txn_line *line)
{
	const struct locking *locking = data;

	return blx__ledger_delete(&locking->machine->ledger, lock_key(locking, line));
}

/* ---- a part --------------------------------------------------------------------- */

/* What the vote on a part needs and finds. */
struct trial {
	uint64_t ticket;
	bool has_room;       /* the part is prepared already, and holds it */
	uint32_t more_bytes; /* as in struct blx__prepared */
	uint32_t more_keys;
	const struct blx__command *write;
	blx_error vetoes[2];
};

static uint32_t greater_growth(uint32_t most, uint64_t before, uint64_t after)
{
	return after > before + most ? (uint32_t)(after - before) : most;
}

/* The locks keep the records of its names as they are, so the result holds when it is applied. */
static int find_veto(
	struct blx__machine *machine, const struct blx__buf *txn, int branch, struct trial *trial)
{
	struct blx__command write = *trial->write;
	int rv;

	write.body = txn->data;
	write.body_len = txn->len;
	blx_error_init(&trial->vetoes[branch]);
	rv = blx__machine_check_rules(machine, &write, &trial->vetoes[branch]);
	return rv == BLX_ENOMEM ? rv : 0;
}

/* Tries a branch on a root of its own. A branch that passes cannot fail later, because the locks
 * keep its keys as they are. */
static int try_branch(struct blx__machine *machine, const struct blx__txn_reader *part, int branch,
	struct trial *trial, struct blx__buf *result)
{
	struct blx__txn_outcome outcome = {0};
	struct blx__buf txn;
	int rv;

	blx__buf_init(&txn);
	rv = blx__txn_branch(part, branch, &txn);
	if (rv == 0 && !trial->has_room) {
		rv = blx__machine_check_quota(machine, txn.data, txn.len);
	}
	rv = rv != 0 ? rv : find_veto(machine, &txn, branch, trial);
	if (rv == 0) {
		struct blx__tree *tree = blx__tree_ref(machine->tree);

		rv = blx__txn_apply(
			&tree, txn.data, txn.len, BLX__REVISION_PENDING, &outcome, result);
		trial->more_bytes = greater_growth(
			trial->more_bytes, blx__tree_bytes(machine->tree), blx__tree_bytes(tree));
		trial->more_keys = greater_growth(
			trial->more_keys, blx__tree_count(machine->tree), blx__tree_count(tree));
		blx__tree_unref(tree);
	}
	blx__buf_finish(&txn);
	if (outcome.why != NULL) {
		(void)blx__error_set(&machine->refusal, outcome.code, "%s", outcome.why);
	}
	return rv != 0 ? rv : outcome.code;
}

/* Answers with the findings. */
static int vote(
	struct blx__machine *machine, const struct blx__txn_reader *part, struct trial *trial)
{
	struct blx__buf bytes[3] = {{0}}; /* the results of both branches, and the guards */
	int rv = blx__txn_guards_each(machine->tree, part, &bytes[2]);
	int i;

	for (i = BLX__THEN; rv == 0 && i <= BLX__ELSE; i++) {
		rv = try_branch(machine, part, i, trial, &bytes[i]);
	}
	if (rv == 0 && bytes[BLX__THEN].len + bytes[BLX__ELSE].len > BLX__FOREIGN_MAX) {
		rv = blx__error_set(&machine->refusal, BLX_ETOOBIG,
			"its paths are in several groups, so its gets may return at most 2 MiB");
	}
	if (rv == 0) {
		struct blx__vote yes = {.ticket = trial->ticket,
			.findings = {.guards = span_of(&bytes[2]),
				.results = {
					span_of(&bytes[BLX__THEN]), span_of(&bytes[BLX__ELSE])}}};

		for (i = BLX__THEN; i <= BLX__ELSE; i++) {
			yes.vetoes[i] = write_reply_of(&(struct blx__reply){
				.code = trial->vetoes[i].code, .why = trial->vetoes[i].message});
		}
		blx__vote_put(&machine->answer, &yes);
	}
	for (i = 0; i < 3; i++) {
		blx__buf_finish(&bytes[i]);
	}
	return rv;
}

static int store_part(struct blx__machine *machine, const struct blx__command *write,
	const struct blx__ledger_command *command, const struct blx__txn_reader *part,
	const struct trial *trial)
{
	struct locking locking = {.machine = machine, .id = command->attempt.id};
	struct blx__prepared prepared = {.attempt = command->attempt,
		.ticket = ticket_now(machine),
		.subject = machine->subjects->now,
		.session = write->session,
		.seq = write->seq,
		.part = command->txn,
		/* An earlier part of its batch may shrink the values first. */
		.more_bytes = command->attempt.position > 0 ? (uint32_t)command->txn.len
							    : trial->more_bytes,
		.more_keys = trial->more_keys};
	struct blx__buf value;
	int rv;

	PRE(machine->group != BLX__SYSTEM_GROUP); /* its deciders never wait for a lock */
	PRE(machine->group != command->attempt.home);
	/* The home's decision names the ticket of the vote. */
	PRE(trial->ticket == prepared.ticket);

	report(machine, &command->attempt, machine->meta.revision,
		(struct blx__machine_mark){.kind = BLX__MARK_PREPARE});
	blx__buf_init(&value);
	blx__prepared_put(&value, &prepared);
	rv = blx__ledger_put(
		&machine->ledger, blx__ledger_key1(BLX__LEDGER_PREPARED, locking.id), &value);
	return rv != 0 ? rv : blx__txn_visit(part, lock_line, &locking);
}

/* Returns the code that refuses the part, or 0. */
static int check_part(struct blx__machine *machine, const struct blx__ledger_command *command,
	struct blx__txn_reader *ret_part)
{
	int rv = blx__txn_read(command->txn.data, command->txn.len, true, ret_part, NULL);

	if (rv != 0) {
		return rv;
	}
	if (is_of_old_map(machine, command)) {
		return BLX__EMOVED;
	}
	/* A condition that is due could remove a value under its lock. */
	if (blx__keeps_behind(&machine->keeps)) {
		return BLX__ELOCKED;
	}
	rv = blx__machine_check_custody(machine, ret_part, &command->attempt);
	return rv == 0 && command->attempt.position > 0 ? blx__batch_check_part(machine, ret_part)
							: rv;
}

static int prepare(struct blx__machine *machine, const struct blx__command *write,
	const struct blx__ledger_command *command)
{
	const struct blx__item *before = blx__ledger_get(
		machine->ledger, blx__ledger_key1(BLX__LEDGER_PREPARED, command->attempt.id));
	struct trial trial = {.ticket = ticket_now(machine), .write = write};
	struct blx__txn_reader part;
	struct blx__reply reply;
	enum blx__callers_verdict known = peek(machine, write, &reply);
	int rv;

	if (machine->group == BLX__SYSTEM_GROUP || machine->group == command->attempt.home) {
		return BLX_EPROTO;
	}
	if (known == BLX__CALLERS_REFUSED) {
		return reply.code;
	}
	if (known == BLX__CALLERS_KNOWN) {
		blx__vote_put(
			&machine->answer, &(struct blx__vote){.reply = write_reply_of(&reply)});
		return 0;
	}
	rv = check_part(machine, command, &part);
	if (rv == 0 && before != NULL) {
		trial.ticket = blx__prepared_of(before).ticket;
		trial.has_room = true;
		return vote(machine, &part, &trial);
	}
	rv = rv != 0 ? rv : vote(machine, &part, &trial);
	return rv != 0 ? rv : store_part(machine, write, command, &part, &trial);
}

/* Applies a branch in the name of the write's subject. */
static int apply_branch(struct blx__machine *machine, const struct blx__prepared *prepared,
	const struct blx__txn_reader *part, int branch)
{
	const struct blx__command *command = machine->command;
	const struct blx__subjects *subjects = machine->subjects;
	struct blx__command write = {
		.kind = prepared->session != 0 ? BLX__COMMAND_TXN : BLX__COMMAND_OWN,
		.session = prepared->session,
		.seq = prepared->seq,
		.digest = 1}; /* observers only ask whether it is a part */
	struct blx__subjects writer = {.now = prepared->subject};
	struct blx__txn_reader txn;
	struct blx__reply reply;
	struct blx__buf bytes;
	int rv;

	blx__buf_init(&bytes);
	rv = blx__txn_branch(part, branch, &bytes);
	if (rv == 0) {
		machine->command = &write;
		machine->subjects = &writer;
		rv = blx__machine_change(machine, &txn,
			blx__txn_read(bytes.data, bytes.len, true, &txn, NULL), &reply);
		machine->command = command;
		machine->subjects = subjects;
	}
	blx__buf_finish(&bytes);
	return rv;
}

static int end_part(struct blx__machine *machine, struct blx__prepared prepared, uint8_t verdict)
{
	struct locking locking = {.machine = machine, .id = prepared.attempt.id};
	struct blx__ledger_key key = blx__ledger_key1(BLX__LEDGER_PREPARED, locking.id);
	struct blx__txn_reader part;
	int rv = blx__txn_read(prepared.part.data, prepared.part.len, false, &part, NULL);

	INVARIANT(rv == 0); /* it was read before it was stored */
	if (verdict == BLX__VERDICT_THEN || verdict == BLX__VERDICT_ELSE) {
		uint64_t before = machine->meta.revision;

		rv = apply_branch(machine, &prepared, &part,
			verdict == BLX__VERDICT_THEN ? BLX__THEN : BLX__ELSE);
		report(machine, &prepared.attempt, before,
			(struct blx__machine_mark){
				.kind = BLX__MARK_FINISH, .since = prepared.ticket});
	}
	rv = rv != 0 ? rv : blx__txn_visit(&part, unlock_line, &locking);
	return rv != 0 ? rv : blx__ledger_delete(&machine->ledger, key);
}

static int finish_part(struct blx__machine *machine, uint64_t id, uint64_t ticket, uint8_t verdict)
{
	const struct blx__item *item =
		blx__ledger_get(machine->ledger, blx__ledger_key1(BLX__LEDGER_PREPARED, id));
	struct blx__prepared prepared;
	struct blx__prepared next;
	int rv;

	if (item == NULL) {
		return 0;
	}
	prepared = blx__prepared_of(item);
	if (ticket != prepared.ticket && (ticket != 0 || verdict != BLX__VERDICT_ABORT)) {
		return 0;
	}
	do {
		next = verdict == BLX__VERDICT_THEN
			       ? blx__batch_first_part(machine->ledger, &prepared)
			       : prepared;
		rv = end_part(machine, next, verdict);
	} while (rv == 0 && next.attempt.id != id);
	return rv;
}

static int finish(struct blx__machine *machine, struct blx__span list)
{
	size_t at;
	int rv = 0;

	for (at = 0; rv == 0 && at < list.len; at += BLX__FINISH_LEN) {
		const uint8_t *entry = list.data + at;

		rv = finish_part(
			machine, blx__load_u64(entry), blx__load_u64(entry + 8), entry[16]);
	}
	return rv;
}

/* ---- the home ------------------------------------------------------------------- */

static struct blx__ledger_key decision_key(const struct blx__attempt *attempt)
{
	return blx__ledger_key2(BLX__LEDGER_DECISION, attempt->deadline_ms, attempt->id);
}

/* After its deadline an attempt without a decision is aborted, and needs no record of that. */
static bool is_late(const struct blx__machine *machine, uint64_t deadline_ms)
{
	return (uint64_t)machine->meta.time_ms > deadline_ms;
}

static int store_decision(struct blx__machine *machine, const struct blx__attempt *attempt,
	const struct blx__decision *decision)
{
	struct blx__buf value;

	PRE(attempt->home == machine->group);
	/* The first verdict counts, and "abort" is the verdict from the deadline on. */
	PRE(blx__ledger_get(machine->ledger, decision_key(attempt)) == NULL);
	PRE(!is_late(machine, attempt->deadline_ms));
	PRE(decision->verdict != BLX__VERDICT_ABORT || decision->tickets.len == 0);

	blx__buf_init(&value);
	blx__decision_put(&value, decision);
	return blx__ledger_put(&machine->ledger, decision_key(attempt), &value);
}

/* The home must hold all its keys, also those whose lines the rest leaves out. If one has gone to
 * the system group, other attempts have their home there, and this group does not learn their
 * reply.
 */
static int check_home(const struct blx__machine *machine, const struct blx__ledger_command *command)
{
	struct blx__reader keys = blx__reader_of(command->bytes.data, command->bytes.len);

	if (is_of_old_map(machine, command)) {
		return BLX__EMOVED;
	}
	while (blx__reader_left(&keys) > 0) {
		size_t len;
		const uint8_t *key = blx__get_bytes(&keys, BLX__KEY_LEN_MAX, &len);

		if (!blx__reader_ok(&keys)) {
			return BLX_EPROTO;
		}
		if (blx__holdings_custody(&machine->holdings, machine->group, key, len) !=
			BLX__CUSTODY_HELD) {
			return BLX__EMOVED;
		}
	}
	return blx__ledger_is_gated(machine->ledger) ||
			       !blx__batch_is_in_turn(machine->ledger, command->attempt)
		       ? BLX__ELOCKED
		       : 0;
}

/* Applies the rest, and stores the verdict in the same step. A refusal is stored too. Otherwise a
 * late copy of this command could commit what its sender has aborted. */
static int decide_now(struct blx__machine *machine, const struct blx__command *write,
	const struct blx__ledger_command *command, struct blx__ruling *ruling)
{
	struct blx__decision decision = {.verdict = BLX__VERDICT_ABORT};
	struct blx__reply reply = {.code = check_home(machine, command)};
	uint64_t before = machine->meta.revision;
	bool is_new = false;
	int rv = 0;

	if (reply.code == 0) {
		struct blx__parsed_txn txn;

		blx__parse_txn(write, &txn);
		machine->foreign = command->foreign;
		machine->vetoes = blx__vetoes_any(command->vetoes) ? command->vetoes : NULL;
		is_new = write->session == 0;
		rv = is_new ? blx__machine_apply_txn(machine, write, &txn, &reply)
			    : blx__machine_apply_write(machine, write, &txn, &reply, &is_new);
		machine->vetoes = NULL;
		machine->foreign = NULL;
	}
	if (rv != 0) {
		return rv;
	}
	if (is_new && reply.code == 0) {
		decision.verdict = reply.body[0] != 0 ? BLX__VERDICT_THEN : BLX__VERDICT_ELSE;
		decision.tickets = command->tickets;
		report(machine, &command->attempt, before,
			(struct blx__machine_mark){.kind = BLX__MARK_DECIDE,
				.parts = (uint8_t)(command->tickets.len /
						   BLX__DECISION_TICKET_LEN)});
	}
	ruling->verdict = decision.verdict;
	ruling->reply = write_reply_of(&reply);
	return store_decision(machine, &command->attempt, &decision);
}

static int decide(struct blx__machine *machine, const struct blx__command *write,
	const struct blx__ledger_command *command)
{
	const struct blx__item *before =
		blx__ledger_get(machine->ledger, decision_key(&command->attempt));
	struct blx__ruling ruling = {.time_ms = machine->meta.time_ms};
	int rv = 0;

	if (before == NULL && !is_late(machine, command->attempt.deadline_ms)) {
		rv = decide_now(machine, write, command, &ruling);
	} else {
		struct blx__reply reply = {.code = BLX__ELOCKED};

		ruling.verdict =
			before != NULL ? blx__decision_of(before).verdict : BLX__VERDICT_ABORT;
		if (write->session == 0 && ruling.verdict != BLX__VERDICT_ABORT) {
			reply.code = 0;
		}
		(void)peek(machine, write, &reply);
		ruling.reply = write_reply_of(&reply);
	}
	blx__ruling_put(&machine->answer, &ruling);
	return rv;
}

static int ask(struct blx__machine *machine, const struct blx__attempt *attempt)
{
	const struct blx__item *before = blx__ledger_get(machine->ledger, decision_key(attempt));
	struct blx__decision decision = {.verdict = BLX__VERDICT_ABORT};

	if (before != NULL) {
		decision = blx__decision_of(before);
	}
	blx__decision_put(&machine->answer, &decision);
	return before == NULL && !is_late(machine, attempt->deadline_ms)
		       ? store_decision(machine, attempt, &decision)
		       : 0;
}

/* A cut needs the decisions of the parts that it finds. */
static int forget(struct blx__machine *machine, struct blx__span list)
{
	size_t at;
	int rv = blx__ledger_is_gated(machine->ledger) ? BLX__ELOCKED : 0;

	for (at = 0; rv == 0 && at < list.len; at += BLX__FORGET_LEN) {
		struct blx__attempt attempt = {.deadline_ms = blx__load_u64(list.data + at),
			.id = blx__load_u64(list.data + at + 8)};

		if (is_late(machine, attempt.deadline_ms)) {
			rv = blx__ledger_delete(&machine->ledger, decision_key(&attempt));
		}
	}
	return rv;
}

/* ---- gates ---------------------------------------------------------------------- */

static int gate(struct blx__machine *machine, uint64_t id, bool closes)
{
	struct blx__ledger_key key = blx__ledger_key1(BLX__LEDGER_GATE, id);
	const struct blx__item *before = blx__ledger_get(machine->ledger, key);
	struct blx__buf value;

	if (before != NULL) {
		blx__buf_append(&machine->answer, blx__item_value(before), before->value_len);
		return closes ? 0 : blx__ledger_delete(&machine->ledger, key);
	}
	blx__put_u64(&machine->answer, closes ? ticket_now(machine) : 0);
	if (!closes) {
		return 0;
	}
	blx__buf_init(&value);
	blx__put_u64(&value, ticket_now(machine));
	return blx__ledger_put(&machine->ledger, key, &value);
}

/* ---- the verbs ------------------------------------------------------------------ */

static int step(struct blx__machine *machine, const struct blx__command *outer,
	const struct blx__ledger_command *command)
{
	bool is_home = command->attempt.home == machine->group;
	struct blx__command write = *outer;

	if (blx__ledger_verb_has_txn(command->verb)) {
		write = blx__command_within(outer, command);
	}
	switch (command->verb) {
	case BLX__VERB_PREPARE:
		return prepare(machine, &write, command);
	case BLX__VERB_DECIDE:
		return is_home ? decide(machine, &write, command) : BLX_EPROTO;
	case BLX__VERB_ASK:
		return is_home ? ask(machine, &command->attempt) : BLX_EPROTO;
	case BLX__VERB_FINISH:
		return finish(machine, command->bytes);
	case BLX__VERB_FORGET:
		return forget(machine, command->bytes);
	case BLX__VERB_CLOSE:
	case BLX__VERB_OPEN:
		return gate(machine, command->id, command->verb == BLX__VERB_CLOSE);
	default:
		IMPOSSIBLE("a verb that is not about transactions");
	}
}

int blx__machine_commit(struct blx__machine *machine, const struct blx__command *outer,
	const struct blx__ledger_command *command)
{
	bool may_write = command->verb == BLX__VERB_DECIDE || command->verb == BLX__VERB_FINISH;
	const struct blx__tree *tree = machine->tree;
	uint64_t revision = machine->meta.revision;
	int rv = step(machine, outer, command);

	/* Nothing of a transaction shows before its verdict. */
	POST(may_write || (machine->tree == tree && machine->meta.revision == revision));
	/* The next write must not get the results or vetoes of this one. */
	POST(machine->foreign == NULL && machine->vetoes == NULL);
	return rv;
}
