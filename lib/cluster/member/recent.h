/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What some counters were up to ten minutes ago. Prometheus computes rates itself, but "blixard
 * doctor" sees one scrape only, and must not report last week's slow disk. Pure.
 */
#ifndef BLX_NODE_RECENT_H
#define BLX_NODE_RECENT_H

#include "core/base/metric.h"

#define BLX__RECENT_MINUTES 10

struct blx__moment {
	uint64_t at_ns;
	struct blx__histogram syncs;
	uint64_t leader_changes;
	uint64_t limited;
	uint64_t free_bytes;
};

/* All zero is an empty one. */
struct blx__recent {
	struct blx__moment moments[BLX__RECENT_MINUTES]; /* a ring */
	uint64_t count;                                  /* of all that were ever kept */
};

/* Keeps the moment if the last one is a minute old. */
void blx__recent_note(struct blx__recent *recent, const struct blx__moment *now);
void blx__recent_metrics(
	const struct blx__recent *recent, const struct blx__moment *now, struct blx__metrics *out);

#endif
