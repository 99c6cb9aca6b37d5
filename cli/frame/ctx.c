/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <poll.h>
#include <time.h>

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
	const char *socket = opt_text(&ctx->args, OPT_SOCKET);
	const char *credentials = opt_text(&ctx->args, OPT_CREDENTIALS);
	const char *usual = getenv("BLIXARD_SOCKET");

	if (opt_flag(&ctx->args, OPT_DEV)) {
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
	int format = arg_name(ctx, "--output", opt_text(&ctx->args, OPT_OUTPUT), formats);

	for (size_t i = 0; i < ctx->args.given_count; i++) {
		if (strcmp(ctx->args.given[i].opt->name, OPT_OUTPUT->text) == 0) {
			ctx->args.given[i].value = formats[format];
		}
	}
	ctx->json = format == 1;
}

void ctx_settle(struct ctx *ctx)
{
	take_format(ctx);
	ctx->timeout_ms = arg_duration_or_ms(ctx, OPT_TIMEOUT, 1, BLX_TIMEOUT_DEFAULT_MS);
	ctx_restart(ctx);
	take_address(ctx);
	if (opt_flag(&ctx->args, OPT_DEV) && (ctx->verb->code->flags & VERB_MEMBER) != 0) {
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
	return opt_flag(&ctx->args, OPT_TIMEOUT) ? ctx_left_ms(ctx) : usual_ms;
}

void ctx_default_timeout(struct ctx *ctx, uint32_t timeout_ms)
{
	if (!opt_flag(&ctx->args, OPT_TIMEOUT)) {
		ctx->timeout_ms = timeout_ms;
		ctx_restart(ctx);
	}
}

const char *ctx_data_dir(const struct ctx *ctx)
{
	return text_or(opt_text(&ctx->args, OPT_DATA_DIR),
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
	len = ctx->socket[0] == '/' || getcwd(here, sizeof here) != NULL
		      ? snprintf(address, ADDRESS_SIZE, ADDRESS_SCHEME "%s%s%s", here,
				here[0] != '\0' ? "/" : "", ctx->socket)
		      : ADDRESS_SIZE;
	return len < ADDRESS_SIZE ? 0 : fail_usage(ctx, "--socket: the path is too long");
}

static int fail_connect(const struct ctx *ctx, const blx_error *error)
{
	int rv = fail(ctx, error);

	if (error->code == BLX_ECONNECT && opt_flag(&ctx->args, OPT_DEV)) {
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

static blx_client_opts ctx_client_opts(const struct ctx *ctx)
{
	return (blx_client_opts){sizeof(blx_client_opts), .connect_timeout_ms = ctx_left_ms(ctx),
		.writes_max = ctx->writes_max, .credentials = ctx->credentials,
		.other_credentials = opt_text(&ctx->args, OPT_OTHER_CREDENTIALS),
		.zone = text_or(
			opt_text(&ctx->args, OPT_ZONE), text_or(getenv("BLIXARD_ZONE"), NULL)),
		.only_address = ctx->verb != NULL && (ctx->verb->code->flags & VERB_HERE) != 0};
}

/* The time between two attempts to connect. */
#define RETRY_MS 50

/* On a busy host, an attempt with less time may time out although nobody listens. */
#define ATTEMPT_MS 1000

/* With waits, retries while no process listens at the address, within the rest of the timeout. */
static int open_client(struct ctx *ctx, const char *address, bool waits, blx_error *error)
{
	blx_error before = BLX_ERROR_INIT;

	for (ctx->client = ctx->shared; ctx->client == NULL; (void)poll(NULL, 0, RETRY_MS)) {
		blx_client_opts opts = ctx_client_opts(ctx);
		int rv = blx_client_open(ctx->socket != ctx->credentials ? address : NULL, &opts,
			&ctx->client, error);

		if (rv == BLX_ETIMEOUT && before.code != 0 &&
			opts.connect_timeout_ms < ATTEMPT_MS) {
			*error = before; /* it has the cause */
			return before.code;
		}
		if (!waits || !blx_err_is_temporary(rv) || ctx_left_ms(ctx) <= RETRY_MS) {
			return rv;
		}
		before = *error;
	}
	return 0;
}

void ctx_connect(struct ctx *ctx)
{
	bool waits =
		opt_flag(&ctx->args, OPT_WAIT_READY) || (ctx->verb->code->flags & VERB_READY) != 0;
	char address[ADDRESS_SIZE];

	if (ctx->client != NULL) {
		return;
	}
	if (ctx->socket != ctx->credentials && address_of(ctx, address) != 0) {
		quit(ctx, EXIT_USAGE);
	}
	REFUSE_IF(ctx, ctx->socket == ctx->credentials && (ctx->verb->code->flags & VERB_HERE) != 0,
		"which member? Name it with --socket tls://HOST:PORT");
	if (open_client(ctx, address, waits, ctx->error) != 0) {
		quit(ctx, fail_connect(ctx, ctx->error));
	}
	if (waits) {
		must(ctx, blx_ready_wait(ctx->client, ctx_left_ms(ctx), ctx->error));
	}
}

uint32_t ctx_connect_left_ms(struct ctx *ctx)
{
	ctx_connect(ctx);
	return ctx_left_ms(ctx);
}

void ctx_connect_briefly(struct ctx *ctx, uint32_t timeout_ms)
{
	char address[ADDRESS_SIZE];

	if (opt_flag(&ctx->args, OPT_DEV) && dev_is_foreign()) {
		return;
	}
	ctx->timeout_ms = timeout_ms;
	ctx_restart(ctx);
	take_address(ctx);
	if (ctx->shared != NULL || address_of(ctx, address) == 0) {
		(void)open_client(ctx, address, false, &(blx_error)BLX_ERROR_INIT);
	}
}

void ctx_connect_stoppable(struct ctx *ctx)
{
	stopper_start(ctx);
	ctx_connect(ctx);
}

int ctx_consistency(const struct ctx *ctx)
{
	return opt_flag(&ctx->args, IF_DECLARED(OPT_CONSISTENT)) ? BLX_READ_LINEARIZABLE
								 : BLX_READ_LOCAL;
}

uint64_t ctx_put(struct ctx *ctx, const char *path, const void *value, size_t len)
{
	uint64_t revision = 0;

	CALL(ctx, blx_put, path, value, len, WRITE_OPTS(ctx), &revision);
	return revision;
}

uint64_t ctx_delete(struct ctx *ctx, const char *path)
{
	uint64_t revision = 0;

	CALL(ctx, blx_delete, path, WRITE_OPTS(ctx), &revision);
	return revision;
}

void ctx_call(struct ctx *ctx, verb_call call)
{
	CALL(ctx, call, arg_word(ctx, 0, NULL), ctx_left_ms(ctx));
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

	opts.timeout_ms = ctx_connect_left_ms(ctx);
	must(ctx, blx_list_children(ctx->client, path, &opts, &list, ctx->error));
	hint_age(ctx, blx_list_age_ms(list));
	return KEEP(ctx, list);
}

json_t *ctx_objects(struct ctx *ctx, const char *path, const char *key)
{
	const blx_list *list = ctx_list(ctx, path);
	json_t *all = json_array();

	FOREACH_ENTRY (entry, list) {
		json_t *stored = KEEP(ctx, json_loadb(entry.value, entry.value_len, 0, NULL));
		json_t *one = json_is_object(stored) ? json_incref(stored) : json_object();

		one = ctx->json ? one : out_json_add_number(one, "revision", entry.revision);
		all = out_json_append(all, out_json_add_text(one, key, entry.name));
	}
	return all;
}

/* After a write through a follower, the next command there must read that write. This limits the
 * wait for a follower that lags behind. */
#define APPLIED_MS 1000

void ctx_finish(struct ctx *ctx)
{
	blx_read_opts opts = {
		sizeof opts, .timeout_ms = APPLIED_MS, .consistency = BLX_READ_OWN_WRITES};

	progress_end();
	if (ctx->client != NULL && !ctx->is_quiet && blx_client_written(ctx->client) > 0) {
		(void)blx_barrier(
			ctx->client, &opts, NULL); /* the write has succeeded in any case */
	}
	if (ctx->client != ctx->shared) {
		blx_client_free(ctx->client);
	}
	opt_args_finish(&ctx->args);
}
