"""Finds the links and anchors of a Markdown page. Used by scripts/checks/links and packaging/documents.py."""

import dataclasses
import html
import re
import unicodedata
from collections.abc import Iterator
from urllib.parse import unquote

FENCE = re.compile(r"[ \t>]*(`{3,}|~{3,})(.*)")
CODE_SPAN = re.compile(r"(?<!`)(`+)(?!`)((?:(?!\n\s*\n).)+?)(?<!`)\1(?!`)", re.DOTALL)
COMMENT = re.compile(r"<!--.*?-->", re.DOTALL)
LINKS = (
    # Only the end of the label is matched, so that an image inside a link is found too.
    re.compile(r"""(?<!\\)\]\(\s*(?:<(?P<quoted>[^>\n]+)>|(?P<target>(?:[^\s()]|\([^\s()]*\))+))(?:\s+(?:"[^"]*"|'[^']*'))?\s*\)"""),
    re.compile(r"^ {0,3}\[(?!\^)[^\]\n]+\]:[ \t]+(?:<(?P<quoted>[^>\n]+)>|(?P<target>\S+))", re.MULTILINE),
    re.compile(r"""<(?:a|img)\s[^>]*?\b(?:href|src)=(?:"(?P<quoted>[^"]+)"|'(?P<target>[^']+)')"""),
)
HEADING = re.compile(r"^ {0,3}#{1,6}[ \t]+(.+?)(?:[ \t]+#+)?[ \t]*$|^(?![-*+] )([^\s|#].*)\n {0,3}(?:=+|-+)[ \t]*$", re.MULTILINE)
EXTERNAL = re.compile(r"[a-z][a-z0-9+.-]*:|//", re.IGNORECASE)


@dataclasses.dataclass(frozen=True)
class Link:
    """A link to a local file. `path` is empty for a link within the page. `start` and `end` locate the target in the page's text."""

    path: str
    anchor: str
    start: int
    end: int


def blank(text: str) -> str:
    """Replaces text with spaces, so that offsets and line numbers stay valid."""
    return re.sub(r"[^\n]", " ", text)


def without_fenced_code(text: str) -> str:
    lines, opening = [], ""
    for line in text.split("\n"):
        fence = FENCE.fullmatch(line)
        if opening:
            lines.append(blank(line))
            if fence and fence[1].startswith(opening) and not fence[2].strip():
                opening = ""
        elif fence and "`" not in fence[2]:
            lines.append(blank(line))
            opening = fence[1]
        else:
            lines.append(line)
    return "\n".join(lines)


def prose(text: str) -> str:
    """The page with code and comments blanked out."""
    return COMMENT.sub(lambda found: blank(found[0]), CODE_SPAN.sub(lambda found: blank(found[0]), without_fenced_code(text)))


def local_links(text: str) -> Iterator[Link]:
    """Inline links, images, reference definitions and HTML links, except those to other hosts."""
    visible = prose(text)
    for pattern in LINKS:
        for found in pattern.finditer(visible):
            group = "quoted" if found["quoted"] else "target"
            if not EXTERNAL.match(found[group]):
                path, _, anchor = found[group].partition("#")
                yield Link(unquote(path.partition("?")[0]), unquote(anchor), *found.span(group))


def slug(heading: str) -> str:
    """GitHub's anchor for a heading: the rendered text in lower case, without punctuation, with a hyphen for each space."""
    # Markup means nothing inside a code span. Escape it, so that it survives the steps below.
    text = CODE_SPAN.sub(lambda found: "".join(f"&#{ord(character)};" for character in found[2].strip()), heading)
    text = re.sub(r"!\[[^\]]*\]\([^)]*\)|(?<!\\)</?[a-zA-Z][^>]*>", "", text)
    text = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", text)
    text = re.sub(r"(?<![\w\\])(_+)(.+?)\1(?!\w)", r"\2", text)
    kept = (character for character in html.unescape(text).lower() if character in " -_" or unicodedata.category(character)[0] in "LMN")
    return "".join(kept).replace(" ", "-")


def anchors(text: str) -> set[str]:
    """The anchors of all headings, where repeated headings end in -1, -2 and so on, and those set in HTML."""
    found: set[str] = set()
    for heading in HEADING.finditer(COMMENT.sub(lambda comment: blank(comment[0]), without_fenced_code(text))):
        anchor = base = slug(heading[1] or heading[2].strip())
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{base}-{repeats}"
        found.add(anchor)
    return found | set(re.findall(r"""<\w+\s[^>]*?\b(?:id|name)=["']([^"']+)["']""", prose(text)))
