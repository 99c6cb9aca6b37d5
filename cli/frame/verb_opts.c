/* SPDX-License-Identifier: Apache-2.0 */
/* The options of the verbs. */
#include "verb_opts.h"

#include "verb.h"

#include <blixard/node.h>

const struct opt verb_opts_common[] = {
	{"output", 'o', "table|json", "output format of results and errors (table)"},
	{"socket", 0, "PATH", "the member's socket (BLIXARD_SOCKET, /run/blixard/blixard.sock)"},
	{"dev", 0, NULL, "ask this user's member of \"node run --dev\""},
	{"credentials", 0, "FILE",
		"ask members of other hosts, as this client (BLIXARD_CREDENTIALS)"},
	{"other-credentials", 0, "FILE", "those of a second cluster; asks the primary of the two"},
	{"zone", 0, "ZONE", "of those, prefer members near this zone (BLIXARD_ZONE)"},
	{"timeout", 0, "TIME", "limit for the whole command: 5s, 500ms, 2m (5s)"},
	{"wait-ready", 0, NULL, "first wait, within --timeout, until the member has a leader"},
	{"help", 'h', NULL, "print this help"},
	{0},
};

#define OPT_CONSISTENT                                                                             \
	{                                                                                          \
		"consistent", 0, NULL, "linearizable read, confirmed by a majority"                \
	}

const struct opt opts_bench[] = {
	{"writers", 0, "N", "how many writes are under way at a time (64; fewer of large values)"},
	{"size", 0, "BYTES", "length of each value (256)"},
	{"duration", 0, "TIME", "how long (5s)"},
	{"reads", 0, NULL, "measure linearizable reads instead of writes"},
	{0},
};

const struct opt opts_check[] = {
	{"duration", 0, "TIME", "how long each part takes (3s)"},
	{"data-dir", 0, "DIR", "also check the disk of this directory"},
	{"disk-only", 0, NULL, "check only the disk, which needs no member"},
	{0},
};

const struct opt opts_get[] = {
	OPT_CONSISTENT,
	{"max-age-ms", 0, "N", "read a value that is at most N milliseconds old"},
	{"local", 0, NULL, "read this member's replica, which may be outdated (default)"},
	{"rev-info", 0, NULL, "print revisions on standard error"},
	{"min-revision", 0, "N", "wait until the member has this revision of the store"},
	{0},
};

#define OPT_LEASE                                                                                  \
	{                                                                                          \
		"lease", 0, "ID", "remove the value when this lease ends"                          \
	}
#define OPT_VALUE_TTL                                                                              \
	{                                                                                          \
		"ttl", 0, "TIME", "remove the value after this time, 100ms to 24h"                 \
	}

const struct opt opts_put[] = {
	{"if-absent", 0, NULL, "exit 5 if the path has a value"},
	OPT_LEASE,
	OPT_VALUE_TTL,
	{0},
};

const struct opt opts_cas[] = {
	{"expect", 0, "VALUE", "the expected value"},
	{"rev", 0, "N", "the expected revision of the last change; 0: no value"},
	OPT_LEASE,
	OPT_VALUE_TTL,
	{0},
};

const struct opt opts_rm[] = {
	{"recursive", 'r', NULL, "also remove everything below the path"},
	{0},
};

const struct opt opts_ls[] = {
	{"tree", 'r', NULL, "list everything below the path, not only the children"},
	{"values", 0, NULL, "show revisions and values"},
	{"limit", 0, "N", "list at most N; standard error names the --after for the rest"},
	{"after", 0, "NAME", "begin after this name"},
	OPT_CONSISTENT,
	{0},
};

#define OPT_TTL                                                                                    \
	{                                                                                          \
		"ttl", 0, "TIME", "time to live without renewal, 100ms to 24h (10s)"               \
	}
#define OPT_HOLDER                                                                                 \
	{                                                                                          \
		"holder", 0, "TEXT", "the holder's name in lists (the host and the process)"       \
	}

const struct opt opts_grant[] = {OPT_TTL, OPT_HOLDER, {0}};

const struct opt opts_held[] = {
	OPT_TTL,
	OPT_HOLDER,
	{"wait", 0, "TIME", "wait at most this long, then exit 6 (no limit)"},
	{0},
};

const struct opt opts_declare[] = {
	{"by", 0, "FIELD", "group by this field; a.b: the field b of the object a"},
	{"sum", 0, "FIELD", "sum this field in each group; may be repeated"},
	{0},
};

const struct opt opts_acl_set[] = {
	{"deny", 0, NULL, "forbid the rights, whatever other rules allow"},
	{0},
};

const struct opt opts_acl[] = {
	OPT_CONSISTENT,
	{0},
};

const struct opt opts_locate[] = {
	OPT_CONSISTENT,
	{0},
};

#define OPT_GROUPS                                                                                 \
	{                                                                                          \
		"groups", 0, "N", "how many groups hold the slots"                                 \
	}
#define OPT_NUMBERS                                                                                \
	{                                                                                          \
		"numbers", 0, "LIST", "which groups hold them, such as 1,4-6"                      \
	}
#define OPT_SETTLE                                                                                 \
	{                                                                                          \
		"wait", 0, NULL, "wait until nothing is pending (10m without --timeout)"           \
	}

#define OPT_REGION_WAIT                                                                            \
	{                                                                                          \
		"wait", 0, NULL, "wait until the region is settled, and a follower is current"     \
	}

const struct opt opts_region_wait[] = {
	OPT_REGION_WAIT,
	{0},
};

const struct opt opts_region_token[] = {
	{"ttl", 0, "TIME", "how long the token can be used (15m)"},
	{0},
};

const struct opt opts_region_follow[] = {
	{"discard", 0, NULL, "drop the writes that the source lacks, without showing them"},
	OPT_REGION_WAIT,
	{0},
};

const struct opt opts_region_promote[] = {
	{"force", 0, NULL, "do not wait for the source; its last writes stay there"},
	OPT_REGION_WAIT,
	{0},
};

const struct opt opts_region_replay[] = {
	{"force", 0, NULL, "also overwrite what this cluster has changed"},
	{0},
};

const struct opt opts_shard_add[] = {
	OPT_GROUPS,
	OPT_NUMBERS,
	{"slots", 0, "N", "how many slots there are; cannot be changed later (256)"},
	OPT_SETTLE,
	{0},
};

const struct opt opts_shard_rebalance[] = {
	OPT_GROUPS,
	OPT_NUMBERS,
	OPT_SETTLE,
	{0},
};

const struct opt opts_shard_wait[] = {
	OPT_SETTLE,
	{0},
};

const struct opt opts_shard_status[] = {
	OPT_SETTLE,
	OPT_CONSISTENT,
	{0},
};

const struct opt opts_view[] = {
	{"limit", 0, "N", "list at most N"},
	{"after", 0, "NAME", "begin after this group or path"},
	OPT_CONSISTENT,
	{0},
};

const struct opt opts_record[] = {
	OPT_CONSISTENT,
	{0},
};

const struct opt opts_owner[] = {
	{"is", 0, "NODE", "exit 0 if the service is on NODE, 1 if not, else unknown"},
	OPT_CONSISTENT,
	{0},
};

const struct opt opts_svc_cas[] = {
	{"expect-state", 0, "STATE", "the expected state: Running, Stopped, Failed and so on"},
	{"expect-node", 0, "NODE", "the expected node; empty: on no node"},
	{0},
};

const struct opt opts_what_if[] = {
	{"strategy", 0, "least-allocated|bin-pack|first-fit",
		"how to choose among nodes that fit (least-allocated)"},
	{0},
};

const struct opt opts_rpc[] = {
	{"id", 0, "ID", "id of the call; a repeated call does not run twice"},
	{0},
};

const struct opt opts_timeline[] = {
	{"from", 0, "DIR,...", "read these data directories, and ask no member"},
	{"since", 0, "DURATION", "only events that are at most this old"},
	{0},
};

const struct opt opts_failover[] = {
	{"dry-run", 0, NULL, "change nothing; print where each service would go"},
	{0},
};

const struct opt opts_drain[] = {
	{"deadline", 0, "DURATION", "stop the services that are still there then (none)"},
	{"wait", 0, NULL, "wait until the node is empty"},
	{0},
};

const struct opt opts_leave[] = {
	{"deadline", 0, "DURATION", "time for its services to move (1m)"},
	{"force", 0, NULL, "leave without a drain, and even if the majority is lost"},
	{0},
};

const struct opt opts_unvote[] = {
	{"force", 0, NULL, "even if no majority of the remaining voters is available"},
	{0},
};

#define OPT_RUN_DIR                                                                                \
	{                                                                                          \
		"run-dir", 0, "DIR", "the member's directory for guard and gate (/run/blixard)"    \
	}

const struct opt opts_guard[] = {
	OPT_RUN_DIR,
	{"kill", 0, NULL, "kill bound units that outlive their time to stop"},
	{"manager", 0, "user|user:UID", "service manager of the units (the system's)"},
	{0},
};

const struct opt opts_gate[] = {
	OPT_RUN_DIR,
	{"manager", 0, "user|user:UID", "service manager of the unit (the system's)"},
	{0},
};

const struct opt opts_import[] = {
	{"prefix", 0, "PREFIX", "put the values below this path"},
	{"dry-run", 0, NULL, "only check the input"},
	{0},
};

const struct opt opts_apply[] = {
	{"file", 'f', "FILE|-", "the desired state"},
	{"dry-run", 0, NULL, "change nothing; print the difference and the id of this plan"},
	{"plan", 0, "ID", "apply only if the difference is still that of this --dry-run"},
	{"prune", 0, NULL, "in each section of the file, remove what it does not name"},
	{0},
};

const struct opt opts_shell[] = {
	{"keep-going", 0, NULL, "from a pipe: also run the lines after one that fails"},
	{0},
};

const struct opt opts_sql[] = {
	OPT_CONSISTENT,
	{0},
};

#define OPT_FROM                                                                                   \
	{                                                                                          \
		"from", 0, "N|POSITION",                                                           \
			"begin at revision N, or at a position (with the next change)"             \
	}

const struct opt opts_events[] = {
	OPT_FROM,
	{"count", 0, "N", "end after N changes"},
	{"audit", 0, NULL, "print who changed what, of all paths, and refused requests"},
	{"position", 0, NULL, "add the position after each event, for --from"},
	{0},
};

const struct opt opts_why[] = {
	{"count", 0, "N", "show the last N changes (default 20)"},
	{0},
};

const struct opt opts_watch[] = {
	OPT_FROM,
	{"prev", 0, NULL, "add the previous value"},
	{"no-values", 0, NULL, "omit the values"},
	{"position", 0, NULL, "add the position after each event, for --from"},
	{"count", 0, "N", "end after N changes"},
	{"exec", 0, NULL, "run COMMAND for each change, one at a time"},
	{"ack", 0, "NAME", "deliver at least once, as the trigger of this name"},
	OPT_TTL,
	OPT_HOLDER,
	{0},
};

#define OPT_DATA_DIR                                                                               \
	{                                                                                          \
		"data-dir", 0, "DIR", "data directory (BLIXARD_DATA_DIR, /var/lib/blixard)"        \
	}
#define OPT_MEMBER                                                                                 \
	{                                                                                          \
		"member", 0, "NAME=HOST:PORT#PIN",                                                 \
			"a voter; may be repeated, or follow as arguments"                         \
	}
#define OPT_INSECURE                                                                               \
	{                                                                                          \
		"insecure-transport", 0, NULL, "the members have no keys and do not encrypt"       \
	}

const struct opt opts_key[] = {
	OPT_DATA_DIR,
	{0},
};

const struct opt opts_rebuild[] = {
	OPT_DATA_DIR,
	{"force", 0, NULL, "empty all its replicas, also if none has diverged"},
	{0},
};

const struct opt opts_init[] = {
	OPT_DATA_DIR,
	{"name", 0, "NAME", "name of this member, one of --member (the only one)"},
	{"cluster", 0, "NAME", "name of the cluster (blixard)"},
	OPT_MEMBER,
	{"bundle", 0, "DIR", "write a file with the keys of each member, for --from"},
	{"from", 0, "FILE", "a file of --bundle; it is removed when the member is complete"},
	OPT_INSECURE,
	{0},
};

const struct opt opts_join[] = {
	OPT_DATA_DIR,
	{"token", 0, "TOKEN|-", "a token by \"token create\"; -: read it from standard input"},
	{"address", 0, "HOST:PORT", "address of the new member for the others"},
	{"name", 0, "NAME", "refused: the token has the name"},
	{"via", 0, "HOST:PORT", "refused: the token has the addresses of members"},
	{0},
};

const struct opt opts_enroll[] = {
	{"token", 0, "TOKEN|-", "a token by \"token create\"; -: read it from standard input"},
	{"credentials", 0, "FILE", "the private file to make"},
	{0},
};

const struct opt opts_token[] = {
	{"name", 0, "NAME", "name of the new member or client"},
	{"role", 0, "voter|learner|client", "what it becomes (voter)"},
	{"ttl", 0, "TIME", "how long the token can be used (15m)"},
	{0},
};

const struct opt opts_recover[] = {
	{"from", 0, "FILE|DIR",
		"a snapshot file, or the directory of a stopped member; repeatable"},
	OPT_DATA_DIR,
	{"name", 0, "NAME", "name of this member, one of --member"},
	{"cluster", 0, "NAME", "name of the new cluster (blixard)"},
	OPT_MEMBER,
	OPT_INSECURE,
	{"i-understand", 0, NULL, "recover; without this option only the plan is printed"},
	{"accept-loss", 0, NULL, "recover even if the plan lists missing data"},
	{"group", 0, "N", "recover only this group of shards, at the stopped member in --data-dir"},
	{"skip-damage", 0, NULL, "also apply the log entries that follow lost ones"},
	{0},
};

const struct opt opts_run[] = {
	{"dev", 0, NULL, "run a temporary cluster of one, which needs no setup"},
	{"config", 0, "FILE", "file of \"key = value\" lines; the keys are these options"},
	{"data-dir", 0, "DIR", "data directory (/var/lib/blixard)"},
	{"socket", 0, "PATH", "socket for clients, or none (/run/blixard/blixard.sock)"},
	{"watermark", 0, "PATH", "reveals a restored data directory, or none (SOCKET.watermark)"},
	{"listen", 0, "HOST:PORT", "address to listen at, if the other members use another one"},
	{"zone", 0, "ZONE", "where the member runs, such as eu/a; overrides \"node set\""},
	{"election-timeout-ms", 0, "N", "20 to 60000, the same on all members (1000)"},
	{"heartbeat-ms", 0, "N", "interval of heartbeats (a tenth of the election timeout)"},
	{"log-bytes", 0, "N", "limit of the log's disk space (64 MiB, less on a small disk)"},
	{"snapshot-bytes", 0, "N", "without --log-bytes: sets it to twice N"},
	{"snapshot-entries", 0, "N", "log entries that trigger a snapshot (100000)"},
	{"segment-bytes", 0, "N", "size of one log file (an eighth of the limit, at most 8 MiB)"},
	{"backup-dir", 0, "DIR", "take backups on a schedule, into this directory"},
	{"backup-every", 0, "TIME", "interval of these backups (60m)"},
	{"backup-keep", 0, "N", "how many of them stay (24)"},
	{"backup-command", 0, "COMMAND", "shell command that ships each; $1 is the file"},
	{"tls-dir", 0, "DIR", "directory of key.pem, ca.pem and crl.pem (the data directory)"},
	{"insecure-transport", 0, NULL,
		"allow connections without encryption, in trusted networks"},
	{"exit-when-removed", 0, NULL, "exit when removed from the cluster (the member idles)"},
	{"lease-reads", 0, NULL, "let a leader with a read lease answer consistent reads alone"},
	{"services", 0, NULL, "run services on this host: the member is a node"},
	OPT_RUN_DIR,
	{"unit-dir", 0, "DIR", "directory for drop-ins (/etc/systemd/system, or that of /run)"},
	{"allow-units", 0, "FILE", "the host's list of allowed units and commands"},
	{"manager", 0, "system|user", "the service manager (system)"},
	{"bus", 0, "ADDRESS", "bus address of the service manager, unix:path=..."},
	{"guard", 0, "PATH", "the command that acts as guard and gate (this one)"},
	{"agentd", 0, "PATH|none",
		"socket of blixard-agentd (if there, and the member is not root)"},
	{"vm-socket", 0, "PATH", "socket of blixard-helper vm (" BLX_VM_SOCKET ")"},
	{"logs-socket", 0, "PATH", "socket of blixard-helper logs (" BLX_LOGS_SOCKET ")"},
	{"http", 0, "HOST:PORT|unix:PATH", "serve probes, metrics and JSON there (nowhere)"},
	{"http-tokens", 0, "FILE", "tokens for more than probes: lines of TOKEN [CREDENTIALS]"},
	{"http-key", 0, "FILE", "key and certificate for HTTPS, which is needed beyond loopback"},
	{"log-level", 0, "error|warn|info|debug", "most detailed level to log (info)"},
	{0},
};
