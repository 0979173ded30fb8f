"""The dashboard in headless Chromium, which can reach no other host.

If SYNCLINE_PICTURES names a folder, the test leaves screenshots there.
"""

import os
import re
import signal
import subprocess
import unittest
from pathlib import Path

from attached import PHOTO, keep, post
from browser import start_chromium, webdriver
from grants_test import PLANS, Hub
from harness import BUILD, PATIENCE, ROOT, Case, Daemon, also_on_websockets, eventually, needs, read_line
from large_cluster import DEVICES, KEYSPACES, LargeCluster

# Returns the least contrast of any visible text, as WCAG 2 computes it.
LEAST_CONTRAST = """
const light = (colour) => colour.match(/[\\d.]+/g).slice(0, 3).map((part) => part / 255)
  .map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4))
  .reduce((sum, part, i) => sum + part * [0.2126, 0.7152, 0.0722][i], 0.05);
const ground = (node, colour = getComputedStyle(node).backgroundColor) =>
  (colour === 'rgba(0, 0, 0, 0)' ? ground(node.parentElement) : colour);
return Math.min(...[...document.querySelectorAll('body *')].filter((node) => node.offsetParent && node.innerText)
  .map((node) => light(getComputedStyle(node).color) / light(ground(node))).map((ratio) => Math.max(ratio, 1 / ratio)));
"""


@needs("chromedriver")
@unittest.skipUnless(webdriver, "python3-selenium isn't installed")
class Dashboard(Case):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(start_chromium())

    def tearDown(self):
        self.assertEqual(
            [line for line in self.browser.get_log("browser") if line["source"] in ("javascript", "security")], []
        )
        self.browser.get("about:blank")

    def find(self, selector):
        return self.browser.find_element("css selector", selector)

    def wait_for(self, selector, pattern):
        try:
            eventually(lambda: self.browser.find_elements("css selector", selector))
            eventually(lambda: re.search(pattern, " ".join(self.find(selector).text.split())))
        except AssertionError:
            self.fail(f"{selector} doesn't show {pattern}:\n{self.find('body').text}")

    def tab_to_and_enter(self, name):
        """Presses Tab until a screen reader would say `name`, and then Enter."""
        for _ in range(80):
            if self.browser.switch_to.active_element.accessible_name == name:
                return webdriver.ActionChains(self.browser).send_keys(webdriver.Keys.ENTER).perform()
            webdriver.ActionChains(self.browser).send_keys(webdriver.Keys.TAB).perform()
        self.fail(f"the keyboard can't reach {name}")

    def check_that_all_can_read(self, view):
        command = self.browser.execute_cdp_cmd
        for scheme, width in [("dark", 360), ("light", 1200)]:
            command("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})
            command(
                "Emulation.setDeviceMetricsOverride",
                {"width": width, "height": 900 if width > 400 else 2000, "deviceScaleFactor": 1, "mobile": False},
            )
            self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), width)
            self.assertGreaterEqual(self.browser.execute_script(LEAST_CONTRAST), 4.5)
            red = int(re.search(r"\d+", self.find("body").value_of_css_property("background-color"))[0])
            self.assertEqual(red < 128, scheme == "dark")
            if folder := os.environ.get("SYNCLINE_PICTURES"):
                self.browser.save_screenshot(f"{folder}/{view}-{scheme}.png")
        names = [
            each.accessible_name
            for each in self.browser.find_elements("css selector", "a, button, input, textarea, summary, section")
            if each.is_displayed()
        ]
        self.assertTrue(names and all(names), names)

    def test_files_show_their_state_and_run_no_script(self):
        hub = Daemon(self, "hub", "--files-size-mib", "1")
        ada = Daemon(self, "ada", "--attach", hub.address)
        keep(ada, PHOTO)
        self.browser.get(ada.url)
        self.wait_for("#files-part", "1 file here.* shop refused the file exceeds.* of 1.1 MB")
        self.check_that_all_can_read("files")
        folder = Path("downloads").resolve()
        self.browser.execute_cdp_cmd("Page.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(folder)})
        self.browser.get(ada.url + "/#data?keyspace=shop&key=photo")
        self.wait_for("#tree", "Download 1.1 MB")
        self.find("#tree button").click()
        eventually(lambda: [path.read_bytes() for path in folder.glob("?" * 12)] == [PHOTO])
        svg = b'<svg xmlns="http://www.w3.org/2000/svg"><script>sessionStorage.ran = 1</script></svg>'
        file = post(ada, svg, type="image/svg+xml").body["file"].replace("+", "%2B")
        self.browser.get(f"{ada.url}/v1/files?keyspace=shop&file={file}")
        eventually(lambda: (folder / "files").exists())
        self.assertIsNone(self.browser.execute_script("return sessionStorage.ran"))

    def test_a_query_shows_a_live_result_as_text(self):
        Path("sales.json").write_text('{"keyspaces":"shop","tables":{"orders":{"prefix":"order/","columns":["item"]}}}')
        daemon = Daemon(self, "a", "--tables", "sales.json", "--query-timeout", "50s")
        daemon.update({"document": "order/1", "put": {"item": "tea"}})
        self.browser.get(daemon.url + "/#query")
        self.wait_for("#schema", r"orders\(keyspace, key, item\)")
        self.tab_to_and_enter("Run")
        self.wait_for("#rows", "order/1 tea")
        daemon.update({"document": "order/2", "put": {"item": "<b>jam</b>"}}, {"erase": "order/1"})
        self.wait_for("#rows", "^key item order/2 <b>jam</b>$")
        self.find("#source").send_keys("keyspace")
        self.wait_for("#schema", r"keys\(")
        self.find("#run").click()
        self.wait_for("#rows", "order/2 document")
        self.check_that_all_can_read("query")
        self.find("#explain").click()
        self.wait_for("#rows", "SCAN")
        self.find("#sql").send_keys(" nonsense", webdriver.Keys.CONTROL, webdriver.Keys.ENTER)
        self.wait_for("#query-error", "line 1.*nonsense")

    def test_an_operator_sees_the_write_rules(self):
        Path("app.json").write_text('{"shop":{"keys":{"<b>/*":{"remove":["*"]}}}}')
        self.browser.get(Daemon(self, "a", "--dev", "--rules", "app.json").url)
        self.wait_for("#rules", r"<b>/\* shop no role each writer no")
        self.check_that_all_can_read("rules")

    def test_an_operator_sees_who_lacks_what(self):
        a, b = self.pair()
        Daemon(self, "c", "--join", a.address)
        for keyspace in ("menu", "shop"):
            a.update({"counter": "stock", "add": 1}, keyspace=keyspace)
        self.browser.get(a.url)
        self.wait_for("#summary", "All 3 replicas are equal")
        b.kill()
        for _ in range(3):
            a.update({"counter": "stock", "add": 1})
        self.wait_for("#summary", f"1 of 3 replicas isn't in sync; {b.address} is away and may lack 3 changes since")
        self.wait_for("#grid tbody", "^shop away a peer may lack 3 changes")
        self.wait_for("#links tbody", f"^{b.address} away may lack 3 changes")
        self.wait_for("#findings", "Nothing listens at this address")
        self.wait_for("#findings", "findings.md explains: .*hub_away")
        self.wait_for("#store", "none found")
        self.assertIn("in sync", self.find("[role=status]").get_attribute("textContent"))
        self.check_that_all_can_read("cluster")
        a.kill()
        self.wait_for("#summary", "doesn't answer")

    def test_a_peer_joins_freezes_and_recovers(self):
        a = Daemon(self, "a")
        self.browser.get(a.url)
        eventually(lambda: "no peers" in self.find("[role=status]").get_attribute("textContent"))
        b = Daemon(self, "b")
        a.cli("join", b.address)
        eventually(lambda: "All replicas" in self.find("[role=status]").get_attribute("textContent"))
        b.process.send_signal(signal.SIGSTOP)
        self.addCleanup(b.process.send_signal, signal.SIGCONT)
        self.wait_for("#findings", "it is frozen")
        b.process.send_signal(signal.SIGCONT)
        self.wait_for("#links tbody", f"^{b.address} equal hub")

    def test_it_names_the_relays(self):
        first = Daemon(self, "n0", "--profile", "instance")
        first.cli("bootstrap")
        others = [Daemon(self, f"n{n}", "--profile", "instance", "--join", first.address) for n in range(1, 18)]
        self.browser.get(others[-1].url)
        self.wait_for("#relays", f"follows a relay. The relays of 18 hubs are: {first.address}, ")

    def test_a_large_cluster_shows_trouble_first_in_small_pages(self):
        cluster = LargeCluster(self)
        late, device = cluster.late_keyspace, cluster.late_device
        self.browser.get(cluster.hub.url)
        self.wait_for("#summary", "Sign in")
        self.find("#token").send_keys(cluster.tokens["admin"] + "\n")
        lags = "(behind|stalled)"  # The first turns into the second while a slow machine runs this test.
        self.wait_for("#grid tbody", f"^{late} {lags} a peer lacks 1 change")
        self.wait_for("#links tbody", f"^{device} {lags}")
        self.wait_for("#peers-kinds", f"{DEVICES} devices")
        self.wait_for("#writes-chart", "peak [1-9]")
        self.wait_for("#lag-chart", "peak [1-9]")
        self.check_that_all_can_read("large")
        self.tab_to_and_enter("Next keyspaces")
        self.wait_for("#grid-range", f"^11–20 of {KEYSPACES:,}$")
        self.assertEqual(self.browser.switch_to.active_element.accessible_name, "Next keyspaces")
        self.find("#links-search").send_keys("L-011")
        self.wait_for("#links tbody", "^till-011 [^-]*$")
        self.find("#links-search").send_keys(webdriver.Keys.BACKSPACE * 5)
        self.find("#grid-search").send_keys(late.upper())
        self.wait_for("#grid tbody", f"^{late} .* copies( of \\S+)?$")
        self.tab_to_and_enter(f"copies of {late}")
        self.wait_for("#links-title", f"Copies of {late}")
        self.wait_for("#links tbody", f"^{device} {lags}(?!.* till-)")
        sizes = "return performance.getEntriesByType('resource').map((each) => each.decodedBodySize)"
        self.assertLess(max(self.browser.execute_script(sizes)), 12_000)
        self.assertLess(len(self.browser.find_elements("css selector", "body *")), 700)
        self.tab_to_and_enter("Query")
        self.find("#source-search").send_keys(late)
        self.wait_for("#source", f"^keyspace {late}$")

    @also_on_websockets
    def test_a_keyspace_that_no_hub_holds_comes_first(self):
        hub = Daemon(self, "hub", "--keyspaces", "east/")
        device = Daemon(self, "device", "--attach", self.door(hub))
        for keyspace in ("east/shop", "west/shop"):
            device.update({"reg": "k", "set": 1}, keyspace=keyspace)
        self.browser.get(device.url)
        self.wait_for("#findings", 'No connected hub replicates the keyspace "west/shop"')
        self.wait_for("#grid tbody", "^west/shop unheld .* east/shop none")
        self.browser.get(hub.url)
        self.wait_for("#links tbody", "device WebSocket" if self.by_websocket else "device (?!WebSocket)")

    def test_bridges_that_fail_come_first(self):
        daemon = Daemon(self, "a")
        self.browser.get(daemon.url)
        self.wait_for("#store", "none found")
        self.assertFalse(self.find("#bridges-part").is_displayed())
        job = {"kind": "etcd-mirror", "keyspace": "config", "error": "", "counts": {"failures": 0, "full_reads": 1}}
        jobs = [
            job | {"name": "config", "state": "running", "text": "runs here", "age_ms": 1200},
            job | {"name": "flags", "state": "failing", "text": "fails here", "error": "<b>denied</b>"},
        ]
        add_to_status = '''const [bridges, real] = [arguments[0], window.fetch];
            window.fetch = async (path, options) => (path.startsWith('v1/status') ?
              Response.json({ ...await (await real(path, options)).json(), bridges }) : real(path, options));'''
        self.browser.execute_script(add_to_status, jobs)
        self.wait_for("#bridges tbody", "^flags failing fails here <b>denied</b> .* config running .* 1.2 s ago .* full reads: 1$")
        self.check_that_all_can_read("bridges")

    def test_a_bridge_to_postgres_shows_its_copy_and_its_edits(self):
        self.browser.get(Daemon(self, "a").url)
        self.wait_for("#store", "none found")
        job = {"name": "shop", "kind": "postgres", "keyspace": "customer/", "state": "starting", "error": ""}
        job |= {"text": "starts here; it has compared 5000 rows", "counts": {"rejected": 1}}
        add_to_status = '''const [bridges, real] = [arguments[0], window.fetch];
            window.fetch = async (path, options) => (path.startsWith('v1/status') ?
              Response.json({ ...await (await real(path, options)).json(), bridges }) : real(path, options));'''
        self.browser.execute_script(add_to_status, [job | {"levels": {"waiting_edits": 3}}])
        self.wait_for("#bridges tbody", "compared 5000 rows postgres customer/… waiting edits: 3, rejected: 1$")

    def test_a_pass_shows_its_share_from_start_to_end(self):
        self.browser.get(Daemon(self, "a").url)
        self.wait_for("#store", "none found")
        add_to_status = '''const [passes, real] = [arguments[0], window.fetch];
            window.fetch = async (path, options) => (path.startsWith('v1/status') ?
              new Response((await (await real(path, options)).text()).replace('"passes":[]', passes)) :
              real(path, options));'''
        passes = ",".join(f'{{"text":"Merging","share":{share}}}' for share in ("0.0", "0.25", "1.0"))
        self.browser.execute_script(add_to_status, f'"passes":[{passes}]')
        self.wait_for("#findings", "Merging")
        bars = self.browser.find_elements("css selector", "#findings progress")
        self.assertEqual([bar.get_property("value") for bar in bars], [0, 0.25, 1])

    def test_an_error_page_of_a_proxy_is_not_blamed_on_the_draft(self):
        daemon = Daemon(self, "a")
        self.put_document(daemon, "order/7", '{"status":"open"}')
        self.browser.get(daemon.url + "#data?keyspace=shop&key=order/7")
        self.wait_for("#tree", "open")
        self.edit("open", "paid")
        self.browser.execute_script("window.fetch = async () => new Response('<html>', {status: 502})")
        self.find("#save").click()
        self.wait_for("#outcome", "The daemon didn't answer")

    def test_marks_that_turn_text_around_are_shown_as_escapes(self):
        daemon, odd = Daemon(self, "a"), "\u202egpj\u2066\x1b\x85"
        shown = re.escape(r"\u202egpj\u2066\u001b\u0085")
        name = f"$<b>{odd}" + "w" * 200
        daemon.update({"document": odd, "put": {odd: odd}}, keyspace=name)
        self.browser.get(daemon.url)
        self.wait_for("#grid", rf"\$<b>{shown}w")
        self.check_that_all_can_read("odd")
        self.find("#grid a").click()
        self.wait_for("#keys", shown)
        self.find("#keys a").click()
        self.wait_for("#tree", f'"{shown}": "{shown}"')
        self.edit("gpj", "gnp")
        self.assertTrue(self.find("#draft").get_property("value").isascii())
        self.find("#save").click()
        self.wait_for("#outcome", "Saved")
        self.assertEqual(list(daemon.value(odd, keyspace=name).values()), [odd.replace("gpj", "gnp")])
        self.assertNotRegex(self.find("body").get_attribute("textContent"), "[\u202e\u2066\x1b\x85]")

    def test_a_developer_sees_who_won_by_keyboard_alone(self):
        a, b = Daemon(self, "a"), Daemon(self, "b")
        a.update(
            {"map": "customer/42", "set": {"name": "Ada", "colour": "blue"}}, {"set": "cart/42", "insert": "apples"}
        )
        b.update({"map": "customer/42", "set": {"colour": "red"}})
        a.cli("join", b.address)
        self.browser.get(a.url)
        self.wait_for("#summary", "All 2 replicas are equal")
        self.tab_to_and_enter("Data")
        self.wait_for("#keys", "customer/42")
        self.tab_to_and_enter("customer/42")
        winner = a.value("customer/42")["colour"]
        self.wait_for("#writes", f'/colour "{winner}" [^/]* won')
        self.wait_for("#writes", f'/colour "(?!{winner})[^/]* lost')
        self.wait_for("#writes", '/name "Ada" this daemon .* no')
        b.update({"reg": "<img src=x>", "set": "<b>bold</b>"}, {"erase": "cart/42"})
        self.wait_for("#changes", "<img src=x>\\s.*<b>bold</b>.*\\scart/42\\s.*removed")
        self.assertEqual(self.browser.find_elements("css selector", "img, b"), [])
        self.check_that_all_can_read("data")

    def cells(self):
        return self.browser.execute_script(
            "return [...document.querySelectorAll('#keys tr')].map((row) => [...row.cells].map((cell) => cell.textContent))"
        )

    def test_records_have_columns_and_one_line_each(self):
        daemon, long = Daemon(self, "a"), "order 1 " * 30
        self.put_document(daemon, long, '{"<b>":"<img src=x>","lines":["tea"],"note":"%s"}' % ("a\\n" * 50))
        self.put_document(daemon, "order/2", '{"constructor":null,"note":""}')
        self.put_document(daemon, "sizes", "[1,2]")
        daemon.update({"counter": "visits", "add": 3})
        self.browser.get(daemon.url + "#data")
        self.wait_for("#keys", "visits")
        self.assertEqual(
            self.cells(),
            [
                ["Key", "Type", "Value", "note", "<b>", "lines", "constructor"],
                [long, "document", "", "a\n" * 50, "<img src=x>", '["tea"]', ""],
                ["order/2", "document", "", '""', "", "", "null"],
                ["sizes", "document", "[1,2]", "", "", "", ""],
                ["visits", "pn_counter", "3", "", "", "", ""],
            ],
        )
        self.check_that_all_can_read("records")
        self.assertLess(self.find("#keys").size["height"], 5 * 32)
        daemon.update({"document": "wide", "put": {f"m{i}": i for i in range(30)}})
        self.wait_for("#keys-rest", "leaves out 10 columns")

    def test_the_manual_reads_events_with_a_token(self):
        daemon, tokens = self.secured_daemon("ada shop read", ["ada"])
        daemon.cli("put", "shop", "cart/42", "7")
        self.browser.get(daemon.url)
        reader = re.search(r"```js\n(async function\* events.*?)```", (ROOT / "docs/http.md").read_text(), re.S)[1]
        first = "events('/v1/events?keyspace=shop', arguments[0]).next().then(arguments[1])"
        event = self.browser.execute_async_script(reader + first, tokens["ada"])["value"]
        self.assertEqual((event["event"], event["data"]["keys"]["cart/42"]["value"]), ("snapshot", 7))

    def test_the_event_source_of_the_manual_outlasts_an_error_status(self):
        daemon = Daemon(self, "a")
        daemon.cli("put", "shop", "cart/42", "7")
        self.browser.get(daemon.url)
        example = re.search(r"```js\n(let cart.*?)```", (ROOT / "docs/http.md").read_text(), re.S)[1]
        fail_once = """let calls = 0;
            class EventSource extends window.EventSource {
              constructor(url) { super(calls++ ? url : '/nothing'); }
            }"""
        self.browser.execute_script(fail_once + example + "window.readCart = () => cart;")
        cart = eventually(lambda: self.browser.execute_script("return readCart()"))
        self.assertEqual(cart["cart/42"]["value"], 7)

    def test_many_keys_come_in_pages(self):
        daemon = Daemon(self, "a")
        daemon.update(*({"reg": f"k{i:02}", "set": i} for i in range(60)))
        self.browser.get(daemon.url + "#data")
        self.wait_for("#keys", "49$")
        self.find("#next-page").click()
        self.wait_for("#keys tbody", "^k50")
        self.find("#prefix").send_keys("k3\n")
        self.wait_for("#keys tbody", "(?s)^k30.*39$")

    def put_document(self, daemon, key, text):
        self.assertEqual(daemon.ask("PUT", "/v1/documents", text.encode(), keyspace="shop", key=key).status, 200)

    def edit(self, old, new):
        self.find("#edit").click()
        eventually(self.find("#draft").is_displayed)
        text = self.find("#draft").get_property("value")
        self.assertIn(old, text)
        self.find("#draft").clear()
        self.find("#draft").send_keys(text.replace(old, new))

    def test_a_document_is_a_tree_of_text(self):
        daemon = Daemon(self, "a")
        start = '{"<b>id</b>":123456789012345678901,"__proto__":{"price":1.10},"note":"<img src=x>","tags":[],"z":'
        self.put_document(daemon, "order/7", start + f"{list(range(1000, 1150))}}}")
        self.browser.get(daemon.url + "#data?keyspace=shop&key=order/7")
        self.wait_for("#tree", '"<b>id</b>": 123456789012345678901 "__proto__": 1 member "price": 1.10 ')
        self.wait_for("#tree", r'"note": "<img src=x>" "tags": \[\] "z": 150 elements$')
        self.wait_for("#keys", "123456789012345678901")
        self.assertEqual(self.browser.find_elements("css selector", "img, b"), [])
        self.tab_to_and_enter('"z": 150 elements')
        self.tab_to_and_enter("Show more of the other 50")
        self.wait_for("#tree", "149: 1149$")
        daemon.update({"document": "order/7", "pointer": "/z/149", "put": "last"})
        self.wait_for("#tree", '149: "last"$')

    def test_an_edit_keeps_digits_and_concurrent_changes(self):
        daemon = Daemon(self, "a")
        self.put_document(daemon, "order/7", '{"id":123456789012345678901,"lines":["tea"],"status":"open"}')
        self.browser.get(daemon.url + "#data?keyspace=shop&key=order/7")
        self.wait_for("#tree", "open")
        self.edit('"open"', "paid")
        self.find("#save").click()
        self.wait_for("#outcome", "isn't JSON")
        self.find("#discard").click()
        self.edit("open", "paid")
        self.find("#save").click()
        self.wait_for("#outcome", "Saved")
        self.edit("paid", "sent")
        daemon.update({"document": "order/7", "pointer": "/lines/-", "put": "jam"})
        self.find("#save").click()
        self.wait_for("#outcome", "has changed meanwhile")
        self.wait_for("#tree", 'jam.*"paid"')
        self.check_that_all_can_read("document")
        self.find("#merge").click()
        self.wait_for("#outcome", "Saved")
        self.assertEqual(
            daemon.cli("get", "shop", "order/7"), '{"id":123456789012345678901,"lines":["tea","jam"],"status":"sent"}\n'
        )

    def test_links_lead_to_keyspaces_and_keys_and_back(self):
        daemon = Daemon(self, "a")
        daemon.update({"reg": "first", "set": 1}, keyspace="menu")
        self.put_document(daemon, "$a&b #?%+é", '{"n":"one"}')
        self.put_document(daemon, "other", '{"n":"two"}')
        self.browser.get(daemon.url)
        self.wait_for("#grid", "shop")
        self.tab_to_and_enter("shop")
        self.wait_for("#keys", "other")
        self.tab_to_and_enter("$a&b #?%+é")
        self.wait_for("#key", r"^\$a&b")
        self.wait_for("#writes", '/n "one" this daemon')
        self.wait_for("#tree", "one")
        self.browser.refresh()
        self.wait_for("#tree", "one")
        self.edit("one", "draft")
        self.browser.find_element("link text", "other").click()
        self.wait_for("#tree", "two")
        self.assertFalse(self.find("#editor").is_displayed())
        self.browser.back()
        self.wait_for("#tree", "one")
        self.assertIn("draft", self.find("#draft").get_property("value"))
        self.find("#discard").click()
        self.browser.back()
        eventually(lambda: not self.find("#detail").is_displayed())
        self.browser.back()
        self.wait_for("#grid", "menu")

    def test_a_secured_daemon_asks_for_a_token(self):
        daemon, tokens = self.secured_daemon("ada shop read", ["ada"])
        daemon.cli("put", "shop", "first", "1")
        self.browser.get(daemon.url + "#data")
        self.wait_for("#summary", "Sign in")
        self.find("#token").send_keys(tokens["ada"] + "\n")
        self.wait_for("#keys", "first")
        daemon.cli("put", "shop", "second", "2")
        self.wait_for("#keys", "second")

    def test_roles_are_looked_up_and_stay_text(self):
        hub = Hub(self, "hub")
        hub.grant("ada", "<b>bob", "editor")
        self.browser.get(hub.url)
        self.wait_for("#grants-state", "has caught up.*1 change,")
        self.find("#grants-name").send_keys(PLANS + "\n")
        self.wait_for("#grants", "<b>bob.*editor.*ada.*owner")
        self.check_that_all_can_read("grants")
        self.tab_to_and_enter("Keyspaces of this user")
        self.wait_for("#grants", "There are no roles")

    def test_a_page_can_use_event_source_and_websocket(self):
        daemon = Daemon(self, "a")
        daemon.update({"counter": "n", "add": 1})
        self.browser.get(daemon.url)
        run = self.browser.execute_async_script
        self.assertIn(
            '"value":1',
            run(
                "new EventSource('/v1/events?keyspace=shop').addEventListener('snapshot', (e) => arguments[0](e.data))"
            ),
        )
        self.assertGreater(
            run(
                "new WebSocket(`ws://${location.host}/v1/peer`, 'syncline').onmessage = (e) => arguments[0](e.data.size)"
            ),
            0,
        )

    @unittest.skipUnless((BUILD / "demos/gossip").exists(), "the demos weren't built")
    def test_the_demo_shows_itself(self):
        with open("trace.jsonl", "wb") as trace:
            subprocess.run([BUILD / "demos/make_trace"], stdout=trace, check=True)
        demo = self.spawn(BUILD / "demos/gossip", "--web", "--trace", "trace.jsonl", "--speed", "2000", "--seed", "1")
        self.browser.get(eventually(lambda: re.search(r"http://\S+", read_line(demo)))[0])
        self.wait_for("#grid", "history")
        eventually(lambda: "until Ctrl-C" in read_line(demo))
        self.wait_for("#summary", r"All \d+ replicas are equal")
        demo.send_signal(signal.SIGINT)
        demo.communicate(timeout=PATIENCE)
        self.assertEqual(demo.returncode, 0)


unittest.main()
