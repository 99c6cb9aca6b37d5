/* SPDX-License-Identifier: Apache-2.0 */
/* What a story may say after "then". */
#include "story.h"

#include "copies.h"
#include "inputs.h"
#include "ports.h"
#include "stops.h"
#include "waits.h"
#include "programs.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/service/leftovers.h"
#include "store/record/service/definition.h"
#include "store/record/table/fields.h"
#include "store/record/service/ready.h"
#include "unit/workload/host/fleet.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool has_text(json_t *record, const char *field, const char *text)
{
	const char *value = json_string_value(json_object_get(record, field));
	bool has = strcmp(value != NULL ? value : "", text) == 0;

	json_decref(record);
	return has;
}

bool runs_on(char **args)
{
	const char *host;

	return cluster_copies(args[0], &host) == 1 && strcmp(host, args[1]) == 0 &&
	       has_text(record_of("services", args[0]), "node", args[1]) &&
	       has_text(record_of("services", args[0]), "state", "Running");
}

static bool runs_nowhere(char **args)
{
	const char *host;

	return cluster_copies(args[0], &host) == 0;
}

/* Whatever its record says. */
static bool runs_only_on(char **args)
{
	const char *host;

	return cluster_copies(args[0], &host) == 1 && strcmp(host, args[1]) == 0;
}

static bool has_copy_on(char **args)
{
	return cluster_runs_on(args[0], args[1]);
}

static bool gate_refuses(char **args)
{
	return !cluster_gate_allows(args[1], args[0]);
}

static bool gate_allows(char **args)
{
	return !gate_refuses(args);
}

static bool is_bound(char **args)
{
	return cluster_is_bound(args[0], args[1]);
}

static bool has_guard_timeout(char **args)
{
	return cluster_guard_timeout_ms(args[0], args[1]) == strtoul(args[2], NULL, 10);
}

static bool recovery_is_over(char **args)
{
	json_t *fence = record_of("config", "recovered.fence");

	(void)args;
	json_decref(fence);
	return fence == NULL;
}

static bool recovery_says(char **args)
{
	static const char key[] = ":config\0recovered.fence";
	const struct blx__item *fence = blx__tree_get(
		blx__machine_inside(fleet.feed.machine).tree, (const uint8_t *)key, sizeof key - 1);

	return fence != NULL &&
	       memmem(blx__item_value(fence), fence->value_len, args[0], strlen(args[0])) != NULL;
}

static unsigned decoded; /* in this look */
static unsigned most_decoded;

void __real_blx__recovery_update(struct blx__scene *scene);
void __wrap_blx__recovery_update(struct blx__scene *scene);
int __real_blx__leftovers_read(
	const struct blx__tree *tree, const char *node, struct blx__leftovers *ret_leftovers);
int __wrap_blx__leftovers_read(
	const struct blx__tree *tree, const char *node, struct blx__leftovers *ret_leftovers);

void __wrap_blx__recovery_update(struct blx__scene *scene)
{
	decoded = 0;
	__real_blx__recovery_update(scene);
}

int __wrap_blx__leftovers_read(
	const struct blx__tree *tree, const char *node, struct blx__leftovers *ret_leftovers)
{
	most_decoded = ++decoded > most_decoded ? decoded : most_decoded;
	return __real_blx__leftovers_read(tree, node, ret_leftovers);
}

static bool has_decoded_at_most(char **args)
{
	return most_decoded <= strtoul(args[0], NULL, 10);
}

/* Of a service, or else of the last version of a deployment. Each word is NODE or NODE:CAUSE, where
 * the detail contains CAUSE. */
static bool has_failed_on(char **args)
{
	json_t *service = record_of("services", args[0]);
	json_t *deployment = record_of("deployments", args[0]);
	const json_t *versions = json_object_get(deployment, "versions");
	const json_t *version = json_array_get(versions, json_array_size(versions) - 1);
	const json_t *list = json_object_get(service, "failed_nodes");
	size_t count = 0;
	bool has = true;

	for (; args[count + 1] != NULL && strcmp(args[count + 1], "none") != 0; count++) {
		const char *word = args[count + 1];
		const char *cause = strchr(word, ':') != NULL ? strchr(word, ':') + 1 : "";
		const json_t *entry = json_array_get(list, count);
		struct blx__failed_node failed;
		char node[BLX_NAME_SIZE];

		(void)snprintf(node, sizeof node, "%.*s", (int)strcspn(word, ":"), word);
		if (version != NULL) {
			has = has && blx__version_failed_node(version, node, &failed) &&
			      strstr(failed.detail, cause) != NULL;
		} else {
			has = has && entry != NULL &&
			      strcmp(json_string_value(json_object_get(entry, "node")), node) ==
				      0 &&
			      strstr(json_string_value(json_object_get(entry, "detail")), cause) !=
				      NULL;
		}
	}
	has = has && count == json_array_size(list) +
				      json_object_size(json_object_get(version, BLX__FAILED_ON));
	json_decref(service);
	json_decref(deployment);
	return has;
}

static bool came_from(char **args)
{
	json_t *record = record_of("services", args[0]);
	const char *node = json_string_value(json_object_get(record, "moved_from"));
	bool is = strcmp(node != NULL ? node : "nowhere", args[1]) == 0;

	json_decref(record);
	return is;
}

static bool waiver_is(char **args)
{
	json_t *record = record_of("services", args[0]);
	const char *waiver = json_string_value(json_object_get(record, "waiver"));
	bool is = strcmp(waiver != NULL ? waiver : "None", args[1]) == 0;

	json_decref(record);
	return is;
}

static bool has_reservation(char **args)
{
	json_t *record = record_of("reservations", args[0]);

	json_decref(record);
	return record != NULL;
}

static bool reservation_is(char **args)
{
	return has_text(record_of("reservations", args[0]), "state", args[1]) &&
	       has_text(record_of("reservations", args[0]), "node", args[2]);
}

static bool has_placement(char **args)
{
	json_t *record = record_of("placement", args[0]);

	json_decref(record);
	return record != NULL;
}

static bool has_no_placement(char **args)
{
	return !has_placement(args);
}

static bool has_no_reservation(char **args)
{
	return !has_reservation(args);
}

static bool is_halted(char **args)
{
	(void)args;
	return cluster_is_halted();
}

static bool is_not_halted(char **args)
{
	return !is_halted(args);
}

static bool has_token_above(char **args)
{
	json_t *service = record_of("services", args[0]);
	bool has =
		json_integer_value(json_object_get(service, "epoch")) > strtoll(args[1], NULL, 10);

	json_decref(service);
	return has;
}

static bool has_failed(char **args)
{
	json_t *service = record_of("services", args[0]);
	bool has = json_integer_value(json_object_get(service, "failures")) ==
		   strtoll(args[1], NULL, 10);

	json_decref(service);
	return has;
}

static bool is_in_state(char **args)
{
	return has_text(record_of("services", args[0]), "state", args[1]);
}

/* The rest of the line, as its words. */
static void join(char **words, char ret_text[TEXT_SIZE])
{
	size_t len = 0;

	ret_text[0] = '\0';
	for (; *words != NULL && len < TEXT_SIZE; words++) {
		len += (size_t)snprintf(
			ret_text + len, TEXT_SIZE - len, "%s%s", len > 0 ? " " : "", *words);
	}
}

static bool contains(json_t *record, const char *field, char **words)
{
	const char *value = json_string_value(json_object_get(record, field));
	char text[TEXT_SIZE];
	bool has;

	join(words, text);
	has = value != NULL && strstr(value, text) != NULL;
	json_decref(record);
	return has;
}

static bool was_started_with(char **args)
{
	char text[TEXT_SIZE];

	join(args + 2, text);
	return runs_on(args) && strcmp(cluster_started_with(args[0], args[1]), text) == 0;
}

static const struct blx__service *service_of(char **args)
{
	static struct blx__service service;
	json_t *record = record_of("services", args[0]);

	if (blx__record_read(blx__record_of(BLX_RECORD_SERVICE), record, &service, NULL) != 0) {
		script_fail("%s has no valid record", args[0]);
	}
	json_decref(record);
	return &service;
}

static bool is_restart_pending(char **args)
{
	return blx__service_is_restart_pending(service_of(args));
}

static bool is_ready(char **args)
{
	return blx__service_is_ready(service_of(args));
}

static bool is_not_ready(char **args)
{
	return !is_ready(args);
}

static bool is_starting(char **args)
{
	json_t *service = record_of("services", args[0]);
	bool is = json_is_true(json_object_get(service, "starting"));

	json_decref(service);
	return is;
}

static bool is_not_starting(char **args)
{
	return !is_starting(args);
}

static bool is_current(char **args)
{
	return !is_restart_pending(args);
}

static bool vm_is_in_state(char **args)
{
	return has_text(record_of("vms", args[0]), "state", args[1]);
}

static bool record_contains(const char *dir, char **args)
{
	json_t *record = record_of(dir, args[0]);
	char *text = json_dumps(record, JSON_COMPACT);
	bool has = contains(json_pack("{s:s?}", "text", text), "text", args + 1);

	free(text);
	json_decref(record);
	return has;
}

static bool vm_has(char **args)
{
	return record_contains("vms", args);
}

static bool vm_lacks(char **args)
{
	return !vm_has(args);
}

static bool service_has(char **args)
{
	return record_contains("services", args);
}

static bool service_lacks(char **args)
{
	return !service_has(args);
}

static bool node_has(char **args)
{
	return record_contains("nodes", args);
}

static bool node_lacks(char **args)
{
	return !node_has(args);
}

static bool deployment_has(char **args)
{
	return record_contains("deployments", args);
}

static bool report_has(char **args)
{
	return record_contains("units", args);
}

static bool is_guarded(char **args)
{
	return cluster_guards_storage(args[0], args[1]);
}

static bool is_unguarded(char **args)
{
	return !is_guarded(args);
}

static bool has_booted(char **args)
{
	return cluster_boots(args[0]) == strtoul(args[1], NULL, 10);
}

static bool says(char **args)
{
	return contains(record_of("services", args[0]), "detail", args + 1);
}

static bool says_nothing(char **args)
{
	return has_text(record_of("services", args[0]), "detail", "");
}

static bool reports_nothing(char **args)
{
	json_t *report = record_of("units", args[0]);
	size_t size = json_object_size(report);

	json_decref(report);
	return size == 0;
}

static bool migration_is_in_state(char **args)
{
	char id[16];

	(void)snprintf(id, sizeof id, "m%u", story.migrations);
	return has_text(record_of("migrations", id), "state", args[0]);
}

static bool migration_succeeded(char **args)
{
	json_t *record = cluster_migrated(args[0]);

	return record != NULL && has_text(record, "error", "");
}

static bool migration_failed(char **args)
{
	return contains(cluster_migrated(args[0]), "error", args + 1);
}

static bool migration_has(char **args)
{
	json_t *record = cluster_migrated(args[0]);
	bool has = json_is_true(json_object_get(record, args[1]));

	json_decref(record);
	return has;
}

static bool host_has_health(char **args)
{
	return has_text(record_of("nodes", args[0]), "health", args[1]);
}

static bool host_has_status(char **args)
{
	return has_text(record_of("nodes", args[0]), "status", args[1]);
}

static bool host_lacks_lease(char **args)
{
	return contains(record_of("nodes", args[0]), "lease_fault", args + 1);
}

static bool host_has_lease(char **args)
{
	return has_text(record_of("nodes", args[0]), "lease_fault", "");
}

static bool host_has_no_record(char **args)
{
	json_t *record = record_of("nodes", args[0]);

	json_decref(record);
	return record == NULL;
}

static bool host_has_killed(char **args)
{
	return cluster_kills(args[0]) == strtoul(args[1], NULL, 10);
}

static bool host_has_tap(char **args)
{
	return cluster_has_tap(args[0]);
}

static bool host_has_no_tap(char **args)
{
	return !host_has_tap(args);
}

static bool copies_are(char **args)
{
	char wanted[TEXT_SIZE] = "";
	char text[TEXT_SIZE];

	for (size_t i = 1; args[i] != NULL; i++) {
		size_t len = strlen(wanted);

		(void)snprintf(
			wanted + len, sizeof wanted - len, "%s%s", i > 1 ? " " : "", args[i]);
	}
	copies_running(args[0], text, sizeof text);
	return strcmp(text, wanted) == 0;
}

static bool has_records(char **args)
{
	return copies_records(args[0]) == strtoul(args[1], NULL, 10);
}

static bool version_is(char **args)
{
	json_t *record = record_of("deployments", args[1]);
	json_t *version =
		json_array_get(json_object_get(record, "versions"), strtoul(args[0], NULL, 10) - 1);
	bool is = has_text(json_incref(version), "state", args[2]);

	json_decref(record);
	return is;
}

static bool last_version_is(char **args)
{
	json_t *record = record_of("deployments", args[0]);
	size_t count = json_array_size(json_object_get(record, "versions"));

	json_decref(record);
	return count == strtoul(args[1], NULL, 10);
}

static bool waits_for(char **args)
{
	return has_text(record_of("deployments", args[0]), "waits_for",
		strcmp(args[1], "Nothing") == 0 ? "" : args[1]);
}

static bool rollout_says(char **args)
{
	json_t *record = record_of("deployments", args[0]);
	const char *at = json_string_value(json_object_get(record, "detail"));
	bool is_said;

	for (char **word = args + 1; at != NULL && *word != NULL; word++) {
		at = strstr(at, *word);
	}
	is_said = at != NULL;
	json_decref(record);
	return is_said;
}

static bool is_withdrawn(char **args)
{
	json_t *record = record_of("services", args[0]);
	bool is = json_is_true(json_object_get(record, "withdrawn"));

	json_decref(record);
	return is;
}

static bool is_unwritten(char **args)
{
	(void)args;
	return blx__machine_revision(fleet.feed.machine) == story.revision;
}

const struct fact facts[] = {
	{"the steps were ...", colocation_steps_are}, /* since "never apart" */
	{"a failover of * would give ...", plan_of_failover_is},
	{"a restore of * would give ...", plan_of_restore_is},
	{"a fill of * would give ...", plan_of_fill_is},
	{"the runs of * are ...",
		job_runs_are}, /* their states, each with "/" and an exit status */
	{"the last run of * says ...", job_says},
	{"the failed nodes of * are ...", has_failed_on}, /* or "none" */
	{"* has skipped * times", job_has_skipped},
	{"* was started * times", has_booted},
	{"the copies of * are ...", copies_are}, /* as copies_running() */
	{"the directory * on * has * writes", data_dir_has_writes},
	{"the directory * on * is *", data_dir_has_state},
	{"the directory * on * has the serial *", data_dir_has_serial},
	{"the leader awaits nothing of *", wait_is_none},
	{"the wait of * is * without a deadline", wait_has_no_deadline},
	{"the wait of * is * with * to * s left", wait_has_left},
	{"* stops before nothing on *", stop_precedes_nothing},
	{"* stops before * on *", stop_precedes},
	{"* was stopped with a raised timeout of * ms on *", stop_has_timeout},
	{"* listens at * on *", ports_listens},
	{"* has the arguments * on *", ports_has_args}, /* with commas between them */
	{"all records have the ports of their processes", ports_are_published},
	{"host * stores ...", programs_are}, /* or "nothing" */
	{"the report of * has ...", report_has},
	{"the deployment * has ...", deployment_has},
	{"* keeps ...", inputs_are_kept},
	{"* has on * the files ...", inputs_files_are},
	{"* has on * * starts * updates and * refusals", inputs_counts_are},
	{"each endpoint of * has a running *", inputs_endpoints_run},
	{"the reload of * says ...", inputs_reload_says},
	{"the reload of * is sound", inputs_reload_is_sound},
	{"* has * records", has_records},
	{"the last version of * is *", last_version_is},
	{"version * of * is *", version_is},
	{"the rollout of * says ...", rollout_says},
	{"* waits for *", waits_for},
	{"* is withdrawn", is_withdrawn},
	{"nothing is written", is_unwritten},
	{"the reservation of * is * on *", reservation_is},
	{"* came from *", came_from}, /* or "nowhere" */
	{"the waiver of * is *", waiver_is},
	{"* runs on *", runs_on},
	{"* runs on * as ...", was_started_with}, /* program and stop timeout */
	{"* is ready", is_ready},
	{"* is not ready", is_not_ready},
	{"* is starting", is_starting},
	{"* is not starting", is_not_starting},
	{"* needs a restart", is_restart_pending},
	{"* needs no restart", is_current},
	{"* runs nowhere", runs_nowhere},
	{"* runs nowhere but on *", runs_only_on},
	{"* has a copy on *", has_copy_on}, /* beside others */
	{"the gate of * refuses *", gate_refuses},
	{"the gate of * allows *", gate_allows},
	{"* is bound to the guard of *", is_bound},
	{"* gets from the guard of * a stop timeout of * ms", has_guard_timeout},
	{"the cluster is halted", is_halted},
	{"the cluster is not halted", is_not_halted},
	{"* has a reservation", has_reservation},
	{"* has no reservation", has_no_reservation},
	{"* has a placement", has_placement},
	{"* has no placement", has_no_placement},
	{"* has a token above *", has_token_above},
	{"* has failed * times", has_failed},
	{"* is *", is_in_state},
	{"* has no explanation", says_nothing},
	{"host * reports no unit", reports_nothing},
	{"* says ...", says},
	{"the VM * is *", vm_is_in_state},
	{"the VM * has ...", vm_has},
	{"the VM * lacks ...", vm_lacks},
	{"the record of * has ...", service_has},
	{"the record of * lacks ...", service_lacks},
	{"the node record of * has ...", node_has},
	{"the node record of * lacks ...", node_lacks},
	{"the storage of * is guarded on *", is_guarded},
	{"the storage of * is not guarded on *", is_unguarded},
	{"the guest of * has booted * times", has_booted},
	{"the migration is *", migration_is_in_state},
	{"the migration of * succeeded", migration_succeeded},
	{"the migration of * failed: ...", migration_failed},
	{"the migration of * has *", migration_has}, /* a boolean field */
	{"host * is *", host_has_health},
	{"host * has the status *", host_has_status},
	{"host * has no lease: ...", host_lacks_lease},
	{"host * has a lease", host_has_lease},
	{"host * has no record", host_has_no_record},
	{"host * has killed * times", host_has_killed},
	{"host * has a tap", host_has_tap},
	{"host * has no tap", host_has_no_tap},
	{"the recovery is over", recovery_is_over},
	{"no look has decoded more than * reports", has_decoded_at_most},
	{"the fence has the word *", recovery_says},
};

const size_t facts_count = sizeof facts / sizeof facts[0];
