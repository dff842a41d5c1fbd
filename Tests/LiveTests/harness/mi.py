"""The management interface of the servers, over HTTP."""

import contextlib
import http.server
import json
import threading
import urllib.request

from .network import NODES, address


def interface(node):
    return f"http://{address(node)}:8888/mi"


BOTH = ["--mi", interface(1), "--mi", interface(2)]


def post(target, body, timeout):
    # Without this type the server never answers.
    request = urllib.request.Request(target, body, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=timeout) as answer:
        return answer.read()


def call(target, method, parameters, timeout=10):
    """Returns the result of a command. Raises KeyError if the server refuses the command."""
    request = {"jsonrpc": "2.0", "id": 1, "method": method, **({"params": parameters} if parameters else {})}
    return json.loads(post(target, json.dumps(request).encode(), timeout), strict=False)["result"]


@contextlib.contextmanager
def proxies(note):
    """Listens at port 8889 of each server. Calls `note` with the method of each request, then passes the request on."""
    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            note(json.loads(body)["method"])
            with contextlib.suppress(OSError):
                answer = post(f"http://{self.server.server_address[0]}:8888/mi", body, 20)
                self.send_response(200)
                self.send_header("Content-Length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)

        def log_message(self, *_):
            pass

    with contextlib.ExitStack() as stack:
        for node in NODES:
            proxy = stack.enter_context(http.server.ThreadingHTTPServer((address(node), 8889), Proxy))
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            stack.callback(proxy.shutdown)
        yield
