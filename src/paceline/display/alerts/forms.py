"""A message as the request that a chat or an on-call service takes.

They are incoming webhooks of Slack (Mattermost, Rocket.Chat and Google Chat take the same) and of
Discord, an Adaptive Card for a workflow of Teams, PagerDuty's Events API v2, Opsgenie's Alert API.
"""

import base64
import html
import json
import re
from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import quote, urlsplit

from msgspec.structs import replace

from paceline.cib.features.builtin_alerts import Receiver
from paceline.model.health.alert_message import AlertMessage
from paceline.model.text.plain_text import one_line
from paceline.model.values.json import Json, JsonRecord

DISCORD_TEXT_MAX, PAGERDUTY_TITLE_MAX, OPSGENIE_TITLE_MAX = 2000, 1024, 130
TEXT_BYTES_MAX = 3900
"""ntfy refuses 4096 bytes and more, and Google Chat and Rocket.Chat take little more."""
DISCORD_NO_PREVIEWS = 1 << 2
"""The message flag SUPPRESS_EMBEDS."""
LINK_TITLE = "Open in the web UI"
GOOGLE_CHAT = "chat.googleapis.com"
_DISCORD_MARKUP = re.compile(r"[\\*_~`|\[\]<>#]|^-", re.MULTILINE)
_MENTION = re.compile(r"(?<![^\W_])@(?=\w)")


class Post(NamedTuple):
    """What is sent."""

    url: str
    headers: Mapping[str, str]
    body: bytes


def plain_message(message: AlertMessage) -> AlertMessage:
    """Return the message with control characters and line breaks of agents shown as `\\x0d`."""
    lines = tuple(map(one_line, message.lines))
    return replace(message, title=one_line(message.title), lines=lines)


def _shortened(message: AlertMessage) -> AlertMessage:
    """Return the message without its last lines, as far as it is too long for a chat."""
    short, kept = message, len(message.lines)
    while kept and len(short.text.encode()) > TEXT_BYTES_MAX:
        kept -= 1
        note = f"Lines omitted: {len(message.lines) - kept}. See: paceline overview"
        short = replace(message, lines=(*message.lines[:kept], note))
    return short


def post_of(receiver: Receiver, message: AlertMessage) -> Post:
    """Return the request for a webhook."""
    url, form, key = receiver.url, receiver.format, receiver.options.get("key", "")
    message = plain_message(message)
    if form != "json":
        message = _shortened(message)
    headers = {"Content-Type": "application/json", "User-Agent": "paceline"}
    if receiver.login:
        headers["Authorization"] = f"Basic {base64.b64encode(receiver.login.encode()).decode()}"
    elif key and form != "pagerduty":
        headers["Authorization"] = f"{'GenieKey' if form == 'opsgenie' else 'Bearer'} {key}"
    if form == "text":
        headers["Content-Type"] = "text/plain; charset=utf-8"
        return Post(url, headers, message.text.encode())
    if form == "opsgenie" and message.is_over:
        url = f"{url.rstrip('/')}/{quote(message.key, safe='')}/close?identifierType=alias"
    return Post(url, headers, json.dumps(_body(receiver, message)).encode())


def _slack_body(text: str, url: str) -> JsonRecord:
    """Return text that has no link or mention in any of the chats that take Slack's format."""
    # Mattermost and Rocket.Chat always render Markdown and @names. U+200B has no width.
    text = _MENTION.sub("@\u200b", html.escape(text, quote=False).replace("](", "] ("))
    if urlsplit(url).hostname == GOOGLE_CHAT:  # It refuses fields that it does not know.
        return {"text": text}
    return {"text": text, "mrkdwn": False}


def _discord_text(message: AlertMessage) -> str:
    """Return the text with its markup escaped. That would break the link, so it is added after."""
    link = message.link and f"\n<{message.link}>"
    text = _DISCORD_MARKUP.sub(r"\\\g<0>", replace(message, link="").text)
    return text[: DISCORD_TEXT_MAX - len(link)] + link


def _body(receiver: Receiver, message: AlertMessage) -> JsonRecord:
    """Return the JSON. Text from agents and the configuration must not be rendered as markup."""
    links = [message.link] if message.link else []
    match receiver.format:
        case "slack":
            return _slack_body(message.text, receiver.address)
        case "discord":
            return {
                "content": _discord_text(message),
                "allowed_mentions": {"parse": []},
                "flags": DISCORD_NO_PREVIEWS,
            }
        case "teams":
            # A TextBlock renders Markdown, and a TextRun does not.
            blocks: Json = [
                {"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": line}]}
                for line in (message.title, *message.lines)
            ]
            actions: Json = [
                {"type": "Action.OpenUrl", "title": LINK_TITLE, "url": each} for each in links
            ]
            card = {"type": "AdaptiveCard", "version": "1.2", "body": blocks, "actions": actions}
            kind = "application/vnd.microsoft.card.adaptive"
            return {"type": "message", "attachments": [{"contentType": kind, "content": card}]}
        case "pagerduty":
            return {
                "routing_key": receiver.options.get("key", ""),
                "dedup_key": message.key,
                "event_action": "resolve" if message.is_over else "trigger",
                "links": [{"href": each, "text": LINK_TITLE} for each in links],
                "payload": {
                    "summary": message.title[:PAGERDUTY_TITLE_MAX],
                    "source": message.node,
                    "severity": message.severity,
                    "custom_details": {"lines": message.lines},
                },
            }
        case "opsgenie" if message.is_over:
            return {"source": message.node, "note": html.escape(message.text, quote=False)}
        case "opsgenie":
            return {
                "alias": message.key,
                "message": message.title[:OPSGENIE_TITLE_MAX],
                "description": html.escape(message.text, quote=False),
                "source": message.node,
            }
        case _:
            return {
                "status": "resolved" if message.is_over else "firing",
                "key": message.key,
                "severity": message.severity,
                "cluster": message.cluster,
                "node": message.node,
                "title": message.title,
                "lines": message.lines,
                "text": message.text,
                "url": message.link,
            }
