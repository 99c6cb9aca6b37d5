/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A copy is a service that the leader makes from the template of a deployment
 * (deployment/deployment.h). It has the name DEPLOYMENT.NUMBER. Its definition and its node never
 * change: the leader replaces it by another copy instead.
 *
 * A copy of a VM also has the record of a VM, with addresses of its own. It runs in the directory
 * and the unit that are named after the deployment, so a node has at most one. Pure.
 */
#ifndef BLX_RECORD_COPY_H
#define BLX_RECORD_COPY_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* Requires both fields, because a client of an earlier version may have stored either. */
static inline bool blx__service_is_copy(const struct blx__service *service)
{
	return service->copy_digest != 0 && service->copy_of[0] != '\0';
}

static inline bool blx__vm_is_copy(const struct blx__vm *vm)
{
	return vm->copy_digest != 0 && vm->copy_of[0] != '\0';
}

/* Returns the name that the VM's directory and unit have. */
const char *blx__vm_machine(const char *name, const struct blx__vm *vm);

/* Returns why copies of the VM would share something, as a constant; NULL: they would not. */
const char *blx__vm_template_fault(const struct blx__vm *vm);

/* Turns the result of blx__deployment_vm() into the record that goes with a new copy's service. */
void blx__copy_make_vm(struct blx__vm *vm, const struct blx__service *copy);

/* Returns whether the service's name begins like those of the deployment's copies. */
bool blx__copy_name_is_of(const char *service, const char *deployment);

void blx__copy_name(const char *deployment, unsigned number, char ret_name[BLX_NAME_SIZE]);

/* Returns the number in the name of a copy. */
unsigned long blx__copy_number(const char *name);

/* Returns the node that the copy is pinned to; empty: the record is not as the leader made it. */
const char *blx__copy_node(const struct blx__service *copy);

/* Returns whether a node can run only one copy, because all have the same unit or ports. */
bool blx__template_is_one_per_node(const struct blx__service *template);

/* Returns whether a host that cannot run one template's unit cannot run the other's either. */
bool blx__template_runs_same(const struct blx__service *a, const struct blx__service *b);

/* Turns a template of blx__deployment_template() into the record of a new copy. */
void blx__copy_make(
	struct blx__service *service, unsigned number, const char *node, int64_t time_ns);

#endif
