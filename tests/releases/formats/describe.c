/* SPDX-License-Identifier: Apache-2.0 */
/* Prints what the library's tables allow members to store and exchange. formats.py explains the
 * lines. */
#include "tables.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "store/record/cluster/acl.h"
#include "store/record/cluster/setting_row.h"
#include "store/record/deployment/deployment.h"
#include "store/record/input/secret.h"
#include "store/record/job/job.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/use.h"
#include "store/request/op.h"

#include <blixard/record.h>
#include <inttypes.h>
#include <stdio.h>

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))
#define PATH_SIZE   256

static const char *const field_types[] = {
	[BLX__FIELD_TEXT] = "text",
	[BLX__FIELD_ENUM] = "enum",
	[BLX__FIELD_BOOL] = "bool",
	[BLX__FIELD_INTEGER] = "integer",
	[BLX__FIELD_TIME] = "time",
	[BLX__FIELD_TEXTS] = "texts",
	[BLX__FIELD_WORDS] = "words",
	[BLX__FIELD_MAP] = "map",
	[BLX__FIELD_DICT] = "dict",
	[BLX__FIELD_OBJECTS] = "objects",
	[BLX__FIELD_OBJECT] = "object",
	[BLX__FIELD_PORTS] = "ports",
};

static const char *const places[BLX__FORMAT_PLACES] = {
	[BLX__FORMAT_ENTRY] = "entry",
	[BLX__FORMAT_COMMAND] = "command",
	[BLX__FORMAT_CALL] = "call",
	[BLX__FORMAT_HELLO] = "hello",
	[BLX__FORMAT_SESSION] = "session",
	[BLX__FORMAT_SNAPSHOT] = "snapshot",
};

/* The size of a struct depends on the machine, so only that of strings is a limit of the format. */
static void describe_limits(const struct blx__field *field)
{
	if (field->type == BLX__FIELD_INTEGER) {
		printf(" min=%" PRId64, field->min);
	}
	if (field->max != 0) {
		printf(" max=%" PRId64, field->max);
	}
	if (field->type == BLX__FIELD_TEXT || field->type == BLX__FIELD_TEXTS ||
		field->type == BLX__FIELD_WORDS || field->type == BLX__FIELD_DICT) {
		printf(" bytes=%zu", field->size);
	}
}

static void describe_field(const char *path, const struct blx__field *field)
{
	/* Unless the whole enum was added, its version is that of the later values. */
	bool is_gated =
		field->type != BLX__FIELD_ENUM || field->is_added || field->first_added == 0;

	PRE(field->type < COUNT(field_types));

	printf("field %s => %s since=%" PRIu32 "%s%s%s%s", path, field_types[field->type],
		is_gated ? field->since : 0, field->is_added ? " added" : "",
		field->always ? " always" : "", field->is_harmless ? " harmless" : "",
		field->type == BLX__FIELD_BOOL && field->first_added == 1 ? " true-is-gated" : "");
	if (field->type == BLX__FIELD_ENUM) {
		printf(" default=%s", field->names[0]);
	} else if (field->initial != 0) {
		printf(" default=%" PRId64, field->initial);
	}
	describe_limits(field);
	printf("\n");
	for (size_t i = 0; field->names != NULL && field->names[i] != NULL; i++) {
		printf("value %s=%s => since=%" PRIu32 "\n", path, field->names[i],
			i >= field->first_added ? field->since : 0);
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): the tables of objects form a tree */
static void describe_table(const char *parent, const struct blx__record *table)
{
	char path[PATH_SIZE];

	printf("table %p => seen\n", (const void *)table->fields);
	for (size_t i = 0; i < table->count; i++) {
		const struct blx__field *field = &table->fields[i];

		(void)snprintf(path, sizeof path, "%s.%s", parent, field->name);
		describe_field(path, field);
		if (field->of != NULL) {
			describe_table(path, field->of);
		}
	}
}

static void describe_records(void)
{
	const struct blx__record *const others[] = {&blx__deployment_record, &blx__job_record,
		&blx__secret_record, &blx__unit_report_record, &blx__use_record};

	for (int kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		describe_table(blx__record_of(kind)->dir, blx__record_of(kind));
	}
	for (size_t i = 0; i < COUNT(others); i++) {
		describe_table(others[i]->dir, others[i]);
	}
	describe_table(BLX__ACL_DIR, acl_table);
	describe_table(BLX__DEPLOYMENTS_DIR, deployment_status_table);
	describe_table(BLX__DEPLOYMENTS_DIR ".versions", deployment_version_table);
}

static void describe_items(enum blx__format_place place)
{
	PRE(places[place] != NULL);

	for (unsigned item = 0; item < 64; item++) {
		for (uint32_t version = 1; version <= BLX__FORMAT; version++) {
			if (blx__format_has(place, version, item)) {
				printf("item %s.%u => since=%" PRIu32 "\n", places[place], item,
					version);
				break;
			}
		}
	}
}

static void describe_operations(void)
{
	for (unsigned op = 0; op <= UINT8_MAX; op++) {
		const struct blx__op_row *row = blx__op_row((uint8_t)op);

		if (row != NULL) {
			printf("operation %u => %s performer=%u%s\n", op, row->name, row->performer,
				row->is_write ? " writes" : "");
		}
	}
}

static void describe_settings(void)
{
	for (int setting = 0; setting < BLX__SETTINGS; setting++) {
		const struct blx__setting_row *row = blx__setting_row(setting);

		printf("setting %s => %s default=%" PRIu64 " min=%" PRIu64 " max=%" PRIu64 "\n",
			row->name, row->duration ? "ns" : "number", row->otherwise, row->min,
			row->max);
	}
}

int main(void)
{
	printf("cluster version => max=%d\n", BLX__FORMAT);
	describe_records();
	for (int place = 0; place < BLX__FORMAT_PLACES; place++) {
		describe_items(place);
	}
	describe_operations();
	describe_settings();
	return fflush(stdout) != 0;
}
