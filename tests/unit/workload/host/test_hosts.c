/* SPDX-License-Identifier: Apache-2.0 */
/* The leases of hosts, with a node of which only what they look at is there. */
#include "workload/leader/loop/hosts.h"

#include "core/base/buf.h"
#include "feed.h"
#include "store/machine/region/region.h"
#include "cluster/group/impl.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

static struct {
	struct blx__group group;
	struct blx__identity identity;
	struct blx__desk desk;
	struct blx__hosts hosts;
	struct blx__env env;
	struct feed feed;
	uint64_t halted_in; /* 0: hosts ask for a lease */
	const char *fault;  /* the last field of the request; NULL: it has none */
	int64_t boot;       /* in the request; 0: it has the form of version 5 */
	int64_t lease_boot; /* in the record */
	uint8_t flags;      /* in a request with a boot */
	bool attests;       /* group 0, likewise */
	uint64_t now_ns;
	bool leader;
	bool evicted;
	unsigned kept;
	unsigned refused;
	uint64_t term;
	uint64_t last_index;
	uint64_t applied;
	struct blx__checkpoint checkpoint; /* of the wait for the halt */
	struct blx__subject subject;       /* who asks; zeroed: unknown */
} world;

/* ---- what hosts.c asks of the rest ---------------------------------------------- */

uint64_t blx__raft_term(const struct blx__raft *raft)
{
	(void)raft;
	return world.term;
}

uint64_t blx__raft_last(struct blx__raft *raft)
{
	(void)raft;
	return world.last_index;
}

uint64_t blx__raft_applied(const struct blx__raft *raft)
{
	(void)raft;
	return world.applied;
}

bool blx__hosts_record(struct blx__group *group, const char *name, struct blx__host *ret_info,
	uint64_t *ret_revision)
{
	(void)group;
	memset(ret_info, 0, sizeof *ret_info);
	ret_info->member = strcmp(name, "gone") == 0 ? 99 : name[0];
	ret_info->evicted = world.evicted;
	ret_info->lease_boot = world.lease_boot;
	ret_info->lease = 5000;
	*ret_revision = 1;
	return true;
}

uint64_t blx__group_member_id(struct blx__group *group, const char *name)
{
	(void)group;
	return (uint64_t)name[0];
}

bool blx__group_is_leader(const struct blx__group *group)
{
	(void)group;
	return world.leader;
}

uint64_t blx__leader_time_ns(struct blx__group *system)
{
	(void)system;
	return 1000 + world.now_ns;
}

bool blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	return true;
}

uint64_t blx__checkpoints_revision_before(struct blx__group *system)
{
	return blx__machine_revision(blx__group_machine(system));
}

struct blx__checkpoint blx__checkpoints_get(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	return world.checkpoint;
}

void blx__checkpoints_record(struct blx__group *system, enum blx__checkpoint_kind kind,
	const char *key, struct blx__checkpoint checkpoint)
{
	world.checkpoint = checkpoint;
}

void blx__checkpoints_retain(struct blx__group *system, enum blx__checkpoint_kind kind,
	bool (*keep)(const char *key, struct blx__checkpoint *checkpoint, void *data), void *data)
{
}

void blx__group_read(struct blx__group *group, struct blx__request *request)
{
	(void)group;
	(void)request;
	world.kept++;
}

void blx__request_fail(struct blx__request *request, int code, const char *format, ...)
{
	(void)request;
	(void)format;
	cr_assert(code == BLX_EPERM || code == BLX_EBUSY || code == BLX_EPROTO ||
		  code == BLX_ENOTLEADER || code == BLX_EREADONLY || code == BLX_EINUSE);
	world.refused++;
}

void blx__request_finish(struct blx__request *request, const struct blx__response *response)
{
	(void)request;
	(void)response;
}

static uint64_t mono_ns(struct blx__env *env)
{
	(void)env;
	return 1000 + world.now_ns;
}

static const struct blx__env_ops env_ops = {.mono_ns = mono_ns};

/* ---- steps ---------------------------------------------------------------------- */

static void begin(void)
{
	memset(&world, 0, sizeof world);
	world.env.ops = &env_ops;
	world.group.info.env = &world.env;
	world.group.info.identity = &world.identity;
	memcpy(world.identity.name, "a", 2);
	world.term = 3;
	world.leader = true;
	feed_init(&world.feed, 1 << 16);
	world.group.info.machine = world.feed.machine;
	blx__hosts_init(&world.hosts, &world.group);
}

static void end(void)
{
	feed_finish(&world.feed);
}

/* Whether the request of that member for its host goes on as a read. */
static bool asks_as(const char *name, uint64_t id)
{
	struct blx__request request = {.desk = &world.desk, .subject = world.subject};
	struct blx__buf body;
	unsigned before = world.kept;

	blx__buf_init(&body);
	blx__put_text(&body, name);
	blx__put_u64(&body, id);
	if (world.halted_in != 0 || world.fault != NULL || world.boot != 0) {
		blx__put_u64(&body, world.halted_in);
	}
	if (world.fault != NULL) {
		blx__put_text(&body, world.fault);
	} else if (world.boot != 0) {
		blx__put_text(&body, "");
		blx__put_u8(&body, world.flags);
		blx__put_u64(&body, (uint64_t)world.boot);
	}
	for (size_t i = 0; world.attests && i < sizeof(struct blx__attestation); i++) {
		blx__put_u8(&body, i == 0);
	}
	request.body = body.data;
	request.body_len = body.len;
	blx__hosts_hear(&world.hosts, &request);
	blx__buf_finish(&body);
	return world.kept > before;
}

static bool asks(const char *name)
{
	return asks_as(name, (uint64_t)name[0]);
}

static bool take(const char *name)
{
	return blx__hosts_take(&world.hosts, name);
}

static void taken(const char *name, int code)
{
	blx__hosts_taken(&world.hosts, name, code);
}

Test(hosts, one_from_which_something_is_being_taken_is_not_kept, .init = begin, .fini = end)
{
	cr_assert(asks("h"));
	cr_assert_eq(blx__hosts_kept_ns(&world.hosts, "h"), 1000);
	cr_assert(take("h"));
	cr_assert(take("h"));
	cr_assert_not(asks("h"));
	cr_assert(asks("i"), "another is");
	taken("h", 0);
	cr_assert_not(asks("h"), "the other transaction is under way");
	taken("h", BLX_ECONFLICT);
	cr_assert(asks("h"));
}

Test(hosts, one_is_kept_only_by_its_own_member, .init = begin, .fini = end)
{
	world.subject = blx__subject_of_member("h");
	cr_assert(asks("h"));
	cr_assert_not(asks("i"));
}

Test(hosts, what_may_yet_be_applied_is_waited_for, .init = begin, .fini = end)
{
	cr_assert(take("h"));
	world.last_index = 20;
	world.applied = 10;
	taken("h", BLX_ETIMEOUT);
	cr_assert_not(asks("h"));
	world.applied = 19;
	cr_assert_not(asks("h"));
	world.applied = 20;
	cr_assert(asks("h"));
}

Test(hosts, a_leader_of_another_term_knows_when_none_was_kept, .init = begin, .fini = end)
{
	cr_assert(asks("h"));
	cr_assert(take("i"));
	world.term = 4;
	cr_assert_eq(blx__hosts_kept_ns(&world.hosts, "h"), 0);
	cr_assert_not(asks("i"), "its transaction has not ended");
	taken("i", 0);
	cr_assert(asks("i"));
}

Test(hosts, one_that_is_dead_or_no_member_is_not_kept, .init = begin, .fini = end)
{
	cr_assert_not(asks("gone"));
	world.evicted = true;
	cr_assert_not(asks("h"));
	cr_assert_eq(world.hosts.count, 0, "and takes up no place");
	cr_assert_not(asks(""));
	cr_assert_eq(world.refused, 3);
}

Test(hosts, a_member_has_no_lease_for_the_host_of_another_of_its_name, .init = begin, .fini = end)
{
	cr_assert_not(asks_as("h", 'h' + 1));
	cr_assert_not(asks_as("gone", 'g'), "the record is of the one before");
	cr_assert_not(asks_as("gone", 99), "which is no member any more");
	cr_assert(asks_as("h", 'h'));
}

Test(hosts, nothing_is_taken_that_there_is_no_place_to_note, .init = begin, .fini = end)
{
	char name[3] = "aa";
	unsigned i;

	for (i = 0; i < BLX__HOSTS_MAX; i++) {
		name[0] = (char)('a' + i / 26);
		name[1] = (char)('a' + i % 26);
		cr_assert(take(name), "%u", i);
	}
	cr_assert_not(take("zz"));
	cr_assert(take("aa"), "one that is noted");
}

Test(hosts, a_fault_lasts_until_the_host_can_use_its_lease, .init = begin, .fini = end)
{
	world.fault = "its disk is full";
	cr_assert_not(asks("h"), "a report is no renewal");
	cr_assert_eq(blx__hosts_kept_ns(&world.hosts, "h"), 0);

	world.fault = "";
	cr_assert(asks("h"));
	cr_assert_eq(blx__hosts_kept_ns(&world.hosts, "h"), 1000, "the fence waits for this lease");
	cr_assert_str_eq(blx__hosts_lease_fault(&world.hosts, "h"), "its disk is full");

	world.fault = NULL;
	cr_assert(asks("h"));
	cr_assert_null(blx__hosts_lease_fault(&world.hosts, "h"));
}

static void order(uint8_t verb)
{
	cr_assert_eq(feed_order(&world.feed, &(struct blx__region_command){.verb = verb}), 0);
}

Test(hosts, a_demoted_cluster_renews_no_lease_and_believes_no_old_report, .init = begin,
	.fini = end)
{
	feed_put(&world.feed, "/:nodes/h",
		"{\"status\":\"Active\",\"health\":\"Healthy\",\"member\":104,\"lease\":5000}");
	order(BLX__REGION_DEMOTE);
	cr_assert_not(asks("h"));
	cr_assert_not(blx__hosts_are_halted(&world.hosts));
	world.halted_in = blx__machine_region(world.feed.machine)->generation;
	cr_assert_not(asks("h"), "a report is no renewal");
	cr_assert(blx__hosts_are_halted(&world.hosts));

	order(BLX__REGION_PROMOTE);
	cr_assert_not(blx__hosts_are_halted(&world.hosts));
	order(BLX__REGION_DEMOTE);
	cr_assert_not(asks("h"));
	cr_assert_not(blx__hosts_are_halted(&world.hosts));
}

Test(hosts, only_the_boot_in_the_record_is_kept, .init = begin, .fini = end)
{
	feed_put(&world.feed, "/:config/version", "6");
	world.lease_boot = 7;
	cr_assert_not(asks("h"), "a request of version 5 names no boot");
	world.boot = 8;
	cr_assert_not(asks("h"));
	cr_assert_eq(blx__hosts_kept_ns(&world.hosts, "h"), 0, "the fence goes on");
	cr_assert_eq(blx__hosts_waiting_boot(&world.hosts, "h"), 8);
	world.now_ns = 5 * BLX__NS_PER_S;
	cr_assert_eq(blx__hosts_waiting_boot(&world.hosts, "h"), 0, "it may be off by now");
	cr_assert_not(asks("h"));

	world.boot = 7;
	cr_assert(asks("h"));
	cr_assert_eq(blx__hosts_waiting_boot(&world.hosts, "h"), 0);
}

Test(hosts, a_status_renews_nothing_and_only_the_boot_in_the_record_attests, .init = begin,
	.fini = end)
{
	feed_put(&world.feed, "/:config/version", "6");
	world.lease_boot = 7;
	world.boot = 8;
	world.flags = BLX__KEEP_ONLY_STATUS;
	world.attests = true;
	cr_assert_not(asks("h"));
	cr_assert_not(blx__hosts_attester(&world.hosts, "h").has_attested);
	world.boot = 7;
	cr_assert_not(asks("h"));
	cr_assert_eq(blx__hosts_attester(&world.hosts, "h").last.covered.bits[0], 1);
	cr_assert_eq(blx__hosts_kept_ns(&world.hosts, "h"), 0, "the fence goes on");
	cr_assert_eq(world.refused, 0);

	world.term++;
	world.flags = 0;
	world.attests = false;
	cr_assert(asks("h"));
	cr_assert_not(blx__hosts_attester(&world.hosts, "h").has_attested, "a bare renewal");
	world.flags = 3;
	cr_assert_not(asks("h"), "malformed");
}

Test(hosts, a_renewal_shows_a_lapse_by_its_time_or_by_its_flag, .init = begin, .fini = end)
{
	world.boot = 7;
	cr_assert(asks("h"));
	world.now_ns += 5 * BLX__NS_PER_S - 1;
	cr_assert(asks("h"));
	cr_assert_eq(blx__hosts_lapsed_ns(&world.hosts, "h"), 0);
	world.now_ns += 5 * BLX__NS_PER_S;
	cr_assert(asks("h"));
	cr_assert_eq(blx__hosts_lapsed_ns(&world.hosts, "h"), 1000 + world.now_ns);

	world.now_ns++;
	world.flags = BLX__KEEP_AFTER_LAPSE;
	cr_assert(asks("h"));
	cr_assert_eq(blx__hosts_lapsed_ns(&world.hosts, "h"), 1000 + world.now_ns);
	world.term++;
	cr_assert_eq(blx__hosts_lapsed_ns(&world.hosts, "h"), 0);
}

/* As of a member that crashes each time before its replica has caught up. */
Test(hosts, first_renewals_for_a_whole_lease_are_a_fault, .init = begin, .fini = end)
{
	world.boot = 7;
	for (unsigned round = 0; round < 2; round++) {
		world.flags = BLX__KEEP_BEFORE_FIRST;
		for (unsigned i = 0; i < 2; i++) {
			cr_assert(asks("h"));
			world.now_ns += 3 * BLX__NS_PER_S;
			cr_assert_null(blx__hosts_lease_fault(&world.hosts, "h"));
		}
		cr_assert(asks("h"));
		cr_assert_not_null(blx__hosts_lease_fault(&world.hosts, "h"));
		world.now_ns += 5 * BLX__NS_PER_S;
		cr_assert_null(blx__hosts_lease_fault(&world.hosts, "h"), "it is only silent now");
		cr_assert(asks("h"));
		cr_assert_not_null(blx__hosts_lease_fault(&world.hosts, "h"));

		world.flags = BLX__KEEP_ONLY_STATUS;
		(void)asks("h");
		cr_assert_null(blx__hosts_lease_fault(&world.hosts, "h"), "one has taken effect");
	}
}

Test(hosts, a_boot_that_no_record_can_name_is_malformed, .init = begin, .fini = end)
{
	world.boot = -1;
	cr_assert_not(asks("h"));
	world.boot = INT64_MAX;
	cr_assert_not(asks("h"));
	cr_assert_eq(world.hosts.count, 0);
}

Test(hosts, the_halt_of_another_boot_counts_only_after_the_fence, .init = begin, .fini = end)
{
	feed_put(&world.feed, "/:config/version", "6");
	feed_put(&world.feed, "/:nodes/h", "{\"member\":104,\"lease\":60000}");
	order(BLX__REGION_DEMOTE);
	world.halted_in = blx__machine_region(world.feed.machine)->generation;
	world.lease_boot = 7;
	world.boot = 8;
	cr_assert_not(asks("h"));
	cr_assert_not(blx__hosts_are_halted(&world.hosts));
	world.now_ns = 19 * BLX__NS_PER_S;
	cr_assert_not(blx__hosts_are_halted(&world.hosts));
	world.now_ns = 20 * BLX__NS_PER_S;
	cr_assert(blx__hosts_are_halted(&world.hosts), "(5 s + 10 s) * 5/4 + 1 s have passed");
}

Test(hosts, the_wait_for_a_halt_goes_on_under_another_leader, .init = begin, .fini = end)
{
	feed_put(&world.feed, "/:nodes/h", "{\"member\":104,\"lease\":5000}");
	order(BLX__REGION_DEMOTE);
	cr_assert_not(blx__hosts_are_halted(&world.hosts));
	world.now_ns = 19 * BLX__NS_PER_S;
	blx__hosts_init(&world.hosts, &world.group);
	cr_assert_not(blx__hosts_are_halted(&world.hosts));
	world.now_ns = 20 * BLX__NS_PER_S;
	cr_assert(blx__hosts_are_halted(&world.hosts));
}
