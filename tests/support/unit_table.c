/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the table. unit_trial.c runs it. */
#include "unit_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* No timer of this length ends during a trial. */
#define NEVER_MS 600000

static bool word_parse(struct unit_kind *kind, const char *word)
{
	const struct {
		const char *prefix;
		bool *flag;
		unsigned *number;
		char *text;
	} words[] = {{"Type=", .text = kind->type}, {"Restart=", .text = kind->restart},
		{"RestartSec=", .number = &kind->restart_ms},
		{"TimeoutStartSec=", .number = &kind->start_ms},
		{"TimeoutStopSec=", .number = &kind->stop_ms},
		{"StartLimitBurst=", .number = &kind->burst},
		{"systemd=", .number = &kind->version}, {"RemainAfterExit=yes", &kind->remains},
		{"WorkingDirectory=/", &kind->has_directory},
		{"ExecCondition=", &kind->has_condition}, {"exclusive", &kind->is_exclusive},
		{"command", &kind->is_command}, {"job", &kind->is_job}, {"slow", &kind->is_slow},
		{"missing", &kind->is_missing}};

	for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
		size_t len = strlen(words[i].prefix);

		if (strncmp(word, words[i].prefix, len) != 0) {
			continue;
		}
		if (words[i].text != NULL) {
			(void)snprintf(words[i].text, sizeof kind->type, "%s", word + len);
		} else if (words[i].number != NULL) {
			*words[i].number = (unsigned)strtoul(word + len, NULL, 10);
		} else {
			*words[i].flag = true;
		}
		return words[i].flag == NULL || word[len] == '\0';
	}
	return false;
}

static bool row_parse(struct unit_row *row, char *words)
{
	char *rest = NULL;

	row->kind = (struct unit_kind){.type = "exec",
		.restart = "no",
		.restart_ms = NEVER_MS,
		.start_ms = NEVER_MS,
		.stop_ms = NEVER_MS / 10,
		.burst = 5};
	for (char *word = strtok_r(words, " \n", &rest); word != NULL;
		word = strtok_r(NULL, " \n", &rest)) {
		if (!word_parse(&row->kind, word)) {
			return false;
		}
	}
	return true;
}

/* Adds the step to each row from first on. */
static bool step_parse(struct unit_table *table, size_t first, const char *text, unsigned line)
{
	struct unit_step step = {.line = line};

	if (first == table->count || table->rows[first].count == UNIT_STEPS_MAX ||
		sscanf(text, " %31s %319[^\n]", step.event, step.expected) < 1) {
		return false;
	}
	for (size_t i = first; i < table->count; i++) {
		table->rows[i].steps[table->rows[i].count++] = step;
	}
	return true;
}

bool unit_table_read(struct unit_table *table, const char *path)
{
	FILE *file = fopen(path, "re");
	char text[2 * UNIT_TEXT_SIZE];
	size_t first = 0;
	unsigned line = 0;
	bool ok = file != NULL;

	table->path = path;
	while (ok && fgets(text, sizeof text, file) != NULL) {
		line++;
		if (text[0] == '\t') {
			ok = step_parse(table, first, text, line);
		} else if (strncmp(text, "unit", 4) == 0 && table->count < UNIT_ROWS_MAX) {
			first = table->rows[first].count > 0 ? table->count : first;
			table->rows[table->count].line = line;
			ok = row_parse(&table->rows[table->count++], text + 4);
		} else {
			ok = text[0] == '#' || text[0] == '\n';
		}
	}
	if (file != NULL) {
		(void)fclose(file);
	}
	if (!ok || table->count == 0) {
		(void)printf("%s:%u: cannot be read\n", path, line);
	}
	return ok && table->count > 0;
}
