/* SPDX-License-Identifier: Apache-2.0 */
/* Reads of keys that are in several groups: in this process, and by the socket. */
#include "one.h"
#include "support/test.h"

#include <string.h>

static struct one one;

static void begin(void)
{
	one_init(&one, false);
}

static void end(void)
{
	one_finish(&one);
}

Test(shard_read, a_value_follows_its_slot_out_and_back, .init = begin, .fini = end)
{
	char path[ONE_PATH_SIZE];
	blx_value *value;

	one_shard(&one, "/s", "1,2");
	(void)one_put(&one, one_path_in(&one, "/s", 2, 0, path), "v");

	one_shard(&one, "/s", NULL);

	cr_assert_eq(one_group_of(&one, path), 0);
	cr_assert_eq(blx_get(one.client, path, NULL, &value, NULL, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(memcmp(blx_value_data(value), "v", 1), 0);
	blx_value_free(value);
}
