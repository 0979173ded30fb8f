"""Configures Sphinx. It imports the package without its compiled part, so nothing has to be built."""

import os
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "bindings" / "python"))

project = "Syncline for Python"
release = os.environ["SYNCLINE_VERSION"]
extensions = ["sphinx.ext.autodoc"]
default_role = "literal"
add_module_names = False
python_use_unqualified_type_names = True
html_theme = "alabaster"
html_theme_options = {"page_width": "1200px", "body_max_width": "none", "show_powered_by": False}
html_show_copyright = False
html_show_sourcelink = False
html_copy_source = False
toc_object_entries_show_parents = "hide"
html_sidebars = {"**": ["searchbox.html", "localtoc.html"]}

autodoc_mock_imports = ["syncline._native"]
autodoc_member_order = "bysource"
autodoc_docstring_signature = False
autodoc_preserve_defaults = True
autodoc_default_options = {
    "members": True,
    "undoc-members": True,
    "inherited-members": "object,tuple,dict,list,str,BaseException,OSError",
    "special-members": "__getitem__,__setitem__,__delitem__,__contains__,__iter__,__aiter__,__len__",
}


def without_constructor(_app: Any, kind: str, *_: Any) -> tuple[str, None] | None:
    """Hides the arguments of classes, because apps get each object from a call."""
    return ("", None) if kind in ("class", "exception") else None


def without_filler(_app: Any, kind: str, _name: str, thing: Any, _options: Any, lines: list[str]) -> None:
    """Removes the texts that come from Python itself: those of mixed-in methods, and of a tuple's fields."""
    is_mixed_in = kind == "method" and not thing.__module__.startswith("syncline")
    if is_mixed_in or kind == "data" or (lines and lines[0].startswith("Alias for field number")):
        lines.clear()


def with_plain_stars(_app: Any, _kind: str, _name: str, _thing: Any, _options: Any, lines: list[str]) -> None:
    """Keeps Sphinx from reading the star in a pattern such as "till/*" as emphasis."""
    lines[:] = [line.replace('*"', '\\*"') for line in lines]


def is_on_other_page(app: Any, kind: str, _name: str, thing: Any, *_: Any) -> bool | None:
    """Gives the errors a page of their own."""
    is_error = isinstance(thing, type) and issubclass(thing, Exception)
    return True if kind == "module" and is_error != (app.env.docname == "errors") else None


def setup(app: Any) -> None:
    app.connect("autodoc-skip-member", is_on_other_page)
    app.connect("autodoc-process-signature", without_constructor)
    app.connect("autodoc-process-docstring", without_filler)
    app.connect("autodoc-process-docstring", with_plain_stars)
