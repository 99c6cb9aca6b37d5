/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts that confine themselves: docs/embed/confinement.md. */
#include "host.h"

#include "support/port.h"

#include <blixard/blixard-ops.h>
#include <errno.h>
#include <ftw.h>
#include <glob.h>
#include <grp.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NOBODY     65534
#define OTHER_USER 4242

/* ---- system calls ---- */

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

static uint32_t more_flags;

static blx_node *create(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	opts.name = "n1";
	opts.address = address;
	opts.flags = BLX_NODE_BOOTSTRAP | more_flags;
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

/* A write would fail if the member took its directory for lost. */
static void work(blx_node *node)
{
	fill(node);
	/* The member checks its directory once a second, and nothing shows a check that passes. */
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
	work(node); /* long enough for a new watermark */
	OK(nftw(".", is_of_root, 16, FTW_PHYS));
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

static void begin_in_empty_dir(void)
{
	begin_as_root();
	OK(mkdir("d", 0700));
	OK(chown("d", NOBODY, NOBODY));
}

static bool waits_for_first_file;

static void start_without_wait_and_drop(void)
{
	blx_node *node = create();

	OK(blx_node_start(node, &last_error));
	while (access(waits_for_first_file ? "d/key.pem" : "d/LOCK", F_OK) != 0) {
		OK(blx_node_failure(node, &last_error));
		usleep(50); /* between two polls; short, to drop root while the start goes on */
	}
	become(NOBODY);
	OK(blx_node_ready_wait(node, 60000, &last_error));
	fill(node);
	blx_node_free(node);
	OK(nftw(".", is_of_root, 16, FTW_PHYS));
}

static void root_drops_during_a_first_start(void)
{
	more_flags = BLX_NODE_NO_WAIT;
	begin_in_empty_dir();
	in_child(start_without_wait_and_drop);
	OK(mkdir("again", 0700));
	OK(chdir("again"));
	begin_in_empty_dir();
	waits_for_first_file = true;
	in_child(start_without_wait_and_drop);
}

static void start_drop_connect_crash(void)
{
	(void)run(create());
	become(NOBODY);
	OK(blx_put(open_socket("s"), "/a", "1", 1, NULL, NULL, &last_error));
}

static void drop_and_be_told_of_the_socket(void)
{
	become(NOBODY);
	CHECK(blx_node_start(create(), &last_error) == BLX_EPERM);
	CHECK(strstr(last_error.message, "the socket belongs to uid 0") != NULL);
}

static void drop_and_start(void)
{
	become(NOBODY);
	blx_node_free(run(create()));
}

static void the_socket_goes_to_the_user_too(void)
{
	begin_in_empty_dir();
	in_child(start_drop_connect_crash);
	in_child(drop_and_start);
	in_child(start_drop_connect_crash);
	OK(chown("s", 0, 0));
	in_child(drop_and_be_told_of_the_socket);
}

static void link_snapshots(const char *target, uid_t uid)
{
	OK(remove("d/snapshots"));
	OK(symlink(target, "d/snapshots"));
	OK(lchown("d/snapshots", uid, uid));
}

static void check_link_is_refused(void)
{
	blx_node_opts opts = small_opts("d");
	blx_node *node;

	CHECK(blx_node_create(&opts, &node, &last_error) == BLX_EPERM);
	CHECK(strstr(last_error.message, "does not follow") != NULL);
}

static void root_follows_no_link_of_the_user_to_a_directory_of_root(void)
{
	blx_node *node;

	begin_in_empty_dir();
	OK(mkdir("roots", 0700));
	blx_node_free(run(create()));
	link_snapshots("../roots", NOBODY);
	check_link_is_refused();
	OK(symlink("roots", "hop"));
	OK(lchown("hop", NOBODY, NOBODY));
	link_snapshots("../hop", 0);
	check_link_is_refused();
	OK(rmdir("roots")); /* it is empty */

	OK(mkdir("disk", 0700));
	link_snapshots("../disk", 0);
	node = run(create());
	fill(node);
	blx_node_free(node);
	CHECK(rmdir("disk") != 0);
	OK(chown("disk", NOBODY, NOBODY));
	link_snapshots("../disk", NOBODY);
	check_filled("d");
}

static int has_wrong_mode(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
	return (info->st_mode & 0777) != (S_ISDIR(info->st_mode) ? 0700 : 0600);
}

static void a_umask_takes_no_right_from_the_owner(void)
{
	snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	if (geteuid() == 0 && chown(".", NOBODY, NOBODY) == 0) {
		become(NOBODY);
	}
	umask(0777);
	for (int i = 0; i < 2; i++) {
		blx_node *node = run(create());

		fill(node);
		blx_node_free(node);
	}
	OK(nftw(".", has_wrong_mode, 16, FTW_PHYS));
	_exit(0);
}

/* ---- capabilities ---- */

static void keep_only(uint32_t caps)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[2] = {{.effective = caps, .permitted = caps}};

	OK((int)syscall(SYS_capset, &header, sets));
}

/* A build may lack the server for HTTP. */
static blx_node *run_with_servers(void)
{
	char text[32];
	blx_http_opts http_opts = {.size = sizeof http_opts, .address = text};
	blx_dns_opts dns_opts = {.size = sizeof dns_opts, .address = text};
	blx_node *node = run(create());
	blx_http *http;
	blx_dns *dns;
	int rv;

	snprintf(text, sizeof text, "127.0.0.1:%u", free_port());
	rv = blx_http_start(blx_node_client(node), &http_opts, &http, &last_error);
	CHECK(rv == 0 || rv == BLX_ENOSYS);
	snprintf(text, sizeof text, "127.0.0.1:%u", free_port());
	rv = blx_dns_start(blx_node_client(node), &dns_opts, &dns, &last_error);
	CHECK(rv == 0 || rv == BLX_ENOSYS);
	fill(node);
	return node;
}

/* Only this thread has the one capability. */
static void check_threads_have_none(void)
{
	size_t count = 0;
	glob_t found;

	OK(glob("/proc/self/task/*/status", 0, NULL, &found));
	for (size_t i = 0; i < found.gl_pathc; i++) {
		FILE *file = fopen(found.gl_pathv[i], "r");
		char text[4096] = "";

		if (file != NULL && fread(text, 1, sizeof text - 1, file) > 0) {
			bool has_none = strstr(text, "CapPrm:\t0000000000000000") != NULL;

			CHECK(has_none || strstr(text, "CapPrm:\t0000000000000400") != NULL);
			count += !has_none;
		}
		CHECK(file == NULL || fclose(file) == 0);
	}
	CHECK(found.gl_pathc > 2 && count == 1);
}

static void threads_lose_their_capabilities_with_root(void)
{
	blx_node *node;

	begin_in_empty_dir();
	OK(prctl(PR_SET_KEEPCAPS, 1UL, 0UL, 0UL, 0UL));
	node = run_with_servers();
	become(NOBODY);
	keep_only(1U << CAP_NET_BIND_SERVICE);
	check_threads_have_none();
	fill(node);
	_exit(0);
}

static void threads_inherit_no_spare_capabilities(void)
{
	begin_in_empty_dir();
	OK(prctl(PR_SET_KEEPCAPS, 1UL, 0UL, 0UL, 0UL));
	become(NOBODY);
	(void)run_with_servers();
	keep_only(1U << CAP_NET_BIND_SERVICE);
	check_threads_have_none();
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
	{"drop-root-no-wait", root_drops_during_a_first_start},
	{"drop-root-socket", the_socket_goes_to_the_user_too},
	{"drop-root-keepcaps", threads_lose_their_capabilities_with_root},
	{"drop-root-capset", threads_inherit_no_spare_capabilities},
	{"foreign-links", root_follows_no_link_of_the_user_to_a_directory_of_root},
	{"umask", a_umask_takes_no_right_from_the_owner},
	{"closed-parent", a_first_start_needs_no_right_to_read_the_parent},
	{"shared-uid", a_shared_uid_admits_its_own_user_alone},
	{NULL, NULL},
};
