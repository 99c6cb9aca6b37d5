/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/writers.h"
#include "support/test.h"

#include <string.h>

static struct blx__service before = {.wanted = BLX_SERVICE_RUNNING, .owner = "n1", .epoch = 1};
static struct blx__service after;

Test(writers, each_field_has_a_writer)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);

	for (size_t i = 0; i < record->count; i++) {
		cr_assert_neq(blx__service_writer(&record->fields[i]), BLX__WRITER_NONE, "%s",
			record->fields[i].name);
	}
	record = blx__record_of(BLX_RECORD_HOST);
	for (size_t i = 0; i < record->count; i++) {
		cr_assert_neq(blx__node_writer(&record->fields[i]), BLX__WRITER_NONE, "%s",
			record->fields[i].name);
	}
}

Test(writers, a_host_writes_no_field_of_the_leader_or_of_a_client)
{
	after = before;
	after.seen = BLX_SERVICE_RUNNING;
	cr_assert_null(blx__host_foreign_field(&before, &after));
	after.requests.stop_request = 1;
	cr_assert_str_eq(blx__host_foreign_field(&before, &after), "stop_request");
	after.epoch++;
	cr_assert_str_eq(blx__host_foreign_field(&before, &after), "epoch");
}

Test(writers, the_leader_resets_a_report_only_between_two_runs)
{
	after = before;
	after.readiness = BLX_READINESS_READY;
	cr_assert_str_eq(blx__leader_foreign_field(&before, &after), "readiness");
	after.epoch++;
	cr_assert_null(blx__leader_foreign_field(&before, &after));
}

Test(writers, host_and_leader_share_no_field_during_a_run)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);

	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		after = before;
		((char *)&after)[field->at] ^= 1;
		cr_assert(blx__service_writer(field) == BLX__WRITER_DERIVED ||
				  blx__host_foreign_field(&before, &after) != NULL ||
				  blx__leader_foreign_field(&before, &after) != NULL,
			"%s", field->name);
	}
}

Test(writers, the_leader_writes_a_field_of_a_host_only_at_the_end_of_its_boot_or_order)
{
	static struct blx__host was = {
		.lease = 10000, .lease_boot = 1, .fencing.order = BLX__FENCE_ORDER_OFF};
	static struct blx__host is;

	is = was;
	is.lease = 0;
	cr_assert_str_eq(blx__leader_foreign_node_field(&was, &is), "lease");
	was.gone = 1;
	cr_assert_null(blx__leader_foreign_node_field(&was, &is));
	is.fencing.claimed = 1;
	cr_assert_str_eq(blx__leader_foreign_node_field(&was, &is), "fencing");
	is.fencing.order = BLX__FENCE_ORDER_NONE;
	cr_assert_null(blx__leader_foreign_node_field(&was, &is));
}
