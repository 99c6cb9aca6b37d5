/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of the doctor, and the list of their findings. */
#ifndef BLX_OPS_EXAM_H
#define BLX_OPS_EXAM_H

#include <blixard/record.h>
#include <jansson.h>
#include <stdbool.h>

#define EXAM_WORD_SIZE (4 * BLX_NAME_SIZE + 2)

enum check {
	REMOVED,
	NO_LEADER,
	NO_COMMIT,
	UNREACHABLE,
	MADE_ANEW,
	QUORUM,
	QUORUM_DISKS,
	GROUP_LEADER,
	GROUP_QUORUM,
	LOCKED_KEYS,
	SHARDS,
	MEMBER_LEAVING,
	REGION_LAG,
	REGION_DIVERGED,
	REGION_CONFLICT,
	REGION_DEMOTED,
	LINK,
	LINK_LOSS,
	LINK_MTU,
	LEADER_CHANGES,
	LAG,
	FETCHES,
	OUTDATED,
	OUTDATED_DISK,
	OUTDATED_NO_COMMIT,
	CLOCK,
	CLUSTER_TIME,
	LISTEN,
	FORMER_ADDRESS,
	DATA_DIR,
	DISK_FULL,
	DISK_FILLS,
	DISK_SLOW,
	DISK_HANGS,
	DISK_HANGS_AT_OLD_LEADER,
	DISK_WENT_BACK,
	DIVERGED,
	DISPUTED,
	SPLIT_BRAIN,
	RELATED_ACTIVE,
	RELATED_IDLE,
	RELATED_UNKNOWN,
	QUOTA,
	LIMITED,
	SURGE,
	VERSIONS,
	TIMEOUTS,
	DISTANCE,
	FAILOVER_TIME,
	FAILOVER_OVERRIDDEN,
	FAILOVER_OWN_TIMEOUT,
	FAILOVER_GUARD,
	CERTIFICATE,
	CA,
	REVOCATION_LIST,
	INSECURE,
	ACCESS_RULE,
	BACKUP,
	SCHEDULER,
	HOST_LEASE,
	LEASE_DISK_FULL,
	LEASE_DISK_SLOW,
	LEASE_NO_COMMIT,
	LEASE_LAG,
	LEASE_CLONE,
	LEASE_GIVEN_UP,
	NODE,
	NODE_DEGRADED,
	NODE_PROBATION,
	NODE_GONE,
	RECOVERY,
	SERVICE,
	JOB,
	DNS_NAME,
	PLACE,
	OVERBOOKED,
	HOST_UNFIT,
	MIGRATION,
	DRAIN,
	DEPLOYMENT,
	RESTART_PENDING,
	RESTART_FAILS,
	RESTART_HELD,
	COPY_OUTDATED,
	RELOAD,
	REPLACED,
	REPLACED_COPY,
	NOT_READY,
	CUT_OFF,
	PAUSED,
	DEFINITION,
	INPUT,
	INPUT_FILE,
	INPUT_SIZE,
	INPUT_WITHHELD,
	INPUT_ROLLED_BACK,
	PROGRAM_SLOW,
	PROGRAM_LACKS,
	PROGRAM_LOST,
	SECRET_KEY,
	ADDRESS,
	NO_CARRIER,
	NO_READY_COPY,
	NO_NODE_ADDRESS,
	CONSTRAINT,
	CONFINED,
	PORT_SHARED,
	PORT_UNREACHABLE,
	CHECK_LOOPBACK,
	COLOCATION_SPLIT,
	COLOCATION_ALONE,
	LEFT,
	LEFT_GONE,
	STAY,
	UNTRACED,
	UNCONFIRMED,
	MAINTENANCE,
	NODE_MAINTENANCE,
	FENCE_AGENT,
	FENCE_AGENT_UNKNOWN,
	POWERED_OFF,
	DATA_WAITS,
	DATA_UNSTAMPED,
	DATA_MISSING,
	DATA_SINGLE,
	DATA_STRANDED,
	VM_UNDECLARED,
	VM_UNKNOWN,
	VM_LOCAL,
	VM_EMULATED,
	DROP_IN,
	UNFENCEABLE,
	LATE_WRITES,
	LATE_DISK,
	NO_RESET,
	FORBIDDEN,
	LIST_BROKEN,
	LIST_FORBIDS,
	LIST_HIDES,
	USERS_DIFFER,
	USER_IDS_DIFFER,
	UNIT_FILES,
	STOP_TIMEOUT,
	RUNNER,
	UNSEEN
};

enum severity { CRITICAL, WARNING };

/* What the words of a remedy stand for that are these fields in capitals. Each finding sets those
 * that its remedy has. */
struct subject {
	const char *name; /* of a service, a VM, a deployment, a job, a secret or a setting */
	const char *node; /* or a member */
	const char *unit;
	const char *id; /* of a migration */
	const char *path;
	const char *group;
	const char *host;   /* to ping, */
	const char *size;   /* with this many bytes */
	const char *family; /* and this version of IP */
};

/* All but the list are borrowed from the survey. */
struct exam {
	const json_t *survey;
	const json_t *status;
	const json_t *metrics;
	const char *own;      /* the member that was asked */
	struct subject scope; /* of all findings, while a loop checks one record */
	struct subject about; /* of the next finding only; it comes first */
	json_t *list;
	json_t *last; /* the finding that was added last; borrowed from the list */
	size_t criticals;
	bool failed;
};

/* Returns the name as one word of a shell. */
const char *blx__exam_word(const char *name, char ret_word[EXAM_WORD_SIZE]);

/* Returns the check for a missing input, and makes that the subject of the next finding. source is
 * its path, "secret NAME" or "file PATH". */
enum check blx__exam_input(struct exam *exam, const char *source);

/* Adds a finding with the name and the remedy of its check. The critical ones come first. */
__attribute__((format(printf, 4, 5))) void blx__exam_add(
	struct exam *exam, enum severity severity, enum check check, const char *format, ...);

/* Replaces the remedy of the last finding, and takes the value. */
void blx__exam_set_remedy(struct exam *exam, json_t *remedy);

/* If the cluster was recovered, puts the last finding on the list of what is left to do, as
 * "awaited" of docs/schema/common.json. Takes the command, which may be NULL. */
void blx__exam_await(struct exam *exam, const char *kind, const char *name, json_t *command);

#endif
