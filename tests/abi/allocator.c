/* SPDX-License-Identifier: Apache-2.0 */
/* blx_free() frees the strings of libblixard-ops, also if the program has its own allocator. */
#include "support/port.h"
#include "support/scratch.h"
#include "support/test.h"

#include <blixard/blixard-ops.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 60000

/* A block of this allocator is no block of malloc(): it begins after a tag. */
#define TAG_SIZE 16
static const char tag[TAG_SIZE] = "counted";

/* The member's threads have their own counts. */
static _Thread_local size_t frees;

static blx_error error = BLX_ERROR_INIT;

static void *block_of(void *pointer)
{
	char *block = (char *)pointer - TAG_SIZE;

	if (memcmp(block, tag, TAG_SIZE) != 0) {
		abort();
	}
	return block;
}

static void *tagged_realloc(void *pointer, size_t size, void *data)
{
	char *block = realloc(pointer != NULL ? block_of(pointer) : NULL, TAG_SIZE + size);

	return block != NULL ? (char *)memcpy(block, tag, TAG_SIZE) + TAG_SIZE : NULL;
}

static void *tagged_malloc(size_t size, void *data)
{
	return tagged_realloc(NULL, size, data);
}

static void tagged_free(void *pointer, void *data)
{
	if (pointer != NULL) {
		frees++;
		free(block_of(pointer));
	}
}

static void plain_free(char *json)
{
	blx_free(json);
}

static void expect_freed(int code, char **json, void (*release)(char *json))
{
	size_t before = frees;

	cr_assert_eq(code, 0, "%s", error.message);
	cr_assert_eq((*json)[0], '{');
	release(*json);
	cr_assert_eq(frees, before + 1);
	*json = NULL;
}

static void free_results(blx_client *client, void (*release)(char *json))
{
	blx_event event = {sizeof event, .kind = BLX_EVENT_PUT, .path = "/:placement/web",
		.value = "n2", .value_len = 2, .subject = "uid:7", .origin = ""};
	blx_record *vm = NULL;
	char *json = NULL;

	expect_freed(blx_history_record(&event, &json, &error), &json, release);
	expect_freed(blx_history_audit(&event, &json, &error), &json, release);
	expect_freed(blx_metrics_json(client, NULL, TIMEOUT_MS, &json, &error), &json, release);
	expect_freed(blx_vm_declare(client, "db", NULL, &json, &error), &json, release);
	expect_freed(blx_history_get(client, "db", 1, TIMEOUT_MS, &json, &error), &json, release);
	cr_assert_eq(blx_record_get(client, BLX_RECORD_VM, "db", NULL, &vm, &error), 0);
	expect_freed(blx_vm_describe(client, "db", vm, TIMEOUT_MS, &json, &error), &json, release);
	blx_record_free(vm);
	release(NULL);
}

Test(allocator, blx_free_and_its_deprecated_names_free_each_string_of_ops)
{
	const blx_allocator tagged = {sizeof tagged, tagged_malloc, tagged_realloc, tagged_free};
	char address[32];
	const blx_member member = {.name = "n1", .address = address};
	char dir[SCRATCH_SIZE];
	blx_init_opts init = {sizeof init, .data_dir = dir, .name = "n1", .cluster = "test",
		.members = &member, .members_count = 1};
	blx_node_opts opts = {sizeof opts, .data_dir = dir};
	blx_node *node = NULL;

	cr_assert_eq(blx_allocator_set(&tagged), 0);
	tagged_free(blx_malloc(0), NULL);
	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	scratch_make(dir);
	cr_assert_eq(blx_cluster_init(&init, &error), 0, "%s", error.message);
	cr_assert_eq(blx_node_create(&opts, &node, &error), 0, "%s", error.message);
	cr_assert_eq(blx_node_start(node, &error), 0, "%s", error.message);
	cr_assert_eq(blx_ready_wait(blx_node_client(node), TIMEOUT_MS, &error), 0);

	free_results(blx_node_client(node), plain_free);
	free_results(blx_node_client(node), blx_history_free);
	free_results(blx_node_client(node), blx_metrics_json_free);
	free_results(blx_node_client(node), blx_vm_json_free);

	blx_node_free(node);
	cr_assert_eq(scratch_remove(dir), 0);
}
