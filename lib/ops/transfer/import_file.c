/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/transfer/import_file.h"

#include <blixard/text.h>
#include <blixard/txn.h>
#include <ctype.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The ids of etcd have 64 bits without a sign, which is more than an integer of jansson has. */
#define JSON_FLAGS                                                                                 \
	(JSON_DISABLE_EOF_CHECK | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES)

/* Room for a path that is too long by one escaped byte. */
#define PATH_SIZE (BLX_PATH_LEN_MAX + 8)

struct reader {
	const char *at;
	const char *end;
	size_t line;
	size_t item;     /* the number of the entry in a document of etcd; 0: none */
	bool is_foreign; /* the current document is of etcd or Consul */
	const char *prefix;
	json_t *seen; /* owned: the line of each path */
	struct import_file file;
	char *fault;
};

struct bytes {
	char *data; /* owned; ends with a NUL */
	size_t len;
};

__attribute__((format(printf, 3, 4))) static int refuse(
	const struct reader *reader, int code, const char *format, ...)
{
	int len = reader->item > 0
			  ? snprintf(reader->fault, IMPORT_FAULT_SIZE,
				    "line %zu, key %zu: ", reader->line, reader->item)
			  : snprintf(reader->fault, IMPORT_FAULT_SIZE, "line %zu: ", reader->line);
	char cause[IMPORT_FAULT_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(cause, sizeof cause, format, args);
	va_end(args);
	(void)blx_text_escape(
		cause, strlen(cause), reader->fault + len, IMPORT_FAULT_SIZE - (size_t)len);
	return code;
}

static int no_memory(const struct reader *reader)
{
	return refuse(reader, BLX_ENOMEM, "out of memory");
}

/* ---- values --------------------------------------------------------------------- */

/* Decodes in place. Padding is required, so that a text that was cut is noticed. */
static bool decode_base64(struct bytes *bytes)
{
	size_t count = strspn(
		bytes->data, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
	size_t padding = strspn(bytes->data + count, "=");
	unsigned char *data = (unsigned char *)bytes->data;

	if (bytes->len % 4 != 0 || count + padding != bytes->len || padding > 2) {
		return false;
	}
	for (size_t at = 0; at < bytes->len; at += 1024) {
		unsigned char block[768] = {0};
		size_t len = bytes->len - at < 1024 ? bytes->len - at : 1024;

		if (EVP_DecodeBlock(block, data + at, (int)len) < 0) {
			return false;
		}
		memcpy(data + at / 4 * 3, block, len / 4 * 3);
	}
	bytes->len = bytes->len / 4 * 3 - padding;
	data[bytes->len] = '\0';
	return true;
}

/* A missing field is empty. The caller frees ret_bytes->data, also after a failure. */
static int take_bytes(const struct reader *reader, const json_t *object, const char *field,
	bool is_base64, struct bytes *ret_bytes)
{
	const json_t *text = json_object_get(object, field);

	if (text != NULL && !json_is_string(text)) {
		return refuse(reader, BLX_EINVAL, "\"%s\" must be a string", field);
	}
	ret_bytes->len = json_string_length(text);
	ret_bytes->data = calloc(1, ret_bytes->len + 1);
	if (ret_bytes->data == NULL) {
		return no_memory(reader);
	}
	memcpy(ret_bytes->data, text != NULL ? json_string_value(text) : "", ret_bytes->len);
	return !is_base64 || decode_base64(ret_bytes)
		       ? 0
		       : refuse(reader, BLX_EINVAL, "\"%s\" is not base64", field);
}

/* ---- entries -------------------------------------------------------------------- */

/* The library is the judge of paths. It checks them while a transaction is built. */
static int check_path(const struct reader *reader, const char *path)
{
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	rv = rv != 0 ? rv : blx_txn_put(txn, path, "", 0);
	blx_txn_free(txn);
	if (rv == BLX_ETOOBIG) {
		return refuse(reader, rv, "%.60s...: a path has at most %d bytes and %d components",
			path, BLX_PATH_LEN_MAX, BLX_PATH_DEPTH_MAX);
	}
	if (rv == BLX_EINVAL) {
		return refuse(reader, rv,
			"\"%.60s\" is not the path of a value: no component may be empty, and %%, "
			"*, "
			"control bytes and a leading . are written as %%XX",
			path);
	}
	return rv != 0 ? no_memory(reader) : 0;
}

static int check_entry(struct reader *reader, const char *path, size_t len)
{
	const json_t *earlier = json_object_get(reader->seen, path);
	int rv = check_path(reader, path);

	if (rv != 0) {
		return rv;
	}
	if (len > BLX_VALUE_LEN_MAX) {
		return refuse(reader, BLX_ETOOBIG, "%.80s: the value has %zu bytes, more than %d",
			path, len, BLX_VALUE_LEN_MAX);
	}
	if (earlier != NULL && (size_t)json_integer_value(earlier) == reader->line) {
		return refuse(reader, BLX_EINVAL, "%.80s: an earlier key has the same path", path);
	}
	if (earlier != NULL) {
		return refuse(reader, BLX_EINVAL, "%.80s: line %lld has the same path", path,
			(long long)json_integer_value(earlier));
	}
	rv = json_object_set_new_nocheck(
		reader->seen, path, json_integer((json_int_t)reader->line));
	return rv != 0 ? no_memory(reader) : 0;
}

/* Takes the data of the value on success. */
static int add(struct reader *reader, const char *path, struct bytes *value)
{
	struct import_file *file = &reader->file;
	int rv = check_entry(reader, path, value->len);
	char *copy;

	if (rv != 0) {
		return rv;
	}
	if (file->count == file->room) {
		size_t room = 2 * file->room + 64;
		struct import_entry *grown = reallocarray(file->entries, room, sizeof *grown);

		if (grown == NULL) {
			return no_memory(reader);
		}
		file->entries = grown;
		file->room = room;
	}
	copy = strdup(path);
	if (copy == NULL) {
		return no_memory(reader);
	}
	file->entries[file->count++] = (struct import_entry){
		.path = copy, .value = value->data, .len = value->len, .line = reader->line};
	file->filled += value->len > 0;
	value->data = NULL;
	return 0;
}

/* An unknown field may be a wish that would be dropped, such as a time to live. */
static int check_fields(const struct reader *reader, json_t *object)
{
	static const char *const known[] = {"path", "value", "value_base64", "revision",
		"create_revision", "version", "store_revision", "age_ms", NULL};
	const char *name;
	json_t *field;

	json_object_foreach(object, name, field)
	{
		size_t i = 0;

		while (known[i] != NULL && strcmp(known[i], name) != 0) {
			i++;
		}
		if (known[i] == NULL) {
			blx_error error = BLX_ERROR_INIT;

			(void)blx_reader_fail(NULL, 0, "unknown field", name, known, &error);
			return refuse(reader, BLX_EINVAL, "%s", error.message);
		}
	}
	return 0;
}

/* JSON cannot hold bytes that are not UTF-8, so an export escapes them. The limit of a path counts
 * its text, which the escapes may have tripled. */
static void own_path_of(const char *prefix, const char *text, char path[PATH_SIZE])
{
	size_t used = (size_t)snprintf(path, PATH_SIZE, "%s", prefix);

	for (; *text != '\0' && used <= BLX_PATH_LEN_MAX; text++) {
		if (text[0] == '%' && isxdigit((unsigned char)text[1]) && text[1] >= '8' &&
			isxdigit((unsigned char)text[2])) {
			path[used++] = (char)strtoul((char[]){text[1], text[2], '\0'}, NULL, 16);
			text += 2;
		} else {
			path[used++] = *text;
		}
	}
	path[used] = '\0';
}

static int take_own(struct reader *reader, json_t *object)
{
	const json_t *name = json_object_get(object, "path");
	const char *text = json_string_value(name);
	bool is_base64 = json_object_get(object, "value_base64") != NULL;
	struct bytes value = {0};
	char path[PATH_SIZE];
	int rv = check_fields(reader, object);

	if (rv != 0) {
		return rv;
	}
	if (text == NULL || text[0] != '/' || strlen(text) != json_string_length(name)) {
		return refuse(reader, BLX_EINVAL, "\"path\" must begin with /, and have no NUL");
	}
	if (is_base64 == (json_object_get(object, "value") != NULL)) {
		return refuse(reader, BLX_EINVAL, "needs either \"value\" or \"value_base64\"");
	}
	own_path_of(reader->prefix, text, path);
	rv = take_bytes(reader, object, is_base64 ? "value_base64" : "value", is_base64, &value);
	rv = rv != 0 ? rv : add(reader, path, &value);
	free(value.data);
	return rv;
}

/* ---- keys of other stores ------------------------------------------------------- */

static size_t slashes_in(const char *text)
{
	size_t count = 0;

	for (; *text != '\0'; text++) {
		count += *text == '/';
	}
	return count;
}

/*
 * A key is any bytes. Its "/" separate the components, and a single one at either end is dropped,
 * unless keeps_end. A "/" that would make an empty component, or one too many, is escaped. So
 * decoding the %XX of the path returns the key. Returns whether a "/" was escaped.
 */
static bool path_of(
	const char *prefix, const struct bytes *key, bool keeps_end, char path[PATH_SIZE])
{
	const char *data = key->data;
	size_t len = key->len;
	size_t end = len - (!keeps_end && len > 1 && data[len - 1] == '/' && data[len - 2] != '/');
	size_t i = len > 1 && data[0] == '/' && data[1] != '/';
	size_t used = (size_t)snprintf(path, PATH_SIZE, "%s/", prefix);
	size_t depth = slashes_in(path);
	bool has_escaped = false;

	for (; i < end && used <= BLX_PATH_LEN_MAX; i++) {
		unsigned char byte = (unsigned char)data[i];
		bool is_first = path[used - 1] == '/';
		bool is_plain = byte >= 0x20 && byte != 0x7f && byte != '%' && byte != '*' &&
				(byte != '.' || !is_first);

		if (byte == '/') {
			is_plain = !is_first && i + 1 < end && depth < BLX_PATH_DEPTH_MAX;
			depth += is_plain;
			has_escaped = has_escaped || !is_plain;
		}
		used += (size_t)snprintf(path + used, 4, is_plain ? "%c" : "%%%02X", byte);
	}
	return has_escaped;
}

/* Lists the fault of the current key, so that the other keys can be imported. */
static int add_misfit(struct reader *reader, int code)
{
	struct import_file *file = &reader->file;
	size_t count = file->misfits_count;
	char *cause;

	if ((count & (count - 1)) == 0) { /* the capacity is a power of two */
		struct import_misfit *grown =
			reallocarray(file->misfits, count > 0 ? 2 * count : 1, sizeof *grown);

		if (grown == NULL) {
			return no_memory(reader);
		}
		file->misfits = grown;
	}
	cause = strdup(reader->fault);
	if (cause == NULL) {
		return no_memory(reader);
	}
	file->misfits[file->misfits_count++] = (struct import_misfit){cause, code};
	return 0;
}

static int add_key(struct reader *reader, const struct bytes *key, struct bytes *value)
{
	char path[PATH_SIZE];
	bool has_escaped;
	int rv;

	if (key->len > 0 && key->data[key->len - 1] == '/' && value->len == 0) {
		reader->file.folders++;
		return 0;
	}
	has_escaped = path_of(reader->prefix, key, false, path);
	if (json_object_get(reader->seen, path) != NULL) { /* "a/" follows "a" in an export */
		has_escaped = path_of(reader->prefix, key, true, path);
	}
	rv = reader->prefix[0] == '\0' && path[1] == ':'
		     ? refuse(reader, BLX_EINVAL,
			       "%.80s would be a path of the system; import it below a --prefix",
			       path)
		     : add(reader, path, value);
	reader->file.escaped += rv == 0 && has_escaped;
	return rv == 0 || rv == BLX_ENOMEM ? rv : add_misfit(reader, rv);
}

/* The names of the fields in an entry of another store. */
struct dialect {
	const char *key;
	const char *value;
	const char *lease;
	const char *flags;
};

/* etcd has its keys in base64, and omits an empty value. Consul has them as text. Its HTTP API has
 * other names than its export, and null for an empty value. */
static const struct dialect etcd = {"key", "value", "lease", "flags"};
static const struct dialect consul = {"key", "value", "lease", "flags"};
static const struct dialect consul_api = {"Key", "Value", "Session", "Flags"};

static int take_foreign(struct reader *reader, const json_t *object, const struct dialect *dialect)
{
	const json_t *lease = json_object_get(object, dialect->lease);
	const json_t *text = json_object_get(object, dialect->value);
	size_t count = reader->file.count;
	struct bytes key = {0};
	struct bytes value = {0};
	int rv;

	if (json_object_get(object, dialect->key) == NULL) {
		return refuse(reader, BLX_EINVAL, "needs \"%s\"", dialect->key);
	}
	if (dialect != &etcd && text == NULL) {
		return refuse(reader, BLX_EINVAL, "needs \"%s\"", dialect->value);
	}
	reader->is_foreign = true;
	rv = take_bytes(reader, object, dialect->key, dialect == &etcd, &key);
	if (rv == 0) {
		rv = take_bytes(reader,
			dialect == &consul_api && json_is_null(text) ? NULL : object,
			dialect->value, true, &value);
	}
	rv = rv != 0 ? rv : add_key(reader, &key, &value);
	if (reader->file.count > count) {
		reader->file.entries[count].is_leased =
			json_number_value(lease) != 0 || json_string_length(lease) > 1;
		reader->file.leased += reader->file.entries[count].is_leased;
		reader->file.flagged +=
			json_number_value(json_object_get(object, dialect->flags)) != 0;
	}
	free(key.data);
	free(value.data);
	return rv;
}

static int take_etcd(struct reader *reader, const json_t *document)
{
	const json_t *keys = json_object_get(document, "kvs");
	int rv = 0;

	if (keys != NULL && !json_is_array(keys)) {
		return refuse(reader, BLX_EINVAL, "\"kvs\" must be a list");
	}
	if (json_is_true(json_object_get(document, "more")) ||
		json_number_value(json_object_get(document, "count")) >
			(double)json_array_size(keys)) {
		return refuse(reader, BLX_EINVAL,
			"this export of etcd lacks keys; repeat it without --limit and "
			"--count-only");
	}
	for (reader->item = 1; rv == 0 && reader->item <= json_array_size(keys); reader->item++) {
		rv = take_foreign(reader, json_array_get(keys, reader->item - 1), &etcd);
	}
	reader->item = 0;
	return rv;
}

/* ---- documents ------------------------------------------------------------------ */

static void advance(struct reader *reader, size_t len)
{
	for (; len > 0; len--) {
		reader->line += *reader->at++ == '\n';
	}
}

static bool is_comment(const char *at, const char *end)
{
	return at < end && (*at == '#' || (end - at > 1 && at[0] == '/' && at[1] == '/'));
}

/* Skips blanks, and comments between objects. Returns the next byte, or -1 at the end. */
static int peek(struct reader *reader)
{
	bool in_comment = false;

	for (; reader->at < reader->end; advance(reader, 1)) {
		in_comment =
			*reader->at != '\n' && (in_comment || is_comment(reader->at, reader->end));
		if (!in_comment && memchr(" \t\r\n", *reader->at, 4) == NULL) {
			return (unsigned char)*reader->at;
		}
	}
	return -1;
}

/* Names the usual causes that the text of jansson does not. */
static const char *cause_of(const struct reader *reader, const json_error_t *error)
{
	const char *last = reader->at + (error->position > 0 ? error->position - 1 : 0);
	const char *before = last;

	while (before > reader->at && memchr(" \t\r\n", *--before, 4) != NULL) {
	}
	if (json_error_code(error) != json_error_invalid_syntax) {
		return error->text;
	}
	if (is_comment(last, reader->end)) {
		return "a comment must stand between objects, not within one";
	}
	return *before == ',' && (*last == '}' || *last == ']')
		       ? "JSON allows no comma before a closing bracket"
		       : error->text;
}

/* Only a list may have keys of Consul: a lone "key" and "value" does not say that it is base64. */
static int take_object(struct reader *reader, json_t *object, bool is_in_list)
{
	if (json_object_get(object, "path") != NULL) {
		return take_own(reader, object);
	}
	if (json_object_get(object, "header") != NULL || json_object_get(object, "kvs") != NULL) {
		return take_etcd(reader, object);
	}
	if (is_in_list && json_object_get(object, "flags") != NULL) {
		return take_foreign(reader, object, &consul);
	}
	if (is_in_list && json_object_get(object, "Flags") != NULL) {
		return take_foreign(reader, object, &consul_api);
	}
	return refuse(reader, BLX_EINVAL,
		"needs \"path\" and \"value\", or the output of \"etcdctl get -w json\" or "
		"\"consul kv export\"");
}

static int read_object(struct reader *reader, bool is_in_list)
{
	json_error_t error;
	json_t *object;
	int rv;

	if (peek(reader) != '{') {
		return refuse(reader, BLX_EINVAL,
			"expected a JSON object; etcdctl prints one with -w json");
	}
	object = json_loadb(reader->at, (size_t)(reader->end - reader->at), JSON_FLAGS, &error);
	if (object == NULL) {
		size_t first = reader->line;

		reader->line += error.line > 1 ? (size_t)error.line - 1 : 0;
		return first == reader->line
			       ? refuse(reader, BLX_EINVAL, "%s", cause_of(reader, &error))
			       : refuse(reader, BLX_EINVAL, "%s, in the object of line %zu",
					 cause_of(reader, &error), first);
	}
	rv = take_object(reader, object, is_in_list);
	json_decref(object);
	advance(reader, (size_t)error.position);
	return rv;
}

/* Reads item by item, so that a fault has the line of its item. */
static int read_list(struct reader *reader)
{
	int rv = 0;

	advance(reader, 1);
	if (peek(reader) != ']') {
		rv = read_object(reader, true);
	}
	while (rv == 0 && peek(reader) == ',') {
		advance(reader, 1);
		rv = peek(reader) != ']' ? read_object(reader, true) : 0;
	}
	if (rv == 0 && peek(reader) != ']') {
		return refuse(reader, BLX_EINVAL, "expected \",\" or \"]\"");
	}
	advance(reader, rv == 0);
	return rv;
}

/* "etcdctl get --keys-only" prints the same as for empty values, so it cannot be refused. */
static int read_document(struct reader *reader)
{
	struct import_file *file = &reader->file;
	size_t filled = file->filled;
	size_t first = file->count;
	int rv;

	reader->is_foreign = false;
	rv = peek(reader) == '[' ? read_list(reader) : read_object(reader, false);
	for (size_t i = first; reader->is_foreign && file->filled == filled && i < file->count;
		i++) {
		file->entries[i].is_bare = true;
		file->bare++;
	}
	return rv;
}

int blx__import_file_parse(const char *text, size_t len, const char *prefix,
	struct import_file *ret_file, char fault[IMPORT_FAULT_SIZE])
{
	struct reader reader = {.line = 1, .prefix = prefix, .seen = json_object(), .fault = fault};
	blx_error error = BLX_ERROR_INIT;
	blx_reader *decoded = NULL;
	int rv = blx_reader_create(text, len, NULL, &decoded, &error);

	if (rv == 0 && (rv = blx_reader_all(decoded, &reader.at, &len, &error)) == 0) {
		reader.end = reader.at + len;
	} else {
		(void)snprintf(fault, IMPORT_FAULT_SIZE, "%s", error.message);
	}
	while (rv == 0 && peek(&reader) >= 0) {
		rv = read_document(&reader);
	}
	blx_reader_free(decoded);
	json_decref(reader.seen);
	if (rv != 0) {
		blx__import_file_finish(&reader.file);
	}
	*ret_file = reader.file;
	return rv;
}

void blx__import_file_finish(struct import_file *file)
{
	size_t i;

	for (i = 0; i < file->count; i++) {
		free(file->entries[i].path);
		free(file->entries[i].value);
	}
	for (i = 0; i < file->misfits_count; i++) {
		free(file->misfits[i].cause);
	}
	free(file->misfits);
	free(file->entries);
	*file = (struct import_file){0};
}
