/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTTP requests by libcurl, on sockets that are connected already, so that no path, redirect or
 * proxy can lead elsewhere. libcurl is loaded at the first use: it needs some thirty libraries,
 * which every start of the command and the guard would pay for. For the prober's thread.
 */
#ifndef BLX_HOST_PROBE_HTTP_H
#define BLX_HOST_PROBE_HTTP_H

#include "core/os/address.h"
#include "workload/host/check/prober.h"

#include <stddef.h>

struct blx__http_client;

/* The caller owns the memory and the socket. */
struct blx__http_get {
	int fd;
	char address[BLX__ADDRESS_TEXT_SIZE]; /* "IP:PORT" that fd is connected to */
	void *easy;                           /* NULL: not in flight */
	void *headers;                        /* lists of libcurl, which live as long as easy */
	void *connect_to;
	bool has_given_fd;
	size_t body_len;
};

struct blx__http_answer {
	bool is_lost; /* this host is at fault */
	long status;  /* 0: no complete answer has come */
	const char
		*location; /* the absolute URL of a redirect, borrowed from the request; or NULL */
	char text[64];     /* the status or the error, for people */
};

/* NULL: *ret_why is a constant that says why. */
struct blx__http_client *blx__http_client_create(const char **ret_why);
/* All requests must have ended. NULL is allowed. */
void blx__http_client_destroy(struct blx__http_client *client);

/* Asks for path, which replaces that of the request. False: out of memory. */
bool blx__http_get_begin(struct blx__http_client *client, struct blx__http_get *get,
	const char *path, const struct blx__probe_request *request);
/* Ends a request, also one in flight. */
void blx__http_get_end(struct blx__http_client *client, struct blx__http_get *get);

/* Reads and writes what it can. Returns the ms after which it must be called again, unless a socket
 * becomes readable. */
int blx__http_client_work(struct blx__http_client *client);
/* Returns a request that is complete, with its answer; NULL: there is no further one. */
struct blx__http_get *blx__http_client_next(
	struct blx__http_client *client, struct blx__http_answer *ret_answer);

#endif
