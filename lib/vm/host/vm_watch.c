/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vm_watch.h"

#include "core/base/mem.h"
#include "core/base/time.h"
#include "vm/host/vmm.h"
#include "store/record/service/unit_of.h"

#include <stdio.h>
#include <string.h>

/* A helper of an earlier version ends after this time. */
#define WAIT_MS 600000
/* The pauses after a call that has failed, and for a hypervisor that cannot tell. */
#define FAILED_NS  (10 * BLX__NS_PER_S)
#define UNKNOWN_NS (300 * BLX__NS_PER_S)

struct blx__vm_watch {
	struct blx__agent *agent; /* borrowed */
	struct blx__vmm_call call;
	char machine[BLX_NAME_SIZE]; /* as in struct blx__vm_job */
	uint32_t main_pid;
	bool is_calling;
	bool is_known;
	struct blx__vmm_engine engine; /* by the first answer; a process keeps it */
	bool is_down;
	uint64_t again_ns;
	char cause[BLX__DETAIL_MAX]; /* as the helper says it; empty: the guest runs */
	char detail[BLX__DETAIL_MAX];
};

static void on_status(struct blx__vmm_call *call, const blx_error *error)
{
	struct blx__vm_watch *watch = call->data;
	struct blx__agent *agent = watch->agent;

	watch->is_calling = false;
	watch->again_ns = agent->ops->mono_ns(agent->data);
	if (error->code != 0) {
		watch->again_ns += FAILED_NS;
		return;
	}
	watch->again_ns += call->result.process[0] == '\0' ? UNKNOWN_NS : 0;
	watch->engine = watch->is_known ? watch->engine : call->result.engine;
	watch->is_known = true;
	memcpy(watch->cause, call->result.paused, sizeof watch->cause);
	watch->is_down = call->result.is_down;
	(void)snprintf(watch->detail, sizeof watch->detail, "its guest %s%.200s",
		watch->is_down ? "" : "is paused: ", watch->cause);
	agent->ops->wake(agent->data);
}

static void ask(struct blx__vm_watch *watch, const char *name)
{
	struct blx__vmm *vmm = watch->agent->vmm;
	blx_error error = BLX_ERROR_INIT;

	watch->is_calling = true;
	watch->call = (struct blx__vmm_call){.verb = BLX__VMM_STATUS,
		.name = name,
		.paused = watch->is_known ? watch->cause : NULL,
		.pid = watch->main_pid,
		.timeout_ms = WAIT_MS,
		.done = on_status,
		.data = watch};
	if (vmm->ops->call(vmm, &watch->call, &error) != 0) {
		on_status(&watch->call, &error);
	}
}

const struct blx__vmm_engine *blx__vm_watch_engine(const struct blx__agent_entry *entry)
{
	return entry->guest != NULL && entry->guest->is_known ? &entry->guest->engine : NULL;
}

void blx__vm_watch_end(struct blx__agent_entry *entry)
{
	struct blx__vmm *vmm = entry->agent->vmm;

	if (entry->guest != NULL && entry->guest->is_calling) {
		vmm->ops->cancel(vmm, &entry->guest->call);
	}
	blx__free(entry->guest);
	entry->guest = NULL;
}

/* Starts, stops and migrations pause a guest on purpose. */
static bool is_to_be_watched(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;

	return blx__agent_wish_is_to_run(wish) && !wish->migrating &&
	       entry->state.set_up == wish->epoch && !entry->start.busy && !entry->stop.busy &&
	       !entry->agent->ending && blx__agent_is_answered(entry) &&
	       blx__unit_is_up(&entry->status);
}

void blx__vm_watch_observe(struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	struct blx__agent *agent = entry->agent;
	struct blx__vm_watch *watch = entry->guest;

	if (watch != NULL &&
		(!is_to_be_watched(entry) || watch->main_pid != entry->status.main_pid)) {
		blx__vm_watch_end(entry);
	}
	if (entry->guest == NULL && is_to_be_watched(entry)) {
		entry->guest = blx__calloc(1, sizeof *entry->guest);
	}
	watch = entry->guest;
	if (watch != NULL && !watch->is_calling &&
		agent->ops->mono_ns(agent->data) >= watch->again_ns) {
		watch->agent = agent;
		watch->main_pid = entry->status.main_pid;
		ask(watch, blx__vm_of_unit(entry->unit, watch->machine) ? watch->machine
									: entry->service);
	}
	if (watch != NULL && watch->is_known) {
		view->paused = watch->cause[0] != '\0' ? watch->detail : NULL;
		view->is_guest_down = watch->is_down;
	} else {
		view->paused = entry->wish.said_paused ? "its guest is paused" : NULL;
	}
}
