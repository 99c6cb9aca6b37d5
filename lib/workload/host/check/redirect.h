/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a redirect stays at the server that a probe has asked. Pure. */
#ifndef BLX_HOST_PROBE_REDIRECT_H
#define BLX_HOST_PROBE_REDIRECT_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* How a probe has named the server. */
struct blx__origin {
	bool is_https;
	const char *address; /* "IP:PORT" of the connection */
	const char *host;    /* the header Host; NULL: none */
};

/* url is absolute. Returns whether it has the scheme, host and port of the origin, and a path that
 * a check could have. */
bool blx__redirect_is_local(
	const struct blx__origin *origin, const char *url, char ret_path[BLX__DETAIL_MAX]);

#endif
