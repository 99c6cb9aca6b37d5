/* SPDX-License-Identifier: Apache-2.0 */
#include "data_copy.h"

#include "rsync.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The key is in the working directory. */
static int enter_run_dir(struct data *data)
{
	if (data->claim.kind != BLX__DATA_LOCAL || data->claim.stamp.id == 0 ||
		data->claim.is_accepted) {
		return request_fail(data->request, BLX_EINVAL,
			"read request: only local data with a stamp can be copied");
	}
	if (chdir(data_run_dir(data)) != 0) {
		return request_fail(data->request, BLX_EIO, "enter %.100s: %s", data_run_dir(data),
			strerror(errno));
	}
	return rsync_check(data->request);
}

int data_copy_offer(struct data *data)
{
	char key[PSK_PUBLIC_SIZE];
	int rv = enter_run_dir(data);

	rv = rv != 0 ? rv : psk_public_key(data->request, data_run_dir(data), key);
	return rv != 0 ? rv : request_result(data->request, "key", json_string(key));
}

int data_copy_init(struct data_copy *copy, struct data *data, bool is_source)
{
	const char *id = request_text(data->request, "migration");
	char label[sizeof "blixard data " + BLX_NAME_SIZE];
	int rv;

	copy->data = data;
	copy->walk = (struct tree_walk){
		.request = data->request, .tunnel = &copy->tunnel, .root = data->claim.path};
	tree_digest_init(&copy->digest, is_source);
	if (id == NULL || id[0] == '\0' || strlen(id) >= BLX_NAME_SIZE || strchr(id, '/') != NULL) {
		return request_fail(data->request, BLX_EINVAL,
			"read request: \"migration\" must be the id of a migration");
	}
	(void)snprintf(copy->probe, sizeof copy->probe, BLX__STAMP_FILE ".probe-%s", id);
	(void)snprintf(label, sizeof label, "blixard data %s", id);
	rv = enter_run_dir(data);
	return rv != 0 ? rv : psk_derive(data->request, data_run_dir(data), label, copy->psk);
}

void data_copy_finish(struct data_copy *copy)
{
	tree_digest_finish(&copy->digest);
}

int data_copy_flag(struct data *data, enum blx__stamp_state state, int64_t serial)
{
	struct blx__stamp_file file = blx__data_flag(&data->claim, &data->dir, state, serial);

	return data_write_stamp(data, &file);
}
