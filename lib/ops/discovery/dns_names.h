/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the names of the zone that are not the name of a record: those of services and deployments
 * with capitals (RFC 4343), and those that only have other names below them (RFC 8020). One thread.
 */
#ifndef BLX_OPS_DISCOVERY_DNS_NAMES_H
#define BLX_OPS_DISCOVERY_DNS_NAMES_H

#include <blixard/client.h>
#include <blixard/record.h>
#include <jansson.h>
#include <stdbool.h>

/* Begin with zero. */
struct dns_names {
	json_t *spellings; /* owned; by name in lower case: {"name", "created"} */
	json_t *parents;   /* owned; a set of names in lower case */
	int64_t until_ms;
	int code; /* of the last scan */
};

/* Looks up a name in lower case. Lends the oldest other spelling that a record has, until the next
 * call; NULL: the name is only a parent. BLX_ENOENT: it is neither. */
int blx__dns_names_find(
	struct dns_names *names, blx_client *client, const char *name, const char **ret_spelling);
void blx__dns_names_finish(struct dns_names *names);

/* Writes a name in lower case, whatever the locale is. Returns whether that has changed it. */
bool blx__dns_name_fold(const char *name, char ret_name[BLX_NAME_SIZE]);

/* Returns whether a query can ask for the service of this name. */
bool blx__dns_name_is_servable(const char *name);

/* Returns the text after a first label "_tcp" or "_udp"; NULL: the name has another. */
const char *blx__dns_name_after_protocol(const char *name);

/* Of the names in the zone, once they are in lower case. */
#define DNS_NAME_CHARS "abcdefghijklmnopqrstuvwxyz0123456789-_@."

#endif
