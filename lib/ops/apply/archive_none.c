/* SPDX-License-Identifier: Apache-2.0 */
/* For a build without libarchive. */
#include "ops/apply/program_files.h"

enum program_file blx__archive_file_find(const char *archive, const char *path)
{
	return PROGRAM_FILE_FINE;
}
