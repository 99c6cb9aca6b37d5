/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The encryption of a migration. Each VM directory has an X25519 key. Both ends derive a
 * pre-shared key for TLS from their own key, the other's public key and the epoch. So no secret
 * passes through the cluster, and a sender of another epoch cannot connect.
 */
#ifndef BLX_HELPER_PSK_H
#define BLX_HELPER_PSK_H

#include "qemu.h"

#define PSK_ID          "blixard-tls"
#define PSK_PUBLIC_SIZE 44

/* Returns the public key as text. Makes the key at first use. */
int psk_public_key(struct vm *vm, char ret_text[PSK_PUBLIC_SIZE]);

/* Gives QEMU the credentials PSK_ID for the "key" of the request, and has migrations use them. */
int psk_install(struct qemu *qemu, bool is_server);

#endif
