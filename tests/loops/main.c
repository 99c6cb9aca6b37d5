/* SPDX-License-Identifier: Apache-2.0 */
/* test-loops CASE DIR */
#include "cases.h"

#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		void (*run)(const char *dir);
	} cases[] = {{"five", case_five}, {"refusals", case_refusals}, {"latency", case_latency},
		{"cycles", case_cycles}, {"flight", case_flight}, {"leases", case_leases},
		{"lease-cost", case_lease_cost}, {"client", case_client},
		{"opening", case_opening}};

	for (size_t i = 0; argc == 3 && i < sizeof cases / sizeof cases[0]; i++) {
		if (strcmp(argv[1], cases[i].name) == 0) {
			cases[i].run(argv[2]);
			return 0;
		}
	}
	fprintf(stderr,
		"usage: test-loops five|refusals|latency|cycles|flight|leases|lease-cost|client|"
		"opening DIR\n");
	return 2;
}
