/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/rotate_step.h"

#include "core/base/assert.h"

/* The next key is on the disk. */
static enum blx__rotate_step step_of_next(const struct blx__rotate_facts *facts)
{
	PRE(facts->has_next);

	if (!blx__pins_have(&facts->accepted, &facts->next)) {
		return BLX__ROTATE_ADD;
	}
	return facts->is_known ? BLX__ROTATE_INSTALL : BLX__ROTATE_WAIT;
}

/* The configuration still accepts the key before the one in use. */
static bool has_previous(const struct blx__rotate_facts *facts)
{
	return facts->has_key && facts->accepted.count > 1 &&
	       blx__pins_have(&facts->accepted, &facts->key);
}

static enum blx__rotate_step step_of_previous(const struct blx__rotate_facts *facts)
{
	if (!facts->has_old_links) {
		return BLX__ROTATE_DROP;
	}
	return facts->is_known ? BLX__ROTATE_RENEW : BLX__ROTATE_WAIT; /* a member is away */
}

bool blx__rotate_has_begun(const struct blx__rotate_facts *facts)
{
	return facts->has_next || has_previous(facts);
}

enum blx__rotate_step blx__rotate_step_of(const struct blx__rotate_facts *facts)
{
	PRE(facts->accepted.count <= BLX__PINS_MAX);

	if (facts->has_next && facts->has_key && blx__pin_equal(&facts->key, &facts->next)) {
		return BLX__ROTATE_CLEAN; /* it is installed */
	}
	if (!facts->is_committed) {
		return BLX__ROTATE_WAIT; /* the configuration may be rolled back */
	}
	if (facts->has_next) {
		return step_of_next(facts);
	}
	if (has_previous(facts)) {
		return step_of_previous(facts);
	}
	return facts->is_wanted ? BLX__ROTATE_MAKE : BLX__ROTATE_NONE;
}

struct blx__pins blx__rotate_pins(const struct blx__rotate_facts *facts)
{
	struct blx__pins pins = {.count = 0};

	if (facts->has_key && blx__pins_have(&facts->accepted, &facts->key)) {
		pins.list[pins.count++] = facts->key;
	}
	if (facts->has_next) {
		pins.list[pins.count++] = facts->next;
	}
	POST(pins.count > 0); /* without a pin, the others would refuse this member */
	POST(pins.count <= BLX__PINS_MAX);
	return pins;
}
