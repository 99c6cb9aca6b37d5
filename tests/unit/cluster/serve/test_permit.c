/* SPDX-License-Identifier: Apache-2.0 */
/* What each operation needs, on a member whose machine has access rules. */
#include "cluster/serve/permit.h"

#include "cluster/group/impl.h"
#include "store/request/op.h"
#include "store/request/update.h"
#include "store/kv/path.h"
#include "store.h"
#include "support/desk.h"
#include "support/test.h"
#include "store/watch/views_wire.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define LEASE UINT64_C(0xabcdef)

static struct blx__group group;
static struct blx__desk desk;
static struct blx__env env;
static int code;                         /* of the last request; 1: it goes on */
static char why[BLX_ERROR_MESSAGE_SIZE]; /* likewise */

static void timer_stop(struct blx__env *of, struct blx__timer *timer)
{
	(void)of;
	(void)timer;
}

static const struct blx__env_ops env_ops = {.timer_stop = timer_stop};

/* ---- the store ---------------------------------------------------------------------- */

static void put(const char *path, const char *value, const char *keep_path)
{
	store_put(group.info.machine, path, value, keep_path);
}

static void allow(const char *pattern, const char *rights)
{
	char value[256];

	(void)snprintf(value, sizeof value,
		"{\"subject\":\"client:alice\",\"pattern\":\"%s\",\"rights\":[\"%s\"]}", pattern,
		rights);
	put("/:acl/alice", value, NULL);
}

static void begin(void)
{
	static const uint8_t cluster_id[16] = {1};

	memset(&group, 0, sizeof group);
	env = (struct blx__env){.ops = &env_ops};
	blx__desk_init(&desk, &idle_desk_ops, &env, "n1");
	cr_assert_eq(blx__machine_create(cluster_id, &group.info.machine), 0);
	put("/:config/version", "2", NULL);
	put("/:config/acl.enabled", "1", NULL);
	put("/app/x", "{\"n\":1}", NULL);
	put("/:views/v", "{\"pattern\":\"/app/*/n\"}", NULL);
}

static void end(void)
{
	blx__machine_destroy(group.info.machine);
	blx__desk_finish(&desk);
}

/* ---- requests ------------------------------------------------------------------------ */

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	(void)request;
	code = response->code;
	(void)snprintf(why, sizeof why, "%.*s", (int)response->message_len, response->message);
}

static int ask_as(const struct blx__subject *subject, uint8_t op, const struct blx__buf *body)
{
	struct blx__request request = {.op = op,
		.body = body != NULL ? body->data : NULL,
		.body_len = body != NULL ? body->len : 0,
		.done = on_done,
		.desk = &desk,
		.subject = *subject};

	blx__list_init(&request.link);
	code = 1;
	cr_assert_eq(blx__request_permitted(&group, &request), code == 1);
	return code;
}

static int ask(uint8_t op, const struct blx__buf *body)
{
	static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};

	return ask_as(&alice, op, body);
}

static int get(const char *path)
{
	struct blx__get spec = {0};
	struct blx__key key = key_at(path);
	struct blx__buf body;

	spec.key = key.bytes;
	spec.key_len = key.len;
	blx__buf_init(&body);
	blx__get_put(&body, &spec);
	(void)ask(BLX__OP_GET, &body);
	blx__buf_finish(&body);
	return code;
}

static int two_names(uint8_t op, const char *first, const char *second)
{
	struct blx__buf body;

	blx__buf_init(&body);
	blx__put_text(&body, first);
	blx__put_text(&body, second);
	(void)ask(op, &body);
	blx__buf_finish(&body);
	return code;
}

Test(permit, a_change_of_access_that_may_be_committed_keeps_all_but_administrators_out)
{
	static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
	static struct blx__identity identity = {.name = "n1"};

	begin();
	group.info.identity = &identity;
	group.info.lacks_access = true;
	cr_assert_eq(ask(BLX__OP_STATUS, NULL), BLX_ENOQUORUM);
	cr_assert_eq(ask_as(&root, BLX__OP_STATUS, NULL), 1);
	group.info.caught_up = true;
	cr_assert_eq(ask(BLX__OP_STATUS, NULL), 1);
	end();
}

Test(permit, a_leader_that_may_lack_a_change_of_access_gives_members_its_snapshot, .init = begin,
	.fini = end)
{
	static const struct blx__subject nobody = {0};
	static struct blx__identity identity = {.name = "n1"};

	group.info.identity = &identity;
	group.info.lacks_access = true;
	cr_assert_eq(ask_as(&nobody, BLX__OP_IMAGE_PIECE, NULL), 1);
	cr_assert_eq(ask_as(&nobody, BLX__OP_WRITE, NULL), BLX_ENOQUORUM);
	cr_assert_eq(ask(BLX__OP_SNAP_PIECE, NULL), BLX_ENOQUORUM);
}

Test(permit, value_needs_the_right_to_read_it, .init = begin, .fini = end)
{
	cr_assert_eq(get("/app/x"), BLX_EPERM);
	cr_assert_not_null(strstr(why, "/app/x: client:alice has no right to \"read\""), "%s", why);
	cr_assert_eq(get("/app/none"), BLX_EPERM, "nor to know that there is none");
	allow("/app/**", "read");
	cr_assert_eq(get("/app/x"), 1);
	cr_assert_eq(get("/other"), BLX_EPERM);
}

/* A new operation that says nothing of rights is for administrators. */
Test(permit, members_and_snapshots_are_for_administrators, .init = begin, .fini = end)
{
	static const uint8_t ops[] = {BLX__OP_PROMOTE, BLX__OP_DEMOTE, BLX__OP_REMOVE,
		BLX__OP_TRANSFER, BLX__OP_UPDATE, BLX__OP_ROTATE, BLX__OP_SNAP_MAKE,
		BLX__OP_SNAP_PIECE};
	static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
	size_t i;

	for (i = 0; i < sizeof ops; i++) {
		allow("/**", "write");
		cr_assert_eq(ask(ops[i], NULL), BLX_EPERM, "%u", ops[i]);
		cr_assert_eq(ask_as(&root, ops[i], NULL), 1, "%u", ops[i]);
		allow("/a/**", "admin");
		cr_assert_eq(ask(ops[i], NULL), BLX_EPERM, "%u", ops[i]);
		allow("/**", "admin");
		cr_assert_eq(ask(ops[i], NULL), 1, "%u", ops[i]);
	}
	allow("/a", "read");
	cr_assert_eq(ask(BLX__OP_STATUS, NULL), 1);
	cr_assert_eq(ask(BLX__OP_HEALTH, NULL), 1);
}

static int update_as(const struct blx__subject *subject, const char *name, const char *address)
{
	struct blx__update update = {.pins = {.count = 1}};
	struct blx__buf body;

	(void)snprintf(update.name, sizeof update.name, "%s", name);
	(void)snprintf(update.address, sizeof update.address, "%s", address);
	blx__buf_init(&body);
	blx__update_put(&body, &update);
	(void)ask_as(subject, BLX__OP_UPDATE, &body);
	blx__buf_finish(&body);
	return code;
}

Test(permit, member_may_change_its_own_keys_only, .init = begin, .fini = end)
{
	struct blx__subject n1 = blx__subject_of_member("n1");
	struct blx__subject client = {.kind = BLX__SUBJECT_CLIENT, .name = "n1"};

	cr_assert_eq(update_as(&n1, "n1", ""), 1);
	cr_assert_eq(update_as(&n1, "n2", ""), BLX_EPERM);
	cr_assert_eq(update_as(&n1, "n1", "h:1"), BLX_EPERM);
	cr_assert_eq(update_as(&client, "n1", ""), BLX_EPERM);
}

Test(permit, view_needs_the_right_to_all_that_it_adds_up, .init = begin, .fini = end)
{
	struct blx__views_spec spec = {.name = (const uint8_t *)"v", .name_len = 1};
	struct blx__buf body;

	blx__buf_init(&body);
	blx__views_spec_put(&body, &spec);
	allow("/app/x/**", "read");
	cr_assert_eq(ask(BLX__OP_VIEW, &body), BLX_EPERM);
	allow("/app/**", "read");
	cr_assert_eq(ask(BLX__OP_VIEW, &body), 1);
	blx__buf_finish(&body);
}

Test(permit, function_has_a_path_for_rules, .init = begin, .fini = end)
{
	allow("/:calls/n1/*", "write");
	cr_assert_eq(two_names(BLX__OP_CALL, "n1", "backup"), 1);
	cr_assert_eq(two_names(BLX__OP_CALL, "n2", "backup"), BLX_EPERM);
	cr_assert_eq(two_names(BLX__OP_CALL, "n1", "a/b"), BLX_EPERM);
	allow("/:services/*", "read");
	cr_assert_eq(two_names(BLX__OP_CAN_RUN, "n1", "web"), 1);
	cr_assert_eq(two_names(BLX__OP_CALL, "n1", "backup"), BLX_EPERM);
}

Test(permit, the_wait_of_a_service_needs_the_right_to_read_it, .init = begin, .fini = end)
{
	allow("/:services/a-*", "read");
	cr_assert_eq(two_names(BLX__OP_SERVICE_WAIT, "a-web", ""), 1);
	cr_assert_eq(two_names(BLX__OP_SERVICE_WAIT, "b-web", ""), BLX_EPERM);
}

Test(permit, a_hosts_list_needs_the_right_to_read_all_services, .init = begin, .fini = end)
{
	allow("/:services/a-*", "read");
	cr_assert_eq(two_names(BLX__OP_ALLOW_LIST, "n1", ""), BLX_EPERM);
	allow("/:services/**", "read");
	cr_assert_eq(two_names(BLX__OP_ALLOW_LIST, "n1", ""), 1);
}

Test(permit, release_needs_the_right_to_decide_what_all_services_run, .init = begin, .fini = end)
{
	allow("/:services/**", "write");
	cr_assert_eq(two_names(BLX__OP_RELEASE, "n1", "web.service"), BLX_EPERM);
	allow("/:services/web", "svc");
	cr_assert_eq(two_names(BLX__OP_RELEASE, "n1", "web.service"), BLX_EPERM);
	allow("/:services/**", "svc");
	cr_assert_eq(two_names(BLX__OP_RELEASE, "n1", "web.service"), 1);
}

static int renew(void)
{
	struct blx__buf body;

	blx__buf_init(&body);
	blx__put_u64(&body, LEASE);
	(void)ask(BLX__OP_LEASE_KEEP, &body);
	blx__buf_finish(&body);
	return code;
}

/* Otherwise a lock would outlive the right to it for as long as its holder likes. */
Test(permit, lease_needs_the_right_to_what_is_bound_to_it, .init = begin, .fini = end)
{
	put("/:leases/0000000000abcdef", "{\"ttl_ms\":1000}", NULL);
	cr_assert_eq(renew(), BLX_EPERM);
	allow("/:leases/*", "write");
	cr_assert_eq(renew(), 1);

	put("/app/lock", "alice", "/:leases/0000000000abcdef");
	cr_assert_eq(renew(), BLX_EPERM);
	cr_assert_null(strstr(why, "/app/lock"), "%s", why);
	cr_assert_not_null(strstr(why, "/:leases/0000000000abcdef: client:alice"), "%s", why);
	put("/:acl/list",
		"{\"subject\":\"client:alice\",\"pattern\":\"/app/*\",\"rights\":[\"list\"]}",
		NULL);
	cr_assert_eq(renew(), BLX_EPERM);
	cr_assert_not_null(strstr(why, "/app/lock"), "%s", why);
	allow("/**", "write");
	cr_assert_eq(renew(), 1);
}
