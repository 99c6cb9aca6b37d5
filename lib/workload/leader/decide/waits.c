/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/waits.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "workload/leader/decide/scene/scene.h"

#include <string.h>

/* A smaller table is not worth a pruning. */
#define PRUNED_MIN 64

static const struct {
	enum blx__scene_roll roll; /* has the record of the wait's name */
	bool outlasts_changes;     /* its cause is not the revision of that record */
	const char *word;          /* is stored */
} kinds[BLX__WAIT_KINDS] = {
	[BLX__WAIT_FAILURE_SHOWN] = {BLX__SCENE_SERVICES, false, NULL},
	[BLX__WAIT_GATES] = {BLX__SCENE_SERVICES, false, NULL},
	[BLX__WAIT_DATA_REPORTS] = {BLX__SCENE_SERVICES, false, NULL},
	[BLX__WAIT_COPY] = {BLX__SCENE_SERVICES, false, "copy"},
	[BLX__WAIT_ROLLOUT] = {BLX__SCENE_DEPLOYMENTS, true, "rollout"},
	[BLX__WAIT_RECHECK] = {BLX__SCENE_DEPLOYMENTS, false, NULL},
	[BLX__WAIT_KEEP_RETRY] = {BLX__SCENE_DEPLOYMENTS, false, NULL},
	[BLX__WAIT_PREPARING] = {BLX__SCENE_MIGRATIONS, false, "preparing"},
	[BLX__WAIT_MIGRATE_AGAIN] = {BLX__SCENE_MIGRATED, false, "migrate-again"},
	[BLX__WAIT_FENCE_ORDER] = {BLX__SCENE_NODES, true, "fence-order"},
	[BLX__WAIT_FIRST_RENEWAL] = {BLX__SCENE_NODES, false, NULL},
	[BLX__WAIT_RETURN] = {BLX__SCENE_NODES, true, NULL},
	[BLX__WAIT_STABLE] = {BLX__SCENE_NODES, true, "stable"},
};

bool blx__wait_kind_has_revision(enum blx__wait_kind kind)
{
	PRE(kind < BLX__WAIT_KINDS);

	return !kinds[kind].outlasts_changes;
}

const char *blx__wait_kind_word(enum blx__wait_kind kind)
{
	PRE(kind < BLX__WAIT_KINDS);

	return kinds[kind].word;
}

static uint64_t hash_of(enum blx__wait_kind kind, const char *name)
{
	return blx__table_hash(name, strlen(name)) + (uint64_t)kind;
}

static struct blx__leader_wait *wait_of(struct blx__table_link *link)
{
	_Static_assert(offsetof(struct blx__leader_wait, link) == 0, "a wait begins with its link");
	return (struct blx__leader_wait *)link;
}

struct blx__leader_wait *blx__waits_find(
	const struct blx__waits *waits, enum blx__wait_kind kind, const char *name)
{
	struct blx__leader_wait *wait =
		wait_of(blx__table_find(&waits->table, hash_of(kind, name)));

	while (wait != NULL && (wait->kind != kind || strcmp(wait->name, name) != 0)) {
		wait = wait_of(blx__table_find_next(&wait->link));
	}
	return wait;
}

static struct blx__leader_wait *add_wait(
	struct blx__waits *waits, enum blx__wait_kind kind, const char *name)
{
	struct blx__leader_wait *wait = blx__calloc(1, sizeof *wait);

	PRE(kind < BLX__WAIT_KINDS);
	PRE(strlen(name) < sizeof wait->name);

	if (wait == NULL || blx__table_add(&waits->table, &wait->link, hash_of(kind, name)) != 0) {
		blx__free(wait);
		return NULL;
	}
	wait->kind = kind;
	memcpy(wait->name, name, strlen(name) + 1);
	return wait;
}

struct blx__leader_wait *blx__waits_begin(struct blx__waits *waits, enum blx__wait_kind kind,
	const char *name, uint64_t cause, int64_t elapsed_ns)
{
	struct blx__leader_wait *wait = blx__waits_find(waits, kind, name);

	PRE(elapsed_ns >= 0);

	wait = wait != NULL ? wait : add_wait(waits, kind, name);
	if (wait != NULL) {
		waits->changes += wait->length_ns != 0;
		wait->length_ns = wait->cause == cause ? wait->length_ns : 0;
		wait->progress = wait->cause == cause ? wait->progress : 0;
		wait->cause = cause;
		wait->since_ns = waits->now_ns - elapsed_ns;
	}
	return wait;
}

static struct blx__leader_wait *find_or_begin(
	struct blx__waits *waits, enum blx__wait_kind kind, const char *name, uint64_t cause)
{
	struct blx__leader_wait *wait = blx__waits_find(waits, kind, name);

	/* A new leader may inherit the wait of a revision that its replica has yet to get. */
	if (wait != NULL && wait->cause > cause && blx__wait_kind_has_revision(kind)) {
		return NULL;
	}
	return wait != NULL && wait->cause == cause ? wait
						    : blx__waits_begin(waits, kind, name, cause, 0);
}

int64_t blx__waits_elapsed(
	struct blx__waits *waits, enum blx__wait_kind kind, const char *name, uint64_t cause)
{
	const struct blx__leader_wait *wait = find_or_begin(waits, kind, name, cause);

	INVARIANT(wait == NULL || wait->since_ns <= waits->now_ns);
	return wait != NULL ? waits->now_ns - wait->since_ns : 0;
}

bool blx__waits_is_over(struct blx__waits *waits, enum blx__wait_kind kind, const char *name,
	uint64_t cause, int64_t length_ns)
{
	struct blx__leader_wait *wait = find_or_begin(waits, kind, name, cause);

	if (wait != NULL && length_ns > wait->length_ns) {
		wait->length_ns = length_ns;
		waits->changes++;
	}
	return (wait != NULL ? waits->now_ns - wait->since_ns : 0) >= length_ns;
}

void blx__waits_note_progress(struct blx__waits *waits, enum blx__wait_kind kind, const char *name,
	uint64_t cause, uint64_t progress)
{
	struct blx__leader_wait *wait = find_or_begin(waits, kind, name, cause);

	if (wait != NULL && progress > wait->progress) {
		waits->changes++;
		wait->progress = progress;
		wait->since_ns = waits->now_ns;
	}
}

static void remove_wait(struct blx__waits *waits, struct blx__leader_wait *wait)
{
	waits->changes += wait->length_ns != 0;
	blx__table_remove(&waits->table, &wait->link);
	blx__free(wait);
}

void blx__waits_end(struct blx__waits *waits, enum blx__wait_kind kind, const char *name)
{
	struct blx__leader_wait *wait = blx__waits_find(waits, kind, name);

	if (wait != NULL) {
		remove_wait(waits, wait);
	}
}

struct blx__leader_wait *blx__waits_next(
	const struct blx__waits *waits, const struct blx__leader_wait *after, size_t *bucket)
{
	if (after != NULL && after->link.next != NULL) {
		return wait_of(after->link.next);
	}
	*bucket = after != NULL ? *bucket + 1 : 0;
	return wait_of(blx__table_first(&waits->table, bucket));
}

void blx__waits_end_if(struct blx__waits *waits,
	bool (*is_over)(const struct blx__leader_wait *wait, const void *data), const void *data)
{
	size_t bucket = 0;
	struct blx__leader_wait *next = blx__waits_next(waits, NULL, &bucket);

	while (next != NULL) {
		struct blx__leader_wait *wait = next;

		next = blx__waits_next(waits, wait, &bucket);
		if (is_over(wait, data)) {
			remove_wait(waits, wait);
		}
	}
}

static bool is_any(const struct blx__leader_wait *wait, const void *data)
{
	(void)wait;
	(void)data;
	return true;
}

void blx__waits_finish(struct blx__waits *waits)
{
	blx__waits_end_if(waits, is_any, NULL);
	POST(waits->table.count == 0);
	blx__table_finish(&waits->table);
	*waits = (struct blx__waits){.now_ns = waits->now_ns};
}

bool blx__wait_has_lost_record(const struct blx__leader_wait *wait, const struct blx__scene *scene)
{
	const struct blx__roll_head *record =
		blx__roll_find(&scene->rolls[kinds[wait->kind].roll], wait->name);

	return record == NULL ||
	       (!kinds[wait->kind].outlasts_changes && record->revision > wait->cause);
}

static bool has_lost_record(const struct blx__leader_wait *wait, const void *data)
{
	return blx__wait_has_lost_record(wait, data);
}

void blx__waits_prune(struct blx__waits *waits, const struct blx__scene *scene)
{
	if (waits->table.count >= 2 * waits->pruned_count + PRUNED_MIN) {
		blx__waits_end_if(waits, has_lost_record, scene);
		waits->pruned_count = waits->table.count;
	}
}
