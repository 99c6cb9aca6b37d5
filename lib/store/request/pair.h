/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a cluster knows of another one with which it is paired: the addresses and keys of its
 * voters. Only voters lead, so no other member speaks for a cluster. Nothing here is secret.
 *
 * The same JSON text is the value at /:pairs/ID, and travels when clusters pair or greet. Pure.
 */
#ifndef BLX_REQUEST_PAIR_H
#define BLX_REQUEST_PAIR_H

#include "core/base/cluster_id.h"
#include "core/base/subject.h"
#include "store/record/cluster/pair_names.h"
#include "store/request/invite.h"

/* Maximum number of clusters that one is paired with, and of the voters that it knows of each. */
#define BLX__PAIRS_MAX      16
#define BLX__PAIR_HOSTS_MAX 16

struct blx__pair {
	uint8_t id[BLX__CLUSTER_ID_LEN];
	char name[BLX__JOIN_NAME_SIZE];
	uint64_t index;        /* in that cluster's log, when the list was true; 0: unknown */
	struct blx__pin token; /* the public half of the token that has paired them */
	unsigned count;
	struct blx__host_at hosts[BLX__PAIR_HOSTS_MAX];
};

/* Returns the text; free it. NULL: out of memory. */
char *blx__pair_text(const struct blx__pair *pair);

/* Returns false if the text is malformed, or names no voter with a key. */
bool blx__pair_parse(const void *text, size_t len, struct blx__pair *ret_pair);

/* The same for the status of a member. */
bool blx__pair_of_status(const char *status, struct blx__pair *ret_pair);

/* Returns whether one of its voters has the key. */
bool blx__pair_has(const struct blx__pair *pair, const struct blx__pin *pin);

/* A paired cluster is a client with the name "cluster/ID". No token or certificate gives a name
 * with a slash. */
void blx__subject_pair_name(
	const uint8_t id[BLX__CLUSTER_ID_LEN], char ret_name[BLX__SUBJECT_NAME_SIZE]);
bool blx__subject_is_pair(const struct blx__subject *subject);

#endif
