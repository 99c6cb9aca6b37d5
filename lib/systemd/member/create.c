/* SPDX-License-Identifier: Apache-2.0 */
/* The public call that creates a member with services, and its way to the service manager. */
#include "cluster/embed/node.h"
#include "core/base/log.h"
#include "systemd/member/module.h"
#include "systemd/agentd/units.h"
#include "systemd/units/drivers.h"
#include "systemd/units/unit_list.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Returns whether the options are for a driver in this process. */
static bool has_own_driver(const blx_node_opts *opts)
{
	bool is_system = opts->manager == NULL || strcmp(opts->manager, "system") == 0;

	return opts->run_dir != NULL || opts->unit_dir != NULL || opts->allow_file != NULL ||
	       opts->bus_address != NULL || !is_system;
}

/* Finds the socket of blixard-agentd; NULL: this process asks the service manager itself. */
static int find_agentd(const blx_node_opts *opts, const char **ret_socket, blx_error *error)
{
	const char *socket = opts->agentd_socket;

	if (socket == NULL) {
		*ret_socket = geteuid() != 0 && !has_own_driver(opts) &&
					      access(BLX_AGENTD_SOCKET, F_OK) == 0
				      ? BLX_AGENTD_SOCKET
				      : NULL;
		return 0;
	}
	if (socket[0] != '\0' && has_own_driver(opts)) {
		return blx__error_set(error, BLX_EINVAL,
			"create a member: with blixard-agentd, give the list of allowed units, the "
			"directories and the bus to blixard-agentd");
	}
	*ret_socket = socket[0] != '\0' ? socket : NULL;
	return 0;
}

static int create_units(
	const blx_node_opts *opts, blx_node *node, struct blx__units **ret_units, blx_error *error)
{
	char kept_file[PATH_MAX];
	struct blx__units_opts inner = {.address = opts->bus_address,
		.manager = opts->manager,
		.run_dir = opts->run_dir,
		.unit_dir = opts->unit_dir,
		.allow_file = opts->allow_file,
		.kept_file = kept_file,
		.guard_command = opts->guard_command};
	const char *socket = NULL;
	int rv = find_agentd(opts, &socket, error);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(kept_file, sizeof kept_file, "%s/" BLX__KEPT_LIST_NAME, opts->data_dir);
	return socket != NULL ? blx__agentd_units_create(node->env, socket, ret_units, error)
			      : blx__units_create(node->env, &inner, ret_units, error);
}

/* The units come last, because only the member's shutdown closes them. */
static int add_services(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	struct blx__service_module *service = blx__service_add(node->node);
	bool is_host = (opts->flags & BLX_NODE_SERVICES) != 0;
	int rv;

	if (service == NULL ||
		(is_host && blx__migration_detect_host(service->migration, opts->zone) != 0)) {
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	if (!is_host) {
		return 0;
	}
	rv = blx__vmm_ports_parse(
		opts->migration_ports != NULL ? opts->migration_ports : BLX_MIGRATION_PORTS,
		&service->migration_ports, error);
	if (rv != 0) {
		return rv;
	}
	rv = create_units(opts, node, &service->owned_units, error);
	if (rv == BLX_EPERM && opts->run_dir == NULL && opts->allow_file == NULL) {
		/* Without root the member is a node, but runs no services. */
		blx__log(BLX__LOG_WARN, "node",
			"this host runs no services, because the member is not root and "
			"blixard-agentd does not run: %s",
			error != NULL ? error->message : "no run directory");
		return 0;
	}
	if (rv == 0) {
		blx__service_use_units(service, service->owned_units);
		blx__service_use_programs(service);
	}
	return rv;
}

int blx_node_create_with_services(const blx_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	static const struct blx__node_kind kind = {
		.add_modules = add_services, .has_services = true};

	return blx__api_node_create(&kind, opts, ret_node, error);
}
