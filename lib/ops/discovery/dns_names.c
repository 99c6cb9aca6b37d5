/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_names.h"

#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/base/timeout.h"

#include <string.h>

#define PAGE_ENTRIES 1024
#define PAGE_MS      1000

/* A scan reads the names of all services, and any unknown name asks for one. So its result is kept
 * for KEPT_MS, or for KEPT_TIMES as long as the scan took. */
#define KEPT_MS    100
#define KEPT_TIMES 20

/* ---- one name ------------------------------------------------------------------- */

bool blx__dns_name_fold(const char *name, char ret_name[BLX_NAME_SIZE])
{
	bool has_capital = false;
	size_t len = 0;

	for (; name[len] != '\0' && len < BLX_NAME_SIZE - 1; len++) {
		bool is_capital = name[len] >= 'A' && name[len] <= 'Z';

		ret_name[len] = (char)(is_capital ? name[len] - 'A' + 'a' : name[len]);
		has_capital = has_capital || is_capital;
	}
	ret_name[len] = '\0';
	return has_capital;
}

const char *blx__dns_name_after_protocol(const char *name)
{
	return strncmp(name, "_tcp.", 5) == 0 || strncmp(name, "_udp.", 5) == 0 ? name + 5 : NULL;
}

bool blx__dns_name_is_servable(const char *name)
{
	char folded[BLX_NAME_SIZE];
	const char *dot;
	size_t len;

	(void)blx__dns_name_fold(name, folded);
	len = strspn(folded, DNS_NAME_CHARS);
	dot = strchr(folded, '.');
	if (len == 0 || name[len] != '\0' || dot == folded || folded[len - 1] == '.' ||
		strstr(folded, "..") != NULL) {
		return false;
	}
	/* A query takes these for a port of another service. */
	return folded[0] != '_' || dot == NULL ||
	       (blx__dns_name_after_protocol(folded) == NULL &&
		       blx__dns_name_after_protocol(dot + 1) == NULL);
}

/* ---- all names ------------------------------------------------------------------ */

static int name_add(struct dns_names *names, const blx_list_entry *entry)
{
	json_int_t created = (json_int_t)entry->create_revision;
	char folded[BLX_NAME_SIZE];
	bool has_capital = blx__dns_name_fold(entry->name, folded);
	const char *dot = strchr(folded, '.');
	const json_t *other;
	int failed = 0;

	if ((!has_capital && dot == NULL) || !blx__dns_name_is_servable(entry->name)) {
		return 0;
	}
	for (; dot != NULL; dot = strchr(dot + 1, '.')) {
		failed |= json_object_set_new(names->parents, dot + 1, json_null());
	}
	other = json_object_get(names->spellings, folded);
	if (has_capital && (other == NULL || created < json_integer_value(json_object_get(
							       other, "created")))) {
		failed |= json_object_set_new(names->spellings, folded,
			json_pack("{s:s, s:I}", "name", entry->name, "created", created));
	}
	return failed != 0 ? BLX_ENOMEM : 0;
}

static int directory_scan(struct dns_names *names, blx_client *client, const char *dir)
{
	struct pager pager = {.client = client,
		.dir = dir,
		.opts = {.size = sizeof pager.opts,
			.timeout_ms = PAGE_MS,
			.flags = BLX_LIST_NO_VALUES,
			.limit = PAGE_ENTRIES}};
	int rv = 0;

	while (rv == 0 && blx__pager_next(&pager, NULL)) {
		rv = name_add(names, &pager.entry);
	}
	rv = blx__pager_finish(&pager, rv);
	return rv == BLX_ENOENT || rv == BLX_EPERM ? 0 : rv; /* the client sees no such names */
}

static void names_scan(struct dns_names *names, blx_client *client)
{
	int64_t began_ms = blx__timeout_clock_ms();
	int64_t kept_ms;
	int rv;

	blx__dns_names_finish(names);
	names->spellings = json_object();
	names->parents = json_object();
	rv = directory_scan(names, client, "/:services");
	names->code = rv != 0 ? rv : directory_scan(names, client, "/:deployments");
	kept_ms = names->code == 0 ? KEPT_TIMES * (blx__timeout_clock_ms() - began_ms) : 0;
	names->until_ms = blx__timeout_clock_ms() + (kept_ms > KEPT_MS ? kept_ms : KEPT_MS);
}

int blx__dns_names_find(
	struct dns_names *names, blx_client *client, const char *name, const char **ret_spelling)
{
	const json_t *spelling;

	if (names->until_ms <= blx__timeout_clock_ms()) {
		names_scan(names, client);
	}
	if (names->code != 0) {
		return names->code;
	}
	spelling = json_object_get(names->spellings, name);
	if (spelling == NULL && json_object_get(names->parents, name) == NULL) {
		return BLX_ENOENT;
	}
	*ret_spelling = spelling != NULL ? blx__field_string(spelling, "name") : NULL;
	return 0;
}

void blx__dns_names_finish(struct dns_names *names)
{
	json_decref(names->spellings);
	json_decref(names->parents);
	*names = (struct dns_names){.spellings = NULL};
}
