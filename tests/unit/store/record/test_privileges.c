/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/privileges.h"

#include "core/base/mem.h"
#include "store/record/service/state_variable.h"

#include "store/record/input/delivery_parts.h"
#include "store/record/service/definition.h"
#include "store/record/service/former.h"
#include "store/record/table/fields.h"
#include "support/test.h"

#include <blixard/record.h>
#include <stdio.h>

#define COMMAND "\"command\":[\"/bin/app\"],"
#define SECRET  "\"secrets\":{\"A\":\"a\",\"a.b\":\"b\"},"

static struct blx__service service;

static void define(const char *fields)
{
	char json[512];
	int len = snprintf(json, sizeof json, "{%s}", fields);

	cr_assert_eq(blx__record_decode(
			     blx__record_of(BLX_RECORD_SERVICE), json, (size_t)len, &service, NULL),
		0);
	cr_assert_null(service.extra, "%s", fields);
}

Test(privileges, a_definition_that_cannot_work_is_refused_with_its_cause)
{
	static const char *const cases[][2] = {
		{"\"groups\":[\"adm\"]", "set SupplementaryGroups= in its file"},
		{"\"state_directory\":\"a\"", "set StateDirectory= in its file"},
		{COMMAND "\"manager\":\"user\",\"privileged_ports\":true",
			"the system's service manager"},
		{COMMAND "\"groups\":[\"0\"]", "not its number"},
		{COMMAND "\"groups\":[\"a b\"]", "the name of a group"},
		{"\"secret_env\":[\"A\"]", "add \"secrets: {A: SECRET}\""},
		{SECRET "\"secret_env\":[\"a.b\"]", "must be letters"},
		{SECRET "\"secret_env\":[\"A\"],\"env\":{\"A\":\"1\"}", "both set A"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		blx_error error = BLX_ERROR_INIT;

		define(cases[i][0]);
		cr_assert_eq(blx__inputs_check("app", &service, &error), BLX_EINVAL, "%zu", i);
		cr_assert_not_null(strstr(error.message, cases[i][1]), "%s", error.message);
	}
}

Test(privileges, a_state_directory_is_one_name_that_is_not_the_hosts_own)
{
	static const char *const names[] = {"", ".", "..", "a/b", "/a", "a:b", "a b", "%n",
		"private", "blixard", "blixard-agentd"};

	cr_assert(blx__rule_state_directory.ok("shop_2.0-x"));
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		cr_assert(!blx__rule_state_directory.ok(names[i]), "%s", names[i]);
	}
}

Test(privileges, each_change_needs_a_restart)
{
	static const char *const definitions[] = {COMMAND SECRET "\"groups\":[]",
		COMMAND SECRET "\"groups\":[\"a\"]", COMMAND SECRET "\"groups\":[\"a\",\"b\"]",
		COMMAND SECRET "\"state_directory\":\"a\"",
		COMMAND SECRET "\"privileged_ports\":true",
		COMMAND SECRET "\"secret_env\":[\"A\"]"};
	int64_t digests[sizeof definitions / sizeof definitions[0]];

	for (size_t i = 0; i < sizeof digests / sizeof digests[0]; i++) {
		define(definitions[i]);
		cr_assert_eq(blx__inputs_check("app", &service, NULL), 0);
		digests[i] = blx__service_command_digest(&service);
		for (size_t k = 0; k < i; k++) {
			cr_assert_neq(digests[i], digests[k], "%zu and %zu", i, k);
		}
	}
}

Test(privileges, a_former_definition_starts_with_its_own)
{
	static char former[BLX__FORMER_SIZE];

	define(COMMAND "\"after\":[\"job\"],\"state_directory\":\"old\",\"privileged_ports\":true");
	cr_assert_eq(blx__former_encode(&service, former), 0);
	define(COMMAND "\"after\":[\"job\"],\"state_directory\":\"new\",\"groups\":[\"adm\"]");
	memcpy(service.started_definition, former, sizeof former);
	cr_assert(blx__former_restore(&service, NULL));
	cr_assert_str_eq(service.state_directory, "old");
	cr_assert(service.privileged_ports && service.groups_count == 0);
}

/* input may be NULL. */
static int deliver(const struct blx__input *input, struct blx__privileges *ret_privileges)
{
	struct blx__delivery delivery = {.problem = ""};
	struct blx__buf buf;
	int rv;

	blx__buf_init(&buf);
	blx__delivery_encode_head(&buf, &service, "");
	if (input != NULL) {
		blx__delivery_encode_input(&buf, input);
	}
	rv = blx__delivery_decode(buf.data, buf.len, &delivery);
	cr_assert(rv != 0 || delivery.has_secret_env == (input != NULL));
	*ret_privileges = delivery.privileges;
	blx__buf_finish(&buf);
	return rv;
}

Test(privileges, a_host_gets_them_whole_and_takes_no_invalid_name)
{
	struct blx__privileges got;

	define(COMMAND
		"\"groups\":[\"a\",\"b\"],\"state_directory\":\"d\",\"privileged_ports\":true");
	cr_assert_eq(deliver(NULL, &got), 0);
	cr_assert(got.privileged_ports && got.groups_count == 2);
	cr_assert_str_eq(got.groups[1], "b");
	cr_assert_str_eq(got.state_directory, "d");

	(void)snprintf(service.groups[1], sizeof service.groups[1], "0");
	cr_assert_eq(deliver(NULL, &got), BLX_EPROTO);
	service.groups_count = 1;
	(void)snprintf(service.state_directory, sizeof service.state_directory, "../../etc");
	cr_assert_eq(deliver(NULL, &got), BLX_EPROTO);
}

Test(privileges, only_a_secret_with_the_name_of_a_variable_becomes_one)
{
	struct blx__input input = {
		.kind = BLX__INPUT_SECRET, .name = "A", .text = "a", .is_variable = true};
	struct blx__privileges got;

	define(COMMAND "\"groups\":[]");
	cr_assert_eq(deliver(&input, &got), 0);
	input.name = "BLIXARD_EPOCH";
	cr_assert_eq(deliver(&input, &got), BLX_EPROTO);
	input = (struct blx__input){
		.kind = BLX__INPUT_FILE, .name = "A", .text = "/:files/a", .is_variable = true};
	cr_assert_eq(deliver(&input, &got), BLX_EPROTO);
}

Test(privileges, a_reference_to_the_state_directory_becomes_its_path)
{
	static const char words[] =
		"/${STATE_DIRECTORY}\0\0-d=${STATE_DIRECTORY}/a:${STATE_DIRECTORY}";
	BLX__CLEANUP_FREE const char **argv = blx__state_expand_argv("shop", words, 3);
	BLX__CLEANUP_FREE char *value = blx__state_expand("shop", "${STATE_DIRECTORY}/up");
	BLX__CLEANUP_FREE char *without = blx__state_expand("", "${STATE_DIRECTORY}/up");

	cr_assert_str_eq(argv[0], "/${STATE_DIRECTORY}");
	cr_assert_str_eq(argv[1], "");
	cr_assert_str_eq(argv[2], "-d=/var/lib/shop/a:/var/lib/shop");
	cr_assert_null(argv[3]);
	cr_assert_str_eq(value, "/var/lib/shop/up");
	cr_assert_str_eq(without, "${STATE_DIRECTORY}/up");
}
