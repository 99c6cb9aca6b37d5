/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the leader's next step for a token. The record of the token stores how far the join has
 * got, and is removed at the end. A new leader continues from the record, so every join ends:
 * either the member is complete, or nothing of it is left. Pure.
 */
#ifndef BLX_GROUP_JOIN_STEP_H
#define BLX_GROUP_JOIN_STEP_H

#include "cluster/raft/members.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

enum blx__join_step {
	BLX__JOIN_WAIT,
	BLX__JOIN_ADD,     /* add the member to the configuration */
	BLX__JOIN_LEARN,   /* let it receive entries */
	BLX__JOIN_PROMOTE, /* make it a voter */
	BLX__JOIN_UNDO,    /* remove the member: it never completed its directory */
	BLX__JOIN_FINISH,  /* its directory is complete: blx__token_finish() */
	BLX__JOIN_FORGET   /* remove the record */
};

struct blx__join_facts {
	const struct blx__token *token;
	const struct blx__member *member; /* of the token's name, if any; borrowed */
	bool is_committed;                /* that configuration is committed */
	bool has_run;                     /* the member has been connected before */
	bool is_connected;
	int64_t now_ns; /* time of the cluster */
};

enum blx__join_step blx__join_step_of(const struct blx__join_facts *facts);

#endif
