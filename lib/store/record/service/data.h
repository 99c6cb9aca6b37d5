/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data of a service: one directory, which its host checks and stamps before each start. The
 * service's record has the last stamp, and the nodes that have a current copy. Pure.
 */
#ifndef BLX_RECORD_DATA_H
#define BLX_RECORD_DATA_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* The numbers go over the wire to blixard-agentd. */
enum blx__data_kind {
	BLX__DATA_NONE = 0, /* it declares no directory */
	BLX__DATA_LOCAL = 1,
	BLX__DATA_SHARED = 2,
	BLX__DATA_DRBD = 3,
	BLX__DATA_REPLICATED = 4
};

static inline enum blx__data_kind blx__data_kind(const struct blx__data *data)
{
	return data->path[0] == '\0'   ? BLX__DATA_NONE
	       : data->shared          ? BLX__DATA_SHARED
	       : data->drbd[0] != '\0' ? BLX__DATA_DRBD
	       : data->replicated      ? BLX__DATA_REPLICATED
				       : BLX__DATA_LOCAL;
}

/* Returns whether a write of the old host could reach the storage of the next owner. */
static inline bool blx__data_risks_late_writes(enum blx__data_kind kind)
{
	return kind == BLX__DATA_SHARED || kind == BLX__DATA_DRBD;
}

/* Why the data of a service ties it to some nodes. */
enum blx__data_tie_cause {
	BLX__TIE_NONE =
		0, /* any node may have it: the data is shared, or no host has used it yet */
	BLX__TIE_LOCAL,
	BLX__TIE_CURRENT, /* the nodes have the current copies of replicated data */
	BLX__TIE_ACCEPTED,
	BLX__TIE_FIRST /* no stamp yet: the node has run the service, or an operator has named it */
};

struct blx__data_tie {
	int cause;    /* enum blx__data_tie_cause */
	size_t count; /* may be 0 with BLX__TIE_CURRENT: no node may have the service */
	char nodes[BLX__DATA_NODES_MAX][BLX_NAME_SIZE];
};

/* While a copy is accepted, only its node may have the service. */
struct blx__data_tie blx__data_tie_of(const struct blx__service *service);
bool blx__data_tie_allows(const struct blx__data_tie *tie, const char *node);
/* Writes what is against each other node, as the rest of a sentence that begins with that node:
 * "does not have the data, which is on n1". */
void blx__data_tie_explain(const struct blx__data_tie *tie, char *ret_text, size_t size);

/* Returns whether the node may have the service, by its data. If not, ret_why gets the text of
 * blx__data_tie_explain(). ret_why may be NULL. */
bool blx__data_allows(
	const struct blx__service *service, const char *node, char ret_why[BLX__DETAIL_MAX]);

/* These read and change data_nodes. */
bool blx__data_is_current(const struct blx__service *service, const char *node);
/* False: the list is full. */
bool blx__data_add_node(struct blx__service *service, const char *node);
void blx__data_remove_node(struct blx__service *service, const char *node);
void blx__data_set_only_node(struct blx__service *service, const char *node);

/* Returns whether the two name the same directory, of the same kind. */
bool blx__data_is_same(const struct blx__data *a, const struct blx__data *b);

#endif
