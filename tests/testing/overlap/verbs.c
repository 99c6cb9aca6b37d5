/* SPDX-License-Identifier: Apache-2.0 */
#include "verbs.h"

#include <string.h>

#define COUNT(...) site_count((struct site_filter){__VA_ARGS__})
#define OPTS_SIZE  sizeof(blx_service_opts)

#define WAITS      (&(blx_service_opts){OPTS_SIZE, .wait = 1, .timeout_ms = site.wait_ms})

/* ---- the service ----------------------------------------------------------------- */

static int start(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_service_start(client, "web", WAITS, error);
}

static int stop(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_service_stop(client, "web", WAITS, error);
}

static int restart(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_service_restart(client, "web", WAITS, error);
}

static int migrate(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_service_migrate(client, "web", request->node, WAITS, NULL, error);
}

static int reassign(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_service_reassign(client, "web", request->node, WAITS, error);
}

static int suspend(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_service_set_maintenance(client, "web", 1, site.wait_ms, error);
}

static int abort_all(blx_client *client, const struct request *request, blx_error *error)
{
	json_t *ids = site_migrations(client);
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < json_array_size(ids); i++) {
		rv = blx_migration_abort(
			client, json_string_value(json_array_get(ids, i)), 0, error);
	}
	json_decref(ids);
	return rv;
}

static bool is_up(const struct request *request)
{
	return COUNT(.prefix = "web", .node = request->verb->node, .is_up = true) == 1;
}

static bool is_down(const struct request *request)
{
	return COUNT(.prefix = "web") == 0;
}

static bool is_new(const struct request *request)
{
	return COUNT(.prefix = "web", .since_ms = request->begun_ms, .is_up = true) == 1;
}

static bool is_up_elsewhere(const struct request *request)
{
	return COUNT(.prefix = "web", .is_up = true) == 1 && !is_up(request);
}

/* ---- the deployment -------------------------------------------------------------- */

static int change_app(blx_client *client, const char *changes, blx_error *error)
{
	uint64_t version = 0;
	int rv = blx_deployment_set(client, "app", changes, 0, &version, NULL, error);

	return rv != 0 ? rv : blx_deployment_wait(client, "app", version, site.wait_ms, error);
}

static int roll_out(blx_client *client, const struct request *request, blx_error *error)
{
	return change_app(client, "{\"command\":[\"v2\"]}", error);
}

static int scale(blx_client *client, const struct request *request, blx_error *error)
{
	return change_app(client, "{\"copies\":3}", error);
}

static bool is_rolled_out(const struct request *request)
{
	return COUNT(.prefix = "app", .argument = "v2", .is_up = true) >= 2 &&
	       COUNT(.prefix = "app", .argument = "v1") == 0;
}

static bool is_scaled(const struct request *request)
{
	return COUNT(.prefix = "app", .is_up = true) >= 3;
}

/* ---- the nodes ------------------------------------------------------------------- */

static int drain(blx_client *client, const struct request *request, blx_error *error)
{
	int rv = blx_host_drain(client, request->node, 0, 0, error);

	return rv != 0 ? rv : blx_host_drain_wait(client, request->node, site.wait_ms, error);
}

static int undrain(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_host_undrain(client, request->node, 0, error);
}

static int restore(blx_client *client, const struct request *request, blx_error *error)
{
	char *moves = NULL;
	int rv = blx_host_restore(client, request->node, 0, WAITS, &moves, error);
	bool has_all =
		rv == 0 && strstr(moves, "Failed") == NULL && strstr(moves, "Skipped") == NULL;

	blx_free(moves);
	return rv != 0 || has_all ? rv : BLX_EMIGRATION; /* it has said what has not returned */
}

static int fill(blx_client *client, const struct request *request, blx_error *error)
{
	char *moves = NULL;
	int rv = blx_host_fill(client, request->node, 0, WAITS, &moves, error);

	blx_free(moves);
	return rv;
}

static int maintain(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_host_set_maintenance(client, request->node, 1, site.wait_ms, error);
}

static int end_maintenance(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_host_set_maintenance(client, request->node, 0, site.wait_ms, error);
}

static int evict(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_host_failover(client, request->node, 0, error);
}

static int remove_member(blx_client *client, const struct request *request, blx_error *error)
{
	return blx_member_remove(client, request->node, site.wait_ms, error);
}

static bool is_empty(const struct request *request)
{
	return COUNT(.node = request->verb->node) == 0;
}

const struct verb verbs[] = {
	{"start", VERB_OF_SERVICE, 0, start, is_up, "stop"},
	{"stop", VERB_OF_SERVICE, 0, stop, is_down},
	{"restart", VERB_OF_SERVICE, 0, restart, is_new},
	{"migrate-n2", VERB_OF_SERVICE, 2, migrate, is_up},
	{"migrate-n3", VERB_OF_SERVICE, 3, migrate, is_up},
	{"reassign", VERB_OF_SERVICE, 1, reassign, is_up_elsewhere},
	{"suspend", VERB_MAINTENANCE, 0, suspend},
	{"abort", VERB_OTHER, 0, abort_all},
	{"rollout", VERB_OF_DEPLOYMENT, 0, roll_out, is_rolled_out},
	{"scale", VERB_OF_DEPLOYMENT, 0, scale, is_scaled},
	{"drain-n1", VERB_DRAIN, 1, drain, is_empty},
	{"drain-n2", VERB_DRAIN, 2, drain, is_empty},
	{"drain-n3", VERB_DRAIN, 3, drain, is_empty},
	{"undrain-n1", VERB_REOPEN, 1, undrain, NULL, "drain-n1"},
	{"restore-n1", VERB_REOPEN, 1, restore, NULL, "drain-n1"},
	{"fill-n3", VERB_OTHER, 3, fill},
	{"maintain-n1", VERB_MAINTENANCE, 1, maintain},
	{"maintain-n2", VERB_MAINTENANCE, 2, maintain},
	{"resume-n1", VERB_OTHER, 1, end_maintenance, NULL, "maintain-n1"},
	{"evict-n1", VERB_EVICT, 1, evict},
	{"evict-n2", VERB_EVICT, 2, evict},
	{"remove-n2", VERB_EVICT, 2, remove_member},
};

const size_t verbs_count = sizeof verbs / sizeof verbs[0];
