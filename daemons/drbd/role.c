/* SPDX-License-Identifier: Apache-2.0 */
/* Promotes and demotes the resource, and fences its peer. */
#include "drbd.h"

#include <poll.h>

#define RETRY_MS 500

/* ---- the role ------------------------------------------------------------------- */

/* A copy that is up can be promoted, also if its address is missing. */
static bool resource_bring_up(struct drbd *drbd)
{
	char why[sizeof drbd->why] = "it is down after \"drbdadm adjust\"";

	if (!drbd_find(drbd)) {
		return false;
	}
	if (!drbd_needs_adjust(&drbd->state)) {
		return true;
	}
	if (!DRBD_RUN(drbd, "drbdadm", "adjust", drbd->resource)) {
		memcpy(why, drbd->why, sizeof why);
	}
	return drbd_find(drbd) && (drbd_is_up(&drbd->state) || drbd_fail(drbd, "%s", why));
}

/* Only the operator's word makes DRBD use a disk that it knows to be Outdated. */
static bool role_take(struct drbd *drbd)
{
	bool forces = drbd_is(drbd->state.disk, "Outdated") && drbd_is_accepted(drbd);

	if (!drbd_is_in_sync(&drbd->state) && !drbd_fence(drbd)) {
		return false;
	}
	if (!DRBD_RUN(drbd, "drbdsetup", "primary", drbd->minor, forces ? "--force" : NULL)) {
		return false;
	}
	(void)snprintf(drbd->why, sizeof drbd->why, "promoted for %s%s; it was %s %s/%s",
		drbd->service, forces ? " by force, as the copy was accepted" : "",
		drbd->state.connection, drbd->state.disk, drbd->state.peer_disk);
	drbd_report(drbd); /* replaces the cause of a wait */
	return true;
}

/* Sets *is_final if waiting does not help. */
static bool promote_once(struct drbd *drbd, bool *is_final)
{
	if (!drbd_read_state(drbd) || (!drbd_is_up(&drbd->state) && !resource_bring_up(drbd))) {
		return false;
	}
	if (!drbd_load(drbd, BLX_READ_LINEARIZABLE)) {
		return false;
	}
	if (!drbd_check_owner(drbd)) {
		*is_final = true;
		return false;
	}
	if (!drbd_read_state(drbd) || !drbd_check_disk(drbd)) {
		return false;
	}
	if (drbd_is(drbd->state.peer_role, "Primary")) {
		return drbd_fail(drbd,
			"the peer is Primary; unmount it there, and run \"drbdadm secondary %s\"",
			drbd->resource);
	}
	if (!drbd_check_kernel(drbd)) {
		*is_final = true;
		return false;
	}
	return role_take(drbd);
}

static bool is_sync_target(const struct drbd_state *state)
{
	return drbd_is(state->connection, "SyncTarget");
}

static bool promote_patiently(struct drbd *drbd, uint32_t patience_ms)
{
	int64_t until_ms = drbd_now_ms() + patience_ms;
	bool is_final = false;

	while (!promote_once(drbd, &is_final)) {
		if (is_sync_target(&drbd->state)) {
			until_ms = drbd_now_ms() + patience_ms;
		}
		if (is_final || drbd_now_ms() >= until_ms) {
			return false;
		}
		drbd_report(drbd);
		(void)poll(NULL, 0, RETRY_MS);
	}
	return true;
}

bool drbd_role_promote(struct drbd *drbd, uint32_t patience_ms)
{
	return drbd_read_state(drbd) && drbd_check_files(drbd) &&
	       promote_patiently(drbd, patience_ms);
}

/* It asks the kernel also if the role is Secondary: the promotion of a killed start may be pending,
 * and the kernel serves the two requests in order. */
static bool demote_once(struct drbd *drbd)
{
	if (!drbd_find(drbd)) {
		return false;
	}
	if (!drbd_is_up(&drbd->state)) {
		return true;
	}
	if (!DRBD_RUN(drbd, "drbdsetup", "secondary", drbd->minor) || !drbd_read_state(drbd)) {
		return drbd_fail(drbd, "not demoted; see \"fuser -vm /dev/drbd%s\": %s",
			drbd->minor, drbd->why);
	}
	return !drbd_is_primary(&drbd->state) || drbd_fail(drbd, "it is still Primary");
}

bool drbd_role_demote(struct drbd *drbd, uint32_t patience_ms)
{
	int64_t until_ms = drbd_now_ms() + patience_ms;
	bool ok;

	while (!(ok = demote_once(drbd)) && drbd_now_ms() < until_ms) {
		(void)poll(NULL, 0, RETRY_MS / 2);
	}
	return ok;
}

/* ---- the handler ---------------------------------------------------------------- */

/* DRBD calls the handler for a Secondary when that is to be promoted without a connection. */
static bool fence_once(struct drbd *drbd)
{
	if (!drbd_read_state(drbd)) {
		return false;
	}
	if (!drbd_is_primary(&drbd->state) &&
		(!drbd_load(drbd, BLX_READ_LINEARIZABLE) || !drbd_check_owner(drbd) ||
			!drbd_check_disk(drbd))) {
		return false;
	}
	return drbd_fence(drbd);
}

static bool fence_patiently(struct drbd *drbd)
{
	while (!fence_once(drbd)) {
		(void)drbd_log(
			drbd, "the peer is not fenced, so nothing may be written: %s", drbd->why);
		if (drbd_awaits_fencing(&drbd->state)) {
			(void)poll(NULL, 0, RETRY_MS);
		}
		if (!drbd_read_state(drbd) || !drbd_awaits_fencing(&drbd->state)) {
			return false;
		}
	}
	return true;
}

bool drbd_handler_run(struct drbd *drbd, const char *minor)
{
	bool ok;

	(void)snprintf(drbd->minor, sizeof drbd->minor, "%s", minor);
	ok = fence_patiently(drbd);
	if (!ok && drbd_is_connected(&drbd->state)) {
		(void)drbd_log(drbd, "the peer is back, and needs no fencing");
	}
	return ok;
}
