/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first frame of each side: u8 which, then a hello (even) or a welcome. What can be read must
 * be the same after it is written and read again.
 */
#include "targets.h"

#include "core/base/codec.h"
#include "core/rpc/hello.h"

#include <string.h>

static bool hello_equal(const struct blx__hello *a, const struct blx__hello *b)
{
	return a->major == b->major && a->minor == b->minor && a->role == b->role &&
	       memcmp(a->cluster_id, b->cluster_id, sizeof a->cluster_id) == 0 && a->id == b->id &&
	       a->instance == b->instance && a->incarnation == b->incarnation &&
	       a->time_ms == b->time_ms && a->format == b->format && a->features == b->features &&
	       strcmp(a->name, b->name) == 0;
}

static void run_hello(const uint8_t *data, size_t len)
{
	struct blx__hello hello;
	struct blx__hello again;
	struct blx__buf buf;

	if (blx__hello_get(data, len, &hello) != 0) {
		return;
	}
	blx__buf_init(&buf);
	blx__hello_put(&buf, &hello);
	FUZZ_HOLDS(blx__hello_get(buf.data, buf.len, &again) == 0 && hello_equal(&hello, &again));
	blx__buf_finish(&buf);
}

static void run_welcome(const uint8_t *data, size_t len)
{
	struct blx__welcome welcome;
	struct blx__welcome again;
	struct blx__buf buf;

	if (blx__welcome_get(data, len, &welcome) != 0) {
		return;
	}
	blx__buf_init(&buf);
	blx__welcome_put(&buf, &welcome);
	FUZZ_HOLDS(blx__welcome_get(buf.data, buf.len, &again) == 0 && welcome.code == again.code &&
		   strcmp(welcome.text, again.text) == 0 &&
		   hello_equal(&welcome.hello, &again.hello));
	blx__buf_finish(&buf);
}

static void run(const uint8_t *data, size_t len)
{
	if (len == 0) {
		return;
	}
	if (data[0] % 2 == 0) {
		run_hello(data + 1, len - 1);
	} else {
		run_welcome(data + 1, len - 1);
	}
}

static void seed(void)
{
	static const char *const names[] = {"member", "client", "joiner"};
	struct blx__welcome welcome = {.hello = {.major = BLX__HELLO_MAJOR,
					       .minor = BLX__HELLO_MINOR,
					       .cluster_id = "sixteen letters",
					       .id = 7,
					       .instance = 8,
					       .incarnation = 9,
					       .time_ms = INT64_C(1700000000000),
					       .format = 1,
					       .name = "n7"}};
	struct blx__buf buf;
	uint8_t role;

	blx__buf_init(&buf);
	for (role = BLX__ROLE_MEMBER; role <= BLX__ROLE_JOINER; role++) {
		welcome.hello.role = role;
		blx__put_u8(&buf, 0);
		blx__hello_put(&buf, &welcome.hello);
		fuzz_seed_buf(names[role - 1], &buf);
	}
	blx__put_u8(&buf, 1);
	blx__welcome_put(&buf, &welcome);
	fuzz_seed_buf("welcome", &buf);
	welcome.code = BLX_EPERM;
	(void)strcpy(welcome.text, "n7 is no member of this cluster");
	blx__put_u8(&buf, 1);
	blx__welcome_put(&buf, &welcome);
	fuzz_seed_buf("refusal", &buf);
	blx__buf_finish(&buf);
}

const struct fuzz_target fuzz_hello = {.name = "hello", .run = run, .seed = seed, .len_max = 1024};
