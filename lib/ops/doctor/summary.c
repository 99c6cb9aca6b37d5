/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/summary.h"

#include "core/base/error.h"
#include "core/base/user_id.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/base/utc.h"
#include "ops/doctor/findings_ports.h"

#include <stdio.h>
#include <stdlib.h>

#define PAGE_MS      1000
#define PAGE_ENTRIES 1024

/* If more summaries than this differ, the reader forgets them and begins again. */
#define KNOWN_MAX 4096

/* The summaries of one page of a scan. A scan knows at most twice as many. */
#define SCAN_ENTRIES 256

/* Ends each value in a key. UTF-8 never has this byte. */
#define SEPARATOR "\xff"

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
		"readiness", "waiver", "migration", "colocation", "address", "failed_at",
		"reload_error"},
	.numbers = {"failures", "stop_agreed"},
	.flags = {"shared", "vm", "withdrawn", "maintenance", "loopback_only", "awaits_program",
		"awaits_job"},
	.lists = {"constraints", "left", "unreachable_ports"},
	.objects = {"secrets", "files"}};

static const struct fields for_host = {
	.strings = {"group", "address"}, .lists = {"constraints"}, .objects = {"secrets"}};

/* The same steps give a summary's key and, if that is new, the summary. */
struct reader {
	enum summary_use use;
	struct verdicts *verdicts; /* borrowed */
	int64_t now_ms;
	json_t *services; /* borrowed */
	json_t *known;    /* owned; summaries by their keys */
	size_t known_max;
	struct taken_ports *ports; /* borrowed */
	summary_page_cb *on_page;  /* NULL: services keeps all */
	void *data;
	json_t *draft; /* borrowed; gets the values. NULL: the key gets them */
	char *key;     /* owned; all values in their order, also the empty ones */
	size_t key_len;
	size_t key_size;
	bool has_failed;
};

/* ---- one summary ---------------------------------------------------------------- */

static void extend_key(struct reader *reader, const char *value)
{
	size_t len = strlen(value);
	size_t needed = reader->key_len + len + sizeof SEPARATOR;

	if (needed > reader->key_size) {
		char *key = realloc(reader->key, 2 * needed);

		if (key == NULL) {
			reader->has_failed = true;
			return;
		}
		reader->key = key;
		reader->key_size = 2 * needed;
	}
	memcpy(reader->key + reader->key_len, value, len + 1);
	memcpy(reader->key + reader->key_len + len, SEPARATOR, sizeof SEPARATOR);
	reader->key_len += len + 1;
}

static json_t *parse(const char *json)
{
	return json_loads(json, JSON_DECODE_ANY, NULL);
}

/* A summary leaves out a value that is empty or NULL. */
static inline void set_value(
	struct reader *reader, const char *name, const char *value, json_t *(*make)(const char *))
{
	value = value != NULL ? value : "";
	if (reader->draft == NULL && value[0] == '\0' &&
		reader->key_len + sizeof SEPARATOR <= reader->key_size) {
		/* Most values are empty, and need no call. */
		memcpy(reader->key + reader->key_len++, SEPARATOR, sizeof SEPARATOR);
	} else if (reader->draft == NULL) {
		extend_key(reader, value);
	} else if (value[0] == '\0') {
		(void)json_object_del(reader->draft, name);
	} else if (json_object_set_new_nocheck(reader->draft, name, make(value)) != 0) {
		reader->has_failed = true;
	}
}

static void set_string(struct reader *reader, const char *name, const char *string)
{
	set_value(reader, name, string, blx__json_escaped);
}

/* snprintf() would take a fiftieth of all that a service costs. */
static void set_number(struct reader *reader, const char *name, int64_t number)
{
	char digits[24] = "";
	char *first = digits + sizeof digits - 1;

	for (int64_t rest = number; rest != 0; rest /= 10) {
		*--first = (char)('0' + llabs(rest % 10));
	}
	if (number < 0) {
		*--first = '-';
	}
	set_value(reader, name, first, parse);
}

static void set_flag(struct reader *reader, const char *name, bool is_set)
{
	set_value(reader, name, is_set ? "true" : NULL, parse);
}

/* Returns NULL for an empty object. Free the result with blx_free(). */
static char *json_of(struct reader *reader, const blx_record *record, const char *name)
{
	char *json = NULL;

	if (blx_record_json(record, name, &json, NULL) != 0) {
		reader->has_failed = true;
	} else if (strcmp(json, "{}") == 0) {
		blx_free(json);
		return NULL;
	}
	return json;
}

static void copy_json(
	struct reader *reader, const blx_record *record, const char *name, bool may_be_set)
{
	char *json = may_be_set ? json_of(reader, record, name) : NULL;

	set_value(reader, name, json, parse);
	blx_free(json);
}

static void copy_fields(
	struct reader *reader, const struct fields *fields, const blx_record *record)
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
		copy_json(reader, record, *name, true);
	}
	if (fields == &for_findings) { /* otherwise it would only keep summaries apart */
		copy_json(reader, record, "after", blx_record_integer(record, "awaits_job") == 1);
	}
}

static void derive_verdicts(struct reader *reader, const char *name, const blx_record *record)
{
	blx_error error = BLX_ERROR_INIT;
	bool is_invalid = blx_record_count(record, "constraints") > 0 &&
			  blx_definition_check(record, name, &error) == BLX_EINVAL;
	uint32_t flags = blx__verdicts_check_group(reader->verdicts, name);
	int verdict = blx__verdicts_of_record(reader->verdicts, record, flags, NULL);
	char cause[BLX_CAUSE_SIZE];
	int is = 0;

	/* Only a whole record says why a service is Idle. Summaries spare that cost. */
	cause[0] = '\0';
	if (!blx__verdicts_is_well(verdict) || reader->known == NULL) {
		(void)blx__verdicts_of_record(reader->verdicts, record, flags, cause);
	}
	set_string(reader, "verdict", blx__verdicts_name(verdict));
	set_string(reader, "cause", cause);
	set_flag(reader, "is_ready", verdict == BLX_VERDICT_READY);
	set_flag(reader, "starting", blx__verdicts_is_start(reader->verdicts, record, verdict));
	set_flag(reader, "restart_pending",
		blx_service_is_restart_pending(record, &is, NULL) == 0 && is);
	set_string(reader, "definition_error", is_invalid ? error.message : NULL);
}

void blx__summary_add_verdicts(
	struct verdicts *verdicts, json_t *service, const char *name, const blx_record *record)
{
	if (service != NULL) {
		derive_verdicts(
			&(struct reader){.verdicts = verdicts, .draft = service}, name, record);
	}
}

static bool has_string(const blx_record *record, const char *name)
{
	const char *string = blx_record_text(record, name);

	return string != NULL && string[0] != '\0';
}

static bool has_ports(struct reader *reader, const blx_record *record)
{
	char *json = json_of(reader, record, "ports");
	bool has = json != NULL && json[0] == '{';

	blx_free(json);
	return has;
}

/* Returns NULL unless json is an object. */
static json_t *parse_object(const char *json)
{
	return json != NULL && json[0] == '{' ? parse(json) : NULL;
}

static void derive_data(struct reader *reader, const blx_record *record)
{
	char *data_json = json_of(reader, record, "data");
	json_t *data = parse_object(data_json);
	bool runs_on_data = json_string_length(json_object_get(data, "path")) > 0 &&
			    blx_record_integer(record, "state") == BLX_SERVICE_RUNNING;
	char *stamp_json = runs_on_data ? json_of(reader, record, "data_stamp") : NULL;
	json_t *stamp = parse_object(stamp_json);

	set_flag(reader, "allows_late_writes",
		json_is_true(json_object_get(data, "allow_late_writes")));
	set_flag(reader, "has_data_or_parts",
		json_string_length(json_object_get(data, "path")) > 0 ||
			blx_record_count(record, "parts") > 0);
	set_flag(reader, "lacks_stamp",
		runs_on_data && json_integer_value(json_object_get(stamp, "id")) == 0);
	set_flag(reader, "lacks_directory",
		stamp != NULL && strncmp(blx__field_string(stamp, "identity"), BLX_DATA_STAMP_EMPTY,
					 strlen(BLX_DATA_STAMP_EMPTY)) == 0);
	if (blx_record_count(record, "data_nodes") == 1) {
		copy_json(reader, record, "data_nodes", true);
		set_value(reader, "data", data_json, parse);
	}
	json_decref(stamp);
	json_decref(data);
	blx_free(stamp_json);
	blx_free(data_json);
}

/* Only copies are compared. One that is about to stop may be of a former version. */
static void derive_user(struct reader *reader, const blx_record *record, bool is_copy)
{
	const char *user = is_copy ? blx_record_text(record, "seen_user") : NULL;
	bool runs = user != NULL && user[0] != '\0' &&
		    blx_record_integer(record, "seen") == BLX_SERVICE_RUNNING &&
		    blx_record_integer(record, "withdrawn") != 1;

	set_string(reader, "user", runs ? user : NULL);
	set_flag(reader, "has_local_user",
		runs && blx_record_integer(record, "seen_uid") < BLX__USER_ID_FIRST);
}

/* Flags stand for values that would make most summaries differ. */
static void derive_fields(struct reader *reader, const char *name, const blx_record *record)
{
	bool has_age = blx_record_integer(record, "state") != blx_record_integer(record, "wanted");
	int64_t since_ns = has_age ? blx_record_integer(record, "timestamp") : 0;
	bool is_vm = blx_record_integer(record, "vm") == 1;
	bool is_copy = has_string(record, "copy_of");
	bool is_vip = is_copy && has_string(record, "address");

	set_flag(reader, "is_copy", is_copy && !is_vip);
	set_flag(reader, "is_vip", is_vip);
	set_flag(reader, "is_job", has_age && blx_record_integer(record, "job_state") != 0);
	set_flag(reader, "has_job_state", !is_copy && blx_record_integer(record, "job_state") != 0);
	derive_data(reader, record);
	derive_user(reader, record, is_copy && !is_vip);
	set_flag(reader, "has_ports", has_ports(reader, record));
	set_flag(reader, "has_guest_address", is_vm && has_string(record, "guest_address"));
	/* Whether it was ever started. */
	set_value(reader, "epoch", blx_record_integer(record, "epoch") > 0 ? "1" : NULL, parse);
	set_number(reader, "state_ms", since_ns != 0 ? reader->now_ms - since_ns / 1000000 : 0);
	derive_verdicts(reader, name, record); /* last, as the name may have any bytes */
}

static void summarize(struct reader *reader, const char *name, const blx_record *record)
{
	if (reader->use == SUMMARY_FOR_HOST) {
		bool has_command = blx_record_count(record, "command") > 0;

		copy_fields(reader, &for_host, record);
		set_flag(reader, "has_command", has_command);
		set_string(
			reader, "manager", has_command ? NULL : blx_record_text(record, "manager"));
		set_string(reader, "unit", has_command ? NULL : blx_record_text(record, "unit"));
	} else {
		copy_fields(reader, &for_findings, record);
		derive_fields(reader, name, record);
	}
}

/* ---- all summaries -------------------------------------------------------------- */

/* Returns a new reference to the summary; NULL: out of memory. */
static json_t *share_summary(struct reader *reader, const char *name, const blx_record *record)
{
	json_t *summary;

	reader->draft = NULL;
	reader->key_len = 0;
	summarize(reader, name, record);
	summary = json_object_get(reader->known, reader->key);
	if (summary != NULL) {
		return json_incref(summary);
	}
	if (json_object_size(reader->known) == reader->known_max) {
		(void)json_object_clear(reader->known);
	}
	reader->draft = summary = json_object();
	summarize(reader, name, record);
	(void)json_object_set_nocheck(reader->known, reader->key, summary);
	return summary;
}

/* A host examines installed units, and what secrets and floating addresses need. */
static bool may_concern_host(const blx_list_entry *entry)
{
	return !blx__entry_has_field(entry, "\"command\":[\"") ||
	       blx__entry_may_have(entry, "secrets") || blx__entry_may_have(entry, "address");
}

/* Leaves out a value that is no record. */
static void add_entry(struct reader *reader, const blx_list_entry *entry)
{
	blx_record *record = NULL;
	int rv = blx_record_create(
		BLX_RECORD_SERVICE, entry->value, entry->value_len, &record, NULL);

	if (rv == BLX_ENOMEM ||
		(rv == 0 && blx__field_set(reader->services, entry->name,
				    blx__summary_note_ports(reader->ports, entry,
					    share_summary(reader, entry->name, record))) != 0)) {
		reader->has_failed = true;
	}
	blx_record_free(record);
}

static void pass_page(struct reader *reader)
{
	reader->on_page(reader->services, reader->data);
	(void)json_object_clear(reader->services);
}

static int read_pages(struct reader *reader, uint32_t limit, blx_error *error)
{
	struct pager pager = {.client = reader->verdicts->client,
		.dir = "/:services",
		.opts = {.size = sizeof pager.opts, .timeout_ms = PAGE_MS, .limit = limit}};
	int rv;

	reader->known = json_object();
	while (blx__pager_next(&pager, error)) {
		if (pager.next == 1 || reader->now_ms == 0) { /* equal times give equal summaries */
			reader->now_ms = blx__utc_now_ms();
		}
		if (reader->use != SUMMARY_FOR_HOST || may_concern_host(&pager.entry)) {
			add_entry(reader, &pager.entry);
		}
		if (reader->on_page != NULL && json_object_size(reader->services) >= limit) {
			pass_page(reader);
		}
	}
	if (reader->on_page != NULL) {
		pass_page(reader);
	}
	rv = blx__pager_finish(&pager, 0);
	json_decref(reader->known);
	free(reader->key);
	return rv == 0 && reader->has_failed
		       ? blx__error_set(error, BLX_ENOMEM, "read the services: out of memory")
		       : rv;
}

int blx__summaries_read(
	struct verdicts *verdicts, enum summary_use use, json_t *services, blx_error *error)
{
	struct taken_ports ports = {.names = json_object()};
	struct reader reader = {.use = use,
		.verdicts = verdicts,
		.services = services,
		.known_max = KNOWN_MAX,
		.ports = &ports};
	int rv = read_pages(&reader, PAGE_ENTRIES, error);

	blx__taken_ports_finish(&ports);
	return rv;
}

int blx__summaries_scan(struct verdicts *verdicts, struct taken_ports *ports,
	summary_page_cb *on_page, void *data, blx_error *error)
{
	struct reader reader = {.use = SUMMARY_FOR_FINDINGS,
		.verdicts = verdicts,
		.services = json_object(),
		.known_max = 2 * (size_t)SCAN_ENTRIES,
		.ports = ports,
		.on_page = on_page,
		.data = data};
	int rv = read_pages(&reader, SCAN_ENTRIES, error);

	json_decref(reader.services);
	return rv;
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
