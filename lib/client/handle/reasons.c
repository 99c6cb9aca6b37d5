/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/reasons.h"

#define BETWEEN "; "

/* Space for what the handle adds. */
#define RESERVE 32

void blx__reasons_add(blx_error *why, const blx_error *reason, unsigned before, unsigned count)
{
	unsigned shown = count < BLX__REASONS_MAX ? count : BLX__REASONS_MAX;
	int part = (BLX_ERROR_MESSAGE_SIZE - RESERVE) / (int)shown;
	blx_error all = *why;

	if (before == 0 && reason->code != BLX_EPERM) {
		(void)blx__error_set(why, reason->code, "%.*s", part, reason->message);
	} else if (before == 0 || (reason->code == BLX_EPERM && all.code != BLX_EPERM)) {
		/* The members of a cluster refuse for the same reason, so the first one has all the
		 * space. It also says more than a member that does not answer. */
		blx__error_copy(why, reason);
	} else if (before < BLX__REASONS_MAX && all.code != BLX_EPERM) {
		(void)blx__error_set(why, all.code != BLX_ECONNECT ? all.code : reason->code,
			"%s" BETWEEN "%.*s", all.message, part - (int)sizeof BETWEEN + 1,
			reason->message);
	}
}
