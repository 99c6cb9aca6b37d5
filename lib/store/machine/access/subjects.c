/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes are, for each run of commands with the same subject: varint count, subject. Commands
 * of one entry usually have few subjects.
 */
#include "store/machine/access/subjects.h"

#include "core/base/assert.h"

/* ---- writing ----------------------------------------------------------------------- */

void blx__subjects_begin(struct blx__subjects_made *made)
{
	*made = (struct blx__subjects_made){0};
	blx__buf_init(&made->bytes);
}

static void run_put(struct blx__subjects_made *made)
{
	PRE(made->run > 0); /* readers refuse an empty run */

	blx__put_varint(&made->bytes, made->run);
	blx__subject_put(&made->bytes, &made->last);
}

void blx__subjects_add(struct blx__subjects_made *made, const struct blx__subject *subject)
{
	PRE(made->run < UINT32_MAX);

	if (made->run == 0 || !blx__subject_identical(subject, &made->last)) {
		if (made->run > 0) {
			run_put(made);
		}
		made->last = *subject;
		made->run = 0;
	}
	made->run++;
}

void blx__subjects_end(struct blx__subjects_made *made, struct blx__buf *items)
{
	struct blx__ext_item item = {.number = BLX__ENTRY_SUBJECTS, .required = true};

	PRE(made->run > 0);

	run_put(made);
	if (blx__buf_ok(&made->bytes)) {
		item.data = made->bytes.data;
		item.len = made->bytes.len;
		blx__ext_add(items, &item);
	} else {
		items->failed = true;
	}
	blx__buf_finish(&made->bytes);
}

/* ---- reading ----------------------------------------------------------------------- */

/* Returns whether the item has a subject for each of count commands. */
static bool is_sound(struct blx__reader reader, uint32_t count)
{
	uint64_t left = count;

	while (blx__reader_left(&reader) > 0) {
		uint64_t run = blx__get_varint(&reader);

		(void)blx__subject_get(&reader);
		if (!blx__reader_ok(&reader) || run == 0 || run > left) {
			return false;
		}
		left -= run;
	}
	return left == 0;
}

bool blx__subjects_of(
	const struct blx__ext *ext, uint32_t count, struct blx__subjects *ret_subjects)
{
	struct blx__ext_item item;

	*ret_subjects = (struct blx__subjects){.left = count};
	if (!blx__ext_find(ext, BLX__ENTRY_SUBJECTS, &item)) {
		return true;
	}
	ret_subjects->left = 0;
	ret_subjects->reader = blx__reader_of(item.data, item.len);
	return is_sound(ret_subjects->reader, count);
}

void blx__subjects_next_run(struct blx__subjects *subjects)
{
	subjects->left = blx__get_varint(&subjects->reader);
	subjects->now = blx__subject_get(&subjects->reader);
	subjects->number = blx__subject_number(&subjects->now);
	INVARIANT(blx__reader_ok(&subjects->reader)); /* blx__subjects_of() checked it */
	INVARIANT(subjects->left > 0);                /* no run is empty */
}
