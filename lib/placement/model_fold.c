/* SPDX-License-Identifier: Apache-2.0 */
#include "placement/model_fold.h"

#include "core/base/mem.h"
#include "placement/model_impl.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/ports.h"

#include <string.h>

static bool is_same(const char *text, const char *other)
{
	return text != NULL && text[0] != '\0' && strcmp(text, other) == 0;
}

static bool constraint_counts(const struct blx__place_request *request,
	const struct blx__constraint *constraint, const char *name, const char *group)
{
	bool names_uses = constraint->kind == BLX__CONSTRAINT_APART_FROM ||
			  constraint->kind == BLX__CONSTRAINT_TOGETHER_WITH;

	for (size_t i = 0; names_uses && i < constraint->values_count; i++) {
		if (is_same(constraint->values[i], name) ||
			blx__copy_name_is_of(name, constraint->values[i])) {
			return true;
		}
	}
	return (constraint->kind == BLX__CONSTRAINT_MAX_PER_NODE &&
		       is_same(constraint->key, group)) ||
	       (constraint->kind == BLX__CONSTRAINT_SPREAD && is_same(request->group, group));
}

static bool source_counts(const blx_place_model *model, const struct blx__source *source,
	const struct blx__place_request *request)
{
	const char *name = blx__word_text(&model->words, source->use.name);
	const char *group = blx__word_text(&model->words, source->use.group);

	for (size_t i = 0; i < request->constraints_count; i++) {
		if (constraint_counts(request, &request->constraints[i], name, group)) {
			return true;
		}
	}
	return blx__host_ports_common(&request->ports, &source->ports) != 0;
}

/* Moves the amounts of a use to the folded one. A second call finds no use. */
static int fold_on(blx_place_model *model, blx__word node_name, blx__word name, blx__word folded)
{
	struct blx__plan_node *node =
		blx__model_node(model, blx__word_text(&model->words, node_name));
	const struct blx__plan_use *found = node != NULL ? blx__plan_use_of(node, name) : NULL;
	struct blx__plan_use *sum;
	struct blx__plan_use use;

	if (found == NULL) {
		return 0;
	}
	use = *found;
	blx__plan_use_remove(node, name);
	sum = blx__plan_use_make(node, folded);
	if (sum == NULL) {
		return BLX_ENOMEM;
	}
	sum->cpu += use.cpu;
	sum->memory += use.memory;
	node->cpu_used += use.cpu;
	node->memory_used += use.memory;
	return 0;
}

int blx__model_fold(
	blx_place_model *model, const char *name, const struct blx__place_request *request)
{
	blx__word folded = blx__model_name(model, BLX__FOLDED_USE);
	blx__word word = blx__model_name(model, name);
	struct blx__source *const *sources;
	int rv = 0;

	if (folded == 0 || word == 0) {
		return BLX_ENOMEM;
	}
	if (is_same(request->name, name)) {
		return 0;
	}
	sources = model->names[word].sources;
	for (int kind = 0; kind < BLX__SOURCE_KINDS; kind++) {
		if (sources[kind] != NULL && source_counts(model, sources[kind], request)) {
			return 0;
		}
	}
	for (int kind = 0; rv == 0 && kind < BLX__SOURCE_KINDS; kind++) {
		rv = sources[kind] != NULL ? fold_on(model, sources[kind]->node, word, folded) : 0;
	}
	for (int kind = 0; rv == 0 && kind < BLX__SOURCE_KINDS; kind++) {
		rv = blx__sources_set(model, word, kind, NULL);
	}
	blx__free(model->names[word].tie);
	model->names[word].tie = NULL;
	model->names[word].copy_of = 0;
	blx__model_sweep(model);
	return rv;
}
