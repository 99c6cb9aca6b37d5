/* SPDX-License-Identifier: Apache-2.0 */
/* The checker of "exactly once" counts each command that changes something, and no other. */
#include "author.h"
#include "store/machine/region/region_timeline.h"
#include "store/record/cluster/settings.h"
#include "support/test.h"
#include "unit/store/machine/groups.h"

#include <string.h>

#define PAIRED .init = paired_init, .fini = groups_finish

/* Writes as a member does, to both replicas of the system group. */
static void put_own(const char *key, size_t key_len, const char *value)
{
	struct entries *replicas[] = {&groups[0].steady, &groups[0].restarted};
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = key_len,
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};
	struct blx__buf body = {0};
	struct blx__txn txn;
	unsigned i;

	blx__txn_init(&txn);
	cr_assert_eq(blx__txn_add(&txn, &line), 0);
	blx__txn_encode(&txn, &body);
	replicas[1]->index = replicas[0]->index;
	for (i = 0; i < 2; i++) {
		entries_begin(replicas[i]);
		entries_add(replicas[i],
			&(struct blx__command){
				.kind = BLX__COMMAND_OWN, .body = body.data, .body_len = body.len});
		cr_assert_eq(entries_end(replicas[i]), 0);
		cr_assert_eq(replicas[i]->replies[0].code, 0, "%s", replicas[i]->why);
	}
	blx__buf_finish(&body);
	blx__txn_finish(&txn);
}

/* The system group has a timeline, as in a cluster that has a follower. */
static void paired_init(void)
{
	groups_init_sharded();
	put_own(BLX__SETTING_VERSION_KEY, BLX__SETTING_VERSION_KEY_LEN, "4");
	put_own(BLX__TIMELINE_RUNS_KEY, BLX__TIMELINE_RUNS_LEN, "");
}

struct seen {
	struct sim_author author;
	bool is_author;
	uint64_t revisions; /* that the entry has made */
};

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	struct seen *seen = data;

	(void)header;
	(void)position;
	cr_assert_eq(reply->code, 0);
	cr_assert_eq(reply->revision, blx__machine_inside(seen->author.machine).meta->revision);
	seen->is_author = sim_author_take(&seen->author, reply);
}

/* Applies the last entry of the system group once more, as a leader of that term would. */
static struct seen repeat(uint64_t term)
{
	struct entries *entries = &groups[0].steady;
	struct seen seen = {.author = sim_author_of(entries->machine)};
	uint64_t before = blx__machine_revision(entries->machine);

	cr_assert_eq(blx__machine_apply(entries->machine, ++entries->index, term,
			     entries->entry.data, entries->entry.len, on_reply, &seen),
		0);
	seen.revisions = blx__machine_revision(entries->machine) - before;
	return seen;
}

static uint64_t writes_of_a(void)
{
	return blx__tree_get(group_inside(0).tree, (const uint8_t *)"s\0a", 3)->version;
}

Test(author, a_copy_of_a_decision_does_nothing_in_the_first_entry_of_a_leader, PAIRED)
{
	struct attempt *attempt = attempt_of(1, "a=1 c=2");
	struct seen seen;

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_eq(attempt_decide(attempt), BLX__VERDICT_THEN);

	seen = repeat(2);

	cr_assert_eq(seen.revisions, 1);
	cr_assert_eq(writes_of_a(), 1);
	cr_assert_not(seen.is_author);
}

Test(author, a_write_that_is_applied_again_counts_under_any_leader, PAIRED)
{
	struct seen seen;

	cr_assert_eq(group_write(0, 0, "a=1"), 0);

	seen = repeat(1);
	cr_assert(seen.is_author && seen.revisions == 1);
	seen = repeat(2);
	cr_assert(seen.is_author && seen.revisions == 2);
	cr_assert_eq(writes_of_a(), 3);
}

Test(author, the_revision_of_a_refused_command_is_not_that_of_the_next, PAIRED)
{
	struct sim_author author = sim_author_of(groups[1].steady.machine);

	cr_assert_eq(group_write(1, 0, "b=1"), 0);

	cr_assert_not(sim_author_take(&author, &(struct blx__reply){.code = BLX_ECONFLICT}));
	cr_assert_not(
		sim_author_take(&author, &(struct blx__reply){.revision = groups[1].revision}));
}
