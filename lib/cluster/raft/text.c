/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/text.h"

#include "cluster/raft/libraft.h"

const char *blx__raft_text(int status)
{
	switch (status) {
	case RAFT_NOTFOUND:
		return "not found";
	case RAFT_INVALID:
		return "an invariant does not hold";
	case RAFT_UNAUTHORIZED:
		return "permission denied";
	case RAFT_NOSPACE:
		return "no space left on the disk";
	case RAFT_TOOMANY:
		return "a limit of the system is reached";
	default:
		return raft_strerror(status);
	}
}
