/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/exam.h"

#include "core/base/shell_word.h"
#include "ops/base/json.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define REMEDY_SIZE  1024
#define SVC_SET      "\"blixard svc set NAME"
#define AFTER_COMMIT "This ends when the cluster commits again."

/* A word in capitals is one of struct subject, or else stands for the operator's choice.
 * tests/docs/advice.py checks the commands. */
static const struct {
	const char *name;
	const char *remedy;
} checks[] = {
	[REMOVED] = {"removed", "Stop it and ask another member. To come back, it must join with "
				"an empty data directory."},
	[NO_LEADER] = {"no-leader", "It must reach a majority of the voters. Only if they do not "
				    "run, and are lost for good, see \"blixard recover --help\"."},
	[NO_COMMIT] = {"no-commit", "A majority of the voters must store each write. Repair their "
				    "disks, or their links "
				    "to the leader. Until then, no service starts or moves."},
	[UNREACHABLE] = {"unreachable",
		"Check its host, its log, its release and the network. Only if it does not run, "
		"and is lost for good: \"blixard cluster remove NODE\"."},
	[MADE_ANEW] = {"unreachable", "Stop that member, and run \"blixard cluster remove NODE\" "
				      "elsewhere. Then let it join with an empty directory."},
	[QUORUM] = {"quorum",
		"Stop no voter until the missing voters or links are back, or until there are "
		"three voters."},
	[QUORUM_DISKS] = {"quorum",
		"Stop no voter with a sound disk until the others store writes again."},
	[GROUP_LEADER] = {"group-leader",
		"Start its members, or mend the link to its leader if another member shows one. "
		"If they are lost for good, remove them with --force. Then stop one that is left, "
		"and run \"blixard recover --group GROUP\" there as its user. If the group has "
		"services, recover the whole cluster instead."},
	[GROUP_QUORUM] = {"group-quorum",
		"Stop no member until the missing members or links are back, or the members are "
		"replaced."},
	[LOCKED_KEYS] = {"locked-keys",
		"Start the members of the group without a leader, or recover it. The keys are then "
		"released by themselves."},
	[SHARDS] = {"shards", "Keys stay in their groups meanwhile. See \"blixard shard status\"."},
	[MEMBER_LEAVING] = {"shards",
		"If its removal has timed out or was interrupted, repeat that command. To keep the "
		"member, wait ten minutes. See \"blixard shard status\"."},
	[REGION_LAG] = {"region-lag",
		"Check the other cluster and the link to it. See \"blixard region status\"."},
	[REGION_DIVERGED] = {"region-diverged",
		"Save \"blixard region diff -o json\", then run \"blixard region accept\"."},
	[REGION_CONFLICT] = {"region-conflict",
		"Run \"blixard region demote\" in one of them, and let it follow the other."},
	[REGION_DEMOTED] = {"region-demoted",
		"Let it follow the primary with \"blixard region follow SOURCE\", or run \"blixard "
		"region promote\"."},
	[LINK] = {"link", "Check the network between them in both directions, and their logs for "
			  "refused keys."},
	[LINK_LOSS] = {"link-loss",
		"On NODE, \"ping -q -c 200 -i 0.2 HOST\" counts the losses of both directions "
		"together. Look for errors and drops in \"ip -s link\" on both hosts, and for a "
		"bad cable, a bad port or too much traffic between them."},
	[LINK_MTU] = {"link-mtu",
		"On NODE, \"ping -FAMILY -c 3 -M do -s SIZE HOST\" gets no answer, and a smaller "
		"-s does. Raise the MTU along the path, or lower it on both hosts (\"ip link set "
		"DEVICE mtu BYTES\") to the largest -s that works plus 28, or plus 48 with IPv6."},
	[LEADER_CHANGES] = {"leader-changes", "Look for lost packets, slow disks and busy hosts, "
					      "or raise election-timeout-ms on all members."},
	[LAG] = {"lag",
		"If this does not pass, check its disk, its log and the network to the leader."},
	[FETCHES] = {"lag", "Slow the writers down, raise snapshot.install_rate if it is set, or "
			    "raise --log-bytes and --snapshot-entries on the voters."},
	[OUTDATED] = {"outdated",
		"Ask a member that hears the leader. Check this member's disk, its "
		"log, and its network to the other voters."},
	[OUTDATED_DISK] = {"outdated",
		"Its disk holds it back. Ask another member: what this one says of services and "
		"nodes is as old as its replica."},
	[OUTDATED_NO_COMMIT] = {"outdated", AFTER_COMMIT},
	[CLOCK] = {"clock", "Synchronize the clocks (\"timedatectl\"). Tokens, certificates and "
			    "times in records depend on them."},
	[CLUSTER_TIME] = {"cluster-time",
		"If all clocks are behind, set them. Otherwise one was ahead: the gap shrinks by "
		"three hours a day, and times in records are wrong meanwhile. Only a new cluster "
		"by \"blixard recover\" ends that at once."},
	[LISTEN] = {"listen", "Correct /etc/hosts or the DNS, or give it an address with listen, "
			      "such as 0.0.0.0:PORT. Then restart it."},
	[FORMER_ADDRESS] = {"listen",
		"If the address is wrong, see \"blixard node set-address --help\". "
		"Otherwise set listen to it in /etc/blixard.conf there, and restart the member."},
	[DATA_DIR] = {"data-dir",
		"Move the directory back. Or save the values with \"blixard kv export /\" before "
		"the member stops. That leaves out the records below /:, so also export those that "
		"you need, such as /:services."},
	[DISK_FULL] = {"disk-full",
		"Free space on the disk of its data directory. The member continues by itself."},
	[DISK_FILLS] = {"disk-fills",
		"Find out what grows: \"blixard release programs\" on that host lists its "
		"delivered programs. A member needs about six times the size of the store."},
	[DISK_SLOW] = {"disk-slow",
		"Give the data directory a faster disk, or one of its own. "
		"\"blixard check perf --disk-only --data-dir DIRECTORY\" measures it there."},
	[DISK_HANGS] = {"disk-hangs",
		"See \"dmesg\" on its host. The member continues when the write ends. If it leads, "
		"it hands over by itself, provided that a majority has sound disks."},
	[DISK_HANGS_AT_OLD_LEADER] = {"disk-hangs",
		"See \"dmesg\" on its host. A leader of its release does not hand over by itself: "
		"run \"blixard cluster transfer\"."},
	[DISK_WENT_BACK] = {"disk-went-back",
		"Never restore a data directory. Once a leader has sent it the writes again, a "
		"restart ends this finding. If no member has them, restarts accept their loss, and "
		"revisions are used twice: run \"blixard recover\" instead."},
	[DIVERGED] = {"diverged", "On its host, as its user: copy its data directory, run "
				  "\"blixard node rebuild\", and start it."},
	[DISPUTED] = {"disputed",
		"Start all voters, and the majority decides. Or stop the wrong one, and run "
		"\"blixard node rebuild --force\" there as its user."},
	[SPLIT_BRAIN] = {"split-brain",
		"Neither stops by itself, and each that has a quorum runs the jobs with a calendar "
		"(\"blixard job ls\"). Choose the cluster to keep, and switch off the hosts of "
		"the other one. Its writes since the two parted are not merged: save them first "
		"with \"blixard snapshot save FILE\" there. If this cluster is a copy that is "
		"meant to run, \"blixard kv rm /:ancestry/secret\" and \"blixard kv rm "
		"/:config/recovered/former\" here end the relation."},
	[RELATED_ACTIVE] = {"split-brain",
		"If that cluster has replaced this one, stop this member, and neither recover it "
		"nor "
		"start other voters. Its host joins that cluster by \"blixard setup --join "
		"--replace\"."},
	[RELATED_IDLE] = {"related-cluster",
		"Stop those members before further ones return and give them a quorum. Their hosts "
		"join this cluster by \"blixard setup --join --replace\"."},
	[RELATED_UNKNOWN] = {"related-cluster",
		"The backup or directory was of release 0.4 or earlier. Stop those members: with a "
		"quorum, they run each service a second time. If they are meant to run, \"blixard "
		"kv rm /:config/recovered/former\" ends this finding."},
	[QUOTA] = {"quota",
		"Delete values, or raise the limit with \"blixard config set NAME LIMIT\"."},
	[LIMITED] = {"limited",
		"A client asks too much at once. \"blixard events --audit\" shows who writes."},
	[SURGE] = {"surge",
		"A client may flood it. \"blixard debug timeline\" names the main sender."},
	[VERSIONS] = {"versions", "Complete the upgrade, one member after the other."},
	[TIMEOUTS] = {"timeouts", "Give all members one election-timeout-ms, of at most half of "
				  "the setting host.lease."},
	[DISTANCE] = {"distance", "Set election-timeout-ms to ten round trips on all members, or "
				  "demote the far voter."},
	[FAILOVER_TIME] = {"failover-time",
		"Allow more time with \"blixard config set failover.time TIME\", or give the "
		"voters faster disks and links."},
	[FAILOVER_OVERRIDDEN] = {"failover-time",
		"Run \"blixard config unset NAME\", so that it follows failover.time."},
	[FAILOVER_OWN_TIMEOUT] = {"failover-time",
		"Remove election-timeout-ms from its configuration, or upgrade it. Then restart "
		"it."},
	[FAILOVER_GUARD] = {"failover-time",
		"After an upgrade, run \"blixard node drain NODE --wait\". Then, as root on that "
		"host, restart blixard-agentd and run \"systemctl kill blixard-guard.service\". "
		"With a watchdog, give the services a --fence-timeout of twice "
		"BLIXARD_WATCHDOG_SEC."},
	[CERTIFICATE] = {"certificate",
		"Put a new certificate into its key.pem. The member reads it without a restart."},
	[CA] = {"ca", "Put a new CA into its ca.pem, and remove the old one when it is unused."},
	[REVOCATION_LIST] = {"revocation-list",
		"Replace the list in its crl.pem. The member reads it without a restart."},
	[INSECURE] = {"insecure",
		"Give all members keys, and restart them without insecure-transport."},
	[ACCESS_RULE] = {"access-rule",
		"If that subject may choose what the host runs, add a rule that grants it that "
		"right. "
		"Otherwise narrow the rule NAME, or deny the write. See \"blixard acl ls\"."},
	[BACKUP] = {"backup", "Its log has the cause. A backup needs a quorum and room in "
			      "backup-dir, and is shipped when backup-command exits with 0."},
	[SCHEDULER] = {"scheduler",
		"Make a member that links libblixard a voter (\"blixard cluster promote MEMBER\"), "
		"or run a voter with \"blixard node run\"."},
	[HOST_LEASE] = {"host-lease", "It needs a leader, and a guard that starts. See its log, "
				      "and that of blixard-agentd."},
	[LEASE_DISK_FULL] = {"host-lease",
		"Free space on the disk of its data directory. It then gets a lease by itself."},
	[LEASE_DISK_SLOW] = {"host-lease",
		"Its disk holds its replica back, so repair or replace that disk. If the lease "
		"lapses again, the host is put on probation, and the services that a sound host "
		"can take move there. To move them now, run \"blixard failover NODE\" at another "
		"member, and \"blixard node undrain NODE\" after the repair."},
	[LEASE_NO_COMMIT] = {"host-lease", AFTER_COMMIT},
	[LEASE_LAG] = {"host-lease", "Its replica must catch up. Check its disk, its log and the "
				     "network to the leader."},
	[LEASE_CLONE] = {"host-lease", "Its disk went back. If the host is a clone, switch it off. "
				       "Otherwise it gets a lease by itself after the fence."},
	[LEASE_GIVEN_UP] = {"host-lease", "An operator has given it up by a failover. To use it "
					  "again, run \"blixard node undrain NODE\"."},
	[NODE] = {"node", "Check that host. Its services move to other nodes, unless their data or "
			  "their definition keeps them there. \"blixard ls\" shows what is down."},
	[NODE_DEGRADED] = {"node",
		"Check that host. The services that may move leave it when it has asked for no "
		"lease for health.failed_after, or loses its lease again. \"blixard failover "
		"NODE\" "
		"at another member moves them now. \"blixard ls\" shows what is down."},
	[NODE_PROBATION] = {"node",
		"Check its disk, its network and its log. It gets a service only if no other node "
		"fits, until it has kept its lease for ten times health.failed_after. After a "
		"repair, \"blixard node undrain NODE\" ends that at once."},
	[NODE_GONE] = {"node",
		"Wait for the fence. If a service stays or was in maintenance, make sure that the "
		"removed host is off, and run \"blixard node confirm-off NODE\". Until its "
		"services have left, a new member of that name has no lease, and runs nothing. "
		"After a recovery, let its host join again."},
	[JOB] = {"job", "See \"blixard job status NAME\", and \"blixard job logs NAME\"."},
	[DNS_NAME] = {"dns-name", "If clients find it by DNS, define it under a name of its own, "
				  "of letters, digits and \"-\"."},
	[RECOVERY] = {"recovery", "See \"blixard kv get /:config/recovered.fence\"."},
	[SERVICE] = {"service", "See \"blixard svc status NAME\", and \"blixard logs NAME\"."},
	[PLACE] = {"place", "Make room or add a node. \"blixard node ls\" shows what is free, and "
			    "\"blixard svc show NAME\" what it needs."},
	[OVERBOOKED] = {"place",
		"Migrate a service away from that node, or lower its cpu or memory. \"blixard node "
		"ls\" shows what is free."},
	[HOST_UNFIT] = {"place",
		"Prepare that host, or keep the deployment off it: \"blixard deploy "
		"set NAME --not-on NODE\"."},
	[MIGRATION] = {"migration",
		"See \"blixard migrate show ID\". \"blixard migrate abort ID\" rolls it back."},
	[DRAIN] = {"drain", "\"blixard migrate history\" shows moves that have failed, and "
			    "\"blixard place what-if NODE\" what fits on no other node."},
	[DEPLOYMENT] = {"deployment", "See \"blixard deploy status NAME\", \"blixard deploy "
				      "history NAME\" and \"blixard logs NAME\"."},
	[RESTART_PENDING] = {"restart-pending",
		"Run \"blixard svc restart NAME\", or the change applies with the next failure."},
	[RESTART_FAILS] = {"restart-pending",
		"Do not restart it before its secrets and files exist: it would not start."},
	[RESTART_HELD] = {"restart-pending", "See \"blixard job status NAME\". Unless a run is in "
					     "progress, use \"blixard job run "
					     "NAME\". A restart works only after its success."},
	[COPY_OUTDATED] = {"restart-pending",
		"Leave it running: a rollout replaces it when new copies work. If they fail, "
		"correct "
		"the definition, secret or file. See \"blixard deploy status NAME\"."},
	[RELOAD] = {"reload",
		"See \"blixard logs NAME\", and correct the template, secret or file. "
		"The service runs on meanwhile."},
	[REPLACED] = {"replaced", "Run \"blixard svc restart NAME\" to use the new files."},
	[REPLACED_COPY] = {"replaced", "Run \"blixard deploy restart NAME\" to use the new files."},
	[NOT_READY] = {"not-ready", "See \"blixard logs NAME\". If the check is wrong, correct it: "
				    "\"blixard svc set NAME --check CHECK\"."},
	[CUT_OFF] = {"not-ready", "Repair that link: see \"ip link\" on its host, the cable and "
				  "the switch. The service "
				  "and its check need no change."},
	[PAUSED] = {"paused", "Free space for its disk, or repair that: the guest then continues. "
			      "For another cause, run \"blixard vm restart NAME\"."},
	[DEFINITION] = {"definition", "Correct its constraints: \"blixard svc set NAME --reset "
				      "constraints\", with the right ones as options."},
	[INPUT] = {"input",
		"Create it with \"blixard secret put NAME\", or remove it from the definition."},
	[INPUT_SIZE] = {"input", "Put its larger files on the hosts, or into its program."},
	[INPUT_FILE] = {"input", "Create it with \"blixard kv put PATH - <FILE\", or remove it "
				 "from the definition."},
	[INPUT_WITHHELD] = {"input",
		"Put a content that works: the next version of NAME gets whatever the store has. "
		"See \"blixard deploy history NAME\"."},
	[INPUT_ROLLED_BACK] = {"input", "If the store's content is right, as a new password is, "
					"run \"blixard deploy restart "
					"NAME\". Otherwise put the old content back."},
	[SECRET_KEY] = {"secret-key",
		"Copy /etc/blixard.key to that host, or keep these services away from it. If "
		"blixard-agentd has the key as a credential, create that file empty."},
	[ADDRESS] = {"address",
		"Choose an address in a network of that host (see \"ip address\" there), or keep "
		"the service away from the host: \"blixard svc set NAME --add --not-on NODE\"."},
	[NO_CARRIER] = {"address",
		"Repair the link. Placement avoids that host until it has a carrier."},
	[NO_READY_COPY] = {"endpoints", "Clients find nothing to connect to. See \"blixard deploy "
					"status NAME\", and \"blixard logs NAME\"."},
	[NO_NODE_ADDRESS] = {"endpoints",
		"Give the node one: \"blixard node label NODE service-address=IP\"."},
	[CONSTRAINT] = {"constraint", "Add what is missing, or correct the name in --on or "
				      "--together-with: \"blixard svc set NAME --on NODES\"."},
	[CONFINED] = {"constraint", "See \"blixard place what-if NODE\". Add a node that fits, or "
				    "loosen the constraint with \"blixard svc set NAME\"."},
	[PORT_SHARED] = {"port",
		"Both stay, but neither is placed beside the other again. Give one of them another "
		"port, or move it with \"blixard svc migrate NAME --to OTHER\"."},
	[PORT_UNREACHABLE] = {"loopback",
		"Let the server listen at that address, or at all addresses. If only this host is "
		"to "
		"reach the port, add \"loopback\" to the check, or do not declare the port."},
	[CHECK_LOOPBACK] = {"loopback", "Give the check the headers that clients send, such as "
					"Host. If the path is only for "
					"this host, add \"loopback\" to the check."},
	[COLOCATION_SPLIT] = {"colocation",
		"The cluster joins it when one node fits all its services, and none is in "
		"maintenance. \"blixard svc migrate NAME --to NODE\" says what is against a node."},
	[COLOCATION_ALONE] = {"colocation",
		"Correct the name with \"blixard svc set NAME --colocation COLOCATION\", or remove "
		"it with \"blixard svc set NAME --reset colocation\"."},
	[LEFT] = {"left", "Bring that node back, and it stops the service. If it is lost for good, "
			  "switch it off and run \"blixard cluster remove NODE\"."},
	[LEFT_GONE] = {"left", "Wait until the cluster forgets its former member. If that host is "
			       "not in the cluster again, switch it off."},
	[STAY] = {"stay",
		"Bring that host back. Or switch it off, make sure that it is off, and run "
		"\"blixard node confirm-off NODE\"."},
	[UNTRACED] = {"stay", "Make sure that no host of the former cluster runs it. Then run "
			      "\"blixard svc confirm-stopped NAME\"."},
	[UNCONFIRMED] = {"stay", "If this does not pass, restart an older blixard-agentd there, or "
				 "run \"blixard restart NAME\"."},
	[MAINTENANCE] = {"maintenance",
		"When the work is done: \"blixard svc maintenance NAME off\"."},
	[NODE_MAINTENANCE] = {"maintenance",
		"When the work is done: \"blixard node maintenance NODE off\"."},
	[DATA_WAITS] = {"data", "Bring the data or its node back. See \"blixard svc data NAME\". "
				"Accept another copy "
				"only if you can lose what it lacks."},
	[DATA_UNSTAMPED] = {"data",
		"See \"journalctl -u blixard -g stamp\" on that node. Most often the path is "
		"wrong, or /etc/blixard.units lacks its line \"data\"."},
	[DATA_MISSING] = {"data",
		"Compare the path in \"blixard svc data NAME\" with the program's. If it is wrong, "
		"stop the service, and run \"blixard svc set NAME --data DIRECTORY\"."},
	[DATA_SINGLE] = {"data", "Repair the replication. \"blixard svc data NAME\" says how "
				 "another copy becomes current again."},
	[DATA_STRANDED] = {"data",
		"Before that node goes for good, take local data along: \"blixard node drain NODE "
		"--copy-data\". See \"blixard svc data NAME\"."},
	[VM_UNDECLARED] = {"vm-disks", "Stop it, and declare its disks: \"blixard vm import "
				       "NAME\". \"--disk IMAGE,scratch\" needs no stop."},
	[VM_UNKNOWN] = {"vm-disks",
		"See \"blixard vm status NAME\". If its other disks are all its state, stop it and "
		"run \"blixard vm import NAME --disk .,scratch\"."},
	[VM_EMULATED] = {"vm-kvm",
		"Give the user microvm /dev/kvm on that node, and run \"blixard vm restart NAME\". "
		"Or run \"blixard vm migrate NAME --to OTHER\"."},
	[VM_LOCAL] = {"vm-disks",
		"While that node is up, move it by \"blixard vm migrate NAME --to OTHER "
		"--copy-disks\", or stop it and run \"blixard vm copy-disks NAME --to OTHER\"."},
	[FENCE_AGENT] = {"fence-agent",
		"Check the agent's options, plug and password, and that the other nodes have the "
		"agent, its "
		"line in their lists and the key for secrets. \"blixard node set NODE "
		"fence_agent=PATH\" tests it again."},
	[FENCE_AGENT_UNKNOWN] = {"unknown-agent",
		"Make sure that its action \"off\" succeeds only when the host has lost its power "
		"and "
		"cannot resume, and that \"status\" succeeds only while the host is on. With an "
		"agent "
		"that only cuts the network or the storage, or leaves the host asleep, services "
		"can run twice."},
	[POWERED_OFF] = {"powered-off",
		"Find out why it was silent, and switch it on. It rejoins by itself."},
	[UNFENCEABLE] = {"unfenceable",
		"Change the unit or the command as the finding says, on every node. The service "
		"keeps running meanwhile. If copies may run side by side, define it with --shared. "
		"If a process outlives SIGKILL or the host may still write, restore the storage or "
		"reset that host."},
	[LATE_WRITES] = {"late-writes", "Make its hosts able to reset themselves, stop it, and "
					"repeat its --data without allow-late-writes."},
	[LATE_DISK] = {"late-writes", "Make its hosts able to reset themselves, stop it, and "
				      "define it without --allow-late-writes."},
	[NO_RESET] = {"late-writes",
		"See \"blixard svc can-run NAME --node NODE\". Give the guard of that node a "
		"watchdog, or "
		"replace an outdated guard, or add allow-late-writes to the service's --data."},
	[DROP_IN] = {"drop-in",
		"See \"systemctl cat UNIT\" there. Remove what overrides zz-blixard.conf. A "
		"restart "
		"of the member writes that file again, if /etc/blixard.units allows the unit."},
	[FORBIDDEN] = {"drop-in", "Add to /etc/blixard.units on that node what \"blixard svc "
				  "can-run NAME --node NODE\" names, or remove the unit there."},
	[PROGRAM_SLOW] = {"program",
		"Wait for the download. If it takes too long, check the network "
		"and the disk of that host."},
	[PROGRAM_LACKS] = {"program", "Remove that cause. The host tries again by itself."},
	[PROGRAM_LOST] = {"program",
		"Run \"blixard apply\" with the site file, which sends the program again; or "
		"correct its URL and checksum. Backups and followers do not have programs."},
	[LIST_BROKEN] = {"allow-list",
		"Correct that file on that host; \"blixard node check-list\" there shows all its "
		"mistakes, and \"blixard node allow\" makes a missing one. No change of the file "
		"takes effect until then."},
	[LIST_FORBIDS] = {"allow-list",
		"Run \"blixard node allow\" as root on that host, to add the missing lines. If "
		"they were removed on purpose, stop the unit there by hand, or change the check."},
	[LIST_HIDES] = {"allow-list",
		"In the list of that host, write the user that you mean on the earlier line, or "
		"remove that line. Then restart what runs by it. \"blixard node check-list\" "
		"there shows all such lines."},
	[USERS_DIFFER] = {"user",
		"Give the deployment a user: \"blixard deploy set NAME --user USER\". For an "
		"installed unit, set the same User= on all nodes, and restart the deployment. A "
		"rollout that changes the user needs nothing."},
	[USER_IDS_DIFFER] = {"user",
		"This matters only if the copies share files. To get the cluster's id, drain that "
		"node, remove the account with \"userdel\", and give its files to the new one."},
	[UNIT_FILES] = {"unit-files",
		"Compare \"systemctl cat UNIT\" on the nodes. Install the same files on all of "
		"them, and run \"systemctl daemon-reload\" there as root."},
	[STOP_TIMEOUT] = {"stop-timeout",
		"Remove the TimeoutStopSec= that overrides zz-blixard.conf. Use \"blixard svc set "
		"NAME --stop-timeout TIME\" instead."},
	[RUNNER] = {"runner",
		"Install the same runner on all hosts. Then run \"blixard vm upgrade NAME\"."},
	[UNSEEN] = {"unseen",
		"Ask as an administrator, at a member that has caught up. If the quorum is "
		"missing, restore it first."},
};

/* These replace the remedies above if the member of NODE was removed, since it cannot come back. */
static const char *const remedies_after_removal[sizeof checks / sizeof checks[0]] = {
	[HOST_LEASE] = "Its node still belongs to the former member of that name. It gets the node "
		       "and a lease when the services of that member have left.",
	[STAY] = "Make sure that the removed host is off, and run \"blixard node confirm-off "
		 "NODE\". A new member of that name can keep running.",
	[DATA_STRANDED] =
		"If the same machine joins again with its data, wait until \"blixard node ls\" "
		"shows it as Active, and run \"blixard svc data NAME --current NODE\". Otherwise "
		"restore the data on a node, and run \"blixard svc data NAME --accept OTHER\" with "
		"that node."};

const char *blx__exam_word(const char *name, char ret_word[EXAM_WORD_SIZE])
{
	const char *word = blx__shell_word(name, ret_word, EXAM_WORD_SIZE);

	return word != NULL ? word : "...";
}

/* Returns the value of a word of a remedy; NULL: it is an ordinary word, or its value is unknown.
 */
static const char *value_of(const struct subject *subject, const char *word, size_t len)
{
	const char *const values[][2] = {{"NAME", subject->name}, {"NODE", subject->node},
		{"UNIT", subject->unit}, {"ID", subject->id}, {"PATH", subject->path},
		{"GROUP", subject->group}, {"HOST", subject->host}, {"SIZE", subject->size},
		{"FAMILY", subject->family}};

	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		if (strlen(values[i][0]) == len && memcmp(values[i][0], word, len) == 0) {
			return values[i][1] != NULL && values[i][1][0] != '\0' ? values[i][1]
									       : NULL;
		}
	}
	return NULL;
}

/* "svc set" refuses a copy and the service of a VM. Words what changes those instead of the
 * command that *rest begins with, and moves past what it has replaced. Returns the length. */
static size_t reword_set(const struct exam *exam, const char **rest, char *text, size_t size)
{
	const char *own = exam->about.name != NULL ? exam->about.name : exam->scope.name;
	const char *name = own != NULL ? own : "";
	const json_t *service = json_object_get(json_object_get(exam->survey, "services"), name);
	char deployment[BLX_NAME_SIZE];
	char word[EXAM_WORD_SIZE];

	if (json_is_true(json_object_get(service, "is_copy")) ||
		json_is_true(json_object_get(service, "is_vip"))) {
		const char *dot = strrchr(name, '.');

		(void)snprintf(deployment, sizeof deployment, "%.*s",
			(int)(dot != NULL ? (size_t)(dot - name) : strlen(name)), name);
		*rest += strlen(SVC_SET);
		return (size_t)snprintf(
			text, size, "\"blixard deploy set %s", blx__exam_word(deployment, word));
	}
	if (json_is_true(json_object_get(service, "vm"))) {
		*rest = strchr(*rest + 1, '"') + 1;
		return (size_t)snprintf(text, size, "a new \"vm define\" of %s", name);
	}
	return 0;
}

static json_t *remedy_of(const struct exam *exam, const char *rest)
{
	char remedy[REMEDY_SIZE] = "";
	char word[EXAM_WORD_SIZE];

	for (size_t at = 0; *rest != '\0' && at < sizeof remedy;) {
		size_t len = strncmp(rest, SVC_SET, strlen(SVC_SET)) == 0
				     ? reword_set(exam, &rest, remedy + at, sizeof remedy - at)
				     : 0;
		const char *value;

		if (len > 0) {
			at += len;
			continue;
		}
		len = strspn(rest, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
		value = value_of(&exam->about, rest, len);
		value = value != NULL ? value : value_of(&exam->scope, rest, len);
		value = value != NULL ? blx__exam_word(value, word) : NULL;
		len = len > 0 ? len : 1;
		at += (size_t)snprintf(remedy + at, sizeof remedy - at, "%.*s",
			(int)(value != NULL ? strlen(value) : len), value != NULL ? value : rest);
		rest += len;
	}
	return blx__json_escaped(remedy);
}

static const char *choose_remedy(const struct exam *exam, enum check check)
{
	const char *name = exam->about.node != NULL ? exam->about.node : exam->scope.node;
	const json_t *node = json_object_get(json_object_get(exam->survey, "nodes"), name);
	/* A node with data has had a record. Other nodes may have yet to get one. */
	bool is_removed =
		node != NULL ? json_is_true(json_object_get(node, "gone")) : check == DATA_STRANDED;

	return is_removed && remedies_after_removal[check] != NULL ? remedies_after_removal[check]
								   : checks[check].remedy;
}

void blx__exam_add(
	struct exam *exam, enum severity severity, enum check check, const char *format, ...)
{
	size_t at = severity == CRITICAL ? exam->criticals++ : json_array_size(exam->list);
	va_list args;
	json_t *finding;

	va_start(args, format);
	finding = json_pack("{s:s, s:s, s:o, s:o}", "severity",
		severity == CRITICAL ? "critical" : "warning", "check", checks[check].name, "text",
		json_vsprintf(format, args), "remedy", remedy_of(exam, choose_remedy(exam, check)));
	va_end(args);
	exam->about = (struct subject){0};
	exam->failed = json_array_insert_new(exam->list, at, finding) != 0 || exam->failed;
	exam->last = exam->failed ? NULL : finding;
}

void blx__exam_set_remedy(struct exam *exam, json_t *remedy)
{
	exam->failed = json_object_set_new(exam->last, "remedy", remedy) != 0 || exam->failed;
}

void blx__exam_await(struct exam *exam, const char *kind, const char *name, json_t *command)
{
	if (json_object_get(exam->survey, "recovery") == NULL) {
		json_decref(command);
	} else if (json_object_set_new(exam->last, "awaited",
			   json_pack("{s:s, s:o, s:o*}", "kind", kind, "name",
				   blx__json_escaped(name), "command", command)) != 0) {
		exam->failed = true;
	}
}

enum check blx__exam_input(struct exam *exam, const char *source)
{
	const char *secret = strncmp(source, "/:secrets/", strlen("/:secrets/")) == 0
				     ? source + strlen("/:secrets/")
			     : strncmp(source, "secret ", strlen("secret ")) == 0
				     ? source + strlen("secret ")
				     : NULL;

	exam->about.name = secret;
	exam->about.path = strchr(source, '/');
	return secret != NULL ? INPUT : INPUT_FILE;
}
