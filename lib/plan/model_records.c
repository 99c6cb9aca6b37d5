/* SPDX-License-Identifier: Apache-2.0 */
/* Derives a model from the records of the store. */
#include "plan/model_impl.h"

#include "base/assert.h"
#include "base/mem.h"
#include "plan/order.h"
#include "record/fields.h"
#include "store/path.h"

#include <string.h>

/* Fills in what a record uses, and on which node. The caller sets the use's name. */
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
		*ret_node = service->state == BLX_SERVICE_STOPPED ? "" : service->node;
		use->group = service->group;
		use->cpu = service->cpu;
		use->memory = service->memory;
		use->constraints = service->constraints;
		use->constraints_count = service->constraints_count;
	} else {
		*ret_node = vm->state == BLX_VM_STOPPED ? "" : vm->host_node;
		use->group = vm->group;
		use->cpu = vm->cpu;
		use->memory = vm->memory;
		use->constraints = vm->constraints;
		use->constraints_count = vm->constraints_count;
	}
}

/* Notes that the leader moves the service, and its rank in the order. Fails with BLX_ENOMEM. */
static int note_service(
	blx_place_model *model, const char *name, const struct blx__service *service)
{
	struct blx__plan_node *node = blx__model_node(model, service->node);
	struct blx__plan_ask *ask;

	if (node == NULL || service->wanted != BLX_SERVICE_RUNNING ||
		service->migration[0] != '\0' || strcmp(service->owner, service->node) != 0) {
		return 0;
	}
	ask = blx__plan_ask_make(node, blx__word_find(&model->words, name));
	if (ask == NULL) {
		return BLX_ENOMEM;
	}
	ask->moves = true;
	ask->rank = blx__order_rank(service->shared != 0, blx__stop_agreed_ms(service));
	ask->cpu = service->cpu;
	ask->memory = service->memory;
	return 0;
}

/* Adds up everything that runs under one name. A reservation of the same name is meant for it,
 * and counts only if it is larger. Fails with BLX_ENOMEM. */
static int add_running(blx_place_model *model, const char *node_name, struct blx__place_use *use)
{
	struct blx__plan_node *node = blx__model_node(model, node_name);
	blx__word name = blx__word_of(&model->words, use->name);
	struct blx__plan_ask *ask;

	if (node == NULL) {
		return 0;
	}
	ask = name != 0 ? blx__plan_ask_make(node, name) : NULL;
	if (ask == NULL) {
		return BLX_ENOMEM;
	}
	ask->run_cpu += use->cpu;
	ask->run_memory += use->memory;
	use->cpu = ask->run_cpu;
	use->memory = ask->run_memory;
	return blx__model_add_use(model, node_name, use);
}

static int take_record(
	blx_place_model *model, int kind, const char *name, const void *record, uint64_t revision)
{
	struct blx__place_use use = {.name = name};
	struct blx__plan_node *node;
	const char *node_name;
	int rv;

	if (kind == BLX_RECORD_HOST) {
		rv = blx__model_add_node(model, name, record);
		node = rv == 0 ? blx__model_node(model, name) : NULL;
		if (node != NULL) {
			node->revision = revision;
			node->unmanned = ((const struct blx__host *)record)->lease == 0;
		}
		return rv;
	}
	use_of(kind, record, &node_name, &use);
	if (node_name[0] == '\0') {
		return 0;
	}
	rv = kind == BLX_RECORD_RESERVATION ? blx__model_add_use(model, node_name, &use)
					    : add_running(model, node_name, &use);
	if (rv == 0 && kind == BLX_RECORD_SERVICE) {
		rv = note_service(model, name, record);
	}
	return rv == BLX_ENOMEM ? rv : 0; /* a use on a node that is gone is ignored */
}

static bool is_capacity(const uint8_t *key, size_t key_len, char ret_name[BLX__PATH_TEXT_SIZE])
{
	size_t dir = sizeof BLX__CAPACITY_DIR - 1;

	if (key_len <= dir + 1 || memcmp(key, BLX__CAPACITY_DIR, dir) != 0 ||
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
	struct blx__plan_node *node;
	const uint8_t *own;
	size_t own_len;
	void *record;
	int kind;
	int rv;

	if (is_capacity(key, key_len, name)) {
		node = blx__model_node(model, name);
		if (node != NULL) {
			node->capacity_revision = revision;
		}
		return 0;
	}
	kind = blx__record_kind_of_key(key, key_len, &own, &own_len);
	if (kind != BLX_RECORD_HOST && kind != BLX_RECORD_RESERVATION &&
		kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_VM) {
		return 0;
	}
	if (blx__path_format_name(own, own_len, name) >= BLX_NAME_SIZE && kind == BLX_RECORD_HOST) {
		return 0; /* no record can say that something is there */
	}
	record = blx__malloc(blx__record_of(kind)->size);
	if (record == NULL) {
		return BLX_ENOMEM;
	}
	rv = blx__record_decode(blx__record_of(kind), value, len, record, NULL);
	if (rv == 0) {
		rv = take_record(model, kind, name, record, revision);
		blx__free(*(char **)((char *)record + blx__record_of(kind)->extra_at));
	}
	blx__free(record);
	return rv == BLX_ENOMEM ? rv : 0;
}

static int take_dir(blx_place_model *model, const struct blx__tree *tree, const char *dir)
{
	size_t len = strlen(dir);
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, len);
	int rv = 0;

	for (; rv == 0 && blx__item_begins(item, dir, len); item = blx__cursor_next(&cursor)) {
		rv = blx__model_take(model, blx__item_key(item), item->key_len,
			blx__item_value(item), item->value_len, item->mod_revision);
	}
	return rv;
}

int blx__model_of(const struct blx__tree *tree, uint64_t revision, blx_place_model **ret_model)
{
	static const char *const dirs[] = {
		":nodes", BLX__CAPACITY_DIR, ":reservations", ":services", ":vms"};
	blx_place_model *model;
	int rv = blx_place_model_create(&model);
	size_t i;

	if (rv != 0) {
		return rv;
	}
	model->revision = revision;
	for (i = 0; rv == 0 && i < sizeof dirs / sizeof dirs[0]; i++) {
		rv = take_dir(model, tree, dirs[i]);
	}
	if (rv != 0) {
		blx_place_model_free(model);
		return rv;
	}
	*ret_model = model;
	return 0;
}
