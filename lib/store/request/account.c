/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/account.h"

#include "core/base/assert.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "store/request/request.h"

static const struct {
	uint64_t max;
	const char *what;
} limits[BLX__USES] = {
	[BLX__USE_CONNECTIONS] = {BLX__ACCOUNT_CONNECTIONS_MAX, "connections"},
	[BLX__USE_CALLS] = {BLX__ACCOUNT_CALLS_MAX, "calls under way"},
	[BLX__USE_BYTES] = {BLX__ACCOUNT_BYTES_MAX, "bytes of calls under way"},
	[BLX__USE_WATCHES] = {BLX__ACCOUNT_WATCHES_MAX, "watches"},
	[BLX__USE_QUERIES] = {BLX__ACCOUNT_QUERIES_MAX, "SQL statements"},
	[BLX__USE_ANSWERS] = {BLX__ACCOUNT_ANSWERS_MAX, "bytes of answers to read"},
	[BLX__USE_INPUT] = {BLX__ACCOUNT_BYTES_MAX, "bytes of incomplete calls"},
	[BLX__USE_APPLY_NS] = {BLX__ACCOUNT_APPLY_NS_MAX, "nanoseconds of writes under way"},
};

static bool has_limits(const struct blx__subject *subject)
{
	return !subject->is_admin &&
	       (subject->kind == BLX__SUBJECT_USER || subject->kind == BLX__SUBJECT_CLIENT);
}

void blx__accounts_finish(struct blx__accounts *accounts)
{
	PRE(accounts->table.count == 0);

	blx__table_finish(&accounts->table);
}

/* Returns the account, which may be new and unused; NULL: out of memory. */
static struct blx__account *account_of(
	struct blx__accounts *accounts, const struct blx__subject *subject)
{
	uint64_t number = blx__subject_number(subject);
	struct blx__table_link *link = blx__table_find(&accounts->table, number);
	struct blx__account *account;

	if (link != NULL) {
		return blx__container_of(link, struct blx__account, link);
	}
	account = blx__calloc(1, sizeof *account);
	if (account == NULL || blx__table_add(&accounts->table, &account->link, number) != 0) {
		blx__free(account);
		return NULL;
	}
	account->accounts = accounts;
	account->subject = *subject;
	blx__list_init(&account->turn);
	blx__list_init(&account->reads);
	return account;
}

/* Frees an account without connections and calls, because nothing else is counted. */
static void drop_unused(struct blx__account *account)
{
	if (account->used[BLX__USE_CONNECTIONS] == 0 && account->used[BLX__USE_CALLS] == 0) {
		INVARIANT(blx__list_empty(&account->reads)); /* they are calls */
		INVARIANT(account->used[BLX__USE_ANSWERS] == 0);
		INVARIANT(account->used[BLX__USE_INPUT] == 0);
		INVARIANT(account->used[BLX__USE_BYTES] == 0);
		blx__list_remove(&account->turn);
		blx__table_remove(&account->accounts->table, &account->link);
		blx__free(account);
	}
}

static int take(struct blx__account *account, enum blx__use use, uint64_t amount, blx_error *error)
{
	char who[BLX__SUBJECT_TEXT_SIZE];

	/* A single call may exceed a limit, because otherwise it could never be made. */
	if (account->used[use] > 0 && account->used[use] + amount > limits[use].max) {
		return blx__error_set(error, BLX_EBUSY,
			"%s has %llu %s at this member, and the limit is %llu; try again when some "
			"have ended",
			blx__subject_text(&account->subject, who),
			(unsigned long long)account->used[use], limits[use].what,
			(unsigned long long)limits[use].max);
	}
	account->used[use] += amount;
	return 0;
}

static void give(struct blx__account *account, enum blx__use use, uint64_t amount)
{
	INVARIANT(account->used[use] >= amount);

	account->used[use] -= amount;
}

/* ---- connections ---------------------------------------------------------------- */

int blx__account_connect(struct blx__accounts *accounts, const struct blx__subject *subject,
	struct blx__account **ret_account, blx_error *error)
{
	struct blx__account *account;
	int rv;

	*ret_account = NULL;
	if (!has_limits(subject)) {
		return 0;
	}
	account = account_of(accounts, subject);
	if (account == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	rv = take(account, BLX__USE_CONNECTIONS, 1, error);
	*ret_account = rv == 0 ? account : NULL;
	return rv;
}

void blx__account_disconnect(struct blx__account *account)
{
	if (account != NULL) {
		give(account, BLX__USE_CONNECTIONS, 1);
		drop_unused(account);
	}
}

/* It counts as one more call. */
void blx__account_hold(struct blx__account *account)
{
	account->used[BLX__USE_CALLS]++;
}

void blx__account_release(struct blx__account *account)
{
	give(account, BLX__USE_CALLS, 1);
	drop_unused(account);
}

bool blx__account_buffer(struct blx__account *account, enum blx__use use, size_t before, size_t now)
{
	PRE(use == BLX__USE_INPUT || use == BLX__USE_ANSWERS);

	if (account == NULL) {
		return true;
	}
	give(account, use, before);
	account->used[use] += now;
	return now <= before || account->used[use] <= 2 * limits[use].max;
}

/* ---- requests ------------------------------------------------------------------- */

/* What the request counts as besides a call. BLX__USES: nothing. */
static enum blx__use kind_of(const struct blx__request *request)
{
	return request->op == BLX__OP_WATCH ? BLX__USE_WATCHES
	       : request->op == BLX__OP_SQL ? BLX__USE_QUERIES
					    : BLX__USES;
}

int blx__account_begin(
	struct blx__accounts *accounts, struct blx__request *request, blx_error *error)
{
	enum blx__use kind = kind_of(request);
	struct blx__account *account;
	int rv;

	PRE(request->account == NULL); /* it is counted once */

	if (!has_limits(&request->subject)) {
		return 0;
	}
	account = account_of(accounts, &request->subject);
	if (account == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	rv = take(account, BLX__USE_ANSWERS, 0, error);
	if (rv == 0) {
		rv = take(account, BLX__USE_CALLS, 1, error);
	}
	if (rv != 0) {
		return rv;
	}
	rv = take(account, BLX__USE_BYTES, request->body_len, error);
	if (rv == 0 && kind != BLX__USES) {
		rv = take(account, kind, 1, error);
		if (rv != 0) {
			give(account, BLX__USE_BYTES, request->body_len);
		}
	}
	if (rv != 0) {
		give(account, BLX__USE_CALLS, 1);
		drop_unused(account);
		return rv;
	}
	if (kind == BLX__USE_QUERIES && request->timeout_ms > BLX__ACCOUNT_QUERY_MS_MAX) {
		request->timeout_ms = BLX__ACCOUNT_QUERY_MS_MAX;
	}
	request->account = account;
	return 0;
}

int blx__account_charge(struct blx__request *request, uint64_t apply_ns, blx_error *error)
{
	struct blx__account *account = request->account;
	int rv;

	if (account == NULL) {
		return 0;
	}
	give(account, BLX__USE_APPLY_NS, request->charged_ns);
	request->charged_ns = 0;
	rv = take(account, BLX__USE_APPLY_NS, apply_ns, error);
	request->charged_ns = rv == 0 ? apply_ns : 0;
	return rv;
}

void blx__account_end(struct blx__request *request)
{
	struct blx__account *account = request->account;
	enum blx__use kind = kind_of(request);

	if (account == NULL) {
		return;
	}
	give(account, BLX__USE_CALLS, 1);
	give(account, BLX__USE_BYTES, request->body_len);
	give(account, BLX__USE_APPLY_NS, request->charged_ns);
	if (kind != BLX__USES) {
		give(account, kind, 1);
	}
	request->account = NULL;
	drop_unused(account);
}
