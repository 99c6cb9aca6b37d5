/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/metric.h"

#include "support/test.h"

#define MS UINT64_C(1000000)

static struct blx__metrics out;

static const char *text(void)
{
	cr_assert(blx__buf_reserve(&out.text, 1));
	out.text.data[out.text.len] = '\0';
	return (const char *)out.text.data;
}

static void end(void)
{
	blx__buf_finish(&out.text);
}

Test(metric, a_counter_has_its_help_its_type_and_its_value, .fini = end)
{
	blx__metric_counter(&out, "puts_total", 7, "Puts.");

	cr_assert_str_eq(text(), "# HELP blixard_puts_total Puts.\n"
				 "# TYPE blixard_puts_total counter\n"
				 "blixard_puts_total 7\n");
}

Test(metric, times_are_seconds_and_a_label_cannot_end_its_quotes, .fini = end)
{
	blx__metric_begin(&out, BLX__GAUGE, "offset_seconds", "Offset.");
	blx__metric_value(&out, BLX__LABELS("peer", "a\"\\\n\xff", "side", "b"), -20 * (int64_t)MS);

	cr_assert_not_null(strstr(text(), "_seconds{peer=\"a????\",side=\"b\"} -0.020000\n"));
}

Test(metric, buckets_include_their_bound_and_add_up, .fini = end)
{
	struct blx__histogram histogram = {0};

	blx__metric_begin(&out, BLX__HISTOGRAM, "t_seconds", "Times.");
	blx__metric_buckets(&out, BLX__LABELS("op", "unused"), &histogram);
	blx__histogram_add(&histogram, MS);
	blx__histogram_add(&histogram, 2 * MS);
	blx__histogram_add(&histogram, 60000 * MS);
	blx__metric_buckets(&out, BLX__LABELS("op", "get"), &histogram);

	cr_assert_null(strstr(text(), "unused"));
	cr_assert_not_null(strstr(text(), "_bucket{op=\"get\",le=\"0.0005\"} 0\n"));
	cr_assert_not_null(strstr(text(), "le=\"0.001\"} 1\n"));
	cr_assert_not_null(strstr(text(), "le=\"10\"} 2\n"));
	cr_assert_not_null(strstr(text(), "le=\"+Inf\"} 3\n"));
	cr_assert_not_null(strstr(text(), "_sum{op=\"get\"} 60.003000\n"));
	cr_assert_not_null(strstr(text(), "_count{op=\"get\"} 3\n"));
}

Test(metric, the_99th_percentile_ignores_one_in_a_hundred_and_all_that_came_before)
{
	struct blx__histogram before = {0};
	struct blx__histogram now;
	unsigned i;

	blx__histogram_add(&before, 900 * MS);
	now = before;
	blx__histogram_add(&now, 60000 * MS);
	blx__histogram_add(&now, 60000 * MS);
	cr_assert_eq(blx__histogram_p99_ns(&now, &before), 0);
	for (i = 0; i < 297; i++) {
		blx__histogram_add(&now, 3 * MS);
	}
	blx__histogram_add(&now, 60000 * MS);
	cr_assert_eq(blx__histogram_p99_ns(&now, &before), 5 * MS);
	blx__histogram_add(&now, 60000 * MS);
	cr_assert_eq(blx__histogram_p99_ns(&now, &before), 10000 * MS);
}
