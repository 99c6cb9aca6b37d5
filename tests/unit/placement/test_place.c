/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/rng.h"
#include "placement/place.h"
#include "store/record/table/fields.h"
#include "support/test.h"

#include <blixard/placement.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static blx_place_model *model;
static struct blx__constraint constraints[BLX__CONSTRAINTS_MAX];
static size_t constraints_count;
static struct blx__place_request request;
static blx_error error;

static void begin(void)
{
	cr_assert_eq(blx_place_model_create(&model), 0);
	request = (struct blx__place_request){.constraints = constraints};
	constraints_count = 0;
	blx_error_init(&error);
}

static void end(void)
{
	blx_place_model_free(model);
}

/* "label=value", "+capability", "!taint", "zone:z" with blanks between. */
static struct blx__host info_of(int64_t cpu, int64_t memory, const char *traits)
{
	struct blx__host info = {.cpu = cpu, .memory = memory};
	char text[256];
	char *rest = text;
	char *word;

	(void)snprintf(text, sizeof text, "%s", traits);
	while ((word = strtok_r(rest, " ", &rest)) != NULL) {
		char *equals = strchr(word, '=');

		if (word[0] == '+') {
			(void)strcpy(info.capabilities[info.capabilities_count++], word + 1);
		} else if (word[0] == '!') {
			(void)strcpy(info.taints[info.taints_count++], word + 1);
		} else if (strncmp(word, "zone:", 5) == 0) {
			(void)strcpy(info.zone, word + 5);
		} else if (equals != NULL) {
			*equals = '\0';
			(void)strcpy(info.labels[info.labels_count].key, word);
			(void)strcpy(info.labels[info.labels_count++].value, equals + 1);
		}
	}
	return info;
}

static void node(const char *name, int64_t cpu, int64_t memory, const char *traits)
{
	struct blx__host info = info_of(cpu, memory, traits);

	cr_assert_eq(blx__model_add_node(model, name, &info), 0);
}

static void use(const char *on, const char *name, const char *group, int64_t cpu, int64_t memory)
{
	struct blx__place_use one = {.name = name, .group = group, .cpu = cpu, .memory = memory};

	cr_assert_eq(blx__model_add_use(model, on, &one), 0);
}

static void want(int kind, const char *key, const char *values, int64_t limit)
{
	struct blx__constraint *one = &constraints[constraints_count++];
	char text[256];
	char *rest = text;
	char *word;

	*one = (struct blx__constraint){.kind = kind, .limit = limit};
	(void)snprintf(one->key, sizeof one->key, "%s", key);
	(void)snprintf(text, sizeof text, "%s", values);
	while ((word = strtok_r(rest, " ", &rest)) != NULL) {
		(void)strcpy(one->values[one->values_count++], word);
	}
}

/* The choice skips nodes, but must be what a comparison of all verdicts gives. */
static void check_choice(const blx_place_plan *plan)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	blx_place_verdict best = {.reasons = SIZE_MAX};
	int64_t at = -1;
	size_t i;

	for (i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (verdict.reasons < best.reasons ||
			(verdict.fits && verdict.score > best.score)) {
			best = verdict;
			at = (int64_t)i;
		}
	}
	cr_assert_eq(blx_place_plan_node(plan), best.fits ? best.node : NULL);
	cr_assert_eq(blx_place_plan_nearest(plan), best.fits ? -1 : at);
}

/* The node chosen, or why each will not do: "a: reason; reason. b: reason." */
static const char *place(void)
{
	static char text[4096];
	char reason[BLX_PLACE_REASON_SIZE];
	blx_place_verdict verdict = {.size = sizeof verdict};
	blx_place_plan *plan;
	size_t i;
	size_t k;
	int rv;

	request.constraints_count = constraints_count;
	rv = blx__place(model, &request, &plan, &error);
	check_choice(plan);
	constraints_count = 0;
	text[0] = '\0';
	if (rv == 0) {
		(void)snprintf(text, sizeof text, "%s", blx_place_plan_node(plan));
	}
	for (i = 0; rv == BLX_ENOPLACE && i < blx_place_plan_count(plan); i++) {
		cr_assert_eq(blx_place_plan_at(plan, i, &verdict), 0);
		(void)snprintf(text + strlen(text), sizeof text - strlen(text),
			"%s%s:", i > 0 ? " " : "", verdict.node);
		for (k = 0; k < verdict.reasons; k++) {
			cr_assert_eq(blx_place_plan_reason(plan, i, k, reason), 0);
			(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s %s",
				k > 0 ? ";" : "", reason);
		}
		cr_assert_eq(blx_place_plan_reason(plan, i, k, reason), BLX_EINVAL);
		(void)strcat(text, ".");
	}
	if (rv != 0 && rv != BLX_ENOPLACE) {
		(void)snprintf(text, sizeof text, "%s", blx_err_name(rv));
	}
	blx_place_plan_free(plan);
	return text;
}

Test(place, where_most_is_left_and_of_equals_the_first_by_name, .init = begin, .fini = end)
{
	node("c", 4000, 4096, "");
	node("a", 4000, 4096, "");
	node("b", 8000, 8192, "");
	request.cpu = 1000;
	request.memory = 1024;
	cr_assert_str_eq(place(), "b");
	use("b", "x", NULL, 6000, 6144);
	cr_assert_str_eq(place(), "a");
	request.strategy = BLX_PLACE_BIN_PACK;
	cr_assert_str_eq(place(), "b");
	request.strategy = BLX_PLACE_FIRST_FIT;
	cr_assert_str_eq(place(), "a");
	request.memory = 2049;
	request.strategy = BLX_PLACE_BIN_PACK;
	cr_assert_str_eq(place(), "a", "it does not fit on b");
}

Test(place, what_reserves_nothing_goes_where_the_fewest_run, .init = begin, .fini = end)
{
	node("a", 4000, 4096, "");
	node("b", 4000, 4096, "");
	use("a", "db", NULL, 1000, 1024);
	cr_assert_str_eq(place(), "b");
	use("b", "x", NULL, 0, 0);
	cr_assert_str_eq(place(), "b", "as many run there, and more is free");
	use("b", "y", NULL, 0, 0);
	cr_assert_str_eq(place(), "a");
	request.name = "y";
	cr_assert_str_eq(place(), "b", "it does not count itself");
	request.name = NULL;
	request.memory = 1;
	cr_assert_str_eq(place(), "b");
}

Test(place, every_reason_is_told, .init = begin, .fini = end)
{
	struct blx__host info = info_of(1000, 512, "!gpu !old");

	info.status = BLX_HOST_FAILED;
	info.health = BLX_HEALTH_FAILED;
	cr_assert_eq(blx__model_add_node(model, "n", &info), 0);
	use("n", "x", NULL, 900, 500);
	request.cpu = 200;
	request.memory = 100;
	want(BLX__CONSTRAINT_TOLERATE, "", "old", 0);
	want(BLX__CONSTRAINT_NEEDS, "", "kvm", 0);
	cr_assert_str_eq(place(),
		"n: is Failed; its health is Failed; has 100 of cpu left, 200 needed; has 12 MiB "
		"of memory left, 100 needed; has taints that are not tolerated: gpu; has not all "
		"of the capabilities: kvm.");
	cr_assert_not_null(strstr(error.message, "No suitable nodes available"));
}

Test(place, draining_takes_nothing_more, .init = begin, .fini = end)
{
	struct blx__host info = info_of(1000, 512, "");

	info.draining = 1;
	cr_assert_eq(blx__model_add_node(model, "n", &info), 0);
	cr_assert_str_eq(place(), "n: is Draining.");
	info.draining = 0;
	info.health = BLX_HEALTH_DEGRADED;
	cr_assert_eq(blx__model_add_node(model, "n", &info), 0);
	cr_assert_str_eq(place(), "n");
}

Test(place, constraints_on_the_node_itself, .init = begin, .fini = end)
{
	node("a", 1, 1, "disk=ssd +kvm +nix");
	node("b", 1, 1, "disk=hdd +kvm");
	node("c", 1, 1, "zone:z");
	want(BLX__CONSTRAINT_ON_NODE, "", "b c", 0);
	cr_assert_str_eq(place(), "b");
	want(BLX__CONSTRAINT_NOT_ON_NODE, "", "a b", 0);
	cr_assert_str_eq(place(), "c");
	want(BLX__CONSTRAINT_NEEDS, "", "kvm nix", 0);
	cr_assert_str_eq(place(), "a");
	want(BLX__CONSTRAINT_LABEL_IN, "disk", "hdd tape", 0);
	cr_assert_str_eq(place(), "b");
	want(BLX__CONSTRAINT_LABEL_NOT_IN, "disk", "hdd ssd", 0);
	cr_assert_str_eq(place(), "c", "one without the label does");
	want(BLX__CONSTRAINT_LABEL_ABSENT, "disk", "", 0);
	cr_assert_str_eq(place(), "c");
	want(BLX__CONSTRAINT_LABEL_EXISTS, "disk", "", 0);
	want(BLX__CONSTRAINT_LABEL_ABSENT, "disk", "", 0);
	cr_assert_str_eq(place(),
		"a: has the label disk, which must be absent. "
		"b: has the label disk, which must be absent. c: lacks the label disk.");
	want(BLX__CONSTRAINT_LABEL_IN, "zone", "z", 0);
	cr_assert_str_eq(place(), "c");
	want(BLX__CONSTRAINT_LABEL_IN, "disk", "tape", 0);
	want(BLX__CONSTRAINT_ON_NODE, "", "nowhere", 0);
	cr_assert_str_eq(place(), "a: its label disk is \"ssd\", and not one of: tape; is not "
				  "among the allowed nodes: nowhere. "
				  "b: its label disk is \"hdd\", and not one of: tape; is not "
				  "among the allowed nodes: nowhere. "
				  "c: its label disk is \"\", and not one of: tape; is not among "
				  "the allowed nodes: nowhere.");
}

Test(place, taints_repel_unless_they_are_tolerated, .init = begin, .fini = end)
{
	node("a", 1, 1, "!gpu");
	cr_assert_str_eq(place(), "a: has taints that are not tolerated: gpu.");
	want(BLX__CONSTRAINT_TOLERATE, "", "gpu other", 0);
	cr_assert_str_eq(place(), "a");
}

Test(place, constraints_on_what_is_there, .init = begin, .fini = end)
{
	node("a", 100, 100, "");
	node("b", 100, 100, "");
	use("a", "db", "g", 1, 1);
	use("a", "db2", "g", 1, 1);
	want(BLX__CONSTRAINT_APART_FROM, "", "db nothing", 0);
	cr_assert_str_eq(place(), "b");
	want(BLX__CONSTRAINT_TOGETHER_WITH, "", "db db2", 0);
	cr_assert_str_eq(place(), "a");
	want(BLX__CONSTRAINT_TOGETHER_WITH, "", "db nothing", 0);
	cr_assert_str_eq(place(), "a: has not on it all of: db, nothing. b: has not on it all of: "
				  "db, nothing.");
	want(BLX__CONSTRAINT_MAX_PER_NODE, "g", "", 2);
	cr_assert_str_eq(place(), "b");
	want(BLX__CONSTRAINT_MAX_PER_NODE, "g", "", 2);
	want(BLX__CONSTRAINT_ON_NODE, "", "a", 0);
	cr_assert_not_null(strstr(place(), "a: has 2 of the group g, and 2 are allowed."));
	request.name = "db2";
	want(BLX__CONSTRAINT_MAX_PER_NODE, "g", "", 2);
	want(BLX__CONSTRAINT_ON_NODE, "", "a", 0);
	cr_assert_str_eq(place(), "a", "it does not count against itself");
}

Test(place, a_group_is_spread_over_the_values_of_a_label, .init = begin, .fini = end)
{
	node("a1", 100, 100, "zone:a");
	node("a2", 100, 100, "zone:a");
	node("b1", 100, 100, "zone:b");
	node("none", 1000, 1000, "");
	request.group = "g";
	use("a1", "g1", "g", 1, 1);
	want(BLX__CONSTRAINT_SPREAD, "zone", "", 1);
	cr_assert_str_eq(place(), "b1");
	use("b1", "g2", "g", 1, 1);
	want(BLX__CONSTRAINT_SPREAD, "zone", "", 1);
	cr_assert_str_eq(place(), "a2");
	use("a2", "g3", "g", 1, 1);
	want(BLX__CONSTRAINT_SPREAD, "zone", "", 1);
	want(BLX__CONSTRAINT_NOT_ON_NODE, "", "b1", 0);
	cr_assert_not_null(strstr(place(), "a1: its label zone is \"a\", where with this one"));
}

Test(place, what_is_on_a_node_already_is_not_in_its_own_way, .init = begin, .fini = end)
{
	node("a", 100, 100, "");
	use("a", "x", NULL, 80, 80);
	use("a", "x", NULL, 60, 90);
	request.name = "x";
	request.cpu = 100;
	request.memory = 100;
	cr_assert_str_eq(place(), "a", "a reservation and what it is for count once");
	request.name = "y";
	cr_assert_str_eq(place(), "a: has 20 of cpu left, 100 needed; has 10 MiB of memory left, "
				  "100 needed.");
}

Test(place, what_is_wrong_is_refused, .init = begin, .fini = end)
{
	node("a", 100, 100, "");
	request.cpu = -1;
	cr_assert_str_eq(place(), "BLX_EINVAL");
	request.cpu = 0;
	request.strategy = 3;
	cr_assert_str_eq(place(), "BLX_EINVAL");
	request.strategy = 0;
	want(99, "", "x", 0);
	cr_assert_str_eq(place(), "BLX_EINVAL");
	want(BLX__CONSTRAINT_SPREAD, "zone", "", 0);
	cr_assert_str_eq(place(), "BLX_EINVAL");
	want(BLX__CONSTRAINT_LABEL_IN, "", "x", 0);
	cr_assert_str_eq(place(), "BLX_EINVAL");
	want(BLX__CONSTRAINT_ON_NODE, "", "", 0);
	cr_assert_str_eq(place(), "BLX_EINVAL");
	cr_assert_eq(blx_place_model_remove_node(model, "x"), BLX_ENOENT);
	cr_assert_eq(blx_place_model_remove_node(model, "a"), 0);
	cr_assert_str_eq(place(), "");
}

Test(place, uses_can_be_listed_and_removed, .init = begin, .fini = end)
{
	blx_place_use one = BLX_PLACE_USE_INIT;

	node("a", 1000, 1000, "");
	use("a", "x", "g", 600, 10);
	use("a", "y", NULL, 300, 20);
	cr_assert_eq(blx_place_model_use_at(model, "a", 0, &one), 0);
	cr_assert(strcmp(one.name, "x") == 0 && strcmp(one.group, "g") == 0 && one.cpu == 600);
	cr_assert_eq(blx_place_model_use_at(model, "a", 2, &one), BLX_EINVAL);
	cr_assert_eq(blx_place_model_use_at(model, "b", 0, &one), BLX_ENOENT);
	request.cpu = 700;
	cr_assert_str_eq(place(), "a: has 100 of cpu left, 700 needed.");

	cr_assert_eq(blx_place_model_remove_use(model, "b", "x", &error), BLX_ENOENT);
	cr_assert_eq(blx_place_model_remove_use(model, "a", "g", &error), BLX_ENOENT);
	cr_assert_eq(blx_place_model_remove_use(model, "a", "", &error), BLX_ENOENT);
	cr_assert_eq(blx_place_model_remove_use(model, "a", one.name, &error), 0);
	cr_assert_str_eq(place(), "a");
	cr_assert_eq(blx_place_model_use_at(model, "a", 0, &one), 0);
	cr_assert(strcmp(one.name, "y") == 0 && one.group == NULL && one.memory == 20);
}

Test(place, uses_whose_sum_overflows_do_not_free_a_node, .init = begin, .fini = end)
{
	blx_place_use all = {.size = sizeof all, .name = "x", .cpu = INT64_MAX};

	node("a", 1000, 1000, "");
	cr_assert_eq(blx_place_model_add_use(model, "a", &all, &error), 0);
	all.name = "y";
	cr_assert_eq(blx_place_model_add_use(model, "a", &all, &error), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "overflow"), "%s", error.message);
	request.cpu = 1;
	cr_assert_str_neq(place(), "a");
}

Test(place, removed_uses_leave_no_names_behind, .init = begin, .fini = end)
{
	blx_place_use kept = BLX_PLACE_USE_INIT;
	blx_place_move move = BLX_PLACE_MOVE_INIT;
	blx_place_moves *moves = NULL;
	char name[32];

	node("a", 1000, 1000, "");
	node("b", 1000, 1000, "");
	kept.name = "kept";
	kept.group = "group";
	kept.constraints = "[{\"kind\":\"capability\",\"values\":[\"gpu\"]}]";
	cr_assert_eq(blx_place_model_add_use(model, "a", &kept, &error), 0);
	for (int i = 0; i < 5000; i++) {
		(void)snprintf(name, sizeof name, "room-%d", i);
		use("b", name, NULL, 1, 1);
		cr_assert_eq(blx_place_model_remove_use(model, "b", name, &error), 0);
	}
	cr_assert_lt(model->words.count, 200);
	cr_assert_eq(blx_place_model_use_at(model, "a", 0, &kept), 0);
	cr_assert_str_eq(kept.group, "group");
	cr_assert_eq(blx_place_what_if(model, (const char *[]){"a"}, 1, 0, &moves, &error), 0);
	cr_assert_eq(blx_place_moves_at(moves, 0, &move), 0);
	cr_assert_str_eq(move.name, "kept");
	cr_assert_not_null(strstr(move.why, "gpu"), "%s", move.why);
	blx_place_moves_free(moves);
}

Test(place, a_node_that_is_set_keeps_its_uses, .init = begin, .fini = end)
{
	static const char json[] = "{\"cpu\":2000}";
	blx_place_node there = BLX_PLACE_NODE_INIT;
	blx_record *host = NULL;

	node("a", 1000, 1000, "");
	use("a", "x", NULL, 600, 0);
	cr_assert_eq(blx_record_create(BLX_RECORD_HOST, json, strlen(json), &host, &error), 0);
	cr_assert_eq(blx_place_model_set_node(model, "a", host, &error), 0);
	cr_assert_eq(blx_place_model_set_node(model, "b", host, &error), 0);
	blx_record_free(host);
	cr_assert_eq(blx_place_model_nodes(model), 2);
	cr_assert_eq(blx_place_model_node_at(model, 0, &there), 0);
	cr_assert(there.uses == 1 && there.cpu_free == 1400);
}

Test(place, a_plan_can_be_read_after_its_model_has_changed, .init = begin, .fini = end)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	blx_place_plan *plan;

	node("b", 4000, 4096, "zone:x");
	want(BLX__CONSTRAINT_SPREAD, "zone", "", 1);
	request.constraints_count = constraints_count;
	request.cpu = 3000;
	cr_assert_eq(blx__place(model, &request, &plan, NULL), 0);
	use("b", "web", NULL, 3000, 0);
	node("a", 4000, 4096, "zone:y");

	cr_assert_str_eq(blx_place_plan_node(plan), "b");
	cr_assert_eq(blx_place_plan_at(plan, 0, &verdict), 0);
	cr_assert(verdict.fits);
	cr_assert_eq(blx_place_plan_at(plan, 1, &verdict), 0);
	cr_assert_not(verdict.fits);
	blx_place_plan_free(plan);
}

/* ---- the order in which a model is made does not matter ------------------------------------- */

Test(place, any_order_gives_the_same_plan)
{
	const char *seed = getenv("BLX_SEED");
	struct blx__rng rng;
	unsigned round;

	blx__rng_init(&rng, seed != NULL ? strtoull(seed, NULL, 0) : 20261125);
	for (round = 0; round < 300; round++) {
		unsigned order[20];
		char first[4096];
		unsigned again;
		uint64_t traits = blx__rng_u64(&rng);
		unsigned i;

		for (again = 0; again < 2; again++) {
			begin();
			for (i = 0; i < 20; i++) {
				order[i] = i;
			}
			for (i = 19; again > 0 && i > 0; i--) {
				unsigned k = (unsigned)blx__rng_below(&rng, i + 1);
				unsigned other = order[i];

				order[i] = order[k];
				order[k] = other;
			}
			for (i = 0; i < 20; i++) {
				char name[16];
				unsigned n = order[i];

				(void)snprintf(name, sizeof name, "n%02u", n);
				node(name, 100 + (int64_t)(traits >> n & 3) * 10, 100,
					(traits >> (n + 9) & 1) != 0 ? "zone:a !t" : "zone:b +c");
				use(name, "u", (traits >> n & 4) != 0 ? "g" : "h",
					(int64_t)(traits >> (n + 20) & 63), 10);
			}
			request.group = "g";
			request.cpu = 60;
			want(BLX__CONSTRAINT_SPREAD, "zone", "", 1 + (int64_t)(traits & 3));
			want(BLX__CONSTRAINT_MAX_PER_NODE, "g", "", 1);
			if ((traits & 8) != 0) {
				want(BLX__CONSTRAINT_TOLERATE, "", "t", 0);
			}
			if (again == 0) {
				(void)snprintf(first, sizeof first, "%s", place());
			} else {
				cr_assert_str_eq(place(), first);
			}
			end();
		}
	}
}

/* ---- what is free ------------------------------------------------------------------- */

static void take(int kind, const char *name, int64_t cpu, int64_t memory)
{
	static const char *const states[BLX_RECORD_KINDS] = {
		[BLX_RECORD_SERVICE] = "\"state\":\"Running\",\"node\":\"n\"",
		[BLX_RECORD_RESERVATION] = "\"state\":\"Bound\",\"node\":\"n\"",
		[BLX_RECORD_VM] = "\"state\":\"Running\",\"host_node\":\"n\""};
	char json[256];
	char key[128];
	int len = snprintf(json, sizeof json, "{%s,\"cpu\":%lld,\"memory\":%lld}", states[kind],
		(long long)cpu, (long long)memory);
	int key_len = snprintf(key, sizeof key, "%s%c%s", blx__record_of(kind)->dir, 0, name);

	cr_assert_eq(
		blx__model_take(model, (const uint8_t *)key, (size_t)key_len, json, (size_t)len, 1),
		0);
}

/* In any order, of few names: each service and each machine counts, and a reservation of the
 * name as far as it is larger than they are. */
static void free_of_seed(uint64_t seed)
{
	static const int kinds[] = {BLX_RECORD_RESERVATION, BLX_RECORD_SERVICE, BLX_RECORD_VM};
	blx_place_node there = {.size = sizeof there};
	int64_t amounts[8][3] = {{0}};
	bool known[8][3] = {{false}};
	struct blx__rng rng;
	int64_t used = 0;
	int i;

	blx__rng_init(&rng, seed);
	begin();
	node("n", 4000, 4000, "");
	for (i = 0; i < 16; i++) {
		unsigned name = (unsigned)blx__rng_below(&rng, 8);
		unsigned kind = (unsigned)blx__rng_below(&rng, 3);
		char text[8];

		if (known[name][kind]) {
			continue;
		}
		known[name][kind] = true;
		amounts[name][kind] = (int64_t)blx__rng_below(&rng, 1000);
		(void)snprintf(text, sizeof text, "x%u", name);
		take(kinds[kind], text, amounts[name][kind], 2 * amounts[name][kind]);
	}
	for (i = 0; i < 8; i++) {
		int64_t runs = amounts[i][1] + amounts[i][2];

		used += amounts[i][0] > runs ? amounts[i][0] : runs;
	}
	cr_assert_eq(blx_place_model_node_at(model, 0, &there), 0);
	cr_assert_eq(there.cpu_free, used < 4000 ? 4000 - used : 0, "seed %llu",
		(unsigned long long)seed);
	cr_assert_eq(there.memory_free, 2 * used < 4000 ? 4000 - 2 * used : 0, "seed %llu",
		(unsigned long long)seed);
	end();
}

Test(place, what_is_free_is_never_negative_and_counts_nothing_twice)
{
	uint64_t seed;

	for (seed = 1; seed <= 2000; seed++) {
		free_of_seed(seed);
	}
}

Test(place, a_label_without_a_key_does_not_make_the_model_unreadable)
{
	static const uint8_t key[] = ":nodes\0n";
	static const char json[] = "{\"labels\":{\"\":\"x\"}}";

	begin();
	cr_assert_eq(blx__model_take(model, key, sizeof key - 1, json, strlen(json), 1), 0);
	cr_assert_eq(blx_place_model_nodes(model), 1);
	end();
}
