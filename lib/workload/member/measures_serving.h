/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's metrics about what does not serve, by the verdicts (service/verdict.h). */
#ifndef BLX_HOST_MEASURES_SERVING_H
#define BLX_HOST_MEASURES_SERVING_H

#include "core/base/metric.h"
#include "workload/leader/decide/scene/scene.h"

enum blx__verdict_cause blx__serving_cause(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* Returns the number of copies that are to run, but are not ready. */
size_t blx__serving_count_missing(
	const struct blx__scene *scene, const struct blx__scene_deployment *deployment);

/* scene NULL: this member does not lead, and the metrics get no samples. */
void blx__serving_metrics(const struct blx__scene *scene, struct blx__metrics *out);

#endif
