/* SPDX-License-Identifier: Apache-2.0 */
/* reservation ls, show, rm. */
#include "cli.h"

const struct verb verb_reservation_ls = {"reservation", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the reservations", .opts = opts_consistent, .run = record_verb_ls,
	.record = BLX_RECORD_RESERVATION};

const struct verb verb_reservation_show = {"reservation", "show", "NAME", 1, 1, VERB_MEMBER,
	.summary = "show a reservation", .opts = opts_consistent, .run = record_verb_show,
	.record = BLX_RECORD_RESERVATION};

const struct verb verb_reservation_rm = {"reservation", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a reservation", .call = blx_reservation_release};
