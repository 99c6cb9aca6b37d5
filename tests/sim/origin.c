/* SPDX-License-Identifier: Apache-2.0 */
#include "origin.h"

#include "cluster/offline/salvage.h"

void sim_plan_origin(struct sim_plan *plan, const struct blx__image *image)
{
	plan->origin = image;
	plan->is_recovered_next = false;
	plan->members = plan->is_rolling || plan->seed % 3 != 0 ? 3 : 1;
	plan->clients = 0; /* their histories begin with no values */
	plan->chaos_ns /= 2;
}

int sim_origin_found(const struct blx__image *image, struct blx__found_opts opts, blx_error *error)
{
	struct blx__salvage_start start = blx__salvage_start_of(image);
	uint8_t id[BLX__CLUSTER_ID_LEN];
	struct blx__image *first = NULL;
	int rv;

	opts.salt = start.salt;
	rv = blx__found_cluster_id(&opts, id, error);
	rv = rv != 0 ? rv : blx__salvage_rebase(image, id, start, &first, error);
	opts.image = first;
	rv = rv != 0 ? rv : blx__found(&opts, error);
	blx__image_unref(first);
	return rv;
}

/* A value has the number of its deal, and then the balance. */
void sim_origin_open_books(const struct blx__image *image, struct sim_groups *groups)
{
	struct sim_books *books = &groups->books;
	unsigned i;

	for (i = 0; i < books->accounts; i++) {
		const struct blx__key *key = &groups->keys[i];
		const struct blx__item *item =
			blx__tree_get(blx__image_tree(image), key->bytes, key->len);
		uint32_t id = item != NULL ? blx__load_u32(blx__item_value(item)) : 0;

		while (books->count <= id) {
			(void)sim_books_begin(books);
		}
		if (id != 0) {
			books->deals[id].writes |= 1u << i;
			books->deals[id].balance[i] =
				(int32_t)blx__load_u32(blx__item_value(item) + 4);
			sim_books_apply(books, id, i, item->mod_revision);
		}
	}
	groups->sharder.done = 1; /* the first rule and the ballast exist */
}
