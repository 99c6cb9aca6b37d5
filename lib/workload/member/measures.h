/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of hosts and services. Loop thread only. */
#ifndef BLX_HOST_MEASURES_H
#define BLX_HOST_MEASURES_H

#include "core/base/metric.h"
#include "workload/member/overseer.h"

void blx__host_metrics(const struct blx__overseer *overseer, struct blx__metrics *out);

#endif
