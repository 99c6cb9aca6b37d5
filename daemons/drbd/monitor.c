/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the record in step with DRBD where DRBD calls no handler. It runs on both hosts.
 *
 * DRBD does not know the peer's node. So a node whose copy is in sync, but not listed, writes a
 * request with its UUID. A listed node that is in sync, and has that UUID, confirms the copy.
 */
#include "drbd.h"

#include <inttypes.h>
#include <poll.h>

#define POLL_MS        200
#define PASS_MS        1000
#define RETRY_MS       5000 /* for what starts a program, or reads all services */
#define REQUEST_TTL_MS 30000
#define REQUEST_SIZE   48
#define PATH_SIZE      (sizeof "/:drbd//" + 2 * (size_t)BLX_NAME_SIZE)

struct monitor {
	struct drbd *drbd;
	bool was_up;
	struct drbd_state seen;
	int64_t seen_ms; /* when the state last changed */
	int64_t find_ms; /* this and the next two: when the step is due */
	int64_t pass_ms;
	int64_t request_ms;
	uint64_t request_revision;
};

/* ---- current again -------------------------------------------------------------- */

/* With the revision, a request does not outlast a change of the owner or a loss of the peer. */
static bool request_format(struct drbd *drbd, char ret_request[REQUEST_SIZE])
{
	uint64_t uuid = 0;

	if (!drbd_read_uuid(drbd, &uuid)) {
		return false;
	}
	(void)snprintf(ret_request, REQUEST_SIZE, "%016" PRIX64 " %" PRIu64, uuid,
		blx_record_revision(drbd->record));
	return true;
}

static bool request_write(struct monitor *monitor)
{
	struct drbd *drbd = monitor->drbd;
	blx_write_opts opts = {
		sizeof opts, .timeout_ms = drbd->timeout_ms, .ttl_ms = REQUEST_TTL_MS};
	blx_error error = BLX_ERROR_INIT;
	char request[REQUEST_SIZE];
	char path[PATH_SIZE];

	if (monitor->request_revision == blx_record_revision(drbd->record) &&
		drbd_now_ms() < monitor->request_ms) {
		return true;
	}
	if (!request_format(drbd, request)) {
		return false;
	}
	(void)snprintf(path, sizeof path, "/:drbd/%s/%s", drbd->service, drbd->node);
	if (blx_put(drbd->client, path, request, strlen(request), &opts, NULL, &error) != 0) {
		return drbd_fail(drbd, "%s", error.message);
	}
	monitor->request_revision = blx_record_revision(drbd->record);
	monitor->request_ms = drbd_now_ms() + REQUEST_TTL_MS / 3;
	(void)drbd_log(
		drbd, "in sync; asked the peer to record the copy on %s as current", drbd->node);
	return true;
}

static bool request_answer(struct drbd *drbd, const blx_list_entry *entry)
{
	char own[REQUEST_SIZE];

	if (!request_format(drbd, own)) {
		return false;
	}
	if (entry->value_len != strlen(own) || memcmp(entry->value, own, entry->value_len) != 0) {
		return true;
	}
	return drbd_confirm(drbd, entry->name);
}

static bool requests_answer(struct drbd *drbd)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = drbd->timeout_ms};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_list *requests = NULL;
	char path[PATH_SIZE];
	bool ok = true;

	(void)snprintf(path, sizeof path, "/:drbd/%s", drbd->service);
	if (blx_list_children(drbd->client, path, &opts, &requests, &error) != 0) {
		return drbd_fail(drbd, "%s", error.message);
	}
	for (size_t i = 0; ok && blx_list_at(requests, i, &entry) == 0; i++) {
		if (entry.has_value && !drbd_is_listed(drbd, entry.name)) {
			ok = request_answer(drbd, &entry);
		}
	}
	blx_list_free(requests);
	return ok;
}

/* ---- outdated ------------------------------------------------------------------- */

static bool disk_misses_writes(const char *disk)
{
	return drbd_is(disk, "Diskless") || drbd_is(disk, "Failed") ||
	       drbd_is(disk, "Inconsistent") || drbd_is(disk, "Outdated");
}

static bool is_written(const struct drbd_state *state)
{
	return drbd_is_primary(state) || drbd_is(state->peer_role, "Primary");
}

/* Each disk is Diskless for a moment while its resource comes up or goes down. */
static bool own_copy_is_outdated(const struct drbd *drbd)
{
	const struct drbd_state *state = &drbd->state;

	if (drbd_is_connected(state)) {
		return is_written(state) && disk_misses_writes(state->disk) &&
		       drbd_is(state->peer_disk, "UpToDate");
	}
	return drbd_is(state->disk, "Outdated") || drbd_is(state->disk, "Inconsistent") ||
	       drbd_is_unconfirmed(drbd);
}

/* Without a connection the peer may have been promoted since, so only the owner speaks. */
static bool peer_copy_is_outdated(const struct drbd *drbd)
{
	const struct drbd_state *state = &drbd->state;

	if (state->has_differences) { /* the service reads the Primary's blocks */
		return drbd_is_primary(state);
	}
	return is_written(state) && drbd_is(state->disk, "UpToDate") &&
	       disk_misses_writes(state->peer_disk) &&
	       (drbd_is_connected(state) || drbd_is_owner(drbd));
}

/* The handler has died or given up, and DRBD does not call it again. */
static bool writes_resume(struct drbd *drbd)
{
	if (!drbd_fence(drbd)) {
		return drbd_fail(drbd, "writes stay suspended: %s", drbd->why);
	}
	if (!drbd_read_state(drbd)) {
		return false;
	}
	return !drbd_awaits_fencing(&drbd->state) ||
	       DRBD_RUN(drbd, "drbdsetup", "resume-io", drbd->minor);
}

/* ---- the loop ------------------------------------------------------------------- */

/* The record is read before the state. So a write that rests on a state from before the peer was
 * lost has a revision from before drbd_fence(), and fails after it. */
static bool monitor_pass(struct monitor *monitor)
{
	struct drbd *drbd = monitor->drbd;
	const char *other;

	if (drbd_awaits_fencing(&drbd->state) && drbd_now_ms() - monitor->seen_ms >= RETRY_MS) {
		return writes_resume(drbd);
	}
	if (!drbd_load(drbd, BLX_READ_LOCAL) || !drbd_read_state(drbd)) {
		return false;
	}
	other = drbd_other_node(drbd);
	if (!drbd_is_listed(drbd, drbd->node)) {
		return other == NULL || !drbd_has_stamp(drbd) || !drbd_is_in_sync(&drbd->state) ||
		       request_write(monitor);
	}
	if (drbd_is_in_sync(&drbd->state)) {
		return requests_answer(drbd);
	}
	if (other != NULL && !drbd_is_accepted(drbd) && own_copy_is_outdated(drbd)) {
		return drbd_keep_only(drbd, other);
	}
	return other == NULL || !peer_copy_is_outdated(drbd) || drbd_keep_only(drbd, drbd->node);
}

/* Brings the resource up once. What the operator takes down later stays down. */
static bool resource_find(struct monitor *monitor)
{
	struct drbd *drbd = monitor->drbd;

	monitor->find_ms = drbd_now_ms() + RETRY_MS;
	if (!drbd_find(drbd)) {
		return false;
	}
	if (!monitor->was_up && drbd_needs_adjust(&drbd->state) &&
		(!DRBD_RUN(drbd, "drbdadm", "adjust", drbd->resource) || !drbd_find(drbd))) {
		return false;
	}
	monitor->was_up = true;
	return true;
}

static void state_log(struct drbd *drbd)
{
	const struct drbd_state *state = &drbd->state;

	if (!drbd_is_up(state)) {
		(void)drbd_log(drbd, "down");
		return;
	}
	if (state->has_differences) {
		(void)drbd_log(drbd,
			"a verify has found blocks that differ; to resync them, run \"drbdadm "
			"disconnect %s\" and \"drbdadm connect %s\" on the Secondary",
			drbd->resource, drbd->resource);
		return;
	}
	(void)drbd_log(drbd, "%s %s/%s %s/%s%s%s", state->connection, state->role, state->peer_role,
		state->disk, state->peer_disk, state->is_suspended ? ", suspended" : "",
		drbd_is(state->connection, "StandAlone") && !drbd_is(state->disk, "Diskless")
			? "; if it stays so, see \"Split brain\" in data.md"
			: "");
}

static void monitor_poll(struct monitor *monitor)
{
	struct drbd *drbd = monitor->drbd;

	if (!drbd_read_state(drbd) ||
		((!monitor->was_up || !drbd_is_up(&drbd->state)) &&
			drbd_now_ms() >= monitor->find_ms && !resource_find(monitor))) {
		drbd_report(drbd);
	}
	if (memcmp(&monitor->seen, &drbd->state, sizeof drbd->state) != 0) {
		monitor->seen = drbd->state;
		monitor->seen_ms = drbd_now_ms();
		monitor->pass_ms = 0;
		state_log(drbd);
	}
	if (drbd_is_up(&drbd->state) && drbd_now_ms() >= monitor->pass_ms) {
		if (!monitor_pass(monitor)) {
			drbd_report(drbd);
		}
		monitor->pass_ms =
			drbd_now_ms() + (drbd->tie >= DRBD_TIE_ALLOWED ? PASS_MS : RETRY_MS);
	}
}

/* A Secondary that says goodbye spares its peer the timeout, during which writes wait. */
bool drbd_monitor_run(struct drbd *drbd, int stop_fd)
{
	struct monitor monitor = {.drbd = drbd};
	struct pollfd stop = {.fd = stop_fd, .events = POLLIN};

	for (int wait_ms = 0; poll(&stop, 1, wait_ms) <= 0; wait_ms = POLL_MS) {
		monitor_poll(&monitor);
	}
	return drbd_find(drbd) && (!drbd_is(drbd->state.role, "Secondary") ||
					  DRBD_RUN(drbd, "drbdsetup", "down", drbd->resource));
}
