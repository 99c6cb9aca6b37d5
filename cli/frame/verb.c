/* SPDX-License-Identifier: Apache-2.0 */
#include "each.h"
#include "verb.h"

#include <stdio.h>
#include <string.h>

const struct opt verb_opts_common[] = {
	{"output", 'o', "table|json", "output format of results and errors (table)"},
	{"socket", 0, "PATH", "the member's socket (BLIXARD_SOCKET, /run/blixard/blixard.sock)",
		VERB_MEMBER},
	{"dev", 0, NULL, "connect to this user's member of \"node run --dev\"", VERB_MEMBER},
	{"credentials", 0, "FILE", "connect to remote members as this client (BLIXARD_CREDENTIALS)",
		VERB_MEMBER},
	{"other-credentials", 0, "FILE", "credentials for a second cluster; uses the primary",
		VERB_MEMBER},
	{"zone", 0, "ZONE", "prefer remote members near this zone (BLIXARD_ZONE)", VERB_MEMBER},
	{"timeout", 0, "TIME", "limit for the whole command: 5s, 500ms, 2m (5s)",
		VERB_MEMBER | VERB_TIMEOUT},
	{"wait-ready", 0, NULL, "first wait, within --timeout, until the member has a leader",
		VERB_MEMBER},
	{"help", 'h', NULL, "print this help"},
	{0},
};

const struct verb *verb_find(const char *noun, const char *name)
{
	FOREACH_VERB (verb) {
		if (strcmp(verb->noun, noun) == 0 &&
			(verb->name == NULL || (name != NULL && strcmp(verb->name, name) == 0))) {
			return verb;
		}
	}
	return NULL;
}

const struct verb *verb_first(const char *noun)
{
	size_t at = 0;

	while (verbs[at] != NULL && strcmp(verbs[at]->noun, noun) != 0) {
		at++;
	}
	return verbs[at];
}

bool verb_takes(const struct verb *verb, const struct opt *opt)
{
	return opt->needs == 0 || (verb->code->flags & opt->needs) != 0 ||
	       opt_find(verb->opts, opt->name, strlen(opt->name)) != NULL;
}

const struct opt *verb_opt_find(const struct verb *verb, const char *name, size_t len)
{
	const struct opt *opt = opt_find(verb != NULL ? verb->opts : NULL, name, len);

	return opt != NULL ? opt : opt_find(verb_opts_common, name, len);
}

const struct opt *verb_opt_at(const struct verb *verb, size_t i)
{
	for (const struct opt *opt = verb != NULL ? verb->opts : NULL;
		opt != NULL && opt->name != NULL; opt++) {
		if (i-- == 0) {
			return opt;
		}
	}
	for (const struct opt *opt = verb_opts_common; opt->name != NULL; opt++) {
		if ((verb == NULL || verb_takes(verb, opt)) &&
			verb_opt_find(verb, opt->name, strlen(opt->name)) == opt && i-- == 0) {
			return opt;
		}
	}
	return NULL;
}

const char *verb_title(const struct verb *verb, char ret_title[BLX_NAME_SIZE])
{
	if (verb->name == NULL) {
		return verb->noun;
	}
	(void)snprintf(ret_title, BLX_NAME_SIZE, "%s %s", verb->noun, verb->name);
	return ret_title;
}
