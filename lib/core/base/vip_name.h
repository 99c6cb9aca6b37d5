/* SPDX-License-Identifier: Apache-2.0 */
/* The name of the service that has a deployment's floating address is that of the deployment, and
 * this suffix. store/record/deployment/vip.h has the rest. */
#ifndef BLX_BASE_VIP_NAME_H
#define BLX_BASE_VIP_NAME_H

#define BLX__VIP_SUFFIX ".address"

#endif
