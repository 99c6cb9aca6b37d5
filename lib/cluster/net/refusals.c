/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/refusals.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

static size_t kind_of(int code)
{
	unsigned kind = code < 0 ? -(unsigned)code : 0;

	return kind < BLX__REFUSAL_KINDS ? kind : BLX__REFUSAL_KINDS - 1;
}

void blx__refusals_log(struct blx__refusals *refusals, uint64_t now_ns, const char *own,
	const char *from, int code, const char *text)
{
	size_t kind = kind_of(code);
	uint64_t warned_ns = refusals->kinds[kind].warned_ns;
	char more[64] = "";

	PRE(own != NULL && from != NULL && text != NULL);
	if (warned_ns != 0 &&
		now_ns - warned_ns < BLX__REFUSALS_LOG_MS * (uint64_t)BLX__NS_PER_MS) {
		refusals->kinds[kind].left_out++;
		return;
	}
	if (refusals->kinds[kind].left_out > 0) {
		(void)snprintf(more, sizeof more,
			" (and %" PRIu64 " more like it since the last one)",
			refusals->kinds[kind].left_out);
	}
	blx__log(BLX__LOG_WARN, "server", "%s: refused %s: %s%s", own,
		from[0] != '\0' ? from : "a connection", text, more);
	refusals->kinds[kind].warned_ns = now_ns;
	refusals->kinds[kind].left_out = 0;
}
