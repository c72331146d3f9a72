"""A message as the request that a chat or an on-call service takes.

They are incoming webhooks of Slack (Mattermost, Rocket.Chat and Google Chat take the same) and of
Discord, an Adaptive Card for a workflow of Teams, PagerDuty's Events API v2, Opsgenie's Alert API.
"""

import html
import json
from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import quote

from paceline.cib.ready_alerts import Receiver
from paceline.model.alert_message import AlertMessage
from paceline.model.json import Json, JsonRecord

DISCORD_TEXT_MAX, PAGERDUTY_TITLE_MAX, OPSGENIE_TITLE_MAX = 2000, 1024, 130


class Post(NamedTuple):
    """What is sent."""

    url: str
    headers: Mapping[str, str]
    body: bytes


def post_of(receiver: Receiver, message: AlertMessage) -> Post:
    """Return the request for a webhook."""
    url, form, key = receiver.address, receiver.format, receiver.options.get("key", "")
    headers = {"Content-Type": "application/json", "User-Agent": "paceline"}
    if key and form != "pagerduty":
        headers["Authorization"] = f"{'GenieKey' if form == 'opsgenie' else 'Bearer'} {key}"
    if form == "text":
        headers["Content-Type"] = "text/plain; charset=utf-8"
        return Post(url, headers, message.text.encode())
    if form == "opsgenie" and message.is_over:
        url = f"{url.rstrip('/')}/{quote(message.key, safe='')}/close?identifierType=alias"
    return Post(url, headers, json.dumps(_body(form, key, message)).encode())


def _body(form: str, key: str, message: AlertMessage) -> JsonRecord:
    """Return the JSON; in chats, so that an agent's words call nobody by name."""
    match form:
        case "slack":
            return {"text": html.escape(message.text, quote=False)}
        case "discord":
            return {"content": message.text[:DISCORD_TEXT_MAX], "allowed_mentions": {"parse": []}}
        case "teams":
            lines = (message.title, *message.lines)
            blocks: Json = [{"type": "TextBlock", "text": line, "wrap": True} for line in lines]
            card = {"type": "AdaptiveCard", "version": "1.2", "body": blocks}
            kind = "application/vnd.microsoft.card.adaptive"
            return {"type": "message", "attachments": [{"contentType": kind, "content": card}]}
        case "pagerduty":
            return {
                "routing_key": key,
                "dedup_key": message.key,
                "event_action": "resolve" if message.is_over else "trigger",
                "payload": {
                    "summary": message.title[:PAGERDUTY_TITLE_MAX],
                    "source": message.node,
                    "severity": "critical",
                    "custom_details": {"lines": message.lines},
                },
            }
        case "opsgenie" if message.is_over:
            return {"source": message.node, "note": message.text}
        case "opsgenie":
            return {
                "alias": message.key,
                "message": message.title[:OPSGENIE_TITLE_MAX],
                "description": message.text,
                "source": message.node,
            }
        case _:
            return {
                "status": "resolved" if message.is_over else "firing",
                "key": message.key,
                "cluster": message.cluster,
                "node": message.node,
                "title": message.title,
                "lines": message.lines,
                "text": message.text,
            }
