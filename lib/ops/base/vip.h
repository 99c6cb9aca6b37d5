/* SPDX-License-Identifier: Apache-2.0 */
/* The service that has the floating address of a deployment (store/record/deployment/vip.h). Lists
 * of services leave it out. Header only, so that the command can use it too. */
#ifndef BLX_OPS_BASE_VIP_H
#define BLX_OPS_BASE_VIP_H

#include <blixard/blixard.h>
#include <stdbool.h>
#include <string.h>

static inline bool blx__entry_is_vip(const blx_list_entry *entry)
{
	static const char field[] = "\"copy_digest\"";
	const char *dot = strchr(entry->name, '.');

	return dot != NULL && strcmp(dot, ".address") == 0 && entry->has_value &&
	       memmem(entry->value, entry->value_len, field, sizeof field - 1) != NULL;
}

#endif
