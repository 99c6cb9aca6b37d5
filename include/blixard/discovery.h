/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Service discovery: where the ready instances of a service can be reached. These functions are in
 * libblixard-ops.
 *
 * A name is that of a service, or of a deployment, whose copies are its instances. An instance has
 * an endpoint for each of its ports, or one with the port 0 if it has none. Its address is the
 * first of: its floating address, the label "service-address" of its node, and the host of that
 * node's member. Instances whose verdict is Ready are listed (blx_service_verdict()), and if there
 * is none, those that are Unconfirmed. An outdated replica prefers those that it last knew as
 * Ready. Their "unreachable_ports" (record.h) are left out.
 *
 * By default all answers come from the replica of the client's member, and need no quorum.
 * blx_staleness_get() tells whether that replica is outdated. Until the member has caught up after
 * its start, a watch waits, and a single rendering fails with BLX_ENOQUORUM or BLX_EBUSY.
 */
#ifndef BLIXARD_DISCOVERY_H
#define BLIXARD_DISCOVERY_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- endpoints ---------------------------------------------------------------------------- */

/* A list of endpoints, ordered by instance and port name. Immutable; safe from any thread. */
typedef struct blx_endpoints blx_endpoints;

/* Its strings are borrowed from the list, and are never NULL. */
typedef struct blx_endpoint {
	size_t size;
	const char *service;  /* the deployment of a copy; otherwise the same as instance */
	const char *instance; /* the name of its record, such as "app.2" */
	const char *node;
	const char *address;   /* an IP address without brackets, or a host name */
	const char *port_name; /* empty: the instance has no ports */
	uint32_t port;
} blx_endpoint;

#define BLX_ENDPOINT_INIT                                                                          \
	{                                                                                          \
		sizeof(blx_endpoint), NULL, NULL, NULL, NULL, NULL, 0                              \
	}
BLX_API void blx_endpoint_init(blx_endpoint *endpoint);

/*
 * Reads the ready endpoints of a name. name NULL: those of all services that have ports. port_name
 * selects one port; NULL: all. opts may be NULL. The list is empty if nothing is ready.
 *
 * BLX_ENOENT: there is no such service or deployment, or it has instances and none has that port.
 * BLX_EPERM: the client may not read the records of the instances and their nodes, or may not list
 * /:services for a deployment.
 */
BLX_API int blx_endpoints_get(blx_client *client, const char *name, const char *port_name,
	const blx_read_opts *opts, blx_endpoints **ret_endpoints, blx_error *error);
BLX_API void blx_endpoints_free(blx_endpoints *endpoints); /* Frees the list. NULL is allowed. */

/* Returns the number of endpoints. */
BLX_API size_t blx_endpoints_count(const blx_endpoints *endpoints);
/* Returns endpoint number i. The caller must set ret_endpoint->size. BLX_EINVAL: i is out of range.
 */
BLX_API int blx_endpoints_at(const blx_endpoints *endpoints, size_t i, blx_endpoint *ret_endpoint);

/* Gets the whole list, which is borrowed until return. Returns 0, or 1 to end the call. */
typedef int (*blx_endpoints_cb)(const blx_endpoints *endpoints, void *data);

/*
 * Passes the endpoints to cb, on the calling thread: at once, and whenever they have changed. Quick
 * changes are merged. name and port_name may be NULL, as for blx_endpoints_get(), but an unknown
 * name or port gives an empty list. After the first list, the call retries after temporary errors.
 *
 * Returns 0 when cb ends the call, or when stop_fd is readable. With stop_fd -1, blx_op_cancel()
 * ends it.
 */
BLX_API int blx_endpoints_watch(blx_client *client, const char *name, const char *port_name,
	int stop_fd, blx_endpoints_cb cb, void *data, blx_error *error);

/* ---- files -------------------------------------------------------------------------------- */

/* Gets the result of each attempt to test and update the file, and to run the command. error is
 * borrowed until return, and has the code 0 after a success. */
typedef void (*blx_render_cb)(const blx_error *error, void *data);

/* Gets a warning for people when a range names a service or a port that does not exist: once, and
 * again only if that has existed meanwhile. A template without a range gets one too. text is
 * borrowed until return. */
typedef void (*blx_render_notice_cb)(const char *text, void *data);

enum blx_render_flags {
	/* Keep the file up to date until stop_fd is readable. The command also runs at the start,
	 * because an earlier process may have ended before it. Later failures are retried. */
	BLX_RENDER_WATCH = 1
};

typedef struct blx_render_opts {
	size_t size;
	/* Required, and read once. docs/operate/network.md has its syntax. */
	const char *template_file;
	/* Required. It is replaced atomically, and keeps its mode and its owner. */
	const char *file;
	/* A command to run after each change of the file, as in command.h. NULL: none. */
	const char *const *argv;
	uint32_t flags;          /* enum blx_render_flags */
	blx_render_cb on_render; /* may be NULL */
	void *data;              /* for on_render and on_notice */
	/* A command that tests the new file before it replaces the old one. The path of the new
	 * file is appended to its arguments. If it fails, the old file stays. NULL: none. */
	const char *const *test_argv;
	blx_render_notice_cb on_notice; /* may be NULL */
	/* After this long, a command or a test is killed with its children, and has failed. 0: a
	 * test has 30 s, and a command 10 minutes. With BLX_RENDER_WATCH a command first has 30 s,
	 * and twice as long after each kill, up to 10 minutes. */
	uint32_t command_timeout_ms;
	/* A watch replaces the file when the result has not changed for this long, and at the
	 * latest after four times as long. 0: 100 ms. */
	uint32_t settle_ms;
} blx_render_opts;

#define BLX_RENDER_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_render_opts), NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, 0, 0         \
	}
BLX_API void blx_render_opts_init(blx_render_opts *opts);
#define blx_render_opts_init(opts) BLX_GROWN_INIT(blx_render_opts, BLX_RENDER_OPTS_INIT, opts)

/*
 * Fills a template with endpoints, and replaces a file if the result differs from it. An unknown
 * name has no endpoints. stop_fd is as for blx_endpoints_watch(); a command that runs then gets 2 s
 * to end.
 *
 * BLX_EINVAL: the template is wrong; the message names the line. BLX_EIO: the file cannot be
 * written, or the test or the command has failed.
 */
BLX_API int blx_endpoints_render(
	blx_client *client, const blx_render_opts *opts, int stop_fd, blx_error *error);

/* ---- DNS ---------------------------------------------------------------------------------- */

typedef struct blx_dns blx_dns;

typedef struct blx_dns_opts {
	size_t size;
	/* Required: "IPv4:PORT" or "[IPv6]:PORT", for both UDP and TCP. */
	const char *address;
} blx_dns_opts;

#define BLX_DNS_OPTS_INIT                                                                          \
	{                                                                                          \
		sizeof(blx_dns_opts), NULL                                                         \
	}
BLX_API void blx_dns_opts_init(blx_dns_opts *opts);

/*
 * Starts a name server for the zone service.blixard, with the records A, AAAA and SRV. It answers
 * anybody, with the rights of the client, whose member need not have started yet. It has one
 * thread, which inherits the signal mask of the caller. At port 53 it has a second one, and if
 * /etc/resolv.conf names it, it forwards other zones for programs of this host.
 *
 * BLX_EINVAL: the address is wrong. BLX_ECONNECT: it cannot listen there. BLX_ENOSYS: the library
 * was built without ldns.
 */
BLX_API int blx_dns_start(
	blx_client *client, const blx_dns_opts *opts, blx_dns **ret_dns, blx_error *error);

/* Stops the server, waits for its thread, and frees it. Call it before the client is freed. NULL is
 * allowed. */
BLX_API void blx_dns_free(blx_dns *dns);

#ifdef __cplusplus
}
#endif

#endif
