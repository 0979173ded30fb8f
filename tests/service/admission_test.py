"""What a hub lets its peers do, and how operators see them."""

import os
import re
import shutil
import signal
import unittest
from pathlib import Path

from harness import Daemon, eventually, on_both_transports, syncline
from secured_cluster import SecuredCase, answer_of, await_keys, store_of, stored


def metric(hub: Daemon, name: str) -> int:
    [token] = re.findall(r"syncline_\w{64}", Path("bob.token").read_text())
    text = hub.ask("GET", "/metrics", token=token).body
    return int(re.findall(rf"\nsyncline_{re.escape(name)} (\d+)", text)[0])


def members_of(hub: Daemon) -> dict[str, bool]:
    return {each["id"]: each["answered"] for each in answer_of(hub, "members")["members"]}


@on_both_transports
class Devices(SecuredCase):
    def setUp(self) -> None:
        super().setUp()
        self.office = self.hub("office")
        self.ada = self.device("ada", self.office)
        self.ada.cli("put", "shop", "first", "1")
        await_keys(self.office, "first")

    def test_a_device_shows_in_reports_of_all_hubs_until_its_token_is_gone(self) -> None:
        [peer] = answer_of(self.office, "status")["peers"]
        self.assertEqual((peer["peer"], peer["role"], peer["store"]), ("ada", "device", store_of(self.ada)))
        self.assertEqual(metric(self.office, 'links{role="device"}'), 1)
        other = self.hub("other", "--join", self.office.address)
        eventually(lambda: answer_of(other, "erase-by", "ada")["connected"])
        Path("tokens.txt").write_text(re.sub(r".*\bada .*\n", "", Path("tokens.txt").read_text()))
        self.office.cli("reload")
        eventually(lambda: metric(self.office, 'links{role="device"}') == 0)
        eventually(lambda: metric(self.office, "links_refused_total") > 0)
        self.assertGreater(metric(self.office, 'traffic_changes_total{direction="in"}'), 0)

    def test_a_new_policy_counts_at_once(self) -> None:
        for access, status in (("read", 403), ("write", 200)):
            self.set_policy(f"ada shop {access}", self.office)
            eventually(lambda: self.ada.ask("PUT", "/v1/data", {"value": 1}, key=access).status == status)
        await_keys(self.office, "write")
        self.set_policy("ada * none", self.office)
        eventually(lambda: answer_of(self.office, "status")["peers"] == [])

    def test_both_sides_report_the_work_of_a_device_without_access(self) -> None:
        self.set_policy("ada shop write", self.office)
        self.ada.cli("put", "payroll", "k", "1")
        self.assertRegex(self.ada.cli("status", "--wait-equal", "50s", "--no-strict"), "error: .*payroll")
        self.set_policy("ada * none", self.office)
        eventually(lambda: answer_of(self.office, "status")["peers"] == [])
        self.ada.cli("put", "shop", "late", "1")
        for folder, word in (("office", "ada"), ("ada", "shop")):
            eventually(lambda: re.search(f"error: .*{word}", syncline("--data", folder, "doctor").stdout))

    def test_an_adoption_covers_a_device_that_connects_later(self) -> None:
        self.office.cli("put", "shop", "lost", "1")
        await_keys(self.ada, "lost")
        self.ada.stop()
        self.office.stop()
        shutil.rmtree("office")
        self.office.start()
        self.office.cli("put", "shop", "new", "1")
        self.office.cli("adopt", "a*", "shop")
        self.ada.start()
        await_keys(self.office, "first", "lost")

    def test_a_device_asks_voters_and_rejoins(self) -> None:
        self.office.cli("voters", "agreed/pay", "--found")
        self.office.cli("put", "agreed/pay", "first", "1")
        await_keys(self.ada, "first", keyspace="agreed/pay")
        eventually(lambda: "given_up" in answer_of(self.ada, "rejoin", "agreed/pay"))
        eventually(lambda: syncline("--data", "ada", "put", "agreed/pay", "second", "2").returncode == 0)
        await_keys(self.office, "first", "second", keyspace="agreed/pay")

    def test_a_wait_fails_while_a_device_lacks_an_earlier_change(self) -> None:
        self.ada.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.ada.process.send_signal, signal.SIGCONT)
        self.office.cli("put", "shop", "second", "1")
        self.office.cli("status", "--wait-equal", "300ms", status=1)
        self.ada.process.send_signal(signal.SIGCONT)
        self.office.cli("status", "--wait-equal", "50s")
        self.assertIn("second", stored(self.ada))

    def test_a_wait_needs_an_answer_that_came_after_its_start(self) -> None:
        self.office.cli("status", "--wait-equal", "50s")
        eventually(lambda: syncline("--data", self.office.folder, "status").returncode == 0)
        self.ada.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.ada.process.send_signal, signal.SIGCONT)
        os.waitpid(self.ada.process.pid, os.WUNTRACED)
        self.assertIn("hasn't answered", self.office.cli("status", "--wait-equal", "300ms", status=1))
        self.ada.process.send_signal(signal.SIGCONT)
        self.office.cli("status", "--wait-equal", "50s")


class LimitedHubs(SecuredCase):
    policy = "till shop carry\ntill agreed/* write\n"
    stranger = "0123456789abcdef"

    def setUp(self) -> None:
        super().setUp()
        Path("lax.txt").write_text("ada shop read\n")  # A till with this policy doesn't know its limits.
        self.office = self.hub("office")
        self.office.cli("put", "shop", "first", "1")

    def test_one_can_be_a_member_but_changes_no_members_and_no_voters(self) -> None:
        till = self.hub("till", "--join", self.office.address, policy="lax.txt")
        till.cli("status", "--wait-equal", "50s")
        self.assertEqual(answer_of(till, "members", "add", self.stranger)["error"], "denied")
        both = {store_of(self.office): True, store_of(till): True}
        for each in both:
            self.office.cli("members", "add", each)
        eventually(lambda: members_of(self.office) == members_of(till) == both)
        self.assertEqual(answer_of(till, "members", "remove", store_of(self.office))["error"], "denied")
        self.office.cli("put", "shop", "k", "1", "--confirm", "all", "--timeout", "50s")
        self.office.cli("get", "unknown", "k", "--fresh", "50s", status=1)

        voters = answer_of(self.office, "voters", "agreed/pay", "--found")["voters"]
        eventually(lambda: answer_of(till, "voters", "agreed/pay").get("voters"))
        own = answer_of(till, "voters", "agreed/pay")["self"]
        self.assertIn("error", answer_of(till, "voters", "agreed/pay", own, "--timeout", "1s"))
        self.assertEqual(answer_of(self.office, "voters", "agreed/pay")["voters"], voters)

    def test_its_own_policy_stops_it_before_it_has_met_a_hub(self) -> None:
        self.office.stop()
        till = self.hub("till", "--join", self.office.address)
        self.assertEqual(answer_of(till, "members", "add", self.stranger)["error"], "denied")

    def test_an_earlier_change_of_members_counts_only_with_carry(self) -> None:
        till = self.hub("till", policy="lax.txt")
        till.cli("members", "add", self.stranger)
        till.cli("join", self.office.address)
        eventually(lambda: "refuse" in str(answer_of(till, "doctor")["findings"]))
        till.cli("put", "shop", "sale", "1")
        await_keys(self.office, "sale")
        self.assertEqual(members_of(self.office), {})
        self.set_policy(self.policy + "till syncline.members carry\n", self.office)
        eventually(lambda: self.stranger in members_of(self.office))


unittest.main()
