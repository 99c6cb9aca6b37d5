/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the journal of a service or a VM from node to node, or that of one run of a job. channel.h
 * has the rights and the errors. These functions are in libblixard-ops.
 */
#ifndef BLIXARD_LOGS_H
#define BLIXARD_LOGS_H

#include <blixard/channel.h>
#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/record.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Gets the next len bytes, which need not end with a line. With is_note 1 they are instead a string
 * for people: the service has moved, or a connection was lost. Returns 0, or 1 to end the call. */
typedef int (*blx_logs_cb)(const void *bytes, size_t len, int is_note, void *data);

/*
 * Passes the journal to cb, on the calling thread. kind is BLX_RECORD_SERVICE or BLX_RECORD_VM.
 * opts may be NULL; its timeout is for each step. The call returns 0 at the end of the journal,
 * when cb ends it, or when stop_fd is readable. With stop_fd -1, blx_op_cancel() ends it.
 *
 * With BLX_LOGS_FOLLOW the journal has no end, and the call retries after temporary errors. Without
 * opts->node it also goes with the service to its next node. After a retry or a move, entries of
 * about the last second may come again.
 */
BLX_API int blx_logs_read(blx_client *client, int kind, const char *name, const blx_logs_opts *opts,
	int stop_fd, blx_logs_cb cb, void *data, blx_error *error);

/*
 * Passes the journal of one run of a job (job.h) to cb, one whole entry a call. run 0: the latest
 * one that had a node. The entries are those from the start of the run to the start of the next, by
 * the clock of its node. Of systemd's own entries, only those about a failure are among them.
 *
 * flags is 0 or BLX_LOGS_JSON. timeout_ms is for each step. stop_fd is as for blx_logs_read().
 * BLX_ENOENT: there is no such job or run, or the run has been on no node.
 */
BLX_API int blx_job_logs_read(blx_client *client, const char *name, uint64_t run, uint32_t flags,
	uint32_t timeout_ms, int stop_fd, blx_logs_cb cb, void *data, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
