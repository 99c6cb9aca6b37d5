/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/testing/cluster.h"

#include "client/handle/client.h"
#include "client/handle/remote.h"
#include "client/handle/root.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <stddef.h>

#define MEMBERS_DEFAULT     3
#define ELECTION_DEFAULT_MS 200

/* The first election runs in virtual time. The wall clocks start this far back, so that they need
 * not go backwards when real time begins. */
#define FOUND_ELECTIONS 10

/* Between two looks at a handle that is being closed. */
#define CLOSE_POLL_NS (50 * SIM_US)

int blx__cluster_check_thread(const blx_testcluster *cluster, blx_error *error)
{
	if (blx__scheduler_current() == (cluster->is_virtual ? &cluster->scheduler : NULL)) {
		return 0;
	}
	return blx__error_set(error, BLX_EINVAL, "test cluster: %s",
		cluster->is_virtual
			? "it runs in virtual time; use it on the thread that created it"
			: "it runs in real time, but this thread has a cluster in virtual time; "
			  "free that one first");
}

void blx__cluster_enter(blx_testcluster *cluster)
{
	if (!cluster->is_virtual) {
		blx__pacer_enter(&cluster->pacer);
	}
}

void blx__cluster_leave(blx_testcluster *cluster)
{
	if (!cluster->is_virtual) {
		blx__pacer_leave(&cluster->pacer);
	}
}

/* ---- handles ---- */

struct handle {
	struct blx__remote_loop loop;
	struct blx__list link;
	blx_testcluster *cluster; /* borrowed */
	struct sim_env *host;     /* borrowed */
	blx_client *client;       /* it frees this struct when it closes */
	bool is_stopped;
};

static struct handle *handle_of(struct blx__remote_loop *loop)
{
	return blx__container_of(loop, struct handle, loop);
}

static int on_check(struct blx__remote_loop *loop, blx_error *error)
{
	return blx__cluster_check_thread(handle_of(loop)->cluster, error);
}

static bool on_is_inside(struct blx__remote_loop *loop)
{
	return sim_env_current() != NULL;
}

static void on_stop(struct blx__remote_loop *loop)
{
	handle_of(loop)->is_stopped = true;
}

static void on_join(struct blx__remote_loop *loop)
{
	static const struct timespec pause = {.tv_nsec = CLOSE_POLL_NS};
	struct handle *handle = handle_of(loop);

	blx__cluster_enter(handle->cluster);
	while (!handle->is_stopped || !blx__list_empty(&handle->host->posts)) {
		blx__cluster_leave(handle->cluster);
		(void)nanosleep(&pause, NULL);
		blx__cluster_enter(handle->cluster);
	}
	blx__cluster_leave(handle->cluster);
}

static void on_release(struct blx__remote_loop *loop)
{
	struct handle *handle = handle_of(loop);

	blx__cluster_enter(handle->cluster);
	blx__list_remove(&handle->link);
	blx__cluster_leave(handle->cluster);
	blx__free(handle);
}

static void addresses_of(const struct blx__lab *lab, const struct blx__cluster_dial *dial,
	char *ret_text, size_t size)
{
	size_t len = 0;

	for (unsigned i = 0; i < (dial->is_only ? 1 : lab->count); i++) {
		len += (size_t)snprintf(ret_text + len, size - len, "%sunix:%s", i > 0 ? "," : "",
			lab->members[(dial->first + i) % lab->count].socket);
	}
	POST(len < size);
}

static struct handle *handle_create(blx_testcluster *cluster, struct sim_env *host)
{
	struct handle *handle = blx__malloc(sizeof *handle);

	if (handle == NULL) {
		return NULL;
	}
	*handle = (struct handle){.cluster = cluster,
		.host = host,
		.loop = {.env = cluster->is_virtual ? &host->env : &cluster->pacer.env,
			.check = on_check,
			.is_inside = on_is_inside,
			.stop = on_stop,
			.join = on_join,
			.release = on_release}};
	blx__cluster_enter(cluster);
	blx__list_push_back(&cluster->handles, &handle->link);
	blx__cluster_leave(cluster);
	return handle;
}

int blx__cluster_open(blx_testcluster *cluster, const struct blx__cluster_dial *dial,
	const blx_client_opts *user_opts, blx_client **ret_client, blx_error *error)
{
	char addresses[BLX_TESTCLUSTER_MEMBERS_MAX * sizeof ",unix:" SIM_SOCKET];
	struct handle *handle;
	blx_client_opts opts;
	struct blx__key root;
	int rv = BLX__OPTS(&opts, user_opts, BLX_CLIENT_OPTS_INIT, error);

	if (rv == 0 && (opts.credentials != NULL || opts.zone != NULL || opts.flags != 0)) {
		rv = blx__error_set(error, BLX_EINVAL,
			"test cluster: its handles take neither credentials nor a zone, and no "
			"flags");
	}
	if (rv == 0) {
		rv = blx__root_parse(opts.root, &root, error);
	}
	if (rv != 0) {
		return rv;
	}
	handle = handle_create(cluster, &cluster->lab.clients[dial->host]);
	if (handle == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open a client: out of memory");
	}
	if (opts.connect_timeout_ms == 0) {
		opts.connect_timeout_ms = BLX_TIMEOUT_DEFAULT_MS;
	}
	addresses_of(&cluster->lab, dial, addresses, sizeof addresses);
	rv = blx__client_remote_open_on(addresses, &opts, &handle->loop, &handle->client, error);
	if (rv == 0) {
		handle->client->root = root;
		*ret_client = handle->client;
	}
	return rv;
}

/* ---- the whole ---- */

static int opts_take(blx_testcluster_opts *opts, const blx_testcluster_opts *from, blx_error *error)
{
	if (BLX__OPTS(opts, from, BLX_TESTCLUSTER_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts->flags, BLX_TESTCLUSTER_VIRTUAL_TIME, "blx_testcluster_opts",
			BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	if (opts->members > BLX_TESTCLUSTER_MEMBERS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"create a test cluster: %u members: must be at most %d",
			(unsigned)opts->members, BLX_TESTCLUSTER_MEMBERS_MAX);
	}
	if (blx__scheduler_current() != NULL || sim_env_current() != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"create a test cluster: not allowed in a callback, nor on a thread that "
			"has "
			"a cluster in virtual time; free that one first");
	}
	opts->members = opts->members != 0 ? opts->members : MEMBERS_DEFAULT;
	if (opts->election_timeout_ms == 0) {
		opts->election_timeout_ms = ELECTION_DEFAULT_MS;
	}
	return 0;
}

static int begin_virtual(blx_testcluster *cluster, blx_error *error)
{
	int rv;

	blx__scheduler_begin(&cluster->scheduler, &cluster->lab.world);
	rv = blx__lab_found(&cluster->lab, error);
	if (rv != 0) {
		blx__scheduler_end(&cluster->scheduler);
	}
	cluster->born_ns = cluster->lab.world.now_ns;
	return rv;
}

static int begin_real(blx_testcluster *cluster, blx_error *error)
{
	struct blx__lab *lab = &cluster->lab;
	int rv;

	blx__lab_set_wall(lab, blx__pacer_wall_ms() - FOUND_ELECTIONS * (int64_t)lab->election_ms);
	rv = blx__lab_found(lab, error);
	if (rv != 0) {
		return rv;
	}
	blx__lab_set_wall(lab, blx__pacer_wall_ms());
	cluster->born_ns = lab->world.now_ns;
	return blx__pacer_start(&cluster->pacer, &lab->clients[0], error);
}

int blx__cluster_create(const blx_testcluster_opts *user_opts, FILE *story,
	blx_testcluster **ret_cluster, blx_error *error)
{
	blx_testcluster_opts opts;
	blx_testcluster *cluster;
	int rv = opts_take(&opts, user_opts, error);

	if (rv != 0) {
		return rv;
	}
	cluster = blx__calloc(1, sizeof *cluster);
	if (cluster == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "create a test cluster: out of memory");
	}
	cluster->is_virtual = (opts.flags & BLX_TESTCLUSTER_VIRTUAL_TIME) != 0;
	blx__list_init(&cluster->handles);
	blx__lab_init(&cluster->lab, &opts, story);
	rv = cluster->is_virtual ? begin_virtual(cluster, error) : begin_real(cluster, error);
	if (rv != 0) {
		blx__lab_finish(&cluster->lab);
		blx__free(cluster);
		return rv;
	}
	*ret_cluster = cluster;
	return 0;
}

void blx__cluster_destroy(blx_testcluster *cluster)
{
	PRE(sim_env_current() == NULL);

	while (!blx__list_empty(&cluster->handles)) {
		blx_client_free(
			blx__container_of(cluster->handles.next, struct handle, link)->client);
	}
	if (cluster->is_virtual) {
		blx__scheduler_end(&cluster->scheduler);
	} else {
		blx__pacer_stop(&cluster->pacer);
	}
	blx__lab_finish(&cluster->lab);
	blx__free(cluster);
}
