/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_needs.h"

#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/cluster/fence_agent.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/program.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/privileges.h"
#include "store/record/service/run_user.h"
#include "store/record/service/unit_of.h"
#include "store/record/table/names.h"
#include "systemd/units/allow_user.h"

#include <stdio.h>
#include <string.h>

/* Each byte of a name may get a backslash. */
#define PATTERN_SIZE (2 * BLX__ALLOW_PATTERN_MAX + 16)

/* A name, or the names of all copies of a deployment. */
struct family {
	char pattern[PATTERN_SIZE];
	/* The numbers of copies grow for ever, so a list must allow a small and a large one. */
	char samples[2][BLX__ALLOW_PATTERN_MAX + 16];
};

struct search {
	const struct blx__allow_rules *rules;
	json_t *forbidden;
	bool ties_services; /* some line has service=, so a line without it would undo that */
	bool has_failed;    /* out of memory */

	/* Of the current service. */
	const char *name;
	const char *manager;
	char user[BLX__RUN_USER_SIZE]; /* that it asks for; empty: none */
	size_t first;                  /* its items in forbidden */
	struct family service;
	struct family unit;
	struct family value;
};

struct need {
	enum blx__allow_kind kind;
	const struct family *value;
	const char *drbd; /* of a credential: the options that its line needs */
	bool is_of_check; /* of a command: it may run as the line says */
};

static const char *string_of(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

/* ---- patterns ------------------------------------------------------------------- */

static char *pattern_append(char *to, const char *name, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (strchr("*?[\\", name[i]) != NULL) {
			*to++ = '\\';
		}
		*to++ = name[i];
	}
	*to = '\0';
	return to;
}

/* A number follows the first number_at bytes of the name; 0: it has none. A name that is cut here
 * is too long for a line. */
static void family_set(struct family *family, const char *name, size_t number_at)
{
	static const char *const numbers[] = {"1", "987654"};
	size_t len = strnlen(name, BLX__ALLOW_PATTERN_MAX);
	size_t head = number_at > 0 && number_at < len ? number_at : len;
	char *end = pattern_append(family->pattern, name, head);

	(void)pattern_append(stpcpy(end, number_at > 0 ? "[0-9]*" : ""), name + head, len - head);
	for (size_t i = 0; i < 2; i++) {
		(void)snprintf(family->samples[i], sizeof family->samples[i], "%.*s%s%.*s",
			(int)head, name, number_at > 0 ? numbers[i] : "", (int)(len - head),
			name + head);
	}
}

/* ---- one need ------------------------------------------------------------------- */

static const struct family *scope_of(const struct search *search, enum blx__allow_kind kind)
{
	return kind == BLX__ALLOW_UNIT ? &search->service : &search->unit;
}

static bool is_sample_allowed(const struct search *search, const struct blx__allow_rules *rules,
	const struct need *need, size_t sample)
{
	const char *name = need->value->samples[sample];
	const char *by = scope_of(search, need->kind)->samples[sample];
	const struct blx__allow_rule *rule;

	if (need->kind == BLX__ALLOW_PROGRAM) {
		return blx__allow_rules_grant(rules, need->kind, name, search->user) !=
		       BLX__GRANT_NONE;
	}
	if (need->kind == BLX__ALLOW_CREDENTIAL && need->drbd[0] != '\0') {
		return blx__allow_rules_allow_readers(rules, name, by, need->drbd);
	}
	if (need->kind == BLX__ALLOW_DATA) {
		return blx__allow_rules_find_data(rules, name, need->drbd, by) != NULL;
	}
	rule = blx__allow_rules_find(rules, need->kind, name, by);
	return rule != NULL &&
	       (need->kind != BLX__ALLOW_COMMAND || need->is_of_check || search->user[0] == '\0' ||
		       blx__allow_rule_allows_user(rule, search->user));
}

static bool is_allowed(
	const struct search *search, const struct blx__allow_rules *rules, const struct need *need)
{
	return is_sample_allowed(search, rules, need, 0) &&
	       is_sample_allowed(search, rules, need, 1);
}

/* NULL: the line is not UTF-8, or out of memory. */
static json_t *rule_json(const struct blx__allow_rule *rule, bool *has_failed)
{
	struct blx__buf line;
	json_t *json;

	blx__buf_init(&line);
	blx__allow_rule_format(rule, &line);
	json = blx__buf_ok(&line) ? json_stringn((const char *)line.data, line.len) : NULL;
	*has_failed = *has_failed || !blx__buf_ok(&line);
	blx__buf_finish(&line);
	return json;
}

/* Returns the line that allows the command, but not as the service's user; NULL: there is none. */
static json_t *hider_of(struct search *search, const struct need *need)
{
	const struct blx__allow_rule *rule =
		need->kind == BLX__ALLOW_COMMAND &&
				!is_sample_allowed(search, search->rules, need, 0)
			? blx__allow_rules_find(search->rules, need->kind, need->value->samples[0],
				  search->unit.samples[0])
			: NULL;

	return rule != NULL ? rule_json(rule, &search->has_failed) : NULL;
}

/* The next version of a program must not become root's because it has another path. */
static const char *user_of_unit(const struct search *search)
{
	bool is_of_system = search->manager[0] == '\0' || strcmp(search->manager, "system") == 0;

	if (search->user[0] != '\0') { /* with user=root, a check would run as root too */
		return strcmp(search->user, "root") != 0 ? search->user : "";
	}
	for (size_t i = 0; is_of_system && i < search->rules->count; i++) {
		const struct blx__allow_rule *rule = &search->rules->list[i];

		if (rule->kind == BLX__ALLOW_COMMAND && rule->user[0] != '\0' &&
			strcmp(rule->user, "root") != 0 && strcmp(rule->user, "0") != 0 &&
			blx__allow_matches(rule->scope, search->unit.samples[0], 0)) {
			return rule->user;
		}
	}
	return "";
}

static void on_problem(void *data, size_t line, bool is_error, const char *message)
{
}

/* The line is read as a host would read it, so a strange name cannot make it mean more. */
static bool line_serves(struct search *search, const struct blx__buf *line, const struct need *need)
{
	struct blx__allow_rules parsed = {.count = 0};
	int rv = blx__allow_rules_parse(
		line->data, line->len, "a line", on_problem, NULL, &parsed, NULL);
	bool serves = rv == 0 && parsed.count == 1 &&
		      strcmp(parsed.list[0].pattern, need->value->pattern) == 0 &&
		      is_allowed(search, &parsed, need);

	search->has_failed = search->has_failed || rv == BLX_ENOMEM;
	blx__allow_rules_finish(&parsed);
	return serves;
}

/* A check often has the program of its service. Takes the item. */
static void search_add(struct search *search, json_t *item)
{
	for (size_t i = search->first; i < json_array_size(search->forbidden); i++) {
		if (json_equal(json_array_get(search->forbidden, i), item)) {
			json_decref(item);
			return;
		}
	}
	search->has_failed =
		json_array_append_new(search->forbidden, item) != 0 || search->has_failed;
}

static void search_need(struct search *search, const struct need *need)
{
	bool is_scoped = need->kind == BLX__ALLOW_UNIT ? search->ties_services
						       : need->kind != BLX__ALLOW_PROGRAM;
	struct blx__allow_rule rule = {.kind = need->kind,
		.pattern = (char *)need->value->pattern,
		.user = need->drbd,
		.scope = is_scoped ? scope_of(search, need->kind)->pattern : ""};
	struct blx__buf line;

	if (rule.pattern[0] == '\0' || is_allowed(search, search->rules, need)) {
		return;
	}
	if (need->kind == BLX__ALLOW_COMMAND) {
		rule.user = user_of_unit(search);
	} else if (need->kind == BLX__ALLOW_PROGRAM) {
		rule.user = search->user;
	}
	blx__buf_init(&line);
	blx__allow_rule_format(&rule, &line);
	if (blx__buf_ok(&line)) {
		json_t *impossible = line_serves(search, &line, need) ? NULL : json_true();
		char *text = blx__strndup((const char *)line.data, line.len);

		if (text != NULL) {
			blx__text_cut_whole(text);
		}
		search_add(search,
			json_pack("{s:s, s:s, s:o*, s:o*}", "service", search->name, "line", text,
				"impossible", impossible, "hidden_by", hider_of(search, need)));
		blx__free(text);
	}
	search->has_failed = search->has_failed || !blx__buf_ok(&line);
	blx__buf_finish(&line);
}

static void search_name(struct search *search, enum blx__allow_kind kind, const char *name)
{
	family_set(&search->value, name, 0);
	search_need(search, &(struct need){kind, &search->value, "", false});
}

static void search_keys(struct search *search, enum blx__allow_kind kind, json_t *object)
{
	for (void *at = json_object_iter(object); at != NULL;
		at = json_object_iter_next(object, at)) {
		search_name(search, kind, json_object_iter_key(at));
	}
}

/* ---- one service ---------------------------------------------------------------- */

static void search_credentials(struct search *search, const json_t *record, const char *field)
{
	json_t *secrets = json_object_get(record, "secrets");
	json_t *object = json_object_get(record, field);

	for (void *at = json_object_iter(object); at != NULL;
		at = json_object_iter_next(object, at)) {
		const char *name = json_object_iter_key(at);
		const json_t *given =
			json_object_get(json_object_get(record, "file_options"), name);
		char options[BLX__FILE_FORM_SIZE];
		struct blx__file_form form;
		bool is_wide = blx__file_form_parse(string_of(given), &form) == NULL &&
			       blx__allow_form_needs_consent(&form, object == secrets,
				       json_object_size(secrets) > 0, options);

		family_set(&search->value, name, 0);
		search_need(search, &(struct need){BLX__ALLOW_CREDENTIAL, &search->value,
					    is_wide ? options : "", false});
	}
}

static bool is_deployment(const json_t *record)
{
	return json_object_get(record, "copies") != NULL ||
	       json_object_get(record, "update") != NULL;
}

/* As deployment/copy.h and service/unit_of.h name them. */
static void search_take_names(struct search *search, const json_t *record)
{
	const char *unit = string_of(json_object_get(record, "unit"));
	const char *instance = strstr(unit, "@.");
	bool has_copies = is_deployment(record);
	size_t number_at = has_copies ? strlen(search->name) + 1 : 0;
	char text[BLX__ALLOW_PATTERN_MAX];

	(void)snprintf(text, sizeof text, "%s%s", search->name, has_copies ? "." : "");
	family_set(&search->service, text, number_at);
	if (unit[0] != '\0') {
		bool is_template =
			has_copies && instance != NULL && strchr(instance + 2, '.') == NULL;

		family_set(&search->unit, unit, is_template ? (size_t)(instance - unit) + 1 : 0);
	} else if (json_is_true(json_object_get(record, "vm"))) {
		(void)snprintf(text, sizeof text, BLX__VM_UNIT_FORMAT, search->name);
		family_set(&search->unit, text, 0);
	} else {
		(void)snprintf(
			text, sizeof text, "%s%s.service", search->name, has_copies ? "." : "");
		family_set(&search->unit, text, number_at);
	}
}

static void search_items(struct search *search, enum blx__allow_kind kind, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		search_name(search, kind, string_of(json_array_get(list, i)));
	}
}

static void search_privileges(struct search *search, const json_t *record)
{
	const char *name = string_of(json_object_get(record, "state_directory"));
	char path[BLX__ALLOW_PATTERN_MAX];

	(void)snprintf(path, sizeof path, BLX__STATE_DIR "/%s", name);
	search_name(search, BLX__ALLOW_DIRECTORY, name[0] != '\0' ? path : "");
	search_items(search, BLX__ALLOW_GROUP, json_object_get(record, "groups"));
	if (json_is_true(json_object_get(record, "privileged_ports"))) {
		search_name(search, BLX__ALLOW_CAPABILITY, BLX__PORTS_CAPABILITY);
	}
}

static void search_data(struct search *search, const json_t *record)
{
	const json_t *data = json_object_get(record, "data");

	search_items(search, BLX__ALLOW_UNIT, json_object_get(record, "parts"));
	family_set(&search->value, string_of(json_object_get(data, "path")), 0);
	search_need(search, &(struct need){BLX__ALLOW_DATA, &search->value,
				    string_of(json_object_get(data, "drbd")), false});
}

/* Comes last, because the address of a deployment has a unit of its own. */
static void search_address(struct search *search, const json_t *record)
{
	const char *address = string_of(json_object_get(record, "address"));
	char text[BLX_UNIT_NAME_SIZE];

	if (is_deployment(record)) {
		(void)snprintf(text, sizeof text, BLX__VIP_UNIT_PREFIX "%s.service", search->name);
		family_set(&search->unit, text, 0);
	}
	/* With its prefix, the line would allow the whole network. */
	(void)snprintf(text, sizeof text, "%.*s", (int)strcspn(address, "/"), address);
	search_name(search, BLX__ALLOW_ADDRESS, text);
}

/* As blx__service_run_user() decides. A delivered program needs no line for its commands. */
static void search_commands(struct search *search, const json_t *record, const json_t *command)
{
	const json_t *probe = json_object_get(json_object_get(record, "check"), "command");
	const json_t *test = json_object_get(record, "reload_test");
	const char *deployment = string_of(json_object_get(record, "copy_of"));
	const char *user = string_of(json_object_get(record, "user"));
	const json_t *program = json_object_get(record, "program");
	bool has_command = json_array_size(command) > 0;

	(void)snprintf(search->user, sizeof search->user, "%s",
		has_command && blx__rule_user.ok(user) ? user : "");
	if (has_command && (json_object_size(program) > 0 || json_string_length(program) > 0)) {
		if (search->user[0] == '\0') {
			blx__user_of_program(
				deployment[0] != '\0' ? deployment : search->name, search->user);
		}
		search_need(search, &(struct need){BLX__ALLOW_PROGRAM, &search->unit, "", false});
		if (json_string_length(json_object_get(program, "secret")) > 0) {
			search_name(search, BLX__ALLOW_CREDENTIAL, BLX__PROGRAM_CREDENTIAL);
		}
		return;
	}
	search_name(search, BLX__ALLOW_COMMAND, string_of(json_array_get(command, 0)));
	family_set(&search->value, string_of(json_array_get(probe, 0)), 0);
	search_need(search, &(struct need){BLX__ALLOW_COMMAND, &search->value, "", true});
	family_set(&search->value, string_of(json_array_get(test, 0)), 0);
	search_need(search, &(struct need){BLX__ALLOW_COMMAND, &search->value, "", true});
}

static void search_service(struct search *search, const char *name, const json_t *record)
{
	const json_t *command = json_object_get(record, "command");
	char uid[32];

	search->name = name;
	search->manager = string_of(json_object_get(record, "manager"));
	search->first = json_array_size(search->forbidden);
	if (blx__manager_driver(search->manager) != NULL) {
		return;
	}
	search_take_names(search, record);
	if (strcmp(search->unit.samples[0], BLX__FENCE_UNIT) == 0) {
		return; /* no host runs a service as that unit, and its lines allow fence agents */
	}
	if (blx__unit_is_vip(search->unit.samples[0], name)) {
		command = NULL;
	} else {
		search_need(search, &(struct need){BLX__ALLOW_UNIT, &search->unit, "", false});
	}
	if (blx__manager_uid(search->manager) >= 0) {
		(void)snprintf(uid, sizeof uid, "%ld", blx__manager_uid(search->manager));
		search_name(search, BLX__ALLOW_USER, uid);
	}
	search_commands(search, record, command);
	search_keys(search, BLX__ALLOW_ENV, json_object_get(record, "env"));
	search_items(search, BLX__ALLOW_ENV, json_object_get(record, "secret_env"));
	search_credentials(search, record, "secrets");
	search_credentials(search, record, "files");
	search_privileges(search, record);
	search_data(search, record);
	search_address(search, record);
}

int blx__allow_needs_find(const struct blx__allow_rules *rules, json_t *services, json_t *forbidden)
{
	BLX__CLEANUP_FREE struct search *search = blx__calloc(1, sizeof *search);

	if (search == NULL) {
		return BLX_ENOMEM;
	}
	search->rules = rules;
	search->forbidden = forbidden;
	for (size_t i = 0; i < rules->count; i++) {
		search->ties_services |=
			rules->list[i].kind == BLX__ALLOW_UNIT && rules->list[i].scope[0] != '\0';
	}
	for (void *at = json_object_iter(services); at != NULL;
		at = json_object_iter_next(services, at)) {
		search_service(search, json_object_iter_key(at), json_object_iter_value(at));
	}
	return search->has_failed ? BLX_ENOMEM : 0;
}

bool blx__allow_needs_first(
	const char *rules, const char *name, const char *definition, char *ret_line, size_t size)
{
	json_t *services = json_pack("{s:o}", name, blx__json_loads(definition, 0));
	json_t *forbidden = json_array();
	struct blx__allow_rules parsed = {.count = 0};
	const json_t *line;

	if (blx__allow_rules_parse(
		    rules, strlen(rules), "the list", on_problem, NULL, &parsed, NULL) == 0) {
		(void)blx__allow_needs_find(&parsed, services, forbidden);
	}
	line = json_object_get(json_array_get(forbidden, 0), "line");
	(void)snprintf(ret_line, size, "%s", string_of(line));
	blx__text_cut_whole(ret_line);
	blx__allow_rules_finish(&parsed);
	json_decref(forbidden);
	json_decref(services);
	return ret_line[0] != '\0';
}

int blx__allow_rules_list(const struct blx__allow_rules *rules, json_t *lines)
{
	bool has_failed = false;

	for (size_t i = 0; i < rules->count && !has_failed; i++) {
		json_t *line = rule_json(&rules->list[i], &has_failed);

		has_failed = json_array_append_new(lines, line != NULL ? line : json_null()) != 0 ||
			     has_failed;
	}
	return has_failed ? BLX_ENOMEM : 0;
}
