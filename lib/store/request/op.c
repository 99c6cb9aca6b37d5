/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/op.h"

#include "core/rpc/hello.h"

#include <stddef.h>

#define CLIENT   BLX__ASKER_CLIENT
#define JOINER   BLX__ASKER_JOINER
#define MEMBER   BLX__ASKER_MEMBER
#define FORWARDS BLX__ASKER_FORWARDS

#define ANY      BLX__PERFORMER_ANY
#define LEADER   BLX__PERFORMER_LEADER
#define NAMED    BLX__PERFORMER_NAMED

#define WRITES   .is_write = true
#define READS    .is_read = true
#define GROUPS   .is_of_groups = true

#define FREE     .needs = BLX__NEEDS_NOTHING
#define KEY      .needs = BLX__NEEDS_KEY
#define PAIR     .needs = BLX__NEEDS_PAIR
#define ROWS     .needs = BLX__NEEDS_ROWS

/* name, askers, performer, rights. Operations without rights are for administrators. */
static const struct blx__op_row rows[] = {
	[BLX__OP_WRITE] = {"write", CLIENT | FORWARDS, LEADER, ROWS, WRITES, GROUPS},
	[BLX__OP_GET] = {"get", CLIENT, ANY, KEY, READS, GROUPS},
	[BLX__OP_LIST] = {"list", CLIENT, ANY, ROWS, READS, GROUPS},
	[BLX__OP_BARRIER] = {"barrier", CLIENT, ANY, FREE, GROUPS},
	[BLX__OP_READ_INDEX] = {"read-index", FORWARDS, LEADER, FREE, GROUPS},
	[BLX__OP_STATUS] = {"status", CLIENT, ANY, FREE},
	[BLX__OP_PROMOTE] = {"promote", CLIENT | FORWARDS, LEADER, WRITES},
	[BLX__OP_DEMOTE] = {"demote", CLIENT | FORWARDS, LEADER, WRITES},
	[BLX__OP_REMOVE] = {"remove", CLIENT | FORWARDS, LEADER, WRITES},
	[BLX__OP_TRANSFER] = {"transfer", CLIENT | FORWARDS, LEADER, WRITES},
	[BLX__OP_JOIN] = {"join", JOINER | FORWARDS, LEADER, FREE, WRITES},
	[BLX__OP_SNAP_MAKE] = {"snapshot-make", CLIENT, ANY},
	[BLX__OP_SNAP_PIECE] = {"snapshot-piece", CLIENT, ANY},
	[BLX__OP_IMAGE_PIECE] = {"image-piece", MEMBER, ANY, FREE, GROUPS},
	[BLX__OP_WATCH] = {"watch", CLIENT, ANY, ROWS, READS, GROUPS},
	[BLX__OP_SQL] = {"sql", CLIENT, ANY, ROWS, READS},
	[BLX__OP_LEASE_KEEP] = {"lease-renew", CLIENT | FORWARDS, LEADER, KEY},
	[BLX__OP_VIEW] = {"view", CLIENT, ANY, KEY, READS, GROUPS},
	[BLX__OP_HEALTH] = {"health", CLIENT | FORWARDS, LEADER, FREE},
	[BLX__OP_HOST_KEEP] = {"host-lease-renew", FORWARDS, LEADER, FREE},
	[BLX__OP_CAN_RUN] = {"can-run", CLIENT | FORWARDS, NAMED, KEY},
	[BLX__OP_ALLOW_LIST] = {"allow-list", CLIENT | FORWARDS, NAMED, KEY},
	[BLX__OP_PREFLIGHT] = {"preflight", CLIENT | FORWARDS, NAMED, KEY},
	[BLX__OP_SERVICE_WAIT] = {"service-wait", CLIENT | FORWARDS, LEADER, KEY},
	[BLX__OP_RELEASE] = {"release", CLIENT | FORWARDS, NAMED, KEY},
	[BLX__OP_CALL] = {"call", CLIENT | FORWARDS, NAMED, KEY, WRITES},
	[BLX__OP_UPDATE] = {"update", CLIENT | FORWARDS, LEADER, WRITES},
	[BLX__OP_ROTATE] = {"rotate-key", CLIENT, ANY, WRITES},
	[BLX__OP_METRICS] = {"metrics", CLIENT | FORWARDS, NAMED, KEY},
	[BLX__OP_SHARDS] = {"shards", CLIENT, ANY, KEY, READS},
	[BLX__OP_LOCATE] = {"locate", CLIENT, ANY, KEY, READS},
	[BLX__OP_CHANNEL] = {"channel", CLIENT | FORWARDS, NAMED, ROWS},
	[BLX__OP_REGION] = {"region", CLIENT | FORWARDS, LEADER, FREE},
	[BLX__OP_REGION_ORDER] = {"region-order", CLIENT | FORWARDS, LEADER, WRITES},
	[BLX__OP_REGION_DIFF] = {"region-diff", CLIENT, ANY},
	[BLX__OP_REGION_FEED] = {"region-feed", CLIENT, ANY, PAIR},
	[BLX__OP_REGION_FENCE] = {"region-fence", CLIENT | FORWARDS, LEADER, PAIR, WRITES},
	[BLX__OP_REGION_GREET] = {"region-greet", CLIENT | FORWARDS, LEADER, PAIR, WRITES},
	[BLX__OP_CUT_PIN] = {"cut-pin", FORWARDS, ANY, FREE, GROUPS},
	[BLX__OP_CUT_PIECE] = {"cut-piece", FORWARDS, NAMED, FREE},
	[BLX__OP_LANE] = {"lane", FORWARDS, ANY, FREE, GROUPS},
	[BLX__OP_INTENT] = {"intent", FORWARDS, LEADER, FREE, GROUPS},
};

const struct blx__op_row *blx__op_row(uint8_t op)
{
	return op < sizeof rows / sizeof rows[0] && rows[op].name != NULL ? &rows[op] : NULL;
}

bool blx__op_is_write(uint8_t op)
{
	const struct blx__op_row *row = blx__op_row(op);

	return row != NULL && row->is_write;
}

static uint8_t asker_of(uint8_t role, uint8_t flags)
{
	switch (role) {
	case BLX__ROLE_CLIENT:
		return flags == 0 ? CLIENT : 0;
	case BLX__ROLE_JOINER:
		return flags == 0 ? JOINER : 0;
	case BLX__ROLE_MEMBER:
		return flags == 0 ? MEMBER : flags == BLX__CALL_FORWARDED ? FORWARDS : 0;
	default:
		return 0;
	}
}

bool blx__op_may_be_asked(uint8_t op, uint8_t role, uint8_t flags)
{
	const struct blx__op_row *row = blx__op_row(op);

	if (op == BLX__OP_WRITE && flags == (BLX__CALL_FORWARDED | BLX__CALL_DELEGATED)) {
		return role == BLX__ROLE_MEMBER;
	}
	return row != NULL && (row->askers & asker_of(role, flags)) != 0;
}

bool blx__op_may_be_asked_of_group(uint8_t op, uint8_t role, uint8_t flags)
{
	const struct blx__op_row *row = blx__op_row(op);
	uint8_t asker = asker_of(role, flags);

	if (row == NULL || !row->is_of_groups) {
		return false;
	}
	return asker == CLIENT
		       ? op == BLX__OP_WATCH
		       : asker == FORWARDS || (asker == MEMBER && (row->askers & MEMBER) != 0);
}
