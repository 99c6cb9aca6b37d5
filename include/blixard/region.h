/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Regions: a cluster that follows another one, and takes over when that is lost.
 *
 * A follower applies the transactions of its source in order, a little later. It always shows a
 * state that the source has had, and its values have the revisions that they have there. Its own
 * revisions, as in the events of watches, are different. Reads, watches, views and SQL work. Writes
 * fail with BLX_EREADONLY. No lease expires there, and no service starts.
 *
 * In a follower or a demoted cluster, BLX_READ_LINEARIZABLE, max_age_ms and age_ms refer only to
 * that cluster's own leader. Such a read may lack writes of the primary, however old they are; see
 * lag_ms of blx_region_status().
 *
 * Each cluster keeps its own members, and its own values below /:nodes, /:capacity, /:reservations,
 * /:tokens, /:clients, /:pairs, /:zones and /:config, except for acl.enabled. All other values are
 * replicated. The sessions of clients are not: a write that is repeated in another cluster may be
 * applied twice.
 *
 * Each promotion begins an epoch. A primary that learns of a higher epoch is demoted.
 *
 * All functions block, and are safe from any thread. With access rules, all but
 * blx_region_status() are for administrators. timeout_ms 0 means BLX_TIMEOUT_DEFAULT_MS.
 */
#ifndef BLIXARD_REGION_H
#define BLIXARD_REGION_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_REGION_ADDRESSES_LEN_MAX 1023

enum blx_region_flags {
	BLX_REGION_FORCE = 1,    /* for blx_region_promote() */
	BLX_REGION_DISCARD = 2,  /* for blx_region_follow() */
	BLX_REGION_ONLY_PAIR = 4 /* likewise: use the token, but do not follow */
};

/*
 * Makes the cluster a follower, or gives a follower another source. The call returns when the order
 * is stored; see blx_region_status() for what follows. addresses is one of these:
 *
 *	a token               of the source: blx_token_create() with BLX_TOKEN_REGION. This process
 *	                      connects to the source, and pairs both clusters. It may repeat that.
 *	cluster:ID            a paired cluster, wherever its voters are
 *	tls://HOST:PORT,...   a paired cluster, only at these addresses
 *	unix:PATH,...         a cluster on the hosts of this one, which runs as the same user
 *
 * Each cluster lists its pairs below /:pairs. To delete one there ends the pairing.
 *
 * If the cluster has writes that the source lacks, it keeps its data and stops in the state
 * "diverged". See blx_region_diff() and blx_region_accept(). BLX_REGION_DISCARD drops them unseen.
 *
 * BLX_ECONFLICT: the cluster is a primary, and has data; demote it first.
 */
BLX_API int blx_region_follow(blx_client *client, const char *addresses, uint32_t flags,
	uint32_t timeout_ms, blx_error *error);

/* Stop and continue to apply the source's changes. Both give up a switchover that is under way.
 * BLX_ECONFLICT: the cluster is no follower. */
BLX_API int blx_region_pause(blx_client *client, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_region_resume(blx_client *client, uint32_t timeout_ms, blx_error *error);

/*
 * Makes the cluster the primary. Its revisions jump ahead, leases begin again with their full time,
 * and services lose their owners as after a recovery. Succeeds if it is the primary already.
 *
 * Without flags this is a planned switchover, which loses nothing: the source is demoted, and the
 * follower takes the rest of its changes. BLX_ETIMEOUT: the switchover goes on.
 *
 * BLX_REGION_FORCE does not wait for the source. What the follower has not got stays there. The
 * source may take writes for as long as the state of this cluster is "fencing".
 */
BLX_API int blx_region_promote(
	blx_client *client, uint32_t flags, uint32_t timeout_ms, blx_error *error);

/*
 * Makes a primary refuse writes. It still feeds its followers. Its shards move back to group 0, and
 * out again after a promotion. Succeeds when no group can take a write, also if the cluster was no
 * primary before.
 *
 * BLX_ETIMEOUT, BLX_ENOQUORUM: the demotion may go on. The message and "unfenced_groups" in the
 * status name the groups that may still take writes. The call is idempotent.
 */
BLX_API int blx_region_demote(blx_client *client, uint32_t timeout_ms, blx_error *error);

/*
 * Returns the status as JSON text, from the leader. Free it with blx_free().
 *
 *	{"cluster": ID, "role": "follower", "state": "streaming", "epoch": 1, "primary": ID,
 *	 "source": "unix:/run/a", "fork": null,
 *	 "position": {"cluster": ID, "epoch": 1, "revision": 7, "cut": false},
 *	 "lag_revisions": 0, "lag_ms": 90, "bytes_per_s": 4096, "unfenced_groups": [],
 *	 "error": null}
 *
 *	role      states
 *	primary   writable; fencing: writable, and the old primary may be, too;
 *	          conflict: writable, and so is another cluster of the same epoch
 *	demoted   folding: its shards move back, and unfenced_groups may take writes; read-only
 *	follower  folding, connecting, installing, streaming, paused, diverged, promoting
 *
 * epoch is the highest that the cluster knows, and primary is the cluster of that epoch. position
 * is what a follower has applied, and fork is what it had at its last promotion. "cut" means that
 * the source has shards. The follower has all that the source had lag_ms ago; without writes that
 * goes up to half a second. Lags are null if unknown. error is why the last call to the other
 * cluster has failed, or what the state "folding" waits for.
 */
BLX_API int blx_region_status(
	blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error);

/*
 * Lists the writes that blx_region_accept() would drop, as JSON text. Free it with blx_free().
 *
 *	{"lost": [{"path": "/a", "removed": false, "revision": 9, "value": "x",
 *		   "conditional": false, "superseded": false, "uncertain": false,
 *		   "source_revision": 0}],
 *	 "kept": [{"path": "/aa", "revision": 10}], "exact": true, "next": "/b"}
 *
 * "removed" marks a removal that is lost. A value that is no text is in "value_hex". "conditional"
 * marks a value with conditions, and "superseded" a path that the source has changed since its
 * promotion. source_revision is that of the source's value; 0: it has none. "kept" lists writes
 * after the fork whose values the source has, too. Of several writes to a path only the last shows.
 *
 * The list begins at path, or with NULL at the first one. Call again with "next" until that is
 * null. "exact" is false if the clusters have no common past, or if the state at which they parted
 * is not fully known; docs/operate/regions.md lists these cases. Where either cluster may have
 * changed a path, its line is both "uncertain" and "superseded".
 *
 * BLX_ECONFLICT: the state is not "diverged".
 */
BLX_API int blx_region_diff(blx_client *client, const char *path, uint32_t timeout_ms,
	char **ret_json, blx_error *error);

/* Drops these writes, and follows on. BLX_ECONFLICT: the state is not "diverged". */
BLX_API int blx_region_accept(blx_client *client, uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
