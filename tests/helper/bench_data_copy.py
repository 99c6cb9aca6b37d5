# SPDX-License-Identifier: Apache-2.0
"""Times the passes of a copy of local data, for docs/design/migration.md. Needs BLIXARD_HELPER, and 3 GiB."""
import os
import time
import unittest

import test_data_copy as copy


class Outage(copy.Hosts):
    def prepare_disk(self):
        """The temporary directory must be on a disk."""

    def test_a_large_directory_with_few_changes(self):
        segment = os.urandom(16 * copy.MIB)
        for i in range(64):
            (self.a.dir / f"segment{i}").write_bytes(segment)
        for i in range(10000):
            (self.a.dir / f"small{i}").write_bytes(segment[:1000])
        time.sleep(3)  # until the times of these files can be trusted
        self.listen()
        began = time.monotonic()
        self.send()
        print(f"before the stop: {time.monotonic() - began:.1f} s")
        (self.a.dir / "segment0").write_bytes(segment[::-1])
        for i in range(100):
            (self.a.dir / f"small{i}").write_bytes(segment[:2000])
        began = time.monotonic()
        read = self.finish()["read"]
        print(f"last pass: {time.monotonic() - began:.2f} s; read {read / copy.MIB:.0f} MiB")


unittest.main()
