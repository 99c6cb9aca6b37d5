/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/proof.h"

#include "store/record/service/unit_of.h"
#include "systemd/units/guard/cgroup.h"
#include "systemd/units/guard/role.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Returns false. */
__attribute__((format(printf, 2, 3))) static bool proof_lack(
	struct blx__proof *proof, const char *format, ...)
{
	char cause[BLX__NOTE_CAUSE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(cause, sizeof cause, format, args);
	va_end(args);
	(void)blx__note_put(&proof->dir, BLX__NOTE_CAUSE, cause, NULL);
	return false;
}

/* ---- processes ------------------------------------------------------------------ */

struct search {
	const char *unit;
	bool may_start; /* systemd may be between two commands of a start */
	bool is_alive;
};

/* systemd removes the control group of a unit that is down. Nothing runs in a frozen one. */
static void search_visit(void *data, const char *unit, int slice_fd, const char *name)
{
	struct search *search = data;
	int fd;

	if (strcmp(unit, search->unit) != 0) {
		return;
	}
	fd = openat(slice_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0) {
		search->is_alive = search->is_alive || (errno != ENOENT && errno != ENODEV);
		return;
	}
	search->is_alive = search->is_alive || (search->may_start && !blx__cgroup_is_frozen(fd)) ||
			   blx__cgroup_is_populated(fd);
	(void)close(fd);
}

static bool is_dead(struct blx__proof *proof, const char *unit, bool may_start)
{
	struct search search = {.unit = unit,
		.may_start = may_start && !blx__note_has(&proof->dir, BLX__NOTE_STOPPED)};

	return (blx__cgroup_each_service(proof->cgroup_dir, search_visit, &search) &&
		       !search.is_alive) ||
	       proof_lack(proof, "%.100s has not ended", unit);
}

/* Returns false unless the unit is that of a VM. */
static bool shares_unit_of(const struct blx__proof *proof, char ret_unit[BLX_UNIT_NAME_SIZE])
{
	size_t len = strlen(BLX__VM_UNIT_PREFIX);

	return strncmp(proof->unit, BLX__VM_UNIT_PREFIX, len) == 0 &&
	       snprintf(ret_unit, BLX_UNIT_NAME_SIZE, BLX__VM_SHARES_UNIT_PREFIX "%s",
		       proof->unit + len) < BLX_UNIT_NAME_SIZE;
}

static void kill_visit(void *data, const char *unit, int slice_fd, const char *name)
{
	int fd = strcmp(unit, data) == 0
			 ? openat(slice_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
			 : -1;

	if (fd >= 0) {
		blx__cgroup_kill(fd);
		(void)close(fd);
	}
}

void blx__proof_kill_shares(struct blx__proof *proof)
{
	char shares[BLX_UNIT_NAME_SIZE];

	if (shares_unit_of(proof, shares)) {
		(void)blx__cgroup_each_service(proof->cgroup_dir, kill_visit, shares);
	}
}

/* A virtiofsd that starts later has no guest, and writes nothing. */
static bool parts_are_dead(struct blx__proof *proof, const struct blx__note *note)
{
	bool may_start = !blx__note_has(&proof->dir, BLX__NOTE_MOUNTS);
	char shares[BLX_UNIT_NAME_SIZE];

	for (size_t i = 0; i < note->count; i++) {
		if (!is_dead(proof, note->parts[i], may_start)) {
			return false;
		}
	}
	return !shares_unit_of(proof, shares) || is_dead(proof, shares, false);
}

/* ---- storage -------------------------------------------------------------------- */

static bool is_synced(struct blx__proof *proof)
{
	for (size_t i = 0; i < BLX__DISKS_MAX; i++) {
		const struct blx__shared *shared = &proof->storage.shared[i];

		if (shared->device[0] == '\0') {
			continue;
		}
		(void)proof_lack(proof, "the storage of %.100s does not answer", shared->path);
		if (!blx__shared_sync(shared)) {
			return proof_lack(proof, "sync %.100s: %s", shared->path, strerror(errno));
		}
	}
	return true;
}

static bool is_down(struct blx__proof *proof, const struct blx__note *note, bool takes_down)
{
	char cause[BLX__NOTE_CAUSE_SIZE];

	if (!blx__storage_is_unmounted(&proof->storage, note, takes_down, cause)) {
		return proof_lack(proof, "%s", cause);
	}
	if (note->drbd[0] == '\0' || blx__role_is_given_up(note->drbd)) {
		return true;
	}
	(void)proof_lack(proof, "the DRBD resource %.64s is not Secondary", note->drbd);
	if (takes_down) {
		blx__role_demote(note->drbd);
	}
	return takes_down && blx__role_is_given_up(note->drbd);
}

bool blx__proof_seek(
	struct blx__proof *proof, const struct blx__note *note, bool takes_down, bool *ret_is_dead)
{
	*ret_is_dead = is_dead(proof, proof->unit, true);
	return *ret_is_dead && (!takes_down || is_down(proof, note, true)) &&
	       parts_are_dead(proof, note) && is_down(proof, note, false) && is_synced(proof);
}
