/* SPDX-License-Identifier: Apache-2.0 */
#include "vcpus.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HALTED_MS 30000
#define HALTED    "has halted or is suspended: its vCPUs have not run for 30 s"
/* A guest that panics at each boot stays down. */
#define REBOOTED_MS 15000
#define REBOOTED    "has just rebooted"
#define UNBOOTED    "has not been booted: its hypervisor waits for a device, such as a share"

#define LINE_SIZE   64

struct sample {
	pid_t first;
	uint64_t run_ns;
	bool is_cloud_hypervisor;
};

static bool thread_read(pid_t pid, pid_t thread, const char *file, char ret_line[LINE_SIZE])
{
	char path[64];
	ssize_t len;
	int fd;

	(void)snprintf(path, sizeof path, "/proc/%d/task/%d/%s", pid, thread, file);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0) {
		return false;
	}
	len = read(fd, ret_line, LINE_SIZE - 1);
	(void)close(fd);
	ret_line[len > 0 ? len : 0] = '\0';
	return len > 0;
}

static void sample_add(struct sample *sample, pid_t pid, pid_t thread)
{
	char line[LINE_SIZE];

	if (thread_read(pid, thread, "schedstat", line)) {
		sample->first = sample->first != 0 ? sample->first : thread;
		sample->run_ns += strtoull(line, NULL, 10);
	}
}

/* "fc_vcpu 0" of Firecracker, "vcpu0" of cloud-hypervisor, "kvm-vcpu-0" of kvmtool. The main thread
 * may be named after the VM, and the kernel lists the oldest thread first. */
static void sample_by_names(struct sample *sample, pid_t pid)
{
	char line[LINE_SIZE];
	DIR *threads;

	(void)snprintf(line, sizeof line, "/proc/%d/task", pid);
	threads = opendir(line);
	if (threads == NULL) {
		return;
	}
	for (const struct dirent *entry; (entry = readdir(threads)) != NULL;) {
		pid_t thread = (pid_t)strtol(entry->d_name, NULL, 10);

		if (thread == pid || !thread_read(pid, thread, "comm", line)) {
			continue;
		}
		if (strstr(line, "vcpu") != NULL) {
			sample_add(sample, pid, thread);
		}
		sample->is_cloud_hypervisor |= strcmp(line, "vmm\n") == 0;
	}
	(void)closedir(threads);
}

void vcpus_init(struct vcpus *vcpus, pid_t pid, const char *known, int64_t at_ms)
{
	bool is_booting = strcmp(known, REBOOTED) == 0 || strcmp(known, UNBOOTED) == 0;

	*vcpus = (struct vcpus){.pid = pid,
		.halted_ms = at_ms + (strcmp(known, HALTED) == 0 ? 0 : HALTED_MS),
		.rebooted_ms = at_ms + (is_booting ? REBOOTED_MS : 0)};
}

const char *vcpus_poll(struct vcpus *vcpus, const json_t *cpus, int64_t at_ms)
{
	struct sample sample = {.first = 0};

	if (cpus == NULL) {
		sample_by_names(&sample, vcpus->pid);
	}
	for (size_t i = 0; i < json_array_size(cpus); i++) {
		sample_add(&sample, vcpus->pid,
			(pid_t)json_integer_value(
				json_object_get(json_array_get(cpus, i), "thread-id")));
	}
	if (sample.run_ns == 0 || (vcpus->first != 0 && sample.run_ns != vcpus->run_ns)) {
		vcpus->halted_ms = at_ms + HALTED_MS;
	}
	if (sample.first != 0) {
		if (vcpus->first != 0 && sample.first != vcpus->first) {
			vcpus->rebooted_ms = at_ms + REBOOTED_MS;
		}
		vcpus->first = sample.first;
		vcpus->run_ns = sample.run_ns;
	}
	if (sample.first == 0 && sample.is_cloud_hypervisor) {
		vcpus->rebooted_ms = at_ms + REBOOTED_MS; /* it still has to boot */
		return UNBOOTED;
	}
	return at_ms >= vcpus->halted_ms ? HALTED : at_ms < vcpus->rebooted_ms ? REBOOTED : "";
}
