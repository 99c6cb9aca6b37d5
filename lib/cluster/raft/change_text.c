/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/change_text.h"

#include "cluster/raft/inner.h"
#include "core/base/assert.h"

#include <stddef.h>
#include <string.h>

static unsigned index_of(const struct raft_configuration *conf, raft_id id)
{
	unsigned i = 0;

	while (i < conf->n && conf->servers[i].id != id) {
		i++;
	}
	PRE(i < conf->n);
	return i;
}

/* Makes libraft append its configuration as it is. Only a change of a role does that. The leader
 * therefore passes for a learner that has the whole log, and is promoted at once. No callback
 * fires before it is a voter again, so nothing else sees the learner. */
static int append_conf(struct raft *raft, struct raft_change *req, raft_change_cb cb)
{
	unsigned i = index_of(&raft->configuration, raft->id);
	struct raft_server *leader = &raft->configuration.servers[i];
	raft_index match = blx__inner_match(raft, i);
	int rv;

	PRE(leader->role == RAFT_VOTER);
	PRE(blx__inner_change(raft) == NULL);
	PRE(raft->state == RAFT_LEADER);

	leader->role = RAFT_STANDBY;
	blx__inner_match_set(raft, i, raft_last_index(raft));
	rv = raft_assign(raft, req, raft->id, RAFT_VOTER, cb);
	raft->configuration.servers[i].role = RAFT_VOTER; /* leader may be freed */
	blx__inner_match_set(raft, i, match);
	if (rv != 0) {
		blx__inner_change_forget(raft); /* or libraft would call back after all */
	}
	return rv;
}

int blx__change_text(
	struct raft *raft, struct raft_change *req, raft_id id, const char *text, raft_change_cb cb)
{
	size_t size = strlen(text) + 1;
	struct raft_server *server;
	char *before;
	char *after;
	int rv;

	if (raft->state != RAFT_LEADER) {
		return RAFT_NOTLEADER;
	}
	server = &raft->configuration.servers[index_of(&raft->configuration, id)];
	after = raft_malloc(size);
	if (after == NULL) {
		return RAFT_NOMEM;
	}
	memcpy(after, text, size);
	before = server->address;
	server->address = after;
	rv = append_conf(raft, req, cb);
	if (rv != 0) {
		server->address = before;
		raft_free(after);
		return rv;
	}
	POST(raft->configuration_uncommitted_index == raft_last_index(raft));
	raft_free(before);
	return 0;
}
