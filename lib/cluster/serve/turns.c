/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/turns.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/request/account.h"

static void on_timer(struct blx__timer *timer);

/* The request leaves its list by itself. */
static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	(void)holder;
	(void)request;
}

void blx__turns_init(
	struct blx__turns *turns, struct blx__env *env, blx__turns_cb *answer, void *data)
{
	*turns = (struct blx__turns){
		.env = env, .answer = answer, .data = data, .holder = {.forget = forget}};
	blx__list_init(&turns->waiting);
	blx__timer_init(&turns->timer, on_timer, turns);
}

void blx__turns_finish(struct blx__turns *turns)
{
	while (!blx__list_empty(&turns->waiting)) {
		struct blx__account *account =
			blx__container_of(turns->waiting.next, struct blx__account, turn);

		if (blx__list_empty(&account->reads)) {
			blx__list_remove(&account->turn);
		} else {
			blx__request_fail(
				blx__container_of(account->reads.next, struct blx__request, link),
				BLX_ECANCELED, "the member is stopping");
		}
	}
	blx__timer_stop(turns->env, &turns->timer);
	turns->is_timed = false;
}

static bool has_time(const struct blx__turns *turns, struct blx__account *account)
{
	if (blx__mono_ns(turns->env) - account->read_ns >= BLX__TURN_PAUSE_MS * BLX__NS_PER_MS) {
		account->spent_ns = 0;
	}
	return account->spent_ns < BLX__TURN_BUDGET_NS;
}

static void answer(struct blx__turns *turns, struct blx__request *request)
{
	struct blx__account *account = request->account;
	uint64_t begin_ns = blx__mono_ns(turns->env);

	blx__account_hold(account); /* the answer may end its last call */
	turns->answer(request, turns->data);
	account->read_ns = blx__mono_ns(turns->env);
	account->spent_ns += account->read_ns - begin_ns;
	blx__account_release(account);
}

/* False: out of memory. */
static bool wake_soon(struct blx__turns *turns)
{
	if (!turns->is_timed) {
		turns->is_timed =
			blx__timer_start_ms(turns->env, &turns->timer, BLX__TURN_PAUSE_MS) == 0;
	}
	return turns->is_timed;
}

void blx__turns_add(struct blx__turns *turns, struct blx__request *request)
{
	struct blx__account *account = request->account;

	if (account == NULL) {
		turns->answer(request, turns->data);
	} else if (blx__list_empty(&account->reads) && has_time(turns, account)) {
		answer(turns, request);
	} else if (!wake_soon(turns)) {
		blx__request_fail(request, BLX_ENOMEM, "a read: out of memory");
	} else {
		blx__request_hold(
			request, BLX__REQUEST_WORKING, &account->reads, &turns->holder, account);
		blx__list_remove(&account->turn);
		blx__list_push_back(&turns->waiting, &account->turn);
	}
}

/* Answers reads of the first account until its time is used up. */
static void serve_first(struct blx__turns *turns, struct blx__list *due)
{
	struct blx__account *account = blx__container_of(due->next, struct blx__account, turn);
	struct blx__request *request;

	if (blx__list_empty(&account->reads)) {
		blx__list_remove(&account->turn);
	} else if (!has_time(turns, account)) {
		blx__list_remove(&account->turn);
		blx__list_push_back(&turns->waiting, &account->turn);
	} else {
		request = blx__container_of(account->reads.next, struct blx__request, link);
		blx__request_move(request, BLX__REQUEST_WORKING, NULL);
		answer(turns, request);
	}
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__turns *turns = timer->data;
	struct blx__list due;

	turns->is_timed = false;
	blx__list_init(&due);
	blx__list_splice(&due, &turns->waiting);
	while (!blx__list_empty(&due)) {
		serve_first(turns, &due);
	}
	if (!blx__list_empty(&turns->waiting)) {
		/* Without memory for the timer, the next read starts it, or the waiting reads time
		 * out. */
		(void)wake_soon(turns);
	}
}
