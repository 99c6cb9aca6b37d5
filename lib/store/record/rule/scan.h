/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the services that have some string, without decoding the others. Pure. */
#ifndef BLX_RECORD_SCAN_H
#define BLX_RECORD_SCAN_H

#include "store/kv/tree.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

typedef bool blx__service_test(const struct blx__service *service, void *data);

/* Finds the first service other than that of the item but for which is() holds. It asks at least
 * about each service whose record has the len bytes of text. BLX_ENOENT, BLX_ENOMEM. */
int blx__services_scan(const struct blx__tree *tree, const char *text, size_t len,
	const struct blx__item *but, blx__service_test *is, void *data,
	char ret_name[BLX_NAME_SIZE]);

#endif
