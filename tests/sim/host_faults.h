/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What goes wrong with the service managers of hosts: the faults of SIM_FAULTS_OF_HOSTS. They have
 * their own pace and chance, beside those of the nemesis, and often draw its next fault to the same
 * host.
 */
#ifndef SIM_HOST_FAULTS_H
#define SIM_HOST_FAULTS_H

#include "nemesis.h"

struct sim_host_faults {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_nemesis *nemesis; /* borrowed; counts these faults, too */
	struct blx__rng rng;
	struct sim_event next;
	uint64_t mean_ns; /* between two */
};

/* Does nothing unless the plan runs services or VMs. */
void sim_host_faults_begin(struct sim_host_faults *faults, struct sim_nemesis *nemesis);
void sim_host_faults_end(struct sim_host_faults *faults);

#endif
