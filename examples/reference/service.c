/* SPDX-License-Identifier: Apache-2.0 */
/* Examples of records, placement, services and VMs. */
#include "reference.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Changes one field of a node's record, unless the record has changed meanwhile. */
int set_memory(blx_client *client, const char *name, int64_t mib, blx_error *error)
{
	blx_record *node = NULL;
	int rv = blx_record_get(client, BLX_RECORD_HOST, name, NULL, &node, error);

	if (rv == 0 && (rv = blx_record_set_integer(node, "memory", mib, error)) == 0) {
		rv = blx_record_cas(client, name, NULL, node, NULL, error);
	}
	blx_record_free(node);
	return rv;
}

/* Prints the node that would get 512 MiB, or why the nearest one does not fit. */
int print_place(blx_client *client, blx_error *error)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	char reason[BLX_PLACE_REASON_SIZE] = "no nodes";
	blx_place_model *model = NULL;
	blx_place_plan *plan = NULL;
	int rv = blx_place_model_read(client, NULL, &model, error);

	request.memory = 512;
	if (rv == 0 && (rv = blx_place(model, &request, &plan, error)) == 0) {
		puts(blx_place_plan_node(plan));
	} else if (rv == BLX_ENOPLACE) {
		if (blx_place_plan_nearest(plan) >= 0) {
			blx_place_plan_reason(
				plan, (size_t)blx_place_plan_nearest(plan), 0, reason);
		}
		puts(reason);
	}
	blx_place_plan_free(plan);
	blx_place_model_free(model);
	return rv;
}

/* Prints the memory that each node has left, in a site of any size. */
int print_free(blx_client *client, blx_error *error)
{
	blx_place_request nothing = BLX_PLACE_REQUEST_INIT;
	blx_place_node node = BLX_PLACE_NODE_INIT;
	blx_place_model *model = NULL;
	int rv = blx_place_model_read_for(client, &nothing, NULL, &model, error);

	for (size_t i = 0; rv == 0 && blx_place_model_node_at(model, i, &node) == 0; i++) {
		printf("%s: %lld MiB\n", node.name, (long long)node.memory_free);
	}
	blx_place_model_free(model);
	return rv;
}

/* Prints where the uses of a node would go if it were lost. */
int print_moves(blx_client *client, const char *node, blx_error *error)
{
	blx_place_move move = BLX_PLACE_MOVE_INIT;
	blx_place_model *model = NULL;
	blx_place_moves *moves = NULL;
	int rv = blx_place_model_create(&model);

	if (rv == 0 && (rv = blx_place_model_update(client, NULL, model, error)) == 0) {
		rv = blx_place_what_if(model, &node, 1, BLX_PLACE_LEAST_ALLOCATED, &moves, error);
	}
	for (size_t i = 0; rv == 0 && blx_place_moves_at(moves, i, &move) == 0; i++) {
		printf("%s: %s\n", move.name, move.to != NULL ? move.to : "nowhere");
	}
	blx_place_moves_free(moves);
	blx_place_model_free(model);
	return rv;
}

/* Has the cluster run web.service on a node with half a processor to spare. */
int start_web(blx_client *client, blx_error *error)
{
	const char *json = "{\"unit\": \"web.service\", \"cpu\": 500}";
	blx_record *web = NULL;
	int rv = blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &web, error);

	if (rv == 0 && (rv = blx_service_define(client, "web", web, 0, error)) == 0) {
		rv = blx_service_start(client, "web", NULL, error);
	}
	blx_record_free(web);
	return rv;
}

/* Gives web more memory and keeps it off n2. Prints the fields that have changed. */
int tune_web(blx_client *client, blx_error *error)
{
	const char *changes = "{\"memory\": 512, \"add_constraints\":"
			      " [{\"kind\": \"not-node\", \"values\": [\"n2\"]}]}";
	char *diff = NULL;
	int rv = blx_service_set(client, "web", changes, 0, &diff, error);

	if (rv == 0) {
		puts(diff);
	}
	blx_free(diff);
	return rv;
}

/* Removes a stopped service, and lets the hosts start its unit themselves. */
int give_back(blx_client *client, const char *name, blx_error *error)
{
	int rv = blx_service_remove(client, name, 0, error);

	return rv == 0 ? blx_service_release(client, name, NULL, NULL, 0, error) : rv;
}

/* Moves a VM while its guest runs, and waits for the end. */
int move_guest(blx_client *client, blx_error *error)
{
	blx_vm_migrate_opts how = BLX_VM_MIGRATE_OPTS_INIT;
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;

	how.mode = BLX_MIGRATION_LIVE;
	opts.wait = 1;
	opts.timeout_ms = 15 * 60 * 1000;
	return blx_vm_migrate(client, "guest", "n2", &how, &opts, NULL, error);
}

/* Prints the last 20 entries of the journal of a service, or of a VM. */
int print_logs(blx_client *client, const char *name, int is_vm, blx_error *error)
{
	blx_logs_opts opts = BLX_LOGS_OPTS_INIT;
	blx_channel *channel = NULL;
	char bytes[4096];
	size_t len = 0;
	int rv;

	opts.lines = 20;
	rv = is_vm ? blx_vm_logs_open(client, name, &opts, &channel, error)
		   : blx_service_logs_open(client, name, &opts, &channel, error);
	while (rv == 0 &&
		(rv = blx_channel_read(channel, bytes, sizeof bytes, 0, &len, error)) == 0 &&
		len > 0) {
		fwrite(bytes, 1, len, stdout);
	}
	blx_channel_free(channel);
	return rv;
}

/* Runs a migration inside a ready copy of a deployment, and prints its output. */
int migrate_schema(blx_client *client, int *ret_status, blx_error *error)
{
	const char *const argv[] = {"./bin/manage", "migrate", NULL};
	blx_exec_opts opts = BLX_EXEC_OPTS_INIT;

	opts.output_fd = 1;
	opts.error_fd = 2;
	return blx_service_exec(client, "app", argv, &opts, ret_status, error);
}

/* Presses Return at the console of a VM. */
int press_return(blx_client *client, blx_error *error)
{
	blx_channel *console = NULL;
	int rv = blx_vm_console_open(client, "guest", 0, &console, error);

	if (rv == 0) {
		rv = blx_channel_write(console, "\r", 1, 0, error);
	}
	blx_channel_free(console);
	return rv;
}

/* Restarts a unit of this host, and prints its states until the job has ended. */
static void on_state(const char *unit, const blx_unit_status *status, void *data)
{
	printf("%s is %s\n", unit, blx_unit_active_text(status->active));
}

static void on_restarted(int code, const blx_error *error, const char *unit, void *done)
{
	puts(code == 0 ? "restarted" : error->message);
	sem_post(done);
}

int restart_unit(const blx_units_opts *opts, const char *unit, sem_t *done, blx_error *error)
{
	blx_unit_watch *watch = NULL;
	blx_units *units = NULL;
	int rv = blx_units_open(opts, &units, error);

	if (rv == 0 &&
		(rv = blx_unit_watch_open(units, unit, on_state, NULL, &watch, error)) == 0) {
		rv = blx_unit_do_async(units, BLX_UNIT_RESTART, unit, 0, on_restarted, done, error);
	}
	if (rv == 0) {
		sem_wait(done);
	}
	blx_unit_watch_free(watch);
	blx_units_free(units);
	return rv;
}
