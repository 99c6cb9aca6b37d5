/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/attestation.h"

#include <stddef.h>

void blx__attestation_update(
	struct blx__attestation *attestation, const struct blx__evidence *evidence)
{
	for (size_t i = 0; i < sizeof attestation->covered.bits; i++) {
		unsigned enters = evidence->has_lease ? ~(unsigned)evidence->open.bits[i] : 0;
		unsigned holds =
			evidence->is_watching
				? evidence->current.bits[i] & ~(unsigned)evidence->overdue.bits[i]
				: 0;

		attestation->covered.bits[i] =
			(uint8_t)((attestation->covered.bits[i] | enters) & holds);
	}
}

unsigned blx__attestation_find_gap(
	const struct blx__attestation *attestation, const struct blx__group_set *groups)
{
	for (unsigned i = 0; i < sizeof groups->bits; i++) {
		unsigned missing = groups->bits[i] & ~(unsigned)attestation->covered.bits[i];

		if (missing != 0) {
			return 8 * i + (unsigned)__builtin_ctz(missing);
		}
	}
	return BLX__GROUPS_MAX;
}

void blx__attestation_gap_follow(struct blx__attestation_gap *gap,
	const struct blx__attestation *attestation, const struct blx__group_set *groups,
	uint64_t now_ns)
{
	unsigned group = blx__attestation_find_gap(attestation, groups);

	if (group == BLX__GROUPS_MAX) {
		*gap = (struct blx__attestation_gap){.since_ns = 0};
		return;
	}
	gap->since_ns = gap->since_ns != 0 ? gap->since_ns : now_ns;
	gap->group = group;
}
