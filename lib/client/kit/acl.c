/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the access rules with the same functions as a member. */
#include "client/api/read.h"
#include "core/base/error.h"
#include "core/base/format.h"
#include "core/base/opts.h"
#include "store/kv/path.h"
#include "store/machine/access/access.h"
#include "store/machine/access/rights.h"
#include "store/record/cluster/settings.h"

#include <blixard/acl.h>
#include <blixard/store.h>
#include <stdio.h>
#include <string.h>

#define DIRECTORY "/" BLX__ACL_DIR

void blx_acl_verdict_init(blx_acl_verdict *verdict)
{
	if (verdict != NULL) {
		*verdict = (blx_acl_verdict)BLX_ACL_VERDICT_INIT;
	}
}

static int tree_add(struct blx__tree **tree, const char *path, const void *value, size_t len)
{
	struct blx__item *item;
	struct blx__key key;
	int rv = blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, NULL);

	if (rv != 0) {
		return rv;
	}
	item = blx__item_create(key.bytes, key.len, value, len);
	rv = item != NULL ? blx__tree_put(tree, item) : BLX_ENOMEM;
	if (rv != 0 && item != NULL) {
		blx__item_unref(item);
	}
	return rv;
}

/* Compiles the rules of a list, whether they are enabled or not. */
static int compile(const blx_list *list, struct blx__rights **ret_rights)
{
	blx_list_entry entry = {.size = sizeof entry};
	char path[BLX__PATH_TEXT_SIZE];
	struct blx__tree *tree;
	size_t i;
	int rv = blx__tree_create(&tree);

	if (rv != 0) {
		return rv;
	}
	rv = tree_add(&tree, "/:config/acl.enabled", "1", 1);
	if (rv == 0) { /* at an earlier version, nothing is kept below /:inputs */
		char version[16];
		int len = snprintf(version, sizeof version, "%d", BLX__FORMAT);

		rv = tree_add(&tree, "/:config/version", version, (size_t)len);
	}
	for (i = 0; rv == 0 && list != NULL && blx_list_at(list, i, &entry) == 0; i++) {
		(void)snprintf(path, sizeof path, DIRECTORY "/%s", entry.name);
		rv = entry.has_value ? tree_add(&tree, path, entry.value, entry.value_len) : 0;
	}
	if (rv == 0) {
		rv = blx__rights_of(tree, ret_rights);
	}
	blx__tree_unref(tree);
	return rv;
}

/* What is asked. */
struct question {
	struct blx__subject subject;
	uint8_t right;
	struct blx__key key;
};

static int question_read(const char *subject, const char *right, const char *path,
	struct question *ret_question, blx_error *error)
{
	if (subject == NULL || !blx__subject_parse(subject, &ret_question->subject)) {
		return blx__error_set(error, BLX_EINVAL,
			"acl test: invalid subject \"%.80s\"; examples are \"uid:1000\" and "
			"\"client:alice\"",
			subject != NULL ? subject : "(null)");
	}
	ret_question->right = right != NULL ? blx__right_of_name(right) : 0;
	if (ret_question->right == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"acl test: unknown right \"%.80s\"; the rights are read, list, write, "
			"watch, svc, vm, node and admin",
			right != NULL ? right : "(null)");
	}
	if (path == NULL) {
		return blx__error_set(error, BLX_EINVAL, "acl test: path must not be NULL");
	}
	return blx__path_parse(
		path, strlen(path), ret_question->key.bytes, &ret_question->key.len, NULL, error);
}

static void decide(
	const struct question *question, const struct blx__rights *rights, blx_acl_verdict *verdict)
{
	const struct blx__key *key = &question->key;
	struct blx__pass pass = blx__pass_of(rights, &question->subject);
	enum blx__right right = question->right != BLX__RIGHT_WRITE
					? (enum blx__right)question->right
					: blx__access_to_write(key->bytes, key->len);
	bool allowed;
	const char *rule = blx__pass_decides(&pass, right, key->bytes, key->len, &allowed);

	verdict->allowed = allowed;
	verdict->right = blx__right_name(right);
	(void)snprintf(verdict->rule, sizeof verdict->rule, "%s", rule != NULL ? rule : "");
}

int blx_acl_test(blx_client *client, const char *subject, const char *right, const char *path,
	const blx_read_opts *user_opts, blx_acl_verdict *ret_verdict, blx_error *error)
{
	BLX__ENTER(error);

	blx_acl_verdict verdict = BLX_ACL_VERDICT_INIT;
	blx_list_opts list_opts = BLX_LIST_OPTS_INIT;
	blx_config config = BLX_CONFIG_INIT;
	struct blx__rights *rights = NULL;
	struct question question;
	blx_read_opts opts;
	blx_list *list = NULL;
	int rv;

	if (ret_verdict == NULL) {
		return blx__error_set(error, BLX_EINVAL, "acl test: ret_verdict must not be NULL");
	}
	if (BLX__OUT_CHECK(ret_verdict, BLX_ACL_VERDICT_INIT, error) != 0 ||
		BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0 ||
		question_read(subject, right, path, &question, error) != 0) {
		return BLX_EINVAL;
	}
	BLX__READ_OPTS_COPY(&list_opts, &opts);
	rv = blx_list_children(client, DIRECTORY, &list_opts, &list, error);
	if (rv == 0 || rv == BLX_ENOENT) {
		rv = blx_config_get(client, &opts, &config, error);
	}
	if (rv == 0 && compile(list, &rights) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "acl test: out of memory");
	}
	blx_list_free(list);
	if (rv != 0) {
		return rv;
	}
	decide(&question, rights, &verdict);
	blx__rights_unref(rights);
	verdict.enabled = config.acl_enabled != 0;
	BLX__OUT(ret_verdict, &verdict);
	return blx__error_leave(0, error);
}
