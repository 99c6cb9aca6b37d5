/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts whose threads have small stacks, or another locale. */
#include "host.h"

#include "support/port.h"

#include <poll.h>
#include <locale.h>
#include <pthread.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEEP 1990 /* jansson and SQLite accept this */

/* The result is valid until the next call. */
static const char *nested(const char *before, size_t depth, const char *after)
{
	static char text[2 * DEEP + 64];
	char *at = stpcpy(text, before);

	memset(at, '[', depth);
	memset(at + depth, ']', depth);
	memcpy(at + 2 * depth, after, strlen(after) + 1);
	return text;
}

static int put_text(blx_client *client, const char *path, const char *text)
{
	return blx_put(client, path, text, strlen(text), NULL, NULL, &last_error);
}

static void send_deep_json(blx_client *client)
{
	static const char *const records[] = {"/:views/v", "/:nodes/n1", "/:services/s"};

	OK(put_text(client, "/plain", nested("{\"a\":", DEEP, "}")));
	OK(put_text(client, "/:nodes/n1", nested("{\"a\":", 127, "}")));
	CHECK(query_number(client, nested("SELECT json_valid('", 900, "')")) == 1);
	OK(query(client, nested("SELECT json_valid('", DEEP, "')")));
	for (size_t i = 0; i < sizeof records / sizeof records[0]; i++) {
		CHECK(put_text(client, records[i], nested("{\"a\":", DEEP, "}")) == BLX_EINVAL);
		CHECK(strstr(last_error.message, "at most 128 levels") != NULL);
	}
}

static void *use_member(void *data)
{
	blx_node_opts opts = small_opts("d");
	blx_client *remote;
	blx_node *node;

	bootstrap_one();
	opts.socket_path = "s";
	node = start_with(&opts);
	remote = open_socket("s");
	send_deep_json(remote);
	send_deep_json(blx_node_client(node));
	blx_client_free(remote);
	fill(node);
	blx_node_free(node);
	check_filled("d");
	return NULL;
}

/* 128 KiB is the default of musl. */
static void deep_json_overflows_no_small_stack(void)
{
	pthread_attr_t attr;
	pthread_t thread;

	OK(pthread_attr_init(&attr));
	OK(pthread_attr_setstacksize(&attr, (size_t)128 << 10));
	OK(pthread_setattr_default_np(&attr));
	OK(pthread_create(&thread, NULL, use_member, NULL));
	OK(pthread_join(thread, NULL));
}

/* Compiles a locale with one category, because the system may have none, and all take seconds. */
static void use_locale(int category, const char *name, const char *from, const char *charmap)
{
	char command[512];
	char *argv[] = {(char *)"sh", (char *)"-c", command, NULL};
	char dir[128];
	pid_t pid;

	snprintf(command, sizeof command,
		"printf '%s\\ncopy \"%s\"\\nEND %s\\n' | localedef -c --quiet -f %s ./own; test -s "
		"own/%s",
		name, from, name, charmap, name);
	OK(posix_spawnp(&pid, "sh", NULL, NULL, argv, environ));
	CHECK(has_succeeded(pid));
	CHECK(getcwd(dir, sizeof dir) != NULL);
	OK(setenv("LOCPATH", dir, 1));
	CHECK(setlocale(category, "own") != NULL);
}

static void check_real_numbers(void)
{
	blx_client *client;
	blx_list *list;
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	char *status;

	CHECK(strcmp(localeconv()->decimal_point, ".") != 0);
	bootstrap_one();
	client = blx_node_client(start("d"));
	OK(blx_view_declare(client, "v", "/a/*", "w", NULL, &last_error));
	OK(put_text(client, "/a/1", "{\"w\":1.5}"));
	OK(put_text(client, "/:nodes/n1", "{\"w\":1.5}"));
	opts.consistency = BLX_READ_LINEARIZABLE;
	OK(blx_view_values(client, "v", "1.5", &opts, &list, &last_error));
	CHECK(blx_list_count(list) == 1);
	OK(blx_status(client, 0, &status, &last_error));
}

static void a_decimal_comma_changes_no_view(void)
{
	use_locale(LC_NUMERIC, "LC_NUMERIC", "de_DE", "ISO-8859-1");
	check_real_numbers();
}

static void a_decimal_point_of_two_bytes_changes_no_view(void)
{
	use_locale(LC_NUMERIC, "LC_NUMERIC", "ps_AF", "UTF-8");
	check_real_numbers();
}

static void the_dotless_i_lifts_no_limit_of_sql(void)
{
	char sql[2048] = "WITH t0 AS (SELECT 1)";
	size_t len = strlen(sql);

	use_locale(LC_CTYPE, "LC_CTYPE", "tr_TR", "ISO-8859-9");
	for (int i = 1; i <= 8; i++) {
		len += (size_t)snprintf(sql + len, sizeof sql - len,
			", t%d AS NOT MATERIALIZED (SELECT 1 FROM t%d UNION ALL SELECT 1 FROM t%d)",
			i, i - 1, i - 1);
	}
	snprintf(sql + len, sizeof sql - len, " SELECT count(*) FROM t8");
	bootstrap_one();
	CHECK(query(blx_node_client(start("d")), sql) == BLX_ETOOBIG);
}

/* The member listens for 2.5 s before it bootstraps. */
static void a_first_start_without_threads_lets_the_loop_sleep(void)
{
	blx_node_opts opts = small_opts("d");
	char address[32];
	unsigned turns = 0;
	blx_node *node;

	snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	opts.name = "n1";
	opts.address = address;
	opts.flags = BLX_NODE_BOOTSTRAP | BLX_NODE_NO_WAIT | BLX_NODE_NO_THREADS;
	node = start_with(&opts);
	for (; blx_node_client(node) == NULL; turns++) {
		struct pollfd ready = {.fd = blx_node_fd(node), .events = POLLIN};

		CHECK(poll(&ready, 1, blx_node_timeout_ms(node)) >= 0);
		OK(blx_node_process(node));
		OK(blx_node_failure(node, &last_error));
	}
	CHECK(turns < 100);
	blx_node_free(node);
}

const struct host_case thread_cases[] = {
	{"small-stacks", deep_json_overflows_no_small_stack},
	{"decimal-comma", a_decimal_comma_changes_no_view},
	{"wide-point", a_decimal_point_of_two_bytes_changes_no_view},
	{"dotless-i", the_dotless_i_lifts_no_limit_of_sql},
	{"quiet-first-start", a_first_start_without_threads_lets_the_loop_sleep},
	{NULL, NULL},
};
