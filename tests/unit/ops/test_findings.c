/* SPDX-License-Identifier: Apache-2.0 */
/* Each case changes the survey of a healthy cluster, in which a leads and is asked. */
#include "ops/doctor/findings.h"

#include "ops/doctor/scrape.h"
#include "support/quoted.h"
#include "support/test.h"
#include "ops/doctor/survey.h"

#include <stdio.h>
#include <string.h>

static const char healthy[] = "{'status': {'name': 'a', 'leader': 'a', 'members': ["
			      " {'name': 'a', 'role': 'voter', 'connected': true},"
			      " {'name': 'b', 'role': 'voter', 'connected': true},"
			      " {'name': 'c', 'role': 'voter', 'connected': true}]},"
			      " 'metrics': {}, 'host_lease_ms': 10000, 'nodes': {'a': {}}}";

static const char healthy_metrics[] = "blixard_member_info{version=\"1\"} 1\n"
				      "blixard_has_leader 1\n"
				      "blixard_store_keys 50\n"
				      "blixard_election_timeout_seconds 1\n"
				      "blixard_recent_window_seconds 590\n"
				      "blixard_disk_free_bytes 1000000\n"
				      "blixard_peer_clock_error_seconds{peer=\"b\"} 0.5\n"
				      "blixard_peer_connected{peer=\"b\"} 1\n";

/* The text has ' for ". */
static json_t *json_of(const char *text)
{
	return json_loads(quoted(text), 0, NULL);
}

static json_t *survey_with(const char *member, const char *sample, const char *change)
{
	json_t *survey = json_of(healthy);
	json_t *changed = json_of(change);
	char name[] = "a";
	char text[1024];

	for (; name[0] <= 'c'; name[0]++) {
		(void)snprintf(text, sizeof text, "blixard_%s\n%s",
			strcmp(name, member) == 0 ? sample : "term 1", healthy_metrics);
		cr_assert_eq(json_object_set_new(json_object_get(survey, "metrics"), name,
				     blx__scrape_parse(text)),
			0);
	}
	cr_assert_eq(json_object_update_recursive(survey, changed), 0, "%s", change);
	json_decref(changed);
	return survey;
}

/* A remedy has no word left that stands for the subject of its finding. */
static void assert_is_filled(const json_t *finding)
{
	static const char *const words[] = {
		"NAME", "NODE", "UNIT", "ID", "PATH", "GROUP", "HOST", "SIZE", "FAMILY"};
	const char *remedy = blx__field_string(finding, "remedy");

	for (const char *at = remedy; *at != '\0';) {
		size_t len = strspn(at, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");

		for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
			cr_assert(len != strlen(words[i]) || strncmp(at, words[i], len) != 0,
				"%s: %s", blx__field_string(finding, "text"), remedy);
		}
		at += len > 0 ? len : 1;
	}
}

/* wanted: the names of the checks in their order, critical ones with "!". */
static void assert_finds(json_t *survey, const char *wanted)
{
	json_t *findings = blx__findings_of(survey);
	char names[256] = "";
	size_t i;

	cr_assert_not_null(findings);
	for (i = 0; i < json_array_size(findings); i++) {
		const json_t *finding = json_array_get(findings, i);

		assert_is_filled(finding);
		strcat(strcat(names, i > 0 ? " " : ""), blx__field_string(finding, "check"));
		strcat(names,
			strcmp(blx__field_string(finding, "severity"), "critical") == 0 ? "!" : "");
	}
	cr_assert(strcmp(names, wanted) == 0, "\"%s\" instead of \"%s\"", names, wanted);
	json_decref(findings);
	json_decref(survey);
}

#define DEPLOYMENT(fields) survey_with("", "", "{'deployments': {'app': {" fields "}}}")

Test(findings, a_deployment_is_named_until_its_failed_version_is_reverted)
{
	assert_finds(DEPLOYMENT("'rollout': 'Failed', 'ready': 0"), "deployment!");
	assert_finds(DEPLOYMENT("'rollout': 'Reverting', 'ready': 2"), "deployment");
	assert_finds(DEPLOYMENT("'rollout': 'Reverted', 'ready': 3, 'failure': 'x'"), "");
	assert_finds(DEPLOYMENT("'rollout': 'Complete', 'ready': 2, 'detail': 'x'"), "deployment");
	assert_finds(DEPLOYMENT("'rollout': 'Paused', 'ready': 3"), "deployment");
	assert_finds(DEPLOYMENT("'rollout': 'Stopped', 'ready': 0"), "");
}

#define JOB_WITH(runs) survey_with("", "", "{'jobs': [{'name': 'a b', 'runs': [" runs "]}]}")
#define RUN(state)     "{'number': 7, 'node': 'c', 'detail': 'why', 'state': '" state "'}"

Test(findings, a_failed_job_is_named_until_a_later_run_succeeds)
{
	assert_finds(JOB_WITH(""), "");
	assert_finds(JOB_WITH(RUN("Stopped")), "");
	assert_finds(JOB_WITH(RUN("Succeeded") "," RUN("TimedOut")), "job");
	assert_finds(JOB_WITH(RUN("Failed") "," RUN("Lost") "," RUN("Running")), "job");
	assert_finds(JOB_WITH(RUN("Failed") "," RUN("Stopped") "," RUN("Replaced")), "job");
	assert_finds(JOB_WITH(RUN("Failed") "," RUN("Succeeded") "," RUN("Stopped")), "");
}

/* After a recovery, the leader itself may wait for the record of the old member of its name. */
Test(findings, a_node_whose_member_is_gone_needs_no_repair)
{
	json_t *survey = survey_with("", "",
		"{'nodes': {'a': {'health': 'Failed', 'gone': true}},"
		" 'services': {'web': {'left': ['a']}}}");
	json_t *findings = blx__findings_of(survey);
	const json_t *finding;
	size_t i;

	cr_assert_eq(json_array_size(findings), 2);
	json_array_foreach(findings, i, finding)
	{
		cr_assert_null(strstr(blx__field_string(finding, "text"), "does not hear"));
		cr_assert_not_null(strstr(blx__field_string(finding, "remedy"), "Wait"));
	}
	json_decref(findings);
	json_decref(survey);
}

Test(findings, the_failure_of_a_former_definition_is_over)
{
	assert_finds(JOB_WITH("{'number': 8, 'state': 'Failed', 'superseded': true}"), "");
	assert_finds(
		JOB_WITH(RUN("Failed") ", {'number': 8, 'state': 'Failed', 'superseded': true}"),
		"job");
}

Test(findings, a_failed_job_has_its_run_its_cause_and_commands_to_paste)
{
	json_t *survey = JOB_WITH(RUN("Failed"));
	json_t *findings = blx__findings_of(survey);
	const json_t *finding = json_array_get(findings, 0);

	cr_assert_str_eq(
		blx__field_string(finding, "text"), "run 7 of the job a b is Failed on c: why");
	cr_assert_str_eq(blx__field_string(finding, "remedy"),
		"See \"blixard job logs 'a b' --run 7\". Remove the cause, and run "
		"\"blixard job run 'a b' --wait\".");
	json_decref(findings);
	json_decref(survey);
}

#define STOPPED       "'wanted': 'Stopped', 'state': 'Stopped'"
#define IDLE          "{" STOPPED "}"
#define SERVER        "{" STOPPED ", 'has_ports': true}"
#define COPY          "{" STOPPED ", 'has_ports': true, 'is_copy': true}"
#define SERVICES(all) survey_with("", "", "{'services': {" all "}}")

Test(findings, a_name_with_ports_that_dns_cannot_serve_is_named)
{
	assert_finds(SERVICES("'MyApp': " SERVER ", '_a.b@1': " SERVER ", 'a b': " IDLE), "");
	assert_finds(SERVICES("'a:b': " SERVER), "dns-name");
	assert_finds(SERVICES("'a..b': " SERVER ", 'a.': " SERVER), "dns-name dns-name");
	assert_finds(SERVICES("'_x._TCP.b': " SERVER), "dns-name");
	assert_finds(SERVICES("'App': " SERVER ", 'app': " IDLE), "dns-name");
	assert_finds(SERVICES("'App': " IDLE ", 'app': " SERVER), "");
	assert_finds(SERVICES("'App.1': " COPY ", 'App.2': " COPY ", 'APP': " IDLE), "dns-name");
}

#define DOWN    "'wanted': 'Running', 'verdict': 'Down'"
#define PENDING "'wanted': 'Running', 'verdict': 'Pending', 'state': 'Starting'"
#define PORTS   "'has_ports': true, 'wanted': 'Running', 'state': 'Running'"

Test(findings, a_name_without_an_endpoint_is_named_once)
{
	static const char *const cases[][2] = {
		{"{'served': {'s': true}, 'services': {'s': {'is_ready': true, " PORTS "}}}", ""},
		{"{'served': {'s': false}, 'services': {'s': {'is_ready': true, 'owner': "
		 "'a', " PORTS "}}}",
			"endpoints"},
		{"{'services': {'s': {'is_ready': true, " PORTS "}}}", ""},
		{"{'served': {}, 'services': {'s': {'verdict': 'Down', 'readiness': "
		 "'NotReady', " PORTS "}}}",
			"not-ready!"},
		{"{'served': {}, 'deployments': {'d': {'ready': 0}}, 'services': {"
		 "'d.1': {'is_copy': true, " PORTS "}, 'd.2': {'is_copy': true, " PORTS "}}}",
			"endpoints!"},
		{"{'served': {}, 'services': {'d.1': {'is_copy': true, 'wanted': 'Running'}}}",
			"endpoints!"},
		{"{'served': {'d': true}, 'deployments': {'d': {'ready': 1}}, 'services': {"
		 "'d.1': {'is_copy': true, " PORTS "}}}",
			""}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(survey_with("", "", cases[i][0]), cases[i][1]);
	}
}

#define PAIR(t)                                                                                    \
	survey_with("", "", "{'services': {'s': {'colocation': 'c', 'owner': 'a'}, 't': {" t "}}}")

Test(findings, a_colocation_is_named_if_it_is_split_or_has_one_service)
{
	assert_finds(PAIR("'colocation': 'c', 'owner': 'a'"), "");
	assert_finds(PAIR("'colocation': 'c'"), "");
	assert_finds(PAIR("'colocation': 'c', 'owner': 'b', 'migration': 'm'"), "");
	assert_finds(PAIR("'colocation': 'c', 'owner': 'b'"), "colocation");
	assert_finds(PAIR("'colocation': 'd', 'owner': 'a'"), "colocation colocation");
}

Test(findings, a_missing_key_is_named_once_for_each_node)
{
	assert_finds(survey_with("", "",
			     "{'units': {'a': {'s': {'lacks_key': true}, "
			     "'t': {'lacks_key': true, 'lacks_interface': true}}, 'b': {'s': "
			     "{'lacks_key': false}}}}"),
		"secret-key address");
}

#define GROUPS(first_leader, voter, locks)                                                         \
	"{'shards': {'member': 'a', 'groups': [{'group': 1, 'leader': " first_leader "},"          \
	" {'group': 2, 'leader': 'b', 'voters': ['b', '" voter "'], 'locks': " locks "}]}}"

Test(findings, keys_that_wait_for_a_group_without_a_leader_are_named)
{
	json_t *survey = survey_with("", "",
		"{'shards': {'locked': [{'group': 2, 'home': 1, 'transactions': 3, "
		"'paths': ['/a/x', '/a/y']}, {'group': 3, 'home': 1, 'transactions': 1, "
		"'paths': null}]}}");
	json_t *findings = blx__findings_of(survey);

	cr_assert_str_eq(blx__field_string(json_array_get(findings, 0), "text"),
		"keys of group 2 stay locked, because group 1 has no leader to decide 3 of their "
		"transactions: /a/x, /a/y");
	json_decref(findings);
	assert_finds(survey, "locked-keys! locked-keys!");
	assert_finds(survey_with("", "", GROUPS("null", "c", "1")), "locked-keys");
	assert_finds(survey_with("", "", GROUPS("null", "c", "0")), "");
	assert_finds(survey_with("", "", GROUPS("null", "a", "1")), "");
	assert_finds(survey_with("", "", GROUPS("'c'", "c", "1")), "");
}

/* The modules of a, of b and of c. */
#define MODULES(a, b, c, more)                                                                     \
	"{'status': {'modules': [" a "]}, 'metrics': {" INFO("b", b) ", " INFO("c", c) "}" more "}"
#define INFO(name, label)                                                                          \
	"'" name "': {'blixard_member_info': [{'labels': {'version': '1'" label "}}]}"
#define NONE ", 'modules': ''"

Test(findings, a_cluster_with_workloads_needs_a_voter_with_a_scheduler)
{
	static const char *const cases[][2] = {
		{MODULES("", NONE, NONE, ""), "scheduler"},
		{MODULES("", NONE, NONE, ", 'services': {'web': {}}"), "scheduler!"},
		{MODULES("", NONE, NONE, ", 'vms': {'guest': {}}"), "scheduler!"},
		{MODULES("", NONE, NONE, ", 'nodes': null"), ""},
		{MODULES("'migration'", NONE, NONE, ""), ""},
		{MODULES("", NONE, ", 'modules': 'migration,service'", ""), ""},
		{MODULES("", NONE, "", ""), ""}, /* c has an older release */
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(survey_with("", "", cases[i][0]), cases[i][1]);
	}
}

Test(findings, a_metric_beyond_its_limit_is_found_and_one_within_is_not)
{
	static const char *const cases[][3] = {
		{"a", "recent_leader_changes 3", ""},
		{"a", "recent_leader_changes 4", "leader-changes"},
		{"a", "peer_clock_offset_seconds{peer=\"b\"} -1.4", ""},
		{"a", "peer_clock_offset_seconds{peer=\"b\"} -1.6", "clock"},
		{"a", "peer_lag_entries{peer=\"c\"} 1000", ""},
		{"a", "peer_lag_entries{peer=\"c\"} 1001", "lag"},
		{"b", "recent_log_sync_p99_seconds 0.01", ""},
		{"b", "recent_log_sync_p99_seconds 0.025", "disk-slow"},
		{"b", "recent_disk_used_bytes 6000", ""},
		{"b", "recent_disk_used_bytes 8000", "disk-fills"},
		{"b", "recent_disk_used_bytes 8000\nblixard_recent_window_seconds 60", ""},
		{"a", "quota_keys 60", ""},
		{"a", "quota_keys 55", "quota"},
		{"a", "quota_keys 50", "quota!"},
		{"a", "is_caught_up 0", "lag"},
		{"b", "snapshot_fetches_in_a_row 2", ""},
		{"b", "snapshot_fetches_in_a_row 3", "lag"},
		{"b", "backup_age_seconds 7260\nblixard_backup_interval_seconds 3600", ""},
		{"b", "backup_age_seconds 7261\nblixard_backup_interval_seconds 3600", "backup"},
		{"b", "backup_is_failing 1", "backup"},
		{"b", "backup_is_unshipped 1", "backup"},
		{"b", "disk_is_low 1", "disk-full"},
		{"b", "disk_is_full 1", "disk-full!"},
		{"b", "disk_went_back 0", ""},
		{"b", "disk_went_back 1", "disk-went-back!"},
		{"a", "groups_disputed 0", ""},
		{"a", "groups_disputed 1", "disputed!"},
		{"b", "peer_diverged{peer=\"c\"} 0", ""},
		{"b", "peer_diverged{peer=\"c\"} 1", "diverged!"},
		{"b", "certificate_left_seconds 1300000", ""},
		{"b", "certificate_left_seconds 1200000", "certificate"},
		{"b", "certificate_left_seconds 0", "certificate!"},
		{"b", "ca_left_seconds 1300000", ""},
		{"b", "ca_left_seconds 1200000", "ca"},
		{"b", "crl_left_seconds 260000", ""},
		{"b", "crl_left_seconds 259000", "revocation-list"},
		{"b", "crl_left_seconds 0", "revocation-list!"},
		{"b", "data_dir_is_lost 0", ""},
		{"b", "data_dir_is_lost 1", "data-dir!"},
		{"b", "cluster_time_offset_seconds 890", ""},
		{"b", "cluster_time_offset_seconds 910", "cluster-time"},
		{"b", "host_lease_left_seconds 3", ""},
		{"b", "host_lease_left_seconds 0", "host-lease!"},
		{"b", "insecure_transport 1", "insecure"},
		{"b", "recent_requests_limited 5", "limited"},
		{"b", "surge_requests 0", ""},
		{"b", "surge_requests 1000", "surge"},
		{"b", "has_leader 0", "no-leader"},
		{"b", "peer_connected{peer=\"c\"} 1", ""},
		{"b", "peer_connected{peer=\"c\"} 0", "quorum link"},
		{"b", "member_info{version=\"2\"} 1", "versions"},
		{"b", "election_timeout_seconds 2", "timeouts"},
		{"b", "peer_distance_seconds{peer=\"c\"} 0.24", ""},
		{"b", "peer_distance_seconds{peer=\"c\"} 0.26", "distance"},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(survey_with(cases[i][0], cases[i][1], "{}"), cases[i][2]);
	}
}

/* The beginning of a survey in which a has drained for that long, and still has a service. */
#define DRAINING(ms)                                                                               \
	"{'nodes': {'a': {'draining': true, 'state_ms': " #ms "}}, 'services': {'s': {'node': "    \
	"'a'}}"

Test(findings, what_does_not_serve_is_named_by_its_verdict)
{
	static const char *const cases[][2] = {
		{"{'services': {'s': {" DOWN ", 'state': 'Running', 'readiness': 'NotReady'}}}",
			"not-ready!"},
		{"{'services': {'s.1': {" DOWN
		 ", 'is_copy': true, 'state': 'Running', 'readiness': 'NotReady'}}}",
			"not-ready"},
		{"{'services': {'s': {" DOWN ", 'owner': 'a', 'state': 'Running', 'readiness': "
		 "'NotReady'}}, 'nodes': {'a': {'health': 'Failed'}}}",
			"service! node"},
		{"{'services': {'s': {'wanted': 'Running', 'verdict': 'Unconfirmed'}}}",
			"service!"},
		{"{'services': {'s': {'wanted': 'Running', 'verdict': 'Unconfirmed'}}, "
		 "'outdated_ms': 5000}",
			"outdated!"},
		{"{'services': {'s': {" DOWN ", 'state': 'Running', 'reason': 'GuestPaused'}}}",
			"paused!"},
		{"{'services': {'s.1': {" PENDING ", 'is_copy': true, 'state_ms': 130000}}}",
			"service"},
		{"{'services': {'s': {" PENDING "}}}", "service"},
		{"{'services': {'s.1': {" PENDING ", 'is_copy': true}}}", ""},
		{"{'services': {'s': {" PENDING ", 'is_job': true}}}", ""},
		{"{'services': {'s': {" DOWN "}}}", "service!"},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(survey_with("", "", cases[i][0]), cases[i][1]);
	}
}

#define GROUP_OF(voters)                                                                           \
	"{'shards': {'groups': [{'group': 1, 'leader': 'a', 'voters': [" voters "]}]}}"

Test(findings, a_missing_link_endangers_only_the_groups_that_have_both_ends)
{
	const char *cut = "peer_connected{peer=\"c\"} 0";

	assert_finds(survey_with("b", cut, GROUP_OF("'a', 'b', 'c'")), "quorum group-quorum link");
	assert_finds(survey_with("b", cut, GROUP_OF("'a', 'b'")), "quorum link");
}

Test(findings, status_and_records_show_problems_and_critical_ones_come_first)
{
	static const char *const cases[][2] = {
		{"{}", ""},
		{"{'services': {'s': {'missing_source': 'secret a'}}}", "input"},
		{"{'vms': {'v': {'host_node': 'n1', 'kvm': 'Lost'}}}", "vm-kvm"},
		{"{'vms': {'v': {'host_node': 'n1', 'kvm': 'Unused'}}}", ""},
		{"{'services': {'s': {'restart_pending': true}}}", "restart-pending"},
		{"{'services': {'s': {'restart_pending': true, 'awaits_program': true}}}",
			"program"},
		{"{'services': {'s': {'definition_error': 'x'}}}", "definition"},
		{"{'services': {'s': {'wanted': 'Stopped', 'reason': 'UnitActive'}}}", "service"},
		{DRAINING(60000) "}", ""},
		{DRAINING(60001) "}", "drain"},
		{"{'nodes': {'a': {'draining': true, 'state_ms': 60001}}}", ""},
		{DRAINING(60001) ", 'migrated': {'m': {'from': 'a', 'error_reason': 'None'}}}", ""},
		{DRAINING(60001) ", 'migrated': {'m': {'from': 'a', 'error_reason': 'Refused'}}}",
			"drain"},
		{DRAINING(60001) ", 'migrations': {'m': {'from': 'a', 'copied': 1}}}", ""},
		{"{'silent': {'b': 'x'}}", "unreachable quorum"},
		{"{'silent': {'b': 'x'}, 'status': {'leader': null}}", "no-leader! unreachable"},
		{"{'silent': {'b': 'x'}, 'status': {'state': 'removed'}}", "removed!"},
		{"{'silent': {'b': 'x', 'c': 'x'}}", "no-leader! unreachable unreachable"},
		{"{'unseen': ['x']}", "unseen"},
		{"{'shards': {'pending': [{'reason': 'no-quorum', 'group': 2}]}}", "group-leader!"},
		{"{'shards': {'pending': [{'reason': 'no-quorum', 'group': 0}]}}", ""},
		{"{'shards': {'pending': [{'reason': 'slots'}, {'reason': 'obstacle'}]}}",
			"shards"},
		{"{'shards': {'warnings': [{'reason': 'few-replicas'}, {'reason': 'leaving'}]}}",
			"shards"},
		{"{'silent': {'b': 'x'}, 'shards': {'groups': ["
		 " {'group': 1, 'leader': 'a', 'voters': ['a', 'b', 'c']},"
		 " {'group': 2, 'leader': 'a', 'voters': ['a', 'b', 'c']}]}}",
			"unreachable quorum group-quorum"},
		{"{'silent': {'b': 'x'}, 'shards': {'groups': ["
		 " {'group': 1, 'leader': 'a', 'voters': ['a', 'c']}]}}",
			"unreachable quorum"},
		{"{'region': {'state': 'streaming', 'lag_ms': 30000}}", ""},
		{"{'region': {'state': 'streaming', 'lag_ms': 30001}}", "region-lag"},
		{"{'region': {'state': 'connecting', 'error': 'x'}}", "region-lag"},
		{"{'region': {'state': 'paused'}}", "region-lag"},
		{"{'region': {'state': 'fencing'}}", "region-lag"},
		{"{'region': {'role': 'demoted', 'state': 'folding'}}", "region-lag"},
		{"{'region': {'state': 'diverged'}}", "region-diverged!"},
		{"{'region': {'state': 'conflict', 'error': 'x'}}", "region-conflict!"},
		{"{'region': {'role': 'demoted'}}", "region-demoted"},
		{"{'status': {'region': {'role': 'follower'}},"
		 " 'services': {'s': {" DOWN "}}}",
			""},
		{"{'host_lease_ms': 1900}", "timeouts"},
		{"{'nodes': {'a': {'health': 'Failed'}}}", "node"},
		{"{'nodes': {'a': {'health': 'Healthy', 'lagging_group': 3}}}", "lag"},
		{"{'nodes': {'a': {'health': 'Healthy', 'unconfirmed': true}}}", "lag"},
		{"{'services': {'s': {'wanted': 'Stopped', 'detail': 'x', 'failures': 9}}}", ""},
		{"{'services': {'s': {'wanted': 'Running', 'failures': 3}}}", "service"},
		{"{'services': {'s': {'reason': 'StopFailed'}}}", "service"},
		{"{'migrations': {'m': {'state_ms': 5000}}}", ""},
		{"{'migrations': {'m': {'state_ms': 25000}}}", "migration"},
		{"{'migrations': {'m': {'state_ms': 25000, 'state': 'Copying'}}}", "migration"},
		{"{'migrations': {'m': {'state_ms': 25000, 'state': 'Copying', 'copied': 1}}}", ""},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(survey_with("", "", cases[i][0]), cases[i][1]);
	}
}

Test(findings, a_silent_member_that_is_heard_has_a_bad_link)
{
	static const char *const cases[][3] = {
		{"b", "peer_silence_seconds{peer=\"c\"} 1.2", "unreachable quorum"},
		{"b", "peer_silence_seconds{peer=\"c\"} 1.0", "link quorum"},
		{"a", "peer_silence_seconds{peer=\"c\"} 0.1", "link quorum"},
		{"a", "peer_lag_entries{peer=\"c\"} 1001", "unreachable lag quorum"},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(
			survey_with(cases[i][0], cases[i][1],
				"{'silent': {'c': 'x'}, 'listened_ms': {'a': 1100, 'b': 1100}}"),
			cases[i][2]);
	}
}

Test(findings, the_files_of_a_unit_are_gated_and_the_same_on_all_nodes)
{
	/* what changes in the record, what in the files on b, and the findings */
	static const char *const cases[][3] = {
		{"", "", ""},
		{"", ", 'is_gated': false", "drop-in"},
		{", 'shared': true", ", 'is_gated': false", ""},
		{", 'epoch': 0", ", 'is_gated': false", ""},
		{", 'epoch': 0, 'reason': 'GatePending'", ", 'is_gated': false", "drop-in"},
		{"", ", 'is_gated': false, 'load': 'not-found'", ""},
		{"", ", 'checksum': 8", "unit-files"},
		{"", ", 'checksum': 0", ""},
		{"", ", 'is_stale': true", "unit-files"},
		{"", ", 'stop_timeout_ms': 5000", ""},
		{"", ", 'stop_timeout_ms': 5001", "stop-timeout"},
		{", 'owner': 'a'", ", 'stop_timeout_ms': 5001", ""},
	};
	static const char files[] =
		"'unit': 's.service', 'load': 'loaded', 'is_gated': true, 'checksum': 7";
	char change[512];
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		(void)snprintf(change, sizeof change,
			"{'services': {'s': {'state': 'Running', 'owner': 'b', 'epoch': 1,"
			" 'stop_agreed': 5000%s}}, 'units': {'a': {'s': {%s}}, 'b': {'s': "
			"{%s%s}}}}",
			cases[i][0], files, files, cases[i][1]);
		assert_finds(survey_with("", "", change), cases[i][2]);
	}
}

Test(findings, an_unmet_constraint_and_an_unconfirmed_stop_are_found)
{
	static const char *const cases[][2] = {
		{"{'services': {'s': {'wanted': 'Running', 'state': 'Running', 'unmet': 'x'}}}",
			"constraint"},
		{"{'services': {'s': {'wanted': 'Running', 'state': 'Running', 'owner': 'a',"
		 " 'confined': 'x'}}}",
			"constraint"},
		{"{'services': {'s': {" DOWN ", 'reason': 'NoPlace', 'detail': 'x'}}}", "place!"},
		{"{'services': {'s': {" DOWN ", 'reason': 'NoPlace', 'detail': 'x',"
		 " 'unmet': 'x'}}}",
			"constraint!"},
		{"{'services': {'s': {'left': ['a']}}, 'nodes': {'a': {'health': 'Healthy'}}}", ""},
		{"{'services': {'s': {'left': ['a']}}, 'nodes': {'a': {'health': 'Failed'}}}",
			"node left"},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(survey_with("", "", cases[i][0]), cases[i][1]);
	}
}

Test(findings, a_fault_of_a_host_comes_with_the_question_that_names_its_cause)
{
	static const char *const faults[][2] = {
		{"Forbidden", "forbids u.service, or its data or parts"},
		{"NoReset", "cannot reset itself"},
	};
	char change[512];

	for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
		const json_t *finding;
		json_t *survey;
		json_t *findings;

		(void)snprintf(change, sizeof change,
			"{'services': {'s': {'epoch': 1, 'has_data_or_parts': true}},"
			" 'reports': {'b': {'units': [{'service': 's', 'fault': '%s'}]}},"
			" 'units': {'b': {'s': {'unit': 'u.service', 'load': 'loaded', 'is_gated': "
			"%s}}}}",
			faults[i][0], i == 0 ? "false" : "true");
		survey = survey_with("", "", change);
		findings = blx__findings_of(survey);
		finding = json_array_get(findings, 0);
		cr_assert_not_null(strstr(blx__field_string(finding, "text"), faults[i][1]));
		cr_assert_not_null(
			strstr(blx__field_string(finding, "remedy"), "can-run s --node b"));
		json_decref(findings);
		json_decref(survey);
	}
}

Test(findings, a_missing_drop_in_is_blamed_on_the_allow_list_only_if_the_host_reports_that)
{
	/* the node that reports, its row, and what the finding says */
	static const char *const cases[][3] = {
		{"b", "'service': 's', 'fault': 'Forbidden'",
			"the allow list of b forbids u.service"},
		{"b", "'service': 't', 'fault': 'Forbidden'", "is missing or changed"},
		{"b", "'service': 's', 'active': true", "is missing or changed"},
		{"a", "'service': 's', 'fault': 'Forbidden'", "is missing or changed"},
	};
	char change[512];
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		json_t *survey;
		json_t *findings;

		(void)snprintf(change, sizeof change,
			"{'services': {'s': {'epoch': 1}}, 'reports': {'%s': {'units': [{%s}]}},"
			" 'units': {'b': {'s': {'unit': 'u.service', 'load': 'loaded'}}}}",
			cases[i][0], cases[i][1]);
		survey = survey_with("", "", change);
		findings = blx__findings_of(survey);
		cr_assert_not_null(strstr(
			blx__field_string(json_array_get(findings, 0), "text"), cases[i][2]));
		json_decref(findings);
		assert_finds(survey, "drop-in");
	}
}

/* After the restart of a switch, constraints against all its hosts would leave no node. */
Test(findings, the_remedy_for_a_dead_link_adds_no_constraint)
{
	json_t *survey = survey_with("", "",
		"{'nodes': {'b': {'health': 'Healthy'}}, "
		" 'services': {'s': {'owner': 'b', 'address': '10.0.0.50/24'}},"
		" 'reports': {'b': {'units': [{'service': 's', 'fault': 'NoCarrier'}]}}}");
	json_t *findings = blx__findings_of(survey);

	cr_assert_null(
		strstr(blx__field_string(json_array_get(findings, 0), "remedy"), "--not-on"));
	json_decref(findings);
	assert_finds(survey, "address!");
}

Test(findings, an_address_in_no_network_is_not_blamed_on_a_link)
{
	assert_finds(
		survey_with("", "",
			"{'nodes': {'b': {'health': 'Healthy'}}, "
			" 'services': {'s': {'owner': 'b', 'address': '10.0.0.50/24'}},"
			" 'units': {'b': {'s': {'lacks_interface': true}}},"
			" 'reports': {'b': {'units': [{'service': 's', 'fault': 'NoCarrier'}]}}}"),
		"address");
}

static void assert_advises(json_t *survey, const char *check, const char *words)
{
	json_t *findings = blx__findings_of(survey);
	const char *remedy = "";

	for (size_t i = 0; i < json_array_size(findings); i++) {
		if (blx__field_is(json_array_get(findings, i), "check", check)) {
			remedy = blx__field_string(json_array_get(findings, i), "remedy");
		}
	}
	cr_assert_not_null(strstr(remedy, words), "\"%s\" lacks \"%s\"", remedy, words);
	json_decref(findings);
	json_decref(survey);
}

#define NOT_READY_FOR(cause, node, row)                                                            \
	survey_with("", "",                                                                        \
		"{'services': {'s': {'wanted': 'Running', 'state': 'Running', 'verdict': 'Down',"  \
		" 'node': 'b', 'readiness': 'NotReady', 'cause': '" cause "'}},"                   \
		" 'reports': {'" node "': {'units': [{" row "}]}}}")
#define NO_CARRIER_FOR(service) "'service': '" service "', 'fault': 'NoCarrier'"

Test(findings, a_dead_link_is_not_blamed_on_the_check)
{
	assert_advises(NOT_READY_FOR("in any words", "b", NO_CARRIER_FOR("s")), "not-ready",
		"Repair that link");
	assert_advises(NOT_READY_FOR("404: the link for this page", "b", ""), "not-ready",
		"If the check is wrong");
	assert_advises(NOT_READY_FOR("connection refused", "a", NO_CARRIER_FOR("s")), "not-ready",
		"If the check is wrong");
	assert_advises(NOT_READY_FOR("connection refused", "b", NO_CARRIER_FOR("t")), "not-ready",
		"If the check is wrong");
}

#define NO_LEASE(sample) survey_with("b", "host_lease_left_seconds 0\nblixard_" sample, "{}")

Test(findings, the_remedy_for_a_lost_lease_follows_its_cause)
{
	assert_advises(NO_LEASE("disk_is_full 1"), "host-lease", "Free space");
	assert_advises(NO_LEASE("replica_is_outdated 1"), "host-lease", "must catch up");
	assert_advises(NO_LEASE("disk_went_back 1"), "host-lease", "is a clone");
	assert_advises(NO_LEASE("term 1"), "host-lease", "a guard that starts");
	assert_advises(survey_with("b", "host_lease_left_seconds 0",
			       "{'nodes': {'a': {}, 'b': {'evicted': true}}}"),
		"host-lease", "\"blixard node undrain b\"");
}

#define GONE_B(fields) "'nodes': {'a': {}, 'b': {'gone': true" fields "}}"
#define DATA_ON_B      "'services': {'db': {'data_nodes': ['b']}}"

Test(findings, the_advice_for_a_removed_member_does_not_need_that_member)
{
	static const char *const cases[][3] = {
		{"{" GONE_B("") "}", "node", "\"blixard node confirm-off b\""},
		{"{" GONE_B("") ", 'services': {'db': {'reason': 'NodeSilent', 'seen_node': 'b'}}}",
			"stay", "is off, and run \"blixard node confirm-off b\". A new member"},
		{"{" GONE_B("") "," DATA_ON_B "}", "data", "\"blixard svc data db --current b\""},
		{"{" DATA_ON_B "}", "data", "\"blixard svc data db --accept OTHER\""},
		{"{'nodes': {'b': {'draining': true}}," DATA_ON_B "}", "data",
			"\"blixard node drain b --copy-data\""}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_advises(survey_with("", "", cases[i][0]), cases[i][1], cases[i][2]);
	}
	assert_advises(survey_with("b", "host_lease_left_seconds 0", "{" GONE_B("") "}"),
		"host-lease", "the former member");
	assert_finds(survey_with("", "", "{" GONE_B(", 'maintenance': true") "}"), "node");
}

#define LISTS(node, report)                                                                        \
	survey_with("", "",                                                                        \
		"{'nodes': {'a': {}, 'b': {}}, 'reports': {'" node "': {" report "}},"             \
		" 'services': {'s': {'owner': 'b', 'state': 'Running'}}}")

#define LEAVES_B(state)                                                                            \
	survey_with("", "",                                                                        \
		"{'nodes': {'b': {}}, 'services': {'s': {'seen_node': 'b', 'state': '" state       \
		"'}},"                                                                             \
		" 'reports': {'b': {'units': [{'service': 's', 'fault': 'Forbidden'}]}}}")

Test(findings, a_list_that_is_broken_or_forbids_what_runs_is_critical)
{
	assert_finds(LISTS("a", "'list_fault': 'list:3: a typo'"), "allow-list!");
	assert_finds(LISTS("removed", "'list_fault': 'list:3: a typo'"), "");
	assert_finds(
		LISTS("b", "'units': [{'service': 's', 'fault': 'Forbidden'}]"), "allow-list!");
	assert_finds(LISTS("a", "'units': [{'service': 's', 'fault': 'Forbidden'}]"), "");
	assert_finds(LISTS("b", "'unchecked': ['s']"), "allow-list!");
	assert_finds(LEAVES_B("Running"), "allow-list!");
	assert_finds(LEAVES_B("Migrating"), "allow-list!");
	assert_finds(LEAVES_B("Stopped"), "");
	assert_finds(LISTS("a", "'unchecked': ['s', 7]"), "");
}

#define PROGRAMS(a, b)                                                                             \
	survey_with("", "",                                                                        \
		"{'nodes': {'a': {}, 'b': {}}, 'reports': {"                                       \
		"'a': {'programs': [{'id': '1', 'state': '" a "'}]},"                              \
		"'b': {'programs': [{'id': '1', 'state': '" b "'}]},"                              \
		"'removed': {'programs': [{'id': '1', 'state': 'Present'}]}}}")

Test(findings, a_program_that_no_node_has_is_critical)
{
	assert_finds(PROGRAMS("Present", "Unneeded"), "");
	assert_finds(PROGRAMS("Present", "Slow"), "program");
	assert_finds(PROGRAMS("Present", "Failed"), "program");
	assert_finds(PROGRAMS("Failed", "Failed"), "program!");
}

#define COPIES(a, b)                                                                               \
	survey_with("", "",                                                                        \
		"{'services': {'app.1': {'is_copy': true, " a "}, 'app.2': {'is_copy': true, " b   \
		"},"                                                                               \
		" 'other.1': {'is_copy': true, 'user': 'other'}, 'app.3': {'is_copy': true}}}")

Test(findings, copies_with_other_users_and_hidden_lines_are_named)
{
	assert_finds(COPIES("'user': 'app'", "'user': 'app'"), "");
	assert_finds(COPIES("'user': 'app'", "'user': 'root', 'has_local_user': true"), "user");
	assert_finds(COPIES("'user': 'app'", "'user': 'app', 'has_local_user': true"), "user");
	assert_finds(LISTS("a", "'list_hidden': 'line 1 hides line 2'"), "allow-list");
}

Test(findings, a_runner_that_is_not_the_defined_or_the_booted_one_is_found)
{
	static const char *const cases[][3] = {{"b", "'hash': '1'", ""},
		{"b", "'hash': '2', 'defined': '1'", "runner"}, {"b", "'has_home': true", ""},
		{"b", "'hash': ''", "runner"}, {"a", "'hash': '2', 'booted': '1'", "runner"},
		{"a", "'hash': '2', 'booted': '2', 'defined': '1'", "runner"}};
	char text[256];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		(void)snprintf(text, sizeof text,
			"{'services': {'v': {'owner': 'a', 'vm': true}}, 'units': {'%s': {'v': "
			"{'runner': "
			"{%s}}}}}",
			cases[i][0], cases[i][1]);
		assert_finds(survey_with("", "", text), cases[i][2]);
	}
}

Test(findings, advice_has_real_names_and_restarts_nothing_that_could_fail)
{
	static const char *const cases[][2] = {
		{"{'services': {'db': {'restart_pending': true}}}", "\"blixard svc restart db\""},
		{"{'services': {'db': {'restart_pending': true, 'missing_source': 'secret a'}}}",
			"Do not restart"},
		{"{'services': {'w': {'restart_pending': true, 'awaits_job': true, 'after': ['db', "
		 "'m']}},"
		 " 'jobs': [{'name': 'm'}]}",
			"\"blixard job run m\""},
		{"{'services': {'app.2': {'restart_pending': true, 'is_copy': true}}}",
			"\"blixard deploy status app\""},
		{"{'services': {'db': {'reason': 'NodeSilent', 'seen_node': 'b'}}}",
			"\"blixard node confirm-off b\""},
		{"{'services': {'a b': {'maintenance': true}}}",
			"\"blixard svc maintenance 'a b' off\""},
		{"{'nodes': {'b': {'maintenance': true}}}", "\"blixard node maintenance b off\""},
		{"{'migrations': {'m7': {'state_ms': 99000}}}", "\"blixard migrate abort m7\""},
		{"{'services': {'db': {'missing_source': 'secret a/b'}}}",
			"\"blixard secret put a/b\""},
		{"{'services': {'db': {'missing_source': 'file /:files/c'}}}",
			"\"blixard kv put /:files/c - <FILE\""},
		{"{'deployments': {'app': {'missing_inputs': ['/:secrets/a/b']}}}",
			"\"blixard secret put a/b\""},
		{"{'services': {'app.2': {'definition_error': 'x', 'is_copy': true}}}",
			"\"blixard deploy set app --reset constraints\""},
		{"{'services': {'box': {'definition_error': 'x', 'vm': true}}}",
			": a new \"vm define\" of box, with"},
		{"{'nodes': {'b': {'fence_agent': '/sbin/f'}}}",
			"\"blixard node set b fence_agent=/sbin/f\""},
		{"{'shards': {'pending': [{'reason': 'no-quorum', 'group': 2}]}}",
			"\"blixard recover --group 2\""},
		{"{'silent': {'b': 'x'}}", "\"blixard cluster remove b\""}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		json_t *survey = survey_with("", "", cases[i][0]);
		json_t *findings = blx__findings_of(survey);
		const char *remedy = blx__field_string(json_array_get(findings, 0), "remedy");

		cr_assert_not_null(strstr(remedy, cases[i][1]), "%s", remedy);
		cr_assert(i == 0 || strstr(remedy, "svc restart") == NULL, "%s", remedy);
		json_decref(findings);
		json_decref(survey);
	}
}

#define TIMES(more)                                                                                \
	"{'status': {'times': {'failover.time': {'ms': 3000}, 'fence_timeout': {'ms': 200}" more   \
	"}}}"

static json_t *survey_of_short_times(const char *sample, const char *change)
{
	json_t *survey = survey_with("b", sample, change);
	const char *name;
	json_t *scrape;

	json_object_foreach(json_object_get(survey, "metrics"), name, scrape)
	{
		json_t *samples = json_object_get(scrape, "blixard_election_timeout_seconds");

		cr_assert_eq(
			json_object_set_new(json_array_get(samples, 0), "value", json_real(0.25)),
			0);
	}
	return survey;
}

static void assert_says(json_t *survey, const char *text)
{
	json_t *findings = blx__findings_of(survey);

	cr_assert_str_eq(blx__field_string(json_array_get(findings, 0), "text"), text);
	json_decref(findings);
	json_decref(survey);
}

Test(findings, a_slow_disk_is_told_from_one_that_hangs)
{
	static const char *const cases[][2] = {
		{"log_waiting_seconds 1", ""},
		{"log_waiting_seconds 3", "disk-hangs! quorum"},
		{"log_waiting_seconds 3\nblixard_log_last_sync_seconds 4", "disk-slow!"},
		{"log_waiting_seconds 9\nblixard_log_last_sync_seconds 4", "disk-hangs! quorum"},
		{"log_last_sync_seconds 4", "disk-slow!"},
		{"log_last_sync_seconds 0.2", ""},
		{"log_last_sync_seconds 0.2\nblixard_disk_is_slow 1", "disk-slow"},
		{"log_last_sync_seconds 0.001\nblixard_disk_is_slow 1", ""},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_finds(survey_with("b", cases[i][0], "{}"), cases[i][1]);
	}
}

#define SLOW "log_last_sync_seconds 4\nblixard_disk_is_slow 1"
#define HUNG "log_waiting_seconds 9\nblixard_disk_is_slow 1"

Test(findings, the_advice_for_a_slow_disk_says_when_the_services_move)
{
	assert_advises(survey_with("b", SLOW "\nblixard_host_lease_left_seconds 0", "{}"),
		"host-lease", "run \"blixard failover b\" at another member");
	assert_advises(survey_with("b", SLOW, "{'nodes': {'b': {'health': 'Degraded'}}}"), "node",
		"or loses its lease again");
	assert_advises(survey_with("b", SLOW,
			       "{'nodes': {'b': {'health': 'Healthy', 'probation': 'Recovering', "
			       "'probation_cause': 'its replica does not catch up'}}}"),
		"node", "\"blixard node undrain b\" ends that at once");
	assert_advises(survey_with("b", SLOW, "{'nodes': {'b': {'health': 'Failed'}}}"), "node",
		"Its services move to other nodes");
}

Test(findings, a_transfer_is_advised_only_if_the_leader_does_not_hand_over_by_itself)
{
	assert_advises(survey_with("a", HUNG, "{}"), "disk-hangs", "it hands over by itself");
	assert_advises(survey_with("a", "log_waiting_seconds 9", "{}"), "disk-hangs",
		"blixard cluster transfer");
}

Test(findings, an_outdated_replica_has_the_remedy_for_its_cause)
{
	assert_advises(survey_with("a", SLOW, "{'outdated_ms': 9000}"), "outdated",
		"Its disk holds it back. Ask another member");
	assert_advises(survey_with("b", SLOW, "{'outdated_ms': 9000}"), "outdated",
		"Ask a member that hears the leader");
	assert_advises(
		survey_with("a", HUNG, "{'outdated_ms': 9000, 'status': {'commit_wait_ms': 9000}}"),
		"outdated", "when the cluster commits again");
}

Test(findings, a_cluster_that_has_a_leader_and_cannot_commit_is_critical)
{
	assert_finds(survey_with("", "", "{'status': {'commit_wait_ms': 1500}}"), "");
	assert_finds(
		survey_with("b", "replica_is_outdated 1", "{'status': {'commit_wait_ms': 2500}}"),
		"no-commit!");
	assert_finds(survey_with("", "", "{'status': {'commit_wait_ms': 2500, 'leader': null}}"),
		"no-leader!");
}

Test(findings, the_status_names_the_disk_of_a_member_whose_metrics_are_missing)
{
	json_t *survey = survey_with("", "", "{}");
	json_t *members = json_object_get(json_object_get(survey, "status"), "members");

	cr_assert_eq(json_object_del(json_object_get(survey, "metrics"), "b"), 0);
	json_object_set_new(json_array_get(members, 1), "disk_speed", json_string("slow"));
	assert_finds(json_incref(survey), "disk-slow");
	json_object_set_new(json_array_get(members, 1), "disk_speed", json_string("hung"));
	assert_finds(survey, "disk-hangs! quorum");
}

#define LOSS(from, to, percent)                                                                    \
	"{'from': '" from "', 'to': '" to "', 'fault': 'loss', 'loss_percent': " #percent "}"
#define HOLE(from, to, version)                                                                    \
	"{'from': '" from "', 'to': '" to "', 'fault': 'mtu', 'packet_bytes': 1500, "              \
	"'ip_version': " #version "}"
#define LINKS(faults) survey_with("", "", "{'status': {'link_faults': [" faults "]}}")

Test(findings, a_link_that_half_works_is_one_finding_for_each_fault)
{
	assert_finds(LINKS(""), "");
	assert_finds(LINKS("{'from': 'b', 'to': 'c', 'fault': 'of a later release'}"), "");
	assert_finds(LINKS(LOSS("c", "b", 9) "," LOSS("b", "c", 11)), "link-loss");
	assert_says(LINKS(LOSS("c", "b", 9) "," LOSS("b", "c", 11)),
		"the link from b to c loses about 11 % of its packets, and about 9 % in the other "
		"direction");
	assert_says(
		LINKS(LOSS("c", "b", 9)), "the link from c to b loses about 9 % of its packets");
	assert_finds(LINKS(HOLE("c", "b", 4) "," HOLE("b", "c", 4)), "link-mtu quorum");
	assert_finds(LINKS(HOLE("c", "b", 4) "," LOSS("b", "c", 5)), "link-mtu link-loss quorum");
	assert_says(LINKS(HOLE("b", "a", 4)),
		"the link from b to a drops packets of 1500 bytes, and carries small ones: each "
		"large message blocks it, so the doctor has not read the metrics of b");
}

#define LINK_TO_C(address, fault)                                                                  \
	survey_with("", "",                                                                        \
		"{'status': {'link_faults': [" fault "], 'members': [{'name': 'c', 'role': "       \
		"'voter', 'connected': true, 'address': '" address "'}]}}")

Test(findings, the_ping_of_a_remedy_has_the_size_of_the_dropped_packets)
{
	assert_advises(LINK_TO_C("10.0.0.3:7000", HOLE("b", "c", 4)), "link-mtu",
		"On b, \"ping -4 -c 3 -M do -s 1472 10.0.0.3\"");
	assert_advises(LINK_TO_C("[fd00::3]:7000", HOLE("b", "c", 6)), "link-mtu",
		"On b, \"ping -6 -c 3 -M do -s 1452 fd00::3\"");
	assert_advises(LINK_TO_C("c.example:7000", LOSS("b", "c", 5)), "link-loss",
		"On b, \"ping -q -c 200 -i 0.2 c.example\"");
}

Test(findings, what_is_too_slow_for_the_failover_time_is_named_with_the_time_that_it_needs)
{
	assert_finds(
		survey_of_short_times("peer_distance_seconds{peer=\"c\"} 0.06", TIMES("")), "");
	assert_finds(survey_of_short_times("peer_distance_seconds{peer=\"c\"} 0.1", TIMES("")),
		"failover-time");
	assert_says(survey_of_short_times("peer_distance_seconds{peer=\"c\"} 0.1", TIMES("")),
		"the network is too slow for a failover.time of 3 s: the round trip from b to the "
		"voter c takes 100 ms, which needs 5 s");
	assert_finds(
		survey_of_short_times("recent_log_sync_p99_seconds 0.05", TIMES("")), "disk-slow");
	assert_finds(survey_of_short_times("recent_log_sync_p99_seconds 0.1", TIMES("")),
		"disk-slow failover-time");
	assert_finds(survey_of_short_times("election_timeout_has_fallen_back 1", TIMES("")),
		"failover-time");
}

Test(findings, a_guard_that_cannot_keep_a_fence_timeout_is_named)
{
	assert_finds(survey_with("b", "host_services_fenced_slowly 0", "{}"), "");
	assert_says(survey_with("b", "host_services_fenced_slowly 2", "{}"),
		"b cannot keep the fence timeout of 2 of its services, so their failover takes "
		"longer: its guard or its blixard-agentd is old, or it has a watchdog");
}

Test(findings, a_setting_that_overrides_the_failover_time_is_named)
{
	assert_finds(survey_of_short_times(
			     "term 1", TIMES(", 'host.lease': {'ms': 2000, 'source': 'set'}")),
		"");
	assert_says(survey_of_short_times(
			    "term 1", TIMES(", 'host.lease': {'ms': 10000, 'source': 'set'}")),
		"failover.time is 3 s, but host.lease is set to 10 s, and a failover takes 12.8 s");
	assert_finds(survey_with("", "", TIMES("")), "failover-time failover-time failover-time");
}

#define READY_AGENT(path)                                                                          \
	"{'nodes': {'b': {'fence_agent': '" path "', 'fencing': {'state': 'Ready'}}}}"

Test(findings, a_fence_agent_that_is_not_known_is_named)
{
	assert_finds(survey_with("", "", READY_AGENT("/usr/sbin/fence_ipmilan")), "");
	assert_finds(survey_with("", "", READY_AGENT("/usr/sbin/fence_virsh")), "");
	assert_finds(survey_with("", "", READY_AGENT("/opt/fence_own")), "unknown-agent");
	assert_finds(survey_with("", "", READY_AGENT("/opt/fence_")), "unknown-agent");
	assert_finds(survey_with("", "", READY_AGENT("/sbin/fence_aws_vpc_net")), "fence-agent");
}
