/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/leases.h"

#include "core/base/mem.h"
#include "core/base/rng.h"
#include "feed.h"
#include "store/record/cluster/lease_record.h"
#include "support/seed.h"
#include "support/test.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS       UINT64_C(1000000)
#define TTL_MS   800
#define WHOLE_MS (TTL_MS + TTL_MS / BLX__LEASE_DRIFT_PART)

static struct feed feed;
static struct blx__leases leases;

static void begin(void)
{
	feed_init(&feed, 100000);
	memset(&leases, 0, sizeof leases);
}

static void end(void)
{
	blx__leases_finish(&leases);
	feed_finish(&feed);
}

static const char *path_of(uint64_t id)
{
	static char path[64];

	(void)snprintf(path, sizeof path, "/:leases/%016" PRIx64, id);
	return path;
}

static uint64_t grant(uint64_t id, unsigned ttl_ms)
{
	char value[64];

	(void)snprintf(value, sizeof value, "{\"ttl_ms\": %u}", ttl_ms);
	feed_line(&feed, BLX__TXN_PUT, path_of(id), value);
	cr_assert_eq(feed_commit(&feed), 0);
	return blx__history_last(feed.history);
}

static void revoke(uint64_t id)
{
	feed_line(&feed, BLX__TXN_DELETE, path_of(id), NULL);
	cr_assert_eq(feed_commit(&feed), 0);
}

static void restart(void)
{
	struct blx__image *image = blx__machine_pin(feed.machine);

	cr_assert_eq(blx__leases_begin(
			     &leases, blx__image_tree(image), blx__image_meta(image)->revision),
		0);
	blx__image_unref(image);
}

static size_t due(struct blx__lease_due *ret)
{
	struct blx__lease_due list[8];
	size_t count = blx__leases_due(&leases, list, 8);

	*ret = count > 0 ? list[0] : (struct blx__lease_due){0};
	return count;
}

Test(leases, one_is_told_once_and_only_when_it_was_over_before, .init = begin, .fini = end)
{
	struct blx__lease_due one;
	uint64_t revision;

	restart();
	revision = grant(7, TTL_MS);
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	blx__leases_pass(&leases, WHOLE_MS * MS - 1);
	cr_assert_eq(due(&one), 0);
	cr_assert_eq(due(&one), 0);
	blx__leases_pass(&leases, 1);
	cr_assert_eq(due(&one), 0, "whoever keeps it may be about to be heard");
	cr_assert_eq(due(&one), 1);
	cr_assert_eq(one.id, 7);
	cr_assert_eq(one.revision, revision);
	cr_assert_eq(due(&one), 0);
	cr_assert_not(blx__leases_keep(&leases, 7), "it is being ended");
	blx__leases_again(&leases, 7);
	cr_assert_eq(due(&one), 1);
	revoke(7);
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	cr_assert_not(blx__leases_has(&leases, 7));
	blx__leases_again(&leases, 7);
	cr_assert_eq(due(&one), 0);
}

#define LONG_MS UINT64_C(80000)

static void grant_spent(uint64_t id, uint64_t era, uint64_t spent_ms)
{
	char value[96];

	(void)snprintf(value, sizeof value,
		"{\"ttl_ms\":80000,\"checkpoint\":[%" PRIu64 ",%" PRIu64 "]}", era, spent_ms);
	feed_line(&feed, BLX__TXN_PUT, path_of(id), value);
	cr_assert_eq(feed_commit(&feed), 0);
}

static void count_forgotten(uint64_t id, uint64_t revision, void *data)
{
	++*(unsigned *)data;
}

Test(leases, only_one_that_is_not_renewed_becomes_overdue, .init = begin, .fini = end)
{
	struct blx__lease_wait wait;
	unsigned forgotten = 0;
	uint64_t revision;

	leases = (struct blx__leases){
		.patience_ns = 2000 * MS, .forget = count_forgotten, .data = &forgotten};
	(void)grant(1, 2500); /* it ends too soon afterwards */
	revision = grant(2, LONG_MS);
	restart();
	for (unsigned i = 0; i < 80; i++) {
		blx__leases_pass(&leases, 1000 * MS);
		cr_assert_not(blx__leases_overdue(&leases, &wait));
		cr_assert(i % 26 != 25 || blx__leases_keep(&leases, 2));
	}
	cr_assert(blx__leases_keep(&leases, 2));
	blx__leases_pass(&leases, LONG_MS / 2 * MS);
	cr_assert(blx__leases_overdue(&leases, &wait));
	cr_assert_eq(wait.id, 2);
	cr_assert_eq(wait.revision, revision);
	cr_assert_eq(wait.spent_ns, LONG_MS / 2 * MS);
	cr_assert_not(blx__leases_overdue(&leases, &wait), "it is told once");
	cr_assert_eq(forgotten, 0);
	cr_assert(blx__leases_keep(&leases, 2));
	cr_assert_eq(forgotten, 1);
}

Test(leases, a_holder_that_always_renews_late_is_overdue_only_once, .init = begin, .fini = end)
{
	struct blx__lease_wait wait;
	unsigned overdue = 0;

	(void)grant(1, LONG_MS);
	restart();
	for (unsigned i = 0; i < 5; i++) {
		blx__leases_pass(&leases, LONG_MS / 4 * 3 * MS);
		overdue += blx__leases_overdue(&leases, &wait);
		cr_assert(blx__leases_keep(&leases, 1));
		blx__leases_pass(&leases, MS);
		cr_assert(blx__leases_keep(&leases, 1)); /* the answer */
	}
	cr_assert_eq(overdue, 1);
}

Test(leases, a_wait_resumes_only_for_the_same_silence, .init = begin, .fini = end)
{
	struct blx__lease_wait waits[] = {{1, grant(1, LONG_MS), 60000 * MS, 0, true},
		{2, grant(2, LONG_MS), 60000 * MS, 0, true},
		{3, grant(3, LONG_MS), 60000 * MS, 0, true}, {4, 1, 60000 * MS, 0, true}};
	struct blx__lease_due one;

	(void)grant(3, LONG_MS);
	restart();
	cr_assert(blx__leases_keep(&leases, 2));
	cr_assert(blx__leases_resume(&leases, &waits[0]));
	cr_assert_not(blx__leases_resume(&leases, &waits[1]), "it was renewed");
	cr_assert_not(blx__leases_resume(&leases, &waits[2]), "it was written again");
	cr_assert_not(blx__leases_resume(&leases, &waits[3]), "it is gone");
	blx__leases_pass(&leases, 30000 * MS - 1);
	cr_assert_eq(due(&one) + due(&one), 0);
	blx__leases_pass(&leases, 1);
	cr_assert_eq(due(&one) + due(&one), 1);
	cr_assert_eq(one.id, 1);
}

Test(leases, a_new_leader_deducts_only_a_checkpoint_of_its_era, .init = begin, .fini = end)
{
	struct blx__lease_due one;

	leases.era = 5;
	grant_spent(1, 5, 60000);
	grant_spent(2, 4, 60000);
	grant_spent(3, 5, 900000); /* more than it has */
	restart();
	blx__leases_pass(&leases, 30000 * MS - 1);
	cr_assert_eq(due(&one) + due(&one), 0);
	blx__leases_pass(&leases, 1);
	cr_assert_eq(due(&one) + due(&one), 1);
	cr_assert_eq(one.id, 1);

	cr_assert_not(blx__leases_is_clear(&leases, 2), "its era may come back");
	cr_assert(blx__leases_checkpoint_stale(&leases, 2));
	cr_assert_not(blx__leases_checkpoint_stale(&leases, 2), "it is being removed");
	(void)grant(2, LONG_MS);
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	blx__leases_written(&leases, 2);
	cr_assert(blx__leases_is_clear(&leases, 2));
}

Test(leases, only_a_long_one_gets_checkpoints_in_its_record, .init = begin, .fini = end)
{
	struct blx__lease_wait wait;

	(void)grant(1, BLX__LEASE_LONG_MS);
	(void)grant(2, 20000);
	restart();
	blx__leases_pass(&leases, 8000 * MS);
	cr_assert(blx__leases_checkpoint_due(&leases, &wait));
	cr_assert_eq(wait.id, 2);
	cr_assert_not(blx__leases_checkpoint_due(&leases, &wait));
	cr_assert_not(blx__leases_is_clear(&leases, 2), "the write may still commit");

	blx__leases_written(&leases, 2); /* it has failed */
	blx__leases_pass(&leases, 8000 * MS);
	cr_assert(blx__leases_checkpoint_due(&leases, &wait));
	cr_assert_eq(wait.spent_ns, 16000 * MS);
}

Test(leases, the_first_to_expire_comes_first, .init = begin, .fini = end)
{
	struct blx__lease_due list[2];
	uint64_t id;

	restart();
	for (id = 1; id <= 9; id++) {
		(void)grant(id, TTL_MS + (unsigned)(id * 7 % 10));
	}
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	blx__leases_pass(&leases, 2 * WHOLE_MS * MS);
	cr_assert_eq(blx__leases_due(&leases, list, 2), 0);
	for (id = 1; id < 9; id += 2) {
		cr_assert_eq(blx__leases_due(&leases, list, 2), 2);
		cr_assert_eq(list[0].id * 7 % 10, id);
		cr_assert_eq(list[1].id * 7 % 10, id + 1);
	}
	cr_assert_eq(blx__leases_due(&leases, list, 2), 1);
	cr_assert_eq(blx__leases_due(&leases, list, 2), 0);
}

Test(leases, more_are_those_that_the_last_look_left, .init = begin, .fini = end)
{
	struct blx__lease_due list[4];
	uint64_t id;

	restart();
	for (id = 1; id <= 5; id++) {
		(void)grant(id, TTL_MS);
	}
	(void)grant(6, 2 * TTL_MS);
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	blx__leases_pass(&leases, WHOLE_MS * MS);
	cr_assert_eq(blx__leases_due(&leases, list, 4), 0);
	cr_assert_eq(blx__leases_more(&leases, list, 4), 0, "one look is not enough");
	cr_assert_eq(blx__leases_due(&leases, list, 2), 2);
	blx__leases_pass(&leases, WHOLE_MS * MS); /* the sixth expires */
	cr_assert_eq(blx__leases_more(&leases, list, 2), 2);
	cr_assert_eq(blx__leases_more(&leases, list, 2), 1);
	cr_assert_eq(blx__leases_more(&leases, list, 2), 0);
	cr_assert_eq(blx__leases_due(&leases, list, 2), 0, "no look has found the sixth before");
	cr_assert_eq(blx__leases_due(&leases, list, 2), 1);
	cr_assert_eq(list[0].id, 6);
}

#define MANY 5000

Test(leases, many_that_expire_together_are_told_in_portions, .init = begin, .fini = end)
{
	struct blx__lease_due list[100];
	unsigned i;

	for (i = 0; i < MANY; i++) {
		(void)grant(i + 1, TTL_MS);
	}
	restart(); /* the history does not reach back so far */
	blx__leases_pass(&leases, WHOLE_MS * MS);
	cr_assert_eq(blx__leases_due(&leases, list, 100), 0);
	cr_assert_eq(blx__heap_min(&leases.order)->key, WHOLE_MS * MS, "none was visited");
	cr_assert_eq(blx__leases_due(&leases, list, 100), 100);
	for (i = 100; i < MANY; i += 100) {
		cr_assert_eq(blx__leases_more(&leases, list, 100), 100, "without another tick");
	}
	cr_assert_eq(blx__leases_due(&leases, list, 100), 0, "once each");
}

Test(leases, one_that_is_kept_has_its_whole_time_again, .init = begin, .fini = end)
{
	struct blx__lease_due one;
	unsigned i;

	(void)grant(1, TTL_MS);
	restart();
	for (i = 0; i < 10; i++) {
		blx__leases_pass(&leases, WHOLE_MS * MS);
		cr_assert_eq(due(&one), 0);
		cr_assert(blx__leases_keep(&leases, 1), "also at the last moment");
		cr_assert_eq(due(&one), 0);
	}
	cr_assert_not(blx__leases_keep(&leases, 2));
}

Test(leases, one_that_is_written_anew_is_another_one, .init = begin, .fini = end)
{
	struct blx__lease_due one;
	uint64_t revision;

	(void)grant(1, TTL_MS);
	restart();
	blx__leases_pass(&leases, WHOLE_MS * MS);
	cr_assert_eq(due(&one), 0);
	cr_assert_eq(due(&one), 1);
	revision = grant(1, 2 * TTL_MS);
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	cr_assert_eq(due(&one), 0);
	blx__leases_pass(&leases, 2 * WHOLE_MS * MS);
	(void)due(&one);
	cr_assert_eq(due(&one), 1);
	cr_assert_eq(one.revision, revision);
}

Test(leases, a_new_leader_gives_all_of_them_their_whole_time, .init = begin, .fini = end)
{
	struct blx__lease_due one;

	(void)grant(1, TTL_MS);
	(void)grant(2, TTL_MS);
	restart();
	blx__leases_pass(&leases, (WHOLE_MS - 1) * MS);
	restart();
	blx__leases_pass(&leases, (WHOLE_MS - 1) * MS);
	cr_assert_eq(due(&one), 0);
	cr_assert_eq(due(&one), 0);
	blx__leases_pass(&leases, MS);
	cr_assert_eq(due(&one), 0);
	cr_assert_eq(due(&one), 2);
}

Test(leases, what_is_no_longer_in_the_history_is_told, .init = begin, .fini = end)
{
	char value[30000];
	unsigned i;

	restart();
	memset(value, 'v', sizeof value - 1);
	value[sizeof value - 1] = '\0';
	for (i = 0; i < 8; i++) {
		feed_line(&feed, BLX__TXN_PUT, "/large", value);
		cr_assert_eq(feed_commit(&feed), 0);
	}
	cr_assert_eq(blx__leases_follow(&leases, feed.history), BLX_ECOMPACTED);
}

Test(leases, only_names_of_leases_count, .init = begin, .fini = end)
{
	uint64_t id;

	restart();
	feed_line(&feed, BLX__TXN_PUT, "/:leases", "{\"ttl_ms\": 800}");
	feed_line(&feed, BLX__TXN_PUT, "/:leases/x", "{\"ttl_ms\": 800}");
	feed_line(&feed, BLX__TXN_PUT, "/:leases-x/0000000000000001", "{\"ttl_ms\": 800}");
	feed_line(&feed, BLX__TXN_PUT, "/:leases/0000000000000002/x", "{\"ttl_ms\": 800}");
	feed_line(&feed, BLX__TXN_PUT, "/:leases/0000000000000003", "800");
	cr_assert_eq(feed_commit(&feed), 0);
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	cr_assert_eq(leases.table.count, 0);
	restart();
	cr_assert_eq(leases.table.count, 0);
	cr_assert_not(blx__lease_key_is((const uint8_t *)":leases", 7, &id));
}

/* ---- against a model ------------------------------------------------------------ */

#define IDS 12

struct model {
	uint64_t until[IDS]; /* 0: there is none */
	uint64_t period[IDS];
	bool told[IDS];
	uint64_t now;
};

static void model_check(struct model *model)
{
	struct blx__lease_due list[IDS];
	size_t count = blx__leases_due(&leases, list, IDS);
	size_t i;

	for (i = 0; i < count; i++) {
		uint64_t id = list[i].id - 1;

		cr_assert(model->until[id] != 0 && model->now >= model->until[id] &&
			  !model->told[id]);
		model->told[id] = true;
	}
}

static void model_step(struct model *model, struct blx__rng *rng)
{
	uint64_t id = blx__rng_below(rng, IDS);
	unsigned ttl_ms;

	switch (blx__rng_below(rng, 6)) {
	case 0:
		ttl_ms = 100 + (unsigned)blx__rng_below(rng, 1000);
		(void)grant(id + 1, ttl_ms);
		model->period[id] = (ttl_ms + ttl_ms / BLX__LEASE_DRIFT_PART) * MS;
		model->until[id] = model->now + model->period[id];
		model->told[id] = false;
		break;
	case 1:
		revoke(id + 1);
		model->until[id] = 0;
		break;
	case 2:
		if (blx__leases_keep(&leases, id + 1)) {
			cr_assert(model->until[id] != 0 && !model->told[id]);
			model->until[id] = model->now + model->period[id];
		} else {
			cr_assert(model->until[id] == 0 || model->told[id]);
		}
		break;
	default:
		blx__leases_pass(&leases, 100 * MS);
		model->now += 100 * MS;
		break;
	}
	cr_assert_eq(blx__leases_follow(&leases, feed.history), 0);
	model_check(model);
}

Test(leases, none_is_told_early_or_twice_and_none_is_forgotten, .init = begin, .fini = end)
{
	struct model model = {0};
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, seed_or(20261125));
	restart();
	for (i = 0; i < 50000; i++) {
		model_step(&model, &rng);
	}
	blx__leases_pass(&leases, 5000 * MS);
	model.now += 5000 * MS;
	model_check(&model);
	model_check(&model);
	for (i = 0; i < IDS; i++) {
		cr_assert(model.until[i] == 0 || model.told[i], "%u", i);
	}
}
