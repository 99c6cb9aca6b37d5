/* SPDX-License-Identifier: Apache-2.0 */
/* The list that a search for endpoints returns. */
#include "ops/discovery/endpoints.h"

#include "core/base/opts.h"
#include "ops/base/json.h"

#include <stdlib.h>

void blx_endpoints_free(blx_endpoints *endpoints)
{
	if (endpoints != NULL) {
		json_decref(endpoints->rows);
		free(endpoints);
	}
}

size_t blx_endpoints_count(const blx_endpoints *endpoints)
{
	return endpoints != NULL ? json_array_size(endpoints->rows) : 0;
}

blx_endpoint blx__endpoint_at(const blx_endpoints *endpoints, size_t i)
{
	const json_t *row = json_array_get(endpoints->rows, i);

	return (blx_endpoint){.size = sizeof(blx_endpoint),
		.service = blx__field_string(row, "service"),
		.instance = blx__field_string(row, "instance"),
		.node = blx__field_string(row, "node"),
		.address = blx__field_string(row, "address"),
		.port_name = blx__field_string(row, "port_name"),
		.port = (uint32_t)blx__field_number(row, "port")};
}

int blx_endpoints_at(const blx_endpoints *endpoints, size_t i, blx_endpoint *ret_endpoint)
{
	blx_endpoint endpoint;

	if (i >= blx_endpoints_count(endpoints) || ret_endpoint == NULL ||
		BLX__OUT_CHECK(ret_endpoint, BLX_ENDPOINT_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	endpoint = blx__endpoint_at(endpoints, i);
	BLX__OUT(ret_endpoint, &endpoint);
	return 0;
}

void blx_endpoint_init(blx_endpoint *endpoint)
{
	if (endpoint != NULL) {
		*endpoint = (blx_endpoint)BLX_ENDPOINT_INIT;
	}
}
