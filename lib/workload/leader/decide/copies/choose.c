/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/texts.h"
#include "placement/place.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/driver_name.h"

#include <stdio.h>

int blx__copies_compare_nodes(const struct blx__copies *copies, size_t a, size_t b)
{
	const struct blx__copies_node *nodes = copies->nodes;

	if (nodes[a].copies != nodes[b].copies) {
		return (int)nodes[a].copies - (int)nodes[b].copies;
	}
	return (int)nodes[nodes[a].zone].zone_copies - (int)nodes[nodes[b].zone].zone_copies;
}

bool blx__copies_is_one_per_node(const struct blx__copies *copies, int role)
{
	return copies->record.is_on_each_node ||
	       blx__template_is_one_per_node(&copies->templates[role]);
}

/* A copy that has stopped still names the unit, so its record must be gone too. */
static bool is_open(
	const struct blx__copies *copies, int role, size_t node, const struct blx__copy *replaced)
{
	unsigned freed = replaced != NULL && replaced->node == node;

	if (copies->nodes[node].lacks_unit[role]) {
		return false;
	}
	if (copies->record.is_on_each_node && replaced != NULL) {
		return freed > 0;
	}
	return copies->nodes[node].records == freed || !blx__copies_is_one_per_node(copies, role);
}

static bool is_sound(const struct blx__copies *copies, int role, size_t node)
{
	return !copies->nodes[node].has_failed[role] && !copies->nodes[node].has_unhealthy[role];
}

/* Returns a negative number if the first node is the better one for a new copy. */
static int compare_for(const struct blx__copies *copies, int role, size_t a, size_t b)
{
	int order = copies->nodes[a].has_failed[role] - copies->nodes[b].has_failed[role];

	return order != 0 ? order : blx__copies_compare_nodes(copies, a, b);
}

static size_t best_of(const struct blx__copies *copies, const blx_place_plan *plan, int role,
	const struct blx__copy *replaced, bool must_be_sound)
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	size_t best = BLX__NO_NODE;
	int64_t score = 0;

	for (size_t i = 0; i < copies->model->nodes_count; i++) {
		int order = best == BLX__NO_NODE ? -1 : compare_for(copies, role, i, best);

		if (order <= 0 && is_open(copies, role, i, replaced) &&
			(!must_be_sound || is_sound(copies, role, i)) &&
			blx_place_plan_at(plan, i, &verdict) == 0 && verdict.fits &&
			(order < 0 || verdict.score > score)) {
			best = i;
			score = verdict.score;
		}
	}
	return best;
}

/* Returns whether the copy must wait for a node that is fetching its program. */
static bool note_lacks(struct blx__copies *copies, const blx_place_plan *plan, int role,
	const struct blx__copy *replaced)
{
	bool waits = false;

	for (size_t i = 0; plan->request.program[0] != '\0' && i < copies->model->nodes_count;
		i++) {
		waits |= is_open(copies, role, i, replaced) &&
			 (blx__copies_note_lack(copies, plan, role, i) ||
				 (replaced != NULL && replaced->node == i &&
					 blx__copy_awaits_own_node(copies, plan, role, replaced)));
	}
	return waits;
}

static size_t find_node(
	struct blx__copies *copies, int role, const struct blx__copy *replaced, bool must_be_sound)
{
	struct blx__place_request request = blx__place_request_of(
		replaced != NULL ? replaced->service->name : NULL, &copies->templates[role]);
	blx_place_plan *plan = NULL;
	size_t node = BLX__NO_NODE;

	request.ignores_units = true;
	request.ports = copies->ports[role];
	if (replaced != NULL) {
		blx__copies_count_on(copies, replaced->node, -1);
	}
	(void)blx__place(copies->model, &request, &plan, NULL);
	if (plan != NULL && !note_lacks(copies, plan, role, replaced) &&
		blx_place_plan_node(plan) != NULL) {
		node = best_of(copies, plan, role, replaced, must_be_sound);
	}
	if (replaced != NULL) {
		blx__copies_count_on(copies, replaced->node, 1);
	}
	blx_place_plan_free(plan);
	return node;
}

size_t blx__copies_find_node(struct blx__copies *copies, int role, const struct blx__copy *replaced)
{
	return find_node(copies, role, replaced, false);
}

size_t blx__copies_find_sound_node(struct blx__copies *copies, int role)
{
	return find_node(copies, role, NULL, true);
}

/* Names a node without a copy that would fit but for a port. False: there is none. */
static bool explain_port(struct blx__copies *copies, int role)
{
	struct blx__place_request request = blx__place_request_of(NULL, &copies->templates[role]);
	const blx_place_model *model = copies->model;
	char reason[BLX_PLACE_REASON_SIZE];
	blx_place_plan *plan = NULL;
	bool is_found = false;

	request.ignores_units = true;
	request.ports = copies->ports[role];
	(void)blx__place(model, &request, &plan, NULL);
	for (size_t i = 0; plan != NULL && !is_found && i < model->nodes_count; i++) {
		is_found = is_open(copies, role, i, NULL) &&
			   blx__plan_reasons(plan, &model->nodes[i]) == UINT64_C(1)
										<< BLX__REASON_PORT;
		if (is_found) {
			blx__plan_reason_text(plan, &model->nodes[i], BLX__REASON_PORT, reason);
			copies->why.reason = BLX_REASON_NO_PLACE;
			(void)snprintf(copies->why.text, sizeof copies->why.text,
				BLX__TEXT_NO_SUITABLE_NODES ": %.63s %.128s",
				blx__word_text(&model->words, model->nodes[i].name), reason);
		}
	}
	blx_place_plan_free(plan);
	return is_found;
}

/* Names the port that limits the deployment to a copy a node. False: no port does. */
static bool explain_own_port(struct blx__copies *copies, int role)
{
	const struct blx__service *template = &copies->templates[role];
	bool may_assign = !template->vm && blx__manager_driver(template->manager) == NULL &&
			  blx__deployment_address(&copies->record)[0] == '\0';
	const struct blx__port *port = template->ports;
	char remedy[128] = "add a node";

	while (port < template->ports + template->ports_count && port->number == 0) {
		port++;
	}
	if (port == template->ports + template->ports_count || copies->record.is_on_each_node) {
		return false;
	}
	if (may_assign && (template->unit[0] == '\0' || strstr(template->unit, "@.") != NULL)) {
		(void)snprintf(remedy, sizeof remedy,
			"make the port \"auto\" (--ports %s=auto), or add a node", port->name);
	}
	(void)snprintf(copies->why.text, sizeof copies->why.text,
		"each node that fits has a copy already, and two cannot share the port %s=%u; %s",
		port->name, (unsigned)port->number, remedy);
	return true;
}

void blx__copies_wait_for_capacity(struct blx__copies *copies, int role)
{
	/* The deployment's own copies have its ports too, which is no cause to report. */
	struct blx__hand hand = {.scene = copies->scene,
		.service = &copies->templates[role],
		.ignores_units = true,
		.ignores_ports = true};
	const char *text = "each node that fits has a copy already, or cannot run the unit";
	char node[BLX_NAME_SIZE];
	size_t i = 0;

	if (blx__copies_wait_for_program(copies, role)) {
		return;
	}
	copies->waits_for = BLX__WAITS_FOR_CAPACITY;
	copies->why_is_of_host = false;
	if (explain_port(copies, role) || !blx__hand_choose(&hand, NULL, node, &copies->why)) {
		return;
	}
	while (i < copies->model->nodes_count && copies->nodes[i].lacks_unit[role] == 0) {
		i++;
	}
	if (i < copies->model->nodes_count) {
		char lack[BLX__DETAIL_MAX / 2];

		copies->why_is_of_host = true;
		blx__unit_row_explain(copies->nodes[i].cause, lack, sizeof lack);
		(void)snprintf(copies->why.text, sizeof copies->why.text, "%s: %.63s %.120s", text,
			blx__word_text(&copies->model->words, copies->model->nodes[i].name), lack);
	} else if (!explain_own_port(copies, role)) {
		(void)snprintf(copies->why.text, sizeof copies->why.text, "%s", text);
	}
}
