/* SPDX-License-Identifier: Apache-2.0 */
/* node run: runs a member until a signal stops it or it fails. */
#include "cli.h"
#include "dev.h"

#include <limits.h>
#include <unistd.h>

static const struct opt opts_run[] = {
	{"dev", 0, NULL, "run a temporary cluster of one, which needs no setup"},
	{"config", 0, "FILE", "file of \"key = value\" lines; the keys are these options"},
	{"data-dir", 0, "DIR", "data directory (/var/lib/blixard)"},
	{"socket", 0, "PATH", "socket for clients, or none (/run/blixard/blixard.sock)"},
	{"watermark", 0, "PATH",
		"file to detect a restored data directory, or none (SOCKET.watermark)"},
	{"listen", 0, "HOST:PORT", "address to listen at, if the other members use another one"},
	{"zone", 0, "ZONE", "where the member runs, such as eu/a; overrides \"node set\""},
	{"election-timeout-ms", 0, "N", "20 to 60000, the same on all members (1000)"},
	{"heartbeat-ms", 0, "N", "interval of heartbeats (a tenth of the election timeout)"},
	{"log-bytes", 0, "N", "limit of the log's disk space (64 MiB, less on a small disk)"},
	{"snapshot-bytes", 0, "N", "set --log-bytes to twice N, unless that is given"},
	{"snapshot-entries", 0, "N", "log entries that trigger a snapshot (100000)"},
	{"segment-bytes", 0, "N", "size of one log file (an eighth of the limit, at most 8 MiB)"},
	{"backup-dir", 0, "DIR", "take backups on a schedule, into this directory"},
	{"backup-every", 0, "TIME", "interval between backups (60m)"},
	{"backup-keep", 0, "N", "number of backups to keep (24)"},
	{"backup-command", 0, "COMMAND", "shell command to run after each backup; $1 is the file"},
	{"tls-dir", 0, "DIR", "directory of key.pem, ca.pem and crl.pem (the data directory)"},
	{"insecure-transport", 0, NULL,
		"allow connections without encryption, in trusted networks"},
	{"exit-when-removed", 0, NULL, "exit when removed from the cluster (the member idles)"},
	{"lease-reads", 0, NULL, "let a leader with a read lease answer consistent reads alone"},
	{"services", 0, NULL, "run services on this host: the member is a node"},
	OPT_RUN_DIR,
	{"unit-dir", 0, "DIR", "directory for drop-ins (/etc/systemd/system, or that of /run)"},
	{"allow-units", 0, "FILE", "the host's list of allowed units and commands"},
	{"manager", 0, "system|user", "the service manager (system)"},
	{"bus", 0, "ADDRESS", "bus address of the service manager, unix:path=..."},
	{"guard", 0, "PATH", "the command that acts as guard and gate (this one)"},
	{"agentd", 0, "PATH|none",
		"socket of blixard-agentd (used if it exists and the member is not root)"},
	{"vm-socket", 0, "PATH", "socket of blixard-helper vm (" BLX_VM_SOCKET ")"},
	{"logs-socket", 0, "PATH", "socket of blixard-helper logs (" BLX_LOGS_SOCKET ")"},
	{"migration-ports", 0, "FIRST-LAST",
		"TCP ports at which VMs arrive live (" BLX_MIGRATION_PORTS ")"},
	{"http", 0, "HOST:PORT|unix:PATH", "serve probes, metrics and JSON there (nowhere)"},
	{"http-tokens", 0, "FILE",
		"tokens for all routes but probes: lines of TOKEN [CREDENTIALS] [ROLE]"},
	{"http-key", 0, "FILE", "key and certificate for HTTPS, which is needed beyond loopback"},
	{"dns", 0, "IP:PORT", "answer DNS queries for service.blixard there (nowhere)"},
	{"log-level", 0, "error|warn|info|debug", "most detailed level to log (info)"},
	{0},
};

/* For a key and a value of each option, the log level of a development member, and NULL. */
#define SETTINGS_SIZE (2 * (sizeof opts_run / sizeof opts_run[0]) + 2)

/* Appends the options that are keys of the configuration. */
static void add_settings(const struct opt_args *args, const char **settings)
{
	while (*settings != NULL) {
		settings++;
	}
	for (const struct opt *opt = opts_run; opt->name != NULL; opt++) {
		if (opt_flag(args, opt->name) && strcmp(opt->name, "dev") != 0 &&
			strcmp(opt->name, "config") != 0) {
			*settings++ = opt->name;
			*settings++ = opt->arg != NULL ? opt_text(args, opt->name) : "yes";
		}
	}
}

/* settings may begin with defaults. */
static int run(const struct ctx *ctx, blx_daemon_opts opts, const char *settings[SETTINGS_SIZE])
{
	char own_path[PATH_MAX] = ""; /* this command is also the guard and the gate */
	blx_daemon *daemon = NULL;
	int code;

	add_settings(&ctx->args, settings);
	opts.settings = settings;
	opts.guard_command =
		readlink("/proc/self/exe", own_path, sizeof own_path - 1) > 0 ? own_path : NULL;
	opts.flags |= BLX_DAEMON_TRIM;
	if (blx_daemon_create(&opts, &daemon, ctx->error) != 0) {
		REFUSE_IF(ctx, ctx->error->code == BLX_EINVAL, "%s", ctx->error->message);
		return fail_with(ctx, ctx->error->code, "%s%s", ctx->error->message,
			opts.temporary_dir != NULL ? ", or set another TMPDIR" : "");
	}
	KEEP(ctx, daemon);
	stopper_start(ctx);
	code = blx_daemon_run(daemon, stopper_fd(), ctx->error);
	run_release(ctx); /* while the options of the daemon exist */
	/* BLX_ENOSYS: an option needs a feature that this build lacks. */
	return code == BLX_ENOSYS ? EXIT_USAGE : exit_code_of(code, ctx->error->outcome);
}

static void on_ready(blx_node *node, void *data)
{
	dev_greet(data);
}

/* The file and the environment describe the host's own member. */
static int run_dev(struct ctx *ctx)
{
	const char *settings[SETTINGS_SIZE] = {"log-level", "warn"};
	char dir[DEV_PATH_SIZE];
	blx_daemon_opts opts = {.size = sizeof opts,
		.flags = BLX_DAEMON_NO_ENVIRONMENT,
		.on_ready = on_ready,
		.data = ctx,
		.temporary_dir = dir};

	dev_prepare(ctx, dir);
	return run(ctx, opts, settings);
}

static int node_run(struct ctx *ctx)
{
	blx_daemon_opts opts = {.size = sizeof opts, .config_file = opt_text(&ctx->args, "config")};
	const char *settings[SETTINGS_SIZE] = {NULL};

	return opt_flag(&ctx->args, "dev") ? run_dev(ctx) : run(ctx, opts, settings);
}

const struct verb verb_node_run = {"node", "run", "", 0, 0, 0,
	.summary = "run a member until SIGTERM",
	.notes = "Options override the environment (BLIXARD_DATA_DIR and so on), which overrides\n"
		 "the file. Supports the notify and watchdog protocols of systemd.\n"
		 "To try things out, run \"blixard node run --dev\", and give --dev to other "
		 "verbs.\n",
	.opts = opts_run, .run = node_run};
