/* SPDX-License-Identifier: Apache-2.0 */
#include "shell.h"

/* The name of an argument in a usage line, such as "NAME" or "table|json". */
#define PLACE_SIZE 64

/* noun NULL: offers the nouns. */
static void offer_verbs(struct offer *offer, const char *noun)
{
	FOREACH_VERB (verb) {
		if (noun == NULL) {
			offer_word(offer, verb->noun, verb->name == NULL ? verb->summary : "");
		} else if (strcmp(verb->noun, noun) == 0) {
			offer_word(offer, verb->name, verb->summary);
		}
	}
}

static void offer_options(struct offer *offer, const struct verb *verb)
{
	const struct opt *opt;
	char word[PLACE_SIZE];

	for (size_t i = 0; (opt = verb_opt_at(verb, i)) != NULL; i++) {
		(void)snprintf(word, sizeof word, "--%s", opt->name);
		offer_word(offer, word, opt->help);
	}
}

/* ---- arguments ------------------------------------------------------------------ */

/* Offers the stored things that the first NAME or ID of a verb may name. */
static void offer_named(struct offer *offer, const char *noun)
{
	static const char *const directories[][2] = {{"svc", "/:services"}, {"vm", "/:vms"},
		{"deploy", "/:deployments"}, {"node", "/:nodes"}, {"config", "/:config"},
		{"acl", "/:acl"}, {"view", "/:views"}, {"trigger", "/:triggers"},
		{"pool", "/:pools"}, {"token", "/:tokens"}, {"client", "/:clients"},
		{"place", "/:placement"}, {"reservation", "/:reservations"},
		{"migrate", "/:migrations"}, {"lease", "/:leases"}, {"secret", "/:secrets"},
		{"job", "/:jobs"}};

	if (strcmp(noun, "config") == 0) {
		offer_settings(offer);
	}
	for (size_t i = 0; i < KINDS && is_among(noun, "status start stop restart logs"); i++) {
		offer_names(offer, name_kinds[i].directory);
	}
	if (is_among(noun, "cluster node")) {
		offer_members(offer);
	}
	for (size_t i = 0; i < sizeof directories / sizeof directories[0]; i++) {
		if (strcmp(directories[i][0], noun) == 0) {
			offer_names(offer, directories[i][1]);
		}
	}
}

/* The usage lines name each kind of argument alike. Only PATH differs: that of an option is a file.
 * A word in lower case stands for itself. */
static void offer_kind(struct offer *offer, const char *kind, bool of_option)
{
	if (is_among(kind, "FILE DIR") || (of_option && strcmp(kind, "PATH") == 0)) {
		offer->files = true;
	} else if (is_among(kind, "PATH PATTERN PREFIX")) {
		offer_paths(offer);
	} else if (strcmp(kind, "NODE") == 0) {
		offer_names(offer, "/:nodes");
	} else if (strcmp(kind, "MEMBER") == 0) {
		offer_members(offer);
	} else if (strcmp(kind, "SERVICE") == 0) {
		offer_names(offer, "/:services");
	} else if (!of_option && is_among(kind, "NAME ID")) {
		offer_named(offer, offer->ctx->noun);
	} else if (kind[0] >= 'a' && kind[strspn(kind, "abcdefghijklmnopqrstuvwxyz-")] == '\0') {
		offer_word(offer, kind, "");
	}
}

/* place is such as "[FILE|-]" or "NODE[,NODE ...]". */
static void offer_place(struct offer *offer, const char *place, bool of_option)
{
	char kinds[PLACE_SIZE];
	char *rest = kinds;

	place += strspn(place, "[");
	(void)snprintf(kinds, sizeof kinds, "%.*s", (int)strcspn(place, " [],"), place);
	while (rest != NULL) {
		offer_kind(offer, strsep(&rest, "|"), of_option);
	}
}

/* Returns the place of argument number i in a usage line. "..." repeats the previous one. */
static const char *place_of(const char *usage, size_t i)
{
	for (; i > 0; i--) {
		const char *next = strchr(usage, ' ');

		if (next == NULL) {
			return "";
		}
		if (next[1 + strspn(next + 1, "[")] == '.') {
			break;
		}
		usage = next + 1;
	}
	return usage;
}

/* Completes the value in "--name=value". */
static void offer_joined(struct offer *offer, const struct verb *verb)
{
	const char *name = offer->typed + 2;
	size_t len = strcspn(name, "=");
	const struct opt *opt = verb_opt_find(verb, name, len);

	if (opt != NULL && opt->arg != NULL) {
		offer->typed = name + len + 1;
		offer_place(offer, opt->arg, true);
	}
}

static void offer_at(struct offer *offer, const struct glance *glance)
{
	const struct ctx *ctx = &glance->ctx;
	const char *typed = offer->typed;

	if (ctx->args.wanting != NULL) {
		offer_place(offer, ctx->args.wanting->arg, true);
	} else if (!glance->ended && strncmp(typed, "--", 2) == 0 && strchr(typed, '=') != NULL) {
		offer_joined(offer, ctx->verb);
	} else if (!glance->ended && typed[0] == '-') {
		offer_options(offer, ctx->verb);
	} else if (ctx->verb == NULL) {
		offer_verbs(offer, ctx->noun);
	} else {
		offer_place(offer, place_of(ctx->verb->words, ctx->args.words_count), false);
	}
}

/* ---- the answer ----------------------------------------------------------------- */

/* whole is the word under the cursor. offer->typed is its end. */
static json_t *answer_of(const struct offer *offer, const char *whole, char quote)
{
	json_t *list = json_array();

	FOREACH_FIELD (word, summary, offer->found) {
		const char *rest = word + strlen(offer->typed);
		char *escaped = words_escape(rest, quote);

		/* This leaves out a word that is not UTF-8. */
		(void)json_array_append_new(list, json_pack("{s:s+, s:s, s:O}", "word", whole, rest,
							  "rest", escaped, "summary", summary));
		free(escaped);
	}
	return json_pack("{s:b, s:o}", "files", offer->files, "words", list);
}

/* Returns the number of words up to the name of the program, which may follow assignments. */
static size_t program_len(const struct words *words)
{
	size_t i = 0;

	while (i < words->count && strchr(words->at[i], '=') != NULL) {
		i++;
	}
	return i + 1;
}

static json_t *complete_words(const struct words *words, blx_client *shared)
{
	size_t first = shared != NULL ? 0 : program_len(words);
	size_t end = words->count - words->is_in_word;
	const char *whole = words->is_in_word ? words->at[end] : "";
	struct glance glance;
	struct offer offer = {.ctx = &glance.ctx, .typed = whole};
	json_t *answer;

	if (first > end || words->is_escaped || words->is_comment) {
		return answer_of(&offer, whole, 0);
	}
	if (command_glance(end - first, words->at + first, &glance) != 0) {
		return NULL;
	}
	glance.ctx.shared = shared;
	offer.found = json_object();
	if (!glance.is_wrong) {
		offer_at(&offer, &glance);
	}
	answer = answer_of(&offer, whole, words->quote);
	json_decref(offer.found);
	ctx_finish(&glance.ctx);
	return answer;
}

json_t *complete_line(const char *line, blx_client *shared)
{
	struct words words;
	json_t *answer;

	if (words_split(line, &words) != 0) {
		return NULL;
	}
	answer = complete_words(&words, shared);
	words_finish(&words);
	return answer;
}
