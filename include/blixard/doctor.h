/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The doctor finds what is wrong with a cluster, and says what to do.
 * docs/reference/doctor.md lists its checks. These functions are in libblixard-ops.
 */
#ifndef BLIXARD_DOCTOR_H
#define BLIXARD_DOCTOR_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/node.h>
#include <blixard/unit.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The result of one examination. It never changes, so any thread may read it. */
typedef struct blx_report blx_report;

enum blx_doctor_flags {
	/* Also has each host check the unit files of the services. That is too much work to repeat
	 * every second. */
	BLX_DOCTOR_UNIT_FILES = 1,
	/* Also finds what would keep a service from its next start or failover, as
	 * blx_service_obstacles() does, and access rules that grant less than they seem to. That
	 * reads all services again. */
	BLX_DOCTOR_OBSTACLES = 4
};

typedef struct blx_doctor_opts {
	size_t size;
	uint32_t timeout_ms; /* for the status of the client's member; 0: the client's default */
	uint32_t flags;      /* enum blx_doctor_flags */
} blx_doctor_opts;

#define BLX_DOCTOR_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_doctor_opts), 0, 0                                                      \
	}
BLX_API void blx_doctor_opts_init(blx_doctor_opts *opts);

/*
 * Examines the cluster as the client's member sees it, also without a quorum. The call fails only
 * if that member gives no status. A member that is silent, or records that the client may not
 * read, are findings. Each silent member delays the call by up to a second.
 */
BLX_API int blx_doctor_run(
	blx_client *client, const blx_doctor_opts *opts, blx_report **ret_report, blx_error *error);
BLX_API void blx_report_free(blx_report *report); /* Frees the report. NULL is allowed. */

enum blx_severity {
	BLX_SEVERITY_WARNING = 1, /* something may stop working */
	BLX_SEVERITY_CRITICAL = 2 /* something does not work now */
};

/* One problem. Its strings are borrowed from the report. */
typedef struct blx_finding {
	size_t size;
	int severity;       /* enum blx_severity */
	const char *check;  /* a name that does not change, such as "no-leader" */
	const char *text;   /* what is wrong, for people */
	const char *remedy; /* what to do, for people */
} blx_finding;

#define BLX_FINDING_INIT                                                                           \
	{                                                                                          \
		sizeof(blx_finding), 0, NULL, NULL, NULL                                           \
	}
BLX_API void blx_finding_init(blx_finding *finding);

/* Returns the number of findings. A healthy cluster has none. */
BLX_API size_t blx_report_count(const blx_report *report);

/* Returns a finding; the critical ones come first. BLX_ENOENT: i is beyond the last one. */
BLX_API int blx_report_at(const blx_report *report, size_t i, blx_finding *ret_finding);

/* Returns the findings, the members and the totals as JSON: docs/schema/status.json. */
BLX_API const char *blx_report_json(const blx_report *report);

/* Returns the members as a table for people, in JSON: one panel of docs/schema/top.json. */
BLX_API const char *blx_report_members_json(const blx_report *report);

/* Answers the doctor's questions about the unit files of one host. */
typedef struct blx_doctor_agent blx_doctor_agent;

/* Serves BLX_DOCTOR_UNIT_FILES at a member that runs services. The doctor skips the unit files of
 * a member without an agent. Of opts, manager and bus_address are used: give those of the member.
 */
BLX_API int blx_doctor_agent_create(
	blx_node *node, const blx_units_opts *opts, blx_doctor_agent **ret_agent, blx_error *error);

/* Frees the agent. Free its member first. NULL is allowed. */
BLX_API void blx_doctor_agent_free(blx_doctor_agent *agent);

#ifdef __cplusplus
}
#endif

#endif
