/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/vm/vm_storage.h"

#include "support/test.h"

#include <string.h>

static struct blx__vm vm;
static struct blx__service service;

static bool says(const char *node, const char *flag)
{
	json_t *request = blx__vm_storage_request(&vm, node);
	const json_t *value = json_object_get(json_object_get(request, "storage"), flag);
	bool is = json_is_true(value);

	cr_assert(json_is_boolean(value));
	json_decref(request);
	return is;
}

Test(vm_storage, a_first_start_may_create_volumes_and_a_failover_may_not)
{
	vm = (struct blx__vm){.wanted = BLX_SERVICE_RUNNING, .phase = BLX__VM_STARTING, .epoch = 1};
	service = (struct blx__service){.seen = BLX_SERVICE_UNKNOWN};
	blx__vm_storage_adopt(&vm, &service);
	cr_assert(says("a", "may_create"));

	service = (struct blx__service){.seen_node = "a", .seen = BLX_SERVICE_RUNNING};
	blx__vm_storage_adopt(&vm, &service);
	vm.phase = BLX__VM_STARTED;

	cr_assert(says("a", "may_create") && says("a", "is_last"));
	cr_assert(!says("b", "may_create") && !says("b", "is_last"));
}

Test(vm_storage, a_vm_of_an_earlier_release_belongs_to_its_last_node_and_gets_no_new_volume)
{
	vm = (struct blx__vm){.wanted = BLX_SERVICE_RUNNING, .phase = BLX__VM_STARTING, .epoch = 7};
	service = (struct blx__service){.seen_node = "a", .seen = BLX_SERVICE_STOPPED};
	blx__vm_storage_adopt(&vm, &service);

	service = (struct blx__service){.seen_node = "b", .seen = BLX_SERVICE_STOPPED};
	blx__vm_storage_adopt(&vm, &service); /* after a start that b has refused */

	cr_assert(says("a", "is_last") && !says("b", "is_last") && !says("a", "may_create"));
}

Test(vm_storage, such_a_vm_of_a_backup_belongs_to_no_host_of_the_new_cluster)
{
	vm = (struct blx__vm){.wanted = BLX_SERVICE_RUNNING, .phase = BLX__VM_STARTING, .epoch = 7};
	service = (struct blx__service){.seen_node = "a@former", .seen = BLX_SERVICE_STOPPED};
	blx__vm_storage_adopt(&vm, &service);

	cr_assert(!says("a", "is_last") && !says("b", "is_last") && !says("a", "may_create"));
}

Test(vm_storage, without_a_record_only_a_running_guest_shows_its_node)
{
	vm = (struct blx__vm){.wanted = BLX_SERVICE_RUNNING,
		.state = BLX_VM_RUNNING,
		.host_node = "a",
		.phase = BLX__VM_STARTED};
	cr_assert(says("a", "is_last"));

	vm.state = BLX_VM_STARTING;

	cr_assert_not(says("a", "is_last"));
}

Test(vm_storage, other_disks_end_a_tie_but_the_last_node_is_remembered)
{
	static struct blx__vm before;

	before = (struct blx__vm){.storage = {.node = "a", .tie = "why", .run = 3}};
	vm = before;
	vm.memory = 5;
	blx__vm_storage_redefine(&before, &vm);
	cr_assert_str_eq(blx__vm_pinned_node(&vm), "a");

	vm.scratch_count = 1;
	blx__vm_storage_redefine(&before, &vm);

	cr_assert_str_eq(blx__vm_pinned_node(&vm), "");
	cr_assert_str_eq(vm.storage.node, "a");
	cr_assert_eq(vm.storage.run, 0);
}
