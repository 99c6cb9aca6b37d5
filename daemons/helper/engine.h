/* SPDX-License-Identifier: Apache-2.0 */
/* What runs a guest on this host: KVM or emulation, a hypervisor, and the processor. */
#ifndef BLX_HELPER_ENGINE_H
#define BLX_HELPER_ENGINE_H

#include "runner.h"

/* What a running QEMU says about its guest. */
enum engine_seen { ENGINE_NOT_SEEN, ENGINE_SEEN_KVM, ENGINE_SEEN_EMULATION };

/* Adds "engine" to the answer: how the runner runs its guest here. */
int engine_describe(struct request *request, const struct runner *runner, enum engine_seen seen);

/* Returns whether the runner takes a hypervisor from PATH that lacks a library or an interpreter.
 * It runs that program, for two seconds at most. */
bool engine_fails_to_load(const struct runner *runner);

/* The verb host, which concerns no VM. */
int engine_serve_host(struct request *request);

#endif
