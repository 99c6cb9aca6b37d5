/* SPDX-License-Identifier: Apache-2.0 */
/* The exit code of "blixard gate" for a second start of a run (once.h). It is the only one by which
 * an ExecCondition= fails its unit. The command includes this, too. */
#ifndef BLX_SYS_GATE_EXIT_H
#define BLX_SYS_GATE_EXIT_H

#define BLX__GATE_EXIT_REPEATED 255

#endif
