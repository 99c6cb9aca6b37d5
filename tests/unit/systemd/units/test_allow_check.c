/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_check.h"

#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <jansson.h>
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

#define ALL_ALLOWED "{\"valid\":true,\"problems\":[],\"forbidden\":[],"

/* Asserts that the list lacks exactly these lines, and that they complete it. */
static void lacks(const char *list, const char *services, const char *lines)
{
	char text[2048];
	json_t *root;
	json_t *items;
	size_t len = (size_t)snprintf(text, sizeof text, "%s", list);

	check(list, services);
	root = json_loads(json, 0, NULL);
	items = json_object_get(root, "forbidden");
	for (size_t i = 0; i < json_array_size(items); i++) {
		len += (size_t)snprintf(text + len, sizeof text - len, "%s\n",
			json_string_value(json_object_get(json_array_get(items, i), "line")));
		cr_assert_lt(len, sizeof text);
	}
	json_decref(root);
	cr_assert_str_eq(text + strlen(list), lines);
	check(text, services);
	says(ALL_ALLOWED);
}

Test(allow_check, the_lines_that_it_names_complete_the_list, .init = begin, .fini = end)
{
	lacks("# nothing\n", SERVICES,
		"unit db.service\ncommand '/opt/my db' unit=db.service\n"
		"command /opt/ping unit=db.service\nenv A unit=db.service\n"
		"credential pw unit=db.service\ncredential conf unit=db.service\n"
		"address 10.0.0.5 unit=db.service\nunit x.service\nuser 7 unit=x.service\n");
	lacks("#\n",
		"{\"v\":{\"vm\":true,\"copies\":2},"
		"\"d\":{\"parts\":[\"a.mount\"],\"data\":{\"path\":\"/d\",\"drbd\":\"r0\"}}}",
		"unit microvm@v.service\nunit d.service\nunit a.mount\n"
		"data /d drbd=r0 unit=d.service\n");
}

Test(allow_check, a_deployment_needs_lines_for_all_its_copies, .init = begin, .fini = end)
{
	lacks("unit a.service\nunit a.?.service\n",
		"{\"a\":{\"copies\":3,\"command\":[\"/a\"],\"address\":\"10.0.0.5/24\"}}",
		"unit a.[0-9]*.service\ncommand /a unit=a.[0-9]*.service\n"
		"address 10.0.0.5 unit=blixard-vip-a.service\n");
	lacks("unit x.service service=x\n",
		"{\"b\":{\"update\":{},\"unit\":\"w@.service\"},"
		"\"c\":{\"copies\":\"each-node\",\"unit\":\"c.service\"}}",
		"unit w@[0-9]*.service service=b.[0-9]*\nunit c.service service=c.[0-9]*\n");
}

Test(allow_check, a_new_program_keeps_the_user_of_its_unit, .init = begin, .fini = end)
{
	lacks("*\ncommand /other user=other\ncommand /ping user=root unit=a.service\n"
	      "command /v1 user=app unit=a.service\n",
		"{\"a\":{\"command\":[\"/v2\"]},\"b\":{\"command\":[\"/v2\"]}}",
		"command /v2 user=app unit=a.service\ncommand /v2 unit=b.service\n");
}

Test(allow_check, the_user_of_a_definition_is_on_its_lines, .init = begin, .fini = end)
{
	lacks("*\n",
		"{\"a\":{\"command\":[\"/a\"],\"user\":\"app\",\"check\":{\"command\":[\"/p\"]}},"
		"\"b\":{\"copies\":2,\"command\":[\"./b\"],\"program\":{\"sha256\":\"1\"}},"
		"\"c\":{\"command\":[\"/c\"],\"user\":\"root\",\"program\":{\"path\":\"c\"}}}",
		"command /a user=app unit=a.service\ncommand /p user=app unit=a.service\n"
		"program b.[0-9]*.service user=blx-b\nprogram c.service user=root\n");
	check("*\ncommand /a user=old\n", "{\"a\":{\"command\":[\"/a\"],\"user\":\"new\"}}");
	says("\"hidden_by\":\"command /a user=old\"");
}

Test(allow_check, further_readers_of_a_secret_are_on_its_line, .init = begin, .fini = end)
{
	lacks("*\ncredential *\n",
		"{\"a\":{\"secrets\":{\"s\":\"x\",\"own\":\"x\"},\"files\":{\"t\":\"/t\",\"f\":\"/"
		"f\"},"
		"\"file_options\":{\"s\":\"owner=u:g,mode=0440\",\"own\":\"mode=0600\","
		"\"t\":\"template,owner=u\",\"f\":\"owner=u\"}}}",
		"credential s owner=u:g mode=0440 unit=a.service\n"
		"credential t owner=u unit=a.service\n");
}

Test(allow_check, a_hidden_line_is_a_note_and_no_problem, .init = begin, .fini = end)
{
	check("command /a # so far\ncommand   /a user=app\n", NULL);
	says(ALL_ALLOWED "\"notes\":[{\"line\":2,");
	says("line 1 hides line 2: the first match decides, so the command runs as root");
	says("\"rules\":[\"command /a\",\"command /a user=app\"]");
}

Test(allow_check, a_name_neither_adds_a_line_nor_widens_one, .init = begin, .fini = end)
{
	lacks("*\n", "{\"a\":{\"command\":[\"/x\\ntrust cluster\"]}}",
		"command \"/x\\u000atrust cluster\" unit=a.service\n");
	lacks("*\n", "{\"a\":{\"command\":[\"/x user=root # \\\"it's\\\" \\\\\"]}}",
		"command \"/x user=root # \\\"it's\\\" \\\\\\\\\" unit=a.service\n");
	lacks("*\n", "{\"a\":{\"command\":[\"/bin/[a-z]?*\"]}}",
		"command /bin/\\[a-z]\\?\\* unit=a.service\n");
	check(NULL, "{\"a\":{\"command\":[\"/bin/sh\"]}}");
	says("command /bin/sh");
	check(NULL, "{\"a\":{\"command\":[\"/opt/../bin/sh\"]}}");
	says("\"impossible\":true");
}

Test(allow_check, a_scope_counts, .init = begin, .fini = end)
{
	check("unit * service=a-*\nenv * unit=a-*\n", "{\"a-1\":{\"env\":{\"A\":\"\"}}}");
	says("\"forbidden\":[]");
	check(NULL, "{\"b\":{\"unit\":\"a-2.service\"}}");
	says("{\"service\":\"b\",\"line\":\"unit a-2.service service=b\"}");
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

Test(allow_check, each_privilege_needs_a_line_that_allows_no_more, .init = begin, .fini = end)
{
	static const char *const invalid[] = {"group *\n", "group 0\n",
		"capability CAP_SYS_ADMIN\n", "directory /etc\n", "directory /var/lib/\n",
		"directory /var/lib/a/b\n"};
	const char *services = "{\"app\":{\"secrets\":{\"A\":\"a\"},\"secret_env\":[\"A\"],"
			       "\"state_directory\":\"shop\",\"groups\":[\"adm\"],"
			       "\"privileged_ports\":true}}";

	lacks("app.service\ncredential A\ngroup adm unit=other.service\n", services,
		"env A unit=app.service\n"
		"directory /var/lib/shop unit=app.service\n"
		"group adm unit=app.service\n"
		"capability CAP_NET_BIND_SERVICE unit=app.service\n");
	lacks("trust cluster\n", services, "");
	for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
		check(invalid[i], services);
		says("\"valid\":false");
	}
}
