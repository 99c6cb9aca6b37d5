/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/on_behalf.h"

#include "store/request/pair.h"
#include "store/request/protocol.h"

#include <string.h>

bool blx__on_behalf(const struct blx__member *from, const struct blx__ext *ext,
	struct blx__subject *ret_subject)
{
	struct blx__subject subject = {0};

	if (!blx__call_subject_get(ext, &subject)) {
		return false;
	}
	if (from == NULL || (from->role != BLX__VOTER && blx__subject_is_pair(&subject))) {
		subject = (struct blx__subject){0};
	} else if (subject.kind == BLX__SUBJECT_MEMBER || subject.kind == BLX__SUBJECT_SYSTEM) {
		/* Only the leader writes for the system itself, and it does not forward these
		 * writes. */
		subject = blx__subject_of_member(from->name);
	}
	subject.is_admin =
		subject.is_admin && subject.kind == BLX__SUBJECT_USER && from->role == BLX__VOTER;
	/* A voter that coordinates a write for a learner names that learner. */
	if (from != NULL && (from->role != BLX__VOTER || subject.member[0] == '\0')) {
		memset(subject.member, 0, sizeof subject.member);
		memcpy(subject.member, from->name, strnlen(from->name, sizeof subject.member - 1));
	}
	*ret_subject = subject;
	return true;
}

bool blx__on_behalf_names_client(const struct blx__ext *ext)
{
	struct blx__subject subject = {0};

	return blx__call_subject_get(ext, &subject) &&
	       (subject.kind == BLX__SUBJECT_USER || subject.kind == BLX__SUBJECT_CLIENT);
}
