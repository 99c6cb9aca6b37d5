/* SPDX-License-Identifier: Apache-2.0 */
/* Where the floating address of a deployment is, or why it is nowhere. */
#ifndef BLX_WORKLOAD_DEPLOYMENT_VIP_H
#define BLX_WORKLOAD_DEPLOYMENT_VIP_H

#include "store/record/deployment/vip.h"

/* Zeroed: the deployment has no service for an address. */
struct blx__vip_status {
	bool exists;
	char address[BLX__IP_TEXT_SIZE]; /* empty: a client's service has the name */
	char node[BLX_NAME_SIZE];        /* that has reported the address as up; empty: none */
	int verdict;                     /* enum blx_verdict, if there is an address */
	char cause[BLX_CAUSE_SIZE];      /* of its verdict, or that the name is taken */
};

/* Takes the service with the name of the VIP, and its verdict with the cause. */
void blx__vip_status_note(struct blx__vip_status *status, const char *name,
	const struct blx__service *service, int verdict, const char *cause);

/* Returns why the address is not as the definition wants it; "": it is. copies: those of the
 * status, as JSON. The result is borrowed. */
const char *blx__vip_status_cause(const struct blx__vip_status *status,
	const struct blx__deployment *deployment, const json_t *copies);

/* Returns the verdict for clients of the address. Ready also if the deployment has none. */
int blx__vip_status_verdict(const struct blx__vip_status *status,
	const struct blx__deployment *deployment, const json_t *copies);

/* Adds "address" to the status, if the deployment has one. Takes root. NULL: out of memory. */
json_t *blx__vip_status_add(const struct blx__vip_status *status,
	const struct blx__deployment *deployment, json_t *root);

/* Returns the name of a ready copy on the node, borrowed from those of a status; "": none. */
const char *blx__ready_copy_on(const json_t *copies, const char *node);

#endif
