/* SPDX-License-Identifier: Apache-2.0 */
/* What clients may do to records that members act by, whichever way it comes. */
#include "store/machine/rules.h"

#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"
#include "support/scarce.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdlib.h>
#include <string.h>

#define HELD                                                                                       \
	"\"wanted\":\"Running\",\"unit\":\"web.service\",\"epoch\":3,\"owner\":\"a\","             \
	"\"stop_agreed\":500,\"seen_node\":\"a\",\"seen\":\"Running\""
#define WEB "{\"state\":\"Running\",\"node\":\"a\"," HELD "}"
#define OFF                                                                                        \
	"{\"state\":\"Stopped\",\"wanted\":\"Stopped\",\"epoch\":2,\"seen_node\":\"a\","           \
	"\"seen\":\"Stopped\""

static struct blx__tree *tree;
static uint64_t revision;
static struct blx__txn txn;
static blx_error error;
static struct blx__subject subject; /* who commits what is no member's */
static struct blx__pass pass;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
	revision = 0;
	subject = (struct blx__subject){.kind = BLX__SUBJECT_USER};
	pass = (struct blx__pass){.is_bound = false};
	blx__txn_init(&txn);
}

static void end(void)
{
	blx__txn_finish(&txn);
	blx__tree_unref(tree);
}

static void add(int kind, const char *path, const char *value)
{
	txn_add(&txn, kind, path, value);
}

static int admit(const struct blx__buf *body)
{
	struct blx__rules_txn client = {.tree = tree,
		.revision = revision + 1,
		.data = body->data,
		.len = body->len,
		.subject = &subject,
		.pass = &pass};

	return subject.kind == BLX__SUBJECT_MEMBER ? blx__rules_admit_agent(&client, &error)
						   : blx__rules_admit(&client, &error);
}

/* What was added, as a client's; or as a member's, and done. */
static int commit(bool own)
{
	struct blx__buf body = {0};
	int rv = 0;

	blx_error_init(&error);
	if (own) {
		cr_assert_eq(tree_apply(&tree, &txn, ++revision), 0);
	} else {
		blx__txn_encode(&txn, &body);
		rv = admit(&body);
	}
	cr_assert_eq(error.code, rv);
	blx__buf_finish(&body);
	txn_reset(&txn);
	return rv;
}

static void own(const char *path, const char *value)
{
	add(BLX__TXN_PUT, path, value);
	(void)commit(true);
}

static int put(const char *path, const char *value)
{
	add(BLX__TXN_PUT, path, value);
	return commit(false);
}

static int delete (int kind, const char *path)
{
	add(kind, path, NULL);
	return commit(false);
}

static void fill(void)
{
	own("/:nodes/a", "{\"lease\":3000}");
	own("/:nodes/b", "{\"lease\":3000}");
	own("/:services/web", WEB);
	own("/:services/off", OFF "}");
}

Test(rules, what_a_host_has_cannot_be_removed_by_any_verb, .init = begin, .fini = end)
{
	static const char *const held[] = {
		"{" HELD "}",
		/* It was taken from its owner, who has not said that it stopped. */
		"{\"state\":\"Stopped\",\"seen_node\":\"a\"}",
		"{\"state\":\"Stopped\",\"seen_node\":\"a\",\"seen\":\"Running\"}",
		"{\"state\":\"Stopped\",\"seen_node\":\"a\",\"seen\":\"Stopped\","
		"\"migration\":\"m\"}",
		"{\"shared\":true,\"seen_node\":\"a\",\"seen\":\"Running\"}",
	};
	size_t i;

	fill();
	for (i = 0; i < sizeof held / sizeof held[0]; i++) {
		own("/:services/web", held[i]);
		cr_assert_eq(delete (BLX__TXN_DELETE, "/:services/web"), BLX_EPERM, "%zu", i);
		cr_assert_not_null(strstr(error.message, "service web: a host has it"));
		cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:services/web"), BLX_EPERM);
		cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:services"), BLX_EPERM);
		cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/"), BLX_EPERM);
	}
	add(BLX__TXN_PUT, "/a", "1");
	add(BLX__TXN_DELETE, "/:services/web", NULL);
	add(BLX__TXN_PUT, "/:services/web", WEB);
	cr_assert_eq(commit(false), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:services/off"), 0);
	cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:services/none"), 0);
}

Test(rules, also_where_it_is_what_else_is_done, .init = begin, .fini = end)
{
	fill();
	add(BLX__TXN_IF_ABSENT, "/:services/web", NULL);
	cr_assert_eq(blx__txn_else(&txn), 0);
	add(BLX__TXN_DELETE, "/:services/web", NULL);
	cr_assert_eq(commit(false), BLX_EPERM);
	/* What is not done is not refused. */
	add(BLX__TXN_IF_EXISTS, "/:services/web", NULL);
	add(BLX__TXN_PUT, "/a", "1");
	cr_assert_eq(blx__txn_else(&txn), 0);
	add(BLX__TXN_DELETE, "/:services/web", NULL);
	cr_assert_eq(commit(false), 0);
}

static int put_service(const struct blx__service *service)
{
	char *text = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE), service, NULL);
	int rv = put("/:services/web", text);

	free(text);
	return rv;
}

#define FORGERIES 12

static void forge(struct blx__service *service, unsigned which)
{
	void *const texts[] = {service->node, service->owner, service->seen_node,
		service->migration, service->unit, service->manager};

	switch (which) {
	case 0:
		service->state = BLX_SERVICE_STOPPED;
		break;
	case 1:
		service->epoch = 9;
		break;
	case 2:
		service->seen = BLX_SERVICE_STOPPED;
		break;
	case 3:
		service->stop_agreed = 1;
		break;
	case 4:
		service->shared = 1;
		break;
	case 5:
		service->owner[0] = '\0'; /* and what was seen stays */
		break;
	default:
		(void)strcpy(texts[which - 6], "b");
		break;
	}
}

Test(rules, what_only_members_know_is_theirs, .init = begin, .fini = end)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	static struct blx__service service;
	unsigned i;

	fill();
	for (i = 0; i < FORGERIES; i++) {
		cr_assert_eq(blx__record_decode(of, WEB, strlen(WEB), &service, &error), 0, "%s",
			error.message);
		cr_assert_eq(put_service(&service), 0, "%s", error.message);
		forge(&service, i);
		cr_assert_eq(put_service(&service), BLX_EPERM, "%u", i);
	}
	cr_assert_eq(put("/:services/web", "{}"), BLX_EPERM);
	cr_assert_eq(blx__record_decode(of, WEB, strlen(WEB), &service, &error), 0);
	service.wanted = BLX_SERVICE_STOPPED;
	service.restart = service.priority = 5;
	cr_assert_eq(put_service(&service), 0, "%s", error.message);
	/* To take it from its owner is for anybody: its host has to say that it stopped. */
	service.owner[0] = '\0';
	service.seen = BLX_SERVICE_UNKNOWN;
	(void)strcpy(service.prefer, "b");
	cr_assert_eq(put_service(&service), 0, "%s", error.message);
}

Test(rules, a_client_may_drop_the_promise_of_a_time_to_fence_but_make_none, .init = begin,
	.fini = end)
{
#define PROMISED(ms)                                                                               \
	"{\"state\":\"Running\",\"node\":\"a\"," HELD ",\"fence_epoch\":3,\"fence_agreed\":" ms "}"
	fill();
	own("/:config/version", "5");
	cr_assert_eq(put("/:services/web", PROMISED("200")), BLX_EPERM);
	own("/:services/web", PROMISED("200"));
	cr_assert_eq(put("/:services/web", PROMISED("200")), 0, "%s", error.message);
	cr_assert_eq(put("/:services/web", PROMISED("20")), BLX_EPERM);
	cr_assert_eq(put("/:services/web", WEB), 0, "%s", error.message);
}

Test(rules, an_address_needs_a_long_stop_timeout_only_below_version_5, .init = begin, .fini = end)
{
	static const char front[] = "{\"address\":\"10.0.0.5/24\",\"stop_timeout\":100}";

	own("/:config/version", "4");
	cr_assert_eq(put("/:services/front", front), BLX_EINVAL);
	own("/:config/version", "5");
	cr_assert_eq(put("/:services/front", front), 0, "%s", error.message);
}

Test(rules, the_address_of_a_node_is_refused_from_version_5, .init = begin, .fini = end)
{
	own("/:nodes/a", "{\"address\":\"10.0.0.5\"}");
	own("/:nodes/b", "{\"address\":\"10.0.0.66\"}");
	own("/:config/version", "5");
	cr_assert_eq(put("/:services/old", "{\"address\":\"10.0.0.5/24\"}"), BLX_ECONFLICT);
	cr_assert(strstr(error.message, "belongs to node a") != NULL, "%s", error.message);
	cr_assert_eq(put("/:services/near", "{\"address\":\"10.0.0.6\"}"), 0, "%s", error.message);
	own("/:config/version", "4");
	cr_assert_eq(put("/:services/old", "{\"address\":\"10.0.0.5/24\"}"), 0);
	own("/:services/old", "{\"address\":\"10.0.0.5/24\"}");
	own("/:config/version", "5");
	cr_assert_eq(put("/:services/old", "{\"address\":\"10.0.0.5/24\",\"cpu\":1}"), 0,
		"a stored record can still be changed");
}

Test(rules, a_new_service_is_at_rest_or_is_adopted, .init = begin, .fini = end)
{
	fill();
	cr_assert_eq(put("/:services/x", "{\"epoch\":1}"), BLX_EPERM);
	cr_assert_eq(put("/:services/x", "{\"owner\":\"a\"}"), BLX_EPERM);
	cr_assert_eq(put("/:services/x", "{\"migration\":\"m\"}"), BLX_EPERM);
	cr_assert_eq(put("/:services/x", "{\"seen_node\":\"a\",\"seen\":\"Stopped\"}"), BLX_EPERM);
	cr_assert_eq(put("/:services/x", "{\"state\":\"Stopped\",\"wanted\":\"Running\"}"), 0);
	/* A new member of that name could not tell that the service is not its own. */
	cr_assert_eq(put("/:services/x", "{\"wanted\":\"Running\",\"node\":\"a\",\"owner\":\"a\","
					 "\"seen_node\":\"a\"}"),
		BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "has not written its record"));
	own("/:nodes/a", "{\"lease\":3000,\"member\":1}");
	cr_assert_eq(put("/:services/x", "{\"wanted\":\"Running\",\"node\":\"a\",\"owner\":\"a\","
					 "\"seen_node\":\"a\"}"),
		0, "%s", error.message);
	cr_assert_eq(put("/:services/x", "{\"wanted\":\"Running\",\"node\":\"z\",\"owner\":\"z\","
					 "\"seen_node\":\"z\"}"),
		BLX_EPERM);
}

Test(rules, states_and_nodes_that_cannot_be_are_refused, .init = begin, .fini = end)
{
	int from;

	fill();
	cr_assert_eq(
		put("/:services/off", "{\"state\":\"Migrating\",\"wanted\":\"Stopped\",\"epoch\":2,"
				      "\"seen_node\":\"a\",\"seen\":\"Stopped\"}"),
		BLX_EINVAL);
	cr_assert_eq(put("/:services/off", "{\"state\":\"Stopped\",\"node\":\"nope\",\"epoch\":2,"
					   "\"seen_node\":\"a\",\"seen\":\"Stopped\"}"),
		BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "there is no node nope"));
	cr_assert_eq(put("/:services/off", "{\"state\":\"Stopped\",\"prefer\":\"nope\",\"epoch\":2,"
					   "\"seen_node\":\"a\",\"seen\":\"Stopped\"}"),
		BLX_EINVAL);
	cr_assert_eq(put("/:services/x", "{\"node\":\"nope\"}"), BLX_EINVAL);
	for (from = BLX_SERVICE_UNKNOWN; from <= BLX_SERVICE_STOPPING; from++) {
		cr_assert(blx__service_state_follows(from, from));
		cr_assert_eq(blx__service_state_follows(from, BLX_SERVICE_MIGRATING),
			from == BLX_SERVICE_RUNNING || from == BLX_SERVICE_MIGRATING);
	}
	cr_assert(!blx__service_state_follows(BLX_SERVICE_STOPPED, BLX_SERVICE_RUNNING));
	cr_assert(!blx__service_state_follows(-1, BLX_SERVICE_RUNNING));
}

Test(rules, a_unit_belongs_to_one_service, .init = begin, .fini = end)
{
	fill();
	cr_assert_eq(put("/:services/x", "{\"unit\":\"web.service\"}"), BLX_ECONFLICT);
	cr_assert_not_null(strstr(error.message, "belongs to service web:"));
	cr_assert_eq(put("/:services/x", "{\"unit\":\"web.service\",\"manager\":\"system\"}"),
		BLX_ECONFLICT);
	cr_assert_eq(put("/:services/x", "{\"unit\":\"web.service\",\"manager\":\"user:7\"}"), 0);
	/* On some host that may be user 7's, or what the member uses for "". */
	cr_assert_eq(put("/:services/z", "{\"unit\":\"web.service\",\"manager\":\"user\"}"),
		BLX_ECONFLICT);
	own("/:services/z", "{\"unit\":\"z.service\",\"manager\":\"user\"}");
	cr_assert_eq(put("/:services/v", "{\"unit\":\"z.service\",\"manager\":\"user:7\"}"),
		BLX_ECONFLICT);
	cr_assert_eq(put("/:services/v", "{\"unit\":\"z.service\"}"), BLX_ECONFLICT);
	/* off has off.service by its name. */
	cr_assert_eq(put("/:services/x", "{\"unit\":\"off.service\"}"), BLX_ECONFLICT);
	own("/:services/y", "{\"unit\":\"x\\u002eservice\"}");
	cr_assert_eq(put("/:services/x", "{}"), BLX_ECONFLICT);
	cr_assert_not_null(strstr(error.message, "belongs to service y:"));
	/* What it has had is its own. */
	own("/:services/x", "{\"state\":\"Stopped\"}");
	cr_assert_eq(put("/:services/x", "{\"state\":\"Stopped\",\"wanted\":\"Running\"}"), 0);
	add(BLX__TXN_PUT, "/:services/p", "{\"unit\":\"p.service\"}");
	add(BLX__TXN_PUT, "/:services/q", "{\"unit\":\"p.service\"}");
	cr_assert_eq(commit(false), BLX_ECONFLICT);
}

Test(rules, a_service_has_no_conditions, .init = begin, .fini = end)
{
	struct blx__txn_line line = {
		.kind = BLX__TXN_PUT_WHILE, .value = (const uint8_t *)"{}", .value_len = 2};
	struct blx__txn guards;
	struct blx__buf keep;
	uint8_t key[BLX__KEY_LEN_MAX];

	fill();
	blx__txn_init(&guards);
	blx__buf_init(&keep);
	cr_assert_eq(blx__path_parse("/:leases/l", 10, key, &line.key_len, NULL, NULL), 0);
	cr_assert_eq(blx__txn_add(&guards, &(struct blx__txn_line){.kind = BLX__TXN_IF_EXISTS,
						   .key = key,
						   .key_len = line.key_len}),
		0);
	blx__keep_encode(&guards, &keep);
	cr_assert_eq(blx__path_parse("/:services/x", 12, key, &line.key_len, NULL, NULL), 0);
	line.key = key;
	line.keep = keep.data;
	line.keep_len = keep.len;
	cr_assert_eq(blx__txn_add(&txn, &line), 0);
	cr_assert_eq(commit(false), BLX_EINVAL);
	blx__buf_finish(&keep);
	blx__txn_finish(&guards);
}

#define MOVE "{\"service\":\"web\",\"from\":\"a\",\"to\":\"b\",\"state\":"

Test(rules, members_lead_a_migration, .init = begin, .fini = end)
{
	fill();
	cr_assert_eq(put("/:migrations/m", MOVE "\"Stopping\"}"), BLX_EPERM);
	cr_assert_eq(put("/:migrations/m", MOVE "\"Preparing\",\"answer\":\"yes\"}"), BLX_EPERM);
	cr_assert_eq(put("/:migrations/m", MOVE "\"Preparing\"}"), 0);
	own("/:migrations/m", MOVE "\"Preparing\"}");
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:migrations/m"), 0);
	own("/:migrations/m", MOVE "\"Stopping\",\"answer\":\"yes\"}");
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:migrations/m"), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:migrations"), BLX_EPERM);
	cr_assert_eq(
		put("/:migrations/m", MOVE "\"Stopping\",\"answer\":\"yes\",\"abort\":true}"), 0);
	cr_assert_eq(put("/:migrations/m", MOVE "\"Starting\",\"answer\":\"yes\"}"), BLX_EPERM);
	cr_assert_eq(put("/:migrations/m", "{\"service\":\"web\",\"from\":\"a\",\"to\":\"c\","
					   "\"state\":\"Stopping\",\"answer\":\"yes\"}"),
		BLX_EPERM);
}

/* The right to replace disks is checked when the migration is created. */
Test(rules, a_migration_does_not_come_to_replace_disks_later, .init = begin, .fini = end)
{
	fill();
	own("/:config/version", "4");
	own("/:migrations/m", MOVE "\"Preparing\"}");
	cr_assert_eq(
		put("/:migrations/m", MOVE "\"Preparing\",\"replace_disks\":true}"), BLX_EPERM);
	cr_assert_eq(put("/:migrations/m", MOVE "\"Preparing\",\"abort\":true}"), 0);
}

Test(rules, the_lease_of_a_node_is_written_by_its_member, .init = begin, .fini = end)
{
	fill();
	cr_assert_eq(put("/:nodes/a", "{\"lease\":1}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/n", "{\"lease\":1}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/n", "{\"lease\":9999}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/n", "{\"lease\":10000}"), 0);
	cr_assert_eq(put("/:nodes/n", "{\"lease\":10000,\"member\":2}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000,\"draining\":true}"), 0);
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000,\"member\":2}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/b", "{\"lease\":3000}"), 0);
	cr_assert_eq(put("/:nodes/b", "{}"), 0, "nothing runs there");
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:nodes/b"), 0);
}

Test(rules, a_node_keeps_its_lease_while_a_service_may_run_there, .init = begin, .fini = end)
{
	static const char *const held[] = {
		WEB,
		"{\"state\":\"Unknown\",\"epoch\":3,\"seen_node\":\"a\"}",
		"{\"state\":\"Running\",\"epoch\":3,\"owner\":\"\\u0061\"}",
	};
	size_t i;

	fill();
	for (i = 0; i < sizeof held / sizeof held[0]; i++) {
		own("/:services/web", held[i]);
		cr_assert_eq(put("/:nodes/a", "{\"lease\":3000,\"cpu\":1}"), 0, "%zu", i);
		cr_assert_eq(put("/:nodes/a", "{\"cpu\":1}"), BLX_EPERM, "%zu", i);
		cr_assert_eq(delete (BLX__TXN_DELETE, "/:nodes/a"), BLX_EPERM, "%zu", i);
		cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:nodes"), BLX_EPERM, "%zu", i);
		cr_assert_eq(delete (BLX__TXN_DELETE, "/:nodes/b"), 0, "%zu", i);
	}
	own("/:services/web", "{\"state\":\"Running\",\"shared\":true,\"owner\":\"a\"}");
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:nodes/a"), 0, "no lease counts for it");
}

Test(rules, a_silent_node_keeps_its_lease_for_first_starts, .init = begin, .fini = end)
{
	static const char silent[] = "{\"health\":\"Degraded\",\"lease\":3000,\"member\":2}";

	fill();
	own("/:config/version", "4");
	own("/:nodes/b", silent);
	cr_assert_eq(put("/:nodes/b", "{}"), 0, "older members apply it");

	own("/:config/version", "5");
	own("/:nodes/b", silent);
	cr_assert_eq(put("/:nodes/b", "{}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/b", "{\"member\":2}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/b", "{\"lease\":3000}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/b", "{\"lease\":3000,\"member\":2,\"cpu\":1}"), 0);
	own("/:nodes/b", "{\"lease\":3000,\"member\":2}");
	cr_assert_eq(put("/:nodes/b", "{}"), 0, "a healthy node's member writes it again");
	own("/:nodes/b", silent);
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:nodes/b"), 0);
}

Test(rules, only_members_write_lease_epochs_and_uses, .init = begin, .fini = end)
{
	fill();
	own("/:config/version", "3");
	own("/:nodes/a", "{\"lease\":3000,\"lease_epoch\":7,\"fenced_stop\":5}");
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000,\"lease_epoch\":8,\"fenced_stop\":5}"),
		BLX_EPERM);
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000,\"lease_epoch\":7,\"fenced_stop\":9}"),
		BLX_EPERM);
	cr_assert_eq(
		put("/:nodes/a", "{\"lease\":3000,\"lease_epoch\":7,\"fenced_stop\":5,\"cpu\":1}"),
		0);
	cr_assert_eq(put("/:nodes/new", "{\"lease_epoch\":1}"), BLX_EPERM);

	cr_assert_eq(put("/:services/new", "{\"lease_epoch\":1}"), BLX_EPERM);
	cr_assert_eq(put("/:services/new", "{}"), 0);
	cr_assert_eq(put("/:services/new", "{\"lease_epoch\":1}"), BLX_EPERM);

	own("/:uses/web", "{\"node\":\"a\"}");
	cr_assert_eq(put("/:uses/web", "{}"), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:uses/web"), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:uses"), BLX_EPERM);
}

Test(rules, a_client_cannot_shorten_a_wait_of_the_leader, .init = begin, .fini = end)
{
	own("/:config/version", "6");
	cr_assert_eq(put("/:waits/hosts", "1"), 0, "older members apply it");
	own("/:config/version", "7");
	cr_assert_eq(put("/:waits/hosts", "2"), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:waits/hosts"), 0);
}

Test(rules, a_client_may_only_clear_the_boot_of_a_node_that_runs_nothing, .init = begin,
	.fini = end)
{
	own("/:config/version", "5");
	cr_assert_eq(put("/:nodes/a", "{\"lease_boot\":6}"), 0, "older members apply it");
	own("/:config/version", "6");
	own("/:nodes/a", "{\"lease\":3000,\"lease_boot\":7}");
	own("/:services/web", "{\"state\":\"Running\",\"epoch\":5,\"node\":\"a\",\"owner\":\"a\","
			      "\"seen_node\":\"a\"}");
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000,\"lease_boot\":7,\"cpu\":1}"), 0);
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000,\"lease_boot\":8}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/a", "{\"lease\":3000}"), BLX_EPERM);
	cr_assert_eq(put("/:nodes/b", "{\"lease_boot\":8}"), BLX_EPERM);
	own("/:nodes/b", "{\"lease\":3000,\"lease_boot\":7}");
	cr_assert_eq(put("/:nodes/b", "{\"lease\":3000}"), 0);
}

#define STOPPED_ON_B "\"state\":\"Stopped\",\"epoch\":5,\"seen_node\":\"b\",\"seen\":\"Stopped\""

Test(rules, a_shared_one_stays_shared_while_a_node_that_it_left_may_run_it, .init = begin,
	.fini = end)
{
	fill();
	own("/:services/web", "{" STOPPED_ON_B ",\"shared\":true,\"left\":[\"a\"]}");
	cr_assert_eq(put("/:services/web", "{" STOPPED_ON_B ",\"left\":[\"a\"]}"), BLX_EPERM);
	cr_assert_eq(put("/:services/web", "{" STOPPED_ON_B "}"), BLX_EPERM);
	cr_assert_eq(put("/:services/web", "{" STOPPED_ON_B ",\"shared\":true}"), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:services/web"), BLX_EPERM);
	cr_assert_eq(put("/:services/new", "{\"shared\":true,\"left\":[\"a\"]}"), BLX_EPERM);
	own("/:services/web", "{" STOPPED_ON_B ",\"shared\":true}");
	cr_assert_eq(put("/:services/web", "{" STOPPED_ON_B "}"), 0);
}

/* Older members apply these writes, so a refusal would make the replicas differ. */
Test(rules, the_fields_of_shards_are_guarded_from_their_version_on, .init = begin, .fini = end)
{
	static const char *const writes[][2] = {{"/:uses/web", "{}"},
		{"/:nodes/a", "{\"lease_epoch\":5}"}, {"/:nodes/a", "{\"fenced_stop\":5}"},
		{"/:services/new", "{\"state\":\"Stopped\",\"lease_epoch\":5}"},
		{"/:services/off", OFF ",\"lease_epoch\":5}"}};
	size_t i;

	own("/:nodes/a", "{}");
	own("/:services/off", OFF "}");
	for (i = 0; i < sizeof writes / sizeof writes[0]; i++) {
		own("/:config/version", "2");
		cr_assert_eq(put(writes[i][0], writes[i][1]), 0, "%zu: %s", i, error.message);
		own("/:config/version", "3");
		cr_assert_eq(put(writes[i][0], writes[i][1]), BLX_EPERM, "%zu", i);
	}
}

static void add_if_revision(const char *path, uint64_t wanted)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(BLX__TXN_IF_REVISION, &key, NULL);

	line.revision = wanted;
	cr_assert_eq(blx__txn_add(&txn, &line), 0);
}

/* Adds a write of the job's service as it was before its run, and checks all as a shard's leader.
 */
static int admit_former_job_across(void)
{
	struct blx__unit_filter units = {0};
	struct blx__buf body = {0};
	int rv;

	add(BLX__TXN_PUT, "/:services/job", "{\"job_state\":\"Idle\",\"cpu\":2}");
	blx__txn_encode(&txn, &body);
	rv = blx__rules_admit_across(&(struct blx__rules_txn){.tree = tree,
					     .revision = revision + 1,
					     .data = body.data,
					     .len = body.len,
					     .units = &units},
		&error);
	blx__unit_filter_finish(&units);
	blx__buf_finish(&body);
	txn_reset(&txn);
	return rv;
}

Test(rules, with_shards_a_write_that_a_member_has_overtaken_is_left_to_its_guard, .init = begin,
	.fini = end)
{
	own("/:config/version", "7");
	own("/:services/job", "{\"job_state\":\"Idle\"}");
	own("/:services/job", "{\"job_state\":\"Started\"}");
	add_if_revision("/:services/job", revision - 1);
	cr_assert_eq(admit_former_job_across(), 0, "%s", error.message);

	/* Each of these may still be applied. */
	for (uint64_t ahead = 0; ahead < 2; ahead++) {
		add_if_revision("/:services/job", revision + ahead);
		cr_assert_eq(admit_former_job_across(), BLX_EPERM);
		cr_assert_not_null(strstr(error.message, "only members write job_state"));
	}
	add_if_revision("/:config/version", 0);
	cr_assert_eq(admit_former_job_across(), BLX_EPERM);
	cr_assert_eq(blx__txn_add(&txn, &(struct blx__txn_line){.kind = BLX__TXN_NONE}), 0);
	add_if_revision("/:services/job", revision - 1);
	cr_assert_eq(blx__txn_add(&txn, &(struct blx__txn_line){.kind = BLX__TXN_END}), 0);
	cr_assert_eq(admit_former_job_across(), BLX_EPERM);
	add_if_revision("/:services/job", revision - 1);
	cr_assert_eq(blx__txn_else(&txn), 0);
	cr_assert_eq(admit_former_job_across(), BLX_EPERM);
}

Test(rules, only_members_write_the_cluster_version, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:config/version", "2"), BLX_EPERM);
	cr_assert_not_null(strstr(error.message, "/:config/version: only members"));
	cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:config"), 0);

	own("/:config/version", "2");
	cr_assert_eq(put("/:config/version", "1"), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE, "/:config/version"), BLX_EPERM);
	cr_assert_eq(delete (BLX__TXN_DELETE_TREE, "/:config"), BLX_EPERM);
	cr_assert_eq(put("/:config/versions", "1"), 0);
}

/* Checks a put with each allocation failing in turn. It must get its own code, or none. */
static void put_scarce(const char *path, const char *value, int expected)
{
	struct blx__buf body;
	unsigned long k = 0;
	bool failed = true;

	blx__buf_init(&body);
	add(BLX__TXN_PUT, path, value);
	blx__txn_encode(&txn, &body);
	while (failed) {
		int rv;

		scarce_begin(++k);
		rv = admit(&body);
		failed = scarce_end().failed;
		cr_assert(
			rv == expected || (failed && rv == BLX_ENOMEM), "%s, %lu: %d", path, k, rv);
	}
	cr_assert_gt(k, 3);
	blx__buf_finish(&body);
	txn_reset(&txn);
}

/* Members that have memory would decide otherwise, and the replicas would differ. */
Test(rules, without_memory_no_rule_decides, .init = begin, .fini = end)
{
	fill();
	own("/:nodes/idle", "{\"lease\":5000,\"member\":7}");

	put_scarce("/:nodes/idle", "{}", 0);
	put_scarce("/:nodes/a", "{}", BLX_EPERM);
	put_scarce("/:services/x", "{\"unit\":\"web.service\"}", BLX_ECONFLICT);
	put_scarce("/:services/x", "{\"unit\":\"free.service\"}", 0);
	put_scarce("/:services/x",
		"{\"wanted\":\"Running\",\"node\":\"idle\",\"owner\":\"idle\",\"seen_node\":"
		"\"idle\"}",
		0);

	pass.is_bound = true; /* by no rule, which leaves no right */
	put_scarce("/:services/off", OFF ",\"detail\":\"x\"}", 0);
	put_scarce("/:services/off", OFF ",\"command\":[\"/bin/sh\"]}", BLX_EPERM);

	subject = (struct blx__subject){.kind = BLX__SUBJECT_MEMBER, .name = "a"};
	put_scarce("/:services/off", OFF ",\"detail\":\"x\"}", 0);
	put_scarce("/:services/off", OFF ",\"command\":[\"/bin/sh\"]}", BLX_EPERM);
}

/* The leader's own check misses this if both puts are in flight at the same time. */
Test(rules, an_address_of_another_vm_is_refused_when_applied, .init = begin, .fini = end)
{
	static const char vm[] = "{\"networks\":[{\"address\":\"10.1.0.1/24\"}]}";

	own("/:vms/a", vm);

	put_scarce("/:vms/b", vm, BLX_ECONFLICT);
	put_scarce("/:vms/a", vm, 0);
}
