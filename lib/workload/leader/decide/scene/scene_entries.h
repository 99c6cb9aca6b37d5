/* SPDX-License-Identifier: Apache-2.0 */
/* How each kind of record becomes an entry of the scene. Only the files of the scene include this.
 */
#ifndef BLX_PLAN_SCENE_ENTRIES_H
#define BLX_PLAN_SCENE_ENTRIES_H

#include "workload/leader/decide/scene/scene.h"

extern const struct blx__roll_kind blx__scene_kinds[BLX__SCENE_ROLLS];

#endif
