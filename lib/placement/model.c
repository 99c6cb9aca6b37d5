/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/array.h"
#include "placement/model_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* ---- nodes ---------------------------------------------------------------------- */

static void node_finish(struct blx__plan_node *node)
{
	size_t i;

	blx__free(node->labels);
	blx__free(node->capabilities);
	blx__free(node->drivers);
	blx__free(node->taints);
	blx__free(node->uses);
	for (i = 0; i < node->asks_count; i++) {
		blx__free(node->asks[i].constraints);
	}
	blx__free(node->asks);
}

static void names_finish(blx_place_model *model)
{
	size_t i;
	int kind;

	for (i = 0; i < model->names_count; i++) {
		for (kind = 0; kind < BLX__SOURCE_KINDS; kind++) {
			blx__free(model->names[i].sources[kind]);
		}
		blx__free(model->names[i].units);
		blx__free(model->names[i].tie);
	}
	blx__free(model->names);
}

int blx_place_model_create(blx_place_model **ret_model)
{
	if (ret_model == NULL) {
		return BLX_EINVAL;
	}
	*ret_model = blx__calloc(1, sizeof **ret_model);
	return *ret_model != NULL ? 0 : BLX_ENOMEM;
}

void blx__model_clear(blx_place_model *model)
{
	size_t i;

	for (i = 0; i < model->nodes_count; i++) {
		node_finish(&model->nodes[i]);
	}
	for (i = 0; i < BLX__MODEL_DIRS; i++) {
		blx__mark_finish(&model->marks[i]);
	}
	blx__buf_finish(&model->added);
	blx__free(model->nodes);
	names_finish(model);
	blx__words_finish(&model->words);
	*model =
		(blx_place_model){.reader = model->reader, .gives_services = model->gives_services};
}

void blx_place_model_free(blx_place_model *model)
{
	if (model != NULL) {
		blx__model_clear(model);
		blx__free(model);
	}
}

/* Returns the index of the node, or the index at which it would be inserted. */
static size_t node_at(const blx_place_model *model, const char *name, bool *ret_there)
{
	size_t low = 0;
	size_t high = model->nodes_count;

	*ret_there = false;
	while (low < high) {
		size_t middle = (low + high) / 2;
		int order = strcmp(blx__word_text(&model->words, model->nodes[middle].name), name);

		if (order == 0) {
			*ret_there = true;
			return middle;
		}
		if (order < 0) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low;
}

struct blx__plan_node *blx__model_node(const blx_place_model *model, const char *name)
{
	bool there;
	size_t at = node_at(model, name, &there);

	return there ? &model->nodes[at] : NULL;
}

/* Converts a list of texts to words. False: out of memory. */
static bool words_of(struct blx__words *words, const char *texts, size_t size, size_t count,
	blx__word **ret_list)
{
	size_t i;

	*ret_list = blx__calloc(count > 0 ? count : 1, sizeof **ret_list);
	for (i = 0; *ret_list != NULL && i < count; i++) {
		(*ret_list)[i] = blx__word_of(words, texts + i * size);
		if ((*ret_list)[i] == 0 && texts[i * size] != '\0') {
			return false;
		}
	}
	return *ret_list != NULL;
}

static bool label_add(
	blx_place_model *model, struct blx__plan_node *node, const char *key, const char *value)
{
	struct blx__plan_label *label = &node->labels[node->labels_count];

	if (key[0] == '\0' || value[0] == '\0') {
		return true; /* no constraint can ask for it */
	}
	label->key = blx__word_of(&model->words, key);
	label->value = blx__word_of(&model->words, value);
	node->labels_count++;
	return label->key != 0 && label->value != 0;
}

/* The region is the first part of the zone. A label of that name overrides it. */
static bool region_add(
	blx_place_model *model, struct blx__plan_node *node, const struct blx__host *info)
{
	char region[BLX_NAME_SIZE] = "";
	size_t i;

	for (i = 0; i < info->labels_count; i++) {
		if (strcmp(info->labels[i].key, "region") == 0) {
			return true;
		}
	}
	memcpy(region, info->zone, strcspn(info->zone, "/"));
	return label_add(model, node, "region", region);
}

static bool node_fill(blx_place_model *model, struct blx__plan_node *node, const char *name,
	const struct blx__host *info)
{
	size_t i;

	*node = (struct blx__plan_node){.name = blx__word_of(&model->words, name),
		.status = info->status,
		.health = info->health,
		.probation = (uint8_t)info->probation,
		.for_vms = blx__vm_support_of(info),
		.draining = info->draining != 0,
		.shutting_down = info->shutting_down != 0,
		.lacks_lease = info->lease_fault[0] != '\0',
		.maintenance = info->maintenance != 0,
		.evicted = info->evicted != 0,
		.gone = info->gone != 0,
		.cpu = info->cpu,
		.memory = info->memory,
		.capabilities_count = info->capabilities_count,
		.drivers_only = info->drivers_only && !info->gone, /* not of its successor */
		.drivers_count = info->drivers_count,
		.taints_count = info->taints_count};
	node->labels = blx__calloc(info->labels_count + 3, sizeof *node->labels);
	if (node->name == 0 || node->labels == NULL || !label_add(model, node, "node", name) ||
		!label_add(model, node, "zone", info->zone) || !region_add(model, node, info)) {
		return false;
	}
	for (i = 0; i < info->labels_count; i++) {
		if (!label_add(model, node, info->labels[i].key, info->labels[i].value)) {
			return false;
		}
	}
	POST(node->labels_count <= info->labels_count + 3);
	return words_of(&model->words, info->capabilities[0], BLX_NAME_SIZE,
		       info->capabilities_count, &node->capabilities) &&
	       (info->drivers_count == 0 ||
		       words_of(&model->words, info->drivers[0], BLX_DRIVER_NAME_SIZE,
			       info->drivers_count, &node->drivers)) &&
	       words_of(&model->words, info->taints[0], BLX_NAME_SIZE, info->taints_count,
		       &node->taints);
}

static void move_uses(struct blx__plan_node *from, struct blx__plan_node *to)
{
	to->cpu_used = from->cpu_used;
	to->memory_used = from->memory_used;
	to->uses = from->uses;
	to->uses_count = from->uses_count;
	to->uses_room = from->uses_room;
	to->may_float = from->may_float;
	to->asks = from->asks;
	to->asks_count = from->asks_count;
	from->uses = NULL;
	from->asks = NULL;
	from->asks_count = 0;
}

int blx__model_set_node(
	blx_place_model *model, const char *name, const struct blx__host *info, bool keeps_uses)
{
	struct blx__plan_node node = {0};
	bool there;
	size_t at;

	if (!BLX__ARRAY_RESERVE(model->nodes, model->nodes_count, model->nodes_room, 16) ||
		!node_fill(model, &node, name, info)) {
		node_finish(&node);
		return BLX_ENOMEM;
	}
	at = node_at(model, name, &there);
	if (there) {
		if (keeps_uses) {
			move_uses(&model->nodes[at], &node);
		}
		node_finish(&model->nodes[at]);
	} else {
		INVARIANT(at <= model->nodes_count);
		memmove(&model->nodes[at + 1], &model->nodes[at],
			(model->nodes_count - at) * sizeof node);
		model->shifted += model->nodes_count - at;
		model->nodes_count++;
	}
	model->nodes[at] = node;
	return 0;
}

bool blx__model_drop_node(blx_place_model *model, const char *name)
{
	bool there;
	size_t at = node_at(model, name, &there);

	if (there) {
		node_finish(&model->nodes[at]);
		memmove(&model->nodes[at], &model->nodes[at + 1],
			(--model->nodes_count - at) * sizeof model->nodes[0]);
		model->shifted += model->nodes_count - at;
	}
	return there;
}

int blx__model_add_node(blx_place_model *model, const char *name, const struct blx__host *info)
{
	if (name[0] == '\0') {
		return BLX_EINVAL;
	}
	model->follows = false;
	return blx__model_set_node(model, name, info, false);
}

int blx__model_change_node(blx_place_model *model, const char *name, const struct blx__host *info)
{
	model->follows = false;
	return blx__model_set_node(model, name, info, true);
}

int blx_place_model_remove_node(blx_place_model *model, const char *name)
{
	if (model == NULL || name == NULL) {
		return BLX_EINVAL;
	}
	model->follows = false;
	return blx__model_drop_node(model, name) ? 0 : BLX_ENOENT;
}

/* ---- uses ----------------------------------------------------------------------- */

/* Returns the index of the use, or the index at which it would be inserted. */
static size_t use_at(const struct blx__plan_node *node, blx__word name)
{
	size_t low = 0;
	size_t high = node->uses_count;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (node->uses[middle].name < name) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low;
}

struct blx__plan_use *blx__plan_use_of(const struct blx__plan_node *node, blx__word name)
{
	size_t at = use_at(node, name);

	return at < node->uses_count && node->uses[at].name == name ? &node->uses[at] : NULL;
}

struct blx__plan_use *blx__plan_use_make(struct blx__plan_node *node, blx__word name)
{
	size_t at = use_at(node, name);

	INVARIANT(node->uses_count <= node->uses_room);

	if (at < node->uses_count && node->uses[at].name == name) {
		return &node->uses[at];
	}
	if (!BLX__ARRAY_RESERVE(node->uses, node->uses_count, node->uses_room, 4)) {
		return NULL;
	}
	memmove(&node->uses[at + 1], &node->uses[at],
		(node->uses_count++ - at) * sizeof *node->uses);
	node->uses[at] = (struct blx__plan_use){.name = name};
	return &node->uses[at];
}

bool blx__plan_constraint_words(struct blx__words *words, const struct blx__constraint *from,
	struct blx__plan_constraint *to)
{
	size_t i;

	*to = (struct blx__plan_constraint){.kind = from->kind,
		.key = blx__word_of(words, from->key),
		.limit = from->limit,
		.values_count = from->values_count};
	if (to->key == 0 && from->key[0] != '\0') {
		return false;
	}
	for (i = 0; i < from->values_count; i++) {
		to->values[i] = blx__word_of(words, from->values[i]);
		if (to->values[i] == 0 && from->values[i][0] != '\0') {
			return false;
		}
	}
	return true;
}

void blx__plan_constraint_text(const struct blx__words *words,
	const struct blx__plan_constraint *from, struct blx__constraint *to)
{
	size_t i;

	memset(to, 0, sizeof *to);
	to->kind = from->kind;
	to->limit = from->limit;
	to->values_count = from->values_count;
	(void)strcpy(to->key, blx__word_text(words, from->key));
	for (i = 0; i < from->values_count; i++) {
		(void)strcpy(to->values[i], blx__word_text(words, from->values[i]));
	}
}

struct blx__plan_ask *blx__plan_ask_of(const struct blx__plan_node *node, blx__word name)
{
	size_t i;

	for (i = 0; i < node->asks_count; i++) {
		if (node->asks[i].name == name) {
			return &node->asks[i];
		}
	}
	return NULL;
}

struct blx__plan_ask *blx__plan_ask_make(struct blx__plan_node *node, blx__word name)
{
	struct blx__plan_ask *ask = blx__plan_ask_of(node, name);
	struct blx__plan_ask *grown;

	PRE(name != 0); /* requirements without a name would be merged */

	if (ask != NULL) {
		return ask;
	}
	grown = blx__realloc(node->asks, (node->asks_count + 1) * sizeof *grown);
	if (grown == NULL) {
		return NULL;
	}
	node->asks = grown;
	grown[node->asks_count] = (struct blx__plan_ask){.name = name};
	return &grown[node->asks_count++];
}

void blx__plan_use_remove(struct blx__plan_node *node, blx__word name)
{
	struct blx__plan_use *use = blx__plan_use_of(node, name);
	struct blx__plan_ask *ask = use != NULL ? blx__plan_ask_of(node, name) : NULL;

	if (use != NULL) {
		node->cpu_used -= use->cpu;
		node->memory_used -= use->memory;
		node->uses_count--;
		memmove(use, use + 1, (size_t)(node->uses + node->uses_count - use) * sizeof *use);
	}
	if (ask != NULL) {
		blx__free(ask->constraints);
		*ask = node->asks[--node->asks_count];
	}
}

bool blx__plan_ports_take(
	struct blx__plan_node *node, blx__word name, const struct blx__host_ports *ports)
{
	struct blx__plan_ask *ask = ports->count > 0 ? blx__plan_ask_make(node, name) : NULL;

	if (ask != NULL) {
		ask->ports = *ports;
		node->may_float = node->may_float || ports->is_floating;
	}
	return ask != NULL || ports->count == 0;
}

/* Stores the constraints of the latest record that has any. False: out of memory. */
static bool ask_set(struct blx__words *words, struct blx__plan_node *node, blx__word name,
	const struct blx__place_use *from)
{
	struct blx__plan_constraint *copy;
	struct blx__plan_ask *ask;
	size_t i;

	if (from->constraints_count == 0) {
		return true; /* earlier constraints stay */
	}
	ask = blx__plan_ask_make(node, name);
	if (ask == NULL) {
		return false;
	}
	copy = blx__calloc(from->constraints_count, sizeof *copy);
	for (i = 0; copy != NULL && i < from->constraints_count; i++) {
		if (!blx__plan_constraint_words(words, &from->constraints[i], &copy[i])) {
			blx__free(copy);
			copy = NULL;
		}
	}
	if (copy == NULL) {
		return false;
	}
	blx__free(ask->constraints);
	ask->constraints = copy;
	ask->constraints_count = from->constraints_count;
	return true;
}

void blx__model_note_added(blx_place_model *model, blx__word node, blx__word name)
{
	struct blx__model_added added = {.node = node, .name = name};

	if (model->follows) {
		blx__buf_append(&model->added, &added, sizeof added);
		model->follows = blx__buf_ok(&model->added);
	}
}

static int use_add(
	blx_place_model *model, struct blx__plan_node *node, const struct blx__place_use *from)
{
	blx__word name = blx__word_of(&model->words, from->name);
	struct blx__plan_use *use = name != 0 ? blx__plan_use_make(node, name) : NULL;
	int64_t cpu;
	int64_t memory;

	blx__model_note_added(model, node->name, name);
	if (use == NULL || !ask_set(&model->words, node, name, from) ||
		!blx__plan_ports_take(node, name, &from->ports)) {
		return BLX_ENOMEM;
	}
	if (from->group != NULL && from->group[0] != '\0') {
		use->group = blx__word_of(&model->words, from->group);
		if (use->group == 0) {
			return BLX_ENOMEM;
		}
	}
	cpu = larger(use->cpu, from->cpu);
	memory = larger(use->memory, from->memory);
	node->cpu_used += cpu - use->cpu;
	node->memory_used += memory - use->memory;
	use->cpu = cpu;
	use->memory = memory;
	return 0;
}

int blx__model_add_use(
	blx_place_model *model, const char *node_name, const struct blx__place_use *use)
{
	struct blx__plan_node *node = blx__model_node(model, node_name);

	PRE(use->constraints_count <= BLX__CONSTRAINTS_MAX);
	if (use->name == NULL || use->name[0] == '\0' || use->cpu < 0 || use->memory < 0) {
		return BLX_EINVAL;
	}
	if (node == NULL) {
		return BLX_ENOENT;
	}
	return use->cpu > INT64_MAX - node->cpu_used || use->memory > INT64_MAX - node->memory_used
		       ? BLX_EINVAL
		       : use_add(model, node, use);
}

bool blx__plan_is_lost(const struct blx__plan_node *node)
{
	return node->lost || node->gone || node->evicted || node->status == BLX_HOST_FAILED ||
	       node->health == BLX_HEALTH_FAILED;
}

size_t blx__plan_group_count(const struct blx__plan_node *node, blx__word group, blx__word but)
{
	size_t count = 0;
	size_t i;

	for (i = 0; group != 0 && i < node->uses_count; i++) {
		count += node->uses[i].group == group && node->uses[i].name != but;
	}
	return count;
}

size_t blx_place_model_nodes(const blx_place_model *model)
{
	return model != NULL ? model->nodes_count : 0;
}

uint64_t blx_place_model_revision(const blx_place_model *model)
{
	return model != NULL ? model->revision : 0;
}
