/* SPDX-License-Identifier: Apache-2.0 */
/* A real member with both services and a driver of its own. Its service manager does not answer. */
#include "one.h"
#include "support/test.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#define OK(call) cr_assert_eq((call), 0, "%s", one.error.message)

#define ARGS     100

static char configuration[5000];
static const char *args[ARGS + 1];

/* Counts the run only if it has all arguments. */
static int start(const blx_workload *workload, blx_error *why, void *data)
{
	size_t count = 0;

	while (workload->args[count] != NULL && args[count] != NULL &&
		strcmp(workload->args[count], args[count]) == 0) {
		count++;
	}
	*(atomic_int *)data = count == ARGS && workload->args[count] == NULL;
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
	*(atomic_int *)data = 0;
}

Test(mixed, a_node_gets_services_and_workloads)
{
	atomic_int runs = 0;
	blx_driver_opts driver = {
		.size = sizeof driver, .name = "d", .start = start, .stop = stop, .data = &runs};
	blx_service_opts patient = {.size = sizeof patient, .timeout_ms = ONE_LONG_MS};
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	char run_dir[200];
	char bus[200];
	struct one one;

	one_init(&one, false);
	one_stop(&one);
	(void)snprintf(run_dir, sizeof run_dir, "%s.run", one.data_dir);
	(void)snprintf(bus, sizeof bus, "unix:path=%s/no-bus", one.data_dir);
	opts.data_dir = one.data_dir;
	opts.election_timeout_ms = 50;
	opts.flags = BLX_NODE_SERVICES;
	opts.run_dir = opts.unit_dir = run_dir;
	opts.bus_address = bus;
	OK(blx_node_create(&opts, &one.node, &one.error));
	OK(blx_node_add_driver(one.node, &driver, &one.error));
	OK(blx_node_start(one.node, &one.error));
	cr_assert_eq(blx_node_add_driver(one.node, &driver, &one.error), BLX_EINVAL);
	one.client = blx_node_client(one.node);

	OK(blx_ready_wait(one.client, ONE_LONG_MS, &one.error));
	one_wait_for(&one, "/:config/version", "7");
	memset(configuration, 'x', sizeof configuration - 1);
	for (size_t i = 0; i < ARGS; i++) {
		args[i] = i == 0 ? configuration : "-v";
	}
	OK(blx_workload_define(one.client, "acme", "d", args, NULL, ONE_LONG_MS, &one.error));
	OK(blx_service_start(one.client, "acme", &patient, &one.error));
	(void)one_put(&one, "/:services/web",
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"shared\":true}");

	one_wait_for(&one, "/:services/acme", "\"state\":\"Running\",\"node\":\"a\"");
	one_wait_for(&one, "/:services/web", "\"owner\":\"a\"");
	cr_assert_eq(atomic_load(&runs), 1);
	one_finish(&one);
	cr_assert_eq(atomic_load(&runs), 0);
}
