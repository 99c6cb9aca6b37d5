/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the files of a running unit current (decide/reload.h). The agent remembers the sources that
 * the unit has, also for its next process (run/saved_sources.h), so the templates follow the
 * endpoints whatever the store has got since. It writes to the record only if that fails, and when
 * the failure is over.
 */
#ifndef BLX_HOST_AGENT_FILES_H
#define BLX_HOST_AGENT_FILES_H

#include "workload/host/run/agent_impl.h"

/* Call after entry->wish was set from the record. */
void blx__agent_files_take(struct blx__agent_entry *entry, const struct blx__service *service);
/* A call in flight goes on without the entry. */
void blx__agent_files_drop(struct blx__agent_entry *entry);

/* Fills the templates among the inputs of a start, and remembers its sources. False: the start must
 * wait. */
bool blx__agent_files_prepare(struct blx__agent_call *call, const struct blx__tree *tree);
/* Call when that start has given the unit a new process, or has tried to. */
void blx__agent_files_started(struct blx__agent_entry *entry);

/* Replaces the unit's files, if that is due. Call after the poll of its state machine.
 * is_starting: by the unit's check (agent_check.h). */
void blx__agent_files_poll(
	struct blx__agent_entry *entry, const struct blx__tree *tree, bool is_starting);

/* Returns whether reload_error of the record is wrong. The second function corrects it. */
bool blx__agent_files_are_unreported(const struct blx__agent_entry *entry);
void blx__agent_files_report(const struct blx__agent_entry *entry, struct blx__service *service);

#endif
