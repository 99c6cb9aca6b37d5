/* SPDX-License-Identifier: Apache-2.0 */
/* The client handle, and requests for status. */
#include <blixard/client.h>

#include "client/handle/both.h"
#include "client/handle/client.h"
#include "client/handle/remote.h"
#include "client/handle/root.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "core/os/uv_env.h"

#include <stddef.h>
#include <string.h>

void(blx_client_opts_init)(blx_client_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_client_opts, flags));
}

int blx_client_open(const char *address, const blx_client_opts *user_opts, blx_client **ret_client,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_client_opts opts;
	struct blx__key root;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_CLIENT_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_CLIENT_HOST_LOOP | BLX_CLIENT_NO_WAIT,
			"blx_client_opts", BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	if ((address == NULL && opts.credentials == NULL) || ret_client == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"open a client: needs an address or credentials, and ret_client must not "
			"be NULL");
	}
	if (opts.other_credentials != NULL && address != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"open a client: the credentials of two clusters take no address");
	}
	if (opts.other_credentials != NULL && opts.flags != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"open a client: a handle for two clusters needs threads and must ask both "
			"first, so it takes no flags");
	}
	if (opts.connect_timeout_ms == 0) {
		opts.connect_timeout_ms = BLX_TIMEOUT_DEFAULT_MS;
	}
	rv = blx__root_parse(opts.root, &root, error);
	if (rv == 0) {
		rv = opts.other_credentials != NULL
			     ? blx__both_open(&opts, ret_client, error)
			     : blx__client_remote_open(address, &opts, ret_client, error);
	}
	if (rv == 0) {
		(*ret_client)->root = root;
	}
	return rv;
}

void blx_client_free(blx_client *client)
{
	if (client != NULL) {
		client->ops->close(client);
	}
}

static int check_host_loop(const blx_client *client)
{
	if (client == NULL || !client->is_in_host_loop) {
		return BLX_EINVAL;
	}
	return blx__client_forked(client) ? BLX_EFORK : 0;
}

int blx_client_fd(blx_client *client)
{
	int rv = check_host_loop(client);

	return rv != 0 ? rv : blx__uv_env_fd(client->desk->env);
}

int blx_client_timeout_ms(blx_client *client)
{
	return check_host_loop(client) != 0 ? -1 : blx__uv_env_timeout_ms(client->desk->env);
}

int blx_client_process(blx_client *client)
{
	int rv = check_host_loop(client);

	return rv != 0 ? rv : blx__client_remote_process(client);
}

/* Sends a request whose answer is text. */
static int text_of(blx_client *client, const struct blx__ask *ask, const char *what,
	char **ret_text, blx_error *error)
{
	if (client == NULL || ret_text == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: client and the place for the result must not be NULL", what);
	}
	return blx__client_call_text(client, ask, what, ret_text, error);
}

int blx_status(blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_STATUS, .timeout_ms = timeout_ms};

	return text_of(client, &ask, "status", ret_json, error);
}

int blx_metrics_text(blx_client *client, const char *member, uint32_t timeout_ms, char **ret_text,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_METRICS,
		.timeout_ms = timeout_ms,
		.body = member,
		.body_len = member != NULL ? strlen(member) : 0};

	return text_of(client, &ask, "metrics", ret_text, error);
}

int blx_health_get(blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_HEALTH, .timeout_ms = timeout_ms};
	blx_error why = BLX_ERROR_INIT;
	int rv = text_of(client, &ask, "health", ret_json, &why);

	return rv == 0 ? 0
		       : blx__error_set(error, rv, BLX__TEXT_HEALTH_FAILED "%.200s", why.message);
}

struct pending {
	blx_json_cb cb;
	void *data;
	const char *what; /* begins the messages of errors */
};

static void on_text(const struct blx__response *response, void *data)
{
	struct pending pending = *(struct pending *)data;
	BLX__CLEANUP_FREE char *text = NULL;
	blx_error error = BLX_ERROR_INIT;
	blx_error why = BLX_ERROR_INIT;
	int rv = response->code;

	blx__free(data);
	if (rv != 0) {
		(void)blx__response_error(response, &why);
	} else {
		text = blx__strndup((const char *)response->body, response->body_len);
		rv = text != NULL ? 0 : blx__error_set(&why, BLX_ENOMEM, "out of memory");
	}
	if (rv != 0) {
		(void)blx__error_set(&error, rv, "%s%.200s", pending.what, why.message);
	}
	pending.cb(rv, &error, text, pending.data);
}

/* The asynchronous form of text_of(). */
static int text_start(blx_client *client, const struct blx__ask *ask, const struct pending *from,
	blx_error *error)
{
	struct pending *pending;
	int rv;

	if (client == NULL || from->cb == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "%sclient and cb must not be NULL", from->what);
	}
	pending = blx__memdup(from, sizeof *from);
	if (pending == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%sout of memory", from->what);
	}
	rv = blx__client_start(client, ask, on_text, pending, error);
	if (rv != 0) {
		blx__free(pending);
	}
	return rv;
}

int blx_status_async(blx_client *client, uint32_t timeout_ms, blx_json_cb cb, void *data,
	blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_STATUS, .timeout_ms = timeout_ms, .ret_op = ret_op};
	struct pending pending = {.cb = cb, .data = data, .what = "status: "};

	return text_start(client, &ask, &pending, error);
}

int blx_health_get_async(blx_client *client, uint32_t timeout_ms, blx_json_cb cb, void *data,
	blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_HEALTH, .timeout_ms = timeout_ms, .ret_op = ret_op};
	struct pending pending = {.cb = cb, .data = data, .what = BLX__TEXT_HEALTH_FAILED};

	return text_start(client, &ask, &pending, error);
}
