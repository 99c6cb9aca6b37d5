/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes a command of machine/region/region.h in the name of the leader. Loop thread only. */
#ifndef BLX_REGION_PROPOSE_H
#define BLX_REGION_PROPOSE_H

#include "cluster/shard/errand.h"
#include "store/machine/region/region.h"

/* Returns false if cb will not be called, as blx__errand_start() does. */
static inline bool blx__region_propose(struct blx__group *group,
	const struct blx__region_command *command, blx__errand_cb cb, void *data, uint64_t tag)
{
	struct blx__errand_opts opts = {
		.owner = group, .here_only = true, .cb = cb, .data = data, .tag = tag};
	struct blx__ledger_command outer = {.verb = BLX__VERB_REGION};
	struct blx__buf bytes = {0};
	bool has_begun;

	blx__region_command_put(&bytes, command);
	outer.bytes = (struct blx__span){bytes.data, bytes.len};
	has_begun = blx__buf_ok(&bytes) && blx__errand_command(&opts, &outer);
	blx__buf_finish(&bytes);
	return has_begun;
}

#endif
