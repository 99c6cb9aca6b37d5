/* SPDX-License-Identifier: Apache-2.0 */
#include "lag.h"

#include "core/base/assert.h"
#include "store/machine/image_impl.h"

#include <string.h>

/* Removes the lagging items of one tree from the image, or puts them into it. */
static void change(struct blx__image *image, const struct blx__tree *tree, const char *dir,
	unsigned current, bool puts)
{
	size_t len = strlen(dir) + 1; /* the NUL separates the components */
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, len);
	bool found;

	for (; blx__item_begins(item, dir, len); item = blx__cursor_next(&cursor)) {
		if (lag_group_of((const char *)blx__item_key(item) + len) == current) {
			continue;
		}
		if (puts) {
			blx__item_ref(item);
		}
		INVARIANT((puts ? blx__tree_put(&image->tree, item)
				: blx__tree_delete(&image->tree, blx__item_key(item), item->key_len,
					  &found)) == 0);
	}
}

static void exchange(struct blx__image *image, const struct blx__tree *out,
	const struct blx__tree *in, unsigned current)
{
	static const char *const dirs[] = {":jobs", ":placement", ":services", ":vms"};
	size_t i;

	for (i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		change(image, out, dirs[i], current, false);
		change(image, in, dirs[i], current, true);
	}
}

struct blx__image *lag_pin(
	struct blx__machine *machine, const struct blx__image *old, unsigned current)
{
	struct blx__image *image = blx__machine_pin(machine);

	if (old != NULL) {
		exchange(image, blx__machine_inside(machine).tree, blx__image_tree(old), current);
	}
	return image;
}

struct blx__image *lag_pin_system(struct blx__machine *machine, const struct blx__image *old)
{
	struct blx__image *image = blx__machine_pin(machine);

	blx__tree_unref(image->tree);
	image->tree = blx__tree_ref(old->tree);
	exchange(image, blx__image_tree(old), blx__machine_inside(machine).tree, 0);
	return image;
}
