/* SPDX-License-Identifier: Apache-2.0 */
/* The ports, the check and the readiness of a service's record. */
#include "store/record/service/health_check.h"

#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/table/added.h"
#include "store/record/service/definition.h"
#include "store/record/table/fields.h"
#include "store/record/service/ready.h"
#include "support/quoted.h"
#include "support/test.h"

#include <blixard/parse.h>
#include <string.h>

static struct blx__service service;

static const struct blx__service *decoded(const char *text)
{
	blx__free(service.extra);
	cr_assert_eq(blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), quoted(text),
			     strlen(text), &service, NULL),
		0, "%s", text);
	return &service;
}

Test(ports, their_order_does_not_matter)
{
	char *text = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE),
		decoded("{'ports':{'web':80,'admin':65535},'check':{'every':0,'tcp':'web'}}"),
		NULL);

	cr_assert_not_null(
		strstr(text, quoted("'ports':{'admin':65535,'web':80},'check':{'tcp':'web'}")),
		"%s", text);
	blx__free(text);
}

Test(health_check, an_invalid_value_is_kept_by_the_store_and_refused_in_a_definition)
{
	static const char *const texts[] = {"{'ports':[80]}", "{'ports':{'a':-1}}",
		"{'ports':{'a':null}}", "{'ports':{'a':65536}}", "{'ports':{'a':'80'}}",
		"{'ports':{'80':80}}", "{'ports':{'':80}}", "{'ports':{'A':80}}",
		"{'ports':{'a-':80}}", "{'ports':{'sixteen-letters1':80}}", "{'check':'yes'}",
		"{'check':{'htp':'/'}}", "{'check':{'http':'healthz'}}",
		"{'check':{'http':'/a b'}}", "{'check':{'http':'/a\\r\\nb'}}",
		"{'check':{'tcp':80}}", "{'check':{'every':-1}}",
		"{'check':{'headers':{'Host':'a\\r\\nB: c'}}}", "{'check':{'headers':{'A:':'b'}}}",
		"{'check':{'headers':{'':'b'}}}", "{'check':{'headers':{'A':''}}}",
		"{'check':{'headers':{'content-length':'1'}}}", "{'check':{'headers':['A: b']}}",
		"{'readiness':'Maybe'}"};

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		json_t *root = blx__json_loads(quoted(texts[i]), 0);

		cr_assert_not_null(decoded(texts[i])->extra, "%s", texts[i]);
		cr_assert(service.ports_count == 0 && !blx__check_has_probe(&service.check));
		cr_assert_eq(
			blx__record_check_added(blx__record_of(BLX_RECORD_SERVICE), root, NULL),
			BLX_EINVAL, "%s", texts[i]);
		json_decref(root);
	}
}

Test(health_check, a_contradiction_is_named)
{
	static const char *const rows[][2] = {{"{'check':{'http':'/'}}", "declares no"},
		{"{'ports':{'a':1},'check':{'tcp':'b'}}", "must name one"},
		{"{'ports':{'a':1,'b':2},'check':{'http':'/'}}", "must name one"},
		{"{'ports':{'a':1},'check':{'tcp':'a','http':'/'}}", "only one"},
		{"{'ports':{'a':1},'check':{'tcp':'a','port':'a'}}", "belongs to http"},
		{"{'check':{'command':['/a'],'loopback':true}}", "belongs to tcp"},
		{"{'check':{'tcp':'a','headers':{'A':'b'}}}", "belongs to http"},
		{"{'check':{'http':'/','headers':{'A':'b','a':'c'}}}", "same name"},
		{"{'check':{'http':'/','headers':{'Host':'a/b'}}}", "must be a host"},
		{"{'check':{'http':'/','headers':{'host':'a:65536'}}}", "must be a host"},
		{"{'vm':true,'guest_address':'10.0.0.5/"
		 "24','ports':{'a':1},'check':{'tcp':'a','loopback':true}}",
			"of a guest"},
		{"{'check':{'every':1000}}", "need one of"},
		{"{'check':{'command':['true']}}", "absolute"},
		{"{'check':{'command':['/a'],'every':99}}", "100ms"},
		{"{'check':{'command':['/a'],'ready_only':true,'restart_after':1}}", "exclude"},
		{"{'check':{'watchdog':1000}}", "WatchdogSec"},
		{"{'vm':true,'check':{'watchdog':1000}}", "not for a VM"},
		{"{'vm':true,'guest_address':'fe80::5/64','ports':{'a':1},'check':{'tcp':'a'}}",
			"link-local"},
		{"{'manager':'driver:a','check':{'command':['/a']}}", "a workload"}};

	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		const char *fault = blx__check_fault(decoded(rows[i][0]));

		cr_assert(fault != NULL && strstr(fault, rows[i][1]) != NULL, "%s", rows[i][0]);
	}
	cr_assert_null(blx__check_fault(decoded("{}")));
	cr_assert_null(blx__check_fault(decoded("{'command':['/a'],'check':{'watchdog':1000}}")));
}

Test(health_check, http_takes_the_only_port_or_that_of_its_name)
{
	int64_t digest = blx__check_digest(decoded("{'ports':{'a':1},'check':{'http':'/'}}"));

	cr_assert_eq(blx__check_port(&service), 1);
	cr_assert_eq(
		blx__check_port(decoded("{'ports':{'a':1,'http':2},'check':{'http':'/'}}")), 2);
	cr_assert_neq(blx__check_digest(&service), digest);
	cr_assert_eq(
		blx__check_port(decoded("{'ports':{'http':2,'https':3},'check':{'https':'/'}}")),
		3);
	cr_assert_eq(blx__check_port(
			     decoded("{'ports':{'a':1,'http':2},'check':{'http':'/','port':'a'}}")),
		1);
}

Test(health_check, a_new_watchdog_needs_a_restart)
{
	int64_t plain = blx__service_command_digest(decoded("{'command':['/a']}"));

	cr_assert_eq(blx__service_command_digest(
			     decoded("{'command':['/a'],'check':{'command':['/b']}}")),
		plain);
	cr_assert_neq(
		blx__service_command_digest(decoded("{'command':['/a'],'check':{'watchdog':1}}")),
		plain);
}

static int put_at_version(const char *text, uint32_t version)
{
	static const char key[] = ":services\0web";
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = sizeof key - 1,
		.value = (const uint8_t *)quoted(text),
		.value_len = strlen(text)};

	return blx__added_check_put(&put, version, NULL);
}

Test(health_check, a_cluster_with_older_members_refuses_it)
{
	cr_assert_eq(put_at_version("{'check':{'command':['/a']}}", 3), BLX_EVERSION);
	cr_assert_eq(put_at_version("{'ports':{'a':1}}", 3), BLX_EVERSION);
	cr_assert_eq(put_at_version("{'after':['a']}", 3), BLX_EVERSION);
	cr_assert_eq(put_at_version("{'ports':{'a':1}}", 4), 0);
	cr_assert_eq(put_at_version("{'ports':{},'check':{},'readiness':'Unknown'}", 3), 0);
	cr_assert_eq(put_at_version("{'check':{'of':'an old program'}}", 3), 0);
}

Test(health_check, version_4_refuses_the_later_fields_with_any_value)
{
	static const char *const texts[] = {"{'check':{'http':'/','headers':{'Host':'a'}}}",
		"{'check':{'tcp':'a','loopback':false}}", "{'loopback_only':true}",
		"{'unreachable_ports':['a']}"};
	static const char key[] = ":deployments\0web";
	static const char deployment[] = "{'versions':[{'template':{'check':{'loopback':true}}}]}";
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = sizeof key - 1,
		.value = (const uint8_t *)quoted(deployment),
		.value_len = strlen(deployment)};

	cr_assert_eq(blx__added_check_put(&put, 4, NULL), BLX_EVERSION);
	cr_assert_eq(blx__added_check_put(&put, 5, NULL), 0);
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_eq(put_at_version(texts[i], 4), BLX_EVERSION, "%s", texts[i]);
		cr_assert_eq(put_at_version(texts[i], 5), 0, "%s", texts[i]);
	}
	cr_assert_eq(put_at_version("{'check':{'http':'/','every':200}}", 4), 0);
}

Test(health_check, the_later_fields_change_only_the_digests_of_checks_that_have_them)
{
	int64_t plain = blx__check_digest(decoded("{'ports':{'a':1},'check':{'http':'/'}}"));

	cr_assert_eq(plain,
		blx__check_digest(decoded(
			"{'ports':{'a':1},'check':{'http':'/','loopback':false,'headers':{}}}")));
	cr_assert_neq(plain, blx__check_digest(decoded(
				     "{'ports':{'a':1},'check':{'http':'/','loopback':true}}")));
	cr_assert_neq(plain,
		blx__check_digest(
			decoded("{'ports':{'a':1},'check':{'http':'/','headers':{'A':'b'}}}")));
}

#define RUNS "'state':'Running','wanted':'Running','seen':'Running','owner':'a','node':'a'"

Test(ready, a_service_is_ready_if_it_runs_and_nothing_speaks_against_it)
{
	cr_assert(blx__service_is_ready(decoded("{" RUNS "}")));
	cr_assert(blx__service_is_ready(decoded("{" RUNS ",'check':{'watchdog':1}}")));
	cr_assert_not(blx__service_is_ready(decoded("{" RUNS ",'readiness':'NotReady'}")));
	cr_assert_not(blx__service_is_ready(decoded("{" RUNS ",'restart':1}")));
	cr_assert_not(blx__service_is_ready(decoded("{" RUNS ",'check':{'tcp':'a'}}")));
	cr_assert(blx__service_is_ready(
		decoded("{" RUNS ",'check':{'tcp':'a'},'readiness':'Ready'}")));
	service.seen = BLX_SERVICE_UNKNOWN;
	cr_assert_not(blx__service_is_ready(&service));
}

Test(health_check, it_is_typed_as_pairs)
{
	static const char *const rows[][3] = {
		{"ports", "http=80, admin=9000", "{'http':80,'admin':9000}"},
		{"check", "http=/a?b=c,every=2s,ready-only",
			"{'http':'/a?b=c','every':2000,'ready_only':true}"},
		{"check", "command=[/bin/a, --b=c, 'd],e'],fall=1",
			"{'command':['/bin/a','--b=c','d],e'],'fall':1}"},
		{"check", "command=/bin/a", "{'command':['/bin/a']}"}, {"check", "", "{}"},
		{"check", "headers=Host:a:80,fall=1", "{'headers':{'Host':'a:80'},'fall':1}"},
		{"check", "headers=[Host: a, 'Accept: b, c']",
			"{'headers':{'Host':'a','Accept':'b, c'}}"},
		{"check", "headers=Host", NULL}, {"check", "headers=[A: b, A: c]", NULL},
		{"check", "headers=A b: c", NULL}, {"check.restart_after", "1m", "60000"},
		{"ports", "a=auto", "{'a':0}"}, {"ports", "a=0", NULL}, {"ports", "80", NULL},
		{"ports", "a=1,a=2", NULL}, {"ports", "A=1", NULL}, {"ports", "a=70000", NULL},
		{"check", "tcp", NULL}, {"check", "http=", NULL}, {"check", "colour=red", NULL},
		{"check", "command=/bin/a b", NULL}, {"check", "http=/,,fall=1", NULL}};

	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		char *json = NULL;
		int rv = blx_parse_field(
			BLX_RECORD_SERVICE, rows[i][0], rows[i][1], &json, NULL, NULL);

		cr_assert_eq(rv, rows[i][2] != NULL ? 0 : BLX_EINVAL, "%s", rows[i][1]);
		if (rv == 0) {
			cr_assert_str_eq(json, quoted(rows[i][2]));
		}
		blx__free(json);
	}
}
