/* SPDX-License-Identifier: Apache-2.0 */
/* Steers the rollout of a deployment. */
#include "workload/define/deployment.h"

#include "client/kit/change.h"
#include "core/base/opts.h"
#include "store/record/deployment/rollback.h"
#include "store/record/deployment/serial.h"

#include <inttypes.h>
#include <string.h>

/* Takes the result of a setter of jansson. */
static int changed(int rv, blx_error *error)
{
	return rv == 0 ? 0 : blx__edit_no_memory(error);
}

static int plan_steering(struct blx__edit *edit, blx_error *error)
{
	return blx__deployment_plan(edit, edit->data, error);
}

static int steer(blx_client *client, const char *name,
	int (*change)(struct blx__deployment_edit *, blx_error *), void *data, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__deployment_edit steering = {.change = change, .data = data};
	struct blx__edit edit = {.kind = BLX__KIND_DEPLOYMENT,
		.action = BLX__EDIT_COMMAND,
		.name = name,
		.command = plan_steering,
		.data = &steering};

	return blx__edit_run(&edit, client, timeout_ms, NULL, error);
}

static json_t *last_version(const struct blx__deployment_edit *edit)
{
	json_t *list = json_object_get(edit->after, "versions");

	return json_array_get(list, json_array_size(list) - 1);
}

static int change_pause(struct blx__deployment_edit *edit, blx_error *error)
{
	return changed(json_object_set_new(edit->after, "paused", json_true()), error);
}

int blx_rollout_pause(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_pause, NULL, timeout_ms, error);
}

static int change_resume(struct blx__deployment_edit *edit, blx_error *error)
{
	(void)error;
	(void)json_object_del(edit->after, "paused");
	return 0;
}

int blx_rollout_resume(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_resume, NULL, timeout_ms, error);
}

static int change_promote(struct blx__deployment_edit *edit, blx_error *error)
{
	const struct blx__version *target = blx__deployment_target(&edit->before);

	if (target->state != BLX__VERSION_PENDING || target->cause == BLX__CAUSE_REVERT) {
		return blx__error_set(error, BLX_ECONFLICT,
			"no version waits for its promotion; see \"blixard deploy history %s\"",
			edit->name);
	}
	return changed(json_object_set_new(last_version(edit), "promoted", json_true()), error);
}

int blx_rollout_promote(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_promote, NULL, timeout_ms, error);
}

static int change_restart(struct blx__deployment_edit *edit, blx_error *error)
{
	const struct blx__version *target = blx__deployment_target(&edit->before);
	struct blx__version next = {.cause = BLX__CAUSE_RESTART,
		.from = target->version,
		.created_at = blx__wall_ns(),
		.template = json_copy(target->template)};
	int rv = json_object_set_new(
		next.template, BLX__TEMPLATE_RESTART, json_integer(target->version + 1));

	rv = rv != 0 ? rv : blx__deployment_add_version(edit->after, &next);
	json_decref(next.template);
	return changed(rv, error);
}

int blx_rollout_restart(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_restart, NULL, timeout_ms, error);
}

struct rollback {
	uint64_t version;
	bool is_of_definition; /* the copies get the current secrets and files */
};

static struct blx__rollback find_version(
	const struct blx__deployment *deployment, const struct rollback *rollback)
{
	if (rollback->version == 0) {
		return blx__rollback_choose(deployment, rollback->is_of_definition);
	}
	for (size_t i = 0; i < deployment->versions_count; i++) {
		if ((uint64_t)deployment->versions[i].version == rollback->version) {
			return (struct blx__rollback){.to = &deployment->versions[i]};
		}
	}
	return (struct blx__rollback){.to = NULL};
}

/* Contents are kept for each template, so one with a new serial gets the current contents. A
 * rollback whose work is done replaces no copy. It still makes a version, which a wait can await
 * and which ends the report of the failure. */
static int change_rollback(struct blx__deployment_edit *edit, blx_error *error)
{
	const struct rollback *rollback = edit->data;
	struct blx__rollback found = find_version(&edit->before, rollback);
	const struct blx__version *from = found.to;
	struct blx__version next = {.cause = BLX__CAUSE_ROLLBACK, .created_at = blx__wall_ns()};
	int rv;

	if (from == NULL && rollback->version != 0) {
		return blx__error_set(error, BLX_ENOENT,
			"it has no version %" PRIu64 "; see \"blixard deploy history %s\"",
			rollback->version, edit->name);
	}
	if (from == NULL) {
		return blx__error_set(error, BLX_ENOENT,
			"no complete version differs from the current one%s",
			rollback->is_of_definition ? " in its definition" : "");
	}
	next.from = from->version;
	next.template = json_copy(from->template);
	rv = json_object_size(next.template) == json_object_size(from->template) ? 0 : -1;
	if (rv == 0 && rollback->is_of_definition &&
		(!found.is_done || blx__version_has_sources(from))) {
		rv = json_object_set_new(next.template, BLX__TEMPLATE_RESTART,
			json_integer(blx__deployment_target(&edit->before)->version + 1));
	}
	(void)json_object_del(edit->after, "paused");
	rv = rv != 0 ? rv : blx__deployment_add_version(edit->after, &next);
	json_decref(next.template);
	return changed(
		rv != 0 ? rv : json_object_set_new(last_version(edit), "promoted", json_true()),
		error);
}

int blx_rollout_rollback(blx_client *client, const char *name, uint64_t version,
	uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_rollback, &(struct rollback){version, false}, timeout_ms,
		error);
}

int blx_rollout_rollback_definition(blx_client *client, const char *name, uint64_t version,
	uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_rollback, &(struct rollback){version, true}, timeout_ms,
		error);
}
