/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks each scheduling pass of a program against a full pass, and aborts if their moves or waits
 * differ. Each scene gets a twin that reads the same trees at the same times, but in which every
 * entry is always due. Link with oracle_link_args.
 */
#include "oracle.h"

#include "core/base/assert.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/queue.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

struct twin {
	struct twin *next;
	const struct blx__scene *of;
	struct blx__scene scene;
};

bool oracle_is_off;

static struct twin *twins;
static struct blx__moves expected;
static struct blx__waits expected_waits;
static const struct blx__waits *actual_waits;
static bool is_expecting;

__typeof__(blx__scene_look) __real_blx__scene_look, __wrap_blx__scene_look;
__typeof__(blx__scene_finish) __real_blx__scene_finish, __wrap_blx__scene_finish;
__typeof__(blx__moves_finish) __real_blx__moves_finish, __wrap_blx__moves_finish;

static struct twin **twin_find(const struct blx__scene *scene)
{
	struct twin **at = &twins;

	while (*at != NULL && (*at)->of != scene) {
		at = &(*at)->next;
	}
	return at;
}

static void copy_waits(const struct blx__waits *waits)
{
	size_t bucket = 0;

	actual_waits = waits;
	expected_waits = (struct blx__waits){.now_ns = waits->now_ns};
	for (const struct blx__leader_wait *wait = NULL;
		(wait = blx__waits_next(waits, wait, &bucket)) != NULL;) {
		struct blx__leader_wait *copy = blx__waits_begin(&expected_waits, wait->kind,
			wait->name, wait->cause, waits->now_ns - wait->since_ns);

		INVARIANT(copy != NULL);
		copy->progress = wait->progress;
	}
}

static void compare_waits(void)
{
	size_t bucket = 0;

	for (const struct blx__leader_wait *wait = NULL;
		(wait = blx__waits_next(&expected_waits, wait, &bucket)) != NULL;) {
		const struct blx__leader_wait *actual =
			blx__waits_find(actual_waits, wait->kind, wait->name);

		if (actual == NULL || actual->cause != wait->cause ||
			actual->since_ns != wait->since_ns) {
			(void)fprintf(stderr, "wait %d of %s\n", (int)wait->kind, wait->name);
			IMPOSSIBLE("a scheduling pass has missed a wait of a full pass");
		}
	}
	blx__waits_finish(&expected_waits);
}

static struct blx__scene *twin_prepare(const struct blx__scene *scene)
{
	struct twin *twin = *twin_find(scene);

	if (twin == NULL) {
		twin = malloc(sizeof *twin);
		INVARIANT(twin != NULL);
		*twin = (struct twin){.next = twins, .of = scene};
		twins = twin;
	}
	/* A simulated crash frees the memory of both scenes. A new scene may get the address. */
	if (scene->tree == NULL) {
		blx__scene_init(&twin->scene, &expected_waits);
	}
	twin->scene.has_member = scene->has_member;
	twin->scene.has_slow_disk = scene->has_slow_disk;
	twin->scene.share = scene->share;
	copy_waits(scene->waits);
	return &twin->scene;
}

/* Both scenes keep these pointers in the same way, so their moves would not show a fault. */
static void check_pointers(const struct blx__scene *scene)
{
	for (size_t i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];

		INVARIANT(service->placement ==
			  blx__roll_find(&scene->rolls[BLX__SCENE_PLACEMENTS], service->name));
		INVARIANT(service->use ==
			  blx__roll_find(&scene->rolls[BLX__SCENE_USES], service->name));
	}
}

int __wrap_blx__scene_look(struct blx__scene *scene, const struct blx__tree *tree,
	uint64_t revision, int64_t time_ns, blx__kept_ago kept_ago, void *data)
{
	struct blx__scene *full = oracle_is_off ? NULL : twin_prepare(scene);
	int rv;

	PRE(!is_expecting);

	/* This one first, because kept_ago() asks it which hosts are off. */
	rv = __real_blx__scene_look(scene, tree, revision, time_ns, kept_ago, data);
	if (full != NULL) {
		is_expecting =
			__real_blx__scene_look(full, tree, revision, time_ns, kept_ago, data) == 0;
		INVARIANT(is_expecting);
		check_pointers(full);
		blx__queue_fill(full);
		blx__plan_all(full, &expected);
	}
	return rv;
}

void __wrap_blx__scene_finish(struct blx__scene *scene)
{
	struct twin **at = twin_find(scene);
	struct twin *twin = *at;

	if (twin != NULL && scene->tree != NULL) {
		*at = twin->next;
		__real_blx__scene_finish(&twin->scene);
		free(twin);
	}
	__real_blx__scene_finish(scene);
}

static void moves_encode(const struct blx__moves *moves, struct blx__buf *buf)
{
	blx__buf_init(buf);
	for (size_t i = 0; i < moves->count; i++) {
		blx__txn_encode(&moves->list[i].txn, buf);
		blx__buf_append(buf, moves->list[i].from, strlen(moves->list[i].from) + 1);
		blx__buf_append(buf, &moves->list[i].is_routed, sizeof(bool));
	}
}

static void moves_print(const char *title, const struct blx__buf *buf)
{
	(void)fprintf(stderr, "%s: ", title);
	for (size_t i = 0; i < buf->len; i++) {
		(void)fputc(isprint(buf->data[i]) ? buf->data[i] : ' ', stderr);
	}
	(void)fputc('\n', stderr);
}

static void moves_compare(const struct blx__moves *moves)
{
	struct blx__buf full;
	struct blx__buf queued;

	moves_encode(&expected, &full);
	moves_encode(moves, &queued);
	if (full.len != queued.len ||
		(full.len > 0 && memcmp(full.data, queued.data, full.len) != 0)) {
		moves_print("a full pass", &full);
		moves_print("the pass over the queues", &queued);
		IMPOSSIBLE("a scheduling pass differs from a full pass");
	}
	blx__buf_finish(&full);
	blx__buf_finish(&queued);
}

void __wrap_blx__moves_finish(struct blx__moves *moves)
{
	if (is_expecting) {
		is_expecting = false;
		moves_compare(moves);
		compare_waits();
		__real_blx__moves_finish(&expected);
	}
	__real_blx__moves_finish(moves);
}
