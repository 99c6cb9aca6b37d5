/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/data_path.h"

#include "core/base/mem.h"
#include "core/os/fd.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#define LINKS_MAX 16

static void close_keeping_errno(int fd)
{
	int errnum = errno;

	if (fd >= 0) {
		(void)close(fd);
	}
	errno = errnum;
}

/* ---- first starts ---- */

/* The holders of the mutex take no further lock. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct blx__list firsts; /* under mutex: those in directories of other users */
static atomic_bool has_list;

static void lock(void)
{
	(void)pthread_mutex_lock(&mutex);
}

static void unlock(void)
{
	(void)pthread_mutex_unlock(&mutex);
}

static void on_fork_child(void)
{
	blx__list_init(&firsts);
	unlock();
}

static void list_create(void)
{
	blx__list_init(&firsts);
	(void)pthread_atfork(lock, unlock, on_fork_child);
	has_list = true;
}

void blx__first_dir_begin(struct blx__first_dir *first, const char *path)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	blx__data_dir_open_quietly(&first->dir, path);
	if (first->dir.is_foreign) {
		(void)pthread_once(&once, list_create);
		lock();
		blx__list_push_back(&firsts, &first->link);
		unlock();
	}
}

void blx__first_dir_end(struct blx__first_dir *first)
{
	if (first->dir.is_foreign) {
		lock();
		blx__list_remove(&first->link);
		unlock();
	}
	blx__data_dir_finish(&first->dir);
}

/* Copies the descriptor, because the first start may be another thread's. */
static bool find_first_dir(const char *path, struct blx__data_path *ret_path)
{
	bool is_found = false;

	lock();
	for (struct blx__list *link = firsts.next; !is_found && link != &firsts;
		link = link->next) {
		const struct blx__data_dir *dir =
			&blx__container_of(link, struct blx__first_dir, link)->dir;
		struct blx__at at = blx__data_dir_at(dir, path);

		is_found = at.fd != AT_FDCWD;
		if (is_found) {
			at.fd = fcntl(at.fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
			*ret_path = (struct blx__data_path){at, true, dir->owner};
		}
	}
	unlock();
	return is_found;
}

/* ---- the walk ---- */

/* These return a new descriptor of a directory, or -1 with errno. */
static int walk(int from_fd, char *path, unsigned *links);

/* The owner and the target come from one descriptor, so they are of one link. */
/* NOLINTNEXTLINE(misc-no-recursion): LINKS_MAX bounds it */
static int follow(int dir_fd, int link_fd, unsigned *links)
{
	BLX__CLEANUP_FREE char *text = blx__calloc(1, PATH_MAX + 1);
	struct stat target;
	struct stat link;
	int fd;

	if (text == NULL || ++*links > LINKS_MAX) {
		errno = text == NULL ? ENOMEM : ELOOP;
		return -1;
	}
	if (fstat(link_fd, &link) != 0 || readlinkat(link_fd, "", text, PATH_MAX) < 0) {
		errno = ENOTDIR;
		return -1;
	}
	fd = walk(dir_fd, text, links);
	if (fd >= 0 && link.st_uid != 0 &&
		(fstat(fd, &target) != 0 || target.st_uid != link.st_uid)) {
		(void)close(fd);
		errno = BLX__ERRNO_FOREIGN_LINK;
		return -1;
	}
	return fd;
}

/* NOLINTNEXTLINE(misc-no-recursion): LINKS_MAX bounds it */
static int enter(int dir_fd, const char *name, unsigned *links)
{
	int fd = blx__fd_openat(dir_fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
	int link_fd;

	if (fd >= 0 || errno != ENOTDIR) {
		return fd;
	}
	link_fd = blx__fd_openat(dir_fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC, 0);
	fd = link_fd >= 0 ? follow(dir_fd, link_fd, links) : -1;
	close_keeping_errno(link_fd);
	return fd;
}

/* NOLINTNEXTLINE(misc-no-recursion): LINKS_MAX bounds it */
static int walk(int from_fd, char *path, unsigned *links)
{
	char *rest = NULL;
	int fd = enter(from_fd, path[0] == '/' ? "/" : ".", links);

	for (const char *name = strtok_r(path, "/", &rest); fd >= 0 && name != NULL;
		name = strtok_r(NULL, "/", &rest)) {
		int next_fd = enter(fd, name, links);

		close_keeping_errno(fd);
		fd = next_fd;
	}
	return fd;
}

/* Walks the first len bytes of the path, and leaves the rest to the operation. */
static bool advance(struct blx__data_path *path, size_t len)
{
	BLX__CLEANUP_FREE char *dirs = blx__strndup(path->at.path, len);
	const char *rest = path->at.path + len;
	unsigned links = 0;
	int fd;

	if (dirs == NULL) {
		errno = ENOMEM;
		return false;
	}
	fd = walk(path->at.fd, dirs, &links);
	blx__data_path_finish(path);
	path->at = (struct blx__at){fd, rest[0] != '\0' ? rest : "."};
	path->owns_fd = true;
	return fd >= 0;
}

/* The member's user also gets a file outside, such as the watermark, if its directory is theirs. */
static void resolve_outside(struct blx__owner owner, struct blx__data_path *path)
{
	struct blx__data_path walked = *path;
	const char *slash = strrchr(path->at.path, '/');
	struct stat info;

	if (slash != NULL && advance(&walked, (size_t)(slash + 1 - path->at.path)) &&
		fstat(walked.at.fd, &info) == 0 && info.st_uid == owner.uid) {
		*path = walked;
		path->owner = owner;
	} else {
		blx__data_path_finish(&walked);
	}
}

bool blx__data_path_resolve(const struct blx__data_dir *dir, const char *path, bool is_dir,
	struct blx__data_path *ret_path)
{
	const char *slash;

	*ret_path = (struct blx__data_path){.at = blx__data_dir_at(dir, path)};
	if (ret_path->at.fd != AT_FDCWD) {
		if (!dir->is_foreign || geteuid() != 0) {
			return true;
		}
		ret_path->owner = dir->owner;
	} else if (dir != NULL && dir->owner.uid != 0 && !is_dir && geteuid() == 0) {
		resolve_outside(dir->owner, ret_path);
		return true;
	} else if (!has_list || geteuid() != 0 || !find_first_dir(path, ret_path)) {
		return true;
	}
	if (ret_path->at.fd < 0) {
		return false;
	}
	slash = strrchr(ret_path->at.path, '/');
	if (is_dir) {
		return advance(ret_path, strlen(ret_path->at.path));
	}
	return slash == NULL || advance(ret_path, (size_t)(slash + 1 - ret_path->at.path));
}

void blx__data_path_finish(struct blx__data_path *path)
{
	if (path->owns_fd) {
		close_keeping_errno(path->at.fd);
	}
	path->owns_fd = false;
}
