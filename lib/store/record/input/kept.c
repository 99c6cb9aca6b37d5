/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/input/kept.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/source_digest.h"
#include "store/record/cluster/settings.h"
#include "store/record/deployment/copy.h"
#include "store/record/input/kept_all.h"
#include "store/record/input/secret.h"

#include <inttypes.h>
#include <stdio.h>

bool blx__kept_is_allowed(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_KEPT_INPUTS;
}

struct blx__kept_id blx__kept_id_of(const struct blx__service *service)
{
	struct blx__kept_id id = {.digest = 0};

	if (blx__service_is_copy(service)) {
		memcpy(id.deployment, service->copy_of, sizeof id.deployment);
		id.digest = service->copy_digest;
	}
	return id;
}

bool blx__kept_key(
	const struct blx__kept_id *id, const struct blx__key *source, struct blx__key *ret_key)
{
	char below[BLX__PATH_TEXT_SIZE] = "";
	char path[2 * BLX__PATH_TEXT_SIZE];
	int len;

	PRE(id->digest != 0);

	if (source != NULL) {
		(void)blx__path_format(source->bytes, source->len, below);
	}
	len = snprintf(path, sizeof path, "/" BLX__KEPT_DIR "/%s/%" PRId64 "%s", id->deployment,
		id->digest, below);
	return blx__path_parse(path, (size_t)len, ret_key->bytes, &ret_key->len, NULL, NULL) == 0;
}

const struct blx__item *blx__kept_item(const struct blx__tree *tree, const struct blx__kept_id *id,
	enum blx__input_kind kind, const char *source)
{
	struct blx__key original;
	struct blx__key key;

	if (id->digest == 0 || !blx__kept_is_allowed(tree) ||
		!blx__source_key(kind, source, &original) || !blx__kept_key(id, &original, &key)) {
		return NULL;
	}
	return blx__tree_get(tree, key.bytes, key.len);
}

static bool are_kept(const struct blx__tree *tree, const struct blx__kept_id *id,
	enum blx__input_kind kind, const char *dict)
{
	BLX__DICT_FOREACH (name, dict) {
		if (blx__kept_item(tree, id, kind, blx__dict_value(name)) == NULL) {
			return false;
		}
	}
	return true;
}

bool blx__kept_has_all(const struct blx__tree *tree, const struct blx__kept_id *id,
	const char *secrets, const char *files)
{
	return are_kept(tree, id, BLX__INPUT_SECRET, secrets) &&
	       are_kept(tree, id, BLX__INPUT_FILE, files);
}

const struct blx__item *blx__kept_resolve(const struct blx__tree *tree,
	const struct blx__kept_id *id, enum blx__input_kind kind, const char *source)
{
	const struct blx__item *current = blx__source_item(tree, kind, source);
	const struct blx__item *kept = blx__kept_item(tree, id, kind, source);

	if (kept == NULL) {
		return current;
	}
	/* A removed secret is gone at once, even while its kept versions wait for their removal.
	 * And a client of 0.2.0 encrypts only the current version for a new key. */
	if (kind == BLX__INPUT_SECRET &&
		(current == NULL || blx__kept_is_same(kind, current, kept))) {
		return current;
	}
	return kept;
}

bool blx__kept_is_same(
	enum blx__input_kind kind, const struct blx__item *a, const struct blx__item *b)
{
	int64_t mark;

	if (blx__item_has_same_value(a, b)) {
		return true;
	}
	if (kind != BLX__INPUT_SECRET) {
		return false;
	}
	mark = blx__source_mark(kind, blx__item_value(a), a->value_len, 0);
	return mark != 0 && mark == blx__source_mark(kind, blx__item_value(b), b->value_len, 0);
}

int64_t blx__source_mark(
	enum blx__input_kind kind, const void *value, size_t len, uint64_t revision)
{
	BLX__CLEANUP_FREE struct blx__secret *secret = NULL;
	uint64_t mixed;

	if (kind != BLX__INPUT_SECRET) {
		return (int64_t)revision;
	}
	if (blx__secret_decode(value, len, &secret, NULL) != 0) {
		return 0;
	}
	/* The revision would also change with the key. Every reader of JSON takes 52 bits. */
	mixed = (uint64_t)secret->updated_at + (uint64_t)secret->version;
	return (int64_t)(mixed * UINT64_C(0x9e3779b97f4a7c15) >> 12) + 1;
}

const char *blx__kept_secret_name(const char *name)
{
	static const char dir[] = "/" BLX__SECRETS_DIR "/";
	const char *digest = strchr(name, '/');
	const char *source = digest != NULL ? strchr(digest + 1, '/') : NULL;

	return source != NULL && strncmp(source, dir, strlen(dir)) == 0 ? source + strlen(dir)
									: NULL;
}

static uint64_t stamp_dict(uint64_t stamp, const struct blx__tree *tree,
	const struct blx__kept_id *id, enum blx__input_kind kind, const char *dict)
{
	BLX__DICT_FOREACH (name, dict) {
		const struct blx__item *item = blx__source_item(tree, kind, blx__dict_value(name));
		const struct blx__item *kept =
			blx__kept_item(tree, id, kind, blx__dict_value(name));

		stamp += kept != NULL ? kept->mod_revision << 32 : 0;
		stamp = (stamp + (item != NULL ? item->mod_revision : 0)) *
			UINT64_C(0x9e3779b97f4a7c15);
	}
	return stamp;
}

uint64_t blx__sources_stamp(const struct blx__tree *tree, const struct blx__kept_id *id,
	const char *secrets, const char *files)
{
	return stamp_dict(stamp_dict(1, tree, id, BLX__INPUT_SECRET, secrets), tree, id,
		BLX__INPUT_FILE, files);
}

int64_t blx__sources_digest(const struct blx__tree *tree, const struct blx__kept_id *id,
	const char *secrets, const char *files)
{
	struct blx__source_digest digest = {0};

	BLX__DICT_FOREACH (name, secrets) {
		const struct blx__item *item =
			blx__kept_resolve(tree, id, BLX__INPUT_SECRET, blx__dict_value(name));
		struct blx__secret *secret = NULL;

		if (item == NULL || blx__secret_decode(blx__item_value(item), item->value_len,
					    &secret, NULL) != 0) {
			return 0;
		}
		blx__source_digest_add_secret(&digest, secret->version, secret->updated_at);
		blx__free(secret);
	}
	BLX__DICT_FOREACH (name, files) {
		const struct blx__item *item =
			blx__kept_resolve(tree, id, BLX__INPUT_FILE, blx__dict_value(name));

		if (item == NULL) {
			return 0;
		}
		blx__source_digest_add_file(&digest, blx__item_value(item), item->value_len);
	}
	return blx__source_digest_value(&digest);
}
