/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/lookout.h"

#include "core/base/error.h"
#include "core/base/list.h"
#include "core/os/cancel.h"
#include "core/os/uv_env.h"

#define STREAMS_MAX 16

/* The first byte of a TLS handshake (RFC 8446, 5.1). A member that has bootstrapped always
 * encrypts, unless it has BLX_NODE_INSECURE_TRANSPORT. */
#define TLS_HANDSHAKE 22

struct lookout {
	struct blx__env *env;           /* owned */
	bool is_plain;                  /* any byte counts */
	struct blx__listener *listener; /* NULL: closed */
	struct blx__stream *streams[STREAMS_MAX];
	unsigned open; /* streams, also those that were closed at once */
	struct blx__timer timer;
	struct blx__wait wait;
	struct blx__post cancel_post;
	bool was_canceled;
	struct blx__caller caller;
};

static void lookout_close(struct lookout *lookout)
{
	const struct blx__net_ops *net = lookout->env->net->ops;

	blx__timer_stop(lookout->env, &lookout->timer);
	if (lookout->listener != NULL) {
		net->listener_close(lookout->listener);
		lookout->listener = NULL;
	}
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		if (lookout->streams[i] != NULL) {
			net->close(lookout->streams[i]);
		}
	}
	if (lookout->open == 0) {
		blx__uv_env_stop(lookout->env);
	}
}

static void on_timer(struct blx__timer *timer)
{
	lookout_close(timer->data);
}

static void on_cancel_post(struct blx__post *post)
{
	struct lookout *lookout = post->data;

	if (lookout->listener != NULL && blx__cancel_take()) {
		lookout->was_canceled = true;
		lookout_close(lookout);
	}
}

static void on_cancel(struct blx__wait *wait)
{
	struct lookout *lookout = blx__container_of(wait, struct lookout, wait);

	blx__env_post(lookout->env, &lookout->cancel_post);
}

static void on_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	struct lookout *lookout = data;

	if (len > 0 && (bytes[0] == TLS_HANDSHAKE || lookout->is_plain)) {
		lookout->caller.has_called = true;
		lookout->env->net->ops->far_end(stream, &lookout->caller.far_end);
		lookout_close(lookout);
	} else {
		lookout->env->net->ops->close(stream);
	}
}

static void on_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	struct lookout *lookout = data;

	(void)status;
	(void)text;
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		lookout->streams[i] = lookout->streams[i] != stream ? lookout->streams[i] : NULL;
	}
	if (--lookout->open == 0 && lookout->listener == NULL) {
		blx__uv_env_stop(lookout->env);
	}
}

static void on_accept(struct blx__listener *listener, struct blx__stream *stream, void *data)
{
	static const struct blx__stream_cbs cbs = {.on_read = on_read, .on_close = on_close};
	struct lookout *lookout = data;

	(void)listener;
	lookout->env->net->ops->accept(stream, &cbs, lookout);
	lookout->open++;
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		if (lookout->streams[i] == NULL) {
			lookout->streams[i] = stream;
			return;
		}
	}
	lookout->env->net->ops->close(stream);
}

static int lookout_run(
	struct lookout *lookout, const blx_node_opts *opts, uint32_t listen_ms, blx_error *error)
{
	int rv = blx__uv_env_create(&lookout->env, error);

	if (rv != 0) {
		return rv;
	}
	if ((opts->flags & BLX_NODE_NO_THREADS) != 0) {
		blx__uv_env_limit_threads(lookout->env, BLX__UV_THREADS_NONE);
	}
	blx__timer_init(&lookout->timer, on_timer, lookout);
	rv = lookout->env->net->ops->listen(lookout->env->net,
		opts->listen != NULL ? opts->listen : opts->address, on_accept, lookout,
		&lookout->listener, error);
	if (rv == 0 && blx__timer_start_ms(lookout->env, &lookout->timer, listen_ms) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
		lookout_close(lookout);
	}
	if (rv == 0) {
		lookout->wait.wake = on_cancel;
		blx__post_init(&lookout->cancel_post, on_cancel_post, lookout);
		blx__wait_begin(&lookout->wait);
		blx__uv_env_run(lookout->env);
		blx__wait_end(&lookout->wait);
	}
	blx__uv_env_destroy(lookout->env);
	return lookout->was_canceled ? blx__error_set(error, BLX_ECANCELED,
					       "create a member: the call was canceled")
				     : rv;
}

int blx__lookout_listen(const blx_node_opts *opts, uint32_t listen_ms,
	struct blx__caller *ret_caller, blx_error *error)
{
	struct lookout lookout = {.is_plain = (opts->flags & BLX_NODE_INSECURE_TRANSPORT) != 0};
	int rv = lookout_run(&lookout, opts, listen_ms, error);

	if (rv == 0) {
		*ret_caller = lookout.caller;
	}
	return rv;
}
