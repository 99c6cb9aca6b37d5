/* SPDX-License-Identifier: Apache-2.0 */
/* SQL and backups over shards, by the public calls. */
#include "one_fixture.h"

#include "cluster/embed/node.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/read/cut_pins.h"
#include "cluster/shard/replica.h"
#include "cluster/shard/route.h"
#include "cluster/snapshot/snapshot.h"
#include "support/port.h"
#include "support/test.h"

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ACCOUNTS 24
#define OPENING  100
#define TELLERS  3

#define ALL      "FROM kv WHERE path GLOB '/acct/*'"

static const char *account(unsigned i, char ret_path[ONE_PATH_SIZE])
{
	(void)snprintf(ret_path, ONE_PATH_SIZE, "/acct/%u", i);
	return ret_path;
}

static void open_accounts(void)
{
	char path[ONE_PATH_SIZE];
	unsigned i;

	for (i = 0; i < ACCOUNTS; i++) {
		(void)one_put(&one, account(i, path), "100");
	}
}

static int64_t number_of(const char *text)
{
	blx_sql_opts opts = BLX_SQL_OPTS_INIT;
	blx_sql *sql;
	int64_t number;

	opts.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_sql_query(one.client, text, &opts, &sql, &one.error), 0, "%s: %s", text,
		one.error.message);
	cr_assert_eq(one.error.code, 0);
	cr_assert_eq(blx_sql_next(sql), 1, "%s", text);
	number = blx_sql_integer(sql, 0);
	blx_sql_free(sql);
	return number;
}

/* ---- gates ---- */

static atomic_uint closings; /* of the system group's gate */
static atomic_uint spoil;    /* this many gates of group 1 are opened too early */

bool __real_blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command);
bool __wrap_blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command);

bool __wrap_blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command)
{
	if (command->verb == BLX__VERB_CLOSE && opts->group == BLX__SYSTEM_GROUP) {
		atomic_fetch_add(&closings, 1);
	}
	if (command->verb == BLX__VERB_OPEN && opts->group == 1 && atomic_load(&spoil) > 0) {
		struct blx__errand_opts early = {.owner = opts->owner, .group = opts->group};

		atomic_fetch_sub(&spoil, 1);
		(void)__real_blx__errand_command(&early, command);
	}
	return __real_blx__errand_command(opts, command);
}

void __real_blx__cut_pins_add(
	struct blx__cut_pins *pins, struct blx__group *group, struct blx__request *request);
void __wrap_blx__cut_pins_add(
	struct blx__cut_pins *pins, struct blx__group *group, struct blx__request *request);

/* One member would pin all groups in the same turn, and so need no gates. Odd groups come late. */
void __wrap_blx__cut_pins_add(
	struct blx__cut_pins *pins, struct blx__group *group, struct blx__request *request)
{
	if (blx__group_number(group) % 2 != 0 && request->tries < 3) {
		blx__route_again(blx__replica_of(group)->shards, request, BLX__ELOCKED);
	} else {
		__real_blx__cut_pins_add(pins, group, request);
	}
}

/* ---- SQL ---- */

static void use_sql(void)
{
	char path[ONE_PATH_SIZE];
	char text[256];
	uint64_t revision;

	open_accounts();
	(void)one_put(&one, "/acct", "1");
	(void)one_put(&one, "/accts", "1");
	one_shard(&one, "/acct", "1,2,3");
	revision = one_put(&one, one_path_in(&one, "/acct", 2, 0, path), "7");

	cr_assert_eq(number_of("SELECT count(*) " ALL), ACCOUNTS + 1);
	cr_assert_eq(number_of("SELECT count(*) FROM kv WHERE path LIKE '/ac%'"), ACCOUNTS + 3);
	(void)snprintf(text, sizeof text, "SELECT revision FROM kv WHERE path = '%s'", path);
	cr_assert_eq((uint64_t)number_of(text), revision);
}

Test(cut, sql_in_this_process_reads_all_groups, .init = begin, .fini = end)
{
	use_sql();
}

Test(cut, sql_by_the_socket_reads_all_groups, .init = begin_remote, .fini = end)
{
	use_sql();
}

Test(cut, sql_beside_the_shards_makes_no_cut, .init = begin, .fini = end)
{
	(void)one_put(&one, "/acct", "1");
	(void)one_put(&one, "/accts/a", "1");
	cr_assert_eq(number_of("SELECT count(*) " ALL), 0);
	one_shard(&one, "/acct", "1");

	cr_assert_eq(number_of("SELECT count(*) FROM kv WHERE path = '/acct'"), 1);
	cr_assert_eq(number_of("SELECT count(*) FROM kv WHERE path GLOB '/accts/*'"), 1);
	cr_assert_eq(atomic_load(&closings), 0);
	cr_assert_eq(number_of("SELECT count(*) " ALL), 0);
	cr_assert_gt(atomic_load(&closings), 0);
}

Test(cut, is_repeated_if_a_gate_has_opened_meanwhile, .init = begin, .fini = end)
{
	open_accounts();
	one_shard(&one, "/acct", "1,2");
	atomic_store(&spoil, 2);

	cr_assert_eq(number_of("SELECT count(*) " ALL), ACCOUNTS);

	cr_assert_eq(atomic_load(&spoil), 0);
	cr_assert_gt(atomic_load(&closings), 1);
}

static void on_sql(int code, const blx_error *error, blx_sql *sql, void *data)
{
	(void)error;
	blx_sql_free(sql);
	atomic_store((atomic_int *)data, code);
}

Test(cut, ends_when_the_member_stops, .init = begin, .fini = end)
{
	static atomic_int code;
	blx_sql_opts opts = BLX_SQL_OPTS_INIT;

	one_shard(&one, "/acct", "1");
	atomic_store(&spoil, UINT_MAX);
	opts.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_sql_query_async(
			     one.client, "SELECT count(*) " ALL, &opts, on_sql, &code, NULL, NULL),
		0);
	while (atomic_load(&closings) == 0) {
		(void)one_put(&one, "/other", "1");
	}

	cr_assert_eq(blx_node_stop(one.node, ONE_LONG_MS, &one.error), 0, "%s", one.error.message);

	cr_assert_eq(atomic_load(&code), BLX_ECANCELED);
}

/* ---- a bank ---- */

struct bank {
	atomic_bool is_closed;
	atomic_uint transfers;
	atomic_uint seeds;
	atomic_int failure;
};

static int read_balance(const char *path, long *ret_balance, char ret_text[24])
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value;
	int rv;

	opts.timeout_ms = ONE_LONG_MS;
	rv = blx_get(one.client, path, &opts, &value, NULL, NULL);
	if (rv == 0) {
		(void)snprintf(ret_text, 24, "%.*s", (int)blx_value_len(value),
			(const char *)blx_value_data(value));
		*ret_balance = strtol(ret_text, NULL, 10);
		blx_value_free(value);
	}
	return rv;
}

/* Adds the change of one account to the transaction. */
static int book(blx_txn *txn, unsigned i, long amount)
{
	char path[ONE_PATH_SIZE];
	char text[24];
	long balance;
	int rv = read_balance(account(i, path), &balance, text);

	rv = rv != 0 ? rv : blx_txn_if_value(txn, path, text, strlen(text));
	if (rv == 0) {
		(void)snprintf(text, sizeof text, "%ld", balance + amount);
		rv = blx_txn_put(txn, path, text, strlen(text));
	}
	return rv;
}

static int transfer(unsigned from, unsigned to, long amount)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	opts.timeout_ms = ONE_LONG_MS;
	rv = rv != 0 ? rv : book(txn, from, -amount);
	rv = rv != 0 ? rv : book(txn, to, amount);
	rv = rv != 0 ? rv : blx_txn_commit(one.client, txn, &opts, NULL, NULL);
	blx_txn_free(txn);
	return rv;
}

static void *tell(void *data)
{
	struct bank *bank = data;
	unsigned seed = atomic_fetch_add(&bank->seeds, 1);

	while (!atomic_load(&bank->is_closed)) {
		unsigned from = (unsigned)rand_r(&seed) % ACCOUNTS;
		unsigned to = (from + 1 + (unsigned)rand_r(&seed) % (ACCOUNTS - 1)) % ACCOUNTS;
		int rv = transfer(from, to, 1 + rand_r(&seed) % 50);

		if (rv != BLX_ECONFLICT) {
			atomic_fetch_add(&bank->transfers, 1);
		}
		if (rv != 0 && rv != BLX_ECONFLICT) {
			atomic_store(&bank->failure, rv);
		}
	}
	return NULL;
}

/* Audits until the slots have moved, and transfers have passed between many audits. */
static void audit_during_move(struct bank *bank, const char *groups)
{
	unsigned seen = 0;
	unsigned busy = 0;

	one_shard_begin(&one, "/acct", groups);
	while (busy < 15 || !one_shard_is_done(&one, "/acct")) {
		unsigned transfers = atomic_load(&bank->transfers);

		cr_assert_eq(number_of("SELECT sum(value) * 1000 + count(*) " ALL),
			ACCOUNTS * OPENING * 1000 + ACCOUNTS);
		busy += transfers != seen;
		seen = transfers;
	}
}

Test(cut, the_sum_of_accounts_is_constant_under_transfers_and_moves, .init = begin, .fini = end)
{
	static struct bank bank;
	pthread_t tellers[TELLERS];
	unsigned i;

	open_accounts();
	for (i = 0; i < TELLERS; i++) {
		cr_assert_eq(pthread_create(&tellers[i], NULL, tell, &bank), 0);
	}

	audit_during_move(&bank, "1,2,3");
	audit_during_move(&bank, "2,3,4");
	audit_during_move(&bank, NULL);

	atomic_store(&bank.is_closed, true);
	for (i = 0; i < TELLERS; i++) {
		cr_assert_eq(pthread_join(tellers[i], NULL), 0);
	}
	cr_assert_eq(atomic_load(&bank.failure), 0);
}

/* ---- backups ---- */

static int recover(const char *file)
{
	blx_recover_opts opts = BLX_RECOVER_OPTS_INIT;
	char address[32];
	blx_member member = {"a", address};
	char *plan = NULL;
	int rv;

	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	(void)snprintf(one.data_dir, sizeof one.data_dir, "%s", dirs_path(&one.dirs, "new"));
	opts.from = file;
	opts.data_dir = one.data_dir;
	opts.name = "a";
	opts.members = &member;
	opts.members_count = 1;
	opts.confirmed = 1;
	rv = blx_cluster_recover(&opts, &plan, &one.error);
	blx_free(plan);
	return rv;
}

/* Replaces the member by one that starts from the file. */
static void restore(const char *file)
{
	one_stop(&one);
	cr_assert_eq(recover(file), 0, "%s", one.error.message);
	one_start(&one);
	one.client = blx_node_client(one.node);
}

static void save(char ret_file[256])
{
	(void)snprintf(ret_file, 256, "%s", dirs_path(&one.dirs, "backup.db"));
	cr_assert_eq(blx_snapshot_save(one.client, ret_file, ONE_LONG_MS, &one.error), 0, "%s",
		one.error.message);
}

Test(cut, a_restored_backup_has_all_keys_and_shards_itself_again, .init = begin, .fini = end)
{
	char path[ONE_PATH_SIZE];
	char file[256];
	int64_t revisions;

	one_shard(&one, "/acct", "1,2");
	open_accounts();
	revisions = number_of("SELECT sum(revision) " ALL);
	save(file);

	restore(file);
	(void)one_put(&one, "/started", "yes");
	while (!one_shard_is_done(&one, "/acct")) {
		cr_assert_eq(number_of("SELECT sum(value) " ALL), ACCOUNTS * OPENING);
	}

	cr_assert_neq(one_group_of(&one, account(0, path)), 0);
	cr_assert_eq(number_of("SELECT sum(revision) " ALL), revisions);
	cr_assert_eq(transfer(0, 1, 5), 0);
}

Test(cut, a_backup_after_the_last_rule_is_restored, .init = begin, .fini = end)
{
	char file[256];

	open_accounts();
	one_shard(&one, "/acct", "1");
	one_shard(&one, "/acct", NULL);
	save(file);

	restore(file);
	one_shard(&one, "/acct", "1");

	cr_assert_eq(number_of("SELECT sum(value) " ALL), ACCOUNTS * OPENING);
}

/* Writes what a replica would write as its own snapshot. */
static void save_group(unsigned group, char ret_file[256])
{
	struct blx__replica *replica = blx__node_shards(one.node->node)->replicas[group];
	struct blx__image *image = blx__machine_pin(blx__group_machine(replica->group));
	struct blx__snapshot_write_opts opts = {
		.ctl.files = &blx__files_posix, .path = ret_file, .image = image};

	(void)snprintf(ret_file, 256, "%s", dirs_path(&one.dirs, "group.db"));
	cr_assert_eq(blx__snapshot_write(&opts, NULL, &one.error), 0, "%s", one.error.message);
	blx__image_unref(image);
}

Test(cut, the_file_of_one_group_is_no_backup, .init = begin, .fini = end)
{
	char file[256];

	open_accounts();
	one_shard(&one, "/acct", "1");

	save_group(0, file);
	cr_assert_eq(recover(file), BLX_ECONFLICT, "%s", one.error.message);
	cr_assert_not_null(strstr(one.error.message, "/acct"), "%s", one.error.message);
	save_group(1, file);
	cr_assert_eq(recover(file), BLX_ENOENT, "%s", one.error.message);
	cr_assert_not_null(strstr(one.error.message, "backup"), "%s", one.error.message);
}
