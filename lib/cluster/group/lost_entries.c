/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/lost_entries.h"

#include "core/base/error.h"
#include "core/os/private_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME "lost-entries"

/* A line has these numbers, in decimal. */
enum { GROUP, TERM, INDEX, VOTERS, NUMBERS };

#define LINE_SIZE 64

static void take_line(const char *line, struct blx__lost_entries *lost)
{
	uint64_t numbers[NUMBERS];

	for (size_t i = 0; i < NUMBERS; i++) {
		char *end;

		line += strspn(line, " \t");
		if (*line < '0' || *line > '9') {
			return;
		}
		numbers[i] = strtoull(line, &end, 10);
		line = end;
	}
	if (numbers[GROUP] < BLX__GROUPS_MAX && numbers[INDEX] != 0 &&
		numbers[VOTERS] <= UINT32_MAX) {
		lost->of[numbers[GROUP]] = (struct blx__lost_entry){
			.entry = {.term = numbers[TERM], .index = numbers[INDEX]},
			.voters = (uint32_t)numbers[VOTERS]};
	}
}

int blx__lost_entries_read(const struct blx__files *files, const char *data_dir,
	struct blx__lost_entries *ret_lost, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	char *text = NULL;
	int rv = blx__public_read(files, data_dir, NAME, &text, &why);

	memset(ret_lost, 0, sizeof *ret_lost);
	if (rv == BLX_ENOENT) {
		return 0;
	}
	if (rv != 0) {
		return blx__error_set(error, rv,
			"%.170s; that file records writes which this directory has lost",
			why.message);
	}
	for (const char *line = text; *line != '\0'; line += strspn(line, "\n")) {
		take_line(line, ret_lost);
		line += strcspn(line, "\n");
	}
	blx__private_free(text);
	return 0;
}

int blx__lost_entries_write(const struct blx__files *files, const char *data_dir,
	const struct blx__lost_entries *lost, blx_error *error)
{
	char text[BLX__GROUPS_MAX * LINE_SIZE];
	size_t len = 0;

	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct blx__lost_entry *of = &lost->of[i];

		if (of->entry.index != 0) {
			len += (size_t)snprintf(text + len, LINE_SIZE,
				"%u %" PRIu64 " %" PRIu64 " %" PRIu32 "\n", i, of->entry.term,
				of->entry.index, of->voters);
		}
	}
	return len != 0 ? blx__private_write(files, data_dir, NAME, text, error)
			: blx__private_remove(files, data_dir, NAME, error);
}
