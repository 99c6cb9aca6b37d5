/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that remain only for programs of earlier releases. */
#include <blixard/blixard-ops.h>

void blx_history_free(char *json)
{
	blx_free(json);
}

void blx_metrics_json_free(char *json)
{
	blx_free(json);
}

void blx_vm_json_free(char *json)
{
	blx_free(json);
}
