/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/voters.h"

#include "cluster/raft/conf.h"
#include "cluster/raft/heap.h"
#include "core/base/assert.h"

int blx__voters_decode(const void *data, size_t len, struct blx__voters *ret_voters)
{
	struct raft_configuration conf;
	unsigned i;
	int rv;

	blx__raft_heap_set();
	rv = blx__conf_decode(data, len, &conf);
	if (rv != 0) {
		return rv;
	}
	INVARIANT(conf.n <= BLX__MEMBERS_MAX);
	ret_voters->count = 0;
	for (i = 0; i < conf.n; i++) {
		if (conf.servers[i].role == RAFT_VOTER) {
			ret_voters->ids[ret_voters->count++] = conf.servers[i].id;
		}
	}
	ret_voters->total = ret_voters->count;
	for (i = 0; i < conf.n; i++) {
		if (conf.servers[i].role != RAFT_VOTER) {
			ret_voters->ids[ret_voters->total++] = conf.servers[i].id;
		}
	}
	raft_configuration_close(&conf);
	return 0;
}
