/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of vmadmin.h, against one member in this process. The test answers for the hosts. */
#include "core/base/error.h"
#include "core/base/mem.h"
#include "support/test.h"
#include "unit/client/api/one.h"

#include <blixard/blixard-ops.h>
#include <stdio.h>
#include <string.h>

#define OK(call)     cr_assert_eq((call), 0, "%s", error.message)

#define RUNNER(more) "{\"hash\":\"v1\",\"memory\":64,\"runner_disks\":[\"a.img\"]" more "}"
#define OLD          ",\"ids\":[\"1:f:1:1:1\"]"
#define NEW          ",\"ids\":[\"1:f:2:2:2\"]"

static struct one one;
static blx_error error = BLX_ERROR_INIT;
static const char *runners[2]; /* of h0 and h1; NULL: the host is silent */
static char said[2048];
static blx_vm_import_opts opts;
static blx_record *vm;

int fake_inspect(blx_client *client, const char *name, const char *node, uint32_t timeout_ms,
	char **ret_json, blx_error *failure) __asm__("__wrap_blx_vm_inspect");
int fake_can_run(blx_client *client, const char *name, const char *node, uint32_t timeout_ms,
	char **ret_text, blx_error *failure) __asm__("__wrap_blx_service_can_run");
int fake_read_for(blx_client *client, const blx_place_request *request, const blx_read_opts *how,
	blx_place_model **ret_model, blx_error *failure) __asm__("__wrap_blx_place_model_read_for");

int fake_inspect(blx_client *client, const char *name, const char *node, uint32_t timeout_ms,
	char **ret_json, blx_error *failure)
{
	const char *runner = runners[strcmp(node, "h1") == 0];

	if (runner == NULL) {
		return blx__error_set(failure, BLX_ETIMEOUT, "silent");
	}
	*ret_json = blx__strdup(runner);
	return 0;
}

int fake_can_run(blx_client *client, const char *name, const char *node, uint32_t timeout_ms,
	char **ret_text, blx_error *failure)
{
	*ret_text = blx__strdup("no runner\nmore");
	return strcmp(node, "h0") == 0 ? BLX_ENOPLACE : 0;
}

/* In a model from the store, nothing fits on a node without a member. */
int fake_read_for(blx_client *client, const blx_place_request *request, const blx_read_opts *how,
	blx_place_model **ret_model, blx_error *failure)
{
	OK(blx_place_model_create(ret_model));
	for (size_t i = 0; i < 2; i++) {
		const char *name = i == 0 ? "h0" : "h1";
		blx_record *node = NULL;

		OK(blx_record_get(client, BLX_RECORD_HOST, name, how, &node, &error));
		OK(blx_place_model_add_node(*ret_model, name, node, &error));
		blx_record_free(node);
	}
	return 0;
}

static void on_notice(const char *text, void *data)
{
	(void)snprintf(said + strlen(said), sizeof said - strlen(said), "%s\n", text);
}

static void begin(void)
{
	static const char node[] = "{\"cpu\":1000,\"memory\":1000}";

	one_init(&one, false);
	OK(blx_put(one.client, "/:nodes/h0", node, strlen(node), NULL, NULL, &error));
	OK(blx_put(one.client, "/:nodes/h1", node, strlen(node), NULL, NULL, &error));
	opts = (blx_vm_import_opts){.size = sizeof opts,
		.timeout_ms = ONE_LONG_MS,
		.node = "h0",
		.on_notice = on_notice};
	runners[0] = runners[1] = RUNNER("");
}

static void end(void)
{
	blx_record_free(vm);
	one_finish(&one);
}

TestSuite(vm, .init = begin, .fini = end);

static void has(const char *text, const char *part)
{
	cr_assert_not_null(strstr(text, part), "%s lacks %s", text, part);
}

static void field_has(const char *field, const char *part)
{
	char *text = NULL;

	blx_record_free(vm);
	OK(blx_record_get(one.client, BLX_RECORD_VM, "db", NULL, &vm, &error));
	OK(blx_record_json(vm, field, &text, &error));
	has(text, part);
	blx_free(text);
}

static int import(const char *fields)
{
	opts.fields = fields;
	return blx_vm_import(one.client, "db", &opts, NULL, &error);
}

Test(vm, an_import_keeps_the_definition_and_a_declaration_only_the_home)
{
	blx_vm_site tie = BLX_VM_SITE_INIT;
	char *diff = NULL;

	OK(import("{\"priority\":7}"));
	OK(import("{\"memory\":32}"));
	field_has("priority", "7");
	field_has("memory", "32");
	cr_assert_eq(import("{\"state\":\"Running\"}"), BLX_EINVAL);
	cr_assert_eq(import("{\"disks\":5}"), BLX_EINVAL);
	cr_assert_eq(import("["), BLX_EINVAL);

	opts.node = NULL;
	opts.fields = "{\"disks\":[{\"path\":\"b.img\"}]}";
	OK(blx_vm_declare(one.client, "db", &opts, &diff, &error));

	has(diff, "priority");
	field_has("priority", "0");
	OK(blx_vm_find_tie(vm, &tie, &error));
	cr_assert_str_eq(tie.node, "h0");
	has(tie.why, "b.img");
	blx_free(diff);
}

Test(vm, a_new_record_gets_the_disks_of_the_last_run)
{
	runners[0] = RUNNER(OLD ",\"last_run_ms\":1");
	runners[1] = RUNNER(NEW ",\"last_run_ms\":2");
	opts.node = NULL;
	OK(import(NULL));
	field_has("home", "h1");
	field_has("storage", "2:2:2");

	runners[1] = NULL;
	OK(import("{\"home\":\"h0\"}"));
	field_has("storage", "2:2:2");

	opts.accept_disks = 1;
	OK(import(NULL));
	field_has("storage", "1:1:1");
}

Test(vm, disks_that_a_move_has_left_are_not_accepted_while_the_new_home_is_silent)
{
	runners[0] = RUNNER(OLD ",\"last_run_ms\":1,\"stale\":true");
	runners[1] = NULL;

	OK(import(NULL));

	field_has("storage", "{\"tracked\":true" OLD "}"); /* no node may boot or create it */
	has(said, "h1 does not answer");
}

Test(vm, a_newer_image_that_the_cluster_has_never_used_is_a_warning)
{
	runners[0] = RUNNER(OLD);
	runners[1] = RUNNER(NEW);

	OK(import(NULL));

	field_has("storage", "h0");
	has(said, "h1 has a newer image of db than h0");
}

Test(vm, an_upgrade_takes_the_runner_that_the_description_shows)
{
	blx_vm_upgrade_opts how = {.size = sizeof how, .timeout_ms = ONE_LONG_MS, .dry_run = 1};
	char *json = NULL;

	OK(import(NULL));
	runners[0] = "{\"hash\":\"v2\",\"key\":\"k\"}";
	OK(blx_vm_upgrade(one.client, &how, &error));
	field_has("config_hash", "v1");
	OK(blx_vm_describe(one.client, "db", vm, 0, &json, &error));
	has(json, "\"runner\":{\"hash\":\"v2\"}");
	blx_free(json);

	how.dry_run = 0;
	OK(blx_vm_upgrade(one.client, &how, &error));

	field_has("config_hash", "v2");
	how.names = (const char *[]){"d"};
	how.names_count = 1;
	cr_assert_eq(blx_vm_upgrade(one.client, &how, &error), BLX_ENOENT);
}

static void put(const char *path, const char *json)
{
	OK(blx_put(one.client, path, json, strlen(json), NULL, NULL, &error));
}

/* Describes a guest that runs on h0 with KVM, QEMU 8.2 and the processor p. */
static void targets_are(const char *kvm, const char *report_of_h1, const char *expected)
{
	char text[512];
	char *json = NULL;

	put("/:nodes/h0", "{\"cpu\":1000,\"memory\":1000,\"kvm\":\"Usable\",\"hypervisors\":["
			  "\"qemu 8.2.1\"],\"processor\":\"p\"}");
	(void)snprintf(text, sizeof text, "{\"cpu\":1000,%s}", report_of_h1);
	put("/:nodes/h1", text);
	(void)snprintf(text, sizeof text,
		"{\"memory\":64,\"wanted\":\"Running\",\"host_node\":\"h0\",\"kvm\":\"%s\","
		"\"hypervisor\":\"qemu\"}",
		kvm);
	blx_record_free(vm);
	OK(blx_record_create(BLX_RECORD_VM, text, strlen(text), &vm, &error));
	OK(blx_vm_describe(one.client, "db", vm, 0, &json, &error));
	has(json, expected);
	blx_free(json);
}

#define REPORT(kvm, hypervisor, processor)                                                         \
	"\"memory\":1000,\"kvm\":\"" kvm "\",\"hypervisors\":[\"" hypervisor                       \
	"\"],\"processor\":\"" processor "\""
#define MOVES(how, why) "\"targets\":[{\"node\":\"h1\",\"moves\":\"" how "\",\"why\":\"" why
#define NOWHERE         "\"targets\":[]"

Test(vm, the_reports_of_the_nodes_say_how_a_guest_moves)
{
	runners[0] = RUNNER(",\"engine\":{\"passes_cpu\":true}");
	targets_are("Used", REPORT("Usable", "qemu 10.0.2", "p"), MOVES("live", "\"}]"));
	targets_are("Used", REPORT("Usable", "qemu 7.2.22", "p"), MOVES("cold", "its qemu is 7.2"));
	targets_are("Used", REPORT("Usable", "qemu 8.2.1", "q"), MOVES("cold", "its processor"));
	targets_are("Used", REPORT("Unusable", "qemu 8.2.1", "p"), MOVES("cold", "it has no KVM"));
	targets_are("Lost", REPORT("Usable", "qemu 8.2.1", "p"), MOVES("cold", "it has KVM"));
	targets_are("Lost", REPORT("Unusable", "qemu 8.2.1", "q"), MOVES("live", ""));
	targets_are("Used", "\"memory\":1000", MOVES("unknown", "it has not reported"));

	targets_are("Required", REPORT("Unusable", "qemu 8.2.1", "p"), NOWHERE);
	targets_are("Used", REPORT("Usable", "firecracker 1.13.1", "p"), NOWHERE);
	targets_are("Used", "\"memory\":32", NOWHERE);

	runners[0] = RUNNER(",\"cold\":\"it has shares\"");
	targets_are("Used", REPORT("Usable", "qemu 8.2.1", "p"), MOVES("cold", "it has shares"));
}

Test(vm, a_host_that_cannot_boot_it_is_no_target)
{
	blx_vm_site to = BLX_VM_SITE_INIT;
	blx_place_model *model = NULL;

	OK(blx_place_model_create(&model));
	cr_assert_eq(blx_vm_find_target(one.client, "db", model, "h1", 0, &to, &error), BLX_ENOENT);
	OK(import(NULL));

	OK(blx_vm_find_target(one.client, "db", model, "h1", 0, &to, &error));
	cr_assert_str_eq(to.node, "h1");
	OK(blx_vm_find_target(one.client, "db", model, "h0", 0, &to, &error));
	cr_assert_str_eq(to.node, "");
	cr_assert_str_eq(to.why, "cannot boot it: no runner");
	blx_place_model_free(model);
}
