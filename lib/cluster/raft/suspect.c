/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/suspect.h"

#include "cluster/snapshot/manifest.h"
#include "core/base/assert.h"
#include "store/machine/command.h"

#include <blixard/error.h>
#include <stdbool.h>
#include <stddef.h>

static raft_term term_of(const struct raft_message *message)
{
	switch (message->type) {
	case RAFT_IO_APPEND_ENTRIES:
		return message->append_entries.term;
	case RAFT_IO_APPEND_ENTRIES_RESULT:
		return message->append_entries_result.term;
	case RAFT_IO_REQUEST_VOTE:
		return message->request_vote.term;
	case RAFT_IO_REQUEST_VOTE_RESULT:
		return message->request_vote_result.term;
	case RAFT_IO_INSTALL_SNAPSHOT:
		return message->install_snapshot.term;
	case RAFT_IO_TIMEOUT_NOW:
		return message->timeout_now.term;
	default:
		return 0;
	}
}

/* Every member applies each entry once it is committed, and an unreadable one would end them
 * all. */
static const char *look_at_entries(const struct raft_append_entries *args)
{
	unsigned i;

	for (i = 0; i < args->n_entries; i++) {
		const struct raft_entry *entry = &args->entries[i];
		struct blx__entry read;
		int rv = entry->type == RAFT_COMMAND
				 ? blx__entry_read(entry->buf.base, entry->buf.len, &read)
				 : 0;

		if (rv == BLX_EVERSION) {
			return "has an entry of a later version: upgrade this member";
		}
		if (rv != 0) {
			return "has an entry that cannot be read";
		}
	}
	return NULL;
}

static const char *look_at_snapshot(const struct raft_install_snapshot *args)
{
	struct blx__manifest manifest;

	return blx__manifest_decode(args->data.base, args->data.len, &manifest, NULL) != 0
		       ? "has a snapshot's manifest that cannot be read"
		       : NULL;
}

const char *blx__suspect(const struct raft *raft, const struct raft_message *message)
{
	bool leads = message->type == RAFT_IO_APPEND_ENTRIES ||
		     message->type == RAFT_IO_INSTALL_SNAPSHOT;
	raft_term term = term_of(message);

	PRE(raft != NULL && message != NULL);
	if (term > raft->current_term && term - raft->current_term > BLX__TERM_AHEAD_MAX) {
		return "has a term that is far ahead";
	}
	if (leads && raft->state == RAFT_LEADER && term == raft->current_term) {
		return "says that it leads in the term in which this member does";
	}
	if (message->type == RAFT_IO_APPEND_ENTRIES) {
		return look_at_entries(&message->append_entries);
	}
	return message->type == RAFT_IO_INSTALL_SNAPSHOT
		       ? look_at_snapshot(&message->install_snapshot)
		       : NULL;
}
