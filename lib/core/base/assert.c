/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"

#include "core/base/abort.h"

#include <stdio.h>

void blx__assert_fail(const char *kind, const char *text, const char *file, int line)
{
	char message[448];

	(void)snprintf(
		message, sizeof message, "%s failed: %.300s (%s:%d)", kind, text, file, line);
	blx__abort(message);
}
