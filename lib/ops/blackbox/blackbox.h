/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The black box of a member: the latest events of its log, in memory and in a file of the data
 * directory. Both are a ring of slots. A slot is one line of JSON, filled up with blanks.
 *
 * A thread copies each new slot to the file at once, so it survives the process. The file is not
 * mapped: a disk that hangs would then stop the member's loop, and one that fails would kill it.
 */
#ifndef BLX_OPS_BLACKBOX_H
#define BLX_OPS_BLACKBOX_H

#include <blixard/blackbox.h>

#define BLACKBOX_FILE      "blackbox"
#define BLACKBOX_SLOTS     8192
#define BLACKBOX_SLOT_SIZE 512 /* a sector, so that a power cut tears no slot */

/* Reads what the file has. *ret_errno says why it could not; the box is empty then. NULL: out of
 * memory. */
blx_blackbox *blx__blackbox_read(const char *data_dir, int *ret_errno);

const char *blx__blackbox_path(const blx_blackbox *box);

/* Begins to write the file. Call it only with the lock of the directory. Returns 0 or an errno. */
int blx__blackbox_keep(blx_blackbox *box);

/* Any thread. Never waits for the disk. */
void blx__blackbox_add(blx_blackbox *box, int level, const char *message,
	const blx_log_field *fields, size_t count);

/* Writes what the thread has not written yet, and waits for that. For a process that is about to
 * abort. Before blx__blackbox_keep(), it writes only a file that exists. Any thread. */
void blx__blackbox_flush(blx_blackbox *box);

/* Returns the lines of the latest slots, oldest first; NULL: out of memory. Free it. Any thread. */
char *blx__blackbox_lines(blx_blackbox *box, size_t count);

#endif
