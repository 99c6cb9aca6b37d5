/* SPDX-License-Identifier: Apache-2.0 */
#include "shell.h"

/* More names help nobody, and take time. */
#define NAMES_MAX 500

static bool fits(const struct offer *offer, const char *word)
{
	return strncmp(word, offer->typed, strlen(offer->typed)) == 0;
}

/* Paths may have C1 controls, which terminals obey, and characters that change the direction. */
void offer_word(struct offer *offer, const char *word, const char *summary)
{
	if (fits(offer, word) && blx_text_escape(word, strlen(word), NULL, 0) == strlen(word) &&
		json_object_get(offer->found, word) == NULL) {
		(void)json_object_set_new(offer->found, word, json_string(summary));
	}
}

/* Returns NULL if no member answers. */
static blx_client *client_of(struct offer *offer)
{
	struct ctx *ctx = offer->ctx;

	if (!offer->has_asked) {
		offer->has_asked = true;
		ctx_connect_briefly(ctx, OFFER_ASK_MS);
	}
	return ctx->client;
}

/* name is the whole word. A directory gets a "/" if slash is set, so that the next Tab enters it.
 */
static void offer_entry(
	struct offer *offer, const char *name, const blx_list_entry *entry, bool slash)
{
	char word[2 * BLX_PATH_LEN_MAX + 2];

	if (entry->has_value) {
		offer_word(offer, name, "");
	}
	if (entry->has_children && slash) {
		(void)snprintf(word, sizeof word, "%s/", name);
		offer_word(offer, word, "");
	}
}

/* A list can only begin after a name, so the typed name itself needs a read of its own. */
static void offer_exact(struct offer *offer, const char *directory, const char *start, bool slash)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	char text[2 * BLX_PATH_LEN_MAX];
	const char *path = text;
	blx_list *list = NULL;

	(void)snprintf(text, sizeof text, "%s%s%s", directory, slash ? "" : "/", start);
	if (blx_get_many(offer->ctx->client, &path, 1, READ_AS(offer->ctx, BLX_READ_LOCAL), &list,
		    NULL) == 0 &&
		blx_list_at(list, 0, &entry) == 0) {
		offer_entry(offer, offer->typed, &entry, slash);
	}
	blx_list_free(list);
}

/* Offers the children that begin with start. With as_paths, the directory ends with "/", and is
 * part of each word. */
static void offer_children(
	struct offer *offer, const char *directory, const char *start, bool as_paths)
{
	blx_list_opts opts = {sizeof opts, .flags = BLX_LIST_NO_VALUES, .limit = NAMES_MAX};
	char word[2 * BLX_PATH_LEN_MAX] = "";
	blx_list *list = NULL;

	if (client_of(offer) == NULL) {
		return;
	}
	if (start[0] != '\0') {
		offer_exact(offer, directory, start, as_paths);
		opts.after = start;
	}
	opts.timeout_ms = ctx_left_ms(offer->ctx);
	if (blx_list_children(offer->ctx->client, directory, &opts, &list, NULL) != 0) {
		return;
	}
	FOREACH_ENTRY (entry, list) {
		(void)snprintf(word, sizeof word, "%s%s", as_paths ? directory : "", entry.name);
		offer_entry(offer, word, &entry, as_paths);
	}
	/* The shell must not insert what only the listed names have in common. */
	if (blx_list_more(list) && fits(offer, word)) {
		offer_word(offer, offer->typed, "");
	}
	blx_list_free(list);
}

void offer_paths(struct offer *offer)
{
	const char *typed = offer->typed[0] != '\0' ? offer->typed : "/";
	char directory[BLX_PATH_LEN_MAX + 1];

	if (typed[0] == '/' && strlen(typed) < sizeof directory) {
		const char *start = strrchr(typed, '/') + 1;

		(void)snprintf(directory, sizeof directory, "%.*s", (int)(start - typed), typed);
		offer_children(offer, directory, start, true);
	}
}

void offer_names(struct offer *offer, const char *directory)
{
	if (strchr(offer->typed, '/') == NULL && strlen(offer->typed) < BLX_NAME_SIZE) {
		offer_children(offer, directory, offer->typed, false);
	}
}

void offer_members(struct offer *offer)
{
	char *text = NULL;
	json_t *status;

	if (client_of(offer) != NULL) {
		(void)blx_status(offer->ctx->client, ctx_left_ms(offer->ctx), &text, NULL);
	}
	status = status_take(text);
	FOREACH_ITEM (member, json_object_get(status, "members")) {
		if (json_is_string(json_object_get(member, "name"))) {
			offer_word(offer, status_text(member, "name"), "");
		}
	}
	json_decref(status);
}

void offer_settings(struct offer *offer)
{
	blx_setting setting = BLX_SETTING_INIT;

	for (size_t i = 0; blx_setting_at(NULL, i, &setting, NULL) == 0; i++) {
		offer_word(offer, setting.name, "");
	}
}
