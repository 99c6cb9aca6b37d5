/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A leader transfers leadership if its disk is much slower than others (group/io/disk_speed.h), or
 * if its group cannot commit (group/commit_wait.h). It does so in each group that it leads, and
 * only to a voter that would do better: one that has a sound disk, and links to a majority with
 * sound disks. The leader of the system group, on which all leases depend, also goes if it reaches
 * a majority only over lossy links (member/links.h), and another voter has sound ones.
 *
 * Without such a voter the leader stays, because it still confirms reads and renews leases. An
 * election would need the disks of a majority. Loop thread only.
 */
#ifndef BLX_MEMBER_STEP_DOWN_H
#define BLX_MEMBER_STEP_DOWN_H

struct blx__node;

/* Call on each tick. */
void blx__step_down_tick(struct blx__node *node);

#endif
