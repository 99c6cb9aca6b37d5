/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <unistd.h>

bool colour_is_terminal(FILE *to)
{
	const char *term = getenv("TERM");

	return term != NULL && term[0] != '\0' && strcmp(term, "dumb") != 0 && isatty(fileno(to));
}

void colour_set(FILE *to, enum colour colour)
{
	static const int codes[] = {
		[COLOUR_NONE] = 0, [COLOUR_GOOD] = 32, [COLOUR_WARN] = 33, [COLOUR_BAD] = 31};
	const char *off = getenv("NO_COLOR");

	if ((off == NULL || off[0] == '\0') && colour_is_terminal(to)) {
		fprintf(to, "\033[%dm", codes[colour]);
	}
}

void colour_print(FILE *to, enum colour colour, const char *text)
{
	if (colour == COLOUR_NONE) {
		(void)fputs(text, to);
		return;
	}
	colour_set(to, colour);
	(void)fputs(text, to);
	colour_set(to, COLOUR_NONE);
}

enum colour colour_of_state(const char *state)
{
	static const struct {
		const char *state;
		enum colour colour;
	} states[] = {{"Running", COLOUR_GOOD}, {"Healthy", COLOUR_GOOD}, {"Active", COLOUR_GOOD},
		{"Starting", COLOUR_WARN}, {"Stopping", COLOUR_WARN}, {"Migrating", COLOUR_WARN},
		{"Degraded", COLOUR_WARN}, {"Draining", COLOUR_WARN}, {"warning", COLOUR_WARN},
		{"Failed", COLOUR_BAD}, {"RollingBack", COLOUR_BAD}, {"critical", COLOUR_BAD}};
	size_t i;

	for (i = 0; i < sizeof states / sizeof states[0]; i++) {
		if (strcmp(states[i].state, state) == 0) {
			return states[i].colour;
		}
	}
	return COLOUR_NONE;
}
