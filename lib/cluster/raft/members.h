/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The members of a cluster, as a configuration of raft lists them. The layers above use this
 * type and never libraft's own. Its memory is fixed, so following a new configuration cannot
 * fail. It is large: keep it in a struct on the heap, not on the stack. Pure.
 */
#ifndef BLX_RAFT_MEMBERS_H
#define BLX_RAFT_MEMBERS_H

#include "cluster/raft/names.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct raft_configuration;

/* Members of all roles. A configuration is one entry, and every message to every member costs
 * the leader, so one group is never that large. */
#define BLX__MEMBERS_MAX 255

/* The ids of founders are below this. */
#define BLX__MEMBER_JOINED_ID_MIN 256

enum blx__member_role {
	BLX__VOTER,
	BLX__LEARNER, /* receives entries, has no vote */
	BLX__SPARE    /* receives nothing */
};

struct blx__member {
	uint64_t id;
	enum blx__member_role role;
	char name[BLX__NAME_LEN_MAX + 1];       /* empty: the configuration has no valid one */
	char address[BLX__ADDRESS_LEN_MAX + 1]; /* empty likewise */
	struct blx__pins pins;                  /* of its keys */
};

/* In the order of the configuration. All zeros: no members. */
struct blx__members {
	unsigned count;
	struct blx__member list[BLX__MEMBERS_MAX];
};

/* Replaces the content of ret_members. */
void blx__members_of_conf(const struct raft_configuration *conf, struct blx__members *ret_members);

/* Encodes the members as libraft encodes a configuration, for an entry or a snapshot. The
 * caller frees *ret_data with blx__free(). BLX_ENOMEM; BLX_ETOOBIG: a name or an address. */
int blx__members_encode(const struct blx__members *members, void **ret_data, size_t *ret_len);

/* The reverse. Fails as blx__conf_decode() does. */
int blx__members_decode(const void *data, size_t len, struct blx__members *ret_members);

/* Appends a member and returns it, so that the caller can set its pins. There must be space for
 * it. */
struct blx__member *blx__members_add(struct blx__members *members, uint64_t id,
	enum blx__member_role role, const char *name, const char *address);

/* Returns the member with that id or name. NULL: none. */
const struct blx__member *blx__members_find(const struct blx__members *members, uint64_t id);
const struct blx__member *blx__members_find_name(
	const struct blx__members *members, const char *name);

/* Returns whether both have the same members in the same order. */
bool blx__members_equal(const struct blx__members *a, const struct blx__members *b);

/* Writes the text that the configuration has for the member. BLX_ETOOBIG. */
int blx__member_text(const struct blx__member *member, char *ret_text, size_t size);

/* Returns libraft's number of the role. */
int blx__member_role_raft(enum blx__member_role role);

unsigned blx__members_voters(const struct blx__members *members);

/* Returns whether is_for holds for a majority of the voters. It is called once for each voter,
 * in order. */
typedef bool (*blx__member_test)(const struct blx__member *member, void *data);
bool blx__members_majority(const struct blx__members *members, blx__member_test is_for, void *data);

#endif
