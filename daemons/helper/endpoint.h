/* SPDX-License-Identifier: Apache-2.0 */
/* Where the target of a migration listens. As text it is the "address" of receive and send. */
#ifndef BLX_HELPER_ENDPOINT_H
#define BLX_HELPER_ENDPOINT_H

#include "request.h"

#define ENDPOINT_TEXT_SIZE 201
#define ENDPOINT_IP_SIZE   46

struct endpoint {
	/* An IP address. Or a name, if the target has only loopback addresses for it: the target
	 * then listens at all addresses, and the source resolves the name. */
	char host[181];
	char port[6];     /* for the memory */
	char nbd_port[6]; /* for the disks or the data of a service; "0": no mirrors */
	/* The ports that the target may use. Both 0: any. */
	unsigned first_port;
	unsigned last_port;
};

/* ---- on the target ---- */

/* Reads the "host", "first_port" and "last_port" of the request. port and nbd_port are "0". */
int endpoint_resolve(struct request *request, struct endpoint *ret_endpoint);
void endpoint_format(const struct endpoint *endpoint, char ret_text[ENDPOINT_TEXT_SIZE]);
/* The form for "migrate-incoming", with which QEMU takes the first free port. */
void endpoint_uri(const struct endpoint *endpoint, char ret_uri[ENDPOINT_TEXT_SIZE]);
/* Listens on the first free port, and sets nbd_port. */
int endpoint_listen(struct request *request, struct endpoint *endpoint, int *ret_fd);

/* ---- on the source ---- */

/* Reads the "address" of the request. */
int endpoint_parse(struct request *request, struct endpoint *ret_endpoint);
/* Connects to one of the two ports, and tells which address has answered. Tries for some seconds,
 * also after a refusal, so that a target whose QEMU has ended reports that first.
 * BLX_EUNAVAILABLE: the port cannot be reached. */
int endpoint_connect(struct request *request, const struct endpoint *endpoint, const char *port,
	int *ret_fd, char ret_ip[ENDPOINT_IP_SIZE]);

#endif
