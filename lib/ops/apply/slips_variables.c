/* SPDX-License-Identifier: Apache-2.0 */
/* The slips in the variables that a host replaces: ${BLIXARD_FILES}, ${BLIXARD_PORT_NAME} and
 * ${BLIXARD_ARGS}. Nothing else has these names, so they are slips also in quotes and scripts. */
#include "ops/apply/slips_impl.h"

#include "core/base/c_locale.h"

#include <stdio.h>
#include <string.h>

#define NAME_CHARS  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define PORT_PREFIX "BLIXARD_PORT_"

struct reference {
	char name[64];
	char text[68];    /* as it is written */
	bool is_exact;    /* ${NAME}, the only form that a host replaces */
	bool has_default; /* a form of the shell, such as ${NAME:-80} */
};

static bool begins_like(const char *name, const char *prefix)
{
	return strlen(name) >= strlen(prefix) &&
	       blx__ascii_equal_nocase(name, prefix, strlen(prefix));
}

/* False: the dollar begins none of these variables, however it is spelled. */
static bool reference_read(const char *dollar, struct reference *ret)
{
	bool has_brace = dollar[1] == '{';
	const char *name = dollar + 1 + (has_brace || dollar[1] == '(');
	int len = (int)strnlen(name, sizeof ret->name - 1);

	len = (int)strspn(name, NAME_CHARS) < len ? (int)strspn(name, NAME_CHARS) : len;
	(void)snprintf(ret->name, sizeof ret->name, "%.*s", len, name);
	ret->is_exact = has_brace && name[len] == '}';
	ret->has_default = has_brace && !ret->is_exact;
	(void)snprintf(ret->text, sizeof ret->text, ret->is_exact ? "${%s}" : "$%s", ret->name);
	return begins_like(ret->name, "BLIXARD_FILE") || begins_like(ret->name, "BLIXARD_PORT") ||
	       begins_like(ret->name, "BLIXARD_ARG");
}

static bool is_in_env(const struct search *search, const char *name)
{
	for (size_t i = 0; search->env != NULL && i < search->env->count; i += 2) {
		if (strcmp(search->env->items[i]->text, name) == 0) {
			return true;
		}
	}
	return false;
}

static bool is_variable_of(const char *suffix, const char *port)
{
	for (; *port != '\0'; port++, suffix++) {
		if (*suffix != (*port == '-'                          ? '_'
				       : *port >= 'a' && *port <= 'z' ? *port - 'a' + 'A'
								      : *port)) {
			return false;
		}
	}
	return *suffix == '\0';
}

/* Ports in a single value are not told apart. */
static bool may_have_port(const struct search *search, const char *variable)
{
	const struct node *ports = search->ports;

	for (size_t i = 0; i < ports->count; i += 2) {
		if (is_variable_of(variable + strlen(PORT_PREFIX), ports->items[i]->text)) {
			return true;
		}
	}
	return ports->count == 0;
}

/* Returns why the definition has no such variable; NULL: it has. */
static const char *why_undefined(
	const struct search *search, const char *field, const struct reference *reference)
{
	const char *name = reference->name;

	if (strcmp(name, "BLIXARD_FILES") == 0) {
		return search->has_files_dir
			       ? NULL
			       : ", because no secret or file has an owner, a mode, a template or "
				 "reload; give one a mode, such as \"0400\"";
	}
	if (strcmp(name, "BLIXARD_ARGS") == 0) {
		return strcmp(search->section->name, "jobs") == 0 &&
				       strcmp(field, "command") == 0 && reference->is_exact
			       ? NULL
			       : "; only the command of a job can have the argument "
				 "${BLIXARD_ARGS}";
	}
	if (strncmp(name, PORT_PREFIX, strlen(PORT_PREFIX)) != 0) {
		return "; the variables are ${BLIXARD_FILES}, ${BLIXARD_ARGS} and ${" PORT_PREFIX
		       "NAME}, with the name of a port in capitals";
	}
	if (!search->has_auto_port) {
		return ", because no port is auto; write the number, or make the port auto";
	}
	return may_have_port(search, name)
		       ? NULL
		       : ", because it names none of the ports; write the name of one in capitals";
}

/* A check and a reload_test have no ports in their environment. */
static const char *why_unreplaced(const struct search *search, const char *field, enum word_use use,
	const struct reference *reference)
{
	bool is_expanded = use == WORD_SCRIPT && !reference->is_exact;
	bool is_port = strncmp(reference->name, PORT_PREFIX, strlen(PORT_PREFIX)) == 0;
	const char *why = why_undefined(search, field, reference);

	if (use == WORD_OTHER) {
		return " here; the host does that only in env, and in the arguments of command, "
		       "reload_test and a check's command";
	}
	if (why != NULL) {
		return is_expanded && reference->has_default ? NULL : why;
	}
	return reference->is_exact || (is_expanded && (!is_port || strcmp(field, "command") == 0 ||
							      strcmp(field, "env") == 0))
		       ? NULL
		       : "; write it as ${NAME}, with nothing else in the braces";
}

bool blx__slips_of_variables(
	const struct search *search, const char *field, const struct node *word, enum word_use use)
{
	struct reference reference;

	for (const char *at = strchr(word->text, '$'); at != NULL; at = strchr(at + 1, '$')) {
		const char *why =
			reference_read(at, &reference) && !is_in_env(search, reference.name)
				? why_unreplaced(search, field, use, &reference)
				: NULL;

		if (why != NULL) {
			blx__slip_warn(search, word, "%s: nothing replaces %s%s", field,
				reference.text, why);
			return true;
		}
	}
	return false;
}
