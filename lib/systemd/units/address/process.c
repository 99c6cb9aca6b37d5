/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/address/keeper.h"
#include "core/base/notify.h"

#include <poll.h>

int blx__address_keep(const char *run_dir, const char *unit, int stop_fd, blx_error *error)
{
	struct pollfd stop = {.fd = stop_fd, .events = POLLIN};
	struct blx__address_keeper keeper;
	int rv = blx__address_keeper_begin(&keeper, run_dir, unit, error);
	uint64_t notified_ns = keeper.checked_ns;

	if (rv != 0) {
		return rv;
	}
	(void)blx__notify("READY=1");
	while (blx__address_keeper_poll(&keeper)) {
		if (keeper.checked_ns != notified_ns) {
			notified_ns = keeper.checked_ns;
			(void)blx__notify("WATCHDOG=1");
		}
		if (poll(&stop, 1, BLX__ADDRESS_POLL_MS) > 0) {
			break;
		}
	}
	blx__address_keeper_end(&keeper);
	return 0;
}
