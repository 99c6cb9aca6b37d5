/* SPDX-License-Identifier: Apache-2.0 */
/* Services that must never run on different hosts, and the order of their starts and stops. */
#include "story.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

#define WATCHED_MAX 8

static struct {
	char name[BLX_NAME_SIZE];
	char host[BLX_NAME_SIZE]; /* empty: it does not run */
} watched[WATCHED_MAX];
static size_t count;

/* Such as "-app@a +app@b". What happens in one moment is joined by commas. */
static char steps[4 * TEXT_SIZE];

void colocation_watch(char **args)
{
	for (count = 0; count < WATCHED_MAX && args[count] != NULL; count++) {
		(void)snprintf(watched[count].name, BLX_NAME_SIZE, "%s", args[count]);
	}
	colocation_observe();
	steps[0] = '\0';
}

static void note(size_t begin, char sign, const char *name, const char *host)
{
	size_t len = strlen(steps);

	if (host[0] != '\0') {
		(void)snprintf(steps + len, sizeof steps - len, "%c%c%s@%s",
			len > begin ? ',' : ' ', sign, name, host);
	}
}

void colocation_observe(void)
{
	size_t begin = strlen(steps);
	const char *common = "";

	for (size_t i = 0; i < count; i++) {
		const char *host;

		(void)cluster_copies(watched[i].name, &host);
		if (host[0] != '\0' && common[0] != '\0' && strcmp(host, common) != 0) {
			script_fail(
				"%s runs on %s, and another on %s", watched[i].name, host, common);
		}
		common = host[0] != '\0' ? host : common;
		if (strcmp(host, watched[i].host) != 0) {
			note(begin, '-', watched[i].name, watched[i].host);
			note(begin, '+', watched[i].name, host);
			(void)snprintf(watched[i].host, BLX_NAME_SIZE, "%s", host);
		}
	}
}

bool colocation_steps_are(char **args)
{
	char expected[sizeof steps] = "";

	for (; *args != NULL && strcmp(*args, "none") != 0; args++) {
		size_t len = strlen(expected);

		(void)snprintf(expected + len, sizeof expected - len, " %s", *args);
	}
	if (strcmp(steps, expected) != 0) {
		script_fail("the steps were%s", steps);
	}
	return true;
}
