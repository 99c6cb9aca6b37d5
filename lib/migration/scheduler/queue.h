/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the queues of the entries that are due, so that a pass costs what has changed and what is
 * unfinished, and not what exists.
 *
 * An entry leaves its queue when it is settled (settled.h). It is woken whenever something changes
 * that this verdict has read. So the deciders find in the queues all that a full pass would find,
 * in the same order. tests/plan/oracle.c checks that. Pure.
 */
#ifndef BLX_PLAN_QUEUE_H
#define BLX_PLAN_QUEUE_H

#include "migration/scheduler/scene.h"

/* Updates the rolls like blx__roll_grow(), and wakes the entries that depend on the changes. */
int blx__queue_take_changes(struct blx__scene *scene, const struct blx__tree *tree, uint64_t more);

/* Begins a pass: wakes what time, the nodes or the share have made due, and drops what is settled.
 */
void blx__queue_refresh(struct blx__scene *scene);

/* Makes the pass a full one. Call it after blx__scene_look(). */
void blx__queue_fill(struct blx__scene *scene);

/* Returns the key of a name in an index. That of a unit is its unit_hash. */
uint64_t blx__index_key(const char *name);

/* Returns the entry with the key that follows last, in no order. last NULL: the first. Different
 * names may have one key. */
void *blx__index_next(const struct blx__scene *scene, enum blx__scene_index index, uint64_t key,
	const void *last);

#define BLX__FOREACH_INDEXED(entry, scene, index, key)                                             \
	for ((entry) = blx__index_next(scene, index, key, NULL); (entry) != NULL;                  \
		(entry) = blx__index_next(scene, index, 0, entry))

/* Returns the number of services whose names begin like those of a deployment's copies, and the
 * index of the first. */
size_t blx__scene_find_copies(
	const struct blx__scene *scene, const char *deployment, size_t *ret_first);

/* NULL: the deployment of that copy was removed. */
struct blx__scene_deployment *blx__scene_deployment_of(
	const struct blx__scene *scene, const struct blx__scene_service *copy);

#endif
