/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_dns.h"

#include "ops/discovery/dns_names.h"
#include "ops/doctor/summary.h"

#include <string.h>

/* Adds the name to the set of spellings that it is one of, if it has a capital. */
static void spelling_note(json_t *spellings, const char *name)
{
	char folded[BLX_NAME_SIZE];

	if (!blx__dns_name_fold(name, folded)) {
		return;
	}
	if (json_object_get(spellings, folded) == NULL) {
		(void)json_object_set_new_nocheck(spellings, folded, json_object());
	}
	(void)json_object_set_new_nocheck(json_object_get(spellings, folded), name, json_null());
}

/* Returns a name that differs only in case; NULL: there is none. */
static const char *twin_of(
	json_t *spellings, const json_t *names, const char *name, char folded[BLX_NAME_SIZE])
{
	bool has_capital = blx__dns_name_fold(name, folded);
	json_t *others = json_object_get(spellings, folded);

	if (has_capital && json_object_get(names, folded) != NULL) {
		return folded;
	}
	for (void *at = json_object_iter(others); at != NULL;
		at = json_object_iter_next(others, at)) {
		if (strcmp(json_object_iter_key(at), name) != 0) {
			return json_object_iter_key(at);
		}
	}
	return NULL;
}

/* Most sites have only such names, and are spared the rest. */
bool blx__findings_is_plain_name(const char *name)
{
	const char *at = name;

	while ((*at >= 'a' && *at <= 'z') || (*at >= '0' && *at <= '9') || *at == '-' ||
		(at > name && (*at == '_' || *at == '@' ||
				      (*at == '.' && at[1] != '.' && at[1] != '\0')))) {
		at++;
	}
	return *at == '\0';
}

static bool are_all_plain(json_t *services)
{
	for (void *at = json_object_iter(services); at != NULL;
		at = json_object_iter_next(services, at)) {
		if (!blx__findings_is_plain_name(json_object_iter_key(at))) {
			return false;
		}
	}
	return true;
}

/* Returns for each name that clients look up whether it has ports. */
static json_t *names_of(json_t *services, json_t *spellings)
{
	json_t *names = json_object();
	const char *name;
	json_t *service;

	json_object_foreach(services, name, service)
	{
		char buffer[BLX_NAME_SIZE];
		const char *own = blx__summary_served_name(name, service, buffer);

		if (!json_is_true(json_object_get(names, own))) {
			(void)json_object_set_new_nocheck(names, own,
				json_boolean(json_object_get(service, "has_ports") != NULL));
			spelling_note(spellings, own);
		}
	}
	return names;
}

static void check_name(struct exam *exam, json_t *spellings, const json_t *names, const char *name)
{
	char folded[BLX_NAME_SIZE];
	const char *twin = twin_of(spellings, names, name, folded);

	if (!blx__dns_name_is_servable(name)) {
		blx__exam_add(exam, WARNING, DNS_NAME,
			"%s has ports, but DNS cannot serve such a name", name);
	} else if (twin != NULL && strcmp(name, folded) != 0) {
		blx__exam_add(exam, WARNING, DNS_NAME,
			"%s and %s differ only in case, so DNS serves only %s", name, twin,
			twin == folded ? twin : "the oldest such name");
	}
}

void blx__findings_check_dns(struct exam *exam)
{
	json_t *services = json_object_get(exam->survey, "services");
	json_t *spellings = are_all_plain(services) ? NULL : json_object();
	json_t *names = spellings != NULL ? names_of(services, spellings) : NULL;
	const char *name;
	json_t *has_ports;

	json_object_foreach(names, name, has_ports)
	{
		if (json_is_true(has_ports)) {
			check_name(exam, spellings, names, name);
		}
	}
	json_decref(names);
	json_decref(spellings);
}
