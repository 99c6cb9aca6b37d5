/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/template.h"

#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct blx__template_endpoint rows[] = {{"app", "app.1", "n1", "10.0.0.1", "http", 80},
	{"app", "app.2", "n2", "fd00::2", "http", 81}};

static int resolve(void *data, const char *name, const char *port_name,
	struct blx__template_range *range, blx_error *error)
{
	if (strcmp(name, "unknown") == 0) {
		(void)snprintf(error->message, sizeof error->message, "there is no such service");
		return BLX_ENOENT;
	}
	if (strcmp(name, "app") == 0 && (port_name == NULL || strcmp(port_name, "http") == 0)) {
		blx__template_repeat(range, &rows[0]);
		blx__template_repeat(range, &rows[1]);
	}
	return 0;
}

static void write_to(void *data, const char *text, size_t len)
{
	cr_assert_eq(fwrite(text, 1, len, data), len);
}

static char warning[BLX_ERROR_MESSAGE_SIZE];

static void warn(void *data, const char *text)
{
	(void)snprintf(warning, sizeof warning, "%s", text);
}

/* expected is the result, or a part of the message. NULL: any result. */
static void fill(const char *text, int code, const char *expected)
{
	struct blx__template template = {
		.text = text, .write = write_to, .resolve = resolve, .warn = warn};
	blx_error error = BLX_ERROR_INIT;
	blx_reader *reader;
	char *result;
	size_t len;
	FILE *to = open_memstream(&result, &len);

	cr_assert_eq(blx_reader_create("", 0, "t", &reader, NULL), 0);
	template.reader = reader;
	template.data = to;
	cr_assert_eq(blx__template_fill(&template, &error), code, "%s: %s", text, error.message);
	cr_assert_eq(fclose(to), 0);
	if (code == 0) {
		cr_assert_str_eq(result, expected != NULL ? expected : result);
	} else {
		cr_assert(strstr(error.message, expected) != NULL, "%s", error.message);
	}
	free(result);
	blx_reader_free(reader);
}

Test(template, a_range_is_repeated_for_each_endpoint)
{
	fill("{{range app}}{{endpoint}} {{end}}\n", 0, "10.0.0.1:80 [fd00::2]:81 \n");
	fill("{{ range app http }}{{service}} {{instance}} {{node}} {{address}} {{port_name}} "
	     "{{ port }};{{end}}",
		0, "app app.1 n1 10.0.0.1 http 80;app app.2 n2 fd00::2 http 81;");
}

Test(template, a_range_without_endpoints_gives_its_else)
{
	fill("{{range app other}}a{{else}}b{{end}}{{range app}}c{{else}}d{{end}}{{range "
	     "x}}e{{end}}",
		0, "bcc");
}

Test(template, lines_with_only_a_range_tag_are_left_out)
{
	fill("a {\n  {{range app}}\n  {{port}};\n\t{{else}} \n  none\n{{end}}\n}\n", 0,
		"a {\n  80;\n  81;\n}\n");
	fill("{{range app}}\n{{end}}\n{{range x}}\n{{else}}\n{{end}}", 0, "");
}

Test(template, braces_can_be_text)
{
	fill("{{\"{{\"}} } }} {", 0, "{{ } }} {");
	fill("{{range app}}{{{port}}}{{end}}", 0, "{80}{81}");
}

Test(template, a_quoted_text_can_have_closing_braces_and_any_length)
{
	char quoted[401];
	char text[512];

	fill("{{\"{{\"}} $labels.instance {{\"}}\"}}", 0, "{{ $labels.instance }}");
	fill("a: {{ \"{{ printf \"%d\" $value }}\" }}}", 0, "a: {{ printf \"%d\" $value }}}");
	fill("{{\"\"}}{{\"\"\"}}", 0, "\"");
	(void)snprintf(quoted, sizeof quoted, "%0400d", 7);
	(void)snprintf(text, sizeof text, "{{\"%s\"}}", quoted);
	fill(text, 0, quoted);
	fill("{{\"a\n\"}}", BLX_EINVAL, "lacks its }}");
	fill("{{ $labels.instance }}", BLX_EINVAL, "write it in quotes");
}

Test(template, text_that_was_meant_as_a_tag_gives_a_warning)
{
	static const char *const cases[][2] = {{"{endpoint}", "t:2: {endpoint} is copied"},
		{"{port}}", "{port}} is copied"}, {"{ {address} }", "{ {address} is copied"},
		{"{{\"a}} {{\"b\"}}", "may lack its closing quote"},
		{"{{end}}\n{range x}\n{{range x}}", "t:3: {range x} is copied"},
		{"{{end}}\n # {{range x}}\n", "a comment sign does not disable"},
		{"{host} { port 80 } ${HOME} {{end}}{port}{{range x}}", ""}};
	char text[128];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		(void)snprintf(text, sizeof text, "{{range x}}\n%s{{end}}", cases[i][0]);
		warning[0] = '\0';
		fill(text, 0, NULL);
		cr_assert(cases[i][1][0] != '\0' ? strstr(warning, cases[i][1]) != NULL
						 : warning[0] == '\0',
			"%s: %s", text, warning);
	}
}

Test(template, mistakes_name_their_line_even_where_no_endpoint_reaches_them)
{
	fill("\n{{range x}}\n{{adress}}{{end}}", BLX_EINVAL,
		"t:3: unknown tag \"adress\"; did you mean");
	fill("{{range app}}{{else}}\n{{port}}{{end}}", BLX_EINVAL, "t:2: a field must");
	fill("{{port}}", BLX_EINVAL, "t:1: a field must");
	fill("\n{{range app}}", BLX_EINVAL, "t:2: this {{range}} lacks");
	fill("{{range app}}{{range app}}{{end}}{{end}}", BLX_EINVAL, "cannot be nested");
	fill("{{range}}{{end}}", BLX_EINVAL, "NAME [PORT]");
	fill("{{range a b c}}{{end}}", BLX_EINVAL, "NAME [PORT]");
	fill("{{end}}", BLX_EINVAL, "need a {{range}}");
	fill("{{end x}}", BLX_EINVAL, "takes arguments");
	fill("{{}}", BLX_EINVAL, "unknown tag");
	fill("{{value a}}", BLX_EINVAL, "unknown tag");
	fill("{{port http}}", BLX_EINVAL, "only {{range}} takes arguments");
	fill("{{port\n}}", BLX_EINVAL, "lacks its }}");
}

Test(template, a_name_that_nothing_can_have_is_refused_with_the_remedy)
{
	static const char *const cases[][2] = {{"\"app\"", "no quotes"},
		{"app 'http'", "no quotes"}, {"\u201capp\u201d", "no quotes"},
		{"app 8080", "write {{range app http}}"}, {"app HTTP", "a-z"},
		{"app http=80", "a-z"}, {"app http,admin", "a-z"}, {"app http:80", "a-z"},
		{"app _http", "a-z"}, {"app -", "a-z"}, {"app sixteen-letters-", "up to 15"},
		{"/:services/app", "no slash"},
		{"a123456789b123456789c123456789d123456789e123456789f123456789g123", "63 bytes"}};
	char text[128];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		(void)snprintf(text, sizeof text, "\n{{range %s}}\n{{end}}", cases[i][0]);
		fill(text, BLX_EINVAL, "t:2: ");
		fill(text, BLX_EINVAL, cases[i][1]);
	}
	fill("{{range My_App@1.prod 9p-2}}{{end}}", 0, "");
}

Test(template, only_an_unknown_name_or_no_range_at_all_gives_a_warning)
{
	fill("{{range idle}}a{{else}}b{{end}}", 0, "b");
	cr_assert_str_eq(warning, "");
	fill("\n{{range unknown}}a{{else}}b{{end}}", 0, "\nb");
	cr_assert_str_eq(warning, "t:2: there is no such service");
	fill("", 0, "");
	cr_assert(strstr(warning, "has no {{range}}") != NULL, "%s", warning);
}
