/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations that a member can be asked for, one row each. A row says who may ask, which
 * member performs the operation and whether it writes. Members and clients both read it. The
 * functions that perform the operations are in the member's own table (member/dispatch.c).
 * Pure.
 */
#ifndef BLX_REQUEST_OP_H
#define BLX_REQUEST_OP_H

#include <stdbool.h>
#include <stdint.h>

/* The numbers go over the wire. A number is never reused. */
enum blx__op {
	BLX__OP_WRITE = 1,      /* a command of machine/command.h */
	BLX__OP_GET = 2,        /* struct blx__get */
	BLX__OP_LIST = 3,       /* request/list.h */
	BLX__OP_BARRIER = 4,    /* base/fresh.h; answered when the replica is that current */
	BLX__OP_READ_INDEX = 5, /* between members: answer u64 index */
	BLX__OP_STATUS = 6,     /* answer: JSON text */
	BLX__OP_PROMOTE = 7,    /* name */
	BLX__OP_DEMOTE = 8,     /* name */
	BLX__OP_REMOVE = 9,     /* name */
	BLX__OP_TRANSFER = 10,  /* name, may be empty */
	BLX__OP_JOIN = 11,      /* name, address; answer u64 id, cluster id, members */
	BLX__OP_SNAP_MAKE =
		12, /* u8 BLX__SAVE_STALE, or nothing; answer: u64 token, size, u32 crc */
	BLX__OP_SNAP_PIECE = 13,  /* u64 token, u64 offset; answer u32 crc, bytes */
	BLX__OP_IMAGE_PIECE = 14, /* between members: u64 index, u64 term, u64 offset */
	BLX__OP_WATCH = 15,       /* watch/stream_wire.h; answered when there are events */
	BLX__OP_SQL = 16,         /* request/query.h */
	BLX__OP_LEASE_KEEP = 17,  /* u64 id; answered when the leader is confirmed */
	BLX__OP_VIEW = 18,        /* watch/views_wire.h */
	BLX__OP_HEALTH = 19,      /* the members' health as the leader sees it; answer: JSON text */
	BLX__OP_HOST_KEEP = 20,   /* loop/hosts.h, between members: name, id; answered when the
				   * leader is confirmed */
	BLX__OP_CAN_RUN = 21,     /* node, service; performed by that node; answer: u32 enum
				   * blx_reason (Accepted, Refused), then a text for people */
	BLX__OP_CALL = 22,        /* serve/functions.h: member, function, id, arguments;
				   * performed by that member */
	BLX__OP_UPDATE = 23,      /* request/update.h: the address or the keys of a member */
	BLX__OP_ROTATE = 24,    /* member/rotation.h: a new key for this member; answer: its pin */
	BLX__OP_METRICS = 25,   /* name of a member, or nothing; answer: base/metric.h */
	BLX__OP_CHANNEL = 27,   /* request/channel.h; performed by the member that it names */
	BLX__OP_CUT_PIN = 28,   /* shard/read/cut_pins.h, between members */
	BLX__OP_CUT_PIECE = 29, /* likewise; performed by the member that it names */
	BLX__OP_LANE = 30,      /* region/lane.h, between members */
	BLX__OP_REGION_GREET = 31, /* request/pair.h, from a paired cluster */
	BLX__OP_SHARDS = 32,       /* base/fresh.h; answer: JSON text */
	BLX__OP_LOCATE = 33,       /* struct blx__get; answer: request/locate.h */
	BLX__OP_REGION = 34,       /* answer: the status of the region as JSON text */
	BLX__OP_REGION_ORDER = 35, /* an order of machine/region/region.h */
	BLX__OP_REGION_DIFF = 36,  /* base/fresh.h, the first key; answer: JSON text */
	BLX__OP_REGION_FEED = 37,  /* region/wire.h, from a follower */
	BLX__OP_REGION_FENCE =
		38, /* that command of machine/region/region.h; answer: region/wire.h */
	/* From version 4: base/fresh.h, node, manager, unit; performed by that node; answer: the
	 * name of the service that has the unit, empty if the unit is released */
	BLX__OP_RELEASE = 39,
	BLX__OP_INTENT = 40, /* from version 5: shard/intent.h, between members */
	/* From version 5: node; performed by that node; answer: the fault of its list of allowed
	 * units, and the lines that are in force */
	BLX__OP_ALLOW_LIST = 41,
	/* From version 6: node, JSON text (service/preflight.h); performed by that node; answer:
	 * JSON text */
	BLX__OP_PREFLIGHT = 42,
	/* From version 7: service; answer: what the leader waits for, as JSON text */
	BLX__OP_SERVICE_WAIT = 43
};

/* The body of BLX__OP_SNAP_MAKE for a backup that no majority need confirm. */
#define BLX__SAVE_STALE 1

enum blx__call_flags {
	/* Sent by a member that took the receiver for the performer. The receiver does not forward
	 * it again. */
	BLX__CALL_FORWARDED = 1,
	/* With that flag: a write to several groups, which the receiver is to coordinate. */
	BLX__CALL_DELEGATED = 2,
	BLX__CALL_FLAGS = BLX__CALL_FORWARDED | BLX__CALL_DELEGATED
};

/* Who may ask, as bits. */
enum blx__asker {
	BLX__ASKER_CLIENT = 1,  /* on the unix socket, or in the member's process */
	BLX__ASKER_JOINER = 2,  /* a process that has not proved who it is */
	BLX__ASKER_MEMBER = 4,  /* a member, for itself */
	BLX__ASKER_FORWARDS = 8 /* a member, for a request that it forwards */
};

enum blx__performer {
	BLX__PERFORMER_ANY = 0, /* the member that receives the request, from its replica */
	BLX__PERFORMER_LEADER,
	BLX__PERFORMER_NAMED /* the member that the request names */
};

/* The right that an operation needs if access rules are enabled. The default is that only
 * administrators may use it. */
enum blx__needs {
	BLX__NEEDS_ADMIN = 0,
	BLX__NEEDS_NOTHING,
	BLX__NEEDS_KEY,  /* a right at the key that the request names: serve/permit.c */
	BLX__NEEDS_ROWS, /* rights at each key; its performer omits or refuses other keys */
	/* For paired clusters, which may use no other operation, and for administrators. Rules give
	 * nobody this right. */
	BLX__NEEDS_PAIR
};

struct blx__op_row {
	const char *name;  /* for logs and metrics */
	uint8_t askers;    /* bits of enum blx__asker */
	uint8_t performer; /* enum blx__performer */
	bool is_write;     /* a failure has an outcome: applied or not */
	uint8_t needs;     /* enum blx__needs */
	bool is_read;      /* reads the replica, which must have caught up after a start */
	bool is_of_groups; /* each group performs it; otherwise only the system group */
};

/* Returns NULL for an operation that this version does not know. */
const struct blx__op_row *blx__op_row(uint8_t op);

/* Returns whether the operation writes, so that its failure needs an outcome. */
bool blx__op_is_write(uint8_t op);

/* Returns whether this asker may ask for the operation. role: enum blx__hello_role; flags:
 * enum blx__call_flags. Unknown operations and unknown flags are refused. */
bool blx__op_may_be_asked(uint8_t op, uint8_t role, uint8_t flags);

/* The same for a call that names another group than the system group. A member without a replica
 * forwards reads, too. A client names a group only to watch it. */
bool blx__op_may_be_asked_of_group(uint8_t op, uint8_t role, uint8_t flags);

#endif
