/* SPDX-License-Identifier: Apache-2.0 */
/* Reads what the verdict on a service needs beside its record (service/verdict.h). */
#ifndef BLX_KIT_VERDICT_H
#define BLX_KIT_VERDICT_H

#include "store/record/service/verdict.h"

#include <blixard/store.h>
#include <jansson.h>

/* Set the first two fields, and leave the others zero. */
struct blx__verdict_reader {
	blx_client *client; /* borrowed */
	uint64_t until_ns;
	uint32_t flags;             /* enum blx_verdict_flags, for all services */
	char lapsed[BLX_NAME_SIZE]; /* the asked member, if its host lease has expired */
	json_t *sound;              /* owned; [member, lease_epoch] of each node that is sound */
	/* The age at which a replica is outdated, if one of a group with services is. Else 0. */
	uint64_t group_limit_ms;
	bool is_checked;  /* by blx__verdict_reader_check_replica() */
	bool is_starting; /* the last verdict was Down only because a start takes its time */
};

/* Finds out whether the replicas are outdated. After a failure they count as outdated. The reader
 * calls this by itself if it finds a node's record in an old replica, or may not read it. */
void blx__verdict_reader_check_replica(struct blx__verdict_reader *reader);

/* Return the enum blx_verdict. A node whose record the client may not read is ignored. */
int blx__verdict_read(struct blx__verdict_reader *reader, const struct blx__service *service,
	char ret_cause[BLX_CAUSE_SIZE]);
int blx__verdict_read_vm(struct blx__verdict_reader *reader, const struct blx__vm *vm,
	char ret_cause[BLX_CAUSE_SIZE]);

/* The same as the first, after blx__verdict_reader_check_replica(). It also asks the replica of the
 * service's own group. */
int blx__verdict_read_named(struct blx__verdict_reader *reader, const char *name,
	const struct blx__service *service, char ret_cause[BLX_CAUSE_SIZE]);

void blx__verdict_reader_finish(struct blx__verdict_reader *reader);

#endif
