/* SPDX-License-Identifier: Apache-2.0 */
/* A right follows the effect of a write, at whichever path. alice has all rights but "svc" and
 * "admin", everywhere. */
#include "store/machine/access/access_effects.h"

#include "entries.h"
#include "store/kv/keep.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define SERVICE "{\"state\":\"Stopped\",\"node\":\"\""
#define INPUTS  "\"files\":{\"init\":\"/:files/app/init\"},\"secrets\":{\"pw\":\"app/db\"}"
#define AGENT   "{\"fence_agent\":\"/usr/sbin/fence_x\",\"fence_secret\":\"pdu\""
#define LEASE   "/:leases/00000000000000aa"
#define MIGRATION(more)                                                                            \
	"{\"service\":\"web\",\"from\":\"a\",\"to\":\"b\",\"state\":\"Preparing\"," more "}"

static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject leader = {.kind = BLX__SUBJECT_SYSTEM};

static struct entries e;
static struct blx__txn txn;

static int commit(const struct blx__subject *subject)
{
	struct blx__command command = {
		.kind = subject == &leader ? BLX__COMMAND_OWN : BLX__COMMAND_TXN};

	e.subject = subject;
	(void)entries_commit(&e, command, &txn);
	txn_reset(&txn);
	return e.replies[0].code;
}

static int one(uint8_t kind, const char *path, const char *value)
{
	txn_add(&txn, kind, path, value);
	return commit(&alice);
}

static void store(const char *path, const char *value)
{
	txn_add(&txn, BLX__TXN_PUT, path, value);
	cr_assert_eq(commit(&leader), 0, "%s: %s", path, e.why);
}

static void allow(const char *rule, const char *pattern, const char *rights)
{
	char value[256];

	(void)snprintf(value, sizeof value,
		"{\"subject\":\"client:alice\",\"pattern\":\"%s\",\"rights\":[%s]}", pattern,
		rights);
	store(rule, value);
}

static int put_leased(const struct blx__subject *subject, const char *path, const char *value)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line op = line_at(BLX__TXN_PUT_WHILE, &key, value);
	struct blx__buf keep = {0};
	struct blx__txn guards;

	blx__txn_init(&guards);
	txn_add(&guards, BLX__TXN_IF_EXISTS, LEASE, NULL);
	blx__keep_encode(&guards, &keep);
	op.keep = keep.data;
	op.keep_len = keep.len;
	cr_assert_eq(blx__txn_add(&txn, &op), 0);
	blx__buf_finish(&keep);
	blx__txn_finish(&guards);
	return commit(subject);
}

static void begin(void)
{
	entries_init(&e);
	blx__txn_init(&txn);
	store("/:config/version", "6");
	store("/:config/acl.enabled", "1");
	store(LEASE, "{\"ttl_ms\":1000}");
	allow("/:acl/all", "/**", "\"read\",\"list\",\"write\",\"watch\",\"vm\",\"node\"");
}

static void end(void)
{
	blx__txn_finish(&txn);
	entries_finish(&e);
}

static void assert_refused(int code, const char *word)
{
	cr_assert_eq(code, BLX_EPERM, "%d: %s", code, e.why);
	cr_assert_not_null(strstr(e.why, word), "no %s in: %s", word, e.why);
}

/* Tries each way to change both inputs. */
static void assert_inputs_need(const char *user)
{
	assert_refused(one(BLX__TXN_PUT, "/:files/app/init", "id"), user);
	assert_refused(put_leased(&alice, "/:files/app/init", "id"), user);
	assert_refused(one(BLX__TXN_DELETE, "/:files/app/init", NULL), user);
	assert_refused(one(BLX__TXN_DELETE_TREE, "/:files/app/init", NULL), user);
	assert_refused(one(BLX__TXN_DELETE_TREE, "/:files/app", NULL), user);
	assert_refused(one(BLX__TXN_DELETE_TREE, "/:files", NULL), user);
	assert_refused(one(BLX__TXN_DELETE, "/:secrets/app/db", NULL), user);
	assert_refused(one(BLX__TXN_DELETE_TREE, "/:secrets", NULL), user);
	txn_add(&txn, BLX__TXN_IF_EXISTS, "/absent", NULL);
	cr_assert_eq(blx__txn_else(&txn), 0);
	txn_add(&txn, BLX__TXN_DELETE_TREE, "/:files/app", NULL);
	assert_refused(one(BLX__TXN_PUT, "/:files/app", "not in use"), user);
}

Test(access_effects, an_input_takes_the_rights_to_its_service, .init = begin, .fini = end)
{
	store("/:services/web", SERVICE "," INPUTS "}");
	assert_inputs_need("/:services/web");
	allow("/:acl/a", "/:services/web", "\"svc\"");
	assert_inputs_need("/:secrets/app/db: ");
	allow("/:acl/b", "/:secrets/app/**", "\"svc\"");
	cr_assert_eq(one(BLX__TXN_PUT, "/:files/app/init", "id"), 0, "%s", e.why);

	store("/:services/zoo", SERVICE ",\"files\":{\"a\":\"/:files/app/%69nit\"}}");
	assert_refused(one(BLX__TXN_PUT, "/:files/app/init", "id"), "/:services/zoo");
}

#define DOWNLOAD(host)                                                                             \
	SERVICE ",\"command\":[\"./a\"],\"program\":{\"url\":\"https://" host                      \
		"/a\",\"secret\":\"git\",\"sha256\":\""                                            \
		"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\"}}"

Test(access_effects, the_token_of_a_download_takes_the_rights_of_a_secret, .init = begin,
	.fini = end)
{
	allow("/:acl/a", "/:services/web", "\"svc\"");
	cr_assert_eq(
		one(BLX__TXN_PUT, "/:services/web", DOWNLOAD("old")), 0, "as in 0.4: %s", e.why);
	store("/:config/version", "7");
	assert_refused(one(BLX__TXN_PUT, "/:services/web", DOWNLOAD("git")), "/:secrets/git");
	store("/:services/web", DOWNLOAD("git"));
	assert_refused(one(BLX__TXN_PUT, "/:services/web", DOWNLOAD("other")), "/:secrets/git");
	assert_refused(one(BLX__TXN_DELETE, "/:secrets/git", NULL), "/:services/web");
	allow("/:acl/b", "/:secrets/git", "\"svc\"");
	cr_assert_eq(one(BLX__TXN_PUT, "/:services/web", DOWNLOAD("other")), 0, "%s", e.why);
}

#define FORMER                                                                                     \
	SERVICE ",\"started_definition\":\"{\\\"files\\\":{\\\"init\\\":\\\"/:files/app/"          \
		"init\\\"},"                                                                       \
		"\\\"secrets\\\":{\\\"pw\\\":\\\"app/db\\\"}}\"}"

Test(access_effects, the_inputs_of_a_former_definition_take_the_same_rights, .init = begin,
	.fini = end)
{
	store("/:config/version", "7");
	store("/:services/web", FORMER);
	assert_inputs_need("/:services/web");
	allow("/:acl/a", "/:services/**", "\"svc\"");
	assert_inputs_need("/:secrets/app/db: ");
	assert_refused(one(BLX__TXN_PUT, "/:services/other", FORMER), "/:secrets/app/db");
	allow("/:acl/b", "/:secrets/app/**", "\"svc\"");
	cr_assert_eq(one(BLX__TXN_PUT, "/:files/app/init", "id"), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_PUT, "/:services/other", FORMER), 0, "%s", e.why);
}

Test(access_effects, an_unused_file_takes_only_write, .init = begin, .fini = end)
{
	store("/:services/web", SERVICE "," INPUTS ",\"env\":{\"files\":\"/:files/env\"}}");
	cr_assert_eq(one(BLX__TXN_PUT, "/:files/env", "1"), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_PUT, "/:files/app", "1"), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_PUT, "/:files/app/init/below", "1"), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/:files/app/ini", NULL), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/:secrets/other", NULL), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_GET, "/:files/app/init", NULL), 0, "%s", e.why);
}

Test(access_effects, each_version_of_a_deployment_counts_and_no_copy, .init = begin, .fini = end)
{
	store("/:deployments/app",
		"{\"copies\":1,\"versions\":[{\"number\":1,\"template\":{" INPUTS "}},"
		"{\"number\":2,\"template\":{}}]}");
	store("/:services/app.1", SERVICE "," INPUTS ",\"copy_of\":\"app\",\"copy_digest\":7}");
	assert_inputs_need("/:deployments/app");
	allow("/:acl/a", "/:deployments/app", "\"svc\"");
	allow("/:acl/b", "/:secrets/**", "\"svc\"");
	cr_assert_eq(one(BLX__TXN_PUT, "/:files/app/init", "id"), 0, "%s", e.why);
}

Test(access_effects, a_service_has_no_rights_from_a_similar_one, .init = begin, .fini = end)
{
	static const char *const others[][2] = {
		{SERVICE "," INPUTS ",\"colocation\":\"c\"}", "/:colocations/c"},
		{SERVICE "," INPUTS ",\"copy_of\":\"d\",\"copy_digest\":7}", "/:deployments/d"},
		{SERVICE ",\"files\":{\"init\":\"/:files/app/init\"},\"secrets\":{\"pw\":\"x\"}}",
			"/:secrets/x"},
	};

	allow("/:acl/a", "/:services/a*", "\"svc\"");
	allow("/:acl/b", "/:secrets/app/**", "\"svc\"");
	store("/:services/a1", SERVICE "," INPUTS "}");
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		store("/:services/a2", others[i][0]);
		assert_refused(one(BLX__TXN_PUT, "/:files/app/init", "id"), others[i][1]);
	}
	store("/:services/a2", SERVICE "," INPUTS "}");
	cr_assert_eq(one(BLX__TXN_PUT, "/:files/app/init", "id"), 0, "%s", e.why);
	store("/:services/b", SERVICE "," INPUTS "}");
	assert_refused(one(BLX__TXN_PUT, "/:files/app/init", "id"), "/:services/b");
}

Test(access_effects, another_spelling_of_a_record_hides_no_input, .init = begin, .fini = end)
{
	char deep[512] = SERVICE ",\"x\":";

	store("/:services/web", SERVICE "," INPUTS "}");
	cr_assert_eq(
		one(BLX__TXN_PUT, "/:services/web",
			SERVICE ",\"\\u0066iles\" : {\"init\":\"\\/:files\\/app\\/\\u0069nit\"},"
				"\"\\u0073ecrets\":{\"pw\":\"app\\/db\"}}"),
		0, "%s", e.why);
	assert_inputs_need("/:services/web");

	memset(deep + strlen(deep), '[', 100);
	memset(deep + strlen(deep), ']', 100);
	(void)snprintf(deep + strlen(deep), sizeof deep - strlen(deep), "," INPUTS "}");
	cr_assert_eq(one(BLX__TXN_PUT, "/:services/web", deep), 0, "%s", e.why);
	assert_inputs_need("/:services/web");
}

Test(access_effects, a_refusal_names_no_service_that_may_not_be_listed, .init = begin, .fini = end)
{
	store("/:services/web", SERVICE "," INPUTS "}");
	allow("/:acl/all", "/:files/**", "\"write\"");
	assert_refused(one(BLX__TXN_PUT, "/:files/app/init", "id"), "\"svc\"");
	cr_assert_null(strstr(e.why, "web"), "%s", e.why);
}

Test(access_effects, the_lease_of_an_input_takes_the_same_rights, .init = begin, .fini = end)
{
	cr_assert_eq(put_leased(&root, "/:files/app/init", "1"), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_PUT, LEASE, "{\"ttl_ms\":2000}"), 0, "%s", e.why);
	store("/:services/web", SERVICE "," INPUTS "}");
	assert_refused(one(BLX__TXN_PUT, LEASE, "{\"ttl_ms\":1000}"), "/:services/web");
	assert_refused(one(BLX__TXN_DELETE, LEASE, NULL), "/:services/web");
	assert_refused(one(BLX__TXN_DELETE_TREE, LEASE, NULL), "/:services/web");
	assert_refused(one(BLX__TXN_DELETE_TREE, "/:leases", NULL), "/:services/web");
	cr_assert_eq(one(BLX__TXN_PUT, "/:leases/0000000000000001", "{\"ttl_ms\":1000}"), 0);
}

Test(access_effects, a_tree_of_leases_takes_the_rights_to_their_values, .init = begin, .fini = end)
{
	cr_assert_eq(put_leased(&root, "/:later/x", "1"), 0, "%s", e.why);
	assert_refused(one(BLX__TXN_DELETE_TREE, "/:leases", NULL), "\"admin\"");
	assert_refused(one(BLX__TXN_DELETE_TREE, LEASE, NULL), "\"admin\"");
}

Test(access_effects, each_change_of_a_fence_agent_takes_svc, .init = begin, .fini = end)
{
	store("/:nodes/n1", AGENT ",\"fencing\":{\"state\":\"Refuted\"}}");
	assert_refused(one(BLX__TXN_DELETE, "/:secrets/pdu", NULL), "/:nodes/n1");
	assert_refused(one(BLX__TXN_PUT, "/:nodes/n1", AGENT "}"), "\"svc\"");
	store("/:nodes/n1", AGENT "}");
	assert_refused(one(BLX__TXN_PUT, "/:nodes/n1", "{}"), "\"svc\"");
	assert_refused(put_leased(&alice, "/:nodes/n1", AGENT "}"), "\"svc\"");
	assert_refused(one(BLX__TXN_DELETE, "/:nodes/n1", NULL), "\"svc\"");
	assert_refused(one(BLX__TXN_DELETE_TREE, "/:nodes", NULL), "\"svc\"");
	cr_assert_eq(one(BLX__TXN_PUT, "/:nodes/n1", AGENT ",\"draining\":true}"), 0, "%s", e.why);

	allow("/:acl/a", "/:nodes/n1", "\"svc\"");
	assert_refused(one(BLX__TXN_DELETE, "/:secrets/pdu", NULL), "/:secrets/pdu: ");
	cr_assert_eq(one(BLX__TXN_PUT, "/:nodes/n1", "{}"), 0, "%s", e.why);
}

Test(access_effects, a_migration_that_replaces_files_takes_svc, .init = begin, .fini = end)
{
	static const char replaces[] = MIGRATION("\"copy_disks\":true,\"replace_disks\":true");

	store("/:services/web", SERVICE "}");
	cr_assert_eq(one(BLX__TXN_PUT, "/:migrations/a", MIGRATION("\"copy_disks\":true")), 0, "%s",
		e.why);
	assert_refused(one(BLX__TXN_PUT, "/:migrations/b", replaces), "/:services/web");
	store("/:vms/web", "{\"state\":\"Stopped\"}");
	assert_refused(one(BLX__TXN_PUT, "/:migrations/b", replaces), "/:services/web");

	store("/:migrations/b", replaces);
	txn_add(&txn, BLX__TXN_DELETE, "/:migrations/b", NULL);
	assert_refused(one(BLX__TXN_PUT, "/:migrations/b", replaces), "/:services/web");
	cr_assert_eq(
		one(BLX__TXN_PUT, "/:migrations/b",
			MIGRATION("\"copy_disks\":true,\"replace_disks\":true,\"abort\":true")),
		0, "%s", e.why);
	store("/:services/web", SERVICE ",\"vm\":true}");
	cr_assert_eq(one(BLX__TXN_PUT, "/:migrations/c", replaces), 0, "%s", e.why);
}

Test(access_effects, what_a_host_starts_again_takes_svc, .init = begin, .fini = end)
{
	store("/:services/web", SERVICE "}");
	assert_refused(one(BLX__TXN_PUT, "/:services/web", SERVICE ",\"started_program\":\"ab\"}"),
		"\"svc\"");
	assert_refused(
		one(BLX__TXN_PUT, "/:services/web", SERVICE ",\"assigned_ports\":{\"a\":1}}"),
		"\"svc\"");
}

/* Members of release 0.3 apply each of these, and replicas must agree. */
Test(access_effects, nothing_changes_before_cluster_version_6, .init = begin, .fini = end)
{
	store("/:config/version", "5");
	store("/:services/web", SERVICE "," INPUTS "}");
	store("/:nodes/n1", AGENT "}");
	cr_assert_eq(put_leased(&root, "/:later/x", "1"), 0, "%s", e.why);
	cr_assert_eq(put_leased(&alice, "/:files/app/init", "id"), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/:leases", NULL), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/:secrets", NULL), 0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_PUT, "/:migrations/b",
			     MIGRATION("\"copy_disks\":true,\"replace_disks\":true")),
		0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_PUT, "/:services/web",
			     SERVICE "," INPUTS ",\"started_program\":\"ab\"}"),
		0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_PUT, "/:nodes/n1", "{}"), 0, "%s", e.why);
}

#define RUN(number, state, args)                                                                   \
	"{\"number\":" #number ",\"state\":\"" state "\",\"args\":[" args "]}"
#define JOB(runs) "{\"last_run\":2,\"runs\":[" runs "]}"

static void begin_job(void)
{
	begin();
	store("/:config/version", "7");
	store("/:services/task", SERVICE "," INPUTS "}");
	allow("/:acl/job", "/:jobs/task", "\"svc\"");
}

static int put_job(const char *value)
{
	return one(BLX__TXN_PUT, "/:jobs/task", value);
}

Test(access_effects, arguments_take_the_rights_of_the_command, .init = begin_job, .fini = end)
{
	cr_assert_eq(put_job(JOB(RUN(1, "Queued", ""))), 0, "%s", e.why);
	assert_refused(put_job(JOB(RUN(1, "Queued", "\"id\""))), "/:services/task");
	assert_refused(put_job(JOB(RUN(1, "Queued", "\"\""))), "/:services/task");
	allow("/:acl/a", "/:services/task", "\"svc\"");
	assert_refused(put_job(JOB(RUN(1, "Queued", "\"id\""))), "/:secrets/app/db");
	allow("/:acl/b", "/:secrets/app/db", "\"svc\"");
	cr_assert_eq(put_job(JOB(RUN(1, "Queued", "\"id\""))), 0, "%s", e.why);
}

Test(access_effects, the_arguments_of_others_can_stay_but_not_change, .init = begin_job,
	.fini = end)
{
	store("/:jobs/task", JOB(RUN(1, "Queued", "\"a\"")));
	assert_refused(put_job(JOB(RUN(1, "Queued", "\"b\""))), "arguments");
	assert_refused(put_job(JOB(RUN(1, "Queued", "\"a\",\"b\""))), "arguments");
	assert_refused(put_job(JOB(RUN(2, "Queued", "\"a\""))), "arguments");
	cr_assert_eq(
		put_job(JOB(RUN(1, "Queued", "\"a\"") "," RUN(2, "Queued", ""))), 0, "%s", e.why);
	cr_assert_eq(put_job(JOB(RUN(1, "Stopped", "\"a\""))), 0, "%s", e.why);
	assert_refused(put_job(JOB(RUN(1, "Queued", "\"a\""))), "arguments");
}

Test(access_effects, arguments_take_no_rights_before_cluster_version_7, .init = begin, .fini = end)
{
	store("/:services/task", SERVICE "," INPUTS "}");
	allow("/:acl/job", "/:jobs/task", "\"svc\"");
	cr_assert_eq(put_job(JOB(RUN(1, "Queued", "\"id\""))), 0, "%s", e.why);
}

static bool has_effects(uint8_t kind, const char *path)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(kind, &key, NULL);

	return blx__access_has_effects(&line);
}

/* A leader with shards takes the catalog only for a write that has them. */
Test(access_effects, a_plain_write_has_none)
{
	cr_assert(has_effects(BLX__TXN_DELETE, "/:files/x"));
	cr_assert_not(has_effects(BLX__TXN_GET, "/:files/x"));
	cr_assert_not(has_effects(BLX__TXN_DELETE, "/app/x"));
	cr_assert_not(has_effects(BLX__TXN_DELETE_TREE, "/:locks"));
}

Test(access_effects, a_view_that_may_lack_services_allows_no_input, .init = begin, .fini = end)
{
	struct blx__effects_view view = {
		.tree = blx__machine_inside(e.machine).tree, .may_lack_services = true};
	struct blx__buf bytes = {0};

	txn_add(&txn, BLX__TXN_DELETE, LEASE, NULL);
	blx__txn_encode(&txn, &bytes);
	cr_assert_eq(
		blx__access_check_effects(e.machine, &view, &alice, bytes.data, bytes.len, NULL),
		0);
	txn_add(&txn, BLX__TXN_PUT, "/:files/x", "1");
	blx__buf_reset(&bytes);
	blx__txn_encode(&txn, &bytes);
	cr_assert_eq(
		blx__access_check_effects(e.machine, &view, &alice, bytes.data, bytes.len, NULL),
		BLX__ELOCKED);
	blx__buf_finish(&bytes);
}
