/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of host/vmm.h, by blixard-helper. Each call is a connection to its socket, for which
 * systemd starts a process. Closing the connection cancels the call. Loop thread only.
 */
#ifndef BLX_HOST_VMM_SOCKET_H
#define BLX_HOST_VMM_SOCKET_H

#include "vm/host/vmm_wire.h"
#include "workload/host/run/helper_socket.h"

struct blx__vmm_socket {
	struct blx__vmm vmm; /* first */
	struct blx__helper_socket socket;
	const char *address;
	struct blx__vmm_ports ports;
};

/* Borrows all arguments. address is that of this member. */
void blx__vmm_socket_init(struct blx__vmm_socket *helper, struct blx__env *env, const char *path,
	const char *address, struct blx__vmm_ports ports);

/* Returns whether nothing of the table is left on the loop. */
static inline bool blx__vmm_socket_idle(const struct blx__vmm_socket *helper)
{
	return helper->socket.streams == 0;
}

#endif
