/* SPDX-License-Identifier: Apache-2.0 */
/* Records the data directories of the other members (known.h). */
#include "cluster/net/peers_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"

/* The member's instance was saved, or could not be. Then continues to read from it, or closes
 * the connection. */
static void on_known(uint64_t id, int status, void *data)
{
	struct blx__peers *peers = data;
	struct peer *peer = blx__peer_find(peers, id);

	if (status != 0) {
		blx__log(BLX__LOG_ERROR, "peers", "%s: remember member %llu: %s",
			peers->opts.identity->name, (unsigned long long)id, blx_strerror(status));
	}
	if (peer == NULL) {
		return;
	}
	peer->unproven = false;
	if (status != 0) {
		peer->instance = 0;
	}
	if (peer->conn == NULL) {
		return;
	}
	if (status != 0) {
		blx__conn_close(peer->conn);
	} else {
		blx__conn_pause(peer->conn, false);
	}
}

void blx__peer_prove(struct peer *peer)
{
	struct blx__peers *peers = peer->peers;
	struct blx__known *known = peers->opts.known;

	PRE(peer->conn != NULL);
	PRE(peer->instance != 0); /* instance_check() has refused the others */

	if (known != NULL && !peer->unproven && blx__known_instance(known, peer->id) == 0) {
		peer->unproven = true;
		if (blx__known_add(known, peer->id, peer->instance, on_known, peers) != 0) {
			peer->unproven = false;
			blx__conn_close(peer->conn); /* out of memory; the member connects again */
			return;
		}
	}
	if (peer->unproven) {
		blx__conn_pause(peer->conn, true);
	}
}
