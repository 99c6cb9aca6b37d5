/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/disk_monitor.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/base/time.h"

#include <inttypes.h>

/* Bytes of entries that wait for the disk. A member is backlogged from the first number until it is
 * down to the second. From the third on, a follower drops the entries of a leader that ignores its
 * report. */
#define BACKLOG_HIGH ((size_t)32 << 20)
#define BACKLOG_LOW  ((size_t)16 << 20)
#define BACKLOG_MAX  ((size_t)64 << 20)

/* An idle disk that seems slow gets a sync this often, which shows whether it still is. If it is no
 * slower than a majority, writes may have to wait for that sync. */
#define PROBE_OUTPACED_NS BLX__NS_PER_S
#define PROBE_NS          (10 * BLX__NS_PER_S)

/* A longer time between two ticks is a pause of the process. */
#define PAUSE_HEARTBEATS 2

static struct blx__disk_monitor *monitor_of(const struct blx__group *group)
{
	return &blx__group_system(group)->monitor;
}

struct blx__speed_report blx__disk_speed_of(const struct blx__group *group, uint64_t id)
{
	const struct blx__disk_monitor *monitor = monitor_of(group);

	return id == blx__group_own_id(group) ? monitor->own.report
					      : blx__speed_table_get(&monitor->others, id);
}

bool blx__disk_is_impaired(const struct blx__group *group, uint64_t id)
{
	struct blx__speed_report report = blx__disk_speed_of(group, id);

	return report.is_slow || report.is_hung;
}

const char *blx__disk_speed_name(const struct blx__group *group, uint64_t id)
{
	struct blx__speed_report report = blx__disk_speed_of(group, id);

	return report.is_hung ? "hung" : report.is_slow ? "slow" : "ok";
}

/* ---- reports ------------------------------------------------------------------------ */

static void report_send(struct blx__group *system, uint64_t id)
{
	struct blx__disk_monitor *monitor = &system->monitor;
	struct blx__peers *peers = system->info.peers;
	uint8_t bytes[BLX__SPEED_REPORT_SIZE];

	blx__speed_report_encode(&monitor->sent, bytes);
	if (id != blx__group_own_id(system) && blx__peers_connected(peers, id) &&
		blx__peers_format(peers, id) >= BLX__FORMAT_DISK_SPEED &&
		blx__peers_send(peers, id, BLX__KIND_DISK_SPEED, bytes, sizeof bytes) != 0) {
		monitor->is_unsent = true;
	}
}

/* raft may be in the middle of a step, so this takes the members as they were last read. */
static void report_publish(struct blx__group *system)
{
	struct blx__disk_monitor *monitor = &system->monitor;
	uint64_t now_ns = blx__group_now_ns(system);

	if (!monitor->is_unsent && !blx__speed_report_is_due(&monitor->sent, &monitor->own.report,
					   now_ns - monitor->sent_ns, system->members.count)) {
		return;
	}
	monitor->sent = monitor->own.report;
	monitor->sent_ns = now_ns;
	monitor->is_unsent = false;
	for (unsigned i = 0; i < system->members.count; i++) {
		report_send(system, system->members.list[i].id);
	}
}

void blx__disk_monitor_on_frame(
	struct blx__group *system, uint64_t from, struct blx__reader *reader)
{
	struct blx__speed_report report;

	if (blx__speed_report_decode(reader, &report)) {
		blx__speed_table_set(&system->monitor.others, from, &report);
	}
}

void blx__disk_monitor_on_link(struct blx__group *system, uint64_t id, bool connected)
{
	static const struct blx__speed_report fast;
	struct blx__speed_report last = blx__disk_speed_of(system, id);
	struct blx__speed_report absent = {.is_slow = last.is_slow, .is_hung = last.is_hung};

	blx__speed_table_set(&system->monitor.others, id, connected ? &fast : &absent);
	if (connected && blx__speed_report_differs(&fast, &system->monitor.sent)) {
		report_send(system, id);
	}
}

/* ---- the backlog -------------------------------------------------------------------- */

void blx__disk_monitor_poll(struct blx__group *group)
{
	struct blx__disk_monitor *monitor = monitor_of(group);
	struct blx__speed_report *report = &monitor->own.report;
	size_t limit = report->is_backlogged ? BACKLOG_LOW : BACKLOG_HIGH;
	bool is_backlogged =
		monitor->guards.unstored_bytes >= limit || blx__wal_is_starved(group->info.wal);

	if (is_backlogged != report->is_backlogged && !blx__group_is_ending(group)) {
		report->is_backlogged = is_backlogged;
		report_publish(blx__group_system(group));
	}
}

bool blx__disk_monitor_admits(struct blx__group *group)
{
	const struct blx__disk_monitor *monitor = monitor_of(group);

	blx__disk_monitor_poll(group);
	return !monitor->own.report.is_backlogged ||
	       (!blx__group_is_leader(group) && monitor->guards.unstored_bytes < BACKLOG_MAX);
}

void blx__disk_monitor_note_refusal(struct blx__group *group)
{
	monitor_of(group)->refused_ns = blx__group_now_ns(group);
}

/* ---- a tick ------------------------------------------------------------------------- */

struct sync_limit {
	const struct blx__group *group; /* borrowed */
	bool counts_absent;             /* as fast */
	uint32_t sync_ms;
};

/* A leader that has fallen silent stays connected for a while. */
static bool voter_is_absent(const struct blx__group *group, uint64_t id)
{
	return id != blx__group_own_id(group) &&
	       (!blx__peers_connected(group->info.peers, id) ||
		       blx__peers_heard_ns(group->info.peers, id) <
			       group->info.leaderless_since_ns);
}

static bool voter_is_within(const struct blx__member *member, void *data)
{
	const struct sync_limit *limit = data;

	return blx__disk_speed_of(limit->group, member->id).sync_ms <= limit->sync_ms &&
	       (limit->counts_absent || !voter_is_absent(limit->group, member->id));
}

/* Returns the shortest time within which a majority of the voters syncs. UINT32_MAX: none does. */
static uint32_t majority_sync_ms(struct blx__group *group, bool counts_absent)
{
	const struct blx__members *members = blx__group_members(group);
	uint32_t shortest_ms = UINT32_MAX;

	for (unsigned i = 0; i < members->count && shortest_ms > 0; i++) {
		struct sync_limit limit = {.group = group,
			.counts_absent = counts_absent,
			.sync_ms = blx__disk_speed_of(group, members->list[i].id).sync_ms};

		if (limit.sync_ms < shortest_ms &&
			blx__members_majority(members, voter_is_within, &limit)) {
			shortest_ms = limit.sync_ms;
		}
	}
	return shortest_ms;
}

uint32_t blx__disk_election_sync_ms(struct blx__group *group)
{
	uint32_t sync_ms = majority_sync_ms(group, false);

	return sync_ms != UINT32_MAX ? sync_ms : 0;
}

bool blx__disk_majority_is_slow(struct blx__group *group)
{
	return blx__disk_election_sync_ms(group) >= BLX__SLOW_SYNC_MS;
}

static struct blx__speed_sample sample_take(struct blx__group *system, uint64_t now_ns)
{
	const struct blx__disk_monitor *monitor = &system->monitor;
	uint64_t pause_ns = PAUSE_HEARTBEATS * BLX__NS_PER_MS * system->info.opts.heartbeat_ms;
	uint64_t elapsed_ns = now_ns - monitor->sampled_ns;
	bool has_refused = monitor->refused_ns != 0 && now_ns - monitor->refused_ns <= pause_ns;

	return (struct blx__speed_sample){
		.elapsed_ns = elapsed_ns < pause_ns ? elapsed_ns : pause_ns,
		.last_sync_ns = blx__wal_last_sync_ns(system->info.wal),
		.waiting_ns = blx__wal_waiting_ns(system->info.wal),
		.patience_ns = has_refused ? blx__group_timeout_ns(system) * 3 / 4 : 0,
		.majority_ms = majority_sync_ms(system, true)};
}

static void change_log(const struct blx__group *system, bool was_impaired)
{
	const struct blx__speed_report *report = &system->monitor.own.report;
	const char *name = blx__group_own_name(system);

	if (was_impaired == system->monitor.guards.stands_last) {
		return;
	}
	if (was_impaired) {
		blx__log(BLX__LOG_INFO, "node", "%s: the disk of %s keeps up again", name,
			system->info.data_dir);
	} else {
		blx__log(BLX__LOG_WARN, "node",
			"%s: the disk of %s %s: a sync takes %" PRIu32 " ms%s", name,
			system->info.data_dir,
			report->is_hung ? "hangs" : "is much slower than those of the other voters",
			report->sync_ms, report->is_hung ? " so far" : "");
	}
}

void blx__disk_monitor_tick(struct blx__group *system)
{
	struct blx__disk_monitor *monitor = &system->monitor;
	uint64_t now_ns = blx__group_now_ns(system);
	struct blx__speed_sample sample = sample_take(system, now_ns);
	bool was_impaired = monitor->guards.stands_last;

	PRE(blx__group_is_system(system));

	monitor->sampled_ns = now_ns;
	blx__speed_assess(&monitor->own, &sample);
	monitor->guards.stands_last = blx__disk_is_impaired(system, blx__group_own_id(system));
	change_log(system, was_impaired);
	if (monitor->own.report.sync_ms >= BLX__SLOW_SYNC_MS &&
		now_ns - monitor->probed_ns >=
			(monitor->own.is_outpaced ? PROBE_OUTPACED_NS : PROBE_NS)) {
		monitor->probed_ns = now_ns;
		blx__wal_probe(system->info.wal);
	}
	blx__disk_monitor_poll(system);
	report_publish(system);
}
