/* SPDX-License-Identifier: Apache-2.0 */
/* What concerns the whole library: its version, its log and its allocator. */
#ifndef BLIXARD_LIBRARY_H
#define BLIXARD_LIBRARY_H

#include <blixard/error.h>

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_VERSION_MAJOR  0
#define BLX_VERSION_MINOR  5
#define BLX_VERSION_PATCH  0
#define BLX_VERSION_STRING "0.5.0"

/* Returns the version of the loaded library, such as "0.5.0". Safe from any thread. */
BLX_API const char *blx_version(void);

enum blx_log_level { BLX_LOG_ERROR = 0, BLX_LOG_WARN = 1, BLX_LOG_INFO = 2, BLX_LOG_DEBUG = 3 };

/* Called from the library's threads. message is borrowed until return. */
typedef void (*blx_log_cb)(int level, const char *component, const char *message, void *data);

/*
 * Sets the callback that receives the library's log. There is one callback per process. Set it
 * before creating the first member or client. NULL turns logging off.
 *
 * The library itself prints nothing, unless it finds one of its own invariants broken. It then
 * writes one line to standard error, logs it as the event "abort" with BLX_LOG_ERROR, and calls
 * abort(). The callback has 5 s to save that message, and must not use a member or a client.
 */
BLX_API void blx_log_set(int level_max, blx_log_cb cb, void *data);

/* A fact of a message, for machines. A message with fields has MESSAGE_ID, BLX_EVENT and
 * BLX_MEMBER, and those of BLX_GROUP, BLX_PEER, BLX_SERVICE, BLX_REQUEST, BLX_TERM and BLX_CODE
 * that apply. The audit adds SUBJECT, ORIGIN, OPERATION, REQUEST, REVISION and RESULT.
 * docs/operate/monitoring.md lists the events. */
typedef struct blx_log_field {
	const char *name;
	const char *value;
} blx_log_field;

/* Called instead of blx_log_cb for messages that have fields. All pointers are borrowed until
 * return; data is that of blx_log_set(). */
typedef void (*blx_log_fields_cb)(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *data);

/* Sets the callback for messages with fields. NULL: blx_log_cb gets these messages too, without
 * their fields. */
BLX_API void blx_log_fields_set(blx_log_fields_cb cb);

typedef struct blx_allocator {
	size_t size;
	void *(*malloc_fn)(size_t size, void *data);
	void *(*realloc_fn)(void *ptr, size_t size, void *data);
	void (*free_fn)(void *ptr, void *data);
	void *data;
} blx_allocator;

#define BLX_ALLOCATOR_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_allocator), NULL, NULL, NULL, NULL                                      \
	}
BLX_API void blx_allocator_init(blx_allocator *allocator);

/*
 * Replaces the allocator. Must be the first call into the library. The struct is copied; its data
 * must live as long as the process. NULL: malloc() and free() again. It also becomes the heap of
 * libraft for the whole process; without this call, the library leaves that heap alone.
 * BLX_EINVAL: the size is wrong, or a function is missing.
 */
BLX_API int blx_allocator_set(const blx_allocator *allocator);

/* Allocates size bytes from that allocator, for a library on top of this one whose callers free its
 * results with blx_free(). NULL: out of memory. */
BLX_API void *blx_malloc(size_t size);

#ifdef __cplusplus
}
#endif

#endif
