/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/release.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/pool.h"

struct job {
	struct blx__work work;
	struct blx__group *group; /* borrowed */
	void (*release)(void *garbage);
	void *garbage; /* owned */
};

static void job_run(struct blx__work *work)
{
	struct job *job = work->data;

	job->release(job->garbage);
}

static void on_released(struct blx__work *work)
{
	struct job *job = work->data;

	INVARIANT(job->group->releases > 0);
	job->group->releases--;
	blx__free(job);
}

static void job_submit(struct blx__group *group, enum blx__queue queue,
	void (*release)(void *garbage), void *garbage)
{
	struct job *job = blx__malloc(sizeof *job);

	if (job == NULL || !group->info.raft_started || group->info.closing) {
		blx__free(job);
		release(garbage);
		return;
	}
	*job = (struct job){.work = {.run = job_run, .done = on_released, .data = job},
		.group = group,
		.release = release,
		.garbage = garbage};
	group->releases++;
	blx__list_init(&job->work.link);
	blx__env_submit(group->info.env, queue, &job->work);
}

void blx__release_later(struct blx__group *group, void (*release)(void *garbage), void *garbage)
{
	job_submit(group, BLX__QUEUE_WORK, release, garbage);
}

void blx__release_soon(struct blx__group *group, void (*release)(void *garbage), void *garbage)
{
	enum { WAITING_MAX = 16 };

	if (group->releases < WAITING_MAX) {
		blx__release_later(group, release, garbage);
	} else {
		release(garbage);
	}
}

static void image_free(void *image)
{
	blx__image_unref(image);
}

void blx__release_image(struct blx__group *group, struct blx__image *image)
{
	if (image != NULL) {
		blx__release_soon(group, image_free, image);
	}
}

void blx__release_image_later(struct blx__group *group, struct blx__image *image)
{
	blx__release_later(group, image_free, image);
}

void blx__prepare_memory(struct blx__group *group)
{
	/* Behind a snapshot the chunk would come seconds too late. */
	if (blx__pool_wants_chunk()) {
		job_submit(group, BLX__QUEUE_SHORT, blx__pool_prepare, NULL);
	}
}
