"""Sends one mail or calls one webhook: receiver and message come on standard input.

A process of its own can be ended whatever the other side does. It prints what went wrong, if
anything, and never the URL.
"""

import math
import smtplib
import socket
import ssl
import sys
import time
from contextlib import closing, suppress
from email.message import EmailMessage
from email.utils import formatdate, make_msgid, parsedate_to_datetime
from http import HTTPStatus
from http.client import BadStatusLine, HTTPException, RemoteDisconnected, responses
from urllib import request
from urllib.error import URLError
from urllib.parse import urlsplit

import msgspec
from msgspec.structs import replace

from paceline.cib.features.builtin_alerts import MAIL, Receiver
from paceline.display.alerts.forms import plain_message, post_of
from paceline.model.health.alert_message import AlertMessage
from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import secret_values, webhook_secrets
from paceline.model.values.numbers import clamped_int
from paceline.ports.alerts import EXIT_REFUSED, Refused, refused
from paceline.ports.peers import PORT

SILENCE_S_MAX = 15
SMTP_PERMANENT = 500
PASSING_STATUSES = (408, 409, 423, 425, 429)
"""The HTTP statuses below 500 after which the same request may succeed."""


def deliver(receiver: Receiver, message: AlertMessage) -> str:
    """Return why the message was not taken; "" where it was."""
    if message.link:
        address = receiver.options.get("web-ui") or f"https://{message.node}:{PORT}"
        message = replace(message, link=f"{address.rstrip('/')}/{message.link}")
    is_mail = receiver.path == MAIL
    host = "{}:{}".format(*receiver.server) if is_mail else urlsplit(receiver.url).netloc
    try:
        trust = ssl.create_default_context(cafile=receiver.options.get("ca-file"))
    except OSError as problem:
        return f"the ca-file cannot be read: {problem}"
    try:
        if not is_mail:
            return _post(receiver, message, trust, host)
        _mail(receiver, message, trust)
    except RemoteDisconnected as problem:
        return f"{host}: {problem}"
    except BadStatusLine:  # Its text is whatever came back, perhaps our own request.
        return f"{host}: the response is not HTTP"
    except (OSError, HTTPException, ValueError) as problem:
        reason = problem.reason if isinstance(problem, URLError) else problem
        urls = () if is_mail else webhook_secrets(receiver.address)
        secrets = Secrets((*urls, *secret_values(receiver.options.items())))
        why = f"{host}: {secrets.mask(str(reason))}"
        return refused(why, is_final=True) if _is_bounced(problem) else why
    return ""


def _is_bounced(problem: Exception) -> bool:
    """Say whether a mail server answered with a permanent error."""
    if isinstance(problem, smtplib.SMTPRecipientsRefused):
        return all(code >= SMTP_PERMANENT for code, _text in problem.recipients.values())
    is_of_mail = isinstance(problem, smtplib.SMTPSenderRefused | smtplib.SMTPDataError)
    return is_of_mail and getattr(problem, "smtp_code", 0) >= SMTP_PERMANENT


def _mail(receiver: Receiver, message: AlertMessage, trust: ssl.SSLContext) -> None:
    options, (host, port), own = receiver.options, receiver.server, socket.getfqdn()
    mail, message = EmailMessage(), plain_message(message)
    mail["From"] = options.get("from") or f"paceline@{own}"
    mail["To"] = receiver.address
    mail["Subject"] = message.title
    mail["Date"] = formatdate(localtime=True)
    mail["Message-ID"] = make_msgid(domain=own)
    mail["Auto-Submitted"] = "auto-generated"
    mail.set_content("\n".join(message.body), cte="quoted-printable")
    # Strict servers refuse a short name; without a name smtplib greets with the address.
    name = own if "." in own else None
    if receiver.tls == "implicit":
        link: smtplib.SMTP = smtplib.SMTP_SSL(
            host, port, name, timeout=SILENCE_S_MAX, context=trust
        )
    else:
        link = smtplib.SMTP(host, port, name, timeout=SILENCE_S_MAX)
    with closing(link):
        if receiver.tls == "starttls":
            link.starttls(context=trust)
        if "user" in options:
            link.login(options["user"], options["password"])
        link.send_message(mail)
        with suppress(OSError):  # it is taken
            link.quit()


def _post(receiver: Receiver, message: AlertMessage, trust: ssl.SSLContext, host: str) -> str:
    """Call the webhook; return why it refuses, or "".

    No redirection is followed: the key is for this address only.
    """
    post, proxy = post_of(receiver, message), receiver.options.get("proxy")
    opener = request.OpenerDirector()
    opener.add_handler(request.ProxyHandler({"http": proxy, "https": proxy} if proxy else {}))
    opener.add_handler(request.HTTPHandler())
    opener.add_handler(request.HTTPSHandler(context=trust))
    asked = request.Request(post.url, post.body, dict(post.headers))
    with opener.open(asked, timeout=SILENCE_S_MAX) as answer:
        status, retry = answer.status, answer.headers.get("Retry-After", "")
    if status // 100 == 2:
        return ""
    # The server's own reason phrase may repeat the secret path.
    why = f"{host}: HTTP status {status} {responses.get(status, '')}".rstrip()
    is_final = status < HTTPStatus.INTERNAL_SERVER_ERROR and status not in PASSING_STATUSES
    return refused(why, is_final=is_final, retry_s=_seconds_until(retry.strip()))


def _seconds_until(retry_after: str) -> int:
    """Return the seconds that `Retry-After` asks for, as a number or a date; else 0."""
    if retry_after.isdecimal():
        return clamped_int(retry_after)
    try:
        return max(0, math.ceil(parsedate_to_datetime(retry_after).timestamp() - time.time()))
    except (ValueError, OverflowError):
        return 0


def main() -> None:
    """Deliver what comes on standard input."""
    job = msgspec.json.decode(sys.stdin.buffer.read(), type=tuple[Receiver, AlertMessage])
    problem = deliver(*job)
    if isinstance(problem, Refused):
        sys.stdout.buffer.write(msgspec.json.encode((problem.is_final, problem.retry_s)))
        sys.stderr.write(problem)
        sys.exit(EXIT_REFUSED)
    sys.exit(problem or 0)


if __name__ == "__main__":
    main()
