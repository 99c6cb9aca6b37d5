/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/impl.h"

#include "support/test.h"

Test(members, the_pins_include_the_certified_key_however_many_the_configuration_has)
{
	static struct blx__net net = {.has_key = true, .has_ca = true, .key = {{3}}};
	static struct blx__env env = {.net = &net};
	static struct blx__identity identity = {.id = 1};
	static struct blx__group group = {.info = {.env = &env, .identity = &identity}};
	struct blx__member member = {.id = 1, .pins.list = {{{1}}, {{2}}}};

	for (; member.pins.count <= BLX__PINS_MAX; member.pins.count++) {
		struct blx__pins pins = blx__group_pins(&group, &member);

		cr_assert(blx__pins_have(&pins, &net.key));
		cr_assert_eq(blx__pins_have(&pins, &member.pins.list[0]), member.pins.count > 0);
	}
}
