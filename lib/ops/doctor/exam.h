/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of the doctor, and the list of their findings. */
#ifndef BLX_OPS_EXAM_H
#define BLX_OPS_EXAM_H

#include <jansson.h>
#include <stdbool.h>

enum check {
	REMOVED,
	NO_LEADER,
	UNREACHABLE,
	QUORUM,
	GROUP_LEADER,
	GROUP_QUORUM,
	LOCKED_KEYS,
	SHARDS,
	REGION_LAG,
	REGION_DIVERGED,
	REGION_CONFLICT,
	REGION_DEMOTED,
	LINK,
	LEADER_CHANGES,
	LAG,
	CLOCK,
	CLUSTER_TIME,
	LISTEN,
	DATA_DIR,
	DISK_FULL,
	DISK_FILLS,
	DISK_SLOW,
	DISK_HANGS,
	DISK_WENT_BACK,
	DIVERGED,
	DISPUTED,
	QUOTA,
	LIMITED,
	SURGE,
	VERSIONS,
	TIMEOUTS,
	DISTANCE,
	CERTIFICATE,
	CA,
	REVOCATION_LIST,
	INSECURE,
	BACKUP,
	SCHEDULER,
	HOST_LEASE,
	NODE,
	SERVICE,
	JOB,
	DNS_NAME,
	PLACE,
	MIGRATION,
	DRAIN,
	DEPLOYMENT,
	RESTART_PENDING,
	NOT_READY,
	PAUSED,
	DEFINITION,
	INPUT,
	SECRET_KEY,
	ADDRESS,
	NO_READY_COPY,
	NO_NODE_ADDRESS,
	CONSTRAINT,
	COLOCATION_SPLIT,
	COLOCATION_ALONE,
	LEFT,
	STAY,
	UNTRACED,
	UNCONFIRMED,
	MAINTENANCE,
	VM_UNDECLARED,
	VM_UNKNOWN,
	VM_LOCAL,
	DROP_IN,
	FORBIDDEN,
	LIST_BROKEN,
	LIST_FORBIDS,
	UNIT_FILES,
	STOP_TIMEOUT,
	RUNNER,
	UNSEEN
};

enum severity { CRITICAL, WARNING };

/* All but the list are borrowed from the survey. */
struct exam {
	const json_t *survey;
	const json_t *status;
	const json_t *metrics;
	const char *own; /* the member that was asked */
	json_t *list;
	size_t criticals;
	bool failed;
};

/* Adds a finding with the name and the remedy of its check. The critical ones come first. */
__attribute__((format(printf, 4, 5))) void blx__exam_add(
	struct exam *exam, enum severity severity, enum check check, const char *format, ...);

#endif
