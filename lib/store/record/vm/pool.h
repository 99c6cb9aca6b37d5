/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The values that pools hand out: IP and MAC addresses, VLANs and vsock CIDs. Each is a number of
 * 128 bits here, so one piece of code counts through all of them. Pure.
 */
#ifndef BLX_RECORD_POOL_H
#define BLX_RECORD_POOL_H

#include "core/base/error.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__value {
	int kind;          /* enum blx_pool_kind */
	uint8_t bytes[16]; /* most significant first; IPv4 is mapped to IPv6 */
};

/* The values of a pool, including both ends. */
struct blx__range {
	struct blx__value first;
	struct blx__value last;
	char prefix[8]; /* "/24", for IP addresses; otherwise empty */
};

/* Parses a value as records have it. Ignores the prefix length of an IP address. */
bool blx__value_parse(int kind, const char *text, struct blx__value *ret_value);

/* The reverse, with the prefix length of the range. */
void blx__value_format(const struct blx__range *range, const struct blx__value *value,
	char ret_text[BLX_NAME_SIZE]);

/* Compares two values of one kind, as memcmp() does. */
int blx__value_compare(const struct blx__value *a, const struct blx__value *b);

/* Adds one. The value must be less than the last one of a range. */
void blx__value_next(struct blx__value *value);

/* Every value of the range is then valid in the record of a VM. BLX_EINVAL. */
int blx__pool_parse(const struct blx__pool *pool, struct blx__range *ret_range, blx_error *error);

/* Returns false for the address of a network, and for its broadcast address. */
bool blx__address_is_of_host(const char *address);

#endif
