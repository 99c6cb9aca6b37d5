/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/timeout.h"
#include "ops/doctor/host_lacks.h"
#include "ops/doctor/runners.h"
#include "ops/doctor/survey.h"

#include <blixard/doctor.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct blx_doctor_agent {
	blx_node *node; /* borrowed, like the next */
	blx_client *client;
	char *manager; /* owned, like the next; NULL: the default */
	char *bus;
};

struct call {
	const blx_doctor_agent *agent;
	blx_incoming *request;
};

/* manager "": that of the member. */
static blx_units_opts opts_of(const blx_doctor_agent *agent, const char *manager)
{
	return (blx_units_opts){.size = sizeof(blx_units_opts),
		.manager = manager[0] != '\0' ? manager : agent->manager,
		.bus_address = manager[0] != '\0' ? NULL : agent->bus};
}

static int add_unit(const blx_doctor_agent *agent, json_t *units, const char *name,
	const json_t *service, blx_error *error)
{
	const char *manager = blx__field_string(service, "manager");
	const char *given = blx__field_string(service, "unit");
	blx_units_opts opts = opts_of(agent, manager);
	blx_unit_files files = BLX_UNIT_FILES_INIT;
	char unit[BLX_UNIT_NAME_SIZE];
	int rv;

	if (json_is_true(json_object_get(service, "has_command"))) {
		return 0;
	}
	(void)snprintf(unit, sizeof unit, given[0] != '\0' ? "%s" : "%s.service",
		given[0] != '\0' ? given : name);
	rv = blx_unit_files_get(&opts, unit, &files, error);
	if (rv != 0) { /* another manager than the member's own need not run on each host */
		return rv == BLX_ECONNECT && manager[0] == '\0' ? rv : 0;
	}
	(void)json_object_set_new(units, name,
		json_pack("{s:s, s:s?, s:b, s:b, s:I, s:f}", "unit", unit, "load",
			blx_unit_load_text(files.load), "is_stale", files.is_stale, "is_gated",
			files.is_gated, "checksum", (json_int_t)files.checksum, "stop_timeout_ms",
			(double)files.stop_timeout_ms));
	return 0;
}

/* Runs on a thread of its own, and answers unless it fails. */
static int examine(blx_client *client, void *data, blx_error *error)
{
	const struct call *call = data;
	json_t *services = json_object();
	json_t *units = json_object();
	int rv = blx__summaries_read(
		&(struct verdicts){.client = client}, SUMMARY_FOR_HOST, services, error);
	blx_node_state state = BLX_NODE_STATE_INIT;
	char *text;
	void *at;

	for (at = json_object_iter(services); rv == 0 && at != NULL;
		at = json_object_iter_next(services, at)) {
		rv = add_unit(call->agent, units, json_object_iter_key(at),
			json_object_iter_value(at), error);
	}
	blx__host_lacks_add(client, services, units);
	if (rv == 0 && blx_node_state_get(call->agent->node, &state) == 0) {
		blx__runners_add(client, state.name, units);
	}
	text = rv == 0 ? json_dumps(units, JSON_COMPACT) : NULL;
	json_decref(services);
	json_decref(units);
	if (text == NULL) {
		return rv != 0 ? rv : BLX_ENOMEM;
	}
	blx_incoming_answer(call->request, text, strlen(text));
	free(text);
	return 0;
}

/* Likewise. BLX_ENOSYS would tell the caller that this member lacks the function. */
static int measure(blx_client *client, void *data, blx_error *error)
{
	const struct call *call = data;
	size_t len = 0;
	const char *bytes = blx_incoming_args(call->request, &len);
	json_t *args = json_loadb(bytes, len, 0, NULL);
	blx_units_opts opts = opts_of(call->agent, blx__field_string(args, "manager"));
	blx_unit_usage usage = BLX_UNIT_USAGE_INIT;
	int rv = blx_unit_usage_get(&opts, blx__field_string(args, "unit"), &usage, error);
	char text[128];

	json_decref(args);
	if (rv != 0) {
		error->code = BLX_EFAILED;
		return BLX_EFAILED;
	}
	(void)snprintf(text, sizeof text,
		"{\"cpu_ns\":%lld,\"memory_bytes\":%lld,\"clock_ms\":%lld}",
		(long long)usage.cpu_ns, (long long)usage.memory_bytes,
		(long long)blx__timeout_clock_ms());
	blx_incoming_answer(call->request, text, strlen(text));
	return 0;
}

static void on_examined(int code, const blx_error *error, void *data)
{
	struct call *call = data;

	if (code != 0) {
		blx_incoming_refuse(call->request, code, error->message);
	}
	free(call);
}

static void start_call(const blx_doctor_agent *agent, blx_incoming *request, blx_async_fn function)
{
	struct call *call = malloc(sizeof *call);
	blx_error error = BLX_ERROR_INIT;

	if (call == NULL) {
		blx_incoming_refuse(request, BLX_ENOMEM, "examine the units");
		return;
	}
	*call = (struct call){.agent = agent, .request = request};
	if (blx_async(call->agent->client, function, on_examined, call, NULL, &error) != 0) {
		on_examined(error.code, &error, call);
	}
}

static void on_examine(blx_incoming *request, void *data)
{
	start_call(data, request, examine);
}

static void on_measure(blx_incoming *request, void *data)
{
	start_call(data, request, measure);
}

int blx_doctor_agent_create(
	blx_node *node, const blx_units_opts *opts, blx_doctor_agent **ret_agent, blx_error *error)
{
	blx_doctor_agent *agent;
	blx_units_opts how;
	int rv;

	BLX__ENTER(error);
	if (node == NULL || ret_agent == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "serve the doctor: node or ret_agent is NULL");
	}
	if (BLX__OPTS(&how, opts, BLX_UNITS_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	agent = calloc(1, sizeof *agent);
	if (agent == NULL ||
		(how.manager != NULL && (agent->manager = strdup(how.manager)) == NULL) ||
		(how.bus_address != NULL && (agent->bus = strdup(how.bus_address)) == NULL)) {
		blx_doctor_agent_free(agent);
		return blx__error_set(error, BLX_ENOMEM, "serve the doctor");
	}
	agent->node = node;
	agent->client = blx_node_client(node);
	rv = blx_node_serve(node, EXAMINER_FUNCTION, on_examine, agent, error);
	if (rv != 0) {
		blx_doctor_agent_free(agent);
		return rv;
	}
	/* The agent is in use now, so it must stay. A failure only leaves the usage unknown. */
	(void)blx_node_serve(node, USAGE_FUNCTION, on_measure, agent, NULL);
	*ret_agent = agent;
	return 0;
}

void blx_doctor_agent_free(blx_doctor_agent *agent)
{
	if (agent != NULL) {
		free(agent->manager);
		free(agent->bus);
		free(agent);
	}
}
