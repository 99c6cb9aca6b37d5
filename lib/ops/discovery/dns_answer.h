/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers one query for the zone service.blixard:
 *
 *	NAME		A, AAAA, and SRV for all ports
 *	_PORT._tcp.NAME	SRV for one port; _udp is the same
 *
 * Names match in any case. The target of an SRV record is the name of the instance. No record may
 *be cached.
 */
#ifndef BLX_OPS_DISCOVERY_DNS_ANSWER_H
#define BLX_OPS_DISCOVERY_DNS_ANSWER_H

#include "ops/discovery/endpoints.h"

#include <stdint.h>
#include <sys/socket.h>

struct dns_source {
	/* Lends the endpoints until its next call. BLX_ENOENT: there is no such name. */
	int (*endpoints)(void *data, const char *name, const blx_endpoints **ret_endpoints);
	/* For a name that no record has: as blx__dns_names_find(). */
	int (*spelling)(void *data, const char *name, const char **ret_spelling);
	/* Writes the address of a host in that family. BLX_ENOENT: it has none. */
	int (*host)(void *data, const char *host, int family, uint8_t ret_ip[16]);
	void *data;
};

/* Returns whether the message is a query with one question, whose name is outside of the zone. */
bool blx__dns_is_foreign(const uint8_t *query, size_t len);

/* Returns the answer, which the caller frees. NULL: none is to be sent. The records begin with the
 * endpoint number turn, so that clients which take the first one spread their requests. */
uint8_t *blx__dns_answer(const struct dns_source *source, const uint8_t *query, size_t len,
	bool is_tcp, size_t turn, size_t *ret_len);

#endif
