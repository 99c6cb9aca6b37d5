/* SPDX-License-Identifier: Apache-2.0 */
/* The tests of this directory. Each gets an empty directory, and returns only if it has passed. */
#ifndef BLX_LOOPS_CASES_H
#define BLX_LOOPS_CASES_H

void case_five(const char *dir);
void case_refusals(const char *dir);
void case_latency(const char *dir);
void case_cycles(const char *dir);
void case_flight(const char *dir);
void case_leases(const char *dir);
void case_lease_cost(const char *dir);
void case_client(const char *dir);
void case_opening(const char *dir);

#endif
