/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells a story of three whole members, n1 to n3, and of their exclusive service "web". The form is
 * that of ../story.c. The operator and the facts use the public calls, on n1.
 *
 * In no story may web have a process on two machines.
 */
#include "../period.h"
#include "client/kit/status.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "cluster/member/module.h"
#include "host.h"
#include "ops/base/verdicts.h"
#include "plant.h"
#include "sim/testing/cluster.h"
#include "support/script.h"
#include "waits.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEP_MS   10
#define CHECK_MS  500
#define SETTLE_NS (10 * SIM_S)

static struct {
	blx_testcluster *cluster;
	blx_client *client;
	blx_error error;
	char cause[BLX_CAUSE_SIZE]; /* of the last verdict */
	unsigned checks;
} story;

static void must(int code)
{
	if (code != 0) {
		script_fail("%s", story.error.message);
	}
}

static uint64_t now_ns(void)
{
	return story.cluster->lab.world.now_ns;
}

static struct host *host_of(const char *name)
{
	for (unsigned i = 0; i < HOSTS; i++) {
		if (strcmp(hosts[i].member->name, name) == 0) {
			return &hosts[i];
		}
	}
	script_fail("there is no host %s", name);
}

static uint32_t member_of(const char *name)
{
	return (uint32_t)(host_of(name) - hosts) + 1;
}

static unsigned count_processes(void)
{
	unsigned count = host_has_process(&twin);

	for (unsigned i = 0; i < HOSTS; i++) {
		count += host_has_process(&hosts[i]);
	}
	return count;
}

static void step(void)
{
	waits_step();
	must(blx_testcluster_sleep(story.cluster, STEP_MS, &story.error));
	blx__cluster_enter(story.cluster);
	for (unsigned i = 0; i < HOSTS; i++) {
		host_step(&hosts[i]);
	}
	host_twin_step();
	blx__cluster_leave(story.cluster);
	if (count_processes() > 1) {
		script_fail("web runs in two places");
	}
}

/* ---- then ----------------------------------------------------------------------- */

static bool is_ready(void)
{
	blx_record *service = NULL;
	blx_record *node = NULL;
	const char *host;
	int verdict;

	must(blx_record_get(story.client, BLX_RECORD_SERVICE, "web", NULL, &service, &story.error));
	host = blx_record_text(service, "owner");
	if (host != NULL && host[0] != '\0') {
		must(blx_record_get(
			story.client, BLX_RECORD_HOST, host, NULL, &node, &story.error));
	}
	must(blx_service_verdict(service, node, 0, &verdict, story.cause, &story.error));
	blx_record_free(service);
	blx_record_free(node);
	return verdict == BLX_VERDICT_READY;
}

static bool is_ready_on(char **args)
{
	return host_of(args[0])->active == BLX_UNIT_ACTIVE && is_ready();
}

static bool is_ready_off(char **args)
{
	return !host_has_process(host_of(args[0])) && count_processes() == 1 && is_ready();
}

static bool has_process_on(char **args)
{
	return host_has_process(host_of(args[0]));
}

static bool leads(char **args)
{
	return blx__group_is_leader(host_of(args[0])->member->node->group);
}

static bool runs_nowhere(char **args)
{
	return count_processes() == 0;
}

static bool runs_somewhere(char **args)
{
	return count_processes() == 1;
}

static bool has_process_on_twin(char **args)
{
	return host_has_process(&twin);
}

static bool has_started_once(char **args)
{
	return host_starts == 1 && count_processes() == 1;
}

static bool has_ended_member(char **args)
{
	return host_of(args[0])->member->is_shut;
}

static bool has_version(char **args)
{
	struct blx__group *group = blx__node_group(hosts[0].member->node);

	return blx__group_version(group) == strtoul(args[0], NULL, 10);
}

static bool has_newest_version(char **args)
{
	return blx__group_version(blx__node_group(hosts[0].member->node)) == blx__format();
}

static bool is_ready_only_running(char **args)
{
	return count_processes() == 1 || !is_ready();
}

static bool is_not_ready(char **args)
{
	const char *at = is_ready() ? NULL : story.cause;

	for (; at != NULL && *args != NULL; args++) {
		at = strstr(at, *args);
	}
	return at != NULL;
}

/* As the lists, discovery and the doctor judge it at that member. */
static int verdict_at(const char *name)
{
	struct verdicts verdicts = {.opts = BLX_READ_OPTS_INIT};
	blx_staleness staleness = BLX_STALENESS_INIT;
	struct verdict verdict;
	blx_client *client;
	blx_record *service;
	json_t *status;

	must(blx_testcluster_client(story.cluster, member_of(name), NULL, &client, &story.error));
	must(blx_staleness_get(client, NULL, CHECK_MS, &staleness, &story.error));
	must(blx__status_load(client, 0, &status, &story.error));
	verdicts.client = client;
	blx__verdicts_note(&verdicts, &staleness, status);
	json_decref(status);
	must(blx_record_get(client, BLX_RECORD_SERVICE, "web", NULL, &service, &story.error));
	blx__verdicts_ask(&verdicts, "web", service, &verdict);
	blx__verdicts_finish(&verdicts);
	blx_record_free(service);
	blx_client_free(client);
	(void)snprintf(story.cause, sizeof story.cause, "%s", verdict.cause);
	return verdict.verdict;
}

static bool is_called(char **args)
{
	return strcmp(blx__verdicts_name(verdict_at(args[0])), args[1]) == 0;
}

static const struct {
	const char *pattern;
	bool (*is_so)(char **args);
} facts[] = {
	{"web is ready on *", is_ready_on},
	{"web is ready on another host than *", is_ready_off},
	{"web is ready only while it runs", is_ready_only_running},
	{"web is not ready: ...", is_not_ready}, /* words of the cause, in their order */
	{"* calls web *", is_called},
	{"web has a process on *", has_process_on},
	{"web runs nowhere", runs_nowhere},
	{"web runs somewhere", runs_somewhere},
	{"web runs on the other machine", has_process_on_twin},
	{"web has its first process", has_started_once},
	{"the member of * has ended", has_ended_member},
	{"the cluster has the newest version", has_newest_version},
	{"the cluster version is *", has_version},
	{"* leads", leads},
};

static void await(bool (*is_so)(char **args), char **args, struct period period)
{
	uint64_t until_ns = now_ns() + period.ns;
	bool is = is_so(args);

	while (is == period.is_whole && now_ns() < until_ns) {
		step();
		is = is_so(args);
	}
	if (!is) {
		script_fail("it is not so. Processes: %u. The verdict: %s", count_processes(),
			is_so != is_called && is_ready() ? "ready" : story.cause);
	}
}

static void check(char **words, size_t count)
{
	struct period period = period_cut(words, count);
	char *args[SCRIPT_WORDS_SIZE];
	waits_fact is_so = waits_find_fact(words, args);

	for (size_t i = 0; is_so == NULL && i < sizeof facts / sizeof facts[0]; i++) {
		is_so = script_matches(facts[i].pattern, words, args) ? facts[i].is_so : NULL;
	}
	if (is_so == NULL) {
		script_fail("there is no such fact");
	}
	await(is_so, args, period);
	story.checks++;
}

/* ---- given and when ------------------------------------------------------------- */

static void pass(char **args)
{
	uint64_t until_ns = now_ns() + strtoull(args[0], NULL, 10) * SIM_MS;

	while (now_ns() < until_ns) {
		step();
	}
}

static void set_setting(char **args)
{
	must(blx_config_set(story.client, args[0], args[1], 0, NULL, &story.error));
}

static void set_zone(char **args)
{
	char path[64];

	(void)snprintf(path, sizeof path, "/:zones/%s", args[0]);
	must(blx_put(story.client, path, args[1], strlen(args[1]), NULL, NULL, &story.error));
}

static void shard(char **args)
{
	blx_shard_opts opts = BLX_SHARD_OPTS_INIT;

	opts.groups = 1;
	must(blx_shard_add(story.client, "svc", "/:services", 1, &opts, &story.error));
	must(blx_shard_wait(story.client, 0, &story.error));
}

static void run_on(char **args)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	blx_record *service = NULL;

	opts.node = args[0];
	must(blx_record_create(
		BLX_RECORD_SERVICE, args[1], strlen(args[1]), &service, &story.error));
	must(blx_service_define(story.client, "web", service, 0, &story.error));
	blx_record_free(service);
	must(blx_service_start(story.client, "web", &opts, &story.error));
	await(is_ready_on, args, (struct period){.ns = SETTLE_NS});
}

static void evict(char **args)
{
	must(blx_host_failover(story.client, args[0], 0, &story.error));
}

static void undrain(char **args)
{
	must(blx_host_undrain(story.client, args[0], 0, &story.error));
}

static void change(char **args)
{
	must(blx_service_set(story.client, "web", args[0], 0, NULL, &story.error));
}

static void stop_web(char **args)
{
	must(blx_service_stop(story.client, "web", NULL, &story.error));
}

static void start_web(char **args)
{
	must(blx_service_start(story.client, "web", NULL, &story.error));
}

static void recover(char **args)
{
	must(blx_put(
		story.client, "/:config/recovered.fence", "true", 4, NULL, NULL, &story.error));
}

static void kill_member(char **args)
{
	must(blx_testcluster_kill(story.cluster, member_of(args[0]), &story.error));
}

/* Its process ends too. */
static void stop_member(char **args)
{
	must(blx_testcluster_stop(story.cluster, member_of(args[0]), &story.error));
	kill_member(args);
}

static void restart_member(char **args)
{
	must(blx_testcluster_restart(story.cluster, member_of(args[0]), &story.error));
}

static void upgrade_member(char **args)
{
	host_of(args[0])->format = (uint32_t)strtoul(args[1], NULL, 10);
	restart_member(args);
}

static void power_off(char **args)
{
	must(blx_testcluster_power_off(story.cluster, member_of(args[0]), &story.error));
	host_switch_off(host_of(args[0]));
}

static void reset(char **args)
{
	power_off(args);
	restart_member(args);
}

static void clone_host(char **args)
{
	host_clone(host_of(args[0]));
}

/* The units of the replaced machine run on. */
static void exchange(char **args)
{
	kill_member(args);
	host_exchange(host_of(args[0]));
	restart_member(args);
}

static void transfer(char **args)
{
	must(blx_leader_transfer(story.client, args[0], 0, &story.error));
}

static void suspend(char **args)
{
	host_suspend(host_of(args[0]), strtoull(args[1], NULL, 10) * SIM_MS);
}

static void pause_member(char **args)
{
	sim_env_pause(&host_of(args[0])->member->env, strtoull(args[1], NULL, 10) * SIM_MS);
}

static void shut_down(char **args)
{
	struct host *host = host_of(args[0]);

	host->shuts_down = true;
	host->target.is_due = true;
}

static void crash(char **args)
{
	host_set_unit(host_of(args[0]), BLX_UNIT_HAS_FAILED);
}

static void slow_stops(char **args)
{
	host_of(args[0])->stops_slowly = true;
}

static void lose_systemd(char **args)
{
	host_of(args[0])->is_unreachable = true;
	host_of(args[0])->web.is_due = true;
}

static void regain_systemd(char **args)
{
	host_of(args[0])->is_unreachable = false;
	host_of(args[0])->web.is_due = true;
}

static void lag(char **args)
{
	host_of(args[0])->lags = true;
}

static void lag_in_system(char **args)
{
	host_of(args[0])->lags_in_system = true;
}

static void catch_up(char **args)
{
	host_of(args[0])->lags_in_system = false;
	host_of(args[0])->lags = false;
}

static void refuse_renewal(char **args)
{
	plant_refusal(host_of(args[0])->member->name);
	while (!plant_has_refused()) {
		step();
	}
}

static void stall_disk(char **args)
{
	must(blx_testcluster_disk_stall(story.cluster, member_of(args[0]),
		(uint32_t)strtoul(args[1], NULL, 10), &story.error));
}

static void cut_link(char **args)
{
	must(blx_testcluster_cut(
		story.cluster, member_of(args[0]), member_of(args[1]), &story.error));
}

static void mend_links(char **args)
{
	must(blx_testcluster_heal(story.cluster, &story.error));
}

static const struct script_command phrases[] = {
	{"given the setting * is *", set_setting},
	{"given * is in the zone *", set_zone},
	{"given services are sharded", shard},
	{"given the cluster was recovered", recover},
	{"given web runs on * as *", run_on}, /* its definition, in JSON */
	{"given web stops slowly on *", slow_stops},
	{"when web crashes on *", crash},
	{"when an operator gives * up", evict},
	{"when an operator undrains *", undrain},
	{"when an operator changes web by *", change}, /* fields, in JSON */
	{"when an operator stops web", stop_web},
	{"when an operator starts web", start_web},
	{"when the member of * stops", stop_member},
	{"when the member of * is killed", kill_member},
	{"when the member of * is paused for * ms", pause_member},
	{"when the member of * restarts", restart_member},
	{"when the member of * is upgraded to version *", upgrade_member},
	{"when the member of * loses its systemd", lose_systemd},
	{"when the member of * gets its systemd back", regain_systemd},
	{"when the replicas on * lag", lag},
	{"when the replica of group 0 on * lags", lag_in_system},
	{"when the replicas on * catch up", catch_up},
	{"when the link between * and * is cut", cut_link},
	{"when the disk of * stalls for * ms", stall_disk},
	{"when the leader refuses a renewal of *", refuse_renewal},
	{"when the links are mended", mend_links},
	{"when host * is suspended for * ms", suspend},
	{"when host * shuts down", shut_down},
	{"when host * is switched off", power_off},
	{"when host * boots", reset},
	{"when the disk of * is cloned to the other machine", clone_host},
	{"when the other machine takes the place of *", exchange},
	{"when * becomes the leader", transfer},
	{"when * ms pass", pass},
	{0},
};

static void create_cluster(void)
{
	blx_testcluster_opts opts = BLX_TESTCLUSTER_OPTS_INIT;

	opts.members = HOSTS;
	opts.flags = BLX_TESTCLUSTER_VIRTUAL_TIME;
	story.error = (blx_error)BLX_ERROR_INIT;
	must(blx_testcluster_create(&opts, &story.cluster, &story.error));
	must(blx_testcluster_client(story.cluster, 1, NULL, &story.client, &story.error));
	waits_init(story.cluster, story.client);
}

static void run_line(char **words, size_t count)
{
	char *args[SCRIPT_WORDS_SIZE];

	if (story.cluster == NULL &&
		script_matches("given the members support version *", words, args)) {
		for (unsigned i = 0; i < HOSTS; i++) {
			hosts[i].format = (uint32_t)strtoul(args[0], NULL, 10);
		}
		return;
	}
	if (story.cluster == NULL &&
		script_matches("given the members cannot read their boot ids", words, args)) {
		host_boot_ids_are_hidden = true;
		return;
	}
	if (story.cluster == NULL) {
		create_cluster();
	}
	if (strcmp(words[0], "then") == 0 && count > 1) {
		check(words + 1, count - 1);
	} else if (!waits_perform(words)) {
		script_dispatch(phrases, words);
	}
}

int main(int argc, char **argv)
{
	if (argc < 2 || argc > 3 || (argc == 3 && !plant(argv[2]))) {
		fprintf(stderr, "usage: %s FILE.story [PLANTED-FAULT]\n", argv[0]);
		return 2;
	}
	script_run(argv[1], run_line);
	host_twin_finish();
	blx_testcluster_free(story.cluster);
	if (story.checks == 0) {
		script_fail("nothing is checked");
	}
	printf("%u checks\n", story.checks);
	return 0;
}
