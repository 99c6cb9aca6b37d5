/* SPDX-License-Identifier: Apache-2.0 */
/* Calls the modules of a member, and stands in for those that it lacks. */
#include "cluster/member/impl.h"
#include "cluster/serve/forward.h"
#include "cluster/shard/scheduling.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <jansson.h>

void blx__node_add_module(struct blx__node *node, struct blx__module *module)
{
	struct blx__module **last = &node->modules;

	PRE(node->server == NULL); /* the member has not begun */
	PRE(module->next == NULL);

	while (*last != NULL) {
		last = &(*last)->next;
	}
	*last = module;
	node->has_scheduler = node->has_scheduler || module->ops->has_scheduler;
}

struct blx__module *blx__node_find_module(struct blx__node *node, const struct blx__module_ops *ops)
{
	blx__modules_foreach (module, node) {
		if (module->ops == ops) {
			return module;
		}
	}
	return NULL;
}

const struct blx__drain_calls *blx__node_drain_calls(struct blx__node *node)
{
	blx__modules_foreach (module, node) {
		if (module->ops->drain_calls != NULL) {
			return module->ops->drain_calls;
		}
	}
	return NULL;
}

struct blx__group *blx__node_group(struct blx__node *node)
{
	return node->group;
}

uint64_t blx__node_uploads(const struct blx__node *node)
{
	return node->channels.uploads;
}

const char *blx__node_vm_socket(const struct blx__node *node)
{
	return node->channels.vm_socket;
}

/* Without a scheduler nobody hears the reports of the hosts. */
bool blx__modules_are_halted(void *data)
{
	struct blx__node *node = data;

	blx__modules_foreach (module, node) {
		if (module->ops->is_halted != NULL && !module->ops->is_halted(module)) {
			return false;
		}
	}
	return node->has_scheduler || !blx__scheduling_is_needed(&node->shards);
}

bool blx__modules_are_idle(struct blx__node *node)
{
	blx__modules_foreach (module, node) {
		if (module->ops->is_idle != NULL && !module->ops->is_idle(module)) {
			return false;
		}
	}
	return true;
}

void blx__modules_add_status(struct blx__node *node, json_t *root)
{
	json_t *names = json_array();

	blx__modules_foreach (module, node) {
		if (module->ops->name[0] != '\0') {
			(void)json_array_append_new(names, json_string(module->ops->name));
		}
		if (module->ops->status != NULL) {
			module->ops->status(module, root);
		}
	}
	(void)json_object_set_new(root, "modules", names);
}

void blx__node_release_program(struct blx__node *node)
{
	blx__modules_foreach (module, node) {
		if (module->ops->release_program != NULL) {
			module->ops->release_program(module);
		}
	}
}

void blx__modules_free(struct blx__node *node)
{
	while (node->modules != NULL) {
		struct blx__module *module = node->modules;

		node->modules = module->next;
		module->ops->free(module);
	}
}

/* ---- operations ------------------------------------------------------------------ */

static const struct blx__module_operation *find_operation(
	struct blx__node *node, unsigned op, struct blx__module **ret_module)
{
	blx__modules_foreach (module, node) {
		for (size_t i = 0; i < module->ops->operations_count; i++) {
			if (module->ops->operations[i].op == op) {
				*ret_module = module;
				return &module->ops->operations[i];
			}
		}
	}
	return NULL;
}

void blx__modules_lead(struct blx__node *node, struct blx__request *request)
{
	struct blx__module *module;
	const struct blx__module_operation *operation = find_operation(node, request->op, &module);

	if (operation != NULL) {
		operation->lead(module, request);
	} else {
		blx__request_fail(request, BLX_EBUSY,
			"%s leads and has no scheduler; it hands leadership to a voter that has "
			"one",
			node->identity.name);
	}
}

/* The body of each such request names a member first. A client may send it through any other. */
static void forward_or_refuse(struct blx__node *node, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *name = NULL;

	if (request->op == BLX__OP_RELEASE) {
		(void)blx__fresh_get(&reader);
	}
	name = blx__get_text(&reader, BLX__NAME_LEN_MAX);
	if (name == NULL || !blx__reader_ok(&reader)) {
		blx__request_fail(request, BLX_EPROTO, "%s: the request is malformed",
			blx__op_row(request->op)->name);
	} else if (!blx__forward_to(node->group, request, name)) {
		blx__request_fail(request, BLX_ENOSYS, "%s runs no services", name);
	}
}

void blx__modules_answer(struct blx__node *node, struct blx__request *request)
{
	struct blx__module *module;
	const struct blx__module_operation *operation = find_operation(node, request->op, &module);

	if (operation != NULL) {
		operation->answer(module, request);
	} else {
		forward_or_refuse(node, request);
	}
}
