/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A connection to a message bus on the loop of an env. It reconnects by itself and reports
 * each connect and disconnect to its user. The connection is an sd-bus one, which other
 * files of sys/ call directly. Loop thread only.
 */
#ifndef BLX_SYS_BUS_H
#define BLX_SYS_BUS_H

#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <systemd/sd-bus.h>

struct blx__bus;

struct blx__bus_cbs {
	/* Connected. Matches and calls may be made. */
	void (*up)(sd_bus *bus, void *data);
	/* Disconnected. sd-bus has already failed the calls that were under way. */
	void (*down)(void *data);
};

/* manager as in units/unit.h. address NULL: the usual address of that manager. An address that
 * begins with "direct:" belongs to a peer, without a bus between. Connecting begins at once
 * and is retried until it succeeds. BLX_EINVAL: no such manager. BLX_ENOMEM. */
int blx__bus_create(struct blx__env *env, const char *manager, const char *address,
	const struct blx__bus_cbs *cbs, void *data, struct blx__bus **ret_bus, blx_error *error);

/* Connects without a loop, for calls that block for at most answer_us. Any thread. BLX_EINVAL,
 * BLX_ECONNECT. BLX_ENOSYS: the manager is another user's. */
int blx__bus_open_blocking(const char *manager, const char *address, uint64_t answer_us,
	sd_bus **ret_bus, blx_error *error);

/* Frees a list of texts that libsystemd has allocated. NULL is allowed. */
void blx__bus_texts_free(char **texts);

/* Returns NULL while disconnected. */
sd_bus *blx__bus_get(struct blx__bus *bus);
bool blx__bus_is_direct(const struct blx__bus *bus);

/* Stops all callbacks. The memory is freed when cb is called. */
void blx__bus_close(struct blx__bus *bus, void (*cb)(void *data), void *data);

#endif
