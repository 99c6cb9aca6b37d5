/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The HTTP server of a member. It changes the cluster only for a token with the role "operate".
 * These functions are in libblixard-ops.
 *
 * Anybody may read the probes /livez and /readyz, and the web page at /. A token is needed for
 * /metrics, for the doctor's findings at /api/status, and for /api/nodes, /api/services,
 * /api/migrations, /api/stream and /api/targets.
 */
#ifndef BLIXARD_HTTP_H
#define BLIXARD_HTTP_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_http blx_http;

/* Error messages name these fields as "blixard node run" does: http, http-tokens and http-key. */
typedef struct blx_http_opts {
	size_t size;
	/* Required: "HOST:PORT", "[IPv6]:PORT" or "unix:PATH". Without a key the host must be
	 * loopback, because tokens would cross the network. */
	const char *address;
	/* A file with lines "TOKEN [CREDENTIALS] [ROLE]" and the mode 600 or 640, which is read for
	 * each request. A token has at least 16 characters. It has the rights of the credentials
	 * file, or else those of the server's client. With the role "inspect" the web page also
	 * shows keys and logs, and with "operate" it also acts. NULL: no token is valid. */
	const char *tokens_file;
	/* A file with a key and its certificate in PEM, for TLS 1.3. NULL: no encryption. */
	const char *key_file;
} blx_http_opts;

#define BLX_HTTP_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_http_opts), NULL, NULL, NULL                                            \
	}
BLX_API void blx_http_opts_init(blx_http_opts *opts);

/*
 * Starts a server that answers for the client's member, which need not have started yet. It has a
 * thread, one more for each connection, and with tokens one that reads the metrics every 5 s for
 * the page's graphs. They inherit the signal mask of the caller.
 *
 * BLX_EINVAL: an option or one of the files is wrong. BLX_ECONNECT: it cannot listen at the
 * address. BLX_ENOSYS: the library was built without libmicrohttpd, or cannot load it. The shared
 * library loads it in the first call.
 */
BLX_API int blx_http_start(
	blx_client *client, const blx_http_opts *opts, blx_http **ret_http, blx_error *error);

/* Stops the server, waits for its threads, and frees it. Call it before the client is freed. NULL
 * is allowed. */
BLX_API void blx_http_free(blx_http *http);

#ifdef __cplusplus
}
#endif

#endif
