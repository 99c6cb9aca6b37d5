/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Installs a snapshot from the leader. The message carries only a manifest. The file is
 * fetched in pieces and loaded before raft sees the message. Heartbeats continue meanwhile,
 * and raft's own install only writes one record.
 *
 *   open -> (ask -> add)* -> commit and load -> deliver
 *
 * A near leader is asked for one piece at a time. A far one is asked for more while its answers
 * come soon: then the link has room, and other messages do not wait long behind the pieces.
 *
 * Any failure ends the install; the pieces fetched so far stay on disk. The leader is
 * notified and sends the message again at once. Otherwise it would wait for its timeout,
 * which is long because fetching may take long.
 */
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/net/trips.h"
#include "cluster/raft/wire.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/pieces.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <stddef.h>
#include <string.h>

#define PIECE_TIMEOUT_MS 10000

/* Pause before the next attempt after one failed for lack of space. */
#define SPACE_PAUSE_MS 2000

#define AHEAD_MAX      8

/* More pieces are asked for after an answer within the first number of round trips, and fewer after
 * one that took over the second. */
#define SOON_TRIPS 4
#define LATE_TRIPS 8

/* A piece from the question until it is written. */
struct asked {
	struct blx__install *install; /* borrowed */
	struct blx__piece piece;      /* data owned; NULL: not used yet */
	uint64_t asked_ns;
	bool is_answered;
	int code;
};

struct blx__install {
	struct blx__io *io;
	struct blx__work work;
	struct raft_message message; /* owned until delivered */
	raft_id from;
	struct blx__manifest manifest;
	struct blx__snapshot_recv *recv; /* owned */
	struct blx__image *image;        /* owned */
	char *path;                      /* owned */
	int code;
	blx_error error;
	struct asked ring[AHEAD_MAX]; /* in the order of the file */
	unsigned first;
	unsigned count;
	unsigned ahead;  /* limit for count */
	unsigned asking; /* questions without an answer */
	bool is_working; /* a worker has recv, code and error */
	uint64_t began_ns;
};

static void install_free(struct blx__install *install)
{
	unsigned i;

	blx__snapshot_recv_destroy(install->recv);
	blx__image_unref(install->image);
	for (i = 0; i < AHEAD_MAX; i++) {
		blx__free(install->ring[i].piece.data);
	}
	blx__free(install->path);
	blx__free(install);
}

/* Notifies the leader after a pause, so that an install that fails at once is not retried in
 * a tight loop. */
static void refuse_later(struct blx__io *io, raft_id to, raft_index index, unsigned pause_ms)
{
	PRE(to != 0); /* 0: nobody is to be notified */

	if (io->closed || blx__group_is_ending(io->group)) {
		return;
	}
	if (io->refused_to != 0 && io->refused_to != to &&
		io->refused_to == blx__group_leader(io->group)) {
		return; /* keep the notice to the current leader, not to a previous one */
	}
	/* The leader only accepts a notice about its latest offer. */
	io->refused_index =
		io->refused_to == to && io->refused_index > index ? io->refused_index : index;
	io->refused_to = to;
	(void)blx__timer_start_ms(io->group->info.env, &io->refuse_timer, pause_ms);
}

static unsigned usual_pause_ms(const struct blx__io *io)
{
	return io->group->info.opts.election_timeout_ms / 2;
}

void blx__io_install_decline(struct blx__io *io, raft_id from, raft_index index)
{
	refuse_later(io, from, index, usual_pause_ms(io));
}

/* Notifies the leader that its snapshot was not installed. libraft expects a rejected
 * AppendEntries with the snapshot's index, and then checks again what the follower needs. It
 * ignores a late one. */
void blx__io_install_refuse(struct blx__timer *timer)
{
	struct blx__io *io = timer->data;
	struct raft_message message = {
		.type = RAFT_IO_APPEND_ENTRIES_RESULT, .server_id = io->refused_to};
	struct raft_append_entries_result *result = &message.append_entries_result;
	struct blx__buf buf;

	INVARIANT(io->refused_to != 0);
	io->refused_to = 0;
	if (io->closed || io->group->info.failed || blx__group_is_leader(io->group)) {
		return;
	}
	/* An earlier offer has brought that snapshot meanwhile. A refusal would make the leader
	 * offer it again, and then wait in vain for news from this member. */
	if (io->refused_index <= blx__raft_applied(io->group->info.raft)) {
		return;
	}
	result->term = blx__group_term(io->group);
	result->rejected = io->refused_index;
	result->last_log_index = blx__raft_stored(io->group->info.raft);
	blx__buf_init(&buf);
	if (blx__wire_put(&buf, &message, 0, 0) == 0) {
		(void)blx__group_send(
			io->group, message.server_id, BLX__KIND_RAFT, buf.data, buf.len);
	}
	blx__buf_finish(&buf);
}

static void install_end(struct blx__install *install)
{
	struct blx__io *io = install->io;

	PRE(io->install == install);
	PRE(install->asking == 0); /* the answer would find it freed */

	if (install->code != 0) {
		blx__log(BLX__LOG_WARN, "node", "%s: fetching %s failed: %s",
			io->group->info.identity->name, install->manifest.name,
			install->error.message);
	}
	if (install->code == BLX_ENOSPC && !blx__group_is_ending(io->group)) {
		blx__disk_install_ended(&io->group->disk,
			install->message.install_snapshot.last_index, &install->error);
	}
	refuse_later(io, install->from, install->message.install_snapshot.last_index,
		install->code == BLX_ENOSPC ? SPACE_PAUSE_MS : usual_pause_ms(io));
	blx__wire_free(&install->message);
	io->install = NULL;
	install_free(install);
}

static bool given_up(const struct blx__install *install)
{
	const struct blx__io *io = install->io;

	return install->code != 0 || io->closed || blx__group_is_ending(io->group);
}

static void work_submit(struct blx__install *install, void (*run)(struct blx__work *),
	void (*done)(struct blx__work *))
{
	PRE(!install->is_working);

	install->is_working = true;
	install->work = (struct blx__work){.run = run, .done = done, .data = install};
	blx__list_init(&install->work.link);
	install->io->works++;
	blx__env_submit(install->io->group->info.env, BLX__QUEUE_WORK, &install->work);
}

static void work_ended(struct blx__install *install)
{
	INVARIANT(install->io->works > 0);
	install->io->works--;
	install->is_working = false;
}

/* ---- 3. commit, load, deliver ---------------------------------------------------- */

static void finish_run(struct blx__work *work)
{
	struct blx__install *install = work->data;
	/* Everything is checked, because another member wrote the file. */
	struct blx__snapshot_ctl ctl = {
		.files = install->io->group->info.env->files, .cancel = &install->io->cancel};
	struct blx__snapshot_info info = {0};

	install->code = blx__snapshot_recv_commit(install->recv, &install->path, &install->error);
	if (install->code != 0) {
		return;
	}
	install->code =
		blx__snapshot_load(install->path, &ctl, &install->image, &info, &install->error);
	if (install->code != 0) {
		return;
	}
	install->code = blx__manifest_check(&install->manifest, &info, &install->error);
	blx__snapshot_info_finish(&info);
}

static void on_finished(struct blx__work *work)
{
	struct blx__install *install = work->data;
	struct blx__io *io = install->io;
	struct raft_message message = install->message;
	raft_id from = install->from;

	work_ended(install);
	if (!given_up(install) && io->installing) {
		/* The previous install is not finished: its record is not durable, or raft has not
		 * restored its image. */
		install->code = blx__error_set(
			&install->error, BLX_EBUSY, "another snapshot is being installed");
	}
	if (given_up(install)) {
		install_end(install);
		return;
	}
	blx__log(BLX__LOG_INFO, "node", "%s: fetched %s, %llu bytes in %llu ms",
		io->group->info.identity->name, install->manifest.name,
		(unsigned long long)install->manifest.size,
		(unsigned long long)((blx__group_now_ns(io->group) - install->began_ns) /
				     BLX__NS_PER_MS));
	INVARIANT(install->image != NULL);
	INVARIANT(io->install == install);
	INVARIANT(!io->installing); /* raft would restore this image instead */
	blx__image_unref(io->fetched);
	io->fetched = install->image;
	io->fetched_crc = install->manifest.crc;
	install->image = NULL;
	io->install = NULL;
	install_free(install);
	io->group->counters.snapshots_installed++;
	blx__disk_install_ended(&io->group->disk, message.install_snapshot.last_index, NULL);
	blx__io_deliver(io, &message, from);
}

/* ---- 2. fetch the pieces --------------------------------------------------------- */

static void go_on(struct blx__install *install);

static void add_run(struct blx__work *work)
{
	struct blx__install *install = work->data;
	const struct blx__group_info *info = &install->io->group->info;
	const struct blx__piece *piece = &install->ring[install->first].piece;

	blx__space_reserve_spend(info->env->files, info->data_dir, piece->len, 0);
	install->code = blx__snapshot_recv_add(install->recv, piece, &install->error);
}

static void drop_first(struct blx__install *install)
{
	install->count--;
	/* With one piece at a time, one buffer is enough. */
	install->first = install->count > 0 ? (install->first + 1) % AHEAD_MAX : 0;
}

static void on_added(struct blx__work *work)
{
	struct blx__install *install = work->data;

	INVARIANT(install->io->install == install);
	work_ended(install);
	drop_first(install);
	go_on(install);
}

static int piece_read(struct blx__piece *piece, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	const uint8_t *bytes;

	if (response->code != 0) {
		return response->code;
	}
	piece->crc = blx__get_u32(&reader);
	bytes = blx__get_bytes(&reader, BLX__SNAPSHOT_PIECE_SIZE, &piece->len);
	if (!blx__reader_done(&reader) || piece->len == 0) {
		return BLX_EPROTO;
	}
	memcpy(piece->data, bytes, piece->len);
	return 0;
}

static void ahead_adapt(struct blx__install *install, const struct asked *asked)
{
	struct blx__group *group = install->io->group;
	uint64_t trip_ns = blx__trip_far_ns(group->info.peers, install->from);
	uint64_t took_ns = blx__group_now_ns(group) - asked->asked_ns;

	if (asked->piece.len < BLX__SNAPSHOT_PIECE_SIZE) {
		install->ahead = 1; /* the leader limits the rate, or the file ends */
	} else if (took_ns < SOON_TRIPS * trip_ns && install->ahead < AHEAD_MAX) {
		install->ahead++;
	} else if (took_ns > LATE_TRIPS * trip_ns && install->ahead > 1) {
		install->ahead--;
	}
}

static void on_piece(int code, const struct blx__response *response, void *data)
{
	struct asked *asked = data;
	struct blx__install *install = asked->install;

	INVARIANT(install->asking > 0);
	INVARIANT(install->io->works > 0);
	install->asking--;
	install->io->works--;
	asked->is_answered = true;
	asked->code = code != 0 ? code : piece_read(&asked->piece, response);
	ahead_adapt(install, asked);
	if (!install->is_working) {
		go_on(install);
	}
}

static int ask(struct blx__install *install, uint64_t offset)
{
	struct blx__group *group = install->io->group;
	struct asked *asked = &install->ring[(install->first + install->count) % AHEAD_MAX];
	struct blx__call_head head = {.op = BLX__OP_IMAGE_PIECE,
		.timeout_ms = PIECE_TIMEOUT_MS,
		.group = group->info.number};
	uint8_t *data = asked->piece.data;
	uint8_t body[24];
	int rv;

	PRE(install->count < AHEAD_MAX);

	data = data != NULL ? data : blx__malloc(BLX__SNAPSHOT_PIECE_SIZE);
	if (data == NULL) {
		return BLX_ENOMEM;
	}
	*asked = (struct asked){.install = install,
		.piece = {.offset = offset, .data = data},
		.asked_ns = blx__group_now_ns(group)};
	blx__store_u64(body, install->manifest.index);
	blx__store_u64(body + 8, install->manifest.term);
	blx__store_u64(body + 16, offset);
	rv = blx__peers_call(
		group->info.peers, install->from, &head, body, sizeof body, on_piece, asked);
	if (rv == 0) {
		install->count++;
		install->asking++;
		install->io->works++;
	}
	return rv;
}

/* After a short piece, those that were asked for behind it begin at the wrong offset. Drops them,
 * and returns whether some have still to arrive. */
static bool drop_misplaced(struct blx__install *install)
{
	uint64_t offset = blx__snapshot_recv_offset(install->recv);

	while (install->count > 0 && install->ring[install->first].piece.offset != offset) {
		if (!install->ring[install->first].is_answered) {
			return true;
		}
		drop_first(install);
	}
	return false;
}

/* Asks for as many pieces as may be under way. Returns why the first one will not come, or 0. */
static int ask_ahead(struct blx__install *install)
{
	uint64_t offset = blx__snapshot_recv_offset(install->recv) +
			  (uint64_t)install->count * BLX__SNAPSHOT_PIECE_SIZE;
	int rv = 0;

	if (install->count > 0 && install->ring[install->first].code != 0) {
		return install->ring[install->first].code;
	}
	while (rv == 0 && install->count < install->ahead && offset < install->manifest.size) {
		rv = ask(install, offset);
		offset += BLX__SNAPSHOT_PIECE_SIZE;
	}
	return install->count > 0 ? 0 : rv;
}

/* The member may catch up by the log while it fetches, and write a snapshot of the same name. The
 * fetched file must not replace that one, because the record in the log has its CRC. */
static bool has_own_file(const struct blx__install *install)
{
	return install->manifest.index == install->io->writing ||
	       install->manifest.index == blx__io_recorded_file(install->io);
}

bool blx__io_is_naming(const struct blx__io *io, uint64_t index)
{
	const struct blx__install *install = io->install;

	return install != NULL && install->work.run == finish_run &&
	       install->manifest.index == index;
}

static void go_on(struct blx__install *install)
{
	int rv;

	if (!given_up(install) && install->manifest.index != 0 && has_own_file(install)) {
		install->code = blx__error_set(&install->error, BLX_EEXIST,
			"this member has written that snapshot itself");
	}
	if (!given_up(install) && drop_misplaced(install)) {
		return;
	}
	rv = given_up(install) ? 0 : ask_ahead(install);
	if (rv != 0) {
		install->code =
			blx__error_set(&install->error, rv, "ask the leader: %s", blx_strerror(rv));
	}
	if (given_up(install)) {
		if (install->asking == 0) {
			install_end(install);
		}
	} else if (install->count == 0) {
		work_submit(install, finish_run, on_finished);
	} else if (install->ring[install->first].is_answered) {
		work_submit(install, add_run, on_added);
	}
}

/* ---- 1. open --------------------------------------------------------------------- */

static void open_run(struct blx__work *work)
{
	struct blx__install *install = work->data;
	struct blx__group *group = install->io->group;
	BLX__CLEANUP_FREE char *dir = blx__group_snapshots(group);
	struct blx__snapshot_recv_opts opts = {
		.files = group->info.env->files,
		.dir = dir,
		.manifest = &install->manifest,
		.cancel = &install->io->cancel,
	};
	char part[BLX__SNAPSHOT_NAME_SIZE];

	if (dir == NULL) {
		install->code = blx__error_set(&install->error, BLX_ENOMEM, "out of memory");
		return;
	}
	/* A member that fetches one snapshot after the other would fill its disk with parts. */
	blx__snapshot_part_name(
		install->manifest.index, install->manifest.term, install->manifest.crc, part);
	blx__snapshot_dir_remove_parts(opts.files, dir, part);
	install->code = blx__snapshot_recv_create(&opts, &install->recv, &install->error);
}

static void on_opened(struct blx__work *work)
{
	struct blx__install *install = work->data;

	work_ended(install);
	go_on(install);
}

static int install_create(struct blx__io *io, struct raft_message *message, raft_id from,
	struct blx__install **ret_install)
{
	struct blx__install *install = blx__calloc(1, sizeof *install);
	int rv;

	if (install == NULL) {
		return BLX_ENOMEM;
	}
	blx_error_init(&install->error);
	install->ahead = 1;
	rv = blx__manifest_decode(message->install_snapshot.data.base,
		message->install_snapshot.data.len, &install->manifest, NULL);
	if (rv == 0 && memcmp(install->manifest.cluster_id, io->group->info.identity->cluster_id,
			       BLX__CLUSTER_ID_LEN) != 0) {
		rv = BLX_ECLUSTER;
	}
	if (rv != 0) {
		install_free(install);
		return rv;
	}
	install->io = io;
	install->message = *message;
	install->from = from;
	install->began_ns = blx__group_now_ns(io->group);
	*ret_install = install;
	return 0;
}

/* Two members may have files of one state and one name that differ in their bytes. */
static bool fetched_already(const struct blx__io *io, const struct raft_buffer *data)
{
	struct blx__manifest manifest;

	return io->fetched != NULL &&
	       blx__manifest_decode(data->base, data->len, &manifest, NULL) == 0 &&
	       blx__image_meta(io->fetched)->index == manifest.index &&
	       blx__image_meta(io->fetched)->revision == manifest.revision &&
	       io->fetched_crc == manifest.crc;
}

/* The leader's snapshot may differ from this member's only by raft's own entries. Its file would
 * then replace the file of the log's record. So the offer gets this member's manifest. Returns
 * whether it has. */
static bool use_own_file(struct blx__io *io, struct raft_buffer *data)
{
	uint64_t index = blx__io_recorded_file(io);
	struct blx__manifest manifest;
	struct blx__image *image;
	void *own;

	if (index == 0 || index != blx__group_inside(io->group).meta->index ||
		blx__manifest_decode(data->base, data->len, &manifest, NULL) != 0 ||
		manifest.index != index) {
		return false;
	}
	own = raft_malloc(io->snapshot.manifest_len);
	image = own != NULL ? blx__machine_pin(io->group->info.machine) : NULL;
	if (image == NULL) {
		raft_free(own);
		return false;
	}
	raft_free(data->base);
	*data = (struct raft_buffer){
		.base = memcpy(own, io->snapshot.manifest, io->snapshot.manifest_len),
		.len = io->snapshot.manifest_len};
	blx__image_unref(io->fetched);
	io->fetched = image;
	return true;
}

/* After a start, the replica is ahead of raft by the committed entries that it has replayed. */
static bool has_applied(const struct blx__group *group, raft_index index)
{
	return index <= blx__raft_applied(group->info.raft) || index <= group->replayed;
}

void blx__io_install_begin(struct blx__io *io, struct raft_message *message, raft_id from)
{
	const struct raft_install_snapshot *args = &message->install_snapshot;
	struct blx__install *install;
	int rv;

	if (args->term < blx__group_term(io->group) || has_applied(io->group, args->last_index)) {
		blx__io_deliver(io, message, from); /* raft declines it */
		return;
	}
	if (io->install != NULL || io->installing || blx__group_is_ending(io->group)) {
		/* one install at a time */
		refuse_later(io, from, args->last_index, usual_pause_ms(io));
		blx__wire_free(message);
		return;
	}
	if (use_own_file(io, &message->install_snapshot.data)) {
		blx__io_deliver(io, message, from);
		return;
	}
	if (fetched_already(io, &args->data)) {
		blx__io_deliver(io, message, from); /* raft was busy when it was last delivered */
		return;
	}
	rv = install_create(io, message, from, &install);
	if (rv != 0) {
		blx__log(BLX__LOG_WARN, "node",
			"%s: cannot use the snapshot that the leader offers: %s",
			io->group->info.identity->name, blx_strerror(rv));
		blx__wire_free(message);
		return;
	}
	io->install = install;
	io->fetches += install->manifest.index != io->fetch_index;
	io->fetch_index = install->manifest.index;
	blx__group_hear_offer(io->group);
	work_submit(install, open_run, on_opened);
}

void blx__io_install_destroy(struct blx__io *io)
{
	if (io->install != NULL) {
		blx__wire_free(&io->install->message);
		install_free(io->install);
		io->install = NULL;
	}
}
