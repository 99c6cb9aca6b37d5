/* SPDX-License-Identifier: Apache-2.0 */
/* check/http.h for a build without libcurl. */
#include "workload/host/check/http.h"

#include "core/base/assert.h"

struct blx__http_client *blx__http_client_create(const char **ret_why)
{
	*ret_why = "this host's libblixard was built without libcurl";
	return NULL;
}

void blx__http_client_destroy(struct blx__http_client *client)
{
	PRE(client == NULL);
}

bool blx__http_get_begin(struct blx__http_client *client, struct blx__http_get *get,
	const char *path, const struct blx__probe_request *request)
{
	IMPOSSIBLE("an HTTP client without libcurl");
}

void blx__http_get_end(struct blx__http_client *client, struct blx__http_get *get)
{
	IMPOSSIBLE("an HTTP client without libcurl");
}

int blx__http_client_work(struct blx__http_client *client)
{
	IMPOSSIBLE("an HTTP client without libcurl");
}

struct blx__http_get *blx__http_client_next(
	struct blx__http_client *client, struct blx__http_answer *ret_answer)
{
	IMPOSSIBLE("an HTTP client without libcurl");
}
