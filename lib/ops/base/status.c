/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/status.h"

#include "core/base/error.h"

int blx__status_read(blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error)
{
	char *text = NULL;
	int rv = blx_status(client, timeout_ms, &text, error);

	*ret_status = rv == 0 ? json_loads(text, 0, NULL) : NULL;
	blx_free(text);
	if (rv == 0 && *ret_status == NULL) {
		return blx__error_set(error, BLX_EPROTO, "the status cannot be read as JSON");
	}
	return rv;
}
