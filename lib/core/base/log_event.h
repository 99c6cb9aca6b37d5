/* SPDX-License-Identifier: Apache-2.0 */
/* Messages of the log that programs can recognise: each has a kind, and its facts as fields.
 * docs/operate/monitoring.md lists the kinds. Any thread. */
#ifndef BLX_BASE_LOG_EVENT_H
#define BLX_BASE_LOG_EVENT_H

#include "core/base/log.h"

#include <stdint.h>

enum blx__log_kind {
	BLX__LOGGED_START,
	BLX__LOGGED_FAILURE,
	BLX__LOGGED_REMOVED,
	BLX__LOGGED_VOTE,
	BLX__LOGGED_LEADER,
	BLX__LOGGED_NO_LEADER,
	BLX__LOGGED_CONNECTED,
	BLX__LOGGED_DISCONNECTED,
	BLX__LOGGED_DISK_FULL,
	BLX__LOGGED_DIVERGED,
	BLX__LOGGED_ROLLBACK,
	BLX__LOGGED_SPLIT_BRAIN,
	BLX__LOGGED_NODE,
	BLX__LOGGED_SERVICE,
	BLX__LOGGED_UNIT_JOB,
	BLX__LOGGED_UNIT_ERROR,
	BLX__LOGGED_REQUEST,
	BLX__LOGGED_REFUSAL,
	BLX__LOGGED_SURGE,
	BLX__LOGGED_TRACE,
	BLX__LOGGED_STEP,
	BLX__LOGGED_ABORT,
	BLX__LOGGED_KINDS
};

#define BLX__LOG_MORE_MAX 8

/* A fact that is NULL, empty or 0 gets no field. */
struct blx__log_event {
	enum blx__log_kind kind;
	const char *member; /* that logs */
	const char *peer;
	const char *service;
	const char *request;
	uint32_t group; /* 0 is the first one; only the kinds about raft have the field */
	uint64_t term;
	int code;
	const struct blx__log_field *more; /* fields of this kind only */
	size_t more_count;
};

#define BLX__LOGGED(kind, ...) (&(struct blx__log_event){BLX__LOGGED_##kind, __VA_ARGS__})

/* The kind decides the level and the component. */
__attribute__((format(printf, 2, 3))) void blx__log_event(
	const struct blx__log_event *event, const char *format, ...);

#endif
