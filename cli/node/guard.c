/* SPDX-License-Identifier: Apache-2.0 */
/* The guard, to which exclusive units are bound, and the gate, which they ask at each start. */
#include "../../lib/systemd/units/gate_exit.h"
#include "cli.h"

#include <sys/signalfd.h>
#include <time.h>

/* Ends when the host lease expires, or on SIGTERM; systemd then stops the bound units. With
 * --kill it is the last command of the guard's unit and kills bound units that still run. */
VERB(guard, 0)
{
	const char *unit = opt_text(&ctx->args, OPT_ADDRESS_OF);
	const char *writer = opt_text(&ctx->args, OPT_STORAGE_OF);
	const char *run_dir = opt_text(&ctx->args, OPT_RUN_DIR);
	uint32_t sleep_ms = arg_duration(ctx, OPT_SLEEP, 1, 0);
	sigset_t stop;
	int fd;
	int rv;

	if (sleep_ms != 0) { /* it delays a shutdown */
		(void)nanosleep(
			&(struct timespec){sleep_ms / 1000, sleep_ms % 1000 * 1000000L}, NULL);
		return EXIT_OK;
	}
	if (opt_flag(&ctx->args, OPT_KILL)) {
		must(ctx, blx_guard_kill(run_dir, opt_text(&ctx->args, OPT_MANAGER), ctx->error));
		return EXIT_OK;
	}
	blx_daemon_log_start(BLX_LOG_WARN);
	(void)sigemptyset(&stop);
	(void)sigaddset(&stop, SIGTERM);
	(void)sigaddset(&stop, SIGINT);
	(void)sigprocmask(SIG_BLOCK, &stop, NULL);
	fd = signalfd(-1, &stop, SFD_CLOEXEC);
	rv = unit != NULL     ? blx_guard_address(run_dir, unit, fd, ctx->error)
	     : writer != NULL ? blx_guard_storage(run_dir, writer, fd, ctx->error)
			      : blx_guard_run(run_dir, fd, ctx->error);
	if (fd >= 0) {
		(void)close(fd);
	}
	if (rv != 0 && unit != NULL) { /* after this exit code systemd does not restart it */
		(void)fail(ctx, ctx->error);
		return EXIT_FAILED;
	}
	return rv != 0 ? fail(ctx, ctx->error) : EXIT_OK;
}

/* Exit code 1 means no. Systemd then skips the start without marking the unit as failed. A run that
 * a restart has cut off must fail, or it would pass for one that has ended well. */
VERB(gate, 0)
{
	int rv = blx_gate_check(opt_text(&ctx->args, OPT_RUN_DIR),
		opt_text(&ctx->args, OPT_MANAGER), ctx->args.words[0], NULL, ctx->error);

	if (rv != 0) {
		(void)fail(ctx, ctx->error);
		return rv == BLX_EEXIST ? BLX__GATE_EXIT_REPEATED : EXIT_FAILED;
	}
	return EXIT_OK;
}
