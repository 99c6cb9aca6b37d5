/* SPDX-License-Identifier: Apache-2.0 */
/* Two members that have met, and a third that comes after the second has stopped. */
#include "cluster/net/peers.h"
#include "core/os/files.h"
#include "support/scratch.h"
#include "support/test.h"
#include "trio.h"

#include <string.h>

static struct scratch dirs[MEMBERS + 1];

/* Reads the member's file, as its start does. */
static void restart(unsigned id)
{
	stop(id);
	blx__known_destroy(members[id].known);
	cr_assert_eq(blx__known_load(&members[id].env, dirs[id].dir, &members[id].known, NULL), 0);
	start(id);
}

static void begin(void)
{
	trio_begin();
	for (unsigned id = 1; id <= MEMBERS; id++) {
		scratch_init(&dirs[id]);
		members[id].env.files = &blx__files_posix;
		restart(id);
	}
	configure(members[1].peers, &two);
	configure(members[2].peers, &two);
	settle();
	cr_assert(connected(1, 2));
	stop(2);
}

static void end(void)
{
	trio_end();
	for (unsigned id = 1; id <= MEMBERS; id++) {
		blx__known_destroy(members[id].known);
		scratch_finish(&dirs[id]);
	}
}

static void join(void)
{
	configure(members[1].peers, &conf);
	settle();
	cr_assert(blx__peers_connected(members[3].peers, 1));
}

static int offer_second(uint64_t instance)
{
	struct blx__hello hello = {
		.role = BLX__ROLE_MEMBER, .id = 2, .name = "m2", .instance = instance};
	blx_error refusal = BLX_ERROR_INIT;

	memcpy(hello.cluster_id, members[2].identity.cluster_id, sizeof hello.cluster_id);
	return blx__peers_admit(members[3].peers, &hello, &plain, &refusal);
}

#define KNOWN_TEST(name) Test(peers_known, name, .init = begin, .fini = end)

KNOWN_TEST(a_restarted_member_does_not_wait_for_the_slow_dials_of_the_other)
{
	start(2);
	configure(members[2].peers, &two);
	for (unsigned round = 0; round < 10; round++) {
		stop(1);
		settle();
		restart(1);
		configure(members[1].peers, &two);
		pipe_net_pass(&net, 30);

		cr_assert(connected(1, 2), "round %u", round);
	}
}

KNOWN_TEST(third_does_not_take_a_new_directory_that_it_dials)
{
	join();
	members[2].identity.instance++;
	start(2);
	configure(members[3].peers, &conf);
	settle();
	cr_assert_not(blx__peers_connected(members[3].peers, 2));

	stop(2);
	members[2].identity.instance--;
	start(2);
	settle();
	cr_assert(blx__peers_connected(members[3].peers, 2));
}

/* A member that was rebuilt has no configuration either. */
KNOWN_TEST(record_outlives_a_restart_and_needs_no_configuration)
{
	join();
	stop(1);
	restart(3);
	cr_assert_eq(offer_second(members[2].identity.instance + 1), BLX_EPERM);
	cr_assert_eq(offer_second(members[2].identity.instance), 0);
}

KNOWN_TEST(member_without_a_vote_is_not_believed)
{
	conf.list[0].role = BLX__LEARNER;
	configure(members[3].peers, &conf);
	join();
	cr_assert_eq(blx__known_instance(members[3].known, 2), 0);
}

KNOWN_TEST(voter_is_believed_after_the_join_too)
{
	configure(members[3].peers, &conf);
	join();
	cr_assert_eq(offer_second(members[2].identity.instance + 1), BLX_EPERM);
}

KNOWN_TEST(first_meeting_is_passed_on_over_connections_that_stand)
{
	struct blx__members without_second = conf;

	for (unsigned id = 1; id <= MEMBERS; id++) {
		stop(id);
		scratch_finish(&dirs[id]);
		scratch_init(&dirs[id]);
	}
	without_second.list[1] = conf.list[2];
	without_second.count = 2;
	restart(1);
	restart(3);
	configure(members[3].peers, &without_second);
	join();
	cr_assert_eq(blx__known_instance(members[3].known, 2), 0);

	restart(2);
	configure(members[2].peers, &two);
	settle();
	cr_assert(blx__known_is_durable(members[3].known, 2));
	cr_assert_eq(blx__known_instance(members[3].known, 2), members[2].identity.instance);
}

KNOWN_TEST(directory_that_was_met_is_dropped_when_a_voter_knows_another)
{
	stop(1);
	members[2].identity.instance++;
	start(2);
	configure_all();
	settle();
	cr_assert(connected(2, 3));

	restart(1);
	join();
	cr_assert_not(blx__peers_connected(members[3].peers, 2));
	cr_assert_not_null(
		strstr(blx__peers_dial_error(members[3].peers, 2), "another data directory"));
	cr_assert_eq(offer_second(members[2].identity.instance), BLX_EPERM);
	cr_assert_eq(offer_second(members[2].identity.instance - 1), BLX_EPERM);
}

/* The member's own record, one without an instance, a valid one, and a part of a fourth. */
KNOWN_TEST(frame_that_is_cut_anywhere_yields_only_its_whole_records)
{
	static const uint64_t words[] = {3, 7, 8, 0, 9, 90, 10, 100};
	struct blx__buf bytes;

	join();
	blx__buf_init(&bytes);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		blx__put_u64(&bytes, words[i]);
	}
	for (size_t len = 0; len < bytes.len; len++) {
		cr_assert_eq(
			blx__peers_send(members[1].peers, 3, BLX__KIND_KNOWN, bytes.data, len), 0);
		settle();
		cr_assert_eq(blx__known_instance(members[3].known, 9), len >= 48 ? 90 : 0);
	}
	blx__buf_finish(&bytes);
	cr_assert_eq(blx__known_instance(members[3].known, 3), 0);
	cr_assert_eq(blx__known_instance(members[3].known, 8), 0);
	cr_assert_eq(blx__known_instance(members[3].known, 10), 0);
	cr_assert(blx__peers_connected(members[3].peers, 1));
}
