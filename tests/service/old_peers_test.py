"""A peer that is too old hears why it is refused, and so does a daemon that its hub refuses."""

import base64
import hashlib
import socket
import ssl
import subprocess
import unittest
from collections.abc import Callable

from harness import PATIENCE, ROOT, Case, Daemon, eventually, syncline
from login_test import Page

HELLO, BYE = 1, 10  # Types of frames.
TEXT, BINARY, CLOSE = 1, 2, 8  # Kinds of a WebSocket's messages.
UNSUPPORTED = 7
CLUSTER = "--cluster", "corner-shop"  # That of the golden frames.
TLS = "--authority", "authority.pem", "--certificate", "localhost.pem", "--key", "localhost.key"


def golden(name: str) -> bytes:
    return bytes.fromhex((ROOT / f"tests/wire/golden/{name}.hex").read_text())


OLD_HELLO = golden("0.8/hello_reads")  # It has only the first bit of `reads`.


def tls_context(protocol: int) -> ssl.SSLContext:
    """Makes the files of `TLS`, and returns a context with the certificate of another node."""
    for words in ("authority", "corner-shop"), ("node", "localhost"), ("node", "old"):
        subprocess.run(["syncline-keys", *words], check=True, capture_output=True)
    context = ssl.SSLContext(protocol)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations("authority.pem")
    context.load_cert_chain("old.pem", "old.key")
    return context


class PeerCase(Case):
    def dialled_by(self, option: str, *more: str, scheme: str = "") -> tuple[Daemon, socket.socket]:
        """Starts a daemon that dials this test, and returns it with its connection."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(PATIENCE)
            address = f"{scheme}127.0.0.1:{server.getsockname()[1]}"
            daemon = Daemon(self, "a", *CLUSTER, option, address, *more)
            peer = self.enterContext(server.accept()[0])
            self.enterContext(server.dup())  # Later dials wait, so the first one's error stays.
        peer.settimeout(PATIENCE)
        return daemon, peer

    def dial(self, daemon: Daemon) -> socket.socket:
        host, port = daemon.address.split(":")
        return self.enterContext(socket.create_connection((host, int(port)), PATIENCE))


class AnOldPeer(PeerCase):
    def expect_refusal(self, receive: Callable[[], bytes]) -> None:
        stream, frames = b"", []
        while len(frames) < 2:
            size = int.from_bytes(stream[:3], "little")
            if len(stream) >= max(size, 3):
                frames.append(stream[:size])
                stream = stream[size:]
            else:
                more = receive()
                self.assertTrue(more, "the daemon has closed the connection too early")
                stream += more
        self.assertEqual([frame[3] for frame in frames], [HELLO, BYE])
        self.assertEqual(frames[1][16], UNSUPPORTED)
        self.assertIn(b"upgrade the older program. Its data and its unsent changes are kept", frames[1])

    def greet(self, peer: socket.socket) -> None:
        self.addCleanup(peer.close)
        peer.sendall(OLD_HELLO)
        self.expect_refusal(lambda: peer.recv(4096))

    def test_hears_why_if_it_dials(self) -> None:
        self.greet(self.dial(Daemon(self, "a", *CLUSTER)))

    def test_hears_why_if_it_is_dialled(self) -> None:
        daemon, peer = self.dialled_by("--join")
        self.greet(peer)
        eventually(lambda: "Upgrade the older" in syncline("--data", daemon.folder, "doctor").stdout)

    def test_hears_why_if_it_dials_with_tls(self) -> None:
        context = tls_context(ssl.PROTOCOL_TLS_CLIENT)
        self.greet(context.wrap_socket(self.dial(Daemon(self, "a", *CLUSTER, *TLS))))

    def test_hears_why_if_it_is_dialled_with_tls(self) -> None:
        context = tls_context(ssl.PROTOCOL_TLS_SERVER)
        self.greet(context.wrap_socket(self.dialled_by("--join", *TLS)[1], server_side=True))

    def test_hears_why_if_it_dials_a_websocket(self) -> None:
        page = Page(Daemon(self, "a", *CLUSTER)).send(OLD_HELLO, BINARY)

        def receive() -> bytes:
            kind, size = page.input.read(2)
            data = page.input.read(size if size < 126 else int.from_bytes(page.input.read(2), "big"))
            return b"" if kind & 15 == CLOSE else data

        self.expect_refusal(receive)

    def test_hears_why_if_its_websocket_is_dialled(self) -> None:
        hub = self.dialled_by("--attach", scheme="ws://")[1]
        stream = self.enterContext(hub.makefile("rb"))
        key = next(line.split()[1] for line in stream if line.lower().startswith(b"sec-websocket-key"))
        next(line for line in stream if not line.strip())
        accept = base64.b64encode(hashlib.sha1(key + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest())
        lines = b"HTTP/1.1 101 Switching Protocols", b"Connection: Upgrade", b"Upgrade: websocket"
        lines += b"Sec-WebSocket-Protocol: syncline", b"Sec-WebSocket-Accept: " + accept, b"", b""
        hub.sendall(b"\r\n".join(lines))
        for kind, data in (TEXT, b"{}"), (BINARY, OLD_HELLO):  # The text answers the login.
            hub.sendall(bytes([128 + kind, len(data)]) + data)

        def receive() -> bytes:
            kind, size = stream.read(2)
            size = size - 128 if size < 254 else int.from_bytes(stream.read(2), "big")
            mask = stream.read(4)
            data = bytes(byte ^ mask[at % 4] for at, byte in enumerate(stream.read(size)))
            return data if kind & 15 == BINARY else b"" if kind & 15 == CLOSE else receive()

        self.expect_refusal(receive)


class ARefusedDevice(PeerCase):
    def advice_after(self, bye: str, reason: str) -> str:
        device, hub = self.dialled_by("--attach")
        hub.sendall(golden("hello_release") + golden(bye))

        def doctor() -> str:
            text = syncline("--data", device.folder, "doctor").stdout
            return text if reason in text else ""

        return eventually(doctor)

    def test_is_told_to_upgrade(self) -> None:
        advice = self.advice_after("bye_unsupported", "upgrade the older program")
        self.assertIn("Upgrade the older daemon", advice)
        self.assertNotIn("--policy", advice)

    def test_does_not_blame_the_policy_for_a_limit(self) -> None:
        self.assertNotIn("--policy", self.advice_after("bye_at_limit", "too many keyspaces"))

    def test_blames_the_policy_for_a_denial(self) -> None:
        self.assertIn("--policy", self.advice_after("bye_denied", "no access"))


if __name__ == "__main__":
    unittest.main()
