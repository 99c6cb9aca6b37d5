/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers one route of the web page, and prints the most bytes that the heap had for it, and the
 * answer. doctor.py uses it.
 *
 *	page ADDRESS board|list|placement [KEY VALUE]...
 */
#include "ops/dashboard/page.h"

#include <malloc.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
	const char *name = argc > 2 ? argv[2] : "";
	page_function *route = strcmp(name, "board") == 0       ? blx__page_board
			       : strcmp(name, "placement") == 0 ? blx__page_placement
								: blx__page_list;
	blx_error error = BLX_ERROR_INIT;
	json_t *query = json_object();
	blx_client *client = NULL;
	json_t *answer = NULL;

	/* One heap that never shrinks, so its final size is its peak. */
	(void)mallopt(M_ARENA_MAX, 1);
	(void)mallopt(M_MMAP_MAX, 0);
	(void)mallopt(M_TRIM_THRESHOLD, -1);
	for (int i = 3; i + 1 < argc; i += 2) {
		(void)json_object_set_new(query, argv[i], json_string(argv[i + 1]));
	}
	if (argc < 3 || blx_client_open(argv[1], NULL, &client, &error) != 0 ||
		route(client, query, &answer, &error) != 0) {
		(void)fprintf(stderr, "page: %s\n", error.message);
		return 1;
	}
	(void)printf("%zu\n", mallinfo2().arena);
	(void)json_dumpf(answer, stdout, JSON_COMPACT);
	json_decref(answer);
	json_decref(query);
	blx_client_free(client);
	return 0;
}
