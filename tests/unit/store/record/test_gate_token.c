/* SPDX-License-Identifier: Apache-2.0 */
/* When a start waits for the gates of a service's parts. */
#include "store/record/service/unit_report.h"
#include "support/test.h"

#include <string.h>

static struct blx__service db = {
	.wanted = BLX_SERVICE_RUNNING, .command_count = 1, .command = "/bin/db"};

static bool waits(void)
{
	return blx__gate_token("db", &db, 1) != 0;
}

Test(gate_token, a_command_waits_for_its_parts_and_again_for_others)
{
	cr_assert_not(waits());
	db.parts_count = 1;
	strcpy(db.parts[0], "a.mount");
	cr_assert(waits());

	db.epoch = 2;
	db.gate_digest = blx__gate_digest("db", &db);
	cr_assert_not(waits());
	strcpy(db.parts[0], "b.mount");
	cr_assert(waits());
}

Test(gate_token, data_that_a_running_service_declares_does_not_hold_up_its_failover)
{
	db.epoch = 2;
	db.gate_digest = blx__gate_digest("db", &db);
	db.data = (struct blx__data){.path = "/srv/db", .shared = 1};
	cr_assert(waits());

	strcpy(db.owner, "n1");
	db.gate_digest = blx__gate_digest_due("db", &db);
	db.owner[0] = '\0';
	cr_assert_neq(db.gate_digest, 0);
	cr_assert_not(waits());
}
