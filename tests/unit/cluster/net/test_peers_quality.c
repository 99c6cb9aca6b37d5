/* SPDX-License-Identifier: Apache-2.0 */
/* Links that half work, from the probes to the reports of all members. The bytes always arrive, and
 * only TCP's counters are those of a faulty path to m2. */
#include "cluster/member/link_faults.h"

#include "support/quoted.h"
#include "support/test.h"
#include "trio.h"

#include <stdio.h>
#include <string.h>

#define TICK_MS     100
#define PROBES_MAX  4096
#define ROUTINE_S   (3 * BLX__QUALITY_PROBE_MS / 1000) /* the longest pause, with two peers */
#define CONFIRM_S   12
#define KEPT_S      ((BLX__LINK_FAULTS_KEPT_MS + 2 * BLX__LINK_FAULTS_REPEAT_MS) / 1000)
#define HOLE(bytes) "'fault': 'mtu', 'packet_bytes': " #bytes ", 'ip_version': 4"

static struct {
	uint32_t mtu;          /* of the hosts */
	uint32_t path_mtu;     /* from m1 to m2 */
	bool loses_small;      /* on that path too */
	unsigned drop_in_turn; /* not 0: only so many probes in a row are dropped */
	bool is_deaf;          /* m2 gets no frames of m1 */
	unsigned probes_count;
	unsigned probes_to_m2;
	unsigned frames;
	struct probe {
		struct blx__stream *stream;
		bool is_faulty;
		size_t written; /* by its last write */
	} probes[PROBES_MAX];
	unsigned ticking; /* the member whose tick runs; 0: none */
	struct blx__net_ops below;
	struct blx__link_faults faults[MEMBERS + 1];
} world;

/* NULL: the stream is a connection of two members. */
static struct probe *probe_of(const struct blx__stream *stream)
{
	for (unsigned i = 0; i < world.probes_count; i++) {
		if (world.probes[i].stream == stream) {
			return &world.probes[i];
		}
	}
	return NULL;
}

static void forget_stream(struct blx__stream *stream)
{
	if (probe_of(stream) != NULL) {
		probe_of(stream)->stream = NULL;
	}
}

static int on_connect(struct blx__net *table, const char *address,
	const struct blx__channel *channel, const struct blx__stream_cbs *cbs, void *data,
	struct blx__stream **ret_stream, blx_error *error)
{
	int rv = world.below.connect(table, address, channel, cbs, data, ret_stream, error);
	bool to_m2 = world.ticking == 1 && strcmp(address, members[2].identity.address) == 0;

	cr_assert_eq(rv, 0);
	forget_stream(*ret_stream);
	if (world.ticking != 0) {
		cr_assert_lt(world.probes_count, PROBES_MAX);
		world.probes_to_m2 += to_m2;
		world.probes[world.probes_count++] = (struct probe){.stream = *ret_stream,
			.is_faulty =
				to_m2 && (world.drop_in_turn == 0 ||
						 world.probes_to_m2 % (world.drop_in_turn + 1))};
	}
	return rv;
}

static void on_write(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	if (probe_of(stream) != NULL) {
		probe_of(stream)->written = len;
	}
	world.below.write(stream, bytes, len);
}

static void on_close(struct blx__stream *stream)
{
	forget_stream(stream);
	world.below.close(stream);
}

static bool on_stats(struct blx__stream *stream, struct blx__stream_stats *ret_stats)
{
	const struct probe *probe = probe_of(stream);
	bool is_faulty = probe != NULL && probe->is_faulty;

	*ret_stats = (struct blx__stream_stats){.segment_bytes = world.mtu - 52,
		.header_bytes = 52,
		.retransmitted = is_faulty && world.loses_small,
		.is_pending = is_faulty && probe->written + 52 > world.path_mtu};
	return true;
}

static struct blx__link_view view_of(unsigned id)
{
	return (struct blx__link_view){.peers = members[id].peers,
		.members = &conf,
		.own_id = id,
		.now_ns = blx__mono_ns(&net.env)};
}

static void on_frame(struct member *member, uint64_t from, const struct blx__frame *frame)
{
	unsigned id = (unsigned)member->identity.id;
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);
	struct blx__link_view view = view_of(id);

	cr_assert_eq(frame->kind, BLX__KIND_LINK_FAULTS);
	world.frames++;
	if (!world.is_deaf || id != 2 || from != 1) {
		blx__link_faults_on_frame(&world.faults[id], &view, from, &reader);
	}
}

/* Moves the trio from loopback to a network. */
static void begin_on_network(bool with_keys)
{
	(with_keys ? trio_begin_with_keys : trio_begin)();
	memset(&world, 0, sizeof world);
	world.mtu = world.path_mtu = 1500;
	world.below = net.ops;
	net.ops.connect = on_connect;
	net.ops.write = on_write;
	net.ops.close = on_close;
	net.ops.stats = on_stats;
	for (unsigned id = 1; id <= MEMBERS; id++) {
		char *address = members[id].identity.address;

		stop(id);
		(void)snprintf(
			address, sizeof members[id].identity.address, "10.0.0.%u:%u", id, id);
		(void)snprintf(
			conf.list[id - 1].address, sizeof conf.list[0].address, "%s", address);
		members[id].allows_plain = !with_keys;
		members[id].on_frame = on_frame;
		start(id);
	}
	configure_all();
	settle();
	cr_assert(connected(1, 2) && connected(1, 3) && connected(2, 3));
}

static void end(void)
{
	for (unsigned id = 1; id <= MEMBERS; id++) {
		blx__link_faults_finish(&world.faults[id]);
	}
	trio_end();
}

TestSuite(quality, .fini = end);

static void pass_s(unsigned seconds)
{
	for (unsigned ms = 0; ms < seconds * 1000; ms += TICK_MS) {
		for (world.ticking = MEMBERS; world.ticking > 0; world.ticking--) {
			struct blx__link_view view = view_of(world.ticking);

			blx__link_faults_tick(&world.faults[world.ticking], &view);
		}
		pipe_net_pass(&net, TICK_MS);
	}
}

/* fields: of the only fault, which is that from m1 to m2. NULL: there is none. */
static void assert_all_report(const char *fields)
{
	char text[256] = "[]";
	json_t *wanted;

	if (fields != NULL) {
		(void)snprintf(text, sizeof text, "[{'from': 'm1', 'to': 'm2', %s}]", fields);
	}
	wanted = json_loads(quoted(text), 0, NULL);
	for (unsigned id = 1; id <= MEMBERS; id++) {
		struct blx__link_view view = view_of(id);
		json_t *found = blx__link_faults_json(&world.faults[id], &view);

		cr_assert(json_equal(found, wanted), "m%u: %s", id, json_dumps(found, 0));
		cr_assert_eq(blx__link_faults_between(&world.faults[id], 2, 1).dropped_bytes != 0,
			fields != NULL);
		cr_assert_eq(blx__link_faults_between(&world.faults[id], 1, 3).dropped_bytes, 0);
		cr_assert_eq(members[id].guests_failed, 0, "m%u would log a probe", id);
		json_decref(found);
	}
	json_decref(wanted);
}

Test(quality, sound_links_cost_few_probes_and_no_frames)
{
	const unsigned usual = MEMBERS * 600 * 1000 / BLX__QUALITY_PROBE_MS;

	begin_on_network(true);
	pass_s(600);
	assert_all_report(NULL);
	cr_assert_eq(world.frames, 0);
	cr_assert(world.probes_count > usual * 3 / 4 && world.probes_count < usual * 5 / 4, "%u",
		world.probes_count);
}

Test(quality, a_black_hole_is_named_on_an_idle_link_for_as_long_as_it_lasts)
{
	begin_on_network(true);
	world.path_mtu = 1499;
	pass_s(ROUTINE_S + CONFIRM_S);
	for (unsigned i = 0; i < 100; i++) {
		assert_all_report(HOLE(1500));
		pass_s(1);
	}
	cr_assert_eq(members[1].lost[2], 0, "the probes leave the connection alone");
	world.path_mtu = 1500;
	pass_s(KEPT_S);
	assert_all_report(NULL);
}

Test(quality, a_lost_connection_starts_the_probes_and_ends_no_report)
{
	begin_on_network(true);
	world.mtu = 9000;
	world.path_mtu = 8950;
	blx__peers_renew(members[1].peers, 2);
	pass_s(CONFIRM_S);
	for (unsigned i = 0; i < 10; i++) {
		assert_all_report(HOLE(9000));
		blx__peers_renew(members[1].peers, 2);
		pass_s(3);
	}
}

Test(quality, members_without_keys_probe_with_less_than_the_longest_hello)
{
	begin_on_network(false);
	world.mtu = 9000;
	pass_s(ROUTINE_S + CONFIRM_S);
	assert_all_report(HOLE(4147));
}

Test(quality, the_receiver_learns_of_the_fault_from_a_third_member)
{
	begin_on_network(true);
	world.path_mtu = 1400;
	world.is_deaf = true;
	pass_s(ROUTINE_S + CONFIRM_S);
	assert_all_report(HOLE(1500));
}

Test(quality, a_link_that_also_loses_small_packets_is_no_black_hole)
{
	begin_on_network(true);
	world.path_mtu = 1400;
	world.loses_small = true;
	pass_s(300);
	cr_assert_eq(world.frames, 0);
}

Test(quality, a_few_lost_large_packets_are_no_black_hole)
{
	begin_on_network(true);
	world.path_mtu = 1400;
	world.drop_in_turn = BLX__QUALITY_DROPS_MIN - 1;
	pass_s(300);
	cr_assert_gt(world.probes_to_m2, 3 * BLX__QUALITY_DROPS_MIN);
	cr_assert_eq(world.frames, 0);
}

Test(quality, a_member_may_be_removed_or_stop_during_a_probe)
{
	begin_on_network(true);
	world.path_mtu = 1400;
	pass_s(ROUTINE_S + CONFIRM_S);
	assert_all_report(HOLE(1500));
	conf.list[1] = conf.list[2];
	conf.count = 2;
	configure(members[1].peers, &conf);
	pass_s(3);
	cr_assert_eq(world.faults[1].count, 0);
}

static unsigned rows_kept(uint64_t from, uint64_t to, uint32_t bytes, uint8_t percent, size_t cut)
{
	struct blx__link_faults faults = {0};
	struct blx__link_view view = view_of(3);
	struct blx__reader reader;
	struct blx__buf row;
	unsigned count;

	blx__buf_init(&row);
	blx__put_u64(&row, from);
	blx__put_u64(&row, to);
	blx__put_u32(&row, bytes);
	blx__put_u8(&row, percent);
	blx__put_u8(&row, 0);
	reader = blx__reader_of(row.data, row.len - cut);
	blx__link_faults_on_frame(&faults, &view, 1, &reader);
	count = faults.count;
	blx__link_faults_finish(&faults);
	blx__buf_finish(&row);
	return count;
}

Test(quality, only_sound_rows_of_the_sender_or_about_the_receiver_are_kept)
{
	begin_on_network(true);
	cr_assert_eq(rows_kept(1, 2, 0, 10, 0), 1);
	cr_assert_eq(rows_kept(2, 3, 0, 10, 0), 1);
	cr_assert_eq(rows_kept(2, 1, 0, 10, 0), 0);
	cr_assert_eq(rows_kept(1, 1, 0, 10, 0), 0);
	cr_assert_eq(rows_kept(1, 9, 0, 10, 0), 0);
	cr_assert_eq(rows_kept(1, 2, 0, 0, 0), 0);
	cr_assert_eq(rows_kept(1, 2, 0, 101, 0), 0);
	cr_assert_eq(rows_kept(1, 2, 1500, 10, 0), 0);
	cr_assert_eq(rows_kept(1, 2, 0, 10, 1), 0);
}
