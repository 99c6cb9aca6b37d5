/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the reason for a rejected reload in a log file. nginx makes its error_log its standard
 * error, so /proc leads to that file without a look at its configuration.
 */
#ifndef BLX_SYS_RELOAD_LOG_H
#define BLX_SYS_RELOAD_LOG_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define BLX__RELOAD_LOG_LINE_SIZE 1024

/* The end of the standard error of a process. Zeroed: that is no file to which it appends. */
struct blx__reload_log {
	uint32_t pid;
	dev_t device;
	ino_t inode;
	off_t size;
};

/* Call before the reload. */
struct blx__reload_log blx__reload_log_end(uint32_t pid);

/* Copies the last line that the file has got since then with the level "emerg" and the id of that
 * process. False: there is none, or the file cannot be read. */
bool blx__reload_log_find_error(
	const struct blx__reload_log *log, char ret_line[BLX__RELOAD_LOG_LINE_SIZE]);

#endif
