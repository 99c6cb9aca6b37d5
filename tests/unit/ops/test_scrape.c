/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/scrape.h"

#include "support/test.h"

#include <math.h>

Test(scrape, values_are_found_by_name_and_peer)
{
	json_t *scrape = blx__scrape_parse("# HELP blixard_term T.\nblixard_term 7\n"
					   "blixard_x{peer=\"a\",le=\"}, 1\"} 1\n"
					   "blixard_x{peer=\"b\"} -0.5\n");

	cr_assert_eq(blx__scrape_value(scrape, "term"), 7);
	cr_assert_eq(blx__scrape_of_peer(scrape, "x", "a"), 1);
	cr_assert_eq(blx__scrape_of_peer(scrape, "x", "b"), -0.5);
	cr_assert(isnan(blx__scrape_of_peer(scrape, "x", "c")));
	cr_assert(isnan(blx__scrape_value(NULL, "term")));
	json_decref(scrape);
}

Test(scrape, a_malformed_line_fails_the_whole)
{
	static const char *const texts[] = {"a", "a ", "a 1x", "a nan", "a{", "a{b=\"", "a{b=\"c\"",
		"a{b=\"c\",", "a{b=\"c\"}", "a{b=\"\xff\"} 1", "a 1\n\xff 1"};
	size_t i;

	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_null(blx__scrape_parse(texts[i]), "%s", texts[i]);
	}
}
