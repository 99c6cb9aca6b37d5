/* SPDX-License-Identifier: Apache-2.0 */
/* Stores an operator's word that hosts of a former cluster are off (leader/decide/recovery.h). */
#ifndef BLX_API_FORMER_HOSTS_H
#define BLX_API_FORMER_HOSTS_H

#include <blixard/store.h>
#include <stdbool.h>

/* Returns whether a restore waits, and the node is Healthy under a member that runs no units. */
bool blx__former_host_is_bare(blx_client *client, const char *node, uint64_t until_ns);

/* Writes the node only while a recovered cluster waits, so that otherwise the call needs no right
 * to do so. */
int blx__former_host_confirm(
	blx_client *client, const char *node, uint64_t until_ns, blx_error *error);

/* Is blx_host_confirm_off() for BLX_FORMER_HOSTS. It is idempotent. */
int blx__former_hosts_confirm(blx_client *client, uint64_t until_ns, blx_error *error);

#endif
