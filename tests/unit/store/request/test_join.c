/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "store/request/join.h"

#include <blixard/error.h>
#include <string.h>

static const uint8_t cluster[BLX__JOIN_CLUSTER_LEN] = "this cluster 16";
static const uint8_t seed[BLX__SEED_LEN] = "the secret of a token";
static uint8_t public[BLX__PUBLIC_LEN];

static struct blx__far_end far_end;

/* A joiner with a key, at a connection of its own. */
static struct blx__join joiner(void)
{
	struct blx__join join = {.name = "n4", .address = "h:4"};

	far_end = (struct blx__far_end){.kind = BLX__FAR_KEY, .protocol = BLX__PROTOCOL_JOIN};
	memset(far_end.pin.bytes, 7, BLX__PIN_LEN);
	memset(far_end.binding, 8, BLX__BINDING_LEN);
	join.pin = far_end.pin;
	memcpy(join.binding, far_end.binding, BLX__BINDING_LEN);
	cr_assert_eq(blx__join_sign(&join, cluster, seed), 0);
	cr_assert_eq(blx__sign_public(seed, public), 0);
	return join;
}

Test(join, the_owner_of_the_token_is_known_by_its_signature)
{
	struct blx__join join = joiner();
	uint8_t other[BLX__PUBLIC_LEN];

	cr_assert(blx__join_signed_by(&join, cluster, public));
	cr_assert_eq(
		blx__sign_public((const uint8_t *)"the secret of another token.....", other), 0);
	cr_assert_not(blx__join_signed_by(&join, cluster, other));
	cr_assert_not(blx__join_signed_by(&join, far_end.binding, public), "another cluster");
}

Test(join, nobody_can_change_what_is_asked)
{
	struct blx__join join = joiner();

	join.name[1] = '5';
	cr_assert_not(blx__join_signed_by(&join, cluster, public), "another name");
	join = joiner();
	join.address[0] = 'i';
	cr_assert_not(blx__join_signed_by(&join, cluster, public), "another address");
	join = joiner();
	join.pin.bytes[0]++;
	cr_assert_not(blx__join_signed_by(&join, cluster, public), "another key");
	join = joiner();
	join.binding[0]++;
	cr_assert_not(blx__join_signed_by(&join, cluster, public), "another connection");
}

Test(join, a_request_that_was_overheard_is_of_no_other_connection)
{
	struct blx__join join = joiner();
	struct blx__far_end other = far_end;

	cr_assert(blx__join_is_from(&join, &far_end));
	other.binding[5]++;
	cr_assert_not(blx__join_is_from(&join, &other));
	other = far_end;
	other.pin.bytes[5]++;
	cr_assert_not(blx__join_is_from(&join, &other));
	other = (struct blx__far_end){.kind = BLX__FAR_UNKNOWN};
	cr_assert_not(blx__join_is_from(&join, &other), "a plain connection has no key");
	memset(&join.pin, 0, sizeof join.pin);
	memset(join.binding, 0, sizeof join.binding);
	cr_assert(blx__join_is_from(&join, &other));
}

Test(join, what_is_read_is_what_was_written)
{
	struct blx__join join = joiner();
	struct blx__join got;
	struct blx__buf buf;
	size_t len;

	join.is_made = true;
	blx__buf_init(&buf);
	blx__join_put(&buf, &join);
	cr_assert_eq(blx__join_get(buf.data, buf.len, &got), 0);
	cr_assert_str_eq(got.name, "n4");
	cr_assert(got.is_made);
	cr_assert(blx__join_signed_by(&got, cluster, public));
	for (len = 0; len < buf.len; len++) {
		cr_assert_eq(blx__join_get(buf.data, len, &got), BLX_EPROTO, "%zu bytes", len);
	}
	blx__buf_finish(&buf);
}
