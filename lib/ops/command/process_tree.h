/* SPDX-License-Identifier: Apache-2.0 */
/* Signals the descendants of this process. It must be a subreaper (prctl(2)), so that a descendant
 * stays one when its parent ends, whatever its process group or session. */
#ifndef BLX_OPS_PROCESS_TREE_H
#define BLX_OPS_PROCESS_TREE_H

#include <stdbool.h>
#include <sys/types.h>

/* Returns when the process started, in ticks since the boot. 0: unknown. */
unsigned long long blx__process_start_time(pid_t pid);

/* Sends the signal to each descendant, but to no child that started before since, nor to the
 * descendants of such a child. Returns how many there are, zombies included, or -1 if /proc does
 * not show them. A process that forks meanwhile may be missed. */
int blx__process_tree_signal(int number, unsigned long long since);

/* Kills a child that was not waited for, its descendants, and the group that it leads. This needs
 * no subreaper, but misses a process that has left both its parent and the group. */
void blx__process_tree_kill(pid_t child, bool leads_group);

#endif
