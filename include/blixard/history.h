/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who has changed what, and which steps a write took, as JSON. These functions are in libblixard-
 * ops. Free their results with blx_free().
 */
#ifndef BLIXARD_HISTORY_H
#define BLIXARD_HISTORY_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/watch.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Returns the latest changes of a path, or of a service and its migrations, oldest first:
 * docs/schema/why.json. what is a pattern of a watch, or the name of a service. The call reads the
 * changes that the member keeps for watches; "from_revision" says where they begin. Needs the right
 * "admin". BLX_EINVAL also: the path is sharded, and not all changes since then are kept.
 */
BLX_API int blx_history_get(blx_client *client, const char *what, size_t count, uint32_t timeout_ms,
	char **ret_json, blx_error *error);

/* Describes an event of a watch with BLX_WATCH_AUDIT: who asked for what, when, and whether that
 * was allowed. "blixard events --audit -o json" prints such lines. */
BLX_API int blx_history_audit(const blx_event *event, char **ret_json, blx_error *error);

/* Describes an event of a watch with BLX_WATCH_PREV_VALUE as the change of a record, field by
 * field. "blixard events -o json" prints such lines. BLX_ENOENT: the event is not about a record,
 * or only the record's timestamps have changed. */
BLX_API int blx_history_record(const blx_event *event, char **ret_json, blx_error *error);

/*
 * Collects the steps of a write with BLX_WRITE_TRACE from the black boxes of all members:
 * docs/schema/debug-trace.json. request is the id from blx_write_opts.ret_request. Waits up to a
 * second for members that have not applied the write. Only administrators may ask.
 */
BLX_API int blx_history_trace(
	blx_client *client, const char *request, char **ret_json, blx_error *error);

/* Does the same as blx_free(). */
BLX_DEPRECATED("use blx_free()") BLX_API void blx_history_free(char *json);

#ifdef __cplusplus
}
#endif

#endif
