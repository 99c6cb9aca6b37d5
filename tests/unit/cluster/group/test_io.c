/* SPDX-License-Identifier: Apache-2.0 */
/* Requests of a leader at a follower. The test plays raft, which answers each request at once. */
#include "support/test.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/raft/wire.h"
#include "core/base/format.h"
#include "core/base/mem.h"

#define LEADER 2

static struct {
	struct blx__group group;
	struct blx__identity identity;
	struct blx__env env;
	struct blx__io *io;
	uint64_t last;
	uint64_t waited_ns;
	bool is_writing; /* raft does not answer entries yet */
	uint64_t committed;
	struct raft_append_entries got[4];
	struct raft_io_send sends[4];
	unsigned got_count;
	unsigned answers;   /* that have left */
	raft_term log_term; /* of all entries in raft's log */
	uint32_t version;
	uint64_t written_commit;
} world;

/* ---- what io.c asks of the rest ---- */

uint64_t __wrap_blx__raft_last(struct blx__raft *raft);
uint64_t __wrap_blx__raft_committed(const struct blx__raft *raft);
uint64_t __wrap_blx__raft_term(const struct blx__raft *raft);
const char *__wrap_blx__suspect(const struct raft *raft, const struct raft_message *message);
bool __wrap_blx__io_believes(struct blx__io *io, const struct raft_message *message, raft_id from);
int __wrap_blx__peers_send_frame(void *peers, uint64_t id, const struct blx__frame *frame);

bool __wrap_blx__io_believes(struct blx__io *io, const struct raft_message *message, raft_id from)
{
	return true;
}

uint64_t __wrap_blx__raft_last(struct blx__raft *raft)
{
	return world.last;
}

uint64_t __wrap_blx__raft_committed(const struct blx__raft *raft)
{
	return world.committed;
}

uint64_t __wrap_blx__raft_term(const struct blx__raft *raft)
{
	return 1;
}

const char *__wrap_blx__suspect(const struct raft *raft, const struct raft_message *message)
{
	return NULL;
}

int __wrap_blx__peers_send_frame(void *peers, uint64_t id, const struct blx__frame *frame)
{
	cr_assert_eq(id, LEADER);
	world.answers++;
	return 0;
}

uint64_t __wrap_blx__guard_term_of(const struct blx__guard *guard, uint64_t index);
uint32_t __wrap_blx__group_version(struct blx__group *group);
void __wrap_blx__wal_append(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_entry *entries, size_t n);

uint64_t __wrap_blx__guard_term_of(const struct blx__guard *guard, uint64_t index)
{
	return world.log_term;
}

uint32_t __wrap_blx__group_version(struct blx__group *group)
{
	return world.version;
}

void __wrap_blx__wal_append(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_entry *entries, size_t n)
{
	world.written_commit = entries[n - 1].commit;
	blx__free(req->data);
}

static uint64_t mono_ns(struct blx__env *env)
{
	return 1 + world.waited_ns;
}

static void post(struct blx__env *env, struct blx__post *posted)
{
}

static void on_changed(struct blx__group *group)
{
}

static void on_recv(struct raft_io *io, struct raft_message *message)
{
	struct raft_message answer = {.type = RAFT_IO_APPEND_ENTRIES_RESULT, .server_id = LEADER};
	const struct raft_append_entries *args = &message->append_entries;

	world.got[world.got_count] = *args;
	if (args->prev_log_index == world.last) {
		world.last += args->n_entries;
	}
	if (!world.is_writing || args->n_entries == 0) {
		cr_assert_eq(io->send(io, &world.sends[world.got_count], &answer, NULL), 0);
	}
	world.got_count++;
	blx__wire_free(message);
}

static void begin(void)
{
	static const struct blx__env_ops env_ops = {.mono_ns = mono_ns, .post = post};
	static const struct blx__group_ops group_ops = {.changed = on_changed};

	world.env.ops = &env_ops;
	world.identity.id = 1;
	world.group.info.ops = &group_ops;
	world.group.info.env = &world.env;
	world.group.info.identity = &world.identity;
	cr_assert_eq(blx__raft_create(&world.group.info.raft), 0);
	cr_assert_eq(blx__io_create(&world.group, &world.io), 0);
	world.group.io = world.io;
	world.io->recv_cb = on_recv;
	world.io->started = true;
	world.last = 10;
	world.waited_ns = 0;
	world.is_writing = false;
	world.committed = 9;
	world.got_count = 0;
	world.answers = 0;
}

static void end(void)
{
	blx__io_destroy(world.io);
	blx__raft_destroy(world.group.info.raft);
}

static void receive(uint64_t prev, unsigned count, uint64_t commit)
{
	uint64_t word = 0;
	struct raft_entry entry = {.term = 1, .type = RAFT_COMMAND, .buf = {&word, sizeof word}};
	struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES,
		.append_entries = {.term = 1,
			.prev_log_index = prev,
			.prev_log_term = 1,
			.leader_commit = commit,
			.entries = &entry,
			.n_entries = count}};
	struct blx__buf buf;

	blx__buf_init(&buf);
	cr_assert_eq(blx__wire_put(&buf, &message, 0, count), 0);
	blx__io_on_frame(
		world.io, LEADER, &(struct blx__frame){.payload = buf.data, .len = buf.len});
	blx__buf_finish(&buf);
}

Test(io, raft_learns_of_a_commit_while_it_writes_the_next_entry, .init = begin, .fini = end)
{
	receive(10, 1, 10);

	cr_assert_eq(world.got_count, 2);
	cr_assert_eq(world.got[0].n_entries, 1);
	cr_assert_eq(world.got[1].n_entries, 0);
	cr_assert_eq(world.got[1].prev_log_index, 10);
	cr_assert_eq(world.got[1].leader_commit, 10);
	cr_assert_eq(world.answers, 1);

	receive(11, 0, 11);
	cr_assert_eq(world.answers, 2, "the leader's own heartbeats are answered");
}

Test(io, a_notice_of_a_commit_gets_no_second_answer, .init = begin, .fini = end)
{
	receive(10, 1, 9);
	world.group.info.opts.heartbeat_ms = 100;
	receive(11, 0, 11);
	cr_assert_eq(world.got_count, 2);
	cr_assert_eq(world.answers, 1);

	world.committed = 11;
	receive(11, 0, 11);
	cr_assert_eq(world.answers, 2, "a heartbeat is answered");
	world.group.info.opts.heartbeat_ms = 0;
}

Test(io, entries_are_answered_at_once_before_the_leader_could_miss_an_answer, .init = begin,
	.fini = end)
{
	world.group.info.opts.heartbeat_ms = 100;
	blx__raft_set_timeouts(world.group.info.raft, 750, 100, 1000);
	world.is_writing = true;
	world.waited_ns = 400 * BLX__NS_PER_MS;
	receive(10, 1, 9);
	cr_assert_eq(world.answers, 0);

	world.waited_ns = 500 * BLX__NS_PER_MS;
	receive(11, 1, 9);
	cr_assert_eq(world.answers, 1);
	world.group.info.opts.heartbeat_ms = 0;
}

bool __wrap_blx__peers_connected(const void *peers, uint64_t id);

bool __wrap_blx__peers_connected(const void *peers, uint64_t id)
{
	return true;
}

Test(io, the_frames_of_the_group_wait_until_its_vote_is_durable, .init = begin, .fini = end)
{
	world.io->hard_states = 1;
	receive(10, 0, 9);
	cr_assert_eq(blx__group_send(&world.group, LEADER, BLX__KIND_PROBE_REPLY, "x", 1), 0);
	cr_assert_eq(world.answers, 0);

	world.io->hard_states = 0;
	blx__io_held_release(world.io, true);
	cr_assert_eq(world.answers, 2);
}

Test(io, held_frames_are_bounded, .init = begin, .fini = end)
{
	unsigned count = 0;

	world.io->hard_states = 1;
	while (count < 1000 && blx__group_send(&world.group, LEADER, BLX__KIND_RAFT, "x", 1) == 0) {
		count++;
	}
	cr_assert_lt(count, 1000);
	cr_assert_eq(world.answers, 0);
}

Test(io, other_requests_reach_raft_once, .init = begin, .fini = end)
{
	receive(10, 0, 10); /* nothing to write */
	receive(12, 1, 10); /* refused */
	receive(10, 1, 9);  /* nothing to apply */

	cr_assert_eq(world.got_count, 3);
	cr_assert_eq(world.answers, 3);
}

/* Writes the entries 10 and 11, of term 2. Returns the commit index that goes with them. */
static uint64_t commit_written(uint64_t committed, raft_term log_term, uint32_t version)
{
	const struct raft_entry entries[2] = {{.term = 2}, {.term = 2}};
	struct raft_io_append req;

	world.committed = committed;
	world.log_term = log_term;
	world.version = version;
	world.io->next_index = 10;
	cr_assert_eq(blx__io_append(blx__io_raft(world.io), &req, entries, 2, NULL), 0);
	return world.written_commit;
}

Test(io, a_write_tells_only_what_is_committed_of_the_log_on_disk, .init = begin, .fini = end)
{
	cr_assert_eq(commit_written(8, 2, BLX__FORMAT_COMMIT), 8);
	cr_assert_eq(commit_written(20, 2, BLX__FORMAT_COMMIT), 11);
	cr_assert_eq(commit_written(20, 3, BLX__FORMAT_COMMIT), 0, "raft has replaced them");
	cr_assert_eq(commit_written(8, 2, BLX__FORMAT_COMMIT - 1), 0);
}

Test(io, a_write_tells_the_commit_index_of_the_leader_of_its_term, .init = begin, .fini = end)
{
	receive(9, 0, 9);
	cr_assert_eq(commit_written(8, 2, BLX__FORMAT_COMMIT), 8, "that leader has term 1");
	world.io->heard_term = 2;
	cr_assert_eq(commit_written(8, 2, BLX__FORMAT_COMMIT), 9);
}
