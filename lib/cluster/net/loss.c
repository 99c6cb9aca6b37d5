/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/loss.h"

#include "core/base/assert.h"

void blx__loss_reconnect(struct blx__loss *loss)
{
	loss->counted = (struct blx__stream_stats){0};
}

/* Forgets the parts that are too old, and returns the present one. */
static struct blx__loss_count *advance(struct blx__loss *loss, uint64_t now_ns)
{
	uint64_t part = now_ns / BLX__LOSS_PART_NS;

	PRE(part >= loss->part);

	for (uint64_t i = 1; i <= part - loss->part && i <= BLX__LOSS_PARTS; i++) {
		loss->parts[(loss->part + i) % BLX__LOSS_PARTS] = (struct blx__loss_count){0};
	}
	loss->part = part;
	return &loss->parts[part % BLX__LOSS_PARTS];
}

static bool is_lossy_share(int64_t lost, int64_t sent)
{
	return lost > 0 && lost * 100 >= sent * BLX__LOSS_PERCENT_MIN;
}

static void streak_note(struct blx__loss *loss, bool is_bad)
{
	loss->streak = is_bad ? loss->streak + !blx__loss_is_failing(loss) : 0;
}

void blx__loss_sample(
	struct blx__loss *loss, uint64_t now_ns, const struct blx__stream_stats *stats)
{
	struct blx__loss_count *part = advance(loss, now_ns);
	uint32_t sent;
	uint32_t retransmitted;
	uint32_t duplicates;

	if (stats == NULL || stats->is_stalled) {
		streak_note(loss, stats != NULL);
		return;
	}
	sent = stats->sent - loss->counted.sent;
	retransmitted = stats->retransmitted - loss->counted.retransmitted;
	duplicates = stats->duplicates - loss->counted.duplicates;
	loss->counted = *stats;
	loss->sent_total += sent;
	loss->retransmitted_total += retransmitted;
	part->sent += sent;
	part->lost += (int64_t)retransmitted - duplicates;
	part->lossy_samples += retransmitted > duplicates;
	streak_note(loss, is_lossy_share((int64_t)retransmitted - duplicates, sent));
}

static struct blx__loss_count sum_parts(const struct blx__loss *loss)
{
	struct blx__loss_count sum = {0};

	for (unsigned i = 0; i < BLX__LOSS_PARTS; i++) {
		sum.sent += loss->parts[i].sent;
		sum.lost += loss->parts[i].lost;
		sum.lossy_samples += loss->parts[i].lossy_samples;
	}
	return sum;
}

unsigned blx__loss_percent(const struct blx__loss *loss)
{
	struct blx__loss_count sum = sum_parts(loss);

	if (sum.lossy_samples < BLX__LOSS_SAMPLES_MIN || sum.lost < BLX__LOSS_SAMPLES_MIN ||
		!is_lossy_share(sum.lost, sum.sent)) {
		return 0;
	}
	/* A retransmitted SYN has no data, so more may be lost than sent. */
	return sum.lost < sum.sent ? (unsigned)((sum.lost * 100 + sum.sent / 2) / sum.sent) : 100;
}

bool blx__loss_is_failing(const struct blx__loss *loss)
{
	return loss->streak == BLX__LOSS_STREAK_MIN;
}

bool blx__loss_is_suspected(const struct blx__loss *loss)
{
	struct blx__loss_count sum = sum_parts(loss);

	return is_lossy_share(2 * sum.lost, sum.sent);
}
