/* SPDX-License-Identifier: Apache-2.0 */
/* Sharded services at one member: what its leaders check, and what clients and deciders do. */
#include "one.h"

#include "cluster/embed/node.h"
#include "cluster/group/own_write.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "support/test.h"
#include "support/txns.h"

#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#define STOPPED(fields) "{\"state\":\"Stopped\"" fields "}"

static struct one one;
static char paths[3][ONE_PATH_SIZE]; /* of a service in the group of that number */

static void shard(void)
{
	one_shard(&one, "/:services", "1,2");
	(void)one_path_in(&one, "/:services", 1, 0, paths[1]);
	(void)one_path_in(&one, "/:services", 2, 0, paths[2]);
}

static void begin(void)
{
	one_init(&one, false);
	one_add_node(&one, "n", "\"cpu\":1000,\"memory\":1000");
}

static void end(void)
{
	one_finish(&one);
}

static int put(const char *path, const char *value)
{
	return blx_put(one.client, path, value, strlen(value), NULL, NULL, &one.error);
}

/* ---- writes from inside the member ---- */

static struct {
	struct blx__post post;
	sem_t done;
	struct blx__txn txn;
	unsigned group;
	int code;
} deed;

static struct blx__group *system_group(void)
{
	return blx__node_shards(one.node->node)->system;
}

static void on_written(int code, void *data, uint64_t number)
{
	(void)data;
	(void)number;
	deed.code = code;
	(void)sem_post(&deed.done);
}

static void on_answer(const struct blx__response *response, void *data, uint64_t tag)
{
	on_written(response->code, data, tag);
}

static void own_write(struct blx__own_write_opts opts)
{
	opts.cb = on_written;
	if (blx__own_write(system_group(), &deed.txn, &opts) != 0) {
		on_written(BLX_ENOMEM, NULL, 0);
	}
}

static void as_deciders(struct blx__post *post)
{
	(void)post;
	own_write((struct blx__own_write_opts){.over_groups = true});
}

static void as_leader(struct blx__post *post)
{
	(void)post;
	own_write((struct blx__own_write_opts){.here_only = true});
}

static void as_agent(struct blx__post *post)
{
	(void)post;
	own_write((struct blx__own_write_opts){.here_only = false});
}

static void as_alice(struct blx__post *post)
{
	struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
	struct blx__errand_opts opts = {
		.owner = system_group(), .group = deed.group, .subject = &alice, .cb = on_answer};
	struct blx__buf body = {0};

	(void)post;
	blx__command_of_txn(&deed.txn, &body);
	if (!blx__errand_start(&opts, BLX__OP_WRITE, &body)) {
		on_written(BLX_ENOMEM, NULL, 0);
	}
}

/* Commits this put, and those that were added before. Returns the code. */
static int puts_as(void (*who)(struct blx__post *post), const char *path, const char *value)
{
	txn_add(&deed.txn, BLX__TXN_PUT, path, value);
	deed.group = one_group_of(&one, path);
	cr_assert_eq(sem_init(&deed.done, 0, 0), 0);
	blx__post_init(&deed.post, who, NULL);
	blx__env_post(blx__group_env(system_group()), &deed.post);
	while (sem_wait(&deed.done) != 0) {
	}
	cr_assert_eq(sem_destroy(&deed.done), 0);
	txn_reset(&deed.txn);
	return deed.code;
}

/* ---- tests ---- */

Test(shard_services, a_leader_checks_nodes_units_and_addresses_of_all_groups, .init = begin,
	.fini = end)
{
	static const char vm[] =
		"{\"state\":\"Stopped\",\"networks\":[{\"address\":\"10.0.0.1/8\"}]}";
	char path[ONE_PATH_SIZE];

	shard();
	cr_assert_eq(put(paths[1], STOPPED(",\"unit\":\"u.service\",\"prefer\":\"n\"")), 0, "%s",
		one.error.message);
	cr_assert_eq(put(one_path_in(&one, "/:vms", 1, 1, path), vm), 0, "%s", one.error.message);

	cr_assert_eq(put(paths[2], STOPPED(",\"unit\":\"u.service\"")), BLX_ECONFLICT);
	cr_assert_eq(put(paths[2], STOPPED(",\"prefer\":\"m\"")), BLX_EINVAL);
	cr_assert_eq(put(one_path_in(&one, "/:vms", 2, 1, path), vm), BLX_ECONFLICT);
	cr_assert_eq(blx_delete(one.client, paths[1], NULL, NULL, NULL), 0);
	cr_assert_eq(put(paths[2], STOPPED(",\"unit\":\"u.service\"")), 0);
}

Test(shard_services, no_client_removes_a_node_on_which_a_service_may_run, .init = begin,
	.fini = end)
{
	shard();
	one_own_put(&one, "/:nodes/a", "{\"member\":1,\"lease\":10000}");
	one_own_put(
		&one, paths[1], "{\"state\":\"Running\",\"wanted\":\"Running\",\"owner\":\"a\"}");

	cr_assert_eq(blx_delete(one.client, "/:nodes/a", NULL, NULL, NULL), BLX_EPERM);
}

Test(shard_services, only_the_deciders_write_anything_in_any_group, .init = begin, .fini = end)
{
	shard();
	txn_add(&deed.txn, BLX__TXN_PUT, "/plain", "1");
	txn_add(&deed.txn, BLX__TXN_PUT, paths[2], STOPPED(",\"epoch\":2"));

	cr_assert_eq(
		puts_as(as_deciders, paths[1], STOPPED(",\"epoch\":1,\"seen_node\":\"a\"")), 0);

	one_wait_for(&one, "/plain", "1");
	one_wait_for(&one, paths[2], "\"epoch\":2");
	one_wait_for(&one, paths[1], "\"epoch\":1");
	cr_assert_eq(puts_as(as_leader, paths[1], STOPPED("")), BLX__EMOVED);
	cr_assert_eq(puts_as(as_agent, paths[1], STOPPED(",\"epoch\":3,\"seen_node\":\"a\"")),
		BLX_EPERM);
	cr_assert_eq(puts_as(as_agent, paths[1],
			     STOPPED(",\"epoch\":1,\"seen_node\":\"a\",\"failures\":1")),
		0);
}

Test(shard_services, the_rights_to_services_and_vms_hold_in_each_group, .init = begin, .fini = end)
{
	static const char migration[] =
		"{\"service\":\"alice\",\"from\":\"a\",\"to\":\"n\",\"state\":\"Preparing\"}";

	shard();
	cr_assert_eq(put(paths[1], STOPPED("")), 0);
	one_own_put(&one, "/:vms/alice", STOPPED(""));
	one_allow(&one, "/:acl/all", "/:*/**", "\"write\"");
	(void)one_put(&one, "/:config/acl.enabled", "1");

	cr_assert_eq(puts_as(as_alice, paths[1], STOPPED(",\"cpu\":1")), 0);
	cr_assert_eq(puts_as(as_alice, paths[1], STOPPED(",\"unit\":\"u.service\"")), BLX_EPERM);
	cr_assert_eq(puts_as(as_alice, paths[2], STOPPED("")), BLX_EPERM);
	cr_assert_eq(puts_as(as_alice, "/:migrations/m66774a5c", migration), BLX_EPERM);
	one_allow(&one, "/:acl/more", "/:*/**", "\"svc\",\"vm\"");
	cr_assert_eq(puts_as(as_alice, paths[2], STOPPED("")), 0);
	cr_assert_eq(puts_as(as_alice, "/:migrations/m66774a5c", migration), 0);
}

static bool has_room(blx_place_model *model, int64_t cpu)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_plan *plan = NULL;
	int rv;

	cr_assert_eq(blx_place_model_update(one.client, NULL, model, &one.error), 0, "%s",
		one.error.message);
	request.cpu = cpu;
	rv = blx_place(model, &request, &plan, NULL);
	blx_place_plan_free(plan);
	return rv == 0;
}

static void use(const char *path)
{
	one_own_put(&one, path, "{\"state\":\"Running\",\"host_node\":\"n\",\"cpu\":300}");
}

Test(shard_services, a_model_follows_while_services_leave_and_return, .init = begin, .fini = end)
{
	char path[ONE_PATH_SIZE];
	blx_place_model *model;

	cr_assert_eq(blx_place_model_create(&model), 0);
	cr_assert(has_room(model, 1000) && has_room(model, 1000));
	shard();
	use(one_path_in(&one, "/:vms", 1, 0, path));
	cr_assert(has_room(model, 700) && !has_room(model, 701));
	use(one_path_in(&one, "/:vms", 2, 0, path));
	cr_assert(has_room(model, 400) && !has_room(model, 401));

	one_shard(&one, "/:services", NULL);
	use("/:vms/last");

	cr_assert(has_room(model, 100) && !has_room(model, 101));
	blx_place_model_free(model);
}
