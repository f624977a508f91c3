"""Copies the documentation into a package's tree, together with every file that it links to: documents.py SHARE.

The pages go to SHARE/doc/martlet. A link to a file that is already installed under SHARE/martlet is redirected there. Any other linked file is copied
next to the pages. A link to a source directory becomes plain text, because packages do not contain the sources.
"""

import os
import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "scripts/checks"))

import markdown_links  # noqa: E402


def copy_page(name: Path, share: Path) -> set[Path]:
    """Copies one page and adjusts its links. Returns the linked files that must be copied too."""
    copy = share / "doc/martlet" / name
    text = (ROOT / name).read_text(encoding="utf-8")
    needed = set()
    # From the end, so that an edit does not move the links that are still to come.
    for link in sorted(markdown_links.local_links(text), key=lambda link: -link.start):
        if not link.path:
            continue
        target = Path(os.path.normpath(name.parent / link.path))
        if not (ROOT / target).exists() or not (ROOT / target).resolve().is_relative_to(ROOT):
            sys.exit(f"documents.py: {name} links to {link.path}, which is not in this checkout; run scripts/checks/links")
        if (share / "martlet" / target).exists():
            redirected = os.path.relpath(share / "martlet" / target, copy.parent) + (f"#{link.anchor}" if link.anchor else "")
            text = text[: link.start] + redirected + text[link.end :]
        elif (ROOT / target).is_file():
            needed.add(target)
        elif target != Path("docs"):
            text = re.sub(r"\[([^\[\]]*)\]\($", r"\1", text[: link.start]) + text[link.end :].removeprefix(")")
    copy.write_text(text, encoding="utf-8")
    return needed


def copy_documents(share: Path) -> None:
    pending = {Path("README.md"), Path("CHANGELOG.md"), *(page.relative_to(ROOT) for page in (ROOT / "docs").rglob("*.md"))}
    while pending:
        name = pending.pop()
        copy = share / "doc/martlet" / name
        if copy.exists():
            continue
        copy.parent.mkdir(parents=True, exist_ok=True)
        if name.suffix == ".md":
            pending |= copy_page(name, share)
        else:
            shutil.copyfile(ROOT / name, copy)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    copy_documents(Path(sys.argv[1]))
