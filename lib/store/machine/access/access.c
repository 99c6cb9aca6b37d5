/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access.h"

#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "store/record/cluster/release.h"

#include <string.h>

/* The right to write below each system directory. Only administrators write below the others. */
static const struct {
	const char *dir;
	enum blx__right right;
} dirs[] = {
	{":deployments", BLX__RIGHT_SVC},
	{":elections", BLX__RIGHT_WRITE},
	{":files", BLX__RIGHT_WRITE}, /* and svc for those in use: access_effects.h */
	{":jobs", BLX__RIGHT_SVC},
	{":leases", BLX__RIGHT_WRITE},
	{":locks", BLX__RIGHT_WRITE},
	{":migrated", BLX__RIGHT_WRITE},
	{":migrations", BLX__RIGHT_WRITE},
	{":nodes", BLX__RIGHT_NODE},
	{":placement", BLX__RIGHT_WRITE},
	{":pools", BLX__RIGHT_VM},
	{":reservations", BLX__RIGHT_WRITE},
	{":secrets", BLX__RIGHT_WRITE},
	{":services", BLX__RIGHT_WRITE}, /* and svc for what they run: rule/rule.h */
	{":tenants", BLX__RIGHT_WRITE},  /* roots of handles; no records */
	{":triggers", BLX__RIGHT_WRITE},
	{":views", BLX__RIGHT_WRITE},
	{":vms", BLX__RIGHT_VM},
};

enum blx__right blx__access_to_write(const uint8_t *key, size_t key_len)
{
	const uint8_t *end = key_len > 0 ? memchr(key, BLX__KEY_SEPARATOR, key_len) : NULL;
	size_t len = end != NULL ? (size_t)(end - key) : key_len;
	size_t i;

	if (key_len > 0 && !blx__key_is_system(key, key_len)) {
		return BLX__RIGHT_WRITE;
	}
	for (i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		if (strlen(dirs[i].dir) == len && memcmp(key, dirs[i].dir, len) == 0) {
			return dirs[i].right;
		}
	}
	return BLX__RIGHT_ADMIN; /* also at the root, which contains the system directories */
}

bool blx__access_line_covers(const struct blx__txn_line *line, const struct blx__item *item)
{
	return item != NULL &&
	       (line->kind == BLX__TXN_DELETE_TREE || item->key_len == line->key_len) &&
	       blx__key_is_within(blx__item_key(item), item->key_len, line->key, line->key_len);
}

int blx__access_refuse(const struct blx__subject *subject, enum blx__right right,
	const uint8_t *key, size_t key_len, blx_error *error)
{
	char who[BLX__SUBJECT_TEXT_SIZE];
	char path[BLX__PATH_TEXT_SIZE];

	(void)blx__path_format(key, key_len, path);
	(void)blx__subject_text(subject, who);
	return blx__error_set(error, BLX_EPERM,
		"%.80s: %s has no right to \"%s\" there; an administrator can ask \"blixard acl "
		"test\" why",
		path, who, blx__right_name(right));
}

struct check {
	const struct blx__pass *pass;
	const struct blx__subject *subject;
	blx_error *error;
};

static int need(const struct check *check, enum blx__right right, const uint8_t *key, size_t len)
{
	return blx__pass_allows(check->pass, right, key, len)
		       ? 0
		       : blx__access_refuse(check->subject, right, key, len, check->error);
}

static int need_below(
	const struct check *check, enum blx__right right, const uint8_t *key, size_t len)
{
	return blx__pass_allows_below(check->pass, right, key, len)
		       ? 0
		       : blx__access_refuse(check->subject, right, key, len, check->error);
}

/* The removal of a value shows that a condition failed, so the writer needs the right to read what
 * the conditions depend on. */
static int on_condition(const uint8_t *key, size_t key_len, bool children, void *data)
{
	return children ? need_below(data, BLX__RIGHT_READ, key, key_len)
			: need(data, BLX__RIGHT_READ, key, key_len);
}

/* A rollback applies what a release keeps, perhaps with greater rights than its writer had. So to
 * keep a definition takes the right to make it. access_effects.h checks its secrets, and files. */
static enum blx__right right_to_keep(const struct blx__release_entry *entry)
{
	return entry->kind == BLX__RELEASE_OF_SERVICE
		       ? BLX__RIGHT_SVC
		       : blx__access_to_write(entry->key, entry->key_len);
}

/* The count is the version of an empty value, so a client can only raise it, and by one a put. */
static bool counts_release(const struct check *check, const struct blx__txn_line *line)
{
	return check->pass->has_releases && line->kind == BLX__TXN_PUT && line->value_len == 0 &&
	       blx__release_key_is_count(line->key, line->key_len) &&
	       blx__pass_reaches(check->pass,
		       BLX__RIGHT_WRITE | BLX__RIGHT_SVC | BLX__RIGHT_VM | BLX__RIGHT_NODE, NULL,
		       0);
}

static int on_line(void *data, const struct blx__txn_line *line)
{
	struct check *check = data;
	enum blx__right write = blx__access_to_write(line->key, line->key_len);
	struct blx__release_entry entry;
	int rv;

	switch (line->kind) {
	case BLX__TXN_PUT:
	case BLX__TXN_DELETE:
		if (check->pass->has_releases &&
			blx__release_entry_of(line->key, line->key_len, &entry)) {
			return need(check, right_to_keep(&entry), line->key, line->key_len);
		}
		return counts_release(check, line) ? 0
						   : need(check, write, line->key, line->key_len);
	case BLX__TXN_DELETE_TREE:
		return need_below(check, write, line->key, line->key_len);
	case BLX__TXN_PUT_WHILE:
		rv = need(check, write, line->key, line->key_len);
		return rv != 0 ? rv
			       : blx__keep_each(line->keep, line->keep_len, on_condition, check);
	case BLX__TXN_IF_CHILDREN:
	case BLX__TXN_IF_FEWER:
	case BLX__TXN_IF_MORE:
		return need_below(check, BLX__RIGHT_READ, line->key, line->key_len);
	default:
		return need(check, BLX__RIGHT_READ, line->key, line->key_len);
	}
}

int blx__access_check(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *txn, size_t len, blx_error *error)
{
	struct check check = {.pass = pass, .subject = subject, .error = error};
	int rv;

	if (!pass->is_bound) {
		return 0;
	}
	rv = blx__txn_each_line(txn, len, on_line, &check);
	return rv == BLX_EPERM ? rv : 0; /* a malformed transaction is refused elsewhere */
}
