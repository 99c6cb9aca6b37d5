/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_storage.h"

#include "ops/doctor/findings_late_writes.h"
#include "ops/doctor/survey.h"

#include <string.h>

static bool has_local_disk(const json_t *vm, const char *path)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(vm, "disks"), i, disk)
	{
		if (strcmp(blx__field_string(disk, "path"), path) == 0) {
			return !json_is_true(json_object_get(disk, "shared"));
		}
	}
	return false;
}

/* Local disks are the operator's choice, so they matter only when the VM should leave its home. */
void blx__findings_check_storage(struct exam *exam, const char *name, const json_t *vm)
{
	const json_t *storage = json_object_get(vm, "storage");
	const char *home = blx__field_string(vm, "home");
	const json_t *node = json_object_get(json_object_get(exam->survey, "nodes"), home);
	bool is_draining = json_is_true(json_object_get(node, "draining"));

	if (blx__field_string(storage, "tie")[0] != '\0') {
		blx__exam_add(exam, WARNING, VM_UNDECLARED, "the VM %s cannot leave %s: %s", name,
			blx__field_string(storage, "node"), blx__field_string(storage, "tie"));
	} else if (has_local_disk(vm, ".")) {
		blx__exam_add(exam, WARNING, VM_UNKNOWN,
			"the VM %s cannot leave %s: its runner is not understood", name, home);
	} else if (strcmp(blx__field_string(vm, "wanted"), "Running") == 0 &&
		   (is_draining || strcmp(blx__field_string(node, "health"), "Failed") == 0)) {
		blx__exam_add(exam, WARNING, VM_LOCAL,
			"the VM %s cannot leave %s, which %s: it has local disks", name, home,
			is_draining ? "drains" : "has failed");
	}
	blx__findings_check_late_disks(exam, name, vm);
}
