/* SPDX-License-Identifier: Apache-2.0 */
/* Applies decide/fitness.h to what the table of units tells of an entry. */
#include "workload/host/run/agent_impl.h"

#include "store/record/service/unit_report.h"
#include "systemd/units/carrier.h"
#include "systemd/units/parts.h"
#include "workload/host/run/agent_record.h"

#include <stdio.h>
#include <string.h>

#define LACKS_FOR_START                                                                            \
	(BLX__UNIT_LACKS_PROGRAM | BLX__UNIT_LACKS_USER | BLX__UNIT_LACKS_GUARD |                  \
		BLX__UNIT_LACKS_PART | BLX__UNIT_LACKS_RESET)

static uint64_t now_ns(const struct blx__agent_entry *entry)
{
	return entry->agent->ops->mono_ns(entry->agent->data);
}

void blx__agent_fitness_note(struct blx__agent_entry *entry)
{
	unsigned lacks = entry->watch.lacks & BLX__UNIT_LACKS_ALL;

	if (entry->watch.is_probe || !blx__agent_is_answered(entry)) {
		return;
	}
	if ((entry->fitness.lacks & LACKS_FOR_START) != 0 && (lacks & LACKS_FOR_START) == 0) {
		blx__agent_notify(entry, BLX__ON_CAUSE_GONE);
	}
	blx__fitness_note(&entry->fitness, lacks, now_ns(entry));
}

/* A companion or a part may mount the program's file system. Only a failed start here shows that it
 * has not.
 */
static struct blx__fitness fitness_of(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;
	struct blx__fitness fitness = entry->fitness;
	bool may_come = (wish->has_companions || blx__unit_parts_any(&entry->watch.parts)) &&
			!blx__path_is_packaged(entry->program) &&
			!(wish->here && wish->failures > 0);

	if (entry->watches_former) {
		fitness.lacks &= ~(unsigned)(BLX__UNIT_LACKS_PROGRAM | BLX__UNIT_LACKS_USER);
	} else if (may_come) {
		fitness.lacks &= ~(unsigned)BLX__UNIT_LACKS_PROGRAM;
	}
	return fitness;
}

int blx__agent_fitness_fault(const struct blx__agent_entry *entry)
{
	struct blx__fitness fitness;

	if (!entry->agent->has_fitness ||
		(entry->fitness.lacks == 0 && entry->fitness.carrier_ns == 0)) {
		return BLX__UNIT_FAULT_NONE;
	}
	fitness = fitness_of(entry);
	return blx__fitness_fault(&fitness, &entry->wish, now_ns(entry));
}

/* The table's string is about the lowest bit. NULL: that is not the one of the fault. */
static const char *detail_of(const struct blx__agent_entry *entry, int fault)
{
	unsigned lacks = entry->watch.lacks;

	return entry->watch.lack_text[0] != '\0' &&
			       blx__fitness_fault_of(lacks & (0U - lacks), &entry->wish) == fault
		       ? entry->watch.lack_text
		       : NULL;
}

bool blx__agent_is_unfit(const struct blx__agent_entry *entry, char ret_why[BLX__DETAIL_MAX])
{
	int fault = blx__fitness_fault_of(fitness_of(entry).lacks, &entry->wish);
	const char *detail;

	if (fault == BLX__UNIT_FAULT_NONE) {
		return false;
	}
	detail = detail_of(entry, fault);
	if (fault == BLX__UNIT_FAULT_NO_CARRIER && detail != NULL) {
		struct blx__unit_row row = {.fault = fault};

		(void)snprintf(row.refusal, sizeof row.refusal, "%.*s", (int)sizeof row.refusal - 1,
			detail);
		blx__unit_row_explain(&row, ret_why, BLX__DETAIL_MAX);
		return true;
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s%s%s", blx__unit_fault_text(fault),
		detail != NULL ? ": " : "", detail != NULL ? detail : "");
	return true;
}

bool blx__agent_observe_carrier(const struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	const char *detail;

	if ((entry->fitness.lacks & BLX__UNIT_LACKS_CARRIER) == 0 ||
		!blx__agent_wish_is_to_run(&entry->wish) ||
		blx__fitness_fault(&entry->fitness, &entry->wish, now_ns(entry)) !=
			BLX__UNIT_FAULT_NO_CARRIER) {
		return false;
	}
	detail = detail_of(entry, BLX__UNIT_FAULT_NO_CARRIER);
	view->readiness = BLX_READINESS_NOT_READY;
	view->unready = detail != NULL ? detail : "the link for its address has no carrier";
	return true;
}

/* The watch may still have the address of a former definition. */
static bool watches_present_address(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__service *service;
	bool is_same;

	if (!entry->watches_former) {
		return true;
	}
	service = blx__agent_read(entry, tree);
	is_same = service != NULL && strcmp(service->address, entry->address) == 0;
	blx__agent_record_destroy(service);
	return is_same;
}

bool blx__agent_observe_address(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	if ((entry->watch.lacks & BLX__UNIT_LACKS_ADDRESS) == 0 ||
		!blx__agent_wish_is_to_run(&entry->wish) || !blx__agent_is_answered(entry) ||
		!blx__unit_is_up(&entry->status) || !watches_present_address(entry, tree)) {
		return false;
	}
	/* Without a link the start would fail, and a link that flaps must not move the service. */
	if ((entry->watch.lacks & BLX__UNIT_LACKS_CARRIER) == 0) {
		blx__agent_notify(entry, BLX__ON_ADDRESS_GONE);
	}
	view->readiness = BLX_READINESS_NOT_READY;
	view->unready = "its floating address is missing on its host";
	return true;
}
