/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/read.h"

#include "cluster/wal/wal_impl.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/remedy.h"

static uint64_t end_of(const struct blx__wal_place *place)
{
	return place->offset + blx__wal_record_size(BLX__WAL_ENTRY_LEN + (size_t)place->len);
}

bool blx__wal_has(const struct blx__wal *wal, unsigned group, uint64_t index)
{
	PRE(group < wal->writer.groups_max);

	return blx__wal_places_find(&wal->places[group], index) != NULL;
}

static size_t count_near(const struct blx__wal_places *places, uint64_t first, uint64_t last)
{
	const struct blx__wal_place *begin = blx__wal_places_find(places, first);
	uint64_t index;

	for (index = first + 1; index <= last; index++) {
		const struct blx__wal_place *place = blx__wal_places_find(places, index);

		if (place == NULL || place->seq != begin->seq ||
			end_of(place) - begin->offset > BLX__WAL_READ_MAX) {
			break;
		}
	}
	return (size_t)(index - first);
}

int blx__wal_read_plan(const struct blx__wal *wal, unsigned group, uint64_t first, uint64_t last,
	struct blx__wal_read *read)
{
	const struct blx__wal_places *places = &wal->places[group];
	size_t count;
	size_t i;

	PRE(first <= last);

	read->count = 0;
	if (!blx__wal_has(wal, group, first)) {
		return BLX_ENOENT;
	}
	count = count_near(places, first, last);
	blx__free(read->entries);
	blx__free(read->path);
	read->entries = blx__calloc(count, sizeof *read->entries);
	read->path = blx__wal_segment_path(wal->dir, blx__wal_places_find(places, first)->seq);
	if (read->entries == NULL || read->path == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < count; i++) {
		read->entries[i].place = *blx__wal_places_find(places, first + i);
	}
	read->files = wal->env->files;
	read->group = group;
	read->first = first;
	read->count = count;
	return 0;
}

/* The bytes of the file that are in a read's memory. */
struct span {
	uint64_t offset;
	size_t len;
};

static int read_span(struct blx__wal_read *read, struct span *span, blx_error *error)
{
	const struct blx__files_ops *ops = read->files->ops;
	unsigned flags = BLX__OPEN_READ | (read->is_cached ? 0 : BLX__OPEN_DIRECT);
	struct blx__file *file;
	int rv;

	if (blx__wal_mem_reserve(&read->mem, span->len) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", read->path);
	}
	rv = ops->open(read->files, read->path, flags, &file, error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? BLX_ECORRUPT : BLX_EBUSY;
	}
	rv = ops->read(file, read->mem.data, span->len, span->offset, &span->len, error);
	ops->close(file);
	return rv;
}

/* Returns false if the bytes at the entry's place are not its record. */
static bool decode(struct blx__wal_read *read, const struct span *span, size_t i)
{
	struct blx__wal_place place = read->entries[i].place;
	struct blx__wal_decoder decoder = {.data = read->mem.data,
		.len = span->len,
		.at = (size_t)(place.offset - span->offset),
		.chain = place.chain};
	struct blx__wal_record record;

	if (end_of(&place) > span->offset + span->len) {
		return false;
	}
	decoder.lsn = blx__wal_record_lsn(decoder.data + decoder.at); /* the checksum covers it */
	if (!blx__wal_get_record(&decoder, &record) || record.type != BLX__WAL_ENTRY ||
		record.group != read->group || !blx__wal_entry_of(&record, &read->entries[i])) {
		return false;
	}
	return read->entries[i].index == read->first + i && read->entries[i].len == place.len;
}

int blx__wal_read_run(struct blx__wal_read *read, blx_error *error)
{
	struct span span;
	size_t i;
	int rv;

	PRE(read->count > 0);

	span.offset = read->entries[0].place.offset / BLX__WAL_BLOCK * BLX__WAL_BLOCK;
	span.len = blx__wal_round(
		(size_t)(end_of(&read->entries[read->count - 1].place) - span.offset));
	rv = read_span(read, &span, error);
	for (i = 0; rv == 0 && i < read->count; i++) {
		if (!decode(read, &span, i)) {
			rv = blx__error_set(error, BLX_ECORRUPT,
				"read %s: entry %llu is damaged; " BLX__REMEDY_DAMAGE, read->path,
				(unsigned long long)(read->first + i));
		}
	}
	return rv;
}

void blx__wal_read_finish(struct blx__wal_read *read)
{
	blx__free(read->entries);
	blx__free(read->path);
	blx__wal_mem_finish(&read->mem);
	*read = (struct blx__wal_read){0};
}
