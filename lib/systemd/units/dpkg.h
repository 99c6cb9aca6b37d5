/* SPDX-License-Identifier: Apache-2.0 */
/* Whether dpkg is in the middle of a change of this host's packages. */
#ifndef BLX_SYS_DPKG_H
#define BLX_SYS_DPKG_H

#include <stdbool.h>
#include <sys/stat.h>

#define BLX__DPKG_DIR "/var/lib/dpkg"

/* The last read of dpkg's file "status". All zero: none. */
struct blx__dpkg {
	struct stat status;
	bool has_unfinished;
};

/*
 * True while a program has dpkg's lock, and either dpkg runs or a package awaits its configuration.
 * So it is true from the first maintainer script to the last, but neither while apt downloads or
 * asks a question, nor after a crash. dir is dpkg's directory. Without dpkg, or without the right
 * to open its lock, the result is false.
 */
bool blx__dpkg_is_working(struct blx__dpkg *dpkg, const char *dir);

#endif
