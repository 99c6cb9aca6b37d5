/* SPDX-License-Identifier: Apache-2.0 */
/* The log of a daemon: lines on standard error, each in one write. Lines for the journal have
 * a priority, all others a time. */
#ifndef BLX_OPS_DAEMON_JOURNAL_H
#define BLX_OPS_DAEMON_JOURNAL_H

#include <blixard/library.h>

/* Starts to write the library's log, up to the given level. */
void blx__journal_start(int level_max);
/* Also passes each message on to copy: at least those up to BLX_LOG_INFO, whatever the level of
 * the log is. Call it before a second thread starts. */
void blx__journal_copy_to(blx_log_fields_cb copy);
/* Logs a line of the daemon itself. */
__attribute__((format(printf, 2, 3))) void blx__journal(int level, const char *format, ...);

#endif
