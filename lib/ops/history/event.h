/* SPDX-License-Identifier: Apache-2.0 */
/* Events as JSON objects, which the caller releases. NULL: out of memory. */
#ifndef BLX_OPS_HISTORY_EVENT_H
#define BLX_OPS_HISTORY_EVENT_H

#include <blixard/history.h>
#include <jansson.h>

json_t *blx__history_audit(const blx_event *event);

/* A placement may be a plain name. NULL also: there is no value, or it is not JSON. */
json_t *blx__history_record(int kind, const void *value, size_t len);

/* Returns a deployment with the definition and the state of its last version. NULL: as above. */
json_t *blx__history_deployment(const void *value, size_t len);

/* Returns {"FIELD": {"from": ..., "to": ...}, ...}, with null for a missing field. */
json_t *blx__history_fields(const json_t *before, const json_t *after);

/* Makes the result of a public call, and releases root. */
int blx__history_result(json_t *root, char **ret_json, blx_error *error);

#endif
