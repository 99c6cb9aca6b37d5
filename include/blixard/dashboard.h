/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The figures and tables that "blixard top" and the web page show, as JSON. These functions are in
 * libblixard-ops.
 */
#ifndef BLIXARD_DASHBOARD_H
#define BLIXARD_DASHBOARD_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Keeps the counters of the previous update, for rates. One thread. */
typedef struct blx_dashboard blx_dashboard;

/* Creates a dashboard without content. */
BLX_API int blx_dashboard_create(blx_dashboard **ret_dashboard, blx_error *error);
/* Frees the dashboard. NULL is allowed. */
BLX_API void blx_dashboard_free(blx_dashboard *dashboard);

/* Examines the cluster like blx_doctor_run(), and returns the tables: docs/schema/top.json. They
 * are valid until the next update. timeout_ms is for the status of the client's member. */
BLX_API int blx_dashboard_update(blx_dashboard *dashboard, blx_client *client, uint32_t timeout_ms,
	const char **ret_json, blx_error *error);

/* Returns the samples of blx_metrics_text() as JSON: docs/schema/metrics.json. member NULL: the
 * client's member. Free the result with blx_free(). */
BLX_API int blx_metrics_json(blx_client *client, const char *member, uint32_t timeout_ms,
	char **ret_json, blx_error *error);
/* Does the same as blx_free(). */
BLX_DEPRECATED("use blx_free()") BLX_API void blx_metrics_json_free(char *json);

#ifdef __cplusplus
}
#endif

#endif
