/* SPDX-License-Identifier: Apache-2.0 */
/* Search and paging. Parsing is the main cost, so a record is parsed only if it is on the page, or
 * if its raw text could match. */
#include "core/base/error.h"
#include "ops/base/pager.h"
#include "ops/base/verdicts.h"
#include "ops/base/vip.h"
#include "ops/dashboard/page_kind.h"

#include <stdlib.h>
#include <strings.h>

#define ROWS_DEFAULT 50
#define ROWS_MAX     1000
#define SEARCH_SIZE  256
#define TERMS_MAX    8
#define READ_ENTRIES 512

/* A deployment or a job has its history in its value. */
#define READ_DESCRIBED 64

struct term {
	const char *field; /* NULL: text is a part of any field. Otherwise all of this one */
	const char *text;
};

struct listing {
	const struct page_kind *kind;
	char search[SEARCH_SIZE]; /* the terms point into it */
	struct term terms[TERMS_MAX];
	size_t terms_count;
	uint64_t only_attention;
	uint64_t only_defined; /* leave out the records that the cluster derives from others */
	uint64_t offset;
	uint64_t limit;
	uint64_t total;
	uint64_t matched;
	json_t *rows; /* owned */
	struct verdicts verdicts;
};

/* A colon after anything but a field is part of the text, as in an IPv6 address. */
static struct term term_of(const struct page_kind *kind, const char *word)
{
	for (const char *const *field = kind->fields; *field != NULL; field++) {
		size_t len = strlen(*field);

		if (strncmp(word, *field, len) == 0 && word[len] == ':') {
			return (struct term){*field, word + len + 1};
		}
	}
	return (struct term){NULL, word};
}

static int read_query(struct listing *listing, const json_t *query, blx_error *error)
{
	const char *search = blx__field_string(query, "search");
	char *rest = NULL;

	if (strlen(search) >= SEARCH_SIZE) {
		return blx__error_set(
			error, BLX_EINVAL, "a search has at most %d bytes", SEARCH_SIZE - 1);
	}
	memcpy(listing->search, search, strlen(search) + 1);
	for (char *word = strtok_r(listing->search, " ", &rest); word != NULL;
		word = strtok_r(NULL, " ", &rest)) {
		if (listing->terms_count == TERMS_MAX) {
			return blx__error_set(
				error, BLX_EINVAL, "a search has at most %d words", TERMS_MAX);
		}
		listing->terms[listing->terms_count++] = term_of(listing->kind, word);
	}
	if (blx__page_number(query, "attention", 1, &listing->only_attention, error) != 0 ||
		blx__page_number(query, "defined", 1, &listing->only_defined, error) != 0 ||
		blx__page_number(query, "offset", UINT32_MAX, &listing->offset, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__page_number(query, "limit", ROWS_MAX, &listing->limit, error);
}

/* The depth is that of a validated record. */
static bool value_matches(json_t *value, const struct term *term)
{
	const char *string = json_string_value(value);

	if (string != NULL) {
		return term->field != NULL ? strcasecmp(string, term->text) == 0
					   : strcasestr(string, term->text) != NULL;
	}
	for (size_t i = 0; i < json_array_size(value); i++) {
		if (value_matches(json_array_get(value, i), term)) {
			return true;
		}
	}
	for (void *at = json_object_iter(value); at != NULL;
		at = json_object_iter_next(value, at)) {
		if (value_matches(json_object_iter_value(at), term)) {
			return true;
		}
	}
	return false;
}

static bool name_matches(const char *name, const struct term *term)
{
	return term->field == NULL && strcasestr(name, term->text) != NULL;
}

/* No stored record has these two fields, so only a term that names one of them matches it. */
static bool is_of_verdict(const char *field)
{
	return field != NULL && (strcmp(field, "verdict") == 0 || strcmp(field, "cause") == 0);
}

static bool item_matches(const struct listing *listing, const char *name, const json_t *item)
{
	for (size_t i = 0; i < listing->terms_count; i++) {
		const struct term *term = &listing->terms[i];
		const char *const *field = listing->kind->fields;
		bool is_found = name_matches(name, term);

		for (; !is_found && *field != NULL; field++) {
			is_found = (term->field != NULL ? term->field == *field
							: !is_of_verdict(*field)) &&
				   value_matches(json_object_get(item, *field), term);
		}
		if (!is_found) {
			return false;
		}
	}
	return !listing->only_attention || listing->kind->needs_attention(item);
}

static bool is_on_page(const struct listing *listing)
{
	return listing->matched >= listing->offset &&
	       listing->matched - listing->offset < listing->limit;
}

static void add_item(struct listing *listing, const char *name, const json_t *item)
{
	if (!item_matches(listing, name, item)) {
		return;
	}
	if (is_on_page(listing)) {
		json_t *row = json_pack("{s:o, s:b}", "name", blx__json_escaped(name), "attention",
			listing->kind->needs_attention(item));

		for (const char *const *field = listing->kind->fields; *field != NULL; field++) {
			(void)json_object_set(row, *field, json_object_get(item, *field));
		}
		(void)json_array_append_new(listing->rows, row);
	}
	listing->matched++;
}

/* An escape may hide any text. */
static bool could_contain(const blx_list_entry *entry, const char *text)
{
	char *raw = strndup(entry->value, entry->value_len);
	bool could = raw == NULL || strchr(raw, '\\') != NULL || strcasestr(raw, text) != NULL;

	free(raw);
	return could;
}

/* Returns false if the filter for problems leaves the entry out. */
static bool judge_entry(
	struct listing *listing, const blx_list_entry *entry, struct verdict *ret_verdict)
{
	blx_record *record = NULL;
	bool lacks_port = false;

	*ret_verdict = (struct verdict){BLX_VERDICT_IDLE, "its record is not valid"};
	if (blx_record_create(
		    listing->kind->record, entry->value, entry->value_len, &record, NULL) == 0) {
		blx__verdicts_ask(&listing->verdicts, entry->name, record, ret_verdict);
		lacks_port = listing->kind->record == BLX_RECORD_SERVICE &&
			     blx_record_count(record, "unreachable_ports") > 0;
	}
	blx_record_free(record);
	return !listing->only_attention || lacks_port ||
	       !blx__verdicts_is_well(ret_verdict->verdict);
}

static void add_entry(struct listing *listing, const blx_list_entry *entry)
{
	bool is_certain = !listing->only_attention;
	bool has_verdict = blx__page_kind_has_verdict(listing->kind);
	struct verdict verdict;
	json_t *item;

	for (size_t i = 0; i < listing->terms_count; i++) {
		if (name_matches(entry->name, &listing->terms[i])) {
			continue;
		}
		if (!is_of_verdict(listing->terms[i].field) &&
			!could_contain(entry, listing->terms[i].text)) {
			return;
		}
		is_certain = false;
	}
	if (is_certain && !is_on_page(listing)) {
		listing->matched++;
		return;
	}
	if (has_verdict && !judge_entry(listing, entry, &verdict)) {
		return;
	}
	item = json_loadb(entry->value, entry->value_len, 0, NULL);
	if (has_verdict) {
		(void)blx__verdicts_put(item, &verdict);
	}
	add_item(listing, entry->name, item);
	json_decref(item);
}

static bool matches_by_name(const struct listing *listing, const char *name)
{
	for (size_t i = 0; i < listing->terms_count; i++) {
		if (!name_matches(name, &listing->terms[i])) {
			return false;
		}
	}
	return !listing->only_attention;
}

/* A value that is not valid gets a row that says so. One that is gone gets none. */
static int add_described(
	struct listing *listing, blx_client *client, const char *name, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = PAGE_READ_MS};
	char *text = NULL;
	json_t *item;
	int rv;

	if (matches_by_name(listing, name) && !is_on_page(listing)) {
		listing->matched++;
		return 0;
	}
	rv = listing->kind->status(client, name, &opts, &text, error);
	if (rv != 0 && rv != BLX_EINVAL) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	item = rv == 0 ? blx__page_parse(text)
		       : json_pack("{s:s}", "detail", "its record is not valid");
	if (item == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "list %s", listing->kind->name);
	}
	listing->kind->flatten(item);
	add_item(listing, name, item);
	json_decref(item);
	return 0;
}

/* A copy, or the service of a job or a VM. A stored record omits the fields that have their
 * default. */
static bool is_derived(const blx_list_entry *entry)
{
	return blx__entry_has_field(entry, "\"copy_of\":") ||
	       blx__entry_has_field(entry, "\"job_state\":") ||
	       blx__entry_has_field(entry, "\"vm\":true");
}

static int add_all(struct listing *listing, blx_client *client, blx_error *error)
{
	bool is_described = listing->kind->status != NULL;
	struct pager pager = {.client = client,
		.dir = listing->kind->dir,
		.opts = {.size = sizeof pager.opts,
			.timeout_ms = PAGE_READ_MS,
			.limit = is_described ? READ_DESCRIBED : READ_ENTRIES}};
	int rv = 0;

	if (blx__page_kind_has_verdict(listing->kind)) {
		(void)blx__verdicts_begin(&listing->verdicts, client);
	}
	while (rv == 0 && blx__pager_next(&pager, error)) {
		if (is_described) {
			listing->total++;
			rv = add_described(listing, client, pager.entry.name, error);
		} else if (!(listing->only_defined && is_derived(&pager.entry)) &&
			   !blx__entry_is_vip(&pager.entry)) {
			listing->total++;
			add_entry(listing, &pager.entry);
		}
	}
	blx__verdicts_finish(&listing->verdicts);
	return blx__pager_finish(&pager, rv);
}

int blx__page_list(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	struct listing listing = {.kind = blx__page_kind_of(query, error), .limit = ROWS_DEFAULT};
	int rv = listing.kind != NULL ? read_query(&listing, query, error) : BLX_EINVAL;

	if (rv != 0) {
		return rv;
	}
	listing.rows = json_array();
	rv = add_all(&listing, client, error);
	if (rv == 0) {
		*ret_json = json_pack("{s:I, s:I, s:O}", "total", (json_int_t)listing.total,
			"matched", (json_int_t)listing.matched, "rows", listing.rows);
	}
	json_decref(listing.rows);
	return rv;
}
