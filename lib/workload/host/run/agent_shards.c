/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the agent does if its records come from several groups. A host lease then says only that the
 * replica of the system group is recent. Two rules replace what it says of the others:
 *
 *   - A record from before this run may lack this host's own report of a stop. The agent neither
 *     starts nor stops a unit until its record is confirmed. A unit that still runs may go on: no
 *     other host can have it before this one has reported its end, or was fenced.
 *   - A record may lack that the service was taken after a fence. The node's record shows the
 * fence.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "workload/leader/decide/boot.h"

bool blx__agent_doubts(const struct blx__agent *agent, const uint8_t *key, size_t key_len)
{
	char name[BLX__PATH_TEXT_SIZE];

	if (!agent->shards.is_sharded || agent->stands_down || key[0] == BLX__KEY_SEPARATOR) {
		return false;
	}
	(void)blx__path_format_name(key, key_len, name);
	return !agent->ops->is_confirmed(name, agent->data);
}

static void doubt_again(struct blx__agent *agent)
{
	struct blx__list *at;

	blx__list_foreach (at, &agent->entries) {
		struct blx__agent_entry *entry =
			blx__container_of(at, struct blx__agent_entry, link);

		entry->is_doubted = blx__agent_doubts(agent, entry->key, entry->key_len);
	}
	blx__agent_wake_all(agent);
	blx__mark_finish(&agent->mark); /* it has passed the records that were in doubt */
	agent->hold_due = true;
	agent->units_due = true;
}

bool blx__agent_follow_shards(struct blx__agent *agent)
{
	struct blx__agent_shards before = agent->shards;
	bool has_shifted;

	if (agent->ops->shards == NULL) {
		return false;
	}
	agent->shards = agent->ops->shards(agent->data);
	if (!before.is_sharded && !agent->shards.is_sharded) {
		return false;
	}
	has_shifted = before.shifts != agent->shards.shifts ||
		      before.has_doubts != agent->shards.has_doubts;
	if ((has_shifted && (before.has_doubts || agent->shards.has_doubts)) ||
		before.is_sharded != agent->shards.is_sharded) {
		doubt_again(agent);
		return true;
	}
	return has_shifted || before.changes != agent->shards.changes;
}

bool blx__agent_take_epoch(struct blx__agent *agent, const struct blx__tree *tree)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_HOST);
	BLX__CLEANUP_FREE struct blx__host *info = NULL;
	const struct blx__item *item = NULL;
	struct blx__key key;
	int64_t epoch = 0;
	int64_t member = 0;
	int64_t boot = 0;
	bool is_superseded;
	int rv = 0;

	if (blx__key_child(of->what, of->dir, agent->node, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	if ((item != NULL ? item->mod_revision : 0) == agent->node_revision) {
		return true;
	}
	if (item != NULL) {
		info = blx__malloc(sizeof *info);
		rv = info != NULL ? blx__record_decode(
					    of, blx__item_value(item), item->value_len, info, NULL)
				  : BLX_ENOMEM;
		if (rv != 0) {
			return false; /* no record that is not valid gets into the log */
		}
		epoch = info->lease_epoch;
		member = info->member;
		boot = blx__lease_boot_of(tree, info);
		blx__free(info->extra);
	}
	is_superseded = boot != 0 && boot != agent->boot;
	agent->hold_due = agent->hold_due || epoch != agent->lease_epoch ||
			  is_superseded != agent->is_superseded;
	agent->is_superseded = is_superseded;
	agent->units_due = agent->units_due || epoch != agent->lease_epoch;
	agent->lease_epoch = epoch;
	agent->node_member = member;
	agent->node_revision = item != NULL ? item->mod_revision : 0;
	return true;
}
