/* SPDX-License-Identifier: Apache-2.0 */
/* The table of run/data_dirs.h, by "blixard-helper data". Loop thread only. */
#ifndef BLX_SERVICE_DATA_SOCKET_H
#define BLX_SERVICE_DATA_SOCKET_H

#include "vm/host/vmm_wire.h"
#include "workload/host/run/data_dirs.h"
#include "workload/host/run/helper_socket.h"

struct blx__data_socket {
	struct blx__data_dirs dirs; /* first */
	struct blx__helper_socket socket;
	/* Where this host listens for a copy. Set them before the first one. */
	const char *address; /* borrowed; the member's */
	struct blx__vmm_ports ports;
};

/* Borrows all arguments. */
void blx__data_socket_init(struct blx__data_socket *helper, struct blx__env *env, const char *path);

/* Calls cb for each stamp in the directory, if that exists. Skips files that are no stamps, and
 * fails if a file cannot be read. */
int blx__kept_stamps_read(
	const char *path, void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data);

#endif
