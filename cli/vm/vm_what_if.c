/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a predicted failover that only the hosts know: whether they could boot a VM. */
#include "cli.h"
#include "vms.h"

/* A node that does not answer refuses nothing. ret_why may be NULL. */
static bool refuses(struct ctx *ctx, const char *name, const char *node, json_t **ret_why)
{
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;
	int rv;

	ctx_restart(ctx);
	rv = blx_service_can_run(ctx->client, name, node, ctx_left_ms(ctx), &text, &error);
	if (rv == BLX_ENOPLACE && text != NULL && ret_why != NULL) {
		*ret_why = json_sprintf("cannot boot it: %.*s", (int)strcspn(text, "\n"), text);
	} else if (rv != 0 && rv != BLX_ENOPLACE) {
		hint(ctx, "%s has not said whether it could boot %s: %s", node, name,
			error.message);
	}
	blx_free(text);
	return rv == BLX_ENOPLACE;
}

/* Returns the best node of the plan that could boot the VM; NULL: none. */
static const char *find_other(struct ctx *ctx, const blx_place_plan *plan, const json_t *move)
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	const char *best = NULL;
	int64_t score = 0;

	for (size_t i = 0; plan != NULL && blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (verdict.fits && (best == NULL || verdict.score > score) &&
			!status_is(move, "to", verdict.node) &&
			!refuses(ctx, status_text(move, "name"), verdict.node, NULL)) {
			best = verdict.node;
			score = verdict.score;
		}
	}
	return best;
}

static void check_move(
	struct ctx *ctx, const blx_place_model *model, const blx_record *vm, json_t *move)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_plan *plan = NULL;
	char *constraints = NULL;
	json_t *why = NULL;
	const char *other;

	request.name = status_text(move, "name");
	if (!refuses(ctx, request.name, status_text(move, "to"), &why)) {
		return;
	}
	(void)blx_record_json(vm, "constraints", &constraints, NULL);
	request.group = blx_record_text(vm, "group");
	request.cpu = blx_record_integer(vm, "cpu");
	request.memory = blx_record_integer(vm, "memory");
	request.constraints = constraints;
	(void)blx_place(model, &request, &plan, NULL);
	other = find_other(ctx, plan, move);
	if (other == NULL) {
		(void)json_object_set(move, "nearest", json_object_get(move, "to"));
		(void)json_object_set(move, "why", why);
	}
	(void)json_object_set_new(move, "to", other != NULL ? json_string(other) : json_null());
	json_decref(why);
	blx_place_plan_free(plan);
	blx_free(constraints);
}

void vm_check_moves(struct ctx *ctx, const blx_place_model *model, json_t *moves)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *vms = NULL;

	if (blx_list_children(ctx->client, "/:vms", NULL, &vms, NULL) != 0) {
		return;
	}
	for (size_t i = 0; blx_list_at(vms, i, &entry) == 0; i++) {
		for (size_t k = 0; entry.has_value && k < json_array_size(moves); k++) {
			json_t *move = json_array_get(moves, k);
			blx_record *vm = NULL;

			if (status_is(move, "name", entry.name) && status_flag(move, "moves") &&
				status_text(move, "to")[0] != '\0' &&
				blx_record_create(BLX_RECORD_VM, entry.value, entry.value_len, &vm,
					NULL) == 0) {
				check_move(ctx, model, vm, move);
			}
			blx_record_free(vm);
		}
	}
	blx_list_free(vms);
}
