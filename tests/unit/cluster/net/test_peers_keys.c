/* SPDX-License-Identifier: Apache-2.0 */
/* Members that encrypt, and know each other by their keys. */
#include "cluster/net/peers.h"

#include "support/test.h"
#include "trio.h"

#include <string.h>

#define KEYS_TEST(name)                                                                            \
	Test(peers_keys, name, .init = trio_begin_with_keys, .fini = trio_end, .timeout = 60)

static unsigned readable;

static void on_wire(uint8_t *bytes, size_t len, void *data)
{
	readable += memmem(bytes, len, "one and the same", 16) != NULL; /* the cluster's id */
}

static void restart(unsigned id)
{
	stop(id);
	start(id);
	configure(members[id].peers, &conf);
}

KEYS_TEST(members_find_each_other_and_say_nothing_that_others_can_read)
{
	readable = 0;
	net.tap = on_wire;
	configure_all();
	settle();

	cr_assert(connected(1, 2));
	cr_assert(connected(1, 3));
	cr_assert(connected(2, 3));
	cr_assert_eq(readable, 0);
}

KEYS_TEST(member_with_another_key_is_no_member)
{
	stop(3);
	key_make(3);
	start(3);
	configure_all();
	settle();

	cr_assert(connected(1, 2));
	cr_assert_not(connected(1, 3));
	cr_assert(blx__peers_refused_by(members[3].peers, 1));
	cr_assert_eq(members[1].refused.code, 0, "it did not come as far as its hello");
}

KEYS_TEST(removed_member_is_refused_and_knows)
{
	configure_all();
	settle();
	configure(members[1].peers, &two);
	configure(members[2].peers, &two);
	settle();

	cr_assert_not(connected(1, 3));
	cr_assert(blx__peers_refused_by(members[3].peers, 1));
	cr_assert(blx__peers_refused_by(members[3].peers, 2));
}

KEYS_TEST(member_that_takes_the_id_of_another_is_refused)
{
	stop(3);
	stop(2);
	members[3].identity.id = 2;
	members[3].identity.instance = members[2].identity.instance;
	memcpy(members[3].identity.name, "m2", 3);
	start(3);
	configure(members[3].peers, &conf);
	configure(members[1].peers, &conf);
	settle();

	cr_assert_not(blx__peers_connected(members[1].peers, 2));
	cr_assert_eq(members[1].refused.code, BLX_EPERM);
	cr_assert_str_eq(members[1].refused.message,
		"m2 claims to be member 2, but shows the key of another");
}

KEYS_TEST(next_key_is_known_before_the_change_is_committed)
{
	struct blx__members *next = &two; /* a configuration that has both keys */

	configure_all();
	settle();
	stop(3);
	key_make(3);
	*next = conf;
	next->list[2].pins.list[next->list[2].pins.count++] = members[3].key.pin;
	blx__peers_configure(members[1].peers, next, &conf);
	start(3);
	configure(members[3].peers, next);
	settle();

	cr_assert(connected(1, 3));
}

KEYS_TEST(connection_by_a_key_that_was_dropped_is_closed)
{
	configure_all();
	settle();
	two = conf;
	two.list[2].pins.list[0].bytes[0] ^= 1;
	configure(members[1].peers, &two);
	pipe_net_run(&net);

	cr_assert_not(connected(1, 3));
	cr_assert(connected(1, 2));
	settle();
	cr_assert_not(connected(1, 3));
}

static unsigned links_lost(void)
{
	unsigned lost = 0;
	unsigned a;
	unsigned b;

	for (a = 1; a <= MEMBERS; a++) {
		for (b = 1; b <= MEMBERS; b++) {
			lost += members[a].lost[b];
		}
	}
	return lost;
}

KEYS_TEST(members_say_that_they_accept_a_key_once_it_is_committed)
{
	struct blx__members *next = &two; /* a configuration that has both keys of 2 */
	struct blx__pin pin = {.bytes = {1}};

	configure_all();
	settle();
	cr_assert_eq(blx__peers_unaware(members[2].peers, &members[2].key.pin), 0);
	cr_assert_neq(blx__peers_unaware(members[2].peers, &pin), 0);

	*next = conf;
	next->list[1].pins.list[next->list[1].pins.count++] = pin;
	configure(members[3].peers, next);
	blx__peers_configure(members[1].peers, next, &conf);
	pipe_net_run(&net);
	cr_assert_eq(blx__peers_unaware(members[2].peers, &pin), 1, "it may be undone");
	configure(members[1].peers, next);
	pipe_net_run(&net);
	cr_assert_eq(blx__peers_unaware(members[2].peers, &pin), 0);
	stop(3);
	settle();
	cr_assert_eq(blx__peers_unaware(members[2].peers, &pin), 3, "it may have forgotten it");
}

KEYS_TEST(member_changes_its_key_and_loses_one_connection_at_a_time)
{
	struct member *member = &members[2];
	struct blx__keypair next;
	struct blx__tls_texts texts;
	unsigned lost;
	uint64_t id;

	cr_assert_eq(blx__keypair_make(&next, NULL), 0);
	conf.list[1].pins.list[conf.list[1].pins.count++] = next.pin;
	configure_all();
	settle();
	texts = (struct blx__tls_texts){.key = next.text};
	cr_assert_eq(blx__tls_set(member->tls, &texts, NULL), 0);

	for (lost = 1; (id = blx__peers_shown_other(member->peers, &next.pin)) != 0; lost++) {
		blx__peers_renew(member->peers, id);
		settle();
		cr_assert_eq(links_lost(), 2 * lost, "by both ends");
		cr_assert(connected(1, 2) && connected(2, 3));
	}
	cr_assert_eq(lost, MEMBERS);

	conf.list[1].pins = (struct blx__pins){.count = 1, .list = {next.pin}};
	lost = links_lost();
	configure_all();
	settle();
	cr_assert_eq(links_lost(), lost, "nobody uses the previous key");
	blx__keypair_finish(&next);
}

KEYS_TEST(member_that_lags_admits_a_newer_leader_whose_key_another_tells)
{
	members[1].is_lost = true;
	configure(members[1].peers, &two); /* 1 has not heard of 3 yet */
	configure(members[3].peers, &conf);
	settle();
	cr_assert_not(connected(1, 3));

	configure(members[2].peers, &conf);
	settle();
	cr_assert(connected(1, 2));
	cr_assert(connected(1, 3));
}

KEYS_TEST(members_change_over_to_encryption_one_by_one)
{
	struct blx__keypair keys[MEMBERS + 1];
	unsigned id;

	for (id = 1; id <= MEMBERS; id++) {
		stop(id);
		members[id].allows_plain = true;
		keys[id] = members[id].key;
		members[id].key = (struct blx__keypair){.text = NULL};
		start(id);
	}
	configure_all();
	settle();
	cr_assert(connected(1, 2) && connected(1, 3) && connected(2, 3));

	for (id = 1; id <= MEMBERS; id++) {
		members[id].key = keys[id];
		restart(id);
		settle();
		cr_assert(connected(1, 2) && connected(1, 3) && connected(2, 3), "after %u", id);
	}
	pipe_net_break(&net);
	settle();
	readable = 0;
	net.tap = on_wire;
	for (id = 1; id <= MEMBERS; id++) {
		members[id].allows_plain = false;
		restart(id);
		settle();
		cr_assert(connected(1, 2) && connected(1, 3) && connected(2, 3), "after %u", id);
	}
	restart(1);
	readable = 0;
	settle();
	cr_assert_eq(readable, 0);
}

KEYS_TEST(member_that_accepts_only_encrypted_connections_is_reached_by_one_that_does_not_know_it)
{
	members[1].allows_plain = true;
	stop(1);
	start(1);
	configure(members[1].peers, &conf);
	two = conf;
	two.list[0].address[0] = '\0'; /* 3 does not dial */
	configure(members[3].peers, &two);
	settle();

	cr_assert(connected(1, 3));
}

KEYS_TEST(member_that_does_not_know_the_key_yet_gets_a_plain_connection_if_allowed)
{
	unsigned id;

	for (id = 1; id <= MEMBERS; id++) {
		members[id].allows_plain = true;
		stop(id);
		start(id);
	}
	configure(members[1].peers, &conf);
	two = conf;
	two.list[0].address[0] = '\0'; /* 3 does not dial */
	two.list[0].pins.count = 0;
	configure(members[3].peers, &two);
	settle();

	cr_assert(connected(1, 3));
}

KEYS_TEST(member_that_only_waits_is_dialed_until_the_connection_is_encrypted)
{
	unsigned id;

	for (id = 1; id <= MEMBERS; id++) {
		members[id].allows_plain = true;
		stop(id);
		start(id);
	}
	configure(members[1].peers, &conf);
	two = conf;
	two.list[0].address[0] = '\0'; /* 3 does not know where the others are */
	two.list[1].address[0] = '\0';
	configure(members[3].peers, &two);
	settle();

	cr_assert(connected(1, 3));
}

/* All allow plain connections, and have the keys of the configuration. */
static void allow_plain(bool with_secret)
{
	unsigned id;

	for (id = 1; id <= MEMBERS; id++) {
		stop(id);
		members[id].allows_plain = true;
		members[id].lacks_secret = !with_secret;
		start(id);
	}
}

/* 3 starts without its key, as everybody can who knows the configuration. */
static void start_without_key(void)
{
	stop(3);
	blx__keypair_finish(&members[3].key);
	start(3);
	configure_all();
	settle();
}

KEYS_TEST(without_a_secret_a_member_with_a_key_must_show_it)
{
	allow_plain(false);
	configure_all();
	settle();
	cr_assert(connected(1, 2) && connected(1, 3) && connected(2, 3));

	start_without_key();
	cr_assert(connected(1, 2));
	cr_assert_not(blx__peers_connected(members[1].peers, 3));
	cr_assert_not(blx__peers_connected(members[2].peers, 3));
	cr_assert_str_eq(members[1].refused.message,
		"m3 claims to be member 3, but shows neither its key nor the secret");
}

KEYS_TEST(with_the_secret_a_member_may_lack_its_key)
{
	allow_plain(true);
	start_without_key();

	cr_assert(connected(1, 2) && connected(1, 3) && connected(2, 3));
}

KEYS_TEST(one_that_lacks_the_secret_and_the_key_is_no_member)
{
	allow_plain(true);
	members[3].lacks_secret = true;
	start_without_key();

	cr_assert(connected(1, 2));
	cr_assert_not(blx__peers_connected(members[1].peers, 3));
	cr_assert_not(blx__peers_connected(members[2].peers, 3));
}
