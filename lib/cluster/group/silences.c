/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/silences.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "store/record/cluster/health_limits.h"
#include "store/record/cluster/settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_SIZE 24

static uint64_t later(uint64_t a_ns, uint64_t b_ns)
{
	return a_ns > b_ns ? a_ns : b_ns;
}

/* Leader time may have paused since the message, so the result may be too early. A leader comes
 * here on each tick, and is then off by less than that. */
static void update_heard(struct blx__group *system, struct blx__silence *silence)
{
	uint64_t leader_ns = blx__leader_time_ns(system);
	uint64_t now_ns = blx__group_now_ns(system);
	uint64_t message_ns = blx__group_heard_ns(system, silence->id, now_ns);

	if (message_ns > silence->message_ns) {
		silence->message_ns = message_ns;
		silence->heard_ns = later(silence->heard_ns, leader_ns - (now_ns - message_ns));
	}
}

static uint64_t since_of(const struct blx__silence *silence)
{
	return later(silence->heard_ns,
		silence->inherited_ns != 0 ? silence->inherited_ns : silence->known_ns);
}

/* Raft appends new members and keeps the order of the others, so an entry only moves forward. */
static struct blx__silence find(struct blx__group *system, unsigned from, uint64_t id)
{
	const struct blx__silences *silences = &system->silences;
	unsigned count = silences->term == blx__group_term(system) ? silences->count : 0;

	for (unsigned i = from; i < count; i++) {
		if (silences->list[i].id == id) {
			return silences->list[i];
		}
	}
	return (struct blx__silence){.id = id, .known_ns = blx__leader_time_ns(system)};
}

/* ---- the record ------------------------------------------------------------------ */

/* The key of a silence is a member's id. The key of a lag has a further word (member/lagging.c). */
static bool is_silence(const char *key)
{
	return strchr(key, ' ') == NULL;
}

static bool inherit(const char *key, struct blx__checkpoint *span, void *data)
{
	struct blx__silences *silences = data;
	uint64_t id = strtoull(key, NULL, 10);

	for (unsigned i = 0; i < silences->count; i++) {
		if (silences->list[i].id == id) {
			if (is_silence(key)) {
				silences->list[i].inherited_ns = span->since_ns;
			}
			return true;
		}
	}
	return false;
}

/* Returns the longest silence that anything waits for. */
static uint64_t length_of(const struct blx__tree *tree)
{
	uint64_t length_ns = later((uint64_t)blx__health_limits_of(tree).failed_ns,
		blx__setting_of(tree, BLX__SETTING_REPAIR_AFTER));

	if (blx__setting_of(tree, BLX__SETTING_PILOT_VOTERS) == 0) {
		return length_ns;
	}
	return later(length_ns, later(blx__setting_of(tree, BLX__SETTING_PILOT_DEMOTE),
					blx__setting_of(tree, BLX__SETTING_PILOT_REMOVE)));
}

static bool is_long(struct blx__group *system, const struct blx__silence *silence)
{
	return blx__leader_time_ns(system) >=
	       since_of(silence) +
		       BLX__CHECKPOINTS_PATIENCE_TIMEOUTS * blx__group_timeout_ns(system);
}

static bool is_still_silent(const char *key, struct blx__checkpoint *span, void *data)
{
	struct blx__group *system = data;
	uint64_t id = strtoull(key, NULL, 10);
	struct blx__silence silence = find(system, 0, id);

	return blx__group_member(system, id) != NULL &&
	       (!is_silence(key) || silence.heard_ns <= span->since_ns ||
		       is_long(system, &silence));
}

static void record(struct blx__group *system, const struct blx__silence *silence)
{
	char key[KEY_SIZE];

	(void)snprintf(key, sizeof key, "%" PRIu64, silence->id);
	blx__checkpoints_record(system, BLX__CHECKPOINT_MEMBER, key,
		(struct blx__checkpoint){.since_ns = since_of(silence),
			.length_ns = length_of(blx__group_inside(system).tree)});
}

/* ---- the list -------------------------------------------------------------------- */

static void follow(struct blx__group *system)
{
	const struct blx__members *members = blx__group_members(system);
	struct blx__silences *silences = &system->silences;
	uint64_t loads = blx__checkpoints_loads(system);

	for (unsigned i = 0; i < members->count; i++) {
		silences->list[i] = find(system, i, members->list[i].id);
		update_heard(system, &silences->list[i]);
	}
	silences->count = members->count;
	silences->term = blx__group_term(system);
	if (loads != silences->loads) {
		silences->loads = loads;
		blx__checkpoints_retain(system, BLX__CHECKPOINT_MEMBER, inherit, silences);
	}
}

void blx__silences_tick(struct blx__group *system)
{
	const struct blx__silences *silences = &system->silences;

	if (!blx__group_is_leader(system)) {
		return;
	}
	follow(system);
	blx__checkpoints_retain(system, BLX__CHECKPOINT_MEMBER, is_still_silent, system);
	for (unsigned i = 0; i < silences->count; i++) {
		if (is_long(system, &silences->list[i])) {
			record(system, &silences->list[i]);
		}
	}
}

struct blx__silence blx__silence_of(struct blx__group *system, uint64_t id)
{
	struct blx__silence silence;

	if (blx__group_is_leader(system) &&
		(system->silences.term != blx__group_term(system) ||
			system->silences.loads != blx__checkpoints_loads(system))) {
		follow(system);
	}
	silence = find(system, 0, id);
	update_heard(system, &silence);
	return silence;
}

uint64_t blx__silence_ns(struct blx__group *system, uint64_t id)
{
	struct blx__silence silence = blx__silence_of(system, id);
	uint64_t now_ns = blx__leader_time_ns(system);

	return now_ns > since_of(&silence) ? now_ns - since_of(&silence) : 0;
}
