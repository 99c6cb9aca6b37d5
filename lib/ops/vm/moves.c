/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/vm/moves.h"

#include "store/record/vm/vm_fit.h"

#include <stdio.h>
#include <stdlib.h>

struct prediction {
	const struct vm_call *call; /* borrowed, like the next two */
	const blx_record *vm;
	const json_t *runner;
	struct blx__host from; /* only the fields of struct blx__host_engines, also below */
	struct blx__host to;
	json_t *targets; /* owned */
};

static blx_read_opts read_opts(const struct vm_call *call)
{
	return (blx_read_opts){.size = sizeof(blx_read_opts), .timeout_ms = blx__vm_left_ms(call)};
}

static int read_report(const struct vm_call *call, const char *node, struct blx__host *ret_host)
{
	blx_read_opts opts = read_opts(call);
	blx_record *record = NULL;
	int rv = blx_record_get(call->client, BLX_RECORD_HOST, node, &opts, &record, NULL);
	json_t *list = rv == 0 ? blx__vm_get_json(record, "hypervisors") : NULL;

	if (rv != 0) {
		return rv;
	}
	ret_host->kvm = (int)blx_record_integer(record, "kvm");
	(void)snprintf(
		ret_host->processor, BLX_NAME_SIZE, "%s", blx_record_text(record, "processor"));
	ret_host->hypervisors_count = 0;
	for (size_t i = 0; i < json_array_size(list) && i < BLX__HYPERVISORS_MAX; i++) {
		(void)snprintf(ret_host->hypervisors[ret_host->hypervisors_count++], BLX_NAME_SIZE,
			"%s", json_string_value(json_array_get(list, i)));
	}
	json_decref(list);
	blx_record_free(record);
	return 0;
}

/* Returns the value of "moves"; NULL: the node cannot run the VM. */
static const char *predict(const struct prediction *prediction, char ret_why[BLX__DETAIL_MAX])
{
	const json_t *engine = json_object_get(prediction->runner, "engine");
	const char *cold = blx__field_string(prediction->runner, "cold");
	const struct blx__host *to = &prediction->to;
	struct blx__vm_needs needs = {.is_vm = true,
		.kvm = (int)blx_record_integer(prediction->vm, "kvm"),
		.hypervisor = (int)blx_record_integer(prediction->vm, "hypervisor")};
	bool gets_kvm = to->kvm == BLX__NODE_KVM_USABLE && !blx__field_is(engine, "kvm", "unused");

	if (blx__vm_fit_bars(blx__vm_fit(needs, blx__vm_support_of(to)))) {
		return NULL;
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", cold);
	if (cold[0] != '\0') {
		return "cold";
	}
	if (to->kvm == BLX__NODE_KVM_UNKNOWN || needs.kvm == BLX__GUEST_KVM_UNKNOWN) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s",
			to->kvm == BLX__NODE_KVM_UNKNOWN
				? "it has not reported whether it has KVM"
				: "it is not known whether the guest has KVM");
		return "unknown";
	}
	return blx__vm_must_boot(
		       &(struct blx__vm_transfer){.from_kvm = needs.kvm,
			       .to_kvm = gets_kvm ? BLX__GUEST_KVM_USED : BLX__GUEST_KVM_UNUSED,
			       .hypervisor = needs.hypervisor,
			       .passes_cpu = json_is_true(json_object_get(engine, "passes_cpu")),
			       .from = &prediction->from,
			       .to = to},
		       ret_why)
		       ? "cold"
		       : "live";
}

static int add_target(struct prediction *prediction, const char *node)
{
	char why[BLX__DETAIL_MAX];
	int rv = read_report(prediction->call, node, &prediction->to);
	const char *moves = rv == 0 ? predict(prediction, why) : NULL;

	if (moves == NULL) {
		return rv;
	}
	return json_array_append_new(
		       prediction->targets, json_pack("{s:s, s:s, s:o}", "node", node, "moves",
						    moves, "why", blx__json_escaped(why))) == 0
		       ? 0
		       : BLX_ENOMEM;
}

static int add_targets(struct prediction *prediction, const char *source)
{
	blx_read_opts opts = read_opts(prediction->call);
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	blx_place_request request;
	blx_place_model *model = NULL;
	blx_place_plan *plan = NULL;
	char *constraints = NULL;
	int rv = blx__vm_place_request(
		prediction->call->name, prediction->vm, &request, &constraints, NULL);

	rv = rv != 0 ? rv
		     : blx_place_model_read_for(
			       prediction->call->client, &request, &opts, &model, NULL);
	rv = rv != 0 ? rv : blx_place(model, &request, &plan, NULL);
	for (size_t i = 0; rv == 0 && blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (verdict.fits && strcmp(verdict.node, source) != 0) {
			rv = add_target(prediction, verdict.node);
		}
	}
	blx_place_plan_free(plan);
	blx_place_model_free(model);
	blx_free(constraints);
	return rv == BLX_ENOPLACE ? 0 : rv;
}

json_t *blx__vm_predict_moves(
	const struct vm_call *call, const blx_record *vm, const json_t *runner)
{
	const char *source = blx_record_text(vm, "host_node");
	struct prediction *prediction;
	json_t *targets;

	if (source[0] == '\0' || blx_record_text(vm, "home")[0] != '\0' ||
		blx__field_string(runner, "tie")[0] != '\0' ||
		(prediction = calloc(1, sizeof *prediction)) == NULL) {
		return NULL;
	}
	prediction->call = call;
	prediction->vm = vm;
	prediction->runner = runner;
	prediction->targets = targets = json_array();
	if (read_report(call, source, &prediction->from) != 0 ||
		add_targets(prediction, source) != 0) {
		json_decref(targets);
		targets = NULL;
	}
	free(prediction);
	return targets;
}
