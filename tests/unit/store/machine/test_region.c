/* SPDX-License-Identifier: Apache-2.0 */
/* A follower's machine, with the commands that its leader would propose. */
#include "entries.h"
#include "store/kv/txn.h"
#include "store/machine/region/region.h"
#include "store/machine/shard/cargo.h"
#include "store/machine/shard/ledger_command.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>

static const struct blx__region_claim source = {.family = {{9}}, .primary = {{9}}, .epoch = 1};

static struct entries one;
static uint64_t version = 1; /* of the items that the source sends */

static const struct blx__region *region(void)
{
	return blx__machine_region(one.machine);
}

static int run(struct blx__region_command command)
{
	struct blx__buf bytes = {0};
	struct blx__buf body = {0};

	command.generation = region()->generation;
	blx__region_command_put(&bytes, &command);
	blx__ledger_command_put(&body, &(struct blx__ledger_command){.verb = BLX__VERB_REGION,
					       .bytes = {bytes.data, bytes.len}});
	entries_begin(&one);
	entries_add(&one,
		&(struct blx__command){
			.kind = BLX__COMMAND_LEDGER, .body = body.data, .body_len = body.len});
	cr_assert_eq(entries_end(&one), 0);
	blx__buf_finish(&bytes);
	blx__buf_finish(&body);
	return one.replies[0].code;
}

static void join(void)
{
	cr_assert_eq(run((struct blx__region_command){
			     .verb = BLX__REGION_FOLLOW, .bytes = {(const uint8_t *)"unix:/s", 7}}),
		0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = source}), 0);
}

static void begin(void)
{
	entries_init(&one);
	join();
}

static void end(void)
{
	entries_finish(&one);
}

static struct blx__region_position at(uint64_t revision)
{
	return (struct blx__region_position){source.primary, source.epoch, revision, 0};
}

static struct blx__key key_of(const char *name)
{
	char path[64];

	(void)snprintf(path, sizeof path, "/%s", name);
	return key_at(path);
}

/* Runs the command with one item, of this revision. is_diff makes a transaction an amendment. */
static int run_with(struct blx__region_command command, const char *name, uint64_t revision)
{
	struct blx__key key = key_of(name);
	struct blx__item *item = blx__item_create(key.bytes, key.len, "x", 1);
	struct blx__buf cargo = {0};
	struct blx__buf txn = {0};
	int rv;

	item->create_revision = item->mod_revision = revision;
	item->version = version;
	blx__cargo_put_item(&cargo, item);
	blx__put_varint(&txn, command.is_diff ? BLX__REGION_AMENDMENT : revision);
	blx__put_bytes(&txn, cargo.data, cargo.len);
	command.bytes = command.verb == BLX__REGION_APPLY
				? (struct blx__span){txn.data, txn.len}
				: (struct blx__span){cargo.data, cargo.len};
	rv = run(command);
	blx__item_unref(item);
	blx__buf_finish(&cargo);
	blx__buf_finish(&txn);
	return rv;
}

static int stage(uint64_t piece, bool is_last, const char *key)
{
	return run_with((struct blx__region_command){.verb = BLX__REGION_STAGE,
				.from = region()->position,
				.to = at(10),
				.run = 1,
				.piece = piece,
				.is_last = is_last},
		key, 5);
}

static int apply(uint64_t from, const char *key, uint64_t revision)
{
	return run_with(
		(struct blx__region_command){
			.verb = BLX__REGION_APPLY, .from = at(from), .to = at(from + 1)},
		key, revision);
}

static void erase(const char *key)
{
	struct blx__buf body = {0};

	entries_body(&body, BLX__TXN_DELETE, key, NULL, 0);
	entries_begin(&one);
	entries_add(
		&one, &(struct blx__command){
			      .kind = BLX__COMMAND_TXN, .body = body.data, .body_len = body.len});
	cr_assert_eq(entries_end(&one), 0);
	cr_assert_eq(one.replies[0].code, 0);
	blx__buf_finish(&body);
}

static uint64_t keys(void)
{
	return blx__tree_count(blx__machine_inside(one.machine).tree);
}

Test(region, an_image_appears_at_once_also_after_a_snapshot, .init = begin, .fini = end)
{
	struct blx__image *image;
	struct blx__image *copy;

	cr_assert_eq(stage(0, false, "a"), 0);
	cr_assert_eq(stage(2, true, "c"), BLX_ECONFLICT);
	cr_assert_eq(keys(), 0);

	image = blx__machine_pin(one.machine);
	copy = entries_copy_image(image);
	blx__machine_destroy(one.machine);
	one.machine = entries_machine();
	cr_assert_eq(blx__machine_restore(one.machine, copy), 0);
	blx__image_unref(image);
	blx__image_unref(copy);

	cr_assert_eq(stage(1, true, "b"), 0);
	cr_assert_eq(keys(), 2);
	cr_assert_eq(blx__tree_count(blx__machine_inside(one.machine).ledger), 1);
}

Test(region, an_order_to_discard_ends_if_there_is_nothing_to_discard, .init = begin, .fini = end)
{
	struct blx__region_command follow = {.verb = BLX__REGION_FOLLOW,
		.is_forced = true,
		.bytes = {(const uint8_t *)"unix:/s", 7}};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(run(follow), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = source}), 0);

	cr_assert_eq(region()->flags, BLX__REGION_BOUND);
}

Test(region, a_removal_is_not_dropped_unseen_if_the_fork_is_unknown, .init = begin, .fini = end)
{
	struct blx__region_claim later = {source.family, source.primary, 5};
	struct blx__region_command image = {.verb = BLX__REGION_STAGE,
		.to = {source.primary, later.epoch, 30, 0},
		.origin = {.fork = {source.primary, 4, 19, 0}, .revision = 20},
		.run = 2,
		.is_last = true};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = true}),
		0);
	erase("a");
	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_DEMOTE}), 0);
	cr_assert_eq(run((struct blx__region_command){
			     .verb = BLX__REGION_FOLLOW, .bytes = {(const uint8_t *)"unix:/s", 7}}),
		0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = later}), 0);

	image.from = region()->position;
	cr_assert_eq(run_with(image, "a", 5), 0);

	cr_assert_eq(region()->flags, BLX__REGION_BOUND | BLX__REGION_HELD);
}

Test(region, a_follower_at_a_cut_goes_on_if_its_source_is_promoted_again, .init = begin,
	.fini = end)
{
	struct blx__region_claim later = {source.family, source.primary, 2};
	struct blx__region_command image = {.verb = BLX__REGION_STAGE,
		.from = region()->position,
		.to = {source.primary, source.epoch, 10, 1},
		.run = 1,
		.is_last = true};

	cr_assert_eq(run_with(image, "a", 5), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = later}), 0);

	image.from = region()->position;
	image.to = (struct blx__region_position){source.primary, later.epoch, 30, 0};
	image.origin = (struct blx__region_origin){at(12), 20};
	cr_assert_eq(run_with(image, "b", 11), 0);

	cr_assert_eq(region()->flags, BLX__REGION_BOUND);
}

Test(region, a_gap_a_copy_and_an_older_epoch_are_refused, .init = begin, .fini = end)
{
	struct blx__region_command fence = {
		.verb = BLX__REGION_FENCE, .is_forced = true, .claim = {source.family, {{8}}, 2}};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(apply(11, "gap", 12), BLX_ECONFLICT);
	cr_assert_eq(apply(10, "beyond", 12), BLX_EPROTO);
	cr_assert_eq(apply(10, "b", 11), 0);
	cr_assert_eq(apply(10, "copy", 11), BLX_ECONFLICT);
	cr_assert_eq(entries_put(&one, "own", "x")->code, BLX_EREADONLY);

	cr_assert_eq(run(fence), 0);
	cr_assert_eq(apply(11, "old", 12), BLX_ECONFLICT);
	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = source}),
		BLX_ECLUSTER);
	cr_assert_eq(keys(), 2);
}

Test(region, a_promotion_passes_the_revisions_of_epochs_that_it_has_not_seen, .init = begin,
	.fini = end)
{
	struct blx__region_command fence = {
		.verb = BLX__REGION_FENCE, .is_forced = true, .claim = {source.family, {{8}}, 3}};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(run(fence), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = true}),
		0);
	/* Epochs 2 and 3 began two steps later each, and have had writes. */
	cr_assert_gt(blx__machine_revision(one.machine), 5 * BLX__REGION_STEP);
}

Test(region, an_amendment_only_corrects_the_revisions_of_a_cut, .init = begin, .fini = end)
{
	struct blx__region_command command = {.verb = BLX__REGION_STAGE,
		.from = region()->position,
		.to = {source.primary, source.epoch, 10, 1},
		.points.of[2] = {5, 70},
		.run = 1,
		.is_last = true};

	cr_assert_eq(run_with(command, "a", 5), 0);
	cr_assert_eq(region()->points.of[2].ticket, 70);
	command.verb = BLX__REGION_APPLY;
	command.from = command.to;
	command.is_diff = true;
	cr_assert_eq(run_with(command, "a", 7), 0);
	cr_assert_eq(run_with(command, "a", 6), 0);
	cr_assert_eq(run_with(command, "removed", 7), 0);
	cr_assert_eq(keys(), 1);
	cr_assert_eq(blx__tree_get(blx__machine_inside(one.machine).tree, (const uint8_t *)"a", 1)
			     ->mod_revision,
		7);
}

Test(region, clusters_that_are_promoted_from_the_same_data_use_other_revisions)
{
	uint64_t revisions[2];
	uint8_t i;

	for (i = 0; i < 2; i++) {
		const uint8_t id[BLX__CLUSTER_ID_LEN] = {(uint8_t)(1 + i)};

		entries_init(&one);
		blx__machine_destroy(one.machine);
		cr_assert_eq(blx__machine_create(id, &one.machine), 0);
		join();
		cr_assert_eq(stage(0, true, "a"), 0);
		cr_assert_eq(run((struct blx__region_command){
				     .verb = BLX__REGION_PROMOTE, .is_forced = true}),
			0);
		revisions[i] = blx__machine_revision(one.machine);
		end();
	}

	cr_assert(revisions[0] > revisions[1] + 1000000 || revisions[1] > revisions[0] + 1000000);
}

static int fence_with(struct blx__region_claim claim, bool is_forced)
{
	return run((struct blx__region_command){
		.verb = BLX__REGION_FENCE, .claim = claim, .is_forced = is_forced});
}

Test(region, only_a_later_epoch_of_its_family_demotes_a_primary, .init = begin, .fini = end)
{
	struct blx__region_claim rival = {source.family, {{8}}, 0};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = true}),
		0);
	rival.epoch = region()->claim.epoch;

	cr_assert_eq(fence_with(rival, true), 0);
	rival.epoch++;
	cr_assert_eq(fence_with((struct blx__region_claim){{{7}}, {{8}}, rival.epoch}, true), 0);
	cr_assert_eq(fence_with(rival, false), 0, "a switchover from another source");
	cr_assert_eq(region()->role, BLX__REGION_PRIMARY);

	cr_assert_eq(fence_with(rival, true), 0);
	cr_assert_eq(region()->role, BLX__REGION_DEMOTED);
}

/* Its image would replace the follower's data. */
Test(region, a_stranger_at_the_address_of_the_source_is_not_followed, .init = begin, .fini = end)
{
	struct blx__region_claim stranger = {{{7}}, {{7}}, 5};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = stranger}),
		BLX_ECLUSTER);
	cr_assert(blx__region_claim_equal(&region()->claim, &source));
}

Test(region, a_late_answer_of_the_source_does_not_bind_a_promoted_cluster, .init = begin,
	.fini = end)
{
	struct blx__region_claim later = {source.family, source.primary, 9};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = true}),
		0);
	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = later}),
		BLX_ECONFLICT);
	cr_assert_lt(region()->claim.epoch, later.epoch);
}

Test(region, no_fence_uses_up_the_epochs, .init = begin, .fini = end)
{
	struct blx__region_command fence = {.verb = BLX__REGION_FENCE,
		.is_forced = true,
		.claim = {source.family, {{8}}, BLX__REGION_NUMBER_MAX}};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(run(fence), BLX_ECONFLICT);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = true}),
		0);
}

Test(region, a_version_that_could_wrap_is_refused, .init = begin, .fini = end)
{
	int rv;

	version = UINT64_MAX;
	rv = stage(0, true, "a");
	version = 1;
	cr_assert_eq(rv, BLX_EPROTO);
}

Test(region, a_switchover_does_not_outlast_a_divergence, .init = begin, .fini = end)
{
	struct blx__region_claim later = {source.family, {{8}}, 2};
	struct blx__region_command image = {.verb = BLX__REGION_STAGE,
		.from = at(10),
		.to = {later.primary, later.epoch, 30, 0},
		.origin = {at(4), 20},
		.run = 2,
		.is_last = true};

	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_PROMOTE}), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = later}), 0);
	cr_assert_eq(run_with(image, "b", 21), 0);

	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_ACCEPT}), 0);
	cr_assert_eq(region()->flags, BLX__REGION_BOUND);
}

/* Demotes the cluster, and lets it follow a source that has forked from its present epoch at this
 * revision. The image has one key, which the source has written since. */
static void follow_fork(struct blx__region_id family, uint64_t revision)
{
	struct blx__region_position own = region()->position;
	struct blx__region_claim next = {family, {{8}}, own.epoch + 1};
	struct blx__region_command image = {.verb = BLX__REGION_STAGE,
		.from = own,
		.to = {next.primary, next.epoch, revision + 30, 0},
		.origin = {{own.cluster, own.epoch, revision, 0}, revision + 20},
		.run = 2,
		.is_last = true};

	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_DEMOTE}), 0);
	cr_assert_eq(run((struct blx__region_command){
			     .verb = BLX__REGION_FOLLOW, .bytes = {(const uint8_t *)"unix:/s", 7}}),
		0);
	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = next}), 0);
	cr_assert_eq(run_with(image, "new", revision + 21), 0);
}

Test(region, a_fork_before_the_first_write_drops_nothing_unseen, .fini = end)
{
	entries_init(&one);
	cr_assert_eq(entries_put(&one, "own", "x")->code, 0);

	follow_fork(region()->family, 0);

	cr_assert_eq(region()->flags, BLX__REGION_BOUND | BLX__REGION_HELD);
}

Test(region, a_follower_goes_on_after_a_fork_before_the_first_write, .init = begin, .fini = end)
{
	cr_assert_eq(run((struct blx__region_command){.verb = BLX__REGION_STAGE,
			     .from = region()->position,
			     .to = at(0),
			     .run = 1,
			     .is_last = true}),
		0);

	follow_fork(source.family, 0);

	cr_assert_eq(region()->flags, BLX__REGION_BOUND);
	cr_assert_eq(keys(), 1);
}

/* The cluster has had an epoch of the same number before it took the data of another family. */
Test(region, a_fork_in_another_family_shares_nothing, .init = begin, .fini = end)
{
	cr_assert_eq(stage(0, true, "a"), 0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = true}),
		0);

	follow_fork((struct blx__region_id){{7}}, 10);

	cr_assert_eq(region()->flags, BLX__REGION_BOUND | BLX__REGION_HELD);
}

static bool refuse_change(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	(void)data;
	(void)revision;
	(void)change;
	cr_assert_fail("an image passes for a transaction");
	return false;
}

static void count_call(void *data, uint64_t revision, const struct blx__tree *tree)
{
	(void)revision;
	(void)tree;
	++*(unsigned *)data;
}

static void ignore_call(void *data, uint64_t revision, const struct blx__tree *tree)
{
	(void)data;
	(void)revision;
	(void)tree;
}

/* It lacks the values that the keys had in between. */
Test(region, an_image_of_differences_tells_watches_of_their_gap, .init = begin, .fini = end)
{
	struct blx__region_command image = {.verb = BLX__REGION_STAGE,
		.from = at(10),
		.to = at(20),
		.run = 2,
		.is_diff = true,
		.is_last = true};
	unsigned gaps = 0;

	cr_assert_eq(stage(0, true, "a"), 0);
	blx__machine_observe(one.machine, &(struct blx__machine_observer){.changed = refuse_change,
						  .committed = ignore_call,
						  .replaced = count_call,
						  .data = &gaps});
	gaps = 0; /* a new observer gets the present state first */
	cr_assert_eq(run_with(image, "b", 15), 0);
	cr_assert_eq(gaps, 1);
	cr_assert_eq(keys(), 2);

	image.from = at(20);
	image.to = at(30);
	image.run = 3;
	cr_assert_eq(run(image), 0);
	cr_assert_eq(gaps, 1, "nothing differs, so the state stays");
}

static int put_own(const char *name, const char *value)
{
	char path[64];

	(void)snprintf(path, sizeof path, "/%s", name);
	return entries_put_own(&one, path, value);
}

static bool has(const char *name)
{
	struct blx__key key = key_of(name);

	return blx__tree_get(blx__machine_inside(one.machine).tree, key.bytes, key.len) != NULL;
}

/* Members of version 3 know nothing of these keys, and clients may write them. */
Test(region, reports_on_units_are_replicated_before_version_4, .init = begin, .fini = end)
{
	cr_assert_eq(put_own(":config/version", "3"), 0);
	cr_assert_eq(put_own(":units/own", "{}"), BLX_EREADONLY);
	cr_assert_eq(stage(0, true, ":units/staged"), 0);
	cr_assert_eq(apply(10, ":units/early", 11), 0);
	cr_assert(has(":units/staged") && has(":units/early"));

	cr_assert_eq(put_own(":config/version", "4"), 0);
	cr_assert_eq(put_own(":units/own", "{}"), 0);
	cr_assert_eq(apply(11, ":units/late", 12), 0);
	cr_assert_not(has(":units/late"));
}

static void follow_again(struct blx__region_claim claim)
{
	cr_assert_eq(run((struct blx__region_command){
			     .verb = BLX__REGION_FOLLOW, .bytes = {(const uint8_t *)"unix:/t", 7}}),
		0);
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = claim}), 0);
}

/* The follower has data of epoch 1, and ends up bound to the primary of epoch 0. */
static void promote_under_an_outdated_claim(const char *cluster_version)
{
	cr_assert_eq(put_own(":config/version", cluster_version), 0);
	cr_assert_eq(stage(0, true, "a"), 0);
	follow_again((struct blx__region_claim){.family = {{7}}, .primary = {{7}}});
	follow_again((struct blx__region_claim){.family = source.family, .primary = {{8}}});
	cr_assert_eq(
		run((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = true}),
		0);
}

Test(region, a_promotion_passes_the_epoch_of_its_data, .init = begin, .fini = end)
{
	promote_under_an_outdated_claim("4");
	cr_assert_eq(region()->claim.epoch, source.epoch + 1);
}

Test(region, a_promotion_goes_by_the_claim_before_version_4, .init = begin, .fini = end)
{
	promote_under_an_outdated_claim("3");
	cr_assert_eq(region()->claim.epoch, 1);
}
