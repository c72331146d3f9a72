"""What is called a secret is not told, in whatever text it stands."""

import pytest

from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import holds_secret, is_secret_name, secret_values


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        (b"  key: 0123abcd\n", b"  key: ********\n"),
        (b"fence_x: passwd=hunter2 ip=1.2.3.4", b"fence_x: passwd=******** ip=1.2.3.4"),
        (b'{"api_key": "hunter2", "n": 1}', b'{"api_key": ********, "n": 1}'),
        (b"OCF_RESKEY_password='hunter 2' x", b"OCF_RESKEY_password=******** x"),
        (b"client_secret: hunter2", b"client_secret: ********"),
        (b"start: token=abc123", b"start: token=********"),
        (b"ran --password hunter9 -x", b"ran --password ******** -x"),
        (b"db_credential    \t: hunter2", b"db_credential    \t: ********"),
        (b"-e DB_PASS=hunter2 -e bypass=1", b"-e DB_PASS=******** -e bypass=1"),
        (b"psql postgres://u:p@ss@db:5432/x", b"psql postgres://u:********@db:5432/x"),
        (b"Authorization: Bearer a.b-c x", b"Authorization: Bearer ******** x"),
        (b"http://db:80/a@b \xff", b"http://db:80/a@b \xff"),
        (b"the password is wrong", b"the password is wrong"),
        (b"token: 1000\nnodeid: 1", b"token: 1000\nnodeid: 1"),
    ],
)
def test_secret_is_masked_and_the_rest_stays(text: bytes, shown: bytes) -> None:
    assert Secrets().mask_all(text) == shown


@pytest.mark.parametrize(
    "name", ["pass", "db_pass", "PGPASS", "pwd", "bindpw", "passphrase", "community", "webhook_url"]
)
def test_short_names_are_secret(name: str) -> None:
    assert is_secret_name(name)


@pytest.mark.parametrize("name", ["bypass", "passive", "keyboard", "power_wait", "ip"])
def test_similar_names_are_not_secret(name: str) -> None:
    assert not is_secret_name(name)


@pytest.mark.parametrize(
    ("name", "value", "secret"),
    [
        ("password", "/starts/like/a/path", "/starts/like/a/path"),
        ("options", "--rm -e DB_PASSWORD=a,b;c -v /x", "a,b;c"),
        ("options", '-e "DB_PASSWORD=two words" --rm', "two words"),
        ("options", "--env=API_TOKEN='two words'", "two words"),
        ("options", "--password hunter2", "hunter2"),
        ("dsn", "Server=db;Pwd=hunter2;Uid=app", "hunter2"),
        ("url", "amqp://app:p%40ss@mq/", "p@ss"),
    ],
)
def test_secret_is_found_in_a_parameter(name: str, value: str, secret: str) -> None:
    assert secret in set(secret_values([(name, value)]))


def test_paths_and_settings_about_secrets_are_not_searched_for() -> None:
    pairs = [("passwd_method", "param"), ("ssh_key", "/root/.ssh/id"), ("password_script", "x.sh")]
    assert not list(secret_values(pairs))


@pytest.mark.parametrize(
    "text",
    [
        "mysqladmin -u app -p{} ping",
        "/usr/bin/mariadb -p'{}' shop",
        "redis-cli -h cache -a {} ping",
        "ipmitool -H bmc -U admin -P {} power status",
        "ldapsearch -D cn=app -w {}",
        "mongosh -u app -p {}",
        "snmptrap -v3 -A Other12345 -X {} manager",
        "keytool -list -storepass {}",
        "redis-server --masterauth {}",
        "sqlplus -S app/{}@orcl",
        "smbclient //nas/share -U app%{} -c ls",
        "wget -password {}",
        "-e HSM_PIN={}",
        "-e APP_SALT={}",
        "vers=3,user=app%{},rw",
        "app:{}@tcp(db:3306)/shop",
        "smtp://app@example.org:{}@mail/",
        "curl https://hooks.example.org/0123456789abcdef -u app:{}",
        "-e REDISCLI_AUTH={}",
        "-e API_KEY_PROD={}",
        "-e DB_PASS2={}",
        "curl https://example.org/ping/{}/fail",
        "curl https://example.org/bot42:{}/sendMessage",
        "https://example.org/share?version=1&sig={}",
    ],
)
def test_secret_of_a_common_client_is_masked(text: str) -> None:
    secret = "Sesame0123456789abc"
    assert any(secret in each for each in secret_values([("hook", text.format(secret))]))
    assert secret not in Secrets().mask_value("hook", text.format(secret))


@pytest.mark.parametrize(
    "text",
    [
        "mysql -p -P3306 shop",
        "mysql shop; mkdir -pv /run/app",
        "ldapsearch -x && grep -w app /etc/group",
        "ipmitool -p 623 power status",
        "sqlplus / as sysdba @/opt/app/check.sql",
        "spin=1 basalt=2",
        "https://mirror01234567890abc.example.org/nginx-1.24.0-linux-amd64/internationalization",
        "auth=md5,proxy_pass_header=Server,key_size=2048",
    ],
)
def test_similar_command_has_no_secret(text: str) -> None:
    assert list(secret_values([("hook", text)])) == []


def test_name_that_0_7_0_did_not_know_is_masked_and_keeps_its_fingerprint() -> None:
    assert is_secret_name("masterauth") and not holds_secret("masterauth")
