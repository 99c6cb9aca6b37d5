/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The links of the whole cluster that half work (net/quality.h), for the status and the metrics.
 *
 * Only the sender on a link can see its fault. It repeats the fault to all members for as long as
 * it sees it, and they pass it on to the receiver, which the sender may not reach. A fault expires
 * when it is not repeated, so it outlasts the lost connections that it causes. Members of a cluster
 * with sound links send nothing. Loop thread only.
 *
 * A BLX__KIND_LINK_FAULTS frame has rows of u64 from, u64 to, u32 dropped_bytes, u8 loss_percent
 * and u8 is_ipv6.
 */
#ifndef BLX_MEMBER_LINK_FAULTS_H
#define BLX_MEMBER_LINK_FAULTS_H

#include "cluster/net/quality.h"
#include "cluster/raft/members.h"
#include "core/base/codec.h"
#include "core/base/metric.h"

#include <jansson.h>

#define BLX__LINK_FAULTS_REPEAT_MS 2000
#define BLX__LINK_FAULTS_KEPT_MS   15000

/* Enough for both directions of all links of one member. Further faults are not listed. */
#define BLX__LINK_FAULTS_MAX (2 * BLX__MEMBERS_MAX)

/* The member's view of its cluster, for one call. */
struct blx__link_view {
	struct blx__peers *peers;           /* borrowed */
	const struct blx__members *members; /* borrowed */
	uint64_t own_id;
	uint64_t now_ns;
};

struct blx__link_row {
	uint64_t from;
	uint64_t to;
	struct blx__link_fault fault;
	uint64_t expires_ns;
};

/* Zeroed: all links are sound. */
struct blx__link_faults {
	struct blx__link_row *rows; /* owned; BLX__LINK_FAULTS_MAX of them, or NULL if count is 0 */
	unsigned count;
	uint64_t repeat_due_ns;
};

void blx__link_faults_finish(struct blx__link_faults *faults);

/* Call on each tick. */
void blx__link_faults_tick(struct blx__link_faults *faults, const struct blx__link_view *view);

/* Handles a BLX__KIND_LINK_FAULTS frame. */
void blx__link_faults_on_frame(struct blx__link_faults *faults, const struct blx__link_view *view,
	uint64_t sender, struct blx__reader *reader);

/* Returns the fault of a link in either direction. A black hole goes before a loss. */
struct blx__link_fault blx__link_faults_between(
	const struct blx__link_faults *faults, uint64_t a, uint64_t b);

/* Returns "link_faults" of the status. NULL: out of memory. */
json_t *blx__link_faults_json(
	const struct blx__link_faults *faults, const struct blx__link_view *view);

void blx__link_faults_metrics(const struct blx__link_faults *faults,
	const struct blx__link_view *view, struct blx__metrics *out);

#endif
