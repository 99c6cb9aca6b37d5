/* SPDX-License-Identifier: Apache-2.0 */
/* Derives a model from the records of the store. */
#include "placement/model_impl.h"

#include "core/base/mem.h"
#include "placement/order.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/fence_time.h"
#include "store/record/table/fields.h"
#include "store/record/service/movable.h"
#include "store/record/service/ports.h"
#include "store/record/service/use.h"
#include "store/record/vm/vm.h"
#include "store/record/service/waiver.h"

#include <string.h>

/* Fills in what a record uses, and on which node. */
static void use_of(int kind, const void *record, const char **ret_node, struct blx__place_use *use)
{
	const struct blx__reservation *reservation = record;
	const struct blx__service *service = record;
	const struct blx__vm *vm = record;

	if (kind == BLX_RECORD_RESERVATION) {
		*ret_node = reservation->node;
		use->group = reservation->group;
		use->cpu = reservation->cpu;
		use->memory = reservation->memory;
	} else if (kind == BLX_RECORD_SERVICE) {
		/* An owner starts the service again after something else has stopped it. */
		bool is_free = service->state == BLX_SERVICE_STOPPED && service->owner[0] == '\0';

		*ret_node = is_free ? "" : service->node;
		use->group = service->group;
		use->cpu = service->cpu;
		use->memory = service->memory;
		use->ports = blx__host_ports_of(service);
		use->constraints = service->constraints;
		use->constraints_count = service->constraints_count;
	} else {
		/* If the cluster runs the VM, its service says where. */
		*ret_node =
			vm->state == BLX_VM_STOPPED || blx__vm_is_managed(vm) ? "" : vm->host_node;
		use->group = vm->group;
		use->cpu = vm->cpu;
		use->memory = vm->memory;
		use->constraints = vm->constraints;
		use->constraints_count = vm->constraints_count;
	}
}

/* NULL: out of memory. */
static struct blx__source *source_create(
	blx_place_model *model, blx__word name, const char *node, const struct blx__place_use *use)
{
	struct blx__source *source = blx__calloc(
		1, sizeof *source + use->constraints_count * sizeof source->constraints[0]);
	bool ok;
	size_t i;

	if (source == NULL) {
		return NULL;
	}
	source->node = blx__model_name(model, node);
	source->use = (struct blx__plan_use){.name = name,
		.group = blx__word_of(&model->words, use->group),
		.cpu = use->cpu,
		.memory = use->memory};
	source->ports = use->ports;
	source->constraints_count = use->constraints_count;
	ok = source->node != 0 && (source->use.group != 0 || use->group[0] == '\0');
	for (i = 0; ok && i < use->constraints_count; i++) {
		ok = blx__plan_constraint_words(
			&model->words, &use->constraints[i], &source->constraints[i]);
	}
	if (!ok) {
		blx__free(source);
		return NULL;
	}
	return source;
}

/* Notes whether the leader moves the service, and its rank in the order. False: out of memory. */
static bool note_service(
	blx_place_model *model, struct blx__source *source, const struct blx__service *service)
{
	const char *driver = blx__manager_driver(service->manager);
	unsigned obstacles = blx__service_obstacles(service);
	bool is_due = blx__move_refusal(
			      obstacles & ~BLX__OBSTACLE_MAINTENANCE, BLX__MOVE_REPLACED) == NULL &&
		      strcmp(service->owner, service->node) == 0;

	source->awaits_host =
		is_due && (blx__service_is_suspended(service) || blx__waiver_awaits_host(service));
	source->moves = is_due && !source->awaits_host;
	source->rank = blx__order_rank(service->shared != 0, blx__service_half_fence_ms(service));
	source->driver = driver != NULL ? blx__word_of(&model->words, driver) : 0;
	source->colocation = is_due ? blx__word_of(&model->words, service->colocation) : 0;
	return (driver == NULL || source->driver != 0) &&
	       (!is_due || service->colocation[0] == '\0' || source->colocation != 0);
}

static int source_kind_of(int kind)
{
	if (kind == BLX_RECORD_RESERVATION) {
		return BLX__SOURCE_RESERVATION;
	}
	return kind == BLX_RECORD_SERVICE ? BLX__SOURCE_SERVICE : BLX__SOURCE_VM;
}

/* service NULL: the store has no valid record. False: out of memory. */
static bool take_tie(blx_place_model *model, blx__word name, const struct blx__service *service)
{
	struct blx__data_tie **kept = &model->names[name].tie;
	struct blx__data_tie tie;

	blx__free(*kept);
	*kept = NULL;
	if (service == NULL || blx__data_kind(&service->data) == BLX__DATA_NONE) {
		return true;
	}
	tie = blx__data_tie_of(service);
	*kept = blx__memdup(&tie, sizeof tie);
	return *kept != NULL;
}

struct blx__data_tie blx__model_data_tie(const blx_place_model *model, const char *name)
{
	blx__word word = name != NULL ? blx__word_find(&model->words, name) : 0;

	return word != 0 && word < model->names_count && model->names[word].tie != NULL
		       ? *model->names[word].tie
		       : (struct blx__data_tie){.cause = BLX__TIE_NONE};
}

/* service NULL: the store has no valid record. False: out of memory. */
static bool take_copy(blx_place_model *model, blx__word name, const struct blx__service *service)
{
	model->names[name].copy_of = 0;
	return service == NULL || !blx__service_is_copy(service) || blx__service_is_vip(service) ||
	       blx__model_note_copy(model, blx__word_text(&model->words, name), service->copy_of) ==
		       0;
}

static int take_use(blx_place_model *model, int kind, blx__word name, const void *record)
{
	struct blx__place_use use = {.name = NULL};
	struct blx__source *source = NULL;
	const char *node = "";

	if (kind == BLX_RECORD_SERVICE &&
		(!take_tie(model, name, record) || !take_copy(model, name, record))) {
		return BLX_ENOMEM;
	}
	if (record != NULL) {
		use_of(kind, record, &node, &use);
	}
	if (node[0] != '\0') {
		source = source_create(model, name, node, &use);
		if (source == NULL) {
			return BLX_ENOMEM;
		}
		if (kind == BLX_RECORD_SERVICE && !note_service(model, source, record)) {
			blx__free(source);
			return BLX_ENOMEM;
		}
	}
	return blx__sources_set(model, name, source_kind_of(kind), source);
}

static int take_node(
	blx_place_model *model, const char *name, const struct blx__host *record, uint64_t revision)
{
	struct blx__plan_node *node;

	if (record == NULL) {
		(void)blx__model_drop_node(model, name);
		return 0;
	}
	if (blx__model_set_node(model, name, record, true) != 0) {
		return BLX_ENOMEM;
	}
	node = blx__model_node(model, name);
	node->revision = revision;
	/* A member could not claim the record while a service may run there (service/on_node.h). */
	node->unmanned = record->lease == 0 || (model->gives_services && record->member == 0);
	node->capacity_revision = model->names[node->name].capacity_revision;
	return node->uses_count == 0 ? blx__sources_fill(model, node) : 0;
}

/* record NULL: the store has no valid one. */
static int take_record(
	blx_place_model *model, int kind, const char *name, const void *record, uint64_t revision)
{
	blx__word word = blx__model_name(model, name);

	if (word == 0) {
		return BLX_ENOMEM;
	}
	return kind == BLX_RECORD_HOST ? take_node(model, name, record, revision)
				       : take_use(model, kind, word, record);
}

static int take_capacity(blx_place_model *model, const char *name, uint64_t revision)
{
	struct blx__plan_node *node = blx__model_node(model, name);
	blx__word word = blx__model_name(model, name);

	if (word == 0) {
		return BLX_ENOMEM;
	}
	model->names[word].capacity_revision = revision;
	if (node != NULL) {
		node->capacity_revision = revision;
	}
	return 0;
}

/* value NULL: the use was removed. */
static int take_noted(blx_place_model *model, const char *name, const void *value, size_t len)
{
	blx__word word = blx__model_name(model, name);
	struct blx__source *source = NULL;
	struct blx__service_use use = {.cpu = 0};
	int rv = value != NULL ? blx__record_decode(&blx__use_record, value, len, &use, NULL) : 0;

	blx__free(use.extra);
	if (word == 0 || rv == BLX_ENOMEM) {
		return BLX_ENOMEM;
	}
	if (use.node[0] != '\0') {
		source = source_create(model, word, use.node,
			&(struct blx__place_use){.group = use.group,
				.cpu = use.cpu,
				.memory = use.memory,
				.ports = blx__host_ports_of_use(&use)});
		if (source == NULL) {
			return BLX_ENOMEM;
		}
	}
	return blx__sources_set(model, word, BLX__SOURCE_USE, source);
}

static bool is_below(const char *directory, const uint8_t *key, size_t key_len,
	char ret_name[BLX__PATH_TEXT_SIZE])
{
	size_t dir = strlen(directory);

	if (key_len <= dir + 1 || memcmp(key, directory, dir) != 0 ||
		key[dir] != BLX__KEY_SEPARATOR) {
		return false;
	}
	(void)blx__path_format_name(key + dir + 1, key_len - dir - 1, ret_name);
	return true;
}

int blx__model_take(blx_place_model *model, const uint8_t *key, size_t key_len, const void *value,
	size_t len, uint64_t revision)
{
	char name[BLX__PATH_TEXT_SIZE];
	const uint8_t *own;
	size_t own_len;
	void *record;
	int kind;
	int rv;

	if (is_below(BLX__CAPACITY_DIR, key, key_len, name)) {
		return take_capacity(model, name, revision);
	}
	if (is_below(BLX__UNITS_DIR, key, key_len, name)) {
		return blx__model_take_units(model, name, revision != 0 ? value : NULL, len);
	}
	if (blx__use_key_is(key, key_len, &own, &own_len)) {
		(void)blx__path_format_name(own, own_len, name);
		return take_noted(model, name, revision != 0 ? value : NULL, len);
	}
	kind = blx__record_kind_of_key(key, key_len, &own, &own_len);
	if (kind != BLX_RECORD_HOST && kind != BLX_RECORD_RESERVATION &&
		kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_VM) {
		return 0;
	}
	if (blx__path_format_name(own, own_len, name) >= BLX_NAME_SIZE && kind == BLX_RECORD_HOST) {
		return 0; /* no record can say that something is there */
	}
	if (revision == 0) {
		return take_record(model, kind, name, NULL, 0);
	}
	record = blx__malloc(blx__record_of(kind)->size);
	if (record == NULL) {
		return BLX_ENOMEM;
	}
	rv = blx__record_decode(blx__record_of(kind), value, len, record, NULL);
	if (rv == 0) {
		rv = take_record(model, kind, name, record, revision);
		blx__free(*(char **)((char *)record + blx__record_of(kind)->extra_at));
	} else if (rv != BLX_ENOMEM) {
		rv = take_record(model, kind, name, NULL, 0);
	}
	blx__free(record);
	return rv;
}
