/* SPDX-License-Identifier: Apache-2.0 */
/* Opens and closes watches. */
#include "client/api/watch_impl.h"

#include "client/handle/root.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/pattern.h"

#include <string.h>
#include <unistd.h>

#define FLAGS_KNOWN                                                                                \
	(BLX_WATCH_PREV_VALUE | BLX_WATCH_NO_VALUES | BLX_WATCH_AUDIT | BLX_WATCH_INITIAL |        \
		BLX_WATCH_NO_WAIT | BLX_WATCH_RESUME)

#define BUFFER_BYTES    ((size_t)1024 * 1024)

#define PROGRESS_MIN_MS 100
#define PROGRESS_MAX_MS (5 * 60 * 1000)

void blx_watch_opts_init(blx_watch_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_watch_opts)BLX_WATCH_OPTS_INIT;
	}
}

void blx_event_init(blx_event *event)
{
	if (event != NULL) {
		*event = (blx_event)BLX_EVENT_INIT;
	}
}

/* ---- memory -------------------------------------------------------------------- */

static blx_watch *watch_create(const char *pattern)
{
	blx_watch *watch = blx__calloc(1, sizeof *watch);

	if (watch == NULL) {
		return NULL;
	}
	watch->spec.text = blx__strdup(pattern);
	if (watch->spec.text == NULL) {
		blx__free(watch);
		return NULL;
	}
	watch->spec.text_len = strlen(pattern);
	watch->refs = 1;
	watch->fd = -1;
	watch->only.watch = watch;
	watch->lanes = &watch->only;
	watch->lanes_count = 1;
	blx__list_init(&watch->batches);
	blx_error_init(&watch->end);
	blx_error_init(&watch->last);
	(void)pthread_mutex_init(&watch->lock, NULL);
	blx__cond_init(&watch->changed);
	return watch;
}

static void watch_free(blx_watch *watch)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&watch->batches)) != NULL) {
		blx__free(blx__container_of(link, struct blx__batch, link));
	}
	blx__initial_destroy(watch->initial);
	blx__free(watch->reading);
	if (watch->lanes != &watch->only) {
		blx__free(watch->lanes);
	}
	if (watch->fd >= 0) {
		(void)close(watch->fd);
	}
	(void)pthread_mutex_destroy(&watch->lock);
	(void)pthread_cond_destroy(&watch->changed);
	blx__free((char *)watch->spec.text);
	blx__free(watch->pattern);
	blx__free(watch);
}

void blx__watch_unref_unlock(blx_watch *watch)
{
	bool last = --watch->refs == 0;

	(void)pthread_mutex_unlock(&watch->lock);
	if (last) {
		watch_free(watch);
	}
}

/* ---- opening and closing --------------------------------------------------------- */

static int opts_check(const char *pattern, const blx_watch_opts *opts, blx_error *error)
{
	if ((opts->flags & ~(uint32_t)FLAGS_KNOWN) != 0) {
		return blx__error_set(error, BLX_EINVAL, "watch %.100s: unknown flags: %#x",
			pattern, (unsigned)opts->flags);
	}
	if (opts->from_revision != 0 && opts->from_position != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"watch %.100s: give a revision or a position to start from, not both",
			pattern);
	}
	if ((opts->flags & BLX_WATCH_INITIAL) != 0 &&
		(opts->from_revision != 0 || opts->from_position != NULL ||
			(opts->flags & BLX_WATCH_AUDIT) != 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"watch %.100s: a watch that begins with the present values takes no "
			"revision, no position and no audit",
			pattern);
	}
	if ((opts->flags & (BLX_WATCH_RESUME | BLX_WATCH_INITIAL)) == BLX_WATCH_RESUME) {
		return blx__error_set(error, BLX_EINVAL,
			"watch %.100s: BLX_WATCH_RESUME needs BLX_WATCH_INITIAL, or it would skip "
			"changes",
			pattern);
	}
	if (opts->progress_ms != 0 &&
		(opts->progress_ms < PROGRESS_MIN_MS || opts->progress_ms > PROGRESS_MAX_MS)) {
		return blx__error_set(error, BLX_EINVAL,
			"watch %.100s: progress every %u ms: must be from %u to %u", pattern,
			(unsigned)opts->progress_ms, (unsigned)PROGRESS_MIN_MS,
			(unsigned)PROGRESS_MAX_MS);
	}
	return 0;
}

static void watch_set(blx_watch *watch, blx_client *client, const blx_watch_opts *opts)
{
	watch->client = client;
	watch->root = client->root;
	watch->forks = blx__forks();
	watch->timeout_ms = opts->timeout_ms;
	watch->resumes = (opts->flags & BLX_WATCH_RESUME) != 0;
	watch->spec.wait_ms = opts->progress_ms; /* 0: blx__watch_ask() decides */
	watch->want_progress = opts->progress_ms != 0;
	watch->buffer_bytes = opts->buffer_bytes != 0 ? opts->buffer_bytes : BUFFER_BYTES;
	if ((opts->flags & BLX_WATCH_PREV_VALUE) != 0) {
		watch->spec.flags |= BLX__WATCH_PREV;
	}
	if ((opts->flags & BLX_WATCH_NO_VALUES) != 0) {
		watch->spec.flags |= BLX__WATCH_NO_VALUES;
	}
	if ((opts->flags & BLX_WATCH_AUDIT) != 0) {
		watch->spec.flags |= BLX__WATCH_AUDIT;
	}
}

/* Sends the first request, or looks for a position. The callback of a watch waits for the lock, so
 * it runs after *ret_watch is set. */
static int begin(
	blx_watch *watch, const blx_watch_opts *opts, blx_watch **ret_watch, blx_error *error)
{
	int rv;

	(void)pthread_mutex_lock(&watch->lock);
	watch->on_event = opts->on_event;
	watch->data = opts->data;
	rv = watch->kind != 0 ? blx__watch_ask(watch) : blx__watch_open_start(watch, 0);
	if (rv != 0 && watch->on_event != NULL) {
		/* No answer will come, so report the end here. */
		blx__error_copy(error, &watch->end);
		watch->closed = true; /* other lanes may have sent their requests */
		blx__watch_unref_unlock(watch);
		return rv;
	}
	*ret_watch = watch;
	(void)pthread_mutex_unlock(&watch->lock);
	return 0;
}

int blx__watch_open_loading(blx_client *client, const char *text, const blx_watch_opts *opts,
	const struct blx__position *position, blx_watch **ret_watch, blx_error *error)
{
	blx_watch *watch = watch_create(text);

	if (watch != NULL) {
		watch_set(watch, client, opts);
		watch->is_loading = true;
	}
	if (watch == NULL || blx__watch_set_position(watch, position) != 0) {
		blx_watch_free(watch);
		return blx__error_set(error, BLX_ENOMEM, "watch %.100s: out of memory", text);
	}
	return begin(watch, opts, ret_watch, error);
}

/* text is the pattern below the root of the client. */
static int open_checked(blx_client *client, const char *pattern, const char *text,
	const blx_watch_opts *opts, blx_watch **ret_watch, blx_error *error)
{
	bool is_initial = (opts->flags & BLX_WATCH_INITIAL) != 0;
	blx_watch *watch = watch_create(text);
	int rv;

	if (watch != NULL) {
		watch_set(watch, client, opts);
		watch->pattern = is_initial ? blx__strdup(pattern) : NULL;
	}
	if (watch == NULL || (is_initial && watch->pattern == NULL)) {
		blx_watch_free(watch);
		return blx__error_set(error, BLX_ENOMEM, "watch %.100s: out of memory", pattern);
	}
	rv = is_initial ? BLX__EMOVED : blx__watch_start(watch, opts, error);
	if (rv == BLX__EMOVED) {
		rv = (opts->flags & BLX_WATCH_NO_WAIT) != 0 ? 0
							    : blx__watch_open_wait(watch, error);
	}
	if (rv != 0) {
		blx_watch_free(watch);
		return rv;
	}
	return begin(watch, opts, ret_watch, error);
}

int blx_watch_open(blx_client *client, const char *pattern, const blx_watch_opts *user_opts,
	blx_watch **ret_watch, blx_error *error)
{
	BLX__ENTER(error);

	char text[BLX__PATTERN_LEN_MAX + 1];
	blx_watch_opts opts;
	int rv;

	if (client == NULL || pattern == NULL || ret_watch == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "watch: client, pattern and ret_watch must not be NULL");
	}
	if (blx__client_forked(client)) {
		return blx__client_may_wait(client, error); /* returns BLX_EFORK with its message */
	}
	if (BLX__OPTS(&opts, user_opts, BLX_WATCH_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = opts_check(pattern, &opts, error);
	if (rv == 0) {
		rv = blx__root_pattern(client, pattern, text, error);
	}
	if (rv == 0 && client->root.len > 0 && (opts.flags & BLX_WATCH_AUDIT) != 0) {
		rv = blx__error_set(error, BLX_EPERM,
			"watch %.100s: an audit covers the whole cluster, but this handle is "
			"limited to its root",
			pattern);
	}
	rv = rv != 0 ? rv : open_checked(client, pattern, text, &opts, ret_watch, error);
	return blx__error_leave(rv, error);
}

/*
 * on_event never runs after this returns, whichever thread calls it. The loop thread looks at
 * `closed` before each callback, and sets `calling` without releasing the lock in between
 * (blx__watch_deliver()). So once `closed` is set here, no other callback begins, and
 * `calling` says whether one is still running. This waits for that callback, unless the
 * callback itself called this.
 */
void blx_watch_free(blx_watch *watch)
{
	if (watch == NULL) {
		return;
	}
	if (watch->forks != blx__forks()) {
		if (pthread_mutex_trylock(&watch->lock) != 0) {
			/* a thread held the lock at the fork, so the memory cannot be freed */
			return;
		}
		watch->calling = false; /* its thread does not exist here */
	} else {
		(void)pthread_mutex_lock(&watch->lock);
	}
	watch->closed = true;
	watch->client = NULL; /* the answer under way is ignored */
	blx_op_cancel(watch->opening);
	while (watch->calling && pthread_equal(watch->caller, pthread_self()) == 0) {
		(void)pthread_cond_wait(&watch->changed, &watch->lock);
	}
	blx__watch_unref_unlock(watch);
}
