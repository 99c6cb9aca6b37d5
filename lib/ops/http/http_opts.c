/* SPDX-License-Identifier: Apache-2.0 */
#include <blixard/http.h>

void blx_http_opts_init(blx_http_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_http_opts)BLX_HTTP_OPTS_INIT;
	}
}
