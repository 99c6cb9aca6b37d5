/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/module.h"

#include "cluster/group/group.h"
#include "core/base/mem.h"
#include "systemd/member/release.h"
#include "store/request/op.h"
#include "systemd/units/allow_needs.h"
#include "systemd/units/data_gate.h"
#include "systemd/units/drivers.h"

#include <blixard/node.h>

static struct blx__service_module *service_of(struct blx__module *module)
{
	return blx__container_of(module, struct blx__service_module, module);
}

static void answer_release(struct blx__module *module, struct blx__request *request)
{
	blx__release_answer(&service_of(module)->migration->steward, request);
}

static void service_tick(struct blx__module *module)
{
	struct blx__service_module *service = service_of(module);
	struct blx__vmm *vmm = service->migration->steward.agent.vmm;

	blx__host_programs_tick(&service->programs, blx__node_uploads(service->node));
	if (vmm != NULL) {
		blx__vm_engines_tick(
			&service->engines, vmm, blx__group_now_ns(blx__node_group(service->node)));
	}
	if (service->engines.has_asked) {
		service->migration->overseer.engines = &service->engines.found;
	}
}

static bool service_stop(struct blx__module *module, void (*cb)(void *data), void *data)
{
	blx__vm_engines_stop(&service_of(module)->engines);
	blx__host_programs_stop(&service_of(module)->programs);
	return false;
}

static bool service_is_idle(struct blx__module *module)
{
	return blx__vmm_socket_idle(&service_of(module)->helper) &&
	       service_of(module)->data_helper.socket.streams == 0 &&
	       blx__host_programs_idle(&service_of(module)->programs);
}

static void service_free(struct blx__module *module)
{
	blx__host_programs_finish(&service_of(module)->programs);
	blx__units_destroy(service_of(module)->owned_units);
	blx__free(service_of(module));
}

static const struct blx__module_operation operations[] = {
	{.op = BLX__OP_RELEASE, .answer = answer_release},
};

static const struct blx__module_ops module_ops = {
	.name = "service",
	.operations = operations,
	.operations_count = sizeof operations / sizeof operations[0],
	.tick = service_tick,
	.stop = service_stop,
	.is_idle = service_is_idle,
	.free = service_free,
};

/* ---- what the store of programs needs of the member -------------------------------- */

static bool submit_for_program(void *data, struct blx__request *request)
{
	if (blx__group_is_ending(data)) {
		return false;
	}
	request->subject = blx__subject_of_member(blx__group_own_name(data));
	blx__group_submit(data, request);
	return true;
}

static void end_for_program(void *data)
{
	blx__group_submit_done(data);
}

static const char *get_peer(void *data, size_t index)
{
	const struct blx__members *members = blx__group_members(data);

	if (index >= members->count) {
		return NULL;
	}
	return blx__peers_connected(blx__group_info(data)->peers, members->list[index].id)
		       ? members->list[index].name
		       : "";
}

/* ---- creation ---------------------------------------------------------------------- */

struct blx__service_module *blx__service_add(struct blx__node *node)
{
	static const struct blx__program_member member = {
		submit_for_program, end_for_program, get_peer};
	struct blx__group *group = blx__node_group(node);
	struct blx__migration_module *migration = blx__migration_add(node);
	struct blx__service_module *service =
		migration != NULL ? blx__calloc(1, sizeof *service) : NULL;

	if (service != NULL) {
		service->module.ops = &module_ops;
		service->node = node;
		service->migration = migration;
		blx__host_programs_init(&service->programs, blx__group_env(group),
			blx__group_own_name(group), &member, group);
		blx__node_add_module(node, &service->module);
	}
	return service;
}

void blx__service_use_units(struct blx__service_module *service, struct blx__units *units)
{
	struct blx__steward *steward = &service->migration->steward;
	struct blx__group *group = blx__node_group(service->node);
	const char *vm_socket = blx__node_vm_socket(service->node);

	blx__steward_units(steward, units);
	blx__vmm_socket_init(&service->helper, blx__group_env(group),
		vm_socket != NULL ? vm_socket : BLX_VM_SOCKET,
		blx__group_info(group)->identity->address, service->migration_ports);
	steward->agent.vm_driver = &blx__driver_vm;
	steward->agent.find_unlisted = blx__allow_needs_first;
	steward->agent.vmm = &service->helper.vmm;
	blx__data_socket_init(&service->data_helper, blx__group_env(group), BLX__DATA_SOCKET);
	service->data_helper.address = blx__group_info(group)->identity->address;
	service->data_helper.ports = service->migration_ports;
	steward->agent.data_dirs = &service->data_helper.dirs;
}

void blx__service_use_programs(struct blx__service_module *service)
{
	service->migration->steward.agent.programs = &service->programs.store;
}
