/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/stalls.h"

#include "core/base/assert.h"

#include <stddef.h>
#include <string.h>

/* A wait of the loop counts as this much work, for its system call. */
#define WAIT_NS 10000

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

static struct blx__thread_use used_since(
	const struct blx__stalls *stalls, struct blx__thread_use before)
{
	return (struct blx__thread_use){.cpu_ns = stalls->used.cpu_ns - before.cpu_ns,
		.faults = stalls->used.faults - before.faults};
}

/* Returns what the thread has used since the last call. */
static struct blx__thread_use read_use(struct blx__stalls *stalls)
{
	struct blx__thread_use before = stalls->used;

	stalls->used = stalls->use();
	stalls->unread_ns = 0;
	return used_since(stalls, before);
}

static void read_rest(struct blx__stalls *stalls)
{
	struct blx__thread_use used = read_use(stalls);

	stalls->rest.cpu_ns += used.cpu_ns;
	stalls->rest.faults += used.faults;
}

static void note(struct blx__env *env, struct blx__stall *stall, uint64_t took_ns,
	struct blx__thread_use used)
{
	PRE(took_ns >= BLX__STALL_NS);

	if (stall == NULL) {
		return;
	}
	used.cpu_ns = used.cpu_ns < took_ns ? used.cpu_ns : took_ns;
	stall->count++;
	stall->busy_count += used.cpu_ns >= BLX__STALL_NS;
	if (used.cpu_ns > stall->most.cpu_ns) {
		stall->most = used;
	}
	if (took_ns > stall->longest_ns) {
		stall->longest_ns = took_ns;
		stall->longest_at_ms = blx__wall_ms(env);
	}
}

static void wake_up(struct blx__stalls *stalls, uint64_t now)
{
	stalls->unread_ns += WAIT_NS;
	if (stalls->unread_ns >= BLX__STALL_READ_NS) {
		(void)read_use(stalls);
	}
	stalls->woke_ns = now;
	stalls->woke_used = stalls->used;
	stalls->noted_ns = 0;
	stalls->rest = (struct blx__thread_use){0};
}

static void end_part(struct blx__env *env, uint64_t took_ns, bool is_last)
{
	struct blx__stalls *stalls = env->stalls;

	if (took_ns >= BLX__STALL_NS) {
		note(env, find(stalls, stalls->doing), took_ns, read_use(stalls));
		stalls->noted_ns += took_ns;
		return;
	}
	stalls->unread_ns += took_ns;
	if (stalls->unread_ns >= BLX__STALL_READ_NS && !is_last) {
		read_rest(stalls);
	}
}

/* Short parts without a pause hold up the others as a long one does. */
static void fall_asleep(struct blx__env *env, uint64_t now)
{
	struct blx__stalls *stalls = env->stalls;
	uint64_t turn_ns = now - stalls->woke_ns;
	uint64_t rest_ns = turn_ns - stalls->noted_ns;

	blx__histogram_add(&stalls->turns, turn_ns);
	if (turn_ns < BLX__STALL_NS) {
		return;
	}
	read_rest(stalls);
	note(env, &stalls->whole, turn_ns, used_since(stalls, stalls->woke_used));
	if (rest_ns >= BLX__STALL_NS) {
		note(env, find(stalls, BLX__STALL_SHORT_PARTS), rest_ns, stalls->rest);
	}
}

const char *blx__stalls_next(struct blx__env *env, const char *doing)
{
	struct blx__stalls *stalls = env->stalls;
	const char *before = stalls->doing;
	uint64_t now;

	if (before == NULL && doing == NULL) {
		return NULL;
	}
	now = blx__mono_ns(env);
	if (before == NULL) {
		wake_up(stalls, now);
	} else {
		end_part(env, now - stalls->since_ns, doing == NULL);
	}
	if (doing == NULL) {
		fall_asleep(env, now);
	}
	stalls->doing = doing;
	/* Reading may be slow, as under a tracer. Its time must not make the next reading due. */
	stalls->since_ns = stalls->unread_ns == 0 ? blx__mono_ns(env) : now;
	return before;
}

void blx__stalls_resume(struct blx__stalls *stalls)
{
	stalls->unread_ns = BLX__STALL_READ_NS;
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
