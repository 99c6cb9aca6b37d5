/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_stay.h"

#include "ops/doctor/survey.h"

#include <string.h>

static bool is(const json_t *object, const char *key, const char *text)
{
	return strcmp(blx__field_string(object, key), text) == 0;
}

void blx__findings_check_stay(struct exam *exam, const char *name, const json_t *service)
{
	const char *node = blx__field_string(service, "seen_node");
	char word[EXAM_WORD_SIZE];

	if (is(service, "waiver", "Untraced")) {
		blx__exam_add(exam, is(service, "wanted", "Running") ? CRITICAL : WARNING, UNTRACED,
			"the service %s stays, and a host from before the recovery or promotion "
			"may "
			"still run it",
			name);
		blx__exam_await(exam, "service", name,
			json_sprintf("blixard svc confirm-stopped %s", blx__exam_word(name, word)));
	} else if (is(service, "reason", "NodeSilent") && !is(service, "waiver", "HostOff")) {
		exam->about.node = node;
		blx__exam_add(exam, CRITICAL, STAY,
			"the service %s waits for %s, which is silent and may still run it", name,
			node);
	} else if (is(service, "waiver", "Granted") && is(service, "state", "Running") &&
		   is(service, "owner", node)) {
		blx__exam_add(exam, WARNING, UNCONFIRMED,
			"%s has not confirmed that %s keeps running without a quorum", node, name);
	}
	if (json_is_true(json_object_get(service, "maintenance"))) {
		blx__exam_add(exam, WARNING, MAINTENANCE,
			"the service %s is in maintenance: nothing restarts it", name);
	}
}

void blx__findings_check_maintenance(struct exam *exam, const char *name, const json_t *node)
{
	/* What the maintenance of a removed member still holds has a finding of its own. */
	if (json_is_true(json_object_get(node, "maintenance")) &&
		!json_is_true(json_object_get(node, "gone"))) {
		blx__exam_add(exam, WARNING, NODE_MAINTENANCE,
			"the node %s is in maintenance: nothing restarts or moves its services",
			name);
	}
}
