"""Starts headless Chromium, which can reach no other host. Without Selenium, `webdriver` is None."""

import os
import shutil

try:
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service
except ImportError:
    webdriver = None

FLAGS = """headless disable-gpu disable-quic no-first-run no-proxy-server disable-background-networking
    disable-component-update disable-sync""".split()


def start_chromium():
    options = webdriver.ChromeOptions()
    options.accept_insecure_certs = True
    for flag in FLAGS + ["no-sandbox"] * (os.geteuid() == 0):
        options.add_argument(f"--{flag}")
    options.add_argument("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1")
    return webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
