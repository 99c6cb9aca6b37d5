/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command that the word of another tool, or a mistyped word, means. */
#include "cli.h"
#include "command.h"
#include "near.h"

/* The words of other tools, and ours. A row counts only where the table of verbs has ours, and
 * lacks theirs. */
static const char *const aliases[][2] = {{"service", "svc"}, {"services", "svc"}, {"nodes", "node"},
	{"vms", "vm"}, {"member", "cluster"}, {"list", "ls"}, {"list", "members"},
	{"ls", "members"}, {"delete", "rm"}, {"del", "rm"}, {"remove", "rm"}, {"rm", "remove"},
	{"rm", "unset"}, {"delete", "unset"}, {"del", "unset"}, {"set", "put"}, {"put", "set"},
	{"get", "show"}, {"show", "get"}, {"describe", "show"}, {"create", "define"},
	{"create", "declare"}};

/* Where another tool's command does something else, or is in another place, it gets a hint. */
static const struct {
	const char *noun; /* NULL: word stands in place of the noun */
	const char *word;
	const char *meant;
} commands[] = {{NULL, "key", "kv"}, {NULL, "keys", "kv"}, {NULL, "machine", "vm"},
	{NULL, "settings", "config"}, {NULL, "backup", "snapshot"}, {NULL, "repl", "shell"},
	{NULL, "endpoint", "health\" or \"blixard cluster status"},
	{NULL, "members", "cluster members"}, {NULL, "diff", "apply -f FILE --dry-run"},
	{NULL, "cordon", "node set NAME taints=cordoned"}, {"kv", "watch", "watch PATTERN"},
	{"kv", "dump", "kv export"}, {"kv", "load", "kv import"},
	{"node", "status", "node ls\" or \"blixard node show NAME"},
	{"node", "cordon", "node set NAME taints=cordoned\" or \"blixard node drain NAME"},
	{"node", "uncordon", "node set NAME taints=\" or \"blixard node undrain NAME"},
	{"node", "taint", "node set NAME taints=TAINT"}, {"node", "rm", "cluster remove NAME"},
	{"node", "remove", "cluster remove NAME"}, {"node", "delete", "cluster remove NAME"},
	{"cluster", "add", "token create --name NAME"}, {"cluster", "health", "health"},
	{"lease", "keep-alive",
		"lease keep ID\", repeated within the time to live, or \"blixard lock"},
	{"lease", "rm", "lease revoke ID"}, {"snapshot", "restore", "setup --restore FILE"},
	{"snapshot", "status", "snapshot inspect FILE"}, {"svc", "add", "svc define NAME"},
	{"svc", "move", "svc migrate NAME"}, {"vm", "add", "vm define NAME"},
	{"vm", "move", "vm migrate NAME"}, {"deploy", "logs", "logs NAME"},
	{NULL, "list-units", "ls"}, {NULL, "alarm", "doctor"},
	{NULL, "operator", "cluster members\" or \"blixard cluster transfer"},
	{NULL, "agent", "node run"}, {NULL, "move-leader", "cluster transfer NAME"},
	{"lease", "timetolive", "lease ls"}, {"config", "view", "config ls"},
	{"svc", "enable", "svc start NAME"}, {"svc", "disable", "svc stop NAME"},
	{"svc", "is-active", "svc status NAME"}, {"svc", "reload", "svc restart NAME"},
	{"svc", "cat", "svc show NAME"}, {"svc", "edit", "svc set NAME"},
	{"svc", "update", "svc set NAME"}};

static const struct {
	const char *noun; /* NULL: any verb */
	const char *verb;
	const char *options; /* without dashes, each between spaces */
	const char *meant;
} options[] = {{"kv", "get", " prefix recurse recursive r ", "blixard kv ls --tree --values PATH"},
	{"kv", "get", " keys keys-only ", "blixard kv ls --tree PATH"},
	{"kv", "ls", " prefix recurse recursive ", "--tree"},
	{"kv", "rm", " prefix recurse ", "--recursive"},
	{"watch", NULL, " prefix recurse recursive ", "blixard watch 'PATH/**'"},
	{"kv", "get", " print-value-only ", "blixard kv get PATH"}, {"kv", "ls", " R ", "--tree"},
	{"kv", "rm", " R rf ", "--recursive"}, {"svc", "logs", " tail ", "--lines N"},
	{"vm", "logs", " tail ", "--lines N"}, {"logs", NULL, " tail ", "--lines N"},
	{"node", "label", " overwrite ", "blixard node label NAME KEY=VALUE"},
	{"apply", NULL, " R recursive k kustomize ", "blixard apply DIRECTORY"},
	{"apply", NULL, " dry-run=client ", "--check"},
	{"apply", NULL, " dry-run=server ", "--dry-run --strict"},
	{"svc", "set", " shared=false shared=no no-shared ", "--reset shared"},
	{"ls", NULL, " " SUGGEST_ARGUMENT " ", "kv ls PATH\" or \"blixard NOUN ls"},
	{"lease", "grant", " " SUGGEST_ARGUMENT " ", "lease grant --ttl 60s"},
	{NULL, NULL, " w write-out format json ", "-o json"},
	{NULL, NULL, " endpoints ", "--socket tls://HOST:PORT --credentials FILE"}};

static bool is_known(const char *noun, const char *word)
{
	return (noun != NULL ? verb_find(noun, word) : verb_first(word)) != NULL;
}

const char *suggest_alias(const char *noun, const char *word)
{
	for (size_t i = 0; i < COUNT(aliases) && !is_known(noun, word); i++) {
		if (strcmp(aliases[i][0], word) == 0 && is_known(noun, aliases[i][1])) {
			return aliases[i][1];
		}
	}
	return word;
}

static const char *nearest_to(const char *noun, const char *word)
{
	struct near near;

	near_begin(&near, word, strlen(word));
	FOREACH_VERB (verb) {
		if (noun == NULL) {
			near_try(&near, verb->noun);
		} else if (strcmp(verb->noun, noun) == 0) {
			near_try(&near, verb->name);
		}
	}
	return near_best(&near);
}

/* Finds the verb of a word that stands before its noun, as in "describe service web", or without
 * one. It is then that of the only noun that has it, or else of "kv". */
static const struct verb *verb_of(const char *word, const char *next)
{
	const char *noun = next != NULL ? suggest_alias(NULL, next) : "";
	const struct verb *found = verb_find(noun, suggest_alias(noun, word));
	size_t count = 0;

	if (found != NULL && found->name != NULL) {
		bool is_plural = noun != next && next[strlen(next) - 1] == 's';

		return is_plural && strcmp(found->name, "show") == 0 ? verb_find(noun, "ls")
								     : found;
	}
	for (size_t at = 0; verbs[at] != NULL; at++) {
		if (verbs[at]->name != NULL && strcmp(verbs[at]->name, word) == 0) {
			found = verbs[at];
			count++;
		}
	}
	return count == 1 ? found : verb_find("kv", suggest_alias("kv", word));
}

bool suggest_command(
	const char *noun, const char *word, const char *next, char ret_text[SUGGEST_SIZE])
{
	const struct verb *verb = noun == NULL ? verb_of(word, next) : NULL;
	const char *meant = nearest_to(noun, word);

	for (size_t i = 0; i < COUNT(commands); i++) {
		if (strcmp(commands[i].word, word) == 0 &&
			strcmp(commands[i].noun != NULL ? commands[i].noun : "",
				noun != NULL ? noun : "") == 0) {
			(void)snprintf(ret_text, SUGGEST_SIZE, "blixard %s", commands[i].meant);
			return true;
		}
	}
	if (verb != NULL) {
		(void)snprintf(ret_text, SUGGEST_SIZE, "%s %s", verb->noun, verb->name);
	} else if (meant != NULL) {
		(void)snprintf(ret_text, SUGGEST_SIZE, "%s", meant);
	}
	return verb != NULL || meant != NULL;
}

const char *suggest_option(const struct verb *verb, const char *word)
{
	char name[SUGGEST_SIZE];
	char whole[SUGGEST_SIZE];

	word += strspn(word, "-");
	(void)snprintf(whole, sizeof whole, " %.100s ", word);
	(void)snprintf(name, sizeof name, " %.*s ", (int)strcspn(word, "="), word);
	for (size_t i = 0; i < COUNT(options); i++) {
		if ((strstr(options[i].options, name) != NULL ||
			    strstr(options[i].options, whole) != NULL) &&
			(options[i].noun == NULL ||
				verb == verb_find(options[i].noun, options[i].verb))) {
			return options[i].meant;
		}
	}
	return NULL;
}
