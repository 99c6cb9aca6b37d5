/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts that use SQLite, OpenSSL or libraft themselves. */
#include "host.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <raft.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* ---- SQLite ---- */

static int veto(void *data)
{
	return 1;
}

static int prepare_connection(sqlite3 *db, char **message, const void *api)
{
	sqlite3_exec(db, "CREATE TEMP TABLE meta(a); CREATE TEMP TABLE kv(a)", NULL, NULL, NULL);
	sqlite3_exec(db,
		"PRAGMA journal_mode=MEMORY; CREATE TABLE host(a INTEGER PRIMARY KEY "
		"AUTOINCREMENT)",
		NULL, NULL, NULL);
	sqlite3_exec(
		db, "PRAGMA count_changes=ON; PRAGMA case_sensitive_like=ON", NULL, NULL, NULL);
	sqlite3_commit_hook(db, veto, NULL);
	return SQLITE_OK;
}

static void an_automatic_extension_changes_no_snapshot_or_query(void)
{
	blx_node *node;

	OK(sqlite3_auto_extension((void (*)(void))prepare_connection));
	bootstrap_one();
	node = start("d");
	fill(node);
	CHECK(query_number(blx_node_client(node), "SELECT count(*) FROM kv WHERE path = '/k/1'") ==
		1);
	CHECK(query_number(blx_node_client(node), "SELECT 'a' LIKE 'A'") == 1);
	CHECK(query(blx_node_client(node), "SELECT * FROM host") == BLX_EINVAL);
	blx_node_free(node);
	check_filled("d");
	sqlite3_reset_auto_extension();
	check_filled("d");
}

static int insist_on_writing(sqlite3 *db, char **message, const void *api)
{
	return sqlite3_exec(db, "CREATE TABLE IF NOT EXISTS host(a)", NULL, NULL, message);
}

/* SQLite fails to open a connection on which this statement fails. */
static void an_extension_may_insist_on_writing(void)
{
	blx_node *node;

	OK(sqlite3_auto_extension((void (*)(void))insist_on_writing));
	bootstrap_one();
	node = start("d");
	fill(node);
	CHECK(query_number(blx_node_client(node), "SELECT count(*) FROM kv WHERE path = '/k/1'") ==
		1);
	blx_node_free(node);
	check_filled("d");
	sqlite3_reset_auto_extension();
	check_filled("d");
}

static int always_fail(sqlite3 *db, char **message, const void *api)
{
	return SQLITE_ERROR;
}

static void an_extension_that_always_fails_is_refused(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	bootstrap_one();
	OK(sqlite3_auto_extension((void (*)(void))always_fail));
	CHECK(blx_node_create(&opts, &node, &last_error) == BLX_EINVAL);
	CHECK(strstr(last_error.message, "automatic extensions") != NULL);
}

static void single_thread_mode_needs_a_member_without_threads(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	OK(sqlite3_config(SQLITE_CONFIG_SINGLETHREAD));
	bootstrap_one();
	CHECK(blx_node_create(&opts, &node, &last_error) == BLX_EINVAL);
	opts.flags = BLX_NODE_NO_THREADS;
	blx_node_free(start_with(&opts));
}

static int ask_below(sqlite3_vfs *vfs, double *ret_time)
{
	sqlite3_vfs *below = vfs->pAppData;

	return below->xCurrentTime(below, ret_time);
}

/* The shim keeps the file system below it in pAppData, like SQLite's cksumvfs. */
static void a_query_knows_the_time_under_the_default_vfs_of_the_host(void)
{
	static sqlite3_vfs shim;
	time_t before = time(NULL);
	blx_node *node;
	long long now;

	shim = *sqlite3_vfs_find(NULL);
	shim.pAppData = sqlite3_vfs_find(NULL);
	shim.zName = "shim";
	shim.xCurrentTime = ask_below;
	OK(sqlite3_vfs_register(&shim, 1));
	bootstrap_one();
	node = start("d");
	fill(node);
	now = query_number(blx_node_client(node), "SELECT strftime('%s', 'now') + 0");
	CHECK(now >= before && now <= time(NULL) + 1);
}

static void a_statement_is_bounded_without_the_statistics_of_sqlite(void)
{
	static char value[1000000];
	char sql[8192] = "SELECT 0";
	size_t len = strlen(sql);
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_client *client;

	OK(sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0));
	bootstrap_one();
	opts.data_dir = "d";
	client = blx_node_client(start_with(&opts));
	memset(value, 'a', sizeof value);
	OK(blx_put(client, "/v", value, sizeof value, NULL, NULL, &last_error));
	CHECK(query_number(client, "SELECT length(max(value || 1)) FROM kv WHERE path = '/v'") ==
		sizeof value + 1);
	for (int i = 0; i < 200; i++) {
		len += (size_t)snprintf(sql + len, sizeof sql - len, "%s+length(max(value||%d))%s",
			i % 25 == 0 ? ",(SELECT 0" : "", i,
			i % 25 == 24 ? " FROM kv WHERE path='/v')" : "");
	}
	CHECK(query(client, sql) == BLX_ETOOBIG);
}

static atomic_bool has_lacked_memory;

static void on_log(int level, const char *component, const char *message, void *data)
{
	if (strstr(message, "no memory for a snapshot") != NULL) {
		sqlite3_hard_heap_limit64(0);
		atomic_store(&has_lacked_memory, true);
	}
}

static void a_snapshot_waits_while_the_heap_of_sqlite_is_full(void)
{
	blx_node *node;

	blx_log_set(BLX_LOG_WARN, on_log, NULL);
	bootstrap_one();
	node = start("d");
	sqlite3_hard_heap_limit64(sqlite3_memory_used() + 100000);
	while (!atomic_load(&has_lacked_memory)) {
		fill(node);
	}
	fill(node);
	blx_node_free(node);
	check_filled("d");
}

/* ---- OpenSSL ---- */

static void the_error_queue_keeps_the_errors_of_the_host_only(void)
{
	static const char bad_hello[] = "\x16\x03\x01\x00\x08\x01\x00\x00\x04junk";
	blx_node_opts opts = small_opts("d");
	struct pollfd fds[2] = {{.events = POLLIN}, {.events = POLLIN}};
	const char *text;
	blx_node *node;
	unsigned port;

	ERR_raise_data(ERR_LIB_USER, 7, "of the host");
	port = bootstrap_one();
	opts.flags = BLX_NODE_NO_THREADS;
	node = start_with(&opts);
	fds[0].fd = blx_node_fd(node);
	fds[1].fd = connect_to(port);
	CHECK(write(fds[1].fd, bad_hello, sizeof bad_hello - 1) > 0);
	while (poll(fds, 2, blx_node_timeout_ms(node)) >= 0 && fds[1].revents == 0) {
		OK(blx_node_process(node));
	}
	blx_node_free(node);
	CHECK(ERR_get_error_all(NULL, NULL, NULL, &text, NULL) == ERR_PACK(ERR_LIB_USER, 0, 7));
	CHECK(strcmp(text, "of the host") == 0);
	CHECK(ERR_get_error() == 0);
}

static blx_node *late_nodes[3];

/* Runs after OpenSSL's own handler. Gives the members the time to dial again. */
static void free_late(void)
{
	usleep(100 * 1000);
	for (int i = 0; i < 3; i++) {
		blx_node_stop(late_nodes[i], 100, NULL);
		blx_node_free(late_nodes[i]);
	}
}

static _Noreturn void exit_after(unsigned delay_us)
{
	alarm(60);
	OK(atexit(free_late));
	SSL_CTX_free(SSL_CTX_new(TLS_method()));
	late_nodes[0] = start("n1");
	late_nodes[1] = start("n2");
	late_nodes[2] = start("n3");
	usleep(delay_us); /* selects the phase of the members' start that exit() interrupts */
	exit(0);
}

/* Only children use OpenSSL, because the host must be its first user. */
static void the_host_exits_during_handshakes(void)
{
	pid_t pid = fork();

	if (pid == 0) {
		bootstrap_three("127.0.0.1");
		exit(0);
	}
	CHECK(has_succeeded(pid));
	for (unsigned round = 0; round < 6; round++) {
		pid = fork();
		if (pid == 0) {
			exit_after(round * 1500);
		}
		CHECK(has_succeeded(pid));
	}
}

/* ---- libraft ---- */

#define TAG "heap of the host"

/* The blocks are not zeroed, and begin with a tag, so that no other heap can free them. */
static void *tagged_realloc(void *data, void *ptr, size_t size)
{
	char *old = ptr != NULL ? (char *)ptr - strlen(TAG) : NULL;
	char *block;

	CHECK(old == NULL || memcmp(old, TAG, strlen(TAG)) == 0);
	block = realloc(old, strlen(TAG) + size);
	CHECK(block != NULL);
	if (ptr == NULL) {
		memset(mempcpy(block, TAG, strlen(TAG)), 0xa5, size);
	}
	return block + strlen(TAG);
}

static void *tagged_malloc(void *data, size_t size)
{
	return tagged_realloc(data, NULL, size);
}

static void *tagged_calloc(void *data, size_t count, size_t size)
{
	return memset(tagged_malloc(data, count * size), 0, count * size);
}

static void tagged_free(void *data, void *ptr)
{
	if (ptr != NULL) {
		char *block = (char *)ptr - strlen(TAG);

		CHECK(memcmp(block, TAG, strlen(TAG)) == 0);
		explicit_bzero(block, strlen(TAG));
		free(block);
	}
}

/* n3 starts late, and gets a snapshot. */
static void the_heap_of_the_host_stays(void)
{
	static struct raft_heap heap = {.malloc = tagged_malloc,
		.free = tagged_free,
		.calloc = tagged_calloc,
		.realloc = tagged_realloc};
	blx_node *first;
	blx_node *second;
	void *older;

	raft_heap_set(&heap);
	older = raft_malloc(8);
	bootstrap_three("127.0.0.1");
	first = start("n1");
	second = start("n2");
	OK(blx_ready_wait(blx_node_client(first), 60000, &last_error));
	fill(first);
	check_filled("n3");
	blx_node_free(first);
	first = start("n3");
	check_filled("n1");
	blx_node_free(first);
	blx_node_free(second);
	raft_free(older);
}

const struct host_case library_cases[] = {
	{"sqlite-extension", an_automatic_extension_changes_no_snapshot_or_query},
	{"sqlite-writing-extension", an_extension_may_insist_on_writing},
	{"sqlite-failing-extension", an_extension_that_always_fails_is_refused},
	{"sqlite-single-thread", single_thread_mode_needs_a_member_without_threads},
	{"sqlite-default-vfs", a_query_knows_the_time_under_the_default_vfs_of_the_host},
	{"sqlite-no-statistics", a_statement_is_bounded_without_the_statistics_of_sqlite},
	{"sqlite-heap-limit", a_snapshot_waits_while_the_heap_of_sqlite_is_full},
	{"openssl-errors", the_error_queue_keeps_the_errors_of_the_host_only},
	{"openssl-exit", the_host_exits_during_handshakes},
	{"raft-heap", the_heap_of_the_host_stays},
	{NULL, NULL},
};
