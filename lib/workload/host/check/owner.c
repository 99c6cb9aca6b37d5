/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/owner.h"

#include "core/os/fd.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/magic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#define ROOT_CGROUP_ID 1
#define DEPTH_MAX      32

struct search {
	uint32_t id; /* an inode number has only these bits of it on a 32-bit kernel */
	const char *unit;
	bool is_shallow; /* enter only what may contain units */
	bool has_unit;   /* the unit has a control group */
	bool has_gaps;
	bool is_found; /* the next three are then valid */
	bool is_in_unit;
	bool is_in_proxy;
	char name[BLX__OWNER_NAME_SIZE];
};

static bool matches(const char *name, const char *const *patterns)
{
	while (*patterns != NULL && fnmatch(*patterns, name, 0) != 0) {
		patterns++;
	}
	return *patterns != NULL;
}

/* A service manager opens the sockets of socket activation, and a container engine those that it
 * forwards. Neither tells for which unit. */
static bool is_proxy(const char *name)
{
	static const char *const patterns[] = {"init.scope", "*.socket", "machine.slice",
		"docker.service", "docker-*.scope", "snap.docker.*", "containerd.service",
		"nerdctl-*.scope", "podman.service", "podman-*.scope", "libpod-*",
		"rootless-netns-*", "crio.service", "lxd.service", "snap.lxd.*", "incus.service",
		NULL};

	return matches(name, patterns);
}

static bool contains_units(const char *name)
{
	return matches(name, (const char *const[]){"*.slice", "user@*.service", NULL});
}

/* systemd puts "_" before a name that could be a file of the kernel, or begins with one. */
static bool is_unit(const struct search *search, const char *name)
{
	return strcmp(name + (name[0] == '_'), search->unit) == 0;
}

/* Takes the directory that was found, and then each of its parents. */
static void search_note(struct search *search, const char *name)
{
	search->is_in_unit = search->is_in_unit || is_unit(search, name);
	search->is_in_proxy = search->is_in_proxy || is_proxy(name);
	if (search->name[0] == '\0' &&
		matches(name, (const char *const[]){"*.service", "*.scope", NULL})) {
		(void)snprintf(search->name, sizeof search->name, "%.63s", name + (name[0] == '_'));
	}
}

static DIR *search_open(struct search *search, int parent_fd, const char *name)
{
	DIR *dir = blx__fd_opendir(parent_fd, name, 0);

	search->has_gaps = search->has_gaps || (dir == NULL && errno != ENOENT);
	return dir;
}

/* Returns whether the control group is below this directory. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static bool search_dir(struct search *search, int parent_fd, const char *name, unsigned depth)
{
	DIR *dir = search_open(search, parent_fd, name);
	const struct dirent *entry;
	bool is_here = false;

	/* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
	while (dir != NULL && !search->is_in_unit && (entry = readdir(dir)) != NULL) {
		bool is_entered;

		if (entry->d_type != DT_DIR || entry->d_name[0] == '.') {
			continue;
		}
		search->has_unit = search->has_unit || is_unit(search, entry->d_name);
		is_entered =
			depth < DEPTH_MAX && (!search->is_shallow || contains_units(entry->d_name));
		if ((uint32_t)entry->d_ino == search->id ||
			(is_entered && search_dir(search, dirfd(dir), entry->d_name, depth + 1))) {
			search_note(search, entry->d_name);
			is_here = true;
		}
	}
	if (dir != NULL) {
		(void)closedir(dir);
	}
	return is_here;
}

/* Before Linux 5.15, any use of net_cls or net_prio puts all new sockets into the root. */
static bool is_root_credible(void)
{
	struct utsname system;
	unsigned long major;
	char *end;

	if (uname(&system) != 0) {
		return false;
	}
	major = strtoul(system.release, &end, 10);
	return major > 5 || (major == 5 && *end == '.' && strtoul(end + 1, NULL, 10) >= 15);
}

/* A control group without a directory is the root, was removed, or is outside of this cgroup
 * namespace. A removed one may be that of the unit's last run, whose socket systemd has stored. */
static bool is_outside(const char *mount, uint64_t cgroup_id)
{
	struct stat root;

	return cgroup_id == ROOT_CGROUP_ID
		       ? is_root_credible()
		       : stat(mount, &root) == 0 && root.st_ino != ROOT_CGROUP_ID;
}

const char *blx__owner_mount(void)
{
	static const char *const mounts[] = {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"};
	struct statfs mounted;

	for (size_t i = 0; i < sizeof mounts / sizeof mounts[0]; i++) {
		if (statfs(mounts[i], &mounted) == 0 && mounted.f_type == CGROUP2_SUPER_MAGIC) {
			return mounts[i];
		}
	}
	return NULL;
}

enum blx__owner blx__owner_find(const char *mount, uint64_t cgroup_id, const char *unit,
	char ret_name[BLX__OWNER_NAME_SIZE])
{
	struct search search = {.id = (uint32_t)cgroup_id, .unit = unit, .is_shallow = true};

	search.is_found = search_dir(&search, AT_FDCWD, mount, 0);
	if (!search.is_found || !search.has_unit) {
		search = (struct search){.id = search.id, .unit = unit};
		search.is_found = search_dir(&search, AT_FDCWD, mount, 0);
	}
	if (search.is_in_unit) {
		return BLX__OWNER_UNIT;
	}
	/* Without the unit, systemd tracks its processes in another hierarchy. */
	if (!search.has_unit || search.is_in_proxy ||
		(!search.is_found && (search.has_gaps || !is_outside(mount, cgroup_id)))) {
		return BLX__OWNER_UNKNOWN;
	}
	(void)snprintf(ret_name, BLX__OWNER_NAME_SIZE, "%s",
		search.name[0] != '\0' ? search.name : "a process outside of all units");
	return BLX__OWNER_OTHER;
}
