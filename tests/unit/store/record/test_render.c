/* SPDX-License-Identifier: Apache-2.0 */
/* What a template can reach, and what it cannot. */
#include "store/record/input/render.h"

#include "store/record/input/delivery_parts.h"
#include "support/test.h"

#include <stdio.h>

static struct blx__service service = {.ports_count = 1, .ports = {{"http", 8080}}};
static const char *options = "template";
static char big[60000];

static void add(struct blx__buf *buf, enum blx__input_kind kind, const char *name,
	const char *input_options, const char *data, size_t len)
{
	blx__delivery_encode_input(buf, &(struct blx__input){.kind = kind,
						.name = name,
						.text = kind == BLX__INPUT_FILE ? "/:files/t" : "x",
						.options = input_options,
						.data = (const uint8_t *)data,
						.len = len});
}

/* expected is the result with "$" for each NUL, or a part of the message. */
static void render(const char *template, int code, const char *expected)
{
	struct blx__buf from = {.data = NULL};
	struct blx__buf to = {.data = NULL};
	blx_error error = BLX_ERROR_INIT;
	struct blx__delivery delivery;
	struct blx__input result;

	blx__delivery_encode_head(&from, &service, "");
	add(&from, BLX__INPUT_ENV, "VARIABLE", NULL, NULL, 0);
	add(&from, BLX__INPUT_SECRET, "password", NULL, "sealed", 6);
	add(&from, BLX__INPUT_FILE, "big", NULL, memset(big, 'x', sizeof big), sizeof big);
	add(&from, BLX__INPUT_FILE, "binary", NULL, "\0password\0", 10);
	add(&from, BLX__INPUT_FILE, "conf", options, template, strlen(template));
	add(&from, BLX__INPUT_FILE, "tagged", NULL, "{{value password}}", 18);
	cr_assert_eq(blx__delivery_render(from.data, from.len,
			     &(struct blx__render_opts){.service = &service}, &to, &error),
		code, "%s: %s", template, error.message);
	if (code == 0) {
		cr_assert_eq(blx__delivery_decode(to.data, to.len, &delivery), 0);
		cr_assert(blx__delivery_find(&delivery, "conf", &result));
		cr_assert_eq(result.len, strlen(expected), "%s", template);
		for (size_t i = 0; i < result.len; i++) {
			cr_assert_eq(result.data[i], expected[i] == '$' ? 0 : expected[i]);
		}
	} else {
		cr_assert_not_null(strstr(error.message, expected), "%s", error.message);
	}
	blx__buf_finish(&from);
	blx__buf_finish(&to);
}

Test(render, a_template_names_the_ports_files_and_secrets_of_its_service)
{
	render("", 0, "");
	render("listen {{port http}};\r\n{{ value password }}", 0, "listen 8080;\n$password$");
	render("{{range app}}{{value big}}{{else}}{{port http}}{{end}}", 0, "8080");
	render("{{port http}}\r\n\n", 0, "8080\n\n");
}

Test(render, a_template_reaches_nothing_else)
{
	static const char *const names[] = {
		"/:secrets/other", "/:files/t", "../password", "x", "VARIABLE", "Password"};
	char text[64];

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		(void)snprintf(text, sizeof text, "\n{{range app}}{{value %s}}{{end}}", names[i]);
		render(text, BLX_EINVAL, "/:files/t:2: the service's \"files\" and \"secrets\"");
	}
	render("{{port admin}}", BLX_EINVAL, "has no port \"admin\"");
	render("{{value conf}}", BLX_EINVAL, "another template");
	render("{{value}}", BLX_EINVAL, "one name");
	render("{{value \"password\"}}", BLX_EINVAL, "without quotes");
	render("{{valeu password}}", BLX_EINVAL, "did you mean value?");
}

Test(render, a_value_cannot_name_a_secret)
{
	render("{{value tagged}}", 0, "{{value password}}");
	render("{{value binary}}", BLX_EINVAL, "NUL byte");
}

Test(render, a_file_that_everybody_reads_has_no_secret)
{
	options = "template,mode=0444";
	render("{{value password}}", BLX_EINVAL, "everybody");
	options = "template,mode=0440";
	render("{{value password}}", 0, "$password$");
}

Test(render, the_filled_files_have_a_limit)
{
	render("{{value big}}{{value big}}{{value big}}{{value big}}{{value big}}{{value big}}"
	       "{{value big}}{{value big}}",
		BLX_ETOOBIG, "when its templates are filled");
}
