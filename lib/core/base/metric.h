/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metrics, in the text format of Prometheus (0.0.4).
 *
 * The owner of a metric counts in plain fields on the loop thread, without a lock or an allocation.
 * It has one function that describes its metrics and adds their values, which member/metrics.c
 * calls for each scrape. That function describes each metric even if it has no value, because
 * docs/reference/metrics.md is made from a scrape. Pure.
 */
#ifndef BLX_BASE_METRIC_H
#define BLX_BASE_METRIC_H

#include "core/base/buf.h"

#include <stdint.h>

/* From 0.1 ms to 10 s, and one for longer times. */
#define BLX__HISTOGRAM_BUCKETS 17

/* Counts durations. All zero is an empty one. */
struct blx__histogram {
	uint64_t buckets[BLX__HISTOGRAM_BUCKETS];
	uint64_t sum_us; /* nanoseconds would overflow after some days with many watches */
};

void blx__histogram_add(struct blx__histogram *histogram, uint64_t ns);

/* Returns the bound of the bucket up to which 99 % of the durations since before lie. The two
 * longest never count, because among few they would decide. 0: there are no others. Durations
 * beyond the last bound count as that. */
uint64_t blx__histogram_p99_ns(
	const struct blx__histogram *now, const struct blx__histogram *before);

enum blx__metric_type { BLX__COUNTER, BLX__GAUGE, BLX__HISTOGRAM };

/* A scrape. All zero is an empty one. The caller checks and frees the text. */
struct blx__metrics {
	struct blx__buf text;
	const char *name; /* of the current metric */
	bool is_time;
};

/* Describes the metric that the following values belong to. The name gets the prefix "blixard_". If
 * it ends with "_seconds", pass its values in nanoseconds. */
void blx__metric_begin(
	struct blx__metrics *out, enum blx__metric_type type, const char *name, const char *help);

/* The labels of a value: names and texts in turn. NULL stands for none. */
#define BLX__LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

void blx__metric_value(struct blx__metrics *out, const char *const *labels, int64_t value);

/* Leaves out a histogram with labels while it is empty. */
void blx__metric_buckets(struct blx__metrics *out, const char *const *labels,
	const struct blx__histogram *histogram);

/* Each adds a whole metric without labels. */
void blx__metric_counter(
	struct blx__metrics *out, const char *name, uint64_t value, const char *help);
void blx__metric_gauge(
	struct blx__metrics *out, const char *name, uint64_t value, const char *help);
void blx__metric_histogram(struct blx__metrics *out, const char *name,
	const struct blx__histogram *histogram, const char *help);

#endif
