/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_check.h"

#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static char dir[SCRATCH_SIZE];
static char path[SCRATCH_SIZE + 32];
static char *json;

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(path, sizeof path, "%s/list", dir);
	json = NULL;
}

static void end(void)
{
	blx__free(json);
	scratch_remove(dir);
}

/* text NULL: the file stays as it is. */
static void check(const char *text, const char *services)
{
	cr_assert(text == NULL || blx__file_replace(path, text, strlen(text), NULL) == 0);
	blx__free(json);
	json = NULL;
	cr_assert_eq(blx__allow_check(path, services, &json, NULL), 0);
}

static void says(const char *part)
{
	cr_assert_not_null(strstr(json, part), "no %s in %s", part, json);
}

#define SERVICES                                                                                   \
	"{\"db\":{\"command\":[\"/opt/my db\"],\"check\":{\"command\":[\"/opt/ping\"]},"           \
	"\"address\":\"10.0.0.5/24\",\"env\":{\"A\":\"\"},\"secrets\":{\"pw\":\"x\"},"             \
	"\"files\":{\"conf\":\"/c\"}},\"own\":{\"unit\":\"x.service\",\"manager\":\"user:7\"},"    \
	"\"driven\":{\"manager\":\"driver:x\"}}"

Test(allow_check, the_lines_that_it_names_complete_the_list, .init = begin, .fini = end)
{
	static const char *const lines[] = {"unit db.service", "command '/opt/my db'",
		"command /opt/ping", "address 10.0.0.5", "env A", "credential pw",
		"credential conf", "unit x.service", "user 7"};
	char text[512] = "";

	check("# nothing\n", SERVICES);
	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		char part[64];

		(void)snprintf(part, sizeof part, "\"line\":\"%s\"}", lines[i]);
		says(part);
		(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s\n", lines[i]);
	}
	check(text, SERVICES);
	cr_assert_str_eq(json, "{\"valid\":true,\"problems\":[],\"forbidden\":[]}");
}

Test(allow_check, a_scope_counts, .init = begin, .fini = end)
{
	check("unit * service=a-*\nenv * unit=a-*\n", "{\"a-1\":{\"env\":{\"A\":\"\"}}}");
	says("\"forbidden\":[]");
	check(NULL, "{\"b\":{\"unit\":\"a-2.service\"}}");
	says("{\"service\":\"b\",\"line\":\"unit a-2.service\"}");
}

Test(allow_check, all_mistakes_are_told_at_once, .init = begin, .fini = end)
{
	check("credentials pw\nunit db\ncomand /\xff\n", SERVICES);
	says("\"valid\":false");
	says("did you mean credential?");
	says("\"severity\":\"warning\",\"line\":2");
	says("did you mean command?");
	says("\"forbidden\":[]");
}

Test(allow_check, a_file_that_a_host_would_not_take_gets_a_warning, .init = begin, .fini = end)
{
	check("\n", NULL);
	says("the list is empty");
	check("*\n", NULL);
	cr_assert_eq(chmod(path, 0666), 0);
	check(NULL, NULL);
	says("\"valid\":true");
	says("mode 0666");
}

Test(allow_check, a_missing_file_and_wrong_services_are_errors, .init = begin, .fini = end)
{
	cr_assert_eq(blx__allow_check(path, NULL, &json, NULL), BLX_ENOENT);
	cr_assert_eq(blx__allow_check(path, "[]", &json, NULL), BLX_EINVAL);
	cr_assert_null(json);
}
