/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A host's report on the units of services, at /:units/<node>. It lists only exceptions: units that
 * the host cannot run, units that run there outside the cluster's control, and gates that a first
 * start waits for. So a healthy host has no report, or an empty one. Only the node's member writes
 * it, from cluster version 4 on. Pure.
 *
 * A service's gate_digest says for which unit the hosts have confirmed their gates:
 *
 *	0                       none; if the service has an epoch, it has run without that step
 *	BLX__GATE_DIGEST_STALE  none: its unit has changed since; or it was adopted, and its host
 *	                        has not bound the unit to the guard yet
 *	blx__gate_digest()      this unit; or an operator has forced the start
 */
#ifndef BLX_RECORD_UNIT_REPORT_H
#define BLX_RECORD_UNIT_REPORT_H

#include "store/kv/tree.h"
#include "store/record/service/data_dir.h"
#include "store/record/service/unit_lack.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#define BLX__UNITS_DIR            ":units"

#define BLX__UNIT_REPORT_ROWS_MAX 512

#define BLX__UNCHECKED_MAX        8

#define BLX__TAKER_SIZE           64

#define BLX__REFUSAL_SIZE         128

#define BLX__GATE_DIGEST_STALE    1

/* Why a host cannot run a unit. */
enum blx__unit_fault {
	BLX__UNIT_FAULT_NONE = 0,
	BLX__UNIT_FAULT_NOT_INSTALLED = 1,
	BLX__UNIT_FAULT_MASKED = 2,
	BLX__UNIT_FAULT_INVALID = 3, /* its file cannot be loaded, or its name is an alias */
	BLX__UNIT_FAULT_FORBIDDEN = 4,
	/* Of a VM, once a boot has found them. The last two are only of its copies. */
	BLX__UNIT_FAULT_RUNNER = 5,
	BLX__UNIT_FAULT_DISKS = 6,
	BLX__UNIT_FAULT_MACS = 7,
	/* From BLX__FORMAT_FITNESS on: the host has the unit, and lacks something that it needs. */
	BLX__UNIT_FAULT_NO_PROGRAM = 8,
	BLX__UNIT_FAULT_NO_USER = 9,
	BLX__UNIT_FAULT_NO_CARRIER = 10,
	BLX__UNIT_FAULT_NO_GUARD = 11,
	BLX__UNIT_FAULT_NO_PORT = 12, /* another server has it */
	/* From BLX__FORMAT_DATA on: it has refused a start. It checks its directory again. */
	BLX__UNIT_FAULT_NO_DATA = 13,
	BLX__UNIT_FAULT_NO_PART = 14,
	BLX__UNIT_FAULT_NO_RESET = 15,
	/* From BLX__FORMAT_PREFLIGHT on, only in the row of a deployment (service/preflight.h). */
	BLX__UNIT_FAULT_NO_KEY = 16
};

struct blx__unit_row {
	char service[BLX_NAME_SIZE];
	/* blx__gate_token(), if the unit is inactive and cannot start without the gate; else 0 */
	int64_t gate;
	int fault;  /* enum blx__unit_fault */
	int active; /* 1: the unit runs, although the host does not have the service */
	/* From BLX__FORMAT_UNFENCEABLE on: what of the unit escapes the gate or the guard, and the
	 * remedy. Empty: nothing. */
	char unfenceable[BLX__DETAIL_MAX];
	/* From BLX__FORMAT_FITNESS on, of BLX__UNIT_FAULT_FORBIDDEN: what the host's list forbids,
	 * to follow the node's name. Of BLX__UNIT_FAULT_NO_CARRIER: which link or network the host
	 * lacks. May be empty. */
	char refusal[BLX__REFUSAL_SIZE];
	/* From BLX__FORMAT_REPLACED on: a program or library that the unit still runs, although the
	 * host has replaced the file. Empty: none. */
	char replaced[BLX__REPLACED_SIZE];
	/* Of BLX__UNIT_FAULT_NO_PORT: the port, and the unit of the server that has it. */
	int64_t port;
	char taker[BLX__TAKER_SIZE];
	/* From BLX__FORMAT_DATA on: what the host has at the path of the service's data. It counts
	 * only if data_token is blx__data_token(). Every host with the service in view reports. */
	int64_t data_token;
	int data;         /* enum blx__data_content */
	int data_refusal; /* of BLX__UNIT_FAULT_NO_DATA: enum blx__data_refusal */
};

#define BLX__PROGRAM_ROWS_MAX 256

/* A report names a program by the first 16 digits of its SHA-256. */
#define BLX__PROGRAM_ID_SIZE 17

enum blx__delivery_state {
	BLX__DELIVERY_FETCHING = 0, /* the report has no row for it yet */
	BLX__DELIVERY_PRESENT = 1,
	BLX__DELIVERY_SLOW = 2,    /* it still fetches, and only what has no other node waits */
	BLX__DELIVERY_FAILED = 3,  /* it keeps trying */
	BLX__DELIVERY_UNNEEDED = 4 /* constraints or taints keep its users from this host */
};

/* Whether the host has a program (service/program.h). */
struct blx__program_row {
	char id[BLX__PROGRAM_ID_SIZE];
	int state;                   /* enum blx__delivery_state */
	char service[BLX_NAME_SIZE]; /* if Slow or Failed: a service or deployment that has it */
	char cause[BLX__DETAIL_MAX]; /* of a failure */
};

#define BLX__LEFTOVER_STAMPS_MAX 16

/* What a former cluster has left on the host of a recovered one (service/leftovers.h). */
struct blx__leftovers {
	int64_t recovery; /* the revision of that recovery; 0: the host has not looked yet */
	int has_units;    /* 1: a unit of the former cluster may still run */
	int has_more;     /* 1: not all stamps fit */
	size_t stamps_count;
	struct blx__kept_stamp stamps[BLX__LEFTOVER_STAMPS_MAX]; /* that the records do not know */
};

struct blx__unit_report {
	struct blx__leftovers leftovers; /* from BLX__FORMAT_LEFTOVERS on */
	int full; /* 1: the host has too many units to gate those of other hosts */
	size_t units_count;
	struct blx__unit_row units[BLX__UNIT_REPORT_ROWS_MAX];
	/* From BLX__FORMAT_FITNESS on: what is wrong with the host's list of allowed units, and the
	 * first of the services that count as ready because that list forbids their check. */
	char list_fault[BLX__DETAIL_MAX];
	size_t unchecked_count;
	char unchecked[BLX__UNCHECKED_MAX][BLX_NAME_SIZE];
	/* From BLX__FORMAT_PROGRAMS on: the programs of current definitions. */
	size_t programs_count;
	struct blx__program_row programs[BLX__PROGRAM_ROWS_MAX];
	/* From BLX__FORMAT_USERS on: the first line of that list whose user= has no effect, and the
	 * earlier line that hides it. Empty: none. */
	char list_hidden[BLX__DETAIL_MAX];
	char *extra;
};

extern const struct blx__record blx__unit_report_record;

/* Returns whether the cluster version allows reports. */
bool blx__unit_reports_are_allowed(const struct blx__tree *tree);

/* Sorts rows by their service. */
void blx__unit_rows_sort(struct blx__unit_row *rows, size_t count);

/* Searches sorted rows. NULL: the service has none. */
const struct blx__unit_row *blx__unit_rows_find(
	const struct blx__unit_row *rows, size_t count, const char *service);

/* Returns the rest of a sentence that begins with a node, such as "does not have the unit". */
const char *blx__unit_fault_text(int fault);
/* Writes that for a row with a fault, with the details that the row has. */
void blx__unit_row_explain(const struct blx__unit_row *row, char *ret_text, size_t size);

/* Returns whether hosts other than its owner could start the service's unit, unless they gate it.
 * The unit of a command line exists only where the cluster starts it, but its parts do not. */
bool blx__service_needs_gates(const struct blx__service *service);

/* Returns a number that changes with the unit and the parts that the service needs gated. */
int64_t blx__gate_digest(const char *name, const struct blx__service *service);

/* Returns the gate_digest that the record should get; 0: it is right. A unit that a stopped service
 * has given up may be released, so its confirmation must not count again. */
int64_t blx__gate_digest_due(const char *name, const struct blx__service *service);

/* Returns what each host must report before the service may start; 0: nothing. created: the create
 * revision of the record, so that a confirmation never counts for a later service of that name.
 * An adopted service has another token, with which only its owner says whether the unit runs. */
int64_t blx__gate_token(const char *name, const struct blx__service *service, uint64_t created);

/* Returns the token with which hosts report what they have at the path of the service's data; 0:
 * they report nothing. They do so while a service with local or replicated data, and without a
 * stamp, is to run and has no owner. */
int64_t blx__data_token(const struct blx__service *service, uint64_t created);

#endif
