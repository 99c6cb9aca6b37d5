/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record of a deployment, at /:deployments/<name>: how many copies (deployment/copy.h) are to
 *run, how they are replaced, and the last versions of their template. A template has the fields of
 *a service's definition, or "vm": true and those of a VM's. The record exists from cluster version
 *4 on. Pure.
 *
 *	{"copies": 3, "wanted": "Running", "update": {"parallel": 2}, "versions": [
 *	  {"version": 1, "state": "Complete", "cause": "Define", "template": {"command": [...]}}]}
 *
 * The JSON is the state. The fields of the structs are read from it, and do not follow its changes.
 */
#ifndef BLX_RECORD_DEPLOYMENT_H
#define BLX_RECORD_DEPLOYMENT_H

#include "store/kv/txn.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#define BLX__DEPLOYMENTS_DIR       ":deployments"
#define BLX__DEPLOYMENT_NAME_MAX   52 /* leaves room for the number of a copy */
#define BLX__DEPLOYMENT_COPIES_MAX 1000
#define BLX__DEPLOYMENT_EACH_NODE  "each-node"
#define BLX__VERSIONS_MAX          10

/* The failures of one new copy that fail its version, unless the template has a failures_max. */
#define BLX__COPY_FAILURES_MAX 3

/* The field of a template that only makes it differ from earlier ones. */
#define BLX__TEMPLATE_RESTART "restart"

/* How copies are replaced. Times are in ms. */
struct blx__update {
	int64_t parallel;
	int64_t min_healthy; /* -1: all copies but parallel */
	int64_t canaries;
	int auto_promote;
	int64_t healthy_for;
	int64_t deadline;
	int64_t shutdown_delay;
	int revert;
};

extern const struct blx__record blx__update_record;
/* The fields that a definition of a service or VM has further if it is that of a deployment. */
extern const struct blx__record blx__deployment_record;

enum blx__version_state {
	BLX__VERSION_PENDING = 0,
	BLX__VERSION_COMPLETE = 1, /* all copies have had it, and were healthy */
	BLX__VERSION_FAILED = 2,
	BLX__VERSION_SUPERSEDED = 3 /* another version came while it was pending */
};

enum blx__version_cause {
	BLX__CAUSE_DEFINE = 0,
	BLX__CAUSE_RESTART = 1,
	BLX__CAUSE_ROLLBACK = 2, /* by an operator */
	BLX__CAUSE_REVERT = 3,   /* by the leader, like the next */
	BLX__CAUSE_INPUTS = 4    /* a secret or a file has changed */
};

struct blx__version {
	int64_t version;
	int state;    /* enum blx__version_state */
	int cause;    /* enum blx__version_cause */
	int64_t from; /* the version whose template it has taken; 0: none */
	int64_t created_at;
	int64_t inputs_digest; /* of the secrets and files that have caused it; 0: none */
	int promoted;
	size_t unreachable_ports_count; /* of its copies, as in their records */
	char unreachable_ports[BLX__PORTS_MAX][BLX__PORT_NAME_SIZE];
	char detail[BLX__DETAIL_MAX]; /* why it has failed */
	json_t *json;                 /* borrowed from the record, like the next */
	json_t *template;
	int64_t digest;     /* of the template without its address (vip.h); never 0 */
	int64_t definition; /* likewise without its serials (serial.h); 0: it has no "after" */
};

/* What keeps the leader from continuing. */
enum blx__deployment_wait {
	BLX__WAITS_FOR_NOTHING = 0,
	BLX__WAITS_FOR_CAPACITY = 1,
	BLX__WAITS_FOR_MINIMUM = 2,
	BLX__WAITS_FOR_PROMOTION = 3,
	BLX__WAITS_FOR_PROGRAM = 4 /* from BLX__FORMAT_PROGRAMS on: a host cannot get it */
};

/* The names of these three enums in JSON. */
extern const char *const blx__version_states[];
extern const char *const blx__version_causes[];
extern const char *const blx__deployment_waits[];

struct blx__deployment {
	json_t *root; /* owned */
	int64_t copies;
	bool is_on_each_node;
	int wanted; /* Running or Stopped */
	int paused;
	int waits_for; /* enum blx__deployment_wait */
	char detail[BLX__DETAIL_MAX];
	struct blx__update update;
	struct blx__version versions[BLX__VERSIONS_MAX]; /* oldest first */
	size_t versions_count;                           /* at least 1 */
	struct blx__clearances clearances;               /* service/clearance.h */
};

/* Returns whether the cluster version allows deployments. */
bool blx__deployments_are_allowed(const struct blx__tree *tree);

/* Returns whether the key is /:deployments or below it. */
bool blx__deployment_key_is(const uint8_t *key, size_t key_len);

/* BLX_EINVAL. name may be NULL. */
int blx__deployment_name_check(const char *name, blx_error *error);

/* Both zero *ret_deployment on failure. The first takes root, which may be NULL after a lack of
 * memory. BLX_EINVAL, BLX_ENOMEM. */
int blx__deployment_read(json_t *root, struct blx__deployment *ret_deployment, blx_error *error);
int blx__deployment_decode(
	const void *value, size_t len, struct blx__deployment *ret_deployment, blx_error *error);
void blx__deployment_finish(struct blx__deployment *deployment);

/* Returns the version that all copies are to get. */
static inline const struct blx__version *blx__deployment_target(
	const struct blx__deployment *deployment)
{
	return &deployment->versions[deployment->versions_count - 1];
}

static inline bool blx__deployment_is_idle(const struct blx__deployment *deployment)
{
	return deployment->wanted != BLX_SERVICE_RUNNING ||
	       (!deployment->is_on_each_node && deployment->copies == 0);
}

/* Returns the newest complete version whose digest is not except; NULL: none. */
const struct blx__version *blx__deployment_stable(
	const struct blx__deployment *deployment, int64_t except);

/* Returns BLX_RECORD_VM or BLX_RECORD_SERVICE. */
static inline int blx__template_kind(const json_t *template)
{
	return json_is_true(json_object_get(template, "vm")) ? BLX_RECORD_VM : BLX_RECORD_SERVICE;
}

/* Decodes the template of a VM. The result owns no memory. BLX_EINVAL, BLX_ENOMEM. */
int blx__deployment_vm(
	const struct blx__version *version, struct blx__vm *ret_vm, blx_error *error);

/* Decodes a template as a service, with the defaults that follow from the deployment's name. The
 * result has no address, and owns no memory. BLX_EINVAL, BLX_ENOMEM. */
int blx__deployment_template(const char *name, const struct blx__version *version,
	struct blx__service *ret_template, blx_error *error);

/* These change the JSON, and return 0 or BLX_ENOMEM. */
int blx__deployment_set_wait(struct blx__deployment *deployment, int waits_for, const char *detail);
int blx__version_set_state(const struct blx__version *version, int state, const char *detail);
/* Of version it takes cause, from, created_at, inputs_digest and template. root may lack versions.
 */
int blx__deployment_add_version(json_t *root, const struct blx__version *version);

/* Drops the oldest versions that the record has no room for, and returns its text for blx__free().
 * NULL: out of memory. */
char *blx__deployment_encode(json_t *root);

/* Refuses an invalid record below /:deployments. */
blx__put_check blx__deployment_put_check;

#endif
