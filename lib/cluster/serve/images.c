/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/images.h"

#include "cluster/group/group.h"
#include "cluster/group/io/io_fetchers.h"
#include "cluster/group/member_rows.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/memory_file.h"
#include "cluster/snapshot/pieces.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/cluster/settings.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <string.h>

#define SAVE_NAME_SIZE 40

/* Under a limit, a piece and the credit are at most the bytes of this time. Short pieces delay the
 * entries on the same link less, and let many installs take turns within their deadlines. */
#define BURST_MS  250
#define PIECE_MIN 4096

/* A job on a file for one request. The request may end first. */
struct image_work {
	struct blx__work work;
	struct blx__images *images;
	struct blx__request *request;    /* borrowed; NULL: ended */
	struct blx__save_source *source; /* owned, with its images; what to write, or NULL */
	struct blx__members *members;    /* owned; for that file, so that a restore can find them */
	struct blx__piece piece;         /* data owned; the piece to read */
	char *path;                      /* owned */
	uint64_t token;
	/* As in the slot. Borrowed for a piece: the one worker runs a later removal after it. */
	struct blx__files *memory;
	bool remove; /* only remove the file */
	struct blx__snapshot_info info;
	int code;
	blx_error error;
};

void blx__images_init(
	struct blx__images *images, struct blx__group *group, struct blx__images *system)
{
	*images = (struct blx__images){.group = group, .system = system};
}

static char *save_path(const struct blx__group *group, uint64_t token)
{
	char name[SAVE_NAME_SIZE];

	(void)snprintf(name, sizeof name, "save-%016llx.db", (unsigned long long)token);
	return blx__strjoin(blx__group_info(group)->data_dir, "/", name);
}

static void source_free(struct blx__save_source *source)
{
	unsigned i;

	for (i = 0; source != NULL && i < BLX__GROUPS_MAX; i++) {
		blx__image_unref(source->images[i]);
	}
	blx__free(source);
}

static struct blx__save_source *source_copy(const struct blx__save_source *source)
{
	struct blx__save_source *copy = blx__memdup(source, sizeof *source);
	unsigned i;

	for (i = 0; copy != NULL && i < BLX__GROUPS_MAX; i++) {
		if (copy->images[i] != NULL) {
			(void)blx__image_ref(copy->images[i]);
		}
	}
	return copy;
}

static void work_free(struct image_work *work)
{
	source_free(work->source);
	if (work->piece.data == NULL) {
		blx__memory_file_destroy(work->memory);
	}
	blx__free(work->piece.data);
	blx__free(work->members);
	blx__free(work->path);
	blx__free(work);
}

static int work_write(struct image_work *work)
{
	const struct blx__save_source *source = work->source;
	BLX__CLEANUP_FREE struct blx__snapshot_member *rows =
		blx__member_rows_create(work->members);
	struct blx__image *joined = NULL;
	struct blx__snapshot_write_opts opts = {
		.ctl = {.files = blx__group_env(work->images->group)->files,
			.cancel = &work->images->cancel},
		.path = work->path,
		.members = rows,
		.members_count = work->members->count,
		.product = "libblixard " BLX_VERSION_STRING,
		.consistency = source->consistency,
	};
	int rv = rows != NULL ? 0 : blx__error_set(&work->error, BLX_ENOMEM, "out of memory");

	if (rv == 0 && source->join != NULL) {
		rv = source->join(source->images, &joined, &work->error);
	}
	if (rv == 0) {
		opts.image = joined != NULL ? joined : source->images[0];
		rv = blx__snapshot_write(&opts, &work->info, &work->error);
	}
	if (rv == BLX_ENOSPC && (work->memory = blx__memory_file_create()) != NULL) {
		opts.ctl.files = work->memory;
		rv = blx__snapshot_write(&opts, &work->info, &work->error);
	}
	blx__image_unref(joined);
	return rv;
}

static void work_run(struct blx__work *job)
{
	struct image_work *work = job->data;
	const struct blx__files *files =
		work->memory != NULL ? work->memory : blx__group_env(work->images->group)->files;

	if (work->remove) {
		/* if it fails, the next start removes the file */
		(void)files->ops->remove(files, work->path, NULL);
	} else if (work->source != NULL) {
		work->code = work_write(work);
		source_free(work->source);
		work->source = NULL;
	} else {
		work->code =
			blx__snapshot_read_piece(files, work->path, &work->piece, &work->error);
	}
}

/* Returns the first slot with the token, or BLX__SAVES_MAX. Free slots have the token 0. */
static size_t slot_of(const struct blx__images *images, uint64_t token)
{
	size_t i = 0;

	while (i < BLX__SAVES_MAX && images->saves[i].token != token) {
		i++;
	}
	return i;
}

/* Notes that the file of a save was written, or that a piece of it was read. */
static void note_save(struct blx__images *images, struct image_work *work)
{
	size_t i = slot_of(images, work->token);

	if (i == BLX__SAVES_MAX) {
		return;
	}
	images->saves[i].used_ns = blx__group_now_ns(images->group);
	if (work->piece.data != NULL) {
		images->saves[i].is_read =
			work->code == 0 &&
			work->piece.offset + work->piece.len >= images->saves[i].size;
	} else if (work->code == 0) {
		images->saves[i].ready = true;
		/* If the client has given up, nobody learns the token. */
		images->saves[i].is_read = work->request == NULL;
		images->saves[i].size = work->info.size;
		images->saves[i].memory = work->memory;
		work->memory = NULL;
	} else {
		images->saves[i].token = 0;
	}
}

static void answer(struct blx__request *request, const struct image_work *work)
{
	struct blx__response response = {.code = 0};
	struct blx__buf body;

	PRE(work->code == 0);

	blx__buf_init(&body);
	if (request->op == BLX__OP_SNAP_MAKE) {
		blx__put_u64(&body, work->token);
		blx__put_u64(&body, work->info.size);
		blx__put_u32(&body, work->info.crc);
	} else {
		blx__put_u32(&body, work->piece.crc);
		blx__put_bytes(&body, work->piece.data, work->piece.len);
	}
	if (blx__buf_ok(&body)) {
		response.revision = work->info.meta.revision;
		response.body = body.data;
		response.body_len = body.len;
		blx__request_finish(request, &response);
	} else {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
	}
	blx__buf_finish(&body);
}

static void on_done(struct blx__work *job)
{
	struct image_work *work = job->data;
	struct blx__images *images = work->images;
	struct blx__request *request = work->request;

	INVARIANT(images->works > 0);
	images->works--;
	if (work->token != 0 && !work->remove) {
		note_save(images, work);
	}
	if (request != NULL) {
		blx__request_release(request);
		if (work->code == 0) {
			answer(request, work);
		} else {
			blx__request_fail(request, work->code, "%s", work->error.message);
		}
	}
	work_free(work);
}

static struct image_work *work_create(
	struct blx__images *images, struct blx__request *request, char *path)
{
	struct image_work *work = path != NULL ? blx__calloc(1, sizeof *work) : NULL;

	if (work == NULL) {
		blx__free(path);
		return NULL;
	}
	work->images = images;
	work->request = request;
	work->path = path;
	blx_error_init(&work->error);
	return work;
}

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct image_work *work = request->place;

	(void)holder;
	INVARIANT(work->request == request);
	work->request = NULL;
}

static const struct blx__holder holder = {.forget = forget};

static void work_submit(struct image_work *work)
{
	struct blx__images *images = work->images;

	work->work = (struct blx__work){.run = work_run, .done = on_done, .data = work};
	blx__list_init(&work->work.link);
	images->works++;
	if (work->request != NULL) {
		blx__request_hold(work->request, BLX__REQUEST_WORKING,
			&work->request->desk->working, &holder, work);
	}
	blx__env_submit(blx__group_env(images->group), BLX__QUEUE_WORK, &work->work);
}

static void remove_save(struct blx__images *images, size_t i)
{
	struct image_work *work =
		work_create(images, NULL, save_path(images->group, images->saves[i].token));

	PRE(images->saves[i].token != 0);

	if (work == NULL && images->saves[i].memory != NULL) {
		return; /* a worker may be reading it; a later tick tries again */
	}
	images->saves[i].token = 0;
	if (work != NULL) {
		work->remove = true;
		work->memory = images->saves[i].memory;
		images->saves[i].memory = NULL;
		work_submit(work);
	}
}

/* Removes the files that clients have read. Returns a free slot, or BLX__SAVES_MAX. */
static size_t make_room(struct blx__images *images)
{
	size_t i;

	for (i = 0; i < BLX__SAVES_MAX; i++) {
		if (images->saves[i].token != 0 && images->saves[i].is_read) {
			remove_save(images, i);
		}
	}
	return slot_of(images, 0);
}

void blx__images_save(struct blx__images *images, struct blx__request *request,
	const struct blx__save_source *source)
{
	struct blx__group *group = images->group;
	struct image_work *work;
	size_t i = make_room(images);

	if (i == BLX__SAVES_MAX) {
		blx__request_fail(request, BLX_EBUSY,
			"%d snapshots are being saved already; try again in a minute",
			BLX__SAVES_MAX);
		return;
	}
	images->saves[i].token =
		blx__random_u64(blx__group_env(group)) | 1; /* 0 marks a free slot */
	images->saves[i].ready = false;
	images->saves[i].is_read = false;
	work = work_create(images, request, save_path(group, images->saves[i].token));
	if (work != NULL) {
		work->source = source_copy(source);
		work->members = blx__memdup(blx__group_members(group), sizeof *work->members);
		work->token = images->saves[i].token;
	}
	if (work == NULL || work->source == NULL || work->members == NULL) {
		images->saves[i].token = 0;
		if (work != NULL) {
			work_free(work);
		}
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	work_submit(work);
}

/* Returns the path of the file that a piece is requested from. NULL: this member does not
 * have it. */
static char *piece_path(struct blx__images *images, const struct blx__request *request,
	uint64_t first, struct blx__reader *reader)
{
	char name[BLX__SNAPSHOT_NAME_SIZE];
	size_t i;

	if (request->op == BLX__OP_IMAGE_PIECE) {
		blx__snapshot_name(first, blx__get_u64(reader), name);
		return blx__group_snapshot_file(images->group, name);
	}
	i = slot_of(images, first);
	if (first == 0 || i == BLX__SAVES_MAX || !images->saves[i].ready) {
		return NULL;
	}
	images->saves[i].used_ns = blx__group_now_ns(images->group);
	return save_path(images->group, first);
}

static uint64_t install_rate(const struct blx__group *group)
{
	return blx__setting_of(
		blx__group_inside(blx__group_system(group)).tree, BLX__SETTING_INSTALL_RATE);
}

/* Returns the id of the member that asks. 0: it is unknown. */
static uint64_t asker_of(struct blx__group *group, const struct blx__request *request)
{
	return blx__group_member_id(blx__group_system(group), request->subject.member);
}

static bool is_limited(struct blx__group *group, const struct blx__request *request)
{
	const struct blx__member *member = blx__group_member(group, asker_of(group, request));

	return request->op == BLX__OP_IMAGE_PIECE && (member == NULL || member->role != BLX__VOTER);
}

/* Returns how many bytes the request gets. 0: it must wait for a tick. */
static size_t take_credit(struct blx__images *images, const struct blx__request *request)
{
	struct blx__group *group = images->group;
	struct blx__images *system = images->system;
	uint64_t rate = is_limited(group, request) ? install_rate(group) : 0;
	uint64_t len = rate * BURST_MS / 1000;

	if (rate == 0) {
		return BLX__SNAPSHOT_PIECE_SIZE;
	}
	if (system->credit <= 0) {
		return 0;
	}
	len = len < PIECE_MIN ? PIECE_MIN : len;
	len = len > BLX__SNAPSHOT_PIECE_SIZE ? BLX__SNAPSHOT_PIECE_SIZE : len;
	system->credit -= (int64_t)len;
	return (size_t)len;
}

static void add_credit(struct blx__images *system, uint64_t now)
{
	uint64_t tick_ms = blx__group_info(system->group)->opts.heartbeat_ms;
	uint64_t most_ms = tick_ms > BURST_MS ? tick_ms : BURST_MS;
	uint64_t past_ms = (now - system->credit_ns) / BLX__NS_PER_MS;
	uint64_t rate = install_rate(system->group);
	int64_t most = (int64_t)(rate * most_ms / 1000) + 1;
	int64_t more = (int64_t)(rate * (past_ms < most_ms ? past_ms : most_ms) / 1000);

	if (more > 0) { /* or a low rate would never add up to a byte */
		system->credit_ns += past_ms * BLX__NS_PER_MS;
		more += system->credit;
		system->credit = more < most ? more : most;
	}
}

void blx__images_add(struct blx__images *images, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	uint64_t first = blx__get_u64(&reader); /* a snapshot's index, or a token */
	char *path = piece_path(images, request, first, &reader);
	uint64_t offset = blx__get_u64(&reader);
	struct image_work *work;
	size_t len;

	if (path == NULL || !blx__reader_done(&reader)) {
		blx__free(path);
		blx__request_fail(
			request, BLX_ENOENT, "the snapshot is no longer here; ask for a new one");
		return;
	}
	len = take_credit(images, request);
	if (len == 0) {
		blx__free(path);
		blx__group_defer(blx__group_system(images->group), request);
		return;
	}
	if (request->op == BLX__OP_IMAGE_PIECE) {
		blx__fetchers_note(images->group, asker_of(images->group, request), first, offset);
	}
	work = work_create(images, request, path);
	if (work != NULL) {
		work->token = request->op == BLX__OP_IMAGE_PIECE ? 0 : first;
		work->piece.offset = offset;
		work->piece.len = len;
		work->piece.data = blx__malloc(len);
	}
	if (work == NULL || work->piece.data == NULL) {
		if (work != NULL) {
			work_free(work);
		}
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	work->memory = work->token != 0 ? images->saves[slot_of(images, first)].memory : NULL;
	work_submit(work);
}

void blx__images_tick(struct blx__images *images)
{
	uint64_t now = blx__group_now_ns(images->group);
	size_t i;

	PRE(blx__group_is_system(images->group));

	add_credit(images, now);
	for (i = 0; i < BLX__SAVES_MAX; i++) {
		if (images->saves[i].token != 0 && images->saves[i].ready &&
			now - images->saves[i].used_ns > BLX__SAVE_MS * BLX__NS_PER_MS) {
			remove_save(images, i);
		}
	}
}

void blx__images_finish(struct blx__images *images)
{
	size_t i;

	atomic_store(&images->cancel, true);
	for (i = 0; i < BLX__SAVES_MAX; i++) {
		if (images->saves[i].token != 0) {
			remove_save(images, i);
		}
	}
}

bool blx__images_idle(const struct blx__images *images)
{
	return images->works == 0;
}

static void remove_if_save(const char *name, void *data)
{
	struct blx__group *group = data;
	BLX__CLEANUP_FREE char *path = NULL;

	if (strncmp(name, "save-", 5) == 0) {
		path = blx__strjoin(blx__group_info(group)->data_dir, "/", name);
		if (path != NULL) {
			(void)blx__group_env(group)->files->ops->remove(
				blx__group_env(group)->files, path, NULL);
		}
	}
}

void blx__images_clean(struct blx__group *group)
{
	(void)blx__group_env(group)->files->ops->list(blx__group_env(group)->files,
		blx__group_info(group)->data_dir, remove_if_save, group, NULL);
}
