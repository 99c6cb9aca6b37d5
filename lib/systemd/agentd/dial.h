/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The member's connection to blixard-agentd. It is made again whenever it is lost, with pauses
 * that double up to five seconds. Loop thread only.
 */
#ifndef BLX_AGENTD_DIAL_H
#define BLX_AGENTD_DIAL_H

#include "core/base/error.h"
#include "core/os/address.h"
#include "core/os/env.h"
#include "core/rpc/conn.h"

#include <stdbool.h>

struct blx__agentd_dial_cbs {
	void (*on_open)(void *data);
	/* Returns 0, or a code that closes the connection. */
	int (*on_frame)(const struct blx__frame *frame, void *data);
	/* The open connection is lost, or blixard-agentd begins to refuse this member. */
	void (*on_lost)(const blx_error *why, void *data);
	/* blx__agentd_dial_close() is complete. */
	void (*on_closed)(void *data);
};

struct blx__agentd_dial {
	struct blx__env *env; /* borrowed */
	const struct blx__agentd_dial_cbs *cbs;
	void *data;
	char address[BLX__ADDRESS_TEXT_SIZE];
	struct blx__conn *conn; /* NULL: none; the next try follows */
	bool has_gates;         /* blixard-agentd has BLX__AGENTD_GATES */
	bool has_inputs;        /* and BLX__AGENTD_INPUTS */
	bool has_files;         /* and BLX__AGENTD_FILES */
	bool has_lists;         /* and BLX__AGENTD_LISTS */
	bool has_rules;         /* and BLX__AGENTD_RULES */
	bool has_audits;        /* and BLX__AGENTD_AUDITS */
	bool has_limits;        /* and BLX__AGENTD_LIMITS */
	bool has_parts;         /* and BLX__AGENTD_PARTS */
	bool has_fence_agents;  /* and BLX__AGENTD_FENCE_AGENTS */
	bool has_long_commands; /* and BLX__AGENTD_LONG_COMMANDS */
	bool has_binds;         /* and BLX__AGENTD_BINDS */
	bool has_copies;        /* and BLX__AGENTD_COPIES */
	bool has_holders;       /* and BLX__AGENTD_HOLDERS */
	bool has_users;         /* and BLX__AGENTD_USERS */
	bool has_stops;         /* and BLX__AGENTD_STOPS */
	bool has_privileges;    /* and BLX__AGENTD_PRIVILEGES */
	bool has_disks;         /* and BLX__AGENTD_DISKS */
	bool is_open;
	bool closing;
	blx_error refused; /* why blixard-agentd refuses this member; code 0: it does not */
	struct blx__timer retry;
	uint32_t retry_ms;
};

/* Starts to connect. Copies the path of the socket. BLX_EINVAL: the path is too long. */
int blx__agentd_dial_begin(struct blx__agentd_dial *dial, struct blx__env *env, const char *socket,
	const struct blx__agentd_dial_cbs *cbs, void *data, blx_error *error);

/* Sends a message if the connection is open. A message that cannot be sent closes it, because
 * the two ends would have different views. */
void blx__agentd_dial_send(
	struct blx__agentd_dial *dial, uint16_t kind, uint64_t id, const struct blx__buf *payload);

/* Ends all callbacks except on_closed(), which may come inside this call. */
void blx__agentd_dial_close(struct blx__agentd_dial *dial);

#endif
