/* SPDX-License-Identifier: Apache-2.0 */
#include "status.h"

#include <stdio.h>

int status_read(blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error)
{
	char *text;
	int rv = blx_status(client, timeout_ms, &text, error);

	*ret_status = NULL;
	if (rv != 0) {
		return rv;
	}
	*ret_status = json_loads(text, 0, NULL);
	blx_free(text);
	if (!json_is_object(*ret_status)) {
		json_decref(*ret_status);
		*ret_status = NULL;
	}
	if (*ret_status == NULL && error != NULL) {
		error->code = BLX_EPROTO;
		(void)snprintf(
			error->message, sizeof error->message, "the status cannot be read as JSON");
	}
	return *ret_status != NULL ? 0 : BLX_EPROTO;
}
