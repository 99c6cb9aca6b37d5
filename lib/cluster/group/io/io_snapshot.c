/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Snapshots for raft. raft carries a manifest of some hundred bytes; the image is in a file.
 *
 * Taking a snapshot: fsm->snapshot() pins the image, a worker writes the file, and a record
 * in the log makes it the current snapshot. Only then may older entries be removed.
 * Installing a snapshot: io_install.c has already fetched the file, so only the record is
 * missing.
 *
 * A file is named after its state, and two files of one state may differ in their bytes. The record
 * has the CRC, so the file that it names is never replaced: a later snapshot of that state, whether
 * taken or offered, only gets a new record.
 */
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/remedy.h"
#include "cluster/raft/conf.h"
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/group/member_rows.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/snapshot.h"

#include <blixard/blixard.h>
#include <stddef.h>
#include <string.h>

/* Snapshots kept besides that of the current log. A lagging member may be fetching the older
 * one. */
#define OLDER_KEPT 1

struct put {
	struct blx__work work;
	struct blx__wal_req req;
	struct blx__io *io;
	struct raft_io_snapshot_put *outer;
	struct blx__image *image; /* owned; NULL when installing */
	char *path;               /* owned */
	char *dir;                /* owned */
	unsigned trailing;
	/* index of the file that the log continued from when this began; 0: none */
	raft_index recorded;
	/* No record will name a later file whose index is below this one. */
	raft_index orphans_end;
	uint64_t expected_bytes;           /* of the file */
	struct blx__io_snapshot snapshot;  /* owned until moved to the io */
	struct blx__members *members;      /* owned; apart, because it is too large to clear */
	struct blx__snapshot_member *rows; /* owned; one for each member, with its texts */
	struct blx__snapshot_info info;
	int code;
	blx_error error;
};

void blx__io_snapshot_finish(struct blx__io_snapshot *snapshot)
{
	blx__free(snapshot->conf);
	blx__free(snapshot->manifest);
	*snapshot = (struct blx__io_snapshot){0};
}

static void put_free(struct put *put)
{
	blx__free(put->rows);
	blx__free(put->members);
	blx__io_snapshot_finish(&put->snapshot);
	blx__image_unref(put->image);
	blx__free(put->path);
	blx__free(put->dir);
	blx__free(put);
}

/* A tight disk has space for one new snapshot at a time. The next is written after the predecessor
 * of this one was removed. */
static void submit_waiting(struct blx__group *system)
{
	struct blx__io *io = system->io;
	struct blx__list *link;

	while ((io->puts == 0 || !system->disk.budget.is_tight) &&
		(link = blx__list_pop_front(&io->waiting_puts)) != NULL) {
		io->puts++;
		blx__env_submit(system->info.env, BLX__QUEUE_WORK,
			blx__container_of(link, struct blx__work, link));
	}
}

static void put_end(struct put *put, int status)
{
	struct blx__group *system = blx__group_system(put->io->group);
	struct blx__io *io = put->io;
	struct raft_io_snapshot_put *outer = put->outer;
	bool installed = put->trailing == 0;

	INVARIANT(io->works > 0);
	io->works--;
	io->writing = installed ? io->writing : 0;
	put_free(put);
	if (!installed) {
		INVARIANT(system->io->puts > 0);
		system->io->puts--;
		submit_waiting(system);
	}
	outer->cb(outer, status); /* raft restores an installed snapshot here */
	if (installed) {
		INVARIANT(io->installing);
		io->installing = false;
	}
	blx__group_changed(io->group);
}

/* The record is durable, so this is the current snapshot now. */
static void on_recorded(struct blx__wal_req *req, int status)
{
	struct put *put = req->data;
	struct blx__io *io = put->io;

	if (status == 0) {
		INVARIANT(put->snapshot.index >= io->snapshot.index);
		blx__io_snapshot_finish(&io->snapshot);
		io->snapshot = put->snapshot;
		put->snapshot = (struct blx__io_snapshot){0};
	}
	if (status == 0 && put->trailing > 0) {
		blx__budget_on_recorded(io->group);
		blx__io_prune(io);
	}
	put_end(put, status == 0 ? 0 : status == BLX_ENOSPC ? RAFT_NOSPACE : RAFT_IOERR);
}

static void put_record(struct put *put)
{
	struct blx__io *io = put->io;
	struct blx__wal_snapshot record = {
		.index = put->snapshot.index, .term = put->snapshot.term};
	struct blx__buf meta;

	PRE(put->snapshot.manifest != NULL);
	PRE(put->snapshot.conf != NULL);

	blx__buf_init(&meta);
	blx__io_snapshot_meta_put(&meta, &(struct blx__io_snapshot_meta){.floor = io->group->floor,
						 .conf_index = put->snapshot.conf_index,
						 .conf = put->snapshot.conf,
						 .conf_len = put->snapshot.conf_len,
						 .manifest = put->snapshot.manifest,
						 .manifest_len = put->snapshot.manifest_len});
	if (!blx__buf_ok(&meta)) {
		blx__buf_finish(&meta);
		put_end(put, RAFT_NOMEM);
		return;
	}
	record.meta = meta.data;
	record.meta_len = meta.len;
	if (put->trailing == 0) {
		record.keep_from = put->snapshot.index + 1;
		io->next_index = put->snapshot.index + 1;
	} else {
		record.keep_from = put->snapshot.index > put->trailing
					   ? put->snapshot.index - put->trailing + 1
					   : 1;
	}
	put->req.cb = on_recorded;
	put->req.data = put;
	blx__wal_snapshot(io->group->info.wal, &put->req, io->group->info.number, &record);
	blx__buf_finish(&meta);
}

/* A crash between the write of a file and its record leaves the file. It has the space that was
 * kept for the next snapshot, so no snapshot would ever make it an older one. */
static void remove_orphans(const struct put *put)
{
	const struct blx__files *files = put->io->group->info.env->files;
	struct blx__snapshot_dir dir;

	if (blx__snapshot_dir_list(files, put->dir, &dir, NULL) != 0) {
		return;
	}
	for (size_t i = 0; i < dir.count; i++) {
		uint64_t index = dir.entries[i].index;
		BLX__CLEANUP_FREE char *path =
			index > put->recorded && index < put->orphans_end
				? blx__strjoin(put->dir, "/", dir.entries[i].name)
				: NULL;

		if (path != NULL) {
			(void)files->ops->remove(files, path, NULL);
		}
	}
	blx__snapshot_dir_finish(&dir);
}

static void put_run(struct blx__work *work)
{
	struct put *put = work->data;
	const struct blx__files *files = put->io->group->info.env->files;
	const char *data_dir = put->io->group->info.data_dir;
	struct blx__space_loan loan = blx__space_loan_begin(files, data_dir, put->expected_bytes);
	struct blx__snapshot_write_opts opts = {
		.ctl = {.files = files, .cancel = &put->io->cancel},
		.path = put->path,
		.image = put->image,
		.members = put->rows,
		.members_count = put->members->count,
		.product = "libblixard " BLX_VERSION_STRING,
	};

	PRE(blx__image_meta(put->image)->index != put->recorded || put->recorded == 0);

	put->code = blx__snapshot_write(&opts, &put->info, &put->error);
	if (put->code == BLX_ENOSPC) {
		/* The file is larger than expected, or another program has taken its space. */
		blx__space_reserve_free(files, data_dir);
		blx__io_remove_older(put->io, put->recorded, 0);
		remove_orphans(put);
		put->code = blx__snapshot_write(&opts, &put->info, &put->error);
	}
	if (put->code == 0) {
		blx__io_remove_older(put->io, put->recorded, OLDER_KEPT);
	}
	blx__space_loan_end(files, data_dir, &loan);
	blx__image_unref(put->image); /* may take long, so not on the loop */
	put->image = NULL;
}

static void on_written(struct blx__work *work)
{
	struct put *put = work->data;
	struct blx__io *io = put->io;
	struct blx__manifest manifest;
	struct blx__buf bytes;

	(void)blx__env_does(io->group->info.env, "snapshot");
	if (put->code == BLX_ENOSPC || put->code == BLX_ENOMEM) {
		blx__disk_snapshot_failed(&io->group->disk, &put->error);
		put_end(put, RAFT_BUSY);
		return;
	}
	if (put->code != 0) {
		if (put->code != BLX_ECANCELED) {
			blx__group_fail(io->group, &put->error);
		}
		put_end(put, put->code == BLX_ECANCELED ? RAFT_CANCELED : RAFT_IOERR);
		return;
	}
	blx__manifest_init(&manifest, &put->info);
	blx__buf_init(&bytes);
	blx__manifest_encode(&manifest, &bytes);
	if (!blx__buf_ok(&bytes)) {
		put_end(put, RAFT_NOMEM);
		return;
	}
	INVARIANT(put->snapshot.manifest == NULL);
	put->snapshot.manifest = blx__buf_take(&bytes, &put->snapshot.manifest_len);
	io->group->counters.snapshots_taken++;
	blx__log(BLX__LOG_INFO, "node", "%s: snapshot at index %llu: %llu keys, %llu bytes",
		io->group->info.identity->name, (unsigned long long)put->snapshot.index,
		(unsigned long long)put->info.items, (unsigned long long)put->info.size);
	put_record(put);
}

/* The state is that of the recorded file. */
static void keep_run(struct blx__work *work)
{
	struct put *put = work->data;

	blx__image_unref(put->image);
	put->image = NULL;
}

static void on_kept(struct blx__work *work)
{
	struct put *put = work->data;
	const struct blx__io_snapshot *recorded = &put->io->snapshot;

	INVARIANT(blx__io_recorded_file(put->io) == put->recorded);
	put->snapshot.manifest = blx__memdup(recorded->manifest, recorded->manifest_len);
	put->snapshot.manifest_len = recorded->manifest_len;
	if (put->snapshot.manifest == NULL) {
		put_end(put, RAFT_NOMEM);
		return;
	}
	put_record(put);
}

static int members_copy(struct put *put, const struct raft_configuration *conf)
{
	put->members = blx__malloc(sizeof *put->members);
	if (put->members == NULL) {
		return BLX_ENOMEM;
	}
	blx__members_of_conf(conf, put->members);
	put->rows = blx__member_rows_create(put->members);
	return put->rows != NULL ? 0 : BLX_ENOMEM;
}

static int put_fill(struct put *put, const struct raft_snapshot *snapshot)
{
	struct raft_buffer conf;

	put->snapshot.index = snapshot->index;
	put->snapshot.term = snapshot->term;
	put->snapshot.conf_index = snapshot->configuration_index;
	if (raft_configuration_encode(&snapshot->configuration, &conf) != 0) {
		return BLX_ENOMEM;
	}
	blx__conf_clear_padding(&conf);
	put->snapshot.conf = blx__memdup(conf.base, conf.len);
	put->snapshot.conf_len = conf.len;
	raft_free(conf.base);
	put->dir = blx__group_snapshots(put->io->group);
	return put->snapshot.conf == NULL || put->dir == NULL ? BLX_ENOMEM : 0;
}

static int put_own(struct put *put, const struct raft_snapshot *snapshot)
{
	struct blx__io *io = put->io;
	const struct blx__image_meta *meta;
	char name[BLX__SNAPSHOT_NAME_SIZE];

	INVARIANT(io->given != NULL);

	put->recorded = blx__io_recorded_file(io);
	put->expected_bytes = blx__space_estimate(&io->group->disk.share.state);
	put->image = io->given;
	io->given = NULL;
	meta = blx__image_meta(put->image);
	INVARIANT(meta->index <= snapshot->index); /* raft has entries of its own */
	/* Raft installs no snapshot of an earlier index, but a fetch in progress may have this one.
	 */
	if (put->recorded != 0 || io->snapshot.index == 0) {
		put->orphans_end = meta->index + (io->install == NULL && !io->installing);
	}
	blx__snapshot_name(meta->index, meta->term, name);
	put->path = blx__io_snapshot_file(io, name);
	if (put->path == NULL || members_copy(put, &snapshot->configuration) != 0) {
		return BLX_ENOMEM;
	}
	put->work = put->recorded != 0 && meta->index == put->recorded
			    ? (struct blx__work){.run = keep_run, .done = on_kept, .data = put}
			    : (struct blx__work){.run = put_run, .done = on_written, .data = put};
	if (io->fetched != NULL && blx__image_meta(io->fetched)->index == meta->index) {
		blx__image_unref(io->fetched); /* its file will be gone */
		io->fetched = NULL;
	}
	blx__list_init(&put->work.link);
	io->writing = meta->index;
	io->works++;
	blx__list_push_back(&blx__group_system(io->group)->io->waiting_puts, &put->work.link);
	submit_waiting(blx__group_system(io->group));
	return 0;
}

static int put_installed(struct put *put, const struct raft_snapshot *snapshot)
{
	struct blx__io *io = put->io;

	INVARIANT(snapshot->n_bufs == 1);
	PRE(!io->installing);

	put->snapshot.manifest = blx__memdup(snapshot->bufs[0].base, snapshot->bufs[0].len);
	put->snapshot.manifest_len = snapshot->bufs[0].len;
	if (put->snapshot.manifest == NULL) {
		return BLX_ENOMEM;
	}
	io->works++;
	io->installing = true;
	put_record(put);
	return 0;
}

int blx__io_snapshot_put(struct raft_io *raft_io, unsigned trailing,
	struct raft_io_snapshot_put *req, const struct raft_snapshot *snapshot,
	raft_io_snapshot_put_cb cb)
{
	struct blx__io *io = raft_io->impl;
	struct put *put = blx__calloc(1, sizeof *put);
	int rv;

	if (put == NULL) {
		return RAFT_NOMEM;
	}
	put->io = io;
	put->outer = req;
	put->trailing = trailing;
	blx_error_init(&put->error);
	req->cb = cb;
	rv = put_fill(put, snapshot);
	if (rv == 0) {
		rv = trailing > 0 ? put_own(put, snapshot) : put_installed(put, snapshot);
	}
	if (rv != 0) {
		put_free(put);
		return RAFT_NOMEM;
	}
	return 0;
}

/* ---- reading the snapshot for raft ----------------------------------------------- */

int blx__io_snapshot_restore_meta(struct blx__io *io, const struct blx__wal_state *state)
{
	struct blx__io_snapshot *snapshot = &io->snapshot;
	struct blx__io_snapshot_meta meta;
	int rv = blx__io_snapshot_meta_get(state->snapshot_meta, state->snapshot_meta_len, &meta);

	if (rv == BLX_EVERSION) {
		(void)blx__io_snapshot_meta_newer(io->group->info.data_dir, &io->load_error);
		return RAFT_CORRUPT;
	}
	if (rv != 0) {
		(void)blx__error_set(&io->load_error, BLX_ECORRUPT,
			"open %s: the log's record of the snapshot at index %llu is "
			"malformed; " BLX__REMEDY_DAMAGE,
			io->group->info.data_dir, (unsigned long long)state->snapshot_index);
		return RAFT_CORRUPT;
	}
	snapshot->index = state->snapshot_index;
	snapshot->term = state->snapshot_term;
	snapshot->conf_index = meta.conf_index;
	snapshot->conf = blx__memdup(meta.conf, meta.conf_len);
	snapshot->conf_len = meta.conf_len;
	snapshot->manifest = blx__memdup(meta.manifest, meta.manifest_len);
	snapshot->manifest_len = meta.manifest_len;
	return snapshot->conf == NULL || snapshot->manifest == NULL ? RAFT_NOMEM : 0;
}

int blx__io_snapshot_to_raft(const struct blx__io *io, struct raft_snapshot **ret_snapshot)
{
	const struct blx__io_snapshot *from = &io->snapshot;
	struct raft_snapshot *snapshot = raft_calloc(1, sizeof *snapshot);

	if (snapshot == NULL) {
		return RAFT_NOMEM;
	}
	if (blx__conf_decode(from->conf, from->conf_len, &snapshot->configuration) != 0) {
		raft_free(snapshot);
		return RAFT_CORRUPT;
	}
	snapshot->index = from->index;
	snapshot->term = from->term;
	snapshot->configuration_index = from->conf_index;
	snapshot->bufs = raft_malloc(sizeof *snapshot->bufs);
	if (snapshot->bufs != NULL) {
		snapshot->n_bufs = 1;
		snapshot->bufs[0].len = from->manifest_len;
		snapshot->bufs[0].base = raft_malloc(from->manifest_len);
	}
	if (snapshot->bufs == NULL || snapshot->bufs[0].base == NULL) {
		raft_free(snapshot->bufs);
		raft_configuration_close(&snapshot->configuration);
		raft_free(snapshot);
		return RAFT_NOMEM;
	}
	memcpy(snapshot->bufs[0].base, from->manifest, from->manifest_len);
	*ret_snapshot = snapshot;
	return 0;
}

struct get {
	struct blx__list link;
	struct raft_io_snapshot_get *req;
};

void blx__io_gets_run(struct blx__post *post)
{
	struct blx__io *io = post->data;
	struct blx__list due;
	struct blx__list *link;

	blx__list_init(&due);
	blx__list_splice(&due, &io->gets);
	while ((link = blx__list_pop_front(&due)) != NULL) {
		struct get *get = blx__container_of(link, struct get, link);
		struct raft_io_snapshot_get *req = get->req;
		struct raft_snapshot *snapshot = NULL;
		int rv = io->snapshot.index == 0 ? RAFT_NOTFOUND
						 : blx__io_snapshot_to_raft(io, &snapshot);

		blx__free(get);
		req->cb(req, snapshot, rv);
	}
}

int blx__io_snapshot_get(
	struct raft_io *raft_io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	struct blx__io *io = raft_io->impl;
	struct get *get = blx__malloc(sizeof *get);

	if (get == NULL) {
		return RAFT_NOMEM;
	}
	req->cb = cb;
	get->req = req;
	blx__list_push_back(&io->gets, &get->link);
	blx__env_post(io->group->info.env, &io->gets_post);
	return 0;
}

/* ---- the image behind a manifest ----------------------------------------- */

void blx__io_image_give(struct blx__io *io, struct blx__image *image)
{
	PRE(image != NULL); /* put_own() would miss it later */

	blx__image_unref(io->given);
	io->given = image;
}

/* The member cannot continue from the log before the snapshot, and must not vote without the
 * snapshot. A message has no room for the path, the reason and the remedy, so the log gets the
 * first two. */
static int damaged(
	const struct blx__io *io, const struct blx__manifest *manifest, int code, blx_error *error)
{
	if (code != BLX_ECORRUPT && code != BLX_ENOENT) {
		return code;
	}
	if (error != NULL) {
		blx__log(BLX__LOG_ERROR, "node", "%s: %s", io->group->info.identity->name,
			error->message);
	}
	return blx__error_set(error, BLX_ECORRUPT,
		"open %s: the snapshot of group %u at index %llu is %s; " BLX__REMEDY_DAMAGE,
		io->group->info.data_dir, io->group->info.number,
		(unsigned long long)manifest->index, code == BLX_ENOENT ? "missing" : "damaged");
}

static int image_load(struct blx__io *io, const struct blx__manifest *manifest,
	struct blx__image **ret_image, blx_error *error)
{
	/* This member wrote the file, or has checked it when it was installed. */
	struct blx__snapshot_ctl ctl = {.files = io->group->info.env->files,
		.written_crc = &manifest->crc,
		.run_two = io->group->info.env->ops->run_two};
	BLX__CLEANUP_FREE char *path = blx__io_snapshot_file(io, manifest->name);
	struct blx__snapshot_info info = {0};
	struct blx__image *image;
	int rv;

	if (path == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "open %s: out of memory", io->group->info.data_dir);
	}
	rv = blx__snapshot_load(path, &ctl, &image, &info, error);
	if (rv != 0) {
		return damaged(io, manifest, rv, error);
	}
	rv = blx__manifest_check(manifest, &info, error);
	blx__snapshot_info_finish(&info);
	if (rv != 0) {
		blx__image_unref(image);
		return damaged(io, manifest, rv, error);
	}
	*ret_image = image;
	return 0;
}

int blx__io_image_take(struct blx__io *io, const struct raft_buffer *data,
	struct blx__image **ret_image, blx_error *error)
{
	struct blx__manifest manifest;
	int rv = blx__manifest_decode(data->base, data->len, &manifest, error);

	if (rv != 0) {
		return rv;
	}
	if (io->fetched != NULL && blx__image_meta(io->fetched)->revision == manifest.revision &&
		blx__image_meta(io->fetched)->index == manifest.index) {
		*ret_image = io->fetched;
		io->fetched = NULL;
		return 0;
	}
	rv = image_load(io, &manifest, ret_image, error);
	if (rv != 0) {
		blx__error_copy(&io->load_error, error);
	}
	return rv;
}
