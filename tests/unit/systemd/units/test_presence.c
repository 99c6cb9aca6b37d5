/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"
#include "systemd/units/presence.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[] = "/tmp/blx presence-XXXXXX";
static const char *const names[] = {"app", "text", "link", "far", "loop", "dangling", "script"};

static const char *at(const char *name)
{
	static char path[256];

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	return path;
}

static void make_program(const char *name, const char *content)
{
	int fd = open(at(name), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0700);

	cr_assert_eq(write(fd, content, strlen(content)), (ssize_t)strlen(content));
	cr_assert_eq(close(fd), 0);
}

static void make_files(void)
{
	cr_assert_not_null(mkdtemp(dir));
	make_program("app", "\177ELF");
	cr_assert_eq(close(open(at("text"), O_CREAT | O_WRONLY | O_CLOEXEC, 0600)), 0);
	cr_assert_eq(symlink("./app", at("link")), 0);
	cr_assert_eq(symlink("/nfs/bin", at("far")), 0);
	cr_assert_eq(symlink("loop", at("loop")), 0);
	cr_assert_eq(symlink("../no such/app", at("dangling")), 0);
}

static void remove_files(void)
{
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		(void)unlink(at(names[i]));
	}
	(void)rmdir(dir);
}

TestSuite(presence, .init = make_files, .fini = remove_files);

Test(presence, a_program_is_a_file_that_can_be_executed)
{
	cr_assert_eq(blx__program_presence(at("app"), ""), BLX__PRESENT);
	cr_assert_eq(blx__program_presence(at("link"), ""), BLX__PRESENT);
	cr_assert_eq(blx__program_presence(at("text"), ""), BLX__NOT_EXECUTABLE);
	cr_assert_eq(blx__program_presence(dir, ""), BLX__NOT_EXECUTABLE);
	cr_assert_eq(blx__program_presence(at("none"), ""), BLX__MISSING);
	cr_assert_eq(blx__program_presence(at("app/below"), ""), BLX__MISSING);
	cr_assert_eq(blx__program_presence(at("dangling"), ""), BLX__MISSING);
	cr_assert_eq(blx__program_presence(at("loop"), ""), BLX__PRESENCE_UNKNOWN);
	cr_assert_eq(blx__program_presence("app", ""), BLX__PRESENCE_UNKNOWN);
}

Test(presence, a_script_needs_its_interpreter)
{
	static const struct {
		const char *content;
		enum blx__presence presence;
	} cases[] = {{"#!/bin/sh\n", BLX__PRESENT}, {"#! /bin/sh -e\n", BLX__PRESENT},
		{"#!/bin/sh", BLX__PRESENT}, {"#!/no/such/sh\n", BLX__NO_INTERPRETER},
		{"#!/bin/sh\r\n", BLX__DOS_INTERPRETER}, {"#!/bin\n", BLX__NO_INTERPRETER},
		{"#!sh\n", BLX__PRESENCE_UNKNOWN}, {"#", BLX__PRESENT}, {"", BLX__NOT_EXECUTABLE}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		make_program("script", cases[i].content);
		cr_assert_eq(blx__program_presence(at("script"), ""), cases[i].presence, "%s",
			cases[i].content);
	}
}

Test(presence, a_network_file_system_is_not_touched_even_through_a_link)
{
	static const char mounts[] = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
				     "2 1 0:50 / /nfs rw shared:1 - nfs4 server:/ rw\n";

	cr_assert_eq(blx__program_presence("/nfs/bin/app", mounts), BLX__PRESENCE_UNKNOWN);
	cr_assert_eq(blx__program_presence(at("far/app"), mounts), BLX__PRESENCE_UNKNOWN);
	cr_assert_eq(blx__program_presence("/nfs-not/app", mounts), BLX__MISSING);
	cr_assert_eq(blx__program_presence(at("app"), mounts), BLX__PRESENT);
}

Test(presence, what_the_sandbox_hides_is_not_missing)
{
	char mounts[256];

	(void)snprintf(mounts, sizeof mounts,
		"2 1 0:9 /systemd/inaccessible/dir /tmp/blx\\040%s ro - tmpfs tmpfs rw",
		dir + sizeof "/tmp/blx");
	cr_assert_eq(blx__program_presence(at("none"), mounts), BLX__PRESENCE_UNKNOWN);
	cr_assert_eq(blx__program_presence(at("none"),
			     "2 1 8:1 /tmp/systemd-private-1/tmp /tmp rw - ext4 /dev/sda1 rw\n"),
		BLX__PRESENCE_UNKNOWN);
}

Test(presence, a_user_has_an_entry_or_is_a_number)
{
	cr_assert_eq(blx__user_presence("root"), BLX__PRESENT);
	cr_assert_eq(blx__user_presence("blx-no-such-user"), BLX__MISSING);
	cr_assert_eq(blx__user_presence("54321"), BLX__PRESENCE_UNKNOWN);
}
