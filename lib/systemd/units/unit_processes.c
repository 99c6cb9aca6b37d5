/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_processes.h"

#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "systemd/units/presence.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The loop thread reads most of these files, so their number is limited. */
#define PROCESSES_MAX 16
#define THREADS_MAX   16

struct family {
	uint32_t pids[PROCESSES_MAX];
	size_t count;
};

static void proc_read(uint32_t pid, const char *name, char *ret_text, size_t size)
{
	char path[320];

	(void)snprintf(path, sizeof path, "/proc/%u/%s", (unsigned)pid, name);
	blx__kernel_file_read(path, ret_text, size);
}

/* A process that is ending has no memory, and may be shown in any control group. */
static bool is_alive(uint32_t pid)
{
	char pages[8];

	proc_read(pid, "statm", pages, sizeof pages);
	return pages[0] != '\0' && pages[0] != '0';
}

static bool is_outside(const char *unit, uint32_t pid)
{
	char text[8192];
	size_t len = strlen(unit);

	proc_read(pid, "cgroup", text, sizeof text);
	for (const char *at = strstr(text, unit); at != NULL; at = strstr(at + 1, unit)) {
		/* systemd puts "_" before a name that the kernel might use. */
		if (at > text && (at[-1] == '/' || at[-1] == '_') &&
			(at[len] == '/' || at[len] == '\n')) {
			return false;
		}
	}
	return text[0] != '\0' && is_alive(pid);
}

static void family_add_words(struct family *family, const char *text)
{
	char *end;

	for (; family->count < PROCESSES_MAX; text = end) {
		unsigned long pid = strtoul(text, &end, 10);

		if (*end != ' ') { /* the kernel ends each number with a space */
			return;
		}
		family->pids[family->count++] = (uint32_t)pid;
	}
}

/* The kernel lists the children of each thread apart. */
static void family_add_children(struct family *family, uint32_t pid)
{
	const struct dirent *entry;
	char name[288];
	char text[256];
	DIR *dir;

	(void)snprintf(name, sizeof name, "/proc/%u/task", (unsigned)pid);
	dir = family->count < PROCESSES_MAX ? opendir(name) : NULL;
	if (dir == NULL) {
		return;
	}
	for (int i = 0; i < THREADS_MAX && (entry = readdir(dir)) != NULL; i++) {
		if (entry->d_name[0] != '.') {
			(void)snprintf(name, sizeof name, "task/%s/children", entry->d_name);
			proc_read(pid, name, text, sizeof text);
			family_add_words(family, text);
		}
	}
	(void)closedir(dir);
}

/* In a container of its own, this process would take systemd's numbers for other processes. */
static bool shares_pids_with_systemd(void)
{
	char name[16];

	proc_read(1, "comm", name, sizeof name);
	return strcmp(name, "systemd\n") == 0;
}

bool blx__unit_has_escaped(const char *unit, uint32_t main_pid)
{
	struct family family = {.pids = {main_pid}, .count = main_pid != 0};

	for (size_t i = 0; i < family.count; i++) {
		if (is_outside(unit, family.pids[i])) {
			return shares_pids_with_systemd();
		}
		family_add_children(&family, family.pids[i]);
	}
	return false;
}

/* ---- replaced files --------------------------------------------------------------- */

#define DELETED " (deleted)\n"

/* proc(5): the second field of a line of "maps" has the permissions, and the sixth is the path.
 * Returns that path within line, if its file is deleted and has code. Otherwise NULL. */
static char *deleted_code_of(char *line)
{
	const char *permissions = strchr(line, ' ');
	char *path = strchr(line, '/');
	size_t len = path != NULL ? strlen(path) : 0;

	if (len <= strlen(DELETED) || strcmp(path + len - strlen(DELETED), DELETED) != 0 ||
		permissions == NULL || permissions[3] != 'x') {
		return NULL;
	}
	path[len - strlen(DELETED)] = '\0';
	return path;
}

/* Programs also run code from memfds and from temporary files that they have deleted. Those have no
 * successor. A package may remove a library, and install the next version under another name. */
static bool is_replaced(const char *path, const char *mounts)
{
	enum blx__presence presence;

	if (blx__path_is_packaged(path) || strncmp(path, "/lib/", strlen("/lib/")) == 0) {
		return true;
	}
	if (strncmp(path, "/dev/", strlen("/dev/")) == 0) {
		return false;
	}
	presence = blx__program_presence(path, mounts);
	return presence != BLX__MISSING && presence != BLX__PRESENCE_UNKNOWN;
}

/* A report takes only UTF-8. The end of a long path says more than its beginning. */
static void path_shorten(const char *path, char ret_path[BLX__REPLACED_SIZE])
{
	size_t len = strlen(path);
	bool fits = len < BLX__REPLACED_SIZE;

	(void)snprintf(ret_path, BLX__REPLACED_SIZE, "%s%s", fits ? "" : "...",
		fits ? path : path + len - (BLX__REPLACED_SIZE - sizeof "..."));
	for (char *at = ret_path; *at != '\0'; at++) {
		if (*at < ' ' || *at > '~') {
			*at = '?';
		}
	}
}

static void process_find_replaced(
	uint32_t pid, const char *mounts, char ret_path[BLX__REPLACED_SIZE])
{
	BLX__RESERVE_STDIO;
	char line[PATH_MAX + 128];
	FILE *maps;

	(void)snprintf(line, sizeof line, "/proc/%u/maps", (unsigned)pid);
	maps = fopen(line, "re");
	if (maps == NULL) {
		return;
	}
	while (ret_path[0] == '\0' && fgets(line, sizeof line, maps) != NULL) {
		const char *path = deleted_code_of(line);

		if (path != NULL && is_replaced(path, mounts)) {
			path_shorten(path, ret_path);
		}
	}
	(void)fclose(maps);
}

void blx__unit_find_replaced(
	uint32_t main_pid, const char *mounts, char ret_path[BLX__REPLACED_SIZE])
{
	struct family family = {.pids = {main_pid}, .count = main_pid != 0};

	memset(ret_path, 0, BLX__REPLACED_SIZE);
	for (size_t i = 0; i < family.count && ret_path[0] == '\0'; i++) {
		process_find_replaced(family.pids[i], mounts, ret_path);
		family_add_children(&family, family.pids[i]);
	}
}
