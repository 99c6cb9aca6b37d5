/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The name of a slice has two characters for each level. */
#define DEPTH_MAX 128

#define DIR_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* What getdents64(2) returns. readdir() would allocate. */
struct entry {
	uint64_t inode;
	int64_t offset;
	unsigned short size;
	unsigned char type;
	char name[];
};

static bool ends_with(const char *text, const char *end)
{
	size_t len = strlen(text);

	return len >= strlen(end) && strcmp(text + len - strlen(end), end) == 0;
}

/* systemd removes the control group of a unit that has stopped. */
static bool is_removed(int errnum)
{
	return errnum == ENOENT || errnum == ENODEV;
}

bool blx__each_subdir(int fd, bool (*visit)(void *data, int fd, const char *name), void *data)
{
	_Alignas(struct entry) char entries[1024];
	bool ok = true;
	long len;

	(void)lseek(fd, 0, SEEK_SET);
	while ((len = syscall(SYS_getdents64, fd, entries, sizeof entries)) > 0) {
		const struct entry *entry;
		long at;

		for (at = 0; at < len; at += entry->size) {
			entry = (const void *)(entries + at);
			if (entry->type == DT_DIR && strcmp(entry->name, ".") != 0 &&
				strcmp(entry->name, "..") != 0) {
				ok = visit(data, fd, entry->name) && ok;
			}
		}
	}
	return ok && (len == 0 || is_removed(errno));
}

/* ---- the manager's tree --------------------------------------------------------- */

/* Finds the process's own group in one hierarchy. key is what precedes the path in its line. */
static bool own_dir(const char *text, const char *key, const char *mount, const char *below,
	char ret_dir[PATH_MAX])
{
	const char *path = strstr(text, key);
	char procs[PATH_MAX + 16];

	if (path == NULL) {
		return false;
	}
	path += strlen(key);
	if ((size_t)snprintf(ret_dir, PATH_MAX, "%s%s%.*s", mount, below, (int)strcspn(path, "\n"),
		    path) >= PATH_MAX) {
		return false;
	}
	(void)snprintf(procs, sizeof procs, "%s/cgroup.procs", ret_dir);
	return access(procs, F_OK) == 0;
}

/* A manager keeps its own process in init.scope, beside its slices. */
static bool has_manager(const char *dir)
{
	char path[PATH_MAX + 16];

	(void)snprintf(path, sizeof path, "%s/init.scope", dir);
	return access(path, F_OK) == 0;
}

bool blx__cgroup_unit_dir(
	const char *text, const char *mount, const char *unit, char ret_dir[PATH_MAX])
{
	/* Where systemd mounts the hierarchy by which it tracks processes: v2, hybrid, v1. */
	static const char *const layouts[][2] = {
		{"0::", ""}, {"0::", "/unified"}, {":name=systemd:", "/systemd"}};
	size_t i;

	for (i = 0; i < sizeof layouts / sizeof layouts[0]; i++) {
		if (own_dir(text, layouts[i][0], mount, layouts[i][1], ret_dir) &&
			strcmp(strrchr(ret_dir, '/') + 1, unit) == 0) {
			return true;
		}
	}
	return false;
}

bool blx__cgroup_manager_dir(
	const char *text, const char *mount, const char *unit, char ret_dir[PATH_MAX])
{
	if (!blx__cgroup_unit_dir(text, mount, unit, ret_dir)) {
		return false;
	}
	do {
		*strrchr(ret_dir, '/') = '\0';
	} while (ends_with(ret_dir, ".slice") && !has_manager(ret_dir));
	return true;
}

struct services {
	blx__cgroup_service_cb *cb;
	void *data;
	unsigned depth;
};

/* Enters only slices: what is below a service or a scope belongs to another manager. */
static bool visit_unit(void *data, int slice_fd, const char *name)
{
	struct services *services = data;
	bool ok;
	int fd;

	if (ends_with(name, ".service") || ends_with(name, ".mount")) {
		/* systemd puts "_" before a name that could be a file of the kernel, or has one. */
		services->cb(services->data, name + (name[0] == '_'), slice_fd, name);
		return true;
	}
	if (!ends_with(name, ".slice") || services->depth == DEPTH_MAX) {
		return true;
	}
	fd = openat(slice_fd, name, DIR_FLAGS);
	if (fd < 0) {
		return is_removed(errno);
	}
	services->depth++;
	ok = blx__each_subdir(fd, visit_unit, services);
	services->depth--;
	(void)close(fd);
	return ok;
}

bool blx__cgroup_each_service(const char *manager_dir, blx__cgroup_service_cb *cb, void *data)
{
	struct services services = {.cb = cb, .data = data};
	int fd = open(manager_dir, DIR_FLAGS);
	bool ok = fd >= 0 && blx__each_subdir(fd, visit_unit, &services);

	if (fd >= 0) {
		(void)close(fd);
	}
	return ok;
}

/* ---- processes ------------------------------------------------------------------ */

struct processes {
	int signal;                        /* 0: they are only counted */
	void (*cb)(void *data, pid_t pid); /* may be NULL */
	void *data;
	size_t count;
	unsigned depth;
};

static bool visit_own_processes(struct processes *processes, int dir_fd)
{
	int fd = openat(dir_fd, "cgroup.procs", O_RDONLY | O_CLOEXEC);
	char text[512];
	pid_t pid = 0;
	ssize_t len;
	bool ok;

	if (fd < 0) {
		return is_removed(errno);
	}
	while ((len = read(fd, text, sizeof text)) > 0) {
		ssize_t i;

		for (i = 0; i < len; i++) {
			if (text[i] != '\n') {
				pid = pid * 10 + (text[i] - '0');
				continue;
			}
			/* A process of another PID namespace is listed as 0. */
			if (pid > 0 && processes->signal != 0) {
				(void)kill(pid, processes->signal);
			}
			if (pid > 0 && processes->cb != NULL) {
				processes->cb(processes->data, pid);
			}
			processes->count++;
			pid = 0;
		}
	}
	/* The processes of a threaded group are listed above it. */
	ok = len == 0 || is_removed(errno) || errno == EOPNOTSUPP;
	(void)close(fd);
	return ok;
}

static bool visit_processes(void *data, int parent_fd, const char *name)
{
	struct processes *processes = data;
	bool ok;
	int fd;

	if (processes->depth == DEPTH_MAX) {
		return false;
	}
	fd = openat(parent_fd, name, DIR_FLAGS);
	if (fd < 0) {
		return is_removed(errno);
	}
	processes->depth++;
	ok = visit_own_processes(processes, fd);
	ok = blx__each_subdir(fd, visit_processes, processes) && ok;
	processes->depth--;
	(void)close(fd);
	return ok;
}

bool blx__cgroup_is_populated(int fd)
{
	static const char empty[] = "populated 0";
	int events = openat(fd, "cgroup.events", O_RDONLY | O_CLOEXEC);
	struct processes processes = {.signal = 0};
	char text[sizeof empty - 1];
	ssize_t len = -1;

	if (events >= 0) {
		len = read(events, text, sizeof text);
		(void)close(events);
	}
	if (len == (ssize_t)sizeof text) {
		return memcmp(text, empty, sizeof text) != 0;
	}
	return !visit_processes(&processes, fd, ".") || processes.count > 0;
}

void blx__cgroup_each_process(int fd, void (*cb)(void *data, pid_t pid), void *data)
{
	struct processes processes = {.cb = cb, .data = data};

	(void)visit_processes(&processes, fd, ".");
}

void blx__cgroup_signal(int fd, int signal)
{
	struct processes processes = {.signal = signal};

	(void)visit_processes(&processes, fd, ".");
}

static bool write_flag(int dir_fd, const char *name, bool value)
{
	int fd = openat(dir_fd, name, O_WRONLY | O_CLOEXEC);
	bool ok = fd >= 0 && write(fd, value ? "1" : "0", 1) == 1;

	if (fd >= 0) {
		(void)close(fd);
	}
	return ok;
}

void blx__cgroup_kill(int fd)
{
	if (!write_flag(fd, "cgroup.kill", true)) {
		blx__cgroup_signal(fd, SIGKILL);
	}
}

void blx__cgroup_freeze(int fd, bool is_frozen)
{
	(void)write_flag(fd, "cgroup.freeze", is_frozen);
}

/* Not cgroup.events, because the kernel delays its notifications by up to 10 ms. */
void blx__cgroup_watch_arrivals(int fd, int inotify_fd)
{
	char path[64];

	(void)snprintf(path, sizeof path, "/proc/self/fd/%d/cgroup.procs", fd);
	(void)inotify_add_watch(inotify_fd, path, IN_MODIFY);
}

bool blx__cgroup_is_frozen(int fd)
{
	int freeze = openat(fd, "cgroup.freeze", O_RDONLY | O_CLOEXEC);
	char flag = '0';

	if (freeze >= 0) {
		(void)!read(freeze, &flag, 1);
		(void)close(freeze);
	}
	return flag == '1';
}
