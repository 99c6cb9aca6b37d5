/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts whose children do not call exec(), and outlive them. */
#include "host.h"

#include "support/port.h"

#include <blixard/blixard-ops.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* Its write end stays with the case, so the lingering children end with it. */
static int lifeline[2];

static void linger(void)
{
	char byte;

	_exit((int)read(lifeline[0], &byte, 1));
}

/* Returns when the host has left a child, and is dead. */
static void crash_with_child(void (*prepare)(void))
{
	int status;
	pid_t pid;

	OK(pipe(lifeline));
	pid = fork();
	if (pid == 0) {
		int has_run[2];
		char byte;

		OK(close(lifeline[1]));
		prepare();
		OK(pipe(has_run));
		if (fork() == 0) {
			CHECK(write(has_run[1], "", 1) == 1);
			linger();
		}
		CHECK(read(has_run[0], &byte, 1) == 1);
		raise(SIGKILL);
	}
	CHECK(waitpid(pid, &status, 0) == pid && WIFSIGNALED(status) &&
		WTERMSIG(status) == SIGKILL);
}

static blx_node *start_with_socket(void)
{
	blx_node_opts opts = small_opts("d");

	opts.socket_path = "s";
	return start_with(&opts);
}

static char http_address[32];
static char dns_address[32];

/* A build may lack the server for HTTP. */
static void serve(void)
{
	blx_http_opts http_opts = {.size = sizeof http_opts, .address = http_address};
	blx_dns_opts dns_opts = {.size = sizeof dns_opts, .address = dns_address};
	blx_node *node = start_with_socket();
	static blx_http *http;
	static blx_dns *dns;
	int rv = blx_http_start(blx_node_client(node), &http_opts, &http, &last_error);

	CHECK(rv == 0 || rv == BLX_ENOSYS);
	rv = blx_dns_start(blx_node_client(node), &dns_opts, &dns, &last_error);
	CHECK(rv == 0 || rv == BLX_ENOSYS);
	fill(node);
}

static void a_member_restarts_beside_the_child_of_its_crashed_host(void)
{
	bootstrap_one();
	snprintf(http_address, sizeof http_address, "127.0.0.1:%u", free_port());
	snprintf(dns_address, sizeof dns_address, "127.0.0.1:%u", free_port());
	crash_with_child(serve);
	check_filled("d");
	serve();
}

/* Counts the sockets, and the files of the members "n1" to "n3". It allocates nothing, because a
 * sanitizer's allocator may be locked in a child. */
static int count_held(void)
{
	int count = 0;

	for (int fd = 0; fd < 256; fd++) {
		char target[256] = "";
		char path[32];

		snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
		if (readlink(path, target, sizeof target - 1) > 0) {
			count += strncmp(target, "socket:", 7) == 0 ||
				 strstr(target, "/n1") != NULL || strstr(target, "/n2") != NULL ||
				 strstr(target, "/n3") != NULL;
		}
	}
	return count;
}

static atomic_bool is_done;

static void *connect_all_the_time(void *data)
{
	while (!atomic_load(&is_done)) {
		blx_client_free(open_socket("s"));
	}
	return NULL;
}

/* The grandchild shows that the child may use the numbers for its own descriptors. */
static void check_child(int own)
{
	pid_t pid;

	CHECK(count_held() == own);
	for (int i = 0; i < 64; i++) {
		CHECK(socket(AF_UNIX, SOCK_STREAM, 0) >= 0);
	}
	pid = fork();
	if (pid == 0) {
		_exit(count_held() != own + 64);
	}
	_exit(!has_succeeded(pid));
}

static void a_child_has_no_connection_of_members_or_clients(void)
{
	blx_node_opts opts = small_opts("n1");
	pthread_t thread;
	int own;

	bootstrap_three("127.0.0.1");
	own = count_held();
	opts.socket_path = "s";
	start("n2");
	start("n3");
	OK(blx_node_ready_wait(start_with(&opts), 60000, &last_error));
	OK(pthread_create(&thread, NULL, connect_all_the_time, NULL));
	for (int i = 0; i < 100; i++) {
		pid_t pid = fork();

		if (pid == 0) {
			check_child(own);
		}
		CHECK(has_succeeded(pid));
	}
	atomic_store(&is_done, true);
	OK(pthread_join(thread, NULL));
}

static void daemonize_and_create_again(blx_node *inherited, int done_fd)
{
	char byte;

	OK((int)read(lifeline[0], &byte, 1)); /* the parent has ended */
	CHECK(blx_node_start(inherited, &last_error) == BLX_EFORK);
	blx_node_free(inherited);
	fill(start_with_socket());
	CHECK(write(done_fd, "", 1) == 1);
}

static void a_daemonized_child_creates_the_member_again(void)
{
	int done[2];
	char byte;
	pid_t pid;

	bootstrap_one();
	OK(pipe(done));
	OK(pipe(lifeline));
	pid = fork();
	if (pid == 0) {
		blx_node_opts opts = small_opts("d");
		blx_node *node;

		OK(close(lifeline[1]));
		OK(blx_node_create(&opts, &node, &last_error));
		if (fork() == 0) {
			daemonize_and_create_again(node, done[1]);
		}
		_exit(0);
	}
	CHECK(has_succeeded(pid));
	OK(close(lifeline[1]));
	OK(close(done[1]));
	CHECK(read(done[0], &byte, 1) == 1);
	CHECK(read(done[0], &byte, 1) == 0); /* the daemon has ended */
}

#define LOGS_COUNT 40

static FILE *logs[LOGS_COUNT];

static void close_all_and_open_logs(void)
{
	for (int fd = STDERR_FILENO + 1; fd < 256; fd++) {
		(void)close(fd);
	}
	for (int i = 0; i < LOGS_COUNT; i++) {
		char name[16];

		snprintf(name, sizeof name, "log%d", i);
		logs[i] = fopen(name, i % 2 == 0 ? "a" : "ae");
		CHECK(logs[i] != NULL);
	}
}

/* Each generation writes a byte to each log, which only exit() flushes. */
static void descend(int generations)
{
	pid_t pid = 0;

	while (--generations > 0 && (pid = fork()) == 0) {
		/* The child continues. */
	}
	CHECK(pid == 0 || has_succeeded(pid));
	for (int i = 0; i < LOGS_COUNT; i++) {
		CHECK(fcntl(fileno(logs[i]), F_GETFD) == (i % 2 == 0 ? 0 : FD_CLOEXEC));
		CHECK(fputc('x', logs[i]) == 'x');
	}
	exit(0);
}

static void check_daemon(void (*prepare)(void))
{
	pid_t pid = fork();

	if (pid == 0) {
		prepare();
		close_all_and_open_logs();
		descend(3);
	}
	CHECK(has_succeeded(pid));
	for (int i = 0; i < LOGS_COUNT; i++) {
		struct stat info;
		char name[16];

		snprintf(name, sizeof name, "log%d", i);
		CHECK(stat(name, &info) == 0 && info.st_size == 3);
	}
}

static void do_nothing(void)
{
}

static void a_child_that_closes_all_descriptors_keeps_its_new_ones(void)
{
	blx_node *node;

	bootstrap_one();
	node = start_with_socket();
	check_daemon(do_nothing);
	blx_node_free(node);
}

static void fail_to_open_client(void)
{
	blx_client *client;
	char address[160] = "unix:";

	CHECK(getcwd(address + strlen(address), 128) != NULL);
	snprintf(address + strlen(address), 16, "/absent");
	CHECK(blx_client_open(address, NULL, &client, &last_error) != 0);
}

static void a_program_daemonizes_after_its_client_has_failed(void)
{
	check_daemon(fail_to_open_client);
}

static void create_member(void)
{
	blx_node_opts opts = small_opts("d");
	static blx_node *node;

	OK(blx_node_create(&opts, &node, &last_error));
}

/* The member is lost, but the program's own files are not. */
static void a_fork_closes_no_file_at_the_former_number_of_a_member(void)
{
	bootstrap_one();
	check_daemon(create_member);
}

const struct host_case fork_cases[] = {
	{"fork-crash", a_member_restarts_beside_the_child_of_its_crashed_host},
	{"fork-connections", a_child_has_no_connection_of_members_or_clients},
	{"fork-daemon", a_daemonized_child_creates_the_member_again},
	{"fork-close-all", a_child_that_closes_all_descriptors_keeps_its_new_ones},
	{"fork-close-all-freed", a_program_daemonizes_after_its_client_has_failed},
	{"fork-close-all-created", a_fork_closes_no_file_at_the_former_number_of_a_member},
	{NULL, NULL},
};
