/* SPDX-License-Identifier: Apache-2.0 */
/* Who writes which field of a service. If a host and the leader both corrected one field, they
 * could write without end. Pure. */
#ifndef BLX_RECORD_WRITERS_H
#define BLX_RECORD_WRITERS_H

#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

enum blx__writer {
	BLX__WRITER_NONE,   /* the table lacks the field */
	BLX__WRITER_CLIENT, /* for a VM, a copy or a job, the leader is the client */
	BLX__WRITER_LEADER,
	BLX__WRITER_HOST,    /* the leader resets it only between two runs */
	BLX__WRITER_DERIVED, /* a function of other fields, which their writer applies */
	BLX__WRITER_BY_VALUE /* host and leader each have values or entries of their own */
};

enum blx__writer blx__service_writer(const struct blx__field *field);

/* Each returns the name of a changed field that is not its own; NULL: there is none. */
const char *blx__host_foreign_field(
	const struct blx__service *before, const struct blx__service *after);
const char *blx__leader_foreign_field(
	const struct blx__service *before, const struct blx__service *after);

/* Returns whether the leader would put the record's reason back if a host replaced it. A host then
 * replaces the reason only together with a new state of its unit. */
bool blx__reason_is_standing(const struct blx__service *service);

#endif
