/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The members that a client of another host knows: where they are, and which keys they have. Their
 * JSON form is a list of objects with "address", "pins" and perhaps "zone", both in the status of a
 * member and in the client's file (handle/enrolled.h). Pure.
 */
#ifndef BLX_CLIENT_HOSTS_H
#define BLX_CLIENT_HOSTS_H

#include "core/base/codec.h"
#include "store/request/invite.h"

#include <blixard/client.h>
#include <jansson.h>
#include <stdbool.h>

/* Further ones are left out. A client needs only one that answers. */
#define BLX__HOSTS_MAX 64

/* Zeroed: none. */
struct blx__hosts {
	unsigned count;
	struct blx__host_at list[BLX__HOSTS_MAX];
	char zones[BLX__HOSTS_MAX][BLX_NAME_SIZE]; /* of the same; empty: unknown */
};

/* Reads one member. Returns false if it has no address "HOST:PORT". It may have no pins. */
bool blx__host_read(const json_t *member, struct blx__host_at *ret_host);

/* Reads a list. Leaves out members without an address or without pins. */
void blx__hosts_read(const json_t *members, struct blx__hosts *ret_hosts);

/* Reads what a joiner gets (request/join.h). Returns false if it is malformed. */
bool blx__hosts_get(struct blx__reader *reader, struct blx__hosts *ret_hosts);

/* NULL: out of memory. */
json_t *blx__hosts_write(const struct blx__hosts *hosts);

bool blx__hosts_equal(const struct blx__hosts *a, const struct blx__hosts *b);

/* Returns whether one of them has this key. */
bool blx__hosts_have(const struct blx__hosts *hosts, const struct blx__pin *pin);

#endif
