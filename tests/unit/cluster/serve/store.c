/* SPDX-License-Identifier: Apache-2.0 */
#include "store.h"

#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/machine/command.h"
#include "support/test.h"
#include "support/txns.h"

#include <string.h>

static void on_applied(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)data;
	(void)header;
	(void)position;
	cr_assert_eq(reply->code, 0, "%d", reply->code);
}

void store_put(
	struct blx__machine *machine, const char *path, const char *value, const char *keep_path)
{
	struct blx__entry_header header = {.origin = 1};
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(BLX__TXN_PUT, &key, value);
	struct blx__buf command = {0};
	struct blx__buf entry = {0};
	struct blx__txn txn;

	blx__txn_init(&txn);
	if (keep_path != NULL) {
		struct blx__key on = key_at(keep_path);

		cr_assert_eq(blx__keep_add_put(&txn, &line, on.bytes, on.len), 0);
	} else {
		cr_assert_eq(blx__txn_add(&txn, &line), 0);
	}
	blx__command_of_own(&txn, &command);
	blx__entry_begin(&entry, &header);
	blx__entry_add(&entry, command.data, command.len);
	blx__entry_end(&entry);
	cr_assert_eq(blx__machine_apply(machine, blx__machine_revision(machine) + 1, 1, entry.data,
			     entry.len, on_applied, NULL),
		0);
	blx__buf_finish(&entry);
	blx__buf_finish(&command);
	blx__txn_finish(&txn);
}
