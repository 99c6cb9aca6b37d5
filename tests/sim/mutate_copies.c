/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of deployments; see mutate.h. */
#include "mutate.h"

#include "workload/leader/decide/copies/copies.h"
#include "workload/leader/decide/place/vip.h"

bool __real_blx__copies_can_spare(
	const struct blx__copies *copies, const struct blx__copy *copy, size_t minimum);
bool __wrap_blx__copies_can_spare(
	const struct blx__copies *copies, const struct blx__copy *copy, size_t minimum);
void __real_blx__rollout_check(const struct blx__copies *copies);
void __wrap_blx__rollout_check(const struct blx__copies *copies);
int __real_blx__deployment_add_version(json_t *root, const struct blx__version *version);
int __wrap_blx__deployment_add_version(json_t *root, const struct blx__version *version);

bool __wrap_blx__copies_can_spare(
	const struct blx__copies *copies, const struct blx__copy *copy, size_t minimum)
{
	return sim_mutations.which == SIM_MUTATE_NO_MINIMUM ||
	       __real_blx__copies_can_spare(copies, copy, minimum);
}

/* The simulator's judge must find the fault without the decider's own assertions. */
void __wrap_blx__rollout_check(const struct blx__copies *copies)
{
	if (sim_mutations.which != SIM_MUTATE_NO_MINIMUM) {
		__real_blx__rollout_check(copies);
	}
}

int __wrap_blx__deployment_add_version(json_t *root, const struct blx__version *version)
{
	return sim_mutations.which == SIM_MUTATE_NO_REVERT && version->cause == BLX__CAUSE_REVERT
		       ? 0
		       : __real_blx__deployment_add_version(root, version);
}

bool __real_blx__service_is_ready(const struct blx__service *service);
bool __wrap_blx__service_is_ready(const struct blx__service *service);

bool __wrap_blx__service_is_ready(const struct blx__service *service)
{
	return __real_blx__service_is_ready(service) ||
	       (sim_mutations.which == SIM_MUTATE_HASTY_VERSION && service->copy_of[0] != '\0' &&
		       service->state == BLX_SERVICE_RUNNING && !service->withdrawn);
}

__typeof__(blx__vip_why_leave) __real_blx__vip_why_leave, __wrap_blx__vip_why_leave;

const char *__wrap_blx__vip_why_leave(
	const struct blx__scene *scene, const struct blx__scene_service *vip)
{
	return sim_mutations.which != SIM_MUTATE_STICKY_ADDRESS
		       ? __real_blx__vip_why_leave(scene, vip)
		       : NULL;
}
