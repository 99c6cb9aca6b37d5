/* SPDX-License-Identifier: Apache-2.0 */
/* A member that runs gets a new key, or finishes what an earlier run has begun. */
#include "cluster/member/rotation.h"

#include "core/os/private_file.h"
#include "core/os/tls/next_key.h"
#include "one_fixture.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static const struct blx__files *const files = &blx__files_posix;

#define ROTATION_TEST(name) Test(rotation, name, .init = begin, .fini = end, .timeout = 120)

/* Replaces the key, or waits for the end of that. The member must then use the key that the call
 * returned, and nothing else may be left. */
static void rotate(char ret_pin[BLX_PIN_SIZE])
{
	char used[BLX_PIN_SIZE];
	struct blx__pin next;

	cr_assert_eq(blx_member_rotate_key(one.client, ret_pin, ONE_LONG_MS, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(blx_node_key(one.data_dir, used, &one.error), 0);
	cr_assert_str_eq(used, ret_pin);
	cr_assert_eq(blx__next_key_pin(files, one.data_dir, &next, NULL), BLX_ENOENT);
}

static void restart(void)
{
	one_start(&one);
	one.client = blx_node_client(one.node);
	cr_assert_eq(blx_ready_wait(one.client, ONE_LONG_MS, &one.error), 0);
}

/* Returns whether the configuration accepts this key and no other. */
static bool is_accepted_alone(const char *pin)
{
	char want[BLX_PIN_SIZE + 16];
	char *status = NULL;
	bool is;

	(void)snprintf(want, sizeof want, "\"pins\":[\"%s\"]", pin);
	cr_assert_eq(blx_status(one.client, ONE_LONG_MS, &status, &one.error), 0);
	is = strstr(status, want) != NULL;
	blx_free(status);
	return is;
}

ROTATION_TEST(each_call_makes_another_key)
{
	char pins[3][BLX_PIN_SIZE];

	cr_assert_eq(blx_node_key(one.data_dir, pins[0], &one.error), 0);
	rotate(pins[1]);
	rotate(pins[2]);
	cr_assert_str_neq(pins[0], pins[1]);
	cr_assert_str_neq(pins[1], pins[2]);
	cr_assert(is_accepted_alone(pins[2]));

	one_stop(&one);
	restart();
	cr_assert(is_accepted_alone(pins[2]));
}

ROTATION_TEST(next_key_of_an_earlier_run_is_used_without_a_call)
{
	char pin[BLX__PIN_TEXT_SIZE];
	struct blx__pin next;

	one_stop(&one);
	cr_assert_eq(blx__next_key_make(files, one.data_dir, &next, &one.error), 0);
	restart();

	(void)blx__pin_text(&next, pin);
	while (!is_accepted_alone(pin)) { /* the test has a timeout */
	}
}

ROTATION_TEST(damaged_next_key_is_replaced)
{
	char pin[BLX_PIN_SIZE];

	one_stop(&one);
	cr_assert_eq(
		blx__private_write(files, one.data_dir, BLX__NEXT_KEY_FILE, "nothing", &one.error),
		0);
	restart();
	rotate(pin);
	cr_assert(is_accepted_alone(pin));
}

ROTATION_TEST(key_from_elsewhere_stays)
{
	char dir[160];
	char pin[BLX_PIN_SIZE];
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	one_stop(&one);
	(void)snprintf(dir, sizeof dir, "%s", dirs_path(&one.dirs, "tls"));
	cr_assert_eq(blx_node_key(dir, pin, &one.error), 0, "%s", one.error.message);
	opts.data_dir = one.data_dir;
	opts.tls_dir = dir;
	opts.election_timeout_ms = one.election_timeout_ms;
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_start(one.node, &one.error), 0);
	one.client = blx_node_client(one.node);

	cr_assert_eq(blx_member_rotate_key(one.client, pin, ONE_LONG_MS, &one.error), BLX_EINVAL);
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_not_null(strstr(one.error.message, "rename it"), "%s", one.error.message);
}
