/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/files.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/hex.h"
#include "ops/base/json.h"

#include <blixard/txn.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A value below "/:" must fit one transaction. */
#define CONTENT_MAX  BLX_TXN_RECORDS_MAX

#define BASE64_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
#define FORMS        "{path: FILE}, {content: TEXT} or {base64: DATA}"

/* ---- names ------------------------------------------------------------------------ */

static bool needs_escape(unsigned char byte, bool is_first)
{
	return byte < ' ' || byte == 0x7f || strchr("/%*", byte) != NULL ||
	       (byte == '.' && is_first);
}

/* Returns the byte of "%XX"; -1: the text is none. */
static int escaped_byte(const char *text)
{
	int high = blx__hex_digit_any_case(text[1]);
	int low = high >= 0 ? blx__hex_digit_any_case(text[2]) : -1;

	return low >= 0 ? high * 16 + low : -1;
}

/* Drops the escapes that a path does not need. name has room for the text. */
static const char *name_respell(const char *text, char *name)
{
	bool is_first = true;
	size_t depth = 2;

	for (; *text != '\0'; text += *text == '%' ? 3 : 1) {
		int byte = *text == '%' ? escaped_byte(text) : (unsigned char)*text;

		if (*text == '/' && is_first) {
			break;
		}
		if (byte < 0 || (*text != '%' && *text != '/' && needs_escape(byte, is_first))) {
			return "as in each path, write %2E for a leading dot, %25 for \"%\", %2A "
			       "for \"*\", and %XX for a control byte";
		}
		if (*text == '%' && needs_escape(byte, is_first)) {
			name += sprintf(name, "%%%02X", (unsigned)byte);
		} else {
			*name++ = (char)byte;
		}
		is_first = *text == '/';
		depth += is_first;
	}
	*name = '\0';
	if (is_first) {
		return "a name is a path below /:files, such as app/config";
	}
	return depth > BLX_PATH_DEPTH_MAX ? "the path is too deep" : NULL;
}

const char *blx__file_name(const char *text, char ret_name[FILE_NAME_SIZE])
{
	const char *fault;
	json_t *escaped;

	if (strncmp(text, FILES_PREFIX, strlen(FILES_PREFIX)) == 0) {
		text += strlen(FILES_PREFIX);
	}
	if (strlen(text) >= FILE_NAME_SIZE) {
		return "the path is too long";
	}
	fault = name_respell(text, ret_name);
	if (fault != NULL) {
		return fault;
	}
	escaped = blx__json_escaped(ret_name);
	if (escaped == NULL) {
		return "out of memory";
	}
	if (json_string_length(escaped) < FILE_NAME_SIZE) {
		memcpy(ret_name, json_string_value(escaped), json_string_length(escaped) + 1);
	} else {
		fault = "the path is too long";
	}
	json_decref(escaped);
	return fault;
}

/* ---- contents: each function returns NULL after an error -------------------------- */

struct reading {
	struct syntax *syntax;
	const char *name;
	size_t line;
	const char *absent; /* the path as it is typed, if there is no such file */
};

static json_t *refuse(const struct reading *reading, int code, const char *what, const char *why)
{
	(void)blx__problems_add(reading->syntax->problems,
		(struct place){reading->syntax->file, reading->line}, code,
		"file %.100s: %.200s%s%s", reading->name, what, what[0] != '\0' ? ": " : "", why);
	return NULL;
}

static json_t *content_of(const struct reading *reading, const void *bytes, size_t len)
{
	json_t *content;

	if (len > CONTENT_MAX) {
		return refuse(reading, BLX_ETOOBIG, "",
			"a file has at most 64 KiB; put a larger one on the hosts");
	}
	content = json_stringn_nocheck(bytes, len);
	return content != NULL ? content : refuse(reading, BLX_ENOMEM, "", "out of memory");
}

/* Reads until the buffer is full or the file ends. Returns 0 or an errno. */
static int read_all(int fd, char *bytes, size_t size, size_t *ret_len)
{
	size_t len = 0;

	while (len < size) {
		ssize_t count = read(fd, bytes + len, size - len);

		if (count == 0) {
			break;
		}
		if (count < 0 && errno != EINTR) {
			return errno;
		}
		len += count > 0 ? (size_t)count : 0;
	}
	*ret_len = len;
	return 0;
}

static json_t *content_of_fd(const struct reading *reading, const char *path, int fd)
{
	struct stat info;
	json_t *content;
	size_t len = 0;
	char *bytes;
	int number;

	if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) {
		return refuse(reading, BLX_EINVAL, path, "must be a regular file");
	}
	bytes = malloc(CONTENT_MAX + 1);
	number = bytes != NULL ? read_all(fd, bytes, CONTENT_MAX + 1, &len) : ENOMEM;
	content = number == 0 ? content_of(reading, bytes, len)
			      : refuse(reading, blx__code_of_errno(number), path, strerror(number));
	free(bytes);
	return content;
}

/* The bytes stay as they are, also line ends and a byte order mark. Without O_NONBLOCK, the open of
 * a FIFO would wait for a writer. */
static json_t *content_of_path(struct reading *reading, const char *path, const char *typed)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	json_t *content;

	if (fd < 0) {
		reading->absent = errno == ENOENT ? typed : NULL;
		return refuse(reading, blx__code_of_errno(errno), path, strerror(errno));
	}
	content = content_of_fd(reading, path, fd);
	(void)close(fd);
	return content;
}

/* Blanks and line ends may be anywhere, because base64(1) wraps its lines. */
static json_t *content_of_base64(const struct reading *reading, const char *text)
{
	char *packed = calloc(2, strlen(text) + 1);
	json_t *content;
	size_t len = 0;
	size_t padding;
	char *bytes;

	if (packed == NULL) {
		return refuse(reading, BLX_ENOMEM, "", "out of memory");
	}
	bytes = packed + strlen(text) + 1;
	for (; *text != '\0'; text++) {
		if (strchr(" \t\r\n", *text) == NULL) {
			packed[len++] = *text;
		}
	}
	padding = len - strspn(packed, BASE64_CHARS);
	if (len % 4 != 0 || padding > 2 || strspn(packed + len - padding, "=") != padding ||
		EVP_DecodeBlock((unsigned char *)bytes, (unsigned char *)packed, (int)len) < 0) {
		content = refuse(reading, BLX_EINVAL, "base64",
			"must be as \"base64 FILE\" prints it, with its padding");
	} else {
		content = content_of(reading, bytes, len / 4 * 3 - padding);
	}
	free(packed);
	return content;
}

char *blx__file_source(const char *base, const struct node *entry)
{
	char *source = NULL;
	const char *path;

	if (entry->kind != NODE_MAP || entry->count != 2 ||
		strcmp(entry->items[0]->text, "path") != 0) {
		return NULL;
	}
	path = entry->items[1]->text;
	return asprintf(&source, "%s%s", path[0] == '/' ? "" : base, path) >= 0 ? source : NULL;
}

/* A program that gets a text from others must not hand its own files to the cluster. */
static json_t *content_of_source(
	struct reading *reading, const char *base, const struct node *entry)
{
	const char *path = entry->items[1]->text;
	json_t *content;
	char *source;

	if (base == NULL) {
		return refuse(reading, BLX_EINVAL, "path",
			"only blx_apply_add_path() reads other files; give the content instead");
	}
	if (path[0] == '\0' || strcmp(path, "-") == 0) {
		return refuse(reading, BLX_EINVAL, "path",
			"must name a file; for standard input, use \"blixard kv put\"");
	}
	source = blx__file_source(base, entry);
	content = source != NULL ? content_of_path(reading, source, path)
				 : refuse(reading, BLX_ENOMEM, "", "out of memory");
	free(source);
	return content;
}

static void warn_of_path(const struct reading *reading, const char *base, const struct node *value)
{
	char *path = NULL;
	struct stat info;

	if (base == NULL || value->kind != NODE_PLAIN || reading->syntax->is_json ||
		asprintf(&path, "%s%s", value->text[0] == '/' ? "" : base, value->text) < 0) {
		return;
	}
	if (stat(path, &info) == 0 && S_ISREG(info.st_mode)) {
		blx__problems_warn(reading->syntax->problems,
			(struct place){reading->syntax->file, reading->line},
			"file %.100s: content: it is the word \"%.100s\"; write path: for that "
			"file, or quote the word",
			reading->name, value->text);
	}
	free(path);
}

static json_t *content_of_map(struct reading *reading, const char *base, const struct node *map)
{
	const struct node *value = map->items[1];
	const char *field = map->items[0]->text;

	reading->line = map->items[0]->line;
	if (strcmp(field, "path") != 0 && strcmp(field, "content") != 0 &&
		strcmp(field, "base64") != 0) {
		return refuse(reading, BLX_EINVAL, field, "unknown field; write " FORMS);
	}
	if (blx__node_text(value) == NULL || blx__node_is_null(value)) {
		return refuse(reading, BLX_EINVAL, field,
			"must be a string; quote it, or begin its lines with \"|\"");
	}
	if (strcmp(field, "path") == 0) {
		return content_of_source(reading, base, map);
	}
	if (strcmp(field, "base64") == 0) {
		return content_of_base64(reading, value->text);
	}
	if (value->is_folded) {
		return refuse(reading, BLX_EINVAL, field,
			"YAML would join its lines; write \"content: |\" to keep them");
	}
	if (value->is_cut) {
		blx__problems_warn(reading->syntax->problems,
			(struct place){reading->syntax->file, reading->line},
			"file %.100s: content: \"%.60s\" ends at the \"#\", which begins a "
			"comment; "
			"quote the value, or put a blank behind the \"#\"",
			reading->name, value->text);
	}
	warn_of_path(reading, base, value);
	return content_of(reading, value->text, strlen(value->text));
}

json_t *blx__files_read(struct syntax *syntax, const char *base, const struct node *const pair[2])
{
	struct reading reading = {syntax, pair[0]->text, pair[0]->line, NULL};
	const struct node *value = pair[1];
	json_t *content;
	json_t *entry;

	if (value->kind == NODE_MAP && value->count == 2) {
		content = content_of_map(&reading, base, value);
	} else if (value->kind == NODE_BLOCK ||
		   (value->kind == NODE_STRING && strchr(value->text, '\n') != NULL)) {
		/* One line could also be meant as a path. */
		content = content_of(&reading, value->text, strlen(value->text));
	} else {
		return refuse(&reading, BLX_EINVAL, "",
			blx__node_is_null(value) ? "must be one of " FORMS "; only --prune removes"
						 : "must be one of " FORMS);
	}
	if (content == NULL) {
		return reading.absent != NULL
			       ? json_pack("{s:s, s:s}", "content", "", "absent", reading.absent)
			       : NULL;
	}
	POST(json_string_length(content) <= CONTENT_MAX);
	entry = json_pack("{s:o}", "content", content);
	return entry != NULL ? entry : refuse(&reading, BLX_ENOMEM, "", "out of memory");
}

/* ---- to a file -------------------------------------------------------------------- */

bool blx__file_is_text(const json_t *content)
{
	json_t *checked = content != NULL ? json_string(json_string_value(content)) : NULL;
	bool is = content == NULL || json_equal(checked, content);

	json_decref(checked);
	return is;
}

json_t *blx__file_base64(const json_t *content)
{
	size_t len = json_string_length(content);
	unsigned char *text = malloc((len + 2) / 3 * 4 + 1);
	json_t *encoded = NULL;

	if (text != NULL) {
		(void)EVP_EncodeBlock(
			text, (const unsigned char *)json_string_value(content), (int)len);
		encoded = json_string((char *)text);
	}
	free(text);
	return encoded;
}

json_t *blx__file_shown(const json_t *entry)
{
	json_t *content = json_object_get(entry, "content");
	json_t *absent = json_object_get(entry, "absent");

	if (absent != NULL) {
		return json_pack("{s:O}", "path", absent);
	}
	return blx__file_is_text(content) ? json_pack("{s:O}", "content", content)
					  : json_pack("{s:o}", "base64", blx__file_base64(content));
}
