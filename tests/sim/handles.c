/* SPDX-License-Identifier: Apache-2.0 */
#include "handles.h"

#include "client/handle/remote.h"
#include "cluster/embed/local.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdlib.h>
#include <unistd.h>

#define CONNECT_MS 1000

/* ---- remote handles ---- */

struct loop {
	struct blx__remote_loop loop;
	struct sim_env *host; /* borrowed */
	bool is_stopped;
};

static struct loop *loop_of(struct blx__remote_loop *loop)
{
	return blx__container_of(loop, struct loop, loop);
}

static int on_check(struct blx__remote_loop *loop, blx_error *error)
{
	return 0; /* all threads are in virtual time */
}

static bool on_is_inside(struct blx__remote_loop *loop)
{
	return sim_env_current() != NULL;
}

static void on_stop(struct blx__remote_loop *loop)
{
	loop_of(loop)->is_stopped = true;
}

static void on_join(struct blx__remote_loop *loop)
{
	while (!loop_of(loop)->is_stopped || !blx__list_empty(&loop_of(loop)->host->posts)) {
		blx__scheduler_sleep(SIM_MS); /* lets the world run the loop, in virtual time */
	}
}

static void on_release(struct blx__remote_loop *loop)
{
	blx__free(loop_of(loop));
}

/* The addresses include those of members that may join later. */
int sim_handles_open(struct sim_handles *handles, const struct sim_member *first,
	blx_client **ret_client, blx_error *error)
{
	const struct sim_cluster *cluster = handles->cluster;
	char addresses[SIM_CLIENT_HOST * sizeof ",unix:" SIM_SOCKET];
	struct loop *loop = blx__malloc(sizeof *loop);
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;
	size_t len = 0;
	unsigned i;

	if (loop == NULL) {
		sim_memory_exhausted();
	}
	*loop = (struct loop){.host = handles->host,
		.loop = {.env = &handles->host->env,
			.check = on_check,
			.is_inside = on_is_inside,
			.stop = on_stop,
			.join = on_join,
			.release = on_release}};
	for (i = 0; i < SIM_CLIENT_HOST; i++) {
		unsigned number = (first->number + i) % SIM_CLIENT_HOST;

		if (sim_cluster_side(cluster, number) == sim_cluster_side(cluster, first->number)) {
			len += (size_t)snprintf(addresses + len, sizeof addresses - len,
				"%sunix:%s", i > 0 ? "," : "", cluster->members[number].socket);
		}
	}
	opts.connect_timeout_ms = CONNECT_MS;
	return blx__client_remote_open_on(addresses, &opts, &loop->loop, ret_client, error);
}

/* ---- ids ---- */

void sim_handles_make_id(struct sim_handles *handles, char ret_id[BLX_ID_SIZE])
{
	(void)snprintf(ret_id, BLX_ID_SIZE, SIM_ID_PREFIX "%05u-00000000", ++handles->ids);
}

/* The library's ids count the calls of the process, so they would depend on earlier runs. */
void __wrap_blx_id_make(char ret_id[BLX_ID_SIZE]);

void __wrap_blx_id_make(char ret_id[BLX_ID_SIZE])
{
	sim_handles_make_id(
		blx__container_of(blx__scheduler_current(), struct sim_handles, scheduler), ret_id);
}

/* ---- local handles ---- */

static bool is_simulated(void)
{
	return sim_env_current() != NULL || blx__scheduler_current() != NULL;
}

/* A handle puts these into its requests, whose length must depend on the seed alone. */
pid_t __real_getpid(void);
pid_t __wrap_getpid(void);
uid_t __real_geteuid(void);
uid_t __wrap_geteuid(void);

pid_t __wrap_getpid(void)
{
	return is_simulated() ? 1 : __real_getpid();
}

uid_t __wrap_geteuid(void)
{
	return is_simulated() ? 0 : __real_geteuid();
}

static bool on_loop(void *data)
{
	return true;
}

blx_client *sim_handles_local(struct sim_handles *handles, struct sim_member *member)
{
	struct blx__local_opts opts = {.node = member->node, .on_loop = on_loop};
	blx_client **client = &handles->locals[member->number];

	PRE(sim_env_current() == &member->env);

	if (*client == NULL || handles->incarnations[member->number] != member->incarnation) {
		/* It must outlive the requests that the member ends while it stops. */
		struct sim_owner *was = sim_memory_enter(NULL);

		blx__client_local_destroy(*client);
		INVARIANT(blx__client_local_create(&opts, client, NULL) == 0);
		handles->incarnations[member->number] = member->incarnation;
		(void)sim_memory_enter(was);
	}
	return *client;
}

/* ---- the whole ---- */

struct sim_handles *sim_handles_ref(struct sim_cluster *cluster)
{
	if (cluster->handles == NULL) {
		cluster->handles = sim_alloc(sizeof *cluster->handles);
		cluster->handles->cluster = cluster;
		cluster->handles->host = &cluster->members[SIM_CLIENT_HOST].env;
		blx__scheduler_begin(&cluster->handles->scheduler, cluster->world);
	}
	cluster->handles->refs++;
	return cluster->handles;
}

void sim_handles_unref(struct sim_handles *handles)
{
	unsigned i;

	handles->refs--;
	if (handles->refs > 0) {
		return;
	}
	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		blx__client_local_destroy(handles->locals[i]);
	}
	blx__scheduler_end(&handles->scheduler);
	handles->cluster->handles = NULL;
	free(handles);
}
