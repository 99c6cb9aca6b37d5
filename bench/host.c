/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A real member whose service manager is fake. It runs until it is killed.
 *
 *	bench-host DATA_DIR SOCKET JOURNAL
 *
 * The public driver of workload.h would hide a cost: a host watches and gates the units of all
 * other hosts, but not their workloads.
 */
#include "fake_units.h"

#include "cluster/embed/node.h"
#include "systemd/member/module.h"

#include <blixard/library.h>
#include <unistd.h>

static void on_log(int level, const char *component, const char *message, void *data)
{
	(void)fprintf(stderr, "%s: %s\n", component, message);
}

static int add_fake_host(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	static struct fake_units fake;
	struct blx__service_module *service = blx__service_add(node->node);

	if (service == NULL || blx__migration_detect_host(service->migration, NULL) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	fake_units_init(&fake, node->env, opts->data);
	blx__service_use_units(service, &fake.units);
	return 0;
}

int main(int argc, char **argv)
{
	static const struct blx__node_kind kind = {
		.add_modules = add_fake_host, .has_services = true};
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_node *node = NULL;

	if (argc != 4) {
		(void)fprintf(stderr, "usage: bench-host DATA_DIR SOCKET JOURNAL\n");
		return 2;
	}
	if (freopen(argv[3], "a", stdout) == NULL) {
		perror(argv[3]);
		return 1;
	}
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	blx_log_set(BLX_LOG_INFO, on_log, NULL);
	opts.data_dir = argv[1];
	opts.socket_path = argv[2];
	opts.flags = BLX_NODE_SERVICES;
	opts.data = stdout;
	if (blx__api_node_create(&kind, &opts, &node, &error) != 0 ||
		blx_node_start(node, &error) != 0) {
		(void)fprintf(stderr, "bench-host: %s\n", error.message);
		return 1;
	}
	for (;;) {
		(void)pause();
	}
}
