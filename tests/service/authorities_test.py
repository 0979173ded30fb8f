"""Whom the users of libcurl trust for https://, by SSL_CERT_FILE and SSL_CERT_DIR. All on loopback."""

import http.server
import os
import shutil
import ssl
import subprocess
import threading
import unittest
from pathlib import Path

from harness import Case, Daemon, eventually, needs, syncline
from secured_cluster import make_keys

UNTRUSTED = "peer certificate"


def make_folder_with(authority: str, folder: str) -> None:
    os.mkdir(folder)
    shutil.copy(authority, folder)
    subprocess.run(["openssl", "rehash", folder], check=True)


class AuthoritiesCase(Case):
    def setUp(self) -> None:
        super().setUp()
        for name in "SSL_CERT_FILE", "SSL_CERT_DIR":
            os.environ.pop(name, None)


@needs("openssl")
class CommandLine(AuthoritiesCase):
    def setUp(self) -> None:
        super().setUp()
        self.daemon, tokens = self.secured_daemon("reader shop read\n", ["reader"])
        self.token = tokens["reader"]
        self.daemon.cli("put", "shop", "k", "1")
        make_folder_with("authority.pem", "folder")

    def get(self, *more: str, **variables: str) -> str:
        """Returns the value or the error."""
        words = "get", "shop", "k", "--url", self.daemon.url, *more
        done = syncline(*words, SYNCLINE_TOKEN=self.token, **variables)
        return (done.stdout + done.stderr).strip()

    def test_each_variable_chooses_the_authorities(self) -> None:
        self.assertIn(UNTRUSTED, self.get())
        self.assertEqual(self.get(SSL_CERT_FILE="authority.pem"), "1")
        self.assertEqual(self.get(SSL_CERT_DIR="folder"), "1")
        self.assertEqual(self.get(SSL_CERT_DIR="missing:folder"), "1")

    def test_the_option_wins(self) -> None:
        other = "req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout other.key -out other.pem"
        subprocess.run(["openssl", *other.split()], check=True, capture_output=True)
        self.assertIn(UNTRUSTED, self.get("--authority", "other.pem", SSL_CERT_FILE="authority.pem"))
        for file in "other.pem", "missing.pem":
            self.assertEqual(self.get("--authority", "authority.pem", SSL_CERT_FILE=file), "1")

    def test_an_unusable_variable_breaks_nothing_and_is_named_if_the_server_is_not_trusted(self) -> None:
        Path("empty.pem").touch()
        for file in "missing.pem", "empty.pem", "policy.txt", "folder":
            with self.subTest(file):
                self.assertEqual(self.get(SSL_CERT_FILE=file, SSL_CERT_DIR="folder"), "1")
                self.assertIn(f"SSL_CERT_FILE names {file}, which is no", self.get(SSL_CERT_FILE=file))
        self.assertEqual(self.get(SSL_CERT_FILE="authority.pem", SSL_CERT_DIR="missing"), "1")
        self.assertIn("SSL_CERT_DIR names missing, which is no", self.get(SSL_CERT_DIR="missing"))

    def test_an_empty_variable_counts_as_unset(self) -> None:
        self.assertEqual(self.get(SSL_CERT_FILE="", SSL_CERT_DIR="folder"), "1")
        self.assertEqual(self.get(SSL_CERT_FILE="authority.pem", SSL_CERT_DIR=""), "1")
        self.assertEqual(self.get(SSL_CERT_FILE="", SSL_CERT_DIR=""), self.get())

    def test_plain_http_needs_no_authority(self) -> None:
        self.daemon = Daemon(self, "plain")
        self.daemon.cli("put", "shop", "k", "2")
        done = syncline("get", "shop", "k", "--url", self.daemon.url, SSL_CERT_FILE="no", SSL_CERT_DIR="no")
        self.assertEqual((done.stdout, done.stderr), ("2\n", ""))


class NotesCallers(http.server.BaseHTTPRequestHandler):
    """Notes the first part of each path, and serves nothing."""

    def do_GET(self) -> None:
        self.server.callers.add(self.path.split("/")[1])
        self.send_error(503)

    do_HEAD = do_POST = do_PUT = do_GET

    def log_message(self, *_: object) -> None:
        pass


class BucketsAndBridges(AuthoritiesCase):
    def setUp(self) -> None:
        super().setUp()
        make_keys("authority", "default")
        make_keys("node", "localhost")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain("localhost.pem", "localhost.key")
        self.server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), NotesCallers))
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.server.callers, self.server.handle_error = set(), lambda *_: None
        threading.Thread(target=self.server.serve_forever, args=[0.05]).start()
        self.addCleanup(self.server.shutdown)
        self.url = f"https://localhost:{self.server.server_port}"

    def hub(self, configuration: str, **variables: str) -> Daemon:
        Path("hub.toml").write_text(configuration)
        if "built without" in (refusal := syncline("config", "check", "hub.toml").stderr):
            self.skipTest(refusal)
        return Daemon(self, "a", "--config", "hub.toml", **variables)

    def mirror(self, system: str) -> str:
        lines = f'kind = "{system}-mirror"', f'servers = ["{self.url}/{system}"]', 'keyspace = "config"'
        return "\n".join(["[[bridge]]", *lines, 'retry-max = "200ms"'])

    def test_a_bucket_obeys_the_file(self) -> None:
        Path("s3.keys").write_text("tester\nsecret\n")
        bucket = f's3-url = "{self.url}/photos"\ns3-prefix = "one"\ns3-credentials = "s3.keys"'
        self.hub(bucket, SSL_CERT_FILE="authority.pem")
        eventually(lambda: "photos" in self.server.callers)

    @needs("openssl")
    def test_consul_obeys_the_folder(self) -> None:
        make_folder_with("authority.pem", "folder")
        self.hub(self.mirror("consul"), SSL_CERT_DIR="folder")
        eventually(lambda: "consul" in self.server.callers)

    def test_etcd_names_a_missing_file_and_reads_it_once_it_is_there(self) -> None:
        hub = self.hub(self.mirror("etcd"), SSL_CERT_FILE="late.pem")
        eventually(lambda: "SSL_CERT_FILE names late.pem" in syncline("--data", hub.folder, "doctor").stdout)
        self.assertEqual(self.server.callers, set())
        shutil.copy("authority.pem", "late.pem")
        eventually(lambda: "etcd" in self.server.callers)


if __name__ == "__main__":
    unittest.main()
