/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The nodes on which something has failed. Placement takes such a node only if no sound one fits,
 * and then the one with the oldest failure. So retries reach every node in turn, and nothing stays
 * down because of this list. Pure.
 *
 * A service, a VM and a job have the list in the record of their service. A node leaves the list
 * when it gets the service again. The copies of a deployment come and go, so their version has the
 * list, in the form of cluster version 5:
 *
 *	"failed_on": {"n1": 1767225600000}, "failed_members": {"n1": 7},
 *	"failed_details": {"n1": "exit status 1"}
 *
 * These are the cluster's times in ms, from cluster version 6 on the ids of the hosts, and from
 * version 7 on the causes. Members of earlier versions keep the fields with any value, so what has
 * another form counts as absent.
 */
#ifndef BLX_RECORD_FAILED_NODES_H
#define BLX_RECORD_FAILED_NODES_H

#include "store/record/table/structs.h"

#include <jansson.h>
#include <stdbool.h>

#define BLX__FAILED_ON      "failed_on"
#define BLX__FAILED_MEMBERS "failed_members"
#define BLX__FAILED_DETAILS "failed_details"

/* Cuts the detail to its field. */
struct blx__failed_node blx__failed_node_of(const char *node, int64_t time_ns, const char *detail);

/* Returns the object that a status has for the node. NULL: out of memory. */
json_t *blx__failed_node_json(const struct blx__failed_node *failed);

/* Makes it the last entry. A full list loses its first one. */
void blx__service_add_failed_node(struct blx__service *service, struct blx__failed_node failed);
void blx__service_remove_failed_node(struct blx__service *service, const char *node);
void blx__service_clear_failed_nodes(struct blx__service *service);

/* Returns whether the service has failed on the last node that it had, and no node has it since. */
bool blx__service_has_failed_last(const struct blx__service *service);

/* Reads the entry of a deployment's version. False: it has none for the node. */
bool blx__version_failed_node(
	const json_t *version, const char *node, struct blx__failed_node *ret_failed);

#endif
