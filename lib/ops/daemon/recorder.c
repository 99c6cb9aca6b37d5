/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/recorder.h"

#include "ops/daemon/journal.h"

#include <blixard/blixard-ops.h>

/* Never freed, because a member that has not stopped in time may still use them. */
static blx_blackbox *box;
static blx_doctor_agent *agent;

static void on_log(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *data)
{
	blx_blackbox_add(box, level, component, message, fields, count);
}

void blx__recorder_start(const char *data_dir)
{
	blx_blackbox *before = box; /* of a start that has failed, and whose member is freed */

	box = NULL;
	blx_blackbox_free(before);
	blx_doctor_agent_free(agent);
	agent = NULL;
	(void)blx_blackbox_open(
		data_dir, &box, NULL); /* blx__recorder_attach() reports a failure */
	blx__journal_copy_to(on_log);
}

void blx__recorder_attach(blx_node *node, const struct config *config)
{
	blx_units_opts opts = {
		.size = sizeof opts, .manager = config->manager, .bus_address = config->bus};
	blx_error error = BLX_ERROR_INIT;

	if (box == NULL) {
		blx__journal(BLX_LOG_WARN, "there is no black box: out of memory");
	} else if (blx_blackbox_start(box, node, &error) != 0) {
		blx__journal(BLX_LOG_WARN, "%s", error.message);
	}
	if (config->services && blx_doctor_agent_create(node, &opts, &agent, &error) != 0) {
		blx__journal(BLX_LOG_WARN, "the doctor cannot check the unit files here: %s",
			error.message);
	}
}

void blx__recorder_stop(void)
{
	blx_blackbox_stop(box);
}
