/* SPDX-License-Identifier: Apache-2.0 */
/* Updates of a model by the public calls. */
#include "churn.h"
#include "one.h"
#include "placement/model.h"
#include "support/test.h"

#include <stdio.h>

static struct one one;
static blx_place_model *model;

static void begin(bool remote)
{
	one_init(&one, remote);
	cr_assert_eq(blx_place_model_create(&model), 0);
	(void)one_put(&one, "/:nodes/a", "{\"cpu\":1000,\"lease\":10000}");
}

static void end(void)
{
	blx_place_model_free(model);
	one_finish(&one);
}

/* Repeats until the leader has written nothing between the two reads. */
static void update(blx_client *client)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_place_model *fresh = NULL;

	opts.timeout_ms = ONE_LONG_MS;
	do {
		opts.min_revision = blx_place_model_revision(fresh);
		blx_place_model_free(fresh);
		cr_assert_eq(blx_place_model_update(client, &opts, model, &one.error), 0, "%s",
			one.error.message);
		cr_assert_geq(model->revision, opts.min_revision);
		cr_assert_eq(blx_place_model_read(client, &opts, &fresh, &one.error), 0);
	} while (fresh->revision != model->revision);
	churn_compare(model, fresh);
	blx_place_model_free(fresh);
}

/* Returns whether an update reads all records, which drops all words. */
static bool update_reads_all(blx_client *client)
{
	cr_assert_neq(blx__word_of(&model->words, "unused"), 0);
	update(client);
	return blx__word_find(&model->words, "unused") == 0;
}

static void follow_random_changes(bool remote)
{
	unsigned i;

	begin(remote);
	churn_begin();
	for (i = 0; i < 600; i++) {
		struct churn_change change = churn_next(4);

		/* The rules for records refuse some of these. */
		if (change.value[0] == '\0') {
			(void)blx_delete(one.client, change.path, NULL, NULL, NULL);
		} else {
			(void)one_own_ask(
				&one, blx_node_client(one.node), change.path, change.value);
		}
		if (churn_below(3) == 0) {
			churn_by_hand(model);
			update(one.client);
		}
	}
}

Test(place_model, an_updated_model_equals_a_fresh_one, .fini = end)
{
	follow_random_changes(false);
}

Test(place_model, an_updated_model_equals_a_fresh_one_behind_a_socket, .fini = end)
{
	follow_random_changes(true);
}

static void compare_node(const blx_place_model *folded, const blx_place_plan *plan,
	const blx_place_plan *whole_plan, size_t i)
{
	char reason[BLX_PLACE_REASON_SIZE];
	char whole_reason[BLX_PLACE_REASON_SIZE];
	size_t k = 0;

	cr_assert_eq(folded->nodes[i].cpu_used, model->nodes[i].cpu_used);
	cr_assert_eq(folded->nodes[i].memory_used, model->nodes[i].memory_used);
	for (; blx_place_plan_reason(whole_plan, i, k, whole_reason) == 0; k++) {
		cr_assert_eq(blx_place_plan_reason(plan, i, k, reason), 0, "%s", whole_reason);
		cr_assert_str_eq(reason, whole_reason);
	}
	cr_assert_eq(blx_place_plan_reason(plan, i, k, reason), BLX_EINVAL, "%s", reason);
}

/* Repeats until the leader has written nothing during the read. */
static void compare_for(const blx_place_request *request)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ONE_LONG_MS};
	blx_place_model *folded = NULL;
	blx_place_plan *whole_plan;
	blx_place_plan *plan;
	uint64_t revision;

	do {
		revision = model->revision;
		blx_place_model_free(folded);
		cr_assert_eq(
			blx_place_model_read_for(one.client, request, &opts, &folded, &one.error),
			0, "%s", one.error.message);
		cr_assert_eq(blx_place_model_update(one.client, &opts, model, &one.error), 0);
	} while (model->revision != revision);
	cr_assert_eq(blx_place(folded, request, &plan, NULL),
		blx_place(model, request, &whole_plan, NULL));
	cr_assert_not_null(plan, "%s", request->constraints);
	cr_assert_eq(folded->nodes_count, model->nodes_count);
	for (size_t i = 0; i < model->nodes_count; i++) {
		compare_node(folded, plan, whole_plan, i);
	}
	blx_place_plan_free(whole_plan);
	blx_place_plan_free(plan);
	blx_place_model_free(folded);
}

static void put_own(const char *path, const char *value)
{
	cr_assert_eq(one_own_ask(&one, blx_node_client(one.node), path, value), 0, "%s", path);
}

Test(place_model, a_model_for_a_request_gives_the_reasons_of_the_whole_one, .fini = end)
{
	static const char *const constraints[] = {NULL,
		"[{\"kind\":\"apart-from\",\"values\":[\"n0\",\"n2\"]}]",
		"[{\"kind\":\"together-with\",\"values\":[\"n3\"]}]",
		"[{\"kind\":\"max-per-node\",\"key\":\"t1\",\"limit\":1}]",
		"[{\"kind\":\"spread\",\"key\":\"node\",\"limit\":1}]"};

	begin(false);
	churn_begin();
	for (unsigned i = 0; i < 400; i++) {
		struct churn_change change = churn_next(4);

		if (change.value[0] == '\0') {
			(void)blx_delete(one.client, change.path, NULL, NULL, NULL);
		} else {
			(void)one_own_ask(&one, one.client, change.path, change.value);
		}
		compare_for(&(blx_place_request){.size = sizeof(blx_place_request),
			.name = "n1",
			.group = "t0",
			.cpu = churn_below(2000),
			.constraints = constraints[churn_below(5)]});
	}
}

Test(place_model, a_model_for_a_request_keeps_only_the_uses_that_it_depends_on, .fini = end)
{
	blx_place_request request = {.size = sizeof request, .ports = "{\"http\":80}"};
	blx_place_model *folded;
	char path[40];

	begin(false);
	for (unsigned i = 0; i < 300; i++) { /* more than a page */
		(void)snprintf(path, sizeof path, "/:reservations/r%u", i);
		put_own(path, "{\"node\":\"a\",\"cpu\":2,\"state\":\"Bound\"}");
	}
	put_own("/:services/r99", "{\"state\":\"Running\",\"node\":\"a\",\"cpu\":5}");
	put_own("/:services/web", "{\"state\":\"Running\",\"node\":\"a\",\"ports\":{\"w\":80}}");
	compare_for(&request);
	cr_assert_eq(blx_place_model_read_for(one.client, &request, NULL, &folded, NULL), 0);
	cr_assert_eq(folded->nodes[0].cpu_used, 299 * 2 + 5);
	cr_assert_eq(folded->nodes[0].uses_count, 2, "web, and the sum");
	cr_assert_lt(folded->words.count, 100);
	blx_place_model_free(folded);
}

static void put_large(const char *path, size_t len, unsigned times)
{
	static char value[1000000];

	memset(value, 'x', len);
	value[len] = '\0';
	for (; times > 0; times--) {
		(void)one_put(&one, path, value);
	}
}

Test(place_model, all_records_are_read_only_if_the_changes_do_not_suffice, .fini = end)
{
	begin(true);
	churn_begin();
	cr_assert(update_reads_all(one.client));
	(void)one_put(&one, "/:nodes/b", "{}");
	put_large("/:capacity/a", 60000, 12);
	(void)one_put(&one, "/:nodes/b", "{\"cpu\":1}");
	cr_assert_not(update_reads_all(one.client), "also in several batches");

	cr_assert_eq(blx_place_model_remove_node(model, "a"), 0);
	cr_assert(update_reads_all(one.client));

	(void)one_put(&one, "/:nodes/c", "{}");
	put_large("/large", 900000, 20);
	cr_assert(update_reads_all(one.client), "the history has dropped the change");
	cr_assert(update_reads_all(blx_node_client(one.node)), "another client");
}

static void allow(const char *path, const char *pattern, const char *rights)
{
	char rule[200];

	(void)snprintf(rule, sizeof rule, "{\"subject\":\"*\",\"pattern\":\"%s\",\"rights\":[%s]}",
		pattern, rights);
	(void)one_put(&one, path, rule);
}

Test(place_model, access_rules_hide_no_change_from_an_update, .fini = end)
{
	blx_client *alice;

	begin(true);
	churn_begin();
	alice = one_open_client(&one, "alice");
	allow("/:acl/nodes", "/:nodes/**", "\"read\",\"list\",\"watch\"");
	(void)one_put(&one, "/:reservations/x", "{\"node\":\"a\",\"cpu\":1}");
	(void)one_put(&one, "/:config/acl.enabled", "1");
	update(alice);
	cr_assert_eq(model->nodes[0].cpu_used, 0);

	(void)one_put(&one, "/:config/acl.enabled", "0");
	update(alice);
	cr_assert_eq(model->nodes[0].cpu_used, 1, "she now sees an old record");
	cr_assert_eq(blx_place_model_remove_use(model, "a", "x", NULL), 0);
	update(alice);
	cr_assert_eq(model->nodes[0].cpu_used, 1, "an update discards a removal by hand");

	allow("/:acl/all", "/**", "\"read\",\"list\"");
	(void)one_put(&one, "/:config/acl.enabled", "1");
	cr_assert_eq(blx_place_model_remove_node(model, "a"), 0);
	update(alice);
	(void)one_put(&one, "/:reservations/y", "{\"node\":\"a\",\"cpu\":2}");
	update(alice);
	cr_assert_eq(model->nodes[0].cpu_used, 3, "she may read this record, but not watch it");
	blx_client_free(alice);

	blx_place_model_free(model);
	cr_assert_eq(blx_place_model_create(&model), 0);
	update(one.client);
	(void)one_put(&one, "/:nodes/b", "{}");
	cr_assert_not(update_reads_all(one.client), "an administrator skips her refused request");
	cr_assert_neq(model->reader.denial, 0);
}

Test(place_model, a_kept_model_counts_the_reservations_of_others, .fini = end)
{
	blx_place_request request = {.size = sizeof request, .name = "x", .cpu = 400};
	char node[BLX_NAME_SIZE];
	uint64_t id;

	begin(false);
	cr_assert_eq(blx_lease_grant(one.client, 60000, "test", 0, &id, NULL), 0);
	cr_assert_eq(blx_reserve_with(one.client, model, &request, id, 0, node, NULL), 0);
	request.name = "y";
	cr_assert_eq(blx_reserve(one.client, &request, id, 0, node, NULL), 0);
	request.name = "z";
	cr_assert_eq(
		blx_reserve_with(one.client, model, &request, id, 0, node, NULL), BLX_ENOPLACE);
	cr_assert_eq(blx_reservation_release(one.client, "x", 0, NULL), 0);
	cr_assert_eq(blx_reserve_with(one.client, model, &request, id, 0, node, NULL), 0);
}
