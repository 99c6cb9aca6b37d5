/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/programs.h"

#include "core/base/error.h"
#include "ops/apply/program_check.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STAND_IN "0000000000000000000000000000000000000000000000000000000000000000"

/* A single value is a path, unless it is spelled as the option is: url=URL,sha256=CHECKSUM. */
static const struct node *path_of(const struct node *program)
{
	const char *text = program != NULL ? blx__node_text(program) : NULL;

	if (text == NULL) {
		return blx__program_field(program, "path");
	}
	return text[0] == '\0' || text[0] == '{' || strncmp(text, "url=", 4) == 0 ||
			       strncmp(text, "sha256=", 7) == 0 || strncmp(text, "secret=", 7) == 0
		       ? NULL
		       : program;
}

char *blx__program_source(const char *base, const struct node *definition)
{
	const struct node *node = path_of(blx__program_field(definition, "program"));
	const char *path = node != NULL ? blx__node_text(node) : NULL;
	char *source = NULL;

	return path != NULL && asprintf(&source, "%s%s", path[0] == '/' ? "" : base, path) >= 0
		       ? source
		       : NULL;
}

/* Returns why the path cannot stand for the program; NULL: it can. */
static const char *path_fault(const char *base, const struct node *program)
{
	const char *path = blx__node_text(path_of(program));

	for (size_t i = 0; program->kind == NODE_MAP && i < program->count; i += 2) {
		if (strcmp(program->items[i]->text, "path") != 0 &&
			strcmp(program->items[i]->text, "sha256") != 0) {
			return "beside \"path\" it may only have \"sha256\", to check the file";
		}
	}
	if (path == NULL || path[0] == '\0') {
		return "path: must name a file or a directory";
	}
	/* A program that gets a file from others must not hand its own files to the cluster. */
	return base == NULL ? "path: only blx_apply_add_path() reads other files" : NULL;
}

/* Returns the package's entry in desired->packages. Several definitions may name one large file,
 * which is read once. NULL: see error. */
static json_t *package_of(struct desired *desired, const char *source, blx_error *error)
{
	json_t *package = json_object_get(desired->packages, source);
	char *sha256 = NULL;
	uint64_t size;

	if (package != NULL || blx_program_digest(source, &sha256, &size, error) != 0) {
		return package;
	}
	desired->packages = desired->packages != NULL ? desired->packages : json_object();
	package = json_pack("{s:s, s:I}", "sha256", sha256, "bytes", (json_int_t)size);
	blx_free(sha256);
	if (json_object_set_new_nocheck(desired->packages, source, package) != 0) {
		(void)blx__error_set(error, BLX_ENOMEM, "out of memory");
		return NULL;
	}
	return package;
}

static int append(struct syntax *syntax, struct node *parent, struct node *item)
{
	return parent != NULL && item != NULL ? blx__node_append(syntax, parent, item) : BLX_ENOMEM;
}

/* Aliases may share the definition, so it is copied. NULL: out of memory. */
static const struct node *with_checksum(
	struct syntax *syntax, const struct node *definition, size_t line, const char *sha256)
{
	struct node *copy = blx__node_create(syntax, NODE_MAP, definition->line, "", 0);
	struct node *program = blx__node_create(syntax, NODE_MAP, line, "", 0);
	int rv = append(syntax, program, blx__node_create(syntax, NODE_STRING, line, "sha256", 6));

	rv = rv != 0 ? rv
		     : append(syntax, program,
			       blx__node_create(syntax, NODE_STRING, line, sha256, strlen(sha256)));
	for (size_t i = 0; rv == 0 && i < definition->count; i++) {
		bool is_program =
			i % 2 == 1 && strcmp(definition->items[i - 1]->text, "program") == 0;

		rv = append(syntax, copy, is_program ? program : definition->items[i]);
	}
	return rv == 0 ? copy : NULL;
}

const struct node *blx__program_expand(struct desired *desired, struct syntax *syntax,
	const char *base, const struct section *section, const struct node *const pair[2],
	const char **ret_absent)
{
	const struct node *program = blx__program_field(pair[1], "program");
	blx_error why = BLX_ERROR_INIT;
	json_t *package = NULL;
	const char *sha256;
	char *source;

	if (section->record != BLX_RECORD_SERVICE || program == NULL) {
		return pair[1];
	}
	if (path_of(program) == NULL) {
		blx__program_check_url(&(struct program_check){
			syntax, section->kind, pair[0]->text, pair[1], program});
		return pair[1];
	}
	source = path_fault(base, program) == NULL ? blx__program_source(base, pair[1]) : NULL;
	if (source != NULL) {
		package = package_of(desired, source, &why);
	} else if (path_fault(base, program) != NULL) {
		(void)blx__error_set(&why, BLX_EINVAL, "%s", path_fault(base, program));
	} else {
		(void)blx__error_set(&why, BLX_ENOMEM, "out of memory");
	}
	sha256 = blx__field_string(package, "sha256");
	if (package != NULL) {
		const struct program_check check = {syntax, section->kind, pair[0]->text, pair[1],
			program, blx__program_files_get(&desired->programs, source)};

		blx__program_check_files(&check, sha256, &why);
	}
	free(source);
	if (why.code != 0) {
		(void)blx__problems_add(syntax->problems,
			(struct place){syntax->file, program->line}, why.code, "%s %s: program: %s",
			section->kind, pair[0]->text, why.message);
	}
	if (why.code == BLX_ENOENT) {
		*ret_absent = path_of(program)->text;
		return with_checksum(syntax, pair[1], program->line, STAND_IN);
	}
	return why.code == 0 ? with_checksum(syntax, pair[1], program->line, sha256) : NULL;
}
