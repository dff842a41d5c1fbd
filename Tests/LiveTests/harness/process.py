"""A running command, such as the tool or an example, with its output."""

import contextlib
import json
import signal
import subprocess
from pathlib import Path


class Process:
    def __init__(self, command, name, stem, stdin=subprocess.DEVNULL):
        """The output stays in the files `stem`.out and `stem`.err, so that a rare failure can be traced."""
        self.name, self.output_file, self.error_file = name, Path(f"{stem}.out"), Path(f"{stem}.err")
        with self.output_file.open("w") as output, self.error_file.open("w") as errors:
            self.process = subprocess.Popen(list(map(str, command)), stdin=stdin, stdout=output, stderr=errors)

    @property
    def output(self):
        return self.output_file.read_text(errors="replace")

    @property
    def errors(self):
        return self.error_file.read_text(errors="replace")

    @property
    def lines(self):
        """The complete lines of the output."""
        return self.output.split("\n")[:-1]

    @property
    def objects(self):
        """The output of a command with --json."""
        return [json.loads(line) for line in self.lines]

    def events(self, name, **values):
        """Returns the events with this name and these fields."""
        return [event for event in self.objects
                if event["event"] == name and all(event.get(key) == value for key, value in values.items())]

    def send_signal(self, number):
        self.process.send_signal(number)

    @contextlib.contextmanager
    def paused(self):
        self.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.send_signal(signal.SIGCONT)

    def stop(self, number=signal.SIGINT):
        self.send_signal(number)
        return self.finish()

    def kill(self):
        self.stop(signal.SIGKILL)

    def finish(self, seconds=60):
        """Waits for the end, and returns the exit status."""
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise AssertionError(f"{self.name} did not end within {seconds} s") from None
