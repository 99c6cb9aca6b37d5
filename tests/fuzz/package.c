/* SPDX-License-Identifier: Apache-2.0 */
/* An entry in the archive of a program: its path, a newline, and the target of a link. The path
 * also serves as a URL. */
#include "targets.h"

#include "core/base/package.h"

#include <stdio.h>
#include <string.h>

#define LEN_MAX 2400

/* Returns whether the path ascends above the top, if it meets no link. */
static bool leaves(const char *path)
{
	int depth = path[0] == '/' ? -1 : 0;

	while (depth >= 0 && *path != '\0') {
		size_t len = strcspn(path, "/");
		bool is_dots = len <= 2 && strspn(path, ".") == len;

		depth += !is_dots ? 1 : len == 2 ? -1 : 0;
		path += len + (path[len] == '/');
	}
	return depth < 0;
}

static void check_entry(const char *path, const char *target)
{
	char clean[BLX__PACKAGE_PATH_SIZE];
	char again[BLX__PACKAGE_PATH_SIZE];
	char joined[2 * LEN_MAX];
	const char *slash;

	if (blx__package_clean_path(path, clean, NULL) != 0) {
		return;
	}
	FUZZ_ALWAYS(!leaves(clean) && strstr(clean, "//") == NULL);
	FUZZ_ALWAYS(blx__package_clean_path(clean, again, NULL) == 0 && strcmp(clean, again) == 0);
	if (blx__package_check_link(clean, target, NULL) == 0) {
		slash = strrchr(clean, '/');
		(void)snprintf(joined, sizeof joined, "%.*s%s",
			slash != NULL ? (int)(slash + 1 - clean) : 0, clean, target);
		FUZZ_ALWAYS(target[0] != '/' && !leaves(joined));
	}
}

static void run(const uint8_t *data, size_t len)
{
	char decoded[BLX__PACKAGE_NAME_SIZE];
	char name[BLX__PACKAGE_NAME_SIZE];
	char clean[BLX__PACKAGE_PATH_SIZE];
	char text[LEN_MAX + 2] = "";
	size_t path_len;

	if (len > 0) {
		memcpy(text, data, len < LEN_MAX ? len : LEN_MAX);
	}
	path_len = strcspn(text, "\n");
	text[path_len] = '\0';
	check_entry(text, text + path_len + 1);

	blx__package_name_of_url(text, name);
	FUZZ_ALWAYS(strchr(name, '/') == NULL && !blx__package_is_archive(name));
	FUZZ_ALWAYS(blx__package_clean_path(name, clean, NULL) == 0 && strcmp(clean, name) == 0);
	if (blx__package_name_decode(name, decoded)) {
		FUZZ_ALWAYS(strchr(decoded, '/') == NULL && !leaves(decoded));
	}
	FUZZ_ALWAYS(name[0] != '\0' || blx__package_url_names_archive(text));
}

static void seed(void)
{
	char text[LEN_MAX];

	fuzz_seed_text("link", "./a//b/c\n../../d/./e");
	fuzz_seed_text("link-up", "a/b\n../..");
	fuzz_seed_text("link-back", "a\nb/../c");
	fuzz_seed_text("up", "a/../b");
	fuzz_seed_text("url", "https://example.org/v1/serve?a=b/c#d");
	fuzz_seed_text("url-archive", "https://example.org/app.tar.gz");
	(void)snprintf(text, sizeof text, "%0300d", 0);
	fuzz_seed_text("long", text);
	for (size_t i = 1; text[i - 1] != '\0'; i += 2) {
		text[i] = '/';
	}
	fuzz_seed_text("deep", text);
}

const struct fuzz_target fuzz_package = {
	.name = "package", .run = run, .seed = seed, .len_max = LEN_MAX};
