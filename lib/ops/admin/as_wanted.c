/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"

#include <blixard/admin.h>
#include <blixard/service.h>
#include <stdbool.h>
#include <string.h>

int blx_service_is_as_wanted(const blx_record *record, int *ret_is, blx_error *error)
{
	bool is_vm = record != NULL && blx_record_kind_of(record) == BLX_RECORD_VM;
	int verdict;
	int rv;

	BLX__ENTER(error);
	if (record == NULL || ret_is == NULL ||
		(!is_vm && blx_record_kind_of(record) != BLX_RECORD_SERVICE)) {
		return blx__error_set(error, BLX_EINVAL,
			"check a state: needs the record of a service or a VM, and ret_is");
	}
	rv = blx_service_verdict(record, NULL, 0, &verdict, NULL, error);
	if (rv == 0) {
		const char *wanted = blx_record_text(record, "wanted");

		/* A service that runs is as wanted before its first check has passed. */
		*ret_is =
			strcmp(blx_record_text(record, "state"), wanted) == 0 &&
			(verdict == BLX_VERDICT_READY || verdict == BLX_VERDICT_IDLE ||
				(verdict == BLX_VERDICT_PENDING && strcmp(wanted, "Running") == 0));
	}
	return rv;
}
