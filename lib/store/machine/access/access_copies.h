/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader makes the copies of a deployment on its own authority. So a client that writes or
 * deletes a deployment of VMs needs the right "vm" at the VM of that name, whose runner they use.
 * Each version in the record counts, because the leader may revert to it. Pure.
 */
#ifndef BLX_MACHINE_ACCESS_COPIES_H
#define BLX_MACHINE_ACCESS_COPIES_H

#include "store/machine/access/access.h"

/* Checks the old or the new item of a change. Passes NULL, and an item that is no deployment.
 * BLX_EPERM, BLX_ENOMEM. */
int blx__access_check_copies(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__item *item, blx_error *error);

#endif
