/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Services of the cluster: define them, start and stop them, and move them between nodes. A
 * service is a systemd unit, either installed on the hosts or given as a command line. Its
 * record is at /:services/<name> (record.h).
 *
 * These functions write the wanted state to the store. The leader chooses the nodes.
 * Members with BLX_NODE_SERVICES start and stop the units on their hosts and report back in
 * the record. Every call may therefore be repeated, through any member. A service that is
 * not shared runs on one node at a time; docs/operate/failover.md lists the assumptions.
 *
 * All functions are safe from any thread.
 */
#ifndef BLIXARD_SERVICE_H
#define BLIXARD_SERVICE_H

#include <blixard/call.h>
#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/record.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Defines a service, or replaces its whole definition. These fields are taken from service: unit
 * or command, manager, shared, cpu, memory, priority, group, constraints, stop_timeout,
 * failures_max, ports, check, address, data and parts. Without a unit it is "<name>.service". A new
 * service is Stopped. Use this call for a whole definition, blx_service_set() for single fields,
 * and blx_workload_define() for a workload of a driver.
 *
 * Redefining a service does not disturb a running instance; the change applies from the next start
 * or restart. But placement counts a new cpu or memory at once, even if the node lacks the room.
 * An unchanged definition writes nothing. BLX_ECONFLICT: a running VM, a deployment or a job has
 * the name; another service has the address; or unit, manager, shared or address change while the
 * service is not stopped. Likewise data and parts, except for the first declaration of data; and a
 * definition must not omit a declared directory, unless it says "none". BLX_EPERM also: a stopped
 * VM has the name.
 */
BLX_API int blx_service_define(blx_client *client, const char *name, const blx_record *service,
	uint32_t timeout_ms, blx_error *error);

/*
 * Defines a service as blx_service_define() does, and tells what that has changed. *ret_diff is a
 * JSON object with an entry for each changed field, such as {"cpu": {"from": 100, "to": 0}}. It is
 * {} for a new service. ret_diff may be NULL. Free *ret_diff with blx_free(). Use
 * blx_service_define() unless you need the difference.
 */
BLX_API int blx_service_replace(blx_client *client, const char *name, const blx_record *service,
	uint32_t timeout_ms, char **ret_diff, blx_error *error);

/*
 * Changes single fields of a definition in one write, and keeps all others, also those that
 * another client changes at the same time. changes is a JSON object with any of the fields that
 * blx_service_define() takes; null resets a field to its default. Two more keys hold lists of
 * constraints (record.h), which apply after the fields and in this order:
 *
 *	remove_constraints  each removes its values from the constraints of its kind and key.
 *	                    Without values it removes them whole; without a key, those of all keys
 *	add_constraints     each adds its values to the constraint of its kind and key, sets the
 *	                    limit of that constraint, or becomes a new one
 *
 * env, secrets and files keep the entries that changes does not name, and null removes an entry:
 * {"env": {"PORT": "80", "DEBUG": null}}.
 *
 * ret_diff and BLX_ECONFLICT are as for blx_service_replace(). BLX_ENOENT "Service not found".
 * BLX_EINVAL: an unknown field, or an invalid result; nothing is changed.
 */
BLX_API int blx_service_set(blx_client *client, const char *name, const char *changes,
	uint32_t timeout_ms, char **ret_diff, blx_error *error);

/*
 * Defines a workload of that driver (workload.h), or replaces its definition. Start it
 * with blx_service_start(). The name consists of a-z A-Z 0-9 - _ . : @
 *
 * args has up to 1024 strings, of 12 KiB together, for the driver, and ends with NULL; NULL:
 * none. service gives cpu, memory, priority, group, constraints, stop_timeout and failures_max;
 * NULL: the defaults. BLX_EVERSION: the cluster version is below 4.
 */
BLX_API int blx_workload_define(blx_client *client, const char *name, const char *driver,
	const char *const *args, const blx_record *service, uint32_t timeout_ms, blx_error *error);

/* Checks that placement can use the definition of a service or a VM. name is for the message, and
 * may be NULL. BLX_EINVAL: the message names the constraint and what it lacks. */
BLX_API int blx_definition_check(const blx_record *record, const char *name, blx_error *error);

/* Checks whether the service runs with an older command, stop timeout, variable, limit, secret or
 * file than the current one, and sets *ret_is. A restart applies them. */
BLX_API int blx_service_is_restart_pending(
	const blx_record *service, int *ret_is, blx_error *error);

/*
 * Says whether a service or a VM serves its clients, and if not, why. Sets *ret_verdict to an enum
 * blx_verdict. The status, the lists, discovery, the page, the doctor and the metrics all give this
 * answer; see docs/operate/services.md. The call does not block.
 *
 * node is the record of the service's owner. Without an owner it is that of "seen_node", and for a
 * VM that of "host_node". NULL: it is not known, and counts as healthy. flags has bits of enum
 * blx_verdict_flags; blx_staleness_get() finds them out. The record of a VM does not show a
 * migration, so prefer that of its service.
 *
 * ret_cause gets a sentence for people, which is empty only for BLX_VERDICT_READY. It may be NULL.
 * BLX_EINVAL: a record is of another kind, or a flag is unknown.
 */
BLX_API int blx_service_verdict(const blx_record *service, const blx_record *node, uint32_t flags,
	int *ret_verdict, char ret_cause[BLX_CAUSE_SIZE], blx_error *error);

/* Checks whether the service's own record has the verdict Ready, and sets *ret_is. The record of a
 * lost host says so until the service fails over. So use blx_service_verdict(), which also asks the
 * node's record, to decide whether the service gets requests. */
BLX_API int blx_service_is_ready(const blx_record *service, int *ret_is, blx_error *error);

/* Checks the same by the last report of the service's host, and sets *ret_is. The answer differs
 * only for a service that waits for a silent host (stay.h), where it may well still run. */
BLX_API int blx_service_is_reported_ready(const blx_record *service, int *ret_is, blx_error *error);

/* Puts a unit that already runs on the node under the cluster's control, without restarting
 * it. The service is defined as by blx_service_define(), in state Running. BLX_EEXIST: a
 * service of that name exists. BLX_ENOENT: no such node. BLX_EINVAL: the node's record is not that
 * of a member; a running member writes it within seconds. */
BLX_API int blx_service_adopt(blx_client *client, const char *name, const blx_record *service,
	const char *node, uint32_t timeout_ms, blx_error *error);

/* Removes a service. BLX_ECONFLICT: the service runs, or is not known to have stopped.
 * BLX_ENOENT "Service not found". The unit of an exclusive service keeps its gate, and starts on
 * no host until blx_service_release(). */
BLX_API int blx_service_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/*
 * Gives a unit back to the hosts, the opposite of blx_service_adopt(): each node removes the
 * unit's gate, so the unit starts there by hand or at boot. Nothing is started or stopped. The call
 * is idempotent. name is a unit such as "web.service", or "web" for a removed service that had this
 * unit. manager NULL: the system's. node NULL: all nodes.
 *
 * BLX_ECONFLICT: a service has the name or the unit. BLX_ETIMEOUT: the message names the nodes
 * that have not answered; all others have released the unit. BLX_ENOENT: no such node.
 * BLX_EVERSION: the cluster version is below 4. BLX_EPERM: the client lacks the right "svc" to
 * all services.
 */
BLX_API int blx_service_release(blx_client *client, const char *name, const char *manager,
	const char *node, uint32_t timeout_ms, blx_error *error);

/* Called whenever the record has changed since the call last read it;
 * short-lived states may be missed. */
typedef void (*blx_service_progress_cb)(const char *name, const blx_record *service,
	const blx_record *migration, void *data); /* migration NULL: none in progress */

typedef struct blx_service_opts {
	size_t size;
	/* With wait: for the whole wait. Set it: the default of 5 s is no longer than a service
	 * may take to stop. */
	uint32_t timeout_ms;
	int wait;         /* 1: wait until the state is reached or the attempt fails */
	const char *node; /* start: run it on this node; NULL: on any node */
	blx_service_progress_cb on_progress; /* called on the calling thread; NULL: none */
	void *data;
	/* start: do not wait until all nodes have gated the unit. It may then also run on a node
	 * that has not, until that node's member stops it. */
	int force;
} blx_service_opts;

#define BLX_SERVICE_OPTS_INIT                                                                      \
	{                                                                                          \
		sizeof(blx_service_opts), 0, 0, NULL, NULL, NULL, 0                                \
	}
BLX_API void blx_service_opts_init(blx_service_opts *opts);
#define blx_service_opts_init(opts) BLX_GROWN_INIT(blx_service_opts, BLX_SERVICE_OPTS_INIT, opts)

/*
 * Set the wanted state: running, stopped, or restarted on the same node. opts may be NULL.
 *
 * The first start of an installed unit that is not shared stops and gates the unit on every
 * node, and waits until all have confirmed that (BLX_REASON_GATE_PENDING), also those that are
 * down. opts->force skips the wait.
 *
 * BLX_ENOENT "Service not found". If the write fails, the message is "Consensus failed: "
 * and the reason. BLX_ECONFLICT for start with a node: the service is on another node;
 * migrate it instead.
 *
 * With wait: BLX_EFAILED, with the message of the service's node; BLX_ENOPLACE; BLX_ECONFLICT: a
 * later call wants the opposite state; BLX_ETIMEOUT: the state was not reached in time.
 */
BLX_API int blx_service_start(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error);
BLX_API int blx_service_stop(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error);
BLX_API int blx_service_restart(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error);

/* Checks whether the service is on the node. Linearizable. Returns 0 and sets *ret_is, or
 * an error, in which case nothing is known. A cluster that is not the primary never says yes: it
 * fails with BLX_EREADONLY instead. */
BLX_API int blx_service_is_on(blx_client *client, const char *name, const char *node,
	uint32_t timeout_ms, int *ret_is, blx_error *error);

/* Checks whether a node could run the service: the node is Active and healthy and has
 * enough free resources, the constraints hold, and its own member accepts the unit. 0: yes.
 * BLX_ENOPLACE: no; *ret_text has one reason per line. For a VM, *ret_text is also set after a
 * yes, and says if it cannot shut down or move live there. Free it with blx_free(). name may be
 * that of a deployment; the member is then asked only if the last version has a copy on some node.
 */
BLX_API int blx_service_can_run(blx_client *client, const char *name, const char *node,
	uint32_t timeout_ms, char **ret_text, blx_error *error);

/*
 * Compares services with the list of allowed units that is in force on a node. They need not exist
 * yet. services and "forbidden" are as for blx_allow_list_check(). Returns this JSON:
 *
 *   {"fault","forbidden":[{"service","line"}],"rules"}
 *
 * "rules" is as for blx_allow_list_check(), too.
 *
 * "fault" says what is wrong with the node's file, such as that it is missing; empty: nothing. Free
 * *ret_json with blx_free(). BLX_ENOSYS: the node obeys no list, or is too old to tell. BLX_EBUSY:
 * its blixard-agentd does not answer. BLX_EPERM: the caller may not read all services.
 * BLX_EVERSION: the cluster version is below 5.
 */
BLX_API int blx_allow_list_ask(blx_client *client, const char *node, const char *services,
	uint32_t timeout_ms, char **ret_json, blx_error *error);

/*
 * Finds all that would keep definitions from starting, and the nodes on which they would start. It
 * changes nothing. question is a JSON object, whose keys are all optional:
 *
 *	services  by name: a definition that is to replace the stored one; true: the stored one;
 *	          null: it is to be removed
 *	kept      likewise, for definitions that stay as they are: hosts do not check them again,
 *	          and capacity does not count. The string "all" stands for all stored ones
 *	files     by path: the size of a file that is to be put; null: it is to be removed
 *	moves     by name: the node to which a stored service is to migrate with its local data
 *	nodes     by name: the "fence_secret", "address" or "service-address" that a node is to get
 *	interpreters  by name: the path after the "#!" of a command that is a file of the program.
 *	          Hosts check that path, because they may not have the program yet
 *	waits     by name: true. The result's "waits" then has, for each of these stored services on
 *	          whose behalf the leader waits, {"for","node","text","left_ms"}
 *
 * A definition with "copies" is that of a deployment, one with "vm": true that of a VM, and one
 * with "job": true that of a job. docs/schema/obstacles.json describes the result:
 *
 *   {"obstacles":[{"name","kind","nodes","text","blocks"}],"fits":{NAME:[NODE]},"unasked":[NODE]}
 *
 * What the client may not read is no obstacle. With client NULL, only the question itself is
 * judged. Free *ret_json with blx_free(). BLX_EINVAL: the question is invalid.
 */
BLX_API int blx_service_obstacles(blx_client *client, const char *question, uint32_t timeout_ms,
	char **ret_json, blx_error *error);

/* What a caller says of one node's copy of the data of a service (docs/operate/data.md). */
enum blx_data_state {
	BLX_DATA_OUTDATED = 0, /* it has missed writes, so the service must not start there */
	BLX_DATA_CURRENT = 1,  /* it has all writes again */
	/* The next start takes it as it is, even if it is old or empty. No other copy counts then.
	 */
	BLX_DATA_ACCEPTED = 2
};

/*
 * Records the state of a node's copy. The first two states are for replicated data. After a
 * recovery, BLX_DATA_CURRENT also names the node of local data, whose stamp is still checked.
 * BLX_DATA_OUTDATED also takes back an acceptance, of any kind of data. If it leaves no current
 * copy, the service waits. Each successful call raises the revision of the service's record.
 *
 * The write has up to three conditions. if_owner, unless it is NULL, has a current copy, and is the
 * owner or is still stopping the service. if_epoch and if_revision, unless they are 0, are those of
 * the record. To call a copy current, read the revision first and then inspect the replication: the
 * call then never overrides a later BLX_DATA_OUTDATED.
 *
 * BLX_ECONFLICT: a condition does not hold; the service runs on the copy to outdate; it runs,
 * and a copy is to be accepted; or the node is still that of a former member. BLX_EINVAL: its kind
 * of data has no such state. BLX_ENOENT: "Service not found", or no such node.
 */
BLX_API int blx_service_set_data_state(blx_client *client, const char *name, const char *node,
	int state, const char *if_owner, uint64_t if_epoch, uint64_t if_revision,
	uint32_t timeout_ms, blx_error *error);

/* Whether the records that a member shows still say what runs. */
typedef struct blx_staleness {
	size_t size;
	/* 1: no leader confirms the replica, and no ordinary election explains that. */
	int is_stale;
	int has_leader; /* 0 also if the leader cannot commit */
	/* 1: the member is a node, and its host has stopped its exclusive services. */
	int host_lease_expired;
	uint64_t age_ms; /* as in blx_read_info */
} blx_staleness;

#define BLX_STALENESS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_staleness), 0, 0, 0, 0                                                  \
	}
BLX_API void blx_staleness_init(blx_staleness *staleness);

/*
 * Checks whether local reads of the asked member are stale. Call it before such a read. It needs no
 * quorum. If the replica is older than four election timeouts, has not caught up since the start,
 * or the host lease has expired, the call tries a linearizable read. The replica is stale if that
 * fails, or if the cluster has been unable to commit for that long. For an old replica of a member
 * that hears a leader and has caught up before, the read gets at most 500 ms. path chooses the
 * group if the cluster has shards; NULL: group 0.
 */
BLX_API int blx_staleness_get(blx_client *client, const char *path, uint32_t timeout_ms,
	blx_staleness *ret_staleness, blx_error *error);

/* ---- moving --------------------------------------------------------------------------- */

/*
 * Migrates a service: asks the target, stops the service at the source and starts it at the
 * target. After any failure the service returns to the source. A new leader continues the
 * migration.
 *
 * Without wait the function returns when the migration is in the store. ret_id may be NULL.
 * BLX_EINVAL: the service is already on that node. BLX_ENOENT: "Service not found", or no
 * such node. Other messages begin with "Failed to initiate migration: ".
 *
 * With wait: BLX_ECONFLICT "Service state changed during migration". BLX_EMIGRATION
 * "Migration failed: ", followed by "Target node cannot accept service: ", "Failed to stop
 * on source: " or "Failed to start on target: " and the cause.
 */
BLX_API int blx_service_migrate(blx_client *client, const char *name, const char *to,
	const blx_service_opts *opts, char ret_id[BLX_ID_SIZE], blx_error *error);

/* Requests the rollback of a migration. BLX_ENOENT: no migration in progress has that id. */
BLX_API int blx_migration_abort(
	blx_client *client, const char *id, uint32_t timeout_ms, blx_error *error);

/* Waits until a migration has ended. Returns what blx_service_migrate() returns with wait. */
BLX_API int blx_migration_wait(
	blx_client *client, const char *id, const blx_service_opts *opts, blx_error *error);

/*
 * Moves a service away from a node that has failed, or is believed to have failed, without
 * contacting that node. Another node is chosen at once. It starts the service as soon as
 * the old node cannot be running it any more. Use blx_service_migrate() if the node works, and
 * blx_host_failover() for all that the node runs.
 *
 * BLX_ECONFLICT: the service is no longer on old_node, or is being migrated; of two
 * simultaneous callers one gets this error. BLX_ENOENT "Service not found". BLX_ENOPLACE:
 * no other node fits. With wait: as for blx_service_start().
 */
BLX_API int blx_service_reassign(blx_client *client, const char *name, const char *old_node,
	const blx_service_opts *opts, blx_error *error);

/* ---- nodes ---------------------------------------------------------------------------- */

/*
 * Drains a node: migrates all its services away, by priority, highest first, then by name.
 * /:config/drain.parallel limits the number of simultaneous migrations. A service that fits
 * on no other node stays. Services that are still there after deadline_ms (0: no deadline)
 * are stopped and wait for a node. A migration to the node is rolled back, unless the node has the
 * service already.
 */
BLX_API int blx_host_drain(blx_client *client, const char *node, uint32_t deadline_ms,
	uint32_t timeout_ms, blx_error *error);
/*
 * Waits until the node is empty: no service is on it, on its way to it, or on its way from it.
 * BLX_ETIMEOUT: the message names the remaining services, and why one of them has not left; the
 * drain continues. BLX_ECONFLICT: the drain was ended during the call. Call this before
 * blx_member_remove() of a host. Otherwise its services must wait until its host lease has expired.
 * A node that does not exist counts as empty.
 */
BLX_API int blx_host_drain_wait(
	blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error);
/* Accepts services again: ends a drain or a probation, and reverts blx_host_failover().
 * BLX_ENOENT: no such node. */
BLX_API int blx_host_undrain(
	blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error);

/*
 * Ends the drain of a node, and migrates back the services and VMs that had to leave it for a
 * drain, a shutdown or a failover. The call waits for each migration before it begins the next. Set
 * the timeout of opts for all of them; wait and node do not count. is_dry_run 1: nothing is
 * changed.
 *
 * *ret_moves is a JSON array of objects with "service", "from", "to", "state" and "detail". The
 * state is "Planned" in a dry run, or "Moved"; or "Skipped" or "Failed", and the detail says why.
 * A service that moves with an earlier one of its colocation names that one in "with". Free the
 * array with blx_free().
 *
 * BLX_ENOENT: no such node. BLX_ECONFLICT: it is Failed, in maintenance, or drained again. After
 * other errors, some services may have moved, and the call can be repeated.
 */
BLX_API int blx_host_restore(blx_client *client, const char *node, int is_dry_run,
	const blx_service_opts *opts, char **ret_moves, blx_error *error);

/* Gives a node its share in the same way. A service moves if it fits, and if the node is then no
 * fuller than the source. is_dry_run is as above. BLX_ECONFLICT also if the node is drained. */
BLX_API int blx_host_fill(blx_client *client, const char *node, int is_dry_run,
	const blx_service_opts *opts, char **ret_moves, blx_error *error);

/*
 * Declares a node dead, without waiting for its health to become Failed. Its services move
 * to other nodes once the node cannot be running them any more; its host lease and their
 * time to stop must still pass. If the node is in fact alive, it loses its host lease.
 * blx_host_undrain() reverts this. BLX_ENOENT: no such node.
 */
BLX_API int blx_host_failover(
	blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
