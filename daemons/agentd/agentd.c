/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blixard-agentd: starts and stops the units of this host for a member that is not root. It runs
 * as root, has no network, and does only what the host's own list allows. What it serves is in
 * lib/systemd/agentd; the list, the drop-ins and the hold file are those of a member that is root.
 */
#include "core/os/uv_env.h"
#include "ops/daemon/journal.h"
#include "systemd/agentd/server.h"
#include "systemd/units/drivers.h"
#include "systemd/units/unit_list.h"

#include <blixard/library.h>
#include <blixard/node.h>
#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <pthread.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#define ALLOW_FILE "/etc/blixard.units"
#define RUN_DIR    "/run/blixard-agentd"
#define USER       "blixard"

#define EXIT_USAGE 2 /* as in the blixard command: a restart does not help */

struct daemon {
	struct blx__units_opts units;
	char kept_file[PATH_MAX];
	const char *socket;
	const char *user;
	struct blx__env *env;
	struct blx__agentd_server *server;
	struct blx__post stop;
	struct blx__timer watchdog;
	uint64_t watchdog_ms; /* 0: none */
	sigset_t signals;
};

static int open_units(void *data, struct blx__units **ret_units, blx_error *error)
{
	const struct daemon *daemon = data;

	return blx__units_create(daemon->env, &daemon->units, ret_units, error);
}

/* ---- running -------------------------------------------------------------------- */

static void on_closed(void *data)
{
	const struct daemon *daemon = data;

	blx__uv_env_stop(daemon->env);
}

static void on_stop(struct blx__post *post)
{
	struct daemon *daemon = post->data;

	(void)sd_notify(0, "STOPPING=1");
	blx__timer_stop(daemon->env, &daemon->watchdog);
	blx__agentd_server_close(daemon->server, on_closed, daemon);
}

static void *signal_thread(void *data)
{
	struct daemon *daemon = data;
	int number;

	while (sigwait(&daemon->signals, &number) != 0) {
	}
	blx__env_post(daemon->env, &daemon->stop);
	return NULL;
}

/* Blocks the signals before any other thread exists, so that only signal_thread() gets them. */
static void block_signals(struct daemon *daemon)
{
	(void)sigemptyset(&daemon->signals);
	(void)sigaddset(&daemon->signals, SIGTERM);
	(void)sigaddset(&daemon->signals, SIGINT);
	(void)pthread_sigmask(SIG_BLOCK, &daemon->signals, NULL);
}

static void on_watchdog(struct blx__timer *timer)
{
	struct daemon *daemon = timer->data;

	(void)sd_notify(0, "WATCHDOG=1");
	(void)blx__timer_start_ms(daemon->env, timer, daemon->watchdog_ms);
}

static void start_watchdog(struct daemon *daemon)
{
	uint64_t period_us;

	if (sd_watchdog_enabled(0, &period_us) > 0) {
		daemon->watchdog_ms = period_us / 3000;
		on_watchdog(&daemon->watchdog);
	}
}

/* Returns the address to listen at: the socket that systemd has opened, or else the path. */
static int address_of(const struct daemon *daemon, char *ret_address, size_t size)
{
	int count = sd_listen_fds(1);

	if (count > 1) {
		blx__journal(BLX_LOG_ERROR, "systemd passes %d sockets; one is expected", count);
		return -1;
	}
	if (count == 1) {
		(void)snprintf(ret_address, size, "fd:%d", SD_LISTEN_FDS_START);
	} else {
		(void)snprintf(ret_address, size, "unix:%s", daemon->socket);
	}
	return 0;
}

static int listen_for(struct daemon *daemon, uid_t uid)
{
	struct blx__agentd_opts opts = {
		.env = daemon->env, .uid = uid, .open = open_units, .data = daemon};
	blx_error error = BLX_ERROR_INIT;
	char address[512];

	if (address_of(daemon, address, sizeof address) != 0) {
		return -1;
	}
	opts.address = address;
	if (blx__agentd_server_open(&opts, &daemon->server, &error) != 0) {
		blx__journal(BLX_LOG_ERROR, "%s", error.message);
		return -1;
	}
	return 0;
}

static int serve(struct daemon *daemon)
{
	pthread_t thread;
	int rv = pthread_create(&thread, NULL, signal_thread, daemon);

	if (rv != 0) {
		blx__journal(BLX_LOG_ERROR, "start a thread for signals: %s", strerror(rv));
		return EXIT_FAILURE;
	}
	start_watchdog(daemon);
	(void)sd_notify(0, "READY=1");
	blx__uv_env_run(daemon->env);
	(void)pthread_join(thread, NULL);
	return EXIT_SUCCESS;
}

static int run(struct daemon *daemon)
{
	const struct passwd *user = getpwnam(daemon->user);
	blx_error error = BLX_ERROR_INIT;
	int rv = EXIT_FAILURE;

	if (user == NULL) {
		blx__journal(BLX_LOG_ERROR, "there is no user \"%s\", whom the member runs as",
			daemon->user);
		return EXIT_USAGE;
	}
	block_signals(daemon);
	if (blx__uv_env_create(&daemon->env, &error) != 0) {
		blx__journal(BLX_LOG_ERROR, "%s", error.message);
		return EXIT_FAILURE;
	}
	blx__post_init(&daemon->stop, on_stop, daemon);
	blx__timer_init(&daemon->watchdog, on_watchdog, daemon);
	if (listen_for(daemon, user->pw_uid) == 0) {
		rv = serve(daemon);
	}
	blx__uv_env_destroy(daemon->env);
	return rv;
}

/* ---- options -------------------------------------------------------------------- */

static const struct option options[] = {{"allow-units", required_argument, NULL, 'a'},
	{"user", required_argument, NULL, 'u'}, {"socket", required_argument, NULL, 's'},
	{"run-dir", required_argument, NULL, 'r'}, {"unit-dir", required_argument, NULL, 'd'},
	{"guard", required_argument, NULL, 'g'}, {"bus", required_argument, NULL, 'b'},
	{"help", no_argument, NULL, 'h'}, {"version", no_argument, NULL, 'V'}, {NULL, 0, NULL, 0}};

static const char help[] =
	"usage: blixard-agentd [OPTION]...\n"
	"Starts and stops units of this host for the blixard member, which is not root.\n\n"
	"  --allow-units FILE  the units and commands that the cluster may run here\n"
	"                      (" ALLOW_FILE ")\n"
	"  --user NAME         whom the member runs as (" USER ")\n"
	"  --socket PATH       where it listens, unless systemd passes a socket\n"
	"                      (" BLX_AGENTD_SOCKET ")\n"
	"  --run-dir DIR       for the files of the guard and the gate, on a tmpfs\n"
	"                      (" RUN_DIR ")\n"
	"  --unit-dir DIR      for drop-ins; default: systemd's own\n"
	"  --guard PATH        the blixard command (" BLIXARD_COMMAND ")\n"
	"  --bus ADDRESS       of systemd's bus\n"
	"  --help, --version\n"
	"See blixard-agentd(8).\n";

/* Returns whether the program goes on. Otherwise *ret_code is its exit code. */
static bool take_option(struct daemon *daemon, int option, int *ret_code)
{
	*ret_code = option == '?' ? EXIT_USAGE : EXIT_SUCCESS;
	switch (option) {
	case 'a':
		daemon->units.allow_file = optarg;
		return true;
	case 'u':
		daemon->user = optarg;
		return true;
	case 's':
		daemon->socket = optarg;
		return true;
	case 'r':
		daemon->units.run_dir = optarg;
		return true;
	case 'd':
		daemon->units.unit_dir = optarg;
		return true;
	case 'g':
		daemon->units.guard_command = optarg;
		return true;
	case 'b':
		daemon->units.address = optarg;
		return true;
	case 'h':
		(void)fputs(help, stdout);
		return false;
	case 'V':
		printf("blixard-agentd %s\n", blx_version());
		return false;
	default:
		return false;
	}
}

/* The unit has a state directory. Without one, the copy does not outlast a reboot. */
static void find_kept_file(struct daemon *daemon)
{
	const char *dir = getenv("STATE_DIRECTORY");

	dir = dir != NULL && dir[0] == '/' ? dir : daemon->units.run_dir;
	(void)snprintf(daemon->kept_file, sizeof daemon->kept_file, "%.*s/" BLX__KEPT_LIST_NAME,
		(int)strcspn(dir, ":"), dir);
	daemon->units.kept_file = daemon->kept_file;
}

int main(int argc, char **argv)
{
	struct daemon daemon = {.units = {.run_dir = RUN_DIR,
					.allow_file = ALLOW_FILE,
					.opens_without_list = true,
					.guard_command = BLIXARD_COMMAND},
		.socket = BLX_AGENTD_SOCKET,
		.user = USER};
	int option;
	int code;

	while ((option = getopt_long(argc, argv, "h", options, NULL)) != -1) {
		if (!take_option(&daemon, option, &code)) {
			return code;
		}
	}
	if (optind < argc) {
		(void)fprintf(stderr, "blixard-agentd: unexpected argument \"%s\"\n", argv[optind]);
		return EXIT_USAGE;
	}
	find_kept_file(&daemon);
	blx__journal_start(BLX_LOG_INFO);
	return run(&daemon);
}
