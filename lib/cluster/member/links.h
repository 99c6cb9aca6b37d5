/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which members are connected to each other. A member tells all others which connections it lacks,
 * whenever that changes. So a new leader knows the links at once, and members that have all their
 * connections send nothing.
 *
 * A report holds as long as the connection on which it came. Members before version 6 send none,
 * so a link between two of them counts as present. Loop thread only.
 */
#ifndef BLX_MEMBER_LINKS_H
#define BLX_MEMBER_LINKS_H

#include "cluster/member/link_faults.h"
#include "cluster/raft/members.h"
#include "core/base/codec.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__link_report {
	uint64_t id;       /* of its sender; 0: the slot is free */
	uint64_t *missing; /* owned; ids of members */
	unsigned count;
};

/* Zeroed: no link is missing. */
struct blx__links {
	struct blx__link_report reports[BLX__MEMBERS_MAX];
	uint64_t conf_index;            /* of the configuration at the last tick */
	bool is_due;                    /* the others may lack this member's present report */
	bool has_reported;              /* they may have a report that names a missing link */
	struct blx__link_faults faults; /* of links that half work */
};

struct blx__link_view blx__links_view(struct blx__group *system);

void blx__links_finish(struct blx__links *links);

/* Call on each tick. */
void blx__links_tick(struct blx__links *links, struct blx__group *system);

/* The connection to a member was made or lost. */
void blx__links_on_link(struct blx__links *links, uint64_t id);

/* Handles a BLX__KIND_LINKS frame. */
void blx__links_on_frame(struct blx__links *links, struct blx__group *system, uint64_t from,
	struct blx__reader *reader);

/* Returns whether two different members are connected, as far as this member knows. A link that
 * drops large packets counts as missing, because it cannot replicate the log. */
bool blx__links_have(
	const struct blx__links *links, const struct blx__group *system, uint64_t a, uint64_t b);

/* Returns whether their link loses packets in either direction, as far as this member knows. */
bool blx__links_are_lossy(
	const struct blx__links *links, const struct blx__group *system, uint64_t a, uint64_t b);

#endif
