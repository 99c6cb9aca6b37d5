/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_change.h"

#include "store/machine/command.h"
#include "store/machine/shard/ledger_command.h"
#include "store/record/cluster/acl.h"
#include "store/record/cluster/pair_names.h"
#include "store/record/cluster/settings.h"

#include <string.h>

/* Returns whether the key is the directory, or below it. A NUL separates the components. */
static bool is_in(const struct blx__txn_line *line, const char *dir)
{
	size_t len = strlen(dir);

	return line->key_len >= len && memcmp(line->key, dir, len) == 0 &&
	       (line->key_len == len || line->key[len] == 0);
}

static int stop_at_change(void *data, const struct blx__txn_line *line)
{
	(void)data;
	return blx__txn_writes(line->kind) &&
	       (is_in(line, BLX__ACL_DIR) || is_in(line, ":clients") ||
		       is_in(line, BLX__PAIRS_DIR) ||
		       (line->kind == BLX__TXN_DELETE_TREE && is_in(line, ":config")) ||
		       blx__setting_of_key(line->key, line->key_len) == BLX__SETTING_ACL_ENABLED);
}

static bool command_changes_access(const uint8_t *data, size_t len)
{
	struct blx__ledger_command ledger;
	struct blx__command command;
	struct blx__span txn;

	if (blx__command_decode(data, len, &command) != 0) {
		return false;
	}
	txn = (struct blx__span){command.body, command.body_len};
	if (command.kind == BLX__COMMAND_LEDGER) {
		if (blx__ledger_command_get(command.body, command.body_len, &ledger) != 0) {
			return false;
		}
		txn = ledger.txn;
	}
	return txn.len > 0 && blx__txn_each_line(txn.data, txn.len, stop_at_change, NULL) > 0;
}

bool blx__entry_changes_access(const void *data, size_t len)
{
	return blx__entry_has(data, len, command_changes_access) == 1;
}
