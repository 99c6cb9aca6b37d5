/* SPDX-License-Identifier: Apache-2.0 */
#include "files.h"

#include "cluster_impl.h"
#include "core/base/file_form.h"
#include "store/record/input/delivery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char deleted_key[FILES_SIZE]; /* a text that it has sealed */

void files_delete_key(char **args)
{
	(void)snprintf(deleted_key, sizeof deleted_key, "%s", args[0]);
}

static struct blx__delivery decode(const struct blx__unit_setup *setup)
{
	struct blx__delivery delivery = {.problem = ""};

	if (setup != NULL && setup->inputs != NULL &&
		blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		abort();
	}
	return delivery;
}

/* Joins the files of the directory. A secret in a template shows as its name between two "$". */
static void files_of(struct blx__delivery delivery, char ret_text[FILES_SIZE])
{
	struct blx__input input;
	size_t len = 0;

	while (delivery.has_files && blx__delivery_next(&delivery.inputs, &input)) {
		for (size_t i = 0; input.options != NULL && input.kind == BLX__INPUT_FILE &&
				   i < input.len && len < FILES_SIZE - 1;
			i++) {
			ret_text[len++] = (char)(input.data[i] == '\0' ? '$' : input.data[i]);
		}
	}
	ret_text[len] = '\0';
}

int files_start(struct unit *unit, const struct blx__unit_call *call, blx_error *error)
{
	struct blx__delivery delivery = decode(call->setup);

	if (call->verb == BLX_UNIT_START && unit->status.active == BLX_UNIT_ACTIVE) {
		return 0;
	}
	if (strstr(delivery.problem, "/:files/") == delivery.problem) {
		return blx__error_set(error, BLX_EDEPENDENCY, "%s", delivery.problem);
	}
	files_of(delivery, unit->files);
	return 0;
}

void files_update(struct unit *unit, const struct blx__unit_setup *setup, blx_error *error)
{
	struct blx__delivery delivery = decode(setup);
	char files[FILES_SIZE];

	if (deleted_key[0] != '\0' && memmem(setup->inputs, setup->inputs_len, deleted_key,
					      strlen(deleted_key)) != NULL) {
		(void)blx__error_set(error, BLX_EFAILED, "the key of a secret is gone");
		return;
	}
	files_of(delivery, files);
	if (strcmp(files, unit->files) == 0) {
		return;
	}
	if (unit->status.active != BLX_UNIT_ACTIVE) {
		error->code = BLX_EBUSY;
	} else if (strstr(files, "refused") != NULL) {
		unit->refusals++;
		(void)blx__error_set(error, BLX_EFAILED, "it refuses the files");
	} else {
		unit->updates++;
		memcpy(unit->files, files, sizeof files);
	}
}

bool files_crash(const struct blx__unit_setup *setup)
{
	return setup != NULL && setup->inputs != NULL &&
	       memmem(setup->inputs, setup->inputs_len, "crash", strlen("crash")) != NULL;
}

static bool agent_is_current(void *data)
{
	const struct host *host = data;

	return host->base.image == NULL && !host->is_outdated;
}

/* The name of a host is its address. */
static const char *agent_address_of(const char *node, void *data)
{
	static char address[BLX_NAME_SIZE + sizeof ":7000"];

	(void)snprintf(address, sizeof address, "%s:7000", node);
	return address;
}

void files_serve_agents(void)
{
	fleet.agent_ops.is_current = agent_is_current;
	fleet.agent_ops.address_of = agent_address_of;
}
