/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sources that this host's running units have their files from (run/agent_files.h), for the
 * member's next process: the store may have others by then. Secrets in them are sealed. Pure.
 */
#ifndef BLX_HOST_SAVED_SOURCES_H
#define BLX_HOST_SAVED_SOURCES_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/table.h"

#include <stdbool.h>
#include <stdint.h>

/* All zero is empty. */
struct blx__saved_sources {
	struct blx__table by_service;
	bool is_changed; /* since it was last encoded */
};

void blx__saved_sources_finish(struct blx__saved_sources *saved);

/* len 0 removes the service's bytes, and so does a lack of memory. */
void blx__saved_sources_put(
	struct blx__saved_sources *saved, const char *service, const void *data, size_t len);

/* The reader is empty if the service has none, and borrows until the next put. */
struct blx__reader blx__saved_sources_get(
	const struct blx__saved_sources *saved, const char *service);

/* Appends nothing if no service has any. */
void blx__saved_sources_encode(struct blx__saved_sources *saved, int64_t boot, struct blx__buf *to);

/* No unit outlasts its boot, so the bytes of another boot give nothing, like damaged ones. Then
 * is_changed is set. */
void blx__saved_sources_decode(
	struct blx__saved_sources *saved, int64_t boot, const void *data, size_t len);

#endif
