/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/summary.h"

#include "core/base/error.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/base/utc.h"

#define PAGE_MS      1000
#define PAGE_ENTRIES 1024

/* A summary is compared with this many of its node. */
#define RECENT_MAX 8

/* The fields of a summary, by their types. Each list ends with NULL. */
struct fields {
	const char *strings[16];
	const char *numbers[4];
	const char *flags[8];
	const char *lists[4];
	const char *objects[4];
};

static const struct fields for_findings = {
	.strings = {"state", "wanted", "node", "owner", "seen_node", "reason", "detail",
		"readiness", "waiver", "migration", "colocation", "address", "failed_at"},
	.numbers = {"failures", "stop_agreed"},
	.flags = {"shared", "vm", "withdrawn", "maintenance"},
	.lists = {"constraints", "left"},
	.objects = {"secrets", "files"}};

static const struct fields for_host = {.strings = {"manager", "unit", "group", "address"},
	.lists = {"constraints"},
	.objects = {"secrets"}};

struct reader {
	enum summary_use use;
	int64_t now_ms;
	json_t *services; /* borrowed */
	json_t *last;     /* owned; for each node, a list of its last different summaries */
	json_t *draft;    /* owned; turned into each summary in turn, which mostly changes little */
	bool has_failed;
};

/* ---- one summary ---------------------------------------------------------------- */

/* Takes value, which is NULL if memory ran out. */
static void set_value(struct reader *reader, const char *name, json_t *value)
{
	if (json_object_set_new_nocheck(reader->draft, name, value) != 0) {
		reader->has_failed = true;
	}
}

static void set_string(struct reader *reader, const char *name, const char *string)
{
	if (string == NULL || string[0] == '\0') {
		(void)json_object_del(reader->draft, name);
	} else if (!blx__field_is(reader->draft, name, string)) {
		set_value(reader, name, blx__json_escaped(string));
	}
}

static void set_number(struct reader *reader, const char *name, int64_t number)
{
	if (number == 0) {
		(void)json_object_del(reader->draft, name);
	} else if (json_integer_value(json_object_get(reader->draft, name)) != number) {
		set_value(reader, name, json_integer(number));
	}
}

static void set_flag(struct reader *reader, const char *name, bool is_set)
{
	if (is_set) {
		set_value(reader, name, json_true());
	} else {
		(void)json_object_del(reader->draft, name);
	}
}

static void copy_json(
	struct reader *reader, const blx_record *record, const char *name, bool is_set)
{
	char *text = NULL;

	if (is_set) {
		(void)blx_record_json(record, name, &text, NULL);
		set_value(reader, name, json_loads(text, JSON_DECODE_ANY, NULL));
		blx_free(text);
	} else {
		(void)json_object_del(reader->draft, name);
	}
}

static void copy_fields(struct reader *reader, const struct fields *fields,
	const blx_list_entry *entry, const blx_record *record)
{
	const char *const *name;

	for (name = fields->strings; *name != NULL; name++) {
		set_string(reader, *name, blx_record_text(record, *name));
	}
	for (name = fields->numbers; *name != NULL; name++) {
		set_number(reader, *name, blx_record_integer(record, *name));
	}
	for (name = fields->flags; *name != NULL; name++) {
		copy_json(reader, record, *name, blx_record_integer(record, *name) == 1);
	}
	for (name = fields->lists; *name != NULL; name++) {
		copy_json(reader, record, *name, blx_record_count(record, *name) > 0);
	}
	for (name = fields->objects; *name != NULL; name++) {
		copy_json(reader, record, *name, blx__entry_may_have(entry, *name));
	}
}

static void derive_verdicts(struct reader *reader, const char *name, const blx_record *record)
{
	blx_error error = BLX_ERROR_INIT;
	bool is_invalid = blx_record_count(record, "constraints") > 0 &&
			  blx_definition_check(record, name, &error) == BLX_EINVAL;
	int is = 0;

	set_flag(reader, "is_ready", blx_service_is_ready(record, &is, NULL) == 0 && is);
	set_flag(reader, "restart_pending",
		blx_service_is_restart_pending(record, &is, NULL) == 0 && is);
	set_string(reader, "definition_error", is_invalid ? error.message : NULL);
}

void blx__summary_add_verdicts(json_t *service, const char *name, const blx_record *record)
{
	derive_verdicts(&(struct reader){.draft = service}, name, record);
}

static bool has_string(const blx_record *record, const char *name)
{
	const char *string = blx_record_text(record, name);

	return string != NULL && string[0] != '\0';
}

static bool has_ports(const blx_list_entry *entry, const blx_record *record)
{
	char *text = NULL;
	bool has = blx__entry_may_have(entry, "ports") &&
		   blx_record_json(record, "ports", &text, NULL) == 0 &&
		   strncmp(text, "{\"", 2) == 0;

	blx_free(text);
	return has;
}

/* Flags stand for values that would make most summaries differ. */
static void derive_fields(
	struct reader *reader, const blx_list_entry *entry, const blx_record *record)
{
	bool has_age = reader->use == SUMMARY_FOR_PANELS ||
		       !blx__field_is(reader->draft, "state", blx_record_text(record, "wanted"));
	int64_t since_ns = has_age ? blx_record_integer(record, "timestamp") : 0;
	bool is_vm = json_object_get(reader->draft, "vm") != NULL;

	derive_verdicts(reader, entry->name, record);
	set_flag(reader, "is_copy", has_string(record, "copy_of"));
	set_flag(reader, "has_ports", has_ports(entry, record));
	set_flag(reader, "has_guest_address", is_vm && has_string(record, "guest_address"));
	set_number(reader, "epoch", blx_record_integer(record, "epoch") > 0); /* was ever started */
	set_number(reader, "state_ms", since_ns != 0 ? reader->now_ms - since_ns / 1000000 : 0);
}

/* ---- all summaries -------------------------------------------------------------- */

/* Returns a new reference to an object that equals the draft; NULL: out of memory. */
static json_t *share_draft(struct reader *reader)
{
	const char *node = blx__field_string(reader->draft, "node");
	json_t *recent = json_object_get(reader->last, node);
	json_t *summary;

	for (size_t i = 0; (summary = json_array_get(recent, i)) != NULL; i++) {
		if (json_equal(summary, reader->draft)) {
			return json_incref(summary);
		}
	}
	if (recent == NULL) {
		(void)json_object_set_new(reader->last, node, json_array());
		recent = json_object_get(reader->last, node);
	}
	summary = json_copy(reader->draft);
	(void)json_array_insert(recent, 0, summary);
	(void)json_array_remove(recent, RECENT_MAX);
	return summary;
}

/* Leaves out a value that is no record. */
static void add_entry(struct reader *reader, const blx_list_entry *entry)
{
	blx_record *record = NULL;
	int rv = blx_record_create(
		BLX_RECORD_SERVICE, entry->value, entry->value_len, &record, NULL);

	if (rv == 0 && reader->use == SUMMARY_FOR_HOST) {
		copy_fields(reader, &for_host, entry, record);
		set_flag(reader, "has_command", blx_record_count(record, "command") > 0);
	} else if (rv == 0) {
		copy_fields(reader, &for_findings, entry, record);
		derive_fields(reader, entry, record);
	}
	if (rv == BLX_ENOMEM || (rv == 0 && blx__field_set(reader->services, entry->name,
						    share_draft(reader)) != 0)) {
		reader->has_failed = true;
	}
	blx_record_free(record);
}

int blx__summaries_read(
	blx_client *client, enum summary_use use, json_t *services, blx_error *error)
{
	struct reader reader = {
		.use = use, .services = services, .last = json_object(), .draft = json_object()};
	struct pager pager = {.client = client,
		.dir = "/:services",
		.opts = {.size = sizeof pager.opts, .timeout_ms = PAGE_MS, .limit = PAGE_ENTRIES}};
	int rv;

	while (blx__pager_next(&pager, error)) {
		if (pager.next == 1 || reader.now_ms == 0) { /* equal times give equal summaries */
			reader.now_ms = blx__utc_now_ms();
		}
		add_entry(&reader, &pager.entry);
	}
	rv = blx__pager_finish(&pager, 0);
	json_decref(reader.last);
	json_decref(reader.draft);
	return rv == 0 && reader.has_failed
		       ? blx__error_set(error, BLX_ENOMEM, "read the services: out of memory")
		       : rv;
}

const char *blx__summary_served_name(
	const char *name, const json_t *summary, char ret_name[BLX_NAME_SIZE])
{
	const char *dot = strrchr(name, '.');

	if (dot == NULL || dot - name >= BLX_NAME_SIZE ||
		json_object_get(summary, "is_copy") == NULL) {
		return name;
	}
	memcpy(ret_name, name, (size_t)(dot - name));
	ret_name[dot - name] = '\0';
	return ret_name;
}
