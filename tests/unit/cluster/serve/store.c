/* SPDX-License-Identifier: Apache-2.0 */
#include "store.h"

#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/machine/command.h"
#include "support/test.h"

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
	struct blx__txn_line line = {.kind = keep_path != NULL ? BLX__TXN_PUT_WHILE : BLX__TXN_PUT,
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};
	struct blx__txn_line condition = {.kind = BLX__TXN_IF_EXISTS};
	struct blx__key key;
	struct blx__key on;
	struct blx__txn txn;
	struct blx__buf keep;
	struct blx__buf command;
	struct blx__buf entry;

	blx__txn_init(&txn);
	blx__buf_init(&keep);
	blx__buf_init(&command);
	blx__buf_init(&entry);
	cr_assert_eq(blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, NULL), 0);
	if (keep_path != NULL) {
		cr_assert_eq(blx__path_parse(
				     keep_path, strlen(keep_path), on.bytes, &on.len, NULL, NULL),
			0);
		condition.key = on.bytes;
		condition.key_len = on.len;
		cr_assert_eq(blx__txn_add(&txn, &condition), 0);
		blx__keep_encode(&txn, &keep);
		blx__txn_finish(&txn);
		blx__txn_init(&txn);
	}
	line.key = key.bytes;
	line.key_len = key.len;
	line.keep = keep.data;
	line.keep_len = keep.len;
	cr_assert_eq(blx__txn_add(&txn, &line), 0);
	blx__command_of_own(&txn, &command);
	blx__entry_begin(&entry, &header);
	blx__entry_add(&entry, command.data, command.len);
	blx__entry_end(&entry);
	cr_assert_eq(blx__machine_apply(machine, blx__machine_revision(machine) + 1, 1, entry.data,
			     entry.len, on_applied, NULL),
		0);
	blx__buf_finish(&entry);
	blx__buf_finish(&command);
	blx__buf_finish(&keep);
	blx__txn_finish(&txn);
}
