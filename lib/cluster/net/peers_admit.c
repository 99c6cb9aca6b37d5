/* SPDX-License-Identifier: Apache-2.0 */
/* Which members may connect to this one. */
#include "cluster/net/peers_impl.h"
#include "core/base/assert.h"
#include "core/base/time.h"

#include <string.h>

/* How long the connected run has to answer a ping before it counts as ended. */
#define ANSWER_NS (1000 * BLX__NS_PER_MS)

/* How long the result of a ping is used. Later attempts send another ping. */
#define ASKED_NS (10 * BLX__NS_PER_S)

/* What a run has sent before its end may still arrive, but not for this long. */
#define SIDE_BY_SIDE_NS (5 * BLX__NS_PER_S)

static struct peer_twin *twin_find(struct peer *peer, uint64_t incarnation)
{
	for (size_t i = 0; i < PEER_TWINS_MAX && incarnation != 0; i++) {
		if (peer->twins[i].incarnation == incarnation) {
			return &peer->twins[i];
		}
	}
	return NULL;
}

static void twin_note(struct peer *peer, uint64_t incarnation, uint64_t now_ns)
{
	const struct blx__peers_opts *opts = &peer->peers->opts;
	struct peer_twin *twin = twin_find(peer, incarnation);

	if (opts->cbs->on_copy != NULL) {
		opts->cbs->on_copy(opts->data);
	}
	if (twin != NULL) {
		twin->is_copy = peer->asked_ns >= twin->since_ns + SIDE_BY_SIDE_NS;
	} else {
		memmove(peer->twins + 1, peer->twins, sizeof peer->twins - sizeof *peer->twins);
		peer->twins[0] = (struct peer_twin){.incarnation = incarnation, .since_ns = now_ns};
	}
}

/* A copy must not take over when the original restarts: it would start the services that still run
 * on the original's host, with the same tokens. */
static int twin_check(struct peer *peer, const struct blx__hello *hello, blx_error *error)
{
	const struct peer_twin *twin = twin_find(peer, hello->incarnation);

	if (twin == NULL || !twin->is_copy) {
		return 0;
	}
	return blx__error_set(error, BLX_EINUSE,
		"%s has run twice at once, from copies of its data directory, so this process "
		"stays refused: stop the copy, and restart the original if it is this one",
		hello->name);
}

static int instance_check(
	const struct blx__peers *peers, const struct blx__hello *hello, blx_error *error)
{
	const struct peer *peer = blx__peer_find(peers, hello->id);
	uint64_t known = blx__peers_instance(peers, hello->id);

	/* Without an instance, a wiped data directory could not be recognized later. */
	if (hello->instance == 0) {
		return blx__error_set(
			error, BLX_EPROTO, "%s does not identify its data directory", hello->name);
	}
	if ((known != 0 && known != hello->instance) || (peer != NULL && peer->is_forked)) {
		return blx__error_set(error, BLX_EPERM,
			"%s has another data directory than before: a member that lost "
			"its disk must be removed and join again, with an empty directory",
			hello->name);
	}
	return 0;
}

int blx__peer_check_identity(struct peer *peer, const struct blx__hello *hello, blx_error *error)
{
	PRE(hello->id == peer->id);

	if (peer->is_member && peer->name[0] != '\0' && strcmp(peer->name, hello->name) != 0) {
		return blx__error_set(error, BLX_EPERM, "%s claims id %llu, which belongs to %s",
			hello->name, (unsigned long long)peer->id, peer->name);
	}
	return twin_check(peer, hello, error) != 0 ? BLX_EINUSE
						   : instance_check(peer->peers, hello, error);
}

int blx__peers_check_format(
	const struct blx__peers *peers, const struct blx__hello *hello, blx_error *refusal)
{
	const struct blx__peers_opts *opts = &peers->opts;
	uint32_t version = opts->cbs->version != NULL ? opts->cbs->version(opts->data) : 0;

	if (hello->format >= version) {
		return 0;
	}
	return blx__error_set(refusal, BLX_EVERSION,
		"the cluster is at version %u, and %s supports version %u only: upgrade %s",
		(unsigned)version, hello->name, (unsigned)hello->format, hello->name);
}

/* Returns whether an unknown member may be the leader. A member that has just joined knows no
 * others and trusts any that knows the cluster's id. A member that lags and has no leader
 * likewise admits a newer member, which may lead by now (dissertation 4.1: a server accepts
 * entries from a leader that is not in its configuration). Ids grow, so any other unknown
 * member was removed. */
static bool may_be_leader(const struct blx__peers *peers, const struct blx__hello *hello)
{
	return hello->id > peers->id_max && peers->opts.cbs->is_lost != NULL &&
	       peers->opts.cbs->is_lost(peers->opts.data);
}

/* Decides about a second connection of a member. Usually the member has restarted, and the
 * connection of its previous run was not closed. A ping over that connection then gets no answer,
 * or the host resets the connection. If the ping is answered, two processes run with copies of one
 * data directory, and so with the same key and votes. The connected process stays, and the other
 * one is refused. */
static int second_check(struct peer *peer, const struct blx__hello *hello, blx_error *refusal)
{
	uint64_t now = blx__mono_ns(peer->peers->opts.env);
	bool is_asked = peer->asked_ns != 0 && now - peer->asked_ns < ASKED_NS;
	bool has_answered = is_asked && blx__conn_heard_ns(peer->conn) > peer->asked_ns;

	if (peer->incarnation == hello->incarnation && peer->id > peer->peers->opts.identity->id) {
		return 0;
	}
	if (peer->incarnation == hello->incarnation) {
		/* Both have dialed at once, or the member has given up the connection during a
		 * partition. A follower would send nothing on it, and never find out. */
		blx__conn_ping(peer->conn);
		return blx__error_set(refusal, BLX_EBUSY, "%s is connected already", hello->name);
	}
	if (is_asked && !has_answered && now - peer->asked_ns >= ANSWER_NS) {
		return 0;
	}
	if (has_answered) {
		twin_note(peer, hello->incarnation, now);
	}
	if (!is_asked || has_answered) {
		peer->asked_ns = now;
		blx__conn_ping(peer->conn);
	}
	if (has_answered) {
		return blx__error_set(refusal, BLX_EINUSE,
			"%s runs already, and this is another process with a copy of its data "
			"directory: stop it, and let it join as a new member",
			hello->name);
	}
	return blx__error_set(
		refusal, BLX_EBUSY, "%s may still be connected by its previous run", hello->name);
}

int blx__peers_admit(struct blx__peers *peers, const struct blx__hello *hello,
	const struct blx__far_end *far_end, blx_error *refusal)
{
	const struct blx__identity *own = peers->opts.identity;
	char theirs[BLX__CLUSTER_ID_TEXT];
	struct peer *peer;

	if (memcmp(hello->cluster_id, own->cluster_id, sizeof own->cluster_id) != 0) {
		blx__cluster_id_text(hello->cluster_id, theirs);
		/* Do not reveal the own cluster's id. The other side must know it to be
		 * admitted. */
		return blx__error_set(refusal, BLX_ECLUSTER,
			"%s belongs to cluster %s, and %s to another one", hello->name, theirs,
			own->name);
	}
	if (peers->closing) {
		return blx__error_set(refusal, BLX_EUNAVAILABLE, "%s is stopping", own->name);
	}
	if (hello->id == own->id) {
		return blx__error_set(
			refusal, BLX_EPERM, "%s has the id of %s", hello->name, own->name);
	}
	if (!blx__peer_is_proved(peers, hello->id, hello->name, far_end)) {
		return blx__error_set(refusal, BLX_EPERM,
			"%s claims to be member %llu, but shows %s", hello->name,
			(unsigned long long)hello->id,
			far_end->kind == BLX__FAR_KEY ? "the key of another"
						      : "neither its key nor the secret");
	}
	peer = blx__peer_find(peers, hello->id);
	if (peers->configured && (peer == NULL || !peer->is_member) &&
		!may_be_leader(peers, hello)) {
		return blx__error_set(refusal, BLX_ENOTMEMBER,
			"%s does not know %s as a member of the cluster", own->name, hello->name);
	}
	if (blx__peers_check_format(peers, hello, refusal) != 0) {
		return BLX_EVERSION;
	}
	if (peer == NULL) {
		return instance_check(peers, hello, refusal);
	}
	if (blx__peer_check_identity(peer, hello, refusal) != 0) {
		return refusal->code;
	}
	return peer->conn != NULL ? second_check(peer, hello, refusal) : 0;
}
