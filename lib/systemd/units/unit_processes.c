/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_processes.h"

#include "core/os/text_file.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The loop thread reads these files, so their number is limited. */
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
