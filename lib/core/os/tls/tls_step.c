/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/tls_step.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/tls/openssl_gate.h"
#include "core/os/uv_env.h"

#include <pthread.h>
#include <setjmp.h>

enum verdict { UNDECIDED, ACCEPTED, REFUSED };

struct blx__tls_step {
	struct blx__env *env;         /* borrowed */
	struct blx__tls_codec *codec; /* borrowed */
	struct blx__tls_judge judge;  /* the codec's own */
	struct blx__buf input;
	struct blx__tls_result result;
	blx__tls_step_cb *cb;
	void *data;

	struct blx__work work;
	struct blx__post question;
	struct blx__post end;
	pthread_t caller;
	jmp_buf escape;            /* out of OpenSSL, if the host's exit() has freed it meanwhile */
	struct blx__far_end claim; /* written before the question is posted */
	pthread_mutex_t lock;
	pthread_cond_t decided;
	enum verdict verdict; /* written by the loop, under lock; REFUSED also if canceled */
};

/* ---- on the thread ---- */

static bool ask_loop(const struct blx__far_end *claim, void *data)
{
	struct blx__tls_step *step = data;
	bool is_accepted;

	/* The loop runs this step if the env has no threads, or could start none. */
	if (blx__uv_env_is_threadless(step->env) || pthread_equal(pthread_self(), step->caller)) {
		return step->judge.accepts(claim, step->judge.data);
	}
	if (step->claim.kind != BLX__FAR_UNKNOWN) {
		return false; /* a verdict is for one certificate */
	}
	step->claim = *claim;
	blx__openssl_pause();
	blx__env_post(step->env, &step->question);
	(void)pthread_mutex_lock(&step->lock);
	while (step->verdict == UNDECIDED) {
		(void)pthread_cond_wait(&step->decided, &step->lock);
	}
	is_accepted = step->verdict == ACCEPTED;
	(void)pthread_mutex_unlock(&step->lock);
	if (!blx__openssl_resume()) {
		longjmp(step->escape, 1);
	}
	return is_accepted;
}

static int step_receive(struct blx__tls_step *step)
{
	if (setjmp(step->escape) != 0) {
		return blx__error_set(
			&step->result.why, BLX_ECANCELED, "the host has shut OpenSSL down");
	}
	return blx__tls_receive(step->codec, step->input.data, step->input.len, &step->result.plain,
		&step->result.why);
}

static void step_run(struct blx__work *work)
{
	struct blx__tls_step *step = work->data;
	struct blx__tls_result *result = &step->result;
	bool is_canceled;

	(void)pthread_mutex_lock(&step->lock);
	is_canceled = step->verdict == REFUSED;
	(void)pthread_mutex_unlock(&step->lock);
	if (is_canceled) {
		result->code = BLX_ECANCELED; /* closed connections must not fill the queue */
		return;
	}
	result->code = step_receive(step);
}

/* ---- on the loop ---- */

static void decide(struct blx__tls_step *step, enum verdict verdict)
{
	(void)pthread_mutex_lock(&step->lock);
	step->verdict = verdict;
	(void)pthread_mutex_unlock(&step->lock);
	(void)pthread_cond_signal(&step->decided);
}

static void on_question(struct blx__post *post)
{
	struct blx__tls_step *step = post->data;

	if (step->verdict == UNDECIDED) { /* so the thread waits, and does not use the codec */
		decide(step,
			step->judge.accepts(&step->claim, step->judge.data) ? ACCEPTED : REFUSED);
	}
}

static void on_end(struct blx__post *post)
{
	struct blx__tls_step *step = post->data;

	INVARIANT(!step->question.queued);
	step->codec->judge = step->judge;
	step->cb(&step->result, step->data);
	blx__buf_finish(&step->input);
	blx__buf_finish(&step->result.plain);
	(void)pthread_cond_destroy(&step->decided);
	(void)pthread_mutex_destroy(&step->lock);
	blx__free(step);
}

/* The question of a canceled step may still be queued. Posts run in order. */
static void on_done(struct blx__work *work)
{
	struct blx__tls_step *step = work->data;

	blx__env_post(step->env, &step->end);
}

struct blx__tls_step *blx__tls_step_begin(struct blx__env *env, struct blx__tls_codec *codec,
	struct blx__buf *input, blx__tls_step_cb *cb, void *data)
{
	struct blx__tls_step *step = blx__buf_ok(input) ? blx__malloc(sizeof *step) : NULL;

	PRE(!codec->is_open);
	PRE(codec->judge.accepts != ask_loop); /* one step at a time */

	if (step == NULL) {
		return NULL;
	}
	*step = (struct blx__tls_step){.env = env,
		.codec = codec,
		.judge = codec->judge,
		.input = *input,
		.result.why = BLX_ERROR_INIT,
		.cb = cb,
		.data = data,
		.work = {.run = step_run, .done = on_done, .data = step},
		.caller = pthread_self()};
	blx__buf_init(input);
	blx__list_init(&step->work.link);
	blx__post_init(&step->question, on_question, step);
	blx__post_init(&step->end, on_end, step);
	(void)pthread_mutex_init(&step->lock, NULL);
	(void)pthread_cond_init(&step->decided, NULL);
	codec->judge = (struct blx__tls_judge){.accepts = ask_loop, .data = step};
	blx__env_submit(env, BLX__QUEUE_SHORT, &step->work);
	return step;
}

void blx__tls_step_cancel(struct blx__tls_step *step)
{
	decide(step, REFUSED);
}
