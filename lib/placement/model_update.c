/* SPDX-License-Identifier: Apache-2.0 */
/* Brings a model from one state of the store to another. */
#include "placement/model_impl.h"

#include "core/base/assert.h"
#include "store/record/service/use.h"

#include <string.h>

/* Decoding a record takes about as long as moving this many nodes in their list. */
#define SHIFTS_PER_RECORD 256

/* Fewer new words are not worth a sweep. */
#define SWEEP_MIN 64

/* ---- unused words --------------------------------------------------------------- */

static void keep_constraints(
	struct blx__words *words, const struct blx__plan_constraint *list, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		blx__words_keep(words, &list[i].key, 1);
		blx__words_keep(words, list[i].values, list[i].values_count);
	}
}

/* A use that was added by hand has no source. */
static void keep_uses(struct blx__words *words, const struct blx__plan_node *node)
{
	for (size_t i = 0; i < node->uses_count; i++) {
		blx__words_keep(words, &node->uses[i].name, 1);
		blx__words_keep(words, &node->uses[i].group, 1);
	}
	for (size_t i = 0; i < node->asks_count; i++) {
		keep_constraints(words, node->asks[i].constraints, node->asks[i].constraints_count);
	}
}

static void keep_node(struct blx__words *words, const struct blx__plan_node *node)
{
	size_t i;

	blx__words_keep(words, &node->name, 1);
	blx__words_keep(words, node->capabilities, node->capabilities_count);
	blx__words_keep(words, node->drivers, node->drivers_count);
	blx__words_keep(words, node->taints, node->taints_count);
	for (i = 0; i < node->labels_count; i++) {
		blx__words_keep(words, &node->labels[i].key, 1);
		blx__words_keep(words, &node->labels[i].value, 1);
	}
}

static void keep_source(struct blx__words *words, const struct blx__source *source)
{
	blx__words_keep(words, &source->node, 1);
	blx__words_keep(words, &source->driver, 1);
	blx__words_keep(words, &source->colocation, 1);
	blx__words_keep(words, &source->use.name, 1);
	blx__words_keep(words, &source->use.group, 1);
	keep_constraints(words, source->constraints, source->constraints_count);
}

void blx__model_sweep(blx_place_model *model)
{
	const struct blx__source *source;
	blx__word name;
	size_t i;

	PRE(!model->follows || model->added.len == 0); /* or the next update would read its words */

	if (model->words.table.count <= 2 * model->words_kept + SWEEP_MIN) {
		return;
	}
	for (i = 0; i < model->nodes_count; i++) {
		keep_node(&model->words, &model->nodes[i]);
		keep_uses(&model->words, &model->nodes[i]);
	}
	for (name = 1; name < model->names_count; name++) {
		if (model->names[name].capacity_revision != 0 || model->names[name].units != NULL ||
			model->names[name].tie != NULL) {
			blx__words_keep(&model->words, &name, 1);
		}
		for (source = model->names[name].on_node; source != NULL; source = source->next) {
			keep_source(&model->words, source);
		}
	}
	blx__model_keep_copies(model);
	blx__words_sweep(&model->words);
	model->words_kept = model->words.table.count;
}

/* ---- an update ------------------------------------------------------------------ */

void blx__model_begin(blx_place_model *model)
{
	struct blx__model_added added;
	size_t at;

	for (at = 0; model->follows && at < model->added.len; at += sizeof added) {
		memcpy(&added, model->added.data + at, sizeof added);
		model->follows = blx__sources_recount(model, added.node, added.name) == 0;
	}
	if (!model->follows) {
		blx__model_clear(model);
	}
	blx__buf_reset(&model->added);
	model->shifted = 0;
}

void blx__model_end(blx_place_model *model, uint64_t revision)
{
	if (!model->follows) {
		model->words_kept = model->words.table.count;
	} else {
		blx__model_sweep(model);
	}
	model->revision = revision;
	model->follows = true;
}

bool blx__model_is_outrun(const blx_place_model *model)
{
	return model->follows && model->shifted / SHIFTS_PER_RECORD > model->words.table.count;
}

/* ---- from a tree ---------------------------------------------------------------- */

static int take_item(const struct blx__item *item, bool is_removed, void *data)
{
	if (blx__model_is_outrun(data)) {
		return BLX_ETOOBIG;
	}
	return blx__model_take(data, blx__item_key(item), item->key_len, blx__item_value(item),
		item->value_len, is_removed ? 0 : item->mod_revision);
}

static int take_changes(blx_place_model *model, const struct blx__tree *tree, uint64_t more)
{
	/* Nodes come last, so that a first read allocates the parts of each node together. */
	static const char *const dirs[BLX__MODEL_DIRS] = {BLX__CAPACITY_DIR, ":reservations",
		":services", BLX__UNITS_DIR, BLX__USES_DIR, ":vms", ":nodes"};
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < BLX__MODEL_DIRS; i++) {
		rv = blx__mark_grow(&model->marks[i], tree, dirs[i], more, take_item, model);
	}
	if (rv != 0) {
		blx__model_clear(model);
	}
	return rv;
}

int blx__model_follow(blx_place_model *model, const struct blx__tree *tree, uint64_t revision)
{
	return blx__model_grow(model, tree, revision, BLX__MARK_ALL);
}

int blx__model_grow(
	blx_place_model *model, const struct blx__tree *tree, uint64_t revision, uint64_t more)
{
	int rv;

	blx__model_begin(model);
	rv = take_changes(model, tree, more);
	if (rv == BLX_ETOOBIG) {
		rv = take_changes(model, tree, more);
	}
	if (rv == 0) {
		blx__model_end(model, revision);
	}
	return rv;
}

int blx__model_of(const struct blx__tree *tree, uint64_t revision, blx_place_model **ret_model)
{
	blx_place_model *model;
	int rv = blx_place_model_create(&model);

	rv = rv != 0 ? rv : blx__model_follow(model, tree, revision);
	if (rv != 0) {
		blx_place_model_free(model);
		return rv;
	}
	*ret_model = model;
	return 0;
}

bool blx__model_remove_use(blx_place_model *model, struct blx__plan_node *node, const char *name)
{
	blx__word word = blx__word_find(&model->words, name);

	if (blx__plan_use_of(node, word) == NULL) {
		return false;
	}
	blx__model_note_added(model, node->name, word);
	blx__plan_use_remove(node, word);
	if (!model->follows) { /* otherwise the next update sweeps */
		blx__model_sweep(model);
	}
	return true;
}
