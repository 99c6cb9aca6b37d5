/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The text of a token: an invitation to become a member or a client. It contains the addresses and
 * keys of some members, and a secret that the cluster can check but does not store. A checksum
 * finds texts that were cut off. Pure.
 */
#ifndef BLX_REQUEST_INVITE_H
#define BLX_REQUEST_INVITE_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/pin.h"
#include "core/os/tls/crypto.h"
#include "store/request/join.h"

#include <stdbool.h>
#include <stdint.h>

/* Maximum number of members in the text. One of them must answer. With more, the text would be too
 * long. */
#define BLX__INVITE_HOSTS_MAX 3

/* The text of the longest invitation, with its NUL. */
#define BLX__INVITE_TEXT_SIZE 2048

/* A token whose name begins with this is reusable: any number of members join with it, each under
 * a name of its choice. No member can have such a name. It needs that cluster version, because an
 * earlier leader would refuse the joiners. */
#define BLX__INVITE_REUSABLE         '@'
#define BLX__INVITE_REUSABLE_VERSION 5

/* The address and the keys of a member. */
struct blx__host_at {
	char address[BLX__JOIN_ADDRESS_SIZE];
	struct blx__pins pins; /* none: it does not encrypt */
};

struct blx__invite {
	uint8_t cluster_id[BLX__JOIN_CLUSTER_LEN];
	char name[BLX__JOIN_NAME_SIZE]; /* of the new member or client */
	uint8_t role;                   /* enum blx_token_role */
	uint8_t seed[BLX__SEED_LEN];    /* secret */
	unsigned hosts_count;
	struct blx__host_at hosts[BLX__INVITE_HOSTS_MAX];
};

void blx__host_put(struct blx__buf *buf, const struct blx__host_at *host);
bool blx__host_get(struct blx__reader *reader, struct blx__host_at *ret_host);

/* BLX_ENOMEM. */
int blx__invite_text(const struct blx__invite *invite, char ret_text[BLX__INVITE_TEXT_SIZE]);

/* Returns whether the text begins like a token. */
bool blx__invite_is_meant(const char *text);

/* Ignores white space at both ends. BLX_EINVAL: the text is not a token, or is incomplete.
 * BLX_EVERSION: from a newer version. */
int blx__invite_parse(const char *text, struct blx__invite *ret_invite);

/* The pins of a host alone. The second one returns false if they are malformed. */
void blx__pins_put(struct blx__buf *buf, const struct blx__pins *pins);
bool blx__pins_get(struct blx__reader *reader, struct blx__pins *ret_pins);

#endif
