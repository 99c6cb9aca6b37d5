/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients who read accounts, transfer money, and overwrite accounts that have none. Each retries a
 * deal through any member with the same session and number, while earlier copies are under way.
 */
#include "core/base/assert.h"
#include "groups.h"
#include "store/kv/path.h"
#include "store/machine/command.h"

#include <string.h>

#define ATTEMPTS 6

/* The balance of these accounts never changes, so they can be written without a guard. */
#define BLIND         0x249u

#define VALUE_LEN_MAX 256

static struct sim_teller *teller_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_teller, guest);
}

static struct sim_deal *deal_of(const struct sim_teller *teller)
{
	return &teller->groups->books.deals[teller->deal];
}

static struct sim_world *world_of(const struct sim_teller *teller)
{
	return teller->guest.cluster->world;
}

static bool has(unsigned bits, unsigned account)
{
	return (bits >> account & 1) != 0;
}

/* ---- values ---- */

static size_t value_of(const struct sim_groups *groups, uint32_t id, unsigned account,
	uint8_t ret_value[VALUE_LEN_MAX])
{
	size_t len =
		8 + (size_t)id * 37 % (groups->cluster->plan->value_max % (VALUE_LEN_MAX - 8) + 1);

	memset(ret_value, (int)account, len);
	blx__store_u32(ret_value, id);
	blx__store_u32(ret_value + 4, (uint32_t)groups->books.deals[id].balance[account]);
	return len;
}

uint32_t sim_tellers_deal_of(
	struct sim_groups *groups, unsigned account, const uint8_t *value, size_t len)
{
	uint32_t id = len >= 4 ? blx__load_u32(value) : 0;
	uint8_t expected[VALUE_LEN_MAX];

	if (id != 0 && id < groups->books.count && has(groups->books.deals[id].writes, account) &&
		value_of(groups, id, account, expected) == len &&
		memcmp(value, expected, len) == 0) {
		return id;
	}
	sim_fail(groups->cluster->world, "account %u has a value that nobody wrote", account);
	return 0;
}

/* ---- what is asked ---- */

static void add(struct blx__txn *txn, const struct blx__key *key, struct blx__txn_line line)
{
	line.key = key->bytes;
	line.key_len = key->len;
	INVARIANT(blx__txn_add(txn, &line) == 0);
}

static void add_guard(const struct sim_teller *teller, struct blx__txn *txn, unsigned account)
{
	const struct sim_groups *groups = teller->groups;
	uint32_t id = deal_of(teller)->read[account];
	struct blx__txn_line line = {.kind = BLX__TXN_IF_ABSENT};
	uint8_t value[VALUE_LEN_MAX];

	if (has(teller->by_revision, account)) {
		line.kind = BLX__TXN_IF_REVISION;
		line.revision = groups->books.deals[id].revision[account];
	} else if (id != 0) {
		line.kind = BLX__TXN_IF_VALUE;
		line.value = value;
		line.value_len = value_of(groups, id, account, value);
	}
	add(txn, &groups->keys[account], line);
}

static void add_put(const struct sim_teller *teller, struct blx__txn *txn, unsigned account)
{
	const struct sim_groups *groups = teller->groups;
	uint8_t value[VALUE_LEN_MAX];
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.value = value,
		.value_len = value_of(groups, teller->deal, account, value)};

	add(txn, &groups->keys[account], put);
	add(txn, &groups->marks[account],
		teller->deal % 2 != 0 ? put : (struct blx__txn_line){.kind = BLX__TXN_DELETE});
}

static void add_get(const struct sim_teller *teller, struct blx__txn *txn, unsigned account)
{
	add(txn, &teller->groups->keys[account], (struct blx__txn_line){.kind = BLX__TXN_GET});
}

static void add_each(const struct sim_teller *teller, struct blx__txn *txn, unsigned accounts,
	void (*add_one)(const struct sim_teller *teller, struct blx__txn *txn, unsigned account))
{
	for (; accounts != 0; accounts &= accounts - 1) {
		add_one(teller, txn, (unsigned)__builtin_ctz(accounts));
	}
}

static void encode_txn(const struct sim_teller *teller, struct blx__buf *body)
{
	const struct sim_deal *deal = deal_of(teller);
	struct blx__command command = {.kind = BLX__COMMAND_TXN,
		.session = teller->session,
		.session_born_ms = (uint64_t)teller->born_ms,
		.seq = teller->seq,
		.acked = teller->seq};
	struct blx__txn txn;

	blx__txn_init(&txn);
	add_each(teller, &txn, deal->reads, add_guard);
	add_each(teller, &txn, deal->writes, add_put);
	if (deal->writes != 0 && teller->gets != 0) {
		INVARIANT(blx__txn_else(&txn) == 0);
	}
	add_each(teller, &txn, teller->gets, add_get);
	blx__command_encode(&command, body);
	blx__txn_encode(&txn, body);
	blx__txn_finish(&txn);
}

/* Returns the operation. */
static uint8_t encode(const struct sim_teller *teller, struct blx__buf *body)
{
	const struct blx__key *key;

	if (teller->kind == SIM_DEAL_TXN) {
		encode_txn(teller, body);
		return BLX__OP_WRITE;
	}
	if (teller->kind >= SIM_DEAL_LIST) {
		return sim_survey_encode(teller, body);
	}
	key = &teller->groups->keys[__builtin_ctz(teller->gets)];
	blx__get_put(body, &(struct blx__get){.key = key->bytes,
				   .key_len = key->len,
				   .fresh.mode = teller->kind == SIM_DEAL_GET ? BLX__FRESH_CONFIRMED
									      : BLX__FRESH_LOCAL});
	return BLX__OP_GET;
}

static void ask(struct sim_teller *teller, struct sim_member *member)
{
	uint32_t timeout_ms = (uint32_t)sim_spread(&teller->guest.rng, 200, 2000);
	struct blx__buf body;
	uint8_t op;

	blx__buf_init(&body);
	teller->attempts++;
	sim_tell(world_of(teller), member->name,
		"gets deal %u of teller %u: guards %#x, puts %#x, gets %#x", teller->deal,
		teller->guest.number, deal_of(teller)->reads, deal_of(teller)->writes,
		teller->gets);
	op = encode(teller, &body);
	sim_guest_ask(&teller->guest, member, op, &body, timeout_ms);
	/* Sometimes the retry comes so soon that both copies race. */
	if (op == BLX__OP_WRITE && teller->groups->calm_ns == 0 &&
		sim_chance(&teller->guest.rng, 150)) {
		sim_event_after(world_of(teller), &teller->guest.patience,
			sim_spread(&teller->guest.rng, 100 * SIM_US, 30 * SIM_MS));
	}
}

/* ---- new deals ---- */

static void begin(struct sim_teller *teller)
{
	teller->deal = sim_books_begin(&teller->groups->books);
	teller->kind = SIM_DEAL_TXN;
	teller->gets = 0;
	teller->attempts = 0;
	teller->maybe = false;
}

/* Returns up to that many of the accounts. */
static unsigned pick(struct sim_teller *teller, unsigned among, unsigned count)
{
	unsigned bits = 0;

	while (count > 0) {
		unsigned account = (unsigned)blx__rng_below(
			&teller->guest.rng, teller->groups->books.accounts);

		bits |= among & 1u << account;
		count -= has(among, account);
	}
	return bits;
}

/* The guards name the values of this moment, as if the teller had guessed them. */
static void plan_write(struct sim_teller *teller, unsigned writes, unsigned guards)
{
	const struct sim_books *books = &teller->groups->books;
	struct sim_deal *deal = deal_of(teller);
	unsigned money = writes & ~BLIND;
	int32_t taken = 0;
	unsigned i;

	deal->writes = writes;
	deal->reads = guards | money;
	teller->by_revision = (unsigned)blx__rng_u64(&teller->guest.rng);
	for (i = 0; i < books->accounts; i++) {
		int32_t amount = 0;

		if (has(money, i)) {
			amount = money >> i == 1 ? -taken
						 : (int32_t)sim_between(&teller->guest.rng, 1, 9);
		}
		taken += amount;
		deal->read[i] = books->latest[i];
		deal->balance[i] = books->deals[deal->read[i]].balance[i] - amount;
	}
}

static void plan_deal(struct sim_teller *teller)
{
	struct blx__rng *rng = &teller->guest.rng;
	unsigned all = (1u << teller->groups->books.accounts) - 1;
	unsigned count = (unsigned)sim_between(rng, 1, 3);
	uint64_t what = blx__rng_below(rng, 16);

	begin(teller);
	if (what == 4) {
		teller->kind = sim_chance(rng, 300)   ? SIM_DEAL_CUT
			       : sim_chance(rng, 600) ? SIM_DEAL_LIST
						      : SIM_DEAL_KEYS;
		teller->gets = sim_survey_accounts(teller->groups, teller->kind);
	} else if (what < 4) {
		teller->kind = what == 0 ? SIM_DEAL_GET_LOCAL : SIM_DEAL_GET;
		teller->gets = pick(teller, all, 1);
	} else if (what < 7) {
		teller->gets = what == 5 ? all : pick(teller, all, count + 1);
	} else if (what < 10) {
		plan_write(teller, pick(teller, BLIND, count), 0);
	} else {
		unsigned writes = pick(teller, all, count);

		plan_write(teller, writes, pick(teller, all, sim_chance(rng, 400)));
		teller->gets = sim_chance(rng, 500) ? deal_of(teller)->reads : 0;
	}
}

void sim_teller_touch(struct sim_teller *teller, unsigned accounts)
{
	PRE(teller->deal == 0);

	begin(teller);
	plan_write(teller, accounts, 0);
	sim_guest_turn_after(&teller->guest, 0);
}

static bool is_finished(const struct sim_teller *teller)
{
	uint64_t until_ns = teller->groups->calm_ns + teller->guest.cluster->plan->load_ns;

	return teller->is_served && world_of(teller)->now_ns > until_ns;
}

static void begin_session(struct sim_teller *teller, struct sim_member *member)
{
	teller->session = blx__rng_u64(&teller->guest.rng) | 1;
	teller->born_ms = blx__node_time_ms(member->node);
	teller->seq = 0;
}

/* Sends several deals that overwrite the same accounts, so that the member makes a batch. The
 * teller waits only for the last one. Only odd deals have no delete. */
static void rush(struct sim_teller *teller, struct sim_member *member)
{
	unsigned writes = deal_of(teller)->writes;

	if (deal_of(teller)->reads != 0 || __builtin_popcount(writes) < 2 ||
		teller->deal % 2 == 0 || teller->groups->calm_ns != 0) {
		return;
	}
	for (uint64_t left = sim_between(&teller->guest.rng, 2, 5); left > 0; left--) {
		begin_session(teller, member);
		teller->seq = 1;
		ask(teller, member);
		do {
			begin(teller);
		} while (teller->deal % 2 == 0);
		plan_write(teller, writes, 0);
	}
	begin_session(teller, member);
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_teller *teller = teller_of(guest);

	if (teller->deal == 0 && is_finished(teller)) {
		return;
	}
	if (teller->deal == 0) {
		plan_deal(teller);
		rush(teller, member);
	}
	if (teller->attempts == 0 && (teller->session == 0 || sim_chance(&guest->rng, 20))) {
		begin_session(teller, member);
	}
	teller->seq += teller->attempts == 0 && teller->kind == SIM_DEAL_TXN;
	ask(teller, member);
}

/* ---- answers ---- */

static void end(struct sim_teller *teller)
{
	teller->deal = 0;
	sim_guest_turn_after(
		&teller->guest, sim_spread(&teller->guest.rng, SIM_MS,
					2 * SIM_MS * teller->guest.cluster->plan->think_ms));
}

/* value NULL: there is none. */
static void take_value(
	struct sim_teller *teller, unsigned account, const uint8_t *value, size_t len)
{
	uint32_t id = value != NULL ? sim_tellers_deal_of(teller->groups, account, value, len) : 0;

	sim_tell(world_of(teller), NULL, "deal %u reads account %u from deal %u", teller->deal,
		account, id);
	deal_of(teller)->reads |= 1u << account;
	deal_of(teller)->read[account] = id;
}

static bool take_get(struct sim_teller *teller, const struct blx__response *response)
{
	struct blx__got got;

	if (blx__got_get(response->body, response->body_len, &got) != 0) {
		return false;
	}
	take_value(teller, (unsigned)__builtin_ctz(teller->gets),
		response->code == 0 ? got.value : NULL, got.value_len);
	if (teller->kind == SIM_DEAL_GET) {
		sim_books_end(&teller->groups->books, teller->deal);
	}
	return true;
}

/* One of the values that its guards name must have been replaced. */
static void take_conflict(struct sim_teller *teller)
{
	const struct sim_books *books = &teller->groups->books;
	struct sim_deal *deal = deal_of(teller);
	unsigned i = 0;

	while (i < books->accounts && !(has(deal->reads, i) && deal->read[i] != books->latest[i])) {
		i++;
	}
	if (i == books->accounts) {
		sim_fail(world_of(teller), "false conflict: the guards of deal %u hold",
			teller->deal);
	}
	deal->is_denied = true;
}

static bool take_results(struct sim_teller *teller, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct sim_books *books = &teller->groups->books;
	struct blx__txn_result_head head;
	unsigned gets;

	if (blx__txn_result_head_get(&reader, &head) != 0) {
		return false;
	}
	sim_books_end(books, teller->deal);
	if (head.succeeded && deal_of(teller)->writes != 0) {
		return head.count == 2 * (unsigned)__builtin_popcount(deal_of(teller)->writes);
	}
	if (!head.succeeded) {
		take_conflict(teller);
	}
	for (gets = teller->gets; gets != 0; gets &= gets - 1) {
		struct blx__txn_op_result result;

		if (blx__txn_op_result_get(&reader, &result) != 0 || result.kind != BLX__TXN_GET) {
			return false;
		}
		take_value(teller, (unsigned)__builtin_ctz(gets),
			result.existed == 1 ? result.value : NULL, result.value_len);
	}
	if (teller->gets == (1u << books->accounts) - 1) {
		teller->groups->counters[SIM_COUNT_AUDITS]++;
		sim_books_audit(books, teller->deal);
	}
	return true;
}

static bool is_expected(int code)
{
	return code == BLX_ETIMEOUT || code == BLX_ENOQUORUM || code == BLX_ECANCELED ||
	       code == BLX_EUNAVAILABLE || code == BLX_ENOSPC || code == BLX_ESESSION ||
	       code == BLX_EREMOVED || code == BLX_EBUSY;
}

/* response NULL: there is none. */
static void take_failure(struct sim_teller *teller, const struct blx__response *response)
{
	bool is_session = response != NULL && response->code == BLX_ESESSION;

	if (response != NULL &&
		(!is_expected(response->code) ||
			(teller->kind == SIM_DEAL_TXN && response->outcome == BLX_OUTCOME_NONE))) {
		sim_fail(world_of(teller),
			"odd error: deal %u fails with code %d and outcome %d: %.*s", teller->deal,
			response->code, response->outcome, (int)response->message_len,
			response->message);
	}
	teller->maybe = response == NULL ||
			blx__response_outcome(response, teller->maybe) == BLX_OUTCOME_UNKNOWN;
	if (teller->attempts < ATTEMPTS && !is_session) {
		sim_guest_turn_after(
			&teller->guest, sim_spread(&teller->guest.rng, 100 * SIM_US,
						(response != NULL ? 300 : 3) * SIM_MS));
		return;
	}
	teller->session = is_session ? 0 : teller->session;
	deal_of(teller)->is_denied = !teller->maybe;
	teller->groups->counters[SIM_COUNT_UNKNOWN] += teller->maybe;
	end(teller);
}

static bool take(struct sim_teller *teller, const struct blx__response *response)
{
	if (teller->kind >= SIM_DEAL_LIST) {
		return sim_survey_take(teller, response);
	}
	return teller->kind == SIM_DEAL_TXN ? take_results(teller, response)
					    : take_get(teller, response);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_teller *teller = teller_of(guest);
	bool is_txn = teller->kind == SIM_DEAL_TXN;

	if (response != NULL) {
		sim_tell(world_of(teller), NULL, "deal %u: %s, outcome %d %.*s", teller->deal,
			blx_err_name(response->code), response->outcome, (int)response->message_len,
			response->message_len > 0 ? response->message : "");
	}
	if (response == NULL ||
		(response->code != 0 && response->code != (is_txn ? BLX_ECONFLICT : BLX_ENOENT))) {
		take_failure(teller, response);
		return;
	}
	if (response->code == BLX_ECONFLICT) {
		take_conflict(teller);
	} else if (!take(teller, response)) {
		sim_fail(world_of(teller), "the answer to deal %u is malformed", teller->deal);
	}
	teller->is_served |= teller->groups->calm_ns != 0 && is_txn;
	teller->groups->counters[SIM_COUNT_DEALS]++;
	end(teller);
}

/* ---- all of them ---- */

static void key_make(unsigned account, const char *below, struct blx__key *ret_key)
{
	static const char *const dirs[] = {SIM_PREFIX_FLAT, SIM_PREFIX_FLAT, SIM_PREFIX_FLAT,
		SIM_PREFIX_DEEP, SIM_PREFIX_FLAT, SIM_PREFIX_DEEP, SIM_PREFIX_FLAT, "/plain"};
	char path[64];
	int len = snprintf(path, sizeof path, "%s/%u%s", dirs[account % 8], account, below);

	INVARIANT(
		blx__path_parse(path, (size_t)len, ret_key->bytes, &ret_key->len, NULL, NULL) == 0);
}

void sim_tellers_init(struct sim_groups *groups, struct sim_guests *guests)
{
	unsigned i;

	for (i = 0; i < groups->books.accounts; i++) {
		key_make(i, i % 2 != 0 ? "/value" : "", &groups->keys[i]);
		key_make(i, "/odd", &groups->marks[i]);
	}
	for (i = 0; i < guests->cluster->plan->tellers; i++) {
		groups->tellers[i] = (struct sim_teller){
			.guest = {.turn = on_turn, .answer = on_answer}, .groups = groups};
		sim_guest_init(&groups->tellers[i].guest, guests, "teller", i);
	}
}

bool sim_tellers_done(const struct sim_groups *groups)
{
	unsigned i;

	for (i = 0; i < groups->cluster->plan->tellers; i++) {
		const struct sim_teller *teller = &groups->tellers[i];

		if (!teller->is_served || teller->deal != 0 ||
			sim_event_pending(&teller->guest.next) ||
			!blx__list_empty(&teller->guest.calls)) {
			return false;
		}
	}
	return true;
}
