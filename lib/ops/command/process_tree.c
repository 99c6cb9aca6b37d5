/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/command/process_tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Fields of /proc/PID/stat, counted from 1. The second is the name. */
#define FIELD_PARENT 4
#define FIELD_START  22

struct process {
	pid_t pid;
	pid_t parent;
	unsigned long long start_time;
};

struct process_list {
	struct process *items; /* owned */
	size_t count;
	size_t capacity;
};

/* A name may contain blanks and parentheses, so fields are counted from its end. */
static unsigned long long stat_field(const char *stat, int field)
{
	const char *at = strrchr(stat, ')');

	for (int i = 2; at != NULL && i < field; i++) {
		at = strchr(at + 1, ' ');
	}
	return at != NULL ? strtoull(at, NULL, 10) : 0;
}

static bool process_read(pid_t pid, struct process *ret_process)
{
	char path[32];
	char stat[1024];
	ssize_t len;
	int fd;

	(void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0) {
		return false;
	}
	len = read(fd, stat, sizeof stat - 1);
	(void)close(fd);
	if (len <= 0) {
		return false;
	}
	stat[len] = '\0';
	*ret_process = (struct process){.pid = pid,
		.parent = (pid_t)stat_field(stat, FIELD_PARENT),
		.start_time = stat_field(stat, FIELD_START)};
	return true;
}

/* The numbers in the /proc of another PID namespace are those of other processes. */
static bool is_proc_ours(void)
{
	char self[16] = "";

	return readlink("/proc/self", self, sizeof self - 1) > 0 &&
	       strtol(self, NULL, 10) == getpid();
}

static bool list_append(struct process_list *list, struct process process)
{
	if (list->count == list->capacity) {
		size_t capacity = 2 * list->capacity + 256;
		struct process *items = realloc(list->items, capacity * sizeof *items);

		if (items == NULL) {
			return false;
		}
		list->items = items;
		list->capacity = capacity;
	}
	list->items[list->count++] = process;
	return true;
}

/* Reads all processes, because not every kernel has /proc/PID/task/TID/children. */
static bool list_read(struct process_list *list)
{
	DIR *dir = is_proc_ours() ? opendir("/proc") : NULL;
	const struct dirent *entry;
	bool is_whole = true;

	if (dir == NULL) {
		return false;
	}
	while (is_whole && (entry = readdir(dir)) != NULL) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
		struct process process;

		if (pid > 0 && process_read(pid, &process)) {
			is_whole = list_append(list, process);
		}
	}
	(void)closedir(dir);
	return is_whole;
}

/* The first count items are chosen. Adds the children of parent, and returns the new count. */
static size_t list_choose_children(
	struct process_list *list, size_t count, pid_t parent, unsigned long long since)
{
	for (size_t i = count; i < list->count; i++) {
		struct process process = list->items[i];

		if (process.parent == parent && process.start_time >= since) {
			list->items[i] = list->items[count];
			list->items[count++] = process;
		}
	}
	return count;
}

unsigned long long blx__process_start_time(pid_t pid)
{
	struct process process;

	return is_proc_ours() && process_read(pid, &process) ? process.start_time : 0;
}

/* Parents come first, so that a shell does not see its child end and run its next line. */
static int signal_below(pid_t root, int number, unsigned long long since)
{
	struct process_list list = {.items = NULL};
	size_t count;

	if (!list_read(&list)) {
		free(list.items);
		return -1;
	}
	count = list_choose_children(&list, 0, root, since);
	for (size_t i = 0; i < count; i++) {
		(void)kill(list.items[i].pid, number);
		count = list_choose_children(&list, count, list.items[i].pid, 0);
	}
	free(list.items);
	return (int)count;
}

int blx__process_tree_signal(int number, unsigned long long since)
{
	return signal_below(getpid(), number, since);
}

/* All are stopped first, so that none forks, or loses its parent, before it is found. */
void blx__process_tree_kill(pid_t child, bool leads_group)
{
	(void)kill(leads_group ? -child : child, SIGSTOP);
	(void)signal_below(child, SIGSTOP, 0);
	(void)signal_below(child, SIGKILL, 0);
	if (leads_group) {
		(void)kill(-child, SIGKILL);
	}
	(void)kill(child, SIGKILL);
}
