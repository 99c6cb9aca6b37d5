/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that systemd and the kernel run for a DRBD resource. daemons/drbd does their work. */
#include "../../daemons/drbd/drbd.h"
#include "cli.h"

#include <syslog.h>

#define PROMOTE_MS    30000 /* DRBD tries to connect every 10 s */
#define DEMOTE_MS     3000  /* udev opens the device for a moment after an unmount */
#define EXIT_OUTDATED 4     /* P_OUTDATED of linux/drbd.h: writes may go on */

static bool on_connect(struct drbd *drbd)
{
	struct ctx *ctx = drbd->data;

	if (ctx->client == NULL) {
		ctx_connect_briefly(ctx, ctx->timeout_ms);
	}
	drbd->client = ctx->client;
	return ctx->client != NULL || drbd_fail(drbd, "no member answers at %s", ctx->socket);
}

static void on_print(const struct drbd *drbd, const char *line)
{
	hint(drbd->data, "DRBD %s: %s", drbd->resource, line);
}

static struct drbd drbd_init(struct ctx *ctx, const char *resource)
{
	const char *proc_file = opt_text(&ctx->args, OPT_PROC_FILE);

	REFUSE_IF(ctx, ctx->credentials != NULL, "DRBD needs the member of this host");
	REFUSE_IF(ctx, resource[0] == '\0' || resource[0] == '-' || drbd_is(resource, "all"),
		"\"%s\" is not the name of one resource", resource);
	return (struct drbd){.connect = on_connect,
		.print = on_print,
		.data = ctx,
		.timeout_ms = ctx->timeout_ms,
		.resource = resource,
		.proc_file = proc_file != NULL ? proc_file : "/proc/drbd"};
}

static int drbd_exit(struct ctx *ctx, struct drbd *drbd, bool ok)
{
	if (!ok && ctx->json) {
		(void)fail_with(ctx, BLX_EFAILED, "DRBD %s: %s", drbd->resource, drbd->why);
	} else if (!ok) {
		drbd_report(drbd);
	}
	drbd_finish(drbd);
	return ok ? EXIT_OK : EXIT_FAILED;
}

VERB(drbd_promote, VERB_MEMBER | VERB_LONG)
{
	uint32_t patience_ms = ctx_left_or(ctx, PROMOTE_MS);
	struct drbd drbd = drbd_init(ctx, ctx->args.words[0]);

	return drbd_exit(ctx, &drbd, drbd_role_promote(&drbd, patience_ms));
}

VERB(drbd_demote, VERB_TIMEOUT)
{
	uint32_t patience_ms = ctx_left_or(ctx, DEMOTE_MS);
	struct drbd drbd = drbd_init(ctx, ctx->args.words[0]);

	return drbd_exit(ctx, &drbd, drbd_role_demote(&drbd, patience_ms));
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
	ok = drbd_handler_run(&drbd, minor);
	drbd_finish(&drbd);
	return ok ? EXIT_OUTDATED : EXIT_FAILED;
}

VERB(drbd_monitor, VERB_MEMBER | VERB_LONG)
{
	struct drbd drbd = drbd_init(ctx, ctx->args.words[0]);

	stopper_start(ctx);
	return drbd_exit(ctx, &drbd, drbd_monitor_run(&drbd, stopper_fd()));
}
