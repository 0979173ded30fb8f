"""The recipe for a new data model in docs/concepts/modelling.md. The code and rules come from that page."""

import json
import random
import re
import shutil
import subprocess
import sys
import threading
import urllib.request
from pathlib import Path

import syncline
from support import BUILD, PATIENCE, ROOT, Case, eventually

SECTION = (ROOT / "docs/concepts/modelling.md").read_text().split("## Change the model")[1]
FUNCTIONS = "import json, syncline\n" + "".join(re.findall(r"^def .*\n(?:    .*\n|\n)+", SECTION, re.M))
RULES = json.loads(re.findall(r"```json\n(.*?)```", SECTION, re.S)[0])
RECIPE = {}
exec(FUNCTIONS, RECIPE)
PREFIXES = {"ada": "order/", "bob": "order/", "cy": "order2/"}  # Only Cy has the new app.
NOTE = "old\nnew\n"  # Each model edits its own line.

# Runs the job, and kills it before the line of convert() that the argument counts to.
DOOMED_JOB = """
import os, sys
lines = iter(range(int(sys.argv[1]), -1, -1))
def trace(frame, event, _):
    if event == "line" and next(lines) == 0:
        os.kill(os.getpid(), 9)
    return trace if frame.f_code is convert.__code__ else None
shop = syncline.open("job.db").keyspace("shop")
sys.settrace(trace)
run_job(shop)
"""


def new_order():
    return {"customer": {}, "tags": ["a", "b"], "paid": syncline.counter(0), "note": syncline.text(NOTE)}


def new_entry():
    return {"recipient": {}, "tags": {"a", "b"}, "paid": 0, "note": set(), "photos": {}}


def convert_all(shop):
    for key in [*shop.scan("order/"), *shop.scan("base/")]:
        RECIPE["convert"](shop, key)


class Shop:
    """A daemon with the page's rules, the job, three apps, and a ledger of what their users did."""

    def __init__(self, case, seed):
        self.case, self.dice, self.folder = case, random.Random(seed), f"hub-{seed}"
        self.dbs = {user: case.open(f"{user}-{seed}.db") for user in (*PREFIXES, "job")}
        self.copies = {user: db.keyspace("shop") for user, db in self.dbs.items()}
        self.ledger = {}
        Path("policy.txt").write_text("user:* shop write\nuser:job shop carry\n")
        Path("rules.json").write_text(json.dumps(RULES))
        self.start_hub()

    def start_hub(self):
        words = ["serve", "--dev", "--policy", "policy.txt", "--rules", "rules.json", "--http", "127.0.0.1:0"]
        self.hub = subprocess.Popen(
            [BUILD / "service/syncline", "--data", self.folder, *words, "--listen", "127.0.0.1:0"],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        self.case.addCleanup(self.hub.communicate)
        self.case.addCleanup(self.hub.kill)
        self.address = self.hub.stdout.readline().split("http://")[1].split()[0]

    def command(self, *words):
        program = [BUILD / "service/syncline", "--data", self.folder]
        subprocess.run([*program, *words], check=True, capture_output=True, timeout=PATIENCE)

    def connect(self, user):
        with urllib.request.urlopen(f"http://{self.address}/v1/dev/token?user={user}") as answer:
            token = json.load(answer)["token"]
        node = self.dbs[user].start_node(attach=f"ws://{self.address}", user=user)
        node.log_in(token)
        return node

    def sync(self, user):
        with self.connect(user) as node:
            node.wait_synced(PATIENCE)

    def run_job(self):
        with self.connect("job") as node:
            node.wait_synced(PATIENCE)
            convert_all(self.copies["job"])
            node.wait_synced(PATIENCE)

    def create(self, user, name):
        self.copies[user][f"order/{name}"] = new_order()
        self.ledger[name] = new_entry()

    def edit(self, user, key, step):
        """Saves a form with one edit, and enters that edit into the ledger."""
        shop, is_new = self.copies[user], PREFIXES[user] == "order2/"
        base, form = shop.get(key), shop.get(key)
        entry = self.ledger.get(key.split("/")[1], new_entry())  # Another user may have erased the order.
        match self.dice.choice(["field", "tag", "untag", "pay", "note", "photo"]):
            case "field":
                form["recipient" if is_new else "customer"][user] = entry["recipient"][user] = step
            case "tag":
                form["tags"].append({"id": f"t{step}"} if is_new else f"t{step}")
                entry["tags"].add(f"t{step}")
            case "untag" if form["tags"]:
                tag = form["tags"].pop(self.dice.randrange(len(form["tags"])))
                entry["tags"].discard(tag["id"] if is_new else tag)
            case "pay":
                shop.doc(key).at("/paid").add(step)
                entry["paid"] += step
            case "note":
                line = "new" if is_new else "old"
                form["note"] = form["note"].replace(line, line + chr(0x4E00 + step))
                entry["note"].add(chr(0x4E00 + step))
            case "photo":
                entry["photos"][user] = b"photo %d" % step
                form[f"photo-{user}"] = shop.attach(entry["photos"][user])
        shop.doc(key).save(form, base)

    def play(self, steps):
        for step in steps:
            user, luck = self.dice.choice(list(PREFIXES)), self.dice.random()
            keys = list(self.copies[user].scan(PREFIXES[user]))
            if luck < 0.2:
                self.sync(user)
            elif luck < 0.3:
                self.run_job()
            elif luck < 0.35 and user != "cy":
                self.create(user, f"n{step}")
            elif luck > 0.98 and len(keys) > 1:
                self.copies[user].erase(keys[-1])
                self.ledger.pop(keys[-1].split("/")[1], None)
            elif keys:
                self.edit(user, self.dice.choice(keys), step)

    def settle(self):
        for user in PREFIXES:
            self.sync(user)
        self.run_job()
        for user in PREFIXES:
            self.sync(user)

    def restore_hub(self):
        self.hub.kill()
        self.hub.wait()
        for each in Path(self.folder).glob("replica.db*"):
            shutil.rmtree(each) if each.is_dir() else each.unlink()
        shutil.copy(f"{self.folder}.db", f"{self.folder}/replica.db")
        shutil.copytree(f"{self.folder}-files", f"{self.folder}/replica.db-files")
        self.start_hub()
        self.command("adopt", "user:*", "shop")

    def check(self):
        shop, found = self.copies["cy"], {}
        with self.connect("cy"):
            for key in shop.scan("order2/"):
                order = shop.get(key)
                files = {name[6:]: shop.file(order.pop(name)) for name in list(order) if name[:6] == "photo-"}
                found[key.split("/")[1]] = order | {
                    "tags": sorted(tag["id"] for tag in order["tags"]),
                    "note": sorted(re.sub("old|new|\n", "", order["note"])),
                    "photos": {user: file.fetch(PATIENCE).read() for user, file in files.items()},
                }
        right = {
            name: each | {part: sorted(each[part]) for part in ("tags", "note")}
            for name, each in self.ledger.items()
        }
        self.case.assertTrue(right)
        self.case.assertEqual(found, right)
        self.case.assertEqual([db.set_aside() for db in self.dbs.values()], [[]] * 4)


class ModelChange(Case):
    maxDiff = None

    def live_through(self, seed):
        """Plays a history with a restore, and then ends the old model."""
        shop = Shop(self, seed)
        shop.create("ada", "first")
        shop.settle()
        shop.play(range(1, 30))
        shop.command("backup", f"{shop.folder}.db", "--files", f"{shop.folder}-files")
        shop.play(range(30, 60))
        shop.restore_hub()
        shop.play(range(60, 90))
        shop.settle()
        shop.check()
        self.assertRaises(syncline.DeniedError, shop.copies["cy"]["order2/first"]["tags"].append, "a")
        self.assertFalse(shop.copies["ada"].may_write("base/first"))

        keys = {name: rule for name, rule in RULES["shop"]["keys"].items() if name != "order/*"}
        Path("rules.json").write_text(json.dumps({"shop": {"keys": keys}}))
        shop.command("reload")
        RECIPE["retire"](shop.copies["job"])
        shop.settle()
        shop.check()
        self.assertEqual({key.split("/")[0] for key in shop.copies["cy"]}, {"order2"})
        self.assertFalse(shop.copies["ada"].may_write("order/first"))

    def test_no_edit_is_lost_or_doubled_with_seed_0(self):
        self.live_through(0)

    def test_no_edit_is_lost_or_doubled_with_seed_2(self):
        self.live_through(2)

    def test_an_old_edit_of_a_line_that_the_new_app_has_changed_shows_or_is_a_conflict(self):
        self.shop["order/1"] = new_order()
        for old, new in ("a", "A"), ("b", "B"), ("c", "C"):
            convert_all(self.shop)
            self.shop.doc("order2/1").at("/note").text().insert(0, new)
            self.shop.doc("order/1").at("/note").text().insert(0, old)
        convert_all(self.shop)
        order = self.shop.doc("order2/1")
        kept = order.get()["note"] + "".join(each["value"] for each in order.conflicts())
        self.assertLessEqual(set("abcABC"), set(kept))

    def test_a_job_that_is_killed_at_any_line_counts_each_edit_once(self):
        for line in range(10):
            with syncline.open("job.db") as db:
                shop = db.keyspace("shop")
                for key in "order/1", "order/2":
                    if key not in shop:
                        shop[key] = new_order()
                        convert_all(shop)
                    shop.doc(key).at("/paid").add(1)
                    shop.doc(key).at("/note").text().insert(0, f"{line}\n")
            job = subprocess.run(
                [sys.executable, "-I", "-c", FUNCTIONS + DOOMED_JOB, str(line)], timeout=PATIENCE
            )
            self.assertEqual(job.returncode, -9)
        shop = self.open("job.db").keyspace("shop")
        convert_all(shop)
        orders = [shop.get(key) for key in shop.scan("order2/")]
        self.assertEqual([each["paid"] for each in orders], [10, 10])
        self.assertEqual([each["note"] for each in orders], [shop.get("order/1")["note"]] * 2)

    def test_the_running_job_follows_edits_and_erasures(self):
        self.shop["order/1"] = new_order()
        job = threading.Thread(target=RECIPE["run_job"], args=[self.shop])
        job.start()
        self.addCleanup(job.join)
        self.addCleanup(self.db.close)
        eventually(lambda: "order2/1" in self.shop)
        self.shop.doc("order/1").at("/paid").add(20)
        eventually(lambda: self.shop.get("order2/1")["paid"] == 20)
        self.shop.erase("order/1")
        eventually(lambda: list(self.shop) == [])
