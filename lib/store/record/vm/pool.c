/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/vm/pool.h"

#include "core/base/assert.h"
#include "store/record/table/names.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BITS   128
#define V4_AT  12
#define MAC_AT 10

static bool is_v4(const struct blx__value *value)
{
	static const uint8_t mapped[V4_AT] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

	return memcmp(value->bytes, mapped, sizeof mapped) == 0;
}

static bool parse_number(const char *text, uint64_t min, uint64_t max, uint8_t ret[16])
{
	size_t len = strspn(text, "0123456789");
	uint64_t number = strtoull(text, NULL, 10);
	size_t i;

	for (i = 0; i < sizeof number; i++) {
		ret[15 - i] = (uint8_t)(number >> 8 * i);
	}
	return len > 0 && text[len] == '\0' && number >= min && number <= max;
}

bool blx__value_parse(int kind, const char *text, struct blx__value *ret_value)
{
	*ret_value = (struct blx__value){.kind = kind};
	switch (kind) {
	case BLX_POOL_IP:
		return blx__ip_parse(text, ret_value->bytes);
	case BLX_POOL_MAC:
		return blx__mac_parse(text, ret_value->bytes + MAC_AT);
	case BLX_POOL_VLAN:
		return parse_number(text, 1, 4094, ret_value->bytes);
	case BLX_POOL_CID: /* 0 to 2 and the highest one are reserved: vsock(7) */
		return parse_number(text, 3, UINT32_MAX - 1, ret_value->bytes);
	default:
		IMPOSSIBLE("a pool of no known kind");
	}
}

void blx__value_format(const struct blx__range *range, const struct blx__value *value,
	char ret_text[BLX_NAME_SIZE])
{
	const uint8_t *b = value->bytes;
	char ip[INET6_ADDRSTRLEN];

	PRE(value->kind == range->first.kind);

	if (value->kind == BLX_POOL_IP) {
		(void)inet_ntop(is_v4(value) ? AF_INET : AF_INET6, is_v4(value) ? b + V4_AT : b, ip,
			sizeof ip);
		(void)snprintf(ret_text, BLX_NAME_SIZE, "%s%s", ip, range->prefix);
	} else if (value->kind == BLX_POOL_MAC) {
		(void)snprintf(ret_text, BLX_NAME_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x", b[10],
			b[11], b[12], b[13], b[14], b[15]);
	} else {
		(void)snprintf(ret_text, BLX_NAME_SIZE, "%" PRIu32,
			(uint32_t)b[12] << 24 | (uint32_t)b[13] << 16 | (uint32_t)b[14] << 8 |
				b[15]);
	}
}

int blx__value_compare(const struct blx__value *a, const struct blx__value *b)
{
	PRE(a->kind == b->kind);

	return memcmp(a->bytes, b->bytes, sizeof a->bytes);
}

void blx__value_next(struct blx__value *value)
{
	size_t i = sizeof value->bytes;

	do {
		PRE(i > 0);
		value->bytes[--i]++;
	} while (value->bytes[i] == 0);
}

/* ---- ranges --------------------------------------------------------------------- */

static unsigned bit_of(const struct blx__value *value, unsigned i)
{
	return value->bytes[i / 8] >> (7 - i % 8) & 1u;
}

static bool have_same_bits(const struct blx__range *range, unsigned count)
{
	unsigned i = 0;

	while (i < count && bit_of(&range->first, i) == bit_of(&range->last, i)) {
		i++;
	}
	return i == count;
}

static bool ends_with(const struct blx__value *value, unsigned from, unsigned bit)
{
	while (from < BITS && bit_of(value, from) == bit) {
		from++;
	}
	return from == BITS;
}

/* Returns what is wrong with a range of IP addresses; NULL: nothing. */
static const char *fault_of_addresses(const struct blx__pool *pool, const struct blx__range *range)
{
	unsigned length;

	if (range->prefix[0] == '\0') {
		return "\"first\" must have a prefix length, like 10.0.0.10/24";
	}
	if (strchr(pool->first, ':') != NULL && range->first.bytes[0] == 0) {
		return "it must not be in ::/8, which is reserved"; /* and has the mapped IPv4 */
	}
	length = (unsigned)atoi(range->prefix + 1) + (is_v4(&range->first) ? 8 * V4_AT : 0);
	/* The first byte decides whether an address is one of a host. */
	if (!have_same_bits(range, length) ||
		!have_same_bits(range, is_v4(&range->first) ? 8 * V4_AT + 8 : 8)) {
		return "\"last\" must be in the network of \"first\"";
	}
	if (length < BITS - 1 &&
		(ends_with(&range->first, length, 0) ||
			(is_v4(&range->last) && ends_with(&range->last, length, 1)))) {
		return "it must not contain the address of the network, nor its broadcast address";
	}
	return NULL;
}

static const char *fault_of(const struct blx__pool *pool, struct blx__range *range)
{
	static const char *const forms[] = {
		[BLX_POOL_IP] = "\"first\" and \"last\" must be like 10.0.0.10/24 and 10.0.0.200",
		[BLX_POOL_MAC] = "\"first\" and \"last\" must be like 02:00:00:00:00:01",
		[BLX_POOL_VLAN] = "\"first\" and \"last\" must be numbers from 1 to 4094",
		[BLX_POOL_CID] = "\"first\" and \"last\" must be numbers from 3 to 4294967294"};
	const char *prefix = strchr(pool->first, '/');

	if (!blx__value_parse(pool->kind, pool->first, &range->first) ||
		!blx__value_parse(pool->kind, pool->last, &range->last)) {
		return forms[pool->kind];
	}
	if (blx__value_compare(&range->first, &range->last) > 0) {
		return "\"last\" must not be less than \"first\"";
	}
	if (pool->kind == BLX_POOL_MAC && !have_same_bits(range, 8 * MAC_AT + 8)) {
		return "\"first\" and \"last\" must begin with the same byte"; /* no multicast */
	}
	(void)snprintf(range->prefix, sizeof range->prefix, "%s", prefix != NULL ? prefix : "");
	return pool->kind == BLX_POOL_IP ? fault_of_addresses(pool, range) : NULL;
}

bool blx__address_is_of_host(const char *address)
{
	struct blx__pool pool = {.kind = BLX_POOL_IP};
	struct blx__range range;

	(void)snprintf(pool.first, sizeof pool.first, "%s", address);
	memcpy(pool.last, pool.first, sizeof pool.last);
	return strchr(address, '/') == NULL || fault_of(&pool, &range) == NULL;
}

int blx__pool_parse(const struct blx__pool *pool, struct blx__range *ret_range, blx_error *error)
{
	const char *fault = fault_of(pool, ret_range);

	return fault == NULL ? 0 : blx__error_set(error, BLX_EINVAL, "a pool: %s", fault);
}
