/* SPDX-License-Identifier: Apache-2.0 */
/* Logs who asked this member for what. Loop thread only. */
#ifndef BLX_MEMBER_AUDIT_H
#define BLX_MEMBER_AUDIT_H

#include "store/request/request.h"

#include <stdint.h>

struct blx__group;

#define BLX__LOG_LIMIT_LINES 64

/* Limits one kind of lines to BLX__LOG_LIMIT_LINES a minute. */
struct blx__log_limit {
	uint64_t since_ns; /* start of the current minute */
	unsigned told;     /* lines logged in this minute */
	uint64_t left_out; /* lines left out since the last one logged */
};

/* Returns false if this minute's limit is reached. Logs how many lines were left out before. */
bool blx__log_limit_allows(struct blx__log_limit *limit, const struct blx__group *group);

struct blx__audit {
	struct blx__group *group; /* borrowed */
	struct blx__log_limit asked;
	struct blx__log_limit refused; /* a limit of its own, so refusals hide no changes */
};

/* Logs a client's request that this member accepted, and its result, with fields for the audit.
 * Covers membership changes, writes to cluster records, saved snapshots, and all requests that were
 * refused because of missing rights. */
void blx__audit_request(struct blx__audit *audit, const struct blx__request *request,
	const struct blx__response *response);

#endif
