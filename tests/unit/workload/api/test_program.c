/* SPDX-License-Identifier: Apache-2.0 */
/* The digest of a path, and its upload through a real member to the real blixard-helper. */
#include "cluster/serve/relay.h"
#include "one.h"
#include "support/test.h"

#include <blixard/channel.h>
#include <fcntl.h>
#include <pthread.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define STORE "root/var/lib/blixard-programs"

/* Has a long name, a long target, an empty directory, and more than one piece. */
#define MAKE_APP                                                                                   \
	"long=$(printf %%0120d 0); mkdir -p app/bin app/empty app/$long; echo run >app/bin/serve;" \
	"chmod 700 app/bin/serve; seq 150000 >app/$long/data; ln -s ../$long/data app/bin/link"

static struct one one;
static int listener;
static pthread_t thread;
static char digest[BLX__DIGEST_SIZE];
static uint64_t size;
static struct {
	unsigned count;
	uint64_t first;
	uint64_t last;
} told;

/* The socket of the helper has a fixed path. */
void __real_blx__relay_open(
	struct blx__relay *relay, struct blx__env *env, const char *path, struct blx__buf *line);
void __wrap_blx__relay_open(
	struct blx__relay *relay, struct blx__env *env, const char *path, struct blx__buf *line);
void __wrap_blx__relay_open(
	struct blx__relay *relay, struct blx__env *env, const char *path, struct blx__buf *line)
{
	PRE(strcmp(path, BLX__PROGRAMS_SOCKET) == 0);

	__real_blx__relay_open(relay, env, one.helper_path, line);
}

/* Runs a script in the test's directory, with fd as its input and output unless that is -1. */
static int run(const char *script, int fd)
{
	char line[1200];
	char sh[] = "sh";
	char option[] = "-ec";
	char *argv[] = {sh, option, line, NULL};
	posix_spawn_file_actions_t actions;
	int status = -1;
	pid_t pid = 0;

	(void)snprintf(line, sizeof line, "umask 022; cd %s; %s", one.dirs.root, script);
	(void)posix_spawn_file_actions_init(&actions);
	if (fd >= 0) {
		(void)posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
		(void)posix_spawn_file_actions_adddup2(&actions, fd, STDOUT_FILENO);
	}
	if (posix_spawn(&pid, "/bin/sh", &actions, NULL, argv, environ) == 0) {
		(void)waitpid(pid, &status, 0);
	}
	(void)posix_spawn_file_actions_destroy(&actions);
	return status;
}

__attribute__((format(printf, 1, 2))) static void sh(const char *format, ...)
{
	char script[1024];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(script, sizeof script, format, args);
	va_end(args);
	cr_assert_eq(run(script, -1), 0, "%s", script);
}

static void *serve(void *unused)
{
	int fd;

	while ((fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) >= 0) {
		(void)run("[ ! -e root/helper ] || exec sh root/helper;"
			  "exec \"$BLIXARD_HELPER\" programs --dir root",
			fd);
		(void)close(fd);
	}
	return NULL;
}

static void begin_files(void)
{
	dirs_init(&one.dirs);
	blx_error_init(&one.error);
	sh(MAKE_APP);
}

static void end_files(void)
{
	dirs_finish(&one.dirs);
}

static void begin(void)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	one_init(&one, true);
	sh(MAKE_APP "; mkdir -p " STORE " root/etc; echo trust cluster >root/etc/blixard.units");
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	(void)snprintf(address.sun_path, sizeof address.sun_path, "%.107s", one.helper_path);
	cr_assert_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
	cr_assert_eq(listen(listener, 4), 0);
	cr_assert_eq(pthread_create(&thread, NULL, serve, NULL), 0);
}

static void end(void)
{
	(void)shutdown(listener, SHUT_RDWR);
	cr_assert_eq(pthread_join(thread, NULL), 0);
	(void)close(listener);
	one_finish(&one);
}

static int digest_of(const char *name)
{
	char *found = NULL;
	int rv = blx_program_digest(dirs_path(&one.dirs, name), &found, &size, &one.error);

	(void)snprintf(digest, sizeof digest, "%s", rv == 0 ? found : "");
	blx_free(found);
	return rv;
}

static void on_progress(uint64_t done, uint64_t total, void *data)
{
	cr_assert(done > told.last || told.count == 0 || told.last == total);
	cr_assert(done <= total);
	told.first = told.count++ == 0 ? done : told.first;
	told.last = done;
}

/* sha256 may be NULL. */
static int upload(const char *name, const char *sha256)
{
	blx_upload_opts opts;

	blx_upload_opts_init(&opts);
	opts.sha256 = sha256;
	opts.progress = on_progress;
	memset(&told, 0, sizeof told);
	return blx_program_upload(
		one.client, "web", NULL, dirs_path(&one.dirs, name), &opts, &one.error);
}

/* ---- digests --------------------------------------------------------------------------- */

/* Definitions store it. Another one would restart every delivered program at the next apply. */
Test(program, the_digest_of_a_directory_never_changes, .init = begin_files, .fini = end_files)
{
	static const char fixed[] =
		"1e882cb801e25f912247bb383558a2d4a5ad3bfa8c663132a7bef5787275afb6";

	cr_assert_eq(digest_of("app"), 0, "%s", one.error.message);
	cr_assert_str_eq(digest, fixed);

	sh("cp -R app copy; chmod -R g+w copy; touch -d 2001-01-01 copy/bin/serve; ln -s copy "
	   "alias");
	cr_assert_eq(digest_of("alias/"), 0);
	cr_assert_str_eq(digest, fixed);

	sh("chmod u-x copy/bin/serve");
	cr_assert_eq(digest_of("copy"), 0);
	cr_assert(strcmp(digest, fixed) != 0);
}

Test(program, an_archive_is_its_own_package, .init = begin_files, .fini = end_files)
{
	sh("tar czf app.tgz -C app .");

	cr_assert_eq(digest_of("app.tgz"), 0);
	sh("echo '%s  app.tgz' | sha256sum -c --quiet; [ $(wc -c <app.tgz) = %u ]", digest,
		(unsigned)size);
}

Test(program, what_a_host_would_refuse_has_no_digest, .init = begin_files, .fini = end_files)
{
	static const struct {
		const char *script;
		int code;
		const char *text;
	} cases[] = {
		{"rmdir bad", BLX_ENOENT, "bad: No such file"},
		{"mkdir bad/a", BLX_EINVAL, "has no file"},
		{"ln -s ../app bad/a", BLX_EINVAL, "the link \"a\" to \"../app\" leaves"},
		{"mkfifo bad/a", BLX_EINVAL, "\"a\" is a device, a pipe or a socket"},
		{"rmdir bad; mkfifo bad", BLX_EINVAL, "\"bad\" is a device, a pipe or a socket"},
		{"touch bad/a; chmod u+s bad/a", BLX_EINVAL, "\"a\" is set-user-ID"},
		{"mkdir -p bad/$(seq -s / 65)", BLX_ETOOBIG, "more than 64 levels"},
		{"truncate -s 4G bad/a", BLX_ETOOBIG, "more than 4 GiB"},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		sh("rm -rf bad; mkdir bad; %s", cases[i].script);
		one_says(&one, digest_of("bad"), cases[i].code, cases[i].text);
	}
}

/* ---- uploads --------------------------------------------------------------------------- */

Test(program, a_directory_and_a_file_arrive_once, .init = begin, .fini = end)
{
	cr_assert_eq(digest_of("app"), 0);
	cr_assert_eq(upload("app", digest), 0, "%s", one.error.message);
	cr_assert(told.count > 1 && told.last == size);
	sh("cd " STORE "/%s; diff -r files \"$OLDPWD/app\"; test -x files/bin/serve;"
	   "test -L files/bin/link; test -e uploaded; tar tf package | grep -qx bin/link",
		digest);

	cr_assert_eq(upload("app", NULL), 0, "%s", one.error.message);
	cr_assert_eq(told.count, 0);

	sh("echo run >serve");
	cr_assert_eq(upload("serve", NULL), 0, "%s", one.error.message);
	cr_assert_eq(digest_of("serve"), 0);
	sh("test -x " STORE "/%s/files/serve", digest);
}

Test(program, an_upload_continues_unless_the_older_bytes_are_wrong, .init = begin, .fini = end)
{
	sh("tar cf app.tar -C app .");
	cr_assert_eq(digest_of("app.tar"), 0);

	sh("mkdir " STORE "/%s.part; head -c 600000 app.tar >" STORE "/%s.part/package", digest,
		digest);
	cr_assert_eq(upload("app.tar", digest), 0, "%s", one.error.message);
	cr_assert(told.first > 600000);

	sh("cd " STORE "; rm -r %s; mkdir %s.part; echo wrong >%s.part/package", digest, digest,
		digest);
	cr_assert_eq(upload("app.tar", digest), 0, "%s", one.error.message);
	sh("diff -r app " STORE "/%s/files", digest);
}

Test(program, the_refusals_of_the_node_reach_the_caller, .init = begin, .fini = end)
{
	char older[BLX__DIGEST_SIZE];

	cr_assert_eq(digest_of("app"), 0);
	memcpy(older, digest, sizeof older);
	sh("echo new >app/bin/serve; echo text >bad.zip");
	cr_assert_eq(digest_of("app"), 0);

	one_says(&one, upload("app", older), BLX_ECORRUPT, older);
	cr_assert_not_null(strstr(one.error.message, digest));
	one_says(&one, upload("app", "ABC"), BLX_EINVAL, "64 hex digits");
	one_says(&one, upload("bad.zip", NULL), BLX_EINVAL,
		"upload the program of web on a: the package is no valid tar or zip archive");
	sh("echo unit a.service >root/etc/blixard.units");
	one_says(&one, upload("app", NULL), BLX_EPERM, "allows no delivered programs");
}

/* A script plays a helper that lacks the space. */
Test(program, a_refusal_during_the_transfer_has_its_cause, .init = begin, .fini = end)
{
	sh("truncate -s 4M big.tar");
	cr_assert_eq(digest_of("big.tar"), 0);
	sh("cat >root/helper <<'END'\n"
	   "read -r line\n"
	   "echo '{\"code\":\"BLX_OK\"}'\n"
	   "head -c 8 >/dev/null\n"
	   "echo '{\"code\":\"BLX_ENOSPC\",\"message\":\"too full\"}'\n"
	   "head -c 1000000 >/dev/null\n"
	   "END\n");

	one_says(&one, upload("big.tar", digest), BLX_ENOSPC, "web on a: too full");
}
