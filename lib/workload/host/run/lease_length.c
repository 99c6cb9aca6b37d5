/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/lease_length.h"

#include "core/base/assert.h"

static uint64_t longer(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t shorter(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* A setting that rises again waits until the record shows the pending write of a shorter length. */
static uint64_t wanted_length(struct blx__lease_length *length)
{
	if (length->recorded_ns <= length->lowering_ns) {
		length->lowering_ns = 0;
	}
	return length->lowering_ns != 0 ? shorter(length->set_ns, length->lowering_ns)
					: length->set_ns;
}

uint64_t blx__lease_length_next(struct blx__lease_length *length)
{
	return shorter(wanted_length(length), length->recorded_ns);
}

void blx__lease_length_grant(struct blx__lease_length *length, uint64_t renewed_ns)
{
	PRE(length->requested_ns != 0);
	PRE(renewed_ns >= length->renewed_ns);

	length->renewed_ns = renewed_ns;
	length->granted_ns = length->requested_ns;
	length->requested_ns = 0;
	length->until_ns = longer(length->until_ns, renewed_ns + length->granted_ns);
	length->longest_ns = longer(length->longest_ns, length->granted_ns);
}

uint64_t blx__lease_length_to_record(
	struct blx__lease_length *length, uint64_t earlier_ns, uint64_t begun_ns)
{
	uint64_t wanted_ns = wanted_length(length);
	uint64_t used_ns = longer(earlier_ns, longer(length->longest_ns, length->requested_ns));

	if (!length->has_lowered) {
		length->until_ns = longer(length->until_ns, begun_ns + earlier_ns);
	}
	if (used_ns <= wanted_ns) {
		return wanted_ns;
	}
	if (length->granted_ns == 0 || length->until_ns > length->renewed_ns + wanted_ns ||
		length->requested_ns > wanted_ns) {
		return used_ns;
	}
	POST(length->granted_ns <= wanted_ns);
	length->has_lowered = true;
	length->longest_ns = length->granted_ns;
	length->lowering_ns = wanted_ns;
	return wanted_ns;
}
