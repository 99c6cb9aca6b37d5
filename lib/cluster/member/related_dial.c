/* SPDX-License-Identifier: Apache-2.0 */
/* The connections to members of related clusters: whom to dial, and both ends of the exchange. */
#include "cluster/member/impl.h"
#include "cluster/member/related.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/request/protocol.h"

#include <stdio.h>
#include <string.h>

/* The time from one dial of an address to the next, after an answer and otherwise. */
#define ANSWERED_NS (2 * BLX__NS_PER_S)
#define SILENT_NS   (5 * BLX__NS_PER_S)

#define DEADLINE_NS (5 * BLX__NS_PER_S)
#define TARGETS_MAX 256

/* An address at which a related member may listen. */
struct target {
	struct blx__list link;
	struct blx__related *related; /* borrowed */
	char address[BLX__ADDRESS_LEN_MAX + 1];
	bool is_wanted;         /* during a poll */
	bool is_plain;          /* the next dial is not encrypted, although this member has a key */
	uint64_t due_ns;        /* of the next dial; with a connection, its deadline */
	struct blx__conn *conn; /* NULL: closed */
	bool has_opened;
	char name[BLX__HELLO_NAME_SIZE]; /* that the other end claims */
	struct blx__far_end far_end;
	struct blx__meet meet;
};

static struct target *target_of(struct blx__list *link)
{
	return blx__container_of(link, struct target, link);
}

/* ---- the exchange ---------------------------------------------------------------- */

static void meet_begin(struct blx__related *related, struct blx__conn *conn, struct blx__meet *meet,
	enum blx__proof_side side)
{
	uint64_t nonce[2] = {
		blx__random_u64(related->node->env), blx__random_u64(related->node->env)};
	struct blx__far_end far_end;

	_Static_assert(sizeof nonce == BLX__NONCE_LEN, "all of the nonce is random");

	blx__conn_far_end(conn, &far_end);
	blx__meet_init(meet, side, (const uint8_t *)nonce, &far_end);
}

static int meet_send(struct blx__related *related, struct blx__conn *conn, struct blx__meet *meet,
	const uint8_t *secret)
{
	struct blx__meet_report own;
	struct blx__buf buf = {0};
	int rv;

	if (meet->step >= BLX__MEET_REPORT) {
		blx__related_own_report(related, &own);
	}
	rv = blx__meet_encode(meet, secret, &own, &buf);
	if (rv == 0) {
		rv = blx__conn_send2(conn, BLX__KIND_MEET, 0, buf.data, buf.len, NULL, 0);
	}
	blx__buf_finish(&buf);
	return rv;
}

/* Takes the other end's message, and sends the next one. frame is NULL for the first message.
 * BLX_EPERM: the two ends share no secret. */
static int meet_advance(struct blx__related *related, struct blx__conn *conn,
	struct blx__meet *meet, const struct blx__frame *frame)
{
	struct blx__meet_report report;
	uint8_t secret[BLX__SECRET_LEN];
	int rv = 0;

	if (related->is_stopped) {
		return BLX_ECANCELED;
	}
	if (!blx__ancestry_secret(blx__group_inside(related->node->group).tree, secret)) {
		return BLX_EPERM;
	}
	if (frame != NULL) {
		rv = blx__meet_decode(meet, secret, frame->payload, frame->len, &report);
	}
	if (rv == 0 && meet->step > BLX__MEET_REPORT) {
		blx__related_hear(related, &report);
	}
	return rv != 0 || meet->step == BLX__MEET_DONE ? rv
						       : meet_send(related, conn, meet, secret);
}

void blx__related_answer(struct blx__related *related, struct blx__conn *conn,
	struct blx__meet *meet, const struct blx__frame *frame)
{
	if (meet->step == BLX__MEET_NONCE) {
		meet_begin(related, conn, meet, BLX__PROOF_LISTENS);
	}
	if (meet_advance(related, conn, meet, frame) != 0) {
		blx__conn_close(conn);
	}
}

/* ---- one connection -------------------------------------------------------------- */

static bool is_own_key(const struct blx__node *node, const struct blx__pin *pin)
{
	const struct blx__members *members = blx__group_members(node->group);

	for (unsigned i = 0; i < members->count; i++) {
		if (blx__pins_have(&members->list[i].pins, pin)) {
			return true;
		}
	}
	return false;
}

/* The other end has not proved the secret. That is expected of a former cluster that had none. Its
 * member is known by its name and address, and by its key if that was recorded. */
static void note_unproved(const struct target *target)
{
	struct blx__related *related = target->related;
	bool has_key = target->far_end.kind == BLX__FAR_KEY;

	if (related->is_stopped || related->former == NULL ||
		(has_key && is_own_key(related->node, &target->far_end.pin))) {
		return;
	}
	for (unsigned i = 0; i < related->former->count; i++) {
		const struct blx__former_member *former = &related->former->list[i];
		bool is_checked = has_key && former->server.pins.count > 0;

		if (!former->has_secret && strcmp(former->server.address, target->address) == 0 &&
			strcmp(former->server.name, target->name) == 0 &&
			(!is_checked ||
				blx__pins_have(&former->server.pins, &target->far_end.pin))) {
			blx__related_hear_former(related, former, is_checked);
			return;
		}
	}
}

static void close_if_over(struct target *target, int code)
{
	if (code == BLX_EPERM) {
		note_unproved(target);
	}
	if (code != 0 || target->meet.step == BLX__MEET_DONE) {
		blx__conn_close(target->conn);
	}
}

static void on_open(struct blx__conn *conn, const struct blx__hello *peer, void *data)
{
	struct target *target = data;

	target->has_opened = true;
	memcpy(target->name, peer->name, sizeof target->name);
	blx__conn_far_end(conn, &target->far_end);
	blx__conn_limit_in(conn, BLX__FRAME_LEN_HELLO_MAX);
	meet_begin(target->related, conn, &target->meet, BLX__PROOF_DIALS);
	close_if_over(target, peer->format < BLX__FORMAT_ANCESTRY
				      ? BLX_EPERM
				      : meet_advance(target->related, conn, &target->meet, NULL));
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct target *target = data;

	if (frame->kind == BLX__KIND_MEET) {
		close_if_over(target, meet_advance(target->related, conn, &target->meet, frame));
	}
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct target *target = data;
	const struct blx__node *node = target->related->node;

	(void)conn;
	if (target->has_opened && target->meet.step == BLX__MEET_CHALLENGE &&
		why->code != BLX_ECANCELED) {
		note_unproved(target); /* it has no secret */
	}
	if (!target->has_opened && node->opts.insecure_transport) {
		target->is_plain = !target->is_plain; /* it may accept only the other kind */
	}
	target->conn = NULL;
	target->due_ns = blx__mono_ns(node->env) + (target->has_opened ? ANSWERED_NS : SILENT_NS);
}

static const struct blx__conn_cbs conn_cbs = {
	.on_open = on_open, .on_frame = on_frame, .on_close = on_close};

/* The exchange decides whom to believe. */
static bool accept_any_key(const struct blx__far_end *far_end, void *data)
{
	(void)far_end;
	(void)data;
	return true;
}

/* The hello names neither this member nor its cluster. */
static void target_dial(struct target *target, uint64_t now_ns)
{
	const struct blx__node *node = target->related->node;
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_JOINER,
		.format = blx__format()};
	struct blx__channel channel = {
		.protocol = BLX__PROTOCOL_JOIN, .is_trusted = accept_any_key};
	struct blx__dial dial = {.address = target->address,
		.channel = node->env->net->has_key && !target->is_plain ? &channel : NULL,
		.hello = &hello};

	PRE(target->conn == NULL);

	target->has_opened = false;
	target->due_ns = now_ns + DEADLINE_NS;
	if (dial.channel != NULL || node->opts.insecure_transport ||
		blx__address_is_loopback(target->address)) {
		(void)blx__conn_connect(node->env, &dial, &conn_cbs, target, &target->conn, NULL);
	}
}

/* ---- whom to dial ---------------------------------------------------------------- */

/* Returns whether the address is of this cluster, and nothing else is known to answer there. */
static bool is_own_address(const struct blx__node *node, const char *address)
{
	const struct blx__members *members = blx__group_members(node->group);

	for (unsigned i = 0; i < members->count; i++) {
		if (strcmp(members->list[i].address, address) == 0) {
			return !blx__peers_is_displaced(node->peers, members->list[i].id);
		}
	}
	return strcmp(node->identity.address, address) == 0;
}

static void target_want(struct blx__related *related, const char *address)
{
	struct target *target;
	struct blx__list *link;

	if (!blx__address_valid(address) || is_own_address(related->node, address)) {
		return;
	}
	blx__list_foreach (link, &related->targets) {
		if (strcmp(target_of(link)->address, address) == 0) {
			target_of(link)->is_wanted = true;
			return;
		}
	}
	target = related->targets_count < TARGETS_MAX ? blx__calloc(1, sizeof *target) : NULL;
	if (target != NULL) {
		*target = (struct target){.related = related, .is_wanted = true};
		(void)snprintf(target->address, sizeof target->address, "%s", address);
		blx__list_push_back(&related->targets, &target->link);
		related->targets_count++;
	}
}

static void targets_choose(struct blx__related *related)
{
	const struct blx__members *own = blx__group_members(related->node->group);
	struct blx__list *link;

	for (unsigned i = 0; i < own->count; i++) {
		if (blx__peers_is_displaced(related->node->peers, own->list[i].id)) {
			target_want(related, own->list[i].address);
		}
	}
	for (unsigned i = 0; related->former != NULL && i < related->former->count; i++) {
		target_want(related, related->former->list[i].server.address);
	}
	blx__list_foreach (link, &related->members) {
		const struct blx__meet_list *addresses =
			&blx__container_of(link, struct blx__related_member, link)->report.members;

		blx__meet_list_foreach (address, addresses) {
			target_want(related, address);
		}
	}
}

static void targets_poll(struct blx__related *related)
{
	uint64_t now_ns = blx__mono_ns(related->node->env);
	struct blx__list *link;
	struct blx__list *next;

	blx__list_foreach_safe (link, next, &related->targets) {
		struct target *target = target_of(link);
		bool is_wanted = target->is_wanted;

		target->is_wanted = false;
		if (target->conn != NULL) {
			if (!is_wanted || now_ns >= target->due_ns) {
				blx__conn_close(target->conn);
			}
		} else if (!is_wanted) {
			blx__list_remove(link);
			related->targets_count--;
			blx__free(target);
		} else if (now_ns >= target->due_ns) {
			target_dial(target, now_ns);
		}
	}
}

void blx__related_dial(struct blx__related *related)
{
	PRE(!related->is_stopped);

	if (!blx__group_info(related->node->group)->removed) {
		targets_choose(related);
	}
	targets_poll(related);
}

bool blx__related_stop(struct blx__related *related)
{
	related->is_stopped = true;
	if (related->targets_count > 0) {
		targets_poll(related);
	}
	return related->targets_count == 0;
}
