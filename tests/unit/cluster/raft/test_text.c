/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/raft/libraft.h"
#include "cluster/raft/text.h"

#include <string.h>

Test(raft_text, no_status_is_an_unknown_error)
{
	int status;

	for (status = RAFT_NOMEM; status <= RAFT_TOOMANY; status++) {
		cr_assert_str_neq(blx__raft_text(status), "unknown error", "status %d", status);
	}
	cr_assert_not_null(strstr(blx__raft_text(RAFT_NOSPACE), "no space"));
}
