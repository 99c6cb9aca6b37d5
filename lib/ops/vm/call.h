/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a public call about one VM, and the requests that such calls share. */
#ifndef BLX_OPS_VM_CALL_H
#define BLX_OPS_VM_CALL_H

#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/timeout.h"

#include <blixard/blixard.h>
#include <blixard/vmadmin.h>

/* All pointers are borrowed. */
struct vm_call {
	blx_client *client;
	const char *name;
	int64_t deadline_ms;
	void (*on_notice)(const char *text, void *data); /* may be NULL */
	void *data;
};

static inline uint32_t blx__vm_left_ms(const struct vm_call *call)
{
	return blx__timeout_left(call->deadline_ms);
}

__attribute__((format(printf, 2, 3))) void blx__vm_notice(
	const struct vm_call *call, const char *format, ...);

/* Returns BLX_ENOMEM. */
int blx__vm_no_memory(blx_error *error);

/* Reads the record of that kind and of the VM's name, linearizably. */
int blx__vm_read(const struct vm_call *call, int kind, blx_record **ret_record, blx_error *error);

int blx__vm_own_node(const struct vm_call *call, char ret_node[BLX_NAME_SIZE], blx_error *error);

/* Returns what the node says about the runner. node "": the client's member. */
int blx__vm_ask_runner(
	const struct vm_call *call, const char *node, json_t **ret_runner, blx_error *error);

/* field NULL: all fields. The first returns a new reference, or NULL without memory. */
json_t *blx__vm_get_json(const blx_record *vm, const char *field);
int blx__vm_set_json(blx_record *vm, const char *field, const json_t *value, blx_error *error);

/* The request borrows from name, vm and *ret_constraints. Free the last with blx_free(). */
int blx__vm_place_request(const char *name, const blx_record *vm, blx_place_request *ret_request,
	char **ret_constraints, blx_error *error);

bool blx__vm_is_stopped(const blx_record *vm);

#endif
