/* SPDX-License-Identifier: Apache-2.0 */
/* The texts that are part of the interface: their exact words, and that calls give them, once. */
#include "core/base/texts.h"

#include "one_fixture.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SHORT_MS 1500

Test(texts, their_words_are_exact)
{
	static const char *const words[][2] = {{BLX__TEXT_NO_QUORUM, "no quorum"},
		{BLX__TEXT_CONSENSUS_FAILED, "Consensus failed: "},
		{BLX__TEXT_SERVICE_NOT_FOUND, "Service not found"},
		{BLX__TEXT_NO_SUITABLE_NODES, "No suitable nodes available"},
		{BLX__TEXT_RESERVATION_FAILED, "Resource reservation failed"},
		{BLX__TEXT_HEALTH_FAILED, "Failed to check cluster health: "},
		{BLX__TEXT_PLACEMENT_UNREADABLE, "Cannot access placement data: "},
		{BLX__TEXT_MIGRATION_NOT_BEGUN, "Failed to initiate migration: "},
		{BLX__TEXT_STATE_CHANGED, "Service state changed during migration"},
		{BLX__TEXT_MIGRATION_FAILED, "Migration failed"},
		{BLX__TEXT_TARGET_CANNOT, "Target node cannot accept service: "},
		{BLX__TEXT_STOP_FAILED, "Failed to stop on source: "},
		{BLX__TEXT_START_FAILED, "Failed to start on target: "},
		{BLX__TEXT_VM_START_FAILED, "Failed to start VM: "}};
	size_t i;

	for (i = 0; i < sizeof words / sizeof words[0]; i++) {
		cr_assert_str_eq(words[i][0], words[i][1]);
	}
	cr_assert_str_eq(blx_strerror(BLX_ENOQUORUM), "no quorum");
	cr_assert_str_eq(blx_strerror(BLX_ENOPLACE), "No suitable nodes available");
	cr_assert_str_eq(blx_strerror(BLX_ERESERVED), "Resource reservation failed");
	cr_assert_str_eq(blx_strerror(BLX_EMIGRATION), "Migration failed");
}

/* The message begins with the text, and has it once. */
static void begins(const char *call, int code, int want, const char *text)
{
	const char *message = one.error.message;

	cr_assert_eq(code, want, "%s: %s: %s", call, blx_err_name(code), message);
	cr_assert_eq(strncmp(message, text, strlen(text)), 0, "%s: %s", call, message);
	cr_assert_null(strstr(message + strlen(text), text), "%s: %s", call, message);
	blx_error_init(&one.error);
}

/* One of three that never meets the others. */
static void alone(void)
{
	static char own[32];
	static const blx_member members[] = {
		{"a", own}, {"b", "127.0.0.1:2"}, {"c", "127.0.0.1:3"}};
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	begin();
	one_stop(&one);
	(void)snprintf(own, sizeof own, "127.0.0.1:%u", 20000 + (unsigned)getpid() % 12000);
	(void)snprintf(one.data_dir, sizeof one.data_dir, "%s/alone", one.dirs.root);
	one_found_plain(&one, members, 3);
	opts.data_dir = one.data_dir;
	opts.election_timeout_ms = 50;
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_start(one.node, &one.error), 0, "%s", one.error.message);
	one.client = blx_node_client(one.node);
}

Test(texts, without_a_quorum_each_call_says_so_in_its_words, .init = alone, .fini = end)
{
	blx_record *service = NULL;
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	char id[BLX_ID_SIZE];
	char *json = NULL;
	blx_place_model *model = NULL;
	blx_read_opts read = BLX_READ_OPTS_INIT;
	blx_client *c = one.client;
	blx_error *e = &one.error;

	opts.timeout_ms = read.timeout_ms = SHORT_MS;
	read.consistency = BLX_READ_LINEARIZABLE;
	cr_assert_eq(blx_record_create(BLX_RECORD_SERVICE, NULL, 0, &service, e), 0);
	begins("health", blx_health_get(c, SHORT_MS, &json, e), BLX_ENOQUORUM,
		"Failed to check cluster health: ");
	begins("failover", blx_host_failover(c, "b", SHORT_MS, e), BLX_ENOQUORUM,
		"Cannot access placement data: ");
	begins("failover --dry-run", blx_place_model_read(c, &read, &model, e), BLX_ENOQUORUM,
		"Cannot access placement data: ");
	begins("start", blx_service_start(c, "web", &opts, e), BLX_ENOQUORUM, "Consensus failed: ");
	begins("stop", blx_service_stop(c, "web", &opts, e), BLX_ENOQUORUM, "Consensus failed: ");
	begins("restart", blx_service_restart(c, "web", &opts, e), BLX_ENOQUORUM,
		"Consensus failed: ");
	begins("define", blx_service_define(c, "web", service, SHORT_MS, e), BLX_ENOQUORUM,
		"Consensus failed: ");
	blx_record_free(service);
	begins("remove", blx_service_remove(c, "web", SHORT_MS, e), BLX_ENOQUORUM,
		"Consensus failed: ");
	begins("reassign", blx_service_reassign(c, "web", "b", &opts, e), BLX_ENOQUORUM,
		"Consensus failed: ");
	begins("drain", blx_host_drain(c, "b", 0, SHORT_MS, e), BLX_ENOQUORUM,
		"Consensus failed: ");
	begins("migrate", blx_service_migrate(c, "web", "b", &opts, id, e), BLX_ENOQUORUM,
		"Failed to initiate migration: ");
	cr_assert_eq(blx_put(c, "/x", "1", 1, NULL, NULL, e), BLX_ENOQUORUM);
	cr_assert_not_null(strstr(e->message, "no quorum"), "%s", e->message);
	cr_assert_eq(e->outcome, BLX_OUTCOME_NOT_APPLIED);
}

Test(texts, a_write_that_was_not_tried_was_not_applied, .init = alone, .fini = end)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;

	opts.timeout_ms = SHORT_MS;
	cr_assert_eq(blx_service_start(one.client, "web", &opts, &one.error), BLX_ENOQUORUM);
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_eq(blx_host_drain(one.client, "b", 0, SHORT_MS, &one.error), BLX_ENOQUORUM);
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
}

Test(texts, what_is_not_there_is_named, .init = begin, .fini = end)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	char id[BLX_ID_SIZE];
	blx_client *c = one.client;
	blx_error *e = &one.error;

	begins("start", blx_service_start(c, "web", &opts, e), BLX_ENOENT, "Service not found");
	begins("stop", blx_service_stop(c, "web", &opts, e), BLX_ENOENT, "Service not found");
	begins("remove", blx_service_remove(c, "web", 0, e), BLX_ENOENT, "Service not found");
	begins("migrate", blx_service_migrate(c, "web", "b", &opts, id, e), BLX_ENOENT,
		"Service not found");
}

Test(texts, no_place_and_no_reservation_say_so, .init = begin, .fini = end)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	char node[BLX_NAME_SIZE];
	uint64_t lease = 0;

	cr_assert_eq(blx_lease_grant(one.client, ONE_LONG_MS, "test", 0, &lease, &one.error), 0);
	request.name = "vm";
	request.cpu = 1000;
	begins("reserve", blx_reserve(one.client, &request, lease, ONE_LONG_MS, node, &one.error),
		BLX_ENOPLACE, "No suitable nodes available");
	one_add_node(&one, "n", "\"cpu\":4000,\"memory\":4000");
	cr_assert_eq(blx_reserve(one.client, &request, lease, ONE_LONG_MS, node, &one.error), 0,
		"%s", one.error.message);
	begins("reserve", blx_reserve(one.client, &request, lease, ONE_LONG_MS, node, &one.error),
		BLX_ERESERVED, "Resource reservation failed");
}
