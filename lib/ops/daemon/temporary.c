/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/temporary.h"

#include "core/base/error.h"
#include "ops/daemon/journal.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define NAME          "dev"

#define OPEN_DIRS_MAX 8

/* Anybody can create a name in /tmp. */
static bool is_private(const struct stat *status)
{
	return S_ISDIR(status->st_mode) && status->st_uid == geteuid() &&
	       (status->st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *at)
{
	return remove(path);
}

/* Removes what a member has made. Returns 0, or -1 and errno. */
static int remove_files(const struct config *config)
{
	if (nftw(config->data_dir, remove_entry, OPEN_DIRS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) !=
			0 &&
		errno != ENOENT) {
		return -1;
	}
	return unlink(config->socket) == 0 || errno == ENOENT ? 0 : -1;
}

static int lock_dir(const char *dir, int *ret_fd, blx_error *error)
{
	struct stat status;
	int rv = 0;
	int fd;

	if (mkdir(dir, S_IRWXU) != 0 && errno != EEXIST) {
		return blx__error_set(error, BLX_EIO, "create %s: %s", dir, strerror(errno));
	}
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &status) != 0 || !is_private(&status)) {
		rv = blx__error_set(error, BLX_EPERM,
			"%s is not a private directory of this user; remove it", dir);
	} else if (flock(fd, LOCK_EX | LOCK_NB) != 0 || fstat(fd, &status) != 0 ||
		   status.st_nlink == 0) {
		/* Without links, the directory was removed by a member that was just ending. */
		rv = blx__error_set(
			error, BLX_EINUSE, "a development member runs in %s; stop it", dir);
	}
	if (rv == 0) {
		*ret_fd = fd;
	} else if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

/* The socket stays bound, so that the kernel gives the port to nobody else. With SO_REUSEADDR the
 * member can still listen there. */
static int reserve_port(struct temporary *temporary, unsigned *ret_port, blx_error *error)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof at;
	int yes = 1;

	temporary->port_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (temporary->port_fd < 0 || bind(temporary->port_fd, (struct sockaddr *)&at, len) != 0 ||
		setsockopt(temporary->port_fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
		getsockname(temporary->port_fd, (struct sockaddr *)&at, &len) != 0) {
		return blx__error_set(
			error, BLX_EIO, "find a free port on 127.0.0.1: %s", strerror(errno));
	}
	*ret_port = ntohs(at.sin_port);
	return 0;
}

static int create_cluster(
	struct temporary *temporary, const struct config *config, blx_error *error)
{
	char address[sizeof "127.0.0.1:4294967295"];
	blx_member member = {.name = NAME, .address = address};
	blx_init_opts opts = {.size = sizeof opts,
		.data_dir = config->data_dir,
		.cluster = NAME,
		.members = &member,
		.members_count = 1};
	unsigned port = 0;
	int rv = reserve_port(temporary, &port, error);

	if (rv != 0) {
		return rv;
	}
	if (remove_files(config) != 0) { /* those of a member that was killed */
		return blx__error_set(
			error, BLX_EIO, "empty %s: %s", temporary->dir, strerror(errno));
	}
	(void)snprintf(address, sizeof address, "127.0.0.1:%u", port);
	return blx_cluster_init(&opts, error);
}

/* Returns false if out of memory. */
static bool set_path(char **field, const char *dir, const char *name)
{
	char *path;

	if (asprintf(&path, "%s%s", dir, name) < 0) {
		return false;
	}
	free(*field);
	*field = path;
	return true;
}

int blx__temporary_init(
	struct temporary *temporary, const char *dir, struct config *config, blx_error *error)
{
	struct sockaddr_un address;
	int rv;

	*temporary = (struct temporary){.dir_fd = -1, .port_fd = -1};
	if (dir[0] != '/' || strlen(dir) + strlen("/socket") >= sizeof address.sun_path) {
		return blx__error_set(error, BLX_EINVAL,
			"temporary_dir must be absolute, and short enough for a socket: %s", dir);
	}
	if (!set_path(&config->data_dir, dir, "/data") ||
		!set_path(&config->socket, dir, "/socket") ||
		!set_path(&config->watermark, "", "none")) {
		return blx__error_set(error, BLX_ENOMEM, "create a daemon");
	}
	rv = lock_dir(dir, &temporary->dir_fd, error);
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(temporary->dir, sizeof temporary->dir, "%s", dir);
	return create_cluster(temporary, config, error);
}

void blx__temporary_finish(struct temporary *temporary, const struct config *config)
{
	if (temporary->dir[0] == '\0') {
		return;
	}
	if (remove_files(config) != 0 || rmdir(temporary->dir) != 0) {
		blx__journal(BLX_LOG_WARN, "remove %s: %s", temporary->dir, strerror(errno));
	}
	if (temporary->port_fd >= 0) {
		(void)close(temporary->port_fd);
	}
	(void)close(temporary->dir_fd);
}
