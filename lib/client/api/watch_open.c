/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a watch its position and its present values: at its open, and again when it resumes. */
#include "client/api/watch_opening.h"

#include "core/base/mem.h"

#include <string.h>

/* A member that installs a snapshot discards its history, also while a watch loads. */
#define LOADS_MAX 3

/* Pause after an attempt that has failed. */
#define RETRY_MS 200

static void opening_succeed(struct blx__sequence *sequence)
{
	blx__sequence_end(sequence, NULL);
}

static void opening_end(struct blx__sequence *sequence);

static void opening_destroy(struct blx__sequence *sequence)
{
	struct blx__watch_opening *opening = blx__watch_opening_of(sequence);

	blx__initial_destroy(opening->initial);
	blx__free(opening->search);
	blx__free(opening);
}

static int opening_create(
	const blx_watch *watch, struct blx__watch_opening **ret_opening, blx_error *error)
{
	static const struct blx__sequence_ops ops = {
		.begin = blx__watch_search_begin, .end = opening_end, .destroy = opening_destroy};
	const char *pattern = watch->pattern != NULL ? watch->pattern : "";
	size_t text_size = watch->spec.text_len + 1;
	size_t pattern_size = strlen(pattern) + 1;
	struct blx__watch_opening *opening =
		blx__calloc(1, sizeof *opening + text_size + pattern_size);

	if (opening == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "watch: out of memory");
		return BLX_ENOMEM;
	}
	blx__sequence_init(&opening->sequence, watch->client, &ops);
	opening->spec = watch->spec;
	opening->spec.text = memcpy(opening->texts, watch->spec.text, text_size);
	opening->pattern = memcpy(opening->texts + text_size, pattern, pattern_size);
	opening->timeout_ms = watch->timeout_ms != 0 ? watch->timeout_ms : BLX_TIMEOUT_DEFAULT_MS;
	opening->is_sharded = watch->is_sharded;
	opening->on_found = watch->pattern != NULL ? blx__watch_load_begin : opening_succeed;
	*ret_opening = opening;
	return 0;
}

static int opening_hand_over(struct blx__watch_opening *opening, blx_watch *watch, blx_error *error)
{
	if (blx__watch_set_position(watch, &opening->position) != 0) {
		return blx__error_set(
			error, BLX_ENOMEM, "watch %.100s: out of memory", watch->spec.text);
	}
	watch->initial = opening->initial;
	watch->failed_loads = 0;
	opening->initial = NULL;
	return 0;
}

/* A change of access rules also ends the watch that a load runs. */
static bool load_may_repeat(blx_watch *watch, int code)
{
	return (code == BLX_ECOMPACTED || (code == BLX_EPERM && watch->resumes)) &&
	       ++watch->failed_loads < LOADS_MAX;
}

int blx__watch_open_wait(blx_watch *watch, blx_error *error)
{
	int rv;

	do {
		struct blx__watch_opening *opening;

		rv = opening_create(watch, &opening, error);
		if (rv != 0) {
			return rv;
		}
		rv = blx__sequence_run(&opening->sequence, opening->timeout_ms, error);
		rv = rv != 0 ? rv : opening_hand_over(opening, watch, error);
		blx__op_unref(&opening->sequence.op);
	} while (load_may_repeat(watch, rv));
	return rv;
}

int blx__watch_open_start(blx_watch *watch, uint32_t after_ms)
{
	struct blx__watch_opening *opening;
	int rv = opening_create(watch, &opening, &watch->end);

	PRE(watch->opening == NULL);

	if (rv == 0) {
		opening->watch = watch;
		rv = blx__sequence_start(
			&opening->sequence, after_ms, &watch->opening, &watch->end);
		blx__op_unref(&opening->sequence.op);
	}
	if (rv == 0) {
		watch->refs++; /* opening_end() waits for the lock */
	} else {
		watch->client = NULL;
	}
	return rv;
}

/* Call with the lock held. */
static void opening_conclude(struct blx__watch_opening *opening, blx_watch *watch)
{
	const blx_error *error = &opening->sequence.error;
	int code = error->code;

	if (code == 0 && opening_hand_over(opening, watch, &watch->end) == 0) {
		watch->last.code = 0;
	} else if (code == 0) {
		watch->client = NULL;
	} else if (load_may_repeat(watch, code) ||
		   (watch->resumes && (code == BLX_ECOMPACTED ||
					      blx__client_may_recover(watch->client, code)))) {
		blx__error_copy(&watch->last, error);
		if (blx__watch_open_start(watch, RETRY_MS) == BLX_EUNAVAILABLE) {
			watch->end.code = BLX_ECANCELED; /* the member has stopped meanwhile */
		}
	} else {
		blx__error_copy(&watch->end, error);
		watch->client = NULL;
	}
}

static void opening_end(struct blx__sequence *sequence)
{
	struct blx__watch_opening *opening = blx__watch_opening_of(sequence);
	blx_watch *watch = opening->watch;

	blx__watch_load_destroy(opening->load);
	opening->load = NULL;
	if (watch == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&watch->lock);
	blx__op_unref(watch->opening); /* the sequence has another reference */
	watch->opening = NULL;
	if (!watch->closed) {
		opening_conclude(opening, watch);
	}
	blx__watch_proceed(watch);
}
