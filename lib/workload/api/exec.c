/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the host of a service or of a deployment's copy, and starts a command there. */
#include "client/handle/client.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/request/exec.h"
#include "workload/api/channel.h"
#include "workload/api/exec_relay.h"

#include <blixard/deployment.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WHAT         "run a command in"

#define TERM_LEN_MAX 64

struct target {
	char name[BLX_NAME_SIZE]; /* of a service */
	char node[BLX_NAME_SIZE];
	uint64_t revision;
};

/* ---- the target ----------------------------------------------------------------- */

/* BLX_ENOENT: there is no such service. */
static int find_service(blx_client *client, const char *name, uint64_t until_ns,
	struct target *ret_target, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	blx_read_opts opts = {sizeof opts, .timeout_ms = blx__left_ms(until_ns)};
	int rv;

	if (service == NULL) {
		return blx__error_set(error, BLX_ENOMEM, WHAT " %s: out of memory", name);
	}
	rv = blx__record_load(
		client, BLX_RECORD_SERVICE, name, &opts, service, &ret_target->revision, error);
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(ret_target->name, sizeof ret_target->name, "%s", name);
	memcpy(ret_target->node, service->owner, sizeof ret_target->node);
	blx__record_clear(BLX_RECORD_SERVICE, service);
	return ret_target->node[0] != '\0'
		       ? 0
		       : blx__error_set(error, BLX_ECONFLICT, WHAT " %s: it does not run", name);
}

/* Prefers the newest version, which a rollout does not stop. NULL: no copy is ready. */
static const char *ready_copy(const json_t *copies)
{
	const json_t *best = NULL;

	for (size_t i = 0; i < json_array_size(copies); i++) {
		const json_t *copy = json_array_get(copies, i);

		if (json_is_true(json_object_get(copy, "ready")) &&
			!json_is_true(json_object_get(copy, "withdrawn")) &&
			(best == NULL ||
				json_integer_value(json_object_get(copy, "version")) >
					json_integer_value(json_object_get(best, "version")))) {
			best = copy;
		}
	}
	return json_string_value(json_object_get(best, "name"));
}

/* BLX_ENOENT: there is no such deployment. */
static int find_copy(blx_client *client, const char *name, uint64_t until_ns,
	struct target *ret_target, blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = blx__left_ms(until_ns)};
	char *text = NULL;
	int rv = blx_deployment_status(client, name, &opts, &text, error);
	json_t *status = rv == 0 ? blx__json_loads(text, 0) : NULL;
	const char *copy = ready_copy(json_object_get(status, "copies"));

	if (rv == 0 && status == NULL) {
		rv = blx__error_set(error, BLX_ENOMEM, WHAT " %s: out of memory", name);
	} else if (rv == 0 && copy == NULL) {
		rv = blx__error_set(error, BLX_ECONFLICT,
			WHAT " %s: no copy is ready; name a copy that runs, as in its status",
			name);
	} else if (rv == 0) {
		rv = find_service(client, copy, until_ns, ret_target, error);
	}
	json_decref(status);
	blx_free(text);
	return rv;
}

/* A subject may have rights at only one of the two. */
static int find_target(blx_client *client, const char *name, uint64_t until_ns,
	struct target *ret_target, blx_error *error)
{
	blx_error of_service = BLX_ERROR_INIT;
	blx_error why = BLX_ERROR_INIT;
	int rv = find_service(client, name, until_ns, ret_target, &of_service);

	why = of_service;
	if (rv == BLX_ENOENT || rv == BLX_EPERM) {
		rv = find_copy(client, name, until_ns, ret_target, &why);
		if (rv == BLX_ENOENT || rv == BLX_EINVAL ||
			(rv == BLX_EPERM && of_service.code == BLX_EPERM)) {
			why = of_service;
			rv = why.code;
		}
	}
	if (rv == BLX_ENOENT) {
		return blx__error_set(
			error, rv, WHAT " %.64s: there is no such service or deployment", name);
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
	}
	return rv;
}

/* ---- the start ------------------------------------------------------------------ */

static int start_encode(struct blx__buf *frame, const char *const *argv, const blx_exec_opts *opts,
	blx_error *error)
{
	bool has_terminal = (opts->flags & BLX_EXEC_TERMINAL) != 0;
	const char *term = has_terminal ? getenv("TERM") : NULL;
	uint8_t fixed[BLX__EXEC_HEAD_SIZE + BLX__EXEC_START_STRINGS_AT] = {0};

	term = term != NULL && strlen(term) <= TERM_LEN_MAX ? term : "";
	blx__exec_u32_encode(fixed + BLX__EXEC_HEAD_SIZE, blx__exec_terminal_size(opts));
	fixed[sizeof fixed - 1] = has_terminal;
	blx__buf_append(frame, fixed, sizeof fixed);
	blx__buf_append(frame, term, strlen(term) + 1);
	for (; *argv != NULL; argv++) {
		blx__buf_append(frame, *argv, strlen(*argv) + 1);
	}
	if (!blx__buf_ok(frame)) {
		return blx__error_set(error, BLX_ENOMEM, "run a command: out of memory");
	}
	if (frame->len - BLX__EXEC_HEAD_SIZE > BLX__EXEC_PAYLOAD_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"run a command: its words exceed 64 KiB; pass long data as its input");
	}
	blx__exec_head_encode(frame->data, BLX__EXEC_START, frame->len - BLX__EXEC_HEAD_SIZE);
	return 0;
}

static int run(blx_client *client, const char *name, const struct blx__buf *start,
	const blx_exec_opts *opts, int *ret_status, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(opts->timeout_ms);
	struct target target = {.revision = 0};
	blx_channel *channel = NULL;
	int rv = find_target(client, name, until_ns, &target, error);

	rv = rv != 0 ? rv
		     : blx__channel_open(client,
			       &(struct blx__channel_to){.what = WHAT,
				       .name = target.name,
				       .node = target.node,
				       .revision = target.revision,
				       .kind = BLX__CHANNEL_EXEC},
			       until_ns, &channel, error);
	rv = rv != 0 ? rv
		     : blx_channel_write(
			       channel, start->data, start->len, blx__left_ms(until_ns), error);
	rv = rv != 0 ? rv : blx__channel_answer(channel, until_ns, NULL, NULL, error);
	rv = rv != 0 ? rv : blx__exec_relay(channel, target.name, opts, ret_status, error);
	blx_channel_free(channel);
	return rv;
}

void blx_exec_opts_init(blx_exec_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_exec_opts)BLX_EXEC_OPTS_INIT;
	}
}

int blx_service_exec(blx_client *client, const char *name, const char *const *argv,
	const blx_exec_opts *user_opts, int *ret_status, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__buf start;
	blx_exec_opts opts;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_EXEC_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_EXEC_TERMINAL, "blx_exec_opts", BLX_OUTCOME_NONE,
			error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || name == NULL || argv == NULL || ret_status == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"run a command: client, name, argv and ret_status must not be NULL");
	}
	if (argv[0] == NULL || argv[0][0] == '\0') {
		return blx__error_set(error, BLX_EINVAL, "run a command: its program is empty");
	}
	if (opts.signal_fd >= 0 && opts.signal_fd == opts.input_fd) {
		return blx__error_set(error, BLX_EINVAL,
			"run a command: signal_fd is input_fd; begin with BLX_EXEC_OPTS_INIT");
	}
	blx__buf_init(&start);
	rv = start_encode(&start, argv, &opts, error);
	rv = rv != 0 ? rv : run(client, name, &start, &opts, ret_status, error);
	blx__buf_finish(&start);
	return rv;
}
