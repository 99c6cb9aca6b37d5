/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/reconcile.h"
#include "core/base/mem.h"
#include "workload/leader/decide/health.h"
#include "store/record/table/fields.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define MS INT64_C(1000000)
#define S  INT64_C(1000000000)

static int at(int64_t age_ns)
{
	struct blx__health_limits limits = {5 * S, 30 * S};

	return blx__health_of(&limits, age_ns);
}

Test(health, the_thresholds_are_exact)
{
	cr_assert_eq(at(0), BLX_HEALTH_HEALTHY);
	cr_assert_eq(at(4999 * MS), BLX_HEALTH_HEALTHY);
	cr_assert_eq(at(5000 * MS - 1), BLX_HEALTH_HEALTHY);
	cr_assert_eq(at(5000 * MS), BLX_HEALTH_DEGRADED);
	cr_assert_eq(at(29999 * MS), BLX_HEALTH_DEGRADED);
	cr_assert_eq(at(30000 * MS - 1), BLX_HEALTH_DEGRADED);
	cr_assert_eq(at(30000 * MS), BLX_HEALTH_FAILED);
	cr_assert_eq(at(INT64_MAX), BLX_HEALTH_FAILED);
}

static bool change(int64_t age_ns, struct blx__host *info)
{
	struct blx__health_limits limits = {5 * S, 30 * S};

	struct blx__node_heard heard = {.age_ns = age_ns};

	return blx__health_change(&limits, &heard, 1000 * S, info);
}

Test(health, draining_outlives_what_health_does_to_the_status)
{
	static struct blx__host info;

	cr_assert_not(change(0, &info));
	cr_assert(change(5 * S, &info));
	cr_assert_eq(info.health, BLX_HEALTH_DEGRADED);
	cr_assert_eq(info.status, BLX_HOST_ACTIVE);
	cr_assert_eq(info.last_heartbeat, 995);
	cr_assert_eq(info.timestamp, 1000 * S);
	cr_assert_not(change(6 * S, &info), "only what changes is told");
	info.draining = 1;
	cr_assert(change(6 * S, &info));
	cr_assert_eq(info.status, BLX_HOST_DRAINING);
	cr_assert(change(30 * S, &info));
	cr_assert_eq(info.status, BLX_HOST_FAILED);
	cr_assert(change(0, &info));
	cr_assert_eq(info.health, BLX_HEALTH_HEALTHY);
	cr_assert_eq(info.status, BLX_HOST_DRAINING);
}

Test(health, whom_an_operator_gave_up_is_failed_though_healthy)
{
	static struct blx__host info;

	info.evicted = 1;
	cr_assert(change(0, &info));
	cr_assert_eq(info.health, BLX_HEALTH_HEALTHY);
	cr_assert_eq(info.status, BLX_HOST_FAILED);
	info.evicted = 0;
	info.draining = 1;
	cr_assert(change(0, &info));
	cr_assert_eq(info.status, BLX_HOST_DRAINING);
}

Test(health, a_host_whose_lease_is_not_kept_is_failed_when_one_would_be_over)
{
	struct blx__health_limits limits = {5 * S, 30 * S};
	struct blx__node_heard heard = {.kept_ago_ns = 40 * S - 1};
	static struct blx__host info;

	info.lease = 40000;
	cr_assert_not(blx__health_change(&limits, &heard, 1000 * S, &info));
	heard.kept_ago_ns++;
	cr_assert(blx__health_change(&limits, &heard, 1000 * S, &info));
	cr_assert_eq(info.status, BLX_HOST_FAILED);
	info.lease = 0;
	cr_assert(blx__health_change(&limits, &heard, 1000 * S, &info), "it takes none");
	cr_assert_eq(info.status, BLX_HOST_ACTIVE);
}

Test(health, when_it_was_heard_last_never_goes_back)
{
	struct blx__health_limits limits = {5 * S, 30 * S};
	struct blx__node_heard heard = {.age_ns = 6 * S};
	static struct blx__host info;

	info.last_heartbeat = 998;
	cr_assert(blx__health_change(&limits, &heard, 1000 * S, &info));
	cr_assert_eq(info.last_heartbeat, 998);
	heard = (struct blx__node_heard){.never = true, .age_ns = 30 * S};
	cr_assert(blx__health_change(&limits, &heard, 2000 * S, &info));
	cr_assert_eq(info.last_heartbeat, 998, "of a time before it is not known");
}

/* ---- the leader's loop, with a world of its own ------------------------------------------ */

struct world {
	struct blx__reconcile reconcile;
	struct blx__tree *tree;
	uint64_t revision;
	uint64_t mono_ns;
	int64_t wall_ns;
	uint64_t heard_ns; /* of "n" */
	uint64_t kept_ns;  /* likewise */
	unsigned pending;  /* submitted and not ended */
	unsigned submits;
	bool lose;                             /* what is submitted fails */
	bool departed;                         /* "n" is no member any more */
	bool joined;                           /* and another has its name */
	uint64_t paused_ns;                    /* leader time is behind mono_ns by this */
	struct blx__recorded_silence recorded; /* of "n" */
};

static struct world world;

static uint64_t mono_ns(void *data)
{
	(void)data;
	return world.mono_ns;
}

static uint64_t leader_ns(void *data)
{
	(void)data;
	return world.mono_ns - world.paused_ns;
}

static int64_t wall_ns(void *data)
{
	(void)data;
	return world.wall_ns;
}

static struct blx__image *pin(void *data)
{
	struct blx__image_meta meta = {.revision = world.revision, .index = 1, .term = 1};
	struct blx__image_builder *builder;
	struct blx__image *image;
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, world.tree, NULL, 0);

	(void)data;
	cr_assert_eq(blx__image_builder_create(&meta, &builder), 0);
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		struct blx__image_item copy = {.key = blx__item_key(item),
			.key_len = item->key_len,
			.value = blx__item_value(item),
			.value_len = item->value_len,
			.create_revision = item->create_revision,
			.mod_revision = item->mod_revision,
			.version = item->version};

		cr_assert_eq(blx__image_builder_add_item(builder, &copy), 0);
	}
	cr_assert_eq(blx__image_builder_finish(builder, &image), 0);
	blx__image_builder_destroy(builder);
	return image;
}

static uint64_t member(const char *name, uint64_t *ret_heard_ns, void *data)
{
	bool is = strcmp(name, "n") == 0 && (!world.departed || world.joined);

	(void)data;
	if (strcmp(name, "m") == 0) {
		*ret_heard_ns = world.mono_ns;
		return 3;
	}
	*ret_heard_ns = is ? world.heard_ns : 0;
	return !is ? 0 : world.joined ? 2 : 1;
}

static uint64_t kept_ns(const char *name, void *data)
{
	(void)data;
	return strcmp(name, "n") == 0 ? world.kept_ns : 0;
}

static struct blx__recorded_silence recorded(const char *name, void *data)
{
	(void)data;
	return strcmp(name, "n") == 0 ? world.recorded : (struct blx__recorded_silence){0};
}

static bool submit(const struct blx__txn *txn, const char *from, void *data)
{
	(void)from;
	(void)data;
	if (!world.lose) {
		cr_assert_eq(tree_apply(&world.tree, txn, ++world.revision), 0);
	}
	world.pending++;
	world.submits++;
	return true;
}

static const struct blx__reconcile_ops ops = {.mono_ns = mono_ns,
	.leader_ns = leader_ns,
	.wall_ns = wall_ns,
	.pin = pin,
	.member = member,
	.kept_ns = kept_ns,
	.recorded = recorded,
	.submit = submit};

static void put(const char *key, size_t key_len, const char *value)
{
	struct blx__item *item = blx__item_create(key, key_len, value, strlen(value));

	item->create_revision = item->mod_revision = ++world.revision;
	item->version = 1;
	cr_assert_eq(blx__tree_put(&world.tree, item), 0);
}

static void begin(void)
{
	world = (struct world){.mono_ns = 1000 * S, .wall_ns = 5000 * S, .heard_ns = 1000 * S};
	cr_assert_eq(blx__tree_create(&world.tree), 0);
	put(":nodes\0n", 8, "{\"status\":\"Active\",\"cpu\":4,\"member\":1}");
	blx__reconcile_init(&world.reconcile, &ops, NULL);
}

static void end(void)
{
	blx__reconcile_finish(&world.reconcile);
	blx__tree_unref(world.tree);
}

/* So much later, with ticks all the time. */
static void pass(int64_t ns, uint64_t term)
{
	uint64_t until = world.mono_ns + (uint64_t)ns;

	while (world.mono_ns < until) {
		uint64_t step = until - world.mono_ns < (uint64_t)(100 * MS) ? until - world.mono_ns
									     : (uint64_t)(100 * MS);

		world.mono_ns += step;
		world.paused_ns += term == 0 ? step : 0;
		world.wall_ns += (int64_t)step;
		blx__reconcile_tick(&world.reconcile, term);
		for (; world.pending > 0; world.pending--) {
			blx__reconcile_ended(&world.reconcile, world.lose ? BLX_ENOTLEADER : 0);
		}
	}
}

static struct blx__health_facts facts_of(const char *key, size_t key_len)
{
	const struct blx__item *item = blx__tree_get(world.tree, (const uint8_t *)key, key_len);
	static struct blx__host info;

	cr_assert_eq(blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			     item->value_len, &info, NULL),
		0);
	blx__free(info.extra);
	return blx__health_facts_of(&info);
}

static int health_of(const char *key, size_t key_len)
{
	return facts_of(key, key_len).health;
}

Test(reconcile, a_change_is_one_entry_and_nothing_else_is, .init = begin, .fini = end)
{
	blx__reconcile_tick(&world.reconcile, 1);
	while (world.mono_ns < 1060 * (uint64_t)S) {
		world.heard_ns = world.mono_ns;
		pass(100 * MS, 1);
	}
	cr_assert_eq(world.submits, 0, "a minute of idleness");
	pass(4 * S, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_HEALTHY);
	pass(2 * S, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_DEGRADED);
	pass(26 * S, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_FAILED);
	pass(100 * S, 1);
	cr_assert_eq(world.submits, 2);
	world.heard_ns = world.mono_ns;
	pass(1 * S + 100 * MS, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_HEALTHY);
	cr_assert_eq(world.submits, 3);
}

Test(reconcile, a_node_of_no_member_is_failed_as_one_that_was_never_heard, .init = begin,
	.fini = end)
{
	put(":nodes\0other", 12, "{\"status\":\"Active\",\"cpu\":4}");
	blx__reconcile_tick(&world.reconcile, 1);
	while (world.mono_ns < 1031 * (uint64_t)S) {
		world.heard_ns = world.mono_ns;
		pass(100 * MS, 1);
	}
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_HEALTHY);
	cr_assert_eq(health_of(":nodes\0other", 12), BLX_HEALTH_FAILED);
}

Test(reconcile, the_node_of_a_member_that_left_goes_with_its_room_and_its_reservations,
	.init = begin, .fini = end)
{
	put(":capacity\0n", 11, "1");
	put(":reservations\0there", 19, "{\"node\":\"n\",\"state\":\"Bound\",\"cpu\":1}");
	put(":reservations\0elsewhere", 23, "{\"node\":\"m\",\"state\":\"Bound\",\"cpu\":1}");
	blx__reconcile_tick(&world.reconcile, 1);
	world.departed = true;
	pass(1100 * MS, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_FAILED);
	pass(2 * S, 1);
	cr_assert(blx__tree_get(world.tree, (const uint8_t *)":nodes\0n", 8) == NULL);
	cr_assert(blx__tree_get(world.tree, (const uint8_t *)":capacity\0n", 11) == NULL);
	cr_assert(blx__tree_get(world.tree, (const uint8_t *)":reservations\0there", 19) == NULL);
	cr_assert(
		blx__tree_get(world.tree, (const uint8_t *)":reservations\0elsewhere", 23) != NULL);
}

Test(reconcile, the_node_of_a_member_that_left_stays_while_a_service_may_run_there, .init = begin,
	.fini = end)
{
	put(":nodes\0n", 8, "{\"status\":\"Active\",\"cpu\":4,\"member\":1,\"lease\":2000}");
	put(":nodes\0m", 8,
		"{\"status\":\"Active\",\"cpu\":4,\"member\":3,\"lease\":9000}"); /* a place */
	put(":services\0web", 13,
		"{\"state\":\"Running\",\"node\":\"n\",\"wanted\":\"Running\",\"owner\":\"n\","
		"\"seen\":\"Running\",\"seen_node\":\"n\",\"epoch\":1,\"stop_agreed\":1000}");
	blx__reconcile_tick(&world.reconcile, 1);
	world.departed = true;
	/* (lease + 2 stops) * 5/4 and a second of margin: 6 s */
	pass(5900 * MS, 1);
	cr_assert(blx__tree_get(world.tree, (const uint8_t *)":nodes\0n", 8) != NULL);
	pass(2 * S, 1);
	cr_assert(blx__tree_get(world.tree, (const uint8_t *)":nodes\0n", 8) == NULL);
}

/* Or a member that joins under the name of the one before would never be a node. */
Test(reconcile, the_node_of_a_member_that_left_goes_also_where_its_service_has_no_other_place,
	.init = begin, .fini = end)
{
	put(":nodes\0n", 8, "{\"status\":\"Active\",\"cpu\":4,\"member\":1,\"lease\":2000}");
	put(":services\0web", 13,
		"{\"state\":\"Running\",\"node\":\"n\",\"wanted\":\"Running\",\"owner\":\"n\","
		"\"seen\":\"Running\",\"seen_node\":\"n\",\"epoch\":1,\"stop_agreed\":1000}");
	blx__reconcile_tick(&world.reconcile, 1);
	world.departed = true;
	pass(5900 * MS, 1);
	cr_assert(blx__tree_get(world.tree, (const uint8_t *)":nodes\0n", 8) != NULL);
	pass(4 * S, 1);
	cr_assert(blx__tree_get(world.tree, (const uint8_t *)":nodes\0n", 8) == NULL);
}

Test(reconcile, a_member_of_the_same_name_gets_the_node_when_nothing_can_run_there, .init = begin,
	.fini = end)
{
	const struct blx__item *item;
	struct blx__host info;

	put(":nodes\0n", 8, "{\"status\":\"Active\",\"zone\":\"z\",\"member\":1,\"lease\":2000}");
	put(":services\0web", 13,
		"{\"state\":\"Running\",\"node\":\"n\",\"wanted\":\"Running\",\"owner\":\"n\","
		"\"seen\":\"Running\",\"seen_node\":\"n\",\"epoch\":1,\"stop_agreed\":1000}");
	blx__reconcile_tick(&world.reconcile, 1);
	world.departed = world.joined = true;
	pass(5900 * MS, 1);
	item = blx__tree_get(world.tree, (const uint8_t *)":nodes\0n", 8);
	cr_assert_not_null(memmem(blx__item_value(item), item->value_len, "\"member\":1", 10));
	pass(4 * S, 1);
	item = blx__tree_get(world.tree, (const uint8_t *)":nodes\0n", 8);
	cr_assert_not_null(item);
	cr_assert_eq(blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			     item->value_len, &info, NULL),
		0);
	cr_assert_eq(info.member, 0);
	cr_assert_eq(info.lease, 0);
	cr_assert_eq(info.gone, 0);
	cr_assert_str_eq(info.zone, "z", "what an operator said of it stays");
	blx__free(info.extra);
}

Test(reconcile, without_a_checkpoint_a_new_leader_gives_the_whole_time, .init = begin, .fini = end)
{
	uint64_t term;

	world.heard_ns = 0;
	for (term = 1; term < 20; term++) {
		pass(4500 * MS, term);
	}
	cr_assert_eq(world.submits, 0, "many elections, and nobody is failed by them");
	pass(50 * S, 0);
	cr_assert_eq(world.submits, 0, "nor by who does not lead");
}

Test(reconcile, a_new_leader_keeps_a_node_failed_until_it_hears_it, .init = begin, .fini = end)
{
	put(":nodes\0other", 12, "{\"status\":\"Active\",\"cpu\":4}"); /* of no member */
	pass(32 * S, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_FAILED);
	cr_assert_eq(health_of(":nodes\0other", 12), BLX_HEALTH_FAILED);
	world.submits = 0;
	pass(10 * S, 2);
	world.heard_ns = 0;
	pass(10 * S, 3);
	cr_assert_eq(world.submits, 0);
	world.heard_ns = world.mono_ns;
	pass(1100 * MS, 3);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_HEALTHY);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_ACTIVE);
	cr_assert_eq(health_of(":nodes\0other", 12), BLX_HEALTH_FAILED);
}

Test(reconcile, a_new_leader_keeps_a_host_failed_until_it_renews, .init = begin, .fini = end)
{
	put(":nodes\0n", 8, "{\"status\":\"Failed\",\"member\":1,\"lease\":2000}");
	blx__reconcile_tick(&world.reconcile, 2);
	world.heard_ns = world.mono_ns;
	pass(2 * S, 2);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_HEALTHY);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_FAILED);
	world.kept_ns = world.mono_ns;
	pass(1100 * MS, 2);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_ACTIVE);
}

Test(reconcile, a_host_that_joins_an_old_leader_is_failed_until_it_renews, .init = begin,
	.fini = end)
{
	pass(40 * S, 1);
	put(":nodes\0n", 8, "{\"status\":\"Active\",\"member\":1,\"lease\":2000}");
	world.heard_ns = world.mono_ns;
	pass(1100 * MS, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_HEALTHY);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_FAILED);
	world.kept_ns = world.mono_ns;
	pass(1100 * MS, 1);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_ACTIVE);
}

Test(reconcile, a_jump_of_the_wall_clock_changes_nothing, .init = begin, .fini = end)
{
	blx__reconcile_tick(&world.reconcile, 1);
	world.heard_ns = world.mono_ns;
	world.wall_ns += 3600 * S;
	pass(3 * S, 1);
	world.wall_ns -= 7200 * S;
	pass(1 * S, 1);
	cr_assert_eq(world.submits, 0);
}

Test(reconcile, settings_hold_from_the_next_look_on, .init = begin, .fini = end)
{
	blx__reconcile_tick(&world.reconcile, 1);
	pass(1 * S, 1);
	cr_assert_eq(world.submits, 0);
	put(":config\0health.degraded_after", 29, "2s");
	pass(1100 * MS, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_DEGRADED);
	put(":config\0health.degraded_after", 29, "many");
	pass(1 * S, 1);
	cr_assert_eq(world.submits, 2, "what is no duration counts as not set");
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_HEALTHY);
}

Test(reconcile, what_was_lost_is_decided_again, .init = begin, .fini = end)
{
	blx__reconcile_tick(&world.reconcile, 1);
	world.lose = true;
	pass(8 * S, 1);
	cr_assert_geq(world.submits, 2);
	world.lose = false;
	pass(1100 * MS, 1);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_DEGRADED);
}

Test(reconcile, frequent_runs_share_many_nodes_and_miss_none, .init = begin, .fini = end)
{
	char key[16] = ":nodes";
	unsigned i;

	/* These come before "n", and are Failed already. */
	for (i = 0; i < 3000; i++) {
		put(key, 7 + (size_t)snprintf(key + 7, sizeof key - 7, "a%04u", i),
			"{\"status\":\"Failed\",\"health\":\"Failed\"}");
	}
	blx__reconcile_tick(&world.reconcile, 1);
	world.mono_ns += 30 * S;
	world.heard_ns = world.mono_ns - 3500 * MS;
	pass(100 * MS, 1);
	for (i = 0; i < 24; i++) {
		blx__reconcile_stir(&world.reconcile);
		pass(100 * MS, 1);
		cr_assert(i >= 13 || world.submits == 0);
	}
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_DEGRADED);
	cr_assert_eq(world.submits, 1);
}

/* ---- a change of the leader ---------------------------------------------------------------- */

static void begin_with_host(void)
{
	begin();
	put(":nodes\0n", 8, "{\"status\":\"Active\",\"cpu\":4,\"member\":1,\"lease\":10000}");
}

/* The checkpoints say that "n" has been silent for 20 s. */
static void inherit(void)
{
	world.heard_ns = 0;
	world.recorded.unrenewed_ns = world.recorded.unheard_ns = leader_ns(NULL) - 20 * S;
}

static uint64_t unrenewed_ns(void)
{
	return leader_ns(NULL) - blx__reconcile_unrenewed_since(&world.reconcile, "n");
}

TestSuite(checkpoint, .init = begin_with_host, .fini = end);

Test(checkpoint, the_wait_goes_on_but_not_while_nobody_leads)
{
	inherit();
	pass(7 * S, 0);
	blx__reconcile_tick(&world.reconcile, 2);
	pass(9 * S, 2);
	cr_assert_eq(unrenewed_ns(), 29 * S);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_ACTIVE);
	pass(S, 2);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_FAILED);
	cr_assert_eq(health_of(":nodes\0n", 8), BLX_HEALTH_FAILED);
}

Test(checkpoint, a_renewal_ends_the_silence_even_before_the_first_run)
{
	inherit();
	world.kept_ns = world.mono_ns - 1;
	blx__reconcile_tick(&world.reconcile, 2);
	pass(S, 2);
	cr_assert_eq(unrenewed_ns(), S + 1);
}

/* ---- a leader that loses its majority for a moment ----------------------------------------- */

/* The fence of "web" is (lease + 2 stops) * 5/4 and a second of margin: 63.5 s. */
static void begin_with_service(void)
{
	begin_with_host();
	put(":services\0web", 13,
		"{\"state\":\"Running\",\"node\":\"n\",\"wanted\":\"Running\",\"owner\":\"n\","
		"\"seen\":\"Running\",\"seen_node\":\"n\",\"epoch\":1,\"stop_agreed\":20000}");
	blx__reconcile_tick(&world.reconcile, 1);
}

static bool is_owned(void)
{
	const struct blx__item *item =
		blx__tree_get(world.tree, (const uint8_t *)":services\0web", 13);

	return memmem(blx__item_value(item), item->value_len, "\"owner\":\"n\"", 11) != NULL;
}

TestSuite(contact, .init = begin_with_service, .fini = end);

Test(contact, the_fence_pauses_and_goes_on)
{
	for (unsigned i = 0; i < 3; i++) {
		pass(20 * S, 1);
		pass(5 * S, 0);
	}
	pass(S, BLX__RECONCILE_REMOTE);
	pass(2 * S, 1);
	cr_assert(is_owned());
	cr_assert_eq(unrenewed_ns(), 63 * S);
	pass(2 * S, 1);
	cr_assert_not(is_owned());
}

Test(contact, a_renewal_in_the_gap_begins_the_fence_again)
{
	pass(40 * S, 1);
	pass(S, 0);
	world.kept_ns = leader_ns(NULL);
	pass(S, 0);
	pass(63 * S, 1);
	cr_assert(is_owned());
	pass(2 * S, 1);
	cr_assert_not(is_owned());
}

Test(contact, without_a_checkpoint_another_term_begins_the_fence_again)
{
	pass(40 * S, 1);
	pass(S, 0);
	pass(63 * S, 2);
	cr_assert(is_owned());
	pass(2 * S, 2);
	cr_assert_not(is_owned());
}

Test(contact, the_gap_is_not_held_against_a_host)
{
	pass(S, 1);
	pass(100 * S, 0);
	pass(4 * S, 1);
	cr_assert_eq(unrenewed_ns(), 5 * S);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_ACTIVE);
	cr_assert(is_owned());
}

Test(reconcile, a_short_failover_time_is_not_spent_between_runs, .init = begin, .fini = end)
{
	put(":config\0version", 15, "5");
	put(":config\0failover.time", 21, "3s");
	put(":nodes\0n", 8, "{\"status\":\"Active\",\"cpu\":4,\"member\":1,\"lease\":1500}");
	blx__reconcile_tick(&world.reconcile, 1);
	pass(1300 * MS, 1);
	world.kept_ns = world.heard_ns = world.mono_ns;
	pass(1900 * MS, 1);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_ACTIVE);
	pass(100 * MS, 1);
	cr_assert_eq(facts_of(":nodes\0n", 8).status, BLX_HOST_FAILED);
}
