/* SPDX-License-Identifier: Apache-2.0 */
/* Advice that several messages share. tests/live/damage.sh and membership.sh follow it. */
#ifndef BLX_BASE_REMEDY_H
#define BLX_BASE_REMEDY_H

/* For a member that cannot run on its data directory. It may not know who else is a member. */
#define BLX__REMEDY_DAMAGE                                                                         \
	"if the others have a majority, remove this member and join again; otherwise run "         \
	"\"blixard recover\""

#endif
