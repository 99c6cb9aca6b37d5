/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/refill.h"

#include "cluster/member/impl.h"
#include "cluster/snapshot/set_aside.h"
#include "core/base/log.h"
#include "core/base/mem.h"

#include <string.h>

enum phase { WAITING, REMOVING, DONE };

struct refill {
	struct blx__module module;
	struct blx__node *node; /* borrowed */
	bool has_file[BLX__GROUPS_MAX];
	enum phase phase;
	struct blx__work work;
	blx_error error;
};

static struct refill *refill_of(struct blx__module *module)
{
	return blx__container_of(module, struct refill, module);
}

/* The floor is the last entry of what was set aside. */
static bool is_refilled(const struct blx__group *group)
{
	return blx__group_info(group)->caught_up && !blx__group_is_below_floor(group);
}

/* A leader has all that its group has committed, unless it was deposed before the floor. */
static bool does_without_file(const struct blx__shards *shards, unsigned group)
{
	const struct blx__replica *replica = blx__shards_replica(shards, group);
	const struct blx__group_report *report = &shards->reports[group];

	if (replica != NULL && is_refilled(replica->group)) {
		return true;
	}
	if (!blx__shards_map_is_current(shards)) {
		return false;
	}
	return !blx__shard_map_has(shards->map, group) ||
	       (report->leader != 0 && report->is_settled &&
		       report->term >= shards->remains[group].floor.term &&
		       !blx__group_report_has(report, blx__group_own_id(shards->system)));
}

static bool may_remove(const struct refill *refill)
{
	bool may = is_refilled(refill->node->group);

	for (unsigned i = 1; may && i < BLX__GROUPS_MAX; i++) {
		may = !refill->has_file[i] || does_without_file(&refill->node->shards, i);
	}
	return may;
}

static void remove_run(struct blx__work *work)
{
	struct refill *refill = work->data;

	(void)blx__set_aside_remove(
		refill->node->env->files, refill->node->data_dir, &refill->error);
}

static void on_removed(struct blx__work *work)
{
	struct refill *refill = work->data;

	refill->phase = DONE;
	if (refill->error.code != 0) {
		blx__log(BLX__LOG_WARN, "node",
			"%s: cannot delete its replicas from before the rebuild, and tries again "
			"at its next start: %s",
			refill->node->identity.name, refill->error.message);
	}
}

static void on_tick(struct blx__module *module)
{
	struct refill *refill = refill_of(module);

	if (refill->phase != WAITING || blx__group_is_ending(refill->node->group) ||
		!may_remove(refill)) {
		return;
	}
	refill->phase = REMOVING;
	blx_error_init(&refill->error);
	refill->work = (struct blx__work){.run = remove_run, .done = on_removed, .data = refill};
	blx__list_init(&refill->work.link);
	blx__env_submit(refill->node->env, BLX__QUEUE_WORK, &refill->work);
}

static bool is_idle(struct blx__module *module)
{
	return refill_of(module)->phase != REMOVING;
}

static void refill_free(struct blx__module *module)
{
	blx__free(refill_of(module));
}

/* Programs do not choose this module, so the empty name keeps it out of the status. */
static const struct blx__module_ops refill_ops = {
	.name = "", .tick = on_tick, .is_idle = is_idle, .free = refill_free};

static void note_file(const char *name, unsigned group, void *data)
{
	bool *has_file = data;

	(void)name;
	has_file[group] = true;
}

void blx__refill_open(struct blx__node *node)
{
	bool has_file[BLX__GROUPS_MAX] = {false};
	struct refill *refill;

	if (blx__set_aside_list(node->env->files, node->data_dir, note_file, has_file, NULL) != 0 ||
		memchr(has_file, true, sizeof has_file) == NULL) {
		return;
	}
	refill = blx__calloc(1, sizeof *refill);
	if (refill != NULL) {
		refill->module.ops = &refill_ops;
		refill->node = node;
		memcpy(refill->has_file, has_file, sizeof has_file);
		blx__node_add_module(node, &refill->module);
	}
}
