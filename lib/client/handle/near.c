/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/near.h"

#include "client/handle/remote_impl.h"
#include "core/base/mem.h"
#include "store/record/cluster/zone.h"

#include <stdio.h>
#include <string.h>

static enum blx__distance distance_at(const struct remote *remote, size_t at)
{
	const struct blx__near *near = remote->near;
	unsigned i;

	for (i = 0; near != NULL && i < near->hosts.count; i++) {
		if (strcmp(near->hosts.list[i].address,
			    blx__addresses_text(&remote->addresses, at)) == 0) {
			return blx__zone_distance(near->zone, near->hosts.zones[i]);
		}
	}
	return BLX__FAR;
}

/* Orders by distance, and then by position. */
static uint64_t order_at(const struct remote *remote, size_t at)
{
	return (uint64_t)distance_at(remote, at) << 32 | at;
}

/* Returns the position of the first address with at least this order that is nearer than the limit.
 * SIZE_MAX: none. */
static size_t first_from(const struct remote *remote, uint64_t order, unsigned limit)
{
	uint64_t best = (uint64_t)limit << 32;
	size_t found = SIZE_MAX;
	size_t at;

	for (at = 0; at < remote->addresses.texts.len;
		at = blx__addresses_after(&remote->addresses, at)) {
		uint64_t own = order_at(remote, at);

		if (own >= order && own < best) {
			best = own;
			found = at;
		}
	}
	return found;
}

/* After the last comes the first. at may be SIZE_MAX. */
static size_t next_after(const struct remote *remote, size_t at, unsigned limit)
{
	size_t next = at != SIZE_MAX ? first_from(remote, order_at(remote, at) + 1, limit) : at;

	return next != SIZE_MAX ? next : first_from(remote, 0, limit);
}

size_t blx__near_next(const struct remote *remote, size_t at)
{
	return next_after(remote, at, BLX__FAR + 1);
}

size_t blx__near_next_nearer(const struct remote *remote, size_t at)
{
	return next_after(remote, at, distance_at(remote, remote->addresses.at));
}

bool blx__near_is_nearer(const struct remote *remote, size_t at)
{
	return distance_at(remote, at) < distance_at(remote, remote->addresses.at);
}

/* Addresses that the caller gave come first. Among equally near ones the search starts at the
 * current address, which spreads the clients. */
static void choose_first(struct remote *remote)
{
	struct blx__addresses *addresses = &remote->addresses;
	size_t end = addresses->given_len != 0 ? addresses->given_len : addresses->texts.len;
	size_t best = addresses->at;
	unsigned i;

	for (i = 0; i < addresses->count; i++) {
		blx__addresses_next(addresses);
		if (addresses->at < end &&
			distance_at(remote, addresses->at) < distance_at(remote, best)) {
			best = addresses->at;
		}
	}
	addresses->at = best;
}

void blx__near_learn(struct remote *remote, const json_t *members)
{
	if (remote->near != NULL) {
		blx__hosts_read(members, &remote->near->hosts);
		blx__remote_probe_start(remote);
	}
}

int blx__near_begin(struct remote *remote, const char *zone, blx_error *error)
{
	int rv = blx__zone_check(zone, strlen(zone), error);
	struct blx__near *near;

	if (rv != 0 || remote->secure.tls == NULL) {
		return rv;
	}
	near = blx__calloc(1, sizeof *near);
	if (near == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", remote->address);
	}
	(void)snprintf(near->zone, sizeof near->zone, "%s", zone);
	near->hosts = remote->secure.client.hosts;
	remote->near = near;
	remote->secure.wants_members = true;
	choose_first(remote);
	return 0;
}
