/* SPDX-License-Identifier: Apache-2.0 */
/* Adds lines to the operator's files, writes units, and takes both back. A file is replaced
 * atomically, and keeps its mode, its owner and the links to it. */
#include "replace.h"
#include "setup.h"

#include <libgen.h>
#include <sys/stat.h>

#define FILE_MAX (1024 * 1024)

/* The first line of a file that setup has created. A list of units needs a comment at least. */
#define CREATED                                                                                    \
	"# \"blixard setup --undo\" removes the lines that end like this:" SETUP_COMMENT "\n"
#define UNIT_HEADER "# Written by \"blixard setup\". Remove this line to keep your own changes.\n"

const char *file_read(struct setup *setup, const char *path)
{
	char *text = ctx_alloc(setup->ctx, FILE_MAX + 2);
	FILE *file = fopen(path, "re");
	size_t len;
	bool is_read;

	if (file == NULL) {
		setup_must(setup, errno == ENOENT, "read", path);
		return NULL;
	}
	len = fread(text, 1, FILE_MAX + 1, file);
	is_read = ferror(file) == 0;
	(void)fclose(file);
	setup_must(setup, is_read, "read", path);
	if (len > FILE_MAX || strlen(text) != len) {
		SETUP_FAIL(setup, BLX_EIO, "%s must be text in UTF-8, of at most 1 MiB", path);
	}
	return text;
}

bool file_is_broken_link(const char *path)
{
	struct stat status;

	return stat(path, &status) != 0 && errno == ENOENT && lstat(path, &status) == 0;
}

/* NULL: the line has no further word, or an invalid one. */
static const char *word_next(blx_reader *reader)
{
	const char *word = NULL;

	return blx_reader_word(reader, BLX_TEXT_WORD, &word, NULL, NULL) == 0 ? word : NULL;
}

json_t *file_words(struct setup *setup, const char *path, const char *key)
{
	struct ctx *ctx = setup->ctx;
	const char *text = file_read(setup, path);
	json_t *words = KEEP(ctx, json_array());
	blx_reader *reader = NULL;
	const char *line = NULL;

	if (text == NULL) {
		return words;
	}
	must(ctx, blx_reader_create(text, strlen(text), path, &reader, ctx->error));
	(void)KEEP(ctx, reader);
	while (blx_reader_line(reader, &line, NULL, NULL) == 0 && line != NULL) {
		const char *word = word_next(reader);

		if (key != NULL) {
			word = setup_is(word, key) ? word_next(reader) : NULL;
		}
		if (word != NULL) {
			ctx_append_new(ctx, words, out_json_text(word));
		}
	}
	return words;
}

bool file_has(struct setup *setup, const char *path, const char *key, const char *word)
{
	FOREACH_ITEM (one, file_words(setup, path, key)) {
		if (setup_is(json_string_value(one), word)) {
			return true;
		}
	}
	return false;
}

/* ---- writing -------------------------------------------------------------------- */

void file_write(struct setup *setup, const char *path, const char *text, unsigned flags)
{
	bool is_for_member = (flags & FILE_FOR_MEMBER) != 0;
	struct stat like = {.st_gid = is_for_member ? setup->gid : 0,
		.st_mode = is_for_member                  ? 0640
			   : (flags & FILE_FOR_ROOT) != 0 ? 0600
							  : 0644};
	char real[PATH_MAX];
	const char *target = realpath(path, real) != NULL ? real : path;
	int why;

	if (file_is_broken_link(path)) {
		SETUP_FAIL(setup, BLX_EIO, "write %s: it is a link to a missing file", path);
	}
	setup_must(setup, stat(target, &like) == 0 || errno == ENOENT, "read", path);
	why = replace_file(&(struct replacement){.path = target,
		.draft = ctx_format(setup->ctx, "%s.blixard-new", target),
		.text = text,
		.like = &like});
	/* EBUSY: a mount, as /etc/resolv.conf is in a container. */
	errno = why == EBUSY ? replace_contents(target, text) : why;
	setup_must(setup, errno == 0, "write", path);
}

/* ---- lines ---------------------------------------------------------------------- */

void file_add_line(struct setup *setup, const char *path, const char *line, unsigned flags)
{
	bool is_secret = (flags & (FILE_FOR_ROOT | FILE_FOR_MEMBER)) != 0;
	const char *text = file_read(setup, path);
	const char *before = text != NULL ? text : CREATED;
	bool is_open = before[0] != '\0' && before[strlen(before) - 1] != '\n';

	if (!setup_change(setup, "add to %s: %s", path, is_secret ? "(a secret line)" : line)) {
		return;
	}
	text = (flags & FILE_AT_TOP) != 0
		       ? ctx_format(setup->ctx, "%s" SETUP_COMMENT "\n%s", line, before)
		       : ctx_format(setup->ctx, "%s%s%s" SETUP_COMMENT "\n", before,
				 is_open ? "\n" : "", line);
	file_write(setup, path, text, flags);
}

void file_add_lines(struct setup *setup, const char *path, const json_t *lines)
{
	const char *text = file_read(setup, path);
	const char *before = text != NULL ? text : CREATED;
	bool is_open = before[0] != '\0' && before[strlen(before) - 1] != '\n';
	size_t size = strlen(before) + sizeof "\n";
	bool writes = false;
	char *all;
	char *end;

	FOREACH_ITEM (line, lines) {
		size += json_string_length(line) + strlen(SETUP_COMMENT "\n");
	}
	all = ctx_alloc(setup->ctx, size);
	end = stpcpy(stpcpy(all, before), is_open ? "\n" : "");
	FOREACH_ITEM (line, lines) {
		writes = setup_change(setup, "add to %s: %s", path, json_string_value(line));
		end = stpcpy(stpcpy(end, json_string_value(line)), SETUP_COMMENT "\n");
	}
	if (writes) {
		file_write(setup, path, all, 0);
	}
}

/* Returns the text without the lines that setup has added. An editor may have changed their ends.
 */
static const char *text_without_added(struct setup *setup, const char *text)
{
	size_t comment_len = strlen(SETUP_COMMENT);
	char *kept = ctx_alloc(setup->ctx, strlen(text) + 1);
	char *end = kept;

	while (*text != '\0') {
		size_t len = strcspn(text, "\r\n");
		size_t whole = len + (setup_begins(text + len, "\r\n") ? 2 : text[len] != '\0');

		while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t')) {
			len--;
		}
		if (len < comment_len || !setup_begins(text + len - comment_len, SETUP_COMMENT)) {
			end = mempcpy(end, text, whole);
		}
		text += whole;
	}
	return kept;
}

bool file_has_added_lines(struct setup *setup, const char *path)
{
	const char *text = file_read(setup, path);

	return text != NULL && !setup_is(text_without_added(setup, text), text);
}

void file_remove_lines(struct setup *setup, const char *path)
{
	const char *text = file_read(setup, path);
	const char *kept = text != NULL ? text_without_added(setup, text) : NULL;

	if (text == NULL || setup_is(kept, text)) {
		return;
	}
	if (kept[0] == '\0' && strstr(text, CREATED) != NULL) {
		if (setup_change(setup, "remove %s", path)) {
			setup_must(setup, unlink(path) == 0, "remove", path);
		}
	} else if (setup_change(setup, "remove the lines of setup from %s", path)) {
		file_write(setup, path, kept, 0);
	}
}

/* ---- units ---------------------------------------------------------------------- */

static char *unit_path(struct setup *setup, const char *name)
{
	return ctx_format(setup->ctx, SETUP_UNIT_DIR "%s", name);
}

bool file_is_own_unit(struct setup *setup, const char *name)
{
	return setup_begins(file_read(setup, unit_path(setup, name)), UNIT_HEADER);
}

bool file_needs_unit(struct setup *setup, const char *name, const char *text)
{
	const char *there = file_read(setup, unit_path(setup, name));

	return there == NULL ||
	       (setup_begins(there, UNIT_HEADER) && !setup_is(there + strlen(UNIT_HEADER), text));
}

void file_put_unit(struct setup *setup, const char *name, const char *text)
{
	const char *path = unit_path(setup, name);
	const char *dir = dirname(unit_path(setup, name));

	if (file_needs_unit(setup, name, text) && setup_change(setup, "write %s", path)) {
		setup_must(setup, mkdir(dir, 0755) == 0 || errno == EEXIST, "create", dir);
		file_write(setup, path, ctx_format(setup->ctx, UNIT_HEADER "%s", text), 0);
	}
}

void file_remove_unit(struct setup *setup, const char *name)
{
	const char *path = unit_path(setup, name);

	if (file_is_own_unit(setup, name) && setup_change(setup, "remove %s", path)) {
		setup_must(setup, unlink(path) == 0, "remove", path);
		if (strchr(name, '/') != NULL) {
			(void)rmdir(
				dirname(unit_path(setup, name))); /* unless it has other files */
		}
	}
}
