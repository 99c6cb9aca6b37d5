/* SPDX-License-Identifier: Apache-2.0 */
/* The public functions of a test cluster. They check their arguments, and act on the lab. */
#include <blixard/testcluster.h>

#include "core/os/cancel.h"
#include "core/os/process.h"
#include "core/base/log.h"
#include "core/base/opts.h"
#include "sim/testing/cluster.h"

/* Between two looks for a leader. */
#define LEADER_POLL_MS 2

/* Between two checks whether a member has stopped. */
#define STOP_POLL_MS 2

/* Checks a call that may name all members. has_place: its output is not NULL. */
static int check(const blx_testcluster *cluster, uint32_t member, bool has_place, blx_error *error)
{
	if (cluster == NULL || !has_place) {
		return blx__error_set(error, BLX_EINVAL,
			"test cluster: cluster and the place for the result must not be NULL");
	}
	if (sim_env_current() != NULL) {
		return blx__error_set(error, BLX_EINVAL, "test cluster: not allowed in a callback");
	}
	if (member > cluster->lab.count) {
		return blx__error_set(error, BLX_EINVAL,
			"test cluster: member %u: must be from 1 to %u", (unsigned)member,
			cluster->lab.count);
	}
	return blx__cluster_check_thread(cluster, error);
}

/* Checks a call that needs one member. */
static int check_one(const blx_testcluster *cluster, uint32_t member, blx_error *error)
{
	if (member == BLX_TESTCLUSTER_ALL) {
		return blx__error_set(error, BLX_EINVAL,
			"test cluster: this call needs one member; their numbers start at 1");
	}
	return check(cluster, member, true, error);
}

static bool is_named(uint32_t member, unsigned index)
{
	return member == BLX_TESTCLUSTER_ALL || member == index + 1;
}

void blx_testcluster_opts_init(blx_testcluster_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_testcluster_opts)BLX_TESTCLUSTER_OPTS_INIT;
	}
}

int blx_testcluster_create(
	const blx_testcluster_opts *opts, blx_testcluster **ret_cluster, blx_error *error)
{
	BLX__ENTER(error);

	if (ret_cluster == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "create a test cluster: ret_cluster must not be NULL");
	}
	return blx__cluster_create(opts, NULL, ret_cluster, error);
}

void blx_testcluster_free(blx_testcluster *cluster)
{
	if (cluster == NULL) {
		return;
	}
	if (check(cluster, BLX_TESTCLUSTER_ALL, true, NULL) != 0 ||
		cluster->is_virtual != blx__scheduler_is_root()) {
		blx__log(BLX__LOG_ERROR, "testcluster",
			"free a test cluster: not allowed in a callback or on this thread; it "
			"keeps "
			"running");
		return;
	}
	blx__cluster_destroy(cluster);
}

int blx_testcluster_add_driver(
	blx_testcluster *cluster, uint32_t member, const blx_driver_opts *opts, blx_error *error)
{
	BLX__ENTER(error);

	blx_driver_opts taken;
	int rv;

	if (check_one(cluster, member, error) != 0 ||
		blx__driver_opts_take(&taken, opts, error) != 0) {
		return BLX_EINVAL;
	}
	blx__cluster_enter(cluster);
	rv = blx__lab_add_driver(&cluster->lab, member - 1, &taken, error);
	blx__cluster_leave(cluster);
	return rv;
}

int blx_testcluster_client(blx_testcluster *cluster, uint32_t member, const blx_client_opts *opts,
	blx_client **ret_client, blx_error *error)
{
	BLX__ENTER(error);

	bool is_only = member != BLX_TESTCLUSTER_ALL;
	struct blx__cluster_dial dial = {.first = is_only ? member - 1 : 0, .is_only = is_only};
	int rv = check(cluster, member, ret_client != NULL, error);

	return rv != 0 ? rv : blx__cluster_open(cluster, &dial, opts, ret_client, error);
}

static bool find_leader(blx_testcluster *cluster, unsigned *ret_index)
{
	bool is_found;

	blx__cluster_enter(cluster);
	is_found = blx__lab_leader(&cluster->lab, ret_index);
	blx__cluster_leave(cluster);
	return is_found;
}

int blx_testcluster_leader(
	blx_testcluster *cluster, uint32_t timeout_ms, uint32_t *ret_member, blx_error *error)
{
	BLX__ENTER(error);

	uint64_t wait_ms = timeout_ms != 0 ? timeout_ms : BLX_TIMEOUT_DEFAULT_MS;
	uint64_t until_ns = blx__client_now_ns() + wait_ms * SIM_MS;
	unsigned index = 0;
	int rv = check(cluster, BLX_TESTCLUSTER_ALL, ret_member != NULL, error);

	while (rv == 0 && !find_leader(cluster, &index)) {
		rv = blx__client_now_ns() < until_ns
			     ? blx__pause(LEADER_POLL_MS, error)
			     : blx__error_set(error, BLX_ENOQUORUM,
				       "test cluster: no majority follows a leader after %u ms",
				       (unsigned)wait_ms);
	}
	if (rv == 0) {
		*ret_member = index + 1;
	}
	return rv;
}

int blx_testcluster_sleep(blx_testcluster *cluster, uint32_t ms, blx_error *error)
{
	BLX__ENTER(error);

	int rv = check(cluster, BLX_TESTCLUSTER_ALL, true, error);

	return rv != 0 ? rv : blx__pause(ms, error);
}

int blx_testcluster_now_ms(blx_testcluster *cluster, uint64_t *ret_ms, blx_error *error)
{
	BLX__ENTER(error);

	int rv = check(cluster, BLX_TESTCLUSTER_ALL, ret_ms != NULL, error);

	if (rv != 0) {
		return rv;
	}
	blx__cluster_enter(cluster);
	*ret_ms = (cluster->lab.world.now_ns - cluster->born_ns) / SIM_MS;
	blx__cluster_leave(cluster);
	return 0;
}

/* ---- faults ---- */

int blx_testcluster_cut(blx_testcluster *cluster, uint32_t member, uint32_t other, blx_error *error)
{
	BLX__ENTER(error);

	if (check_one(cluster, member, error) != 0 || check(cluster, other, true, error) != 0) {
		return BLX_EINVAL;
	}
	if (member == other) {
		return blx__error_set(
			error, BLX_EINVAL, "test cluster: a link is between two different members");
	}
	blx__cluster_enter(cluster);
	if (other == BLX_TESTCLUSTER_ALL) {
		blx__lab_isolate(&cluster->lab, member - 1, true);
	} else {
		blx__lab_cut(&cluster->lab, member - 1, other - 1, true);
	}
	blx__cluster_leave(cluster);
	return 0;
}

int blx_testcluster_heal(blx_testcluster *cluster, blx_error *error)
{
	BLX__ENTER(error);

	if (check(cluster, BLX_TESTCLUSTER_ALL, true, error) != 0) {
		return BLX_EINVAL;
	}
	blx__cluster_enter(cluster);
	for (unsigned i = 0; i < cluster->lab.count; i++) {
		blx__lab_isolate(&cluster->lab, i, false);
	}
	blx__cluster_leave(cluster);
	return 0;
}

int blx_testcluster_pause(blx_testcluster *cluster, uint32_t member, uint32_t ms, blx_error *error)
{
	BLX__ENTER(error);

	if (check_one(cluster, member, error) != 0) {
		return BLX_EINVAL;
	}
	blx__cluster_enter(cluster);
	blx__lab_pause(&cluster->lab.members[member - 1].env, ms * SIM_MS);
	blx__cluster_leave(cluster);
	return 0;
}

static int end(blx_testcluster *cluster, uint32_t member, enum sim_end how, blx_error *error)
{
	if (check(cluster, member, true, error) != 0) {
		return BLX_EINVAL;
	}
	blx__cluster_enter(cluster);
	for (unsigned i = 0; i < cluster->lab.count; i++) {
		if (is_named(member, i)) {
			blx__lab_end(&cluster->lab, i, how);
		}
	}
	blx__cluster_leave(cluster);
	return 0;
}

int blx_testcluster_kill(blx_testcluster *cluster, uint32_t member, blx_error *error)
{
	BLX__ENTER(error);

	return end(cluster, member, SIM_END_KILL, error);
}

/* Returns whether the graceful stop of a named member is in progress. Ends their processes
 * afterwards. */
static bool is_stopping(blx_testcluster *cluster, uint32_t member)
{
	bool is_shutting = false;

	blx__cluster_enter(cluster);
	for (unsigned i = 0; i < cluster->lab.count; i++) {
		if (is_named(member, i) && cluster->lab.members[i].is_shut) {
			blx__lab_end(&cluster->lab, i, SIM_END_KILL);
		}
		is_shutting =
			is_shutting || (is_named(member, i) && cluster->lab.members[i].is_shutting);
	}
	blx__cluster_leave(cluster);
	return is_shutting;
}

int blx_testcluster_stop(blx_testcluster *cluster, uint32_t member, blx_error *error)
{
	BLX__ENTER(error);

	int rv = check(cluster, member, true, error);

	if (rv != 0) {
		return rv;
	}
	blx__cluster_enter(cluster);
	for (unsigned i = 0; i < cluster->lab.count; i++) {
		if (is_named(member, i)) {
			blx__lab_shut(&cluster->lab.members[i]);
		}
	}
	blx__cluster_leave(cluster);
	while (rv == 0 && is_stopping(cluster, member)) {
		rv = blx__pause(STOP_POLL_MS, error);
	}
	return rv;
}

int blx_testcluster_power_off(blx_testcluster *cluster, uint32_t member, blx_error *error)
{
	BLX__ENTER(error);

	return end(cluster, member, SIM_END_POWER, error);
}

int blx_testcluster_restart(blx_testcluster *cluster, uint32_t member, blx_error *error)
{
	BLX__ENTER(error);

	int rv = 0;

	if (check(cluster, member, true, error) != 0) {
		return BLX_EINVAL;
	}
	blx__cluster_enter(cluster);
	for (unsigned i = 0; i < cluster->lab.count; i++) {
		if (is_named(member, i)) {
			int started;

			blx__lab_end(&cluster->lab, i, SIM_END_KILL);
			started = blx__lab_start(&cluster->lab, i, rv == 0 ? error : NULL);
			rv = rv != 0 ? rv : started;
		}
	}
	blx__cluster_leave(cluster);
	return rv;
}

int blx_testcluster_disk_fault(
	blx_testcluster *cluster, uint32_t member, int fault, blx_error *error)
{
	BLX__ENTER(error);

	static const unsigned faults[] = {[BLX_DISK_HEALTHY] = 0,
		[BLX_DISK_WRITE_ERROR] = SIM_DISK_WRITE_ERROR,
		[BLX_DISK_READ_ERROR] = SIM_DISK_READ_ERROR,
		[BLX_DISK_FULL] = SIM_DISK_FULL};

	if (check_one(cluster, member, error) != 0) {
		return BLX_EINVAL;
	}
	if (fault < 0 || (size_t)fault >= sizeof faults / sizeof faults[0]) {
		return blx__error_set(error, BLX_EINVAL,
			"test cluster: fault %d: must be of enum blx_disk_fault", fault);
	}
	blx__cluster_enter(cluster);
	cluster->lab.members[member - 1].env.disk.faults = faults[fault];
	blx__cluster_leave(cluster);
	return 0;
}

int blx_testcluster_disk_stall(
	blx_testcluster *cluster, uint32_t member, uint32_t ms, blx_error *error)
{
	BLX__ENTER(error);

	if (check_one(cluster, member, error) != 0) {
		return BLX_EINVAL;
	}
	blx__cluster_enter(cluster);
	sim_env_stall(&cluster->lab.members[member - 1].env, BLX__QUEUE_DISK, ms * SIM_MS);
	blx__cluster_leave(cluster);
	return 0;
}
