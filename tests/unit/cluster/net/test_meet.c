/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/meet.h"

#include "core/rpc/frame.h"
#include "support/test.h"

#include <string.h>

struct side {
	struct blx__meet meet;
	uint8_t secret[BLX__SECRET_LEN];
	struct blx__meet_report own;
	struct blx__meet_report heard;
};

static struct side dials;
static struct side listens;
static struct blx__buf message;

/* binding: of the stream, as the listening side sees it; the dialing side sees 1. */
static void begin(uint8_t nonce, uint8_t binding)
{
	dials = (struct side){.own = {.name = "new", .address = "10.0.0.1:7400"}};
	listens = (struct side){.own = {.name = "old", .address = "10.0.0.2:7400"}};
	listens.own.has_leader = true;
	blx__meet_list_add(&listens.own.services, "db");
	blx__meet_init(&dials.meet, BLX__PROOF_DIALS, (uint8_t[BLX__NONCE_LEN]){1},
		&(struct blx__far_end){.kind = BLX__FAR_KEY, .binding = {1}});
	blx__meet_init(&listens.meet, BLX__PROOF_LISTENS, (uint8_t[BLX__NONCE_LEN]){nonce},
		&(struct blx__far_end){.kind = BLX__FAR_KEY, .binding = {binding}});
}

static void end(void)
{
	blx__buf_finish(&message);
}

static void encode(struct side *from)
{
	blx__buf_reset(&message);
	cr_assert_eq(blx__meet_encode(&from->meet, from->secret, &from->own, &message), 0);
}

static int decode(struct side *to)
{
	return blx__meet_decode(&to->meet, to->secret, message.data, message.len, &to->heard);
}

static int pass(struct side *from, struct side *to)
{
	encode(from);
	return decode(to);
}

static void challenge(void)
{
	cr_assert_eq(pass(&dials, &listens), 0);
	cr_assert_eq(pass(&listens, &dials), 0);
}

Test(meet, both_sides_learn_the_report_of_the_other, .fini = end)
{
	begin(2, 1);
	challenge();
	cr_assert_eq(pass(&dials, &listens), 0);
	cr_assert_eq(pass(&listens, &dials), 0);
	cr_assert_str_eq(listens.heard.name, "new");
	cr_assert(dials.heard.has_leader && !listens.heard.has_leader);
	cr_assert(blx__meet_list_has(&dials.heard.services, "db"));
	cr_assert_eq(decode(&dials), BLX_EPROTO, "the exchange is over");
}

Test(meet, a_side_with_another_secret_gets_no_report, .fini = end)
{
	begin(2, 1);
	listens.secret[0] = 1;
	cr_assert_eq(pass(&dials, &listens), 0);
	cr_assert_eq(pass(&listens, &dials), BLX_EPERM);
	cr_assert_eq(message.len, BLX__NONCE_LEN + BLX__MAC_LEN);
	cr_assert_eq(dials.meet.step, BLX__MEET_DONE);

	dials.meet.step = BLX__MEET_REPORT; /* a stranger goes on */
	cr_assert_eq(pass(&dials, &listens), BLX_EPERM);
	cr_assert_eq(listens.meet.step, BLX__MEET_DONE);
	cr_assert_str_eq(listens.heard.name, "");
}

Test(meet, a_relay_between_two_encrypted_streams_fails, .fini = end)
{
	begin(2, 9);
	cr_assert_eq(pass(&dials, &listens), 0);
	cr_assert_eq(pass(&listens, &dials), BLX_EPERM);
}

Test(meet, a_report_cannot_be_replayed_or_reflected_or_changed, .fini = end)
{
	struct side earlier;

	begin(2, 1);
	challenge();
	earlier = dials;
	begin(3, 1);
	challenge();
	cr_assert_eq(pass(&earlier, &listens), BLX_EPERM);
	cr_assert_eq(pass(&dials, &dials), BLX_EPERM);

	begin(2, 1);
	challenge();
	encode(&dials);
	message.data[0] ^= 1;
	cr_assert_eq(decode(&listens), BLX_EPERM);
}

Test(meet, the_largest_report_fits_into_the_frame_of_a_joiner, .fini = end)
{
	begin(2, 1);
	challenge();
	memset(dials.own.name, 'n', sizeof dials.own.name - 1);
	for (int i = 0; i < BLX__MEET_LIST_SIZE; i++) {
		blx__meet_list_add(&dials.own.services, "s");
		blx__meet_list_add(&dials.own.members, "m");
	}
	cr_assert_eq(pass(&dials, &listens), 0);
	cr_assert_eq(listens.heard.services.len, BLX__MEET_LIST_SIZE);
	cr_assert_leq(message.len, BLX__FRAME_LEN_HELLO_MAX);
}
