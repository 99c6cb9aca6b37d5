/* SPDX-License-Identifier: Apache-2.0 */
/* Requests that a member itself sends to a certain group, wherever that is. Loop thread only. */
#ifndef BLX_SHARD_ERRAND_H
#define BLX_SHARD_ERRAND_H

#include "store/machine/command.h"
#include "store/machine/shard/ledger_command.h"
#include "store/request/request.h"

struct blx__group;

/* Called once, never inside the call that started the errand. Besides the usual errors, the code
 * may be one of base/groups.h. */
typedef void (*blx__errand_cb)(const struct blx__response *response, void *data, uint64_t tag);

struct blx__errand_opts {
	/* The group on whose behalf it is sent. That is not freed before cb was called. */
	struct blx__group *owner;
	unsigned group;
	uint32_t timeout_ms; /* 0: the default */
	bool here_only;      /* fail unless this member leads the group */
	/* Send it again after each temporary failure, as long as the group exists and this member
	 * runs. Only for an idempotent request without cb. */
	bool repeats;
	const struct blx__subject
		*subject; /* copied; NULL: the member, or with here_only the system */
	const struct blx__command *write; /* for its session; NULL: none */
	blx__errand_cb cb;                /* NULL: nobody needs the answer */
	void *data;
	uint64_t tag;
};

/* Sends a request. Frees body. Returns false if cb will not be called: the member is stopping, or
 * out of memory. */
bool blx__errand_start(const struct blx__errand_opts *opts, uint8_t op, struct blx__buf *body);

/* The same for a command of the ledger. */
bool blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command);

#endif
