/* SPDX-License-Identifier: Apache-2.0 */
/* The templates of "svc render". Only the service "app" exists, with two endpoints. */
#include "targets.h"

#include "core/base/template.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 1024

static int resolve(void *data, const char *name, const char *port_name,
	struct blx__template_range *range, blx_error *error)
{
	FUZZ_ALWAYS(name[0] != '\0' && strlen(name) < 64 && strpbrk(name, "/\"") == NULL);
	FUZZ_HOLDS(port_name == NULL || strpbrk(port_name, "abcdefghijklmnopqrstuvwxyz") != NULL);
	if (strcmp(name, "app") != 0) {
		return BLX_ENOENT;
	}
	blx__template_repeat(
		range, &(struct blx__template_endpoint){"", "", "", "fd00::1", "", 80});
	blx__template_repeat(range, &(struct blx__template_endpoint){"", "", "", "a", "", 0});
	return 0;
}

static void write_to(void *data, const char *text, size_t len)
{
	(void)fwrite(text, 1, len, data);
}

static void warn(void *data, const char *text)
{
	FUZZ_HOLDS(strncmp(text, "t:", 2) == 0);
}

static void run(const uint8_t *data, size_t len)
{
	char text[TEXT_MAX + 1] = "";
	struct blx__template template = {
		.text = text, .write = write_to, .resolve = resolve, .warn = warn};
	blx_error error = BLX_ERROR_INIT;
	blx_reader *reader = NULL;
	char *result = NULL;
	size_t result_len;
	FILE *to = open_memstream(&result, &result_len);

	if (len > 0) {
		memcpy(text, data, len < TEXT_MAX ? len : TEXT_MAX);
	}
	if (to != NULL && blx_reader_create("", 0, "t", &reader, NULL) == 0) {
		int rv;

		template.reader = reader;
		template.data = to;
		rv = blx__template_fill(&template, &error);
		FUZZ_HOLDS(fflush(to) == 0);
		FUZZ_HOLDS(rv == 0 || (rv == BLX_EINVAL && strncmp(error.message, "t:", 2) == 0));
		FUZZ_HOLDS(strstr(text, "{{") != NULL || (rv == 0 && strcmp(result, text) == 0));
	}
	if (to != NULL) {
		(void)fclose(to);
	}
	free(result);
	blx_reader_free(reader);
}

static void seed(void)
{
	fuzz_seed_text("upstream", "upstream a {\n {{range app http}}\n server "
				   "{{endpoint}};\n{{else}}\n{{\"{{\"}}\n{{end}}\n}\n");
	fuzz_seed_text("unknown", "{{range other}}{{address}}:{{port}}{{else}}none{{end}}");
	fuzz_seed_text("quotes", "{{range \"app\"}}{{end}}");
	fuzz_seed_text("number", "{{range app 8080}}{{end}}");
	fuzz_seed_text("port", "{{range app HTTP}}{{end}}");
	fuzz_seed_text("path", "{{range /app}}{{end}}");
	fuzz_seed_text("tag", "{{range app}}{{adress}}{{end");
}

const struct fuzz_target fuzz_template = {
	.name = "template", .run = run, .seed = seed, .len_max = TEXT_MAX};
