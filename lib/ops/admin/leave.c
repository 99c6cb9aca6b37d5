/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/status.h"
#include "ops/base/timeout.h"

#include <blixard/admin.h>
#include <poll.h>

#define DRAIN_MS 60000

/* The interval of checks whether another member leads. */
#define POLL_MS 50

struct leave {
	blx_client *client;
	blx_leave_opts opts;
	const char *name;
	int64_t deadline_ms;
};

static uint32_t left_ms(const struct leave *leave)
{
	return blx__timeout_left(leave->deadline_ms);
}

static void begin_step(const struct leave *leave, int step)
{
	if (leave->opts.on_step != NULL) {
		leave->opts.on_step(step, leave->name, leave->opts.data);
	}
}

/* The leader decides, but only after the drain. A member that must stay should keep its services.
 */
static int check_majority(const json_t *status, const char *name, blx_error *error)
{
	const json_t *member;
	unsigned voters = 0;
	unsigned connected = 0;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		if (blx__field_is(member, "role", "voter") &&
			!blx__field_is(member, "name", name)) {
			voters++;
			connected += json_is_true(json_object_get(member, "connected"));
		}
	}
	if (!blx__field_is(status, "role", "voter") || voters == 0 || 2 * connected > voters) {
		return 0;
	}
	return blx__error_set(error, BLX_ENOQUORUM,
		"the cluster would lose its majority: %s reaches %u of the %u remaining voters; "
		"bring the missing voters back or remove them first, or use --force",
		name, connected, voters);
}

static int drain(struct leave *leave, blx_error *error)
{
	uint32_t drain_ms = leave->opts.drain_ms != 0 ? leave->opts.drain_ms : DRAIN_MS;
	int rv;

	begin_step(leave, BLX_LEAVE_DRAIN);
	rv = blx_host_drain(leave->client, leave->name, 0, left_ms(leave), error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv; /* it is not a node, so it has no services */
	}
	rv = blx_host_drain_wait(leave->client, leave->name, drain_ms, error);
	leave->deadline_ms = blx__timeout_begin(leave->opts.timeout_ms);
	return rv;
}

static int wait_for_other_leader(const struct leave *leave, blx_error *error)
{
	for (;;) {
		json_t *status;
		int rv = blx__status_read(leave->client, left_ms(leave), &status, error);
		bool is_other = !blx__field_is(status, "leader", "") &&
				!blx__field_is(status, "leader", leave->name);

		json_decref(status);
		if (rv != 0 || is_other) {
			return rv;
		}
		if (left_ms(leave) <= POLL_MS) {
			return blx__error_set(error, BLX_ETIMEOUT,
				"leadership was transferred, but no new leader was seen in time; "
				"%s is "
				"still a member; try again",
				leave->name);
		}
		(void)poll(NULL, 0, POLL_MS);
	}
}

/* Reads the status again, because leadership may have changed during the drain. */
static int step_down(const struct leave *leave, blx_error *error)
{
	json_t *status;
	bool leads;
	int rv;

	begin_step(leave, BLX_LEAVE_TRANSFER);
	rv = blx__status_read(leave->client, left_ms(leave), &status, error);
	leads = blx__field_is(status, "state", "leader");
	json_decref(status);
	if (!leads) {
		return rv;
	}
	rv = blx_leader_transfer(leave->client, NULL, left_ms(leave), error);
	return rv != 0 ? rv : wait_for_other_leader(leave, error);
}

static int run_steps(struct leave *leave, const json_t *status, blx_error *error)
{
	int rv = 0;

	leave->name = blx__field_string(status, "name");
	if (leave->name[0] == '\0') {
		return blx__error_set(error, BLX_EPROTO, "the member did not report its name");
	}
	if (!leave->opts.force) {
		rv = check_majority(status, leave->name, error);
		rv = rv != 0 ? rv : drain(leave, error);
	}
	rv = rv != 0 ? rv : step_down(leave, error);
	if (rv != 0) {
		return rv;
	}
	begin_step(leave, BLX_LEAVE_REMOVE);
	return (leave->opts.force ? blx_member_force_remove : blx_member_remove)(
		leave->client, leave->name, left_ms(leave), error);
}

void blx_leave_opts_init(blx_leave_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_leave_opts)BLX_LEAVE_OPTS_INIT;
	}
}

int blx_member_leave(blx_client *client, const blx_leave_opts *opts, blx_error *error)
{
	struct leave leave = {.client = client};
	json_t *status;
	int rv;

	BLX__ENTER(error);
	if (BLX__WRITE_OPTS(&leave.opts, opts, BLX_LEAVE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	leave.deadline_ms = blx__timeout_begin(leave.opts.timeout_ms);
	rv = blx__status_read(client, left_ms(&leave), &status, error);
	rv = rv != 0 ? rv : run_steps(&leave, status, error);
	json_decref(status);
	return rv;
}
