/* SPDX-License-Identifier: Apache-2.0 */
#include "comeback.h"

#include "cluster.h"
#include "meddler.h"
#include "migration/scheduler/comeback.h"
#include "workload/leader/decide/place/moved_from.h"
#include "mutate.h"
#include "sim/world/memory.h"
#include "store/machine/machine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RECORDS_MAX 64

static const char dir[] = ":services"; /* the NUL separates the components */

struct records {
	struct blx__image *image; /* owned */
	struct blx__comeback_record list[RECORDS_MAX];
	char names[RECORDS_MAX][BLX_NAME_SIZE];
	size_t count;
};

static void records_read(struct records *records, const struct sim_member *member)
{
	struct blx__cursor cursor;
	const struct blx__item *item;

	records->image = sim_catalog_pin(member);
	records->count = 0;
	item = blx__cursor_seek(
		&cursor, blx__image_tree(records->image), (const uint8_t *)dir, sizeof dir);
	for (; records->count < RECORDS_MAX && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		char *name = records->names[records->count];

		(void)snprintf(name, BLX_NAME_SIZE, "%.*s", (int)(item->key_len - sizeof dir),
			(const char *)blx__item_key(item) + sizeof dir);
		records->list[records->count++] =
			(struct blx__comeback_record){name, blx__item_value(item), item->value_len};
	}
}

static int on_move(
	const char *name, const char *from, const char *why, const char *with, void *data)
{
	char *first = data;

	if (why == NULL && first[0] == '\0') {
		(void)snprintf(first, BLX_NAME_SIZE, "%s", name);
	}
	return 0;
}

bool sim_comeback_choose(const struct sim_member *member, const char *node, bool is_fill,
	char ret_service[BLX_NAME_SIZE])
{
	struct records records;
	blx_place_model *model = NULL;

	ret_service[0] = '\0';
	records_read(&records, member);
	if (blx__model_of(blx__image_tree(records.image), 0, &model) == 0 &&
		blx__model_node(model, node) != NULL) {
		(void)blx__comeback_plan(model, node,
			is_fill ? BLX__COMEBACK_FILL : BLX__COMEBACK_RESTORE, records.list,
			records.count, on_move, ret_service);
	}
	blx_place_model_free(model);
	blx__image_unref(records.image);
	return ret_service[0] != '\0';
}

unsigned sim_comeback_load(const struct sim_member *member, const char *node)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	struct records records;
	unsigned load = 0;

	records_read(&records, member);
	for (size_t i = 0; i < records.count; i++) {
		(void)sim_record_read(member, BLX_RECORD_SERVICE, records.names[i], service);
		load += strcmp(service->node, node) == 0;
	}
	blx__image_unref(records.image);
	free(service);
	return load;
}

/* ---- the planted faults --------------------------------------------------------- */

void __real_blx__comeback_note(const struct blx__hand *hand, const char *from, bool is_displaced);
void __wrap_blx__comeback_note(const struct blx__hand *hand, const char *from, bool is_displaced);

void __wrap_blx__comeback_note(const struct blx__hand *hand, const char *from, bool is_displaced)
{
	__real_blx__comeback_note(
		hand, from, is_displaced && sim_mutations.which != SIM_MUTATE_NO_ORIGIN);
}

__typeof__(blx__comeback_plan) __real_blx__comeback_plan;
__typeof__(blx__comeback_plan) __wrap_blx__comeback_plan;

int __wrap_blx__comeback_plan(blx_place_model *model, const char *node,
	enum blx__comeback_kind kind, const struct blx__comeback_record *records, size_t count,
	blx__comeback_cb cb, void *data)
{
	bool is_idle = sim_mutations.which == SIM_MUTATE_NO_SHARE && kind == BLX__COMEBACK_FILL;

	return __real_blx__comeback_plan(model, node, kind, records, is_idle ? 0 : count, cb, data);
}
