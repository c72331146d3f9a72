"""MkDocs hooks: include files from outside docs/, adjust links to them, and weight the search.

Links in the sources are relative to the checkout, so that they work without the site too.
"""

import logging
import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

LOG = logging.getLogger("mkdocs.hooks")
CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```|`[^`\n]*`"
    r"|\[(?P<label>[^\[\]]*)\]\((?P<link>[^)\s]+)\)"
    r'|<img src="(?P<picture>[^"]+)"',
    re.MULTILINE | re.DOTALL,
)
"""Code is matched too, so that what looks like a link in it is left alone."""


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Add the files of `extra.included` as pages."""
    for page, source in config.extra["included"].items():
        files.append(File.generated(config, page, abs_src_path=str(_checkout(config) / source)))
    return files


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Set the page's weight in the search, and return its text with links that fit the site."""
    name = page.file.src_uri
    weights = config.extra["search_weights"]
    weight = next((weights[prefix] for prefix in weights if name.startswith(prefix)), 1)
    page.meta.setdefault("search", {"boost": weight} if weight else {"exclude": True})
    included = config.extra["included"]
    pages = {source: page_name for page_name, source in included.items()}
    source = included.get(name, f"docs/{name}")

    def adjust(match: re.Match[str]) -> str:
        link = match["link"] or match["picture"]
        if not link or re.match(r"#|\w+:", link):
            return match[0]
        path, mark, anchor = link.partition("#")
        target = posixpath.normpath(posixpath.join(posixpath.dirname(source), path))
        if not (_checkout(config) / target).exists():
            LOG.warning("%s links to %s, which does not exist", source, link)
            return match[0]
        in_site = pages.get(target) or posixpath.relpath(target, "docs")
        file = files.get_file_from_path(in_site)
        if file is None or file.inclusion.is_excluded():
            return match["label"] or match[0]  # Source code and folders are not in the site.
        adjusted = posixpath.relpath(in_site, posixpath.dirname(name) or ".") + mark + anchor
        return f"[{match['label']}]({adjusted})" if match["link"] else f'<img src="{adjusted}"'

    return CODE_OR_LINK.sub(adjust, markdown)


def _checkout(config: MkDocsConfig) -> Path:
    return Path(config.docs_dir).parent
