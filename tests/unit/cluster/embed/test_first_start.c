/* SPDX-License-Identifier: Apache-2.0 */
/* A member bootstraps or joins in blx_node_create(), becomes ready, and leaves. */
#include "support/test.h"

#include "core/base/format.h"
#include "support/port.h"
#include "support/scratch.h"

#include <blixard/blixard.h>
#include <poll.h>
#include <pthread.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define READY_MS 60000
#define OK(call) cr_assert_eq((call), 0, "%s", error.message)

struct member {
	blx_node_opts opts;
	char dir[SCRATCH_SIZE + 16];
	char address[32];
	blx_node *node;
};

static struct scratch scratch;
static blx_error error = BLX_ERROR_INIT;
static struct member a, b;

static void member_init(struct member *member, const char *name)
{
	(void)snprintf(member->dir, sizeof member->dir, "%s/%s", scratch.dir, name);
	(void)snprintf(member->address, sizeof member->address, "127.0.0.1:%u", free_port());
	member->opts = (blx_node_opts){.size = sizeof member->opts,
		.data_dir = member->dir,
		.name = name,
		.address = member->address,
		.election_timeout_ms = 300,
		.segment_bytes = 256 * 1024};
}

static void begin(void)
{
	scratch_init(&scratch);
	member_init(&a, "a");
	member_init(&b, "b");
}

static void stop(struct member *member)
{
	blx_node_free(member->node);
	member->node = NULL;
}

static void end(void)
{
	stop(&b);
	stop(&a);
	scratch_finish(&scratch);
}

static int create(struct member *member)
{
	return blx_node_create(&member->opts, &member->node, &error);
}

static void start(struct member *member)
{
	OK(create(member));
	OK(blx_node_start(member->node, &error));
	OK(blx_node_ready_wait(member->node, READY_MS, &error));
}

static void assert_refused(struct member *member, int code, const char *text)
{
	cr_assert_eq(create(member), code, "%s", error.message);
	cr_assert_not_null(strstr(error.message, text), "%s", error.message);
}

/* Returns the token of b, which the caller frees. */
static char *bootstrap_and_invite(int role)
{
	blx_token_opts for_b = {.size = sizeof for_b, .name = "b", .role = role};
	char *token = NULL;

	a.opts.flags = BLX_NODE_BOOTSTRAP;
	start(&a);
	OK(blx_token_create(blx_node_client(a.node), &for_b, &token, &error));
	b.opts.token = token;
	return token;
}

static char *bootstrap_and_join(void)
{
	char *token = bootstrap_and_invite(BLX_TOKEN_VOTER);

	start(&b);
	return token;
}

static bool has_value(const struct member *member)
{
	blx_value *value = NULL;
	int rv =
		blx_get_consistent(blx_node_client(member->node), "/k", NULL, &value, NULL, &error);

	blx_value_free(value);
	return rv == 0;
}

static atomic_int waited = 1; /* the result of wait_ready() */

static int wait_ready(blx_client *client, void *node, blx_error *why)
{
	return blx_node_ready_wait(node, READY_MS, why);
}

static void on_waited(int code, const blx_error *why, void *data)
{
	waited = code;
}

static void assert_wait_is_canceled(const struct member *member)
{
	blx_op *op = NULL;

	OK(blx_async(
		blx_node_client(member->node), wait_ready, on_waited, member->node, &op, &error));
	blx_op_cancel(op);
	for (int i = 0; waited == 1 && i < READY_MS / 20; i++) {
		(void)poll(NULL, 0, 10); /* between two polls */
	}
	cr_assert_eq(waited, BLX_ECANCELED);
	blx_op_free(op);
}

static void note_step(int step, const char *name, void *steps)
{
	*(unsigned *)steps |= 1u << step;
}

Test(first_start, takes_the_same_options_as_later_starts, .init = begin, .fini = end)
{
	char *token = bootstrap_and_join();
	blx_node_state state = BLX_NODE_STATE_INIT;
	unsigned steps = 0;
	blx_leave_opts leave = {.size = sizeof leave, .on_step = note_step, .data = &steps};

	OK(blx_put(blx_node_client(b.node), "/k", "v", 1, NULL, NULL, &error));
	stop(&b);
	stop(&a);
	OK(create(&a));
	cr_assert_eq(blx_node_ready_wait(a.node, 50, &error), BLX_EUNAVAILABLE);
	cr_assert_eq(blx_node_leave(a.node, NULL, &error), BLX_EUNAVAILABLE);
	OK(blx_node_start(a.node, &error));
	/* b was ready only as a voter, so a has no majority alone. */
	cr_assert_eq(blx_node_ready_wait(a.node, 700, &error), BLX_ETIMEOUT);
	cr_assert_not_null(strstr(error.message, "no leader"), "%s", error.message);
	assert_wait_is_canceled(&a);
	start(&b);
	cr_assert(has_value(&b));
	OK(blx_node_state_get(b.node, &state));
	cr_assert(state.is_ready);

	OK(blx_node_ready_wait(a.node, READY_MS, &error));
	OK(blx_node_leave(b.node, &leave, &error));
	cr_assert_eq(
		steps, 1u << BLX_LEAVE_DRAIN | 1u << BLX_LEAVE_TRANSFER | 1u << BLX_LEAVE_REMOVE);
	OK(blx_node_stop(b.node, 0, &error));
	OK(blx_node_state_get(b.node, &state));
	cr_assert_not(state.is_ready);
	cr_assert(has_value(&a));
	cr_assert_eq(blx_node_ready_wait(NULL, 0, &error), BLX_EINVAL);
	cr_assert_eq(blx_node_leave(NULL, NULL, &error), BLX_EINVAL);
	blx_free(token);
}

Test(first_start, a_join_has_the_timeout_of_the_options, .init = begin, .fini = end)
{
	char *token = bootstrap_and_invite(BLX_TOKEN_VOTER);
	const char *limit;

	stop(&a);
	a.opts.flags |= BLX_NODE_HOST_LOOP; /* it listens, and never answers */
	OK(create(&a));
	OK(blx_node_start(a.node, &error));
	b.opts.join_timeout_ms = 123;
	cr_assert_eq(create(&b), BLX_ETIMEOUT, "%s", error.message);
	/* The message has the time that was left when this member was asked. */
	limit = strstr(error.message, "within ");
	cr_assert_not_null(limit, "%s", error.message);
	cr_assert_leq(strtoul(limit + strlen("within "), NULL, 10), 123, "%s", error.message);
	blx_free(token);
}

static int join_as(const struct member *member, const char *name, const char *token)
{
	char address[128];
	blx_join_opts opts = {sizeof opts, member->dir, token, address, READY_MS};

	(void)snprintf(address, sizeof address, "%s%s", name, member->address);
	return blx_cluster_join(&opts, &error);
}

/* A new cluster gets its version a moment after its start. */
static char *invite_many(const char *name, uint32_t ttl_ms)
{
	blx_token_opts opts = {sizeof opts, name, BLX_TOKEN_LEARNER, ttl_ms, READY_MS};
	char *token = NULL;
	int rv = BLX_EVERSION;

	for (int i = 0; rv == BLX_EVERSION && i < READY_MS / 10; i++) {
		(void)poll(NULL, 0, 10); /* between two polls */
		rv = blx_token_create(blx_node_client(a.node), &opts, &token, &error);
	}
	OK(rv);
	return token;
}

Test(first_start, joins_many_members_with_a_reusable_token, .init = begin, .fini = end)
{
	char *for_b = bootstrap_and_invite(BLX_TOKEN_LEARNER);
	char *brief = invite_many("@brief", 1000);
	char *token = invite_many("@lan", 0);
	blx_token_opts for_clients = {sizeof for_clients, "@clients", BLX_TOKEN_CLIENT};
	blx_client *client = blx_node_client(a.node);
	struct member c, d;

	member_init(&c, "c");
	member_init(&d, "d");
	cr_assert_eq(blx_token_create(client, &for_clients, &token, &error), BLX_EINVAL);
	cr_assert_eq(join_as(&c, "", token), BLX_EINVAL);
	cr_assert_eq(join_as(&c, "@lan=", token), BLX_EINVAL);
	cr_assert_eq(join_as(&c, "c=", for_b), BLX_EINVAL);
	cr_assert_eq(join_as(&c, "a=", token), BLX_EEXIST);
	cr_assert_eq(join_as(&c, "b=", token), BLX_EEXIST); /* the name has a token of its own */
	OK(join_as(&c, "c=", token));
	OK(join_as(&c, "c=", token));
	cr_assert_eq(join_as(&d, "c=", token), BLX_EEXIST);

	b.opts.name = "second";
	b.opts.token = token;
	start(&b);
	stop(&b);
	start(&b);

	(void)poll(NULL, 0, 1200); /* the brief token expires, and nothing shows that at once */
	cr_assert_eq(join_as(&d, "d=", brief), BLX_EPERM, "%s", error.message);
	OK(blx_delete(client, "/:tokens/@lan", NULL, NULL, &error));
	cr_assert_eq(join_as(&d, "d=", token), BLX_EPERM, "%s", error.message);
	blx_free(token);
	blx_free(brief);
	blx_free(for_b);
}

Test(first_start, does_not_add_a_removed_member_again, .init = begin, .fini = end)
{
	char *for_b = bootstrap_and_invite(BLX_TOKEN_LEARNER);
	char *token = invite_many("@lan", 0);
	blx_client *client = blx_node_client(a.node);
	struct member c;

	member_init(&c, "c");
	OK(join_as(&c, "c=", token));
	OK(blx_member_remove(client, "c", READY_MS, &error));
	cr_assert_eq(join_as(&c, "c=", token), BLX_EREMOVED, "%s", error.message);
	cr_assert_eq(blx_member_remove(client, "c", READY_MS, &error), BLX_ENOTMEMBER);
	blx_free(token);
	blx_free(for_b);
}

/* As a bootstrap, but without its checks and its wait. */
static void init(const struct member *member)
{
	blx_member self = {.name = member->opts.name, .address = member->address};
	blx_init_opts opts = {
		sizeof opts, .data_dir = member->dir, .members = &self, .members_count = 1};

	OK(blx_cluster_init(&opts, &error));
}

/* The caller frees the token. */
static char *invite(const struct member *at, const char *name, int role)
{
	blx_token_opts opts = {sizeof opts, name, role, 0, READY_MS};
	char *token = NULL;

	OK(blx_token_create(blx_node_client(at->node), &opts, &token, &error));
	return token;
}

static void set(const char *path, const char *value)
{
	OK(blx_put(blx_node_client(a.node), path, value, strlen(value), NULL, NULL, &error));
}

static bool has_member(const char *quoted_name)
{
	char *status = NULL;
	bool has;

	OK(blx_status(blx_node_client(a.node), READY_MS, &status, &error));
	has = strstr(status, quoted_name) != NULL;
	blx_free(status);
	return has;
}

Test(first_start, ends_the_join_line_of_a_removed_member, .init = begin, .fini = end)
{
	char *lan, *of_b, *of_c;
	struct member c, d, e;

	member_init(&c, "c");
	member_init(&d, "d");
	member_init(&e, "e");
	init(&a);
	start(&a);
	lan = invite_many("@lan", 0);
	of_b = invite_many("@b", 0);
	of_c = invite_many("@c", 0);
	OK(join_as(&b, "b=", lan));
	OK(join_as(&c, "c=", of_b));

	OK(blx_member_remove(blx_node_client(a.node), "b", READY_MS, &error));
	cr_assert_eq(join_as(&d, "d=", of_b), BLX_EPERM, "%s", error.message);

	e.opts.token = lan;
	start(&e); /* autopilot removes nobody while half of the members are silent */
	set("/:config/autopilot.stable_after", "100ms");
	set("/:config/autopilot.remove_after", "1s");
	set("/:config/autopilot.voters", "1");
	for (int ms = 0; has_member("\"c\""); ms += 50) {
		cr_assert_lt(ms, READY_MS);
		(void)poll(NULL, 0, 50); /* between two polls */
	}
	cr_assert_eq(join_as(&d, "d=", of_c), BLX_EPERM, "%s", error.message);
	OK(join_as(&d, "d=", lan));
	stop(&e);
	blx_free(of_c);
	blx_free(of_b);
	blx_free(lan);
}

Test(first_start, takes_no_directory_of_an_earlier_cluster, .init = begin, .fini = end)
{
	char *old_for_b;
	char *for_b;

	init(&a);
	start(&a);
	old_for_b = invite(&a, "b", BLX_TOKEN_LEARNER);
	OK(join_as(&b, "", old_for_b));
	stop(&a);
	cr_assert_eq(scratch_remove(a.dir), 0);
	init(&a);
	start(&a);
	for_b = invite(&a, "b", BLX_TOKEN_LEARNER);

	stop(&a); /* the token alone shows it */
	cr_assert_eq(join_as(&b, "", for_b), BLX_EINUSE, "%s", error.message);
	cr_assert_not_null(strstr(error.message, "another cluster"), "%s", error.message);
	cr_assert_not_null(strstr(error.message, "move the directory away"), "%s", error.message);
	cr_assert_eq(join_as(&b, "b=", for_b), BLX_EINUSE, "%s", error.message);
	cr_assert_eq(join_as(&a, "", old_for_b), BLX_EINUSE, "%s", error.message);
	b.opts.token = for_b;
	assert_refused(&b, BLX_ECLUSTER, "another cluster");
	OK(join_as(&b, "b=", old_for_b)); /* a finished join needs no answer */

	start(&a);
	cr_assert_eq(rename(b.dir, scratch_path(&scratch, "earlier")), 0);
	start(&b);
	blx_free(for_b);
	blx_free(old_for_b);
}

/* The member becomes the first one of a new cluster. */
static void recover(struct member *member)
{
	const char *former = scratch_path(&scratch, "former");
	blx_member self = {member->opts.name, member->address};
	blx_recover_opts opts = {
		sizeof opts, former, member->dir, self.name, NULL, &self, 1, .confirmed = 1};
	char *plan = NULL;

	cr_assert_eq(rename(member->dir, former), 0);
	OK(blx_cluster_recover(&opts, &plan, &error));
	cr_assert_eq(scratch_remove(former), 0);
	blx_free(plan);
}

/* b joins the cluster that a is recovered into, and keeps its options. */
static void recover_a_and_join_b(void)
{
	char *token;

	stop(&b);
	stop(&a);
	recover(&a);
	start(&a);
	token = invite(&a, "b", BLX_TOKEN_LEARNER);
	cr_assert_eq(scratch_remove(b.dir), 0);
	OK(join_as(&b, "", token));
	blx_free(token);
}

Test(first_start, takes_the_same_options_after_recoveries, .init = begin, .fini = end)
{
	char *token = bootstrap_and_join();
	char *of_successor;

	blx_free(invite_many("@all", READY_MS)); /* waits for the version */
	OK(blx_put(blx_node_client(b.node), "/k", "v", 1, NULL, NULL, &error));
	recover_a_and_join_b();
	start(&b);
	cr_assert(has_value(&b));

	stop(&b);
	stop(&a);
	cr_assert_eq(rename(a.dir, scratch_path(&scratch, "predecessor")), 0);
	recover(&b); /* its token is of the cluster before the last */
	start(&b);
	cr_assert(has_value(&b));

	of_successor = invite(&b, "a", BLX_TOKEN_LEARNER);
	cr_assert_eq(rename(scratch_path(&scratch, "predecessor"), a.dir), 0);
	a.opts.flags = 0;
	a.opts.token = of_successor;
	assert_refused(&a, BLX_ECLUSTER, "another cluster");
	blx_free(of_successor);
	blx_free(token);
}

static atomic_int warnings;

static void count_warning(int level, const char *component, const char *message, void *data)
{
	warnings += strstr(message, "counts only at the first start") != NULL;
}

Test(first_start, joins_only_with_an_address_at_which_it_can_listen, .init = begin, .fini = end)
{
	char *token;

	blx_log_set(BLX_LOG_WARN, count_warning, NULL);
	token = bootstrap_and_invite(BLX_TOKEN_LEARNER);
	b.opts.listen = a.address;
	assert_refused(&b, BLX_EINUSE, "the address is taken");
	cr_assert_neq(access(b.dir, F_OK), 0);
	b.opts.listen = NULL;
	OK(create(&b)); /* the token is unused */
	stop(&b);
	OK(create(&b));
	stop(&b);
	cr_assert_eq(warnings, 0);
	b.opts.address = a.address;
	OK(create(&b));
	cr_assert_eq(warnings, 1);

	/* Its directory is of no use after it has left. */
	OK(blx_node_start(b.node, &error));
	OK(blx_node_ready_wait(b.node, READY_MS, &error));
	OK(blx_node_leave(b.node, NULL, &error));
	stop(&b);
	OK(create(&b));
	OK(blx_node_start(b.node, &error));
	cr_assert_eq(blx_node_ready_wait(b.node, READY_MS, &error), BLX_EREMOVED);
	cr_assert_not_null(strstr(error.message, "empty directory"), "%s", error.message);
	blx_free(token);
}

static bool has_learnt_of_removal(const struct member *member)
{
	char *status = NULL;
	bool has;

	OK(blx_status(blx_node_client(member->node), READY_MS, &status, &error));
	has = strstr(status, "\"removed\"") != NULL;
	blx_free(status);
	return has;
}

Test(first_start, learns_of_its_removal_from_the_only_other_voter, .init = begin, .fini = end)
{
	blx_leave_opts leave = {.size = sizeof leave, .timeout_ms = READY_MS};
	blx_node_state state = BLX_NODE_STATE_INIT;
	char *token = bootstrap_and_join();

	OK(blx_node_leave(b.node, &leave, &error));
	OK(blx_node_state_get(b.node, &state));
	cr_assert(state.is_removed && !state.is_ready);
	cr_assert_eq(blx_node_ready_wait(b.node, 1, &error), BLX_EREMOVED, "%s", error.message);
	for (int ms = 0; !has_learnt_of_removal(&b); ms += 10) {
		cr_assert_lt(ms, READY_MS);
		(void)poll(NULL, 0, 10); /* between two polls */
	}
	OK(blx_node_ready_wait(a.node, READY_MS, &error));

	/* A program that embeds a member has no command. */
	stop(&b);
	cr_assert_eq(scratch_remove(b.dir), 0);
	assert_refused(&b, BLX_EPERM, "make another one");
	cr_assert_null(strstr(error.message, "\"blixard "), "%s", error.message);
	b.opts.token = "x";
	assert_refused(&b, BLX_EINVAL, "not the whole text");
	cr_assert_null(strstr(error.message, "\"blixard "), "%s", error.message);
	blx_free(token);
}

static void copy_dir(const char *from, const char *to)
{
	const char *argv[] = {"cp", "-a", from, to, NULL};
	int status;
	pid_t pid;

	cr_assert_eq(posix_spawnp(&pid, argv[0], NULL, NULL, (char *const *)argv, environ), 0);
	cr_assert_eq(waitpid(pid, &status, 0), pid);
	cr_assert_eq(status, 0);
}

/* The founder a has left, and comes back with a token. Both of its directories would run alone. */
Test(first_start, runs_no_second_cluster_with_the_token_of_the_first, .init = begin, .fini = end)
{
	blx_leave_opts leave = {.size = sizeof leave, .timeout_ms = READY_MS};
	char *for_b;
	char *for_a;
	char cut[64];

	init(&a);
	copy_dir(a.dir, scratch_path(&scratch, "backup"));
	start(&a);
	b.opts.token = for_b = invite(&a, "b", BLX_TOKEN_VOTER);
	start(&b);
	OK(blx_put(blx_node_client(b.node), "/k", "v", 1, NULL, NULL, &error));
	OK(blx_node_leave(a.node, &leave, &error));
	stop(&a);
	a.opts.token = for_a = invite(&b, "a", BLX_TOKEN_VOTER);

	cr_assert_eq(scratch_remove(a.dir), 0);
	cr_assert_eq(rename(scratch_path(&scratch, "backup"), a.dir), 0);
	assert_refused(&a, BLX_ECLUSTER, "an initial member that the token's cluster has removed");
	cr_assert_eq(join_as(&a, "", for_a), BLX_EREMOVED, "%s", error.message);

	cr_assert_eq(scratch_remove(a.dir), 0);
	init(&a);
	(void)snprintf(cut, sizeof cut, "%.60s", for_a);
	a.opts.token = cut;
	assert_refused(&a, BLX_EINVAL, "cannot read the token");
	a.opts.token = for_a;
	assert_refused(&a, BLX_ECLUSTER, "another cluster");

	cr_assert_not_null(
		strstr(error.message, "start again with the token"), "%s", error.message);
	cr_assert_eq(rename(a.dir, scratch_path(&scratch, "second")), 0);
	start(&a);
	cr_assert(has_value(&a));
	stop(&a);
	a.opts.token = cut;
	OK(create(&a));
	blx_free(for_a);
	blx_free(for_b);
}

static atomic_bool is_b_refused;

static void note_refusal(int level, const char *component, const char *message, void *data)
{
	if (strstr(message, "b: dial a") != NULL && strstr(message, "does not know") != NULL) {
		is_b_refused = true;
	}
}

/* b has the only copy of all that came after the backup, so nothing may advise to delete it. */
Test(first_start, is_not_removed_by_the_only_other_voter_after_its_restore, .init = begin,
	.fini = end)
{
	char *token;

	blx_log_set(BLX_LOG_WARN, note_refusal, NULL);
	token = bootstrap_and_invite(BLX_TOKEN_VOTER);
	stop(&a);
	copy_dir(a.dir, scratch_path(&scratch, "backup"));
	start(&a);
	start(&b);
	stop(&b);
	stop(&a);
	cr_assert_eq(scratch_remove(a.dir), 0);
	cr_assert_eq(rename(scratch_path(&scratch, "backup"), a.dir), 0);
	start(&a);
	is_b_refused = false;
	OK(create(&b));
	OK(blx_node_start(b.node, &error));
	for (int ms = 0; !is_b_refused; ms += 10) {
		cr_assert_lt(ms, READY_MS);
		(void)poll(NULL, 0, 10); /* between two polls */
	}
	/* Each tick judges the refusals. */
	cr_assert_eq(blx_node_ready_wait(b.node, 500, &error), BLX_ETIMEOUT, "%s", error.message);
	blx_free(token);
}

Test(first_start, bootstraps_no_second_cluster_after_the_loss_of_the_directory, .init = begin,
	.fini = end)
{
	char *token = bootstrap_and_join();

	stop(&a);
	cr_assert_eq(scratch_remove(a.dir), 0);
	assert_refused(&a, BLX_ECLUSTER, "has connected");
	cr_assert_not(scratch_has(&scratch, "a/member.json"));

	stop(&b); /* nobody dials a removed member either */
	assert_refused(&a, BLX_ECLUSTER, "earlier-member shows an earlier member");

	/* b has founded a cluster of its own, and gets the token afterwards. */
	cr_assert_eq(scratch_remove(b.dir), 0);
	init(&b);
	assert_refused(&b, BLX_ECLUSTER, "another cluster");
	blx_free(token);
}

Test(first_start, has_its_watermark_before_it_runs, .init = begin, .fini = end)
{
	char path[sizeof scratch.path];

	(void)snprintf(path, sizeof path, "%s", scratch_path(&scratch, "disk/watermark"));
	a.opts.watermark_path = path;
	a.opts.flags = BLX_NODE_BOOTSTRAP;
	OK(create(&a)); /* as in release 0.3, a watermark that cannot be written is a warning */
	stop(&a);
	cr_assert_eq(scratch_remove(a.dir), 0);
	cr_assert_eq(mkdir(scratch_path(&scratch, "disk"), 0700), 0);
	OK(create(&a));
	cr_assert(scratch_has(&scratch, "disk/watermark"));
	stop(&a);

	a.opts.watermark_path = scratch_path(&scratch, "unmounted/watermark");
	OK(create(&a)); /* a member that exists only warns */
	stop(&a);
	a.opts.watermark_path = path;

	cr_assert_eq(unlink(scratch_path(&scratch, "a/member.json")), 0);
	scratch_write(&scratch, "a/known", "", 0);
	assert_refused(&a, BLX_ECLUSTER, "shows an earlier member");
	cr_assert_eq(scratch_remove(a.dir), 0);
	assert_refused(&a, BLX_ECLUSTER, "shows an earlier member");
	a.opts.flags = 0;
	a.opts.bundle = "a copy";
	assert_refused(&a, BLX_ECLUSTER, "shows an earlier member");
}

static void count_inside(int level, const char *component, const char *message, void *data)
{
	warnings += strstr(message, "is inside the data directory") != NULL;
}

Test(first_start, warns_of_a_watermark_inside_the_directory, .init = begin, .fini = end)
{
	blx_log_set(BLX_LOG_WARN, count_inside, NULL);
	warnings = 0;
	a.opts.watermark_path = scratch_path(&scratch, "a/../a/watermark");
	a.opts.flags = BLX_NODE_BOOTSTRAP;
	OK(create(&a));
	cr_assert_eq(warnings, 1);
}

Test(first_start, takes_the_socket_of_a_crash_for_a_sign_but_joins, .init = begin, .fini = end)
{
	char path[sizeof scratch.path];
	char *token;

	(void)snprintf(path, sizeof path, "%s", scratch_path(&scratch, "socket"));
	b.opts.socket_path = path;
	init(&b);
	start(&b);
	cr_assert_eq(link(path, scratch_path(&scratch, "left")), 0);
	stop(&b);
	cr_assert_neq(access(path, F_OK), 0, "a stop leaves none");
	cr_assert_eq(rename(scratch_path(&scratch, "left"), path), 0);
	cr_assert_eq(scratch_remove(b.dir), 0);

	b.opts.flags = BLX_NODE_BOOTSTRAP;
	assert_refused(&b, BLX_ECLUSTER, "the socket");
	assert_refused(&b, BLX_ECLUSTER, "delete their directories, watermarks and sockets");
	cr_assert_eq(unlink(path), 0);
	assert_refused(&b, BLX_ECLUSTER, "start it with a token");

	init(&a);
	start(&a);
	b.opts.flags = 0;
	b.opts.token = token = invite(&a, "b", BLX_TOKEN_LEARNER);
	start(&b);
	blx_free(token);
}

/* A crash leaves the key, the lock and the marker of an unfinished directory. */
Test(first_start, finishes_what_a_crash_has_left, .init = begin, .fini = end)
{
	char pin[BLX_PIN_SIZE];

	a.opts.flags = BLX_NODE_BOOTSTRAP;
	OK(blx_node_key(a.dir, pin, &error));
	scratch_write(&scratch, "a/LOCK", "", 0);
	scratch_write(&scratch, "a/member.json.tmp", "", 0);
	start(&a);
	stop(&a);

	/* Without the marker, the log is that of a member that has run. */
	cr_assert_eq(unlink(scratch_path(&scratch, "a/member.json")), 0);
	cr_assert_eq(create(&a), BLX_EINUSE, "%s", error.message);
}

Test(first_start, uses_a_bundle_once, .init = begin, .fini = end)
{
	blx_member self = {"a", a.address, NULL};
	blx_bundle_opts bundles = {
		.size = sizeof bundles, .dir = scratch.dir, .members = &self, .members_count = 1};
	char path[sizeof scratch.path];

	OK(blx_cluster_bundle(&bundles, &error));
	(void)snprintf(path, sizeof path, "%s", scratch_path(&scratch, "a.bundle"));
	cr_assert_eq(link(path, scratch_path(&scratch, "copy")), 0);
	a.opts.bundle = path;
	start(&a);
	stop(&a);
	cr_assert_eq(rename(scratch_path(&scratch, "copy"), path), 0); /* as after a crash */
	start(&a);
	stop(&a);
	cr_assert_not(scratch_has(&scratch, "a.bundle"));
	OK(blx_cluster_bundle(&bundles, &error));
	assert_refused(&a, BLX_ECLUSTER, "another cluster than the bundle");
	cr_assert_eq(unlink(path), 0);
	a.opts.name = "b";
	assert_refused(&a, BLX_ECLUSTER, "of the member a");
	cr_assert_eq(scratch_remove(a.dir), 0);
	cr_assert_eq(create(&a), BLX_ENOENT);
}

Test(first_start, refuses_wrong_options, .init = begin, .fini = end)
{
	assert_refused(&a, BLX_ENOENT, "no member there");
	a.opts.token = "cut";
	assert_refused(&a, BLX_EINVAL, "token");
	a.opts.flags = BLX_NODE_BOOTSTRAP;
	assert_refused(&a, BLX_EINVAL, "only one of");
	a.opts.token = NULL;
	a.opts.address = NULL;
	assert_refused(&a, BLX_EINVAL, "its address");
	cr_assert_neq(access(a.dir, F_OK), 0);
}

/* ---- a member with its own thread hands over ---- */

static atomic_int saved = 1;

static int save(blx_client *client, void *run, blx_error *why)
{
	blx_txn *txn = NULL;

	(void)blx_txn_create(&txn);
	(void)blx_txn_if_owner(txn, run);
	(void)blx_txn_put(txn, "/k", "v", 1);
	saved = blx_txn_commit(client, txn, NULL, NULL, why);
	blx_txn_free(txn);
	return blx_workload_report(run, BLX_WORKLOAD_STOPPED, NULL, why);
}

static void on_saved(int code, const blx_error *why, void *data)
{
}

static int start_run(const blx_workload *run, blx_error *why, void *data)
{
	return blx_workload_report(run, BLX_WORKLOAD_RUNNING, NULL, why);
}

static void stop_run(const blx_workload *run, void *data)
{
	(void)blx_async(blx_node_client(a.node), save, on_saved, (void *)run, NULL, NULL);
}

/* The only member runs the workload "hall", also after it has tried to leave. */
static void start_hall(blx_driver_opts driver)
{
	blx_service_opts waits = {.size = sizeof waits, .wait = 1, .timeout_ms = READY_MS};

	driver.size = sizeof driver;
	driver.name = "rooms";
	a.opts.flags = BLX_NODE_BOOTSTRAP;
	OK(create(&a));
	OK(blx_node_add_driver(a.node, &driver, &error));
	OK(blx_node_start(a.node, &error));
	OK(blx_node_ready_wait(a.node, READY_MS, &error));
	cr_assert_eq(blx_node_leave(a.node, NULL, &error), BLX_EINVAL);
	OK(blx_workload_define(blx_node_client(a.node), "hall", "rooms", NULL, NULL, 0, &error));
	OK(blx_service_start(blx_node_client(a.node), "hall", &waits, &error));
}

Test(first_start, is_ready_for_a_workload_that_saves_during_the_stop, .init = begin, .fini = end)
{
	start_hall((blx_driver_opts){.start = start_run,
		.stop = stop_run,
		.flags = BLX_DRIVER_REPORTS | BLX_DRIVER_HANDS_OVER});
	OK(blx_node_stop(a.node, 0, &error));
	cr_assert_eq(saved, 0);
	stop(&a);
	start(&a);
	cr_assert(has_value(&a));
}

static void end_run(const blx_workload *run, void *data)
{
	(void)blx_workload_report(run, BLX_WORKLOAD_STOPPED, NULL, NULL);
}

Test(first_start, says_that_the_last_of_two_voters_could_not_save, .init = begin, .fini = end)
{
	blx_token_opts for_b = {.size = sizeof for_b, .name = "b"};
	char *token = NULL;

	start_hall((blx_driver_opts){.start = start_run,
		.stop = end_run,
		.flags = BLX_DRIVER_REPORTS | BLX_DRIVER_HANDS_OVER});
	/* So the run lasts until the stop, however long that takes to come. */
	OK(blx_service_set(
		blx_node_client(a.node), "hall", "{\"without_quorum\":\"stay\"}", 0, NULL, &error));
	OK(blx_token_create(blx_node_client(a.node), &for_b, &token, &error));
	b.opts.token = token;
	start(&b);
	stop(&b);
	cr_assert_eq(blx_node_stop(a.node, 0, &error), BLX_ENOQUORUM, "%s", error.message);
	cr_assert_not_null(strstr(error.message, "could not save"), "%s", error.message);
	stop(&a);
	OK(create(&a)); /* the directory is unlocked */
	blx_free(token);
}

static void ignore_stop(const blx_workload *run, void *data)
{
}

static void *save_late(void *run)
{
	(void)save(blx_node_client(a.node), run, NULL);
	return NULL;
}

static void join_thread(const blx_workload *run, void *data)
{
	pthread_t thread;

	cr_assert_eq(pthread_create(&thread, NULL, save_late, (void *)run), 0);
	cr_assert_eq(pthread_join(thread, NULL), 0);
}

Test(first_start, keeps_the_handle_for_a_thread_that_finish_joins, .init = begin, .fini = end)
{
	start_hall((blx_driver_opts){.start = start_run,
		.stop = ignore_stop,
		.finish = join_thread,
		.flags = BLX_DRIVER_REPORTS});
	stop(&a);
	cr_assert_eq(saved, BLX_EUNAVAILABLE);
}

static void assert_has_version(struct member *member)
{
	blx_value *value = NULL;
	char text[16];

	OK(blx_get(blx_node_client(member->node), "/:config/version", NULL, &value, NULL, &error));
	(void)snprintf(text, sizeof text, "%.*s", (int)blx_value_len(value),
		(const char *)blx_value_data(value));
	cr_assert_eq(strtol(text, NULL, 10), BLX__FORMAT);
	blx_value_free(value);
}

/* The member's first tick comes after 3 s. */
Test(first_start, a_new_cluster_has_its_version_when_it_has_caught_up, .init = begin, .fini = end)
{
	blx_node_state state = BLX_NODE_STATE_INIT;

	a.opts.flags = BLX_NODE_BOOTSTRAP;
	a.opts.election_timeout_ms = 30000;
	OK(create(&a));
	OK(blx_node_start(a.node, &error));
	while (blx_node_state_get(a.node, &state) == 0 && !state.is_caught_up) {
		(void)poll(NULL, 0, 1); /* between two polls */
	}
	assert_has_version(&a);
}

Test(first_start, an_initial_follower_has_the_version_when_it_is_ready, .init = begin, .fini = end)
{
	const blx_member members[] = {{"a", a.address}, {"b", b.address}};
	struct member *const both[] = {&a, &b};
	blx_bundle_opts bundles = BLX_BUNDLE_OPTS_INIT;

	bundles.dir = scratch.dir;
	bundles.members = members;
	bundles.members_count = 2;
	OK(blx_cluster_bundle(&bundles, &error));
	for (size_t i = 0; i < 2; i++) {
		blx_init_opts init = BLX_INIT_OPTS_INIT;
		char from[sizeof a.dir + 8];

		(void)snprintf(from, sizeof from, "%s.bundle", both[i]->dir);
		init.data_dir = both[i]->dir;
		init.from = from;
		OK(blx_cluster_init(&init, &error));
		OK(create(both[i]));
		OK(blx_node_start(both[i]->node, &error));
	}
	for (size_t i = 0; i < 2; i++) {
		OK(blx_ready_wait(blx_node_client(both[i]->node), READY_MS, &error));
		assert_has_version(both[i]);
	}
}
