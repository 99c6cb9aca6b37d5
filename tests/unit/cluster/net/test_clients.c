/* SPDX-License-Identifier: Apache-2.0 */
/* The index of clients follows the records that a machine applies. */
#include "cluster/net/clients.h"
#include "feed.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct feed feed;
static struct blx__clients clients;

static void begin(void)
{
	static const struct blx__hash_key key = {{1, 2}};

	feed_init(&feed, 1 << 16);
	blx__clients_begin(&clients, &key, feed.machine);
	clients.changed = false;
}

static void end(void)
{
	feed_finish(&feed);
	blx__clients_finish(&clients);
}

static struct blx__far_end far_end_of(uint8_t key)
{
	struct blx__far_end far_end = {.kind = BLX__FAR_KEY};

	memset(&far_end.pin, key, sizeof far_end.pin);
	return far_end;
}

/* Puts the record of a client with these two keys. */
static void put(const char *name, uint8_t one, uint8_t two, const char *more)
{
	struct blx__far_end far_ends[] = {far_end_of(one), far_end_of(two)};
	char pins[2][BLX__PIN_TEXT_SIZE];
	char path[64];
	char text[256];

	(void)snprintf(path, sizeof path, "/:clients/%s", name);
	(void)snprintf(text, sizeof text, "{\"pins\": [\"%s\", \"%s\"]%s}",
		blx__pin_text(&far_ends[0].pin, pins[0]), blx__pin_text(&far_ends[1].pin, pins[1]),
		more);
	feed_put(&feed, path, text);
}

static bool identify(const struct blx__far_end *far_end, struct blx__client_known *ret_known)
{
	return blx__clients_find_key(&clients, far_end, ret_known) ||
	       blx__clients_find_name(far_end, ret_known);
}

/* Returns the name of the client with the key; "": there is none. */
static const char *name_of(uint8_t key)
{
	static struct blx__client_known known;
	struct blx__far_end far_end = far_end_of(key);

	return identify(&far_end, &known) ? known.name : "";
}

Test(clients, are_known_by_each_of_their_keys, .init = begin, .fini = end)
{
	put("alice", 1, 2, "");
	put("bob", 3, 4, "");

	cr_assert(clients.changed);
	cr_assert_str_eq(name_of(1), "alice");
	cr_assert_str_eq(name_of(2), "alice");
	cr_assert_str_eq(name_of(4), "bob");
	cr_assert_str_eq(name_of(5), "");
}

Test(clients, are_unknown_when_the_key_or_the_record_is_gone, .init = begin, .fini = end)
{
	put("alice", 1, 2, "");
	put("alice", 2, 3, "");
	cr_assert_str_eq(name_of(1), "");
	cr_assert_str_eq(name_of(2), "alice");
	clients.changed = false;

	feed_delete_tree(&feed, "/:clients");
	cr_assert_str_eq(name_of(2), "");
	cr_assert(clients.changed);
}

Test(clients, other_changes_do_not_concern_them, .init = begin, .fini = end)
{
	feed_put(&feed, "/a", "1");
	feed_put(&feed, "/:clients", "{}");

	cr_assert_not(clients.changed);
}

Test(clients, have_to_be_checked_when_the_rules_change, .init = begin, .fini = end)
{
	feed_put(&feed, "/:config/acl.enabled", "0");

	cr_assert(clients.changed);
}

Test(clients, a_key_of_two_clients_stays_with_the_other, .init = begin, .fini = end)
{
	put("alice", 1, 2, "");
	put("bob", 1, 3, "");
	feed_delete_tree(&feed, "/:clients/bob");

	cr_assert_str_eq(name_of(1), "alice");
}

Test(clients, a_restored_state_replaces_all, .init = begin, .fini = end)
{
	struct blx__image *image;

	put("alice", 1, 2, "");
	image = blx__machine_pin(feed.machine);
	put("bob", 3, 4, "");
	feed_delete_tree(&feed, "/:clients/alice");
	cr_assert_eq(blx__machine_restore(feed.machine, image), 0);
	blx__image_unref(image);

	cr_assert_str_eq(name_of(1), "alice");
	cr_assert_str_eq(name_of(3), "");
}

Test(clients, only_some_are_trusted_without_rules, .init = begin, .fini = end)
{
	struct blx__far_end alice = far_end_of(1);
	struct blx__far_end bob = far_end_of(3);
	struct blx__client_known known;

	put("alice", 1, 2, ", \"trusted\": true");
	put("bob", 3, 4, "");

	cr_assert(identify(&alice, &known));
	cr_assert(known.is_trusted);
	cr_assert(identify(&bob, &known));
	cr_assert_not(known.is_trusted);
}

Test(clients, a_ca_names_them_too_and_a_record_comes_first, .init = begin, .fini = end)
{
	struct blx__far_end far_end = far_end_of(1);
	struct blx__client_known known;

	(void)strcpy(far_end.name, "carol");
	cr_assert(identify(&far_end, &known));
	cr_assert_str_eq(known.name, "carol");
	cr_assert_not(known.is_trusted);

	put("alice", 1, 2, "");
	cr_assert(identify(&far_end, &known));
	cr_assert_str_eq(known.name, "alice");

	far_end = far_end_of(9);
	(void)strcpy(far_end.name, "*"); /* in a rule this means all clients */
	cr_assert_not(identify(&far_end, &known));
}
