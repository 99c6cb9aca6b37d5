/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/leave.h"

#include "core/base/clock.h"
#include "core/base/opts.h"

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#define DRAIN_MS 60000

struct leave {
	blx_client *client;
	const struct blx__drain_calls *drain;
	blx_leave_opts opts;
	const char *name;
	int64_t deadline_ms;
};

static void restart_timeout(struct leave *leave)
{
	leave->deadline_ms =
		blx__read_clock_ms(CLOCK_MONOTONIC) +
		(leave->opts.timeout_ms != 0 ? leave->opts.timeout_ms : BLX_TIMEOUT_DEFAULT_MS);
}

/* Returns at least 1, because 0 means the default. */
static uint32_t left_ms(const struct leave *leave)
{
	int64_t left = leave->deadline_ms - blx__read_clock_ms(CLOCK_MONOTONIC);

	return left > 0 ? (uint32_t)left : 1;
}

static const char *field_string(const json_t *object, const char *key)
{
	const char *string = json_string_value(json_object_get(object, key));

	return string != NULL ? string : "";
}

static bool field_is(const json_t *object, const char *key, const char *string)
{
	return strcmp(field_string(object, key), string) == 0;
}

/* *ret_status is NULL after a failure. */
static int read_status(const struct leave *leave, json_t **ret_status, blx_error *error)
{
	char *text = NULL;
	int rv = blx_status(leave->client, left_ms(leave), &text, error);

	*ret_status = rv == 0 ? json_loads(text, 0, NULL) : NULL;
	blx_free(text);
	return rv == 0 && *ret_status == NULL
		       ? blx__error_set(error, BLX_EPROTO, "the status cannot be read as JSON")
		       : rv;
}

static void begin_step(const struct leave *leave, int step)
{
	if (leave->opts.on_step != NULL) {
		leave->opts.on_step(step, leave->name, leave->opts.data);
	}
}

enum verdict { VERDICT_NONE, VERDICT_MAY_LEAVE, VERDICT_MUST_STAY };

/* There is none without a leader, or from a leader up to release 0.3. */
static enum verdict ask_leader(const struct leave *leave, const json_t *status)
{
	enum verdict verdict = VERDICT_NONE;
	const json_t *member;
	json_t *health;
	char *text = NULL;
	size_t i;

	if (field_is(status, "leader", "") ||
		blx_health_get(leave->client, left_ms(leave) / 2 + 1, &text, NULL) != 0) {
		return VERDICT_NONE;
	}
	health = json_loads(text, 0, NULL);
	blx_free(text);
	json_array_foreach(json_object_get(health, "members"), i, member)
	{
		const json_t *can_leave = json_object_get(member, "can_leave");

		if (field_is(member, "name", leave->name) && can_leave != NULL) {
			verdict = json_is_true(can_leave) ? VERDICT_MAY_LEAVE : VERDICT_MUST_STAY;
		}
	}
	json_decref(health);
	return verdict;
}

struct others {
	unsigned voters;
	unsigned connected; /* of these */
};

static struct others count_others(const struct leave *leave, const json_t *status)
{
	struct others others = {.voters = 0};
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		if (field_is(member, "role", "voter") && !field_is(member, "name", leave->name)) {
			others.voters++;
			others.connected += json_is_true(json_object_get(member, "connected"));
		}
	}
	return others;
}

static int check_successor(const struct leave *leave, const json_t *status, blx_error *error)
{
	return !field_is(status, "role", "voter") || count_others(leave, status).voters > 0
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "no other voter can take over from %s; start or add one first",
				 leave->name);
}

/* A member that must stay should keep its services, so this comes before the drain. Without the
 * leader's verdict, the member's own links decide. */
static int check_majority(const struct leave *leave, const json_t *status, blx_error *error)
{
	struct others others = count_others(leave, status);
	enum verdict verdict;

	if (!field_is(status, "role", "voter") || others.voters == 0) {
		return check_successor(leave, status, error);
	}
	verdict = ask_leader(leave, status);
	if (verdict == VERDICT_MAY_LEAVE ||
		(verdict == VERDICT_NONE && 2 * others.connected > others.voters)) {
		return 0;
	}
	return blx__error_set(error, BLX_ENOQUORUM,
		"the cluster would lose its majority: without %s, no voter reaches %u of the %u "
		"remaining voters; bring the missing voters back or remove them first, or use the "
		"option force",
		leave->name, others.voters / 2 + 1, others.voters);
}

static int drain_node(struct leave *leave, blx_error *error)
{
	uint32_t drain_ms = leave->opts.drain_ms != 0 ? leave->opts.drain_ms : DRAIN_MS;
	int rv;

	begin_step(leave, BLX_LEAVE_DRAIN);
	rv = leave->drain->begin(leave->client, leave->name, 0, left_ms(leave), error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv; /* it is not a node, so it has no services */
	}
	rv = leave->drain->wait(leave->client, leave->name, drain_ms, error);
	restart_timeout(leave);
	return rv;
}

/* A leader hands over by itself once it has admitted its removal, so a refusal moves nothing. */
static int remove_member(const struct leave *leave, const json_t *status, blx_error *error)
{
	int rv;

	begin_step(leave, BLX_LEAVE_TRANSFER);
	rv = check_successor(leave, status, error);
	if (rv != 0) {
		return rv;
	}
	begin_step(leave, BLX_LEAVE_REMOVE);
	return (leave->opts.force ? blx_member_force_remove : blx_member_remove)(
		leave->client, leave->name, left_ms(leave), error);
}

static int run_steps(struct leave *leave, const json_t *status, blx_error *error)
{
	int rv = 0;

	leave->name = field_string(status, "name");
	if (leave->name[0] == '\0') {
		return blx__error_set(error, BLX_EPROTO, "the member did not report its name");
	}
	if (!leave->opts.force) {
		rv = check_majority(leave, status, error);
		rv = rv != 0 || leave->drain == NULL ? rv : drain_node(leave, error);
	}
	return rv != 0 ? rv : remove_member(leave, status, error);
}

int blx__leave(blx_client *client, const blx_leave_opts *opts, const struct blx__drain_calls *drain,
	blx_error *error)
{
	struct leave leave = {.client = client, .drain = drain};
	json_t *status;
	int rv;

	if (BLX__WRITE_OPTS(&leave.opts, opts, BLX_LEAVE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	restart_timeout(&leave);
	rv = read_status(&leave, &status, error);
	rv = rv != 0 ? rv : run_steps(&leave, status, error);
	json_decref(status);
	return rv;
}
