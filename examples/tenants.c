/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A daemon whose tenants move between its processes, and survive the death of one. It links only
 * libblixard-migration, and needs neither root nor systemd.
 *
 *	tenants DIR [TENANT...]
 *
 * DIR is the data directory of a member, made by "blixard cluster init". The named tenants are
 * added to the cluster. An operator moves them through the socket DIR.sock:
 *
 *	blixard --socket DIR.sock svc migrate TENANT --to NODE
 *
 * Each tenant has a thread. Its work is to write its fencing token to /tenants/NAME.
 */
#include <blixard/node.h>
#include <blixard/service.h>
#include <blixard/txn.h>
#include <blixard/workload.h>

#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define TENANTS_MAX 64
#define TIMEOUT_MS  30000

static struct tenant {
	const blx_workload *workload; /* NULL: this slot is free */
	pthread_t thread;
	atomic_int must_stop;
	atomic_int state; /* enum blx_workload_state */
} tenants[TENANTS_MAX];
static blx_client *client;

static struct tenant *tenant_of(const blx_workload *workload)
{
	for (int i = 0; i < TENANTS_MAX; i++) {
		if (tenants[i].workload == workload) {
			return &tenants[i];
		}
	}
	return NULL;
}

/* The store refuses this write if another process has the tenant by now. */
static void write_fenced(const blx_workload *workload)
{
	char path[128];
	char text[64];
	blx_txn *txn;

	if (blx_txn_create(&txn) != 0) {
		return;
	}
	(void)snprintf(path, sizeof path, "/:services/%s", workload->name);
	(void)snprintf(text, sizeof text, "{\"epoch\":%" PRIu64 "}", workload->token);
	(void)blx_txn_if_fields(txn, path, text);
	(void)snprintf(path, sizeof path, "/tenants/%s", workload->name);
	(void)blx_txn_put(txn, path, text, strlen(text));
	(void)blx_txn_commit(client, txn, NULL, NULL, NULL);
	blx_txn_free(txn);
}

static void *serve(void *data)
{
	struct tenant *tenant = data;
	const blx_workload *workload = tenant->workload;

	printf("%s runs with token %" PRIu64 "\n", workload->name, workload->token);
	tenant->state = BLX_WORKLOAD_RUNNING;
	while (!tenant->must_stop) {
		if (blx_workload_lease_ms(workload) > 0) {
			write_fenced(workload);
		}
		(void)nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
	}
	printf("%s has stopped\n", workload->name);
	tenant->state = BLX_WORKLOAD_STOPPED;
	return NULL;
}

/* ---- the driver: the member calls it on its own thread, so nothing here waits ---- */

static int can_accept(const blx_workload *workload, blx_error *why, void *data)
{
	if (tenant_of(NULL) == NULL) {
		(void)snprintf(why->message, sizeof why->message, "it has %d tenants", TENANTS_MAX);
		return BLX_ENOSPC;
	}
	return 0;
}

static int start(const blx_workload *workload, blx_error *why, void *data)
{
	struct tenant *tenant = tenant_of(NULL);

	if (tenant == NULL) {
		return can_accept(workload, why, data);
	}
	tenant->workload = workload;
	tenant->must_stop = 0;
	tenant->state = BLX_WORKLOAD_STARTING;
	if (pthread_create(&tenant->thread, NULL, serve, tenant) != 0) {
		tenant->workload = NULL;
		return BLX_ENOMEM;
	}
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
	tenant_of(workload)->must_stop = 1;
}

static int observe(const blx_workload *workload, blx_error *why, void *data)
{
	struct tenant *tenant = tenant_of(workload);
	int state = tenant->state;

	if (state == BLX_WORKLOAD_STOPPED) {
		(void)pthread_join(tenant->thread, NULL);
		tenant->workload = NULL;
	}
	return state;
}

/* ---- the daemon ---- */

static int add_tenants(char **names, blx_error *error)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	int rv = *names != NULL ? blx_ready_wait(client, TIMEOUT_MS, error) : 0;

	opts.timeout_ms = TIMEOUT_MS;
	for (; rv == 0 && *names != NULL; names++) {
		rv = blx_workload_define(client, *names, "tenants", NULL, NULL, TIMEOUT_MS, error);
		rv = rv != 0 ? rv : blx_service_start(client, *names, &opts, error);
	}
	return rv;
}

int main(int argc, char **argv)
{
	blx_driver_opts driver = {.size = sizeof driver,
		.name = "tenants",
		.can_accept = can_accept,
		.start = start,
		.stop = stop,
		.observe = observe};
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_node *node = NULL;
	char socket_path[4096];
	sigset_t signals;
	int rv;

	if (argc < 2) {
		(void)fprintf(stderr, "usage: tenants DIR [TENANT...]\n");
		return 2;
	}
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGTERM);
	(void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
	(void)snprintf(socket_path, sizeof socket_path, "%s.sock", argv[1]);
	opts.data_dir = argv[1];
	opts.socket_path = socket_path;
	rv = blx_node_create_with_migration(&opts, &node, &error);
	client = blx_node_client(node);
	rv = rv != 0 ? rv : blx_node_add_driver(node, &driver, &error);
	rv = rv != 0 ? rv : blx_node_start(node, &error);
	rv = rv != 0 ? rv : add_tenants(argv + 2, &error);
	if (rv == 0) {
		(void)sigwait(&signals, &(int){0});
	} else {
		(void)fprintf(stderr, "tenants: %s\n", error.message);
	}
	(void)blx_node_stop(node, 0, NULL); /* it calls stop for each tenant */
	for (int i = 0; i < TENANTS_MAX; i++) {
		if (tenants[i].workload != NULL) {
			(void)pthread_join(tenants[i].thread, NULL);
		}
	}
	blx_node_free(node);
	return rv == 0 ? 0 : 1;
}
