/* SPDX-License-Identifier: Apache-2.0 */
#include "waits.h"

#include "cluster/group/group.h"
#include "cluster/member/impl.h"
#include "host.h"
#include "sim/testing/cluster.h"
#include "store/record/cluster/lease_record.h"
#include "support/script.h"
#include "workload/leader/loop/hosts.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAUSE_NS (3 * SIM_S / 2) /* longer than an election timeout */

static struct {
	blx_testcluster *cluster;
	blx_client *client;
	blx_error error;
	void (*fault)(void); /* NULL: none repeats */
	uint64_t period_ns;
	uint64_t due_ns;
	uint64_t lease;
	char migration[BLX_ID_SIZE];
	uint64_t revision; /* as noted */
} waits;

void waits_init(blx_testcluster *cluster, blx_client *client)
{
	waits.cluster = cluster;
	waits.client = client;
	waits.error = (blx_error)BLX_ERROR_INIT;
}

static void must(int code)
{
	if (code != 0) {
		script_fail("%s", waits.error.message);
	}
}

static struct blx__group *group_of(unsigned host)
{
	return hosts[host].member->node->group;
}

/* ---- faults of n1 and n2 that repeat --------------------------------------------- */

static void transfer(void)
{
	must(blx_leader_transfer(
		waits.client, blx__group_is_leader(group_of(0)) ? "n2" : "n1", 0, &waits.error));
}

static void pause_follower(void)
{
	sim_env_pause(&hosts[blx__group_is_leader(group_of(0))].member->env, PAUSE_NS);
}

static void restart_both(void)
{
	for (uint32_t member = 1; member <= 2; member++) {
		must(blx_testcluster_kill(waits.cluster, member, &waits.error));
	}
	for (uint32_t member = 1; member <= 2; member++) {
		must(blx_testcluster_restart(waits.cluster, member, &waits.error));
	}
}

static void repeat(void (*fault)(void), const char *period_ms)
{
	waits.fault = fault;
	waits.period_ns = strtoull(period_ms, NULL, 10) * SIM_MS;
	waits.due_ns = waits.cluster->lab.world.now_ns + waits.period_ns;
}

static void repeat_transfers(char **args)
{
	repeat(transfer, args[0]);
}

static void repeat_pauses(char **args)
{
	repeat(pause_follower, args[0]);
}

static void repeat_restarts(char **args)
{
	repeat(restart_both, args[0]);
}

void waits_step(void)
{
	if (waits.fault != NULL && waits.cluster->lab.world.now_ns >= waits.due_ns) {
		waits.due_ns += waits.period_ns;
		waits.fault();
	}
}

/* ---- other phrases --------------------------------------------------------------- */

static void grant(char **args)
{
	must(blx_lease_grant(waits.client, (uint32_t)strtoul(args[0], NULL, 10), NULL, 0,
		&waits.lease, &waits.error));
}

static void renew(char **args)
{
	must(blx_lease_renew(waits.client, waits.lease, 0, &waits.error));
}

static void deploy(char **args)
{
	blx_read_opts own = {sizeof own, .consistency = BLX_READ_OWN_WRITES};

	must(blx_deployment_define(waits.client, "app", args[0], 0, NULL, NULL, &waits.error));
	must(blx_barrier(waits.client, &own, &waits.error)); /* the facts come from its replica */
}

static void slow_disks(char **args)
{
	uint64_t sync_ns = strtoull(args[0], NULL, 10) * SIM_MS;

	for (unsigned i = 0; i < HOSTS; i++) {
		hosts[i].member->env.queues[BLX__QUEUE_DISK].pace =
			(struct sim_pace){sync_ns, sync_ns};
	}
}

static void note_revision(char **args)
{
	waits.revision = blx__machine_revision(blx__group_machine(group_of(0)));
}

/* As in a backup, or at a follower, that lacks the write which has removed a checkpoint. */
static void promote(char **args)
{
	must(blx_region_demote(waits.client, 0, &waits.error));
	must(blx_region_promote(waits.client, BLX_REGION_FORCE, 0, &waits.error));
}

static void migrate(char **args)
{
	must(blx_service_migrate(
		waits.client, "web", args[0], NULL, waits.migration, &waits.error));
}

static void separate_leaders(char **args)
{
	const struct blx__replica *replica = blx__shards_replica(&hosts[0].member->node->shards, 1);

	must(blx_leader_transfer(
		waits.client, blx__group_is_leader(replica->group) ? "n2" : "n1", 0, &waits.error));
}

static const struct script_command phrases[] = {
	{"when n1 and n2 take turns to lead every * ms", repeat_transfers},
	{"when the follower among n1 and n2 is paused every * ms", repeat_pauses},
	{"when the members of n1 and n2 crash every * ms", repeat_restarts},
	{"when a client gets a lease of * ms", grant},
	{"when the client renews its lease", renew},
	{"when an operator deploys *", deploy}, /* a definition, in JSON */
	{"when an operator migrates web to *", migrate},
	{"when the two groups get different leaders", separate_leaders},
	{"when the cluster is demoted and promoted", promote},
	{"when each sync takes * ms", slow_disks},
	{"when the revision is noted", note_revision},
};

bool waits_perform(char **words)
{
	char *args[SCRIPT_WORDS_SIZE];

	for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++) {
		if (script_matches(phrases[i].pattern, words, args)) {
			phrases[i].run(args);
			return true;
		}
	}
	return false;
}

/* ---- facts ----------------------------------------------------------------------- */

/* A member that has restarted may not have applied the grant yet, so only the leader is asked. */
static bool has_ended_lease(char **args)
{
	uint8_t key[BLX__LEASE_KEY_LEN];

	blx__lease_key(waits.lease, key);
	for (unsigned i = 0; i < HOSTS; i++) {
		if (hosts[i].member->node != NULL && blx__group_leads(group_of(i))) {
			return blx__tree_get(blx__group_inside(group_of(i)).tree, key,
				       sizeof key) == NULL;
		}
	}
	return false;
}

static bool has_lease(char **args)
{
	return !has_ended_lease(args);
}

static bool is_idle(char **args)
{
	return waits.revision == blx__machine_revision(blx__group_machine(group_of(0)));
}

static bool has_no_checkpoint(char **args)
{
	return blx__tree_count_at(
		       blx__group_inside(group_of(0)).tree, (const uint8_t *)":waits", 6) == 0;
}

static bool has_no_member_checkpoint(char **args)
{
	return blx__tree_child(blx__group_inside(group_of(0)).tree, ":waits", "members") == NULL;
}

static bool is_migrating(char **args)
{
	char path[BLX_ID_SIZE + 32];
	blx_value *value = NULL;
	int code;

	(void)snprintf(path, sizeof path, "/:migrations/%s", waits.migration);
	code = blx_get(waits.client, path, NULL, &value, NULL, &waits.error);
	blx_value_free(value);
	must(code == BLX_ENOENT ? 0 : code);
	return code == 0;
}

static bool has_ended_migration(char **args)
{
	return !is_migrating(args);
}

/* Returns whether a list of the JSON text has an object with these two values. Frees the text. */
static bool has_row(char *text, const char *list, const json_t *first, const char *const keys[2],
	const char *second)
{
	json_t *root = json_loads(text, 0, NULL);
	bool has = false;
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(root, list), i, row)
	{
		has = has || (json_equal(json_object_get(row, keys[0]), first) &&
				     strcmp(json_string_value(json_object_get(row, keys[1])),
					     second) == 0);
	}
	json_decref(root);
	blx_free(text);
	return has;
}

static bool has_health(char **args)
{
	json_t *name = json_string(args[0]);
	char *text;
	bool has;

	must(blx_health_get(waits.client, 0, &text, &waits.error));
	has = has_row(text, "members", name, (const char *const[]){"name", "health"}, args[1]);
	json_decref(name);
	return has;
}

static bool has_probation(char **args)
{
	static const char *const names[] = {
		"None", "Warned", "Flapping", "Fencing", "Resyncing", "Recovering"};
	static struct blx__host node;
	uint64_t revision;

	return blx__hosts_record(group_of(0), args[0], &node, &revision) &&
	       strcmp(names[node.probation], args[1]) == 0;
}

static bool has_rollout_state(char **args)
{
	json_t *version = json_integer(1);
	char *text;
	bool has;

	must(blx_deployment_status(waits.client, "app", NULL, &text, &waits.error));
	has = has_row(
		text, "versions", version, (const char *const[]){"version", "state"}, args[0]);
	json_decref(version);
	return has;
}

static const struct {
	const char *pattern;
	waits_fact is_so;
} facts[] = {
	{"the lease exists", has_lease},
	{"the lease has ended", has_ended_lease},
	{"no member has a checkpoint", has_no_member_checkpoint},
	{"the migration goes on", is_migrating},
	{"the migration has ended", has_ended_migration},
	{"nothing is written", is_idle},
	{"there is no checkpoint", has_no_checkpoint},
	{"the health of * is *", has_health},
	{"the probation of * is *", has_probation},
	{"the rollout is *", has_rollout_state},
};

waits_fact waits_find_fact(char **words, char **ret_args)
{
	for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
		if (script_matches(facts[i].pattern, words, ret_args)) {
			return facts[i].is_so;
		}
	}
	return NULL;
}
