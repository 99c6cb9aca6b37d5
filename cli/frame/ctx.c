/* SPDX-License-Identifier: Apache-2.0 */
#include "dev.h"
#include "cli.h"

#include <poll.h>
#include <time.h>
#include <unistd.h>

#define ADDRESS_SIZE   256
#define ADDRESS_SCHEME "unix:"

#define REMOTE_SCHEME  "tls://"

int64_t ctx_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static const char *text_or(const char *text, const char *otherwise)
{
	return text != NULL && text[0] != '\0' ? text : otherwise;
}

static bool begins(const char *text, const char *with)
{
	return text != NULL && strncmp(text, with, strlen(with)) == 0;
}

/* Finds the member to ask. A socket or credentials that were given as options are not replaced by
 * what the environment has. */
static void take_address(struct ctx *ctx)
{
	const char *socket = opt_text(&ctx->args, "socket");
	const char *credentials = opt_text(&ctx->args, "credentials");
	const char *usual = getenv("BLIXARD_SOCKET");

	if (opt_flag(&ctx->args, "dev")) {
		ctx->socket = dev_socket();
		return;
	}
	if (credentials == NULL && (socket == NULL || begins(socket, REMOTE_SCHEME))) {
		credentials = text_or(getenv("BLIXARD_CREDENTIALS"), NULL);
	}
	if (credentials != NULL && !begins(usual, REMOTE_SCHEME)) {
		usual = credentials; /* which name the members */
	}
	ctx->credentials = credentials;
	ctx->socket = text_or(socket, text_or(usual, BLX_DAEMON_SOCKET));
	if (begins(ctx->socket, ADDRESS_SCHEME)) {
		ctx->socket +=
			strlen(ADDRESS_SCHEME); /* messages name the path without the scheme */
	}
}

/* Leaves the format in lower case for the verbs that look at the option. */
static void take_format(struct ctx *ctx)
{
	bool draws = (ctx->verb->code->flags & VERB_DRAWS) != 0;
	const char *third = strcmp(ctx->verb->noun, "dump") == 0 ? "yaml" : NULL;
	const char *const formats[] = {
		"table", "json", draws ? "svg" : third, draws ? "html" : NULL, NULL};
	int format = arg_name(ctx, "--output", opt_text(&ctx->args, "output"), formats);

	for (size_t i = 0; i < ctx->args.given_count; i++) {
		if (strcmp(ctx->args.given[i].opt->name, "output") == 0) {
			ctx->args.given[i].value = formats[format];
		}
	}
	ctx->json = format == 1;
}

void ctx_settle(struct ctx *ctx)
{
	take_format(ctx);
	ctx->timeout_ms = arg_duration_or_ms(ctx, "timeout", 1, BLX_TIMEOUT_DEFAULT_MS);
	ctx_restart(ctx);
	take_address(ctx);
	if (opt_flag(&ctx->args, "dev") && (ctx->verb->code->flags & VERB_MEMBER) != 0) {
		dev_check_client(ctx);
	}
}

void ctx_restart(struct ctx *ctx)
{
	ctx->deadline_ms = ctx_now_ms() + ctx->timeout_ms;
}

uint32_t ctx_left_ms(const struct ctx *ctx)
{
	int64_t left = ctx->deadline_ms - ctx_now_ms();

	return left > 0 ? (uint32_t)left : 1;
}

uint32_t ctx_left_or(const struct ctx *ctx, uint32_t usual_ms)
{
	return opt_flag(&ctx->args, "timeout") ? ctx_left_ms(ctx) : usual_ms;
}

void ctx_default_timeout(struct ctx *ctx, uint32_t timeout_ms)
{
	if (!opt_flag(&ctx->args, "timeout")) {
		ctx->timeout_ms = timeout_ms;
		ctx_restart(ctx);
	}
}

const char *ctx_data_dir(const struct ctx *ctx)
{
	return text_or(opt_text(&ctx->args, "data-dir"),
		text_or(getenv("BLIXARD_DATA_DIR"), BLX_DAEMON_DATA_DIR));
}

/* Builds the client's address, which needs an absolute path. */
static int address_of(const struct ctx *ctx, char address[ADDRESS_SIZE])
{
	char here[ADDRESS_SIZE] = "";
	int len;

	if (begins(ctx->socket, REMOTE_SCHEME)) {
		len = snprintf(address, ADDRESS_SIZE, "%s", ctx->socket);
		return len < ADDRESS_SIZE ? 0 : fail_usage(ctx, "--socket: the list is too long");
	}
	if (ctx->socket[0] != '/' && getcwd(here, sizeof here) == NULL) {
		return fail_usage(ctx, "--socket: the path is too long");
	}
	len = snprintf(address, ADDRESS_SIZE, ADDRESS_SCHEME "%s%s%s", here,
		here[0] != '\0' ? "/" : "", ctx->socket);
	if (len < 0 || len >= ADDRESS_SIZE) {
		return fail_usage(ctx, "--socket: the path is too long");
	}
	return 0;
}

static int fail_connect(const struct ctx *ctx, const blx_error *error)
{
	int rv = fail(ctx, error);

	if (error->code == BLX_ECONNECT && opt_flag(&ctx->args, "dev")) {
		hint(ctx, "start it with \"blixard node run --dev\"");
	} else if (error->code == BLX_ECONNECT && ctx->credentials == NULL &&
		   strchr(ctx->socket, '/') == NULL && strchr(ctx->socket, ':') != NULL) {
		hint(ctx,
			"--socket takes the path of a local socket; for a remote member, use "
			"--socket tls://%s with --credentials FILE",
			ctx->socket);
	} else if (error->code == BLX_ECONNECT && ctx->credentials == NULL) {
		hint(ctx, "start the member, or name its socket with --socket");
	}
	return rv;
}

blx_client_opts ctx_client_opts(const struct ctx *ctx)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;

	opts.connect_timeout_ms = ctx_left_ms(ctx);
	opts.writes_max = ctx->writes_max;
	opts.credentials = ctx->credentials;
	opts.other_credentials = opt_text(&ctx->args, "other-credentials");
	opts.zone = text_or(opt_text(&ctx->args, "zone"), text_or(getenv("BLIXARD_ZONE"), NULL));
	opts.only_address = ctx->verb != NULL && (ctx->verb->code->flags & VERB_HERE) != 0;
	return opts;
}

/* The time between two attempts to connect. */
#define RETRY_MS 50

/* On a busy host, an attempt with less time may time out although nobody listens. */
#define ATTEMPT_MS 1000

/* Retries while no process listens at the address, within the rest of the timeout. */
static int wait_connected(
	const struct ctx *ctx, const char *address, blx_client **ret_client, blx_error *error)
{
	blx_error before = BLX_ERROR_INIT;

	for (;;) {
		blx_client_opts opts = ctx_client_opts(ctx);
		int rv = blx_client_open(address, &opts, ret_client, error);

		if (rv == BLX_ETIMEOUT && before.code != 0 &&
			opts.connect_timeout_ms < ATTEMPT_MS) {
			*error = before; /* it has the cause */
			return before.code;
		}
		if (!blx_err_is_temporary(rv) || ctx_left_ms(ctx) <= RETRY_MS) {
			return rv;
		}
		before = *error;
		(void)poll(NULL, 0, RETRY_MS);
	}
}

void ctx_connect(struct ctx *ctx)
{
	blx_client_opts opts = ctx_client_opts(ctx);
	char text[ADDRESS_SIZE];
	const char *address = ctx->socket != ctx->credentials ? text : NULL;
	bool waits =
		opt_flag(&ctx->args, "wait-ready") || (ctx->verb->code->flags & VERB_READY) != 0;
	blx_client *client = ctx->shared;

	if (ctx->client != NULL) {
		return;
	}
	if (address != NULL && address_of(ctx, text) != 0) {
		quit(ctx, EXIT_USAGE);
	}
	REFUSE_IF(ctx, address == NULL && (ctx->verb->code->flags & VERB_HERE) != 0,
		"which member? Name it with --socket tls://HOST:PORT");
	if (client == NULL && (waits ? wait_connected(ctx, address, &client, ctx->error)
				     : blx_client_open(address, &opts, &client, ctx->error)) != 0) {
		quit(ctx, fail_connect(ctx, ctx->error));
	}
	ctx->client = client;
	if (waits) {
		must(ctx, blx_ready_wait(client, ctx_left_ms(ctx), ctx->error));
	}
}

void ctx_connect_briefly(struct ctx *ctx, uint32_t timeout_ms)
{
	char address[ADDRESS_SIZE];
	blx_client_opts opts;

	if (opt_flag(&ctx->args, "dev") && dev_is_foreign()) {
		return;
	}
	ctx->timeout_ms = timeout_ms;
	ctx_restart(ctx);
	take_address(ctx);
	opts = ctx_client_opts(ctx);
	ctx->client = ctx->shared;
	if (ctx->client == NULL && address_of(ctx, address) == 0) {
		(void)blx_client_open(ctx->socket != ctx->credentials ? address : NULL, &opts,
			&ctx->client, NULL);
	}
}

void ctx_connect_stoppable(struct ctx *ctx)
{
	stopper_start(ctx);
	ctx_connect(ctx);
}

int ctx_consistency(const struct ctx *ctx)
{
	return opt_flag(&ctx->args, "consistent") ? BLX_READ_LINEARIZABLE : BLX_READ_LOCAL;
}

uint64_t ctx_put(struct ctx *ctx, const char *path, const void *value, size_t len)
{
	uint64_t revision = 0;

	ctx_connect(ctx);
	must(ctx, blx_put(ctx->client, path, value, len, WRITE_OPTS(ctx), &revision, ctx->error));
	return revision;
}

uint64_t ctx_delete(struct ctx *ctx, const char *path)
{
	uint64_t revision = 0;

	ctx_connect(ctx);
	must(ctx, blx_delete(ctx->client, path, WRITE_OPTS(ctx), &revision, ctx->error));
	return revision;
}

void ctx_call(struct ctx *ctx, verb_call call)
{
	ctx_connect(ctx);
	must(ctx, call(ctx->client, arg_word(ctx, 0, NULL), ctx_left_ms(ctx), ctx->error));
}

int ctx_probe(const struct ctx *ctx, const char *path, const blx_read_opts *opts)
{
	blx_value *value = NULL;
	int code = blx_get(ctx->client, path, opts, &value, NULL, NULL);

	blx_value_free(value);
	return code;
}

blx_record *ctx_record(const struct ctx *ctx, int kind, const char *name, const blx_read_opts *opts)
{
	blx_record *record = NULL;

	(void)blx_record_get(ctx->client, kind, name, opts, &record, ctx->error);
	return KEEP(ctx, record);
}

blx_list *ctx_list(struct ctx *ctx, const char *path)
{
	blx_list_opts opts = {sizeof opts, .consistency = ctx_consistency(ctx)};
	blx_list *list = NULL;

	ctx_connect(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	must(ctx, blx_list_children(ctx->client, path, &opts, &list, ctx->error));
	hint_age(ctx, blx_list_age_ms(list));
	return KEEP(ctx, list);
}

/* After a write through a follower, the next command there must read that write. This limits the
 * wait for a follower that lags behind. */
#define APPLIED_MS 1000

static void wait_applied(blx_client *client)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;

	opts.timeout_ms = APPLIED_MS;
	opts.consistency = BLX_READ_OWN_WRITES;
	(void)blx_barrier(client, &opts, NULL); /* the write has succeeded in any case */
}

void ctx_finish(struct ctx *ctx)
{
	progress_end();
	if (ctx->client != NULL && !ctx->is_quiet && blx_client_written(ctx->client) > 0) {
		wait_applied(ctx->client);
	}
	if (ctx->client != ctx->shared) {
		blx_client_free(ctx->client);
	}
	opt_args_finish(&ctx->args);
}
