/* SPDX-License-Identifier: Apache-2.0 */
/* What a restore must know first: whether the old cluster runs, and which keys the source needs. */
#include "support/test.h"

#include "support/port.h"
#include "support/scratch.h"

#include <blixard/blixard.h>
#include <jansson.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define READY_MS 60000
#define OK(call) cr_assert_eq((call), 0, "%s", error.message)
#define RUNS     "{\"voters\":[\"a\"],\"running\":[\"a\"]}"
#define IS_OFF   "{\"voters\":[\"a\"],\"running\":[]}"

static struct scratch scratch;
static blx_error error = BLX_ERROR_INIT;
static char old_dir[SCRATCH_SIZE + 16];
static char new_dir[SCRATCH_SIZE + 16];
static char address[32];
static blx_member self = {"a", address};
static blx_node *node;

static void begin(void)
{
	scratch_init(&scratch);
	(void)snprintf(old_dir, sizeof old_dir, "%s/old", scratch.dir);
	(void)snprintf(new_dir, sizeof new_dir, "%s/new \xff", scratch.dir);
	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
}

static void stop(void)
{
	blx_node_free(node);
	node = NULL;
}

static void end(void)
{
	stop();
	scratch_finish(&scratch);
}

static void bootstrap(const char *dir, uint32_t flags)
{
	blx_init_opts init = {sizeof init, .data_dir = dir, .name = "a", .members = &self,
		.members_count = 1, .flags = flags};
	blx_node_opts opts = {sizeof opts, .data_dir = dir, .election_timeout_ms = 300,
		.segment_bytes = 256 * 1024, .flags = BLX_NODE_INSECURE_TRANSPORT};

	OK(blx_cluster_init(&init, &error));
	OK(blx_node_create(&opts, &node, &error));
	OK(blx_node_start(node, &error));
	OK(blx_node_ready_wait(node, READY_MS, &error));
}

static void assert_probe(const char *expected)
{
	char *text = NULL;

	OK(blx_cluster_probe(old_dir, READY_MS, &text, &error));
	cr_assert_str_eq(text, expected);
	blx_free(text);
}

static void probe_each_state(uint32_t flags)
{
	bootstrap(old_dir, flags);
	assert_probe(RUNS);
	stop();
	assert_probe(IS_OFF);
	bootstrap(new_dir, 0);
	assert_probe(IS_OFF);
	cr_assert_eq(unlink(scratch_path(&scratch, "old/member.json")), 0);
	assert_probe(IS_OFF);
}

Test(probe, takes_no_successor_at_the_same_address_for_a_voter, .init = begin, .fini = end)
{
	probe_each_state(0);
}

Test(probe, knows_a_voter_without_a_key, .init = begin, .fini = end)
{
	probe_each_state(BLX_NODE_INSECURE_TRANSPORT);
}

static atomic_int probed = 1; /* the result of probe() */

static int probe(blx_client *client, void *data, blx_error *why)
{
	char *text = NULL;
	int rv = blx_cluster_probe(old_dir, READY_MS, &text, why);

	blx_free(text);
	return rv;
}

static void on_probed(int code, const blx_error *why, void *data)
{
	probed = code;
}

Test(probe, is_canceled_while_a_voter_is_silent, .init = begin, .fini = end)
{
	blx_node_opts opts = {sizeof opts, .data_dir = old_dir, .flags = BLX_NODE_HOST_LOOP};
	blx_node *silent = NULL;
	blx_op *op = NULL;

	bootstrap(old_dir, 0);
	stop();
	OK(blx_node_create(&opts, &silent, &error));
	OK(blx_node_start(silent, &error)); /* it listens, and never answers */
	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	bootstrap(new_dir, 0);
	OK(blx_async(blx_node_client(node), probe, on_probed, NULL, &op, &error));
	blx_op_cancel(op);
	for (int i = 0; probed == 1 && i < READY_MS / 20; i++) {
		(void)poll(NULL, 0, 10); /* between two polls */
	}
	cr_assert_eq(probed, BLX_ECANCELED);
	blx_op_free(op);
	blx_node_free(silent);
}

Test(probe, needs_a_member, .init = begin, .fini = end)
{
	char *text = NULL;

	cr_assert_eq(blx_cluster_probe(scratch.dir, 0, &text, &error), BLX_ENOENT);
	cr_assert_eq(blx_cluster_probe(NULL, 0, &text, &error), BLX_EINVAL);
	cr_assert_eq(blx_cluster_probe(old_dir, 0, NULL, &error), BLX_EINVAL);
	cr_assert_null(text);
}

/* A new cluster gets its version a moment after its start. Returns the public key. */
static char *put_secret(const char *name)
{
	const char *file = scratch_path(&scratch, "key");
	char *public = NULL;
	int rv = BLX_EVERSION;

	OK(blx_secret_key_create(file, &public, &error));
	for (int i = 0; rv == BLX_EVERSION && i < READY_MS / 10; i++) {
		(void)poll(NULL, 0, 10); /* between two polls */
		rv = blx_secret_key_use(blx_node_client(node), file, READY_MS, NULL, &error);
	}
	OK(rv);
	OK(blx_secret_put(blx_node_client(node), name, "x", 1, READY_MS, NULL, &error));
	return public;
}

Test(probe, the_plan_as_json_names_the_key_of_each_secret, .init = begin, .fini = end)
{
	blx_recover_opts opts = {sizeof opts, new_dir, old_dir, "a", .members = &self,
		.members_count = 1, .flags = BLX_RECOVER_JSON};
	const char *of_cluster;
	const char *of_secret;
	const char *plan;
	char *text = NULL;
	char *public;
	json_t *root;
	int lacks_data;

	bootstrap(new_dir, 0); /* its path is not UTF-8 */
	public = put_secret("app/db");
	stop();
	OK(blx_cluster_recover(&opts, &text, &error));
	root = json_loads(text, 0, NULL);
	cr_assert_eq(
		json_unpack(root, "{s:s, s:b, s:s, s:{s:s!}}", "plan", &plan, "lacks_data",
			&lacks_data, "secret_key", &of_cluster, "secrets", "app/db", &of_secret),
		0, "%s", text);
	cr_assert_not_null(strstr(plan, address), "%s", plan);
	cr_assert_not(lacks_data);
	cr_assert_str_eq(of_cluster, public);
	cr_assert_str_eq(of_secret, public);
	cr_assert_neq(access(old_dir, F_OK), 0);
	json_decref(root);
	blx_free(text);
	blx_free(public);
}
