# SPDX-License-Identifier: Apache-2.0
"""Drives a headless Chromium by the WebDriver protocol."""
import base64
import http.client
import json
import os
import subprocess
import time

PORT = 9515
ENTER, ESCAPE, TAB = "\ue007", "\ue00c", "\ue004"


def until(has_happened, describe):
    end = time.monotonic() + 40
    while not has_happened():
        assert time.monotonic() < end, describe()
        time.sleep(0.1)


class Browser:
    """Needs namespaces of its own for network and processes: its port is fixed, and it never ends."""

    def __init__(self, home):
        env = {"PATH": os.environ["PATH"], "HOME": str(home), "TMPDIR": str(home)}
        self.driver = subprocess.Popen(["chromedriver", f"--port={PORT}", "--silent"], env=env)
        self.session = ""
        until(self.is_ready, lambda: "chromedriver does not answer")
        flags = ["--headless", "--disable-gpu", "--disable-dev-shm-usage",
                 "--disable-background-networking", "--disable-component-update"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")  # or it does not start
        self.session = "/session/" + self.ask("/session", capabilities={"alwaysMatch": {
            "goog:chromeOptions": {"args": flags},
            "goog:loggingPrefs": {"browser": "ALL"}}})["sessionId"]

    def is_ready(self):
        try:
            return self.ask("/status")["ready"]
        except ConnectionError:
            return False

    def ask(self, path, **body):
        connection = http.client.HTTPConnection("127.0.0.1", PORT, timeout=90)
        connection.request("POST" if body else "GET", self.session + path,
                           json.dumps(body) if body else None)
        answer = connection.getresponse()
        value = json.load(answer)["value"]
        assert answer.status == 200, value
        return value

    def value(self, expression):
        return self.ask("/execute/sync", script=f"return {expression}", args=[])

    def tool(self, command, **params):
        return self.ask("/goog/cdp/execute", cmd=command, params=params)

    def type(self, keys):
        self.ask("/actions", actions=[{"type": "key", "id": "keys", "actions": [
            {"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]}])

    def resize(self, width, height):
        self.tool("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=width < 500)

    def picture(self, path):
        path.write_bytes(base64.b64decode(self.ask("/screenshot")))

    def errors(self):
        """Of the console, since the last call."""
        return [entry["message"] for entry in self.ask("/se/log", type="browser")
                if entry["level"] == "SEVERE"]
