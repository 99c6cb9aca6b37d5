/* SPDX-License-Identifier: Apache-2.0 */
/* The public call, which runs the steps of inquiry.h. */
#include <blixard/service.h>

#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "workload/api/obstacles/inquiry.h"

#include <stdio.h>

/* A message names this many nodes. */
#define NAMED_MAX 5

static bool is_valid(json_t *question)
{
	static const char *const keys[] = {
		"services", "kept", "files", "moves", "nodes", "waits", "interpreters"};
	size_t known = blx__string_is(question, "kept", "all");

	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		known += json_is_object(json_object_get(question, keys[i]));
	}
	return json_is_object(question) && known == json_object_size(question);
}

/* Who may not read the version gets no answers of hosts. */
static void read_version(struct inquiry *inquiry)
{
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = inquiry->timeout_ms,
		.consistency = inquiry->consistency};
	blx_value *value = NULL;
	blx_error why = BLX_ERROR_INIT;
	int rv = blx_get(inquiry->client, "/:config/version", &opts, &value, NULL, &why);
	json_t *number = rv == 0 ? blx__json_loadb(blx_value_data(value), blx_value_len(value),
					   JSON_DECODE_ANY)
				 : NULL;

	inquiry->version = json_integer_value(number);
	if (rv != 0 && rv != BLX_ENOENT && rv != BLX_EPERM) {
		inquiry->error = why;
	}
	json_decref(number);
	blx_value_free(value);
}

static void judge_subject(struct inquiry *inquiry, struct subject *subject)
{
	if (blx__subject_decode(inquiry, subject)) {
		blx__obstacles_of_names(inquiry, subject);
		blx__obstacles_of_inputs(inquiry, subject);
		blx__obstacles_of_nodes(inquiry, subject);
	}
}

static void judge(struct inquiry *inquiry, json_t *result)
{
	if (inquiry->client != NULL) {
		read_version(inquiry);
	}
	blx__obstacles_of_waits(inquiry, result);
	if (json_object_get(result, "waits") != NULL && json_object_size(inquiry->question) == 1) {
		return; /* nothing needs the model */
	}
	blx__subjects_read(inquiry);
	blx__inquiry_read_model(inquiry);
	blx__obstacles_of_ports(inquiry);
	for (size_t i = 0; inquiry->error.code == 0 && i < inquiry->count; i++) {
		judge_subject(inquiry, &inquiry->subjects[i]);
	}
	blx__obstacles_of_hosts(inquiry);
	for (size_t i = 0; inquiry->error.code == 0 && i < inquiry->count; i++) {
		blx__obstacles_conclude(inquiry, &inquiry->subjects[i]);
	}
	blx__obstacles_of_overbooked(inquiry);
	blx__obstacles_of_node_fields(inquiry);
}

/* Returns what stands before the text in a message. NULL: out of memory. */
static json_t *prefix_of(const json_t *obstacle)
{
	const json_t *nodes = json_object_get(obstacle, "nodes");
	char text[NAMED_MAX * (BLX_NAME_SIZE + 2) + 32] = "";
	const char *field = blx__string_is(obstacle, "kind", "port") ? "ports"
			    : blx__string_is(obstacle, "kind", "after") ||
					    blx__string_is(obstacle, "kind", "stopped")
				    ? "after"
				    : blx__string_at(obstacle, "constraint");

	for (size_t i = 0; i < json_array_size(nodes) && i < NAMED_MAX; i++) {
		(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s%.63s",
			i > 0 ? ", " : "", json_string_value(json_array_get(nodes, i)));
	}
	if (json_array_size(nodes) > NAMED_MAX) {
		(void)snprintf(text + strlen(text), sizeof text - strlen(text), " and %zu more",
			json_array_size(nodes) - NAMED_MAX);
	}
	return json_sprintf("%s%s%s", field, text, field[0] != '\0' || text[0] != '\0' ? ": " : "");
}

static void add_messages(struct inquiry *inquiry)
{
	for (size_t i = 0; inquiry->error.code == 0 && i < json_array_size(inquiry->obstacles);
		i++) {
		json_t *obstacle = json_array_get(inquiry->obstacles, i);
		json_t *prefix = prefix_of(obstacle);

		blx__inquiry_note_json(inquiry,
			prefix == NULL || json_object_set_new(obstacle, "message",
						  json_sprintf("%s%s", json_string_value(prefix),
							  blx__string_at(obstacle, "text"))) != 0);
		json_decref(prefix);
	}
}

static json_t *count_unchecked(const struct inquiry *inquiry)
{
	json_int_t count = 0;

	for (size_t i = 0; i < inquiry->count; i++) {
		count += inquiry->subjects[i].is_unchecked;
	}
	return json_integer(count);
}

/* NULL: see inquiry->error. */
static char *answer(struct inquiry *inquiry)
{
	json_t *root = json_pack("{s:O, s:O, s:O}", "obstacles", inquiry->obstacles, "fits",
		inquiry->fits, "unasked", inquiry->unasked);
	char *text = NULL;

	if (root != NULL && inquiry->by_name != NULL && inquiry->values != NULL &&
		inquiry->service != NULL) {
		judge(inquiry, root);
		add_messages(inquiry);
		blx__inquiry_note_json(
			inquiry, json_object_set_new(root, "unchecked", count_unchecked(inquiry)));
		text = inquiry->error.code == 0 ? blx__json_text(root, JSON_COMPACT) : NULL;
	}
	blx__inquiry_note(inquiry, text == NULL ? BLX_ENOMEM : 0);
	json_decref(root);
	return text;
}

int blx_service_obstacles(blx_client *client, const char *question, uint32_t timeout_ms,
	char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct inquiry inquiry = {.client = client,
		.timeout_ms = timeout_ms,
		.question = question != NULL ? blx__json_loads(question, 0) : NULL,
		.error = BLX_ERROR_INIT};
	char *text;

	if (ret_json == NULL || !is_valid(inquiry.question)) {
		json_decref(inquiry.question);
		return blx__error_set(error, BLX_EINVAL,
			"find obstacles: needs ret_json, and a JSON object with the objects "
			"services, kept, files, moves, nodes or waits");
	}
	/* The doctor must answer without a quorum. Other callers may just have changed something.
	 */
	inquiry.is_of_all = blx__string_is(inquiry.question, "kept", "all");
	inquiry.consistency = inquiry.is_of_all ? BLX_READ_LOCAL : BLX_READ_LINEARIZABLE;
	inquiry.by_name = json_object();
	inquiry.values = json_object();
	inquiry.obstacles = json_array();
	inquiry.fits = json_object();
	inquiry.unasked = json_array();
	inquiry.service = blx__malloc(sizeof *inquiry.service);
	text = answer(&inquiry);
	blx__subjects_finish(&inquiry);
	blx_place_model_free(inquiry.model);
	blx__free(inquiry.service);
	json_decref(inquiry.unasked);
	json_decref(inquiry.fits);
	json_decref(inquiry.obstacles);
	json_decref(inquiry.values);
	json_decref(inquiry.by_name);
	json_decref(inquiry.question);
	if (text == NULL) {
		blx__error_copy(error, &inquiry.error);
		return inquiry.error.code;
	}
	*ret_json = text;
	return 0;
}
