/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who writes which field of a service and of a node. If a host and the leader both corrected one
 * field, they could write without end. Pure.
 *
 * A host's fields are its report on one run. The leader or a client resets them only in the write
 * that ends the run, or while there is none:
 *
 *	fields of           the run ends with
 *	a service           a change of owner, epoch, lease_epoch, wanted or restart
 *	  one host in it    the removal of that host's member
 *	a node              a change of lease_boot, or the removal of its member
 *	  its fencing       a change of the order
 */
#ifndef BLX_RECORD_WRITERS_H
#define BLX_RECORD_WRITERS_H

#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

enum blx__writer {
	BLX__WRITER_NONE,   /* the table lacks the field */
	BLX__WRITER_CLIENT, /* for a VM, a copy or a job, the leader is the client */
	BLX__WRITER_LEADER,
	BLX__WRITER_HOST,
	BLX__WRITER_DERIVED /* a function of other fields, which their writer applies */
};

enum blx__writer blx__service_writer(const struct blx__field *field);
enum blx__writer blx__node_writer(const struct blx__field *field);

/* Each returns the name of a changed field that is not its own; NULL: there is none. */
const char *blx__host_foreign_field(
	const struct blx__service *before, const struct blx__service *after);
const char *blx__leader_foreign_field(
	const struct blx__service *before, const struct blx__service *after);
const char *blx__leader_foreign_node_field(
	const struct blx__host *before, const struct blx__host *after);

#endif
