/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of blixard-sim. */
#ifndef SIM_OPTIONS_H
#define SIM_OPTIONS_H

#include "run.h"

/* What was asked for. 0: as the seed says. */
struct wanted {
	char **argv;
	uint64_t first;
	uint64_t last;
	unsigned jobs;
	unsigned members;
	unsigned clients;
	unsigned keys;
	unsigned value_max;
	uint64_t steps;
	uint64_t chaos_ns;
	uint64_t disk_bytes;
	bool faults_given;
	unsigned faults;
	bool trace;
	bool twice;
	bool leases;
	bool lean;
	bool rules;
	bool grow;
	bool autopilot;
	bool restores;
	bool upkeep;
	bool stay;
	bool fence_agents;
	bool programs;
	bool colocation;
	bool upgrade;
	bool calendar;
	bool services;
	bool copies;
	bool checks;
	bool site;
	bool address;
	bool no_data;
	bool has_scenario;
	enum sim_scenario scenario;
	bool must_reach;
	bool liveness;
	unsigned gray_faults;
	enum sim_victim victim;
	bool vms;
	bool groups;
	bool regions;
	bool far;
	unsigned crowd;
	bool expect_failure;
	bool no_shrink;
	const char *shrunk;
	unsigned failures_max;
	const char *seeds_file;
	const char *story;
	const char *unit_kinds;
	bool update;

	/* what came of it */
	struct sim_outcome total;
	uint64_t runs;
	uint64_t failures;
	const char *found_by; /* of a planted fault: a part of what the checker says; NULL: any */
	uint64_t differences;
};

/* Returns false if the options are wrong, and has then printed why. */
bool sim_options_parse(int argc, char **argv, struct wanted *wanted);

/* Returns whether the runs can have a scenario of scenarios.h. */
bool sim_options_allow_scenario(const struct wanted *wanted);

#endif
