/* SPDX-License-Identifier: Apache-2.0 */
/* reservation ls, show, rm. */
#include "cli.h"

VERB_BY(reservation_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_RESERVATION);
VERB_BY(reservation_show, record_verb_show, VERB_MEMBER, .record = BLX_RECORD_RESERVATION);
VERB_CALLS(reservation_rm, blx_reservation_release);
