/* SPDX-License-Identifier: Apache-2.0 */
/* node run: runs a member until a signal stops it or it fails. */
#include "cli.h"
#include "config.h"
#include "dev.h"
#include "journal.h"
#include "notify.h"
#include "recorder.h"
#include "trim.h"
#include "watchdog.h"

#include <blixard/http.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

/* Limits the wait for the transfer of leadership during shutdown. */
#define STOP_TIMEOUT_MS 5000
/* The interval of status checks until the member has caught up. Progress has no callback. */
#define CATCH_UP_POLL_MS 50
/* The interval after that. Changes have a callback; this only limits the age of the term in the
 * status. */
#define LOOK_POLL_MS 1000
/* The start timeout for recovery, which reads snapshot and log without reporting progress. */
#define RECOVERY_MAX_US (UINT64_C(600) * 1000000)
#define CATCH_UP_MAX_US (UINT64_C(30) * 1000000)
/* The interval of checks during a handover of services, and the stop timeout that is kept ahead. */
#define HAND_OVER_POLL_MS 10
#define HAND_OVER_MAX_US  (UINT64_C(30) * 1000000)

struct run {
	const struct ctx *ctx; /* borrowed */
	struct config config;
	blx_node *node;
	int wake_fd; /* eventfd that wakes the main loop */
	struct watchdog watchdog;
	struct trim trim;
	bool is_ready;
	int64_t extended_ms; /* time of the last request for more time */
	char status[256];    /* last status sent to systemd */
	char own_path[4096];
	char watermark_path[256]; /* the path of a socket is shorter */
};

/* Called on the loop thread. */
static void on_change(blx_node *node, void *data)
{
	struct run *run = data;

	(void)eventfd_write(run->wake_fd, 1); /* if it is full, a wake-up is pending */
}

/* ---- telling systemd ------------------------------------------------------------- */

static void describe(const blx_node_state *state, char *text, size_t size)
{
	if (state->is_removed) {
		(void)snprintf(text, size, "removed from the cluster, idle");
	} else if (!state->is_caught_up) {
		(void)snprintf(text, size,
			"catching up at index %" PRIu64 ", term %" PRIu64 ", %s%s",
			state->applied_index, state->term,
			state->leader[0] != '\0' ? "leader " : "no leader", state->leader);
	} else if (state->is_leader) {
		(void)snprintf(text, size, "leader of term %" PRIu64, state->term);
	} else if (state->leader[0] != '\0') {
		(void)snprintf(
			text, size, "follower of %s, term %" PRIu64, state->leader, state->term);
	} else {
		(void)snprintf(
			text, size, "no leader, local reads only, term %" PRIu64, state->term);
	}
}

static void tell_status(struct run *run, const blx_node_state *state)
{
	char text[sizeof run->status];

	describe(state, text, sizeof text);
	if (strcmp(text, run->status) != 0) {
		(void)snprintf(run->status, sizeof run->status, "%s", text);
		(void)notify("STATUS=%s", text);
	}
}

static void tell_ready(struct run *run, const blx_node_state *state, int64_t now)
{
	if (run->is_ready) {
		return;
	}
	if (state->is_caught_up) {
		run->is_ready = true;
		(void)notify("READY=1");
		journal(BLX_LOG_INFO, "member %s ready, term %" PRIu64 ", revision %" PRIu64,
			state->name, state->term, state->revision);
		if (opt_flag(&run->ctx->args, "dev")) {
			dev_greet(run->ctx);
		}
	} else if (now - run->extended_ms >= 1000) {
		run->extended_ms = now;
		(void)notify("EXTEND_TIMEOUT_USEC=%" PRIu64, CATCH_UP_MAX_US);
	}
}

/* ---- running ----------------------------------------------------------------------- */

static void wait_for_something(struct run *run, int64_t now)
{
	struct pollfd fds[] = {{run->wake_fd, POLLIN, 0}, {stopper_fd(), POLLIN, 0}};
	int wait = run->is_ready ? LOOK_POLL_MS : CATCH_UP_POLL_MS;
	int due = watchdog_wait_ms(&run->watchdog, now);
	uint64_t count;

	if (poll(fds, 2, due >= 0 && due < wait ? due : wait) > 0 &&
		read(run->wake_fd, &count, sizeof count) < 0) {
		return; /* another reader took the count; harmless */
	}
}

/* Serves until a signal (exit code 0) or until the member fails (exit code 1). */
static int look_after(struct run *run)
{
	while (stopper_signal() == 0) {
		blx_node_state state = {.size = sizeof state};
		blx_error error = BLX_ERROR_INIT;
		int64_t now = ctx_now_ms();

		if (blx_node_failure(run->node, &error) != 0) {
			journal(BLX_LOG_ERROR, "the member has failed: %s: %s",
				blx_strerror(error.code), error.message);
			(void)notify("STATUS=failed: %s", error.message);
			return EXIT_FAILED;
		}
		if (blx_node_state_get(run->node, &state) == 0) {
			tell_ready(run, &state, now);
			tell_status(run, &state);
			trim_tick(&run->trim, state.revision + state.shard_revisions, now);
		}
		if (state.is_removed && run->config.exit_when_removed) {
			journal(BLX_LOG_WARN, "stopping: removed from the cluster");
			return EXIT_OK;
		}
		watchdog_tick(&run->watchdog, now);
		wait_for_something(run, now);
	}
	journal(BLX_LOG_INFO, "stopping: %s", strsignal(stopper_signal()));
	return EXIT_OK;
}

/* Stays while the host shuts down and its services stop. The member limits that time itself. */
static void hand_over(struct run *run)
{
	run->extended_ms = ctx_now_ms();
	while (blx_node_hand_over(run->node, NULL) == BLX_EBUSY) {
		int64_t now = ctx_now_ms();

		if (now - run->extended_ms >= 1000) {
			run->extended_ms = now;
			(void)notify("STATUS=handing services over\nEXTEND_TIMEOUT_USEC=%" PRIu64,
				HAND_OVER_MAX_US);
		}
		(void)poll(NULL, 0, HAND_OVER_POLL_MS);
	}
}

/* Logs a failure of the start, with the line of the file that has caused it. */
static int fail_start(const struct run *run, const char *step, const blx_error *error)
{
	char origin[CONFIG_FAULT_SIZE];

	journal(BLX_LOG_ERROR, "%s%s%s: %s", config_blame(&run->config, error->message, origin),
		step, blx_strerror(error->code), error->message);
	return exit_code_of(error->code, error->outcome);
}

static int schedule_backups(const struct run *run)
{
	blx_backup_opts opts = BLX_BACKUP_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;

	opts.dir = run->config.backup_dir;
	opts.command = run->config.backup_command;
	opts.every_ms = run->config.backup_every_ms;
	opts.keep = (uint32_t)run->config.backup_keep;
	if (opts.dir == NULL || blx_node_schedule_backups(run->node, &opts, &error) == 0) {
		return EXIT_OK;
	}
	return fail_start(run, "backup-dir: ", &error);
}

static int start_and_look_after(struct run *run)
{
	blx_error error = BLX_ERROR_INIT;
	int rv;

	if (blx_node_start(run->node, &error) != 0) {
		return fail_start(run, "start: ", &error);
	}
	watchdog_init(&run->watchdog, blx_node_client(run->node), run->wake_fd);
	rv = schedule_backups(run);
	rv = rv != EXIT_OK ? rv : look_after(run);
	(void)notify("STOPPING=1\nSTATUS=stopping");
	if (rv == EXIT_OK) {
		hand_over(run);
	}
	if (blx_node_stop(run->node, STOP_TIMEOUT_MS, &error) != 0) {
		journal(BLX_LOG_ERROR, "stop: %s: %s", blx_strerror(error.code), error.message);
		return EXIT_FAILED;
	}
	return rv;
}

/* Returns the path of this command, which is also the guard and the gate. NULL: unknown. */
static const char *own_path(struct run *run)
{
	ssize_t len = readlink("/proc/self/exe", run->own_path, sizeof run->own_path - 1);

	if (len <= 0) {
		return NULL;
	}
	run->own_path[len] = '\0';
	return run->own_path;
}

/* Returns NULL for no watermark. A development member leaves no file behind. */
static const char *watermark_path(struct run *run)
{
	const struct config *config = &run->config;

	if (config->watermark != NULL) {
		return strcmp(config->watermark, "none") != 0 ? config->watermark : NULL;
	}
	if (config->socket == NULL || opt_flag(&run->ctx->args, "dev")) {
		return NULL;
	}
	(void)snprintf(
		run->watermark_path, sizeof run->watermark_path, "%s.watermark", config->socket);
	return run->watermark_path;
}

static int open_node(struct run *run)
{
	const struct config *config = &run->config;
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char step[CONFIG_FAULT_SIZE] = "";

	opts.data_dir = config->data_dir;
	opts.socket_path = config->socket;
	opts.watermark_path = watermark_path(run);
	opts.listen = config->listen;
	opts.zone = config->zone;
	opts.flags = (config->insecure_transport ? (uint32_t)BLX_NODE_INSECURE_TRANSPORT : 0u) |
		     (config->lease_reads ? (uint32_t)BLX_NODE_LEASE_READS : 0u) |
		     (config->services ? (uint32_t)BLX_NODE_SERVICES : 0u);
	opts.election_timeout_ms = (uint32_t)config->election_timeout_ms;
	opts.heartbeat_ms = (uint32_t)config->heartbeat_ms;
	opts.log_bytes = config_log_bytes(config);
	opts.snapshot_entries = config->snapshot_entries;
	opts.segment_bytes = config->segment_bytes;
	opts.run_dir = config->run_dir;
	opts.unit_dir = config->unit_dir;
	opts.allow_file = config->allow_units;
	opts.manager = config->manager;
	opts.bus_address = config->bus;
	opts.guard_command = config->guard != NULL ? config->guard : own_path(run);
	opts.tls_dir = config->tls_dir;
	opts.agentd_socket =
		config->agentd != NULL && strcmp(config->agentd, "none") == 0 ? "" : config->agentd;
	opts.vm_socket = config->vm_socket;
	opts.logs_socket = config->logs_socket;
	opts.on_change = on_change;
	opts.data = run;
	(void)notify("STATUS=recovering\nEXTEND_TIMEOUT_USEC=%" PRIu64, RECOVERY_MAX_US);
	if (blx_node_create(&opts, &run->node, &error) == 0) {
		return EXIT_OK;
	}
	if (!out_says(error.message, config->data_dir)) {
		(void)snprintf(step, sizeof step, "open %s: ", config->data_dir);
	}
	return fail_start(run, step, &error);
}

/* HTTP begins first, so that a wrong option ends the command before the member takes part. */
static int serve(struct run *run)
{
	blx_http_opts opts = {.size = sizeof opts,
		.address = run->config.http,
		.tokens_file = run->config.http_tokens,
		.key_file = run->config.http_key};
	blx_error error = BLX_ERROR_INIT;
	blx_http *http = NULL;
	int rv;

	if (opts.address != NULL &&
		blx_http_start(blx_node_client(run->node), &opts, &http, &error) != 0) {
		char origin[CONFIG_FAULT_SIZE];

		journal(BLX_LOG_ERROR, "%s%s", config_blame(&run->config, error.message, origin),
			error.message);
		return error.code == BLX_EINVAL || error.code == BLX_ENOSYS ? EXIT_USAGE
									    : EXIT_FAILED;
	}
	rv = start_and_look_after(run);
	blx_http_free(http);
	return rv;
}

static int run_member(struct run *run)
{
	int rv = stopper_start(run->ctx);

	rv = rv != 0 ? rv : open_node(run);
	if (rv == EXIT_OK) {
		recorder_attach(run->node, &run->config);
		rv = serve(run);
		blx_node_free(run->node);
	}
	return rv;
}

static int run_configured(struct run *run)
{
	const struct config *config = &run->config;
	int rv;

	if (config->http == NULL && (config->http_tokens != NULL || config->http_key != NULL)) {
		return fail_usage(run->ctx, "--http-tokens and --http-key require --http ADDRESS");
	}
	if (config->backup_dir == NULL &&
		(config->backup_command != NULL || config->backup_every_ms != 0 ||
			config->backup_keep != 0)) {
		return fail_usage(run->ctx,
			"--backup-every, --backup-keep and --backup-command require "
			"--backup-dir DIR");
	}
	journal_start(config->log_level);
	if (config->warnings[0] != '\0') {
		journal(BLX_LOG_WARN, "%s", config->warnings);
	}
	run->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (run->wake_fd < 0) {
		return fail_with(run->ctx, BLX_EIO, "create an eventfd: %s", strerror(errno));
	}
	recorder_start(config->data_dir);
	rv = run_member(run);
	recorder_stop();
	(void)close(run->wake_fd);
	return rv;
}

static int run_dev(struct run *run)
{
	struct dev dev;
	int rv = dev_init(&dev, run->ctx, &run->config);

	if (rv == 0) {
		rv = run_configured(run);
		dev_finish(&dev);
		config_finish(&run->config);
	}
	return rv;
}

static int node_run(struct ctx *ctx)
{
	char fault[CONFIG_FAULT_SIZE];
	struct run run = {.ctx = ctx};
	int rv;

	if (opt_flag(&ctx->args, "dev")) {
		return run_dev(&run);
	}
	if (config_load(&ctx->args, &run.config, fault) != 0) {
		return fail_usage(ctx, "%s", fault);
	}
	rv = run_configured(&run);
	config_finish(&run.config);
	return rv;
}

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
	{"http", 0, "HOST:PORT|unix:PATH", "serve probes, metrics and JSON there (nowhere)"},
	{"http-tokens", 0, "FILE",
		"bearer tokens for all routes but probes: lines of TOKEN [CREDENTIALS]"},
	{"http-key", 0, "FILE", "key and certificate for HTTPS, which is needed beyond loopback"},
	{"log-level", 0, "error|warn|info|debug", "most detailed level to log (info)"},
	{0},
};

const struct verb verb_node_run = {"node", "run", "", 0, 0, 0,
	.summary = "run a member until SIGTERM",
	.notes = "Options override the environment (BLIXARD_DATA_DIR and so on), which overrides\n"
		 "the file. Supports the notify and watchdog protocols of systemd.\n"
		 "To try things out, run \"blixard node run --dev\", and give --dev to other "
		 "verbs.\n",
	.opts = opts_run, .run = node_run};
