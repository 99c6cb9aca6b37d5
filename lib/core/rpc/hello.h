/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first frame of each side. It says who the sender is and of which cluster. The answer
 * also says whether the other side is accepted. Pure.
 */
#ifndef BLX_RPC_HELLO_H
#define BLX_RPC_HELLO_H

#include "core/base/buf.h"
#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* A peer with another major version is refused. A higher minor version may send more than
 * this version reads. */
#define BLX__HELLO_MAJOR     1
#define BLX__HELLO_MINOR     0

#define BLX__HELLO_NAME_SIZE 64

/* Bits of blx__hello.features. */
#define BLX__FEATURE_ENCRYPTS 1 /* the sender has a key, and can speak TLS at this address */
#define BLX__FEATURE_SEEN     2 /* the sender tells clients what their waiting watches have seen */
/* Since version 4: the sender is a member without the migration module. */
#define BLX__FEATURE_NO_SCHEDULER 4
/* The sender is a member that has known no leader since its start. */
#define BLX__FEATURE_STARTING 8

enum blx__hello_role {
	BLX__ROLE_MEMBER = 1,
	BLX__ROLE_CLIENT = 2, /* uses the store */
	BLX__ROLE_JOINER = 3, /* wants to become a member; may ask for nothing else */
	BLX__ROLE_HOST = 4    /* a member and blixard-agentd to each other, agentd/message.h */
};

struct blx__hello {
	uint16_t major;
	uint16_t minor;
	uint8_t role;           /* enum blx__hello_role */
	uint8_t cluster_id[16]; /* zero: any cluster, from a client or joiner */
	uint64_t id;            /* of a member */
	uint64_t instance;      /* of its data directory */
	uint64_t incarnation;   /* of its run */
	int64_t time_ms;        /* the cluster's time, as the sender knows it */
	uint32_t format;        /* newest format version that it reads and writes, base/format.h */
	uint64_t features;      /* abilities that are used if both ends have them */
	char name[BLX__HELLO_NAME_SIZE];
	bool is_v1; /* of the first release: it ends with the name, and its sender is refused */
};

/* The answer to a hello: our own hello, or the reason for a refusal. */
struct blx__welcome {
	int code; /* 0: welcome */
	char text[BLX_ERROR_MESSAGE_SIZE];
	struct blx__hello hello;
};

void blx__hello_put(struct blx__buf *buf, const struct blx__hello *hello);

/* BLX_EPROTO malformed; BLX_EVERSION another major version, or an unknown required item in the
 * extension. */
int blx__hello_get(const void *data, size_t len, struct blx__hello *ret_hello);

void blx__welcome_put(struct blx__buf *buf, const struct blx__welcome *welcome);
int blx__welcome_get(const void *data, size_t len, struct blx__welcome *ret_welcome);

#endif
