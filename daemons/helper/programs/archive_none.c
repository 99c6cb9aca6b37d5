/* SPDX-License-Identifier: Apache-2.0 */
/* For a build without libarchive. */
#include "child.h"

void child_read_archive(const char *unused)
{
	child_fail(RECORD_MISSING, "blixard-helper was built without libarchive");
}
