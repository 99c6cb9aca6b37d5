/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/barrier.h"

#include "cluster/shard/read/fan.h"
#include "core/base/mem.h"

/* Returns false if the barrier is about one replica, asks for nothing, or is malformed. */
static bool is_wide(const struct blx__request *request, struct blx__fresh *ret_fresh)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);

	*ret_fresh = blx__fresh_get(&reader);
	return blx__get_u8(&reader) == BLX__BARRIER_WIDE && blx__reader_done(&reader) &&
	       !blx__fresh_is_any(ret_fresh);
}

bool blx__barrier_waits_for_locks(const struct blx__request *request)
{
	struct blx__fresh fresh;

	return is_wide(request, &fresh);
}

static void on_abandoned(struct blx__fan *fan)
{
	blx__fan_finish(fan);
	blx__free(fan);
}

static void on_answered(struct blx__fan *fan)
{
	struct blx__request *request = blx__fan_release(fan);

	on_abandoned(fan);
	blx__request_finish(request, &(struct blx__response){.code = 0});
}

static const struct blx__fan_ops ops = {.answered = on_answered, .abandoned = on_abandoned};

/* Returns the groups to ask, and those of them whose locks matter. Nothing is known of the writes
 * of a handle in this process, or of one that has connected again. */
static struct blx__group_set groups_of(const struct blx__shards *shards,
	const struct blx__request *request, const struct blx__fresh *fresh,
	struct blx__group_set *ret_locked)
{
	const struct blx__backlog *backlog = request->backlog;
	struct blx__group_set groups = {{0}};

	if (fresh->mode == BLX__FRESH_LOCAL && backlog != NULL &&
		blx__group_set_count(&backlog->written) > 0) {
		*ret_locked = backlog->locked;
		return backlog->written;
	}
	blx__shard_map_groups(shards->map, NULL, 0, &groups);
	*ret_locked = groups;
	return groups;
}

bool blx__barrier_begin(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__group_set groups;
	struct blx__group_set locked;
	struct blx__fresh fresh;
	struct blx__fan *fan;
	unsigned i;

	if (!is_wide(request, &fresh)) {
		return false;
	}
	groups = groups_of(shards, request, &fresh, &locked);
	fan = blx__malloc(sizeof *fan);
	if (fan != NULL && blx__fan_init(fan, &ops, shards, &groups) != 0) {
		on_abandoned(fan);
		fan = NULL;
	}
	if (fan == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "barrier: out of memory");
		return true;
	}
	blx__fan_take(fan, request);
	for (i = 0; i < fan->count; i++) {
		struct blx__buf body = {0};

		blx__fresh_put(&body, &fresh);
		if (blx__group_set_has(&locked, fan->parts[i].group)) {
			blx__put_u8(&body, BLX__BARRIER_WIDE);
		}
		blx__fan_ask(fan, i, BLX__OP_BARRIER, &body);
	}
	blx__fan_wait(fan);
	return true;
}
