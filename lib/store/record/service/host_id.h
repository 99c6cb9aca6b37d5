/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which host a record is about. A removed member's name can pass to another member, but its id
 * cannot. So a service's record has the id of each host that it states a fact about, in
 * node_members. These hosts are the nodes in owner, seen_node, receiver, left, data_nodes and
 * data_accepted, and the storage node of its VM. Other fields with nodes have an operator's wish or
 * history, and go by name. Pure.
 */
#ifndef BLX_RECORD_HOST_ID_H
#define BLX_RECORD_HOST_ID_H

#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

/* In a node's record, the member of a cluster that a recovery has replaced. Ids begin again in the
 * new cluster, and never reach this one. */
#define BLX__MEMBER_RECOVERED ((INT64_C(1) << 53) - 1)

struct blx__host_id {
	const char *name; /* borrowed */
	int64_t member;
};

/* Returns whether a record that has this node with this member is about the host. member 0: the
 * record has no id, as before cluster version 6, so the name decides. */
bool blx__host_is(struct blx__host_id host, const char *node, int64_t member);

/* The same for a node in a service's record, such as its owner. */
bool blx__service_means(
	const struct blx__service *service, const char *node, struct blx__host_id host);

/* Returns the id that the record has for the node; 0: none. */
int64_t blx__service_member_of(const struct blx__service *service, const char *node);

/* Returns whether the record has the host's name, and means another member by it. */
bool blx__service_has_namesake(const struct blx__service *service, struct blx__host_id host);

/* Lists each node that the record states a fact about, once. The names are borrowed from the
 * record and from storage_node, which is that of its VM, or empty. Returns their number. */
size_t blx__service_list_hosts(const struct blx__service *service, const char *storage_node,
	const char *ret_nodes[BLX__NODE_MEMBERS_MAX]);

/* Stores the id of a node that has none. Does nothing if the id is that of no present member, or
 * the list is full. */
void blx__service_add_member(struct blx__service *service, struct blx__host_id host);
void blx__service_remove_member(struct blx__service *service, const char *node);

/* ---- former hosts ----------------------------------------------------------------- */

/* Changes the name to NAME@former. No member has such a name, so each comparison with a present
 * host fails. An empty name stays, and a long one is cut. */
void blx__host_make_former(char node[BLX_NAME_SIZE]);
bool blx__host_is_former(const char *node);
/* Writes the node's name without that suffix, for what goes by name. */
void blx__host_plain_name(const char *node, char ret_name[BLX_NAME_SIZE]);

#endif
