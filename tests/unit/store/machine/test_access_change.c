/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_change.h"

#include "store/kv/path.h"
#include "store/machine/command.h"
#include "store/machine/shard/ledger_command.h"
#include "support/test.h"
#include "support/txns.h"

#include <string.h>

static void add_line(struct blx__buf *entry, uint8_t kind, const char *path, bool is_decision)
{
	struct blx__command command = {
		.kind = is_decision ? BLX__COMMAND_LEDGER : BLX__COMMAND_TXN};
	struct blx__buf bytes = {0};
	struct blx__buf body = {0};
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(kind, &key, NULL);

	line_encode(&line, &body);
	blx__command_encode(&command, &bytes);
	if (is_decision) {
		blx__ledger_command_put(
			&bytes, &(struct blx__ledger_command){.verb = BLX__VERB_DECIDE,
					.attempt = {.id = 1},
					.txn = {body.data, body.len}});
	} else {
		blx__buf_append(&bytes, body.data, body.len);
	}
	blx__entry_add(entry, bytes.data, bytes.len);
	blx__buf_finish(&bytes);
	blx__buf_finish(&body);
}

/* The line is in the second command of the entry. */
static bool changes(uint8_t kind, const char *path, bool is_decision)
{
	struct blx__buf entry = {0};
	bool is_change;

	blx__entry_begin(&entry, &(struct blx__entry_header){.origin = 1});
	add_line(&entry, BLX__TXN_DELETE, "/other", false);
	add_line(&entry, kind, path, is_decision);
	blx__entry_end(&entry);
	is_change = blx__entry_changes_access(entry.data, entry.len);
	blx__buf_finish(&entry);
	return is_change;
}

Test(access_change, writes_to_clients_pairs_and_rules_are_recognized)
{
	cr_assert(changes(BLX__TXN_DELETE, "/:clients/alice", false));
	cr_assert(changes(BLX__TXN_DELETE, "/:pairs/p", false));
	cr_assert(changes(BLX__TXN_PUT, "/:acl/rule", false));
	cr_assert(changes(BLX__TXN_PUT, "/:config/acl.enabled", false));
	cr_assert(changes(BLX__TXN_DELETE_TREE, "/:acl", false));
	cr_assert(changes(BLX__TXN_DELETE_TREE, "/:config", false));
	cr_assert(changes(BLX__TXN_DELETE, "/:acl/rule", true));
}

Test(access_change, reads_and_other_keys_are_not)
{
	cr_assert(!changes(BLX__TXN_GET, "/:acl/rule", false));
	cr_assert(!changes(BLX__TXN_PUT, "/:config/quota.keys", false));
	cr_assert(!changes(BLX__TXN_PUT, "/app/acl", true));
	cr_assert(!blx__entry_changes_access("junk", 4));
}
