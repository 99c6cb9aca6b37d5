/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/opts_copy.h"

#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/os/absolute_path.h"
#include "core/os/tls/crypto.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

_Static_assert(sizeof(blx_node_opts) <= offsetof(blx_node_opts, join_timeout_ms) + sizeof(uint64_t),
	"a new string of blx_node_opts needs a row in the table below");

#define AT(field) offsetof(blx_node_opts, field)

/* run_dir and guard_command must be absolute anyway. */
static const struct {
	size_t offset;
	char *(*copy)(const char *string);
} strings[] = {
	{AT(data_dir), blx__absolute_path},
	{AT(tls_dir), blx__absolute_path},
	{AT(unit_dir), blx__absolute_path},
	{AT(allow_file), blx__absolute_path},
	{AT(watermark_path), blx__absolute_path},
	{AT(bundle), blx__absolute_path},
	{AT(socket_path), blx__absolute_socket_path},
	{AT(agentd_socket), blx__absolute_socket_path},
	{AT(vm_socket), blx__absolute_socket_path},
	{AT(logs_socket), blx__absolute_socket_path},
	{AT(listen), blx__strdup},
	{AT(run_dir), blx__strdup},
	{AT(manager), blx__strdup},
	{AT(bus_address), blx__strdup},
	{AT(guard_command), blx__strdup},
	{AT(zone), blx__strdup},
	{AT(migration_ports), blx__strdup},
	{AT(name), blx__strdup},
	{AT(address), blx__strdup},
	{AT(token), blx__strdup},
};

#define STRINGS_COUNT (sizeof strings / sizeof strings[0])

static char **string_at(struct blx__opts_copy *copy, size_t i)
{
	return (char **)(void *)((char *)&copy->opts + strings[i].offset);
}

int blx__opts_copy_init(struct blx__opts_copy *copy, const blx_node_opts *from, blx_error *error)
{
	bool is_whole = true;

	copy->opts = *from;
	for (size_t i = 0; i < STRINGS_COUNT; i++) {
		char **string = string_at(copy, i);

		if (*string != NULL) {
			*string = strings[i].copy(*string);
			is_whole = is_whole && *string != NULL;
		}
	}
	if (!is_whole) {
		blx__opts_copy_finish(copy);
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	return 0;
}

void blx__opts_copy_finish(struct blx__opts_copy *copy)
{
	for (size_t i = 0; i < STRINGS_COUNT; i++) {
		char *string = *string_at(copy, i);

		if (string != NULL) {
			blx__wipe(string, strlen(string)); /* the token is a secret */
			blx__free(string);
		}
	}
}
