/* SPDX-License-Identifier: Apache-2.0 */
/* Deployments in the cluster of cluster.h: their operator, what runs of them, and a judge. */
#ifndef BLX_TESTS_PLAN_COPIES_H
#define BLX_TESTS_PLAN_COPIES_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* From now on, exits if a transaction withdraws a ready copy and leaves fewer ready ones than the
 * deployment promises. */
void copies_judge(void);

/* Sets fields of a definition, or makes one. "program" stands for a command of one word, and the
 * fields of update stand beside the others. False: the store refuses it. */
bool copies_set(const char *name, json_t *fields);
void copies_promote(const char *name);

/* Lists the processes of a deployment as "a:/v1 a:/v1 b:/v2", sorted. That of an installed unit has
 * the unit's name instead of a program. */
void copies_running(const char *name, char *ret_text, size_t size);

/* Counts the records of its copies. */
unsigned copies_records(const char *name);

#endif
