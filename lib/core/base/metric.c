/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/metric.h"

#include "core/base/assert.h"

#include <inttypes.h>
#include <stdio.h>

#define PREFIX   "blixard_"
#define LAST     (BLX__HISTOGRAM_BUCKETS - 1)
#define US_PER_S 1000000

static const struct {
	uint64_t us;
	const char *text;
} bounds[BLX__HISTOGRAM_BUCKETS] = {{100, "0.0001"}, {250, "0.00025"}, {500, "0.0005"},
	{1000, "0.001"}, {2500, "0.0025"}, {5000, "0.005"}, {10000, "0.01"}, {25000, "0.025"},
	{50000, "0.05"}, {100000, "0.1"}, {250000, "0.25"}, {500000, "0.5"}, {1000000, "1"},
	{2500000, "2.5"}, {5000000, "5"}, {10000000, "10"}, {UINT64_MAX, "+Inf"}};

void blx__histogram_add(struct blx__histogram *histogram, uint64_t ns)
{
	uint64_t us = ns / 1000;
	unsigned i = 0;

	while (us > bounds[i].us) {
		i++;
	}
	histogram->buckets[i]++;
	histogram->sum_us += us;
}

static uint64_t count_of(const struct blx__histogram *histogram)
{
	uint64_t count = 0;
	unsigned i;

	for (i = 0; i <= LAST; i++) {
		count += histogram->buckets[i];
	}
	return count;
}

uint64_t blx__histogram_p99_ns(
	const struct blx__histogram *now, const struct blx__histogram *before)
{
	uint64_t all = count_of(now) - count_of(before);
	uint64_t seen = 0;
	unsigned i;

	for (i = 0; i < LAST && seen * 100 < all * 99 && seen + 2 < all; i++) {
		PRE(now->buckets[i] >= before->buckets[i]);
		seen += now->buckets[i] - before->buckets[i];
	}
	return i > 0 ? bounds[i - 1].us * 1000 : 0;
}

/* ---- as text ---- */

static void put_all(struct blx__metrics *out, const char *const *texts)
{
	for (; *texts != NULL; texts++) {
		blx__buf_append(&out->text, *texts, strlen(*texts));
	}
}

#define PUT(out, ...) put_all(out, BLX__LABELS(__VA_ARGS__))

static bool ends_with(const char *name, const char *end)
{
	return strlen(name) > strlen(end) && strcmp(name + strlen(name) - strlen(end), end) == 0;
}

void blx__metric_begin(
	struct blx__metrics *out, enum blx__metric_type type, const char *name, const char *help)
{
	static const char *const types[] = {"counter", "gauge", "histogram"};

	PRE((type == BLX__COUNTER) == ends_with(name, "_total"));

	out->name = name;
	out->is_time = ends_with(name, "_seconds");
	PUT(out, "# HELP " PREFIX, name, " ", help, "\n# TYPE " PREFIX, name, " ", types[type],
		"\n");
}

/* Texts are names. Any byte that would need an escape becomes '?'. */
static void put_label(
	struct blx__metrics *out, const char *before, const char *name, const char *text)
{
	PUT(out, before, name, "=\"");
	for (; *text != '\0'; text++) {
		bool is_plain = *text >= ' ' && *text <= '~' && *text != '"' && *text != '\\';

		blx__buf_append(&out->text, is_plain ? text : "?", 1);
	}
	PUT(out, "\"");
}

/* bound: of a bucket; may be NULL. */
static void put_name(
	struct blx__metrics *out, const char *suffix, const char *const *labels, const char *bound)
{
	const char *before = "{";

	PRE(out->name != NULL);

	PUT(out, PREFIX, out->name, suffix);
	for (; labels != NULL && labels[0] != NULL; labels += 2) {
		put_label(out, before, labels[0], labels[1]);
		before = ",";
	}
	if (bound != NULL) {
		put_label(out, before, "le", bound);
	}
	PUT(out, labels != NULL || bound != NULL ? "} " : " ");
}

static void put_number(struct blx__metrics *out, uint64_t number)
{
	char text[32];

	(void)snprintf(text, sizeof text, "%" PRIu64 "\n", number);
	PUT(out, text);
}

/* Uses no floating point, whose decimal sign depends on the locale of the host program. */
static void put_seconds(struct blx__metrics *out, uint64_t us)
{
	char text[32];

	(void)snprintf(
		text, sizeof text, "%" PRIu64 ".%06" PRIu64 "\n", us / US_PER_S, us % US_PER_S);
	PUT(out, text);
}

void blx__metric_value(struct blx__metrics *out, const char *const *labels, int64_t value)
{
	uint64_t amount = value < 0 ? -(uint64_t)value : (uint64_t)value;

	put_name(out, "", labels, NULL);
	PUT(out, value < 0 ? "-" : "");
	if (out->is_time) {
		put_seconds(out, amount / 1000);
	} else {
		put_number(out, amount);
	}
}

void blx__metric_buckets(
	struct blx__metrics *out, const char *const *labels, const struct blx__histogram *histogram)
{
	uint64_t count = 0;
	unsigned i;

	PRE(out->is_time);

	if (labels != NULL && count_of(histogram) == 0) {
		return;
	}
	for (i = 0; i <= LAST; i++) {
		count += histogram->buckets[i];
		put_name(out, "_bucket", labels, bounds[i].text);
		put_number(out, count);
	}
	put_name(out, "_sum", labels, NULL);
	put_seconds(out, histogram->sum_us);
	put_name(out, "_count", labels, NULL);
	put_number(out, count);
}

void blx__metric_counter(
	struct blx__metrics *out, const char *name, uint64_t value, const char *help)
{
	blx__metric_begin(out, BLX__COUNTER, name, help);
	blx__metric_value(out, NULL, (int64_t)value);
}

void blx__metric_gauge(struct blx__metrics *out, const char *name, uint64_t value, const char *help)
{
	blx__metric_begin(out, BLX__GAUGE, name, help);
	blx__metric_value(out, NULL, value < INT64_MAX ? (int64_t)value : INT64_MAX);
}

void blx__metric_histogram(struct blx__metrics *out, const char *name,
	const struct blx__histogram *histogram, const char *help)
{
	blx__metric_begin(out, BLX__HISTOGRAM, name, help);
	blx__metric_buckets(out, NULL, histogram);
}
