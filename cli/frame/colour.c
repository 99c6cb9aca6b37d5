/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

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
	if (is_among(state,
		    "Starting Stopping Migrating Degraded Draining Pending Unconfirmed warning")) {
		return COLOUR_WARN;
	}
	if (is_among(state, "Failed RollingBack Down critical")) {
		return COLOUR_BAD;
	}
	return is_among(state, "Running Healthy Active Ready") ? COLOUR_GOOD : COLOUR_NONE;
}
