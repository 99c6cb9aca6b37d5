/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the paired clusters informed of the addresses and keys of this cluster's voters.
 *
 * Each voter greets each pair after its start, and after each change of the voters, until the
 * leader there has stored the list. So a single voter whose key is still known introduces all
 * others. A list replaces only an older one. Nothing is sent while nothing changes. Each pair has
 * a link of its own, so one that does not answer delays no other. Loop thread only.
 */
#ifndef BLX_REGION_GREETER_H
#define BLX_REGION_GREETER_H

#include "cluster/group/membership/pairs.h"
#include "cluster/region/link.h"
#include "store/request/request.h"

struct blx__greeter {
	struct blx__group *system; /* borrowed */
	struct blx__holder holder;
	struct blx__list storing; /* greetings of others, whose write is under way */
	struct blx__greeting {
		uint8_t id[BLX__CLUSTER_ID_LEN];
		uint32_t sum; /* of the own voters, and of the pair's token */
		bool is_stored;
		unsigned failures;
		uint64_t since_ns;
		uint64_t retry_ns;
		struct blx__link link;
	} greetings[BLX__PAIRS_MAX];
	unsigned count;
	uint64_t tree_hash; /* of the store, when the greetings were made from it */
	uint32_t own_sum;   /* of the own voters then */
	uint64_t parsed_ns; /* they are parsed again after a while, in case memory was short */
	bool is_stopped;
};

void blx__greeter_init(struct blx__greeter *greeter, struct blx__group *system);
void blx__greeter_stop(struct blx__greeter *greeter);
bool blx__greeter_idle(const struct blx__greeter *greeter);
void blx__greeter_finish(struct blx__greeter *greeter);
void blx__greeter_tick(struct blx__greeter *greeter);

/* Returns whether the voters have just changed, and a pair has not stored that. A member must not
 * show a new key before. A pair that does not answer counts for some seconds only. */
bool blx__greeter_is_behind(struct blx__greeter *greeter);

/* Leader only: takes over a BLX__OP_REGION_GREET request. */
void blx__greeter_hear(struct blx__greeter *greeter, struct blx__request *request);

#endif
