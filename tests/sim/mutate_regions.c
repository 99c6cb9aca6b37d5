/* SPDX-License-Identifier: Apache-2.0 */
/* The taps and the planted faults of runs with two clusters; mutate.h says how they get in. */
#include "cluster/region/fence.h"
#include "cluster/shard/replica.h"
#include "mutate.h"
#include "regions.h"
#include "store/machine/region/region_fork.h"
#include "store/machine/shard/cargo.h"
#include "store/watch/history.h"

int __real_blx__history_create(size_t bytes_max, struct blx__history **ret_history);
int __wrap_blx__history_create(size_t bytes_max, struct blx__history **ret_history);

/* No run writes enough for a follower to fall behind a history of the usual size. */
int __wrap_blx__history_create(size_t bytes_max, struct blx__history **ret_history)
{
	size_t bytes = sim_taps_cluster()->plan->history_bytes;

	return __real_blx__history_create(bytes != 0 ? bytes : bytes_max, ret_history);
}

uint64_t __real_blx__history_next(const struct blx__history *history, uint64_t revision);
uint64_t __wrap_blx__history_next(const struct blx__history *history, uint64_t revision);

uint64_t __wrap_blx__history_next(const struct blx__history *history, uint64_t revision)
{
	bool skips = sim_mutations.which == SIM_MUTATE_STREAM_GAP && revision % 16 == 15;

	return __real_blx__history_next(history, revision + skips);
}

int __real_blx__region_check_write(const struct blx__region *region, uint32_t version,
	const void *txn, size_t len, blx_error *error);
int __wrap_blx__region_check_write(const struct blx__region *region, uint32_t version,
	const void *txn, size_t len, blx_error *error);

int __wrap_blx__region_check_write(const struct blx__region *region, uint32_t version,
	const void *txn, size_t len, blx_error *error)
{
	return sim_mutations.which == SIM_MUTATE_OLD_EPOCH && region->role == BLX__REGION_DEMOTED &&
			       region->claim.epoch > region->position.epoch
		       ? 0
		       : __real_blx__region_check_write(region, version, txn, len, error);
}

bool __real_blx__fence_is_complete(const struct blx__replica *system);
bool __wrap_blx__fence_is_complete(const struct blx__replica *system);

bool __wrap_blx__fence_is_complete(const struct blx__replica *system)
{
	return sim_mutations.which == SIM_MUTATE_EARLY_FENCE
		       ? !blx__machine_is_primary(blx__group_machine(system->group))
		       : __real_blx__fence_is_complete(system);
}

enum blx__fate __real_blx__fork_fate(
	const struct blx__fork *fork, const struct blx__item *const items[2]);
enum blx__fate __wrap_blx__fork_fate(
	const struct blx__fork *fork, const struct blx__item *const items[2]);

enum blx__fate __wrap_blx__fork_fate(
	const struct blx__fork *fork, const struct blx__item *const items[2])
{
	return sim_mutations.which == SIM_MUTATE_BLIND_DIFF && items[0] == NULL
		       ? BLX__FATE_NONE
		       : __real_blx__fork_fate(fork, items);
}

/* Returns whether a follower gets the first account of a deal over groups. */
static bool is_first_part(struct sim_regions *regions, const struct blx__cargo *cargo)
{
	const struct blx__image_item *item = &cargo->item;
	const struct sim_transfer *deal;
	const struct blx__key *key;

	if (regions == NULL || cargo->kind != BLX__CARGO_ITEM ||
		sim_regions_here(regions)->region.role != BLX__REGION_FOLLOWER) {
		return false;
	}
	deal = &regions->deals[sim_bank_deal_of(regions, item->value, item->value_len)];
	if (!deal->is_spread) {
		return false;
	}
	key = &regions->keys[__builtin_ctz(deal->writes)];
	return blx__key_compare(key->bytes, key->len, item->key, item->key_len) == 0;
}

bool __real_blx__cargo_get(struct blx__reader *reader, struct blx__cargo *ret_cargo);
bool __wrap_blx__cargo_get(struct blx__reader *reader, struct blx__cargo *ret_cargo);

bool __wrap_blx__cargo_get(struct blx__reader *reader, struct blx__cargo *ret_cargo)
{
	while (__real_blx__cargo_get(reader, ret_cargo)) {
		if (sim_mutations.which != SIM_MUTATE_HALF_DEAL ||
			!is_first_part(sim_taps_cluster()->regions, ret_cargo)) {
			return true;
		}
	}
	return false;
}
