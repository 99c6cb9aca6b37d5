/* SPDX-License-Identifier: Apache-2.0 */
/* To end a lease, a client needs the right to write the values that are bound to it. */
#include "entries.h"
#include "store/kv/keep.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>

#define LEASE "/:leases/0000000000000007"
#define LOCK  "/bob/lock"

static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static struct entries entries;

static void allow(const char *name, const char *pattern, const char *right)
{
	char path[64];
	char rule[128];

	(void)snprintf(path, sizeof path, "/:acl/%s", name);
	(void)snprintf(rule, sizeof rule,
		"{\"subject\":\"client:alice\",\"pattern\":\"%s\",\"rights\":[\"%s\"]}", pattern,
		right);
	cr_assert_eq(entries_put_own(&entries, path, rule), 0, "%s", entries.why);
}

static void enable_rules(const char *value)
{
	cr_assert_eq(
		entries_put_own(&entries, "/:config/acl.enabled", value), 0, "%s", entries.why);
}

static int commit(const struct blx__txn_line *line)
{
	struct blx__txn txn;
	int code;

	blx__txn_init(&txn);
	cr_assert_eq(blx__txn_add(&txn, line), 0);
	code = entries_commit(&entries, (struct blx__command){.kind = BLX__COMMAND_TXN}, &txn)
		       ->code;
	blx__txn_finish(&txn);
	return code;
}

static void bind_to_lease(const char *path)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(BLX__TXN_PUT_WHILE, &key, "held");
	struct blx__buf keep = {0};
	struct blx__txn guards;

	blx__txn_init(&guards);
	txn_add(&guards, BLX__TXN_IF_EXISTS, LEASE, NULL);
	blx__keep_encode(&guards, &keep);
	line.keep = keep.data;
	line.keep_len = keep.len;
	cr_assert_eq(commit(&line), 0, "%s", entries.why);
	blx__buf_finish(&keep);
	blx__txn_finish(&guards);
}

/* Alice may write leases and her own values. A lease has a value of hers, and then Bob's lock. */
static void begin(void)
{
	entries_init(&entries);
	cr_assert_eq(entries_put_own(&entries, LEASE, "{\"ttl_ms\":10000}"), 0, "%s", entries.why);
	bind_to_lease("/alice/lock");
	bind_to_lease(LOCK);
	cr_assert_eq(entries_put_own(&entries, "/:config/version", "5"), 0, "%s", entries.why);
	allow("leases", "/:leases/**", "write");
	allow("own", "/alice/**", "write");
	enable_rules("1");
}

static void end(void)
{
	entries_finish(&entries);
}

static int alice_ends_lease(void)
{
	struct blx__key key = key_at(LEASE);
	struct blx__txn_line line = line_at(BLX__TXN_DELETE, &key, NULL);
	int code;

	entries.subject = &alice;
	code = commit(&line);
	entries.subject = NULL;
	return code;
}

static bool is_locked(void)
{
	struct blx__key key = key_at(LOCK);

	return blx__tree_get(blx__machine_inside(entries.machine).tree, key.bytes, key.len) != NULL;
}

Test(lease_rights, a_client_cannot_break_a_lock_by_ending_its_lease, .init = begin, .fini = end)
{
	cr_assert_eq(alice_ends_lease(), BLX_EPERM);
	cr_assert(is_locked());
	allow("lock", LOCK, "write");
	cr_assert_eq(alice_ends_lease(), 0, "%s", entries.why);
	cr_assert_not(is_locked());
}

Test(lease_rights, values_that_are_too_many_to_check_are_not_let_through, .init = begin,
	.fini = end)
{
	enable_rules("0");
	for (unsigned i = 0; i < BLX__MACHINE_BOUND_MAX; i++) {
		char path[32];

		(void)snprintf(path, sizeof path, "/alice/%u", i);
		bind_to_lease(path);
	}
	enable_rules("1");
	cr_assert_eq(alice_ends_lease(), BLX_ETOOBIG);
	cr_assert(is_locked());
}
