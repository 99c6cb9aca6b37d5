/* SPDX-License-Identifier: Apache-2.0 */
#include "node.h"

#include <jansson.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>

struct entry {
	struct entry *next;
	blx_node *node; /* borrowed until blx_node_destroy() */
};

static pthread_mutex_t entries_lock = PTHREAD_MUTEX_INITIALIZER;
static struct entry *entries;

void blx_compat_node_opts_init(blx_compat_node_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

static blx_node_opts convert(const blx_compat_node_opts *from)
{
	blx_compat_node_opts old;

	BLX__COMPAT_OPTS(&old, from);
	return (blx_node_opts){.size = sizeof(blx_node_opts),
		.data_dir = old.data_dir,
		.socket_path = old.socket_path,
		.listen = old.listen,
		.flags = old.flags,
		.election_timeout_ms = old.election_timeout_ms,
		.heartbeat_ms = old.heartbeat_ms,
		/* A member writes a snapshot when the log has used half of log_bytes. */
		.log_bytes = 2 * (old.snapshot_bytes < INT64_MAX / 8 ? old.snapshot_bytes
								     : INT64_MAX / 8),
		.snapshot_entries = old.snapshot_entries,
		.segment_bytes = old.segment_bytes,
		.on_change = old.on_change,
		.data = old.data,
		.run_dir = old.run_dir,
		.unit_dir = old.unit_dir,
		.allow_file = old.allow_units,
		.manager = old.manager,
		.bus_address = old.bus_address,
		.guard_command = old.guard_command,
		.agentd_socket = ""}; /* this process asks the service manager itself */
}

int blx_compat_node_create(const blx_compat_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	blx_node_opts today = convert(opts);
	struct entry *entry = blx__compat_malloc(sizeof *entry);
	int rv;

	if (entry == NULL) {
		return blx__compat_no_memory(error, "create a member");
	}
	rv = blx_node_create(&today, ret_node, error);
	if (rv != 0) {
		blx_free(entry);
		return rv;
	}
	(void)pthread_mutex_lock(&entries_lock);
	*entry = (struct entry){.next = entries, .node = *ret_node};
	entries = entry;
	(void)pthread_mutex_unlock(&entries_lock);
	return 0;
}

/* The old timeout is for the handover of leadership alone. Today's is for the whole stop, of which
 * the handover may take half, and a member that exceeds it keeps its directory locked. */
int blx_compat_node_stop(blx_node *node, uint32_t timeout_ms, blx_error *error)
{
	uint32_t whole_ms = timeout_ms < INT32_MAX ? 2 * timeout_ms : UINT32_MAX - 1;

	return blx_node_stop(
		node, whole_ms > BLX_TIMEOUT_DEFAULT_MS ? whole_ms : BLX_TIMEOUT_DEFAULT_MS, error);
}

void blx_compat_node_destroy(blx_node *node)
{
	struct entry **link = &entries;
	struct entry *entry;

	(void)pthread_mutex_lock(&entries_lock);
	while (*link != NULL && (*link)->node != node) {
		link = &(*link)->next;
	}
	entry = *link;
	if (entry != NULL) {
		*link = entry->next;
	}
	(void)pthread_mutex_unlock(&entries_lock);
	blx_free(entry);
	blx_node_free(node);
}

/* A member that does not run has no status. */
static bool knows_address(blx_client *client, const char *address)
{
	bool found = false;
	char *text = NULL;
	json_t *status;
	json_t *member;
	size_t i;

	if (blx_status(client, 0, &text, NULL) != 0) {
		return false;
	}
	status = json_loads(text, 0, NULL);
	blx_free(text);
	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		const char *at = json_string_value(json_object_get(member, "address"));

		found = found || (at != NULL && strcmp(at, address) == 0);
	}
	json_decref(status);
	return found;
}

int blx__compat_with_cluster_at(
	const char *address, blx__compat_client_fn fn, void *data, blx_error *error)
{
	const struct entry *entry;
	int rv = 1;

	(void)pthread_mutex_lock(&entries_lock); /* so that no other thread frees the member */
	for (entry = entries; entry != NULL && rv == 1; entry = entry->next) {
		blx_client *client = blx_node_client(entry->node);

		if (knows_address(client, address)) {
			rv = fn(client, data, error);
		}
	}
	(void)pthread_mutex_unlock(&entries_lock);
	return rv;
}
