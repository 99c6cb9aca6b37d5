/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/program.h"

#include "core/base/program_dir.h"
#include "store/record/input/secret.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/unit_report.h"

#include <stdlib.h>
#include <string.h>

_Static_assert(sizeof((struct blx__program *)0)->sha256 == BLX__DIGEST_SIZE, "it has a digest");

/* Everybody who may read the service reads the URL, so it has no password. */
static bool url_ok(const char *url)
{
	size_t scheme = strncmp(url, "https://", 8) == 0  ? 8
			: strncmp(url, "http://", 7) == 0 ? 7
							  : 0;
	size_t host = strcspn(url + scheme, "/?#");

	for (const char *at = url; *at != '\0'; at++) {
		if (*at <= ' ' || *at > '~') {
			return false;
		}
	}
	return scheme > 0 && host > 0 && memchr(url + scheme, '@', host) == NULL;
}

const struct blx__text_rule blx__rule_sha256 = {
	blx__digest_is_valid, "64 hex digits in lower case, as sha256sum prints them"};
const struct blx__text_rule blx__rule_program_url = {url_ok,
	"an http:// or https:// URL in ASCII, without blanks, a user or a password; a "
	"token belongs in \"secret\""};

const struct blx__text_rule blx__rule_program_secret = {
	blx__secret_name_ok, BLX__SECRET_NAME_MUST_BE};

_Static_assert(sizeof((struct blx__program *)0)->secret == BLX__SECRET_NAME_SIZE, "it has a name");

const char *blx__program_token_place(const char *url)
{
	const char *host = strstr(url, "://");

	return host != NULL ? strstr(host + 3 + strcspn(host + 3, "/?#"), BLX__PROGRAM_TOKEN_WORD)
			    : NULL;
}

static bool has_parent(const char *path)
{
	for (const char *at = path; (at = strstr(at, "..")) != NULL; at++) {
		if ((at == path || at[-1] == '/') && (at[2] == '\0' || at[2] == '/')) {
			return true;
		}
	}
	return false;
}

/* A word without a slash would look like a program in PATH. */
bool blx__program_may_run(const struct blx__service *service, const char *word)
{
	return word[0] == '/' || (blx__service_has_program(service) && strchr(word, '/') != NULL &&
					 !has_parent(word));
}

static const char *program_fault(const struct blx__service *service)
{
	if (service->program.secret[0] != '\0' && service->program.url[0] == '\0') {
		return "a secret is the token for a download, so it needs a url";
	}
	if (!blx__service_has_program(service)) {
		return service->program.url[0] != '\0'
			       ? "a url needs the sha256 of the file, as sha256sum prints it"
			       : NULL;
	}
	if (service->manager[0] != '\0' && strcmp(service->manager, "system") != 0) {
		return "only the system's service manager runs a delivered program";
	}
	return service->command_count == 0 ? "it needs a command, such as [./bin/serve]" : NULL;
}

int blx__program_check(const char *name, const struct blx__service *service, blx_error *error)
{
	const char *fault = program_fault(service);

	if (fault != NULL) {
		return blx__error_set(error, BLX_EINVAL, "service %s: program: %s", name, fault);
	}
	if (service->command_count == 0 || blx__manager_driver(service->manager) != NULL ||
		blx__program_may_run(service, service->command)) {
		return 0;
	}
	return blx__error_set(error, BLX_EINVAL,
		"service %s: \"%.80s\": the program must be an absolute path%s", name,
		service->command,
		blx__service_has_program(service)
			? ", or a path in the delivered files without \"..\", such as ./bin/serve"
			: "");
}

static int row_compare(const void *sha256, const void *row)
{
	return strncmp(
		sha256, ((const struct blx__program_row *)row)->id, BLX__PROGRAM_ID_SIZE - 1);
}

const struct blx__program_row *blx__program_rows_find(
	const struct blx__program_row *rows, size_t count, const char *sha256)
{
	static const struct blx__program_row fetching = {.state = BLX__DELIVERY_FETCHING};
	static const struct blx__program_row present = {.state = BLX__DELIVERY_PRESENT};
	const struct blx__program_row *row =
		count > 0 ? bsearch(sha256, rows, count, sizeof *rows, row_compare) : NULL;

	return row != NULL ? row : count == BLX__PROGRAM_ROWS_MAX ? &present : &fetching;
}
