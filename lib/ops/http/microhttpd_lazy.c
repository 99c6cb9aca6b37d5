/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions of libmicrohttpd for the shared libblixard-ops, which loads that library with its
 * first server. libmicrohttpd brings GnuTLS and eight other libraries, and loading them takes a
 * third of the time in which the command starts. The static library links it as usual.
 */
#include "core/base/assert.h"
#include "core/base/lazy_library.h"

#include <microhttpd.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>

#define SONAME "libmicrohttpd.so.12"

#define FUNCTIONS(F)                                                                               \
	F(get_version)                                                                             \
	F(start_daemon_va)                                                                         \
	F(stop_daemon)                                                                             \
	F(get_connection_values_n)                                                                 \
	F(lookup_connection_value)                                                                 \
	F(create_response_from_buffer)                                                             \
	F(create_response_from_callback)                                                           \
	F(add_response_header)                                                                     \
	F(queue_response)                                                                          \
	F(destroy_response)

/* Written once, before the first server starts. All other calls belong to a server. */
static struct {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member */
#define DECLARE(name) __typeof__(MHD_##name) *name;
	FUNCTIONS(DECLARE)
	bool is_loaded;
} mhd;

static bool find_all(void)
{
	void *library = blx__lazy_library_open(SONAME, BLX__MICROHTTPD_DIR "/" SONAME);
	bool ok = library != NULL;

#define FIND(name) ok = ok && blx__lazy_library_find(library, "MHD_" #name, (void *)&mhd.name);
	FUNCTIONS(FIND)
	return ok;
}

static bool load(void)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	bool is_loaded;

	(void)pthread_mutex_lock(&lock);
	if (!mhd.is_loaded) {
		mhd.is_loaded = find_all();
	}
	is_loaded = mhd.is_loaded;
	(void)pthread_mutex_unlock(&lock);
	return is_loaded;
}

/* Loads the library, so call it first. NULL: the library cannot be loaded. */
const char *MHD_get_version(void)
{
	return load() ? mhd.get_version() : NULL;
}

struct MHD_Daemon *MHD_start_daemon(unsigned int flags, uint16_t port, MHD_AcceptPolicyCallback apc,
	void *apc_cls, MHD_AccessHandlerCallback dh, void *dh_cls, ...)
{
	struct MHD_Daemon *daemon;
	va_list options;

	PRE(mhd.is_loaded);

	va_start(options, dh_cls);
	daemon = mhd.start_daemon_va(flags, port, apc, apc_cls, dh, dh_cls, options);
	va_end(options);
	return daemon;
}

void MHD_stop_daemon(struct MHD_Daemon *daemon)
{
	PRE(mhd.is_loaded);

	mhd.stop_daemon(daemon);
}

int MHD_get_connection_values_n(struct MHD_Connection *connection, enum MHD_ValueKind kind,
	MHD_KeyValueIteratorN iterator, void *iterator_cls)
{
	return mhd.get_connection_values_n(connection, kind, iterator, iterator_cls);
}

const char *MHD_lookup_connection_value(
	struct MHD_Connection *connection, enum MHD_ValueKind kind, const char *key)
{
	return mhd.lookup_connection_value(connection, kind, key);
}

struct MHD_Response *MHD_create_response_from_buffer(
	size_t size, void *buffer, enum MHD_ResponseMemoryMode mode)
{
	return mhd.create_response_from_buffer(size, buffer, mode);
}

struct MHD_Response *MHD_create_response_from_callback(uint64_t size, size_t block_size,
	MHD_ContentReaderCallback crc, void *crc_cls, MHD_ContentReaderFreeCallback crfc)
{
	return mhd.create_response_from_callback(size, block_size, crc, crc_cls, crfc);
}

enum MHD_Result MHD_add_response_header(
	struct MHD_Response *response, const char *header, const char *content)
{
	return mhd.add_response_header(response, header, content);
}

enum MHD_Result MHD_queue_response(
	struct MHD_Connection *connection, unsigned int status_code, struct MHD_Response *response)
{
	return mhd.queue_response(connection, status_code, response);
}

void MHD_destroy_response(struct MHD_Response *response)
{
	mhd.destroy_response(response);
}
