/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The virtual IP (VIP) of a deployment: the floating address in the template of its last version.
 * No copy has that address. The leader makes one further service for it, DEPLOYMENT.address, which
 * is exclusive and whose unit runs nothing. So the rules for any exclusive service keep the address
 * on one host. The record counts as a copy for the rules on who may write it. Pure.
 */
#ifndef BLX_RECORD_VIP_H
#define BLX_RECORD_VIP_H

#include "core/base/vip_name.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"

#define BLX__VIP_UNIT_PREFIX "blixard-vip-"

/* The command in the record. It makes the unit a transient one, but no host runs it. */
#define BLX__VIP_PROGRAM "/bin/true"

static inline bool blx__service_is_vip(const struct blx__service *service)
{
	return blx__service_is_copy(service) && service->address[0] != '\0';
}

/* Returns the address, borrowed from the record; empty: it has none. */
const char *blx__deployment_address(const struct blx__deployment *deployment);

/* Finds a deployment other than that of the item but that has the address. BLX_ENOENT, BLX_ENOMEM.
 */
int blx__deployment_with_address(const struct blx__tree *tree, const char *address,
	const struct blx__item *but, char ret_name[BLX_NAME_SIZE]);

/* name is that of a deployment, or of one of its copies. */
void blx__vip_name(const char *name, char ret_name[BLX_NAME_SIZE]);

/* Returns whether the unit is that of a VIP. service: it must be that service's; NULL: any. */
bool blx__unit_is_vip(const char *unit, const char *service);

/* Makes the record of a new VIP. template is from blx__deployment_template(). */
void blx__vip_make(const struct blx__service *template, const char *address, int64_t time_ns,
	struct blx__service *ret_vip);

/* Copies the fields that a VIP takes from the template. False: it had them already. */
bool blx__vip_follow(struct blx__service *vip, const struct blx__service *template);

#endif
