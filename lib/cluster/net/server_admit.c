/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which guests are admitted, and determines their subjects. */
#include "core/base/format.h"
#include "core/base/assert.h"
#include "cluster/net/server_impl.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool has_rules(const struct blx__server *server)
{
	return server->opts.cbs->has_rules(server->opts.data);
}

bool blx__guest_has_lost_rules(const struct guest *guest)
{
	return guest->subject.needs_rules && !has_rules(guest->server);
}

void blx__server_plain_hello(const struct blx__server_opts *opts, struct blx__hello *ret_hello)
{
	*ret_hello = (struct blx__hello){.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_CLIENT, /* a role without an id */
		.format = blx__format(),
		.features = opts->env->net->has_key ? BLX__FEATURE_ENCRYPTS : 0};
	(void)snprintf(ret_hello->name, sizeof ret_hello->name, "%s", opts->identity->name);
}

static bool is_admin(uint32_t uid)
{
	return uid == 0 || uid == geteuid();
}

static int admit_local(struct guest *guest, const struct blx__hello *hello, blx_error *refusal)
{
	const struct blx__far_end *user = &guest->far_end;

	if (hello->role != BLX__ROLE_CLIENT) {
		return blx__error_set(refusal, BLX_EPROTO,
			"this is a socket for clients; members use the address");
	}
	if (user->kind != BLX__FAR_USER) {
		return blx__error_set(refusal, BLX_EPERM, "the user of this connection is unknown");
	}
	if (!is_admin(user->uid) && !has_rules(guest->server)) {
		return blx__error_set(refusal, BLX_EPERM,
			"user %u is not admitted: without access rules, this socket is for root "
			"and for user %u, which runs the member",
			(unsigned)user->uid, (unsigned)geteuid());
	}
	return 0;
}

/* Joiners prove nothing, so they get little: few connections, small frames, one call, and a short
 * time. */
static int admit_joiner(struct guest *guest, const struct blx__hello *hello, blx_error *refusal)
{
	const struct blx__server *server = guest->server;

	PRE(hello->role == BLX__ROLE_JOINER);

	if (!blx__guest_make_room(guest, BLX__ROLE_JOINER)) {
		return blx__error_set(refusal, BLX_EBUSY,
			"too many members and clients are joining through %s; try again in some "
			"seconds",
			server->opts.identity->name);
	}
	return blx__peers_check_format(server->opts.peers, hello, refusal);
}

static const char *why_no_client(int code)
{
	switch (code) {
	case BLX_EREMOVED:
		return "was removed from the cluster; ask another member";
	case BLX_EUNAVAILABLE:
		return "does not know all clients yet; try again";
	default:
		return "does not know this client";
	}
}

/* A client of another host. Its key was accepted during the handshake. */
static int admit_remote(struct guest *guest, blx_error *refusal)
{
	const struct blx__server_opts *opts = &guest->server->opts;
	int rv;

	PRE(!guest->is_local);

	if (guest->far_end.kind != BLX__FAR_KEY) {
		return blx__error_set(refusal, BLX_EPERM,
			"clients connect by the unix socket, or with a key of their own");
	}
	rv = opts->cbs->client(&guest->far_end, &guest->client, opts->data);
	if (rv != 0) {
		return blx__error_set(
			refusal, rv, "%s %s", opts->identity->name, why_no_client(rv));
	}
	if (!guest->client.is_trusted && !has_rules(guest->server)) {
		return blx__error_set(refusal, BLX_EPERM,
			"client %s may connect only while access rules are enabled",
			guest->client.name);
	}
	if (blx__server_count(guest->server, BLX__ROLE_CLIENT) >= BLX__SERVER_CLIENTS_MAX) {
		return blx__error_set(refusal, BLX_EBUSY,
			"%s has reached its limit of clients; connect to another member",
			guest->server->opts.identity->name);
	}
	return 0;
}

/* Maps each role to the protocol that it needs on an encrypted connection. */
static enum blx__protocol protocol_of(uint8_t role)
{
	switch (role) {
	case BLX__ROLE_MEMBER:
		return BLX__PROTOCOL_PEER;
	case BLX__ROLE_CLIENT:
		return BLX__PROTOCOL_CLIENT;
	default:
		return BLX__PROTOCOL_JOIN;
	}
}

int blx__guest_admit(struct guest *guest, const struct blx__hello *hello, blx_error *refusal)
{
	const struct blx__far_end *far_end = &guest->far_end;
	const struct blx__server_opts *opts = &guest->server->opts;

	if (guest->server->closing || opts->cbs->has_failed(opts->data)) {
		return blx__error_set(
			refusal, BLX_EUNAVAILABLE, "%s has stopped", opts->identity->name);
	}
	if (guest->is_too_many) {
		return blx__error_set(refusal, BLX_EBUSY,
			"%s has reached its limit of connections, for user %u or in total; close "
			"some",
			opts->identity->name, (unsigned)far_end->uid);
	}
	if (far_end->is_scarce && hello->role == BLX__ROLE_CLIENT) {
		return blx__error_set(refusal, BLX_EBUSY,
			"%s has too few file descriptors for another client; close some clients, "
			"or "
			"raise its limit (LimitNOFILE, ulimit -n)",
			opts->identity->name);
	}
	if (guest->is_local) {
		return admit_local(guest, hello, refusal);
	}
	if (far_end->kind == BLX__FAR_KEY && far_end->protocol != protocol_of(hello->role)) {
		return blx__error_set(refusal, BLX_EPROTO,
			"%s asks for a role that its connection does not allow", hello->name);
	}
	if (hello->role == BLX__ROLE_CLIENT) {
		return admit_remote(guest, refusal);
	}
	if (hello->role == BLX__ROLE_HOST) {
		return blx__error_set(refusal, BLX_EPROTO, "this is a member, not blixard-agentd");
	}
	return hello->role == BLX__ROLE_MEMBER
		       ? blx__peers_admit(opts->peers, hello, far_end, refusal)
		       : admit_joiner(guest, hello, refusal);
}

struct blx__subject blx__guest_subject(const struct guest *guest, uint8_t role)
{
	const struct blx__far_end *far_end = &guest->far_end;
	struct blx__subject subject = {0}; /* a joiner has no subject */

	if (guest->is_local) {
		subject.kind = BLX__SUBJECT_USER;
		subject.is_admin = far_end->kind == BLX__FAR_USER && is_admin(far_end->uid);
		subject.needs_rules = !subject.is_admin;
		subject.uid = far_end->uid;
		subject.pid = far_end->pid;
	} else if (role == BLX__ROLE_CLIENT) {
		subject.kind = BLX__SUBJECT_CLIENT;
		subject.needs_rules = !guest->client.is_trusted;
		memcpy(subject.address, far_end->address, sizeof subject.address);
		memcpy(subject.name, guest->client.name, sizeof subject.name);
	}
	return subject;
}
