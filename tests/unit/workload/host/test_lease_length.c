/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/lease_length.h"

#include "core/base/rng.h"
#include "support/seed.h"
#include "support/test.h"

#define BEGUN 1000

static uint64_t to_record(struct blx__lease_length *length)
{
	return blx__lease_length_to_record(length, length->recorded_ns, BEGUN);
}

/* Returns the length of the lease. */
static uint64_t renew(struct blx__lease_length *length, uint64_t now)
{
	length->requested_ns = blx__lease_length_next(length);
	blx__lease_length_grant(length, now);
	return length->granted_ns;
}

/* The host has a lease of 100 from the time 2000, and the setting has become 10. */
static struct blx__lease_length shortened(void)
{
	struct blx__lease_length length = {.set_ns = 100, .recorded_ns = 100};

	cr_assert_eq(to_record(&length), 100);
	cr_assert_eq(renew(&length, 2000), 100);
	length.set_ns = 10;
	return length;
}

Test(lease_length, a_longer_one_is_recorded_before_it_is_used)
{
	struct blx__lease_length length = {.set_ns = 100};

	cr_assert_eq(blx__lease_length_next(&length), 0);
	length.recorded_ns = 10;
	cr_assert_eq(blx__lease_length_next(&length), 10);
	cr_assert_eq(to_record(&length), 100);
	length.recorded_ns = 100;
	cr_assert_eq(blx__lease_length_next(&length), 100);
}

/* The leader would count 10 from the time 2020, while the units run until 2100 and then stop. */
Test(lease_length, a_shorter_one_is_recorded_only_when_it_outlasts_the_longer_one)
{
	struct blx__lease_length length = shortened();

	cr_assert_eq(to_record(&length), 100);
	cr_assert_eq(renew(&length, 2020), 10);
	cr_assert_eq(to_record(&length), 100);
	cr_assert_eq(renew(&length, 2089), 10);
	cr_assert_eq(to_record(&length), 100);
	cr_assert_eq(renew(&length, 2090), 10);
	cr_assert_eq(to_record(&length), 10);
}

Test(lease_length, a_shorter_one_must_outlast_the_lease_of_the_previous_run)
{
	struct blx__lease_length length = {.set_ns = 10, .recorded_ns = 100};

	cr_assert_eq(to_record(&length), 100);
	cr_assert_eq(renew(&length, BEGUN + 89), 10);
	cr_assert_eq(to_record(&length), 100);
	cr_assert_eq(renew(&length, BEGUN + 90), 10);
	cr_assert_eq(to_record(&length), 10);
}

Test(lease_length, a_setting_that_rises_again_waits_for_the_write_of_the_shorter_one)
{
	struct blx__lease_length length = shortened();

	cr_assert_eq(renew(&length, 2200), 10);
	cr_assert_eq(to_record(&length), 10);
	length.set_ns = 100;
	cr_assert_eq(renew(&length, 2203), 10);
	cr_assert_eq(to_record(&length), 10);

	length.recorded_ns = 10;
	cr_assert_eq(to_record(&length), 100);
	length.recorded_ns = 100;
	cr_assert_eq(renew(&length, 2206), 100);
}

/* A host, the leader, and messages that take any time. */
struct model {
	struct blx__lease_length length;
	uint64_t now;
	uint64_t sent;      /* when the renewal in flight was requested */
	uint64_t heard;     /* the leader counts from here */
	uint64_t until;     /* the host's units may run until then */
	uint64_t record;    /* the host's replica may lag behind it */
	uint64_t writes[2]; /* in flight; only one takes effect, as each needs the record's revision
			     */
	unsigned lowerings;
};

static void model_step(struct model *model, struct blx__rng *rng)
{
	static const uint64_t settings[] = {10, 30, 100};
	struct blx__lease_length *length = &model->length;
	uint64_t *write = &model->writes[blx__rng_below(rng, 2)];
	uint64_t choice = blx__rng_below(rng, 20);

	if (choice == 0) {
		length->set_ns = settings[blx__rng_below(rng, 3)];
	} else if (choice < 5) {
		length->requested_ns = blx__lease_length_next(length);
		model->sent = model->now;
	} else if (choice < 9 && length->requested_ns != 0) {
		uint64_t until = model->sent + length->requested_ns;

		model->until = until > model->until ? until : model->until;
		model->heard = model->sent;
		blx__lease_length_grant(length, model->sent);
	} else if (choice < 12) {
		uint64_t wanted = to_record(length);

		if (length->recorded_ns == model->record && wanted != model->record) {
			*write = wanted;
		}
	} else if (choice < 14 && *write != 0) {
		model->lowerings += *write < model->record;
		model->record = *write;
		model->writes[0] = model->writes[1] = 0;
	} else if (choice < 16) {
		length->recorded_ns = model->record;
	} else {
		model->now += blx__rng_below(rng, 20);
	}
}

Test(lease_length, no_lease_outlasts_the_wait_of_the_leader)
{
	struct model model = {.length = {.set_ns = 10, .recorded_ns = 100},
		.now = BEGUN,
		.heard = BEGUN,
		.until = BEGUN + 100,
		.record = 100};
	struct blx__rng rng;

	blx__rng_init(&rng, seed_any());
	for (unsigned i = 0; i < 1000000; i++) {
		model_step(&model, &rng);
		if (model.until > model.heard + model.record) {
			cr_assert_fail("step %u", i);
		}
	}
	cr_assert_gt(model.lowerings, 1000);
}
