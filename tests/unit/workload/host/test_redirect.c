/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/redirect.h"

#include "support/test.h"

#include <stdio.h>

Test(redirect, only_the_same_scheme_host_and_port_are_local)
{
	static const struct {
		struct blx__origin origin;
		const char *url;
		const char *path; /* NULL: it is not local */
	} rows[] = {{{false, "10.0.0.1:8080", NULL}, "http://10.0.0.1:8080/a?b#c", "/a?b"},
		{{false, "10.0.0.1:8080", NULL}, "HTTP://10.0.0.1:8080?b", "/?b"},
		{{false, "10.0.0.1:80", NULL}, "http://10.0.0.1", "/"},
		{{true, "[fd00::1]:443", NULL}, "https://[fd00::1]/a", "/a"},
		{{false, "10.0.0.1:8080", "shop.example"}, "http://Shop.Example/a", "/a"},
		{{false, "10.0.0.1:8080", "shop.example"}, "http://shop.example:8080/a", "/a"},
		{{false, "10.0.0.1:8080", "shop.example"}, "http://10.0.0.1:8080/a", "/a"},
		{{false, "10.0.0.1:8080", "shop.example"}, "http://shop.example:81/a", NULL},
		{{false, "10.0.0.1:8080", "shop.example"}, "https://shop.example/a", NULL},
		{{false, "10.0.0.1:8080", "shop.example"}, "http://shop.example.invalid/", NULL},
		{{false, "10.0.0.1:8080", NULL}, "http://10.0.0.1/a", NULL},
		{{false, "10.0.0.1:8080", NULL}, "http://10.0.0.11:8080/a", NULL},
		{{false, "10.0.0.1:8080", NULL}, "http://10.0.0.1:8080@other.invalid/", NULL},
		{{false, "10.0.0.1:8080", NULL}, "http://10.0.0.1:/a", NULL},
		{{false, "10.0.0.1:8080", NULL}, "http://10.0.0.1:8080/a b", NULL},
		{{false, "10.0.0.1:8080", NULL}, "ftp://10.0.0.1:8080/", NULL},
		{{false, "10.0.0.1:8080", NULL}, "", NULL}};

	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		char path[BLX__DETAIL_MAX] = "unchanged";

		cr_assert_eq(blx__redirect_is_local(&rows[i].origin, rows[i].url, path),
			rows[i].path != NULL, "%s", rows[i].url);
		cr_assert_str_eq(path, rows[i].path != NULL ? rows[i].path : "unchanged");
	}
}

Test(redirect, a_path_that_would_be_cut_is_not_followed)
{
	const struct blx__origin origin = {.address = "10.0.0.1:80"};
	char path[BLX__DETAIL_MAX];
	char url[2 * BLX__DETAIL_MAX];

	(void)snprintf(url, sizeof url, "http://10.0.0.1/%0*d", BLX__DETAIL_MAX - 2, 0);
	cr_assert(blx__redirect_is_local(&origin, url, path));
	(void)snprintf(url, sizeof url, "http://10.0.0.1/%0*d", BLX__DETAIL_MAX - 1, 0);
	cr_assert_not(blx__redirect_is_local(&origin, url, path));
}
