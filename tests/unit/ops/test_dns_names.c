/* SPDX-License-Identifier: Apache-2.0 */
/* The names of services and deployments of one member in this process. */
#include "ops/discovery/dns_names.h"

#include "support/test.h"
#include "unit/client/api/one.h"

#include <stdio.h>

static struct one one;
static struct dns_names names;

static void begin(void)
{
	one_init(&one, false);
	one_wait_for_version(&one);
}

static void end(void)
{
	blx__dns_names_finish(&names);
	one_finish(&one);
}

TestSuite(dns_names, .init = begin, .fini = end);

static void define(const char *name)
{
	char path[ONE_PATH_SIZE];

	(void)snprintf(path, sizeof path, "/:services/%s", name);
	one_own_put(&one, path, "{\"state\": \"Stopped\", \"wanted\": \"Stopped\"}");
}

/* Returns the spelling, "parent" or "none", from a new scan. */
static const char *find(const char *name)
{
	const char *spelling = NULL;
	int rv;

	names.until_ms = 0;
	rv = blx__dns_names_find(&names, one.client, name, &spelling);
	cr_assert(rv == 0 || rv == BLX_ENOENT, "%d", rv);
	return rv != 0 ? "none" : spelling != NULL ? spelling : "parent";
}

Test(dns_names, the_oldest_spelling_keeps_the_name)
{
	cr_assert_str_eq(find("myapp"), "none");
	define("MyApp");
	cr_assert_str_eq(find("myapp"), "MyApp");
	define("MYAPP");
	define("myApp");
	cr_assert_str_eq(find("myapp"), "MyApp");
}

Test(dns_names, each_name_above_a_service_is_a_parent)
{
	define("api.EU.prod");
	define("a:b.test");
	cr_assert_str_eq(find("prod"), "parent");
	cr_assert_str_eq(find("eu.prod"), "parent");
	cr_assert_str_eq(find("api.eu.prod"), "api.EU.prod");
	cr_assert_str_eq(find("eu"), "none");
	cr_assert_str_eq(find("test"), "none");
}
