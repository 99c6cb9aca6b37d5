/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A watcher of one account, who follows its slot from group to group as lib/api/watch_lanes.c does.
 * It must get each value once, and in order.
 */
#include "groups.h"
#include "store/path.h"

#define TIMEOUT_MS 1000

static struct sim_follower *follower_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_follower, guest);
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_follower *follower = follower_of(guest);
	const struct sim_groups *groups = follower->groups;
	const struct blx__key *key = &groups->keys[follower->account];
	char path[BLX__PATH_TEXT_SIZE];
	struct blx__watch_spec spec = {.flags = BLX__WATCH_GROUPS,
		.from = follower->at,
		.wait_ms = (uint32_t)sim_spread(&guest->rng, 50, TIMEOUT_MS / 2),
		.text = path,
		.text_len = blx__path_format(key->bytes, key->len, path)};
	struct blx__buf body;

	if (sim_tellers_done(groups) && follower->seen == groups->books.latest[follower->account]) {
		follower->is_done = true;
		return;
	}
	blx__buf_init(&body);
	blx__watch_spec_put(&body, &spec);
	sim_guest_ask(guest, member, BLX__OP_WATCH, &body, TIMEOUT_MS);
}

static void take_event(struct sim_follower *follower, const struct blx__watch_event *event)
{
	struct sim_groups *groups = follower->groups;
	uint32_t id =
		sim_tellers_deal_of(groups, follower->account, event->value, event->value_len);
	uint32_t next = groups->books.deals[follower->seen].next[follower->account];

	if (id != next) {
		sim_fail(groups->cluster->world,
			"watch: group %u reports deal %u for account %u, where deal %u comes",
			follower->guest.group, id, follower->account, next);
	}
	follower->seen = id;
	groups->counters[SIM_COUNT_EVENTS]++;
}

static bool take_events(struct sim_follower *follower, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__watch_event event;
	struct blx__watch_head head;
	struct blx__watch_tail tail;

	if (blx__watch_tail_take(&reader, &tail) != 0 || blx__watch_head_get(&reader, &head) != 0) {
		return false;
	}
	for (; head.count > 0 && blx__watch_event_get(&reader, &event) == 0; head.count--) {
		take_event(follower, &event);
	}
	follower->at = head.next;
	if (tail.turn == BLX__TURN_LEFT) {
		sim_tell(follower->guest.cluster->world, NULL,
			"the watch turns to group %u after revision %llu", tail.group,
			(unsigned long long)tail.other);
		follower->guest.group = tail.group;
		follower->at = (struct blx__watch_at){.revision = tail.other + 1};
	} else if (tail.turn == BLX__TURN_ARRIVED) {
		follower->at = (struct blx__watch_at){.revision = head.next.revision + 1};
	}
	return head.count == 0 && blx__reader_done(&reader);
}

static void begin_now(struct sim_follower *follower)
{
	const struct sim_groups *groups = follower->groups;
	unsigned group = groups->holder[follower->account];

	follower->guest.group = (uint8_t)group;
	follower->at = (struct blx__watch_at){.revision = groups->revisions[group] + 1};
	follower->seen = groups->books.latest[follower->account];
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	if (response != NULL && response->code == BLX_ECOMPACTED) {
		begin_now(follower_of(guest));
	} else if (response != NULL && response->code == 0 &&
		   !take_events(follower_of(guest), response)) {
		sim_fail(guest->cluster->world, "watch: a malformed answer");
	}
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 5, 300) * SIM_MS);
}

void sim_follower_init(struct sim_groups *groups, struct sim_guests *guests)
{
	struct sim_follower *follower = &groups->follower;

	*follower = (struct sim_follower){
		.guest = {.turn = on_turn, .answer = on_answer, .is_direct = true},
		.groups = groups,
		.account = (unsigned)blx__rng_below(&groups->rng, groups->books.accounts)};
	sim_guest_init(&follower->guest, guests, "follower", 0);
	begin_now(follower);
}
