/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Services that do not depend on the cluster: those that stay, and those in maintenance.
 * docs/operate/failover.md has examples.
 *
 * An exclusive service, a workload or a VM stays if its definition has "without_quorum": "stay"
 * (blx_service_set(), blx_vm_define()). It then keeps running when its host loses its lease. No
 * other node starts it until that host has reported the stop, or an operator has confirmed it by a
 * call below. The field can be changed at any time, and nothing restarts.
 *
 * The name of a VM is also that of its service. All functions are safe from any thread, and are
 * idempotent. They fail with BLX_EVERSION if the cluster version is below 4.
 */
#ifndef BLIXARD_STAY_H
#define BLIXARD_STAY_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Begins the maintenance of a service if is_on is 1, or ends it. Meanwhile the service stays, and
 * the cluster does not restart, move or fail over it by itself. Explicit calls, such as
 * blx_service_restart(), work.
 *
 * To begin, the call waits until the host of a running service has confirmed that. BLX_ETIMEOUT:
 * it has not; the maintenance has begun anyway. BLX_ECONFLICT: the maintenance was ended meanwhile.
 * BLX_ENOENT "Service not found".
 */
BLX_API int blx_service_set_maintenance(
	blx_client *client, const char *name, int is_on, uint32_t timeout_ms, blx_error *error);

/* The same for all services of a node, which gets no further ones while is_on is 1. BLX_ENOENT: no
 * such node. */
BLX_API int blx_host_set_maintenance(
	blx_client *client, const char *node, int is_on, uint32_t timeout_ms, blx_error *error);

/* In place of a name: all hosts of the cluster before a restore, a recovery or a promotion. It is
 * for blx_host_confirm_off(), and for the "waits" of blx_service_obstacles(). */
#define BLX_FORMER_HOSTS "@former"

/*
 * Confirms that a silent host is switched off. Its services that stay or are in maintenance then
 * fail over, and a restored cluster stops waiting for it. The host may boot again when the call has
 * returned. If it is only cut off, services run twice.
 *
 * BLX_FORMER_HOSTS confirms that each host of the former cluster is off, was reinstalled, or has
 * joined this one. The cluster then waits only for the reports of its own hosts: not for the old
 * leases, and for no blx_service_confirm_stopped().
 *
 * BLX_ECONFLICT: the node is Healthy, unless a restore waits for it and its member runs no units.
 * BLX_ENOENT: no such node, or no former cluster. BLX_EVERSION: BLX_FORMER_HOSTS needs cluster
 * version 7.
 */
BLX_API int blx_host_confirm_off(
	blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error);

/* The same for one service. After a recovery or a forced promotion, it confirms that no host of the
 * former cluster runs the service. It does nothing if the service does not wait for that.
 * BLX_ENOENT "Service not found". */
BLX_API int blx_service_confirm_stopped(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
