/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a member and blixard-agentd say to each other, as payloads of frames (rpc/frame.h). The
 * member runs as an ordinary user. blixard-agentd runs as root and has the units of this host.
 * It trusts nothing that a member sends: each decoder checks lengths, names and numbers, and
 * returns BLX_EPROTO for anything else. Pure.
 *
 * The messages are the calls and callbacks of units/unit.h, and decode into its structs. Decoded
 * texts are borrowed from the payload.
 */
#ifndef BLX_AGENTD_MESSAGE_H
#define BLX_AGENTD_MESSAGE_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "store/record/table/structs.h"
#include "systemd/units/unit.h"

#include <stdbool.h>
#include <stddef.h>

/* Version of the messages, as major version of the hello of both ends. */
#define BLX__AGENTD_VERSION 2

/* A bit of the features of both hellos. The sender knows BLX__UNIT_RELEASE, BLX__UNIT_CHECK,
 * watchdogs, floating addresses, units that stay, shutdown delays, and the results of a watch that
 * follow its status. */
#define BLX__AGENTD_GATES (UINT64_C(1) << 32)

/* A bit of both hellos. The sender knows BLX__UNIT_TIDY and BLX__AGENTD_LIST_FAULT. */
#define BLX__AGENTD_LISTS (UINT64_C(1) << 44)

/* A bit of the hello of blixard-agentd: it knows the inputs of a start. */
#define BLX__AGENTD_INPUTS (UINT64_C(1) << 40)

/* A bit of the hello of blixard-agentd: it knows the options of inputs, and BLX__UNIT_UPDATE. */
#define BLX__AGENTD_FILES (UINT64_C(1) << 33)

/* A bit of the member's hello: it knows BLX__AGENTD_LACKING. */
#define BLX__AGENTD_LACKS (UINT64_C(1) << 50)

/* A bit of both hellos. The sender knows exclusive watches and BLX__AGENTD_UNFENCEABLE. */
#define BLX__AGENTD_AUDITS (UINT64_C(1) << 47)

/* A bit of the hello of blixard-agentd: it takes a command that blx__argv_is_long(). */
#define BLX__AGENTD_LONG_COMMANDS (UINT64_C(1) << 53)

/* A bit of the hello of blixard-agentd: it knows struct blx__unit_parts, BLX__UNIT_PREPARE and
 * BLX__UNIT_HALT. */
#define BLX__AGENTD_PARTS (UINT64_C(1) << 55)

/* A bit of the hello of blixard-agentd: it knows only_binds of a setup. */
#define BLX__AGENTD_BINDS (UINT64_C(1) << 56)

/* A bit of both hellos. The sender knows fence_ms of a hold, and a watch's results for that. */
#define BLX__AGENTD_LIMITS (UINT64_C(1) << 57)

/* A bit of the hello of blixard-agentd: it knows BLX__UNIT_CHECK with inputs. */
#define BLX__AGENTD_FENCE_AGENTS (UINT64_C(1) << 59)

/* A bit of both hellos. The sender knows BLX__AGENTD_LIST_RULES. */
#define BLX__AGENTD_RULES (UINT64_C(1) << 61)

/* A bit of both hellos. The sender knows copy_digest of a setup and of a watch. */
#define BLX__AGENTD_COPIES (UINT64_C(1) << 62)

/* A bit of the hello of blixard-agentd: it knows BLX__AGENTD_HOLDER. */
#define BLX__AGENTD_HOLDERS (UINT64_C(1) << 58)

/* A bit of both hellos. The sender knows the user and the delivered program of a setup and of a
 * watch, and the watch's run_user. */
#define BLX__AGENTD_USERS (UINT64_C(1) << 52)

/* A bit of the member's hello: it knows BLX__SUB_HANGS. An earlier member would take a user's
 * manager that hangs for an absent one, and its units for stopped. */
#define BLX__AGENTD_HANGS (UINT64_C(1) << 60)

/* A bit of both hellos. The sender knows BLX__UNIT_PREPARE_STOP and BLX__AGENTD_RUN. */
#define BLX__AGENTD_STOPS (UINT64_C(1) << 41)

/* A bit of the hello of blixard-agentd: it knows the privileges and secret variables of inputs. */
#define BLX__AGENTD_PRIVILEGES (UINT64_C(1) << 38)

/* A bit of the hello of blixard-agentd: it knows the disks of a setup. */
#define BLX__AGENTD_DISKS (UINT64_C(1) << 35)

/* The kinds of frames. The id of a frame is that of the watch, call or hold that it is about.
 * Each side sends only its own kinds. */
enum blx__agentd_kind {
	/* of the member */
	BLX__AGENTD_WATCH = 16,
	BLX__AGENTD_UNWATCH = 17, /* no payload */
	BLX__AGENTD_CALL = 18,
	BLX__AGENTD_HOLD = 19,
	BLX__AGENTD_HOLDER = 21, /* no payload; the id is the holder of the holds that follow */
	/* of blixard-agentd */
	/* An error, whose message is the watch's "unfenceable" for the next status only. */
	BLX__AGENTD_UNFENCEABLE = 47,
	BLX__AGENTD_FOUND = 32,      /* the units that were held here; the first message */
	BLX__AGENTD_STATUS = 33,     /* of a watched unit */
	BLX__AGENTD_REFUSED = 34,    /* an error: this host does not allow the watched unit */
	BLX__AGENTD_LIST_FAULT = 44, /* an error, or none: what is wrong with the host's list */
	BLX__AGENTD_LIST_RULES = 61, /* the lines of that list that are in force, without a NUL */
	BLX__AGENTD_LACKING = 50,    /* what the host lacks, for the watch's next status only */
	BLX__AGENTD_RUN = 41,        /* the facts about a unit's run, likewise */
	BLX__AGENTD_DONE = 35,       /* an error, or none: the call has ended */
	BLX__AGENTD_HELD = 36        /* an error, or none: the hold has taken effect */
};

void blx__agentd_put_watch(struct blx__buf *buf, const struct blx__unit_watch *watch);
/* Sets only the fields that describe the unit. */
int blx__agentd_get_watch(const void *data, size_t len, struct blx__unit_watch *ret_watch);

/* A decoded call, with the memory for what it points to. */
struct blx__agentd_call {
	struct blx__unit_call unit;
	struct blx__unit_setup setup;
	const char **argv; /* owned; NULL: none */
};

/* The setup must be that of a service, which has no environment of its own. */
void blx__agentd_put_call(struct blx__buf *buf, const struct blx__unit_call *call);
/* unit.setup points into *ret_call. After a success, finish it. BLX_ENOMEM. */
int blx__agentd_get_call(const void *data, size_t len, struct blx__agentd_call *ret_call);
void blx__agentd_call_finish(struct blx__agentd_call *call);

/* A hold is its time and then the units. BLX__AGENTD_FOUND has the same form, but neither the time
 * nor the tokens mean anything there. */
void blx__agentd_put_unit(struct blx__buf *buf, const struct blx__hold_unit *unit);
void blx__agentd_put_hold(struct blx__buf *buf, const struct blx__hold *hold);
/* Free *ret_units with blx__free() after use. hold->units points to it. */
int blx__agentd_get_hold(const void *data, size_t len, struct blx__hold *ret_hold,
	struct blx__hold_unit **ret_units);

/* watch has the results that the table sets before changed(). NULL at both ends: one of them lacks
 * BLX__AGENTD_GATES. */
void blx__agentd_put_status(
	struct blx__buf *buf, const blx_unit_status *status, const struct blx__unit_watch *watch);
int blx__agentd_get_status(
	const void *data, size_t len, blx_unit_status *ret_status, struct blx__unit_watch *watch);

/* The fields of struct blx__unit_watch with these names. */
struct blx__agentd_lacking {
	unsigned lacks;
	char lack_text[BLX__UNIT_LACK_TEXT_SIZE];
};

void blx__agentd_put_lacking(struct blx__buf *buf, const struct blx__unit_watch *watch);
/* Drops the bits of a later release. */
int blx__agentd_get_lacking(const void *data, size_t len, struct blx__agentd_lacking *ret_lacking);

void blx__agentd_run_encode(struct blx__buf *buf, const struct blx__unit_run_facts *run);
int blx__agentd_run_decode(const void *data, size_t len, struct blx__unit_run_facts *ret_run);

void blx__agentd_put_error(struct blx__buf *buf, const blx_error *error);
int blx__agentd_get_error(const void *data, size_t len, blx_error *ret_error);

#endif
