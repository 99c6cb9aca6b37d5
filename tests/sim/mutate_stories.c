/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The planted faults "story:NAME". Each takes out the rule that stories/NAME.story tests, and that
 * story must then fail. mutate.h says how they get in.
 */
#include "mutate.h"

#include "cluster/group/io/disk.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/net/calls.h"
#include "cluster/net/peers_impl.h"
#include "cluster/net/server.h"
#include "cluster/serve/look.h"
#include "cluster/shard/beat.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/shard/replica.h"
#include "cluster/snapshot/manifest.h"
#include "cluster/snapshot/set_aside.h"
#include "store/watch/custody.h"

#include <string.h>

static const char *const stories[] = {"remove-needed-voter", "remove-while-shrinking",
	"remove-while-growing", "remove-while-founding", "leave-old-map", "remove-while-promoting",
	"remove-undone-by-crash", "leave-uncommitted", "replaced-founder", "offer-before-open",
	"rebuilt-idle-group", "answer-to-former-run", "retry-refused", "one-time",
	"unrecorded-snapshots", "start-with-full-log", "space-returns", "space-after-join",
	"endless-install", "two-snapshot-files", "same-snapshot-name", "lost-disk",
	"lost-disk-joiner", "dead-connection", "spreading-watch", "watch-below-floor",
	"rebuilt-last-replica", "hung-follower", "slow-groups"};

bool sim_mutations_have_story(const char *story)
{
	for (size_t i = 0; i < sizeof stories / sizeof stories[0]; i++) {
		if (strcmp(story, stories[i]) == 0) {
			return true;
		}
	}
	return false;
}

static bool is_planted(const char *story)
{
	return sim_mutations.which == SIM_MUTATE_STORY &&
	       strcmp(sim_mutations.text + strlen("story:"), story) == 0;
}

/* ---- removals of members ---- */

bool __real_blx__removal_v5_admits(struct blx__shards *shards, struct blx__request *request);
bool __wrap_blx__removal_v5_admits(struct blx__shards *shards, struct blx__request *request);

/* The decision misses one fact about group 1. */
static bool may_remove_blindly(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__group_report *report = &shards->reports[1];
	struct blx__replicas *wanted = &shards->map->groups[1].wanted;
	struct blx__group_report true_report = *report;
	struct blx__replicas true_wanted = *wanted;
	bool may_remove;

	if (is_planted("remove-needed-voter")) {
		report->voters = *wanted;
	} else if (is_planted("remove-while-shrinking")) {
		*wanted = report->voters;
	} else if (is_planted("remove-while-growing")) {
		report->is_settled = true;
	}
	may_remove = __real_blx__removal_v5_admits(shards, request);
	*report = true_report;
	*wanted = true_wanted;
	return may_remove;
}

bool __wrap_blx__removal_v5_admits(struct blx__shards *shards, struct blx__request *request)
{
	if (is_planted("remove-while-founding") && shards->map == NULL) {
		return true; /* although the first map is being written */
	}
	return sim_mutations.which == SIM_MUTATE_STORY && shards->map != NULL
		       ? may_remove_blindly(shards, request)
		       : __real_blx__removal_v5_admits(shards, request);
}

void __real_blx__tend_tick(struct blx__replica *replica);
void __wrap_blx__tend_tick(struct blx__replica *replica);

/* A leader ignores the group's floor, or does not report a pending promotion. */
void __wrap_blx__tend_tick(struct blx__replica *replica)
{
	struct blx__shard_map *map = replica->shards->map;

	if (is_planted("leave-old-map") && map != NULL) {
		uint64_t version = map->version;
		uint64_t floor = blx__group_inside(replica->group).holdings->map_floor;

		map->version = floor > version ? floor : version;
		__real_blx__tend_tick(replica);
		map->version = version;
		return;
	}
	__real_blx__tend_tick(replica);
	if (is_planted("remove-while-promoting")) {
		replica->tend.promotee = 0;
	}
}

void __real_blx__beat_report_put(
	struct blx__buf *buf, unsigned group, const struct blx__group_report *report);
void __wrap_blx__beat_report_put(
	struct blx__buf *buf, unsigned group, const struct blx__group_report *report);

/* A leader reports only the voters of its latest configuration. */
void __wrap_blx__beat_report_put(
	struct blx__buf *buf, unsigned group, const struct blx__group_report *report)
{
	struct blx__group_report sent = *report;

	if (is_planted("remove-undone-by-crash")) {
		sent.others.count = 0;
	}
	__real_blx__beat_report_put(buf, group, &sent);
}

void __real_blx__group_ack_update(
	struct blx__group_ack *ack, const struct blx__group_report *report);
void __wrap_blx__group_ack_update(
	struct blx__group_ack *ack, const struct blx__group_report *report);

/* Voters that are not committed count as acknowledged. */
void __wrap_blx__group_ack_update(
	struct blx__group_ack *ack, const struct blx__group_report *report)
{
	struct blx__group_report taken = *report;

	taken.is_settled = taken.is_settled || is_planted("leave-uncommitted");
	__real_blx__group_ack_update(ack, &taken);
}

/* ---- replicas that open late ---- */

void __real_blx__life_called(struct blx__shards *shards, uint64_t number);
void __wrap_blx__life_called(struct blx__shards *shards, uint64_t number);

void __wrap_blx__life_called(struct blx__shards *shards, uint64_t number)
{
	if (!is_planted("replaced-founder")) {
		__real_blx__life_called(shards, number);
	}
}

void __real_blx__group_offer_again(struct blx__group *group, uint64_t id);
void __wrap_blx__group_offer_again(struct blx__group *group, uint64_t id);

void __wrap_blx__group_offer_again(struct blx__group *group, uint64_t id)
{
	if (!is_planted("offer-before-open") || blx__group_is_system(group)) {
		__real_blx__group_offer_again(group, id);
	}
}

void __real_blx__beat_hear(struct blx__shards *shards, uint64_t from, struct blx__reader *reader);
void __wrap_blx__beat_hear(struct blx__shards *shards, uint64_t from, struct blx__reader *reader);

/* The news of an open replica does not keep the leader of group 1 awake. */
void __wrap_blx__beat_hear(struct blx__shards *shards, uint64_t from, struct blx__reader *reader)
{
	struct blx__replica *replica =
		is_planted("rebuilt-idle-group") ? shards->replicas[1] : NULL;
	unsigned idle_ticks = replica != NULL ? replica->idle_ticks : 0;

	__real_blx__beat_hear(shards, from, reader);
	if (replica != NULL) {
		replica->idle_ticks = idle_ticks;
	}
}

/* ---- outcomes of writes ---- */

void __real_blx__calls_init(struct blx__calls *calls, struct blx__env *env);
void __wrap_blx__calls_init(struct blx__calls *calls, struct blx__env *env);

/* Each run numbers its calls from 1, and the calls of a lost connection go on. */
void __wrap_blx__calls_init(struct blx__calls *calls, struct blx__env *env)
{
	__real_blx__calls_init(calls, env);
	if (is_planted("answer-to-former-run")) {
		calls->id = 0;
	}
}

void __real_blx__server_on_peer_gone(struct blx__server *server, uint64_t id);
void __wrap_blx__server_on_peer_gone(struct blx__server *server, uint64_t id);

void __wrap_blx__server_on_peer_gone(struct blx__server *server, uint64_t id)
{
	if (!is_planted("answer-to-former-run")) {
		__real_blx__server_on_peer_gone(server, id);
	}
}

int __real_blx__response_outcome(const struct blx__response *response, bool sent_before);
int __wrap_blx__response_outcome(const struct blx__response *response, bool sent_before);

int __wrap_blx__response_outcome(const struct blx__response *response, bool sent_before)
{
	return __real_blx__response_outcome(response, sent_before && !is_planted("retry-refused"));
}

int64_t __real_blx__group_time_ms(struct blx__group *group);
int64_t __wrap_blx__group_time_ms(struct blx__group *group);

/* A group of shards takes its time from the wall clock of its leader alone. */
int64_t __wrap_blx__group_time_ms(struct blx__group *group)
{
	return is_planted("one-time") && !blx__group_is_system(group)
		       ? blx__wall_ms(blx__group_env(group))
		       : __real_blx__group_time_ms(group);
}

void __real_blx__group_raise_latest(struct blx__group *system, uint64_t time_ms);
void __wrap_blx__group_raise_latest(struct blx__group *system, uint64_t time_ms);

void __wrap_blx__group_raise_latest(struct blx__group *system, uint64_t time_ms)
{
	if (!is_planted("one-time")) {
		__real_blx__group_raise_latest(system, time_ms);
	}
}

/* ---- disks ---- */

void __real_blx__io_remove_older(const struct blx__io *io, uint64_t recorded, unsigned kept);
void __wrap_blx__io_remove_older(const struct blx__io *io, uint64_t recorded, unsigned kept);

/* The age of a snapshot counts from the newest file, and not from the recorded one. */
void __wrap_blx__io_remove_older(const struct blx__io *io, uint64_t recorded, unsigned kept)
{
	if (is_planted("unrecorded-snapshots")) {
		recorded = UINT64_MAX;
		kept++;
	}
	__real_blx__io_remove_older(io, recorded, kept);
}

int __real_blx__wal_find_block_sync(struct blx__wal *wal, blx_error *error);
int __wrap_blx__wal_find_block_sync(struct blx__wal *wal, blx_error *error);

int __wrap_blx__wal_find_block_sync(struct blx__wal *wal, blx_error *error)
{
	return is_planted("start-with-full-log") ? 0 : __real_blx__wal_find_block_sync(wal, error);
}

void __real_blx__wal_stats_get(const struct blx__wal *wal, struct blx__wal_stats *ret_stats);
void __wrap_blx__wal_stats_get(const struct blx__wal *wal, struct blx__wal_stats *ret_stats);

/* The log does not tell what free space it has found. */
void __wrap_blx__wal_stats_get(const struct blx__wal *wal, struct blx__wal_stats *ret_stats)
{
	__real_blx__wal_stats_get(wal, ret_stats);
	if (is_planted("space-returns")) {
		ret_stats->free_bytes = 0;
	}
}

void __real_blx__disk_tick(struct blx__disk *disk);
void __wrap_blx__disk_tick(struct blx__disk *disk);

/* A member says only once that it has space again. */
void __wrap_blx__disk_tick(struct blx__disk *disk)
{
	if (is_planted("space-after-join")) {
		disk->tell_again = 0;
	}
	__real_blx__disk_tick(disk);
}

void __real_blx__io_install_refuse(struct blx__timer *timer);
void __wrap_blx__io_install_refuse(struct blx__timer *timer);

/* The leader is not told that a fetch has failed. */
void __wrap_blx__io_install_refuse(struct blx__timer *timer)
{
	if (is_planted("endless-install")) {
		((struct blx__io *)timer->data)->refused_to = 0;
	} else {
		__real_blx__io_install_refuse(timer);
	}
}

static bool is_own_file_hidden;

uint64_t __real_blx__io_recorded_file(const struct blx__io *io);
uint64_t __wrap_blx__io_recorded_file(const struct blx__io *io);

uint64_t __wrap_blx__io_recorded_file(const struct blx__io *io)
{
	return is_own_file_hidden ? 0 : __real_blx__io_recorded_file(io);
}

void __real_blx__io_install_begin(struct blx__io *io, struct raft_message *message, raft_id from);
void __wrap_blx__io_install_begin(struct blx__io *io, struct raft_message *message, raft_id from);

/* An offer is not compared with the CRC of a fetched file, or with the member's own file. */
void __wrap_blx__io_install_begin(struct blx__io *io, struct raft_message *message, raft_id from)
{
	const struct raft_buffer *data = &message->install_snapshot.data;
	struct blx__manifest manifest;

	if (is_planted("two-snapshot-files") &&
		blx__manifest_decode(data->base, data->len, &manifest, NULL) == 0) {
		io->fetched_crc = manifest.crc;
	}
	is_own_file_hidden = is_planted("same-snapshot-name");
	__real_blx__io_install_begin(io, message, from);
	is_own_file_hidden = false;
}

/* ---- connections ---- */

uint64_t __real_blx__peers_instance(const struct blx__peers *peers, uint64_t id);
uint64_t __wrap_blx__peers_instance(const struct blx__peers *peers, uint64_t id);

uint64_t __wrap_blx__peers_instance(const struct blx__peers *peers, uint64_t id)
{
	return is_planted("lost-disk") ? 0 : __real_blx__peers_instance(peers, id);
}

void __real_blx__peer_hear_known(struct peer *peer, const void *payload, size_t len);
void __wrap_blx__peer_hear_known(struct peer *peer, const void *payload, size_t len);

void __wrap_blx__peer_hear_known(struct peer *peer, const void *payload, size_t len)
{
	if (!is_planted("lost-disk-joiner")) {
		__real_blx__peer_hear_known(peer, payload, len);
	}
}

void __real_blx__conn_ping(struct blx__conn *conn);
void __wrap_blx__conn_ping(struct blx__conn *conn);

void __wrap_blx__conn_ping(struct blx__conn *conn)
{
	if (!is_planted("dead-connection")) {
		__real_blx__conn_ping(conn);
	}
}

/* ---- rebuilds ---- */

int __real_blx__set_aside_write(const struct blx__files *files, const char *dir, unsigned group,
	const struct blx__image *image, blx_error *error);
int __wrap_blx__set_aside_write(const struct blx__files *files, const char *dir, unsigned group,
	const struct blx__image *image, blx_error *error);

int __wrap_blx__set_aside_write(const struct blx__files *files, const char *dir, unsigned group,
	const struct blx__image *image, blx_error *error)
{
	return is_planted("rebuilt-last-replica")
		       ? 0
		       : __real_blx__set_aside_write(files, dir, group, image, error);
}

/* ---- watches ---- */

bool __real_blx__look_may_start_early(const struct blx__look *look);
bool __wrap_blx__look_may_start_early(const struct blx__look *look);

bool __wrap_blx__look_may_start_early(const struct blx__look *look)
{
	return !is_planted("spreading-watch") && __real_blx__look_may_start_early(look);
}

const struct blx__history_move *__real_blx__custody_next_move(
	const struct blx__history *history, const struct blx__pattern *pattern, uint64_t revision);
const struct blx__history_move *__wrap_blx__custody_next_move(
	const struct blx__history *history, const struct blx__pattern *pattern, uint64_t revision);

/* A start below the floor ignores the arrival of its key. */
const struct blx__history_move *__wrap_blx__custody_next_move(
	const struct blx__history *history, const struct blx__pattern *pattern, uint64_t revision)
{
	return is_planted("watch-below-floor") && revision <= blx__history_floor(history)
		       ? NULL
		       : __real_blx__custody_next_move(history, pattern, revision);
}

/* ---- slow and hung disks ---- */

__typeof__(blx__disk_monitor_admits) __real_blx__disk_monitor_admits;
__typeof__(blx__disk_monitor_admits) __wrap_blx__disk_monitor_admits;
__typeof__(blx__speed_report_encode) __real_blx__speed_report_encode;
__typeof__(blx__speed_report_encode) __wrap_blx__speed_report_encode;
__typeof__(blx__disk_majority_is_slow) __real_blx__disk_majority_is_slow;
__typeof__(blx__disk_majority_is_slow) __wrap_blx__disk_majority_is_slow;

/* A member takes any number of entries into memory, and does not ask its leader to wait. */
bool __wrap_blx__disk_monitor_admits(struct blx__group *group)
{
	return __real_blx__disk_monitor_admits(group) || is_planted("hung-follower");
}

void __wrap_blx__speed_report_encode(
	const struct blx__speed_report *report, uint8_t ret_bytes[BLX__SPEED_REPORT_SIZE])
{
	struct blx__speed_report told = *report;

	told.is_backlogged = told.is_backlogged && !is_planted("hung-follower");
	__real_blx__speed_report_encode(&told, ret_bytes);
}

/* Leadership moves for the balance, however long an election takes. */
bool __wrap_blx__disk_majority_is_slow(struct blx__group *group)
{
	return __real_blx__disk_majority_is_slow(group) && !is_planted("slow-groups");
}
