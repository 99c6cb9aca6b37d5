/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/define/kinds.h"

#include "core/base/texts.h"
#include "store/record/deployment/deployment.h"
#include "store/record/job/job.h"
#include "store/record/table/types_impl.h"

#include <string.h>

static int check_job_name(const char *name, blx_error *error)
{
	return blx__kind_check_length(BLX__KIND_JOB, name, error);
}

static const char *const wanted[] = {"wanted", NULL};

const struct blx__kind_row blx__kinds[BLX__KINDS] = {
	[BLX__KIND_SERVICE] = {.name = "service",
		.command = "svc",
		.absent = BLX__TEXT_SERVICE_NOT_FOUND ":",
		.table = &blx__service_record,
		.record = BLX_RECORD_SERVICE,
		.others = (const char *const[]){"wanted", "past", NULL},
		.check = blx__service_kind_check,
		.merge = blx__service_kind_merge,
		.remove = blx__service_kind_remove},
	[BLX__KIND_VM] = {.name = "vm",
		.command = "vm",
		.absent = "there is no VM",
		.table = &blx__vm_record,
		.record = BLX_RECORD_VM,
		.others = wanted,
		.check = blx__vm_kind_check,
		.merge = blx__vm_kind_merge,
		.remove = blx__vm_kind_remove},
	[BLX__KIND_DEPLOYMENT] = {.name = "deployment",
		.command = "deploy",
		.absent = "there is no deployment",
		.table = &blx__deployment_record,
		.record = BLX_RECORD_SERVICE, /* unless it has "vm": true */
		.others = (const char *const[]){"wanted", "vm", "past", NULL},
		.check_name = blx__deployment_name_check,
		.check = blx__deployment_kind_check,
		.merge = blx__deployment_kind_merge,
		.remove = blx__deployment_kind_remove},
	[BLX__KIND_JOB] = {.name = "job",
		.command = "job",
		.absent = "there is no job",
		.table = &blx__job_record,
		.record = BLX_RECORD_SERVICE,
		/* The first one only to refuse it with advice. */
		.others = (const char *const[]){"wanted", "run", "past", NULL},
		.has_service = true,
		.check_name = check_job_name,
		.check = blx__job_kind_check,
		.merge = blx__job_kind_merge,
		.remove = blx__job_kind_remove}};

static int refuse_name(int kind, const char *name, blx_error *error)
{
	return blx__error_set(error, BLX_EINVAL,
		"%s \"%.80s\": the name must have 1 to %d bytes and no \"/\"",
		blx__kinds[kind].name, name != NULL ? name : "", BLX_NAME_SIZE - 1);
}

int blx__kind_path(int kind, const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error)
{
	const struct blx__kind_row *row = &blx__kinds[kind];

	if (row->check_name != NULL && row->check_name(name, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__path_child(row->table->dir, name, ret_path) ? 0
								: refuse_name(kind, name, error);
}

int blx__kind_check_length(int kind, const char *name, blx_error *error)
{
	return name != NULL && strlen(name) < BLX_NAME_SIZE ? 0 : refuse_name(kind, name, error);
}

int blx__kind_absent(int kind, const char *name, blx_error *error)
{
	return blx__error_set(error, BLX_ENOENT, "%s %.64s", blx__kinds[kind].absent, name);
}
