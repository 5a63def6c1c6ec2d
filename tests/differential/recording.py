"""Records kube-apiserver's responses, so that the same requests can be compared again without running it.

The requests of a sequence depend only on its seed and on the reference's responses. A recording is a gzipped file with
one line of JSON for each sequence, and is valid until the generator changes.
"""

import base64
import collections
import json
import zlib

from .servers import Client, Response

# The section with the requests before the first sequence.
SETUP = -1


def fingerprint(request):
    return zlib.crc32(request.body, zlib.crc32(f"{request.method} {request.path}".encode()))


class Recorder(Client):
    """Passes requests to a server, and writes its responses to a file."""

    def __init__(self, server, file):
        self.server, self.file, self.name = server, file, server.name
        self.section, self.entries, self.request = SETUP, [], None

    def begin(self, section):
        print(json.dumps([self.section, self.entries]), file=self.file)
        self.section, self.entries = section, []

    def send(self, request):
        self.request = request
        self.server.send(request)

    def receive(self):
        one = self.server.receive()
        self.entries.append([fingerprint(self.request), one.code, one.content_type, one.warnings, base64.b64encode(one.body).decode()])
        return one

    def watch(self, path, is_last):
        self.entries.append(self.server.watch(path, is_last))
        return self.entries[-1]


class Replay(Client):
    """Responds as the recorded server did."""

    name = "the recording"
    is_running = False

    def __init__(self, file):
        self.file, self.entries, self.request = file, collections.deque(), None
        self.begin(SETUP)

    def begin(self, section):
        for line in self.file:
            if line.startswith(f"[{section},"):
                self.entries = collections.deque(json.loads(line)[1])
                return
        raise EOFError(f"the recording has no sequence {section}")

    def send(self, request):
        self.request = request

    def receive(self):
        if not self.entries or self.entries[0][:1] != [fingerprint(self.request)]:
            raise SystemExit(f"{self.request.method} {self.request.path} was not recorded: use the recording's seed and generator")
        _, code, content_type, warnings, body = self.entries.popleft()
        return Response(code, content_type, warnings, base64.b64decode(body))

    def watch(self, path, is_last):
        return self.entries.popleft()
