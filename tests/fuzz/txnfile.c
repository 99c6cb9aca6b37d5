/* SPDX-License-Identifier: Apache-2.0 */
/* The text that "kv txn" reads. */
#include "targets.h"

#include "ops/txn/txn_file.h"

#include <string.h>

static void check_line(const struct txn_line *line)
{
	FUZZ_HOLDS(blx__txn_file_keyword(line->kind) != NULL);
	if (line->value != NULL) {
		FUZZ_HOLDS(line->value[line->value_len] == '\0');
	}
	if (line->kind == TXN_PUT || line->kind == TXN_GET) {
		FUZZ_HOLDS(line->path != NULL);
	}
}

static void run(const uint8_t *data, size_t len)
{
	char fault[TXN_FAULT_SIZE] = "";
	struct txn_file file;
	size_t i;

	if (blx__txn_file_parse((const char *)data, len, &file, fault) != 0) {
		FUZZ_HOLDS(fault[0] != '\0');
		FUZZ_HOLDS(file.count == 0 && file.lines == NULL);
		return;
	}
	FUZZ_HOLDS(file.count > 0);
	for (i = 0; i < file.count; i++) {
		check_line(&file.lines[i]);
	}
	blx__txn_file_finish(&file);
}

static void seed(void)
{
	fuzz_seed_text("branches", "if-absent /a\nput /a 1\nelse\nget /a\nrm /b\nrm-tree /c\n");
	fuzz_seed_text("groups",
		"any\nif-exists /a\nall\nif-rev /b 7\nif-version /b 1\nend\nnone\n"
		"if-children /c 3\nif-fewer /c 4\nif-more /c 2\nend\nend\nput /d x\n");
	fuzz_seed_text("quoted", "# a comment\nif-value \"/a b\" \"two\\nlines\\u0000\"\n"
				 "if-fields /a {\"n\":1}\n\tput /a \"\"  \r\n");
	fuzz_seed_text(
		"while", "put-while /a 1\nif-exists /b\nany\nif-exists /c\nend\nend\nput /b 1\n");
}

const struct fuzz_target fuzz_txnfile = {
	.name = "txnfile", .run = run, .seed = seed, .len_max = 1024};
