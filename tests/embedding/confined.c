/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts that confine themselves: docs/embed/confinement.md. */
#include "host.h"

#include "support/port.h"

#include <errno.h>
#include <ftw.h>
#include <grp.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NOBODY     65534
#define OTHER_USER 4242

/* ---- system calls ---- */

#define LOAD(field)      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define IF(value, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)
#define RETURN(action)   BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_##action)
#define ALLOW_IF(value)  IF(value, 1), RETURN(ALLOW)
#define NO_EXECUTION(call)                                                                         \
	IF(call, 4), LOAD(args[2]), BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, PROT_EXEC, 0, 1),         \
		RETURN(KILL_PROCESS), RETURN(ALLOW)

/* Like a unit with SystemCallFilter=, MemoryDenyWriteExecute= and RestrictAddressFamilies=.
 * filter.py passes the numbers of the documented calls. */
static void allow_only(char *numbers)
{
	struct sock_filter filter[512] = {LOAD(nr), NO_EXECUTION(SYS_mmap),
		NO_EXECUTION(SYS_mprotect), IF(SYS_socket, 8), LOAD(args[0]), ALLOW_IF(AF_UNIX),
		ALLOW_IF(AF_INET), ALLOW_IF(AF_INET6), RETURN(ERRNO | EAFNOSUPPORT)};
	struct sock_fprog program = {.len = 20, .filter = filter};

	CHECK(numbers != NULL && filter[program.len - 1].code != 0 &&
		filter[program.len].code == 0);
	for (char *word = strtok(numbers, " "); word != NULL; word = strtok(NULL, " ")) {
		struct sock_filter rule[] = {ALLOW_IF((unsigned)strtoul(word, NULL, 10))};

		CHECK(program.len + 3 <= 512);
		filter[program.len++] = rule[0];
		filter[program.len++] = rule[1];
	}
	filter[program.len++] = (struct sock_filter)RETURN(KILL_PROCESS);
	OK(prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL));
	OK(prctl(PR_SET_SECCOMP, (unsigned long)SECCOMP_MODE_FILTER, &program));
}

/* As root, one directory is another user's, which without a filter would get the files. */
static void the_documented_calls_are_enough(void)
{
	OK(mkdir("n2", 0700));
	CHECK(geteuid() != 0 || chown("n2", NOBODY, NOBODY) == 0);
	allow_only(getenv("BLX_CALLS"));
	live_whole_life("localhost");
}

/* ---- chroots and users ---- */

static void need_root(void)
{
	if (geteuid() != 0 || chown(".", NOBODY, NOBODY) != 0) {
		puts("SKIPPED: needs root");
		exit(EXIT_SKIPPED);
	}
}

static void become(uid_t uid)
{
	OK(setgroups(0, NULL));
	OK(setgid(uid));
	OK(setuid(uid)); /* the process is no longer dumpable */
	OK(prctl(PR_SET_PDEATHSIG, SIGKILL));
}

static void enter(const char *root)
{
	OK(chroot(root));
	OK(chdir("/"));
}

/* _exit(), because a leak checker needs /proc. */
static void in_child(void (*run)(void))
{
	pid_t pid = fork();

	if (pid == 0) {
		OK(prctl(PR_SET_PDEATHSIG, SIGKILL));
		run();
		_exit(0);
	}
	CHECK(has_succeeded(pid));
}

/* Without /proc, nobody is hard to tell from the users that a user namespace does not map. */
static void nobody_lives_in_an_empty_chroot(void)
{
	struct stat info;

	need_root();
	enter(".");
	become(NOBODY);
	umask(0);
	live_whole_life("127.0.0.1");
	CHECK(stat("n1/key.pem", &info) == 0 && (info.st_mode & 077) == 0);
	_exit(0);
}

static char address[32];
static unsigned warnings;

static void on_log(int level, const char *component, const char *message, void *data)
{
	fprintf(stderr, "%s\n", message);
	__atomic_add_fetch(&warnings, strstr(message, "watermark") != NULL, __ATOMIC_RELAXED);
}

static blx_node *create(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	opts.name = "n1";
	opts.address = address;
	opts.flags = BLX_NODE_BOOTSTRAP;
	opts.socket_path = "s";
	opts.watermark_path = "watermark";
	OK(blx_node_create(&opts, &node, &last_error));
	return node;
}

static blx_node *run(blx_node *node)
{
	OK(blx_node_start(node, &last_error));
	OK(blx_node_ready_wait(node, 60000, &last_error));
	return node;
}

/* The member checks its directory once a second, and a write after a loss would fail. */
static void work(blx_node *node)
{
	fill(node);
	usleep(1500000);
	fill(node);
	blx_node_free(node);
}

static int give_away(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
	return lchown(path, NOBODY, NOBODY);
}

static int is_of_root(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
	return info->st_uid == 0;
}

static void create_chown_drop_start(void)
{
	blx_node *node = create();

	OK(nftw("d", give_away, 16, FTW_PHYS));
	become(NOBODY);
	fill(run(node));
	blx_node_free(node);
}

static void create_drop_start(void)
{
	blx_node *node;

	blx_log_set(BLX_LOG_WARN, on_log, NULL);
	node = create();
	become(NOBODY);
	fill(run(node));
	blx_node_free(node);
	CHECK(warnings == 0);
}

static void create_start_drop(void)
{
	blx_node *node = run(create());

	fill(node);
	become(NOBODY);
	fill(node);
	blx_node_free(node);
}

static void drop_create_start(void)
{
	become(NOBODY);
	check_filled("d");
}

static void stay_root(void)
{
	blx_shard_opts shards = {.size = sizeof shards, .timeout_ms = 60000, .groups = 1};
	blx_node *node = run(create());

	OK(blx_shard_add(blx_node_client(node), "s", "/s", 4, &shards, &last_error));
	fill(node);
	blx_node_free(node);
	OK(nftw("d", is_of_root, 16, FTW_PHYS));
}

static void begin_as_root(void)
{
	need_root();
	snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
}

static void a_daemon_that_gives_its_files_away_starts_again(void)
{
	begin_as_root();
	in_child(create_chown_drop_start);
	in_child(create_chown_drop_start);
	in_child(create_drop_start);
}

/* A package has made the empty directory for the daemon's user. */
static void root_drops_at_any_time_without_a_chown(void)
{
	begin_as_root();
	OK(mkdir("d", 0700));
	OK(chown("d", NOBODY, NOBODY));
	in_child(create_drop_start);
	in_child(create_start_drop);
	in_child(stay_root);
	in_child(drop_create_start);
}

static void start_then_enter_empty_chroot(void)
{
	blx_node *node = run(create());

	enter("empty");
	become(NOBODY);
	work(node);
}

/* The client's uid must be told from an unmapped one, although the socket's group may connect. */
static void start_then_enter_chroot_around(void)
{
	blx_node *node = run(create());
	blx_client *client;

	OK(chown("s", NOBODY, NOBODY));
	enter(".");
	become(NOBODY);
	client = open_socket("s");
	OK(blx_put(client, "/a", "1", 1, NULL, NULL, &last_error));
	blx_client_free(client);
	work(node);
}

static void create_then_enter_chroot_and_start(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	OK(blx_node_create(&opts, &node, &last_error));
	enter("empty");
	become(NOBODY);
	fill(run(node));
	blx_node_free(node);
}

static void a_member_outlasts_a_chroot(void)
{
	begin_as_root();
	OK(mkdir("empty", 0555));
	OK(mkdir("d", 0700));
	OK(chown("d", NOBODY, NOBODY));
	in_child(start_then_enter_empty_chroot);
	in_child(start_then_enter_chroot_around);
	in_child(create_then_enter_chroot_and_start);
	in_child(drop_create_start);
}

static void a_drop_in_a_chroot_that_loses_access_is_named(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	need_root();
	bootstrap_one();
	OK(blx_node_create(&opts, &node, &last_error));
	enter(".");
	become(NOBODY);
	CHECK(blx_node_start(node, &last_error) == BLX_EPERM);
	CHECK(strstr(last_error.message, "has dropped root") != NULL);
	_exit(0);
}

static void a_first_start_needs_no_right_to_read_the_parent(void)
{
	need_root();
	OK(mkdir("d", 0700));
	OK(chown("d", NOBODY, NOBODY));
	OK(chmod(".", 0111));
	become(NOBODY);
	bootstrap_one();
	blx_node_free(start("d"));
	_exit(0);
}

/* ---- user namespaces ---- */

static void be_refused_as_other_user(void)
{
	char path[PATH_MAX + 8] = "unix:";
	blx_client *client;

	CHECK(realpath("s", path + strlen(path)) != NULL);
	become(OTHER_USER);
	CHECK(blx_client_open(path, NULL, &client, &last_error) == BLX_EPERM);
}

/* As with User=nobody and PrivateUsers=yes, the uid of the member stands for all users. */
static void serve_in_user_namespace(int fd, bool has_proc)
{
	blx_node *node;
	char byte;

	become(NOBODY);
	OK(unshare(CLONE_NEWUSER));
	if (!has_proc) {
		enter(".");
	}
	CHECK(geteuid() == NOBODY);
	node = run(create());
	OK(blx_put(open_socket("s"), "/a", "1", 1, NULL, NULL, &last_error));
	CHECK(write(fd, "", 1) == 1 && read(fd, &byte, 1) == 0);
	blx_node_free(node);
	_exit(0);
}

static void a_shared_uid_admits_its_own_user_alone(void)
{
	begin_as_root();
	OK(chmod(".", 0755));
	for (int has_proc = 0; has_proc <= 1; has_proc++) {
		int ends[2];
		char byte;
		pid_t pid;

		OK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
		pid = fork();
		OK(close(ends[pid == 0]));
		if (pid == 0) {
			serve_in_user_namespace(ends[0], has_proc);
		}
		CHECK(read(ends[1], &byte, 1) == 1);
		in_child(be_refused_as_other_user);
		OK(chmod("s", 0666));
		in_child(be_refused_as_other_user);
		OK(close(ends[1]));
		CHECK(has_succeeded(pid));
	}
}

const struct host_case confined_cases[] = {
	{"filter", the_documented_calls_are_enough},
	{"chroot-before", nobody_lives_in_an_empty_chroot},
	{"chroot-after", a_member_outlasts_a_chroot},
	{"chroot-denied", a_drop_in_a_chroot_that_loses_access_is_named},
	{"drop-root-again", a_daemon_that_gives_its_files_away_starts_again},
	{"drop-root-no-chown", root_drops_at_any_time_without_a_chown},
	{"closed-parent", a_first_start_needs_no_right_to_read_the_parent},
	{"shared-uid", a_shared_uid_admits_its_own_user_alone},
	{NULL, NULL},
};
