/* SPDX-License-Identifier: Apache-2.0 */
#include "trio.h"

#include "core/base/format.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

struct pipe_net net;
struct member members[MEMBERS + 1]; /* by id */
struct blx__members conf;
struct blx__members two; /* without the third */

const struct blx__far_end plain;

static const uint8_t trio_secret[BLX__SECRET_LEN] = "the secret of all three";

/* ---- a member ---- */

static void on_frame(uint64_t id, const struct blx__frame *frame, void *data)
{
	struct member *member = data;

	if (member->on_frame != NULL) {
		member->on_frame(member, id, frame);
	}
	if (frame->kind == BLX__KIND_CALL) {
		member->call_from = id;
		member->call_id = frame->id;
		member->calls++;
	} else {
		member->raft_frames++;
	}
}

static void on_link(uint64_t id, bool connected, void *data)
{
	struct member *member = data;

	if (connected) {
		member->links[id]++;
	} else {
		member->lost[id]++;
	}
}

static void on_gone(uint64_t id, void *data)
{
	((struct member *)data)->gone[id]++;
}

static int64_t time_ms(void *data)
{
	return 1000;
}

static bool is_lost(void *data)
{
	return ((struct member *)data)->is_lost;
}

const struct blx__peers_cbs trio_cbs = {.on_frame = on_frame,
	.on_link = on_link,
	.on_gone = on_gone,
	.time_ms = time_ms,
	.is_lost = is_lost};

static void on_hello(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct member *member = data;
	struct blx__hello own = {.major = BLX__HELLO_MAJOR,
		.role = BLX__ROLE_MEMBER,
		.id = member->identity.id,
		.instance = member->identity.instance,
		.incarnation = member->incarnation,
		.format = blx__format(),
		.features = member->tls != NULL ? BLX__FEATURE_ENCRYPTS : 0};
	struct blx__far_end far_end;
	blx_error refusal = BLX_ERROR_INIT;

	blx__conn_far_end(conn, &far_end);
	memcpy(own.cluster_id, member->identity.cluster_id, sizeof own.cluster_id);
	(void)snprintf(own.name, sizeof own.name, "%s", member->identity.name);
	if (blx__peers_admit(member->peers, hello, &far_end, &refusal) != 0) {
		member->refused = refusal;
		blx__conn_refuse(conn, &own, &refusal);
		return;
	}
	blx__conn_welcome(conn, &own);
	blx__peers_adopt(member->peers, conn, hello);
}

static void on_guest_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	((struct member *)data)->guests_failed +=
		why->code == BLX_EPROTO || why->code == BLX_ECORRUPT || why->code == BLX_EPERM;
}

static const struct blx__conn_cbs guest_cbs = {.on_hello = on_hello, .on_close = on_guest_close};

static const uint8_t *secret_of(const struct member *member)
{
	return member->lacks_secret ? NULL : trio_secret;
}

static void on_accept(struct blx__listener *listener, struct blx__stream *stream, void *data)
{
	struct member *member = data;
	struct blx__conn *conn;

	cr_assert_eq(blx__conn_accept(&member->env, stream, &guest_cbs, member, &conn), 0);
	blx__conn_set_secret(conn, secret_of(member));
}

static bool is_trusted(const struct blx__far_end *peer, void *data)
{
	const struct member *member = data;

	return blx__peers_trust(member->peers, peer);
}

void start(unsigned id)
{
	struct member *member = &members[id];
	struct blx__tls_texts texts = {.key = member->key.text};
	struct blx__trust trust = {
		.is_trusted = is_trusted, .data = member, .plain = member->allows_plain};
	struct blx__peers_opts opts = {.env = &member->env,
		.identity = &member->identity,
		.incarnation = ++member->incarnation,
		.loopback_only = !member->allows_plain,
		.secret = secret_of(member),
		.known = member->known,
		.cbs = &trio_cbs,
		.data = member};

	member->closed = false;
	cr_assert_eq(blx__peers_create(&opts, &member->peers), 0);
	if (member->key.text != NULL) {
		cr_assert_eq(blx__tls_create(&member->env, &texts, &member->tls, NULL), 0);
	}
	member->env.net->ops->set_trust(member->env.net, &trust);
	cr_assert_eq(member->env.net->ops->listen(member->env.net, member->identity.address,
			     on_accept, member, &member->listener, NULL),
		0);
}

static void on_closed(void *data)
{
	struct member *member = data;

	member->closed = true;
}

void stop(unsigned id)
{
	struct member *member = &members[id];

	if (member->peers == NULL) {
		return;
	}
	member->env.net->ops->listener_close(member->listener);
	blx__peers_close(member->peers, on_closed, member);
	cr_assert_not(member->closed, "never inside the call");
	pipe_net_run(&net);
	cr_assert(member->closed);
	blx__peers_destroy(member->peers);
	member->peers = NULL;
	blx__tls_destroy(member->tls);
	member->tls = NULL;
}

void key_make(unsigned id)
{
	blx__keypair_finish(&members[id].key);
	cr_assert_eq(blx__keypair_make(&members[id].key, NULL), 0);
}

/* Makes the members, which do not run yet. */
static void members_make(bool with_keys)
{
	struct blx__member *member;
	unsigned id;

	pipe_net_init(&net, 7);
	memset(members, 0, sizeof members);
	memset(&conf, 0, sizeof conf);
	for (id = 1; id <= MEMBERS; id++) {
		struct blx__identity *identity = &members[id].identity;

		memcpy(identity->cluster_id, "one and the same", sizeof identity->cluster_id);
		members[id].env = net.env;
		identity->id = id;
		identity->instance = 1000 + id;
		(void)snprintf(identity->name, sizeof identity->name, "m%u", id);
		(void)snprintf(identity->address, sizeof identity->address, "127.0.0.1:%u", id);
		member = blx__members_add(&conf, id, BLX__VOTER, identity->name, identity->address);
		if (with_keys) {
			key_make(id);
			member->pins =
				(struct blx__pins){.count = 1, .list = {members[id].key.pin}};
		}
	}
	two = conf;
	two.count = 2;
}

static void all_start(void)
{
	unsigned id;

	for (id = 1; id <= MEMBERS; id++) {
		start(id);
	}
}

void trio_begin(void)
{
	members_make(false);
	all_start();
}

void trio_begin_with_keys(void)
{
	members_make(true);
	all_start();
}

void trio_end(void)
{
	unsigned id;

	net.cut = false;
	for (id = 1; id <= MEMBERS; id++) {
		stop(id);
		blx__keypair_finish(&members[id].key);
	}
	pipe_net_finish(&net);
}

void configure(struct blx__peers *peers, const struct blx__members *latest)
{
	blx__peers_configure(peers, latest, latest);
}

void configure_all(void)
{
	unsigned id;

	for (id = 1; id <= MEMBERS; id++) {
		if (members[id].peers != NULL) {
			configure(members[id].peers, &conf);
		}
	}
}

void settle(void)
{
	pipe_net_pass(&net, SETTLE_MS);
}

bool connected(unsigned a, unsigned b)
{
	return blx__peers_connected(members[a].peers, b) &&
	       blx__peers_connected(members[b].peers, a);
}
