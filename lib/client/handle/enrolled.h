/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The credentials of a client on another host: its own key, and the members that it knows. They are
 * one private file (os/private_file.h). Anyone who can read the file can act as the client. Calls
 * block. Any thread.
 */
#ifndef BLX_CLIENT_ENROLLED_H
#define BLX_CLIENT_ENROLLED_H

#include "client/handle/hosts.h"
#include "core/base/cluster_id.h"
#include "core/base/error.h"
#include "core/os/tls/keys.h"
#include "store/request/join.h"

#include <stdint.h>

struct blx__enrolled {
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
	char cluster[BLX__JOIN_NAME_SIZE];
	char name[BLX__JOIN_NAME_SIZE]; /* of the client */
	struct blx__keypair key;        /* owned */
	struct blx__hosts hosts;        /* none: the client is not enrolled yet */
	/* One more than the highest epoch in which the cluster was seen as primary; 0: never. */
	uint64_t primary_rank;
};

/* BLX_ENOENT: there is no such file. BLX_ECORRUPT: it is damaged, or another kind of file.
 * BLX_EVERSION: from a later version. */
int blx__enrolled_read(const char *path, struct blx__enrolled *ret_enrolled, blx_error *error);

/* Writes the file durably, in place of the previous one. It has the old content or the new one at
 * any time, also if several processes write it. */
int blx__enrolled_write(const char *path, const struct blx__enrolled *enrolled, blx_error *error);

/* Wipes the key. Zeroed memory is allowed. */
void blx__enrolled_finish(struct blx__enrolled *enrolled);

#endif
