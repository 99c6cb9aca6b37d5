/* SPDX-License-Identifier: Apache-2.0 */
/* The table of verbs. Parsing, help and completion use this table only. */
#include "verb.h"

#include "verb_opts.h"

#include <string.h>

const struct verb verbs[] = {
	{"node", "run", "", 0, 0, 0, "run a member until SIGTERM",
		"Options override the environment (BLIXARD_DATA_DIR and so on), which overrides\n"
		"the file. Supports the notify and watchdog protocols of systemd.\n"
		"To try things out, run \"blixard node run --dev\", and give --dev to other "
		"verbs.\n",
		opts_run, node_run},
	{"node", "key", "", 0, 0, 0, "print the pin of a member's key, and make the key if needed",
		"The pin goes into the list of members for \"cluster init\".\n", opts_key,
		node_key},
	{"node", "rebuild", "", 0, 0, 0, "empty the diverged replica of a stopped member",
		"At its next start, the member fetches the data from the others. It keeps its\n"
		"name and its keys. Copy its data directory first if you want the old data.\n",
		opts_rebuild, node_rebuild},
	{"node", "rotate-key", "", 0, 0, VERB_MEMBER | VERB_HERE,
		"replace the key of this member while it runs",
		"Prints the pin of the new key when the previous one is no longer accepted. All\n"
		"members must be connected. Waits up to 30s unless --timeout says otherwise; the\n"
		"rotation continues after that, and the same command waits for its end.\n",
		NULL, node_rotate_key},
	{"node", "ls", "", 0, 0, VERB_MEMBER, "list the nodes", NULL, opts_record, node_ls},
	{"node", "show", "NAME", 1, 1, VERB_MEMBER, "show the record of a node", NULL, opts_record,
		node_show},
	{"node", "drain", "NAME", 1, 1, VERB_MEMBER, "migrate all services away from a node",
		"The node accepts no new services. The highest priority moves first, then by\n"
		"name; /:config/drain.parallel limits simultaneous migrations. Services that fit\n"
		"on no other node stay.\n",
		opts_drain, node_drain},
	{"node", "undrain", "NAME", 1, 1, VERB_MEMBER,
		"accept services again, after a drain or a failover", NULL, NULL, node_undrain},
	{"node", "label", "NAME KEY=VALUE [...]", 2, VERB_WORDS_ANY, VERB_MEMBER,
		"set labels of a node, or remove them with KEY=", NULL, NULL, node_label},
	{"node", "set", "NAME FIELD=VALUE [...]", 2, VERB_WORDS_ANY, VERB_MEMBER,
		"set cpu, memory, capabilities, taints or zone of a node",
		"cpu, memory and capabilities override the values of the host until they are set\n"
		"to nothing (cpu=). Lists are comma-separated: taints=gpu,old.\n"
		"Any member can have a zone, also one that is no node: zone=REGION/ZONE. A member\n"
		"that runs with --zone restores that one.\n",
		NULL, node_set},
	{"node", "set-address", "NAME HOST:PORT", 2, 2, VERB_MEMBER,
		"change the address at which the others reach a member",
		"The member itself listens where its own options say: see \"node run --listen\".\n",
		NULL, node_set_address},
	{"bench", NULL, "", 0, 0, VERB_MEMBER | VERB_LONG,
		"measure how fast the cluster writes or reads",
		"Loads the cluster, so \"doctor\" may then report a surge. --timeout limits each\n"
		"operation. The values are below /blixard-bench, and are removed at the end.\n",
		opts_bench, bench},
	{"check", "perf", "", 0, 0, VERB_MEMBER | VERB_LONG,
		"check that disks and network are fast enough",
		"Writes and reads one value at a time, below /blixard-bench. An operation in a\n"
		"hundred may take longer than the limit. Exit 1: more of them do.\n"
		"--timeout limits each operation.\n",
		opts_check, check_perf},
	{"status", NULL, "", 0, 0, VERB_MEMBER, "show what is wrong, and the state of all members",
		"Works without a quorum.\n", NULL, status_show},
	{"doctor", NULL, "", 0, 0, VERB_MEMBER, "find what is wrong, and say what to do",
		"Examines all members that the asked one reaches, also without a quorum.\n"
		"Exit 1: it has found something.\n",
		NULL, doctor},
	{"top", NULL, "", 0, 0, VERB_MEMBER | VERB_LONG,
		"follow members, nodes, services and events",
		"Updates the terminal every second; q quits. To a pipe it prints once.\n", NULL,
		top_show},
	{"metrics", NULL, "[MEMBER]", 0, 1, VERB_MEMBER,
		"print the metrics of a member, for Prometheus", NULL, NULL, metrics_show},
	{"health", NULL, "", 0, 0, VERB_MEMBER, "show the health of the members",
		"Exit 1: the worst voter is not Healthy.\n", NULL, health},
	{"kv", "get", "PATH ...", 1, VERB_WORDS_ANY, VERB_MEMBER | VERB_SAME,
		"write a value to standard output",
		"With several paths: a table of their values, all at one revision. Paths without "
		"a\n"
		"value have the revision \"-\".\n",
		opts_get, kv_get},
	{"kv", "put", "PATH [VALUE|-]", 1, 2, VERB_MEMBER, "set a value",
		"Without VALUE, or with -, the value is read from standard input.\n", opts_put,
		kv_put},
	{"kv", "cas", "PATH NEW|-", 2, 2, VERB_MEMBER,
		"set a value if the current one is as expected",
		"Needs one of --expect and --rev. Exit 5: another value or revision.\n", opts_cas,
		kv_cas},
	{"kv", "rm", "PATH", 1, 1, VERB_MEMBER, "remove a value", NULL, opts_rm, kv_rm},
	{"kv", "ls", "[PATH]", 0, 1, VERB_MEMBER, "list the children of a path", NULL, opts_ls,
		kv_ls},
	{"kv", "txn", "[FILE|-]", 0, 1, VERB_MEMBER, "commit a transaction",
		"Guards and operations, one per line, applied as one change or not at all:\n"
		"  if-absent PATH        put PATH VALUE\n"
		"  if-exists PATH        rm PATH\n"
		"  if-value PATH VALUE   rm-tree PATH\n"
		"  if-rev PATH N         get PATH\n"
		"  if-version PATH N     the value was written N times\n"
		"  if-fields PATH JSON   the value is a JSON object with these fields\n"
		"  if-children PATH N    the path has N children; also if-fewer, if-more\n"
		"  put-while PATH VALUE  the value lives while the guards up to its \"end\" hold\n"
		"  any, all, none        the guards up to the next \"end\" count as one\n"
		"  else                  the operations after it apply if a guard does not hold\n"
		"Write an argument with spaces as a JSON string: \"two words\". # begins a\n"
		"comment. Exit 5: a guard does not hold, and there is no else.\n",
		NULL, kv_txn},
	{"kv", "locate", "PATH", 1, 1, VERB_MEMBER, "print the slot, group and leader of a path",
		NULL, opts_locate, kv_locate},
	{"kv", "export", "[PATH]", 0, 1, VERB_MEMBER | VERB_LONG,
		"print all values at and below a path, as JSON lines",
		"The values are of one revision, or of one consistent cut of the shards. The "
		"whole\n"
		"store leaves out the system's paths below /: unless PATH names them. Takes up to\n"
		"1m unless --timeout says otherwise.\n",
		NULL, kv_export},
	{"kv", "import", "[FILE|-]", 0, 1, VERB_MEMBER | VERB_LONG,
		"write the values of an export, also of etcd or Consul",
		"Reads the output of \"kv export\", \"etcdctl get --prefix -w json\" or \"consul "
		"kv\n"
		"export\". Checks all of it first. Then writes it in batches, and overwrites "
		"existing\n"
		"values. If a batch fails, it prints what was written. --timeout limits each "
		"batch.\n",
		opts_import, kv_import},
	{"shard", "add", "NAME PREFIX", 2, 2, VERB_MEMBER,
		"spread the keys below a prefix over several groups",
		"Needs --groups or --numbers. The component below PREFIX chooses the slot, so all\n"
		"at and below PREFIX/x is in one group. Existing keys move while they are in use.\n"
		"Exit 5: another rule has this name.\n",
		opts_shard_add, shard_add},
	{"shard", "rebalance", "NAME", 1, 1, VERB_MEMBER,
		"change the groups of a rule, and spread its slots evenly",
		"As few slots move as possible. Ends the pins of \"shard move\".\n",
		opts_shard_rebalance, shard_rebalance},
	{"shard", "move", "NAME SLOT GROUP", 3, 3, VERB_MEMBER, "pin a slot to a group of its rule",
		"Another slot may leave that group in exchange.\n", opts_shard_wait, shard_move},
	{"shard", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a rule; its keys move back to group 0",
		NULL, opts_shard_wait, shard_rm},
	{"shard", "map", "", 0, 0, VERB_MEMBER, "show which group has each slot",
		"Works without a quorum.\n", opts_shard_status, shard_map},
	{"shard", "status", "", 0, 0, VERB_MEMBER, "show the groups, and what is pending and why",
		"Works without a quorum.\n", opts_shard_status, shard_status},
	{"region", "token", "", 0, 0, VERB_MEMBER, "print a token that pairs another cluster",
		"It works once. That cluster can then read all data, and demote this one.\n",
		opts_region_token, region_token},
	{"region", "pair", "TOKEN|-", 1, 1, VERB_MEMBER,
		"pair with a cluster, without following it", NULL, NULL, region_pair},
	{"region", "pairs", "", 0, 0, VERB_MEMBER, "list the paired clusters", NULL, NULL,
		region_pairs},
	{"region", "unpair", "ID", 1, 1, VERB_MEMBER, "refuse a paired cluster from now on", NULL,
		NULL, region_unpair},
	{"region", "follow", "SOURCE|-", 1, 1, VERB_MEMBER,
		"make this cluster a read-only copy of another one",
		"SOURCE is a token of \"region token\", which - reads from standard input. For a\n"
		"paired cluster it is cluster:ID, or a list of tls://HOST:PORT. A cluster\n"
		"with data must be demoted first. If it has writes that the source lacks, it "
		"stops\n"
		"in the state \"diverged\", and drops nothing.\n",
		opts_region_follow, region_follow},
	{"region", "status", "", 0, 0, VERB_MEMBER, "show the role of this cluster, and its lag",
		"With --wait, exit 5: the state is diverged, paused or conflict.\n",
		opts_region_wait, region_status},
	{"region", "pause", "", 0, 0, VERB_MEMBER, "stop applying the changes of the source", NULL,
		NULL, region_pause},
	{"region", "resume", "", 0, 0, VERB_MEMBER, "apply the changes of the source again", NULL,
		opts_region_wait, region_resume},
	{"region", "promote", "", 0, 0, VERB_MEMBER, "make this cluster the primary",
		"Demotes the source and takes its last changes, so no write is lost. Exit 6: the\n"
		"switchover goes on. --force is for a source that is lost.\n",
		opts_region_promote, region_promote},
	{"region", "demote", "", 0, 0, VERB_MEMBER, "make this cluster refuse writes", NULL,
		opts_region_wait, region_demote},
	{"region", "diff", "", 0, 0, VERB_MEMBER, "list the writes that the new primary lacks",
		"For a follower in the state \"diverged\". -o json prints whole values, as the "
		"input\n"
		"of \"region replay\". Exit 5: the state is another.\n",
		NULL, region_diff},
	{"region", "accept", "", 0, 0, VERB_MEMBER,
		"drop the writes of \"region diff\", and follow", NULL, opts_region_wait,
		region_accept},
	{"region", "replay", "FILE|-", 1, 1, VERB_MEMBER | VERB_LONG,
		"apply lost writes at the new primary",
		"FILE is from \"region diff -o json\". Each line is one write. Records below /: "
		"and\n"
		"values with conditions are skipped. Exit 5: this cluster has changed some of the\n"
		"paths since its promotion; these keep their values.\n",
		opts_region_replay, region_replay},
	{"config", "get", "NAME", 1, 1, VERB_MEMBER, "print a setting of the cluster", NULL,
		opts_get, config_get},
	{"config", "set", "NAME VALUE", 2, 2, VERB_MEMBER, "change a setting of the cluster",
		"Each member uses the new value as soon as it has applied the change.\n", NULL,
		config_set},
	{"config", "unset", "NAME", 1, 1, VERB_MEMBER, "return a setting to its default", NULL,
		NULL, config_unset},
	{"config", "ls", "", 0, 0, VERB_MEMBER, "list the settings and their meaning", NULL, NULL,
		config_ls},
	{"apply", NULL, "", 0, 0, VERB_MEMBER, "make services, VMs and settings those of a file",
		"The file is JSON: {\"services\": {NAME: {FIELD: VALUE}}, \"vms\": ..., "
		"\"settings\":\n"
		"{NAME: VALUE}}. Prints the difference, and writes it in one transaction. Exit 5:\n"
		"the difference is no longer that of the plan, or something must be stopped "
		"first. A field that the file lacks returns to its default.\n",
		opts_apply, apply_run},
	{"acl", "set", "NAME SUBJECT PATTERN RIGHT[,...]", 4, 4, VERB_MEMBER,
		"create or replace an access rule",
		"SUBJECT is uid:NUMBER, client:NAME or member:NAME, one of these with * for all,\n"
		"or just *. The rights are read, list, write, watch, svc, vm, node and admin.\n"
		"Rules apply after \"blixard config set acl.enabled 1\". What no rule allows is\n"
		"denied then. Root and the user of the member are never bound.\n",
		opts_acl_set, acl_set},
	{"acl", "ls", "", 0, 0, VERB_MEMBER, "list the access rules", NULL, opts_acl, acl_ls},
	{"acl", "rm", "NAME", 1, 1, VERB_MEMBER, "remove an access rule", NULL, NULL, acl_rm},
	{"acl", "test", "SUBJECT RIGHT PATH", 3, 3, VERB_MEMBER,
		"say whether the rules allow it, and which one decides",
		"Exit 1: it is denied. Also works before the rules are enabled.\n", opts_acl,
		acl_test},
	{"lease", "grant", "", 0, 0, VERB_MEMBER, "create a lease and print its id",
		"The lease expires after --ttl unless \"lease keep\" renews it.\n", opts_grant,
		lease_grant},
	{"lease", "keep", "ID", 1, 1, VERB_MEMBER, "renew a lease once", NULL, NULL, lease_keep},
	{"lease", "revoke", "ID", 1, 1, VERB_MEMBER,
		"end a lease and remove the values bound to it", NULL, NULL, lease_revoke},
	{"lease", "ls", "", 0, 0, VERB_MEMBER, "list the leases", NULL, NULL, lease_ls},
	{"lock", NULL, "NAME COMMAND [ARGUMENT ...]", 2, VERB_WORDS_ANY, VERB_MEMBER | VERB_LONG,
		"run a command while holding a lock",
		"Write -- before a command with options of its own. The command finds the fencing\n"
		"token in BLX_FENCE and the path of the lock in BLX_LOCK_PATH. In a transaction,\n"
		"\"if-rev $BLX_LOCK_PATH $BLX_FENCE\" refuses writes that come too late. If the\n"
		"lease is lost, the command receives SIGTERM, and SIGKILL 5 s later. The exit "
		"code\n"
		"is that of the command. --timeout applies to the connection only.\n",
		opts_held, lock},
	{"elect", NULL, "NAME [VALUE [COMMAND [ARGUMENT ...]]]", 1, VERB_WORDS_ANY,
		VERB_MEMBER | VERB_LONG, "take part in an election, or print the winner",
		"With VALUE it waits until it is elected, then runs the command like \"lock\".\n"
		"Without a command it prints the fencing token and stays elected until SIGTERM.\n"
		"Without VALUE it prints the value of the current winner. Exit 4: no winner.\n",
		opts_held, elect},
	{"view", "declare", "NAME PATTERN", 2, 2, VERB_MEMBER,
		"create an index of the values that match",
		"Groups the values by a field, with counts and sums. Every member updates the\n"
		"index as it applies writes.\n",
		opts_declare, view_declare},
	{"view", "get", "NAME [GROUP]", 1, 2, VERB_MEMBER,
		"print the groups of a view, or the values of one group", NULL, opts_view,
		view_get},
	{"view", "ls", "", 0, 0, VERB_MEMBER, "list the views", NULL, opts_ls, view_ls},
	{"view", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a view", NULL, NULL, view_rm},
	{"svc", "ls", "", 0, 0, VERB_MEMBER, "list the services", NULL, opts_record, svc_ls},
	{"svc", "show", "NAME", 1, 1, VERB_MEMBER, "show the record of a service", NULL,
		opts_record, svc_show},
	{"svc", "cas", "NAME FIELD=VALUE [...]", 2, VERB_WORDS_ANY, VERB_MEMBER,
		"set fields of a service's record if it is as expected",
		"All other fields keep their values. VALUE is JSON or text. Exit 5: the state or\n"
		"the node is not the expected one.\n",
		opts_svc_cas, svc_cas},
	{"svc", "define", "NAME [-- PROGRAM [ARGUMENT ...]]", 1, VERB_WORDS_ANY, VERB_MEMBER,
		"define a service, or replace its whole definition",
		"A new service is stopped. It runs a unit that is installed on the nodes, or a\n"
		"PROGRAM with an absolute path. Every option that is not given returns to its\n"
		"default; what changes is printed. \"svc set\" changes single fields. A command "
		"or\n"
		"stop timeout applies from the next start or \"svc restart\".\n",
		opts_define, svc_define},
	{"svc", "set", "NAME [-- PROGRAM [ARGUMENT ...]]", 1, VERB_WORDS_ANY, VERB_MEMBER,
		"change single fields of a definition, and keep the others",
		"A constraint replaces those of its option and key, unless --add or --remove is\n"
		"given: \"svc set web --add --not-on n2\". A command or stop timeout applies from\n"
		"the next start or \"svc restart\"; until then \"svc status\" says \"restart\n"
		"pending\". Resources and constraints count from the next placement.\n",
		opts_set, svc_set},
	{"svc", "adopt", "NAME", 1, 1, VERB_MEMBER,
		"control a unit that already runs, without restarting it", NULL, opts_adopt,
		svc_adopt},
	{"svc", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a stopped service",
		"Its unit stays gated, and starts on no host until it is released.\n", opts_svc_rm,
		svc_rm},
	{"svc", "release", "NAME|UNIT", 1, 1, VERB_MEMBER,
		"give the unit of a removed service back to the hosts",
		"The opposite of \"svc adopt\": each node removes the unit's gate. NAME stands "
		"for\n"
		"NAME.service. Exit 5: a service has the unit. Exit 6: the named nodes have not\n"
		"answered; repeat the command when they are back.\n",
		opts_release, svc_release},
	{"svc", "start", "NAME", 1, 1, VERB_MEMBER, "start a service", NULL, opts_start, svc_start},
	{"svc", "stop", "NAME", 1, 1, VERB_MEMBER, "stop a service", NULL, opts_wait, svc_stop},
	{"svc", "restart", "NAME", 1, 1, VERB_MEMBER, "restart a service on the same node",
		"It starts with its current definition.\n", opts_wait, svc_restart},
	{"svc", "status", "NAME", 1, 1, VERB_MEMBER, "show the state of a service and its reason",
		"Exit 1: the service is not in the wanted state. Exit 3: the member has no "
		"leader,\n"
		"so the state is stale.\n",
		opts_record, svc_status},
	{"svc", "owner", "NAME", 1, 1, VERB_MEMBER, "print the node of a service", NULL, opts_owner,
		svc_owner},
	{"svc", "can-run", "NAME", 1, 1, VERB_MEMBER, "check whether a node could run a service",
		"Exit 1: no; each reason is on its own line.\n", opts_can_run, svc_can_run},
	{"svc", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
		"print the journal of a service, from its node", NULL, opts_logs, svc_logs},
	{"svc", "migrate", "NAME", 1, 1, VERB_MEMBER, "move a service to another node",
		"Stops it on its current node and starts it on the target. If that fails, the\n"
		"service returns to its old node.\n",
		opts_migrate, svc_migrate},
	{"svc", "reassign", "NAME", 1, 1, VERB_MEMBER, "move a service away from a failed node",
		"Another node is chosen at once. It starts the service as soon as the old node\n"
		"cannot be running it any more.\n",
		opts_reassign, svc_reassign},
	{"place", "plan", "", 0, 0, VERB_MEMBER, "show which node would be chosen",
		"Changes nothing. Exit 5: no node fits.\n", opts_place, place_plan},
	{"place", "explain", "", 0, 0, VERB_MEMBER,
		"show which node would be chosen, and why not the others",
		"Changes nothing. Exit 5: no node fits.\n", opts_place, place_explain},
	{"place", "why-not", "NODE", 1, 1, VERB_MEMBER, "show every reason against one node",
		"Changes nothing. Exit 5: the node does not fit.\n", opts_place, place_why_not},
	{"place", "what-if", "NODE ...", 1, VERB_WORDS_ANY, VERB_MEMBER | VERB_SAME,
		"show where everything on these nodes would go without them",
		"Changes nothing. Exit 5: something fits on no node.\n", opts_what_if,
		place_what_if},
	{"place", "ls", "", 0, 0, VERB_MEMBER, "list the placements", NULL, opts_record, place_ls},
	{"place", "show", "NAME", 1, 1, VERB_MEMBER, "show the placement of a service", NULL,
		opts_record, place_show},
	{"reservation", "ls", "", 0, 0, VERB_MEMBER, "list the reservations", NULL, opts_record,
		reservation_ls},
	{"reservation", "show", "NAME", 1, 1, VERB_MEMBER, "show a reservation", NULL, opts_record,
		reservation_show},
	{"reservation", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a reservation", NULL, NULL,
		reservation_rm},
	{"vm", "ls", "", 0, 0, VERB_MEMBER, "list the VMs", NULL, opts_record, vm_ls},
	{"vm", "show", "NAME", 1, 1, VERB_MEMBER, "show the record of a VM, and its runner", NULL,
		opts_record, vm_show},
	{"vm", "define", "NAME", 1, 1, VERB_MEMBER, "define a VM, or replace its definition",
		"A new VM is stopped. Each node that may run it needs its runner. The keys of an\n"
		"interface are address, mac, vlan, tap, address-pool, mac-pool and vlan-pool.\n"
		"Every option that is not given returns to its default; what changes is printed.\n",
		opts_vm_define, vm_define},
	{"vm", "import", "NAME", 1, 1, VERB_MEMBER, "define a VM by the runner that a node has",
		"Takes the hash of the runner, and what it says of processors, memory and disks.\n"
		"Options come before that. The rest of an existing definition stays.\n",
		opts_vm_import, vm_import},
	{"vm", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a stopped VM, and free its addresses",
		"Its runner and its disks stay on the nodes, and its unit stays gated.\n",
		opts_svc_rm, vm_rm},
	{"vm", "start", "NAME", 1, 1, VERB_MEMBER, "start a VM",
		"Exit 5: it is started already, or no node has room.\n", opts_vm_start, vm_start},
	{"vm", "stop", "NAME", 1, 1, VERB_MEMBER,
		"shut a VM down, or kill it after its stop timeout", NULL, opts_wait, vm_stop},
	{"vm", "restart", "NAME", 1, 1, VERB_MEMBER, "shut a VM down, and boot its current runner",
		NULL, opts_wait, vm_restart},
	{"vm", "status", "NAME", 1, 1, VERB_MEMBER, "show the state of a VM and its reason",
		"Exit 1: the VM is not in the wanted state. Exit 3: the member has no leader, so\n"
		"the state is stale.\n",
		opts_record, vm_status},
	{"vm", "can-run", "NAME", 1, 1, VERB_MEMBER, "check whether a node could run a VM",
		"Exit 1: no; each reason is on its own line.\n", opts_can_run, svc_can_run},
	{"vm", "migrate", "NAME", 1, 1, VERB_MEMBER, "move a VM to another node",
		"The guest keeps running if both nodes can copy it. Otherwise it shuts down, and\n"
		"boots on the target. If the move fails, the VM stays on its node.\n",
		opts_vm_migrate, vm_migrate},
	{"vm", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
		"print the journal of a VM, from its node", NULL, opts_logs, vm_logs},
	{"vm", "console", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
		"connect to the serial console of a VM",
		"Ctrl-] leaves. With input from a pipe, it leaves when the input has ended and\n"
		"the guest has been silent for a second. A newer console ends this one.\n",
		NULL, vm_console},
	{"vm", "balloon", "NAME SIZE", 2, 2, VERB_MEMBER, "set the memory balloon of a VM",
		"SIZE is the memory that the guest is to have, in MiB.\n", NULL, vm_balloon},
	{"vm", "copy-disks", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
		"copy the local disks of a stopped VM to a new home",
		"Repeat the command to resume a copy. The images at the old home stay. --timeout\n"
		"limits each step, not the whole copy (1m).\n",
		opts_copy_disks, vm_copy_disks},
	{"pool", "set", "NAME ip|mac|vlan|cid FIRST LAST", 4, 4, VERB_MEMBER,
		"define a range of addresses for VMs",
		"For example: pool set lan ip 10.0.0.10/24 10.0.0.200\n", NULL, pool_set},
	{"pool", "ls", "", 0, 0, VERB_MEMBER, "list the pools", NULL, opts_record, pool_ls},
	{"pool", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a pool; VMs keep their addresses", NULL,
		NULL, pool_rm},
	{"vm", "create", "NAME", 1, 1, 0, "make a runner for a VM on this host, for QEMU",
		"Needs no cluster. Prints the hash of the runner. The same command gives the same\n"
		"hash on every host. A running VM uses the new runner from its next start.\n",
		opts_runner_create, vm_create},
	{"vm", "import-runner", "DIR", 1, 1, 0, "use a runner of microvm.nix on this host",
		"Needs no cluster. Checks the runner, links to it, and prints its hash.\n",
		opts_runner_import, vm_import_runner},
	{"migrate", "ls", "", 0, 0, VERB_MEMBER, "list the migrations in progress", NULL,
		opts_record, migrate_ls},
	{"migrate", "show", "ID", 1, 1, VERB_MEMBER, "show the progress of a migration", NULL,
		opts_record, migrate_show},
	{"migrate", "abort", "ID", 1, 1, VERB_MEMBER, "roll a migration back", NULL, NULL,
		migrate_abort},
	{"migrate", "history", "", 0, 0, VERB_MEMBER, "list the latest completed migrations", NULL,
		opts_record, migrate_history},
	{"failover", NULL, "NODE", 1, 1, VERB_MEMBER, "declare a node dead and move its services",
		"The services move as soon as the node cannot be running them any more. \"node\n"
		"undrain\" reverts this.\n",
		opts_failover, failover},
	{"guard", NULL, "", 0, 0, 0, "end when the host lease expires",
		"Run by systemd, not by hand. Exclusive units are bound to it.\n", opts_guard,
		guard},
	{"gate", NULL, "UNIT", 1, 1, 0, "check whether an exclusive unit may start on this host",
		"Run by systemd at each start of the unit. Exit 1: no.\n", opts_gate, gate},
	{"sql", NULL, "STATEMENT|- [PARAMETER ...]", 1, VERB_WORDS_ANY, VERB_MEMBER,
		"read the store with SQL",
		"One SELECT over kv(path, value, create_revision, revision, version), at one\n"
		"revision. The PARAMETERs are the texts for ?1, ?2 and so on. With -o json each\n"
		"row is one line.\n",
		opts_sql, sql},
	{"watch", NULL, "PATTERN [COMMAND [ARGUMENT ...]]", 1, VERB_WORDS_ANY,
		VERB_MEMBER | VERB_LONG, "print each change that matches, once and in order",
		"In PATTERN, * matches any bytes within one component, and the component ** any\n"
		"number of components. The command of --exec finds BLX_EVENT (put, delete),\n"
		"BLX_PATH, BLX_REVISION and BLX_PREV_REVISION in its environment and the value on\n"
		"its standard input; write -- before a command with options of its own. If the\n"
		"command fails, the watch ends. --timeout applies to the connection only. Exit 1:\n"
		"changes that the watch needs were discarded. A watch over several groups of\n"
		"shards resumes only from a position: see --position, and BLX_POSITION.\n"
		"With --ack the cluster keeps the position: a change comes again until the "
		"command\n"
		"has succeeded for it. Other watches with that name wait, and take over.\n",
		opts_watch, watch},
	{"trigger", "ls", "", 0, 0, VERB_MEMBER, "list the triggers that \"watch --ack\" has made",
		NULL, opts_record, trigger_ls},
	{"trigger", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a trigger",
		"It is refused while a consumer runs.\n", NULL, trigger_rm},
	{"events", NULL, "", 0, 0, VERB_MEMBER | VERB_LONG,
		"print changes to the records of nodes, services and so on",
		"Prints them field by field, until it is stopped. Exit 1: changes that it needs\n"
		"were discarded. --audit takes the right \"admin\" to everything, and also prints\n"
		"the latest requests that this member refused.\n",
		opts_events, events},
	{"why", NULL, "PATH|SERVICE", 1, 1, VERB_MEMBER,
		"show who has changed a path or a service, and when",
		"Reads the changes that the member keeps for watches. Needs the right \"admin\".\n"
		"Exit 4: it keeps none of this path or service.\n",
		opts_why, why_show},
	{"cluster", "init", "[NAME=HOST:PORT#PIN ...]", 0, VERB_WORDS_ANY, 0,
		"found a cluster: create a member's data directory",
		"A sole founder needs no #PIN. For several, make a file for each with --bundle "
		"DIR,\n"
		"without pins, and run \"cluster init --from FILE\" on its host. Or run it on "
		"every\n"
		"host with the same list, which has the pins from \"node key\". Then run the\n"
		"members.\n",
		opts_init, cluster_init},
	{"cluster", "join", "", 0, 0, VERB_TIMEOUT, "join a running cluster",
		"The token has the name of the new member. Then run the member. If this command\n"
		"fails, repeat it with the same data directory.\n",
		opts_join, cluster_join},
	{"cluster", "set-addresses", "NAME=HOST:PORT [...]", 1, VERB_WORDS_ANY, 0,
		"give a stopped member the new addresses of all members",
		"Run it with the same list on each host, then start the members.\n", opts_key,
		cluster_set_addresses},
	{"cluster", "leave", "", 0, 0, VERB_MEMBER | VERB_HERE,
		"remove the member at --socket permanently",
		"Its services first move to other nodes. If some cannot, the member stays in the\n"
		"cluster.\n",
		opts_leave, cluster_leave},
	{"cluster", "status", "", 0, 0, VERB_MEMBER, "show the state of the member and its cluster",
		"Works without a quorum.\n", NULL, cluster_status},
	{"cluster", "wait", "", 0, 0, VERB_MEMBER | VERB_LONG,
		"wait until the member can read and write",
		"Waits, for at most --timeout, for the member's socket and for a leader that a\n"
		"majority confirms.\n",
		NULL, cluster_wait},
	{"cluster", "members", "", 0, 0, VERB_MEMBER, "list the members", NULL, NULL,
		cluster_members},
	{"cluster", "transfer", "[NAME]", 0, 1, VERB_MEMBER,
		"transfer leadership to a voter, or to the best one",
		"If leader.prefer puts another zone first, leadership returns there after\n"
		"leader.stable_after.\n",
		NULL, cluster_transfer},
	{"cluster", "promote", "NAME", 1, 1, VERB_MEMBER, "make a learner a voter",
		"Waits until the learner has caught up.\n", NULL, cluster_promote},
	{"cluster", "demote", "NAME", 1, 1, VERB_MEMBER, "make a voter a learner",
		"Its replicas of shards then move to other members, unless groups.learners is 1.\n",
		opts_unvote, cluster_demote},
	{"cluster", "remove", "NAME", 1, 1, VERB_MEMBER, "remove a member permanently",
		"If the member still runs, use \"cluster leave\" instead. Its replicas of shards\n"
		"move away first. Exit 5: that takes longer than --timeout; repeat the command.\n",
		opts_unvote, cluster_remove},
	{"token", "create", "", 0, 0, VERB_MEMBER, "make a token, by which one member can join",
		"Prints one word. Keep it secret until it is used. It works once.\n", opts_token,
		token_create},
	{"token", "ls", "", 0, 0, VERB_MEMBER, "list the tokens that are not used up", NULL,
		opts_record, token_ls},
	{"token", "rm", "NAME", 1, 1, VERB_MEMBER, "remove a token", NULL, NULL, token_rm},
	{"client", "enroll", "", 0, 0, VERB_TIMEOUT,
		"make this host a client of a cluster on other hosts",
		"The token is for the role client. Then use --credentials FILE with other verbs.\n"
		"If this command fails, repeat it with the same file.\n",
		opts_enroll, client_enroll},
	{"client", "ls", "", 0, 0, VERB_MEMBER, "list the clients of other hosts", NULL,
		opts_record, client_ls},
	{"client", "rm", "NAME", 1, 1, VERB_MEMBER, "lock a client of another host out", NULL, NULL,
		client_rm},
	{"debug", "rpc", "MEMBER FUNCTION [TEXT]", 2, 3, VERB_MEMBER,
		"call a function that a program serves at its member",
		"Prints the answer. Every member serves \"ping\".\n", opts_rpc, debug_rpc},
	{"debug", "timeline", "", 0, 0, VERB_MEMBER | VERB_DRAWS,
		"show what happened on all members, in order",
		"Merges the black boxes of the members, by their clocks. Needs no quorum.\n"
		"-o svg and -o html draw who led, voted, and lost a connection.\n",
		opts_timeline, debug_timeline},
	{"debug", "trace", "put PATH [VALUE|-]", 2, 3, VERB_MEMBER,
		"write a value, and show each step of the write with its time",
		"Without VALUE, it writes the present value again, or an empty one.\n", NULL,
		debug_trace},
	{"snapshot", "save", "FILE", 1, 1, VERB_MEMBER | VERB_LONG,
		"save a backup that a majority has confirmed", NULL, opts_save, snapshot_save},
	{"snapshot", "verify", "FILE", 1, 1, 0, "verify a snapshot file completely", NULL, NULL,
		snapshot_verify},
	{"snapshot", "inspect", "FILE", 1, 1, 0, "print the metadata of a snapshot file", NULL,
		NULL, snapshot_inspect},
	{"recover", NULL, "[NAME=HOST:PORT#PIN ...]", 0, VERB_WORDS_ANY, 0,
		"found a new cluster after the loss of a majority",
		"All other members of the old cluster must be off, and stay off. If a majority of\n"
		"them runs, both clusters accept writes and run each service.\n"
		"Works offline. Data that only the lost members had is lost. The new cluster has\n"
		"a new id and refuses members of the old one. Give --from for each member that\n"
		"is left: with shards, no member needs to have all groups.\n"
		"--group recovers one group of shards instead, while the others run. First run\n"
		"\"cluster remove --force\" for its lost voters, and stop one that is left.\n",
		opts_recover, recover},
	{"version", NULL, "", 0, 0, 0, "print the version", NULL, NULL, version},
	{"shell", NULL, "", 0, 0, VERB_MEMBER, "run many commands over one connection",
		"Each line is a command without \"blixard\", quoted as in sh; nothing is "
		"expanded.\n"
		"The options of the shell are the defaults of each line. From a pipe it stops at\n"
		"the first line that fails, with the exit code of that line.\n",
		opts_shell, shell_run},
	{"completion", "bash", "", 0, 0, 0, "print the completion script for bash", NULL, NULL,
		completion_bash},
	{"completion", "zsh", "", 0, 0, 0, "print the completion script for zsh", NULL, NULL,
		completion_zsh},
	{"completion", "fish", "", 0, 0, 0, "print the completion script for fish", NULL, NULL,
		completion_fish},
	{"completion", "line", "LINE", 1, 1, 0, "print the words that complete a command line",
		"Run by the completion scripts. The first line is \"files\" if the name of a file\n"
		"fits, else \"words\". Each other line has a word, its quoted rest and a summary,\n"
		"with tabs between them. Exit 6: no answer came within 160 ms.\n",
		NULL, completion_line},
	{0},
};

const struct verb *verb_find(const char *noun, const char *name)
{
	const struct verb *verb = verbs;

	for (; verb->noun != NULL; verb++) {
		if (strcmp(verb->noun, noun) == 0 &&
			(verb->name == NULL || (name != NULL && strcmp(verb->name, name) == 0))) {
			return verb;
		}
	}
	return NULL;
}

const struct verb *verb_first(const char *noun)
{
	const struct verb *verb = verbs;

	while (verb->noun != NULL && strcmp(verb->noun, noun) != 0) {
		verb++;
	}
	return verb->noun != NULL ? verb : NULL;
}

bool verb_takes(const struct verb *verb, const struct opt *opt)
{
	if (opt_find(verb->opts, opt->name, strlen(opt->name)) != NULL) {
		return true;
	}
	if (strcmp(opt->name, "socket") == 0 || strcmp(opt->name, "credentials") == 0 ||
		strcmp(opt->name, "other-credentials") == 0 || strcmp(opt->name, "zone") == 0 ||
		strcmp(opt->name, "wait-ready") == 0 || strcmp(opt->name, "dev") == 0) {
		return (verb->flags & VERB_MEMBER) != 0;
	}
	if (strcmp(opt->name, "timeout") == 0) {
		return (verb->flags & (VERB_MEMBER | VERB_TIMEOUT)) != 0;
	}
	return true;
}
