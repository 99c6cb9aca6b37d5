/* SPDX-License-Identifier: Apache-2.0 */
/* What a verb needs. frame/verb.h says how a verb is declared. */
#ifndef BLX_CLI_H
#define BLX_CLI_H

#include "out.h"
#include "ctx.h"
#include "each.h"
#include "nouns.h"
#include "records.h"
#include "run.h"
#include "status.h"
#include "../lib/ops/base/utc.h"
#include "../lib/ops/base/verdicts.h"
#include "verb.h"
#include "wait.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#endif
