/* SPDX-License-Identifier: Apache-2.0 */
/* --program: sends a file of this machine to the cluster, which then knows it by its checksum. */
#include "svc/program.h"

#include "cli.h"

#include <string.h>

/* The reports only add to an answer, so a command neither waits long nor fails for them. */
#define READ_MS 1000

bool program_is_path(const char *text)
{
	return text[0] != '\0' && text[0] != '{' && strncmp(text, "url=", 4) != 0 &&
	       strncmp(text, "sha256=", 7) != 0 && strncmp(text, "secret=", 7) != 0;
}

static void on_progress(uint64_t done, uint64_t size, void *data)
{
	(void)data;
	progress_set(done >> 10, size >> 10, "KiB");
}

void program_send(struct ctx *ctx, const char *path, blx_record *service)
{
	blx_upload_opts opts = {sizeof opts, .progress = on_progress};
	char *sha256 = NULL;
	uint64_t size;

	must_locally(ctx, blx_program_digest(path, &sha256, &size, ctx->error));
	opts.sha256 = KEEP(ctx, sha256);
	record_set(ctx, service, "program", KEEP(ctx, json_pack("{s:s}", "sha256", sha256)));
	CALL_SLOW(ctx, blx_program_upload, ctx->args.words[0], NULL, path, &opts);
	ctx_restart(ctx);
}

void program_hint_of_backup(struct ctx *ctx)
{
	blx_list_opts opts = {.size = sizeof opts, .timeout_ms = READ_MS};
	json_t *programs = KEEP(ctx, json_object());
	blx_list *list = NULL;

	if (blx_list_children(ctx->client, "/:units", &opts, &list, NULL) != 0) {
		return;
	}
	KEEP(ctx, list);
	FOREACH_ENTRY (entry, list) {
		json_t *report = entry.value != NULL
					 ? json_loadb(entry.value, entry.value_len, 0, NULL)
					 : NULL;

		FOREACH_ITEM (row, json_object_get(report, "programs")) {
			(void)json_object_set_new(programs, status_text(row, "id"), json_true());
		}
		json_decref(report);
	}
	if (json_object_size(programs) > 0) {
		hint(ctx,
			"a backup has no delivered programs, of which this cluster uses %zu; after "
			"a "
			"restore on new hosts, \"blixard apply\" sends them again",
			json_object_size(programs));
	}
}
