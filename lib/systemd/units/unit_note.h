/* SPDX-License-Identifier: Apache-2.0 */
/* What the watches of the driver need of the notes (guard/note.h). Loop thread only. */
#ifndef BLX_SYS_UNIT_NOTE_H
#define BLX_SYS_UNIT_NOTE_H

#include "systemd/units/guard/note.h"
#include "systemd/units/unit_impl.h"

/* Returns whether the unit has a note, open or closed. */
bool blx__unit_has_note(const struct blx__unit_manager *manager, const char *unit);

/* Returns whether the unit may not run here, and this host may still write to its storage. */
bool blx__unit_note_lingers(const struct blx__unit_manager *manager, const char *unit);

/* Closes the unit's note, if it has one. */
void blx__unit_note_close(const struct blx__unit_manager *manager, const char *unit);

/* Closes it for a stop. The watches read the unit again, because their last report may be from when
 * the hold still had it, and must not outlast a stop that fails. */
void blx__unit_note_begin_stop(struct blx__unit_manager *manager, const char *unit);

/* Removes what is left of a note that is gone. */
void blx__unit_note_forget(const struct blx__unit_manager *manager, const char *unit);

/* Gives what the proof lacks for a closed note. Empty: nothing is known. */
void blx__unit_note_cause(const struct blx__unit_manager *manager, const char *unit,
	char ret_cause[BLX__NOTE_CAUSE_SIZE]);

/* Gives why the host would not reset for the unit's note, although it should. Empty: it would. */
void blx__unit_note_exposure(const struct blx__unit_manager *manager, const char *unit,
	char ret_cause[BLX__UNFENCEABLE_SIZE]);

/* Returns why this host cannot reset itself, with the remedies. NULL: it can, or no guard has run
 * that could tell. */
const char *blx__unit_reset_lack(const struct blx__unit_manager *manager);

#endif
