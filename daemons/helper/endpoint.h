/* SPDX-License-Identifier: Apache-2.0 */
/* Where the target of a migration listens. As text it is the "address" of receive and send. */
#ifndef BLX_HELPER_ENDPOINT_H
#define BLX_HELPER_ENDPOINT_H

#include "request.h"

#define ENDPOINT_TEXT_SIZE 64

struct endpoint {
	char host[46];    /* numeric */
	char port[6];     /* for the memory */
	char nbd_port[6]; /* for the disks; "0": no mirrors */
};

/* Resolves the "host" of the request. Both ports are "0". */
int endpoint_resolve(struct request *request, struct endpoint *ret_endpoint);
/* Reads the "address" of the request. */
int endpoint_parse(struct request *request, struct endpoint *ret_endpoint);

void endpoint_format(const struct endpoint *endpoint, char ret_text[ENDPOINT_TEXT_SIZE]);
/* The form for "migrate" and "migrate-incoming". */
void endpoint_uri(const struct endpoint *endpoint, char ret_uri[ENDPOINT_TEXT_SIZE]);

/* Listens on a free port, and sets nbd_port. */
int endpoint_listen_nbd(struct request *request, struct endpoint *endpoint, int *ret_fd);

#endif
