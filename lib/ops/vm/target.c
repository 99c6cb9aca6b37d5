/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a predicted failover that only the hosts know: whether they could boot a VM. */
#include "ops/vm/call.h"

#include <stdio.h>

struct search {
	blx_client *client; /* borrowed, like the strings */
	const char *name;
	const char *first; /* the node that placement has chosen */
	uint32_t timeout_ms;
	blx_vm_site site;
};

void blx_vm_site_init(blx_vm_site *site)
{
	if (site != NULL) {
		*site = (blx_vm_site)BLX_VM_SITE_INIT;
	}
}

/* Makes the node the result, unless its host refuses the VM. */
static bool try_node(struct search *search, const char *node)
{
	blx_vm_site *site = &search->site;
	blx_error cause = BLX_ERROR_INIT;
	char *text = NULL;
	int rv = blx_service_can_run(
		search->client, search->name, node, search->timeout_ms, &text, &cause);

	if (rv != BLX_ENOPLACE) {
		(void)snprintf(site->node, sizeof site->node, "%s", node);
	} else if (text != NULL && node == search->first) {
		(void)snprintf(site->why, sizeof site->why, "cannot boot it: %.*s",
			(int)strcspn(text, "\n"), text);
	}
	if (rv != 0 && rv != BLX_ENOPLACE) {
		(void)snprintf(site->hint, sizeof site->hint,
			"%.64s has not said whether it could boot %.64s: %.300s", node,
			search->name, cause.message);
	}
	blx_free(text);
	return rv != BLX_ENOPLACE;
}

static int try_others(
	struct search *search, const blx_place_model *model, const blx_record *vm, blx_error *error)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_verdict verdict = {.size = sizeof verdict};
	blx_place_plan *plan = NULL;
	char *constraints = NULL;
	int64_t score = INT64_MIN;
	int rv = blx__vm_place_request(search->name, vm, &request, &constraints, error);

	rv = rv != 0 ? rv : blx_place(model, &request, &plan, error);
	for (size_t i = 0; plan != NULL && blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (verdict.fits && verdict.score > score &&
			strcmp(verdict.node, search->first) != 0 &&
			try_node(search, verdict.node)) {
			score = verdict.score;
		}
	}
	blx_place_plan_free(plan);
	blx_free(constraints);
	return rv == BLX_ENOPLACE ? 0 : rv;
}

int blx_vm_find_target(blx_client *client, const char *name, const blx_place_model *model,
	const char *node, uint32_t timeout_ms, blx_vm_site *ret_site, blx_error *error)
{
	struct search search = {client, name, node, timeout_ms, BLX_VM_SITE_INIT};
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};
	blx_record *vm = NULL;
	int rv;

	BLX__ENTER(error);
	if (model == NULL || node == NULL || ret_site == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "find a target: model, node or ret_site is NULL");
	}
	rv = BLX__OUT_CHECK(ret_site, BLX_VM_SITE_INIT, error);
	rv = rv != 0 ? rv : blx_record_get(client, BLX_RECORD_VM, name, &opts, &vm, error);
	if (rv == 0 && !try_node(&search, node)) {
		rv = try_others(&search, model, vm, error);
	}
	if (rv == 0) {
		BLX__OUT(ret_site, &search.site);
	}
	blx_record_free(vm);
	return blx__error_leave(rv, error);
}
