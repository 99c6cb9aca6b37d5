/* SPDX-License-Identifier: Apache-2.0 */
#include "excuses.h"

#include "core/base/assert.h"

#include <stddef.h>

#define T       (1U << SIM_RULE_TRUTH)
#define R       (1U << SIM_RULE_RECOVERY)
#define H       (1U << SIM_RULE_HARM)

#define FAULT   SIM_WHILE_FAULT
#define SETUP   SIM_WHILE_SETUP

#define RULES   "operate/failover.md#availability"
#define TIMES   "operate/failover.md#times"
#define FURTHER "design/services.md#further-times"
#define REASONS "design/services.md#why-an-instance-is-taken-away"
#define SHARDS  "operate/shards.md#sharded-services-and-vms"
#define SCOPE   "design/simulation.md#the-clients-side"

static const struct sim_excuse_row rows[SIM_EXCUSES] = {
	[SIM_JUDGED] = {"judged", T | R | H, RULES, SETUP, 0, "no excuse applies"},

	[SIM_EXCUSE_OTHER_MUTANT] = {"other-mutant", T | R | H, SCOPE, SETUP, 0,
		"the run has a planted fault that another judge must find"},
	[SIM_EXCUSE_CROWD] = {"crowd", T | R | H, SCOPE, SETUP, 0,
		"the run has a crowd of VMs, which is more than the judge has units"},
	[SIM_EXCUSE_REGIONS] = {"regions", T | R | H, SCOPE, SETUP, 0, "the run has two clusters"},
	[SIM_EXCUSE_OTHER_UNIT] = {"other-unit", T | R | H, SCOPE, SETUP, 0,
		"the service names a unit that the simulated hosts do not have"},

	[SIM_EXCUSE_NO_QUORUM] = {"no-quorum", T | R | H, TIMES, FAULT, 30,
		"no leader has a majority of sound voters"},
	[SIM_EXCUSE_NEW_LEADER] = {"new-leader", T | H, FURTHER, FAULT, 30,
		"the leader of a group, its term or its voters are new"},
	[SIM_EXCUSE_SLOT_MOVES] = {"slot-moves", T | R | H, "operate/shards.md#rules-and-slots",
		FAULT, 30, "the slot of the service moves to another group"},
	[SIM_EXCUSE_UNCONFIRMED_SLOTS] = {"unconfirmed-slots", T | R | H, SHARDS, FAULT, 30,
		"the host or the group's leader has not confirmed its replicas since its start"},
	[SIM_EXCUSE_LEADERS_WRITE] = {"leaders-write", H,
		"design/fencing.md#services-never-two-copies", FAULT, 30,
		"the leader renews no lease while it takes a service from the host"},
	[SIM_EXCUSE_SHORT_LIMIT] = {"short-limit", H, FURTHER, SETUP, 0,
		"health.degraded_after is below two heartbeats"},
	[SIM_EXCUSE_RESTORED] = {"restored", R, "operate/recovery.md#restore", FAULT, 90,
		"a service waits for the hosts or the leases of the cluster that a restore "
		"replaces"},

	[SIM_EXCUSE_HOST_FAULT] = {"host-fault", T | R | H, TIMES, FAULT, 10,
		"a host is down, cut off or without a disk. Only its beginning restarts a "
		"deadline"},
	[SIM_EXCUSE_RECONNECT] = {"reconnect", T | R | H, TIMES, FAULT, 10,
		"a member or a link is back, and two members have yet to hear each other"},
	[SIM_EXCUSE_BAD_LINK] = {"bad-link", T | R | H, FURTHER, FAULT, 10,
		"a link between the host and the leader is slow, or works one way"},
	[SIM_EXCUSE_SLOW_DISK] = {"slow-disk", T | R | H, FURTHER, FAULT, 10,
		"the host's disk stalls"},
	[SIM_EXCUSE_REPLICA_LAGS] = {"replica-lags", T | R | H, FURTHER, FAULT, 60,
		"the host's replica lags by a second, or by a renewal of its lease"},
	[SIM_EXCUSE_HOST_LAGS_IN_GROUP] = {"host-lags-in-group", T | R | H, SHARDS, FAULT, 30,
		"the host lags in a group with services"},
	[SIM_EXCUSE_NO_MEMBER] = {"no-member", T | R | H, REASONS, SETUP, 0,
		"the host's member is not in the cluster"},
	[SIM_EXCUSE_MANAGER_HANGS] = {"manager-hangs", R | H, TIMES, FAULT, 10,
		"the host's systemd, its bus or a keeper of an address does not answer"},
	[SIM_EXCUSE_SHUTDOWN] = {"shutdown", T | R | H, "operate/hosts.md#reboots", FAULT, 10,
		"the host shuts down, or its member stops"},
	[SIM_EXCUSE_GUARD_COUNTDOWN] = {"guard-countdown", T | R | H,
		"operate/failover.md#when-a-unit-is-dead", FAULT, 30,
		"no exclusive unit starts until the guard has ended the units of the last lease"},
	[SIM_EXCUSE_FENCE_AGENT] = {"fence-agent", T | R | H,
		"operate/failover.md#when-a-host-is-powered-off", FAULT, 90,
		"the host gets no lease until its fence agent has a result"},
	[SIM_EXCUSE_PROBATION] = {"probation", T | R | H, "design/fencing.md#probation", FAULT, 30,
		"a host that keeps losing its lease gives up its replicated data later, and gets "
		"no "
		"lease until what leaves it is fenced"},
	[SIM_EXCUSE_BOOT_WAIT] = {"boot-wait", T | R | H, "operate/recovery.md#a-cloned-host",
		FAULT, 30,
		"a crashed or cloned host waits one fence for its lease. It counts as diskless"},
	[SIM_EXCUSE_SUSPENSION] = {"suspension", R | H, "design/fencing.md#the-guard", FAULT, 180,
		"the guard takes a suspension of the host off its next leases"},
	[SIM_EXCUSE_OLD_VERSION] = {"old-version", T, "operate/hosts.md#a-host-without-a-lease",
		FAULT, 30, "below cluster version 5, a host cannot report a refused lease"},
	[SIM_EXCUSE_UNFIT_HOST] = {"unfit-host", H, REASONS, SETUP, 7,
		"the host lacks the unit, its program, its carrier or its data"},

	[SIM_EXCUSE_NOT_WANTED] = {"not-wanted", T | R | H, REASONS, SETUP, 0,
		"the service is stopped or withdrawn, so clients expect nothing"},
	[SIM_EXCUSE_COMMAND] = {"command", R | H, REASONS, SETUP, 0,
		"an operator restarts, moves, changes or removes the service"},
	[SIM_EXCUSE_DRAIN] = {"drain", H, REASONS, SETUP, 5,
		"an operator drains, evicts or removes the node"},
	[SIM_EXCUSE_MAINTENANCE] = {"maintenance", R | H, "operate/failover.md#maintenance", SETUP,
		0, "the service or its node is in maintenance, or its deployment is paused"},
	[SIM_EXCUSE_STAY] = {"stay", R, "operate/failover.md#when-a-host-is-silent", SETUP, 0,
		"a service with \"stay\" waits for its silent host"},
	[SIM_EXCUSE_NO_CHECK] = {"no-check", T | R, RULES, SETUP, 0,
		"the process hangs, or lacks a port that is not declared, and the service has no "
		"check or may not move"},
	[SIM_EXCUSE_ROLLOUT] = {"rollout", R | H, "operate/deployments.md#rollouts", FAULT, 360,
		"a rollout is in progress. deployer.c judges its minimum and its end"},
	[SIM_EXCUSE_SURPLUS] = {"surplus", H, "operate/deployments.md#copies", FAULT, 180,
		"the deployment has more copies than it wants"},

	[SIM_EXCUSE_NO_INSTANCE] = {"no-instance", T | H, RULES, SETUP, 0,
		"no instance answers that could be harmed. The rule of recovery bounds this"},
	[SIM_EXCUSE_NEW_RECORD] = {"new-record", H, TIMES, FAULT, 60,
		"the host may not have seen yet that it is to run the service on"},
	[SIM_EXCUSE_NO_FIT] = {"no-fit", R, RULES, SETUP, 5, "no healthy host can run the service"},
	[SIM_EXCUSE_MIGRATION] = {"migration", T | R | H, "operate/services.md#migration", FAULT,
		180, "the service migrates"},
	[SIM_EXCUSE_DEPENDENCY] = {"dependency", R, "operate/checks.md#start-order", SETUP, 0,
		"the service waits for another service or for its address. That one is judged"},
	[SIM_EXCUSE_GATE] = {"gate", R, "operate/services.md#the-first-start", SETUP, 0,
		"a first start waits for the gate of a host that is not sound"},
	[SIM_EXCUSE_DATA] = {"data", R, "operate/data.md#the-check", SETUP, 0,
		"no host is known to have current data, until an operator accepts a copy"},
	[SIM_EXCUSE_UNIT_FAULT] = {"unit-fault", R, TIMES, FAULT, 1,
		"the simulator lets a start fail or hang, slows a stop, or uses systemctl"},
	[SIM_EXCUSE_FAILURES] = {"failures", R | H, "operate/checks.md#ready-and-alive", SETUP, 0,
		"the unit has failed once more, or failures_max times"},
	[SIM_EXCUSE_VM_FAULT] = {"vm-fault", R | H, "operate/microvms.md#states", FAULT, 1,
		"a fault hits a runner, a unit, a hypervisor or a helper of the VM"},
	[SIM_EXCUSE_FAILED_CHECK] = {"failed-check", H, "operate/checks.md#ready-and-alive", SETUP,
		2, "a probe of the instance has failed"},
	[SIM_EXCUSE_NO_READY_COPY] = {"no-ready-copy", H,
		"operate/network.md#the-address-of-a-deployment", SETUP, 2,
		"the host with the address of a deployment has no ready copy"},
	[SIM_EXCUSE_PARTNER_MOVES] = {"partner-moves", H, "operate/services.md#colocation", SETUP,
		7, "another service of the colocation was reassigned, or cannot run on the host"},
	[SIM_EXCUSE_JOINS_COLOCATION] = {"joins-colocation", H, "operate/services.md#colocation",
		FAULT, 180,
		"a running service has joined the colocation, so its services may be apart"},

	/* Of the judges of copies and of data. scenarios.h counts each case. */
	[SIM_EXCUSE_UNKNOWN_COPY] = {"unknown-copy", 0, "operate/recovery.md#restore", SETUP, 10,
		"a host was added after the backup, runs a unit in another way than the backup "
		"says, and has not joined the restored cluster when its services go ahead",
		"the restored cluster starts a second copy"},
	[SIM_EXCUSE_UNKNOWN_DATA] = {"unknown-data", 0,
		"operate/data.md#after-a-recovery-or-a-promotion", SETUP, 0,
		"the backup has the service without its data, and each host that has stamped that "
		"data is lost, or was added after the backup and has not joined in time",
		"the service starts by itself, on a directory that lacks acknowledged writes"},
	[SIM_EXCUSE_CLONE_STAYS] = {"clone-stays", 0, "operate/recovery.md#a-cloned-host", SETUP, 0,
		"the replaced machine still runs a unit that stays",
		"a clone starts a second copy of that unit"},
};

const struct sim_excuse_row *sim_excuse_row(enum sim_excuse excuse)
{
	PRE(excuse < SIM_EXCUSES && rows[excuse].name != NULL);

	return &rows[excuse];
}

const char *sim_rule_name(enum sim_rule rule)
{
	static const char *const names[SIM_RULES] = {"truth", "recovery", "no harm"};

	return names[rule];
}
