/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/verdicts.h"

#include "ops/base/status.h"

#define READ_MS 1000

/* A replica that lags never confirms, so its check takes this long. */
#define CHECK_MS 500

blx_staleness blx__verdicts_begin(struct verdicts *verdicts, blx_client *client)
{
	blx_staleness staleness = BLX_STALENESS_INIT;
	json_t *status = NULL;

	*verdicts = (struct verdicts){
		.client = client, .opts = {.size = sizeof verdicts->opts, .timeout_ms = READ_MS}};
	(void)blx_staleness_get(client, NULL, CHECK_MS, &staleness, NULL);
	(void)blx__status_read(client, READ_MS, &status, NULL);
	blx__verdicts_note(verdicts, &staleness, status);
	json_decref(status);
	return staleness;
}
