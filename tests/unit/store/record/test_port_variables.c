/* SPDX-License-Identifier: Apache-2.0 */
/* Ports that are "auto": their records, and how a program learns their numbers. */
#include "store/record/service/port_variables.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/input/delivery.h"
#include "store/record/service/definition.h"
#include "store/record/service/health_check.h"
#include "store/record/service/ports.h"
#include "store/record/table/added.h"
#include "store/record/table/fields.h"
#include "support/quoted.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define PORTS "'ports':{'admin-api':9000,'http':'auto'},'assigned_ports':{'http':20123}"

static struct blx__service service;

static const struct blx__service *decoded(const char *text)
{
	cr_assert_eq(blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), quoted(text),
			     strlen(text), &service, NULL),
		0, "%s", text);
	cr_assert_null(service.extra, "%s", text);
	return &service;
}

/* Returns the problem of a start, and its variables. */
static const char *delivered(const char *record)
{
	static char text[512];
	struct blx__delivery delivery;
	struct blx__input input;
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__delivery_encode(&buf, decoded(record), NULL);
	cr_assert_eq(blx__delivery_decode(buf.data, buf.len, &delivery), 0);
	(void)snprintf(text, sizeof text, "%s", delivery.problem);
	while (blx__delivery_next(&delivery.inputs, &input)) {
		(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s=%s ",
			input.name, input.text);
	}
	blx__buf_finish(&buf);
	return text;
}

Test(port_variables, a_record_keeps_auto_apart_from_its_number)
{
	char *text = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE),
		decoded("{" PORTS ",'check':{'http':'/'}}"), NULL);

	cr_assert_not_null(strstr(text, quoted("'ports':{'admin-api':9000,'http':0}")), "%s", text);
	cr_assert_eq(blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), text, strlen(text),
			     &service, NULL),
		0);
	blx__free(text);
	cr_assert_eq(blx__service_port(&service, "http"), 20123);
	cr_assert_eq(blx__service_port(&service, "admin-api"), 9000);
	cr_assert_eq(blx__check_port(&service), 20123);
	cr_assert_eq(blx__host_ports_of(&service).count, 1);
	cr_assert_null(blx__check_fault(decoded("{'ports':{'a':'auto'},'check':{'tcp':'a'}}")));
	cr_assert_eq(
		blx__service_port(decoded("{'ports':{'a':80},'assigned_ports':{'a':20000}}"), "a"),
		80);
}

Test(port_variables, a_start_has_each_port_and_replaces_references)
{
	cr_assert_str_eq(delivered("{" PORTS ",'env':{'A':'$${BLIXARD_PORT_HTTP}:"
				   "${BLIXARD_PORT_ADMIN_API}${BLIXARD_PORT_HTTP:-1}${'}}"),
		"A=$20123:9000${BLIXARD_PORT_HTTP:-1}${ BLIXARD_PORT_ADMIN_API=9000 "
		"BLIXARD_PORT_HTTP=20123 ");
	cr_assert_str_eq(delivered("{'ports':{'http':80},'env':{'A':'${BLIXARD_PORT_HTTP}'}}"),
		"A=${BLIXARD_PORT_HTTP} ");
	cr_assert_str_eq(delivered("{'ports':{'http':'auto'}}"),
		"this host has found no free number for the port http");
}

Test(port_variables, only_the_arguments_of_a_command_are_replaced)
{
	static const char expected[64] = "/${BLIXARD_PORT_HTTP}\0"
					 "20123\0\0-p9000";

	(void)decoded("{" PORTS ",'command':['/${BLIXARD_PORT_HTTP}','${BLIXARD_PORT_HTTP}','',"
		      "'-p${BLIXARD_PORT_ADMIN_API}']}");
	blx__ports_expand_command(&service, service.command, service.command_count);
	cr_assert_eq(memcmp(service.command, expected, sizeof expected), 0);
}

Test(port_variables, only_a_number_needs_no_line_of_the_list)
{
	cr_assert(blx__variable_is_port("BLIXARD_PORT_HTTP", "20123"));
	cr_assert(!blx__variable_is_port("BLIXARD_PORT_HTTP", "1 --debug"));
	cr_assert(!blx__variable_is_port("BLIXARD_PORT_HTTP", ""));
	cr_assert(!blx__variable_is_port("PORT", "20123"));
}

Test(port_variables, only_a_change_of_the_definition_needs_a_restart)
{
	int64_t plain = blx__service_command_digest(decoded("{'command':['/a']}"));
	int64_t with_auto =
		blx__service_command_digest(decoded("{'command':['/a'],'ports':{'a':'auto'}}"));

	cr_assert_neq(with_auto, plain);
	cr_assert_eq(
		blx__service_command_digest(decoded("{'command':['/a'],'ports':{'a':80}}")), plain);
	cr_assert_eq(
		blx__service_command_digest(decoded(
			"{'command':['/a'],'ports':{'a':'auto'},'assigned_ports':{'a':20000}}")),
		with_auto);
}

Test(port_variables, what_cannot_work_is_refused_with_its_cause)
{
	static const char *const cases[][2] = {{"'address':'10.0.0.1/24'", "floating address"},
		{"'manager':'driver:x'", "workload"}, {"'unit':'a.socket'", ".service"},
		{"'manager':'user:1000'", "another user"},
		{"'env':{'BLIXARD_PORT_HTTP':'1'}", "remove BLIXARD_PORT_HTTP"},
		{"'env':{'P':'${BLIXARD_PORT_http}'}", "${BLIXARD_PORT_http} names none"},
		{"'command':['/a','${BLIXARD_PORT_WEB}']", "${BLIXARD_PORT_WEB} names none"},
		{"'check':{'command':['/a','${BLIXARD_PORT_}']}", "names none"}};
	blx_error error = BLX_ERROR_INIT;
	char text[256];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		(void)snprintf(text, sizeof text, "{'ports':{'http':'auto'},%s}", cases[i][0]);
		cr_assert_eq(blx__auto_ports_check("a", decoded(text), &error), BLX_EINVAL);
		cr_assert_not_null(strstr(error.message, cases[i][1]), "%s", error.message);
		(void)snprintf(text, sizeof text, "{'ports':{'http':80},%s}", cases[i][0]);
		cr_assert_eq(blx__auto_ports_check("a", decoded(text), &error), 0);
	}
}

Test(port_variables, a_cluster_with_older_members_refuses_auto)
{
	static const char key[] = ":services\0web";
	static const char value[] = "{\"ports\":{\"a\":0,\"b\":80}}";
	const struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = sizeof key - 1,
		.value = (const uint8_t *)value,
		.value_len = sizeof value - 1};

	cr_assert_eq(blx__added_check_put(&put, BLX__FORMAT_AUTO_PORTS - 1, NULL), BLX_EVERSION);
	cr_assert_eq(blx__added_check_put(&put, BLX__FORMAT_AUTO_PORTS, NULL), 0);
}
