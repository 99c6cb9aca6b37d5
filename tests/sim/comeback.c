/* SPDX-License-Identifier: Apache-2.0 */
#include "comeback.h"

#include "cluster.h"
#include "meddler.h"
#include "migration/scheduler/comeback.h"
#include "workload/leader/decide/place/moved_from.h"
#include "mutate.h"
#include "sim/world/memory.h"
#include "store/machine/machine.h"
#include "store/record/table/fields.h"

#include <stdlib.h>
#include <string.h>

unsigned sim_comeback_load(const struct sim_member *member, const char *node)
{
	static const char dir[] = ":services"; /* the NUL separates the components */
	struct blx__service *service = sim_alloc(sizeof *service);
	struct blx__image *image = sim_catalog_pin(member);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, blx__image_tree(image), (const uint8_t *)dir, sizeof dir);
	unsigned load = 0;

	for (; blx__item_begins(item, dir, sizeof dir); item = blx__cursor_next(&cursor)) {
		load += blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
				blx__item_value(item), item->value_len, service, NULL) == 0 &&
			strcmp(service->node, node) == 0;
	}
	blx__image_unref(image);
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
