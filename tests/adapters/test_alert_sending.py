"""Mail and webhooks, from the line that sets them up to a server on loopback."""

import asyncio
import email.policy
import json
import ssl
import time
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from msgspec.structs import replace
from tests.alert_servers import Hook, Smtp, serving
from tests.commands.command_line import CommandLine

from paceline.adapters.alerts.agents import read_recipients
from paceline.adapters.alerts.sender import LocalAlerts
from paceline.adapters.alerts.worker import deliver
from paceline.api.monitoring.watch import Outbox
from paceline.cib.features.builtin_alerts import CHOICES, Receiver, read_receivers
from paceline.cib.tree import parse_cib
from paceline.model.health.alert_message import AlertMessage

ALARM = AlertMessage(key="k", cluster="shop", node="a", is_over=False, title="Web", lines=("<ö>",))
OVER = replace(ALARM, is_over=True)
Tls = tuple[ssl.SSLContext, str]


def receiver(line: str) -> Receiver:
    pcs = CommandLine()
    pcs.ok(f"alert {line}")
    assert not read_recipients(pcs.cib.document), "the daemon runs no program for it"
    return read_receivers(parse_cib(pcs.cib.document))[0]


@pytest.fixture(scope="module")
def tls(tmp_path_factory: pytest.TempPathFactory) -> Tls:
    """A server's context, and the file that makes a client believe it."""
    key, now, day = Ed25519PrivateKey.generate(), datetime.now(UTC), timedelta(days=1)
    name = x509.Name.from_rfc4514_string("CN=here")
    names = x509.SubjectAlternativeName([x509.IPAddress(ip_address("127.0.0.1"))])
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day)
    public = builder.add_extension(names, False).sign(key, None).public_bytes(Encoding.PEM)
    file = tmp_path_factory.mktemp("tls") / "both.pem"
    file.write_bytes(public + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    return context, str(file)


@pytest.mark.parametrize(
    ("form", "alarm", "over"),
    [
        ("json", '/h Bearer K {"status": "firing"', '"status": "resolved"'),
        ("text", "K Web\n<ö>", "Web"),
        ("slack", r'{"text": "Web\n&lt;\u00f6&gt;", "mrkdwn": false}', "Web"),
        ("discord", '{"content": "Web', '"parse": []'),
        ("teams", '{"type": "TextRun", "text": "Web"', '"type": "AdaptiveCard"'),
        ("pagerduty", '"K", "dedup_key": "k", "event_action": "trigger"', '"resolve"'),
        ("opsgenie", '/h GenieKey K {"alias": "k"', "/h/k/close?identifierType=alias GenieKey K"),
    ],
)
def test_each_form_begins_and_ends(tls: Tls, form: str, alarm: str, over: str) -> None:
    with serving(Hook, tls[0], is_wrapped=True) as (host, got):
        to = receiver(f"webhook https://{host}/h format={form} key=K ca-file={tls[1]}")
        assert (deliver(to, ALARM), deliver(to, OVER)) == ("", "")
    first, second = (" ".join(map(str, each)) for each in got)
    assert alarm in first and over in second


def test_nothing_goes_to_a_server_that_is_not_believed(tls: Tls) -> None:
    with serving(Hook, tls[0], is_wrapped=True) as (host, got):
        assert "VERIFY_FAILED" in deliver(receiver(f"webhook https://{host}/"), ALARM)
    assert not got


def test_redirection_is_not_followed_and_the_url_is_not_told() -> None:
    with serving(Hook) as (host, got):
        problem = LocalAlerts().send(receiver(f"webhook http://{host}/secret/307"), ALARM)
    assert (problem, len(got)) == (f"{host}: HTTP status 307 Temporary Redirect", 1)


@pytest.mark.parametrize(
    ("status_line", "told"),
    [
        ("HTTP/1.0 404 no hook at {path}", "HTTP status 404 Not Found"),
        ("what is {path}?", "the response is not HTTP"),
    ],
)
def test_server_that_repeats_the_path_puts_it_in_no_log(status_line: str, told: str) -> None:
    class Echo(Hook):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(f"{status_line.format(path=self.path)}\r\n\r\n".encode())

    with serving(Echo) as (host, _):
        assert deliver(receiver(f"webhook http://{host}/T0/x"), ALARM) == f"{host}: {told}"


HOSTILE = replace(ALARM, lines=("[click](http://x) <!here> @all *b* \r\x9b\n# big",))


@pytest.mark.parametrize(
    ("form", "sent"),
    [
        ("slack", "[click] (http://x) &lt;!here&gt; @\u200ball *b* \\x0d\\x9b\\x0a# big"),
        ("discord", r"\[click\](http://x) \<!here\> @all \*b\* \\x0d\\x9b\\x0a\# big"),
        ("opsgenie", r"[click](http://x) &lt;!here&gt; @all *b* \x0d\x9b\x0a# big"),
        ("json", r"[click](http://x) <!here> @all *b* \x0d\x9b\x0a# big"),
    ],
)
def test_text_of_an_agent_is_no_markup_in_a_chat(form: str, sent: str) -> None:
    with serving(Hook) as (host, got):
        assert not deliver(receiver(f"webhook http://{host}/ format={form} key=K"), HOSTILE)
    assert f"Web\n{sent}" in json.loads(got[0][2]).values()


def test_mail_has_no_control_character() -> None:
    with serving(Smtp) as (host, got):
        assert not deliver(receiver(f"mail ops from=ha server={host}"), HOSTILE)
    mail = email.message_from_bytes(got[-2], policy=email.policy.default)
    assert mail.get_content().strip().isprintable()


def test_mail_is_sent_whatever_ends_a_line_in_its_subject() -> None:
    message = replace(ALARM, title="a\u2028b\u2029c\x85d\x1ce\u202ef")
    with serving(Smtp) as (host, got):
        assert not deliver(receiver(f"mail ops from=ha server={host}"), message)
    mail = email.message_from_bytes(got[-2], policy=email.policy.default)
    assert mail["Subject"] == r"a\u2028b\u2029c\x85d\x1ce\u202ef"


LINKED = replace(ALARM, lines=("x" * 400,) * 30, link="#problem/service-down:my_db?at=5")


@pytest.mark.parametrize("form", CHOICES["format"])
def test_link_arrives_whole_in_a_long_message(form: str) -> None:
    with serving(Hook) as (host, got):
        assert not deliver(receiver(f"webhook http://{host}/ format={form} key=K"), LINKED)
    assert f"https://a:2224/{LINKED.link}" in got[0][2]


def test_mail_links_to_the_address_that_was_configured() -> None:
    with serving(Smtp) as (host, got):
        to = receiver(f"mail ops from=ha server={host} web-ui=https://ha.example.org/")
        assert not deliver(to, LINKED)
    mail = email.message_from_bytes(got[-2], policy=email.policy.default)
    assert mail.get_content().splitlines()[-1] == f"Details: https://ha.example.org/{LINKED.link}"
    assert "web-ui must have the form" in CommandLine()("alert mail ops web-ui=ha/#x")[2]


def test_proxy_is_used() -> None:
    with serving(Hook) as (host, got), serving(Hook) as (proxy, passed):
        assert not deliver(receiver(f"webhook http://{host}/h proxy=http://{proxy}"), ALARM)
    assert (got, passed[0][0]) == ([], f"http://{host}/h")


@pytest.mark.parametrize("options", ["", "user=u password=p", "tls=implicit"])
def test_mail_arrives(tls: Tls, options: str) -> None:
    with serving(Smtp, tls[0], is_wrapped="implicit" in options) as (host, got):
        to = receiver(f"mail ops@example.org from=ha server={host} ca-file={tls[1]} {options}")
        assert not deliver(to, ALARM)
    mail = email.message_from_bytes(got[-2], policy=email.policy.default)
    assert (mail["To"], mail["Subject"], mail.get_content()) == (to.address, "Web", "<ö>\r\n")
    assert (b"STARTTLS\r\n" in got) == (b"AUTH PLAIN AHUAcA==\r\n" in got) == ("user" in options)


def test_mail_is_sent_by_a_process_of_its_own() -> None:
    with serving(Smtp) as (host, got):
        to = receiver(f"mail ops@example.org from=ha server={host}")
        assert LocalAlerts().send(to, replace(ALARM, title="ö\nBcc: x")) == ""
    assert b"\nBcc" not in got[-2] and b"<=C3=B6>" in got[-2]


def test_mail_that_is_refused_is_told_and_no_password_goes_in_clear() -> None:
    with serving(Smtp) as (host, got):
        line = f"mail nobody from=ha server={host}"
        assert "550" in deliver(receiver(line), ALARM)
        assert "STARTTLS" in deliver(receiver(f"{line} user=u password=p"), ALARM)
    assert b"AUTH" not in b"".join(got)


def test_message_is_tried_again_before_the_next() -> None:
    tried: list[bool] = []

    async def play() -> None:
        loop, done = asyncio.get_running_loop(), asyncio.Event()

        def send(_: Receiver, message: AlertMessage) -> str:
            tried.append(message.is_over)
            if message.is_over:
                loop.call_soon_threadsafe(done.set)
            return "not now" if len(tried) < 3 else ""

        outbox = Outbox(receiver("mail ops"), send, pauses_s=(0, 0, 0))
        outbox.put(ALARM)
        outbox.put(OVER)
        await asyncio.wait_for(done.wait(), 60)

    asyncio.run(play())
    assert tried == [False, False, False, True]


def _play(to: Receiver, count: int, *messages: AlertMessage) -> list[tuple[str, float]]:
    """Put messages into an outbox; return the title and time of its first `count` tries."""
    tries: list[tuple[str, float]] = []

    async def play() -> None:
        loop, done = asyncio.get_running_loop(), asyncio.Event()

        def send(whom: Receiver, message: AlertMessage) -> str:
            tries.append((message.title, time.monotonic()))
            problem = deliver(whom, message)
            if len(tries) == count:
                loop.call_soon_threadsafe(done.set)
            return problem

        outbox = Outbox(to, send, pauses_s=(0,))
        for message in messages:
            outbox.put(message)
        await asyncio.wait_for(done.wait(), 60)

    asyncio.run(play())
    return tries[:count]


@pytest.mark.parametrize(
    ("status", "second"), [(400, "Next"), (413, "Next"), (429, "Web"), (503, "Web")]
)
def test_message_that_is_refused_for_good_makes_way(status: int, second: str) -> None:
    with serving(Hook) as (host, _):
        to = receiver(f"webhook http://{host}/{status}")
        assert _play(to, 2, ALARM, replace(ALARM, title="Next"))[1][0] == second


def test_mail_that_bounces_makes_way() -> None:
    with serving(Smtp) as (host, _):
        to = receiver(f"mail nobody from=ha server={host}")
        assert _play(to, 2, ALARM, replace(ALARM, title="Next"))[1][0] == "Next"


class Busy(Hook):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(429)
        self.send_header("Retry-After", "1")
        self.end_headers()


def test_retry_after_is_heeded() -> None:
    with serving(Busy) as (host, _):
        to = receiver(f"webhook http://{host}/")
        (_, first), (_, second) = _play(to, 2, ALARM)
        problem = LocalAlerts().send(to, ALARM)
    assert second - first >= 1
    assert (problem.retry_s, problem.is_final) == (1, False), "the sending process passes it on"


@pytest.mark.parametrize("form", ["text", "slack"])
def test_long_alarm_is_shortened_for_a_chat(form: str) -> None:
    long = replace(ALARM, lines=("x" * 400,) * 12)
    with serving(Hook) as (host, got):
        assert not deliver(receiver(f"webhook http://{host}/ format={form}"), long)
    assert len(got[0][2].encode()) < 4096 and "Lines omitted: 3" in got[0][2]


def test_successor_of_opsgenie_gets_its_format() -> None:
    base = "webhook https://api.atlassian.com"
    assert receiver(f"{base}/jsm/ops/integration/v2/alerts key=K").format == "opsgenie"
    assert receiver(f"{base}/other").format == "json"


def test_logins_for_the_url_and_the_proxy_are_sent_and_never_told() -> None:
    class Proxy(Hook):
        def do_POST(self) -> None:
            self.server.got.append(self.headers["Proxy-Authorization"])
            super().do_POST()

    with serving(Proxy) as (proxy, got):
        to = receiver(f"webhook http://me:p%40ss@{proxy}/401 proxy=http://you:word@{proxy}")
        assert deliver(to, ALARM) == f"{proxy}: HTTP status 401 Unauthorized"
    assert got[0] == "Basic eW91OndvcmQ="
    assert got[1][:2] == (f"http://{proxy}/401", "Basic bWU6cEBzcw==")


def test_mail_server_is_greeted_with_a_full_name_or_an_address() -> None:
    with serving(Smtp) as (host, got):
        assert not deliver(receiver(f"mail ops from=ha server={host}"), ALARM)
    assert b"." in got[0].split()[1]
