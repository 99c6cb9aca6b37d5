/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/acl.h"

#include "core/base/assert.h"
#include "store/record/table/fields.h"

#include <stdlib.h>
#include <string.h>

#define RIGHTS 8

static const char *const names[RIGHTS] = {
	"read", "list", "write", "watch", "svc", "vm", "node", "admin"};

/* The record as it is written. */
struct written {
	char subject[BLX__SUBJECT_TEXT_SIZE];
	char pattern[BLX_PATH_LEN_MAX + 1];
	char rights[RIGHTS][8];
	size_t rights_count;
	int deny;
};

const char *blx__right_name(enum blx__right right)
{
	unsigned i = 0;

	PRE(right > 0 && right <= BLX__RIGHT_ADMIN);

	while ((right >> i & 1) == 0) {
		i++;
	}
	PRE((unsigned)right == 1u << i);
	return names[i];
}

uint8_t blx__right_of_name(const char *name)
{
	unsigned i;

	for (i = 0; i < RIGHTS; i++) {
		if (strcmp(names[i], name) == 0) {
			return (uint8_t)(1 << i);
		}
	}
	return 0;
}

/* ---- subjects ---------------------------------------------------------------------- */

/* A user must have the form that blx__subject_text() writes. Another form would never match. */
static bool is_uid(const char *text)
{
	size_t len = strlen(text);

	/* The greatest number is not a user (os/stream.h, BLX__UID_NONE). */
	return len > 0 && len <= 10 && strspn(text, "0123456789") == len &&
	       (text[0] != '0' || len == 1) && strtoull(text, NULL, 10) < UINT32_MAX;
}

static bool is_name(const char *text)
{
	return text[0] != '\0' && strchr(text, '*') == NULL;
}

static bool subject_ok(const char *text)
{
	static const struct {
		const char *kind;
		bool (*ok)(const char *name);
	} kinds[] = {{"uid:", is_uid}, {"client:", is_name}, {"member:", is_name}};
	size_t i;

	for (i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		size_t len = strlen(kinds[i].kind);

		if (strncmp(text, kinds[i].kind, len) == 0) {
			return strcmp(text + len, "*") == 0 || kinds[i].ok(text + len);
		}
	}
	return strcmp(text, "*") == 0;
}

bool blx__acl_is_about(const char *text, const struct blx__subject *subject)
{
	char own[BLX__SUBJECT_TEXT_SIZE];
	size_t len = strcspn(text, "*");

	(void)blx__subject_text(subject, own);
	return strcmp(text, own) == 0 || (text[len] == '*' && strncmp(text, own, len) == 0);
}

uint8_t blx__acl_to_see(const struct blx__acl_rule *rule)
{
	bool everything = !rule->deny && (rule->rights & BLX__RIGHT_ADMIN) != 0;

	return (everything ? BLX__RIGHTS_ALL : rule->rights) & BLX__RIGHTS_TO_SEE;
}

bool blx__acl_shows_same(const struct blx__acl_rule *a, const struct blx__acl_rule *b)
{
	return a->deny == b->deny && blx__acl_to_see(a) == blx__acl_to_see(b) &&
	       a->pattern.key_len == b->pattern.key_len &&
	       memcmp(a->pattern.key, b->pattern.key, a->pattern.key_len) == 0;
}

static const struct blx__text_rule subject_rule = {subject_ok,
	"\"uid:NUMBER\", \"client:NAME\", \"member:NAME\", one of these with \"*\" for "
	"all, or \"*\""};

/* ---- the record -------------------------------------------------------------------- */

static const struct blx__field fields[] = {
	{.name = "subject",
		.type = BLX__FIELD_TEXT,
		.at = offsetof(struct written, subject),
		.size = sizeof((struct written *)0)->subject,
		.rule = &subject_rule},
	{.name = "pattern",
		.type = BLX__FIELD_TEXT,
		.at = offsetof(struct written, pattern),
		.size = sizeof((struct written *)0)->pattern},
	{.name = "rights",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct written, rights),
		.size = sizeof((struct written *)0)->rights[0],
		.count_at = offsetof(struct written, rights_count),
		.max = RIGHTS},
	{.name = "deny", .type = BLX__FIELD_BOOL, .at = offsetof(struct written, deny)},
};

/* Unknown fields are refused, because a rule with a mistyped "deny" would be a permission. */
static const struct blx__record record = {.what = "an access rule",
	.size = sizeof(struct written),
	.fields = fields,
	.count = sizeof fields / sizeof fields[0]};

static int rights_of(const struct written *written, uint8_t *ret_rights, blx_error *error)
{
	size_t i;

	*ret_rights = 0;
	for (i = 0; i < written->rights_count; i++) {
		uint8_t right = blx__right_of_name(written->rights[i]);

		if (right == 0) {
			return blx__error_set(error, BLX_EINVAL,
				"an access rule: unknown right \"%s\"; the rights are read, list, "
				"write, watch, svc, vm, node and admin",
				written->rights[i]);
		}
		*ret_rights |= right;
	}
	return *ret_rights != 0 ? 0
				: blx__error_set(error, BLX_EINVAL,
					  "an access rule: \"rights\" must have at least one");
}

int blx__acl_parse(const void *value, size_t len, struct blx__acl_rule *ret_rule, blx_error *error)
{
	struct written written;
	int rv = blx__record_decode(&record, value, len, &written, error);

	if (rv == 0 && (written.subject[0] == '\0' || written.pattern[0] == '\0')) {
		rv = blx__error_set(
			error, BLX_EINVAL, "an access rule needs \"subject\" and \"pattern\"");
	}
	if (rv == 0) {
		rv = rights_of(&written, &ret_rule->rights, error);
	}
	if (rv == 0) {
		rv = blx__pattern_parse(
			written.pattern, strlen(written.pattern), &ret_rule->pattern, error);
	}
	if (rv == 0) {
		memcpy(ret_rule->subject, written.subject, sizeof ret_rule->subject);
		ret_rule->deny = written.deny;
	}
	return rv;
}

int blx__acl_put_check(const struct blx__txn_line *put, blx_error *error)
{
	size_t dir = BLX__ACL_DIR_LEN;
	struct blx__acl_rule rule;

	if (put->key_len <= dir || memcmp(put->key, BLX__ACL_DIR "\0", dir + 1) != 0) {
		return 0;
	}
	if (put->key_len - dir - 1 >= BLX__ACL_NAME_SIZE ||
		memchr(put->key + dir + 1, BLX__KEY_SEPARATOR, put->key_len - dir - 1) != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"/" BLX__ACL_DIR
			": the name of a rule must be a single path component of at most %d bytes",
			BLX__ACL_NAME_SIZE - 1);
	}
	return blx__acl_parse(put->value, put->value_len, &rule, error);
}
