/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The subjects of the commands in an entry: who asked for each one. The leader writes them into
 * the extension of the entry. The commands are the bytes of their callers, so a caller cannot
 * write there who it is. Pure.
 */
#ifndef BLX_MACHINE_SUBJECTS_H
#define BLX_MACHINE_SUBJECTS_H

#include "core/base/assert.h"
#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/ext.h"
#include "core/base/subject.h"

#include <stdbool.h>
#include <stdint.h>

/* The item in the extension of an entry. */
#define BLX__ENTRY_SUBJECTS 1

/* Subjects that become an item. */
struct blx__subjects_made {
	struct blx__buf bytes;
	struct blx__subject last;
	uint32_t run; /* commands of the last subject, which is not in bytes yet */
};

/* Begin, add the subject of each command in order, and end. The end appends the item to the
 * extension, and frees the list. */
void blx__subjects_begin(struct blx__subjects_made *made);
void blx__subjects_add(struct blx__subjects_made *made, const struct blx__subject *subject);
void blx__subjects_end(struct blx__subjects_made *made, struct blx__buf *items);

/* Adds the last subject again. */
static inline void blx__subjects_repeat(struct blx__subjects_made *made)
{
	PRE(made->run > 0 && made->run < UINT32_MAX);

	made->run++;
}

/* Subjects being read. */
struct blx__subjects {
	struct blx__subject now; /* of the current command */
	uint64_t number;         /* blx__subject_number() of it */
	uint64_t left;           /* further commands of the same subject */
	uint64_t run;            /* for blx__machine_change.subject_run; set by the machine */
	struct blx__reader reader;
};

/* Starts to read the subjects of an entry with count commands. Without the item all of them are
 * unknown. Returns false if it is malformed. */
bool blx__subjects_of(
	const struct blx__ext *ext, uint32_t count, struct blx__subjects *ret_subjects);

/* For blx__subjects_next(). */
void blx__subjects_next_run(struct blx__subjects *subjects);

/* Continues with the next command. */
static inline void blx__subjects_next(struct blx__subjects *subjects)
{
	if (subjects->left == 0) {
		blx__subjects_next_run(subjects);
	}
	subjects->left--;
}

#endif
