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

#include "workload/leader/decide/scene/scene_index.h"

/* Updates the rolls like blx__roll_grow(), and wakes the entries that depend on the changes. */
int blx__queue_take_changes(struct blx__scene *scene, const struct blx__tree *tree, uint64_t more);

/* Begins a pass: wakes what time, the nodes or the share have made due, and drops what is settled.
 */
void blx__queue_refresh(struct blx__scene *scene);

/* Makes the pass a full one. Call it after blx__scene_look(). */
void blx__queue_fill(struct blx__scene *scene);

#endif
