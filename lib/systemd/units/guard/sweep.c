/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/sweep.h"

#include "core/base/time.h"
#include "store/record/service/address.h"
#include "systemd/units/address/kernel.h"
#include "systemd/units/address/state.h"
#include "systemd/units/guard/cgroup.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/hold.h"
#include "systemd/units/stay.h"
#include "systemd/units/unit_impl.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A killed keeper may still finish a request to the kernel. The sweep waits this long for that. */
#define DEATH_POLL_NS ((uint64_t)BLX__NS_PER_MS)
#define DEATH_POLLS   1000

struct sweep {
	const struct blx__guard_scope *scope;
	uint64_t end_ns; /* of the lease, or of the guard if that is later */
};

uint32_t blx__sweep_backstop_ms(const char *run_dir, const char *unit, uint32_t stop_ms)
{
	char dir[PATH_MAX];
	enum blx__reset_state state;
	bool is_swept;
	uint32_t ms;

	if (!blx__fence_list_dir(run_dir, "", dir, sizeof dir)) {
		return 0;
	}
	ms = blx__limit_cut(dir, unit, stop_ms);
	if (ms >= BLX__ADDRESS_STOP_MIN_MS) {
		return ms;
	}
	state = blx__reset_state_get(run_dir);
	is_swept = blx__limit_floor_get(dir) != 0 &&
		   (state == BLX__RESET_ARMED || state == BLX__RESET_UNABLE);
	/* No time gives away a unit that stays. */
	return is_swept || blx__stay_get(run_dir, "", unit) != 0 ? BLX__ADDRESS_STOP_MIN_MS : ms;
}

/* Returns whether the kernel may keep the unit's address for too long. */
static bool is_due(const struct sweep *sweep, const char *unit, struct blx__ip_net *ret_address)
{
	struct blx__address_state state;
	uint64_t stop_ns;

	return blx__fence_list_get(sweep->scope->list_dir, unit, &stop_ns) &&
	       blx__address_state_read(sweep->scope->notes_run_dir, unit, &state) &&
	       blx__address_may_be_up(&state) && blx__net_parse(state.address, ret_address) &&
	       state.until_ns - blx__hold_now_ns() + blx__hold_boot_ns() >
		       sweep->end_ns + 2 * stop_ns;
}

/* If this fails, the address expires. */
static void address_remove(const struct blx__ip_net *address)
{
	struct blx__address_link link;

	if (blx__address_link_find(address, &link) == 0 && link.has_address) {
		(void)blx__address_remove(address, link.index);
	}
}

static void keeper_kill(void *data, const char *unit, int slice_fd, const char *name)
{
	size_t len = strlen(BLX__ADDRESS_UNITS);
	struct blx__ip_net address;
	int fd;

	if (strncmp(unit, BLX__ADDRESS_UNITS, len) != 0 || !is_due(data, unit + len, &address) ||
		(fd = openat(slice_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) {
		return;
	}
	blx__cgroup_kill(fd);
	address_remove(&address);
	for (int i = 0; i < DEATH_POLLS && blx__cgroup_is_populated(fd); i++) {
		blx__countdown_sleep(blx__hold_boot_ns() + DEATH_POLL_NS);
	}
	(void)close(fd);
}

static bool unit_sweep(void *data, int fd, const char *unit)
{
	struct blx__ip_net address;

	if (is_due(data, unit, &address)) {
		address_remove(&address);
	}
	return true;
}

/* The first pass waits for no keeper. The last one finds what a keeper has added meanwhile. */
static void sweep_run(struct sweep *sweep, const char *path)
{
	for (int pass = 0; pass < 2; pass++) {
		int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		if (fd >= 0) {
			(void)blx__each_subdir(fd, unit_sweep, sweep);
			(void)close(fd);
		}
		if (pass == 0) {
			(void)blx__cgroup_each_service(
				sweep->scope->cgroup_dir, keeper_kill, sweep);
		}
	}
}

pid_t blx__sweep_start(const struct blx__guard_scope *scope, uint64_t from_ns)
{
	struct sweep sweep = {.scope = scope};
	struct blx__hold_term term = {0};
	char path[PATH_MAX];
	pid_t pid;

	if (scope->notes_run_dir == NULL) {
		return 0;
	}
	(void)snprintf(path, sizeof path, "%s/addresses", scope->notes_run_dir);
	if (access(path, F_OK) != 0) {
		return 0;
	}
	(void)blx__hold_follow(scope->notes_run_dir, &term);
	sweep.end_ns = term.until_ns > from_ns ? term.until_ns : from_ns;
	pid = fork();
	if (pid == 0) {
		(void)prctl(PR_SET_NAME, "blixard-sweep");
		sweep_run(&sweep, path);
		for (;;) {
			(void)syscall(SYS_exit_group, 0L); /* not the host program */
		}
	}
	if (pid < 0) {
		sweep_run(&sweep, path);
	}
	return pid > 0 ? pid : 0;
}
