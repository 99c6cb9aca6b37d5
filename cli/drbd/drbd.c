/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that systemd and the kernel run for a DRBD resource. */
#include "drbd.h"

#include <poll.h>
#include <syslog.h>

#define RETRY_MS      500
#define PROMOTE_MS    30000 /* DRBD tries to connect every 10 s */
#define DEMOTE_MS     3000  /* udev opens the device for a moment after an unmount */
#define EXIT_OUTDATED 4     /* P_OUTDATED of linux/drbd.h: writes may go on */

static struct drbd drbd_init(struct ctx *ctx, const char *resource)
{
	const char *proc_file = opt_text(&ctx->args, OPT_PROC_FILE);

	REFUSE_IF(ctx, ctx->credentials != NULL, "DRBD needs the member of this host");
	REFUSE_IF(ctx, resource[0] == '\0' || resource[0] == '-' || drbd_is(resource, "all"),
		"\"%s\" is not the name of one resource", resource);
	return (struct drbd){.ctx = ctx,
		.resource = resource,
		.proc_file = proc_file != NULL ? proc_file : "/proc/drbd"};
}

static int drbd_finish(struct drbd *drbd, bool ok)
{
	if (!ok && drbd->ctx->json) {
		(void)fail_with(drbd->ctx, BLX_EFAILED, "DRBD %s: %s", drbd->resource, drbd->why);
	} else if (!ok) {
		drbd_report(drbd);
	}
	blx_record_free(drbd->record);
	free(drbd->output);
	return ok ? EXIT_OK : EXIT_FAILED;
}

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
	int64_t until_ms = ctx_now_ms() + patience_ms;
	bool is_final = false;

	while (!promote_once(drbd, &is_final)) {
		if (is_sync_target(&drbd->state)) {
			until_ms = ctx_now_ms() + patience_ms;
		}
		if (is_final || ctx_now_ms() >= until_ms) {
			return false;
		}
		drbd_report(drbd);
		(void)poll(NULL, 0, RETRY_MS);
	}
	return true;
}

VERB(drbd_promote, VERB_MEMBER | VERB_LONG)
{
	uint32_t patience_ms = ctx_left_or(ctx, PROMOTE_MS);
	struct drbd drbd = drbd_init(ctx, ctx->args.words[0]);

	return drbd_finish(&drbd, drbd_read_state(&drbd) && drbd_check_files(&drbd) &&
					  promote_patiently(&drbd, patience_ms));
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

VERB(drbd_demote, VERB_TIMEOUT)
{
	int64_t until_ms = ctx_now_ms() + ctx_left_or(ctx, DEMOTE_MS);
	struct drbd drbd = drbd_init(ctx, ctx->args.words[0]);
	bool ok;

	while (!(ok = demote_once(&drbd)) && ctx_now_ms() < until_ms) {
		(void)poll(NULL, 0, RETRY_MS / 2);
	}
	return drbd_finish(&drbd, ok);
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

VERB(drbd_fence_peer, VERB_MEMBER | VERB_LONG)
{
	const char *resource = getenv("DRBD_RESOURCE");
	const char *minor = getenv("DRBD_MINOR");
	struct drbd drbd;
	bool ok;

	if (resource == NULL || minor == NULL) {
		return fail_usage(ctx, "DRBD runs this, and sets DRBD_RESOURCE and DRBD_MINOR");
	}
	drbd = drbd_init(ctx, resource);
	drbd.uses_syslog = getenv("DRBD_CONF") != NULL; /* the kernel gives drbdadm no output */
	openlog("blixard-drbd", LOG_PID, LOG_DAEMON);
	(void)snprintf(drbd.minor, sizeof drbd.minor, "%s", minor);
	ok = fence_patiently(&drbd);
	if (!ok && drbd_is_connected(&drbd.state)) {
		(void)drbd_log(&drbd, "the peer is back, and needs no fencing");
	}
	(void)drbd_finish(&drbd, true);
	return ok ? EXIT_OUTDATED : EXIT_FAILED;
}

/* A Secondary that says goodbye spares its peer the timeout, during which writes wait. */
VERB(drbd_monitor, VERB_MEMBER | VERB_LONG)
{
	struct drbd drbd = drbd_init(ctx, ctx->args.words[0]);

	stopper_start(ctx);
	drbd_monitor_run(&drbd);
	return drbd_finish(&drbd,
		drbd_find(&drbd) && (!drbd_is(drbd.state.role, "Secondary") ||
					    DRBD_RUN(&drbd, "drbdsetup", "down", drbd.resource)));
}
