/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/hosts.h"

#include "cluster/group/group.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"

#include <string.h>

bool blx__hosts_record(struct blx__group *group, const char *name, struct blx__host *ret_info,
	uint64_t *ret_revision)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_HOST);
	struct blx__item *item;
	struct blx__key key;
	uint64_t revision;
	bool ok;

	memset(ret_info, 0, sizeof *ret_info);
	*ret_revision = 0;
	if (blx__key_child(of->what, of->dir, name, &key, NULL) != 0 ||
		blx__machine_get(blx__group_machine(group), key.bytes, key.len, &item, &revision) !=
			0) {
		return false;
	}
	*ret_revision = item->mod_revision;
	ok = blx__record_decode(of, blx__item_value(item), item->value_len, ret_info, NULL) == 0;
	blx__item_unref(item);
	return ok;
}
