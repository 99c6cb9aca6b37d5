/* SPDX-License-Identifier: Apache-2.0 */
/* Examples of members, clients and the log. */
#include "reference.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Founds a cluster of one member, unless the directory has one, and runs it. This suits a test. A
 * daemon would begin again after the loss of its directory, so it uses BLX_NODE_BOOTSTRAP. */
int run_alone(const char *dir, const char *address, const char *socket_path, blx_node **ret_node,
	blx_error *error)
{
	blx_member self = {.name = "n1", .address = address};
	blx_init_opts init = BLX_INIT_OPTS_INIT;
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	int rv;

	init.data_dir = opts.data_dir = dir;
	init.members = &self;
	init.members_count = 1;
	opts.socket_path = socket_path;
	rv = blx_cluster_init(&init, error);
	if (rv == 0 || rv == BLX_EINUSE) {
		rv = blx_node_create(&opts, ret_node, error);
	}
	return rv == 0 ? blx_node_start(*ret_node, error) : rv;
}

/* Creates a member with the modules that its role needs. */
int create_as(const char *role, const blx_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	if (strcmp(role, "host") == 0) {
		return blx_node_create_with_services(opts, ret_node, error);
	}
	if (strcmp(role, "scheduler") == 0) {
		return blx_node_create_with_migration(opts, ret_node, error);
	}
	return blx_node_create_store_only(opts, ret_node, error);
}

/* Connects to a member at an address such as "unix:/run/blixard/blixard.sock". */
int connect_ready(const char *address, blx_client **ret_client, blx_error *error)
{
	int rv = blx_client_open(address, NULL, ret_client, error);

	return rv == 0 ? blx_ready_wait(*ret_client, 30000, error) : rv;
}

/* Prepares the directory of a new member. Usually the token travels to another host. */
int add_learner(blx_client *client, const char *dir, const char *address, blx_error *error)
{
	blx_token_opts invitation = BLX_TOKEN_OPTS_INIT;
	blx_join_opts join = BLX_JOIN_OPTS_INIT;
	char *token = NULL;
	int rv;

	invitation.name = "n2";
	invitation.role = BLX_TOKEN_LEARNER;
	rv = blx_token_create(client, &invitation, &token, error);
	if (rv == 0) {
		join.data_dir = dir;
		join.address = address;
		join.token = token;
		rv = blx_cluster_join(&join, error);
	}
	blx_free(token);
	return rv;
}

/* Prints the library's errors and warnings, with their fields if they have any. */
static void on_log(int level, const char *component, const char *message, void *file)
{
	fprintf(file, "%s: %s\n", component, message);
}

static void on_fields(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *file)
{
	on_log(level, component, message, file);
	for (size_t i = 0; i < count; i++) {
		fprintf(file, "  %s=%s\n", fields[i].name, fields[i].value);
	}
}

void log_to_stderr(void)
{
	blx_log_set(BLX_LOG_WARN, on_log, stderr);
	blx_log_fields_set(on_fields);
}
