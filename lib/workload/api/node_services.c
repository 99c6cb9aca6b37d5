/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/node_services.h"

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "store/record/service/on_node.h"

struct reader {
	const struct blx__node_scan *scan; /* borrowed */
	bool has_listed;
	blx_list *migrations; /* owned; NULL: none is known */
	struct blx__service service;
	struct blx__migration migration;
};

static int fail_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "read the services: out of memory");
}

static int list_children(
	const struct blx__node_scan *scan, const char *path, blx_list **ret_list, blx_error *error)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;

	opts.timeout_ms = blx__left_ms(scan->until_ns);
	opts.consistency = scan->consistency;
	return blx_list_children(scan->client, path, &opts, ret_list, error);
}

/* Returns BLX_ENOENT, without a message, if the client cannot find the service's migration. */
static int read_migration(struct reader *reader, blx_error *error)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_error why = BLX_ERROR_INIT;
	int rv = reader->has_listed
			 ? 0
			 : list_children(reader->scan, "/:migrations", &reader->migrations, &why);

	reader->has_listed = true;
	if (rv != 0 && rv != BLX_ENOENT && rv != BLX_EPERM) {
		blx__error_copy(error, &why);
		return rv;
	}
	for (size_t i = 0;
		reader->migrations != NULL && blx_list_at(reader->migrations, i, &entry) == 0;
		i++) {
		if (entry.has_value && strcmp(entry.name, reader->service.migration) == 0) {
			rv = blx__record_parse(BLX_RECORD_MIGRATION, entry.value, entry.value_len,
				&reader->migration, NULL);
			return rv == BLX_ENOMEM ? fail_memory(error) : rv != 0 ? BLX_ENOENT : 0;
		}
	}
	return BLX_ENOENT;
}

static int visit_service(struct reader *reader, const blx_list_entry *entry, blx_error *error)
{
	const struct blx__node_scan *scan = reader->scan;
	const struct blx__service *record = &reader->service;
	struct blx__node_service service = {
		.name = entry->name, .revision = entry->revision, .record = record};
	struct blx__presence_facts facts = {.node = record->node,
		.owner = record->owner,
		.seen_node = record->seen_node,
		.is_seen_running = record->seen == BLX_SERVICE_RUNNING,
		.is_seen_ended =
			record->seen == BLX_SERVICE_STOPPED || record->seen == BLX_SERVICE_FAILED,
		.has_left = blx__service_has_left(record, scan->node),
		.from = "",
		.to = record->migration[0] != '\0' ? scan->node : "",
		.is_node_failed = scan->is_node_failed};
	int rv = record->migration[0] != '\0' ? read_migration(reader, error) : BLX_ENOENT;

	if (rv == 0) {
		service.migration = &reader->migration;
		facts.from = reader->migration.from;
		facts.to = reader->migration.to;
	} else if (rv != BLX_ENOENT) {
		return rv;
	}
	service.presence = blx__presence_of(&facts, scan->node);
	rv = scan->visit(&service, scan->data, error);
	if (service.migration != NULL) {
		blx__record_clear(BLX_RECORD_MIGRATION, &reader->migration);
	}
	return rv;
}

int blx__node_scan_run(const struct blx__node_scan *scan, blx_error *error)
{
	BLX__CLEANUP_FREE struct reader *reader = blx__calloc(1, sizeof *reader);
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv;

	if (reader == NULL) {
		return fail_memory(error);
	}
	reader->scan = scan;
	rv = list_children(scan, "/:services", &list, error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv; /* there are no services */
	}
	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		int parsed = entry.has_value ? blx__record_parse(BLX_RECORD_SERVICE, entry.value,
						       entry.value_len, &reader->service, NULL)
					     : BLX_EINVAL;

		if (parsed == BLX_ENOMEM) {
			rv = fail_memory(error);
		} else if (parsed == 0) {
			rv = visit_service(reader, &entry, error);
			blx__record_clear(BLX_RECORD_SERVICE, &reader->service);
		}
	}
	blx_list_free(reader->migrations);
	blx_list_free(list);
	return rv;
}
