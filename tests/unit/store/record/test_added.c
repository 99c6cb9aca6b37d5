/* SPDX-License-Identifier: Apache-2.0 */
/* Records that members of different versions must read alike. */
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/deployment/deployment.h"
#include "store/record/job/job.h"
#include "store/record/table/added.h"
#include "store/record/rule/check.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"
#include "store/record/table/structs.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

static struct blx__key key;
static struct blx__tree *tree;
static uint64_t revision;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
}

static void end(void)
{
	blx__tree_unref(tree);
}

static struct blx__txn_line line_of(const char *path, const char *value)
{
	key = key_at(path);
	return line_at(BLX__TXN_PUT, &key, value);
}

/* Returns the item, which the tree owns. */
static const struct blx__item *put(const char *path, const char *value)
{
	return tree_write(&tree, path, value, ++revision);
}

/* A leader of version 2 logs such a write. Its replica refuses it for the epoch. */
Test(added, a_malformed_lease_epoch_hides_no_other_field, .init = begin, .fini = end)
{
	const struct blx__item *item;

	(void)put("/:config/version", "2");
	item = put("/:services/web", "{\"epoch\":7,\"lease_epoch\":\"x\"}");
	cr_assert_eq(blx__rule_check(tree, NULL, NULL, item, NULL), BLX_EPERM);
	item = put("/:nodes/a", "{\"member\":7,\"fenced_stop\":-1}");
	cr_assert_eq(blx__rule_check(tree, NULL, NULL, item, NULL), BLX_EPERM);
}

Test(added, a_leader_refuses_what_version_3_cannot_read)
{
	static const char *const puts[][2] = {{"/:services/web", "{\"lease_epoch\":\"x\"}"},
		{"/:nodes/a", "{\"lease_epoch\":-1}"}, {"/:nodes/a", "{\"fenced_stop\":true}"}};
	blx_error error = BLX_ERROR_INIT;
	struct blx__txn_line line;
	size_t i;

	for (i = 0; i < sizeof puts / sizeof puts[0]; i++) {
		line = line_of(puts[i][0], puts[i][1]);
		cr_assert_eq(blx__record_put_check(&line, &error), BLX_EINVAL);
		cr_assert_not_null(strstr(error.message, "must be an integer"));
	}
	line = line_of("/:services/web", "{\"lease_epoch\":3,\"gate_digest\":\"x\",\"other\":1}");
	cr_assert_eq(blx__record_put_check(&line, NULL), 0);
}

Test(added, a_new_value_needs_its_version)
{
	static const char *const puts[][2] = {{"/:services/web", "{\"reason\":\"GatePending\"}"},
		{"/:vms/web", "{\"reason\":\"UnitActive\"}"}, {"/:vms/web", "{\"after\":[\"db\"]}"},
		{"/:migrations/1", "{\"error_reason\":\"UnitUnavailable\"}"},
		{"/:services/db", "{\"address\":\"10.0.0.50/24\"}"}, {"/:deployments/app", "{}"},
		{"/:services/acme", "{\"manager\":\"driver:tenants\"}"},
		{"/:services/web",
			"{\"constraints\":[{\"kind\":\"node\"},{\"kind\":\"label-exists\"}]}"},
		{"/:vms/web", "{\"constraints\":[{\"kind\":\"label-absent\"}]}"}};
	struct blx__txn_line line;
	size_t i;

	for (i = 0; i < sizeof puts / sizeof puts[0]; i++) {
		line = line_of(puts[i][0], puts[i][1]);
		cr_assert_eq(blx__added_check_put(&line, 3, NULL), BLX_EVERSION);
		cr_assert_eq(blx__added_check_put(&line, 4, NULL), 0);
	}
	line = line_of("/:services/web",
		"{\"reason\":\"CopyFailed\",\"constraints\":[{\"kind\":\"tolerate\"}]}");
	cr_assert_eq(blx__added_check_put(&line, 3, NULL), 0);
	line = line_of("/data", puts[0][1]);
	cr_assert_eq(blx__added_check_put(&line, 3, NULL), 0);
}

Test(added, the_template_of_a_deployment_has_the_rules_of_its_record)
{
	struct blx__txn_line line = line_of("/:deployments/app",
		"{\"versions\":[{\"template\":{\"unreachable_ports\":[\"a\"]}}]}");

	cr_assert_eq(blx__added_check_put(&line, BLX__FORMAT_PROBES - 1, NULL), BLX_EVERSION);
	cr_assert_eq(blx__added_check_put(&line, BLX__FORMAT_PROBES, NULL), 0);
}

#define PROGRAM                                                                                    \
	"{\"command\":[\"./run\"],\"program\":{\"sha256\":"                                        \
	"\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"}}"

Test(added, a_program_is_delivered_only_if_all_members_can_do_that)
{
	static const char *const cases[][2] = {{"/:services/app", PROGRAM},
		{"/:services/app", "{\"reason\":\"ProgramPending\"}"},
		{"/:deployments/app", "{\"versions\":[{\"template\":" PROGRAM "}]}"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct blx__txn_line line = line_of(cases[i][0], cases[i][1]);

		cr_assert_eq(blx__added_check_put(&line, BLX__FORMAT_PROGRAMS - 1, NULL),
			BLX_EVERSION, "%zu", i);
		cr_assert_eq(blx__added_check_put(&line, BLX__FORMAT_PROGRAMS, NULL), 0, "%zu", i);
	}
}

Test(added, users_and_reloads_are_defined_only_if_all_members_know_them)
{
	static const char *const fields[] = {"\"user\":\"app\"", "\"reload\":true",
		"\"reload_signal\":\"HUP\"", "\"reload_test\":[\"/bin/true\"]",
		"\"file_options\":{\"a\":\"mode=0440\"}", "\"ports\":{\"a\":0}"};
	static const char *const places[][3] = {{"/:services/app", "{", "}"},
		{"/:deployments/app", "{\"versions\":[{\"template\":{", "}}]}"}};

	for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
		for (size_t k = 0; k < sizeof places / sizeof places[0]; k++) {
			struct blx__txn_line line;
			char value[128];

			(void)snprintf(value, sizeof value, "%s%s%s", places[k][1], fields[i],
				places[k][2]);
			line = line_of(places[k][0], value);
			cr_assert_eq(
				blx__added_check_put(&line, 5, NULL), BLX_EVERSION, "%s", value);
			cr_assert_eq(blx__added_check_put(&line, 6, NULL), 0, "%s", value);
		}
	}
}

Test(added, fields_that_run_something_need_svc_once_all_members_know_them, .init = begin,
	.fini = end)
{
	static const char *const values[] = {"{\"user\":\"app\"}", "{\"reload\":true}",
		"{\"reload_signal\":\"HUP\"}", "{\"reload_test\":[\"/bin/true\"]}",
		"{\"file_options\":{\"a\":\"mode=0440\"}}",
		"{\"program\":{\"url\":\"https://example.org/a\"}}"};
	const struct blx__item *before = put("/:services/plain", "{}");

	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		const struct blx__item *after = put("/:services/app", values[i]);

		for (uint32_t version = 5; version <= 6; version++) {
			bool decides = false;

			cr_assert_eq(blx__rule_decides_run(before, after, version, &decides), 0);
			cr_assert_eq(decides, version == 6, "%s", values[i]);
		}
	}
}

Test(added, privileges_and_secret_variables_begin_with_version_7, .init = begin, .fini = end)
{
	static const char *const fields[] = {"\"groups\":[\"adm\"]", "\"privileged_ports\":true",
		"\"state_directory\":\"app\"", "\"secret_env\":[\"A\"]"};
	const struct blx__item *before = put("/:services/plain", "{}");

	for (size_t i = 0; i < 2 * sizeof fields / sizeof fields[0]; i++) {
		uint32_t version = 6 + i % 2;
		int expected = version == 6 ? BLX_EVERSION : 0;
		struct blx__txn_line line;
		bool decides = false;
		char value[128];

		(void)snprintf(
			value, sizeof value, "{\"versions\":[{\"template\":{%s}}]}", fields[i / 2]);
		line = line_of("/:deployments/app", value);
		cr_assert_eq(blx__added_check_put(&line, version, NULL), expected, "%s", value);
		(void)snprintf(value, sizeof value, "{%s}", fields[i / 2]);
		line = line_of("/:services/app", value);
		cr_assert_eq(blx__added_check_put(&line, version, NULL), expected, "%s", value);
		cr_assert_eq(blx__rule_decides_run(
				     before, put("/:services/app", value), version, &decides),
			0);
		cr_assert_eq(decides, version == 7, "%s", value);
	}
}

#define COPY "\"copy_of\":\"app\",\"copy_digest\":1"

Test(added, a_client_cannot_change_a_later_field_of_a_copy_once_all_know_it, .init = begin,
	.fini = end)
{
	static const char *const values[] = {"{" COPY ",\"copy_base\":3}", "{" COPY "}",
		"{" COPY ",\"copy_base\":2,\"user\":\"app\"}",
		"{" COPY ",\"copy_base\":2,\"ports\":{\"a\":0}}"};
	struct blx__tree *first;
	const struct blx__item *before = put("/:services/app.1", "{" COPY ",\"copy_base\":2}");

	first = blx__tree_ref(tree);
	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		const struct blx__item *after = put("/:services/app.1", values[i]);

		(void)put("/:config/version", "5");
		cr_assert_eq(blx__rule_check(tree, NULL, before, after, NULL), 0);
		(void)put("/:config/version", "6");
		cr_assert_eq(blx__rule_check(tree, NULL, before, after, NULL), BLX_EPERM);
	}
	cr_assert_eq(blx__rule_check(tree, NULL, before,
			     put("/:services/app.1", "{" COPY ",\"copy_base\":2}"), NULL),
		0);
	blx__tree_unref(first);
}

Test(added, a_job_has_arguments_and_retries_only_if_all_members_know_them)
{
	static const char *const cases[][2] = {{"/:jobs/sum", "{\"retries\":1}"},
		{"/:jobs/sum", "{\"runs\":[{\"args\":[]}]}"},
		{"/:services/sum",
			"{\"job_state\":\"Idle\",\"command\":[\"/a\",\"${BLIXARD_ARGS}\"]}"}};
	struct blx__txn_line line;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		line = line_of(cases[i][0], cases[i][1]);
		cr_assert_eq(
			blx__added_check_put(&line, BLX__FORMAT_RUN_ARGS - 1, NULL), BLX_EVERSION);
		cr_assert_eq(blx__added_check_put(&line, BLX__FORMAT_RUN_ARGS, NULL), 0);
	}
	line = line_of("/:jobs/sum", "{\"runs\":[{\"number\":1}]}");
	cr_assert_eq(blx__added_check_put(&line, BLX__FORMAT_RUN_ARGS - 1, NULL), 0);
}

Test(added, an_added_field_with_its_default_is_written_back, .init = begin, .fini = end)
{
	static struct blx__service service;
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__item *item =
		put("/:services/web", "{\"gate_digest\":0,\"failures\":0,\"other\":1}");
	char *text;

	cr_assert_eq(
		blx__record_decode(record, blx__item_value(item), item->value_len, &service, NULL),
		0);
	cr_assert_eq(blx__added_keep(record, item, 3, &service), 0);
	text = blx__record_encode(record, &service, NULL);
	cr_assert_not_null(strstr(text, "\"gate_digest\":0"));
	cr_assert_not_null(strstr(text, "\"other\":1"));
	cr_assert_null(strstr(text, "failures"));
	cr_assert_null(strstr(text, "started_with"));
	blx__free(text);
	blx__free(service.extra);
}

Test(added, only_what_the_version_lacks_is_written_back, .init = begin, .fini = end)
{
	static struct blx__service service;
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__item *item = put("/:services/web",
		"{\"gate_digest\":0,\"killed\":false,\"start_request\":0,\"outcomes\":[]}");
	char *text;

	cr_assert_eq(
		blx__record_decode(record, blx__item_value(item), item->value_len, &service, NULL),
		0);
	cr_assert_eq(blx__added_keep(record, item, 5, &service), 0);
	text = blx__record_encode(record, &service, NULL);
	cr_assert_not_null(strstr(text, "\"killed\":false"));
	cr_assert_not_null(strstr(text, "\"start_request\":0"));
	cr_assert_not_null(strstr(text, "\"outcomes\":[]"));
	cr_assert_null(strstr(text, "gate_digest"));
	blx__free(text);
	blx__free(service.extra);
}

/* A client of release 0.4 keeps an unknown field of a record, but refuses one inside an object. It
 * takes an added field with such a value for an unknown one, so only those objects can grow. */
static void expect_fixed_objects(const struct blx__record *record)
{
	for (const struct blx__field *field = record->fields;
		field < record->fields + record->count; field++) {
		if (field->of == NULL || field->is_added) {
			continue;
		}
		for (size_t i = 0; i < field->of->count; i++) {
			cr_assert(field->of->fields[i].since <= 6, "%s has the new field %s",
				field->of->what, field->of->fields[i].name);
		}
		expect_fixed_objects(field->of);
	}
}

Test(added, no_object_in_a_record_gains_a_field_that_older_clients_refuse)
{
	expect_fixed_objects(&blx__job_record);
	expect_fixed_objects(&blx__deployment_record);
	for (int kind = 0; kind < 64; kind++) {
		if (blx__record_of(kind) != NULL) {
			expect_fixed_objects(blx__record_of(kind));
		}
	}
}
