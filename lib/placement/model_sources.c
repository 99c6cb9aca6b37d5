/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps what each record uses, and merges that into the uses of the nodes. */
#include "placement/model_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

blx__word blx__model_name(blx_place_model *model, const char *text)
{
	blx__word word = blx__word_of(&model->words, text);
	size_t count = model->words.room + 1;
	struct blx__model_name *grown;

	if (word < model->names_count) {
		return word;
	}
	grown = blx__realloc(model->names, count * sizeof *grown);
	if (grown == NULL) {
		return 0;
	}
	memset(&grown[model->names_count], 0, (count - model->names_count) * sizeof *grown);
	model->names = grown;
	model->names_count = count;
	POST(word < model->names_count);
	return word;
}

/* ---- one use -------------------------------------------------------------------- */

/* Stands for a missing source. */
static const struct blx__source none;

static const struct blx__source *source_on(
	const blx_place_model *model, const struct blx__plan_node *node, blx__word name, int kind)
{
	const struct blx__source *source =
		name < model->names_count ? model->names[name].sources[kind] : NULL;

	return source != NULL && source->node == node->name ? source : &none;
}

/* The record of a sharded service may be older or newer than its use. */
static const struct blx__source *service_on(
	const blx_place_model *model, const struct blx__plan_node *node, blx__word name)
{
	const struct blx__source *service = source_on(model, node, name, BLX__SOURCE_SERVICE);

	return service != &none ? service : source_on(model, node, name, BLX__SOURCE_USE);
}

static int add_ask(struct blx__plan_node *node, blx__word name, const struct blx__source *service,
	const struct blx__source *vm)
{
	const struct blx__source *from = vm->constraints_count > 0 ? vm : service;
	size_t count = from->constraints_count;
	struct blx__plan_ask *ask;

	if (count == 0 && !service->moves && !service->awaits_host) {
		return 0;
	}
	ask = blx__plan_ask_make(node, name);
	if (ask == NULL) {
		return BLX_ENOMEM;
	}
	ask->moves = service->moves;
	ask->awaits_host = service->awaits_host;
	ask->driver = service->driver;
	ask->colocation = service->colocation;
	ask->rank = service->rank;
	ask->cpu = service->use.cpu;
	ask->memory = service->use.memory;
	if (count == 0) {
		return 0;
	}
	ask->constraints = blx__memdup(from->constraints, count * sizeof from->constraints[0]);
	ask->constraints_count = count;
	return ask->constraints != NULL ? 0 : BLX_ENOMEM;
}

/* A service and a VM of one name add up. A reservation of that name is meant for them, and counts
 * only if it is larger. */
static int64_t merge(int64_t reserved, int64_t service, int64_t vm)
{
	return larger(reserved, service + vm);
}

/* A reservation under the name of a service, as by its migration, keeps its ports free too. The
 * use of a sharded service comes first, because the record may be older than the node's capacity.
 */
static const struct blx__host_ports *ports_of(const blx_place_model *model, blx__word name)
{
	const struct blx__source *noted = model->names[name].sources[BLX__SOURCE_USE];
	const struct blx__source *service = model->names[name].sources[BLX__SOURCE_SERVICE];

	if (noted != NULL && noted->ports.count > 0) {
		return &noted->ports;
	}
	return service != NULL ? &service->ports : &none.ports;
}

static int add_use(const blx_place_model *model, struct blx__plan_node *node, blx__word name)
{
	const struct blx__source *reserved = source_on(model, node, name, BLX__SOURCE_RESERVATION);
	const struct blx__source *service = service_on(model, node, name);
	const struct blx__source *vm = source_on(model, node, name, BLX__SOURCE_VM);
	const struct blx__source *noted = source_on(model, node, name, BLX__SOURCE_USE);
	blx__word group = vm->use.group != 0 ? vm->use.group : service->use.group;
	struct blx__plan_use *use;

	if (reserved == &none && service == &none && vm == &none) {
		return 0;
	}
	use = blx__plan_use_make(node, name);
	if (use == NULL) {
		return BLX_ENOMEM;
	}
	use->group = group != 0 ? group : reserved->use.group;
	use->cpu = merge(reserved->use.cpu, larger(service->use.cpu, noted->use.cpu), vm->use.cpu);
	use->memory = merge(reserved->use.memory, larger(service->use.memory, noted->use.memory),
		vm->use.memory);
	node->cpu_used += use->cpu;
	node->memory_used += use->memory;
	return blx__plan_ports_take(node, name, ports_of(model, name))
		       ? add_ask(node, name, service, vm)
		       : BLX_ENOMEM;
}

int blx__sources_recount(blx_place_model *model, blx__word node_name, blx__word name)
{
	struct blx__plan_node *node =
		blx__model_node(model, blx__word_text(&model->words, node_name));

	if (node == NULL) {
		return 0;
	}
	blx__plan_use_remove(node, name);
	return add_use(model, node, name);
}

/* ---- changes -------------------------------------------------------------------- */

int blx__sources_fill(const blx_place_model *model, struct blx__plan_node *node)
{
	const struct blx__source *source = model->names[node->name].on_node;
	int rv = 0;

	PRE(node->uses_count == 0);

	for (; rv == 0 && source != NULL; source = source->next) {
		if (blx__plan_use_of(node, source->use.name) == NULL) {
			rv = add_use(model, node, source->use.name);
		}
	}
	return rv;
}

static void link_source(blx_place_model *model, struct blx__source *source)
{
	source->next = model->names[source->node].on_node;
	model->names[source->node].on_node = source;
	if (source->next != NULL) {
		source->next->prev = source;
	}
}

static void unlink_source(blx_place_model *model, const struct blx__source *source)
{
	struct blx__source **at =
		source->prev != NULL ? &source->prev->next : &model->names[source->node].on_node;

	INVARIANT(*at == source);
	*at = source->next;
	if (source->next != NULL) {
		source->next->prev = source->prev;
	}
}

/* The ports of a name count on each node that has one of its sources. */
static int recount_others(blx_place_model *model, blx__word name, int but)
{
	int rv = 0;

	for (int kind = 0; rv == 0 && kind < BLX__SOURCE_KINDS; kind++) {
		const struct blx__source *source = model->names[name].sources[kind];

		if (kind != but && source != NULL) {
			rv = blx__sources_recount(model, source->node, name);
		}
	}
	return rv;
}

int blx__sources_set(blx_place_model *model, blx__word name, int kind, struct blx__source *source)
{
	struct blx__source *old = model->names[name].sources[kind];
	bool has_ports = (old != NULL && old->ports.count > 0) ||
			 (source != NULL && source->ports.count > 0);
	int rv = 0;

	PRE(source == NULL || source->use.name == name);

	model->names[name].sources[kind] = source;
	if (source != NULL) {
		link_source(model, source);
		rv = blx__sources_recount(model, source->node, name);
	}
	if (old != NULL) {
		unlink_source(model, old);
		if (rv == 0 && (source == NULL || source->node != old->node)) {
			rv = blx__sources_recount(model, old->node, name);
		}
		blx__free(old);
	}
	return rv == 0 && has_ports ? recount_others(model, name, kind) : rv;
}
