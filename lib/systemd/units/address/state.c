/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/address/state.h"

#include "core/base/time.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "systemd/units/hold.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TEXT_SIZE 320

/*
 * Linux counts lifetimes in whole seconds, and removes addresses by a timer: check_lifetime() in
 * net/ipv4/devinet.c, and addrconf_verify_rtnl() in net/ipv6/addrconf.c. It rounds that timer up by
 * at most 250 ms, and sets it at least a second ahead. Any timer can be late by an eighth of its
 * length. The rest of this time is for the request on its way, and for the kernel's worker.
 */
#define LATE_NS ((uint64_t)(1500 * BLX__NS_PER_MS))

/* A second and an eighth. */
#define SECOND_NS ((uint64_t)(1125 * BLX__NS_PER_MS))

uint32_t blx__address_lifetime_s(uint64_t limit_ns)
{
	uint64_t seconds = limit_ns > LATE_NS ? (limit_ns - LATE_NS) / SECOND_NS : 0;

	return seconds < INT32_MAX ? (uint32_t)seconds : INT32_MAX;
}

uint64_t blx__address_expiry_ns(uint32_t lifetime_s)
{
	return lifetime_s * SECOND_NS + LATE_NS;
}

bool blx__address_may_be_up(const struct blx__address_state *state)
{
	return state->until_ns > blx__hold_now_ns();
}

/* Each unit has a directory, because only one process at a time may replace files in one. */
static void path_of(const char *run_dir, const char *unit, const char *file, char ret[PATH_MAX])
{
	(void)snprintf(ret, PATH_MAX, "%s/addresses/%s%s", run_dir, unit, file);
}

/* The text is "UNTIL STOP ADDRESS\nFAILURE". */
static bool parse(const char *text, struct blx__address_state *state)
{
	char *at;
	size_t len;

	state->until_ns = strtoull(text, &at, 10);
	state->stop_ms = (uint32_t)strtoul(at, &at, 10);
	if (at == text || *at != ' ') {
		return false;
	}
	at++;
	len = strcspn(at, "\n");
	if (at[len] != '\n' || len >= sizeof state->address) {
		return false;
	}
	memcpy(state->address, at, len);
	(void)snprintf(state->failure, sizeof state->failure, "%s", at + len + 1);
	return true;
}

bool blx__address_state_read(
	const char *run_dir, const char *unit, struct blx__address_state *ret_state)
{
	char text[TEXT_SIZE] = "";
	char path[PATH_MAX];
	int fd;

	*ret_state = (struct blx__address_state){0};
	path_of(run_dir, unit, "/state", path);
	/* Unlike open(), this does not fail for lack of descriptors. */
	if (access(path, F_OK) != 0 && errno != ENOMEM) {
		return false;
	}
	fd = blx__fd_open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0);
	if (fd < 0 || read(fd, text, sizeof text - 1) < 0 || !parse(text, ret_state)) {
		*ret_state = (struct blx__address_state){.until_ns = UINT64_MAX};
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return true;
}

int blx__address_state_write(const char *run_dir, const char *unit,
	const struct blx__address_state *state, blx_error *error)
{
	char text[TEXT_SIZE];
	char path[PATH_MAX];
	int rv;

	(void)snprintf(text, sizeof text, "%" PRIu64 " %" PRIu32 " %s\n%s", state->until_ns,
		state->stop_ms, state->address, state->failure);
	path_of(run_dir, unit, "", path);
	rv = blx__dir_make(path, error);
	path_of(run_dir, unit, "/state", path);
	return rv != 0 ? rv : blx__file_replace(path, text, strlen(text), error);
}

void blx__address_state_remove(const char *run_dir, const char *unit)
{
	char path[PATH_MAX];

	path_of(run_dir, unit, "/state", path);
	(void)unlink(path);
	path_of(run_dir, unit, "", path);
	(void)rmdir(path);
}
