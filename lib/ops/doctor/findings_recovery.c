/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_recovery.h"

#include <blixard/blixard.h>
#include <ctype.h>

#define ASK_MS      1000

#define CONFIRM_ALL "blixard node confirm-off --former"

/* ---- the survey ------------------------------------------------------------------- */

/* NULL: there is none, or the client may not read it. */
static blx_value *read_setting(blx_client *client, const char *path)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_value *value = NULL;

	(void)blx_get(client, path, &opts, &value, NULL, NULL);
	return value;
}

static void add_wait(blx_client *client, json_t *recovery)
{
	char *text = NULL;

	if (blx_service_obstacles(client, "{\"waits\":{\"" BLX_FORMER_HOSTS "\":true}}", ASK_MS,
		    &text, NULL) == 0) {
		json_t *answer = json_loads(text, 0, NULL);

		(void)json_object_set(recovery, "wait",
			json_object_get(json_object_get(answer, "waits"), BLX_FORMER_HOSTS));
		json_decref(answer);
	}
	blx_free(text);
}

void blx__survey_add_recovery(blx_client *client, json_t *survey)
{
	blx_value *note = read_setting(client, "/:config/recovered");
	blx_value *fence = read_setting(client, "/:config/recovered.fence");
	json_t *recovery = note != NULL
				   ? json_loadb(blx_value_data(note), blx_value_len(note), 0, NULL)
				   : NULL;

	if (recovery != NULL) {
		(void)json_object_set_new(
			recovery, "revision", json_integer((json_int_t)blx_value_revision(note)));
	}
	if (fence != NULL) {
		recovery = recovery != NULL ? recovery : json_object();
		(void)json_object_set_new(recovery, "fence",
			json_stringn(blx_value_data(fence), blx_value_len(fence)));
		add_wait(client, recovery);
	}
	if (recovery != NULL) {
		(void)json_object_set_new(survey, "recovery", recovery);
	}
	blx_value_free(fence);
	blx_value_free(note);
}

bool blx__survey_is_recovering(const json_t *survey)
{
	json_t *services = json_object_get(survey, "services");
	const char *name;
	json_t *service;

	if (json_object_get(survey, "recovery") == NULL) {
		return false;
	}
	json_object_foreach(services, name, service)
	{
		if (blx__field_is(service, "wanted", "Running") &&
			!json_is_true(json_object_get(service, "is_ready"))) {
			return true;
		}
	}
	return false;
}

/* ---- the findings ----------------------------------------------------------------- */

static void check_host(struct exam *exam, const json_t *host)
{
	const char *when = blx__field_string(host, "when");

	blx__exam_add(
		exam, CRITICAL, RECOVERY, "services wait for %s", blx__field_string(host, "text"));
	blx__exam_set_remedy(exam,
		json_sprintf("%s%c%s %s",
			blx__field_is(host, "state", "Absent")
				? "Let it join under its old name, also if it was reinstalled. "
				: "",
			when[0] != '\0' ? toupper((unsigned char)when[0]) : ' ',
			when + (when[0] != '\0'), blx__field_string(host, "command")));
	blx__exam_await(exam, "host", blx__field_string(host, "node"),
		json_incref(json_object_get(host, "command")));
}

static void check_leases(struct exam *exam, json_t *left_ms)
{
	if (json_integer_value(left_ms) == 0) {
		return;
	}
	blx__exam_add(exam, WARNING, RECOVERY,
		"exclusive services and jobs wait for the leases of the old hosts: %lld s left",
		(long long)(json_integer_value(left_ms) + 999) / 1000);
	blx__exam_set_remedy(exam,
		json_string("If every old host is off, was reinstalled or has joined, this ends "
			    "all waits for them: " CONFIRM_ALL));
	blx__exam_await(exam, "leases", "", json_string(CONFIRM_ALL));
	exam->failed =
		json_object_set(json_object_get(exam->last, "awaited"), "left_ms", left_ms) != 0 ||
		exam->failed;
}

void blx__findings_check_recovery(struct exam *exam)
{
	const json_t *recovery = json_object_get(exam->survey, "recovery");
	const json_t *wait = json_object_get(recovery, "wait");
	const json_t *hosts = json_object_get(wait, "hosts");

	for (size_t i = 0; i < json_array_size(hosts); i++) {
		check_host(exam, json_array_get(hosts, i));
	}
	check_leases(exam, json_object_get(wait, "left_ms"));
	/* The leader is older, or does not answer. */
	if (wait == NULL && json_object_get(recovery, "fence") != NULL &&
		blx__survey_is_recovering(exam->survey)) {
		blx__exam_add(exam, WARNING, RECOVERY, "%s", blx__field_string(recovery, "fence"));
		blx__exam_await(exam, "leases", "", NULL);
	}
	blx__findings_check_recovered_data(exam);
}

/* A host that has joined later has nothing to do with the recovery. */
void blx__findings_await_key(struct exam *exam, const char *node)
{
	const json_t *recovery = json_object_get(exam->survey, "recovery");
	const json_t *hosts = json_object_get(recovery, "hosts");
	bool is_awaited = json_object_get(recovery, "fence") != NULL;

	for (size_t i = 0; !is_awaited && i < json_array_size(hosts); i++) {
		const char *host = json_string_value(json_array_get(hosts, i));

		is_awaited = host != NULL && strcmp(host, node) == 0;
	}
	if (is_awaited) {
		blx__exam_await(exam, "key", node, NULL);
	}
}

bool blx__findings_await(const struct exam *exam, const char *kind, const char *name)
{
	for (size_t i = 0; json_object_get(exam->survey, "recovery") != NULL &&
			   i < json_array_size(exam->list);
		i++) {
		const json_t *awaited = json_object_get(json_array_get(exam->list, i), "awaited");

		if (blx__field_is(awaited, "kind", kind) && blx__field_is(awaited, "name", name)) {
			return true;
		}
	}
	return false;
}

bool blx__findings_cover_node(const struct exam *exam, const char *name, const json_t *node)
{
	return json_is_true(json_object_get(node, "gone")) &&
	       json_object_get(json_object_get(exam->survey, "recovery"), "wait") != NULL &&
	       (json_is_true(json_object_get(node, "former_units_off")) ||
		       blx__findings_await(exam, "host", name));
}

/* ---- the list --------------------------------------------------------------------- */

/* NULL: out of memory. */
static json_t *item_of(const json_t *finding)
{
	json_t *item = json_copy(json_object_get(finding, "awaited"));

	(void)json_object_set(item, "text", json_object_get(finding, "text"));
	(void)json_object_set(item, "remedy", json_object_get(finding, "remedy"));
	return item;
}

void blx__overview_add_recovery(json_t *overview)
{
	/* In this order an operator can work them off. A job may need all the others. */
	static const char *const kinds[] = {
		"host", "leases", "service", "key", "data", "program", "job"};
	const json_t *findings = json_object_get(overview, "findings");
	json_t *list = json_array();

	for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
		for (size_t i = 0; i < json_array_size(findings); i++) {
			const json_t *finding = json_array_get(findings, i);

			if (blx__field_is(json_object_get(finding, "awaited"), "kind", kinds[k])) {
				(void)json_array_append_new(list, item_of(finding));
			}
		}
	}
	if (json_array_size(list) > 0) {
		(void)json_object_set(overview, "recovery", list);
	}
	json_decref(list);
}
