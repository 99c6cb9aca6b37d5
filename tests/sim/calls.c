/* SPDX-License-Identifier: Apache-2.0 */
#include "calls.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "sim/world/memory.h"
#include "store/record/table/fields.h"

#include <blixard/admin.h>
#include <blixard/deployment.h>
#include <blixard/job.h>
#include <blixard/library.h>
#include <blixard/stay.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Calls a function that needs no more than the name. */
typedef int simple_fn(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

static const struct {
	const char *name;
	simple_fn *simple;
	bool may_be_invalid; /* for what the store has at that moment */
} verbs[SIM_VERBS] = {
	[SIM_PLAIN_WRITE] = {"txn"},
	[SIM_SERVICE_DEFINE] = {"svc define", .may_be_invalid = true},
	[SIM_SERVICE_SET] = {"svc set", .may_be_invalid = true},
	[SIM_SERVICE_ADOPT] = {"svc adopt", .may_be_invalid = true},
	[SIM_SERVICE_REMOVE] = {"svc rm", blx_service_remove},
	[SIM_SERVICE_START] = {"svc start"},
	[SIM_SERVICE_STOP] = {"svc stop"},
	[SIM_SERVICE_RESTART] = {"svc restart"},
	[SIM_SERVICE_MIGRATE] = {"svc migrate", .may_be_invalid = true},
	[SIM_SERVICE_MIGRATE_DATA] = {"svc migrate --copy-data", .may_be_invalid = true},
	[SIM_SERVICE_SET_DATA_STATE] = {"svc data", .may_be_invalid = true},
	[SIM_SERVICE_REASSIGN] = {"svc reassign", .may_be_invalid = true},
	[SIM_SERVICE_SET_MAINTENANCE] = {"svc maintenance"},
	[SIM_SERVICE_CONFIRM_STOPPED] = {"svc confirm-stopped", blx_service_confirm_stopped},
	[SIM_MIGRATION_ABORT] = {"migrate abort", blx_migration_abort},
	[SIM_HOST_SET] = {"node set"},
	[SIM_HOST_DRAIN] = {"node drain"},
	[SIM_HOST_UNDRAIN] = {"node undrain", blx_host_undrain},
	[SIM_HOST_FAILOVER] = {"node failover", blx_host_failover},
	[SIM_HOST_RESTORE] = {"node restore"},
	[SIM_HOST_FILL] = {"node fill"},
	[SIM_HOST_SET_MAINTENANCE] = {"node maintenance"},
	[SIM_HOST_CONFIRM_OFF] = {"node confirm-off", blx_host_confirm_off},
	[SIM_VM_DEFINE] = {"vm define", .may_be_invalid = true},
	[SIM_VM_SET] = {"vm set", .may_be_invalid = true},
	[SIM_VM_REMOVE] = {"vm rm", blx_vm_remove},
	[SIM_VM_START] = {"vm start", .may_be_invalid = true},
	[SIM_VM_STOP] = {"vm stop"},
	[SIM_VM_RESTART] = {"vm restart"},
	[SIM_VM_MIGRATE] = {"vm migrate", .may_be_invalid = true},
	[SIM_DEPLOYMENT_DEFINE] = {"deploy define"},
	[SIM_DEPLOYMENT_SET] = {"deploy set"},
	[SIM_ROLLOUT_PAUSE] = {"deploy pause", blx_rollout_pause},
	[SIM_ROLLOUT_RESUME] = {"deploy resume", blx_rollout_resume},
	[SIM_ROLLOUT_PROMOTE] = {"deploy promote", blx_rollout_promote},
	[SIM_ROLLOUT_RESTART] = {"deploy restart", blx_rollout_restart},
	[SIM_ROLLOUT_ROLLBACK] = {"deploy rollback"},
	[SIM_JOB_DEFINE] = {"job define"},
	[SIM_JOB_REMOVE] = {"job rm", blx_job_remove},
	[SIM_JOB_RUN] = {"job run"},
	[SIM_JOB_STOP] = {"job stop", blx_job_stop},
	[SIM_JOB_SUSPEND] = {"job suspend", blx_job_suspend},
	[SIM_JOB_RESUME] = {"job resume", blx_job_resume},
};

const char *sim_verb_name(enum sim_verb verb)
{
	return verbs[verb].name;
}

bool sim_verb_may_fail_with(enum sim_verb verb, int code)
{
	return code == BLX_EINVAL ? verbs[verb].may_be_invalid
				  : code != BLX_ENOMEM && code != BLX_EPROTO;
}

/* ---- choosing ------------------------------------------------------------------- */

void sim_call_init(struct sim_call *call)
{
	*call = (struct sim_call){.how = BLX_VM_MIGRATE_OPTS_INIT};
	blx__txn_init(&call->txn);
}

void sim_call_finish(struct sim_call *call)
{
	blx__txn_finish(&call->txn);
	free(call->json);
	sim_call_init(call);
}

bool sim_call_on(struct sim_call *call, enum sim_verb verb, const char *name)
{
	call->verb = verb;
	(void)snprintf(call->name, sizeof call->name, "%s", name);
	return true;
}

bool sim_call_at(struct sim_call *call, enum sim_verb verb, const char *name, const char *node)
{
	(void)snprintf(call->node, sizeof call->node, "%s", node);
	return sim_call_on(call, verb, name);
}

bool sim_call_with_json(
	struct sim_call *call, enum sim_verb verb, const char *name, const char *format, ...)
{
	va_list args;

	PRE(call->json == NULL);

	va_start(args, format);
	if (vasprintf(&call->json, format, args) < 0) {
		sim_memory_exhausted();
	}
	va_end(args);
	return sim_call_on(call, verb, name);
}

bool sim_call_with_record(
	struct sim_call *call, enum sim_verb verb, const char *name, int kind, const void *record)
{
	BLX__CLEANUP_FREE char *json = blx__record_encode(blx__record_of(kind), record, NULL);

	INVARIANT(json != NULL);
	return sim_call_with_json(call, verb, name, "%s", json);
}

/* ---- calling -------------------------------------------------------------------- */

/* Without a definition, *ret_record stays NULL. */
static void record_of(const struct sim_call *call, int kind, blx_record **ret_record)
{
	if (call->json != NULL) {
		INVARIANT(blx_record_create(
				  kind, call->json, strlen(call->json), ret_record, NULL) == 0);
	}
}

static int call_with_service(
	const struct sim_call *call, enum sim_verb verb, blx_client *client, blx_error *error)
{
	blx_record *service = NULL;
	int rv;

	record_of(call, BLX_RECORD_SERVICE, &service);
	rv = verb == SIM_SERVICE_ADOPT
		     ? blx_service_adopt(
			       client, call->name, service, call->node, call->timeout_ms, error)
		     : blx_service_define(client, call->name, service, call->timeout_ms, error);
	blx_record_free(service);
	return rv;
}

static int call_with_vm(
	const struct sim_call *call, enum sim_verb verb, blx_client *client, blx_error *error)
{
	blx_vm_opts opts = BLX_VM_OPTS_INIT;
	blx_record *vm = NULL;
	int rv;

	record_of(call, BLX_RECORD_VM, &vm);
	opts.timeout_ms = call->timeout_ms;
	opts.node = call->node[0] != '\0' ? call->node : NULL;
	opts.definition = vm;
	opts.by = call->by;
	opts.force = call->is_forced;
	rv = verb == SIM_VM_START ? blx_vm_start(client, call->name, &opts, error)
				  : blx_vm_define(client, call->name, vm, call->timeout_ms, error);
	blx_record_free(vm);
	return rv;
}

static void record_change(blx_record *record, const char *json)
{
	json_t *changes = json_loads(json, 0, NULL);
	const char *field;
	json_t *value;

	INVARIANT(changes != NULL);
	json_object_foreach(changes, field, value)
	{
		BLX__CLEANUP_FREE char *text = json_dumps(value, JSON_ENCODE_ANY);

		INVARIANT(blx_record_set_json(record, field, text, NULL) == 0);
	}
	json_decref(changes);
}

static int call_vm_set(const struct sim_call *call, blx_client *client, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_record *vm = NULL;
	int rv;

	opts.timeout_ms = call->timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_record_get(client, BLX_RECORD_VM, call->name, &opts, &vm, error);
	if (rv == 0) {
		record_change(vm, call->json);
		rv = blx_vm_define(client, call->name, vm, call->timeout_ms, error);
	}
	blx_record_free(vm);
	return rv;
}

static int call_comeback(const struct sim_call *call, enum sim_verb verb, blx_client *client,
	const blx_service_opts *opts, blx_error *error)
{
	char *moves = NULL;
	int rv = verb == SIM_HOST_FILL
			 ? blx_host_fill(client, call->name, 0, opts, &moves, error)
			 : blx_host_restore(client, call->name, 0, opts, &moves, error);

	blx_free(moves);
	return rv;
}

static int call_set_data_state(const struct sim_call *call, blx_client *client, blx_error *error)
{
	return blx_service_set_data_state(client, call->name, call->node, call->data_state,
		call->if_owner[0] != '\0' ? call->if_owner : NULL, 0, call->if_revision,
		call->timeout_ms, error);
}

int sim_call_run(
	const struct sim_call *call, enum sim_verb verb, blx_client *client, blx_error *error)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	blx_vm_opts vm_opts = BLX_VM_OPTS_INIT;
	uint32_t timeout_ms = call->timeout_ms;
	const char *name = call->name;

	opts.timeout_ms = vm_opts.timeout_ms = timeout_ms;
	opts.wait = vm_opts.wait = call->waits;
	opts.force = call->is_forced;
	switch (verb) {
	case SIM_SERVICE_DEFINE:
	case SIM_SERVICE_ADOPT:
		return call_with_service(call, verb, client, error);
	case SIM_SERVICE_SET:
		return blx_service_set(client, name, call->json, timeout_ms, NULL, error);
	case SIM_SERVICE_START:
		return blx_service_start(client, name, &opts, error);
	case SIM_SERVICE_STOP:
		return blx_service_stop(client, name, &opts, error);
	case SIM_SERVICE_RESTART:
		return blx_service_restart(client, name, &opts, error);
	case SIM_SERVICE_MIGRATE:
		return blx_service_migrate(client, name, call->node, &opts, NULL, error);
	case SIM_SERVICE_REASSIGN:
		return blx_service_reassign(client, name, call->node, &opts, error);
	case SIM_SERVICE_SET_MAINTENANCE:
		return blx_service_set_maintenance(client, name, call->is_on, timeout_ms, error);
	case SIM_SERVICE_SET_DATA_STATE:
		return call_set_data_state(call, client, error);
	case SIM_HOST_SET:
		return blx_host_set(client, name, call->json, timeout_ms, error);
	case SIM_HOST_DRAIN:
		return blx_host_drain(client, name, call->deadline_ms, timeout_ms, error);
	case SIM_HOST_RESTORE:
	case SIM_HOST_FILL:
		return call_comeback(call, verb, client, &opts, error);
	case SIM_HOST_SET_MAINTENANCE:
		return blx_host_set_maintenance(client, name, call->is_on, timeout_ms, error);
	case SIM_VM_DEFINE:
	case SIM_VM_START:
		return call_with_vm(call, verb, client, error);
	case SIM_VM_SET:
		return call_vm_set(call, client, error);
	case SIM_VM_STOP:
		return blx_vm_stop(client, name, &vm_opts, error);
	case SIM_VM_RESTART:
		return blx_vm_restart(client, name, &vm_opts, error);
	case SIM_SERVICE_MIGRATE_DATA:
	case SIM_VM_MIGRATE:
		return blx_vm_migrate(client, name, call->node, &call->how, &opts, NULL, error);
	case SIM_DEPLOYMENT_DEFINE:
		return blx_deployment_define(
			client, name, call->json, timeout_ms, NULL, NULL, error);
	case SIM_DEPLOYMENT_SET:
		return blx_deployment_set(client, name, call->json, timeout_ms, NULL, NULL, error);
	case SIM_ROLLOUT_ROLLBACK:
		return blx_rollout_rollback(client, name, 0, timeout_ms, error);
	case SIM_JOB_DEFINE:
		return blx_job_define(client, name, call->json, timeout_ms, NULL, error);
	case SIM_JOB_RUN:
		return blx_job_run(client, name, timeout_ms, NULL, error);
	default:
		INVARIANT(verbs[verb].simple != NULL);
		return verbs[verb].simple(client, name, timeout_ms, error);
	}
}
