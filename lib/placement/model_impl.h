/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the model share. */
#ifndef BLX_PLAN_MODEL_IMPL_H
#define BLX_PLAN_MODEL_IMPL_H

#include "placement/model.h"

struct blx__model_added {
	blx__word node;
	blx__word name;
};

/* Finds or adds the requirements of a use. NULL: out of memory. */
struct blx__plan_ask *blx__plan_ask_make(struct blx__plan_node *node, blx__word name);

/* Removes a use with its requirements, if the node has it. */
void blx__plan_use_remove(struct blx__plan_node *node, blx__word name);

/* Notes a use that the next update must derive from the store again. */
void blx__model_note_added(blx_place_model *model, blx__word node, blx__word name);

/* Notes the ports of a use, unless there are none. False: out of memory. */
bool blx__plan_ports_take(
	struct blx__plan_node *node, blx__word name, const struct blx__host_ports *ports);

/* False: out of memory. */
bool blx__plan_constraint_words(struct blx__words *words, const struct blx__constraint *from,
	struct blx__plan_constraint *to);

/* Adds or replaces a node. Fails with BLX_ENOMEM. */
int blx__model_set_node(
	blx_place_model *model, const char *name, const struct blx__host *info, bool keeps_uses);
/* False: there is no such node. */
bool blx__model_drop_node(blx_place_model *model, const char *name);

/* Takes the report of a host. value NULL: it was removed. Fails with BLX_ENOMEM. */
int blx__model_take_units(blx_place_model *model, const char *node, const void *value, size_t len);

/* For a sweep: keeps the words of the copies and of their deployments. */
void blx__model_keep_copies(blx_place_model *model);

/* Frees the words that nothing uses, if there are enough of them. */
void blx__model_sweep(blx_place_model *model);

/* ---- sources (model_sources.c) -------------------------------------------------- */

/* If several sources of a use have a group or constraints, the last in this order counts. */
enum blx__source_kind {
	BLX__SOURCE_RESERVATION,
	BLX__SOURCE_USE, /* service/use.h */
	BLX__SOURCE_SERVICE,
	BLX__SOURCE_VM,
	BLX__SOURCE_KINDS
};

/* What one record uses. The sources of one name on one node merge into a use. A merge cannot be
 * undone, so the model keeps the sources, also those on a node that has no record. */
struct blx__source {
	struct blx__source *next; /* borrowed; on the same node */
	struct blx__source *prev; /* borrowed; NULL: this is the first */
	blx__word node;
	struct blx__plan_use use;
	bool moves; /* as in struct blx__plan_ask */
	bool awaits_host;
	blx__word driver;
	blx__word colocation;
	int64_t rank;
	struct blx__host_ports ports;
	size_t constraints_count;
	struct blx__plan_constraint constraints[];
};

/* What the store has under one name. */
struct blx__model_name {
	struct blx__source *sources[BLX__SOURCE_KINDS]; /* owned; NULL: uses nothing */
	struct blx__source *on_node; /* borrowed; the first source on the node of this name */
	uint64_t capacity_revision;
	struct blx__plan_units *units; /* owned; of the node of this name; NULL: none */
	struct blx__data_tie *tie;     /* owned; of the service of this name; NULL: none */
	blx__word copy_of; /* the deployment of the service of this name; 0: it is no copy */
	bool has_copies;   /* false: no copy_of is this name */
};

/* Returns the word of a name, which is then a valid index of model->names. 0: out of memory. */
blx__word blx__model_name(blx_place_model *model, const char *text);

/* Replaces a source, and corrects the uses. Takes over the source, which may be NULL. This and the
 * next two functions fail with BLX_ENOMEM. */
int blx__sources_set(blx_place_model *model, blx__word name, int kind, struct blx__source *source);
/* Derives one use from its sources again. */
int blx__sources_recount(blx_place_model *model, blx__word node_name, blx__word name);
/* Derives all uses of a node that has none. */
int blx__sources_fill(const blx_place_model *model, struct blx__plan_node *node);

static inline int64_t larger(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

#endif
