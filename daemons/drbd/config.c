/* SPDX-License-Identifier: Apache-2.0 */
/* The options of the resource. "drbdadm dump all" and "drbdsetup show all" print them alike: one on
 * each line, in blocks whose heads are not indented, and without the defaults. */
#include "drbd.h"

#define VALUE_SIZE    256
#define HANDLER_WORDS "blixard drbd fence-peer"

static const struct rule {
	const char *section;
	const char *option;
	const char *value;
	bool is_default;
	const char *risk;
} rules[] = {
	{"net", "protocol", "C", true, "acknowledges writes that the peer does not have"},
	{"disk", "fencing", "resource-and-stonith", false, "writes on after the peer is lost"},
	{"net", "allow-two-primaries", "no", true, "lets both hosts write"},
	{"net", "after-sb-0pri", "disconnect", true, "may discard the current copy"},
	{"net", "after-sb-1pri", "disconnect", true, "may discard the current copy"},
	{"net", "after-sb-2pri", "disconnect", true, "may discard the current copy"},
	{"net", "rr-conflict", "disconnect", true, "may overwrite a mounted copy"},
};

static bool line_begins(const char *line, const char *word)
{
	size_t len = strlen(word);

	return strncmp(line, word, len) == 0 && strchr(" \t;", line[len]) != NULL;
}

static bool block_is_of(const char *head, const char *resource)
{
	return line_begins(head, "resource") && line_begins(head + sizeof "resource", resource);
}

static void value_copy(const char *text, char ret_value[VALUE_SIZE])
{
	const char *value = text + strspn(text, " \t");
	size_t len = strcspn(value, "\n");

	while (len > 0) {
		if (value[--len] == ';') {
			break;
		}
	}
	if (len >= 2 && value[0] == '"') {
		value++;
		len -= 2;
	}
	(void)snprintf(ret_value, VALUE_SIZE, "%.*s", (int)len, value);
}

/* Returns how often drbd.output has the option for the resource. The last value counts, as the
 * block "common" comes first. */
static int option_find(const struct drbd *drbd, const char *option, char ret_value[VALUE_SIZE])
{
	bool applies = false;
	int count = 0;

	for (const char *line = drbd->output; *line != '\0';) {
		const char *word = line + strspn(line, " \t");

		if (word == line) {
			applies = line_begins(line, "common") || block_is_of(line, drbd->resource);
		} else if (applies && line_begins(word, option)) {
			value_copy(word + strlen(option), ret_value);
			count++;
		}
		line += strcspn(line, "\n");
		line += strspn(line, "\n");
	}
	return count;
}

bool drbd_parse_minor(struct drbd *drbd)
{
	char value[VALUE_SIZE];
	int count = option_find(drbd, "device", value);

	if (count > 1) {
		return drbd_fail(drbd, "it has %d volumes; give each a resource of its own", count);
	}
	return count == 0 || sscanf(value, "minor %23[0-9]", drbd->minor) == 1 ||
	       drbd_fail(drbd, "\"drbdsetup show\" names no minor");
}

static bool rules_check(struct drbd *drbd)
{
	for (const struct rule *rule = rules; rule < rules + sizeof rules / sizeof *rules; rule++) {
		char value[VALUE_SIZE] = "dont-care"; /* the only unsafe default */
		bool is_set = option_find(drbd, rule->option, value) > 0;

		if (is_set ? !drbd_is(value, rule->value) : !rule->is_default) {
			return drbd_fail(drbd,
				"set \"%s %s;\" under %s and run \"drbdadm adjust %s\" on both "
				"hosts: \"%s %s\" %s",
				rule->option, rule->value, rule->section, drbd->resource,
				rule->option, value, rule->risk);
		}
	}
	return true;
}

/* With a cache that outlasts a power cut these options are right, so they are not refused. */
static void flushes_warn(struct drbd *drbd)
{
	static const char *const options[] = {"disk-flushes", "md-flushes"};

	for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
		char value[VALUE_SIZE] = "";

		if (option_find(drbd, options[i], value) > 0 && drbd_is(value, "no")) {
			(void)drbd_log(drbd,
				"\"%s no\" loses acknowledged writes in a power cut, unless the "
				"disk's cache has a battery",
				options[i]);
		}
	}
}

/* A shell runs the handler, and another command in the line would replace its exit code. */
static bool handler_is_ours(const char *handler)
{
	const char *words = strstr(handler, HANDLER_WORDS);

	return words != NULL && line_begins(words, HANDLER_WORDS) &&
	       memchr(handler, ' ', (size_t)(words - handler)) == NULL &&
	       strpbrk(handler, ";|&") == NULL;
}

bool drbd_check_files(struct drbd *drbd)
{
	char value[VALUE_SIZE] = "";

	if (!DRBD_RUN(drbd, "drbdadm", "dump", "all")) {
		return false;
	}
	if (option_find(drbd, "device", value) == 0) {
		return drbd_fail(drbd, "this host has no such resource; write /etc/drbd.d/%s.res",
			drbd->resource);
	}
	if (option_find(drbd, "become-primary-on", value) > 0) {
		return drbd_fail(drbd, "\"become-primary-on\" promotes without the cluster; remove "
				       "it on both hosts");
	}
	if (option_find(drbd, "fence-peer", value) == 0 || !handler_is_ours(value)) {
		return drbd_fail(drbd,
			"the cluster would not learn of a lost peer; set 'handlers { "
			"fence-peer \"/usr/bin/" HANDLER_WORDS "\"; }' on both hosts");
	}
	flushes_warn(drbd);
	return rules_check(drbd);
}

bool drbd_check_kernel(struct drbd *drbd)
{
	return DRBD_RUN(drbd, "drbdsetup", "show", "all") && rules_check(drbd);
}
