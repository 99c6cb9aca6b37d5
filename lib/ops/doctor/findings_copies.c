/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_copies.h"

#include "core/base/vip_name.h"
#include "ops/doctor/survey.h"

#include <stdio.h>
#include <string.h>

/* A rollout in progress gets to the current contents by itself. */
static void check_inputs(struct exam *exam, const char *name, const json_t *status)
{
	const json_t *outdated = json_object_get(status, "outdated_inputs");
	const char *source =
		json_string_value(json_array_get(json_object_get(status, "missing_inputs"), 0));
	const char *rollout = blx__field_string(status, "rollout");
	bool is_rolled_back = json_is_true(json_object_get(status, "rolled_back"));

	if (strcmp(rollout, "Stopped") == 0) {
		return;
	}
	if (source != NULL) {
		blx__exam_add(exam, WARNING, blx__exam_input(exam, source),
			"the deployment %s cannot get a new version: there is no %s", name, source);
	} else if (json_array_size(outdated) > 0 && strcmp(rollout, "Progressing") != 0) {
		blx__exam_add(exam, WARNING, is_rolled_back ? INPUT_ROLLED_BACK : INPUT_WITHHELD,
			"the deployment %s runs with an older content of %s%s", name,
			json_string_value(json_array_get(outdated, 0)),
			json_array_size(outdated) > 1 ? " and more" : "");
	}
}

/* The service of the address has its own findings. But it cannot exist while its name is taken. */
static void check_address(struct exam *exam, const char *name, const json_t *status)
{
	const json_t *address = json_object_get(status, "address");
	const json_t *service;
	char service_name[BLX_NAME_SIZE];

	(void)snprintf(service_name, sizeof service_name, "%s" BLX__VIP_SUFFIX, name);
	service = json_object_get(json_object_get(exam->survey, "services"), service_name);
	if (address != NULL && service != NULL &&
		!json_is_true(json_object_get(service, "is_vip")) &&
		!blx__field_is(status, "rollout", "Stopped")) {
		blx__exam_add(exam, CRITICAL, DEPLOYMENT,
			"the address %s of the deployment %s is nowhere: %s",
			blx__field_string(address, "address"), name,
			blx__field_string(address, "cause"));
	}
}

static json_t *remedy_of_failures(const char *name, const char *node)
{
	char buffers[2][EXAM_WORD_SIZE];
	const char *word = blx__exam_word(name, buffers[0]);

	return json_sprintf("See \"blixard logs %s --node %s\". Mend the host, and run \"blixard "
			    "deploy restart %s\".",
		word, blx__exam_word(node, buffers[1]), word);
}

/* The other hosts hide the fault, until one of them is lost. */
static void check_failed_nodes(struct exam *exam, const char *name, const json_t *status)
{
	const json_t *nodes = json_object_get(status, "failed_nodes");

	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *failed = json_array_get(nodes, i);
		const char *node = blx__field_string(failed, "node");
		const char *detail = blx__field_string(failed, "detail");

		blx__exam_add(exam, WARNING, DEPLOYMENT,
			"the deployment %s has no copy on %s, because it kept failing there%s%s",
			name, node, detail[0] != '\0' ? ": " : "", detail);
		if (!exam->failed) { /* a warning is the last finding */
			exam->failed = json_object_set_new(json_array_get(exam->list,
								   json_array_size(exam->list) - 1),
					       "remedy", remedy_of_failures(name, node)) != 0;
		}
	}
}

void blx__findings_check_deployment(struct exam *exam, const char *name, const json_t *status)
{
	const char *rollout = blx__field_string(status, "rollout");
	const char *detail = blx__field_string(status, "detail");
	enum severity severity = blx__field_number(status, "ready") > 0 ? WARNING : CRITICAL;

	if (strcmp(rollout, "Failed") == 0 || strcmp(rollout, "Reverting") == 0) {
		blx__exam_add(exam, severity, DEPLOYMENT,
			"the last version of the deployment %s has failed: %s", name,
			blx__field_string(status, "failure"));
	} else if (detail[0] != '\0') {
		blx__exam_add(
			exam, severity, DEPLOYMENT, "the deployment %s waits: %s", name, detail);
	} else if (strcmp(rollout, "Paused") == 0) {
		blx__exam_add(exam, WARNING, DEPLOYMENT,
			"the deployment %s is paused, so no version replaces its copies", name);
	}
	if (strcmp(rollout, "Failed") != 0) {
		check_failed_nodes(exam, name, status);
	}
	check_address(exam, name, status);
	check_inputs(exam, name, status);
}
