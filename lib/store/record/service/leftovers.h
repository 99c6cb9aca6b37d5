/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a former cluster has left on a host, and the source of a recovery may not know: units that
 * still run, and data that was declared or accepted later. Each host of a recovered cluster reports
 * both in its report on units (unit_report.h).
 *
 * A stamp is in a directory that only the record names. So blixard-helper also keeps a copy of each
 * service's last stamp in a directory of the host, which outlasts the member's. Pure.
 */
#ifndef BLX_RECORD_LEFTOVERS_H
#define BLX_RECORD_LEFTOVERS_H

#include "store/record/service/unit_report.h"

#define BLX__KEPT_STAMPS_DIR "/var/lib/blixard-stamps"
#define BLX__KEPT_STAMP_SIZE 4096

extern const struct blx__record blx__leftovers_record;

/* Returns the first revision of a recovered cluster, which is above all revisions and tokens of its
 * source. 0: the cluster was not recovered, or its version has no such reports. */
uint64_t blx__recovery_revision(const struct blx__tree *tree);

/* Writes the id of the cluster that this one was recovered from; empty: none. BLX_ENOMEM. */
int blx__recovery_source(const struct blx__tree *tree, char ret_id[BLX__CLUSTER_ID_TEXT]);

/* Appends the name of a node whose host may have units to a JSON array, which becomes "hosts" in
 * the note of the recovery. Ignores other items. BLX_ENOMEM. */
int blx__recovery_add_host(const struct blx__item *item, void *hosts);

/* Returns false if that list is known to lack the node. */
bool blx__recovery_may_have_host(const struct blx__tree *tree, const char *node);

/* Tells whether that list has the node, and its host has yet to report that it has no unit of the
 * former cluster. BLX_ENOMEM. */
int blx__recovery_lacks_report(const struct blx__tree *tree, const char *node, bool *ret_lacks);

/* Reads the leftovers from a node's report. They are zeroed if it has none. BLX_ENOMEM. */
int blx__leftovers_read(
	const struct blx__tree *tree, const char *node, struct blx__leftovers *ret_leftovers);

/* Returns whether an operator has overruled all kept stamps since the recovery: by an acceptance,
 * or by naming the node of a service that declares "none". */
bool blx__data_is_chosen(const struct blx__service *service);

/* Returns whether the service has been given other data since its record was saved, by a stamp of
 * another cluster that is not overruled. */
bool blx__kept_stamp_is_newer(
	const struct blx__kept_stamp *stamp, const struct blx__service *service);

/* Returns the length; 0: out of memory. */
size_t blx__kept_stamp_encode(
	const struct blx__kept_stamp *stamp, char ret_text[BLX__KEPT_STAMP_SIZE]);

/* BLX_EINVAL: the text is no kept stamp. BLX_ENOMEM. */
int blx__kept_stamp_decode(const char *text, struct blx__kept_stamp *ret_stamp);

#endif
