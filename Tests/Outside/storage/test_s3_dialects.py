"""Backups in services that speak S3 in their own ways."""

import ssl
from collections.abc import Iterator
from pathlib import Path

import pytest
from keeping import ENVIRONMENT, Word, magpie, s3_secrets
from proxies import Certificate
from s3_service import S3Service
from servers import Server
from tunnels import Tunnels

pytestmark = pytest.mark.slow


class Backups:
    """Backs a server up with the same files of secrets each time."""

    def __init__(self, server: Server, folder: Path) -> None:
        self.server, self.secrets = server, s3_secrets(folder)
        self.credentials = folder / "credentials"

    def trust(self, certificate: Certificate) -> None:
        with self.credentials.open("a") as file:
            file.write(f"AWS_CA_BUNDLE={certificate.authority}\n")

    def make(self, address: str, status: int = 0) -> str:
        access: list[Word] = ["--data", self.server.data]
        return magpie("backup", "--out", address, *self.secrets, *access, status=status)


@pytest.fixture(scope="module")
def source(folder: Path) -> Iterator[Server]:
    server = Server(folder / "s3-source", "--backups", "off")
    yield server
    server.stop()


@pytest.fixture
def backups(source: Server, own_folder: Path) -> Backups:
    return Backups(source, own_folder)


@pytest.fixture
def s3() -> Iterator[S3Service]:
    with S3Service() as service:
        yield service


@pytest.fixture
def tunnels(monkeypatch: pytest.MonkeyPatch) -> Iterator[Tunnels]:
    with Tunnels() as tunnels:
        for name, value in tunnels.variables().items():
            monkeypatch.setitem(ENVIRONMENT, name, value)
        yield tunnels


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
@pytest.mark.parametrize("kind", ["P-521", "Ed25519"])
def test_a_service_with_a_rare_key(
    backups: Backups, own_folder: Path, kind: str, version: ssl.TLSVersion
) -> None:
    certificate = Certificate(own_folder, kind)
    tls = certificate.context()
    tls.maximum_version = version
    backups.trust(certificate)
    with S3Service(tls) as s3:
        backups.make(s3.address())
        assert "chat/FORMAT" in s3.objects


def test_a_service_behind_a_proxy(backups: Backups, tunnels: Tunnels, own_folder: Path) -> None:
    certificate = Certificate(own_folder, names=("s3.test",))
    backups.trust(certificate)
    with S3Service(certificate.context()) as s3:
        tunnels.routes["s3.test:443"] = s3.server_port
        backups.make("s3://bucket/chat?endpoint=https://s3.test")
        assert "chat/FORMAT" in s3.objects


def test_the_certificate_is_checked_behind_a_proxy(
    backups: Backups, tunnels: Tunnels, own_folder: Path
) -> None:
    certificate = Certificate(own_folder, names=("other.test",))
    backups.trust(certificate)
    with S3Service(certificate.context()) as s3:
        tunnels.routes["s3.test:443"] = s3.server_port
        said = backups.make("s3://bucket/chat?endpoint=https://s3.test", status=1)
        assert "HTTPS_PROXY" in said and "ValidateHostname" in said and not s3.objects


@pytest.mark.parametrize("host", ["localhost", "127.0.0.1"])
def test_a_service_on_this_machine_needs_no_proxy(
    backups: Backups, tunnels: Tunnels, certificate: Certificate, host: str
) -> None:
    backups.trust(certificate)
    with S3Service(certificate.context()) as s3:
        backups.make(s3.address().replace("127.0.0.1", host))
    assert not tunnels.asked


def test_a_bucket_with_object_lock(backups: Backups, s3: S3Service) -> None:
    s3.has_object_lock = True
    backups.make(s3.address())
    assert "chat/FORMAT" in s3.objects


@pytest.mark.parametrize("token", ["", "+/&="])
def test_a_list_whose_last_page_has_a_token(backups: Backups, s3: S3Service, token: str) -> None:
    s3.last_token = token
    backups.make(s3.address())


@pytest.mark.parametrize("token", ["", "+/&="], ids=["no token", "the same token"])
def test_a_list_that_breaks_off_is_named(backups: Backups, s3: S3Service, token: str) -> None:
    s3.objects = {f"chat/locks/{number}": b"" for number in range(9)}
    s3.stuck_token = token
    assert "without a new continuation token" in backups.make(s3.address(), status=1)


def test_an_empty_page_is_not_an_empty_place(backups: Backups, s3: S3Service) -> None:
    s3.objects, s3.begins_empty = {"chat/letter": b"Dear Ada"}, True
    assert "holds other files" in backups.make(s3.address(), status=1)


def test_a_stalled_upload_is_repeated_and_a_wrong_one_is_not(
    backups: Backups, s3: S3Service
) -> None:
    s3.upload_refusals = ["InvalidArgument"]
    assert "InvalidArgument" in backups.make(s3.address(), status=1)
    s3.upload_refusals = ["RequestTimeout"]
    backups.make(s3.address())
    assert not s3.upload_refusals


def test_a_service_below_a_path(backups: Backups, s3: S3Service) -> None:
    s3.root = "/storage/v1/s3"
    backups.make(f"{s3.address()}{s3.root}/")
    assert "chat/FORMAT" in s3.objects


def test_an_endpoint_that_ends_with_the_bucket(backups: Backups, s3: S3Service) -> None:
    """Release 0.3.0 ignored the path, so its backups are where they would be without it."""
    backups.make(s3.address() + "/bucket")
    assert "chat/FORMAT" in s3.objects


def test_a_service_that_needs_the_bucket_in_the_host(
    backups: Backups, tunnels: Tunnels, own_folder: Path
) -> None:
    """The proxy stands in for DNS."""
    certificate = Certificate(own_folder, names=("*.s3.test",))
    backups.trust(certificate)
    with S3Service(certificate.context()) as s3:
        s3.needs_bucket_in_host = True
        tunnels.routes["bucket.s3.test:8443"] = s3.server_port
        backups.make("s3://bucket/chat?endpoint=https://s3.test:8443&style=host")
        assert "chat/FORMAT" in s3.objects
        assert "with a name" in backups.make(s3.address() + "&style=host", status=1)
        assert "style=host or path" in backups.make(s3.address() + "&style=other", status=1)


@pytest.mark.parametrize("before", ["", "[empty]\naws_session_token = stale\n"])
def test_profiles_are_not_mixed(backups: Backups, s3: S3Service, before: str) -> None:
    own = backups.credentials.read_text()
    other = "aws_access_key_id = a\naws_secret_access_key = b\naws_session_token = c\n"
    backups.credentials.write_text(f"{before}[default]\n{own}\n[other]\n{other}")
    assert "keep one" in backups.make(s3.address(), status=1)
