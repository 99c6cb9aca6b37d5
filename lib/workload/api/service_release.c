/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a unit back to the hosts: asks the member of each node to remove the unit's gate. */
#include <blixard/service.h>

#include "client/api/read.h"
#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "client/kit/status.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/record/table/names.h"
#include "store/record/service/unit_of.h"

#include <stdio.h>
#include <string.h>

#define SUFFIX ".service"

/* The pause between two rounds over the nodes that have not released the unit yet. */
#define ROUND_PAUSE_MS 50

static const struct blx__fresh confirmed = {.mode = BLX__FRESH_CONFIRMED};

struct target {
	char node[BLX_NAME_SIZE];
	bool is_pending;
	blx_error failure; /* of the last request; code 0: the node has released the unit */
};

struct release {
	blx_client *client;  /* borrowed, like the next two */
	const char *manager; /* empty: the system's */
	const char *only;    /* the only node to ask; NULL: all */
	char unit[BLX_UNIT_NAME_SIZE];
	uint64_t until_ns;
	struct target *targets; /* owned */
	size_t count;
};

static int refuse_used(const struct release *release, const char *service, blx_error *error)
{
	return blx__error_set(error, BLX_ECONFLICT,
		"release %.80s: the service %s exists; stop and remove it first", release->unit,
		service);
}

/* ---- what to release, and where -------------------------------------------------- */

static bool is_unit(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot != NULL && strcmp(dot, SUFFIX) == 0;
}

static int take_names(struct release *release, const char *name, blx_error *error)
{
	int len = snprintf(
		release->unit, sizeof release->unit, "%s%s", name, is_unit(name) ? "" : SUFFIX);

	if ((size_t)len >= sizeof release->unit || !blx__unit_name_ok(release->unit)) {
		return blx__error_set(error, BLX_EINVAL,
			"release \"%.80s\": must be the name of a removed service, or a unit such "
			"as web.service",
			name);
	}
	if (release->manager[0] != '\0' && !blx__manager_name_ok(release->manager)) {
		return blx__error_set(error, BLX_EINVAL,
			"release %.80s: manager \"%.40s\" must be %s", release->unit,
			release->manager, blx__rule_manager.must_be);
	}
	return 0;
}

static bool has_record(const struct release *release, int kind, const char *name, bool if_unknown)
{
	int rv = blx__record_check(release->client, kind, name, blx__left_ms(release->until_ns));

	return rv == 0 || (rv != BLX_ENOENT && if_unknown);
}

/* The status lists all members, whereas access rules may hide some nodes from a list. */
static int take_targets(struct release *release, const json_t *members, blx_error *error)
{
	size_t i;

	release->targets = blx__calloc(json_array_size(members) + 1, sizeof *release->targets);
	if (release->targets == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "release %.80s: out of memory", release->unit);
	}
	for (i = 0; i < json_array_size(members); i++) {
		const char *name =
			json_string_value(json_object_get(json_array_get(members, i), "name"));
		struct target *target = &release->targets[release->count];

		if (name != NULL && (release->only != NULL ? strcmp(name, release->only) == 0
							   : has_record(release, BLX_RECORD_HOST,
								     name, true))) {
			(void)snprintf(target->node, sizeof target->node, "%s", name);
			target->is_pending = true;
			release->count++;
		}
	}
	if (release->only != NULL && release->count == 0) {
		return blx__error_set(error, BLX_ENOENT, "release %.80s: there is no node %.64s",
			release->unit, release->only);
	}
	return 0;
}

static int find_targets(struct release *release, blx_error *error)
{
	json_t *status = NULL;
	char subject[96];
	int rv = blx__status_load(release->client, blx__left_ms(release->until_ns), &status, error);

	(void)snprintf(subject, sizeof subject, "release %.80s:", release->unit);
	rv = rv != 0 ? rv
		     : blx__status_check_version(
			       status, BLX__FORMAT_HOST_REPORTS, subject, " first", error);
	rv = rv != 0 ? rv : take_targets(release, json_object_get(status, "members"), error);
	json_decref(status);
	return rv;
}

/* ---- asking the nodes ------------------------------------------------------------ */

/* A member has named the service that has the unit. If services are sharded, that member's replica
 * may not have the removal yet. */
static int check_holder(const struct release *release, const char *name, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	char unit[BLX_UNIT_NAME_SIZE] = "";
	int rv = service == NULL
			 ? BLX_ENOMEM
			 : blx__record_load_consistent(release->client, BLX_RECORD_SERVICE, name,
				   blx__left_ms(release->until_ns), service, NULL, NULL);

	if (rv == BLX_ECANCELED) {
		return blx__error_set(error, rv, "release %.80s: canceled", release->unit);
	}
	if (rv == 0) {
		blx__unit_of(name, service, unit);
		blx__record_clear(BLX_RECORD_SERVICE, service);
	}
	if (rv == BLX_ENOENT || (rv == 0 && strcmp(unit, release->unit) != 0)) {
		return blx__error_set(
			error, BLX_EBUSY, "its replica still has the service %s", name);
	}
	return refuse_used(release, name, error);
}

static int ask_node(
	const struct release *release, const char *node, uint32_t timeout_ms, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_RELEASE,
		.timeout_ms = timeout_ms,
		.encoded = &body,
		.what = "release a unit"};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__fresh_put(&body, &confirmed);
	blx__put_text(&body, node);
	blx__put_text(&body, release->manager);
	blx__put_text(&body, release->unit);
	rv = blx__client_call(release->client, &ask, &answer, error);
	if (rv == 0) {
		struct blx__reader reader = blx__reader_of(answer.body, answer.body_len);
		BLX__CLEANUP_FREE char *holder = blx__get_text(&reader, BLX_NAME_SIZE - 1);

		if (!blx__reader_done(&reader) || holder == NULL) {
			rv = blx__error_set(error, BLX_EPROTO, "the answer is malformed");
		} else if (holder[0] != '\0') {
			rv = check_holder(release, holder, error);
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

/* Returns an error only if it ends the whole release. */
static int ask_target(
	const struct release *release, struct target *target, uint32_t timeout_ms, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = ask_node(release, target->node, timeout_ms, &why);

	if (rv == BLX_ECONFLICT || rv == BLX_ECANCELED) {
		blx__error_copy(error, &why);
		return rv;
	}
	target->is_pending = blx_err_is_temporary(rv);
	if (rv == 0 || (rv == BLX_ENOSYS && release->only == NULL)) {
		target->failure.code = 0;
	} else if (target->failure.code == 0 || !blx__is_no_agreement(rv)) {
		target->failure = why; /* a later timeout says less than an earlier refusal */
	}
	return 0;
}

static size_t count_pending(const struct release *release)
{
	size_t count = 0;
	size_t i;

	for (i = 0; i < release->count; i++) {
		count += release->targets[i].is_pending;
	}
	return count;
}

/* Each node gets a share of the time, so that a silent one does not keep the others unasked. */
static int ask_round(struct release *release, blx_error *error)
{
	size_t left = count_pending(release);
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && left > 0; i++) {
		if (release->targets[i].is_pending) {
			rv = ask_target(release, &release->targets[i],
				(uint32_t)(blx__left_ms(release->until_ns) / left) + 1, error);
			left--;
		}
	}
	return rv;
}

/* Names the nodes that have failed, with the cause of the first. */
static int report(const struct release *release, blx_error *error)
{
	const struct target *first = NULL;
	char nodes[96] = "";
	size_t unnamed = 0;
	size_t i;

	for (i = 0; i < release->count; i++) {
		const struct target *target = &release->targets[i];
		size_t len = strlen(nodes);

		if (target->failure.code != 0 &&
			len + strlen(target->node) + sizeof ",  and 999 more" > sizeof nodes) {
			unnamed++;
		} else if (target->failure.code != 0) {
			(void)snprintf(nodes + len, sizeof nodes - len, "%s%s", len > 0 ? ", " : "",
				target->node);
			first = first != NULL ? first : target;
		}
	}
	if (first == NULL) {
		return 0;
	}
	if (unnamed > 0) {
		(void)snprintf(nodes + strlen(nodes), sizeof nodes - strlen(nodes), " and %zu more",
			unnamed);
	}
	return blx__error_set(error, first->is_pending ? BLX_ETIMEOUT : first->failure.code,
		"release %.80s: not released on %s%s; %s: %s", release->unit, nodes,
		first->is_pending ? ", so release it there later" : "", first->node,
		first->failure.message);
}

static int ask_all(struct release *release, blx_error *error)
{
	int rv = ask_round(release, error);

	while (rv == 0 && count_pending(release) > 0 &&
		blx__left_ms(release->until_ns) > 2 * ROUND_PAUSE_MS) {
		rv = blx__pause(ROUND_PAUSE_MS, error);
		rv = rv != 0 ? rv : ask_round(release, error);
	}
	return rv != 0 ? rv : report(release, error);
}

int blx_service_release(blx_client *client, const char *name, const char *manager, const char *node,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct release release = {.client = client,
		.manager = manager != NULL && strcmp(manager, "system") != 0 ? manager : "",
		.only = node,
		.until_ns = blx__until_ns(timeout_ms)};
	int rv;

	if (client == NULL || name == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "release a unit: client and name must not be NULL");
	}
	rv = take_names(&release, name, error);
	rv = rv != 0 ? rv : blx__read_wait(client, &confirmed, timeout_ms, error);
	/* That service may have another unit, and the caller would take it for released. */
	if (rv == 0 && !is_unit(name) && has_record(&release, BLX_RECORD_SERVICE, name, false)) {
		rv = refuse_used(&release, name, error);
	}
	rv = rv != 0 ? rv : find_targets(&release, error);
	rv = rv != 0 ? rv : ask_all(&release, error);
	blx__free(release.targets);
	return rv;
}
