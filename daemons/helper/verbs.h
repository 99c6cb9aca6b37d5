/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs of the mode "vm". blixard-helper(8) describes their requests and answers. */
#ifndef BLX_HELPER_VERBS_H
#define BLX_HELPER_VERBS_H

#include "qemu.h"

#define CONSOLE_SOCKET "console.sock"
/* A guest that is still booting misses a button. */
#define PRESS_AGAIN_MS 2000

int vm_inspect(struct vm *vm);
int vm_prepare(struct vm *vm);
int vm_wake(struct vm *vm);
int vm_shutdown(struct vm *vm);
int vm_receive(struct vm *vm);
int vm_await(struct vm *vm);
int vm_send(struct vm *vm);
int vm_status(struct vm *vm);
int vm_balloon(struct vm *vm);
int vm_console(struct vm *vm);
int vm_disk_read(struct vm *vm);
int vm_disk_write(struct vm *vm);

/* Gives up the migration that this QEMU sends; QEMU_AGAIN until it has ended. It sends no
 * "cont", so a guest that has been sent completely stays paused. */
int send_recall(struct qemu *qemu);

#endif
