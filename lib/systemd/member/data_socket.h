/* SPDX-License-Identifier: Apache-2.0 */
/* The table of run/data_dirs.h, by "blixard-helper data". Loop thread only. */
#ifndef BLX_SERVICE_DATA_SOCKET_H
#define BLX_SERVICE_DATA_SOCKET_H

#include "workload/host/run/data_dirs.h"
#include "workload/host/run/helper_socket.h"

struct blx__data_socket {
	struct blx__data_dirs dirs; /* first */
	struct blx__helper_socket socket;
};

/* Borrows all arguments. */
void blx__data_socket_init(struct blx__data_socket *helper, struct blx__env *env, const char *path);

#endif
