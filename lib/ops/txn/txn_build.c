/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the transaction of a parsed file. */
#include <blixard/txnfile.h>

#include "core/base/opts.h"
#include "ops/txn/txn_file.h"

#include <stdlib.h>

struct blx_txnfile {
	struct txn_file parsed;
	blx_txn *txn;    /* owned */
	size_t bad_line; /* the first line that txn has refused; 0: none */
};

static int add_line(blx_txn *txn, const struct txn_line *line)
{
	switch (line->kind) {
	case TXN_IF_ABSENT:
		return blx_txn_if_absent(txn, line->path);
	case TXN_IF_EXISTS:
		return blx_txn_if_exists(txn, line->path);
	case TXN_IF_VALUE:
		return blx_txn_if_value(txn, line->path, line->value, line->value_len);
	case TXN_IF_REVISION:
		return blx_txn_if_revision(txn, line->path, line->revision);
	case TXN_IF_VERSION:
		return blx_txn_if_version(txn, line->path, line->revision);
	case TXN_IF_FIELDS:
		return blx_txn_if_fields(txn, line->path, line->value);
	case TXN_IF_CHILDREN:
		return blx_txn_if_children(txn, line->path, BLX_COMPARE_EQUAL, line->revision);
	case TXN_IF_FEWER:
		return blx_txn_if_children(txn, line->path, BLX_COMPARE_FEWER, line->revision);
	case TXN_IF_MORE:
		return blx_txn_if_children(txn, line->path, BLX_COMPARE_MORE, line->revision);
	case TXN_ALL:
		return blx_txn_if_all(txn);
	case TXN_ANY:
		return blx_txn_if_any(txn);
	case TXN_NONE:
		return blx_txn_if_none(txn);
	case TXN_END:
		return blx_txn_end(txn);
	case TXN_PUT:
		return blx_txn_put(txn, line->path, line->value, line->value_len);
	case TXN_PUT_WHILE: /* add_while() */
		break;
	case TXN_RM:
		return blx_txn_delete(txn, line->path);
	case TXN_RM_TREE:
		return blx_txn_delete_tree(txn, line->path);
	case TXN_GET:
		return blx_txn_get(txn, line->path);
	case TXN_ELSE:
		return blx_txn_else(txn);
	}
	return 0;
}

/* The transaction remembers its first error, and returns it at the commit. */
static void note(blx_txnfile *file, const struct txn_line *line, int rv)
{
	if (rv != 0 && file->bad_line == 0) {
		file->bad_line = line->number;
	}
}

/* Adds the put-while at *i with its conditions, and moves *i past them. */
static int add_while(blx_txnfile *file, size_t *i)
{
	const struct txn_line *lines = file->parsed.lines;
	const struct txn_line *put = &lines[(*i)++];
	blx_txn *conditions;

	if (blx_txn_create(&conditions) != 0) {
		return -1;
	}
	for (; *i < file->parsed.count && lines[*i].of_while; ++*i) {
		bool last = *i + 1 == file->parsed.count || !lines[*i + 1].of_while;

		if (!last) { /* the last line is their "end" */
			note(file, &lines[*i], add_line(conditions, &lines[*i]));
		}
	}
	note(file, put,
		blx_txn_put_while(file->txn, put->path, put->value, put->value_len, conditions));
	blx_txn_free(conditions);
	return 0;
}

static int add_lines(blx_txnfile *file)
{
	size_t i = 0;
	int rv = 0;

	while (rv == 0 && i < file->parsed.count) {
		const struct txn_line *line = &file->parsed.lines[i];

		if (line->kind == TXN_PUT_WHILE) {
			rv = add_while(file, &i);
		} else {
			note(file, line, add_line(file->txn, line));
			i++;
		}
	}
	return rv;
}

int blx_txnfile_create(const void *text, size_t len, blx_txnfile **ret_file, blx_error *error)
{
	BLX__ENTER(error);

	char fault[TXN_FAULT_SIZE] = "create the transaction";
	blx_txnfile *file;
	int rv;

	if ((text == NULL && len > 0) || ret_file == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "transaction: text and ret_file must not be NULL");
	}
	file = calloc(1, sizeof *file);
	rv = file != NULL ? blx__txn_file_parse(len > 0 ? text : "", len, &file->parsed, fault)
			  : BLX_ENOMEM;
	if (rv == 0 && (blx_txn_create(&file->txn) != 0 || add_lines(file) != 0)) {
		rv = BLX_ENOMEM;
	}
	if (rv != 0) {
		blx_txnfile_free(file);
		return blx__error_set(error, rv, "%s", fault);
	}
	*ret_file = file;
	return 0;
}

void blx_txnfile_free(blx_txnfile *file)
{
	if (file != NULL) {
		blx__txn_file_finish(&file->parsed);
		blx_txn_free(file->txn);
		free(file);
	}
}

int blx_txnfile_commit(blx_client *client, const blx_txnfile *file, const blx_write_opts *opts,
	blx_txn_result **ret_result, blx_error *error)
{
	int rv = blx_txn_commit(client, file != NULL ? file->txn : NULL, opts, ret_result, error);

	if (rv != 0 && file != NULL && file->bad_line != 0 && error != NULL) {
		blx_error why = *error;

		(void)blx__error_set_write(
			error, rv, why.outcome, "line %zu: %s", file->bad_line, why.message);
	}
	return rv;
}

int blx_txnfile_op(const blx_txnfile *file, const blx_txn_result *result, size_t i,
	const char **ret_keyword, const char **ret_path)
{
	bool in_else = false;

	if (file == NULL || result == NULL || ret_keyword == NULL || ret_path == NULL) {
		return BLX_EINVAL;
	}
	for (size_t k = 0; k < file->parsed.count; k++) {
		const struct txn_line *line = &file->parsed.lines[k];

		if (line->kind == TXN_ELSE) {
			in_else = true;
		} else if (line->kind >= TXN_PUT && in_else == !blx_txn_result_succeeded(result) &&
			   i-- == 0) {
			*ret_keyword = blx__txn_file_keyword(line->kind);
			*ret_path = line->path;
			return 0;
		}
	}
	return BLX_ENOENT;
}
