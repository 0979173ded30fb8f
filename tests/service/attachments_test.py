"""Attached files over HTTP, on the command line, and in backups."""

import contextlib
import http.client
import json
import os
import re
import shutil
import socket
import sqlite3
import subprocess
import unittest
from pathlib import Path

from attached import MIB, PHOTO, await_state, files_in, findings, get, keep, post, reference_of
from harness import PATIENCE, Case, Daemon, also_on_websockets, eventually, syncline
from secured_cluster import answer_of

UPLOAD = "POST /v1/files?keyspace=shop HTTP/1.1\r\nHost: localhost\r\n"


def bytes_below(folder: str) -> int:
    return int(subprocess.run(["du", "-sb", folder], capture_output=True).stdout.split(b"\t")[0] or 0)


class Http(Case):
    def test_a_body_beyond_16_mib_goes_to_the_disk_while_it_arrives(self) -> None:
        hub, content = Daemon(self, "a"), PHOTO * 16
        connection = hub.connect()
        connection.sendall(f"{UPLOAD}Content-Length: {len(content)}\r\n\r\n".encode() + content[:-1])
        eventually(lambda: bytes_below("a") > 15 * MIB)
        connection.sendall(content[-1:] + f"{UPLOAD}Content-Length: 0\r\nConnection: close\r\n\r\n".encode())
        with connection.makefile() as answers:
            files = re.findall(r'"file":"(.*)"', answers.read())
        self.assertEqual(files, [reference_of(content), reference_of(b"")])
        self.assertEqual([reference_of(get(hub, file).body) for file in files], files)

    def test_an_upload_that_breaks_off_leaves_nothing(self) -> None:
        hub = Daemon(self, "a")
        with hub.connect() as connection:
            connection.sendall(f"{UPLOAD}Content-Length: {9 * MIB}\r\n\r\n".encode() + PHOTO * 3)
            eventually(lambda: bytes_below("a/replica.db-files") > 2 * MIB)
        eventually(lambda: bytes_below("a/replica.db-files") < MIB)
        self.assertEqual(answer_of(hub, "file", "list", "shop")["files"], {})

    def test_limits_are_checked_before_the_body_and_between_chunks(self) -> None:
        hub = Daemon(self, "a", "--files-size-mib", "2", "--files-keyspace-mib", "3")
        for size in 2 * MIB + 1, 2**63:
            with hub.connect() as connection:
                connection.sendall(f"{UPLOAD}Expect: 100-continue\r\nContent-Length: {size}\r\n\r\n".encode())
                self.assertEqual(connection.recv(12), b"HTTP/1.1 413")
        for wrong in {"type": "a\r\nb: c"}, {"headers": {"Content-Type": "multipart/form-data; boundary=a"}}:
            self.assertRefused(post(hub, b"x", **wrong), 400, "invalid_argument")
        self.assertEqual(answer_of(hub, "keyspaces")["keyspaces"], [])
        self.assertRefused(post(hub, iter([PHOTO, PHOTO])), 413, "too_large")
        for last in b"1", b"2":
            self.assertEqual(post(hub, iter([PHOTO, last])).body, {"file": reference_of(PHOTO + last)})
        self.assertRefused(post(hub, PHOTO), 429, "limit")
        self.assertRefused(post(Daemon(self, "b", "--files-free-mib", "4000000000"), b"x"), 503, "disk_full")

    def test_ranges_and_conditions(self) -> None:
        hub = Daemon(self, "a")
        file = keep(hub, b"0123456789")
        tag = f'"{file.split(":")[1]}"'
        whole = 200, b"0123456789", None
        for headers, expected in [
            ({"Range": "bytes=2-4"}, (206, b"234", "bytes 2-4/10")),
            ({"Range": "BYTES=8-"}, (206, b"89", "bytes 8-9/10")),
            ({"Range": "bytes=-1"}, (206, b"9", "bytes 9-9/10")),
            ({"Range": "bytes=-11"}, (206, b"0123456789", "bytes 0-9/10")),
            ({"Range": "bytes=9-" + "9" * 30}, (206, b"9", "bytes 9-9/10")),
            *(({"Range": f"bytes={each}"}, whole) for each in ("0-1,4-5", "4-2", "-", "", "a-b", "--1")),
            ({"Range": "lines=1-2"}, whole),
            ({"Range": "bytes=0-0", "If-Range": tag}, (206, b"0", "bytes 0-0/10")),
            *(({"Range": "bytes=0-0", "If-Range": each}, whole) for each in ('"other"', "W/" + tag)),
            ({"Range": "bytes=0-0", "If-None-Match": tag}, (304, b"", None)),
        ]:
            status, body, given = get(hub, file, headers=headers)
            self.assertEqual((status, body, given["Content-Range"], given["ETag"]), (*expected, tag), headers)
        for outside in "10-", "-0", "9" * 30 + "-":
            status, _, given = get(hub, file, headers={"Range": "bytes=" + outside})
            self.assertEqual((status, given["Content-Range"]), (416, "bytes */10"))
        self.assertEqual(get(hub, file, headers={"If-Match": '"other"'}).status, 412)
        photo = keep(hub, PHOTO)
        self.assertEqual(get(hub, photo, "HEAD").headers["Content-Length"], str(len(PHOTO)))
        self.assertTrue(get(hub, photo, headers={"Range": "bytes=7-"}).body == PHOTO[7:])

    def test_only_harmless_types_are_shown_inline(self) -> None:
        hub = Daemon(self, "a", "--allow-origin", "https://shop.example")
        answer = post(hub, b"<script>", headers={"Content-Type": "text/html"})
        self.assertEqual(answer.body["file"], reference_of(b"<script>", "text/html"))
        harmless = "image/png image/jpeg image/gif image/webp image/avif video/mp4 video/webm audio/mpeg"
        shown = {each: each for each in [*harmless.split(), "audio/ogg"]}
        shown |= {"Text/Plain": "text/plain; charset=utf-8", "image/png;a=b,text/html": "image/png"}
        for claim in *shown, "text/html", "image/svg+xml", "application/pdf", "image/png,text/html":
            file = reference_of(b"<script>", claim)
            given = get(hub, file, headers={"Origin": "https://shop.example"}).headers
            expected = (shown[claim], None) if claim in shown else ("application/octet-stream", "attachment")
            self.assertEqual((given["Content-Type"], given["Content-Disposition"]), expected)
            self.assertEqual(given["Content-Security-Policy"], "sandbox")
            self.assertEqual(given["Cache-Control"], "private, no-cache")
            self.assertIn("Content-Range", given["Access-Control-Expose-Headers"])

    def test_bytes_need_the_rights_of_their_keyspace(self) -> None:
        policy = "ada shop write\nada own write\nbob shop read\neve own write\n"
        hub, tokens = self.secured_daemon(policy, ["ada", "bob", "eve"], "--files-daily-mib", "3")
        ada, bob, eve = ({"token": token} for token in tokens.values())
        file = keep(hub, PHOTO, **ada)
        self.assertTrue(get(hub, file, **bob).body == PHOTO)
        self.assertEqual([get(hub, file).status, get(hub, file, **eve).status], [401, 403])
        self.assertRefused(post(hub, b"x", **bob), 403, "denied")
        self.assertNotIn("files", hub.ask("GET", "/v1/status", **eve).body)
        hub.update({"document": "stolen", "put": file}, keyspace="own", **eve)
        self.assertEqual(get(hub, file, keyspace="own", **eve).status, 404)
        copy = {"keyspace": "own", "from": "shop", "file": file}
        self.assertRefused(hub.ask("POST", "/v1/files/copy", **copy, **eve), 403, "denied")
        self.assertEqual(hub.ask("POST", "/v1/files/copy", **copy, **ada).status, 200)
        self.assertEqual(get(hub, file, keyspace="own", **eve).status, 200)
        self.assertRefused(post(hub, PHOTO + b"!", **ada), 429, "limit")

        def revoking():
            yield PHOTO
            Path("policy.txt").write_text("eve own read\n")
            hub.cli("reload")
            yield b"!"

        self.assertRefused(post(hub, revoking(), "own", **eve), 403, "denied")

    def test_a_record_moves_to_another_keyspace_only_after_its_file(self) -> None:
        hub = Daemon(self, "a")
        file = keep(hub, b"tea")
        export = hub.cli("export", "shop", "--without-files")
        hub.cli("import", "archive", stdin=export, status=2)
        put = hub.ask("PUT", "/v1/documents", {"file": file}, keyspace="archive", key="photo")
        self.assertRefused(put, 400, "invalid_argument")
        self.assertIn('belongs to "shop"', put.body["detail"])
        hub.cli("file", "copy", "shop", file, "archive")
        hub.cli("import", "archive", stdin=export)
        self.assertEqual(get(hub, file, keyspace="archive").body, b"tea")

    def test_a_file_that_no_hub_has_is_not_found_and_is_no_trouble(self) -> None:
        a, b = self.pair()
        await_state(b, keep(a, b"tea"), "here")
        eventually(lambda: get(b, reference_of(b"jam")).status == 404)
        self.assertEqual(get(b, "photo.png").status, 400)
        self.assertNotIn("file", findings(b))

    def test_a_list_has_pages(self) -> None:
        hub = Daemon(self, "a")
        files = sorted(keep(hub, bytes([i])) for i in range(3))
        first = hub.ask("GET", "/v1/files", keyspace="shop", limit=2).body
        last = hub.ask("GET", "/v1/files", keyspace="shop", limit=2, after=first["next"]).body
        self.assertEqual(([*first["files"], *last["files"]], last["next"]), (files, None))

    def test_damaged_bytes_are_never_a_complete_answer(self) -> None:
        hub = Daemon(self, "a", "--files-folder", "large")
        small, large = keep(hub, b"tea", "note"), keep(hub, PHOTO)
        video = keep(hub, PHOTO + b"!", "video")
        self.assertEqual(get(hub, large).status, 200)
        for path in files_in("large"):
            path.write_bytes(b"!" + path.read_bytes()[1:])
        self.assertEqual(get(hub, small).status, 503)
        self.assertRaises(http.client.IncompleteRead, get, hub, large)
        self.assertEqual(get(hub, large, headers={"Range": "bytes=7-"}).status, 404)
        self.assertEqual(get(hub, video, headers={"Range": "bytes=0-7"}).status, 503)
        hub.cli("file", "fetch", "shop", large, "copy", status=1)
        self.assertFalse(Path("copy").exists())
        self.assertEqual(json.loads(hub.cli("scrub", "--json", status=1))["files_damaged"], 3)
        self.assertIn("damaged or lost 3 files", findings(hub))
        self.assertEqual(get(hub, keep(hub, b"tea", "note")).body, b"tea")
        for key in "photo", "video":
            hub.ask("DELETE", "/v1/documents", keyspace="shop", key=key)
        eventually(lambda: "files" not in findings(hub))
        hub.cli("scrub")


class Commands(Case):
    def on_terminal(self, daemon: Daemon, *words: str) -> str:
        """Returns what a command shows on standard error."""
        ours, theirs = os.openpty()
        with open(ours, "rb", 0) as screen, open(theirs, "wb") as terminal:
            words = "syncline", "--data", daemon.folder, *words
            subprocess.run(words, stdout=subprocess.DEVNULL, stderr=terminal, check=True, timeout=PATIENCE)
            return screen.read(4096).decode()

    @also_on_websockets
    def test_a_file_is_attached_offline_and_reaches_another_device(self) -> None:
        hub = Daemon(self, "hub")
        hub.keep_ports()
        hub.stop()
        ada = Daemon(self, "ada", "--attach", self.door(hub))
        Path("photo.JPG").write_bytes(PHOTO)
        file = reference_of(PHOTO, "image/jpeg")
        attach = "file", "attach", "shop", "photo.JPG", "--uploaded"
        self.assertEqual(ada.cli(*attach, "--timeout", "0s", status=3), file + "\n")
        ada.cli("doc", "put", "shop", "photo", json.dumps(file))
        self.assertRegex(ada.cli("file", "list", "shop"), r"unsent: no_hub +0% of 1\.1 MB")
        self.assertIn("1 file here, with 1.1 MB; 1 unsent", ada.cli("status", status=1))
        self.assertIn("syncline_files_unsent 1\n", ada.ask("GET", "/metrics").body)
        self.assertEqual(answer_of(ada, "file", "evict", "shop", file)["error"], "no_peer")
        hub.start()
        self.assertIn("Attaching: 100% of 1.1 MB", self.on_terminal(ada, *attach))

        bob = Daemon(self, "bob", "--attach", self.door(hub))
        await_state(bob, file, "elsewhere")
        self.assertIn("Reading: ", self.on_terminal(bob, "file", "fetch", "shop", file, "copy"))
        self.assertTrue(Path("copy").read_bytes() == PHOTO)
        bob.cli("file", "fetch", "shop", reference_of(b"none"), status=1)
        self.assertTrue(answer_of(bob, "file", "pin", "shop", file)["pinned"])
        self.assertFalse(answer_of(bob, "file", "unpin", "shop", file)["pinned"])
        bob.cli("file", "evict", "shop", file)
        hub.stop()
        status, _, headers = get(bob, file)
        self.assertEqual((status, headers["Retry-After"]), (503, "1"))

    def test_pipes_copies_and_mistakes(self) -> None:
        hub = Daemon(self, "a")
        file = hub.cli("file", "attach", "shop", "-", "--type", "text/plain", stdin="tea").strip()
        hub.cli("file", "copy", "shop", file, "archive")
        self.assertEqual(hub.cli("file", "fetch", "archive", file, "-"), "tea")
        for words in ("attach", "shop", "a"), ("attach", "shop", "none"), ("fetch", "shop", file, "a"):
            self.assertEqual(answer_of(hub, "file", *words)["error"], "invalid_argument")
        self.assertEqual(answer_of(hub, "drop", "archive", "--really", "archive")["error"], "last_copy")
        self.assertIn("0, and 1 file", syncline("--data", "a", "drop", "archive").stdout)
        self.assertIn("Kept 2 files", hub.cli("purge", status=1))

    def test_neither_a_drop_nor_a_cache_relies_on_a_copy_that_is_gone(self) -> None:
        a = Daemon(self, "a")
        ada = Daemon(self, "ada", "--attach", a.address, "--files-cache-mib", "0")
        tea = keep(ada, b"tea", "tea")
        await_state(ada, tea, "here")
        files_in("a/replica.db-files")[0].write_bytes(b"sea")
        keep(ada, b"jam", "jam")
        await_state(ada, tea, "elsewhere")
        ada.stop()
        self.assertEqual(get(a, tea).body, b"tea")
        b = Daemon(self, "b", "--join", a.address)
        await_state(b, tea, "here")
        a.cli("status", "--wait-equal", "50s")
        for path in files_in("b/replica.db-files"):
            path.unlink()
        a.cli("drop", "shop", "--really", "shop")
        self.assertEqual(get(b, tea).body, b"tea")

    def test_both_doctors_name_a_quota_and_its_option(self) -> None:
        hub = Daemon(self, "hub", "--files-keyspace-mib", "1")
        ada = Daemon(self, "ada", "--attach", hub.address)
        file = keep(ada, PHOTO)
        await_state(ada, file, "refused", "keyspace_quota")
        for each in ada, hub:
            self.assertIn("Raise --files-keyspace-mib", findings(each))
        self.assertTrue(get(ada, file).body == PHOTO)


class Backups(Case):
    def back_up(self, hub: Daemon, name: str, status: int = 0) -> list[int]:
        answer = json.loads(hub.cli("backup", name, "--files", "saved/files/", "--json", status=status))
        return [answer[f"files_{each}"] for each in ("added", "present", "missing")]

    def test_a_backup_adds_what_it_refers_to_and_restores_a_hub(self) -> None:
        hub = Daemon(self, "a")
        photo = keep(hub, PHOTO)
        post(hub, b"without a reference")
        partial = syncline("--data", "a", "backup", "0.db")
        self.assertIn("omits 2 files: add --files", partial.stderr)
        self.assertEqual((partial.returncode, os.path.exists("0.db")), (1, True))
        meant = json.loads(hub.cli("backup", "store.db", "--without-files", "--json"))
        self.assertEqual(meant["files_omitted"], 2)
        hub.cli("backup", "both.db", "--without-files", "--files", "saved/files", status=2)
        self.assertEqual(self.back_up(hub, "1.db"), [1, 0, 0])
        files_in("saved/files")[0].write_bytes(PHOTO[::-1])
        hub.cli("backup", "2.db", "--files", "a/replica.db-files", status=2)
        Daemon(self, "other").cli("backup", "2.db", "--files", "a/replica.db-files/", status=2)
        for name in "own.db", "later.db":
            hub.cli("backup", name, "--files", "own.db-files")
        empty = keep(hub, b"", keyspace="other")
        self.assertEqual(self.back_up(hub, "2.db"), [2, 0, 0])
        hub.update({"document": "lies", "put": [reference_of(b"none"), photo.replace(str(len(PHOTO)), "1")]})
        self.assertEqual(self.back_up(hub, "3.db", status=1), [0, 2, 2])
        self.assertIn("This hub still awaits 2 files", findings(hub))
        hub.stop()

        shutil.copytree("saved/files", "b/replica.db-files")
        shutil.copy("2.db", "b/replica.db")
        restored = Daemon(self, "b")
        self.assertTrue(get(restored, photo).body == PHOTO)
        self.assertEqual(get(restored, empty, keyspace="other")[:2], (200, b""))
        restored.cli("scrub")

    def test_a_backup_goes_on_past_damage_and_a_scrub_misses_all_files(self) -> None:
        hub = Daemon(self, "a")
        for name in "abc":
            get(hub, keep(hub, PHOTO + name.encode(), name))
        files_in("a/replica.db-files")[0].write_bytes(PHOTO + b"!")
        self.assertEqual(self.back_up(hub, "1.db", status=1), [2, 0, 1])
        os.mkdir("b")
        shutil.copy("1.db", "b/replica.db")
        self.assertEqual(json.loads(Daemon(self, "b").cli("scrub", "--json", status=1))["files_missing"], 3)
        self.assertIn("omits 3 files", syncline("--data", "b", "backup", "2.db").stderr)

    def test_a_hub_that_starts_without_its_folder_misses_its_files(self) -> None:
        hub = Daemon(self, "a")
        keep(hub, b"tea")
        eventually(Path("a/has-files").exists)
        hub.stop()
        shutil.rmtree("a/replica.db-files")
        hub.start()
        eventually(lambda: "No connected peer has 1 file" in findings(hub))

    def test_deletion_pauses_until_the_caller_leaves(self) -> None:
        hub = Daemon(self, "a")
        post(hub, b"without a reference")
        hub.stop()
        with contextlib.closing(sqlite3.connect("a/replica.db-files/files.db")) as records, records:
            records.execute("UPDATE files SET touched_ms = 1")
        hub.start()
        self.assertRefused(hub.ask("POST", "/v1/files/pause-deletion"), 403, "denied")
        with socket.socket(socket.AF_UNIX) as pause:
            pause.connect("a/socket")
            pause.sendall(b"POST /v1/files/pause-deletion HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.assertEqual(pause.recv(12), b"HTTP/1.1 200")
            self.assertEqual(answer_of(hub, "purge")["files_kept"], 1)
        self.back_up(hub, "1.db")
        eventually(lambda: answer_of(hub, "purge")["files_deleted"] == 1)
        self.assertEqual(files_in("a/replica.db-files"), [])

    def test_a_folder_that_cannot_be_made_fails_before_the_store_is_copied(self) -> None:
        Path("saved").touch()
        Daemon(self, "a").cli("backup", "1.db", "--files", "saved/files", status=2)
        self.assertFalse(Path("1.db").exists())


unittest.main()
