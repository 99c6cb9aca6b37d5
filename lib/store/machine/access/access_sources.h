/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client that decides what a service runs can read its secrets and files. So that takes the right
 * "svc" at each of its secrets, and "read" at each of its files. A service can hold up or move
 * the others of its colocation, so that takes "svc" at the colocation. Pure.
 */
#ifndef BLX_MACHINE_ACCESS_SOURCES_H
#define BLX_MACHINE_ACCESS_SOURCES_H

#include "store/machine/access/access.h"

/* Checks the sources that a service or a deployment names. Passes a value that is no JSON.
 * BLX_EPERM, BLX_ENOMEM. */
int blx__access_check_sources(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *value, size_t len, blx_error *error);

/* The same for only the secrets of a service. */
int blx__access_check_secrets(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__item *service, blx_error *error);

#endif
