/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of docs/operate/deployments.md and of the table of states in docs/design/services.md,
 * written from those pages. No code of the decider is used. */
#ifndef BLX_SEQUENCES_JUDGE_H
#define BLX_SEQUENCES_JUDGE_H

#include "world.h"

enum pass { WHOLE, AFTER_DEADLINE, CUT_SHORT };

/* Judges one pass of the leader. */
void judge_pass(const struct view *before, const struct view *after, enum pass pass);

/* Judges a world that no longer changes. moves: the transactions that the leader still proposes. */
void judge_settled(const struct view *view, size_t moves);

/* In search.c: notes that the sequence at hand breaks the rule, which is a constant. */
void search_fault(const char *rule);

#endif
