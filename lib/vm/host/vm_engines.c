/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vm_engines.h"

#include "core/base/time.h"

#include <string.h>

#define WAIT_MS 600000
/* The least time between two calls: after an answer, without a helper, and after another error. */
#define ANSWERED_NS BLX__NS_PER_S
#define ABSENT_NS   (10 * BLX__NS_PER_S)
#define FAILED_NS   (60 * BLX__NS_PER_S)

static void on_answer(struct blx__vmm_call *call, const blx_error *error)
{
	struct blx__vm_engines *engines = call->data;

	engines->vmm = NULL;
	engines->has_asked = true;
	engines->pause_ns = error->code == 0              ? ANSWERED_NS
			    : error->code == BLX_ECONNECT ? ABSENT_NS
							  : FAILED_NS;
	if (error->code == 0 && call->result.engines.kvm != BLX__NODE_KVM_UNKNOWN) {
		memcpy(engines->stamp, call->result.stamp, sizeof engines->stamp);
		engines->found = call->result.engines;
	}
}

void blx__vm_engines_tick(struct blx__vm_engines *engines, struct blx__vmm *vmm, uint64_t now_ns)
{
	blx_error error = BLX_ERROR_INIT;

	if (engines->vmm != NULL || engines->is_stopped ||
		now_ns - engines->asked_ns < engines->pause_ns) {
		return;
	}
	engines->vmm = vmm;
	engines->asked_ns = now_ns;
	engines->call = (struct blx__vmm_call){.verb = BLX__VMM_HOST,
		.name = "",
		.stamp = engines->stamp[0] != '\0' ? engines->stamp : NULL,
		.timeout_ms = WAIT_MS,
		.done = on_answer,
		.data = engines};
	if (vmm->ops->call(vmm, &engines->call, &error) != 0) {
		on_answer(&engines->call, &error);
	}
}

void blx__vm_engines_stop(struct blx__vm_engines *engines)
{
	if (engines->vmm != NULL) {
		engines->vmm->ops->cancel(engines->vmm, &engines->call);
	}
	engines->vmm = NULL;
	engines->is_stopped = true;
}
