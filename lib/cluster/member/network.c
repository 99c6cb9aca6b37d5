/* SPDX-License-Identifier: Apache-2.0 */
/* How a member is connected: its peers, its server, and what both ask it. */
#include "cluster/group/membership/pairs.h"
#include "cluster/group/rollback.h"
#include "cluster/group/version.h"
#include "cluster/group/voter_clocks.h"
#include "cluster/member/impl.h"
#include "cluster/shard/beat.h"
#include "cluster/shard/life.h"
#include "cluster/shard/planner.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/os/tls/crypto.h"

#include <stdio.h>

/* Without a replica the frame is lost, as it may be in any network. */
static void on_group_frame(struct blx__node *node, uint64_t id, const struct blx__frame *frame)
{
	struct blx__replica *replica = blx__shards_replica(&node->shards, (unsigned)frame->id);

	if (replica != NULL) {
		blx__group_on_frame(replica->group, id, frame);
	} else if (blx__group_frame_asks_vote(frame)) {
		blx__life_called(&node->shards, frame->id);
	}
}

static void on_peer_frame(uint64_t id, const struct blx__frame *frame, void *data)
{
	struct blx__node *node = data;
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);
	bool names_group = blx__group_frame_names_group(frame);

	if (blx__group_is_ending(node->group)) {
		return; /* a member whose disk has failed answers no other member */
	}
	if (names_group && frame->id >= BLX__GROUPS_MAX) {
		struct blx__frame answer = {.kind = BLX__KIND_NO_GROUP, .id = frame->id};

		(void)blx__peers_send_frame(node->peers, id, &answer);
		return;
	}
	(void)blx__env_does(node->env, "member-message");
	if (names_group) {
		on_group_frame(node, id, frame);
		return;
	}
	switch (frame->kind) {
	case BLX__KIND_DISK:
	case BLX__KIND_DISK_SPEED:
	case BLX__KIND_DIVERGED:
		blx__group_on_frame(node->group, id, frame);
		break;
	case BLX__KIND_HEARD:
		blx__heard_hear(&node->heard, id, &reader);
		break;
	case BLX__KIND_LINKS:
		blx__links_on_frame(&node->links, node->group, id, &reader);
		break;
	case BLX__KIND_LINK_FAULTS: {
		struct blx__link_view view = blx__links_view(node->group);

		blx__link_faults_on_frame(&node->links.faults, &view, id, &reader);
		break;
	}
	case BLX__KIND_HANDOVER:
		blx__modules_foreach (module, node) {
			if (module->ops->inherit != NULL) {
				module->ops->inherit(module, id, &reader);
			}
		}
		break;
	case BLX__KIND_BEAT:
		blx__beat_hear(&node->shards, id, &reader);
		blx__planner_poll(&node->shards);
		break;
	case BLX__KIND_NO_GROUP:
		blx__peers_note_no_group(node->peers, id, frame->id);
		break;
	case BLX__KIND_CALL:
		blx__server_on_peer_call(node->server, id, frame);
		break;
	default:
		break; /* from a later version */
	}
}

static void on_peer_link(uint64_t id, bool connected, void *data)
{
	struct blx__node *node = data;
	const char *own = node->identity.name;
	char name[BLX__NAME_LEN_MAX + 32];

	if (blx__group_info(node->group)->closing) {
		return; /* raft is closed before the connections, so it must not be used here */
	}
	(void)blx__group_member_name(node->group, id, name, sizeof name);
	if (connected) {
		blx__log_event(BLX__LOGGED(CONNECTED, own, .peer = name), "%s: connected to %s",
			own, name);
		blx__integrity_on_link(&node->integrity, id);
	} else {
		blx__log_event(BLX__LOGGED(DISCONNECTED, own, .peer = name),
			"%s: lost the connection to %s", own, name);
	}
	blx__links_on_link(&node->links, id);
	blx__group_on_link(node->group, id, connected);
	blx__shards_on_link(&node->shards, id, connected);
	if (!connected) {
		blx__server_on_peer_gone(node->server, id);
	} else {
		blx__voter_clocks_compare(node->group);
		blx__group_offer_again(node->group, id);
		blx__node_wake_waiting(&node->system);
		blx__group_pump_reads(node->group);
	}
}

static void on_peer_gone(uint64_t id, void *data)
{
	struct blx__node *node = data;

	if (!blx__group_info(node->group)->closing) {
		blx__group_on_gone(node->group, id);
		blx__shards_on_gone(&node->shards, id);
	}
}

static void on_peer_copy(void *data)
{
	blx__rollback_outdate_copies(((struct blx__node *)data)->group);
}

static int64_t cluster_time_ms(void *data)
{
	return blx__node_time_ms(data);
}

static bool has_failed(void *data)
{
	return blx__group_info(((struct blx__node *)data)->group)->failed;
}

/* The member that accepted a request logs it. For the audit, the leader also stores the requests
 * that it refused to other members. */
static void on_asked(
	const struct blx__request *request, const struct blx__response *response, void *data)
{
	struct blx__node *node = data;
	char why[BLX_ERROR_MESSAGE_SIZE];

	if (request->subject.member[0] == '\0') {
		blx__audit_request(&node->audit, request, response);
	}
	if (response->code == BLX_EPERM && blx__op_row(request->op) != NULL) {
		(void)snprintf(why, sizeof why, "%.*s", (int)response->message_len,
			response->message != NULL ? response->message : "");
		blx__watches_denied(&node->system.watches, request, why);
	}
}

static bool has_rules(void *data)
{
	struct blx__node *node = data;

	return blx__machine_has_rules(blx__group_machine(node->group));
}

/* Identifies a client. Its record may be in the log, but not applied here yet. */
static int client_of(
	const struct blx__far_end *far_end, struct blx__client_known *ret_client, void *data)
{
	struct blx__node *node = data;
	struct blx__pair pair;

	if (blx__group_info(node->group)->removed) {
		return BLX_EREMOVED;
	}
	/* A pair can list any key, also that of an administrator who is to unpair it. */
	if (blx__clients_find_key(&node->clients, far_end, ret_client)) {
		return 0;
	}
	if (blx__pairs_find_key(node->group, &far_end->pin, &pair)) {
		*ret_client = (struct blx__client_known){.is_trusted = true}; /* needs no rules */
		blx__subject_pair_name(pair.id, ret_client->name);
		return 0;
	}
	if (blx__clients_find_name(far_end, ret_client)) {
		return 0;
	}
	return blx__group_info(node->group)->caught_up ? BLX_EPERM : BLX_EUNAVAILABLE;
}

static bool lags(void *data)
{
	return ((struct blx__node *)data)->lagging.is_own;
}

static const struct blx__member *member_of(uint64_t id, void *data)
{
	struct blx__node *node = data;

	return blx__group_member(node->group, id);
}

static void on_meet(
	struct blx__conn *conn, struct blx__meet *meet, const struct blx__frame *frame, void *data)
{
	blx__related_answer(&((struct blx__node *)data)->related, conn, meet, frame);
}

static const struct blx__server_cbs server_cbs = {.has_failed = has_failed,
	.client = client_of,
	.lags = lags,
	.has_rules = has_rules,
	.member = member_of,
	.on_asked = on_asked,
	.on_meet = on_meet};

static bool is_lost(void *data)
{
	return blx__group_leader(((struct blx__node *)data)->group) == 0;
}

static bool is_starting(void *data)
{
	return blx__group_is_starting(((struct blx__node *)data)->group);
}

static uint32_t cluster_version(void *data)
{
	return blx__group_version(((struct blx__node *)data)->group);
}

static const char *address_of(const struct blx__member *member, void *data)
{
	return blx__readdress_of(&((struct blx__node *)data)->readdress, member);
}

static const struct blx__peers_cbs peers_cbs = {
	.address = address_of,
	.on_frame = on_peer_frame,
	.on_link = on_peer_link,
	.on_gone = on_peer_gone,
	.on_copy = on_peer_copy,
	.time_ms = cluster_time_ms,
	.is_lost = is_lost,
	.is_starting = is_starting,
	.version = cluster_version,
};

static int server_create(struct blx__node *node, const char *listen)
{
	struct blx__server_opts opts = {.env = node->env,
		.identity = &node->identity,
		.desk = &node->system.desk,
		.peers = node->peers,
		.listen = listen,
		.accepts_plain = node->opts.insecure_transport,
		.secret = node->secret,
		.socket_path = node->socket_path,
		.cbs = &server_cbs,
		.data = node};

	PRE(node->peers != NULL); /* the server hands members over to it */

	return blx__server_create(&opts, &node->server);
}

/* Reads the cluster's secret. Older clusters have none. */
static int secret_read(struct blx__node *node, blx_error *error)
{
	uint8_t *secret = blx__secret_alloc(BLX__SECRET_LEN);
	int rv;

	if (secret == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read the secret: out of memory");
	}
	rv = blx__secret_read(node->env->files, node->data_dir, secret, error);
	if (rv != 0) {
		blx__secret_free(secret, BLX__SECRET_LEN);
		return rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
	}
	node->secret = secret;
	return 0;
}

/* Without encryption and without the secret, everybody who can connect can pose as a member. */
static void secret_warn(const struct blx__node *node)
{
	bool may_be_plain = node->opts.insecure_transport || !node->env->net->has_key;

	if (node->secret == NULL && may_be_plain && blx__group_members(node->group)->count != 1) {
		blx__log(BLX__LOG_WARN, "node",
			"%s: there is no %s/" BLX__SECRET_FILE
			", and members that do not encrypt need it to identify each other: stop "
			"this member, and copy the file from another one; if no member has it, "
			"stop all members and give each the same new file (64 hexadecimal digits)",
			node->identity.name, node->data_dir);
	}
}

int blx__node_begin_network(struct blx__node *node, blx_error *error)
{
	int rv = secret_read(node, error); /* before the options that have it */
	struct blx__peers_opts opts = {
		.env = node->env,
		.identity = &node->identity,
		.known = node->known,
		.incarnation = blx__group_info(node->group)->incarnation,
		.lacks_scheduler = !node->has_scheduler,
		.loopback_only = !node->opts.insecure_transport,
		.secret = node->secret,
		.cbs = &peers_cbs,
		.data = node,
	};
	const char *listen = node->listen != NULL ? node->listen : node->identity.address;

	rv = rv != 0 ? rv : blx__readdress_begin(&node->readdress, node->group, error);
	if (rv != 0) {
		return rv;
	}
	secret_warn(node);
	if (!blx__address_valid(listen)) {
		return blx__error_set(error, BLX_EINVAL, "listen at %s: not HOST:PORT", listen);
	}
	if (!node->env->net->has_key && !node->opts.insecure_transport &&
		!blx__address_is_loopback(listen)) {
		return blx__error_set(error, BLX_EPERM,
			"listen at %s: not a loopback address, and the data directory has no key "
			"to encrypt with; allow plain connections with --insecure-transport if "
			"the network is yours alone",
			listen);
	}
	rv = blx__peers_create(&opts, &node->peers);
	if (rv == 0) {
		blx__group_connect(node->group, node->peers, node->secret);
		rv = server_create(node, listen);
	}
	if (rv != 0) {
		return blx__error_set(
			error, rv, "start %s: %s", node->identity.name, blx_strerror(rv));
	}
	rv = blx__peers_read_keys(node->peers, node->data_dir, error);
	if (rv != 0) {
		return rv;
	}
	blx__rotation_begin(&node->rotation);
	return blx__server_listen(node->server, error);
}
