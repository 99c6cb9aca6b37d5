/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names, addresses and keys of members as texts. A configuration of raft has a single text for
 * each server, "NAME@HOST:PORT#PIN,PIN", and thus holds the whole membership. A member that has
 * only the configuration knows whom to trust. Pure.
 */
#ifndef BLX_RAFT_NAMES_H
#define BLX_RAFT_NAMES_H

#include "core/base/pin.h"

#include <stdbool.h>
#include <stddef.h>

/* Names appear in addresses, file names and tables, so they are short and use few characters. */
#define BLX__NAME_LEN_MAX    63
#define BLX__ADDRESS_LEN_MAX 255

/* Size of the text of a server with its NUL. */
#define BLX__SERVER_TEXT_SIZE                                                                      \
	(BLX__NAME_LEN_MAX + BLX__ADDRESS_LEN_MAX + BLX__PINS_MAX * (BLX__PIN_TEXT_LEN + 1) + 2)

bool blx__name_valid(const char *name);

/* Returns whether address is "HOST:PORT" with a port from 1 to 65535. */
bool blx__address_valid(const char *address);

/* Returns why nobody can reach a member at this valid address; NULL: nothing is wrong. The host
 * may be a wildcard, multicast or broadcast address, or a mistyped IPv4 address. */
const char *blx__address_fault(const char *address);

/* Returns whether the host is 127.0.0.0/8, [::1] or localhost. */
bool blx__address_is_loopback(const char *address);

struct blx__server_name {
	char name[BLX__NAME_LEN_MAX + 1];
	char address[BLX__ADDRESS_LEN_MAX + 1];
	struct blx__pins pins;
};

/* Returns a server without pins. Both texts must be valid. */
struct blx__server_name blx__server_name_of(const char *name, const char *address);

/* Convert the text of a server. BLX_EINVAL: malformed; nothing is written. BLX_ETOOBIG: too long
 * for the buffer. */
int blx__server_parse(const char *text, struct blx__server_name *ret_server);
int blx__server_text(const struct blx__server_name *server, char *ret_text, size_t size);

#endif
