/* SPDX-License-Identifier: Apache-2.0 */
/* The service that has the floating address of a deployment (store/record/deployment/vip.h). Lists
 * of services leave it out. Header only, so that the command can use it too. */
#ifndef BLX_OPS_BASE_VIP_H
#define BLX_OPS_BASE_VIP_H

#include <blixard/blixard.h>
#include <stdbool.h>
#include <string.h>

/* As blx__service_is_vip(). The name saves decoding plain services, and copies with their numbers.
 */
static inline bool blx__entry_is_vip(const blx_list_entry *entry)
{
	const char *dot = strchr(entry->name, '.');
	blx_record *record;
	bool is_vip;

	if (dot == NULL || (dot[1] >= '0' && dot[1] <= '9') || !entry->has_value ||
		blx_record_create(
			BLX_RECORD_SERVICE, entry->value, entry->value_len, &record, NULL) != 0) {
		return false;
	}
	is_vip = blx_record_integer(record, "copy_digest") != 0 &&
		 blx_record_text(record, "copy_of")[0] != '\0' &&
		 blx_record_text(record, "address")[0] != '\0';
	blx_record_free(record);
	return is_vip;
}

#endif
