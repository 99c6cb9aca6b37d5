/* SPDX-License-Identifier: Apache-2.0 */
#include "sys/stalls.h"

#include "base/assert.h"

#include <stddef.h>
#include <string.h>

/* Returns NULL if there are too many. Compares the texts, because two files may use the same
 * one. */
static struct blx__stall *find(struct blx__stalls *stalls, const char *doing)
{
	unsigned i;

	for (i = 0; i < stalls->count; i++) {
		if (strcmp(stalls->list[i].doing, doing) == 0) {
			return &stalls->list[i];
		}
	}
	if (stalls->count == BLX__STALLS_MAX) {
		return NULL;
	}
	stalls->list[stalls->count] = (struct blx__stall){.doing = doing};
	return &stalls->list[stalls->count++];
}

/* cpu_since_ns: the processor time of the thread when it began. */
static void note(struct blx__env *env, const char *doing, uint64_t took_ns, uint64_t cpu_since_ns)
{
	struct blx__stalls *stalls = env->stalls;
	struct blx__stall *stall = find(stalls, doing);
	uint64_t used_ns;

	PRE(took_ns >= BLX__STALL_NS);

	stalls->cpu_since_ns = stalls->cpu_ns();
	if (stall == NULL) {
		return;
	}
	stall->count++;
	used_ns = stalls->cpu_since_ns - cpu_since_ns;
	used_ns = used_ns < took_ns ? used_ns : took_ns;
	stall->cpu_ns = used_ns > stall->cpu_ns ? used_ns : stall->cpu_ns;
	if (took_ns > stall->longest_ns) {
		stall->longest_ns = took_ns;
		stall->longest_at_ms = blx__wall_ms(env);
	}
}

static void wake_up(struct blx__stalls *stalls, uint64_t now)
{
	stalls->woke_ns = now;
	stalls->woke_cpu_ns = stalls->cpu_ns(); /* rarely, because it takes a system call */
	stalls->cpu_since_ns = stalls->woke_cpu_ns;
	stalls->noted_ns = 0;
}

/* Short parts without a pause hold up the others as a long one does. */
static void fall_asleep(struct blx__env *env, uint64_t now)
{
	struct blx__stalls *stalls = env->stalls;
	uint64_t rest_ns = now - stalls->woke_ns - stalls->noted_ns;

	blx__histogram_add(&stalls->turns, now - stalls->woke_ns);
	if (rest_ns >= BLX__STALL_NS) {
		note(env, BLX__STALL_SHORT_PARTS, rest_ns, stalls->woke_cpu_ns);
	}
}

const char *blx__stalls_next(struct blx__env *env, const char *doing)
{
	struct blx__stalls *stalls = env->stalls;
	const char *before = stalls->doing;
	uint64_t now = blx__mono_ns(env);
	uint64_t took_ns = now - stalls->since_ns;

	if (before == NULL) {
		wake_up(stalls, now);
	} else if (took_ns >= BLX__STALL_NS) {
		note(env, before, took_ns, stalls->cpu_since_ns);
		stalls->noted_ns += took_ns;
	}
	if (before != NULL && doing == NULL) {
		fall_asleep(env, now);
	}
	stalls->doing = doing;
	stalls->since_ns = now;
	return before;
}

void blx__stalls_metrics(const struct blx__stalls *stalls, struct blx__metrics *out)
{
	unsigned i;

	blx__metric_histogram(out, "loop_turn_duration_seconds", &stalls->turns,
		"Time that the loop works before it looks for new events.");
	blx__metric_begin(out, BLX__COUNTER, "loop_stalls_total",
		"Parts of a turn that took more than 1 ms, by work.");
	for (i = 0; i < stalls->count; i++) {
		blx__metric_value(out, BLX__LABELS("work", stalls->list[i].doing),
			(int64_t)stalls->list[i].count);
	}
}
