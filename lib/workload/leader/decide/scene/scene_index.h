/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the entries of a scene by something other than their names. queue.c keeps the indexes. */
#ifndef BLX_PLAN_SCENE_INDEX_H
#define BLX_PLAN_SCENE_INDEX_H

#include "workload/leader/decide/scene/scene.h"

/* Returns the link by which the entry is in the index. */
struct blx__table_link *blx__index_link(enum blx__scene_index index, void *entry);
/* Returns the entry that has the link. */
void *blx__index_entry(enum blx__scene_index index, struct blx__table_link *link);

/* Returns the key of a name in an index. That of a unit is its unit_hash. */
uint64_t blx__index_key(const char *name);

/* Returns the entry with the key that follows last, in no order. last NULL: the first. Different
 * names may have one key. */
const void *blx__index_next(const struct blx__scene *scene, enum blx__scene_index index,
	uint64_t key, const void *last);

#define BLX__FOREACH_INDEXED(entry, scene, index, key)                                             \
	for ((entry) = blx__index_next(scene, index, key, NULL); (entry) != NULL;                  \
		(entry) = blx__index_next(scene, index, 0, entry))

/* Returns the number of services whose names begin like those of a deployment's copies, and the
 * index of the first. */
size_t blx__scene_find_copies(
	const struct blx__scene *scene, const char *deployment, size_t *ret_first);

/* NULL: the deployment of that copy was removed. */
const struct blx__scene_deployment *blx__scene_deployment_of(
	const struct blx__scene *scene, const struct blx__scene_service *copy);

#endif
