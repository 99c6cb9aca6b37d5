/* SPDX-License-Identifier: Apache-2.0 */
/* What a build has both with and without ldns. */
#include <blixard/discovery.h>

void blx_dns_opts_init(blx_dns_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_dns_opts)BLX_DNS_OPTS_INIT;
	}
}
