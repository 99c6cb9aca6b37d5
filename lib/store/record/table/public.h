/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between a program's blx_record and the library's structs. */
#ifndef BLX_KIT_RECORD_H
#define BLX_KIT_RECORD_H

#include "core/base/error.h"
#include "store/record/table/packed.h"
#include "store/record/table/structs.h"
#include "store/record/service/verdict.h"

#include <jansson.h>
#include <stdbool.h>

struct blx_record {
	int kind;
	uint64_t revision;          /* last read or written; 0: none */
	struct blx__packed *packed; /* owned */
	/* Lists ask for these, and filling a struct again would be slow. */
	struct blx__service_facts facts;   /* of a service or a VM */
	struct blx__node_facts node_facts; /* of a node */
	bool is_restart_pending;           /* of a service */
};

/* Creates a record from a struct. */
int blx__record_wrap(
	int kind, const void *from, uint64_t revision, blx_record **ret_record, blx_error *error);

/* BLX_EINVAL: record is NULL or of another kind. */
int blx__record_expect(const blx_record *record, int kind, blx_error *error);

/* Reads a record into a struct of its kind. Free the struct's memory with blx__record_clear().
 * BLX_EINVAL: record is NULL or of another kind. */
int blx__record_unwrap(const blx_record *record, int kind, void *to, blx_error *error);

#endif
