/* SPDX-License-Identifier: Apache-2.0 */
/* The buttons of the page. Each is one public call. */
#include "core/base/error.h"
#include "ops/dashboard/page.h"

#include <inttypes.h>
#include <stdio.h>

#define ACT_MS BLX_TIMEOUT_DEFAULT_MS

/* Has one of its functions, by the form of the call. */
struct action {
	const char *kind;
	const char *name;
	int (*plain)(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);
	int (*service)(blx_client *client, const char *name, const blx_service_opts *opts,
		blx_error *error);
	int (*vm)(blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error);
	int (*with_query)(
		blx_client *client, const char *name, const json_t *query, blx_error *error);
};

static int migrate(blx_client *client, const char *name, const json_t *query, blx_error *error)
{
	const char *to = blx__field_string(query, "to");

	if (to[0] == '\0') {
		return blx__error_set(error, BLX_EINVAL, "migrate %s: choose a node", name);
	}
	return blx__field_is(query, "kind", "vms")
		       ? blx_vm_migrate(client, name, to, NULL, NULL, NULL, error)
		       : blx_service_migrate(client, name, to, NULL, NULL, error);
}

static int drain(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return blx_host_drain(client, name, 0, timeout_ms, error);
}

static int set_wanted(blx_client *client, const char *name, const json_t *query, blx_error *error)
{
	const char *changes = blx__field_is(query, "action", "start") ? "{\"wanted\":\"Running\"}"
								      : "{\"wanted\":\"Stopped\"}";

	return blx_deployment_set(client, name, changes, ACT_MS, NULL, NULL, error);
}

static int scale(blx_client *client, const char *name, const json_t *query, blx_error *error)
{
	uint64_t copies = UINT64_MAX;
	char changes[40];

	if (blx__page_number(query, "copies", INT32_MAX, &copies, error) != 0 ||
		copies == UINT64_MAX) {
		return blx__error_set(
			error, BLX_EINVAL, "scale %s: give the number of copies", name);
	}
	(void)snprintf(changes, sizeof changes, "{\"copies\":%" PRIu64 "}", copies);
	return blx_deployment_set(client, name, changes, ACT_MS, NULL, NULL, error);
}

/* Needs a version, because a repeated request without one would undo the first. */
static int roll_back(blx_client *client, const char *name, const json_t *query, blx_error *error)
{
	uint64_t version = 0;

	if (blx__page_number(query, "version", INT64_MAX, &version, error) != 0 || version == 0) {
		return blx__error_set(error, BLX_EINVAL, "roll back %s: choose a version", name);
	}
	return blx_rollout_rollback(client, name, version, ACT_MS, error);
}

static int run_job(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return blx_job_run(client, name, timeout_ms, NULL, error);
}

static const struct action actions[] = {
	{"services", "start", .service = blx_service_start},
	{"services", "stop", .service = blx_service_stop},
	{"services", "restart", .service = blx_service_restart},
	{"services", "migrate", .with_query = migrate},
	{"vms", "start", .vm = blx_vm_start},
	{"vms", "stop", .vm = blx_vm_stop},
	{"vms", "restart", .vm = blx_vm_restart},
	{"vms", "migrate", .with_query = migrate},
	{"migrations", "abort", .plain = blx_migration_abort},
	{"nodes", "drain", .plain = drain},
	{"nodes", "undrain", .plain = blx_host_undrain},
	{"deployments", "start", .with_query = set_wanted},
	{"deployments", "stop", .with_query = set_wanted},
	{"deployments", "scale", .with_query = scale},
	{"deployments", "restart", .plain = blx_rollout_restart},
	{"deployments", "pause", .plain = blx_rollout_pause},
	{"deployments", "resume", .plain = blx_rollout_resume},
	{"deployments", "promote", .plain = blx_rollout_promote},
	{"deployments", "rollback", .with_query = roll_back},
	{"jobs", "run", .plain = run_job},
	{"jobs", "stop", .plain = blx_job_stop},
	{"jobs", "suspend", .plain = blx_job_suspend},
	{"jobs", "resume", .plain = blx_job_resume},
};

static int perform(
	blx_client *client, const struct action *action, const json_t *query, blx_error *error)
{
	const char *name = blx__field_string(query, "name");

	if (name[0] == '\0') {
		return blx__error_set(error, BLX_EINVAL, "%s: the name is missing", action->name);
	}
	if (action->plain != NULL) {
		return action->plain(client, name, ACT_MS, error);
	}
	if (action->service != NULL) {
		return action->service(client, name, NULL, error);
	}
	return action->vm != NULL ? action->vm(client, name, NULL, error)
				  : action->with_query(client, name, query, error);
}

int blx__page_act(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
		if (blx__field_is(query, "kind", actions[i].kind) &&
			blx__field_is(query, "action", actions[i].name)) {
			int rv = perform(client, &actions[i], query, error);

			if (rv == 0) {
				*ret_json = json_object();
			}
			return rv;
		}
	}
	return blx__error_set(error, BLX_EINVAL, "unknown action \"%.40s\" for \"%.40s\"",
		blx__field_string(query, "action"), blx__field_string(query, "kind"));
}
