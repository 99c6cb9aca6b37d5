/* SPDX-License-Identifier: Apache-2.0 */
/* The structs of release 2efc159 as records, in placement and as services. */
#include "member.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIME "\"2026-01-31T12:00:00.678Z\""

static union {
	blx_service service;
	blx_node_info node;
	blx_vm vm;
} any;

static int decode(int kind, const char *text)
{
	return blx_record_decode(kind, text, strlen(text), &any, &failure);
}

/* Each has every field of its struct, in the order in which the release writes them. */
static const char *const full[BLX_RECORD_KINDS] = {
	"{\"state\":\"Running\",\"node\":\"n\",\"timestamp\":" TIME ",\"wanted\":\"Stopped\","
	"\"unit\":\"u.service\",\"shared\":true,\"cpu\":1,\"memory\":2,\"priority\":-3,"
	"\"group\":\"g\",\"epoch\":4,\"constraints\":[{\"kind\":\"label-in\",\"key\":\"k\","
	"\"values\":[\"a\",\"b\"]},{\"kind\":\"spread\",\"key\":\"zone\",\"limit\":1}],"
	"\"manager\":\"user\",\"command\":[\"/bin/a\",\"b\"],\"stop_timeout\":5,"
	"\"failures_max\":6,\"prefer\":\"p\",\"restart\":7,\"owner\":\"o\",\"migration\":\"m\","
	"\"stop_agreed\":8,\"seen_node\":\"s\",\"seen\":\"Failed\",\"seen_at\":" TIME ","
	"\"restarted\":9,\"failures\":10,\"failed_at\":" TIME ",\"detail\":\"d\"}",
	"{\"status\":\"Draining\",\"capabilities\":[\"kvm\"],\"last_heartbeat\":1,"
	"\"health\":\"Degraded\",\"draining\":true,\"timestamp\":" TIME ",\"cpu\":2,"
	"\"memory\":3,\"zone\":\"z\",\"address\":\"a\",\"labels\":{\"k\":\"v\",\"l\":\"w\"},"
	"\"taints\":[\"t\"],\"fixed\":[\"cpu\"],\"lease\":4,\"evicted\":true,"
	"\"drain_deadline\":" TIME "}",
	"{\"node\":\"n\",\"timestamp\":" TIME ",\"epoch\":1,\"migration\":\"m\"}",
	"{\"node\":\"n\",\"cpu\":1,\"memory\":2,\"state\":\"Bound\",\"holder\":\"h\","
	"\"group\":\"g\",\"timestamp\":" TIME "}",
	"{\"state\":\"Creating\",\"host_node\":\"n\",\"config_hash\":\"c\",\"cpu\":1,"
	"\"memory\":2,\"timestamp\":" TIME ",\"group\":\"g\",\"networks\":[{"
	"\"address\":\"10.0.0.5/24\",\"vlan\":3,\"mac\":\"02:00:5e:10:00:01\",\"tap\":\"t\"}],"
	"\"constraints\":[{\"kind\":\"tolerate\",\"values\":[\"t\"]}]}",
	"{\"service\":\"s\",\"from\":\"a\",\"to\":\"b\",\"state\":\"RollingBack\","
	"\"started_at\":" TIME ",\"state_at\":" TIME ",\"timeout\":1,\"reason\":\"drain\","
	"\"abort\":true,\"answer\":\"yes\",\"error\":\"e\",\"ended_at\":" TIME "}",
	"{\"service\":\"\",\"from\":\"\",\"to\":\"\",\"state\":\"Preparing\"}"};

static void expect_round_trip(int kind, const char *text)
{
	char *again = NULL;

	OK(decode(kind, text));
	OK(blx_record_encode(kind, &any, &again, &failure));
	cr_assert_str_eq(again, text);
	blx_text_free(again);
	blx_record_clear(kind, &any);
}

Test(records, every_field_survives)
{
	int kind;

	for (kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		expect_round_trip(kind, full[kind]);
	}
	OK(decode(BLX_RECORD_SERVICE, full[BLX_RECORD_SERVICE]));
	cr_assert_eq(any.service.timestamp, INT64_C(1769860800678000000));
	cr_assert(any.service.seen == BLX_SERVICE_FAILED && any.service.priority == -3);
	cr_assert(any.service.constraints_count == 2 &&
		  any.service.constraints[1].kind == BLX_SPREAD);
	cr_assert_str_eq(any.service.constraints[0].values[1], "b");
	cr_assert_null(any.service.extra);
}

Test(records, later_fields_are_kept_or_refused)
{
	expect_round_trip(BLX_RECORD_SERVICE,
		"{\"state\":\"Stopped\",\"node\":\"\",\"reason\":\"NoPlace\",\"mine\":[1]}");
	cr_assert_eq(decode(BLX_RECORD_VM, "{\"cpu\":1,\"networks\":[{\"mac_pool\":\"p\"}]}"),
		BLX_EVERSION);
	cr_assert_eq(any.vm.cpu, 0);
}

Test(records, a_command_that_the_struct_cannot_hold_is_not_cut)
{
	char json[400];

	(void)snprintf(
		json, sizeof json, "{\"command\":[\"/bin/sh\",\"-c\",\"%0*d\"]}", BLX_TEXT_MAX, 0);
	cr_assert_eq(decode(BLX_RECORD_SERVICE, json), BLX_EVERSION);
	cr_assert_not_null(strstr(failure.message, "command"), "%s", failure.message);
	cr_assert_eq(any.service.command_count, 0);
}

Test(records, invalid_ones_are_refused)
{
	char *text = NULL;

	cr_assert_eq(decode(BLX_RECORD_SERVICE, "{\"cpu\":-1}"), BLX_EINVAL);
	cr_assert_not_null(strstr(failure.message, "cpu"), "%s", failure.message);
	cr_assert_eq(decode(BLX_RECORD_KINDS, "{}"), BLX_EINVAL);
	cr_assert_eq(blx_record_decode(BLX_RECORD_VM, NULL, 0, &any, &failure), BLX_EINVAL);
	any.service.command_count = BLX_WORDS_MAX + 1;
	cr_assert_eq(blx_record_encode(BLX_RECORD_SERVICE, &any, &text, &failure), BLX_EINVAL);
	any.service.command_count = 0;
	any.service.wanted = 99;
	cr_assert_eq(blx_record_encode(BLX_RECORD_SERVICE, &any, &text, &failure), BLX_EINVAL);
	any.service.wanted = 0;
	memset(any.service.node, 'x', sizeof any.service.node);
	cr_assert_eq(blx_record_encode(BLX_RECORD_SERVICE, &any, &text, &failure), BLX_EINVAL);
	cr_assert_not_null(strstr(failure.message, "\"node\""), "%s", failure.message);
	cr_assert_null(text);
}

Test(records, kinds_and_enums_have_names)
{
	const char *name = NULL;

	cr_assert_eq(blx_record_kind_of("/:nodes/n1", &name), BLX_RECORD_NODE);
	cr_assert_str_eq(name, "n1");
	cr_assert_eq(blx_record_kind_of("/:tokens/n2", NULL), -1);
	cr_assert_str_eq(blx_record_text(BLX_RECORD_NODE, "status", BLX_NODE_DRAINING), "Draining");
	cr_assert_null(blx_record_text(BLX_RECORD_NODE, "status", -1));
	cr_assert_null(blx_record_text(BLX_RECORD_NODE, "cpu", 0));
	cr_assert_eq(blx_record_value(BLX_RECORD_VM, "state", "Creating"), BLX_VM_CREATING);
	cr_assert_eq(blx_record_value(BLX_RECORD_VM, "state", "Other"), -1);
}

/* Its blocks cannot be given to free(), nor those of malloc() to it. */
#define OFFSET 16

static void *offset_realloc(void *ptr, size_t size, void *data)
{
	char *block;

	*(int *)data += ptr == NULL;
	block = realloc(ptr != NULL ? (char *)ptr - OFFSET : NULL, size + OFFSET);
	return block != NULL ? block + OFFSET : NULL;
}

static void *offset_malloc(size_t size, void *data)
{
	return offset_realloc(NULL, size, data);
}

static void offset_free(void *ptr, void *data)
{
	*(int *)data -= 1;
	free((char *)ptr - OFFSET);
}

Test(records, strings_come_from_the_allocator_of_the_program)
{
	static int blocks;
	blx_allocator own = {sizeof own, offset_malloc, offset_realloc, offset_free, &blocks};

	cr_assert_eq(blx_set_allocator(&own), 0);
	expect_round_trip(BLX_RECORD_PLACEMENT, "{\"node\":\"n\",\"mine\":1}");
	cr_assert_eq(blocks, 0);
}

static const blx_node_info plain = {.cpu = 4000, .memory = 4000};
static const blx_node_info fast = {
	.cpu = 1000, .memory = 1000, .labels_count = 1, .labels = {{"disk", "ssd"}}};
static const blx_constraint on_ssd = {BLX_LABEL_IN, "disk", 1, {"ssd"}, 0};

Test(records, constraints_decide_the_place)
{
	blx_place_request request = {sizeof request, "db", NULL, 1, 1, 0, &on_ssd, 1};
	blx_place_use use = {sizeof use, "db", NULL, 1, 1, &on_ssd, 1};
	blx_place_move move = {.size = sizeof move};
	const char *const lost[] = {"b"};
	blx_place_model *model = NULL;
	blx_place_moves *moves = NULL;
	blx_place_plan *plan = NULL;

	cr_assert_eq(blx_place_model_create(&model), 0);
	cr_assert_eq(blx_place_model_add_node(model, "a", &plain), 0);
	cr_assert_eq(blx_place_model_add_node(model, "b", &fast), 0);
	OK(blx_place(model, &request, &plan, &failure));
	cr_assert_str_eq(blx_place_plan_node(plan), "b");
	blx_place_plan_free(plan);
	request.constraints = NULL;
	cr_assert_eq(blx_place(model, &request, &plan, &failure), BLX_EINVAL);

	cr_assert_eq(blx_place_model_add_use(model, "b", &use), 0);
	OK(blx_place_what_if(model, lost, 1, BLX_PLACE_FIRST_FIT, &moves, &failure));
	cr_assert_eq(blx_place_moves_at(moves, 0, &move), 0);
	cr_assert_null(move.to, "a has no such disk");
	blx_place_moves_free(moves);
	blx_place_model_destroy(model);
}

Test(records, nodes_of_the_program_take_reservations, .init = members_begin, .fini = members_finish)
{
	blx_place_request request = {sizeof request, "db", NULL, 1, 1, 0, &on_ssd, 1};
	blx_client *client = members[0].client;
	char node[BLX_NAME_MAX];
	uint64_t lease = 0;

	OK(blx_record_put(client, BLX_RECORD_NODE, "a", &plain, LONG_MS, NULL, &failure));
	OK(blx_record_put(client, BLX_RECORD_NODE, "b", &plain, LONG_MS, NULL, &failure));
	OK(blx_record_put(client, BLX_RECORD_NODE, "b", &fast, LONG_MS, NULL, &failure));
	OK(blx_record_get(client, BLX_RECORD_NODE, "b", 1, LONG_MS, &any, NULL, &failure));
	cr_assert_arr_eq(&any.node, &fast, sizeof fast);
	OK(blx_lease_grant(client, 10 * LONG_MS, NULL, LONG_MS, &lease, &failure));
	OK(blx_reserve(client, &request, lease, LONG_MS, node, &failure));
	cr_assert_str_eq(node, "b");

	member_put(&members[0], "/:nodes/c", "{}");
	OK(blx_record_put(client, BLX_RECORD_NODE, "c", &plain, LONG_MS, NULL, &failure));
}

static int cas(const blx_vm *expect, const char *fields, const blx_vm *vm)
{
	return blx_record_cas(
		members[0].client, BLX_RECORD_VM, "v", expect, fields, vm, LONG_MS, NULL, &failure);
}

Test(records, only_the_named_fields_are_compared, .init = members_begin, .fini = members_finish)
{
	static const blx_vm first = {.cpu = 1, .memory = 2};
	static const blx_vm second = {.cpu = 1, .memory = 3, .group = "g"};
	blx_client *client = members[0].client;
	uint64_t written = 0;
	uint64_t read = 0;

	OK(blx_record_put(client, BLX_RECORD_VM, "v", &first, LONG_MS, &written, &failure));
	OK(blx_record_get(client, BLX_RECORD_VM, "v", 1, LONG_MS, &any, &read, &failure));
	cr_assert(read == written && any.vm.memory == 2);
	cr_assert_eq(cas(&second, "cpu,memory", &second), BLX_ECONFLICT);
	OK(cas(&second, "state,cpu", &second));
	cr_assert_eq(cas(&first, "group", &first), BLX_ECONFLICT, "a default is compared too");
	cr_assert_eq(cas(&first, "colour", &first), BLX_EINVAL);
	cr_assert_eq(failure.outcome, BLX_NOT_APPLIED);
	cr_assert_eq(blx_record_get(client, BLX_RECORD_VM, "a/b", 0, 0, &any, NULL, &failure),
		BLX_EINVAL);

	member_put(&members[0], "/:placement/p", "n1");
	OK(blx_record_get(client, BLX_RECORD_PLACEMENT, "p", 1, LONG_MS, &any, NULL, &failure));
	cr_assert_str_eq(((const blx_placement *)&any)->node, "n1");
}

static void on_progress(
	const char *name, const blx_service *service, const blx_migration *migration, void *data)
{
	*(int64_t *)data = migration == NULL ? service->cpu : -1;
}

Test(records, a_wait_shows_the_service_as_a_struct, .init = members_begin, .fini = members_finish)
{
	int64_t cpu = 0;
	blx_service_opts opts = {sizeof opts, LONG_MS, 1, NULL, on_progress, &cpu};

	any.service.cpu = 500;
	OK(blx_service_define(members[0].client, "web", &any.service, LONG_MS, &failure));
	cr_assert_eq(blx_service_start(members[0].client, "web", &opts, &failure), BLX_ENOPLACE);
	cr_assert_eq(cpu, 500);
	OK(blx_service_stop(members[0].client, "web", &opts, &failure));
	OK(blx_record_get(
		members[0].client, BLX_RECORD_SERVICE, "web", 1, LONG_MS, &any, NULL, &failure));
	cr_assert_str_eq(any.service.unit, "web.service");
	blx_record_clear(BLX_RECORD_SERVICE, &any);
}
