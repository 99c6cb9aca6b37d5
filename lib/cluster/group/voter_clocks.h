/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a majority of the voters decide how far this member trusts its wall clock (machine/clock.h).
 * The line is the time that the clocks of a majority have reached. So a member that starts with a
 * clock years ahead does not move the cluster's time, and a step of all clocks is believed. For the
 * system group; loop thread only.
 */
#ifndef BLX_GROUP_VOTER_CLOCKS_H
#define BLX_GROUP_VOTER_CLOCKS_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Call when a member has connected: its hello has its time. */
void blx__voter_clocks_compare(struct blx__group *group);

/* Any group. Returns whether there are other voters, and this run has not heard any of them. */
bool blx__voter_clocks_are_awaited(struct blx__group *group);

/* Any group. Returns the time for what is stored. A member may lead a group with a single voter, or
 * coordinate a transaction, before it has compared its wall clock. Until then, the time continues
 * from the last entry. */
int64_t blx__voter_clocks_time_ms(struct blx__group *group);

/* Returns by how much a time that a group has reached is ahead of the time above. Beyond max_ms,
 * this member's time catches up instead. It is about to jump then, as after a start, and a lead
 * from before the jump would count twice. */
int64_t blx__voter_clocks_lead_ms(struct blx__group *system, int64_t time_ms, int64_t max_ms);

/* Keeps the cluster's time running, and asks the others while the wall clock is not believed. */
void blx__voter_clocks_tick(struct blx__group *group);

#endif
