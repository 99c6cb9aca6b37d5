/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The driver's side of the notes (guard/note.h). It touches only the run directory, and waits for
 * the prober by polls, because the storage may hang.
 */
#include "systemd/units/unit_note.h"

#include "core/base/assert.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/guard/reset.h"
#include "systemd/units/hold.h"
#include "systemd/units/parts.h"
#include "systemd/units/parts/list.h"
#include "systemd/units/unit_doing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define POLL_MS 25

/* The prober is asked for again after this many polls. The last one may just have been ending. */
#define POLLS_PER_OFFER 20

/* A guard that has said nothing this long after its start is of an older release. */
#define GUARD_START_S 10

#define OR_ALLOW      ", or add allow-late-writes to the service's --data"
#define OR_ALLOW_VM   ", or define the VM with --allow-late-writes"
#define UNABLE        "give its guard a watchdog (see blixard-guard(1))"
#define KILL_GUARD    "\"systemctl kill " BLX__GUARD_UNIT "\""
#define OUTDATED      "its guard is outdated; drain it and run " KILL_GUARD
#define EXPOSED(remedy)                                                                            \
	"that host cannot reset itself, so late writes may damage its shared disks: " remedy       \
		OR_ALLOW_VM

/* Returns NULL for a manager whose units have no notes. */
static struct blx__note_dir *dir_of(
	const struct blx__unit_manager *manager, const char *unit, struct blx__note_dir *dir)
{
	return blx__parts_are_possible(manager) ? blx__note_dir(dir, manager->owner->run_dir, unit)
						: NULL;
}

bool blx__unit_has_note(const struct blx__unit_manager *manager, const char *unit)
{
	struct blx__note_dir dir;

	return dir_of(manager, unit, &dir) != NULL && blx__note_has(&dir, BLX__NOTE_ITSELF);
}

bool blx__unit_note_lingers(const struct blx__unit_manager *manager, const char *unit)
{
	const char *run_dir = manager->owner->run_dir;
	uint64_t epoch;

	return blx__unit_has_note(manager, unit) && !blx__hold_has(run_dir, "", unit, &epoch);
}

void blx__unit_note_close(const struct blx__unit_manager *manager, const char *unit)
{
	struct blx__note_dir dir;

	if (dir_of(manager, unit, &dir) != NULL && blx__note_has(&dir, BLX__NOTE_ITSELF)) {
		(void)blx__note_set(&dir, BLX__NOTE_CLOSED);
	}
}

static void read_again(struct blx__unit_manager *manager, const char *unit)
{
	char *path = NULL;

	(void)sd_bus_path_encode(BLX__SD_PATH "/unit", unit, &path); /* NULL reads all */
	blx__unit_watches_read(manager, path);
	free(path); /* allocated by libsystemd */
}

void blx__unit_note_begin_stop(struct blx__unit_manager *manager, const char *unit)
{
	if (blx__unit_has_note(manager, unit)) {
		blx__unit_note_close(manager, unit);
		read_again(manager, unit);
	}
}

void blx__unit_note_forget(const struct blx__unit_manager *manager, const char *unit)
{
	struct blx__note_dir dir;

	if (dir_of(manager, unit, &dir) != NULL) {
		blx__note_forget(&dir);
	}
}

void blx__unit_note_cause(const struct blx__unit_manager *manager, const char *unit,
	char ret_cause[BLX__NOTE_CAUSE_SIZE])
{
	struct blx__note_dir dir;

	ret_cause[0] = '\0';
	if (dir_of(manager, unit, &dir) != NULL && blx__note_has(&dir, BLX__NOTE_CLOSED)) {
		blx__note_get(&dir, BLX__NOTE_CAUSE, ret_cause, BLX__NOTE_CAUSE_SIZE);
	}
}

/* ---- the ability to reset ------------------------------------------------------- */

void blx__unit_note_exposure(const struct blx__unit_manager *manager, const char *unit,
	char ret_cause[BLX__UNFENCEABLE_SIZE])
{
	struct blx__note_dir dir;

	ret_cause[0] = '\0';
	if (dir_of(manager, unit, &dir) != NULL) {
		blx__note_get(&dir, BLX__NOTE_EXPOSED, ret_cause, BLX__UNFENCEABLE_SIZE);
	}
}

const char *blx__unit_reset_lack(const struct blx__unit_manager *manager)
{
	enum blx__reset_state state = blx__reset_state_get(manager->owner->run_dir);
	struct stat unit;

	if (state == BLX__RESET_UNABLE) {
		return UNABLE OR_ALLOW;
	}
	return state == BLX__RESET_UNKNOWN &&
			       stat(BLX__TRANSIENT_DIR "/" BLX__GUARD_UNIT, &unit) == 0 &&
			       time(NULL) - unit.st_mtime > GUARD_START_S
		       ? OUTDATED OR_ALLOW
		       : NULL;
}

/* Fails the operation unless a killer is sure to see the note. The guard's unit is active. */
static bool is_armed(struct blx__doing *doing)
{
	enum blx__reset_state state = blx__reset_state_get(doing->manager->owner->run_dir);

	if (state == BLX__RESET_ENDED) {
		blx__doing_fail(doing, BLX_ESKIPPED, "the guard has ended meanwhile");
	} else if (state != BLX__RESET_ARMED) {
		blx__doing_fail(doing, BLX_EFAILED, "this host cannot reset itself: %s",
			state == BLX__RESET_UNABLE ? UNABLE OR_ALLOW : OUTDATED OR_ALLOW);
	}
	return state == BLX__RESET_ARMED;
}

/* Returns why this host cannot reset itself for a VM; NULL: it can, or its guard has just ended. */
static const char *exposure_of(const struct blx__unit_manager *manager)
{
	enum blx__reset_state state = blx__reset_state_get(manager->owner->run_dir);

	return state == BLX__RESET_UNABLE    ? EXPOSED(UNABLE)
	       : state == BLX__RESET_UNKNOWN ? EXPOSED(OUTDATED)
					     : NULL;
}

/* ---- steps ---------------------------------------------------------------------- */

static void wait_for_prober(struct blx__doing *doing)
{
	sd_bus *bus = blx__bus_get(doing->manager->bus);

	if (doing->note_polls++ % POLLS_PER_OFFER == 0 &&
		doing->manager->owner->guard_command != NULL) {
		sd_bus_message *m =
			blx__unit_prober_message(doing->manager, bus, doing->call->unit);

		if (m != NULL) {
			(void)sd_bus_send(bus, m, NULL); /* systemd refuses it if the unit exists */
		}
		(void)sd_bus_message_unref(m);
	}
	(void)blx__timer_start_ms(doing->manager->owner->env, &doing->poll, POLL_MS);
}

/* A note has a line for each path, so a directory stands for a name with a line break in it. */
static void note_add_path(struct blx__note *note, const char *directory, const char *path)
{
	char *to = note->shared[note->shared_count++];

	INVARIANT(note->shared_count <= BLX__DISKS_MAX);

	if (path[0] == '/') {
		(void)snprintf(to, sizeof note->shared[0], "%s", path);
	} else {
		(void)snprintf(to, sizeof note->shared[0], "%s/%s",
			directory[0] == '/' ? directory : "", path);
	}
	if (strchr(to, '\n') != NULL) {
		to[strcspn(to, "\n")] = '\0';
		strrchr(to, '/')[1] = '\0';
	}
}

/* Returns whether the start needs a note. Only the index has the implicit mount. */
static bool note_of(const struct blx__doing *doing, struct blx__note *note)
{
	const struct blx__unit_setup *setup = doing->call->setup;
	const struct blx__unit_parts *parts = &setup->parts;
	struct blx__parts_list list;

	_Static_assert(sizeof note->parts == sizeof list.names, "a note has room for all parts");

	if (!blx__parts_index_read(doing->manager, doing->call->unit, &list)) {
		blx__parts_list_of(parts, &list);
	}
	*note = (struct blx__note){.count = list.count};
	memcpy(note->parts, list.names, list.count * sizeof list.names[0]);
	if (parts->data_kind == BLX__DATA_SHARED) {
		note_add_path(note, "", parts->data_path);
	} else if (parts->data_kind == BLX__DATA_DRBD) {
		(void)snprintf(note->drbd, sizeof note->drbd, "%s", parts->drbd);
	}
	for (size_t i = 0; i < setup->disks_count; i++) {
		note_add_path(note, doing->directory, setup->disks[i]);
	}
	return parts->count > 0 || note->shared_count > 0 || note->drbd[0] != '\0';
}

/* Returns NULL unless the operation is a start by the cluster, in a manager with notes. */
static struct blx__note_dir *dir_of_start(const struct blx__doing *doing, struct blx__note_dir *dir)
{
	return blx__doing_is_start(doing) && doing->call->setup != NULL
		       ? dir_of(doing->manager, doing->call->unit, dir)
		       : NULL;
}

/* A note of an earlier definition must have its proof first. */
static void start_without_note(struct blx__doing *doing, const struct blx__note_dir *dir)
{
	if (blx__note_has(dir, BLX__NOTE_ITSELF)) {
		(void)blx__note_set(dir, BLX__NOTE_CLOSED);
		wait_for_prober(doing);
	} else {
		blx__note_forget(dir);
		blx__doing_next(doing);
	}
}

/* A start of a unit that runs changes no state that its watches would notice. */
static void note_expose(
	struct blx__doing *doing, const struct blx__note_dir *dir, const char *cause)
{
	if (cause != NULL) {
		(void)blx__note_put(dir, BLX__NOTE_EXPOSED, cause, NULL);
	} else if (blx__note_has(dir, BLX__NOTE_EXPOSED)) {
		blx__note_unset(dir, BLX__NOTE_EXPOSED);
	} else {
		return;
	}
	read_again(doing->manager, doing->call->unit);
}

/* The killer says that it has ended before it reads the notes, and this reads that after it has
 * written the entry. So one of the two sees the other. No time gives away a unit that stays. */
static void note_arm(struct blx__doing *doing, const struct blx__note_dir *dir, bool resets)
{
	if (!resets) {
		blx__note_unset(dir, BLX__NOTE_RESET);
		blx__doing_next(doing);
	} else if (blx__fence_list_set(dir->path, BLX__NOTE_RESET,
			   blx__unit_limit_cut(doing->manager, doing->call->unit,
				   doing->call->setup->stop_timeout_ms),
			   &doing->error) != 0) {
		blx__doing_finish(doing);
	} else if (is_armed(doing)) {
		blx__doing_next(doing);
	}
}

void blx__doing_note(struct blx__doing *doing)
{
	const struct blx__unit_setup *setup = doing->call->setup;
	struct blx__note_dir dir;
	struct blx__note note;
	const char *exposure;
	bool resets;
	int rv;

	if (dir_of_start(doing, &dir) == NULL) {
		blx__doing_next(doing);
		return;
	}
	if (!note_of(doing, &note)) {
		start_without_note(doing, &dir);
		return;
	}
	if (strlen(BLX__PROBER_UNITS) + strlen(doing->call->unit) >= BLX_UNIT_NAME_SIZE) {
		blx__doing_fail(doing, BLX_EINVAL, "the name is too long for a unit with parts");
		return;
	}
	resets = (blx__unit_needs_reset(&setup->parts) || setup->disks_count > 0) && !setup->stays;
	exposure = resets && setup->disks_count > 0 ? exposure_of(doing->manager) : NULL;
	resets = resets && exposure == NULL;
	if (resets && !is_armed(doing)) {
		return;
	}
	rv = blx__note_open(&dir, &note, &doing->error);
	if (rv != 0 && rv != BLX_EBUSY) {
		blx__doing_finish(doing);
	} else if (rv != 0 || !blx__note_has(&dir, BLX__NOTE_PROBED)) {
		wait_for_prober(doing);
	} else {
		note_expose(doing, &dir, exposure);
		note_arm(doing, &dir, resets);
	}
}

/* The lease may have ended since the step "note", so this opens nothing. */
bool blx__doing_note_parts(struct blx__doing *doing)
{
	struct blx__note_dir dir;
	struct blx__note note;

	if (dir_of_start(doing, &dir) == NULL || !note_of(doing, &note)) {
		return true;
	}
	if (blx__note_amend(&dir, &note, &doing->error) != 0) {
		blx__doing_finish(doing);
		return false;
	}
	return true;
}

void blx__doing_attach(struct blx__doing *doing)
{
	struct blx__note_dir dir;
	struct blx__note note;

	if (dir_of_start(doing, &dir) == NULL || !note_of(doing, &note)) {
		blx__doing_next(doing);
	} else if (blx__note_has(&dir, BLX__NOTE_CLOSED)) {
		blx__doing_fail(doing, BLX_ESKIPPED, BLX__GATE_REFUSED);
	} else if (!doing->has_told_prober) {
		doing->has_told_prober = blx__note_set(&dir, BLX__NOTE_RAISED);
		wait_for_prober(doing);
	} else if (blx__note_has(&dir, BLX__NOTE_RAISED)) {
		wait_for_prober(doing);
	} else {
		blx__doing_next(doing);
	}
}

/* A kill has no job, so systemd may still have a command to spawn. */
void blx__doing_let_go(struct blx__doing *doing)
{
	struct blx__note_dir dir;

	if (!blx__doing_is_stop(doing) || dir_of(doing->manager, doing->call->unit, &dir) == NULL ||
		!blx__note_has(&dir, BLX__NOTE_ITSELF)) {
		blx__doing_next(doing);
		return;
	}
	if (blx__note_set(&dir, BLX__NOTE_CLOSED) && doing->call->verb == BLX_UNIT_STOP) {
		(void)blx__note_set(&dir, BLX__NOTE_STOPPED);
	}
	wait_for_prober(doing);
}

bool blx__doing_fail_by_note(struct blx__doing *doing)
{
	char cause[BLX__NOTE_CAUSE_SIZE];

	if (doing->step != STEP_NOTE && doing->step != STEP_ATTACH && doing->step != STEP_LET_GO) {
		return false;
	}
	blx__unit_note_cause(doing->manager, doing->call->unit, cause);
	if (cause[0] != '\0') {
		blx__doing_fail(doing, BLX_ETIMEOUT, "this host may still write: %s", cause);
	} else {
		blx__doing_fail(doing, BLX_ETIMEOUT,
			"its storage does not answer, or " BLX__PROBER_UNITS "%.80s does not run",
			doing->call->unit);
	}
	return true;
}
