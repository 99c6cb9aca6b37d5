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
	json_t *sound;              /* owned; its keys are nodes that need no further read */
};

/* Finds out whether the replica is outdated. After a failure it counts as current. */
void blx__verdict_reader_check_replica(struct blx__verdict_reader *reader);

/* Return the enum blx_verdict. A node whose record the client cannot read counts as healthy. */
int blx__verdict_read(struct blx__verdict_reader *reader, const struct blx__service *service,
	char ret_cause[BLX_CAUSE_SIZE]);
int blx__verdict_read_vm(struct blx__verdict_reader *reader, const struct blx__vm *vm,
	char ret_cause[BLX_CAUSE_SIZE]);

void blx__verdict_reader_finish(struct blx__verdict_reader *reader);

#endif
