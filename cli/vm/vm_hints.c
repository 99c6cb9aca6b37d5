/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs for services and nodes print about VMs. */
#include "cli.h"

static void hint_tie(
	const struct ctx *ctx, const char *name, const blx_record *vm, const char *asked)
{
	blx_vm_site tie = BLX_VM_SITE_INIT;

	if (blx_vm_find_tie(vm, &tie, NULL) == 0 && tie.node[0] != '\0' &&
		strcmp(tie.node, asked) != 0) {
		hint(ctx, "%s runs only on %s: %s", name, tie.node, tie.why);
		hint(ctx, "to free it, %s", tie.hint);
	}
}

void vm_hint_tie(struct ctx *ctx, const char *asked)
{
	const blx_record *vm = ctx_record(ctx, BLX_RECORD_VM, ctx->args.words[0], READ_LATEST(ctx));

	if (vm != NULL) {
		hint_tie(ctx, ctx->args.words[0], vm, asked);
	}
}

void vm_hint_ties_at(struct ctx *ctx, const char *node)
{
	blx_list *list = NULL;

	(void)blx_list_children(ctx->client, "/:vms", NULL, &list, NULL);
	FOREACH_ENTRY (entry, list) {
		blx_record *vm = NULL;

		if (blx_record_create(BLX_RECORD_VM, entry.value, entry.value_len, &vm, NULL) ==
				0 &&
			strcmp(blx_record_text(vm, "host_node"), node) == 0) {
			hint_tie(ctx, entry.name, vm, "");
		}
		blx_record_free(vm);
	}
	blx_list_free(list);
}

void vm_check_moves(struct ctx *ctx, const blx_place_model *model, json_t *moves)
{
	FOREACH_ITEM (move, moves) {
		blx_vm_site to = BLX_VM_SITE_INIT;

		if (!status_flag(move, "moves") || status_text(move, "to")[0] == '\0' ||
			blx_vm_find_target(ctx->client, status_text(move, "name"), model,
				status_text(move, "to"), ctx->timeout_ms, &to, NULL) != 0) {
			continue;
		}
		if (to.hint[0] != '\0') {
			hint(ctx, "%s", to.hint);
		}
		if (to.node[0] == '\0') {
			(void)json_object_set(move, "nearest", json_object_get(move, "to"));
			(void)json_object_set_new(move, "why", out_json_text(to.why));
		}
		(void)json_object_set_new(
			move, "to", to.node[0] != '\0' ? json_string(to.node) : json_null());
	}
}
