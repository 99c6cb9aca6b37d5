/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/runners.h"

#include "ops/base/utc.h"
#include "ops/doctor/survey.h"

#include <string.h>

/* For all VMs of a host, so that its answer is in time. */
#define INSPECT_MS 3000

/* ---- on a host ------------------------------------------------------------------ */

static void add_runner(json_t *units, const char *name, const json_t *vm, const char *inspection)
{
	json_t *found = json_loads(inspection, 0, NULL);
	bool is_forced = json_is_true(json_object_get(vm, "forced"));

	if (json_object_get(units, name) == NULL) {
		(void)json_object_set_new(units, name, json_object());
	}
	(void)json_object_set_new(json_object_get(units, name), "runner",
		json_pack("{s:s, s:s, s:s, s:b}", "hash", blx__field_string(found, "hash"),
			"booted", blx__field_string(found, "booted"), "defined",
			is_forced ? "" : blx__field_string(vm, "config_hash"), "has_home",
			blx__field_string(vm, "home")[0] != '\0'));
	json_decref(found);
}

void blx__runners_add(blx_client *client, const char *node, json_t *units)
{
	int64_t until_ms = blx__utc_now_ms() + INSPECT_MS;
	json_t *vms = json_object();
	const char *name;
	json_t *vm;

	(void)blx__survey_records(client, BLX_RECORD_VM, "/:vms", vms, NULL);
	json_object_foreach(vms, name, vm)
	{
		int64_t left_ms = until_ms - blx__utc_now_ms();
		char *text = NULL;
		int rv = BLX_ETIMEOUT;

		if (left_ms > 0 && strcmp(blx__field_string(vm, "wanted"), "Running") == 0) {
			rv = blx_vm_inspect(client, name, node, (uint32_t)left_ms, &text, NULL);
		}
		if (rv == 0 || rv == BLX_ENOENT) {
			add_runner(units, name, vm, rv == 0 ? text : "{}");
		}
		blx_free(text);
	}
	json_decref(vms);
}

/* ---- findings ------------------------------------------------------------------- */

static bool may_boot(const json_t *runner)
{
	const char *hash = blx__field_string(runner, "hash");
	const char *defined = blx__field_string(runner, "defined");

	return hash[0] != '\0' && (defined[0] == '\0' || strcmp(defined, hash) == 0);
}

static void check_owner(struct exam *exam, const char *name, const char *node, const json_t *runner)
{
	const char *hash = blx__field_string(runner, "hash");
	const char *booted = blx__field_string(runner, "booted");

	if (!may_boot(runner)) {
		blx__exam_add(exam, WARNING, RUNNER,
			"the cluster cannot boot the VM %s again on %s: its runner there is %s, "
			"not %s",
			name, node, hash[0] != '\0' ? hash : "missing",
			blx__field_string(runner, "defined"));
	} else if (booted[0] != '\0' && strcmp(booted, hash) != 0) {
		blx__exam_add(exam, WARNING, RUNNER,
			"restart pending: the VM %s runs on an older runner than %s has", name,
			node);
	}
}

/* A node without any runner is worth a finding only if the VM could go nowhere else, and no
 * constraint suggests that this is meant. */
static void check_vm(struct exam *exam, const char *name, const json_t *service)
{
	const char *owner = blx__field_string(service, "owner");
	bool is_copy = json_is_true(json_object_get(service, "is_copy"));
	const char *differs = NULL;
	size_t others = 0;
	size_t able = 0;
	const char *node;
	json_t *units;

	json_object_foreach(json_object_get(exam->survey, "units"), node, units)
	{
		const json_t *runner = json_object_get(json_object_get(units, name), "runner");

		if (runner != NULL && strcmp(node, owner) == 0) {
			check_owner(exam, name, node, runner);
		} else if (runner != NULL && !is_copy &&
			   !json_is_true(json_object_get(runner, "has_home"))) {
			others++;
			able += may_boot(runner);
			if (!may_boot(runner) && blx__field_string(runner, "hash")[0] != '\0') {
				differs = differs != NULL ? differs : node;
			}
		}
	}
	if (able == 0 && others > 0 &&
		(differs != NULL ||
			json_array_size(json_object_get(service, "constraints")) == 0)) {
		blx__exam_add(exam, WARNING, RUNNER,
			"the VM %s cannot fail over: no other node has the runner of its "
			"definition",
			name);
	} else if (differs != NULL) {
		blx__exam_add(exam, WARNING, RUNNER,
			"the VM %s can fail over to %zu of %zu nodes: %s has another runner", name,
			able, others, differs);
	}
}

void blx__findings_check_runners(struct exam *exam, const char *name, const json_t *service)
{
	if (json_is_true(json_object_get(service, "vm"))) {
		check_vm(exam, name, service);
	}
}

void blx__findings_check_kvm(struct exam *exam, const char *name, const json_t *vm)
{
	const char *node = blx__field_string(vm, "host_node");

	if (node[0] != '\0' && blx__field_is(vm, "kvm", "Lost")) {
		blx__exam_add(exam, WARNING, VM_EMULATED,
			"the VM %s has had KVM, and is emulated on %s", name, node);
	}
}
