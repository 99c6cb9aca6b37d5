/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/command_escape.h"

#include <stdbool.h>
#include <string.h>

#define SEPARATORS " \t\n;&|()'\"`"

#define RECIPE     "use podman run --cgroups=split, with Delegate=yes and KillMode=mixed"
#define BY_PODMAN  "Podman runs its container outside the unit's control group; " RECIPE
#define BY_DAEMON  "a daemon runs its container, outside the unit's control group; " RECIPE
#define BY_MANAGER                                                                                 \
	"its command has another manager start the work, outside the unit's control group; run "   \
	"the program in the unit itself"

struct tool {
	const char *name;
	const char *verbs;  /* those that start something, between spaces; NULL: it always does */
	const char *unless; /* likewise, the words that keep the work in the control group */
	const char *cause;
};

static const struct tool tools[] = {
	{"podman", " run start play up ", " --cgroups=split --cgroups=disabled ", BY_PODMAN},
	{"podman-compose", " up run start ", "", BY_PODMAN},
	{"docker", " run start up exec ", "", BY_DAEMON},
	{"docker-compose", " up run start ", "", BY_DAEMON},
	{"nerdctl", " run start up ", "", BY_DAEMON},
	{"incus", " start launch ", "", BY_MANAGER},
	{"lxc", " start launch ", "", BY_MANAGER},
	{"machinectl", " start ", "", BY_MANAGER},
	{"virsh", " start create ", "", BY_MANAGER},
	{"systemd-run", NULL, "", BY_MANAGER},
};

/* Programs whose arguments are another command. */
#define WRAPPERS " sh bash dash env nice ionice chrt taskset flock setpriv runuser sudo timeout "

struct token {
	const char *at;
	size_t len;
};

struct scan {
	const struct tool *tool; /* the last one that was named; NULL: none */
	bool has_verb;
	bool is_kept;
	bool follows_cgroups; /* the last token was "--cgroups" */
};

static bool token_is(struct token token, const char *word)
{
	return strlen(word) == token.len && memcmp(token.at, word, token.len) == 0;
}

static bool token_is_in(struct token token, const char *list)
{
	for (const char *at = list; *at != '\0' && at[1] != '\0'; at = strchr(at + 1, ' ')) {
		if (strcspn(at + 1, " ") == token.len && memcmp(at + 1, token.at, token.len) == 0) {
			return true;
		}
	}
	return false;
}

static struct token token_basename(struct token token)
{
	size_t skipped = token.len;

	while (skipped > 0 && token.at[skipped - 1] != '/') {
		skipped--;
	}
	return (struct token){token.at + skipped, token.len - skipped};
}

static const struct tool *tool_find(struct token token)
{
	for (size_t i = 0; i < sizeof tools / sizeof tools[0]; i++) {
		if (token_is(token_basename(token), tools[i].name)) {
			return &tools[i];
		}
	}
	return NULL;
}

/* Behind a verb, the name of a tool is an argument, such as an image. */
static void scan_take(struct scan *scan, struct token token)
{
	const struct tool *tool = scan->has_verb ? NULL : tool_find(token);

	if (tool != NULL) {
		*scan = (struct scan){.tool = tool, .has_verb = tool->verbs == NULL};
	} else if (scan->tool != NULL) {
		scan->has_verb = scan->has_verb || token_is_in(token, scan->tool->verbs);
		scan->is_kept = scan->is_kept || token_is_in(token, scan->tool->unless) ||
				(scan->follows_cgroups && token_is_in(token, " split disabled "));
		scan->follows_cgroups = token_is(token, "--cgroups");
	}
}

const char *blx__command_escape(const char *const *argv)
{
	struct token program = {argv[0], argv[0] != NULL ? strlen(argv[0]) : 0};
	struct scan scan = {.tool = NULL};

	if (program.len == 0 ||
		(tool_find(program) == NULL && !token_is_in(token_basename(program), WRAPPERS))) {
		return NULL;
	}
	for (; *argv != NULL; argv++) {
		const char *at = *argv + strspn(*argv, SEPARATORS);

		while (*at != '\0') {
			struct token token = {at, strcspn(at, SEPARATORS)};

			scan_take(&scan, token);
			at += token.len + strspn(at + token.len, SEPARATORS);
		}
	}
	return scan.has_verb && !scan.is_kept ? scan.tool->cause : NULL;
}
