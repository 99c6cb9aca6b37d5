/* SPDX-License-Identifier: Apache-2.0 */
/* For a build without libcurl. */
#include "child.h"

void child_download(const void *download)
{
	child_fail(RECORD_MISSING, "blixard-helper was built without libcurl");
}
