/* SPDX-License-Identifier: Apache-2.0 */
/* usage: test-embedding CASE */
#include "host.h"

#include "support/port.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define FILL_COUNT   96
#define FILL_SIZE    (32 * 1024)
#define WAIT_MS      60000
#define CASE_LIMIT_S 100

_Thread_local blx_error last_error = BLX_ERROR_INIT;

static int report_fd = STDERR_FILENO;

void fail(const char *file, int line, const char *what)
{
	dprintf(report_fd, "%s:%d: failed: %s (last error: %s)\n", file, line, what,
		last_error.message);
	_exit(1);
}

unsigned bootstrap_one(void)
{
	unsigned port = free_port();
	char address[32];
	blx_member member = {.name = "n1", .address = address};
	blx_init_opts opts = BLX_INIT_OPTS_INIT;

	snprintf(address, sizeof address, "127.0.0.1:%u", port);
	opts.data_dir = "d";
	opts.members = &member;
	opts.members_count = 1;
	OK(blx_cluster_init(&opts, &last_error));
	return port;
}

void bootstrap_three(const char *host)
{
	blx_member members[] = {{.name = "n1"}, {.name = "n2"}, {.name = "n3"}};
	blx_bundle_opts bundle = BLX_BUNDLE_OPTS_INIT;
	char addresses[3][64];

	for (int i = 0; i < 3; i++) {
		snprintf(addresses[i], sizeof addresses[i], "%s:%u", host, free_port());
		members[i].address = addresses[i];
	}
	bundle.dir = "keys";
	bundle.members = members;
	bundle.members_count = 3;
	OK(blx_cluster_bundle(&bundle, &last_error));
	for (int i = 0; i < 3; i++) {
		blx_init_opts opts = BLX_INIT_OPTS_INIT;
		char from[32];

		snprintf(from, sizeof from, "keys/%s.bundle", members[i].name);
		opts.data_dir = members[i].name;
		opts.from = from;
		OK(blx_cluster_init(&opts, &last_error));
	}
}

blx_node_opts small_opts(const char *dir)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	opts.data_dir = dir;
	opts.segment_bytes = 256 << 10;
	opts.log_bytes = 2 << 20;
	opts.snapshot_entries = 16;
	return opts;
}

blx_node *start_with(const blx_node_opts *opts)
{
	blx_node *node;

	OK(blx_node_create(opts, &node, &last_error));
	OK(blx_node_start(node, &last_error));
	return node;
}

blx_node *start(const char *dir)
{
	blx_node_opts opts = small_opts(dir);

	return start_with(&opts);
}

blx_client *open_socket(const char *name)
{
	char address[256];
	char dir[128];
	blx_client *client;

	CHECK(getcwd(dir, sizeof dir) != NULL);
	snprintf(address, sizeof address, "unix:%s/%s", dir, name);
	OK(blx_client_open(address, NULL, &client, &last_error));
	return client;
}

void fill(blx_node *node)
{
	static const char value[FILL_SIZE];
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	opts.timeout_ms = WAIT_MS;
	for (int i = 0; i < FILL_COUNT; i++) {
		char path[32];

		snprintf(path, sizeof path, "/k/%d", i);
		OK(blx_put(blx_node_client(node), path, value, sizeof value, &opts, NULL,
			&last_error));
	}
	OK(blx_node_failure(node, &last_error));
}

void check_filled(const char *dir)
{
	blx_node *node = start(dir);

	OK(blx_ready_wait(blx_node_client(node), WAIT_MS, &last_error));
	for (int i = 0; i < FILL_COUNT; i++) {
		blx_value *value;
		char path[32];

		snprintf(path, sizeof path, "/k/%d", i);
		OK(blx_get_consistent(
			blx_node_client(node), path, NULL, &value, NULL, &last_error));
		CHECK(blx_value_len(value) == FILL_SIZE);
		blx_value_free(value);
	}
	blx_node_free(node);
}

int query(blx_client *client, const char *sql)
{
	blx_sql_opts opts = BLX_SQL_OPTS_INIT;
	blx_sql *result = NULL;
	int rv;

	opts.timeout_ms = WAIT_MS;
	rv = blx_sql_query(client, sql, &opts, &result, &last_error);
	blx_sql_free(result);
	return rv;
}

long long query_number(blx_client *client, const char *sql)
{
	blx_sql_opts opts = BLX_SQL_OPTS_INIT;
	blx_sql *result;
	long long number;

	opts.timeout_ms = WAIT_MS;
	OK(blx_sql_query(client, sql, &opts, &result, &last_error));
	CHECK(blx_sql_next(result) == 1 && blx_sql_type(result, 0) == BLX_SQL_INTEGER);
	number = blx_sql_integer(result, 0);
	blx_sql_free(result);
	return number;
}

int connect_to(unsigned port)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
		.sin_port = htons((uint16_t)port),
		.sin_addr = {htonl(INADDR_LOOPBACK)}};
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	CHECK(fd >= 0);
	OK(connect(fd, (struct sockaddr *)&address, sizeof address));
	return fd;
}

bool has_succeeded(pid_t pid)
{
	int status;

	CHECK(pid > 0 && waitpid(pid, &status, 0) == pid);
	if (WIFSIGNALED(status)) {
		dprintf(report_fd, "process %d: %s\n", (int)pid, strsignal(WTERMSIG(status)));
	}
	return status == 0;
}

static const struct host_case *find_case(const char *name)
{
	static const struct host_case *const lists[] = {confined_cases, fork_cases, lease_cases,
		library_cases, process_cases, setting_cases, thread_cases};

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		for (const struct host_case *one = lists[i]; one->name != NULL; one++) {
			if (strcmp(one->name, name) == 0) {
				return one;
			}
		}
	}
	return NULL;
}

static int remove_entry(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
	return remove(path);
}

int main(int argc, char **argv)
{
	const struct host_case *one = argc == 2 ? find_case(argv[1]) : NULL;
	char dir[] = "/tmp/blx-embedding-XXXXXX";
	bool is_passed;
	siginfo_t end;
	pid_t pid;

	CHECK(one != NULL);
	report_fd = fcntl(STDERR_FILENO, F_DUPFD, STDERR_FILENO + 1);
	CHECK(mkdtemp(dir) != NULL);
	pid = fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		alarm(CASE_LIMIT_S);
		OK(chdir(dir));
		one->run();
		exit(0);
	}
	OK(waitid(P_PID, (id_t)pid, &end, WEXITED | WNOWAIT));
	is_passed = has_succeeded(pid);
	OK(nftw(dir, remove_entry, 16, FTW_DEPTH | FTW_PHYS));
	return end.si_code == CLD_EXITED && end.si_status == EXIT_SKIPPED ? EXIT_SKIPPED
									  : !is_passed;
}
