# SPDX-License-Identifier: Apache-2.0
# A change of a host's list of allowed units ends the back-off there.
given host a
given web runs on a
given web does not start on a
when web crashes on a
then web has failed 6 times within 60 s
when web is repaired on a
then web runs nowhere for 5 s
when the list of a changes
then web has a copy on a within 1 s
