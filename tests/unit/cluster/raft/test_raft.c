/* SPDX-License-Identifier: Apache-2.0 */
/* An instance whose fields the test sets, as libraft would. The simulator runs real ones. */
#include "support/test.h"

#include "cluster/raft/heap.h"
#include "cluster/raft/inner.h"
#include "cluster/raft/raft.h"

#include <string.h>

static struct blx__raft *raft;
static struct raft *inner;
static uint64_t progress[64]; /* more than the structs of three servers */

/* Member 2 leads; 1 votes, 3 learns. */
static void begin(void)
{
	blx__raft_heap_set();
	cr_assert_eq(blx__raft_create(&raft), 0);
	inner = blx__raft_inner(raft);
	raft_configuration_init(&inner->configuration);
	cr_assert_eq(raft_configuration_add(&inner->configuration, 1, "a@h:1", RAFT_VOTER), 0);
	cr_assert_eq(raft_configuration_add(&inner->configuration, 2, "b@h:2", RAFT_VOTER), 0);
	cr_assert_eq(raft_configuration_add(&inner->configuration, 3, "c@h:3", RAFT_STANDBY), 0);
	memset(progress, 0, sizeof progress);
	inner->id = 2;
	inner->state = RAFT_LEADER;
	inner->leader_state.progress = (struct raft_progress *)progress;
	inner->last_stored = 9;
}

static void end(void)
{
	static const struct raft_configuration none;

	/* raft_close() would free the copy that 0.22 keeps. */
	cr_assert_eq(blx__inner_conf_commit(inner, UINT32_MAX, &none), 0);
	raft_configuration_close(&inner->configuration);
	inner->state = RAFT_UNAVAILABLE;
	blx__raft_destroy(raft);
}

Test(raft, an_uncommitted_configuration_is_the_latest, .init = begin, .fini = end)
{
	static struct blx__members members;

	(void)blx__inner_conf_commit(inner, 4, &inner->configuration);
	cr_assert_eq(blx__raft_conf_index(raft), 4);
	inner->configuration_uncommitted_index = 7;
	cr_assert_eq(blx__raft_conf_index(raft), 7);
	blx__raft_members(raft, &members);
	cr_assert_eq(members.count, 3);
	cr_assert_str_eq(members.list[2].name, "c");
}

Test(raft, a_leader_knows_how_far_each_log_matches, .init = begin, .fini = end)
{
	blx__inner_match_set(inner, 0, 8);
	blx__inner_match_set(inner, 1, 5);
	cr_assert_eq(blx__raft_match(raft, 1), 8);
	cr_assert_eq(blx__raft_match(raft, 2), 9, "its own log, up to what is on disk");
	cr_assert_eq(blx__raft_match(raft, 4), 0, "no member");
	inner->state = RAFT_FOLLOWER;
	cr_assert_eq(blx__raft_match(raft, 1), 0, "only a leader knows");
}

Test(raft, an_offer_of_a_snapshot_can_be_forgotten, .init = begin, .fini = end)
{
	blx__inner_offer_set(inner, 2, 6);
	blx__raft_offer_again(raft, 1);
	cr_assert_eq(blx__raft_offered(raft, 3), 6, "the offer was to another member");
	blx__raft_offer_again(raft, 3);
	cr_assert_eq(blx__raft_offered(raft, 3), 0);
	cr_assert(blx__inner_probes(inner, 2), "libraft probes its log");
}

static void *no_memory(void *data, size_t size)
{
	(void)data;
	(void)size;
	return NULL;
}

static void on_changed(int status, void *data)
{
	(void)status;
	(void)data;
	cr_assert(false, "the change failed at once");
}

Test(raft, a_change_without_memory_is_never_called_back, .init = begin, .fini = end)
{
	static struct raft_heap heap = {.malloc = no_memory};

	(void)blx__inner_conf_commit(inner, 1, &inner->configuration);
	raft_heap_set(&heap);
	cr_assert_eq(blx__raft_assign(raft, 1, BLX__LEARNER, on_changed, NULL), RAFT_NOMEM);
	cr_assert_eq(blx__raft_update(raft, 1, "a@h:4", on_changed, NULL), RAFT_NOMEM);
	raft_heap_set_default();
	cr_assert_null(blx__inner_change(inner));
	cr_assert_eq(inner->configuration.servers[0].role, RAFT_VOTER);
	cr_assert_str_eq(inner->configuration.servers[0].address, "a@h:1");
}
