/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_fence_agent.h"

#include "core/base/fence_agents.h"
#include "ops/doctor/survey.h"

/* It is made for trials, so the cluster uses it. */
static bool is_dummy(const char *agent)
{
	const char *name = strrchr(agent, '/');

	return name != NULL && strcmp(name, "/fence_dummy") == 0;
}

/* The test of an agent asks only for the status, and cannot tell what "off" does. */
static void check_known(struct exam *exam, const char *name, const char *agent)
{
	enum blx__fence_agent_kind kind = blx__fence_agent_kind_of(agent);

	exam->about.path = agent;
	if (kind == BLX__FENCE_AGENT_POWERLESS) { /* an older leader has tested it */
		blx__exam_add(exam, WARNING, FENCE_AGENT,
			"the fence agent of %s does not cut the power of a host", name);
	} else if (kind == BLX__FENCE_AGENT_UNKNOWN) {
		blx__exam_add(exam, WARNING, FENCE_AGENT_UNKNOWN,
			"the cluster uses %s as the fence agent of %s, but does not know that "
			"agent",
			agent, name);
	}
	exam->about.path = NULL;
}

void blx__findings_check_fence_agent(struct exam *exam, const char *name, const json_t *node)
{
	const json_t *fencing = json_object_get(node, "fencing");
	const char *detail = blx__field_string(fencing, "detail");
	const char *agent = blx__field_string(node, "fence_agent");
	bool is_ready = blx__field_is(fencing, "state", "Ready");

	if (agent[0] == '\0') {
		return;
	}
	if (is_ready && !is_dummy(agent)) {
		check_known(exam, name, agent);
		return;
	}
	exam->about.path = agent;
	if (is_ready) {
		blx__exam_add(exam, WARNING, FENCE_AGENT,
			"the fence agent of %s is fence_dummy, which cuts no power: services can "
			"run "
			"twice",
			name);
	} else if (blx__field_is(fencing, "state", "Off")) {
		blx__exam_add(exam, WARNING, POWERED_OFF,
			"the node %s was silent, and its fence agent has powered it off at %s",
			name, blx__field_string(fencing, "at"));
	} else if (blx__field_is(fencing, "state", "Refuted")) {
		blx__exam_add(exam, CRITICAL, FENCE_AGENT,
			"%s ran on after its fence agent had confirmed a power-off: its services "
			"may "
			"have run twice, and another host may be off",
			name);
	} else if (blx__field_is(fencing, "state", "OffFailed")) {
		blx__exam_add(exam, WARNING, FENCE_AGENT,
			"the fence agent of %s has not powered it off: %s", name, detail);
	} else {
		blx__exam_add(exam, WARNING, FENCE_AGENT, "the fence agent of %s is not used: %s",
			name, detail[0] != '\0' ? detail : "no other node has tested it yet");
	}
}
