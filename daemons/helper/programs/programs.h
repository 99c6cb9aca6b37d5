/* SPDX-License-Identifier: Apache-2.0 */
/* The mode "programs". blixard-helper(8) has its verbs, and docs/design/programs.md its reasons. */
#ifndef BLX_HELPER_PROGRAMS_H
#define BLX_HELPER_PROGRAMS_H

#include "../request.h"

/* root: the directory that stands for "/". */
int programs_serve(struct request *request, const char *root);

#endif
