/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/sequence.h"

#include "core/base/assert.h"
#include "core/os/cancel.h"

/* The time that the loop has to end a canceled sequence. */
#define CANCEL_MS 500

/* A call without a timeout checks the loop this often, and waits as long for its answer. */
#define PATIENCE_MS 10000

int blx__client_pause(blx_client *client, uint32_t ms, blx__client_cb cb, void *data,
	blx_op **ret_op, blx_error *error)
{
	struct blx__ask ask = {.op = BLX__REQUEST_PAUSE, .after_ms = ms, .ret_op = ret_op};

	return blx__client_start(client, &ask, cb, data, error);
}

bool blx__write_was_deferred(const blx_error *error)
{
	return (error->code == BLX_EBUSY || error->code == BLX_ESESSION) &&
	       error->outcome == BLX_OUTCOME_NOT_APPLIED;
}

bool blx__client_may_recover(const blx_client *client, int code)
{
	return blx_err_is_temporary(code) && (code != BLX_EUNAVAILABLE || client->replica == NULL);
}

/* ---- references ------------------------------------------------------------------ */

static struct blx__sequence *sequence_of(blx_op *op)
{
	return blx__container_of(op, struct blx__sequence, op);
}

static void sequence_cancel(blx_op *op)
{
	struct blx__sequence *sequence = sequence_of(op);

	if (sequence->step != NULL) {
		blx__op_cancel(sequence->step);
	}
	(void)pthread_cond_broadcast(&sequence->answered);
}

static void sequence_destroy(blx_op *op)
{
	struct blx__sequence *sequence = sequence_of(op);

	PRE(sequence->step == NULL);

	(void)pthread_cond_destroy(&sequence->answered);
	sequence->ops->destroy(sequence);
}

void blx__sequence_init(
	struct blx__sequence *sequence, blx_client *client, const struct blx__sequence_ops *ops)
{
	static const struct blx__op_ops op_ops = {
		.cancel = sequence_cancel, .destroy = sequence_destroy};

	*sequence = (struct blx__sequence){.ops = ops, .client = client, .error = BLX_ERROR_INIT};
	blx__op_init(&sequence->op, &op_ops);
	blx__cond_init(&sequence->answered);
}

void blx__sequence_ref(struct blx__sequence *sequence)
{
	(void)pthread_mutex_lock(&sequence->op.lock);
	blx__op_ref(&sequence->op);
	(void)pthread_mutex_unlock(&sequence->op.lock);
}

bool blx__sequence_is_canceled(struct blx__sequence *sequence)
{
	bool is_canceled;

	(void)pthread_mutex_lock(&sequence->op.lock);
	is_canceled = sequence->op.is_canceled;
	(void)pthread_mutex_unlock(&sequence->op.lock);
	return is_canceled;
}

/* ---- steps ----------------------------------------------------------------------- */

/* Makes next the step in flight. The one before has ended. */
static void sequence_advance(struct blx__sequence *sequence)
{
	blx_op *before;

	(void)pthread_mutex_lock(&sequence->op.lock);
	before = sequence->step;
	sequence->step = sequence->next;
	if (sequence->step != NULL && sequence->op.is_canceled) {
		blx__op_cancel(sequence->step);
	}
	(void)pthread_mutex_unlock(&sequence->op.lock);
	sequence->next = NULL;
	sequence->is_woken = false;
	if (before != NULL) {
		blx__op_unref(before);
	}
}

/* Only the first answer counts. */
static void sequence_answer(struct blx__sequence *sequence, bool has_failed)
{
	(void)pthread_mutex_lock(&sequence->op.lock);
	if (!sequence->is_answered) {
		sequence->is_answered = true;
		sequence->has_failed = has_failed;
		(void)pthread_cond_broadcast(&sequence->answered);
	}
	(void)pthread_mutex_unlock(&sequence->op.lock);
}

void blx__sequence_answer(struct blx__sequence *sequence)
{
	sequence_answer(sequence, false);
}

void blx__sequence_end(struct blx__sequence *sequence, const blx_error *error)
{
	PRE(sequence->next == NULL);

	if (error == NULL) {
		blx_error_init(&sequence->error);
	} else if (error != &sequence->error) {
		blx__error_copy(&sequence->error, error);
	}
	if (sequence->error.code != 0 && sequence->ops->is_write) {
		blx__error_outcome(&sequence->error, BLX_OUTCOME_NOT_APPLIED);
	}
	(void)blx__op_end(&sequence->op);
	sequence_advance(sequence);
	if (sequence->ops->end != NULL) {
		sequence->ops->end(sequence);
	}
	sequence_answer(sequence, sequence->error.code != 0);
	blx__op_unref(&sequence->op);
}

bool blx__sequence_stops(struct blx__sequence *sequence, const blx_error *error)
{
	if (blx__sequence_is_canceled(sequence)) {
		(void)blx__error_set_write(&sequence->error, BLX_ECANCELED,
			error != NULL ? error->outcome : BLX_OUTCOME_NONE, "the call was canceled");
		error = &sequence->error;
	}
	if (error == NULL || error->code == 0) {
		return false;
	}
	blx__sequence_end(sequence, error);
	return true;
}

int blx__sequence_try(struct blx__sequence *sequence, int rv)
{
	PRE((rv == 0) == (sequence->next != NULL));

	if (rv == 0) {
		sequence_advance(sequence);
	} else if (rv == BLX_EUNAVAILABLE) { /* the member has stopped since the start */
		rv = sequence->error.code = BLX_ECANCELED;
	}
	return rv;
}

void blx__sequence_step(struct blx__sequence *sequence, int rv)
{
	if (blx__sequence_try(sequence, rv) != 0) {
		blx__sequence_end(sequence, &sequence->error);
	}
}

static void sequence_on_paused(const struct blx__response *response, void *data)
{
	struct blx__sequence *sequence = data;
	blx_error error = BLX_ERROR_INIT;

	if (response->code != 0 && !sequence->is_woken) {
		(void)blx__response_error(response, &error);
	}
	if (!blx__sequence_stops(sequence, &error)) {
		sequence->after_pause(sequence);
	}
}

void blx__sequence_pause(struct blx__sequence *sequence, uint32_t ms, blx__sequence_fn then)
{
	sequence->after_pause = then;
	blx__sequence_step(sequence, blx__client_pause(sequence->client, ms, sequence_on_paused,
					     sequence, &sequence->next, &sequence->error));
}

void blx__sequence_wake(struct blx__sequence *sequence)
{
	PRE(sequence->step != NULL); /* only this thread changes it */

	sequence->is_woken = true;
	blx__op_cancel(sequence->step);
}

int blx__sequence_start(
	struct blx__sequence *sequence, uint32_t after_ms, blx_op **ret_op, blx_error *error)
{
	blx_op *before = blx__op_give(&sequence->op, ret_op);
	int rv;

	blx__op_ref(&sequence->op); /* until the end */
	sequence->after_pause = sequence->ops->begin;
	rv = blx__client_pause(
		sequence->client, after_ms, sequence_on_paused, sequence, &sequence->step, error);
	if (rv != 0) {
		blx__op_take_back(&sequence->op, ret_op, before);
		blx__op_unref(&sequence->op);
	}
	return rv;
}

/* ---- the blocking form ----------------------------------------------------------- */

struct runner {
	struct blx__wait wait;
	struct blx__sequence *sequence;
};

static void runner_wake(struct blx__wait *wait)
{
	blx__op_cancel(&blx__container_of(wait, struct runner, wait)->sequence->op);
}

/* Returns whether the sequence has answered within that time. A cancel shortens the wait. */
static bool await_answer(struct blx__sequence *sequence, uint32_t ms)
{
	struct runner runner = {.wait = {.wake = runner_wake}, .sequence = sequence};
	struct timespec until = blx__deadline_in(ms);
	bool was_canceled = false;
	bool is_answered;
	int rv = 0;

	blx__wait_begin(&runner.wait);
	(void)pthread_mutex_lock(&sequence->op.lock);
	while (!sequence->is_answered && rv == 0) {
		if (sequence->op.is_canceled && !was_canceled) {
			was_canceled = true;
			until = blx__deadline_in(CANCEL_MS);
		}
		rv = pthread_cond_timedwait(&sequence->answered, &sequence->op.lock, &until);
	}
	is_answered = sequence->is_answered;
	(void)pthread_mutex_unlock(&sequence->op.lock);
	blx__wait_end(&runner.wait);
	return is_answered;
}

static bool loop_is_blocked(blx_client *client, uint32_t timeout_ms)
{
	struct blx__ask ask = {.op = BLX__REQUEST_PAUSE, .timeout_ms = timeout_ms};
	struct blx__answer answer;
	int rv = blx__cancel_keep(blx__client_call(client, &ask, &answer, NULL));

	blx__answer_finish(&answer);
	return rv == BLX_ETIMEOUT;
}

static int told_blocked(struct blx__sequence *sequence, uint32_t ms, blx_error *error)
{
	int outcome = sequence->ops->is_write ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NONE;

	blx__op_cancel(&sequence->op);
	if (blx__cancel_take()) {
		return blx__error_set_write(error, BLX_ECANCELED, outcome, "the call was canceled");
	}
	return blx__error_set_write(error, BLX_ETIMEOUT, outcome,
		"timed out after %u ms: the library's loop is blocked; call blx_node_process() "
		"or blx_client_process() regularly, and never wait in a callback",
		(unsigned)ms);
}

int blx__sequence_run(struct blx__sequence *sequence, uint32_t timeout_ms, blx_error *error)
{
	bool is_forever = timeout_ms == BLX_FOREVER;
	uint32_t ms = timeout_ms != 0 ? timeout_ms : BLX_TIMEOUT_DEFAULT_MS;
	int rv = blx__client_may_wait(sequence->client, error);

	if (rv == 0 && blx__cancel_take()) {
		rv = blx__error_set(error, BLX_ECANCELED, "the call was canceled");
	}
	rv = rv != 0 ? rv : blx__sequence_start(sequence, 0, NULL, error);
	if (rv != 0) {
		return rv;
	}
	ms = is_forever ? PATIENCE_MS : ms;
	while (!await_answer(sequence, ms)) {
		if (blx__sequence_is_canceled(sequence) ||
			loop_is_blocked(sequence->client, is_forever ? PATIENCE_MS : 1)) {
			return told_blocked(sequence, ms, error);
		}
	}
	if (!sequence->has_failed) {
		return 0;
	}
	if (sequence->error.code == BLX_ECANCELED) {
		(void)blx__cancel_take();
	}
	blx__error_copy(error, &sequence->error);
	return sequence->error.code;
}
