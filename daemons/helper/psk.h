/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The encryption of a migration. Each VM directory has an X25519 key, and each host has one for the
 * data of services. Both ends derive a pre-shared key for TLS from their own key, the other's
 * public key and a label of the migration. So no secret passes through the cluster, and the sender
 * of another migration cannot connect.
 */
#ifndef BLX_HELPER_PSK_H
#define BLX_HELPER_PSK_H

#include "qemu.h"

#define PSK_ID          "blixard-tls"
#define PSK_PUBLIC_SIZE 44
#define PSK_SIZE        32

/* The own key is in the working directory, whose path is dir. These make it at first use. */
int psk_public_key(struct request *request, const char *dir, char ret_text[PSK_PUBLIC_SIZE]);
/* The other's key is the "key" of the request. */
int psk_derive(
	struct request *request, const char *dir, const char *label, uint8_t ret_psk[PSK_SIZE]);

/* Gives QEMU the credentials PSK_ID for the "key" of the request, and has migrations use them. */
int psk_install(struct qemu *qemu, bool is_server);

#endif
