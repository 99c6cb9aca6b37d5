/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an operator has chosen to do: one of the library's public calls with its arguments, or a
 * plain transaction, as a careless client writes it. user.h carries it out.
 */
#ifndef SIM_CALLS_H
#define SIM_CALLS_H

#include "store/kv/txn.h"

#include <blixard/vm.h>
#include <stdbool.h>

/* Each stands for the public function of the same name, except where noted. */
enum sim_verb {
	SIM_PLAIN_WRITE, /* of txn */
	SIM_SERVICE_DEFINE,
	SIM_SERVICE_SET,
	SIM_SERVICE_ADOPT,
	SIM_SERVICE_REMOVE,
	SIM_SERVICE_START,
	SIM_SERVICE_STOP,
	SIM_SERVICE_RESTART,
	SIM_SERVICE_MIGRATE,
	SIM_SERVICE_MIGRATE_DATA, /* by blx_vm_migrate() */
	SIM_SERVICE_SET_DATA_STATE,
	SIM_SERVICE_REASSIGN,
	SIM_SERVICE_SET_MAINTENANCE,
	SIM_SERVICE_CONFIRM_STOPPED,
	SIM_MIGRATION_ABORT,
	SIM_HOST_SET,
	SIM_HOST_DRAIN,
	SIM_HOST_UNDRAIN,
	SIM_HOST_FAILOVER,
	SIM_HOST_RESTORE,
	SIM_HOST_FILL,
	SIM_HOST_SET_MAINTENANCE,
	SIM_HOST_CONFIRM_OFF,
	SIM_VM_DEFINE,
	SIM_VM_SET, /* reads the VM, changes the fields of json, and defines it */
	SIM_VM_REMOVE,
	SIM_VM_START,
	SIM_VM_STOP,
	SIM_VM_RESTART,
	SIM_VM_MIGRATE,
	SIM_DEPLOYMENT_DEFINE,
	SIM_DEPLOYMENT_SET,
	SIM_ROLLOUT_PAUSE,
	SIM_ROLLOUT_RESUME,
	SIM_ROLLOUT_PROMOTE,
	SIM_ROLLOUT_RESTART,
	SIM_ROLLOUT_ROLLBACK,
	SIM_JOB_DEFINE,
	SIM_JOB_REMOVE,
	SIM_JOB_RUN,
	SIM_JOB_STOP,
	SIM_JOB_SUSPEND,
	SIM_JOB_RESUME,
	SIM_VERBS
};

struct sim_call {
	enum sim_verb verb;
	enum sim_verb then; /* follows its success, with the same arguments; 0: nothing */
	struct blx__txn txn;
	char name[BLX_NAME_SIZE]; /* of the object */
	char node[BLX_NAME_SIZE]; /* a second argument; empty: none */
	char *json;               /* owned: the definition, or the changes; NULL: none */
	char by[16];              /* who starts a VM */
	bool is_on;               /* the maintenance */
	bool is_forced;
	bool waits;     /* for the result, if the function can */
	int data_state; /* with its two conditions */
	char if_owner[BLX_NAME_SIZE];
	uint64_t if_revision;
	uint32_t deadline_ms;
	uint32_t timeout_ms;
	blx_vm_migrate_opts how;
};

void sim_call_init(struct sim_call *call);
void sim_call_finish(struct sim_call *call);

/* These choose the verb and its arguments. They return true, as a function that has chosen does. */
bool sim_call_on(struct sim_call *call, enum sim_verb verb, const char *name);
bool sim_call_at(struct sim_call *call, enum sim_verb verb, const char *name, const char *node);
__attribute__((format(printf, 4, 5))) bool sim_call_with_json(
	struct sim_call *call, enum sim_verb verb, const char *name, const char *format, ...);
/* record is the struct of that enum blx_record_kind. */
bool sim_call_with_record(
	struct sim_call *call, enum sim_verb verb, const char *name, int kind, const void *record);

const char *sim_verb_name(enum sim_verb verb);

/* Returns whether the verb may fail with that code, although its arguments are well-formed. */
bool sim_verb_may_fail_with(enum sim_verb verb, int code);

/* Calls the public function of the verb. Blocks. */
int sim_call_run(
	const struct sim_call *call, enum sim_verb verb, blx_client *client, blx_error *error);

#endif
