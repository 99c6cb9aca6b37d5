/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/chain.h"

static struct blx__chain *chain_find(struct blx__chains *chains, const struct blx__feed_ask *ask)
{
	size_t i;

	for (i = 0; ask->chain != 0 && i < BLX__CHAINS_MAX; i++) {
		struct blx__chain *chain = &chains->all[i];

		if (chain->id == ask->chain &&
			blx__region_id_equal(chain->follower, ask->follower)) {
			return chain;
		}
	}
	return NULL;
}

void blx__chains_add(struct blx__chains *chains, const struct blx__feed_ask *ask)
{
	struct blx__chain *chain = &chains->all[0];
	size_t i;

	if (ask->chain == 0 || ask->number != 0) {
		return;
	}
	for (i = 0; i < BLX__CHAINS_MAX; i++) {
		if (blx__region_id_equal(chains->all[i].follower, ask->follower)) {
			chain = &chains->all[i];
			break;
		}
		if (chains->all[i].used < chain->used) {
			chain = &chains->all[i];
		}
	}
	*chain = (struct blx__chain){.follower = ask->follower,
		.id = ask->chain,
		.used = ++chains->uses,
		.position = ask->cursor.position,
		.points = ask->cursor.points};
}

enum blx__chain_turn blx__chains_resolve(struct blx__chains *chains, struct blx__feed_ask *ask)
{
	const struct blx__chain *chain = chain_find(chains, ask);

	if (ask->number == 0) {
		return BLX__CHAIN_NOW;
	}
	if (chain == NULL || ask->number < chain->next) {
		return BLX__CHAIN_NEVER;
	}
	if (ask->number > chain->next) {
		return BLX__CHAIN_LATER;
	}
	ask->cursor =
		(struct blx__feed_cursor){.position = chain->position, .points = chain->points};
	ask->stamp = 0; /* it belongs to the follower's own cursor */
	return BLX__CHAIN_NOW;
}

void blx__chains_advance(
	struct blx__chains *chains, const struct blx__feed_ask *ask, struct blx__span commands)
{
	struct blx__reader reader = blx__reader_of(commands.data, commands.len);
	struct blx__chain *chain = chain_find(chains, ask);

	if (chain == NULL || chain->next != ask->number) {
		return;
	}
	while (blx__reader_left(&reader) > 0) {
		struct blx__region_command command;
		size_t len;
		const uint8_t *bytes = blx__get_bytes(&reader, reader.len, &len);

		if (!blx__reader_ok(&reader) ||
			blx__region_command_get(bytes, len, &command) != 0 ||
			command.verb != BLX__REGION_APPLY) {
			chain->id = 0;
			return;
		}
		chain->position = command.to;
		chain->points = command.points;
	}
	chain->next++;
	chain->used = ++chains->uses;
}
