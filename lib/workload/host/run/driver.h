/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How the agent runs one kind of service. Each kind is a systemd unit in the end, because the guard
 * and the gate work on units. A driver adds what its kind needs around the unit. It never decides
 * who may run a service: decide/agent.h does that for all kinds. Loop thread only.
 */
#ifndef BLX_HOST_DRIVER_H
#define BLX_HOST_DRIVER_H

#include "workload/host/decide/agent.h"
#include "store/kv/tree.h"

struct blx__agent_call;
struct blx__agent_entry;

struct blx__driver {
	/* These perform call->unit, and call its done() once. start also restarts. */
	void (*start)(struct blx__agent_call *call, const struct blx__tree *tree);
	void (*stop)(struct blx__agent_call *call);
	void (*kill)(struct blx__agent_call *call);
	/* Adds to the view what the state of the unit does not tell. Called in each look. */
	void (*observe)(struct blx__agent_entry *entry, struct blx__agent_view *view);
	/* Returns like blx__agent_can_run(). */
	int (*can_run)(struct blx__agent_entry *entry, const struct blx__tree *tree,
		char ret_why[BLX__DETAIL_MAX]);
	/* Does the part of this host in a migration from or to it. Called in each look while the
	 * host lease is valid. Returns true if it has changed the record, which the agent then
	 * writes. */
	bool (*migrate)(struct blx__agent_entry *entry, const struct blx__tree *tree,
		const char *id, struct blx__migration *migration);
	/* Returns whether the owner's gate may allow the unit. systemd may then start it at any
	 * time. Set hold_due when the answer changes. */
	bool (*is_prepared)(const struct blx__agent_entry *entry);
	/* Returns whether nothing else runs for a unit that is down. Otherwise it needs a stop. */
	bool (*is_tidy)(const struct blx__agent_entry *entry);
	/* Continues a start that waits for the gate. Called in each look, after the hold. */
	void (*resume)(struct blx__agent_entry *entry);
	/* Writes what the host knows besides the service's state. Called in each look; may be NULL.
	 */
	void (*report)(struct blx__agent_entry *entry, const struct blx__tree *tree);
	/* Cancels all work but the calls of the table of units. */
	void (*end)(struct blx__agent_entry *entry);
};

/* The driver of whatever needs only the table of units. Other drivers are handed to the agent. */
extern const struct blx__driver blx__driver_unit;
/* That of services with data. */
extern const struct blx__driver blx__driver_data;

/* Writes a target's answer, if rv of can_run is one. Returns whether it is. */
bool blx__driver_answer(struct blx__migration *migration, int rv, const char *why);

#endif
