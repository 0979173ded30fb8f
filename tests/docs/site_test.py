"""Opens the site of `make site` as files in headless Chromium. `make site-test` runs it.

If SYNCLINE_PICTURES names a folder, the test leaves screenshots there.
"""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "service"))

from browser import start_chromium, webdriver  # noqa: E402
from harness import ROOT, eventually  # noqa: E402

SITE = ROOT / "build/site"
# A small manual, with paths from its folder. Its broken links fail the build, which still leaves the site.
SAMPLE = {
    "../version.txt": "1.2.3\n",
    "../store/shop.h": "std::vector<int> stock;\n",
    "README.md": "# Index\n\n## A path\n\n1. [One](one.md)\n\n"
    "## Begin\n\n- [Two](b/two.md), and [one](one.md#save--load).\n",
    "unlisted.md": "# Unlisted\n\n[a](gone.md) [b](one.md#gone) [c](../gone.h)\n"
    "![d](https://d.example/d.png)\n",
    "b/two.md": "# Second\n\n```cpp\nfirst();\n```\n```python\nsecond()\n```\n",
    "one.md": """# First

## Save & load

```cpp
in_cpp();
```

```python
in_python()
```

```sh
in_shell
```

```text
its output
```

1. A Result\\<T> has [a
   header](../store/shop.h).
   - nested

| cell |
|---|
| `a \\| b` |
""",
}
# The search's dialog is in a shadow tree.
IN_SEARCH = """return [...document.body.children].flatMap(
  (each) => [...(each.shadowRoot?.querySelectorAll(arguments[0]) ?? [])]);"""


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        root = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for name, text in SAMPLE.items():
            (root / "docs" / name).parent.mkdir(parents=True, exist_ok=True)
            (root / "docs" / name).write_text(text)
        cls.built = subprocess.run([ROOT / "docs/site/build", "--root", root], capture_output=True, text=True)
        cls.sample = root / "build/site"
        cls.browser = cls.enterClassContext(start_chromium())

    def tearDown(self):
        # A request to another host fails here, and so is an error in this log.
        self.assertEqual([line for line in self.browser.get_log("browser") if line["level"] == "SEVERE"], [])
        if folder := os.environ.get("SYNCLINE_PICTURES"):
            self.browser.save_screenshot(f"{folder}/{self._testMethodName}.png")

    def open(self, page, width=1300):
        screen = {"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False}
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", screen)
        self.browser.get(page.as_uri())

    def shown(self, selector):
        found = self.browser.find_elements("css selector", selector)
        return [each.text for each in found if each.is_displayed()]

    def contents(self, selector):
        script = "return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent.trim())"
        return self.browser.execute_script(script, selector)

    def click(self, selector):
        self.browser.find_element("css selector", selector).click()

    def test_broken_links_fail_the_build(self):
        self.assertEqual(self.built.returncode, 1, self.built.stderr)
        self.assertEqual(self.built.stderr.splitlines()[:-1], [
            "unlisted.html: gone.html leads to no file",
            "unlisted.html: one.html#gone leads to no heading",
            "unlisted.html: repository/gone.h.html leads to no file",
            "unlisted.html: https://d.example/d.png needs a network",
        ])

    def test_the_sidebar_follows_the_index(self):
        self.open(self.sample / "index.html")
        titles = self.contents(".md-sidebar--primary a.md-nav__link[href$='.html']")
        self.assertEqual(titles[-3:], ["Second", "First", "Unlisted"])

    def test_neighbouring_languages_are_tabs_and_the_choice_lasts(self):
        self.open(self.sample / "one.html")
        self.assertEqual(self.shown(".tabbed-labels label"), ["C++", "Python"])
        self.assertEqual(self.shown("article pre code"), ["in_cpp();", "in_shell", "its output"])
        self.click(".tabbed-labels label:nth-of-type(2)")
        eventually(lambda: self.shown("article pre code") == ["in_python()", "in_shell", "its output"])
        eventually(lambda: "Python" in self.browser.execute_script("return JSON.stringify(localStorage)"))
        self.open(self.sample / "b/two.html")
        eventually(lambda: self.shown("article pre code") == ["second()"])

    def test_a_page_reads_as_on_github_and_leads_to_sources(self):
        self.open(self.sample / "one.html")
        self.assertEqual(self.contents("article ol ul li, article td code"), ["nested", "a | b"])
        self.assertIn("A Result<T> has", self.contents("article ol")[0])
        self.click("article ol a")
        eventually(lambda: self.contents("article pre code") == ["std::vector<int> stock;"])

    def test_on_a_phone_the_search_finds_a_finding(self):
        self.open(SITE / "operate/health.html", width=375)
        self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), 375)
        self.click(".md-header__button[for=__search]")
        eventually(lambda: self.browser.execute_script(IN_SEARCH, "input:focus"))
        webdriver.ActionChains(self.browser).send_keys("votes_stranded").perform()
        best = "li:first-child > [role=option][href*='findings.html'][href$='#votes_stranded']"
        eventually(lambda: self.browser.execute_script(IN_SEARCH, best))
        webdriver.ActionChains(self.browser).send_keys(webdriver.Keys.ENTER).perform()
        eventually(lambda: self.browser.current_url.endswith("#votes_stranded"))


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{max(result.testsRun - failed, 0)} passed, {failed} failed, 0 skipped")
    sys.exit(not result.wasSuccessful())
