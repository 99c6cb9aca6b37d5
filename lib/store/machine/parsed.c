/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/parsed.h"

#include "core/base/array.h"
#include "core/base/mem.h"
#include "core/base/prefetch.h"
#include "store/kv/preload.h"
#include "store/machine/command_read.h"
#include "store/machine/region/region.h"
#include "store/machine/shard/ledger_command.h"

/* A tree of so few keys stays in the cache of the CPU. A second search would only add work. */
#define CACHED_KEYS 2048

void blx__parsed_finish(struct blx__parsed *parsed)
{
	blx__free(parsed->commands);
	*parsed = (struct blx__parsed){.commands = NULL};
}

__attribute__((noinline)) static bool ledger_is_later(const struct blx__command *command)
{
	struct blx__ledger_command ledger;
	int rv = blx__ledger_command_get(command->body, command->body_len, &ledger);

	if (rv == 0 && ledger.verb == BLX__VERB_REGION) {
		return ledger.bytes.len > 0 && ledger.bytes.data[0] >= BLX__REGION_VERBS;
	}
	if (rv != 0 || !blx__ledger_verb_has_txn(ledger.verb)) {
		return rv == BLX_EVERSION;
	}
	return blx__txn_is_later(ledger.txn.data, ledger.txn.len);
}

/* Returns false if the command is of a later version. */
static bool command_parse(const uint8_t *bytes, size_t len, struct blx__parsed_command *parsed)
{
	const struct blx__command *command = &parsed->command;

	blx__prefetch_ahead(bytes, len);
	parsed->code = blx__command_decode_inline(bytes, len, &parsed->command);
	if (parsed->code != 0) {
		return parsed->code != BLX_EVERSION;
	}
	if (command->kind == BLX__COMMAND_LEDGER) {
		return !ledger_is_later(command);
	}
	blx__parse_txn(command, &parsed->txn);
	/* The check ends at the first fault. A later version may allow that, if a line that this
	 * version does not know follows. */
	return parsed->txn.code == 0 || !blx__txn_is_later(command->body, command->body_len);
}

__attribute__((flatten)) int blx__parsed_next(struct blx__parsed *parsed)
{
	const uint8_t *bytes;
	size_t len;

	parsed->count = 0;
	while (parsed->count < BLX__PARSED_MAX &&
		blx__entry_next_bytes(&parsed->rest, &bytes, &len)) {
		if (!BLX__ARRAY_RESERVE(parsed->commands, parsed->count, parsed->capacity, 4)) {
			return BLX_ENOMEM;
		}
		if (!command_parse(bytes, len, &parsed->commands[parsed->count++])) {
			return BLX_EVERSION;
		}
	}
	return 0;
}

static int check_rest(struct blx__entry rest)
{
	struct blx__parsed_command parsed;
	const uint8_t *bytes;
	size_t len;

	while (blx__entry_next_bytes(&rest, &bytes, &len)) {
		if (!command_parse(bytes, len, &parsed)) {
			return BLX_EVERSION;
		}
	}
	return 0;
}

int blx__parsed_begin(struct blx__parsed *parsed, const struct blx__entry *entry)
{
	int rv;

	parsed->rest = *entry;
	rv = blx__parsed_next(parsed);
	return rv != 0 || parsed->rest.left == 0 ? rv : check_rest(parsed->rest);
}

static int preload_line(void *preload, const struct blx__txn_line *line)
{
	blx__preload_add(preload, line->key, line->key_len);
	return 0;
}

void blx__parsed_preload(const struct blx__parsed *parsed, const struct blx__tree *tree)
{
	struct blx__preload preload;
	size_t i;

	if (blx__tree_count(tree) <= CACHED_KEYS) {
		return;
	}
	blx__preload_init(&preload, tree);
	for (i = 0; i < parsed->count; i++) {
		const struct blx__parsed_command *one = &parsed->commands[i];
		const struct blx__txn_reader *txn = &one->txn.reader;

		if (one->code != 0 || one->command.kind == BLX__COMMAND_LEDGER ||
			one->txn.code != 0) {
			continue;
		}
		if (txn->guards.count == 0 && txn->ops.count == 1) {
			(void)preload_line(&preload, &txn->last_op);
		} else {
			(void)blx__txn_visit(txn, preload_line, &preload);
		}
	}
	blx__preload_finish(&preload);
}
