/* SPDX-License-Identifier: Apache-2.0 */
/* A member's catalog, whose replicas follow the logs of groups.h at their own pace. */
#include "groups.h"
#include "store/machine/shard/catalog.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMES 12

static const struct blx__prefix services = {.slots = 4, .len = 9, .key = ":services"};

static struct blx__catalog catalog;
static struct blx__machine *replicas[GROUPS];
static unsigned written[NAMES]; /* the last value of each name */
static uint64_t maps;
static unsigned seed;

static struct blx__machine *machine_of(unsigned group)
{
	struct blx__machine *machine = entries_machine();

	blx__machine_set_group(machine, group);
	return machine;
}

static void open_replica(unsigned group)
{
	if (replicas[group] != NULL) {
		blx__catalog_remove(&catalog, group);
		blx__machine_destroy(replicas[group]);
	}
	replicas[group] = machine_of(group);
	blx__catalog_add(&catalog, group, replicas[group]);
}

static void open_member(void)
{
	unsigned i;

	memset(&catalog, 0, sizeof catalog);
	for (i = 0; i < GROUPS; i++) {
		replicas[i] = NULL;
		open_replica(i);
	}
}

static void close_member(void)
{
	unsigned i;

	blx__catalog_finish(&catalog);
	for (i = 0; i < GROUPS; i++) {
		blx__machine_destroy(replicas[i]);
	}
}

static void begin(void)
{
	groups_init();
	memset(written, 0, sizeof written);
	maps = 0;
	open_member();
}

static void end(void)
{
	close_member();
	groups_finish();
}

/* ---- the cluster ---- */

static const char *name_of(unsigned i)
{
	static char name[16];

	(void)snprintf(name, sizeof name, "n%u", i);
	return name;
}

static void set_slots(uint16_t slots)
{
	groups_prefix = services;
	groups_prefix.slots = slots;
	cr_assert_eq(group_map(0, ++maps), 0);
}

/* Returns whether a group has taken the next value. */
static bool write_next(unsigned i)
{
	char txn[64];
	unsigned group;

	(void)snprintf(txn, sizeof txn, "/:placement/n%u=%u /:vms/n%u/x=%u", i, written[i] + 1, i,
		written[i] + 1);
	for (group = 0; group < GROUPS; group++) {
		if (group_write(group, 0, txn) == 0) {
			written[i]++;
			return true;
		}
	}
	return false;
}

/* ---- the member ---- */

static void catch_up(unsigned group)
{
	while (group_replay(group, replicas[group])) {
	}
}

/* Installs the state after so many more entries. */
static void install(unsigned group, unsigned more)
{
	uint64_t index = blx__machine_inside(replicas[group]).meta->index + more;
	struct blx__machine *ahead = machine_of(group);
	struct blx__image *image;

	while (blx__machine_inside(ahead).meta->index < index && group_replay(group, ahead)) {
	}
	image = blx__machine_pin(ahead);
	cr_assert_eq(blx__machine_restore(replicas[group], image), 0);
	blx__image_unref(image);
	blx__machine_destroy(ahead);
}

/* Returns 0 if it is absent. */
static unsigned value_at(const char *dir, const char *name)
{
	char text[16] = "";
	const struct blx__item *item;
	struct blx__key key;

	cr_assert_eq(blx__key_child("a record", dir, name, &key, NULL), 0);
	if (strcmp(dir, ":vms") == 0) {
		memcpy(key.bytes + key.len, "\0x", 2);
		key.len += 2;
	}
	item = blx__catalog_get(&catalog, &key);
	if (item != NULL) {
		memcpy(text, blx__item_value(item), item->value_len);
		cr_assert_leq(item->mod_revision, blx__catalog_slot(&catalog, name).revision);
	}
	return (unsigned)strtoul(text, NULL, 10);
}

static unsigned value_of(unsigned i)
{
	unsigned value = value_at(":placement", name_of(i));

	cr_assert_eq(value_at(":vms", name_of(i)), value);
	return value;
}

static struct blx__catalog_slot slot_of(unsigned i)
{
	return blx__catalog_slot(&catalog, name_of(i));
}

/* ---- tests ---- */

Test(catalog, without_the_prefix_it_is_the_tree_of_the_system_group, .init = begin, .fini = end)
{
	struct blx__image *image;

	cr_assert(write_next(0));
	catch_up(0);

	image = blx__catalog_pin(&catalog);

	cr_assert_eq(blx__image_tree(image), blx__machine_inside(replicas[0]).tree);
	cr_assert(slot_of(0).is_confirmed && slot_of(0).group == 0);
	blx__image_unref(image);
}

Test(catalog, it_keeps_a_slot_until_the_replica_of_the_target_has_it, .init = begin, .fini = end)
{
	cr_assert(write_next(0));
	set_slots(4);
	move_all(0, 1, 15);
	cr_assert(write_next(0));
	cr_assert_eq(group_write(0, 0, "/:nodes/a/x=1 /user=1"), 0);

	catch_up(0);
	cr_assert(value_of(0) == 1 && slot_of(0).group == BLX__CATALOG_NOWHERE);
	cr_assert_eq(blx__tree_count(catalog.tree), 3);
	catch_up(1);

	cr_assert(value_of(0) == 2 && slot_of(0).group == 1);
}

Test(catalog, a_frozen_slot_is_served_nowhere_and_confirms_nothing, .init = begin, .fini = end)
{
	struct blx__ledger_command move;

	set_slots(4);
	move = move_of(0, 1, 15);
	cr_assert_eq(move_step(&move, BLX__VERB_BEGIN), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_FREEZE), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_ARRIVE), 0);
	catch_up(0);

	blx__catalog_confirm(&catalog, 0);
	cr_assert(!slot_of(0).is_confirmed && slot_of(0).group == BLX__CATALOG_NOWHERE);
	catch_up(1);
	cr_assert_not(blx__catalog_is_whole(&catalog));
	blx__catalog_confirm(&catalog, 1);

	cr_assert(slot_of(0).is_confirmed && blx__catalog_is_whole(&catalog));
}

Test(catalog, slots_stay_confirmed_unless_a_snapshot_skips_their_move, .init = begin, .fini = end)
{
	blx__catalog_confirm(&catalog, 0);
	set_slots(4);
	move_all(0, 1, 15);
	catch_up(0);
	catch_up(1);
	blx__catalog_confirm(&catalog, 1);
	cr_assert(blx__catalog_is_whole(&catalog));
	cr_assert_eq(group_write(0, 0, "/user=1"), 0);
	install(0, 100);
	cr_assert(blx__catalog_is_whole(&catalog));

	move_all(1, 0, 15);
	move_all(0, 2, 15);
	install(0, 100);

	cr_assert_not(slot_of(0).is_confirmed);
	catch_up(2);
	blx__catalog_confirm(&catalog, 2);
	cr_assert(blx__catalog_is_whole(&catalog));
}

/* As at a restart, nothing asks the catalog while the system group replays its log. */
Test(catalog, an_idle_group_gets_the_first_slot_of_a_second_rule, .init = begin, .fini = end)
{
	unsigned slot = blx__service_hash(name_of(0)) % 7;
	struct blx__ledger_command move;

	set_slots(4);
	move_all(0, 1, 15);
	move_all(1, 0, 15);
	set_slots(0);
	set_slots(7);
	move = move_of(0, 1, (uint8_t)(1U << slot));
	cr_assert_eq(move_step(&move, BLX__VERB_BEGIN), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_FREEZE), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_ARRIVE), 0);
	for (unsigned i = 1; i < NAMES; i++) {
		cr_assert(blx__service_hash(name_of(i)) % 7 == slot || write_next(i));
	}
	cr_assert_eq(move_step(&move, BLX__VERB_RELEASE), 0);

	catch_up(0);
	catch_up(1);

	cr_assert_eq(slot_of(0).group, 1);
	for (unsigned i = 0; i < NAMES; i++) {
		cr_assert_eq(value_of(i), written[i]);
	}
}

static unsigned below(unsigned limit)
{
	return (unsigned)rand_r(&seed) % limit;
}

/* Moves the slots step by step, with writes in between. */
static void move_slowly(unsigned from, unsigned to, uint8_t slots)
{
	static const uint8_t verbs[] = {BLX__VERB_BEGIN, BLX__VERB_IMPORT, BLX__VERB_FREEZE,
		BLX__VERB_ARRIVE, BLX__VERB_RELEASE, BLX__VERB_PURGE};
	struct blx__ledger_command move = move_of(from, to, slots);
	size_t i;

	for (i = 0; slots != 0 && from != to && i < sizeof verbs; i++) {
		cr_assert_eq(move_step(&move, verbs[i]), 0);
		(void)write_next(below(NAMES));
	}
}

static uint8_t held_by(unsigned group)
{
	const struct blx__slice *slice = blx__holdings_services(group_inside(group).holdings);

	return slice != NULL ? slice->slots.bits[0] : 0;
}

/* The rule comes and goes, with the same number of slots and with another. */
static void make_history(void)
{
	unsigned rule;
	unsigned i;

	for (rule = 0; rule < 3; rule++) {
		(void)write_next(below(NAMES));
		set_slots(below(2) ? 4 : 7);
		for (i = 0; i < 5; i++) {
			unsigned from = i == 0 ? 0 : below(GROUPS);

			move_slowly(from, below(GROUPS), (uint8_t)(held_by(from) & below(256)));
		}
		for (i = 1; rule < 2 && i < GROUPS; i++) {
			move_slowly(i, 0, held_by(i));
		}
		if (rule < 2) {
			set_slots(0);
		}
	}
}

static void follow_history(void)
{
	unsigned seen[NAMES] = {0};
	unsigned step;
	unsigned i;

	for (step = 0; step < 150; step++) {
		unsigned group = below(GROUPS);
		unsigned what = below(30);

		if (what == 0 && group != 0) {
			open_replica(group);
		} else if (what < 3) {
			install(group, below(40));
		}
		for (i = below(group + 4); i > 0; i--) {
			(void)group_replay(group, replicas[group]);
		}
		for (i = 0; i < NAMES; i++) {
			cr_assert_geq(value_of(i), seen[i], "n%u has gone back", i);
			seen[i] = value_of(i);
		}
	}
	for (i = 0, step = below(GROUPS); i < GROUPS; i++) {
		catch_up((step + i) % GROUPS);
	}
	for (i = 0; i < NAMES; i++) {
		cr_assert(value_of(i) == written[i] && slot_of(i).group != BLX__CATALOG_NOWHERE);
	}
}

Test(catalog, records_never_go_back_however_the_replicas_lag)
{
	const char *given = getenv("BLX_SEED");
	unsigned first = given != NULL ? (unsigned)strtoul(given, NULL, 10) : 1;
	unsigned history;
	unsigned i;

	for (history = first; history < first + 6; history++) {
		printf("seed %u\n", history);
		seed = history;
		begin();
		make_history();
		for (i = 0; i < 5; i++) {
			close_member();
			open_member();
			follow_history();
		}
		end();
	}
}
