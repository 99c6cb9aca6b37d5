/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blixard-guard: what "blixard guard" becomes in the units that last as long as a service. The
 * guard and its killer lock all memory that they map, so this program links none of the command's
 * large libraries. It gets the command's words unchanged (cli/node/launch.h):
 *
 *	guard --run-dir DIR [--address-of=UNIT]
 */
#include "ops/daemon/journal.h"
#include "store/record/table/names.h"
#include "systemd/units/address/keeper.h"
#include "systemd/units/hold.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>

#define ADDRESS_OPTION "--address-of="
#define EXIT_USAGE     2

static int open_stop_signals(void)
{
	sigset_t stop;

	(void)sigemptyset(&stop);
	(void)sigaddset(&stop, SIGTERM);
	(void)sigaddset(&stop, SIGINT);
	(void)sigprocmask(SIG_BLOCK, &stop, NULL);
	return signalfd(-1, &stop, SFD_CLOEXEC);
}

static int keep_address(const char *run_dir, const char *unit, int stop_fd, blx_error *error)
{
	int rv = blx__unit_name_check(unit, error);

	return rv != 0 ? rv : blx__address_keep(run_dir, unit, stop_fd, error);
}

int main(int argc, char **argv)
{
	bool has_address =
		argc == 5 && strncmp(argv[4], ADDRESS_OPTION, strlen(ADDRESS_OPTION)) == 0;
	blx_error error = BLX_ERROR_INIT;
	int stop_fd;
	int rv;

	if ((argc != 4 && !has_address) || strcmp(argv[2], "--run-dir") != 0) {
		(void)fputs("blixard-guard: run \"blixard guard\" instead\n", stderr);
		return EXIT_USAGE;
	}
	(void)prctl(PR_SET_NAME, "blixard"); /* as without this program */
	(void)signal(SIGPIPE, SIG_IGN);
	blx__journal_start(BLX_LOG_WARN);
	stop_fd = open_stop_signals();
	rv = has_address ? keep_address(argv[3], argv[4] + strlen(ADDRESS_OPTION), stop_fd, &error)
			 : blx__guard_wait(argv[3], stop_fd, &error);
	if (rv != 0) {
		blx__journal(BLX_LOG_ERROR, "%s", error.message);
	}
	return rv != 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
