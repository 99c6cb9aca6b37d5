/* SPDX-License-Identifier: Apache-2.0 */
/* Addresses as texts: "unix:PATH", or "HOST:PORT" with an IPv6 literal in brackets. */
#ifndef BLX_SYS_ADDRESS_H
#define BLX_SYS_ADDRESS_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#define BLX__ADDRESS_TEXT_SIZE 320

struct blx__address {
	struct sockaddr_storage storage;
	socklen_t len; /* 0: the host is a name that must be looked up */
	bool is_unix;
	char host[256]; /* of a name that must be looked up */
	char port[8];
};

/* BLX_EINVAL. */
int blx__address_parse(const char *text, struct blx__address *ret_address, blx_error *error);

/* Writes the socket's own address as text. */
void blx__address_of_socket(int fd, char ret_text[BLX__ADDRESS_TEXT_SIZE]);

/* The same for the other end of a connection. */
void blx__address_of_peer(int fd, char ret_text[BLX__ADDRESS_TEXT_SIZE]);

struct addrinfo;

bool blx__address_on_loopback(const struct sockaddr *address);

/* Returns the answer of the resolver to listen at after previous (NULL: the first); NULL: none is
 * left. Loopback comes last, because many systems map the host's own name to it. */
const struct addrinfo *blx__address_next(
	const struct addrinfo *found, const struct addrinfo *previous);

#endif
