/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/both.h"

#include "client/handle/client.h"
#include "client/handle/enrolled.h"
#include "client/handle/remote.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "core/os/absolute_path.h"
#include "core/os/thread.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <string.h>

/* The pause between two rounds of questions, and the time for a connection or an answer. */
#define ROUND_MS 500
#define ASK_MS   2000

/* One of the clusters. */
struct side {
	char *path;         /* owned; of the credentials */
	blx_client *client; /* owned; NULL: not open */
	uint64_t rank;      /* as primary_rank of the credentials */
	/* Of its last answer: */
	bool is_primary;
	uint64_t epoch;
};

struct both {
	struct side sides[2];
	unsigned used;      /* by the handle */
	blx_client *handle; /* borrowed */
	uint64_t written;   /* through the handle, before the last answer of the used side */
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool is_closing; /* under lock */
};

/* ---- one cluster ------------------------------------------------------------------ */

static int side_init(struct side *side, const char *path, blx_error *error)
{
	struct blx__enrolled file;
	int rv = blx__enrolled_read(path, &file, error);

	if (rv != 0) {
		return rv;
	}
	side->rank = file.primary_rank;
	side->path = blx__absolute_path(path);
	blx__enrolled_finish(&file);
	return side->path != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "open: out of memory");
}

static void rank_store(const struct side *side)
{
	blx_error why = BLX_ERROR_INIT;
	struct blx__enrolled file;
	int rv = blx__enrolled_read(side->path, &file, &why);

	if (rv == 0) {
		if (file.primary_rank < side->rank) {
			file.primary_rank = side->rank;
			rv = blx__enrolled_write(side->path, &file, &why);
		}
		blx__enrolled_finish(&file);
	}
	if (rv != 0) {
		blx__log(BLX__LOG_INFO, "client", "cannot store the epoch of the primary: %s",
			why.message);
	}
}

static bool side_take(struct side *side, const struct blx__answer *answer)
{
	json_t *status = blx__json_loadb((const char *)answer->body, answer->body_len, 0);
	const char *role = json_string_value(json_object_get(status, "role"));
	json_int_t epoch = json_integer_value(json_object_get(status, "epoch"));
	bool ok = role != NULL && epoch >= 0 && epoch < INT64_MAX;

	if (ok) {
		side->is_primary = strcmp(role, "primary") == 0;
		side->epoch = (uint64_t)epoch;
	}
	json_decref(status);
	if (side->is_primary && side->epoch + 1 > side->rank) {
		side->rank = side->epoch + 1;
		rank_store(side);
	}
	return ok;
}

/* Returns whether its leader has answered. */
static bool side_ask(struct side *side, uint32_t timeout_ms)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;
	struct blx__ask ask = {.op = BLX__OP_REGION, .timeout_ms = timeout_ms};
	blx_error why = BLX_ERROR_INIT;
	struct blx__answer answer;
	bool ok;

	opts.credentials = side->path;
	opts.connect_timeout_ms = timeout_ms;
	if (side->client == NULL &&
		blx__client_remote_open(NULL, &opts, &side->client, &why) != 0) {
		return false;
	}
	ok = blx__client_call(side->client, &ask, &answer, &why) == 0 && side_take(side, &answer);
	blx__answer_finish(&answer);
	return ok;
}

/* ---- the thread ------------------------------------------------------------------- */

/* Returns false if the handle is being closed. */
static bool pause_for(struct both *both, uint32_t ms)
{
	uint64_t until_ns = blx__client_now_ns() + ms * BLX__NS_PER_MS;
	struct timespec until = blx__deadline(until_ns);
	bool goes_on;

	(void)pthread_mutex_lock(&both->lock);
	while (!both->is_closing && blx__client_now_ns() < until_ns) {
		(void)pthread_cond_timedwait(&both->changed, &both->lock, &until);
	}
	goes_on = !both->is_closing;
	(void)pthread_mutex_unlock(&both->lock);
	return goes_on;
}

/* Returns the rank that the other cluster must exceed. A cluster that has taken writes since it was
 * last seen as a follower was promoted, even if it does not answer now. */
static uint64_t ask_used(struct both *both)
{
	struct side *used = &both->sides[both->used];
	uint64_t written = atomic_load(&both->handle->written);

	if (side_ask(used, ASK_MS)) {
		both->written = written;
	} else if (!used->is_primary && atomic_load(&both->handle->written) != both->written &&
		   used->epoch + 2 > used->rank) {
		return used->epoch + 2;
	}
	return used->rank;
}

static void *run(void *data)
{
	struct both *both = data;

	while (pause_for(both, ROUND_MS)) {
		struct side *other = &both->sides[1 - both->used];

		(void)side_ask(other, ASK_MS);
		if (!pause_for(both, 0)) {
			break;
		}
		/* A primary of a known epoch needs no question before the handle leaves it. */
		if ((both->sides[both->used].is_primary &&
			    other->rank > both->sides[both->used].rank) ||
			other->rank > ask_used(both)) {
			both->used = 1 - both->used;
			blx__client_remote_move(both->handle, other->path);
		}
	}
	return NULL;
}

/* ---- the handle ------------------------------------------------------------------- */

static void both_free(void *data)
{
	struct both *both = data;
	unsigned i;

	for (i = 0; i < 2; i++) {
		if (both->sides[i].client != NULL) {
			both->sides[i].client->ops->close(both->sides[i].client);
		}
		blx__free(both->sides[i].path);
	}
	(void)pthread_mutex_destroy(&both->lock);
	(void)pthread_cond_destroy(&both->changed);
	blx__free(both);
}

static void both_stop(void *data)
{
	struct both *both = data;

	(void)pthread_mutex_lock(&both->lock);
	both->is_closing = true;
	(void)pthread_cond_broadcast(&both->changed);
	(void)pthread_mutex_unlock(&both->lock);
	(void)pthread_join(both->thread, NULL);
}

static int handle_open(struct both *both, blx_client_opts opts, blx_error *error)
{
	uint32_t ask_ms = opts.connect_timeout_ms / 4 + 1;
	unsigned i;
	int rv;

	for (i = 0; i < 2; i++) {
		(void)side_ask(&both->sides[i], ask_ms < ASK_MS ? ask_ms : ASK_MS);
	}
	both->used = both->sides[1].rank > both->sides[0].rank;
	opts.credentials = both->sides[both->used].path;
	rv = blx__client_remote_open(NULL, &opts, &both->handle, error);
	if (rv == 0 && blx__thread_start(&both->thread, "blixard-regions", run, both) != 0) {
		both->handle->ops->close(both->handle);
		rv = blx__error_set(error, BLX_EBUSY, "open a client: cannot start a thread");
	}
	return rv;
}

int blx__both_open(const blx_client_opts *opts, blx_client **ret_client, blx_error *error)
{
	struct both *both = blx__calloc(1, sizeof *both);
	int rv;

	if (both == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open a client: out of memory");
	}
	(void)pthread_mutex_init(&both->lock, NULL);
	blx__cond_init(&both->changed);
	rv = side_init(&both->sides[0], opts->credentials, error);
	rv = rv != 0 ? rv : side_init(&both->sides[1], opts->other_credentials, error);
	rv = rv != 0 ? rv : handle_open(both, *opts, error);
	if (rv != 0) {
		both_free(both);
		return rv;
	}
	blx__client_remote_attach(both->handle,
		&(struct blx__remote_mover){.stop = both_stop, .free = both_free, .data = both});
	*ret_client = both->handle;
	return 0;
}
