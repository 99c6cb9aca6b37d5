/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders the addresses of a remote handle from the nearest member to the farthest. Without a zone,
 * all are equally near, and keep their order. Addresses are named by their positions (addresses.h).
 * Loop thread only.
 */
#ifndef BLX_CLIENT_NEAR_H
#define BLX_CLIENT_NEAR_H
#include "client/handle/hosts.h"

struct remote;

struct blx__near {
	char zone[BLX_NAME_SIZE];
	struct blx__hosts hosts; /* for their zones */
};

/* Call before the loop runs, when the addresses are known. Chooses the first one. BLX_EINVAL: not a
 * zone. BLX_ENOMEM. */
int blx__near_begin(struct remote *remote, const char *zone, blx_error *error);

/* Takes the zones from the members of a status. */
void blx__near_learn(struct remote *remote, const json_t *members);

/* Returns the address after this one. After the last, and after SIZE_MAX, comes the first. */
size_t blx__near_next(const struct remote *remote, size_t at);

/* The same among the addresses that are nearer than the current one. SIZE_MAX: there is none. */
size_t blx__near_next_nearer(const struct remote *remote, size_t at);

bool blx__near_is_nearer(const struct remote *remote, size_t at);

#endif
