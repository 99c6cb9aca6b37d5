/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys of the other members. They come from the configuration. The configuration of a member
 * that lags or has just joined lacks newer members, one of which may lead (dissertation, 4.1).
 * Members therefore also send each other the keys that they know. Pure; the memory is fixed, and
 * large.
 */
#ifndef BLX_NET_KEYRING_H
#define BLX_NET_KEYRING_H

#include "cluster/raft/members.h"
#include "core/base/buf.h"
#include "core/base/codec.h"

#include <stdbool.h>
#include <stdint.h>

/* Maximum number of newer members whose keys are stored. For a member that has just joined, all
 * members are newer. */
#define BLX__KEYRING_NEWER_MAX BLX__MEMBERS_MAX

struct blx__key_owner {
	uint64_t id;
	struct blx__pins pins;
	bool is_rumor; /* no known voter has told them */
};

/* Zeroed: no keys. */
struct blx__keyring {
	unsigned count;
	unsigned newer_count;
	/* A member may have two entries: one of the latest configuration and one of the committed
	 * one. */
	struct blx__key_owner list[2 * BLX__MEMBERS_MAX];
	struct blx__key_owner newer[BLX__KEYRING_NEWER_MAX];
};

/* Takes the members' keys from the configurations, and forgets newer members up to id_max. */
void blx__keyring_configure(struct blx__keyring *keyring, const struct blx__members *latest,
	const struct blx__members *committed, uint64_t id_max);

/* Forgets newer members up to id_max. */
void blx__keyring_forget(struct blx__keyring *keyring, uint64_t id_max);

/* Stores the keys of a newer member, which is in no configuration here yet. */
void blx__keyring_add(struct blx__keyring *keyring, uint64_t id, const struct blx__pins *pins);

/* Returns whether the member has this key. */
bool blx__keyring_has(const struct blx__keyring *keyring, uint64_t id, const struct blx__pin *pin);

/* Returns whether any member has it. */
bool blx__keyring_knows(const struct blx__keyring *keyring, const struct blx__pin *pin);

/* Returns the keys that the member may show. count 0: none is known. */
struct blx__pins blx__keyring_of(const struct blx__keyring *keyring, uint64_t id);

/* Encode and decode the keys for other members (BLX__KIND_KEYS). Of received keys, only those of
 * members with an id above id_max are stored. */
void blx__keyring_put(struct blx__buf *buf, const struct blx__keyring *keyring);
void blx__keyring_hear(struct blx__keyring *keyring, struct blx__reader *reader, uint64_t id_max);

/* The same for a sender that is not known as a voter. It cannot replace or displace other keys than
 * such rumors, or it could pose as a new voter. */
void blx__keyring_hear_rumors(
	struct blx__keyring *keyring, struct blx__reader *reader, uint64_t id_max);

/* Returns the keys of the member that the sender accepts both by its latest and by its committed
 * configuration. It continues to accept them if the latest configuration is rolled back. */
struct blx__pins blx__keyring_told(struct blx__reader *reader, uint64_t id);

#endif
