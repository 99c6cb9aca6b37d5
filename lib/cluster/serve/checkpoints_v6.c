/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/checkpoints_v6.h"

#include "cluster/group/group.h"
#include "cluster/group/own_write.h"
#include "cluster/group/version.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/cluster/lease_record.h"

#include <string.h>

#define WRITING_MAX 64

/* An older leader would answer a renewal and leave the checkpoint. */
#define VERSION_MIN 4

void blx__checkpoints_v6_on_reload(struct blx__checkpoints_v6 *checkpoints)
{
	checkpoints->is_reloaded = checkpoints->writing > 0;
	checkpoints->has_failed = checkpoints->was_used;
	checkpoints->barrier = 0;
}

static void on_removed(int code, void *data, uint64_t id)
{
	struct blx__checkpoints_v6 *checkpoints = data;

	(void)code; /* the renewal tries again */
	INVARIANT(checkpoints->writing > 0);
	checkpoints->writing--;
	checkpoints->is_reloaded = checkpoints->is_reloaded && checkpoints->writing > 0;
	blx__leases_written(checkpoints->leases, id);
}

static void on_written(int code, void *data, uint64_t id)
{
	struct blx__checkpoints_v6 *checkpoints = data;

	checkpoints->has_failed = checkpoints->has_failed || code != 0;
	on_removed(code, data, id);
}

/* Adds the lines that replace the record's value, and keep its conditions. */
static int rewrite_encode(struct blx__txn *txn, const struct blx__item *item, const char *text)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = blx__item_key(item),
		.key_len = item->key_len,
		.revision = item->mod_revision};
	int rv = blx__txn_add(txn, &line);

	line.kind = item->keep_len > 0 ? BLX__TXN_PUT_WHILE : BLX__TXN_PUT;
	line.value = (const uint8_t *)text;
	line.value_len = strlen(text);
	line.keep = blx__item_keep(item);
	line.keep_len = item->keep_len;
	return rv != 0 ? rv : blx__txn_add(txn, &line);
}

/* A spent_ns of 0 removes the checkpoint. */
static void rewrite(struct blx__checkpoints_v6 *checkpoints, const struct blx__lease_wait *spent)
{
	struct blx__group *group = checkpoints->group;
	struct blx__lease_checkpoint checkpoint = {
		.era = checkpoints->leases->era, .spent_ms = spent->spent_ns / BLX__NS_PER_MS};
	struct blx__own_write_opts opts = {.here_only = true,
		.cb = checkpoint.spent_ms != 0 ? on_written : on_removed,
		.data = checkpoints,
		.number = spent->id};
	uint8_t key[BLX__LEASE_KEY_LEN];
	const struct blx__item *item;
	char *text = NULL;
	struct blx__txn txn;

	blx__lease_key(spent->id, key);
	item = blx__tree_get(blx__group_inside(group).tree, key, sizeof key);
	if (item != NULL && item->mod_revision == spent->revision) {
		text = blx__lease_with_checkpoint(
			blx__item_value(item), item->value_len, &checkpoint);
	}
	blx__txn_init(&txn);
	if (text != NULL && rewrite_encode(&txn, item, text) == 0 &&
		blx__own_write(group, &txn, &opts) == 0) {
		checkpoints->writing++;
		checkpoints->was_used = true;
	} else {
		blx__leases_written(checkpoints->leases, spent->id);
	}
	blx__txn_finish(&txn);
	blx__free(text);
}

void blx__checkpoints_v6_tick(struct blx__checkpoints_v6 *checkpoints)
{
	struct blx__lease_wait spent;
	uint64_t version = blx__group_version(checkpoints->group);
	unsigned count = checkpoints->writing;

	if (checkpoints->is_reloaded || version < VERSION_MIN ||
		version >= BLX__FORMAT_LEADER_CLOCK) {
		return;
	}
	while (count++ < WRITING_MAX && blx__leases_checkpoint_due(checkpoints->leases, &spent)) {
		rewrite(checkpoints, &spent);
	}
}

bool blx__checkpoints_v6_clear(struct blx__checkpoints_v6 *checkpoints, uint64_t id)
{
	struct blx__raft *raft = blx__group_raft(checkpoints->group);

	if (checkpoints->has_failed && !checkpoints->is_reloaded) {
		checkpoints->has_failed = false;
		checkpoints->barrier = blx__raft_last(raft);
	}
	if (checkpoints->is_reloaded || blx__raft_applied(raft) < checkpoints->barrier) {
		return false;
	}
	if (blx__leases_checkpoint_stale(checkpoints->leases, id)) {
		rewrite(checkpoints,
			&(struct blx__lease_wait){.id = id,
				.revision = blx__leases_revision(checkpoints->leases, id)});
	}
	return blx__leases_is_clear(checkpoints->leases, id);
}
