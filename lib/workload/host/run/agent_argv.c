/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the command line of a start from that of the definition. Its program stays the same. */
#include "workload/host/run/agent_impl.h"

#include "core/base/mem.h"
#include "store/record/service/port_variables.h"
#include "store/record/table/words.h"

const char **blx__agent_argv(const struct blx__agent_entry *entry,
	const struct blx__service *service, const struct blx__tree *tree)
{
	size_t count = service->command_count;
	BLX__CLEANUP_FREE char *words = blx__memdup(service->command, sizeof service->command);

	if (words == NULL) {
		return NULL;
	}
	blx__ports_expand_command(service, words, count);
	return blx__words_argv(words, count);
}
