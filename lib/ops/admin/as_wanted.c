/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"

#include <blixard/admin.h>
#include <stdbool.h>
#include <string.h>

int blx_service_is_as_wanted(const blx_record *record, int *ret_is, blx_error *error)
{
	bool is_vm = record != NULL && blx_record_kind_of(record) == BLX_RECORD_VM;
	const char *state;
	int64_t reason;

	BLX__ENTER(error);
	if (record == NULL || ret_is == NULL ||
		(!is_vm && blx_record_kind_of(record) != BLX_RECORD_SERVICE)) {
		return blx__error_set(error, BLX_EINVAL,
			"check a state: needs the record of a service or a VM, and ret_is");
	}
	state = blx_record_text(record, "state");
	reason = blx_record_integer(record, "reason");
	*ret_is = strcmp(state, blx_record_text(record, "wanted")) == 0 &&
		  reason != BLX_REASON_CHECK_FAILED && reason != BLX_REASON_NODE_SILENT &&
		  !(is_vm && reason == BLX_REASON_GUEST_PAUSED && strcmp(state, "Running") == 0);
	return 0;
}
