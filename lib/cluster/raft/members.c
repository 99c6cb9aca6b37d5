/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/members.h"

#include "cluster/raft/conf.h"
#include "cluster/raft/libraft.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <blixard/error.h>
#include <stdio.h>
#include <string.h>

static enum blx__member_role role_of(int role)
{
	return role == RAFT_VOTER ? BLX__VOTER : role == RAFT_STANDBY ? BLX__LEARNER : BLX__SPARE;
}

static void server_copy(struct blx__member *member, const struct blx__server_name *server)
{
	memcpy(member->name, server->name, sizeof member->name);
	memcpy(member->address, server->address, sizeof member->address);
	member->pins = server->pins;
}

void blx__members_of_conf(const struct raft_configuration *conf, struct blx__members *ret_members)
{
	unsigned i;

	PRE(conf->n <= BLX__MEMBERS_MAX);

	ret_members->count = conf->n;
	for (i = 0; i < conf->n; i++) {
		const struct raft_server *server = &conf->servers[i];
		struct blx__server_name text;
		struct blx__member *member = &ret_members->list[i];

		member->id = server->id;
		member->role = role_of(server->role);
		if (blx__server_parse(server->address, &text) != 0) {
			text = (struct blx__server_name){0};
		}
		server_copy(member, &text);
	}
}

int blx__members_decode(const void *data, size_t len, struct blx__members *ret_members)
{
	struct raft_configuration conf;
	int rv = blx__conf_decode(data, len, &conf);

	if (rv == 0) {
		blx__members_of_conf(&conf, ret_members);
		raft_configuration_close(&conf);
	}
	return rv;
}

int blx__member_role_raft(enum blx__member_role role)
{
	PRE(role <= BLX__SPARE);

	return role == BLX__VOTER ? RAFT_VOTER : role == BLX__LEARNER ? RAFT_STANDBY : RAFT_SPARE;
}

int blx__member_text(const struct blx__member *member, char *ret_text, size_t size)
{
	struct blx__server_name server = {.pins = member->pins};

	memcpy(server.name, member->name, sizeof server.name);
	memcpy(server.address, member->address, sizeof server.address);
	return blx__server_text(&server, ret_text, size);
}

static int conf_of(const struct blx__members *members, struct raft_configuration *conf)
{
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		char server[BLX__SERVER_TEXT_SIZE];
		int rv = blx__member_text(member, server, sizeof server);

		if (rv != 0) {
			return rv;
		}
		if (raft_configuration_add(
			    conf, member->id, server, blx__member_role_raft(member->role)) != 0) {
			return BLX_ENOMEM;
		}
	}
	return 0;
}

int blx__members_encode(const struct blx__members *members, void **ret_data, size_t *ret_len)
{
	struct raft_configuration conf;
	struct raft_buffer buf;
	int rv;

	PRE(members->count > 0); /* blx__conf_decode() refuses an empty configuration */

	raft_configuration_init(&conf);
	rv = conf_of(members, &conf);
	if (rv == 0 && raft_configuration_encode(&conf, &buf) != 0) {
		rv = BLX_ENOMEM;
	}
	raft_configuration_close(&conf);
	if (rv != 0) {
		return rv;
	}
	blx__conf_clear_padding(&buf);
	*ret_data = blx__memdup(buf.base, buf.len);
	*ret_len = buf.len;
	raft_free(buf.base);
	return *ret_data != NULL ? 0 : BLX_ENOMEM;
}

struct blx__member *blx__members_add(struct blx__members *members, uint64_t id,
	enum blx__member_role role, const char *name, const char *address)
{
	struct blx__member *member = &members->list[members->count];

	PRE(members->count < BLX__MEMBERS_MAX);
	PRE(id != 0);
	PRE(blx__members_find(members, id) == NULL);
	PRE(strlen(name) <= BLX__NAME_LEN_MAX);
	PRE(strlen(address) <= BLX__ADDRESS_LEN_MAX);

	members->count++;
	member->id = id;
	member->role = role;
	(void)snprintf(member->name, sizeof member->name, "%s", name);
	(void)snprintf(member->address, sizeof member->address, "%s", address);
	member->pins = (struct blx__pins){0};
	return member;
}

const struct blx__member *blx__members_find(const struct blx__members *members, uint64_t id)
{
	unsigned i;

	for (i = 0; i < members->count; i++) {
		if (members->list[i].id == id) {
			return &members->list[i];
		}
	}
	return NULL;
}

const struct blx__member *blx__members_find_name(
	const struct blx__members *members, const char *name)
{
	unsigned i;

	for (i = 0; name[0] != '\0' && i < members->count; i++) {
		if (strcmp(members->list[i].name, name) == 0) {
			return &members->list[i];
		}
	}
	return NULL;
}

bool blx__members_equal(const struct blx__members *a, const struct blx__members *b)
{
	unsigned i;

	if (a->count != b->count) {
		return false;
	}
	for (i = 0; i < a->count; i++) {
		const struct blx__member *one = &a->list[i];
		const struct blx__member *other = &b->list[i];

		if (one->id != other->id || one->role != other->role ||
			strcmp(one->name, other->name) != 0 ||
			strcmp(one->address, other->address) != 0 ||
			!blx__pins_equal(&one->pins, &other->pins)) {
			return false;
		}
	}
	return true;
}

unsigned blx__members_voters(const struct blx__members *members)
{
	unsigned voters = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		voters += members->list[i].role == BLX__VOTER;
	}
	return voters;
}

bool blx__members_majority(const struct blx__members *members, blx__member_test is_for, void *data)
{
	unsigned votes = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		votes += members->list[i].role == BLX__VOTER && is_for(&members->list[i], data);
	}
	return votes > blx__members_voters(members) / 2;
}
