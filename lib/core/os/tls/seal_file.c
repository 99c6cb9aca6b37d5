/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/seal.h"

#include "core/base/mem.h"
#include "core/os/private_file.h"
#include "core/os/tls/crypto.h"

#include <string.h>

#define PREFIX     "blxkey-"
#define PREFIX_LEN (sizeof PREFIX - 1)
#define LINE_LEN   (PREFIX_LEN + BLX__SEAL_PUBLIC_SIZE - 1)
#define BLANKS     " \t"

#define HEADING    "# Private keys for the secrets of a blixard cluster, the newest last.\n"

struct key_file {
	const char *path;
	char *dir;                   /* owned */
	const char *name;            /* borrowed from path */
	char *text;                  /* owned; NULL: the file was not read */
	struct blx__seal_keys *keys; /* owned */
};

static int no_memory(const struct key_file *file, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "%.200s: out of memory", file->path);
}

static int parse_keys(struct key_file *file, blx_error *error)
{
	struct blx__seal_keys *keys = file->keys;
	const char *line = file->text;

	for (size_t number = 1; *line != '\0'; number++) {
		const char *word = line + strspn(line, BLANKS);
		size_t len = strcspn(word, BLANKS "#\n");
		const char *rest = word + len + strspn(word + len, BLANKS);
		struct blx__seal_key *key = &keys->keys[keys->count];

		line += strcspn(line, "\n");
		line += *line == '\n';
		if (len == 0) {
			continue;
		}
		if (keys->count == BLX__SEAL_KEYS_MAX) {
			return blx__error_set(error, BLX_ECORRUPT, "%.200s has more than %d keys",
				file->path, BLX__SEAL_KEYS_MAX);
		}
		if (len != LINE_LEN || strncmp(word, PREFIX, PREFIX_LEN) != 0 ||
			strchr("#\n", *rest) == NULL ||
			!blx__base64_get(word + PREFIX_LEN, sizeof key->private, key->private)) {
			return blx__error_set(error, BLX_ECORRUPT,
				"%.200s:%zu: not a key of \"blixard secret keygen\"", file->path,
				number);
		}
		if (blx__seal_key_complete(key) != 0) {
			return no_memory(file, error);
		}
		keys->count++;
	}
	return 0;
}

/* Call key_file_finish() also after an error. */
static int key_file_read(struct key_file *file, const char *path, blx_error *error)
{
	const char *slash = strrchr(path, '/');
	int rv;

	*file = (struct key_file){.path = path, .name = slash != NULL ? slash + 1 : path};
	file->dir = slash == NULL   ? blx__strdup(".")
		    : slash == path ? blx__strdup("/")
				    : blx__strndup(path, (size_t)(slash - path));
	file->keys = blx__secret_alloc(sizeof *file->keys);
	if (file->dir == NULL || file->keys == NULL) {
		return no_memory(file, error);
	}
	rv = blx__private_read(&blx__files_posix, file->dir, file->name, &file->text, error);
	return rv != 0 ? rv : parse_keys(file, error);
}

static void key_file_finish(struct key_file *file)
{
	blx__free(file->dir);
	blx__private_free(file->text);
	blx__seal_keys_free(file->keys);
}

int blx__seal_keys_read(const char *path, struct blx__seal_keys **ret_keys, blx_error *error)
{
	struct key_file file;
	int rv = key_file_read(&file, path, error);

	if (rv == 0 && file.keys->count == 0) {
		rv = blx__error_set(error, BLX_ECORRUPT, "%.200s has no key", path);
	}
	if (rv == 0) {
		*ret_keys = file.keys;
		file.keys = NULL;
	}
	key_file_finish(&file);
	return rv;
}

void blx__seal_keys_free(struct blx__seal_keys *keys)
{
	blx__secret_free(keys, sizeof *keys);
}

const struct blx__seal_key *blx__seal_keys_find(
	const struct blx__seal_keys *keys, const char *public)
{
	for (size_t i = 0; i < keys->count; i++) {
		if (strcmp(keys->keys[i].public, public) == 0) {
			return &keys->keys[i];
		}
	}
	return NULL;
}

static int key_file_append(struct key_file *file, const struct blx__seal_key *key, blx_error *error)
{
	const char *before = file->text != NULL && file->text[0] != '\0' ? file->text : HEADING;
	char line[LINE_LEN + 2] = PREFIX;
	char *text;
	int rv;

	blx__base64_put(key->private, sizeof key->private, line + PREFIX_LEN);
	line[LINE_LEN] = '\n';
	text = blx__strjoin(before, before[strlen(before) - 1] == '\n' ? "" : "\n", line);
	rv = text != NULL
		     ? blx__private_write(&blx__files_posix, file->dir, file->name, text, error)
		     : no_memory(file, error);
	blx__wipe(line, sizeof line);
	blx__private_free(text);
	return rv;
}

static int key_file_add(
	struct key_file *file, char ret_public[BLX__SEAL_PUBLIC_SIZE], blx_error *error)
{
	struct blx__seal_key *key = &file->keys->keys[file->keys->count];

	if (file->keys->count == BLX__SEAL_KEYS_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"%.200s has %d keys already; remove the oldest", file->path,
			BLX__SEAL_KEYS_MAX);
	}
	blx__random_bytes(key->private, sizeof key->private);
	if (blx__seal_key_complete(key) != 0) {
		return no_memory(file, error);
	}
	memcpy(ret_public, key->public, sizeof key->public);
	return key_file_append(file, key, error);
}

int blx__seal_keys_add(const char *path, char ret_public[BLX__SEAL_PUBLIC_SIZE], blx_error *error)
{
	struct key_file file;
	int rv = key_file_read(&file, path, error);

	if (rv == BLX_ENOENT) {
		rv = blx__error_leave(0, error);
	}
	rv = rv != 0 ? rv : blx__random_check(error);
	rv = rv != 0 ? rv : key_file_add(&file, ret_public, error);
	key_file_finish(&file);
	return rv;
}
