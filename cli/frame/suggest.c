/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command that an unknown word probably means. */
#include "help.h"
#include "near.h"

#include <stdio.h>
#include <string.h>

/* The words of other tools, and ours. A row counts only where the table of verbs has ours. */
static const char *const synonyms[][2] = {{"service", "svc"}, {"services", "svc"}, {"key", "kv"},
	{"keys", "kv"}, {"member", "cluster"}, {"machine", "vm"}, {"settings", "config"},
	{"backup", "snapshot"}, {"repl", "shell"}, {"list", "ls"}, {"list", "members"},
	{"ls", "members"}, {"delete", "rm"}, {"del", "rm"}, {"remove", "rm"}, {"rm", "remove"},
	{"rm", "unset"}, {"rm", "revoke"}, {"set", "put"}, {"put", "set"}, {"get", "show"},
	{"show", "get"}, {"describe", "show"}, {"create", "define"}, {"add", "define"},
	{"move", "migrate"}, {"dump", "export"}, {"load", "import"}};

static const char *synonym_of(const char *noun, const char *word)
{
	size_t i;

	for (i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
		const char *ours = synonyms[i][1];

		if (strcmp(synonyms[i][0], word) == 0 &&
			(noun != NULL ? verb_find(noun, ours) : verb_first(ours)) != NULL) {
			return ours;
		}
	}
	return NULL;
}

static const char *nearest_to(const char *noun, const char *word)
{
	const struct verb *verb;
	struct near near;

	near_begin(&near, word, strlen(word));
	for (size_t at = 0; (verb = verbs[at]) != NULL; at++) {
		if (noun == NULL) {
			near_try(&near, verb->noun);
		} else if (strcmp(verb->noun, noun) == 0) {
			near_try(&near, verb->name);
		}
	}
	return near_best(&near);
}

/* Returns the noun that was left out before a verb: the only one that has it, or else "kv". */
static const char *noun_of(const char *name)
{
	const struct verb *verb;
	const char *noun = NULL;
	size_t count = 0;

	for (size_t at = 0; (verb = verbs[at]) != NULL; at++) {
		if (verb->name != NULL && strcmp(verb->name, name) == 0) {
			noun = verb->noun;
			count++;
		}
	}
	return count == 1 ? noun : (verb_find("kv", name) != NULL ? "kv" : NULL);
}

bool suggest_command(const char *noun, const char *word, char ret_text[SUGGEST_SIZE])
{
	const char *meant = synonym_of(noun, word);

	if (meant == NULL && noun == NULL && noun_of(word) != NULL) {
		(void)snprintf(ret_text, SUGGEST_SIZE, "%s %s", noun_of(word), word);
		return true;
	}
	if (meant == NULL) {
		meant = nearest_to(noun, word);
	}
	if (meant != NULL) {
		(void)snprintf(ret_text, SUGGEST_SIZE, "%s", meant);
	}
	return meant != NULL;
}
