/* SPDX-License-Identifier: Apache-2.0 */
/* The agent's part in the delivery of programs (store/record/service/program.h). */
#ifndef BLX_HOST_AGENT_PROGRAMS_H
#define BLX_HOST_AGENT_PROGRAMS_H

#include "workload/host/run/agent_impl.h"

/* ---- agent_programs.c: what the host fetches, and its report of that ---- */

/* Call before the changes of the services are taken, and then for each. is_anew is as for
 * blx__program_needs_follow(). BLX_ENOMEM. */
int blx__agent_programs_follow(
	struct blx__agent *agent, const struct blx__tree *tree, bool is_anew);
int blx__agent_programs_take(
	struct blx__agent *agent, const struct blx__item *item, bool is_removed);

/* Tells the host's store what it must have, and reads what it has. Call before each pass. */
void blx__agent_programs_poll(struct blx__agent *agent, const struct blx__tree *tree);

/* Returns the enum blx__delivery_state of a program; -1: the store has not answered yet. *ret_error
 * is borrowed until the next poll, and NULL unless the state is Failed. */
int blx__agent_program_state(
	const struct blx__agent *agent, const char *sha256, const blx_error **ret_error);

/* Fills the programs of a report. Returns the bytes that they take in the record. */
size_t blx__agent_programs_report(const struct blx__agent *agent, const struct blx__tree *tree,
	struct blx__unit_report *report);
/* Returns whether the stored report has the same. */
bool blx__agent_programs_are_stored(
	const struct blx__agent *agent, const struct blx__unit_report *report);

void blx__agent_programs_finish(struct blx__agent *agent);

/* ---- agent_delivery.c: the program of one service ---- */

/* Call after entry->wish was set from the record. */
void blx__agent_delivery_take(struct blx__agent_entry *entry, const struct blx__service *service);

/* Notes that a start has made a new process of that definition. */
void blx__agent_delivery_start(struct blx__agent_entry *entry, const char *sha256);

/* Returns whether the last start on this host had the record's definition. */
bool blx__agent_has_started_definition(const struct blx__agent_entry *entry);

/* Adds to a view with is_barred whether a start has a program, and which definition it gets. */
void blx__agent_delivery_observe(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view);

/* Call with the record for a start. Puts the former definition into it, if the last poll has found
 * that. False: out of memory. */
bool blx__agent_delivery_choose(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__service *service);

bool blx__agent_delivery_is_unreported(
	const struct blx__agent_entry *entry, const struct blx__tree *tree);
/* Call before the outcomes are added. */
void blx__agent_delivery_report(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step, struct blx__service *service);

#endif
