/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and decodes the record of a service as a host sees it. */
#ifndef BLX_HOST_AGENT_RECORD_H
#define BLX_HOST_AGENT_RECORD_H

#include "workload/host/run/agent_impl.h"

#define BLX__AGENT_SERVICES_DIR ":services"

uint32_t blx__agent_cluster_version(const struct blx__tree *tree);

/* Returns the item of the service with that key below :services. */
const struct blx__item *blx__agent_item(
	const struct blx__tree *tree, const uint8_t *own, size_t own_len);

/* A field that the cluster version lacks is a user's own key, on which no host acts. */
int blx__agent_decode_into(
	const struct blx__item *item, uint32_t version, struct blx__service *service);

/* NULL: the record is invalid, or out of memory. */
struct blx__service *blx__agent_decode(const struct blx__item *item, const struct blx__tree *tree);

/* Frees a record of blx__agent_decode() or blx__agent_read(), with its extra. It may be NULL. */
void blx__agent_record_destroy(struct blx__service *service);

#endif
