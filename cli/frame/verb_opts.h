/* SPDX-License-Identifier: Apache-2.0 */
/* The options that verbs in different files share. */
#ifndef BLX_CLI_VERB_OPTS_H
#define BLX_CLI_VERB_OPTS_H

#include "opt.h"

/* clang-format off */
#define OPT_CONSISTENT {"consistent", 0, NULL, "linearizable read, confirmed by a majority"}
#define OPT_TTL {"ttl", 0, "TIME", "time to live without renewal, 100ms to 24h (10s)"}
#define OPT_HOLDER {"holder", 0, "TEXT", "the holder's name in lists (the host and the process)"}
#define OPT_SETTLE {"wait", 0, NULL, "wait until nothing is pending (10m without --timeout)"}
#define OPT_RUN_DIR \
	{"run-dir", 0, "DIR", "the member's directory for guard and gate (/run/blixard)"}
#define OPT_FROM \
	{"from", 0, "N|POSITION", \
		"begin at revision N, or at a position (with the next change)"}
#define OPT_DATA_DIR {"data-dir", 0, "DIR", "data directory (BLIXARD_DATA_DIR, /var/lib/blixard)"}
#define OPTS_CONSTRAINTS \
	{"on", 0, "NODE[,NODE ...]", "only on these nodes"}, \
	{"not-on", 0, "NODE[,NODE ...]", "not on these nodes"}, \
	{"needs", 0, "CAPABILITY[,...]", "only on nodes with all these capabilities"}, \
	{"label", 0, "SELECTOR", "only on nodes that match: disk=ssd,nvme or 'rack!=r1, gpu'"}, \
	{"not-label", 0, "SELECTOR", "not on nodes that match any term of the selector"}, \
	{"apart-from", 0, "NAME[,NAME ...]", "not with any of these services or machines"}, \
	{"together-with", 0, "NAME[,NAME ...]", "with all these services or machines"}, \
	{"max-per-node", 0, "GROUP=N", "at most N of the group on one node"}, \
	{"spread", 0, "LABEL=N", "spread --group over the label's values, skew at most N"}, \
	{"tolerate", 0, "TAINT[,TAINT ...]", "also on nodes with these taints"}
/* The same for a service and for the copies of a deployment. */
#define OPTS_SERVICE \
	{"cpu", 0, "CPUS", "CPU: 0.5, 2.0 or 500m; a whole number counts millicores"}, \
	{"memory", 0, "SIZE", "memory: 512M or 1.5GiB; a bare number counts MiB"}, \
	{"priority", 0, "N", "higher priorities leave a drained node first (0)"}, \
	{"group", 0, "NAME", "group, for --spread and --max-per-node"}, \
	{"stop-timeout", 0, "DURATION", "time to stop before it is killed (5s)"}, \
	{"ports", 0, "NAME=PORT[,...]", "the ports that it listens on: http=8080"}, \
	{"check", 0, "KEY=VALUE[,...]", "its health check: http=/healthz,every=2s or tcp=PORT"}, \
	{"after", 0, "NAME[,NAME ...]", "start it only when these services are ready"}, \
	{"env", 0, "VARIABLE=VALUE", "a variable of the unit; once for each"}, \
	{"secret", 0, "CREDENTIAL=SECRET", "give the unit a secret; once for each"}, \
	{"file", 0, "CREDENTIAL=/:files/PATH", "give the unit a value as a file; once for each"}, \
	{"enforce", 0, "cpu|memory[,...]", "limit the unit to its --cpu or --memory"}, \
	OPTS_CONSTRAINTS
#define OPTS_DEFINE \
	{"unit", 0, "UNIT", "the unit of the service manager (NAME.service)"}, \
	{"manager", 0, "user|user:UID", "the unit's service manager (the system's)"}, \
	{"shared", 0, NULL, "may run on several nodes at once; needs no host lease"}, \
	{"failures-max", 0, "N", "failures after which it moves to another node (never)"}, \
	{"address", 0, "IP[/PREFIX]", "a floating address, which moves with the service"}, \
	{"colocation", 0, "NAME", "place and move it as one with the others of that colocation"}, \
	{"without-quorum", 0, "failover|stay", "stop and move, or keep running there (failover)"}, \
	OPTS_SERVICE
#define OPTS_SET \
	{"add", 0, NULL, "add the given values to the existing constraints"}, \
	{"remove", 0, NULL, "remove the given values from the existing constraints"}, \
	{"reset", 0, "FIELD[,FIELD ...]", "reset command, constraints or an option to its default"}
#define OPT_WAIT {"wait", 0, NULL, "show progress and wait until this is done or has failed"}
#define OPTS_VM \
	{"cpu", 0, "CPUS", "CPU to reserve: 0.5, 2.0 or 500m; a whole number counts millicores"}, \
	{"memory", 0, "SIZE", "memory to reserve: 512M or 1.5GiB; a bare number counts MiB"}, \
	{"config-hash", 0, "HASH", "only this runner may start (any)"}, \
	{"disk", 0, "PATH[,KIND]", "each image or share: local, shared or scratch (local)"}, \
	{"home", 0, "NODE", "the node that has the local disks"}, \
	{"interface", 0, "KEY=VALUE[,...]", "addresses of a network interface; once for each"}, \
	{"vsock-cid", 0, "N", "vsock address of the VM"}, \
	{"copies", 0, "N|each-node", "run copies of it as a deployment, at most one on a node"}, \
	{"cid-pool", 0, "POOL", "take the vsock address from a pool"}, \
	{"priority", 0, "N", "higher priorities leave a drained node first (0)"}, \
	{"group", 0, "NAME", "group, for --spread and --max-per-node"}, \
	{"stop-timeout", 0, "DURATION", "time to shut down before it is killed (15s)"}, \
	{"failures-max", 0, "N", "failures after which it moves to another node (3)"}, \
	{"ports", 0, "NAME=PORT[,...]", "the ports that the guest listens on: http=80"}, \
	{"check", 0, "KEY=VALUE[,...]", "its health check: http=/healthz,grace=2m or tcp=PORT"}, \
	{"after", 0, "NAME[,NAME ...]", "boot it only when these services are ready"}, \
	{"without-quorum", 0, "failover|stay", "stop and move, or keep running there (failover)"}, \
	OPTS_CONSTRAINTS
/* clang-format on */

extern const struct opt opts_consistent[];
extern const struct opt opts_get[];
extern const struct opt opts_ls[];
extern const struct opt opts_wait[];

#endif
