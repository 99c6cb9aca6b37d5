/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The note that this host may write to the storage of a unit of the system's manager. The driver
 * leaves it before a part starts. Only the unit's prober removes it, with a proof (guard/proof.h).
 *
 * RUN_DIR/notes/UNIT has the file "note" and the flags. The directory outlives the note, because
 * the gate must go on refusing the unit until the driver has left another note.
 */
#ifndef BLX_SYS_GUARD_NOTE_H
#define BLX_SYS_GUARD_NOTE_H

#include "systemd/units/unit.h"

#include <limits.h>

#define BLX__NOTES_DIR       "notes"
#define BLX__NOTE_CAUSE_SIZE 160

/* Has room for the directory of a VM and a path below it. */
#define BLX__NOTE_PATH_SIZE (2 * BLX__DETAIL_MAX)

/* The units of the probers have this before the name of their unit. */
#define BLX__PROBER_UNITS "blixard-prober-"

/* The files beside the note. None of the functions for them allocates. */
#define BLX__NOTE_ITSELF  "note"
#define BLX__NOTE_PROBED  "probed"  /* a prober has seen the note */
#define BLX__NOTE_RAISED  "raised"  /* the parts are up; the prober answers by removing this */
#define BLX__NOTE_MOUNTS  "mounts"  /* what the prober found then; without it nothing was written */
#define BLX__NOTE_CLOSED  "closed"  /* the gate refuses the unit, and the prober seeks the proof */
#define BLX__NOTE_STOPPED "stopped" /* systemd has stopped unit and parts since it was closed */
#define BLX__NOTE_CAUSE   "cause"   /* what the proof lacks */
#define BLX__NOTE_RESET   "reset"   /* an entry as in guard/list.h: the host resets for this note */
#define BLX__NOTE_EXPOSED "exposed" /* why the host does not reset for it, although it should */

struct blx__note {
	/* Absolute paths of the shared data: directories, images and block devices. */
	char shared[BLX__DISKS_MAX][BLX__NOTE_PATH_SIZE];
	size_t shared_count;
	char drbd[BLX_UNIT_NAME_SIZE];                      /* empty: no resource */
	char parts[BLX__PARTS_MAX + 2][BLX_UNIT_NAME_SIZE]; /* with the two implicit ones */
	size_t count;
};

/* Where the note of one unit is. */
struct blx__note_dir {
	char path[PATH_MAX];
};

struct blx__note_dir *blx__note_dir(
	struct blx__note_dir *dir, const char *run_dir, const char *unit);

/* In doubt the file exists. */
bool blx__note_has(const struct blx__note_dir *dir, const char *name);
/* Both are idempotent. The first returns false if it fails. */
bool blx__note_set(const struct blx__note_dir *dir, const char *name);
void blx__note_unset(const struct blx__note_dir *dir, const char *name);

/* For files that hold a string. One that cannot be read is empty. */
int blx__note_put(
	const struct blx__note_dir *dir, const char *name, const char *text, blx_error *error);
void blx__note_get(const struct blx__note_dir *dir, const char *name, char *ret_text, size_t size);

/* Takes the lock under which a note is opened, closed for the lease, or removed. Its holder touches
 * only the run directory. Returns a descriptor to close, or -1 with errno. */
int blx__note_lock(const struct blx__note_dir *dir, bool waits);

/* Returns a descriptor of BLX__NOTE_CLOSED, or -1. That file loses its link when the note is opened
 * again. */
int blx__note_closed_fd(const struct blx__note_dir *dir);

/* Leaves the note, or opens it again. BLX_EBUSY: the prober has the lock, try again. */
int blx__note_open(const struct blx__note_dir *dir, const struct blx__note *note, blx_error *error);

/* Replaces the text of an open note. BLX_ESKIPPED: it has been closed. */
int blx__note_amend(
	const struct blx__note_dir *dir, const struct blx__note *note, blx_error *error);

/* Returns false if there is no readable note. */
bool blx__note_read(const struct blx__note_dir *dir, struct blx__note *ret_note);

/* Removes all but BLX__NOTE_CLOSED. The caller has the lock and the proof. */
void blx__note_remove(const struct blx__note_dir *dir);

/* Removes the directory, unless it has a note. */
void blx__note_forget(const struct blx__note_dir *dir);

/* Returns whether the gate must refuse the unit. */
bool blx__note_is_closed(const char *run_dir, const char *unit);

#endif
