/* SPDX-License-Identifier: Apache-2.0 */
/* Reads directories of the store in pages, for callers that need only a part of the placement
 * model. consistency is an enum blx_consistency. A cancel also ends the caller's next wait. */
#ifndef BLX_API_PLACE_MODEL_DIRS_H
#define BLX_API_PLACE_MODEL_DIRS_H

#include <blixard/placement.h>

/* Any code but 0 ends the list. */
typedef int blx__entry_cb(const blx_list_entry *entry, void *data);

/* Calls cb for each child that has a value. Returns 0, the error of a read, or the code of cb. */
int blx__dir_each(blx_client *client, int consistency, uint64_t until_ns, const char *dir,
	blx__entry_cb *cb, void *data);

/* Adds the nodes and the reports of their hosts to an empty model. */
int blx__model_read_nodes(
	blx_client *client, int consistency, uint64_t until_ns, blx_place_model *model);

/* Adds what runs on those nodes, or is reserved there. */
int blx__model_read_uses(
	blx_client *client, int consistency, uint64_t until_ns, blx_place_model *model);

#endif
