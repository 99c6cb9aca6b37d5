/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How current a replica is, by the clock. Each decision of that kind takes its answer from here:
 * at the member from blx__group_currency(), and at a client from the member's status. Pure.
 *
 * A time is evidence and no proof. Linearizable reads and host leases compare indexes instead.
 */
#ifndef BLX_REQUEST_CURRENCY_H
#define BLX_REQUEST_CURRENCY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* A follower notices the loss of its leader within two election timeouts, and a split vote takes
 * two more. So no ordinary election explains a greater age. */
#define BLX__OUTDATED_ELECTIONS 4

/* For a member whose status does not name its election timeout. */
#define BLX__CURRENCY_ELECTION_MS 1000

/* Zeroed: the replica was never current. */
struct blx__currency {
	bool has_caught_up;      /* since the member's start, and the member is not removed */
	uint64_t age_ms;         /* since it had all that was committed; UINT64_MAX: it never had */
	uint64_t silence_ms;     /* since a leader was last heard; UINT64_MAX: none was */
	uint64_t election_ms;    /* the election timeout */
	uint64_t commit_wait_ms; /* for how long the group has been unable to commit */
};

static inline bool blx__currency_is_within(struct blx__currency currency, uint64_t max_age_ms)
{
	return currency.has_caught_up && currency.age_ms <= max_age_ms;
}

/* Returns the age beyond which a replica is outdated. */
static inline uint64_t blx__currency_limit_ms(struct blx__currency currency)
{
	return BLX__OUTDATED_ELECTIONS * currency.election_ms;
}

/* Returns whether the replica may lack writes that the others have. */
static inline bool blx__currency_is_behind(struct blx__currency currency)
{
	return !blx__currency_is_within(currency, blx__currency_limit_ms(currency));
}

/* Returns whether the group cannot record what happens, although it may have a leader. */
static inline bool blx__currency_is_stalled(struct blx__currency currency)
{
	return currency.commit_wait_ms > blx__currency_limit_ms(currency);
}

/* Nothing in an outdated replica counts as ready. */
static inline bool blx__currency_is_outdated(struct blx__currency currency)
{
	return blx__currency_is_behind(currency) || blx__currency_is_stalled(currency);
}

/* Returns how much older the replica is than the last message of its leader. */
static inline uint64_t blx__currency_lag_ms(struct blx__currency currency)
{
	return currency.age_ms > currency.silence_ms ? currency.age_ms - currency.silence_ms : 0;
}

static inline uint64_t blx__currency_decode_age(const json_t *age)
{
	return json_is_integer(age) && json_integer_value(age) >= 0
		       ? (uint64_t)json_integer_value(age)
		       : UINT64_MAX;
}

/* Returns the currency of group 0 in the result of blx_status(). */
static inline struct blx__currency blx__currency_decode(const json_t *status)
{
	json_int_t election_ms = json_integer_value(json_object_get(status, "election_timeout_ms"));
	json_int_t wait_ms = json_integer_value(json_object_get(status, "commit_wait_ms"));

	return (struct blx__currency){
		.has_caught_up = json_is_true(json_object_get(status, "caught_up")),
		.age_ms = blx__currency_decode_age(json_object_get(status, "replica_age_ms")),
		.silence_ms = blx__currency_decode_age(json_object_get(status, "leader_age_ms")),
		.commit_wait_ms = wait_ms > 0 ? (uint64_t)wait_ms : 0,
		.election_ms = election_ms > 0 ? (uint64_t)election_ms : BLX__CURRENCY_ELECTION_MS};
}

#endif
