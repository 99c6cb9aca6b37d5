/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/program_check.h"

#include "core/base/assert.h"
#include "core/base/c_locale.h"

#include <blixard/blixard.h>
#include <blixard/parse.h>
#include <stdarg.h>
#include <stdio.h>

const struct node *blx__program_field(const struct node *map, const char *name)
{
	for (size_t i = 0; map != NULL && map->kind == NODE_MAP && i < map->count; i += 2) {
		if (strcmp(map->items[i]->text, name) == 0 &&
			!blx__node_is_null(map->items[i + 1])) {
			return map->items[i + 1];
		}
	}
	return NULL;
}

__attribute__((format(printf, 2, 3))) static void warn(
	const struct program_check *check, const char *format, ...)
{
	char message[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	blx__problems_warn(check->syntax->problems,
		(struct place){check->syntax->file, check->program->line}, "%s %s: program: %s",
		check->kind, check->name, message);
}

/* ---- checksums --------------------------------------------------------------------- */

/* A single program has two: that of the file, and that of the package which a dump shows. */
static void check_checksum(const struct program_check *check, const char *sha256, blx_error *error)
{
	const struct node *given = blx__program_field(check->program, "sha256");
	const struct program_files *files = check->files;
	blx_error why = BLX_ERROR_INIT;
	char *json = NULL;
	char own[65];

	if (given == NULL) {
		return;
	}
	if (blx_parse_field(BLX_RECORD_SERVICE, "program.sha256", given->text, &json, NULL, &why) !=
		0) {
		(void)blx__error_set(error, why.code, "sha256: %.400s", why.message);
		return;
	}
	if (strstr(json, sha256) == NULL && files->form == PROGRAM_SINGLE &&
		blx__program_file_checksum(files, own)) {
		sha256 = own;
	}
	if (strstr(json, sha256) == NULL) {
		(void)blx__error_set(error, BLX_EINVAL, "%s%.200s has the sha256 %s, and not %s",
			files->form == PROGRAM_DIRECTORY ? "the package of the directory " : "",
			files->source, sha256, json);
	}
	blx_free(json);
}

/* ---- single programs --------------------------------------------------------------- */

/* Returns why the file is no program that the kernel runs; NULL: it may be one. */
static const char *describe_single(const struct program_files *files)
{
	static const char *const causes[] = {
		[BLX__PACKAGE_TAR] = "is a tar archive, but is not unpacked under this name; let "
				     "the name end in .tar",
		[BLX__PACKAGE_COMPRESSED] =
			"is compressed, but is not unpacked under this name; let the name of a tar "
			"archive end in .tar.gz, .tar.bz2, .tar.xz or .tar.zst, and decompress a "
			"single program",
		[BLX__PACKAGE_ZIP] = "is a zip archive, but is not unpacked under this name; let "
				     "the name end in .zip, in lower case",
		[BLX__PACKAGE_FOREIGN] =
			"has a format that the hosts do not unpack; pack its files by tar or zip",
		[BLX__PACKAGE_PAGE] =
			"is a web page, such as that of a login or an error; download it again",
		[BLX__PACKAGE_LFS] = "is a pointer of Git LFS; run \"git lfs pull\""};

	return files->form == PROGRAM_SINGLE ? causes[files->kind] : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): a tree has at most SYNTAX_DEPTH_MAX levels */
static bool mentions(const struct program_check *check, const struct node *node, int levels)
{
	bool does = node != check->program && strstr(node->text, check->files->name) != NULL;

	for (size_t i = 0; !does && levels > 0 && node != check->program && i < node->count; i++) {
		does = mentions(check, node->items[i], levels - 1);
	}
	return does;
}

/* A definition that names the file means it, as in [/usr/bin/java, -jar, app.jar]. */
static void check_single(const struct program_check *check)
{
	const char *cause = describe_single(check->files);

	if (cause != NULL && (check->files->kind == BLX__PACKAGE_LFS ||
				     !mentions(check, check->definition, 2))) {
		warn(check, "%.200s %s", check->files->source, cause);
	}
}

/* ---- commands ---------------------------------------------------------------------- */

static const char *without_dot(const char *path)
{
	return path + (strncmp(path, "./", 2) == 0 ? 2 : 0);
}

static void refuse_absent(const struct program_files *files, const char *path, blx_error *error)
{
	const char *folder = blx__program_file_find_folder(files, path);
	char remedy[BLX_ERROR_MESSAGE_SIZE / 2] = "";

	if (describe_single(files) != NULL) {
		(void)blx__error_set(error, BLX_EINVAL, "the command %.100s cannot run: %.150s %s",
			path, files->source, describe_single(files));
		return;
	}
	if (files->form == PROGRAM_SINGLE) {
		(void)snprintf(remedy, sizeof remedy, ", which is a single program; write ./%.100s",
			files->name);
	} else if (folder != NULL) {
		(void)snprintf(remedy, sizeof remedy,
			", whose files are in the folder %.50s; write ./%.50s/%.80s", folder,
			folder, without_dot(path));
	}
	(void)blx__error_set(error, BLX_EINVAL, "the command %.100s is not in %.150s%s", path,
		files->source, remedy);
}

/* A command with a relative path is a file of the program. */
static void check_program(const struct program_check *check, const char *path, blx_error *error)
{
	const struct program_files *files = check->files;

	switch (blx__program_file_find(files, path)) {
	case PROGRAM_FILE_ABSENT:
		refuse_absent(files, path, error);
		break;
	case PROGRAM_FILE_DIRECTORY:
		(void)blx__error_set(error, BLX_EINVAL,
			"the command %.200s is a directory in %.200s", path, files->source);
		break;
	case PROGRAM_FILE_PLAIN:
		(void)blx__error_set(error, BLX_EINVAL,
			"the command %.150s is not executable in %.200s; run \"chmod +x\" before "
			"you pack it, or name its interpreter first",
			path, files->source);
		break;
	case PROGRAM_FILE_DOS:
		warn(check,
			"the command %.150s in %.200s has the line ends of Windows (CRLF), so its "
			"interpreter is not found; convert it by dos2unix",
			path, files->source);
		break;
	default:
		if (describe_single(files) != NULL && files->kind != BLX__PACKAGE_ZIP &&
			files->kind != BLX__PACKAGE_LFS) {
			warn(check, "%.200s %s", files->source, describe_single(files));
		}
	}
}

/* An interpreter gets its script as an argument, which may be any word. So only a file that the
 * archive has one folder further down is a slip. */
static void check_argument(const struct program_check *check, const char *word)
{
	const char *folder =
		word[0] != '/' && strchr(word, '.') != NULL && check->files->is_listed &&
				blx__program_file_find(check->files, word) == PROGRAM_FILE_ABSENT
			? blx__program_file_find_folder(check->files, word)
			: NULL;

	if (folder != NULL) {
		warn(check,
			"%.80s is not in %.150s, whose files are in the folder %.50s; write "
			"%.50s/%.80s",
			word, check->files->source, folder, folder, without_dot(word));
	}
}

static void check_command(
	const struct program_check *check, const struct node *command, blx_error *error)
{
	const struct node *first =
		command != NULL && command->count > 0 ? command->items[0] : command;

	if (first == NULL || error->code != 0) {
		return;
	}
	if (first->text[0] == '/' && command->count > 1) {
		check_argument(check, command->items[1]->text);
	} else if (first->text[0] != '/' && strchr(first->text, '/') != NULL &&
		   strchr(first->text, ' ') == NULL) {
		check_program(check, first->text, error);
	}
}

void blx__program_check_files(
	const struct program_check *check, const char *sha256, blx_error *error)
{
	const struct node *definition = check->definition;

	if (check->files == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "out of memory");
		return;
	}
	check_checksum(check, sha256, error);
	if (error->code == 0 && check->files->refusal.code != 0) {
		(void)blx__error_set(error, check->files->refusal.code, "%.200s: %.300s",
			check->files->source, check->files->refusal.message);
	}
	check_command(check, blx__program_field(definition, "command"), error);
	check_command(check, blx__program_field(blx__program_field(definition, "check"), "command"),
		error);
	check_command(check, blx__program_field(definition, "reload_test"), error);
	if (error->code == 0) {
		check_single(check);
	}
}

/* ---- URLs -------------------------------------------------------------------------- */

/* Returns the first parameter of the query that looks like a token, and the length of its name. */
static const char *find_token(const char *url, int *ret_len)
{
	static const char *const endings[] = {"token", "secret", "password", "signature", "sig",
		"apikey", "api_key", "api-key", "auth"};

	for (const char *at = strchr(url, '?'); at != NULL; at = strchr(at + 1, '&')) {
		size_t len = strcspn(at + 1, "=&#");
		const char *end = at + 1 + len;

		for (size_t i = 0;
			*end == '=' && end[1] != '$' && i < sizeof endings / sizeof endings[0];
			i++) {
			size_t ending_len = strlen(endings[i]);

			if (len >= ending_len &&
				blx__ascii_equal_nocase(end - ending_len, endings[i], ending_len)) {
				*ret_len = len < 40 ? (int)len : 40;
				return at + 1;
			}
		}
	}
	return NULL;
}

/* A single value is spelled as the option is: url=URL,sha256=CHECKSUM,secret=NAME. */
void blx__program_check_url(const struct program_check *check)
{
	PRE(check->program != NULL);

	const struct node *program = check->program;
	const struct node *field = blx__program_field(program, "url");
	const char *url = field != NULL ? field->text : program->text;
	bool has_secret = blx__program_field(program, "secret") != NULL ||
			  strstr(program->text, ",secret=") != NULL ||
			  strncmp(program->text, "secret=", 7) == 0;
	int len = 0;
	const char *token = find_token(url, &len);

	if (token != NULL) {
		blx__problems_advise(check->syntax->problems,
			(struct place){check->syntax->file, check->program->line},
			"%s %s: program: every reader of the definition sees the value of %.*s in "
			"its url; store that by \"blixard secret put NAME\", "
			"write " PROGRAM_TOKEN_WORD " in its place, and add \"secret: NAME\"",
			check->kind, check->name, len, token);
	} else if (!has_secret && strstr(url, PROGRAM_TOKEN_WORD) != NULL) {
		warn(check,
			"nothing replaces " PROGRAM_TOKEN_WORD " in its url; add \"secret: NAME\"");
	}
}
