/* SPDX-License-Identifier: Apache-2.0 */
/* Stands in for the name server in a build without ldns. */
#include "core/base/opts.h"

#include <blixard/discovery.h>

int blx_dns_start(blx_client *client, const blx_dns_opts *opts, blx_dns **ret_dns, blx_error *error)
{
	BLX__ENTER(error);
	return blx__error_set(
		error, BLX_ENOSYS, "dns: libblixard-ops was built without ldns (-Ddns=enabled)");
}

void blx_dns_free(blx_dns *dns)
{
}
