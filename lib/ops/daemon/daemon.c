/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a member until its program stops it or it fails. */
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/status.h"
#include "ops/base/stop.h"
#include "ops/base/timeout.h"
#include "ops/daemon/await_host.h"
#include "ops/daemon/config.h"
#include "ops/daemon/journal.h"
#include "core/base/notify.h"
#include "ops/daemon/recorder.h"
#include "ops/daemon/start_limit.h"
#include "ops/daemon/temporary.h"
#include "ops/daemon/trim.h"
#include "ops/daemon/watchdog.h"

#include <blixard/discovery.h>
#include <blixard/http.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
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

struct blx_daemon {
	blx_daemon_opts opts; /* its strings are no longer valid */
	struct config config;
	struct temporary temporary;
};

struct run {
	const blx_daemon_opts *opts;
	const struct config *config;
	blx_error error; /* the last failure */
	blx_node *node;
	int stop_fd;
	int wake_fd; /* eventfd that wakes the main loop */
	struct watchdog watchdog;
	struct trim trim;
	bool is_ready;
	int64_t extended_ms;      /* time of the last request for more time */
	char status[256];         /* last status sent to systemd */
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

/* A sole voter leads at once, and has caught up when its log has taken one entry. */
static bool waits_for_space(const struct run *run, const blx_node_state *state)
{
	json_t *status = NULL;
	bool is_full;

	if (state->is_leader && !state->is_caught_up) {
		(void)blx__status_read(blx_node_client(run->node), LOOK_POLL_MS, &status, NULL);
	}
	is_full = strcmp(blx__field_string(json_object_get(status, "disk"), "state"), "full") == 0;
	json_decref(status);
	return is_full;
}

static void tell_status(struct run *run, const blx_node_state *state)
{
	char text[sizeof run->status];

	if (waits_for_space(run, state)) {
		(void)snprintf(text, sizeof text, "waiting for its disk: %.200s is full",
			run->config->data_dir);
	} else {
		describe(state, text, sizeof text);
	}
	if (strcmp(text, run->status) != 0) {
		(void)snprintf(run->status, sizeof run->status, "%s", text);
		(void)blx__notify("STATUS=%s", text);
	}
}

static void tell_ready(struct run *run, const blx_node_state *state, int64_t now)
{
	if (run->is_ready) {
		return;
	}
	if (state->is_caught_up) {
		run->is_ready = true;
		(void)blx__notify("READY=1");
		blx__journal(BLX_LOG_INFO, "member %s ready, term %" PRIu64 ", revision %" PRIu64,
			state->name, state->term, state->revision);
		if (run->opts->on_ready != NULL) {
			run->opts->on_ready(run->node, run->opts->data);
		}
	} else if (now - run->extended_ms >= 1000) {
		run->extended_ms = now;
		(void)blx__notify("EXTEND_TIMEOUT_USEC=%" PRIu64, CATCH_UP_MAX_US);
	}
}

/* ---- running ----------------------------------------------------------------------- */

static void wait_for_something(struct run *run, int64_t now)
{
	struct pollfd fds[] = {{run->wake_fd, POLLIN, 0}, {run->stop_fd, POLLIN, 0}};
	int wait = run->is_ready ? LOOK_POLL_MS : CATCH_UP_POLL_MS;
	int due = blx__watchdog_wait_ms(&run->watchdog, now);
	uint64_t count;

	if (poll(fds, 2, due >= 0 && due < wait ? due : wait) > 0 &&
		read(run->wake_fd, &count, sizeof count) < 0) {
		return; /* another reader took the count; harmless */
	}
}

static void log_stop(int stop_fd)
{
	unsigned char number = 0;
	bool is_signal = read(stop_fd, &number, 1) == 1 && number > 0 && number < NSIG;

	blx__journal(BLX_LOG_INFO, "stopping%s%s", is_signal ? ": " : "",
		is_signal ? strsignal(number) : "");
}

/* Logs a failure of the running member. */
static int fail_running(struct run *run, const char *step, const blx_error *cause)
{
	blx__journal(BLX_LOG_ERROR, "%s: %s: %s", step, blx_strerror(cause->code), cause->message);
	return blx__error_set(&run->error, BLX_EUNAVAILABLE, "%s: %s: %s", step,
		blx_strerror(cause->code), cause->message);
}

/* Serves until the program stops the member, or the member fails. */
static int look_after(struct run *run)
{
	while (!blx__is_readable(run->stop_fd)) {
		blx_node_state state = {.size = sizeof state};
		blx_error error = BLX_ERROR_INIT;
		int64_t now = blx__timeout_clock_ms();

		if (blx_node_failure(run->node, &error) != 0) {
			(void)blx__notify("STATUS=failed: %s", error.message);
			return fail_running(run, "the member has failed", &error);
		}
		if (blx_node_state_get(run->node, &state) == 0) {
			tell_ready(run, &state, now);
			tell_status(run, &state);
			if ((run->opts->flags & BLX_DAEMON_TRIM) != 0) {
				blx__trim_tick(
					&run->trim, state.revision + state.shard_revisions, now);
			}
		}
		if (state.is_removed && run->config->exit_when_removed) {
			blx__journal(BLX_LOG_WARN, "stopping: removed from the cluster");
			return 0;
		}
		blx__watchdog_tick(&run->watchdog, now);
		wait_for_something(run, now);
	}
	log_stop(run->stop_fd);
	return 0;
}

/* Stays while the host shuts down and its services stop. The member limits that time itself. */
static void hand_over(struct run *run)
{
	run->extended_ms = blx__timeout_clock_ms();
	while (blx_node_hand_over(run->node, NULL) == BLX_EBUSY) {
		int64_t now = blx__timeout_clock_ms();

		if (now - run->extended_ms >= 1000) {
			run->extended_ms = now;
			(void)blx__notify(
				"STATUS=handing services over\nEXTEND_TIMEOUT_USEC=%" PRIu64,
				HAND_OVER_MAX_US);
		}
		(void)poll(NULL, 0, HAND_OVER_POLL_MS);
	}
}

/* Logs a failure of the start, with the line of the file that has caused it. */
static int fail_start(struct run *run, const char *step, const blx_error *error)
{
	char origin[CONFIG_FAULT_SIZE];

	blx__journal(BLX_LOG_ERROR, "%s%s%s: %s",
		blx__daemon_config_blame(run->config, error->message, origin), step,
		blx_strerror(error->code), error->message);
	run->error = *error;
	return error->code;
}

static int schedule_backups(struct run *run)
{
	blx_backup_opts opts = BLX_BACKUP_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;

	opts.dir = run->config->backup_dir;
	opts.command = run->config->backup_command;
	opts.every_ms = run->config->backup_every_ms;
	opts.keep = (uint32_t)run->config->backup_keep;
	if (opts.dir == NULL || blx_node_schedule_backups(run->node, &opts, &error) == 0) {
		return 0;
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
	blx__watchdog_init(&run->watchdog, blx_node_client(run->node), run->wake_fd);
	rv = schedule_backups(run);
	rv = rv != 0 ? rv : look_after(run);
	(void)blx__notify("STOPPING=1\nSTATUS=stopping");
	if (rv == 0) {
		hand_over(run);
	}
	if (blx_node_stop(run->node, STOP_TIMEOUT_MS, &error) != 0) {
		return fail_running(run, "stop", &error);
	}
	return rv;
}

/* Returns NULL for no watermark. */
static const char *watermark_path(struct run *run)
{
	const struct config *config = run->config;

	if (config->watermark != NULL) {
		return strcmp(config->watermark, "none") != 0 ? config->watermark : NULL;
	}
	if (config->socket == NULL) {
		return NULL;
	}
	(void)snprintf(
		run->watermark_path, sizeof run->watermark_path, "%s.watermark", config->socket);
	return run->watermark_path;
}

/* For wording only. */
static bool mentions(const char *text, const char *part)
{
	return strstr(text, part) != NULL;
}

static int open_node(struct run *run)
{
	const struct config *config = run->config;
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char step[CONFIG_FAULT_SIZE] = "";

	opts.data_dir = config->data_dir;
	opts.socket_path = config->socket;
	opts.watermark_path = watermark_path(run);
	opts.listen = config->listen;
	opts.zone = config->zone;
	opts.flags = BLX_NODE_LOW_PRIORITY_SNAPSHOTS |
		     (config->insecure_transport ? (uint32_t)BLX_NODE_INSECURE_TRANSPORT : 0u) |
		     (config->lease_reads ? (uint32_t)BLX_NODE_LEASE_READS : 0u) |
		     (config->services ? (uint32_t)BLX_NODE_SERVICES : 0u);
	opts.election_timeout_ms = (uint32_t)config->election_timeout_ms;
	opts.heartbeat_ms = (uint32_t)config->heartbeat_ms;
	opts.log_bytes = blx__daemon_config_log_bytes(config);
	opts.snapshot_entries = config->snapshot_entries;
	opts.segment_bytes = config->segment_bytes;
	opts.run_dir = config->run_dir;
	opts.unit_dir = config->unit_dir;
	opts.allow_file = config->allow_units;
	opts.manager = config->manager;
	opts.bus_address = config->bus;
	opts.guard_command = config->guard;
	opts.tls_dir = config->tls_dir;
	opts.agentd_socket =
		config->agentd != NULL && strcmp(config->agentd, "none") == 0 ? "" : config->agentd;
	opts.vm_socket = config->vm_socket;
	opts.logs_socket = config->logs_socket;
	opts.migration_ports = config->migration_ports;
	opts.on_change = on_change;
	opts.data = run;
	(void)blx__notify("STATUS=recovering\nEXTEND_TIMEOUT_USEC=%" PRIu64, RECOVERY_MAX_US);
	if (blx_node_create(&opts, &run->node, &error) == 0) {
		return 0;
	}
	if (!mentions(error.message, config->data_dir)) {
		(void)snprintf(step, sizeof step, "open %s: ", config->data_dir);
	}
	return fail_start(run, step, &error);
}

/* HTTP and DNS begin first, so that a wrong option ends the run before the member takes part. */
static int serve(struct run *run)
{
	blx_http_opts opts = {.size = sizeof opts,
		.address = run->config->http,
		.tokens_file = run->config->http_tokens,
		.key_file = run->config->http_key};
	blx_dns_opts dns_opts = {.size = sizeof dns_opts, .address = run->config->dns};
	blx_client *client = blx_node_client(run->node);
	blx_error error = BLX_ERROR_INIT;
	blx_http *http = NULL;
	blx_dns *dns = NULL;
	int rv;

	if ((opts.address != NULL && blx_http_start(client, &opts, &http, &error) != 0) ||
		(dns_opts.address != NULL && blx_dns_start(client, &dns_opts, &dns, &error) != 0)) {
		char origin[CONFIG_FAULT_SIZE];

		blx__journal(BLX_LOG_ERROR, "%s%s",
			blx__daemon_config_blame(run->config, error.message, origin),
			error.message);
		run->error = error;
		rv = error.code;
	} else {
		rv = start_and_look_after(run);
	}
	blx_dns_free(dns);
	blx_http_free(http);
	return rv;
}

static int run_member(struct run *run)
{
	const blx_daemon_opts *opts = run->opts;
	blx_error error = BLX_ERROR_INIT;
	int rv = open_node(run);

	if (rv != 0) {
		return rv;
	}
	blx__recorder_attach(run->node, run->config);
	rv = opts->on_open != NULL ? opts->on_open(run->node, opts->data, &error) : 0;
	if (rv != 0) {
		error.code = rv;
		(void)fail_start(run, "", &error);
	} else {
		rv = serve(run);
		if (opts->on_stop != NULL) {
			opts->on_stop(run->node, opts->data);
		}
	}
	blx_node_free(run->node);
	return rv;
}

/* The black box is in the data directory, so it is opened when the disk is there. */
static int run_when_possible(struct run *run)
{
	while (blx__await_host(run->config, run->stop_fd)) {
		int rv;

		blx__recorder_start(run->config->data_dir);
		rv = run_member(run);
		blx__recorder_stop();
		if (!blx__awaits_space(rv)) {
			return rv;
		}
		run->node = NULL;
		run->error = (blx_error)BLX_ERROR_INIT;
		if (!blx__await_space(run->config, run->stop_fd)) {
			break;
		}
	}
	log_stop(run->stop_fd);
	return 0;
}

static int run_with_start_limit(struct run *run)
{
	const char *dir = (run->opts->flags & BLX_DAEMON_NO_ENVIRONMENT) == 0
				  ? getenv("RUNTIME_DIRECTORY")
				  : NULL;
	int wait_ms = blx__start_limit_take(dir, blx__timeout_clock_ms());
	struct pollfd stop = {run->stop_fd, POLLIN, 0};
	int rv;

	if (wait_ms > 0) {
		blx__journal(
			BLX_LOG_WARN, "the last starts have failed; waiting for %d ms", wait_ms);
		(void)poll(&stop, 1, wait_ms);
	}
	rv = run_when_possible(run);
	if (rv == 0) {
		blx__start_limit_reset(dir);
	}
	return rv;
}

int blx_daemon_run(blx_daemon *daemon, int stop_fd, blx_error *error)
{
	/* A member that has not stopped in time may still use it, and its descriptor. */
	static struct run run;
	static atomic_bool has_run;
	int rv;

	BLX__ENTER(error);
	if (daemon == NULL) {
		return blx__error_set(error, BLX_EINVAL, "run a daemon: daemon is NULL");
	}
	if (atomic_exchange(&has_run, true)) {
		return blx__error_set(
			error, BLX_EINUSE, "run a daemon: this process has run one before");
	}
	blx__journal_start(daemon->config.log_level);
	if (daemon->config.warnings[0] != '\0') {
		blx__journal(BLX_LOG_WARN, "%s", daemon->config.warnings);
	}
	run = (struct run){.opts = &daemon->opts,
		.config = &daemon->config,
		.error = BLX_ERROR_INIT,
		.stop_fd = stop_fd,
		.wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
	if (run.wake_fd < 0) {
		rv = blx__error_set(&run.error, BLX_EIO, "create an eventfd: %s", strerror(errno));
		blx__journal(BLX_LOG_ERROR, "%s", run.error.message);
	} else {
		rv = run_with_start_limit(&run);
	}
	blx__error_copy(error, &run.error);
	return rv;
}

/* Returns what is wrong with the keys together; NULL: nothing. */
static const char *conflict_of(const struct config *config)
{
	if (config->http == NULL && (config->http_tokens != NULL || config->http_key != NULL)) {
		return "--http-tokens and --http-key require --http ADDRESS";
	}
	if (config->backup_dir == NULL &&
		(config->backup_command != NULL || config->backup_every_ms != 0 ||
			config->backup_keep != 0)) {
		return "--backup-every, --backup-keep and --backup-command require --backup-dir "
		       "DIR";
	}
	return NULL;
}

int blx_daemon_create(const blx_daemon_opts *opts, blx_daemon **ret_daemon, blx_error *error)
{
	char fault[CONFIG_FAULT_SIZE];
	const char *wrong;
	blx_daemon_opts how;
	blx_daemon *daemon;
	int rv;

	BLX__ENTER(error);
	if (ret_daemon == NULL) {
		return blx__error_set(error, BLX_EINVAL, "create a daemon: ret_daemon is NULL");
	}
	if (BLX__OPTS(&how, opts, BLX_DAEMON_OPTS_INIT, error) != 0 ||
		blx__flags_check(how.flags, BLX_DAEMON_NO_ENVIRONMENT | BLX_DAEMON_TRIM,
			"blx_daemon_opts", BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	daemon = calloc(1, sizeof *daemon);
	if (daemon == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "create a daemon");
	}
	daemon->opts = how;
	wrong = blx__daemon_config_load(&how, &daemon->config, fault) != 0
			? fault
			: conflict_of(&daemon->config);
	rv = wrong != NULL ? blx__error_set(error, BLX_EINVAL, "%s", wrong) : 0;
	if (rv == 0 && how.temporary_dir != NULL) {
		rv = blx__temporary_init(
			&daemon->temporary, how.temporary_dir, &daemon->config, error);
	}
	if (rv != 0) {
		blx_daemon_free(daemon);
		return rv;
	}
	*ret_daemon = daemon;
	return 0;
}

void blx_daemon_free(blx_daemon *daemon)
{
	if (daemon != NULL) {
		blx__temporary_finish(&daemon->temporary, &daemon->config);
		blx__daemon_config_finish(&daemon->config);
		free(daemon);
	}
}

void blx_daemon_opts_init(blx_daemon_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_daemon_opts)BLX_DAEMON_OPTS_INIT;
	}
}

void blx_daemon_log_start(int level_max)
{
	blx__journal_start(level_max);
}
