/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/leave.h"
#include "core/base/opts.h"

#include <blixard/admin.h>
#include <blixard/service.h>

void blx_leave_opts_init(blx_leave_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_leave_opts)BLX_LEAVE_OPTS_INIT;
	}
}

int blx_member_leave(blx_client *client, const blx_leave_opts *opts, blx_error *error)
{
	static const struct blx__drain_calls drain = {blx_host_drain, blx_host_drain_wait};

	BLX__ENTER(error);
	return blx__leave(client, opts, &drain, error);
}
