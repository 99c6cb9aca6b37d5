/* SPDX-License-Identifier: Apache-2.0 */
/* The options of the verbs that define, place and run services and VMs. */
#include "verb_opts.h"

#define OPTS_CONSTRAINTS                                                                           \
	{"on", 0, "NODE[,NODE ...]", "only on these nodes"},                                       \
		{"not-on", 0, "NODE[,NODE ...]", "not on these nodes"},                            \
		{"needs", 0, "CAPABILITY[,...]", "only on nodes with all these capabilities"},     \
		{"label", 0, "KEY=VALUE[,VALUE ...]", "the node's label has one of these values"}, \
		{"not-label", 0, "KEY=VALUE[,VALUE ...]",                                          \
			"the node's label has none of these values"},                              \
		{"apart-from", 0, "NAME[,NAME ...]",                                               \
			"not with any of these services or machines"},                             \
		{"together-with", 0, "NAME[,NAME ...]", "with all these services or machines"},    \
		{"max-per-node", 0, "GROUP=N", "at most N of the group on one node"},              \
		{"spread", 0, "LABEL=N",                                                           \
			"spread --group over the label's values, skew at most N"},                 \
	{                                                                                          \
		"tolerate", 0, "TAINT[,TAINT ...]", "also on nodes with these taints"              \
	}

#define OPTS_DEFINE                                                                                \
	{"unit", 0, "UNIT", "the unit of the service manager (NAME.service)"},                     \
		{"manager", 0, "user|user:UID", "the unit's service manager (the system's)"},      \
		{"shared", 0, NULL, "may run on several nodes at once; needs no host lease"},      \
		{"cpu", 0, "N", "thousandths of a processor"}, {"memory", 0, "N", "MiB"},          \
		{"priority", 0, "N", "higher priorities leave a drained node first (0)"},          \
		{"group", 0, "NAME", "group, for --spread and --max-per-node"},                    \
		{"stop-timeout", 0, "DURATION", "time to stop before it is killed (5s)"},          \
		{"failures-max", 0, "N", "failures after which it moves to another node (never)"}, \
		OPTS_CONSTRAINTS

const struct opt opts_define[] = {
	OPTS_DEFINE,
	{0},
};

const struct opt opts_set[] = {
	OPTS_DEFINE,
	{"add", 0, NULL, "add the values of the constraints to those that it has"},
	{"remove", 0, NULL, "remove the values of the constraints from those that it has"},
	{"reset", 0, "FIELD[,FIELD ...]",
		"command, constraints, or an option: back to its default"},
	{0},
};

const struct opt opts_svc_rm[] = {
	{"release", 0, NULL, "also give its unit back to the hosts, as \"svc release\" does"},
	{0},
};

const struct opt opts_release[] = {
	{"manager", 0, "user|user:UID", "the unit's service manager (the system's)"},
	{"node", 0, "NODE", "release it on this node only"},
	{0},
};

const struct opt opts_adopt[] = {
	{"node", 0, "NODE", "the node on which the unit runs"},
	OPTS_DEFINE,
	{0},
};

#define OPT_WAIT                                                                                   \
	{                                                                                          \
		"wait", 0, NULL, "show progress and wait until this is done or has failed"         \
	}

const struct opt opts_start[] = {
	{"node", 0, "NODE", "start it on this node only"},
	{"force", 0, NULL, "do not wait until all nodes have gated the unit; it may run twice"},
	OPT_WAIT,
	{0},
};

const struct opt opts_wait[] = {
	OPT_WAIT,
	{0},
};

const struct opt opts_can_run[] = {
	{"node", 0, "NODE", "the node to check"},
	{0},
};

const struct opt opts_logs[] = {
	{"follow", 'f', NULL, "keep printing new entries, also from the next node"},
	{"lines", 'n', "N", "print the last N entries first (100)"},
	{"node", 0, "NODE", "read the journal of this node only"},
	{0},
};

const struct opt opts_copy_disks[] = {
	{"to", 0, "NODE", "the new home"},
	{"replace", 0, NULL, "replace different images that the node has"},
	{0},
};

const struct opt opts_migrate[] = {
	{"to", 0, "NODE", "the target node"},
	OPT_WAIT,
	{0},
};

#define OPTS_VM                                                                                    \
	{"cpu", 0, "N", "thousandths of a processor to reserve"},                                  \
		{"memory", 0, "N", "MiB to reserve"},                                              \
		{"config-hash", 0, "HASH", "only this runner may start (any)"},                    \
		{"disk", 0, "PATH[,shared|local]",                                                 \
			"an image of the runner; once for each (local)"},                          \
		{"home", 0, "NODE", "the node that has the local disks"},                          \
		{"interface", 0, "KEY=VALUE[,...]",                                                \
			"addresses of a network interface; once for each"},                        \
		{"vsock-cid", 0, "N", "its address for vsock"},                                    \
		{"cid-pool", 0, "POOL", "take that address from a pool"},                          \
		{"priority", 0, "N", "higher priorities leave a drained node first (0)"},          \
		{"group", 0, "NAME", "group, for --spread and --max-per-node"},                    \
		{"stop-timeout", 0, "DURATION", "time to shut down before it is killed (15s)"},    \
		{"failures-max", 0, "N", "failures after which it moves to another node (3)"},     \
		OPTS_CONSTRAINTS

const struct opt opts_vm_define[] = {
	OPTS_VM,
	{0},
};

const struct opt opts_vm_import[] = {
	{"node", 0, "NODE", "the node that has the runner (that of the asked member)"},
	OPTS_VM,
	{0},
};

const struct opt opts_vm_start[] = {
	{"node", 0, "NODE", "start it on this node only"},
	{"force", 0, NULL, "ignore the runner's hash, and nodes that have not gated the unit"},
	OPT_WAIT,
	{0},
};

const struct opt opts_vm_migrate[] = {
	{"to", 0, "NODE", "the target node"},
	{"live", 0, NULL, "fail unless the guest can keep running"},
	{"cold", 0, NULL, "shut the guest down, and boot it on the target"},
	{"copy-disks", 0, NULL, "also copy the local disks, while the guest runs"},
	{"replace", 0, NULL, "that copy may overwrite images that the target has"},
	{"bandwidth", 0, "N", "copy at most N MiB a second (no limit)"},
	{"downtime", 0, "TIME", "how long the guest may pause for the last of its memory (300ms)"},
	{"copy-timeout", 0, "TIME", "roll back if the copy takes longer (10m)"},
	OPT_WAIT,
	{0},
};

const struct opt opts_reassign[] = {
	{"from", 0, "NODE", "the node that has failed"},
	OPT_WAIT,
	{0},
};

const struct opt opts_place[] = {
	{"cpu", 0, "N", "thousandths of a processor"},
	{"memory", 0, "N", "MiB"},
	{"name", 0, "NAME", "service or machine to place; its current use does not count"},
	{"group", 0, "NAME", "group, for --spread and --max-per-node"},
	{"strategy", 0, "least-allocated|bin-pack|first-fit",
		"how to choose among nodes that fit (least-allocated)"},
	OPTS_CONSTRAINTS,
	{"without", 0, "NODE", "plan as if this node did not exist; may be repeated"},
	{0},
};

const struct opt opts_runner_create[] = {
	{"kernel", 0, "FILE", "a Linux kernel for x86-64"},
	{"initrd", 0, "FILE", "its initial RAM disk"},
	{"append", 0, "TEXT", "more words for the kernel's command line"},
	{"memory", 0, "N", "MiB (512)"},
	{"cpu", 0, "N", "thousandths of a processor; the guest gets whole ones (1000)"},
	{"image", 0, "PATH", "a raw disk, relative to the machine's directory; may be repeated"},
	{"net", 0, "user|tap[:BRIDGE]", "a network interface; may be repeated"},
	{"notify", 0, NULL, "the guest reports when it is ready"},
	{"dir", 0, "DIR", "where the machines are (/var/lib/microvms)"},
	{0},
};

const struct opt opts_runner_import[] = {
	{"name", 0, "NAME", "name of the machine (from the name of a runner of microvm.nix)"},
	{"dir", 0, "DIR", "where the machines are (/var/lib/microvms)"},
	{0},
};
