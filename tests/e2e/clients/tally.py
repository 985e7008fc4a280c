# SPDX-License-Identifier: Apache-2.0
"""Prints the lines that consumers in other pods report, and confirms each with a byte.

usage: tally.py PORT
A consumer acknowledges a message only after that byte. The output therefore has the true order across pods, and loses
nothing when a pod ends. The program ends when its standard input does.
"""

import socketserver
import sys
import threading

printing = threading.Lock()


class Reports(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            with printing:
                print(line.decode(), end="", flush=True)
            self.wfile.write(b".")


if __name__ == "__main__":
    socketserver.ThreadingTCPServer.allow_reuse_address = socketserver.ThreadingTCPServer.daemon_threads = True
    server = socketserver.ThreadingTCPServer(("", int(sys.argv[1])), Reports)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    sys.stdin.read()
