/* SPDX-License-Identifier: Apache-2.0 */
/* The secrets and files of one template in one pass, and the transactions that keep them. */
#ifndef BLX_PLAN_CONTENTS_H
#define BLX_PLAN_CONTENTS_H

#include "store/record/input/kept.h"
#include "workload/leader/decide/copies/copies.h"

/* The pointers are borrowed from the template and the tree. */
struct blx__content {
	enum blx__input_kind kind;
	const char *source;
	const struct blx__item *current; /* NULL: the store has none */
	const struct blx__item *kept;    /* likewise */
	bool is_outdated;                /* the copies have another content than the current one */
};

struct blx__contents {
	struct blx__kept_id id;
	struct blx__content list[2 * BLX__SOURCES_MAX]; /* each source once */
	size_t count;
	/* Only set if something is not kept: a ready copy has started with what a start would get
	 * now, or with something else. */
	bool is_confirmed;
	bool is_contradicted;
};

/* The role may lack a version; then there are no contents. */
void blx__contents_gather(
	const struct blx__copies *copies, int role, struct blx__contents *ret_contents);

/* Adds a move for each source that exists and is not kept. */
void blx__contents_keep(struct blx__copies *copies, const struct blx__contents *contents);

/* Adds a move that drops all that is kept for the template. */
void blx__contents_drop(struct blx__copies *copies, const struct blx__kept_id *id);

/* Does so for each template that neither a version nor a copy has. */
void blx__contents_drop_unneeded(struct blx__copies *copies);

#endif
