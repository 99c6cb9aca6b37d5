/* SPDX-License-Identifier: Apache-2.0 */
/* Paired clusters, and who may ask them what. */
#include "client/handle/client.h"
#include "client/handle/enrolled.h"
#include "client/handle/join.h"
#include "cluster/region/wire.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"
#include "pair_rig.h"
#include "store/machine/region/region.h"
#include "store/request/pair.h"
#include "support/test.h"

#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Writes credentials for a, with the key of the member of b. */
static void steal_key(void)
{
	struct blx__enrolled thief = {.name = "thief", .cluster = "a", .hosts.count = 1};
	struct blx__pair target = pair_of(&a);
	char *text;

	OK(&b, blx__private_read(&blx__files_posix, b.data_dir, "key.pem", &text, &b.error));
	OK(&b, blx__keypair_parse(text, &thief.key, &b.error));
	memcpy(thief.cluster_id, target.id, sizeof target.id);
	thief.hosts.list[0] = target.hosts[0];
	OK(&b, blx__enrolled_write(files[0], &thief, &b.error));
	blx__private_free(text);
	blx__enrolled_finish(&thief);
}

static int ask(uint8_t op, const char *body)
{
	struct blx__ask request = {
		.op = op, .timeout_ms = ONE_LONG_MS, .body = body, .body_len = strlen(body)};
	struct blx__answer answer;
	int rv = blx__client_call(guest, &request, &answer, &a.error);

	blx__answer_finish(&answer);
	return rv;
}

Test(pair, a_token_pairs_one_cluster_and_nothing_else, .init = pair_begin, .fini = pair_end)
{
	char *for_client = token_of(&a, "alice", BLX_TOKEN_CLIENT);
	char *removed = token_of(&a, "removed", BLX_TOKEN_REGION);
	char *token = token_of(&a, "b", BLX_TOKEN_REGION);
	struct one c;

	OK(&a, blx_delete(a.client, "/:tokens/removed", NULL, NULL, &a.error));
	cr_assert_eq(try_follow(&b, removed), BLX_EPERM);
	cr_assert_eq(try_follow(&b, for_client), BLX_EINVAL);
	cr_assert_eq(try_follow(&b, "tls://127.0.0.1:1"), BLX_EINVAL);
	cr_assert_eq(try_follow(&a, token), BLX_EINVAL);

	OK(&b, try_follow(&b, token));
	OK(&b, try_follow(&b, token));
	one_init(&c, false);
	cr_assert_eq(try_follow(&c, token), BLX_EPERM);
	one_finish(&c);
	catch_up(&b, &a, "/x");
	cr_assert_not(has_value(&b, with_id("/:pairs/", &b)));

	OK(&a, blx_delete(a.client, with_id("/:pairs/", &b), NULL, NULL, &a.error));
	while (has_status(&b, "\"error\":null")) {
	}
	cr_assert_eq(try_follow(&b, token), BLX_EPERM);
	blx_free(for_client);
	blx_free(removed);
	blx_free(token);
}

/* Uses a new token of a in the name of this cluster. */
static int pair_as(const struct blx__pair *claimed)
{
	char *token = token_of(&a, "again", BLX_TOKEN_REGION);
	char *text = blx__pair_text(claimed);
	struct blx__keypair key = {0};
	struct blx__invite invite;
	struct blx__buf answer = {0};
	struct blx__join_opts opts = {.invite = &invite,
		.key = &key,
		.address = "",
		.pair = text,
		.timeout_ms = ONE_LONG_MS};
	int rv;

	cr_assert_eq(blx__invite_parse(token, &invite), 0);
	OK(&a, blx__keypair_make(&key, &a.error));
	rv = blx__join(&opts, &answer, &a.error);
	(void)blx_delete(a.client, "/:tokens/again", NULL, NULL, NULL);
	blx__keypair_finish(&key);
	blx__buf_finish(&answer);
	blx__free(text);
	blx_free(token);
	return rv;
}

Test(pair, a_token_renews_a_pair_but_replaces_it_only_after_an_unpairing, .init = pair_begin,
	.fini = pair_end)
{
	struct blx__pair real = pair_of(&b);
	struct blx__pair other = real;

	pair_b_with_a();
	other.hosts[other.count] = real.hosts[0];
	other.hosts[other.count++].pins.list[0].bytes[0]++;
	cr_assert_eq(pair_as(&other), BLX_ECONFLICT);
	other = real;
	strcpy(other.hosts[0].address, "127.0.0.1:1");
	cr_assert_eq(pair_as(&other), BLX_ECONFLICT);
	OK(&a, pair_as(&real));
	catch_up(&b, &a, "/still");

	OK(&a, blx_delete(a.client, with_id("/:pairs/", &b), NULL, NULL, &a.error));
	OK(&a, pair_as(&other));
}

/* Returns a listening socket that never answers, and stores pairs at its address. */
static int add_silent_pairs(struct one *one, struct blx__pair pair, unsigned count)
{
	struct sockaddr_in address = {
		.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof address;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	unsigned i;

	cr_assert(bind(fd, (struct sockaddr *)&address, len) == 0 && listen(fd, 64) == 0 &&
		  getsockname(fd, (struct sockaddr *)&address, &len) == 0);
	(void)snprintf(pair.hosts[0].address, sizeof pair.hosts[0].address, "127.0.0.1:%u",
		ntohs(address.sin_port));
	for (i = 0; i < count; i++) {
		char path[64] = "/:pairs/";
		char *text;

		pair.id[0]++;
		pair.hosts[0].pins.list[0].bytes[0]++;
		blx__cluster_id_text(pair.id, path + strlen(path));
		text = blx__pair_text(&pair);
		one_put(one, path, text);
		blx__free(text);
	}
	return fd;
}

Test(pair, a_silent_pair_delays_no_other, .init = pair_begin, .fini = pair_end)
{
	int listener = add_silent_pairs(&a, pair_of(&b), 2);
	struct pollfd first = {.fd = accept(listener, NULL, NULL), .events = POLLRDHUP};
	int second = accept(listener, NULL, NULL);

	/* The second is called while the member still waits for the first. */
	cr_assert(first.fd >= 0 && second >= 0);
	cr_assert_eq(poll(&first, 1, 0), 0);
	(void)close(first.fd);
	(void)close(second);
	(void)close(listener);
}

Test(pair, the_link_survives_new_keys_in_both_directions, .init = pair_begin, .fini = pair_end)
{
	char pin[BLX_PIN_SIZE];

	pair_b_with_a();
	OK(&a, blx_member_rotate_key(a.client, pin, ONE_LONG_MS, &a.error));
	OK(&b, blx_member_rotate_key(b.client, pin, ONE_LONG_MS, &b.error));
	OK(&b, blx_region_promote(b.client, 0, ONE_LONG_MS, &b.error));

	cr_assert_eq(blx_put(a.client, "/late", "x", 1, NULL, NULL, &a.error), BLX_EREADONLY);
	cr_assert_not_null(strstr(a.error.message, pair_of(&b).hosts[0].address));
	OK(&a, try_follow(&a, with_id("cluster:", &b)));
	catch_up(&a, &b, "/back");
}

/* The first has just been promoted, while the second was stopped. */
static void check_fences(struct one *one, struct one *old)
{
	cr_assert(has_status(one, "\"fencing\""));
	start(old);
	while (!has_status(one, "\"writable\"")) {
	}
	cr_assert(has_status(old, "\"demoted\""));
}

Test(pair, a_demoted_cluster_that_is_forced_fences_its_successor, .init = pair_begin,
	.fini = pair_end)
{
	pair_b_with_a();
	promote(&b, 0);
	one_stop(&b);
	promote(&a, BLX_REGION_FORCE);
	check_fences(&a, &b);
}

Test(pair, a_follower_fences_a_successor_whose_data_it_lacks, .init = pair_begin, .fini = pair_end)
{
	char *tokens[] = {token_of(&a, "c", BLX_TOKEN_REGION), token_of(&b, "c", BLX_TOKEN_REGION)};
	struct one c;

	pair_b_with_a();
	one_init(&c, false);
	OK(&c, blx_region_follow(c.client, tokens[1], BLX_REGION_ONLY_PAIR, ONE_LONG_MS, &c.error));
	OK(&c, try_follow(&c, tokens[0]));
	catch_up(&c, &a, "/c");
	promote(&b, 0);
	one_stop(&b);
	while (!has_status(&c, "\"epoch\":1")) {
	}
	promote(&c, BLX_REGION_FORCE);
	check_fences(&c, &b);
	one_finish(&c);
	blx_free(tokens[0]);
	blx_free(tokens[1]);
}

Test(pair, fencing_rests_only_while_demoted_or_unpaired, .init = pair_begin, .fini = pair_end)
{
	struct blx__pair old = pair_of(&a);
	char *text = blx__pair_text(&old);
	const char *path;

	pair_b_with_a();
	path = with_id("/:pairs/", &a);
	one_stop(&a);
	promote(&b, BLX_REGION_FORCE);
	OK(&b, blx_region_demote(b.client, ONE_LONG_MS, &b.error));
	promote(&b, 0);

	OK(&b, blx_delete(b.client, path, NULL, NULL, &b.error));
	cr_assert(has_status(&b, "\"writable\"") && has_status(&b, "\"error\":null"));
	one_put(&b, path, text);
	check_fences(&b, &a);
	blx__free(text);
}

Test(pair, a_switchover_ends_although_the_source_follows_too_early, .init = pair_begin,
	.fini = pair_end)
{
	struct blx__region_command fence = {.verb = BLX__REGION_FENCE, .is_forced = true};
	struct blx__ask request = {.op = BLX__OP_REGION_FENCE, .timeout_ms = ONE_LONG_MS};
	struct blx__buf body = {0};
	struct blx__answer answer;

	pair_b_with_a();
	OK(&b, blx_region_pause(b.client, ONE_LONG_MS, &b.error));
	one_put(&a, "/last", "x");
	/* The first step of a switchover, before the link fails. */
	fence.claim = (struct blx__region_claim){.epoch = 1};
	memcpy(&fence.claim.family, pair_of(&a).id, sizeof fence.claim.family);
	memcpy(&fence.claim.primary, pair_of(&b).id, sizeof fence.claim.primary);
	blx__region_command_put(&body, &fence);
	request.body = body.data;
	request.body_len = body.len;
	OK(&a, blx__client_call(a.client, &request, &answer, &a.error));
	blx__answer_finish(&answer);
	blx__buf_finish(&body);
	OK(&a, try_follow(&a, with_id("cluster:", &b)));

	promote(&b, 0);
	cr_assert(has_value(&b, "/last"));
	catch_up(&a, &b, "/back");
}

Test(pair, a_pair_cannot_lock_out_a_client_by_listing_its_key, .init = pair_begin, .fini = pair_end)
{
	struct blx__pair other = pair_of(&b);
	struct blx__enrolled alice;
	char *text;

	enroll(&a, files[0]);
	OK(&a, blx__enrolled_read(files[0], &alice, &a.error));
	other.hosts[0].pins.list[0] = alice.key.pin;
	text = blx__pair_text(&other);
	one_put(&a, with_id("/:pairs/", &b), text);

	OK(&a, open_guest(files[0], NULL));
	OK(&a, put("/may"));
	blx__enrolled_finish(&alice);
	blx__free(text);
}

Test(pair, a_pair_gets_the_shards_of_a_source_with_rules, .init = pair_begin, .fini = pair_end)
{
	char path[ONE_PATH_SIZE];

	one_put(&a, "/:config/acl.enabled", "1");
	one_shard(&a, "/s", "1,2");
	pair_b_with_a();
	catch_up(&b, &a, one_path_in(&a, "/s", 2, 0, path));
}

Test(pair, a_pair_may_only_feed_fence_and_name_its_own_voters, .init = pair_begin, .fini = pair_end)
{
	struct blx__pair other;
	unsigned op;
	char *text;

	pair_b_with_a();
	steal_key();
	OK(&a, open_guest(files[0], NULL));
	for (op = 1; op < 64; op++) {
		bool may = op == BLX__OP_REGION_FEED || op == BLX__OP_REGION_FENCE ||
			   op == BLX__OP_REGION_GREET;

		cr_assert_eq(ask((uint8_t)op, "") != BLX_EPERM, may, "%u: %s", op, a.error.message);
	}

	other = pair_of(&b);
	other.id[0]++;
	text = blx__pair_text(&other);
	one_put(&a, "/:pairs/junk", text);
	cr_assert_eq(ask(BLX__OP_REGION_GREET, text), BLX_EPERM);
	blx__free(text);

	other.id[0]--;
	strcpy(other.hosts[0].address, "unix:/run/blixard/blixard.sock");
	text = blx__pair_text(&other);
	cr_assert_eq(ask(BLX__OP_REGION_GREET, text), BLX_EPROTO);
	blx__free(text);

	OK(&a, blx_delete(a.client, with_id("/:pairs/", &b), NULL, NULL, &a.error));
	cr_assert_eq(open_guest(files[0], NULL), BLX_EPERM);
}

Test(pair, a_pair_is_fed_only_under_its_own_id, .init = pair_begin, .fini = pair_end)
{
	struct blx__buf body = {0};
	struct blx__ask request = {
		.op = BLX__OP_REGION_FEED, .timeout_ms = ONE_LONG_MS, .encoded = &body};
	struct blx__answer answer;

	pair_b_with_a();
	steal_key();
	OK(&a, open_guest(files[0], NULL));
	blx__feed_ask_put(&body, &(struct blx__feed_ask){.follower = {{1}}});
	cr_assert_eq(blx__client_call(guest, &request, &answer, &a.error), BLX_EPERM);
	blx__answer_finish(&answer);
}

Test(pair, no_client_may_feed_or_fence_whatever_the_rules, .init = pair_begin, .fini = pair_end)
{
	int round;

	enroll(&a, files[0]);
	OK(&a, open_guest(files[0], NULL));
	for (round = 0; round < 2; round++) {
		OK(&a, put("/may"));
		cr_assert_eq(ask(BLX__OP_REGION_FEED, ""), BLX_EPERM);
		cr_assert_eq(ask(BLX__OP_REGION_FENCE, ""), BLX_EPERM);
		cr_assert_eq(ask(BLX__OP_REGION_GREET, ""), BLX_EPERM);
		one_put(&a, "/:acl/all",
			"{\"subject\":\"client:alice\",\"pattern\":\"/"
			"**\",\"rights\":[\"admin\"]}");
		one_put(&a, "/:config/acl.enabled", "1");
	}
}

Test(pair, the_rules_of_the_source_hold_at_its_follower, .init = pair_begin, .fini = pair_end)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_event event = BLX_EVENT_INIT;
	blx_value *value = NULL;
	blx_watch *watch;

	enroll(&b, files[1]);
	one_put(&a, "/:config/acl.enabled", "1");
	pair_b_with_a();
	OK(&a, open_guest(files[1], NULL));
	opts.from_revision = one_put(&b, "/:config/drain.parallel", "3") + 1;
	one_put(&a, "/app/before", "x");
	one_put(&a, "/:acl/app",
		"{\"subject\":\"client:alice\",\"pattern\":\"/app/**\","
		"\"rights\":[\"read\",\"write\",\"watch\"]}");
	catch_up(&b, &a, "/app/after");

	cr_assert_eq(blx_get(guest, "/paired", NULL, &value, NULL, &a.error), BLX_EPERM);
	OK(&a, blx_watch_open(guest, "/app/**", &opts, &watch, &a.error));
	OK(&a, blx_watch_next(watch, ONE_LONG_MS, &event, &a.error));
	cr_assert_str_eq(event.path, "/app/after");
	blx_watch_free(watch);

	cr_assert_eq(blx_region_promote(guest, 0, ONE_LONG_MS, &a.error), BLX_EPERM);
	OK(&b, blx_region_promote(b.client, 0, ONE_LONG_MS, &b.error));
	OK(&a, put("/app/own"));
	cr_assert_eq(put("/other"), BLX_EPERM);
}
