/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts that change the state of their process: descriptors, children, limits and mounts. */
#include "host.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <uv.h>

static void close_stdio(void)
{
	for (int fd = 0; fd <= STDERR_FILENO; fd++) {
		OK(close(fd));
	}
}

static atomic_bool is_quiet;

/* Every write must fail: the descriptors are closed. */
static void *chatter(void *data)
{
	while (!atomic_load(&is_quiet)) {
		for (int fd = 0; fd <= STDERR_FILENO; fd++) {
			CHECK(write(fd, "a stray line\n", 13) < 0 && errno == EBADF);
		}
		usleep(20); /* leaves CPU time to the member; nothing waits for this */
	}
	return NULL;
}

static void output_to_closed_descriptors_reaches_no_file_or_socket(void)
{
	blx_node_opts opts = small_opts("d");
	blx_client *client;
	blx_watch *watch;
	pthread_t thread;
	blx_node *node;

	bootstrap_one();
	close_stdio();
	OK(pthread_create(&thread, NULL, chatter, NULL));
	opts.socket_path = "s";
	node = start_with(&opts);
	client = open_socket("s");
	fill(node);
	OK(blx_watch_open(client, "/k/0", NULL, &watch, &last_error));
	CHECK(blx_watch_fd(watch) > STDERR_FILENO);
	blx_watch_free(watch);
	blx_client_free(client);
	blx_node_free(node);
	check_filled("d");
	atomic_store(&is_quiet, true);
	OK(pthread_join(thread, NULL));
	for (int fd = 0; fd <= STDERR_FILENO; fd++) {
		CHECK(open("/dev/null", O_RDWR) == fd);
	}
}

static void relative_paths_survive_chdir(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	bootstrap_one();
	opts.socket_path = "s";
	OK(blx_node_create(&opts, &node, &last_error));
	OK(mkdir("elsewhere", 0700));
	OK(chdir("elsewhere"));
	OK(blx_node_start(node, &last_error));
	OK(access("../s", F_OK));
	fill(node);
	blx_node_free(node);
	OK(chdir(".."));
	OK(rmdir("elsewhere"));
	CHECK(access("s", F_OK) != 0);
	check_filled("d");
}

static blx_node *start_three(void)
{
	blx_node *node = start("n1");

	start("n2");
	start("n3");
	return node;
}

/* Without standard descriptors, and with names to look up. */
static void a_forked_child_exits(void)
{
	pid_t pid;

	bootstrap_three("localhost");
	OK(blx_ready_wait(blx_node_client(start_three()), 60000, &last_error));
	close_stdio();
	pid = fork();
	if (pid == 0) {
		exit(0);
	}
	CHECK(has_succeeded(pid));
}

static void a_forked_child_keeps_no_lock_address_or_connection(void)
{
	struct pollfd peer = {.events = POLLIN};
	unsigned port = bootstrap_one();
	blx_node *node = start("d");
	int alive[2];
	char byte;
	pid_t pid;

	peer.fd = connect_to(port);
	fill(node);
	OK(pipe(alive));
	pid = fork();
	if (pid == 0) {
		close(alive[1]);
		_exit((int)read(alive[0], &byte, 1));
	}
	blx_node_free(node);
	CHECK(poll(&peer, 1, 60000) == 1);
	check_filled("d");
	close(alive[1]);
	CHECK(has_succeeded(pid));
}

static void block_forever(uv_work_t *work)
{
	for (;;) {
		pause();
	}
}

static void members_connect_while_the_host_fills_the_pool_of_libuv(void)
{
	static uv_work_t work;

	OK(setenv("UV_THREADPOOL_SIZE", "1", 1));
	OK(uv_queue_work(uv_default_loop(), &work, block_forever, NULL));
	bootstrap_three("localhost");
	OK(blx_ready_wait(blx_node_client(start_three()), 60000, &last_error));
	_exit(0); /* exit() would wait for the work */
}

static void too_few_descriptors_for_a_loop_are_an_error(void)
{
	blx_node_opts opts = small_opts("d");
	struct rlimit limit;
	blx_node *node;
	int first_free = dup(STDERR_FILENO);

	OK(close(first_free));
	OK(getrlimit(RLIMIT_NOFILE, &limit));
	for (int spare = 0; spare < 6; spare++) {
		limit.rlim_cur = (rlim_t)first_free + (rlim_t)spare;
		OK(setrlimit(RLIMIT_NOFILE, &limit));
		CHECK(blx_node_create(&opts, &node, &last_error) == BLX_EBUSY);
	}
}

static void a_sandbox_without_random_numbers_is_refused(void)
{
	struct sock_filter filter[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_getrandom, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = {.len = sizeof filter / sizeof filter[0], .filter = filter};
	blx_node_opts opts = small_opts("d");
	char pin[BLX_PIN_SIZE];
	blx_node *node;

	bootstrap_one();
	OK(prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL));
	OK(prctl(PR_SET_SECCOMP, (unsigned long)SECCOMP_MODE_FILTER, &program));
	CHECK(blx_node_create(&opts, &node, &last_error) == BLX_EPERM);
	CHECK(blx_node_key("other", pin, &last_error) == BLX_EPERM);
}

static void write_map(const char *path, unsigned id)
{
	int fd = open(path, O_WRONLY);

	CHECK(fd >= 0 && dprintf(fd, "0 %u 1", id) > 0);
	close(fd);
}

static void enter_mount_namespace(void)
{
	uid_t uid = geteuid();
	gid_t gid = getegid();

	if (unshare(CLONE_NEWNS) != 0) {
		int fd;

		OK(unshare(CLONE_NEWUSER | CLONE_NEWNS));
		fd = open("/proc/self/setgroups", O_WRONLY);
		CHECK(fd >= 0 && write(fd, "deny", 4) == 4);
		close(fd);
		write_map("/proc/self/uid_map", uid);
		write_map("/proc/self/gid_map", gid);
	}
	OK(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL));
}

static void a_file_system_without_a_size_is_not_full(void)
{
	blx_node *node;

	enter_mount_namespace();
	OK(mkdir("m", 0700));
	OK(mount("none", "m", "ramfs", 0, NULL));
	OK(chdir("m"));
	bootstrap_one();
	node = start("d");
	fill(node);
	blx_node_free(node);
	check_filled("d");
}

/* ---- daemons that drop root ---- */

#define NOBODY 65534

static int give_away(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
	return lchown(path, NOBODY, NOBODY);
}

static void create_as_root(blx_node **ret_node)
{
	blx_node_opts opts = small_opts("d");

	if (geteuid() != 0 || chown(".", NOBODY, NOBODY) != 0) {
		puts("SKIPPED: needs root");
		exit(EXIT_SKIPPED);
	}
	bootstrap_one();
	OK(blx_node_create(&opts, ret_node, &last_error));
}

static void check_names_root(int code, int expected)
{
	CHECK(code == expected && strstr(last_error.message, "has dropped root") != NULL);
}

static void the_first_write_after_dropping_root_says_why_it_fails(void)
{
	blx_node *node;

	create_as_root(&node);
	OK(blx_node_start(node, &last_error));
	OK(blx_node_ready_wait(node, 60000, &last_error));
	OK(setuid(NOBODY));
	check_names_root(blx_put(blx_node_client(node), "/a", "", 0, NULL, NULL, &last_error),
		BLX_EUNAVAILABLE);
	check_names_root(blx_node_failure(node, &last_error), BLX_EPERM);
	blx_node_free(node);
}

static void an_idle_member_notices_the_drop_of_root(void)
{
	blx_node *node;

	create_as_root(&node);
	OK(blx_node_start(node, &last_error));
	OK(blx_node_ready_wait(node, 60000, &last_error));
	OK(setuid(NOBODY));
	while (blx_node_failure(node, &last_error) == 0) {
		usleep(10000); /* between two polls */
	}
	check_names_root(last_error.code, BLX_EPERM);
	blx_node_free(node);
}

static void a_start_after_dropping_root_is_refused(void)
{
	blx_node *node;

	create_as_root(&node);
	OK(setuid(NOBODY));
	check_names_root(blx_node_start(node, &last_error), BLX_EPERM);
	blx_node_free(node);
}

static void a_member_continues_as_the_user_that_has_its_files(void)
{
	blx_node *node;

	create_as_root(&node);
	OK(nftw("d", give_away, 16, FTW_PHYS));
	OK(chmod("d/member.json", 0400));
	OK(close(creat("d/daemon.pid", 0644))); /* of root, like the next */
	OK(mkdir("d/backups", 0700));
	OK(setuid(NOBODY));
	OK(blx_node_start(node, &last_error));
	fill(node);
	blx_node_free(node);
	check_filled("d");
}

static void a_log_that_stays_with_root_is_named(void)
{
	blx_node *node;

	create_as_root(&node);
	OK(chown("d", NOBODY, NOBODY));
	OK(setuid(NOBODY));
	check_names_root(blx_node_start(node, &last_error), BLX_EPERM);
	CHECK(strstr(last_error.message, "d/wal") != NULL);
	blx_node_free(node);
}

const struct host_case process_cases[] = {
	{"closed-stdio", output_to_closed_descriptors_reaches_no_file_or_socket},
	{"chdir", relative_paths_survive_chdir},
	{"fork-exit", a_forked_child_exits},
	{"fork-stay", a_forked_child_keeps_no_lock_address_or_connection},
	{"uv-pool", members_connect_while_the_host_fills_the_pool_of_libuv},
	{"few-descriptors", too_few_descriptors_for_a_loop_are_an_error},
	{"no-random", a_sandbox_without_random_numbers_is_refused},
	{"ramfs", a_file_system_without_a_size_is_not_full},
	{"drop-root", the_first_write_after_dropping_root_says_why_it_fails},
	{"drop-root-idle", an_idle_member_notices_the_drop_of_root},
	{"drop-root-early", a_start_after_dropping_root_is_refused},
	{"drop-root-chown", a_member_continues_as_the_user_that_has_its_files},
	{"drop-root-log", a_log_that_stays_with_root_is_named},
	{NULL, NULL},
};
