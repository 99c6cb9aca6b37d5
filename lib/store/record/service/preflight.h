/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A preflight is a host's check of a definition that does not run there yet: whether it has the
 * unit, the program and the user, and whether its list allows them. Clients ask for one by
 * BLX__OP_PREFLIGHT:
 *
 *	question  {"runs": [RUN, ...], "addresses": ["10.0.0.5", ...]}
 *	answer    {"runs": [{"fault": 8, "text": "..."}, ...], "addresses": [true, ...]}
 *
 * Each host also checks the pending version of a deployment, and adds a row to its report
 * (unit_report.h). The row has the digest of the template as its gate. Pure.
 */
#ifndef BLX_RECORD_PREFLIGHT_H
#define BLX_RECORD_PREFLIGHT_H

#include "store/record/service/privileges.h"
#include "store/record/table/structs.h"

#include <jansson.h>
#include <stdbool.h>

/* The most runs or addresses in a question, and the most such rows in a report. */
#define BLX__PREFLIGHTS_MAX 64

/* What a start would run. Unused bytes are zero, so equal runs are equal as memory. */
struct blx__preflight_run {
	char manager[24];
	char unit[256];
	char program[256];             /* the first word of the command; empty: it has none */
	char user[BLX__RUN_USER_SIZE]; /* empty: the host's list decides */
	char sha256[65];               /* of a delivered program; empty: none */
	bool may_mount;                /* a part or a partner may bring the program along */
	struct blx__privileges privileges;
};

/* Returns whether the service is a unit. Hosts have other checks for VMs and workloads. */
bool blx__preflight_applies(const struct blx__service *service);

/* service may also be the template of the deployment with that name. */
void blx__preflight_run_of(
	const char *name, const struct blx__service *service, struct blx__preflight_run *ret_run);

/* NULL: out of memory. */
json_t *blx__preflight_run_encode(const struct blx__preflight_run *run);
/* False: it is not valid. */
bool blx__preflight_run_decode(json_t *json, struct blx__preflight_run *ret_run);

/* Returns whether a host that runs the stable template could lack something for the target. */
bool blx__preflight_is_due(const struct blx__service *target, const struct blx__service *stable);

/* Writes the name of a deployment's row, which no service can have. */
void blx__preflight_row_name(const char *deployment, char ret_name[BLX_NAME_SIZE]);

#endif
