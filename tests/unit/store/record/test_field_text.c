/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mem.h"
#include "store/record/table/fields.h"
#include "support/quoted.h"
#include "support/seeded.h"
#include "support/test.h"

#include <blixard/parse.h>
#include <blixard/record.h>
#include <inttypes.h>
#include <string.h>

#define SERVICE BLX_RECORD_SERVICE
#define HOST    BLX_RECORD_HOST
#define VM      BLX_RECORD_VM

static char out[BLX_ERROR_MESSAGE_SIZE];

/* Leaves the JSON with ' for ", or the message, in out. */
static int parse(int kind, const char *field, const char *text)
{
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;
	int rv = blx_parse_field(kind, field, text, &json, NULL, &error);

	(void)snprintf(out, sizeof out, "%s", rv == 0 ? json : error.message);
	swap_quotes(out, '"', '\'');
	blx__free(json);
	return rv;
}

Test(field_text, a_field_is_read_by_its_type_and_unit)
{
	static const struct {
		int kind;
		int code;
		const char *field;
		const char *text;
		const char *out;
	} cases[] = {{SERVICE, 0, "cpu", "0.5", "500"}, {VM, 0, "memory", "1.5GiB", "1536"},
		{SERVICE, 0, "stop_timeout", "1m30s", "90000"},
		{SERVICE, 0, "priority", " -5", "-5"},
		{SERVICE, 0, "wanted", "running", "'Running'"},
		{SERVICE, 0, "shared", "Yes", "true"}, {SERVICE, 0, "group", " 5 ", "'5'"},
		{SERVICE, 0, "command", "[\"a b\"]", "['a b']"},
		{SERVICE, 0, "constraints.kind", "NOT_NODE", "'not-node'"},
		{VM, 0, "networks.mac", "02-00-5E-10-00-0A", "'02:00:5e:10:00:0a'"},
		{HOST, 0, "taints", "a, b", "['a','b']"},
		{HOST, 0, "labels", "a=1, b = x y,", "{'a':'1','b':'x y'}"},
		{HOST, 0, "labels", "a=1,2,b=c=d,e=", "{'a':'1,2','b':'c=d','e':''}"},
		{HOST, 0, "labels", "url=http://a/?b=1,2", "{'url':'http://a/?b=1,2'}"},
		{HOST, 0, "labels", "dn=cn=a,dc=b", "{'dn':'cn=a,dc=b'}"},
		{HOST, 0, "labels", "{\"a\":\"1,b=2\"}", "{'a':'1,b=2'}"},
		{HOST, BLX_EINVAL, "labels", "a=1 b=2",
			"'a=1 b=2': needs a comma between the labels"},
		{HOST, BLX_EINVAL, "labels", "a!=1", "'a!=1': must be KEY=VALUE[,KEY=VALUE ...]"},
		{SERVICE, BLX_EINVAL, "wanted", "Failed",
			"'Failed': must be Running, Stopped or Unknown"},
		{SERVICE, BLX_EINVAL, "stop_timeout", "25h", "'25h': must be from 0s to 1d"},
		{SERVICE, BLX_EINVAL, "priority", "-1000001",
			"'-1000001': must be a number from -1000000 to 1000000"},
		{SERVICE, BLX_EINVAL, "constraints", "a", "'a': must be a JSON list of objects"},
		{SERVICE, BLX_EINVAL, "memry", "1", "unknown field 'memry'; did you mean memory?"},
		{SERVICE, BLX_EINVAL, "Stop-Timeout", "1",
			"unknown field 'Stop-Timeout'; did you mean stop_timeout?"},
		{SERVICE, BLX_ENOENT, "note", "1", "unknown field 'note'; did you mean node?"},
		{SERVICE, BLX_ENOENT, "team", "1", "unknown field 'team'"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(parse(cases[i].kind, cases[i].field, cases[i].text), cases[i].code,
			"%s", out);
		cr_assert_str_eq(out, cases[i].out);
	}
}

/* Tables print the numbers and names that records have. */
Test(field_text, every_stored_number_and_name_reads_as_itself)
{
	struct blx__rng rng = seeded_rng();
	char text[64];

	for (int kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		for (size_t i = 0; i < blx__record_of(kind)->count; i++) {
			const struct blx__field *field = &blx__record_of(kind)->fields[i];

			for (int k = 0; field->type == BLX__FIELD_INTEGER && k < 50; k++) {
				uint64_t above = blx__rng_below(
					&rng, (uint64_t)(field->max - field->min) + 1);

				(void)snprintf(text, sizeof text, "%" PRId64,
					k == 0 ? field->max : field->min + (int64_t)(above >> k));
				cr_assert_eq(parse(kind, field->name, text), 0, "%s", out);
				cr_assert_str_eq(out, text);
			}
			for (size_t k = 0;
				field->type == BLX__FIELD_ENUM && field->names[k] != NULL &&
				(k < 3 || strcmp(field->name, "wanted") != 0);
				k++) {
				(void)snprintf(text, sizeof text, "'%s'", field->names[k]);
				cr_assert_eq(
					parse(kind, field->name, field->names[k]), 0, "%s", out);
				cr_assert_str_eq(out, text);
			}
		}
	}
}
