/* SPDX-License-Identifier: Apache-2.0 */
/* Stands in for http.c in a build without libmicrohttpd. */
#include "core/base/opts.h"

#include <blixard/http.h>

int blx_http_start(
	blx_client *client, const blx_http_opts *opts, blx_http **ret_http, blx_error *error)
{
	BLX__ENTER(error);
	return blx__error_set(
		error, BLX_ENOSYS, "http: libblixard-ops was built without libmicrohttpd");
}

void blx_http_free(blx_http *http)
{
}
