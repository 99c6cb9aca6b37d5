/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The library prints nothing. Its messages go to the sink set by the host, if there is one.
 * The loop thread and worker threads call the sink.
 */
#ifndef BLX_BASE_LOG_H
#define BLX_BASE_LOG_H

#include <stdbool.h>
#include <stddef.h>

enum blx__log_level { BLX__LOG_ERROR, BLX__LOG_WARN, BLX__LOG_INFO, BLX__LOG_DEBUG };

typedef void (*blx__log_cb)(int level, const char *component, const char *message, void *data);

/* A fact of a message, for machines. */
struct blx__log_field {
	const char *name; /* in capitals, as in systemd's journal */
	const char *value;
};

typedef void (*blx__log_fields_cb)(int level, const char *component, const char *message,
	const struct blx__log_field *fields, size_t count, void *data);

/* Sets the sink for messages with fields. NULL: they go to the sink of blx__log_set(), without
 * their fields. */
void blx__log_fields_set(blx__log_fields_cb cb);

/* Sets the sink of the process; NULL removes it. Call this before the first member starts. */
void blx__log_set(blx__log_cb cb, int level_max, void *data);

bool blx__log_wanted(int level);

__attribute__((format(printf, 3, 4))) void blx__log_write(
	int level, const char *component, const char *format, ...);

/* Logs a message with fields. The message should say the same in words. */
void blx__log_fields(int level, const char *component, const char *message,
	const struct blx__log_field *fields, size_t count);

#define blx__log(level, component, ...)                                                            \
	do {                                                                                       \
		if (blx__log_wanted(level)) {                                                      \
			blx__log_write(level, component, __VA_ARGS__);                             \
		}                                                                                  \
	} while (0)

#endif
