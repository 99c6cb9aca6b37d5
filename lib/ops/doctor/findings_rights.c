/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_rights.h"

#include "ops/base/json.h"
#include "ops/base/pager.h"

#include <blixard/acl.h>
#include <blixard/blixard.h>
#include <stdio.h>

#define ASK_MS       1000
#define PAGE_ENTRIES 256
#define PATH_SIZE    (BLX_PATH_LEN_MAX + 1)

/* From this cluster version on, the members ask for these rights. */
#define VERSION_WITH_EFFECTS 6

struct audit {
	blx_client *client;
	bool is_in_force;
	bool has_failed;
	json_t *rules; /* owned; by name, those that grant writes */
	json_t *found; /* borrowed from the survey */
};

/* A service, a deployment or a node. Each object has paths as its keys. */
struct user {
	const char *path;
	json_t *writes;  /* that take "svc" at the user; the value says what such a write does */
	json_t *secrets; /* at which they take "svc" too */
};

/* ---- rules ---------------------------------------------------------------------- */

static bool grants(const json_t *rule, const char *right)
{
	const json_t *rights = json_object_get(rule, "rights");

	for (size_t i = 0; i < json_array_size(rights); i++) {
		const char *name = json_string_value(json_array_get(rights, i));

		if (name != NULL && strcmp(name, right) == 0) {
			return !json_is_true(json_object_get(rule, "deny"));
		}
	}
	return false;
}

static void rules_read(struct audit *audit)
{
	struct pager pager = {.client = audit->client,
		.dir = "/:acl",
		.opts = {.size = sizeof pager.opts, .timeout_ms = ASK_MS}};

	while (blx__pager_next(&pager, NULL)) {
		json_t *rule = json_loadb(pager.entry.value, pager.entry.value_len, 0, NULL);

		if (grants(rule, "write") || grants(rule, "node")) {
			(void)json_object_set(audit->rules, pager.entry.name, rule);
		}
		json_decref(rule);
	}
	(void)blx__pager_finish(&pager, 0);
}

/* A rule for all of a kind is tested with a subject that has no rules of its own. */
static blx_acl_verdict verdict_of(
	struct audit *audit, const json_t *rule, const char *right, const char *path)
{
	static const blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	const char *subject = blx__field_string(rule, "subject");
	blx_acl_verdict verdict = BLX_ACL_VERDICT_INIT;

	if (strcmp(subject, "*") == 0 || strcmp(subject, "uid:*") == 0) {
		subject = "uid:4294967294";
	}
	audit->has_failed = audit->has_failed || blx_acl_test(audit->client, subject, right, path,
							 &opts, &verdict, NULL) != 0;
	return verdict;
}

/* Returns a path at which the rule's subject lacks "svc" for the user. NULL: there is none. */
static const char *find_lack(struct audit *audit, const json_t *rule, const struct user *user)
{
	const char *path;
	json_t *value;

	if (!verdict_of(audit, rule, "svc", user->path).allowed) {
		return user->path;
	}
	json_object_foreach(user->secrets, path, value)
	{
		if (!verdict_of(audit, rule, "svc", path).allowed) {
			return path;
		}
	}
	return NULL;
}

/* Most paths are outside of a rule, and need no question to the member. */
static bool may_cover(const json_t *rule, const char *path)
{
	const char *pattern = blx__field_string(rule, "pattern");

	return strncmp(pattern, path, strcspn(pattern, "*%")) == 0;
}

static void rule_check(
	struct audit *audit, const char *name, const json_t *rule, const struct user *user)
{
	const char *lack = NULL;
	const char *path;
	json_t *effect;

	json_object_foreach(user->writes, path, effect)
	{
		blx_acl_verdict verdict;

		if (!may_cover(rule, path) || json_object_get(audit->found, name) != NULL) {
			continue;
		}
		lack = lack != NULL ? lack : find_lack(audit, rule, user);
		if (lack == NULL) {
			return;
		}
		verdict = verdict_of(audit, rule, "write", path);
		if (verdict.allowed && strcmp(verdict.rule, name) == 0) {
			(void)json_object_set_new(audit->found, name,
				json_pack("{s:O, s:O, s:s, s:s, s:b}", "subject",
					json_object_get(rule, "subject"), "effect", effect, "user",
					user->path, "lack", lack, "is_in_force",
					audit->is_in_force));
		}
	}
}

/* ---- records -------------------------------------------------------------------- */

static void input_add(struct user *user, const json_t *source, bool is_secret)
{
	char path[PATH_SIZE];

	if (json_string_length(source) == 0) {
		return;
	}
	(void)snprintf(path, sizeof path, "%s%s", is_secret ? "/:secrets/" : "",
		json_string_value(source));
	(void)json_object_set_new(user->writes, path, json_sprintf("change %s, an input of", path));
	if (is_secret) {
		(void)json_object_set_new(user->secrets, path, json_true());
	}
}

static void inputs_add(struct user *user, const json_t *definition)
{
	const char *name;
	json_t *source;

	json_object_foreach(json_object_get(definition, "files"), name, source)
	{
		input_add(user, source, false);
	}
	json_object_foreach(json_object_get(definition, "secrets"), name, source)
	{
		input_add(user, source, true);
	}
	input_add(user, json_object_get(definition, "fence_secret"), true);
	input_add(user, json_object_get(json_object_get(definition, "program"), "secret"), true);
}

/* No rule can grant a drain or a migration without these two. So they are named only before the
 * upgrade that takes them away. */
static void further_writes_add(struct user *user, const json_t *record)
{
	if (blx__field_string(record, "fence_agent")[0] != '\0') {
		(void)json_object_set_new(
			user->writes, user->path, json_string("remove the fence agent of"));
	}
	if (blx__field_string(json_object_get(record, "data"), "path")[0] != '\0') {
		(void)json_object_set_new(user->writes, "/:migrations/m",
			json_string("delete files by a migration with --replace of"));
	}
}

static void record_check(struct audit *audit, const char *path, const json_t *record)
{
	struct user user = {.path = path, .writes = json_object(), .secrets = json_object()};
	const json_t *versions = json_object_get(record, "versions");
	const char *name;
	json_t *rule;

	inputs_add(&user, record);
	for (size_t i = 0; i < json_array_size(versions); i++) {
		inputs_add(&user, json_object_get(json_array_get(versions, i), "template"));
	}
	if (!audit->is_in_force) {
		further_writes_add(&user, record);
	}
	json_object_foreach(audit->rules, name, rule)
	{
		rule_check(audit, name, rule, &user);
	}
	json_decref(user.writes);
	json_decref(user.secrets);
}

/* A copy has the inputs and the rights of its deployment. */
static void records_check(struct audit *audit, const char *dir)
{
	struct pager pager = {.client = audit->client,
		.dir = dir,
		.opts = {.size = sizeof pager.opts, .timeout_ms = ASK_MS, .limit = PAGE_ENTRIES}};
	const blx_list_entry *entry = &pager.entry;
	char path[PATH_SIZE];

	while (!audit->has_failed &&
		json_object_size(audit->found) < json_object_size(audit->rules) &&
		blx__pager_next(&pager, NULL)) {
		json_t *record = json_loadb(entry->value, entry->value_len, 0, NULL);

		(void)snprintf(path, sizeof path, "%s/%s", dir, entry->name);
		if (blx__field_number(record, "copy_digest") == 0) {
			record_check(audit, path, record);
		}
		json_decref(record);
	}
	(void)blx__pager_finish(&pager, 0);
}

void blx__survey_add_rights(blx_client *client, json_t *survey)
{
	static const blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_config config = BLX_CONFIG_INIT;
	struct audit audit = {.client = client};

	if (blx_config_get(client, &opts, &config, NULL) != 0 || config.acl_enabled == 0 ||
		json_object_set_new(survey, "rules", json_object()) != 0) {
		return;
	}
	audit.is_in_force = config.version >= VERSION_WITH_EFFECTS;
	audit.found = json_object_get(survey, "rules");
	audit.rules = json_object();
	rules_read(&audit);
	records_check(&audit, "/:deployments");
	records_check(&audit, "/:services");
	records_check(&audit, "/:nodes");
	json_decref(audit.rules);
}

void blx__findings_check_rights(struct exam *exam)
{
	const char *name;
	json_t *found;

	json_object_foreach(json_object_get(exam->survey, "rules"), name, found)
	{
		exam->about.name = name;
		blx__exam_add(exam, WARNING, ACCESS_RULE,
			json_is_true(json_object_get(found, "is_in_force"))
				? "the access rule %s does not let %s %s %s: that also takes the "
				  "right "
				  "svc at %s"
				: "the access rule %s lets %s %s %s; from cluster version 6 on, "
				  "that "
				  "also takes the right svc at %s",
			name, blx__field_string(found, "subject"),
			blx__field_string(found, "effect"), blx__field_string(found, "user"),
			blx__field_string(found, "lack"));
	}
}
