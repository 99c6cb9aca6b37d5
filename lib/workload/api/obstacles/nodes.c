/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the nodes that a definition could have. A drain, a failure or a download ends by itself or
 * by another verb, so none is an obstacle. Each definition is compared with the capacity alone: the
 * leader may place new ones in any order. */
#include "workload/api/obstacles/inquiry.h"

#include "client/kit/deadline.h"
#include "core/base/mem.h"
#include "placement/lasting.h"
#include "store/record/deployment/copy.h"

#include <inttypes.h>
#include <stdio.h>

#define REASON(name) (UINT64_C(1) << BLX__REASON_##name)

/* ---- the model ------------------------------------------------------------------ */

static int64_t amount_of(const struct subject *subject, const char *field)
{
	return json_integer_value(json_object_get(subject->definition, field));
}

/* That reads all services. The capacity that is free now says little about a later start. */
static bool needs_uses(const struct inquiry *inquiry)
{
	bool needs = inquiry->is_of_all;

	for (size_t i = 0; !needs && i < inquiry->count; i++) {
		const struct subject *subject = &inquiry->subjects[i];
		bool has_amounts =
			amount_of(subject, "cpu") > 0 || amount_of(subject, "memory") > 0;
		bool runs = blx__definition_is_to_run(subject->definition);

		needs = !subject->is_kept &&
			((has_amounts && runs) || json_object_size(json_object_get(
							  subject->definition, "ports")) > 0);
	}
	return needs;
}

static bool is_changed(const struct inquiry *inquiry, const char *name)
{
	return json_object_get(json_object_get(inquiry->question, "services"), name) != NULL;
}

/* The copies of a changed deployment make way for their replacements. */
static void remove_changed(struct inquiry *inquiry, struct blx__plan_node *node)
{
	blx_place_model *model = inquiry->model;

	for (size_t i = node->uses_count; i-- > 0;) {
		char deployment[BLX_NAME_SIZE];
		char name[BLX_NAME_SIZE];

		(void)snprintf(
			name, sizeof name, "%s", blx__word_text(&model->words, node->uses[i].name));
		(void)snprintf(
			deployment, sizeof deployment, "%.*s", (int)strcspn(name, "."), name);
		if (is_changed(inquiry, name) || is_changed(inquiry, deployment)) {
			(void)blx__model_remove_use(model, node, name);
		}
	}
}

static void change_uses(struct inquiry *inquiry)
{
	for (size_t i = 0; i < inquiry->model->nodes_count; i++) {
		remove_changed(inquiry, &inquiry->model->nodes[i]);
	}
	for (size_t i = 0; i < inquiry->count; i++) {
		const struct subject *subject = &inquiry->subjects[i];
		struct blx__place_use use = {.name = subject->name,
			.cpu = amount_of(subject, "cpu"),
			.memory = amount_of(subject, "memory")};

		if (subject->owner[0] != '\0' &&
			blx__model_add_use(inquiry->model, subject->owner, &use) == BLX_ENOMEM) {
			blx__inquiry_note(inquiry, BLX_ENOMEM);
		}
	}
}

void blx__inquiry_read_model(struct inquiry *inquiry)
{
	uint32_t ms = inquiry->timeout_ms;
	int rv;

	if (inquiry->client == NULL || inquiry->error.code != 0 ||
		(inquiry->count == 0 && !inquiry->is_of_all)) {
		return;
	}
	rv = blx_place_model_create(&inquiry->model);
	rv = rv != 0 ? rv
		     : blx__model_read_nodes(inquiry->client, inquiry->consistency,
			       blx__until_ns(ms), inquiry->model);
	if (rv != 0) {
		blx_place_model_free(inquiry->model);
		inquiry->model = NULL;
	} else if (needs_uses(inquiry)) {
		rv = blx__model_read_uses(
			inquiry->client, inquiry->consistency, blx__until_ns(ms), inquiry->model);
		change_uses(inquiry);
	}
	blx__inquiry_note(inquiry, rv);
}

/* ---- one subject ---------------------------------------------------------------- */

/* Before its first host, a cluster says nothing about a definition. */
static bool has_hosts(const blx_place_model *model)
{
	for (size_t i = 0; model != NULL && i < model->nodes_count; i++) {
		if (!model->nodes[i].unmanned) {
			return true;
		}
	}
	return false;
}

static size_t count_needed(const struct subject *subject, const struct blx__service *service)
{
	const json_t *copies = json_object_get(subject->definition, "copies");
	size_t count = (size_t)json_integer_value(copies);

	if (copies == NULL || json_is_string(copies)) {
		return copies == NULL ? 1 : SIZE_MAX;
	}
	return count == 0 || service->vm || blx__template_is_one_per_node(service) ? count : 1;
}

/* One subject on the nodes. */
struct trial {
	struct inquiry *inquiry;
	struct subject *subject;
	blx_place_plan *plan; /* owned */
	json_t *excluded;     /* owned: obstacles that count only if no node is allowed */
	size_t allowed;
};

static void trial_add(
	struct trial *trial, json_t **list, size_t index, const char *kind, uint64_t reasons)
{
	struct inquiry *inquiry = trial->inquiry;
	char text[BLX_PLACE_REASON_SIZE];

	for (unsigned number = 0; number < 64; number++) {
		if ((reasons >> number & 1) != 0) {
			blx__plan_reason_text(
				trial->plan, &inquiry->model->nodes[index], number, text);
			blx__inquiry_add_on(inquiry, list, blx__inquiry_node(inquiry, index),
				blx__obstacle_create(trial->subject->name, kind, "%s%s", text,
					strcmp(kind, "overbooked") == 0
						? "; stop and start it, so that it gets another "
						  "node"
						: ""));
		}
	}
}

static bool is_elsewhere(const struct trial *trial, const char *node, uint64_t reasons)
{
	const struct subject *subject = trial->subject;
	const char *home = blx__string_at(subject->definition, "home");

	if (subject->target != NULL) {
		return strcmp(subject->target, node) != 0;
	}
	return (home[0] != '\0' && strcmp(home, node) != 0) ||
	       blx__plan_is_pinned_elsewhere(trial->plan, reasons);
}

/* A service that runs stays on its node, whatever it now takes there. */
static void trial_node(struct trial *trial, size_t index)
{
	struct subject *subject = trial->subject;
	const struct blx__plan_node *node = &trial->inquiry->model->nodes[index];
	const char *name = blx__inquiry_node(trial->inquiry, index);
	uint64_t reasons = blx__plan_reasons(trial->plan, node);
	uint64_t lasting = reasons & (blx__lasting_reasons(&trial->plan->request) | REASON(DATA));
	uint64_t lacks = (trial->plan->request.cpu > 0 ? reasons & REASON(CPU) : 0) |
			 (trial->plan->request.memory > 0 ? reasons & REASON(MEMORY) : 0);
	uint64_t port = subject->lacks_ports ? 0 : reasons & REASON(PORT);

	if (node->gone || is_elsewhere(trial, name, reasons)) {
		return;
	}
	if (lasting != 0) {
		trial_add(trial, &trial->excluded, index, "place",
			lasting | (subject->is_kept ? 0 : lacks | port));
		return;
	}
	subject->standings[index] = STANDING_ALLOWED;
	trial->allowed++;
	if (subject->is_kept) {
		return;
	}
	if (strcmp(subject->owner, name) == 0) {
		json_t *list = NULL;

		trial_add(trial, &list, index, "overbooked", lacks);
		blx__inquiry_note_json(trial->inquiry,
			list != NULL ? json_array_extend(trial->inquiry->obstacles, list) : 0);
		json_decref(list);
	} else if ((lacks | (reasons & REASON(PORT))) != 0) {
		subject->standings[index] |= STANDING_FULL;
		trial_add(trial, &subject->of_capacity, index, "place", lacks | port);
	}
}

/* A host cannot look into a program that it has yet to get, but it can check an absolute path. */
static void take_interpreter(const struct inquiry *inquiry, struct subject *subject)
{
	const char *path =
		blx__string_at(json_object_get(inquiry->question, "interpreters"), subject->name);
	struct blx__preflight_run *run = subject->run;

	subject->is_script =
		run->sha256[0] != '\0' && path[0] == '/' && strlen(path) < sizeof run->program;
	if (subject->is_script) {
		memset(run->program, 0, sizeof run->program);
		memcpy(run->program, path, strlen(path));
	}
}

void blx__obstacles_of_nodes(struct inquiry *inquiry, struct subject *subject)
{
	const struct blx__service *service = inquiry->service;
	struct blx__place_request request = blx__place_request_of(subject->name, service);
	struct trial trial = {.inquiry = inquiry, .subject = subject};

	if (!has_hosts(inquiry->model)) {
		return;
	}
	request.ignores_units = true;
	if (subject->target != NULL || request.data.cause != BLX__TIE_LOCAL) {
		request.data.cause = BLX__TIE_NONE;
	}
	if (blx__place(inquiry->model, &request, &trial.plan, NULL) == BLX_EINVAL) {
		return; /* an old record may have an incomplete constraint */
	}
	subject->nodes_needed = count_needed(subject, service);
	subject->standings = blx__calloc(inquiry->model->nodes_count, 1);
	if (!subject->is_kept && blx__preflight_applies(service)) {
		subject->run = blx__malloc(sizeof *subject->run);
	}
	if (subject->run != NULL) {
		blx__preflight_run_of(subject->name, service, subject->run);
		take_interpreter(inquiry, subject);
	}
	blx__inquiry_note(
		inquiry, trial.plan == NULL || subject->standings == NULL ? BLX_ENOMEM : 0);
	for (size_t i = 0; inquiry->error.code == 0 && i < inquiry->model->nodes_count; i++) {
		trial_node(&trial, i);
	}
	if (trial.allowed == 0) {
		subject->of_capacity = json_incref(trial.excluded);
	}
	json_decref(trial.excluded);
	blx_place_plan_free(trial.plan);
}

/* ---- conclusions ---------------------------------------------------------------- */

static void add_all(struct inquiry *inquiry, const json_t *list, bool blocks, bool hosts_block)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *obstacle = json_array_get(list, i);

		blx__inquiry_note_json(inquiry,
			json_object_set_new(obstacle, "blocks",
				json_boolean(blx__string_is(obstacle, "kind", "host") ? hosts_block
										      : blocks)) |
				json_array_append(inquiry->obstacles, obstacle));
	}
}

/* What a definition is after may bring its unit or its program to the hosts. */
void blx__obstacles_conclude(struct inquiry *inquiry, struct subject *subject)
{
	bool has_after = json_array_size(json_object_get(subject->definition, "after")) > 0;
	size_t needed = subject->nodes_needed;
	size_t allowed = 0;
	json_t *fits;
	bool is_short;

	if (subject->standings == NULL) {
		return;
	}
	fits = json_array();
	for (size_t i = 0; i < inquiry->model->nodes_count; i++) {
		allowed += (subject->standings[i] & STANDING_ALLOWED) != 0;
		if (subject->standings[i] == STANDING_ALLOWED) {
			blx__inquiry_note_json(
				inquiry, json_array_append_new(
						 fits, json_string(blx__inquiry_node(inquiry, i))));
		}
	}
	needed = needed != SIZE_MAX ? needed : allowed + (allowed == 0);
	is_short = json_array_size(fits) < needed;
	add_all(inquiry, is_short ? subject->of_capacity : NULL, true, true);
	add_all(inquiry, subject->of_hosts, is_short, is_short && !has_after);
	if (allowed > 0 && allowed < needed) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(subject->name, "place",
				"its %zu copies need a node each, and its constraints allow %zu; a "
				"node takes several only if their ports are auto and their units "
				"differ",
				needed, allowed),
			NULL, NULL);
	} else if (allowed < needed && subject->of_capacity == NULL && !subject->lacks_names &&
		   subject->target == NULL) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(
				subject->name, "place", "its constraints allow no node"),
			NULL, NULL);
	}
	blx__inquiry_note_json(inquiry, json_object_set_new(inquiry->fits, subject->name, fits));
}

static void judge_amount(
	struct inquiry *inquiry, size_t index, int64_t used, int64_t has, const char *unit)
{
	json_t *list = NULL;

	if (has > 0 && used > has) { /* a node without a capacity has not reported it */
		blx__inquiry_add_on(inquiry, &list, blx__inquiry_node(inquiry, index),
			blx__obstacle_create("", "overbooked",
				"has %" PRId64 " %s, and %" PRId64 " are reserved there", has, unit,
				used));
		blx__inquiry_note_json(inquiry, json_array_extend(inquiry->obstacles, list));
	}
	json_decref(list);
}

void blx__obstacles_of_overbooked(struct inquiry *inquiry)
{
	for (size_t i = 0;
		inquiry->is_of_all && inquiry->model != NULL && i < inquiry->model->nodes_count;
		i++) {
		const struct blx__plan_node *node = &inquiry->model->nodes[i];

		judge_amount(inquiry, i, node->cpu_used, node->cpu, "millicores");
		judge_amount(inquiry, i, node->memory_used, node->memory, "MiB of memory");
	}
}
