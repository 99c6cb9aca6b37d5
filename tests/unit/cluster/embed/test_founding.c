/* SPDX-License-Identifier: Apache-2.0 */
/* How the founders of a cluster get their keys and their directories. */
#include "support/test.h"

#include "cluster/net/identity.h"
#include "core/os/private_file.h"
#include "core/os/tls/keys.h"
#include "support/dirs.h"
#include "support/scratch.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct dirs dirs;
static blx_error error;

static void begin(void)
{
	dirs_init(&dirs);
	blx_error_init(&error);
}

static void end(void)
{
	dirs_finish(&dirs);
}

static const char *path(const char *name)
{
	return dirs_path(&dirs, name);
}

static int init(const char *name, const blx_member *members, size_t count, uint32_t flags)
{
	blx_init_opts opts = BLX_INIT_OPTS_INIT;

	opts.data_dir = path(name);
	opts.name = name;
	opts.members = members;
	opts.members_count = count;
	opts.flags = flags;
	return blx_cluster_init(&opts, &error);
}

static int init_from(const char *name, const char *bundle)
{
	blx_init_opts opts = BLX_INIT_OPTS_INIT;
	char from[160];

	(void)snprintf(from, sizeof from, "%s", path(bundle));
	opts.data_dir = path(name);
	opts.from = from;
	return blx_cluster_init(&opts, &error);
}

static struct blx__identity identity_of(const char *name)
{
	struct blx__identity identity;

	cr_assert_eq(blx__identity_read(dirs.env.files, path(name), &identity, &error), 0, "%s",
		error.message);
	return identity;
}

static bool has_secret(const char *name)
{
	uint8_t secret[BLX__SECRET_LEN];

	return blx__secret_read(dirs.env.files, path(name), secret, NULL) == 0;
}

static bool has_key(const char *name)
{
	struct blx__pin pin;

	return blx__keypair_pin(dirs.env.files, path(name), &pin, NULL) == 0;
}

Test(founding, a_sole_founder_gets_a_key, .init = begin, .fini = end)
{
	static const blx_member sole = {.name = "a", .address = "127.0.0.1:1"};

	cr_assert_eq(init("a", &sole, 1, 0), 0, "%s", error.message);
	cr_assert(has_key("a") && has_secret("a"));
	cr_assert_eq(init("a", &sole, 1, 0), BLX_EINUSE);
	cr_assert_eq(init("b", &sole, 1, 0), BLX_EINVAL, "it is not among the members");
}

Test(founding, only_with_the_flag_it_has_none, .init = begin, .fini = end)
{
	static const blx_member two[] = {{"a", "127.0.0.1:1"}, {"b", "127.0.0.1:2"}};

	cr_assert_eq(init("a", two, 2, 0), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "no pin of member a"), "%s", error.message);
	cr_assert_eq(init("a", two, 1, BLX_NODE_INSECURE_TRANSPORT), 0, "%s", error.message);
	cr_assert_not(has_key("a"));
	cr_assert(has_secret("a"), "others need it to join");
	cr_assert_eq(init("b", two, 2, BLX_NODE_SERVICES), BLX_EINVAL);
}

/* Everybody can know a list. */
Test(founding, several_without_keys_need_more_than_a_list, .init = begin, .fini = end)
{
	static const blx_member two[] = {{"a", "127.0.0.1:1"}, {"b", "127.0.0.1:2"}};

	cr_assert_eq(init("a", two, 2, BLX_NODE_INSECURE_TRANSPORT), BLX_EINVAL);
	cr_assert_not_null(
		strstr(error.message, "--bundle DIR --insecure-transport"), "%s", error.message);
	cr_assert_neq(access(path("a"), F_OK), 0, "nothing was made");
}

Test(founding, several_without_a_secret_must_say_so, .init = begin, .fini = end)
{
	static const blx_member two[] = {{"a", "127.0.0.1:1"}, {"b", "127.0.0.1:2"}};
	struct blx__identity a;
	struct blx__identity b;

	cr_assert_eq(init("a", two, 2, BLX_INIT_NO_SECRET), 0, "%s", error.message);
	cr_assert_eq(init("b", two, 2, BLX_INIT_NO_SECRET), 0, "%s", error.message);
	cr_assert_not(has_key("a") || has_secret("a"));
	a = identity_of("a");
	b = identity_of("b");
	cr_assert_arr_eq(a.cluster_id, b.cluster_id, sizeof a.cluster_id);
	cr_assert_eq(init("a", two, 2, BLX_INIT_NO_SECRET), BLX_EINUSE);
}

Test(founding, a_bundle_without_keys_has_the_secret, .init = begin, .fini = end)
{
	static const blx_member two[] = {{"a", "127.0.0.1:1"}, {"b", "127.0.0.1:2"}};
	blx_bundle_opts opts = BLX_BUNDLE_OPTS_INIT;

	opts.dir = dirs.root;
	opts.members = two;
	opts.members_count = 2;
	opts.flags = BLX_NODE_SERVICES;
	cr_assert_eq(blx_cluster_bundle(&opts, &error), BLX_EINVAL);
	opts.flags = BLX_NODE_INSECURE_TRANSPORT;
	cr_assert_eq(blx_cluster_bundle(&opts, &error), 0, "%s", error.message);
	cr_assert_eq(init_from("a", "a.bundle"), 0, "%s", error.message);
	cr_assert_not(has_key("a"));
	cr_assert(has_secret("a"));
}

Test(founding, several_founders_need_the_keys_of_their_pins, .init = begin, .fini = end)
{
	char pins[2][BLX_PIN_SIZE];
	blx_member two[] = {{"a", "127.0.0.1:1", pins[0]}, {"b", "127.0.0.1:2", pins[1]}};
	struct blx__identity a;
	struct blx__identity b;

	cr_assert_eq(blx_node_key(path("a"), pins[0], &error), 0, "%s", error.message);
	cr_assert_eq(blx_node_key(path("b"), pins[1], &error), 0, "%s", error.message);
	cr_assert_eq(init("a", two, 2, 0), 0, "%s", error.message);
	cr_assert_eq(init("b", two, 2, 0), 0, "%s", error.message);
	a = identity_of("a");
	b = identity_of("b");
	cr_assert_arr_eq(a.cluster_id, b.cluster_id, sizeof a.cluster_id);

	two[0].pin = pins[1];
	cr_assert_eq(blx_node_key(path("c"), pins[0], &error), 0);
	two[0].name = "c";
	cr_assert_eq(init("c", two, 2, 0), BLX_EINVAL, "the pin is of another key");
	two[0].pin = "short";
	cr_assert_eq(init("c", two, 2, 0), BLX_EINVAL);
}

Test(founding, a_bundle_has_all_that_a_founder_needs, .init = begin, .fini = end)
{
	static const blx_member two[] = {{"a", "127.0.0.1:1"}, {"b", "127.0.0.1:2"}};
	blx_bundle_opts opts = BLX_BUNDLE_OPTS_INIT;
	struct blx__identity a;
	struct blx__identity b;

	opts.dir = dirs.root;
	opts.members = two;
	opts.members_count = 2;
	cr_assert_eq(blx_cluster_bundle(&opts, &error), 0, "%s", error.message);
	cr_assert_eq(init_from("a", "a.bundle"), 0, "%s", error.message);
	cr_assert_eq(init_from("b", "b.bundle"), 0, "%s", error.message);
	cr_assert(has_key("a") && has_secret("a"));
	cr_assert_neq(access(path("a.bundle"), F_OK), 0, "no second copy of the key is left");
	cr_assert_eq(init_from("a", "a.bundle"), BLX_EINUSE, "%s", error.message);
	a = identity_of("a");
	b = identity_of("b");
	cr_assert_arr_eq(a.cluster_id, b.cluster_id, sizeof a.cluster_id);
	cr_assert_eq(b.id, 2);
}

/* The key of a member that runs must not be lost to a second founding. */
Test(founding, a_bundle_does_not_replace_a_member, .init = begin, .fini = end)
{
	static const blx_member sole = {.name = "a", .address = "127.0.0.1:1"};
	blx_bundle_opts opts = BLX_BUNDLE_OPTS_INIT;
	struct blx__pin before;
	struct blx__pin after;

	cr_assert_eq(init("a", &sole, 1, 0), 0);
	cr_assert_eq(blx__keypair_pin(dirs.env.files, path("a"), &before, NULL), 0);
	opts.dir = dirs.root;
	opts.members = &sole;
	opts.members_count = 1;
	cr_assert_eq(blx_cluster_bundle(&opts, &error), 0);
	cr_assert_eq(init_from("a", "a.bundle"), BLX_EINUSE);
	cr_assert_eq(blx__keypair_pin(dirs.env.files, path("a"), &after, NULL), 0);
	cr_assert(blx__pin_equal(&before, &after));
	cr_assert_eq(access(path("a.bundle"), F_OK), 0);
}

/* Returns the member of the directory, and removes all of it but the key and the secret. */
static struct blx__identity lose(const char *name)
{
	static const char *const lost[] = {"member.json", "wal", "snapshots"};
	struct blx__identity identity = identity_of(name);
	char file[64];

	for (size_t i = 0; i < sizeof lost / sizeof lost[0]; i++) {
		(void)snprintf(file, sizeof file, "%s/%s", name, lost[i]);
		cr_assert_eq(scratch_remove(path(file)), 0);
	}
	return identity;
}

static bool is_same_cluster(struct blx__identity one, struct blx__identity other)
{
	return memcmp(one.cluster_id, other.cluster_id, sizeof one.cluster_id) == 0;
}

Test(founding, a_sole_founder_never_repeats_an_id, .init = begin, .fini = end)
{
	static const uint32_t flags[] = {BLX_INIT_NO_SECRET, BLX_NODE_INSECURE_TRANSPORT, 0, 0};
	blx_member sole = {.name = "a", .address = "127.0.0.1:1"};
	char pin[BLX_PIN_SIZE];

	for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
		struct blx__identity first;

		cr_assert_eq(init("a", &sole, 1, flags[i]), 0, "%s", error.message);
		first = lose("a");
		cr_assert_eq(init("a", &sole, 1, flags[i]), 0, "%s", error.message);
		cr_assert_not(is_same_cluster(first, lose("a")), "round %zu", i);
		if (flags[i] == 0) {
			cr_assert_eq(blx_node_key(path("a"), pin, &error), 0);
			sole.pin = pin;
		}
	}
}

/* Returns the member that a new set of bundles makes of a. A copy of its bundle stays as "copy". */
static struct blx__identity found_by_new_bundles(size_t count, uint32_t flags)
{
	static const blx_member two[] = {{"a", "127.0.0.1:1"}, {"b", "127.0.0.1:2"}};
	blx_bundle_opts opts = {sizeof opts, dirs.root, NULL, two, count, flags};
	char copy[160];

	(void)snprintf(copy, sizeof copy, "%s", path("copy"));
	(void)unlink(copy);
	cr_assert_eq(blx_cluster_bundle(&opts, &error), 0, "%s", error.message);
	cr_assert_eq(link(path("a.bundle"), copy), 0);
	cr_assert_eq(init_from("a", "a.bundle"), 0, "%s", error.message);
	if (count > 1) {
		struct blx__identity a = identity_of("a");

		cr_assert_eq(init_from("b", "b.bundle"), 0, "%s", error.message);
		cr_assert(is_same_cluster(a, lose("b")));
	}
	return lose("a");
}

Test(founding, only_several_founders_of_one_set_of_bundles_share_an_id, .init = begin, .fini = end)
{
	static const uint32_t flags[] = {BLX_NODE_INSECURE_TRANSPORT, 0};

	for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
		for (size_t count = 1; count <= 2; count++) {
			struct blx__identity first = found_by_new_bundles(count, flags[i]);
			struct blx__identity second = found_by_new_bundles(count, flags[i]);

			cr_assert_not(is_same_cluster(first, second));
			cr_assert_eq(init_from("a", "copy"), 0, "%s", error.message);
			cr_assert_eq(is_same_cluster(second, lose("a")), count > 1);
		}
	}
}

/* Other founders may have used their bundles before an upgrade. The id is that of release 0.3. */
Test(founding, bundles_of_earlier_releases_give_the_same_id, .init = begin, .fini = end)
{
	static const char bundle[] =
		"{\"format\":1,\"cluster\":\"blixard\",\"name\":\"a\",\"members\":["
		"{\"name\":\"a\",\"address\":\"127.0.0.1:1\"},"
		"{\"name\":\"b\",\"address\":\"127.0.0.1:2\"}],"
		"\"secret\":\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}";
	char id[BLX__CLUSTER_ID_TEXT];
	struct blx__identity a;

	cr_assert_eq(blx__private_write(dirs.env.files, dirs.root, "old", bundle, NULL), 0);
	cr_assert_eq(init_from("a", "old"), 0, "%s", error.message);
	a = identity_of("a");
	blx__cluster_id_text(a.cluster_id, id);
	cr_assert_str_eq(id, "55862db8b2cc5069a580c3ee03242799");
}
