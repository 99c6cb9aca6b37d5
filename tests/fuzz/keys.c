/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Files with keys: u8 which, then the text of a founder's bundle, or of the keys that a member
 * knows of others. What can be read must be sound.
 */
#include "cluster/net/keyring_file.h"
#include "cluster/offline/bundle.h"
#include "targets.h"

#include <stdio.h>
#include <string.h>

enum { BUNDLE, KEYRING, KINDS };

/* ---- one file that can only be read ---- */

struct input {
	struct blx__files files;
	const uint8_t *data;
	size_t len;
	struct blx__file file;
};

static int input_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	struct input *input = files->impl;

	(void)path;
	(void)flags;
	(void)error;
	*ret_file = &input->file;
	return 0;
}

static void input_close(struct blx__file *file)
{
	(void)file;
}

static int input_read(struct blx__file *file, void *data, size_t len, uint64_t offset,
	size_t *ret_len, blx_error *error)
{
	const struct input *input = file->files->impl;
	size_t left = offset < input->len ? input->len - (size_t)offset : 0;

	(void)error;
	*ret_len = len < left ? len : left;
	if (*ret_len > 0) {
		memcpy(data, input->data + offset, *ret_len);
	}
	return 0;
}

static const struct blx__files_ops input_ops = {
	.open = input_open, .close = input_close, .read = input_read};

/* ---- the readers ---- */

static void run_bundle(const struct blx__files *files)
{
	struct blx__bundle bundle;

	if (blx__bundle_read(files, "a.bundle", &bundle, NULL) == 0) {
		FUZZ_ALWAYS(bundle.count > 0 && bundle.count <= BLX__FOUNDERS_MAX);
		FUZZ_ALWAYS(bundle.name != NULL && bundle.cluster != NULL);
		blx__bundle_finish(&bundle);
	}
}

static void run_keyring(const struct blx__files *files)
{
	static struct blx__keyring keyring;

	keyring = (struct blx__keyring){.count = 0};
	if (blx__keyring_read(files, "dir", &keyring, NULL) == 0) {
		FUZZ_ALWAYS(keyring.newer_count <= BLX__KEYRING_NEWER_MAX);
	}
}

static void run(const uint8_t *data, size_t len)
{
	struct input input = {.files = {.ops = &input_ops, .impl = &input}};

	if (len == 0) {
		return;
	}
	input.data = data + 1;
	input.len = len - 1;
	input.file.files = &input.files;
	if (data[0] % KINDS == BUNDLE) {
		run_bundle(&input.files);
	} else {
		run_keyring(&input.files);
	}
}

/* ---- seeds ---- */

static void seed(void)
{
	static const char pin[] = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
	char text[512];

	(void)snprintf(text, sizeof text,
		"{\"format\": 1, \"cluster\": \"demo\", \"name\": \"a\", \"secret\": \"%s\", "
		"\"members\": [{\"name\": \"a\", \"address\": \"10.0.0.1:7400\"}]}",
		pin);
	fuzz_seed_kind("bundle", BUNDLE, text);
	(void)snprintf(text, sizeof text,
		"{\"format\": 1, \"cluster\": \"demo\", \"name\": \"a\", \"secret\": \"%s\", "
		"\"key\": \"none\", \"members\": [{\"name\": \"a\", \"address\": "
		"\"10.0.0.1:7400\", "
		"\"pin\": \"%s\"}]}",
		pin, pin);
	fuzz_seed_kind("bundle-with-pins", BUNDLE, text);
	(void)snprintf(text, sizeof text, "2 %s\n3 %s %s\n", pin, pin, pin);
	fuzz_seed_kind("keyring", KEYRING, text);
}

const struct fuzz_target fuzz_keys = {.name = "keys", .run = run, .seed = seed, .len_max = 8192};
