/* SPDX-License-Identifier: Apache-2.0 */
/* sim-excuses: prints the table of excuses.h, in Markdown. */
#include "excuses.h"

#include <stdio.h>

static void print_row(const struct sim_excuse_row *row)
{
	const char *separator = "";

	printf("| %s | ", row->name);
	for (enum sim_rule rule = 0; rule < SIM_RULES; rule++) {
		if ((row->rules >> rule & 1) != 0) {
			printf("%s%s", separator, sim_rule_name(rule));
			separator = ", ";
		}
	}
	printf(" | %s | docs/%s | the %s + %u s | %s |\n", row->when, row->promise,
		row->bound == SIM_WHILE_FAULT ? "fault" : "setup", row->plus_s,
		row->product_fault != NULL ? row->product_fault : "");
}

int main(void)
{
	printf("| excuse | rules | when | promise | lasts at most | fault of the product |\n"
	       "|---|---|---|---|---|---|\n");
	for (enum sim_excuse excuse = SIM_JUDGED + 1; excuse < SIM_EXCUSES; excuse++) {
		print_row(sim_excuse_row(excuse));
	}
	return 0;
}
