/* SPDX-License-Identifier: Apache-2.0 */
/* What subjects may do by the access rules, when their commands are applied. */
#include "store/machine/access/access.h"

#include "entries.h"
#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/machine/session/openings.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject n1 = {.kind = BLX__SUBJECT_MEMBER, .name = "n1"};
static const struct blx__subject system_ = {.kind = BLX__SUBJECT_SYSTEM};

static struct entries e;
static struct blx__txn txn;

static void line(uint8_t kind, const char *path, const char *value)
{
	txn_add(&txn, kind, path, value);
}

/* Applies the lines so far for the subject, as a client's command or a member's own. */
static int commit(const struct blx__subject *subject)
{
	bool own = subject->kind == BLX__SUBJECT_SYSTEM || subject->kind == BLX__SUBJECT_MEMBER;
	struct blx__command command = {.kind = own ? BLX__COMMAND_OWN : BLX__COMMAND_TXN};

	e.subject = subject;
	(void)entries_commit(&e, command, &txn);
	txn_reset(&txn);
	return e.replies[0].code;
}

static int put(const struct blx__subject *subject, const char *path, const char *value)
{
	line(BLX__TXN_PUT, path, value);
	return commit(subject);
}

static void allow_by(const char *rule, const char *pattern, const char *rights)
{
	char value[256];

	(void)snprintf(value, sizeof value,
		"{\"subject\":\"client:alice\",\"pattern\":\"%s\",\"rights\":[%s]}", pattern,
		rights);
	cr_assert_eq(put(&root, rule, value), 0, "%s", e.why);
}

/* Replaces the rule for alice. */
static void allow(const char *pattern, const char *rights)
{
	allow_by("/:acl/alice", pattern, rights);
}

static void begin(void)
{
	entries_init(&e);
	blx__txn_init(&txn);
	cr_assert_eq(put(&system_, "/:config/version", "2"), 0);
	cr_assert_eq(put(&root, "/:config/acl.enabled", "1"), 0);
	cr_assert_eq(put(&root, "/app/x", "1"), 0);
	cr_assert_eq(put(&root, "/other", "1"), 0);
}

static void end(void)
{
	blx__txn_finish(&txn);
	entries_finish(&e);
}

static int one(uint8_t kind, const char *path)
{
	line(kind, path,
		kind == BLX__TXN_IF_VALUE    ? "1"
		: kind == BLX__TXN_IF_FIELDS ? "{}"
					     : NULL);
	return commit(&alice);
}

static int put_while(const char *path, const char *condition, uint8_t kind)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line op = line_at(BLX__TXN_PUT_WHILE, &key, "1");
	struct blx__buf keep = {0};
	struct blx__txn guards;

	blx__txn_init(&guards);
	txn_add(&guards, kind, condition, NULL);
	blx__keep_encode(&guards, &keep);
	op.keep = keep.data;
	op.keep_len = keep.len;
	cr_assert_eq(blx__txn_add(&txn, &op), 0);
	blx__buf_finish(&keep);
	blx__txn_finish(&guards);
	return commit(&alice);
}

Test(access, each_line_of_a_transaction_needs_its_right, .init = begin, .fini = end)
{
	static const struct {
		uint8_t kind;
		const char *needs;
	} lines[] = {
		{BLX__TXN_IF_ABSENT, "\"read\""},
		{BLX__TXN_IF_EXISTS, "\"read\""},
		{BLX__TXN_IF_VALUE, "\"read\""},
		{BLX__TXN_IF_REVISION, "\"read\""},
		{BLX__TXN_IF_VERSION, "\"read\""},
		{BLX__TXN_IF_FIELDS, "\"read\""},
		{BLX__TXN_IF_CHILDREN, "\"read\""},
		{BLX__TXN_IF_FEWER, "\"read\""},
		{BLX__TXN_IF_MORE, "\"read\""},
		{BLX__TXN_GET, "\"read\""},
		{BLX__TXN_PUT, "\"write\""},
		{BLX__TXN_DELETE, "\"write\""},
		{BLX__TXN_DELETE_TREE, "\"write\""},
	};
	static const char *const rights[] = {"\"read\"", "\"list\"", "\"write\"", "\"watch\""};
	size_t i;
	size_t k;

	for (k = 0; k < sizeof rights / sizeof rights[0]; k++) {
		allow("/app/**", rights[k]);
		for (i = 0; i < sizeof lines / sizeof lines[0]; i++) {
			bool allowed = strcmp(lines[i].needs, rights[k]) == 0;

			cr_assert_eq(one(lines[i].kind, "/app/x") != BLX_EPERM, allowed, "%u %s",
				lines[i].kind, rights[k]);
			cr_assert_eq(one(lines[i].kind, "/other"), BLX_EPERM, "%u", lines[i].kind);
		}
	}
}

Test(access, refused_transaction_says_why_and_changes_nothing, .init = begin, .fini = end)
{
	uint64_t revision = blx__machine_revision(e.machine);

	allow("/app/**", "\"write\"");
	line(BLX__TXN_PUT, "/app/y", "1");
	line(BLX__TXN_PUT, "/other", "2");

	cr_assert_eq(commit(&alice), BLX_EPERM);
	cr_assert_not_null(
		strstr(e.why, "/other: client:alice has no right to \"write\""), "%s", e.why);
	cr_assert_eq(e.replies[0].revision, 0, "no word about the store");
	cr_assert_eq(blx__machine_revision(e.machine), revision + 1, "only the rule");
}

Test(access, branch_that_is_not_taken_counts_too, .init = begin, .fini = end)
{
	allow("/app/**", "\"read\",\"write\"");
	line(BLX__TXN_IF_EXISTS, "/app/x", NULL);
	line(BLX__TXN_PUT, "/app/y", "1");
	cr_assert_eq(blx__txn_else(&txn), 0);
	line(BLX__TXN_GET, "/other", NULL);

	cr_assert_eq(commit(&alice), BLX_EPERM);
}

Test(access, conditions_need_the_right_to_read, .init = begin, .fini = end)
{
	allow("/app/**", "\"write\"");
	cr_assert_eq(put_while("/app/y", "/app/x", BLX__TXN_IF_EXISTS), BLX_EPERM);
	allow("/app/**", "\"read\",\"write\"");
	cr_assert_eq(put_while("/app/y", "/app/x", BLX__TXN_IF_EXISTS), 0, "%s", e.why);
	cr_assert_eq(put_while("/app/y", "/other", BLX__TXN_IF_EXISTS), BLX_EPERM);
	cr_assert_eq(put_while("/app/y", "/", BLX__TXN_IF_MORE), BLX_EPERM);
}

Test(access, subtree_can_be_removed_only_as_a_whole, .init = begin, .fini = end)
{
	allow("/app/*", "\"write\"");
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/app"), BLX_EPERM);
	allow("/app/**", "\"write\"");
	cr_assert_eq(put(&root, "/:acl/keep",
			     "{\"subject\":\"*\",\"pattern\":\"/app/x/**\",\"rights\":[\"write\"],"
			     "\"deny\":true}"),
		0);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/app"), BLX_EPERM);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/app/y"), 0);
	line(BLX__TXN_DELETE, "/:acl/keep", NULL);
	cr_assert_eq(commit(&root), 0);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/app"), 0);
}

Test(access, records_of_the_system_need_rights_of_their_own, .init = begin, .fini = end)
{
	static const struct {
		const char *path;
		const char *needs;
	} records[] = {
		{"/:acl/x", "admin"},
		{"/:config/x", "admin"},
		{"/:tokens/x", "admin"},
		{"/:clients/x", "admin"},
		{"/:later/x", "admin"},
		{"/:nodes/x", "node"},
		{"/:vms/x", "vm"},
		{"/:deployments/x", "svc"},
		{"/:services/x", "write"},
		{"/:migrations/x", "write"},
		{"/:leases/x", "write"},
		{"/:locks/x", "write"},
		{"/:elections/x", "write"},
		{"/:views/x", "write"},
		{"/:tenants/a/x", "write"},
		{"/x", "write"},
	};
	size_t i;

	for (i = 0; i < sizeof records / sizeof records[0]; i++) {
		struct blx__key key;

		cr_assert_eq(blx__path_parse(records[i].path, strlen(records[i].path), key.bytes,
				     &key.len, NULL, NULL),
			0);
		cr_assert_str_eq(blx__right_name(blx__access_to_write(key.bytes, key.len)),
			records[i].needs, "%s", records[i].path);
	}
	cr_assert_eq(blx__access_to_write(NULL, 0), BLX__RIGHT_ADMIN, "all of it");
}

#define WEB "{\"state\":\"Stopped\",\"node\":\"\",\"unit\":\"web.service\""

Test(access, what_a_service_runs_needs_a_right_of_its_own, .init = begin, .fini = end)
{
	allow("/:services/**", "\"read\",\"write\"");
	cr_assert_eq(put(&alice, "/:services/web", WEB "}"), BLX_EPERM, "any unit of the host");
	cr_assert_not_null(strstr(e.why, "\"svc\""), "%s", e.why);
	cr_assert_eq(put(&root, "/:services/web", WEB "}"), 0, "%s", e.why);

	cr_assert_eq(put(&alice, "/:services/web", WEB ",\"wanted\":\"Running\"}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WEB ",\"command\":[\"/bin/sh\"]}"), BLX_EPERM);
	cr_assert_eq(put(&alice, "/:services/web", WEB ",\"manager\":\"user:0\"}"), BLX_EPERM);
	cr_assert_eq(put(&alice, "/:services/web", "{\"unit\":\"sshd.service\"}"), BLX_EPERM);

	allow("/:services/**", "\"read\",\"write\",\"svc\"");
	cr_assert_eq(put(&alice, "/:services/web", WEB ",\"command\":[\"/bin/sh\"]}"), 0);
}

#define WITH_SECRET WEB ",\"secrets\":{\"p\":\"app/db\"}"
#define APP_OF(template)                                                                           \
	"{\"copies\":0,\"wanted\":\"Running\","                                                    \
	"\"versions\":[{\"version\":1,\"template\":" template "}]}"

Test(access, inputs_need_the_rights_to_their_sources, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:config/version", "4"), 0);
	allow("/:services/**", "\"read\",\"write\"");
	cr_assert_eq(put(&root, "/:services/web", WITH_SECRET "}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET ",\"wanted\":\"Running\"}"), 0);
	cr_assert_eq(
		put(&alice, "/:services/web", WITH_SECRET ",\"env\":{\"A\":\"\"}}"), BLX_EPERM);

	allow_by("/:acl/a", "/:services/**", "\"svc\"");
	allow_by("/:acl/b", "/:deployments/**", "\"svc\"");
	allow_by("/:acl/c", "/:secrets/**", "\"read\",\"write\"");
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET ",\"command\":[\"/bin/sh\"]}"),
		BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:secrets/app/db"), "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/x", "{\"files\":{\"f\":\"/:files/f\"}}"), BLX_EPERM);
	cr_assert_eq(put(&alice, "/:deployments/app", APP_OF("{}")), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:deployments/app", APP_OF(WITH_SECRET "}")), BLX_EPERM);

	allow_by("/:acl/d", "/:secrets/app/**", "\"svc\"");
	allow_by("/:acl/e", "/:files/**", "\"read\"");
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET ",\"command\":[\"/bin/sh\"]}"), 0);
	cr_assert_eq(
		put(&alice, "/:services/x", "{\"files\":{\"f\":\"/:files/f\"}}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:deployments/app", APP_OF(WITH_SECRET "}")), 0, "%s", e.why);
}

Test(access, a_right_at_kept_contents_must_hold_at_all_paths, .init = begin, .fini = end)
{
	static const char kept[] = "/:inputs/app/1/:files/conf";

	cr_assert_eq(put(&system_, "/:config/version", "4"), 0);
	cr_assert_eq(put(&root, kept, "1"), 0);
	allow("/:inputs/**", "\"admin\"");
	cr_assert_eq(one(BLX__TXN_GET, kept), 0, "as members of 0.2.0 decide");

	cr_assert_eq(put(&system_, "/:config/version", "5"), 0);
	cr_assert_eq(one(BLX__TXN_GET, kept), BLX_EPERM);
	cr_assert_eq(one(BLX__TXN_IF_VALUE, kept), BLX_EPERM);
	cr_assert_eq(one(BLX__TXN_DELETE_TREE, "/:inputs"), BLX_EPERM);
	cr_assert_eq(put(&alice, kept, "2"), BLX_EPERM);

	allow("/**", "\"read\",\"write\",\"svc\"");
	cr_assert_eq(one(BLX__TXN_GET, kept), 0);
	cr_assert_eq(put(&alice, kept, "2"), BLX_EPERM);
	cr_assert_eq(put(&root, "/:acl/not",
			     "{\"subject\":\"*\",\"pattern\":\"/:files/conf\","
			     "\"rights\":[\"read\"],\"deny\":true}"),
		0, "%s", e.why);
	cr_assert_eq(one(BLX__TXN_GET, "/:files/conf"), BLX_EPERM);
	cr_assert_eq(one(BLX__TXN_GET, kept), BLX_EPERM);
}

#define PROBE ",\"check\":{\"command\":[\"/opt/tool\"]"

Test(access, the_command_of_a_check_needs_the_rights_of_a_command, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:config/version", "4"), 0);
	allow("/:services/**", "\"read\",\"write\"");
	cr_assert_eq(put(&root, "/:services/web", WITH_SECRET "}"), 0, "%s", e.why);
	cr_assert_eq(
		put(&alice, "/:services/web", WITH_SECRET PROBE "}}"), 0, "as old logs have it");

	cr_assert_eq(put(&system_, "/:config/version", "5"), 0);
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET PROBE ",\"every\":500}}"), 0);
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET "}"), BLX_EPERM);
	cr_assert_eq(put(&root, "/:services/web", WITH_SECRET "}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET ",\"check\":{\"tcp\":\"db\"}}"), 0);
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET PROBE "}}"), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:services/web: client:alice has no right to \"svc\""));

	allow_by("/:acl/a", "/:services/**", "\"svc\"");
	allow_by("/:acl/b", "/:deployments/**", "\"svc\"");
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET PROBE "}}"), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:secrets/app/db"), "%s", e.why);
	cr_assert_eq(put(&alice, "/:deployments/app", APP_OF(WITH_SECRET PROBE "}}")), BLX_EPERM);
	allow_by("/:acl/c", "/:secrets/app/**", "\"svc\"");
	cr_assert_eq(put(&alice, "/:services/web", WITH_SECRET PROBE "}}"), 0, "%s", e.why);
}

#define HELD ",\"owner\":\"n1\",\"epoch\":1"

Test(access, a_running_service_keeps_the_rights_of_its_secrets, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:config/version", "5"), 0);
	allow("/:services/**", "\"read\",\"write\",\"svc\"");
	cr_assert_eq(put(&system_, "/:services/web", WITH_SECRET HELD "}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WEB HELD PROBE "}}"), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:secrets/app/db"), "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WEB HELD "}"), BLX_EPERM, "nor in two steps");

	cr_assert_eq(put(&system_, "/:services/web", WITH_SECRET "}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WEB PROBE "}}"), 0, "%s", e.why);
}

#define AGENT "{\"fence_agent\":\"/usr/sbin/fence_dummy\",\"fence_secret\":\"pdu\""

Test(access, a_fence_agent_needs_svc_at_its_node_and_its_secret, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:config/version", "5"), 0);
	cr_assert_eq(put(&system_, "/:nodes/n1", "{}"), 0, "%s", e.why);
	allow("/:nodes/**", "\"read\",\"write\",\"node\"");
	cr_assert_eq(put(&alice, "/:nodes/n1", AGENT "}"), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:nodes/n1"), "%s", e.why);
	cr_assert_not_null(strstr(e.why, "\"svc\""), "%s", e.why);
	allow_by("/:acl/a", "/:nodes/n1", "\"svc\"");
	cr_assert_eq(put(&alice, "/:nodes/n1", AGENT "}"), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:secrets/pdu"), "%s", e.why);
	cr_assert_eq(put(&n1, "/:nodes/n1", AGENT "}"), BLX_EPERM);

	cr_assert_eq(put(&root, "/:nodes/n1", AGENT "}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:nodes/n1", AGENT ",\"draining\":true}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:nodes/n1", AGENT ",\"fence_options\":{\"ip\":\"other\"}}"),
		BLX_EPERM);
	allow_by("/:acl/b", "/:secrets/pdu", "\"svc\"");
	cr_assert_eq(put(&alice, "/:nodes/n1", AGENT ",\"fence_options\":{\"ip\":\"other\"}}"), 0,
		"%s", e.why);
}

#define GUEST_WITH(fields) "{\"wanted\":\"Stopped\"" fields "}"

Test(access, the_check_of_a_vm_runs_on_its_host_and_needs_svc, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:config/version", "4"), 0);
	allow("/:vms/**", "\"read\",\"vm\"");
	cr_assert_eq(put(&alice, "/:vms/old", GUEST_WITH(PROBE "}")), 0, "%s", e.why);

	cr_assert_eq(put(&system_, "/:config/version", "5"), 0);
	cr_assert_eq(
		put(&alice, "/:vms/old", GUEST_WITH(PROBE "},\"priority\":1")), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:vms/web", GUEST_WITH(PROBE "}")), BLX_EPERM);
	cr_assert_eq(put(&alice, "/:vms/web", GUEST_WITH("")), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:vms/web", GUEST_WITH(PROBE "}")), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:services/web: client:alice has no right to \"svc\""));
	allow_by("/:acl/a", "/:services/web", "\"svc\"");
	cr_assert_eq(put(&alice, "/:vms/web", GUEST_WITH(PROBE "}")), 0, "%s", e.why);
}

Test(access, joining_a_colocation_needs_the_right_to_it, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:config/version", "4"), 0);
	allow("/:services/**", "\"read\",\"write\",\"svc\"");
	cr_assert_eq(put(&alice, "/:services/web", WEB "}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WEB ",\"colocation\":\"shop\"}"), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "/:colocations/shop"), "%s", e.why);
	allow_by("/:acl/a", "/:colocations/shop", "\"svc\"");
	cr_assert_eq(
		put(&alice, "/:services/web", WEB ",\"colocation\":\"shop\"}"), 0, "%s", e.why);
	cr_assert_eq(put(&alice, "/:services/web", WEB ",\"colocation\":\"bank\"}"), BLX_EPERM);
}

Test(access, migration_of_a_vm_needs_the_right_to_that_vm, .init = begin, .fini = end)
{
	static const char move[] = "{\"service\":\"web\",\"to\":\"n2\"}";

	cr_assert_eq(put(&root, "/:vms/web", "{\"wanted\":\"Stopped\"}"), 0, "%s", e.why);
	allow("/:migrations/**", "\"read\",\"write\"");

	cr_assert_eq(put(&alice, "/:migrations/m1", move), BLX_EPERM, "%s", e.why);
	cr_assert_not_null(strstr(e.why, "\"vm\""), "%s", e.why);
}

#define GUEST          "/:deployments/guest"
#define VM_VERSION     "{\"version\":1,\"template\":{\"vm\":true}}"
#define GUEST_OF(rest) "{\"wanted\":\"Running\"," rest "}"
#define GUESTS(count)  GUEST_OF("\"copies\":" #count ",\"versions\":[" VM_VERSION "]")

static int delete_as(const struct blx__subject *subject, uint8_t kind, const char *path)
{
	line(kind, path, NULL);
	return commit(subject);
}

Test(access, copies_of_a_vm_need_the_right_to_that_vm, .init = begin, .fini = end)
{
	static const char revertible[] = GUEST_OF(
		"\"copies\":1,\"versions\":[" VM_VERSION ",{\"version\":2,\"template\":{}}]");

	cr_assert_eq(put(&system_, "/:config/version", "4"), 0);
	allow("/:deployments/**", "\"svc\"");
	allow_by("/:acl/a", "/:vms/other", "\"vm\"");
	cr_assert_eq(put(&alice, GUEST, GUESTS(1)), BLX_EPERM, "%s", e.why);
	cr_assert_not_null(strstr(e.why, "/:vms/guest: client:alice has no right to \"vm\""));
	cr_assert_eq(put(&alice, GUEST, revertible), BLX_EPERM, "%s", e.why);
	cr_assert_eq(put(&alice, GUEST, APP_OF("{}")), 0, "%s", e.why);
	cr_assert_eq(put(&alice, GUEST, GUESTS(1)), BLX_EPERM, "services become VMs");

	cr_assert_eq(put(&root, GUEST, GUESTS(1)), 0, "%s", e.why);
	cr_assert_eq(put(&alice, GUEST, GUESTS(9)), BLX_EPERM);
	cr_assert_eq(put(&alice, GUEST, APP_OF("{}")), BLX_EPERM, "VMs become services");
	cr_assert_eq(delete_as(&alice, BLX__TXN_DELETE, GUEST), BLX_EPERM);
	cr_assert_eq(delete_as(&alice, BLX__TXN_DELETE_TREE, "/:deployments"), BLX_EPERM);

	allow_by("/:acl/b", "/:vms/guest", "\"vm\"");
	cr_assert_eq(put(&alice, GUEST, GUESTS(9)), 0, "%s", e.why);
	cr_assert_eq(delete_as(&alice, BLX__TXN_DELETE_TREE, "/:deployments"), 0, "%s", e.why);
}

#define STORED_VM(storage) "{\"wanted\":\"Stopped\",\"storage\":" storage "}"

Test(access, freeing_a_vm_from_its_host_needs_the_right_to_that_vm, .init = begin, .fini = end)
{
	static const char tied[] = STORED_VM("{\"node\":\"n2\",\"tie\":\"a volume\"}");
	static const char freed[] = STORED_VM("{\"tracked\":true}");
	static const char pinned[] = "{\"vm\":true,\"constraints\":[{\"kind\":\"node\","
				     "\"values\":[\"n2\"]}]}";

	cr_assert_eq(put(&system_, "/:config/version", "4"), 0);
	cr_assert_eq(put(&system_, "/:vms/web", tied), 0, "%s", e.why);
	cr_assert_eq(put(&system_, "/:services/web", pinned), 0, "%s", e.why);
	allow("/**", "\"read\",\"write\",\"svc\",\"node\"");
	allow_by("/:acl/a", "/:services/**", "\"read\",\"write\",\"svc\"");
	allow_by("/:acl/b", "/:vms/**", "\"read\",\"write\",\"svc\",\"node\"");
	cr_assert_eq(put(&alice, "/:vms/web", freed), BLX_EPERM);
	cr_assert_eq(put(&alice, "/:services/web", "{\"vm\":true}"), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, "derives this service"), "%s", e.why);
	cr_assert_eq(put(&n1, "/:vms/web", STORED_VM("{\"node\":\"n1\"}")), BLX_EPERM);

	allow_by("/:acl/c", "/:vms/web", "\"vm\"");
	cr_assert_eq(put(&alice, "/:vms/web", freed), 0, "%s", e.why);
}

#define LEASE "/:leases/0000000000abcdef"

/* The id of the lease of a value with a time to live follows from its path. */
Test(access, right_to_leases_does_not_end_the_values_of_others, .init = begin, .fini = end)
{
	cr_assert_eq(put(&root, LEASE, "{\"ttl_ms\":1000}"), 0, "%s", e.why);
	allow("/**", "\"read\",\"write\"");
	cr_assert_eq(put_while("/secret/x", LEASE, BLX__TXN_IF_EXISTS), 0, "%s", e.why);
	allow("/:leases/*", "\"read\",\"write\"");
	line(BLX__TXN_DELETE, LEASE, NULL);
	cr_assert_eq(commit(&alice), BLX_EPERM);
	cr_assert_not_null(strstr(e.why, LEASE), "%s", e.why);
	cr_assert_null(strstr(e.why, "/secret/x"), "it may not even know the name: %s", e.why);
	cr_assert_eq(put(&alice, LEASE, "{\"ttl_ms\":2000}"), BLX_EPERM);

	cr_assert_eq(put(&alice, "/:leases/0000000000000001", "{\"ttl_ms\":1000}"), 0);
	line(BLX__TXN_DELETE, "/:leases/0000000000000001", NULL);
	cr_assert_eq(commit(&alice), 0, "%s", e.why);
}

Test(access, change_of_the_rules_counts_from_the_next_transaction, .init = begin, .fini = end)
{
	allow("/app/**", "\"write\"");
	cr_assert_eq(put(&alice, "/app/x", "2"), 0);
	line(BLX__TXN_DELETE, "/:acl/alice", NULL);
	cr_assert_eq(commit(&root), 0);
	cr_assert_eq(put(&alice, "/app/x", "3"), BLX_EPERM);
	cr_assert_eq(put(&root, "/:config/acl.enabled", "0"), 0);
	cr_assert_eq(put(&alice, "/app/x", "3"), 0);
}

/* Asks for the lines so far, as the leader does before it logs a command. */
static int may(const struct blx__subject *subject, uint64_t session)
{
	struct blx__command command = {.kind = BLX__COMMAND_TXN, .session = session, .seq = 1};
	struct blx__effort effort = {0};
	struct blx__buf body;
	int rv;

	blx__buf_init(&body);
	blx__txn_encode(&txn, &body);
	command.body = body.data;
	command.body_len = body.len;
	rv = blx__machine_may(e.machine, e.machine, subject, &command, &effort, NULL);
	blx__buf_finish(&body);
	return rv;
}

Test(access, transaction_without_a_path_is_not_logged_for_a_bound_subject, .init = begin,
	.fini = end)
{
	allow("/app/**", "\"read\"");
	cr_assert_eq(may(&root, 1), 0);
	cr_assert_eq(may(&alice, 1), BLX_EPERM);

	cr_assert_eq(blx__txn_add(&txn, &(struct blx__txn_line){.kind = BLX__TXN_ALL}), 0);
	cr_assert_eq(blx__txn_add(&txn, &(struct blx__txn_line){.kind = BLX__TXN_END}), 0);
	cr_assert_eq(may(&alice, 1), BLX_EPERM);

	line(BLX__TXN_GET, "/app/x", NULL);
	cr_assert_eq(may(&alice, 1), 0);
}

Test(access, subject_that_begins_many_sessions_gets_no_more_for_a_while, .init = begin, .fini = end)
{
	static const struct blx__subject bob = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"};
	uint64_t i;

	allow("/app/**", "\"read\"");
	cr_assert_eq(put(&root, "/:acl/bob",
			     "{\"subject\":\"client:bob\",\"pattern\":\"/app/"
			     "**\",\"rights\":[\"read\"]}"),
		0);
	line(BLX__TXN_GET, "/app/x", NULL);
	e.subject = &alice;
	for (i = 1; i <= BLX__OPENINGS_BURST; i++) {
		cr_assert_eq(may(&alice, i), 0);
		(void)entries_write(&e, i, 1, 1, "app");
	}

	cr_assert_eq(may(&alice, i), BLX_EBUSY);
	cr_assert_eq(may(&alice, i - 1), 0, "one that exists");
	cr_assert_eq(may(&bob, i), 0);
	cr_assert_eq(may(&root, i), 0);
	e.time_ms += 1000;
	entries_put(&e, "app", "later");
	cr_assert_eq(may(&alice, i), 0);
}

Test(access, survives_a_snapshot, .init = begin, .fini = end)
{
	struct blx__image *image;
	struct blx__machine *other = entries_machine();

	allow("/app/**", "\"write\"");
	image = blx__machine_pin(e.machine);
	cr_assert_eq(blx__machine_restore(other, image), 0);
	blx__image_unref(image);
	blx__machine_destroy(e.machine);
	e.machine = other;

	cr_assert_eq(put(&alice, "/app/x", "2"), 0);
	cr_assert_eq(put(&alice, "/other", "2"), BLX_EPERM);
}

/* ---- agents ------------------------------------------------------------------------- */

#define OWNED "{\"state\":\"Running\",\"node\":\"n1\",\"owner\":\"n1\",\"epoch\":3"

Test(access, agent_of_a_node_writes_only_what_it_has_seen, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:services/own", OWNED "}"), 0);
	cr_assert_eq(put(&system_, "/:services/other", "{\"owner\":\"n2\",\"epoch\":3}"), 0);

	cr_assert_eq(put(&n1, "/:services/own", OWNED ",\"seen\":\"Running\",\"detail\":\"up\"}"),
		0, "%s", e.why);
	cr_assert_eq(put(&n1, "/:services/own", OWNED ",\"command\":[\"/bin/sh\"]}"), BLX_EPERM);
	cr_assert_eq(put(&n1, "/:services/own", "{\"owner\":\"n1\",\"epoch\":4}"), BLX_EPERM);
	cr_assert_eq(put(&n1, "/:services/other",
			     "{\"owner\":\"n2\",\"epoch\":3,\"seen\":"
			     "\"Stopped\"}"),
		BLX_EPERM);
	cr_assert_eq(put(&n1, "/:services/new", OWNED "}"), BLX_EPERM);
	line(BLX__TXN_DELETE, "/:services/own", NULL);
	cr_assert_eq(commit(&n1), BLX_EPERM);
}

Test(access, agent_of_a_node_writes_its_own_record, .init = begin, .fini = end)
{
	cr_assert_eq(put(&n1, "/:nodes/n1", "{\"lease\":3000}"), 0, "%s", e.why);
	cr_assert_eq(put(&n1, "/:nodes/n2", "{\"lease\":3000}"), BLX_EPERM);
	cr_assert_eq(put(&n1, "/app/x", "2"), BLX_EPERM);
	cr_assert_eq(put(&n1, "/:acl/x", "{}"), BLX_EPERM);
}

#define MOVE "{\"service\":\"web\",\"from\":\"n2\",\"to\":\"n1\",\"state\":\"Preparing\""

Test(access, agent_of_a_node_answers_migrations_to_it, .init = begin, .fini = end)
{
	cr_assert_eq(put(&system_, "/:migrations/m", MOVE "}"), 0);
	cr_assert_eq(put(&n1, "/:migrations/m",
			     MOVE ",\"answer\":\"yes\",\"answer_reason\":"
				  "\"Accepted\"}"),
		0, "%s", e.why);
	cr_assert_eq(put(&n1, "/:migrations/m",
			     "{\"service\":\"web\",\"from\":\"n2\",\"to\":"
			     "\"n1\",\"state\":\"Starting\"}"),
		BLX_EPERM);
}

Test(access, shared_service_is_left_by_each_node_for_itself, .init = begin, .fini = end)
{
	cr_assert_eq(
		put(&system_, "/:services/s", "{\"shared\":true,\"left\":[\"n1\",\"n2\"]}"), 0);
	cr_assert_eq(put(&n1, "/:services/s", "{\"shared\":true,\"left\":[\"n1\"]}"), BLX_EPERM);
	cr_assert_eq(put(&n1, "/:services/s", "{\"shared\":true}"), BLX_EPERM);
	cr_assert_eq(
		put(&n1, "/:services/s", "{\"shared\":true,\"left\":[\"n2\"]}"), 0, "%s", e.why);
}
