/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/root_drop.h"

#include "cluster/member/impl.h"
#include "cluster/snapshot/dir.h"
#include "core/os/data_dir.h"
#include "core/os/fd.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The timer is for a member that gets no calls. It shares the wake-ups of the member's tick. */
#define CHECK_MS 400
#define SLACK_MS 200

/* The levels of directories in a data directory. */
#define DEPTH_MAX 4

static bool is_denied(struct blx__at at, int mode)
{
	return faccessat(at.fd, at.path, mode, AT_EACCESS) != 0 && errno == EACCES;
}

/* Returns whether this user cannot use a file at or below the path. The path then names it. */
/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it */
static bool find_denied(const struct blx__data_dir *data, char path[PATH_MAX], unsigned depth)
{
	struct blx__at at = blx__data_dir_at(data, path);
	size_t len = strlen(path);
	const struct dirent *entry;
	bool is_found = false;
	struct stat info;
	DIR *dir;

	if (fstatat(at.fd, at.path, &info, 0) != 0) {
		return errno == EACCES;
	}
	if (!S_ISDIR(info.st_mode)) {
		return S_ISREG(info.st_mode) && is_denied(at, R_OK | W_OK);
	}
	if (is_denied(at, R_OK | W_OK | X_OK)) {
		return true;
	}
	dir = depth < DEPTH_MAX ? blx__fd_opendir(at.fd, at.path, 0) : NULL;
	while (dir != NULL && !is_found && (entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] != '.' && strcmp(entry->d_name, "lost+found") != 0) {
			(void)snprintf(path + len, PATH_MAX - len, "/%s", entry->d_name);
			is_found = find_denied(data, path, depth + 1);
		}
	}
	if (dir != NULL) {
		(void)closedir(dir);
	}
	return is_found;
}

/* The files beside these directories are open already, or are replaced as a whole, or belong to the
 * program. The member needs no right to write them. */
static bool find_denied_data(const struct blx__root_drop *drop, char ret_path[PATH_MAX])
{
	static const char *const names[] = {"wal", "snapshots", BLX__SNAPSHOT_GROUPS_DIR};
	const struct blx__data_dir *data = drop->env->files->data_dir;
	const char *data_dir = drop->node->data_dir;
	bool is_found = is_denied(blx__data_dir_at(data, data_dir), R_OK | W_OK | X_OK);

	(void)snprintf(ret_path, PATH_MAX, "%s", data_dir);
	for (size_t i = 0; !is_found && i < sizeof names / sizeof names[0]; i++) {
		(void)snprintf(ret_path, PATH_MAX, "%s/%s", data_dir, names[i]);
		is_found = find_denied(data, ret_path, 1);
	}
	return is_found;
}

/* Reads the directory, which blocks, but only once in the life of a member. */
static int drop_check(struct blx__root_drop *drop, blx_error *error)
{
	char path[PATH_MAX];
	uid_t real = 0;
	uid_t effective = 0;
	uid_t saved = 0;

	if (!atomic_load(&drop->is_root) || getresuid(&real, &effective, &saved) != 0 ||
		real == 0 || effective == 0 || saved == 0) {
		return 0;
	}
	atomic_store(&drop->is_root, false);
	if (!find_denied_data(drop, path)) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"the process has dropped root, and uid %u cannot write %.80s; give the data "
		"directory to that user with \"chown -R\", and drop root before blx_node_create()",
		(unsigned)effective, path);
}

static void drop_on_post(struct blx__post *post)
{
	struct blx__root_drop *drop = post->data;
	blx_error error = BLX_ERROR_INIT;

	if (!drop->is_running || blx__node_failed(drop->node, NULL) != 0) {
		return;
	}
	if (drop_check(drop, &error) != 0) {
		blx__node_fail(drop->node, &error);
	} else if (atomic_load(&drop->is_root)) {
		(void)blx__timer_start_ms(drop->env, &drop->timer, CHECK_MS);
	}
}

static void drop_on_timer(struct blx__timer *timer)
{
	drop_on_post(&((struct blx__root_drop *)timer->data)->post);
}

void blx__root_drop_init(struct blx__root_drop *drop, struct blx__node *node, struct blx__env *env)
{
	drop->node = node;
	drop->env = env;
	atomic_init(&drop->is_root, geteuid() == 0);
	blx__post_init(&drop->post, drop_on_post, drop);
	blx__timer_init(&drop->timer, drop_on_timer, drop);
	drop->timer.slack_ns = SLACK_MS * BLX__NS_PER_MS;
}

int blx__root_drop_start(struct blx__root_drop *drop, blx_error *error)
{
	int rv = drop_check(drop, error);

	drop->is_running = rv == 0;
	blx__env_post(drop->env, &drop->post);
	return rv;
}

void blx__root_drop_poll(struct blx__root_drop *drop)
{
	if (atomic_load(&drop->is_root) && geteuid() != 0) {
		blx__env_post(drop->env, &drop->post);
	}
}

void blx__root_drop_stop(struct blx__root_drop *drop)
{
	drop->is_running = false;
	if (drop->env != NULL) { /* the creation of the member may have failed */
		blx__timer_stop(drop->env, &drop->timer);
	}
}
