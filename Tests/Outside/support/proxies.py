"""Debian's nginx and Apache as processes of a test, with configuration folders of their own."""

import os
import re
import ssl
import subprocess
from pathlib import Path

from ports import free_port
from servers import ROOT, Program

PAGE = ROOT / "docs" / "operate" / "proxies.md"
MODULES = Path("/usr/lib/apache2/modules")
# What Debian's Apache has on without being asked.
APACHE_DEFAULTS = ["mpm_event", "authz_core", "authz_host", "mime", "reqtimeout", "alias", "dir"]


def printed_blocks(language: str, page: Path = PAGE) -> list[str]:
    """The blocks of a language that a page prints, in order."""
    return re.findall(rf"^```{language}\n(.*?)^```", page.read_text(), re.DOTALL | re.MULTILINE)


class Certificate:
    """A certificate for localhost, and the authority that vouches for it, as PEM files.

    `kind` is the curve of both keys, or Ed25519. `names` replace localhost and its address.
    """

    def __init__(self, folder: Path, kind: str = "P-256", names: tuple[str, ...] = ()) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.authority, self.chain, self.key = (
            folder / name for name in ("authority.pem", "chain.pem", "key.pem")
        )
        settings, authority_key = folder / "openssl.cnf", folder / "authority.key"
        subjects = ", ".join(f"DNS:{name}" for name in names) or "DNS:localhost, IP:127.0.0.1"
        settings.write_text(
            "[req]\ndistinguished_name = name\n[name]\n"
            "[authority]\nbasicConstraints = critical, CA:TRUE\n"
            "keyUsage = critical, keyCertSign, cRLSign\nsubjectKeyIdentifier = hash\n"
            "[server]\nbasicConstraints = critical, CA:FALSE\n"
            "keyUsage = critical, digitalSignature\nextendedKeyUsage = serverAuth\n"
            "subjectKeyIdentifier = hash\nauthorityKeyIdentifier = keyid\n"
            "crlDistributionPoints = URI:http://127.0.0.1/none.crl\n"
            f"subjectAltName = {subjects}\n"
        )
        make = ["openssl", "req", "-x509", "-config", str(settings), "-nodes", "-days", "200"]
        curve = ["ec", "-pkeyopt", f"ec_paramgen_curve:{kind}"]
        make += ["-newkey", *(["ed25519"] if kind == "Ed25519" else curve)]
        authority = ["-extensions", "authority", "-subj", "/CN=Test authority"]
        authority += ["-keyout", str(authority_key), "-out", str(self.authority)]
        server = ["-extensions", "server", "-subj", "/CN=localhost"]
        server += ["-CA", str(self.authority), "-CAkey", str(authority_key)]
        server += ["-keyout", str(self.key), "-out", str(self.chain)]
        for arguments in (authority, server):
            subprocess.run([*make, *arguments], check=True, capture_output=True)

    @property
    def trust(self) -> ssl.SSLContext:
        """What a client needs to believe it."""
        return ssl.create_default_context(cafile=str(self.authority))

    def context(self) -> ssl.SSLContext:
        """What a server needs to show it."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.chain, self.key)
        return context


def filled_in(block: str, server_port: int, certificate: Certificate) -> tuple[str, int]:
    """A printed block with this machine's names, ports and paths; and its port for https."""
    secure = free_port()
    places = {
        r"127\.0\.0\.1:8080": f"127.0.0.1:{server_port}",
        r"(chat|www)\.example\.org(?!/\w+\.pem)": "localhost",
        r"/etc/letsencrypt/live/\S+/fullchain\.pem": str(certificate.chain),
        r"/etc/letsencrypt/live/\S+/privkey\.pem": str(certificate.key),
        r"(?<=listen )443\b": f"127.0.0.1:{secure}",
        r"\*:443\b": f"127.0.0.1:{secure}",
    }
    for pattern, value in places.items():
        block = re.sub(pattern, value, block)
    others = r"(?<=listen )80\b|\*:80\b|(?<=listen )\[::\]:\d+"
    return re.sub(others, lambda _: f"127.0.0.1:{free_port()}", block), secure


class Nginx(Program):
    """nginx with a site's configuration, as a file in sites-enabled would have it."""

    def __init__(self, folder: Path, site: str, port: int, stream: str = "") -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.errors = folder / "error.log"
        spools = "".join(
            f"{kind}_temp_path {folder}/{kind};\n"
            for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        )
        settings = folder / "nginx.conf"
        settings.write_text(
            ("load_module /usr/lib/nginx/modules/ngx_stream_module.so;\n" if stream else "")
            + f"daemon off;\npid {folder}/pid;\nerror_log {self.errors} warn;\n"
            + ("user root;\n" if os.geteuid() == 0 else "")
            + "worker_rlimit_nofile 8192;\nevents { worker_connections 4096; }\n"
            + f"http {{\naccess_log off;\n{spools}{site}\n}}\n{stream}"
        )
        super().__init__(["nginx", "-p", str(folder), "-c", str(settings)], folder)
        self.wait_for(port, self.errors)


class Apache(Program):
    """Apache with a site's configuration and the modules that a2enmod was told of."""

    def __init__(self, folder: Path, site: str, port: int, modules: list[str]) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.errors = folder / "error.log"
        names = [*APACHE_DEFAULTS, *modules]
        if "ssl" in names:
            names.append("socache_shmcb")
        loads = "".join(
            f"LoadModule {name}_module {MODULES}/mod_{name}.so\n" for name in dict.fromkeys(names)
        )
        ports = sorted(set(re.findall(r"<VirtualHost (\S+)>", site)))
        settings = folder / "apache2.conf"
        settings.write_text(
            f"ServerRoot {folder}\nServerName localhost\nPidFile {folder}/pid\n"
            f"DefaultRuntimeDir {folder}\nErrorLog {self.errors}\nLogLevel warn\n"
            + loads
            + ("User www-data\nGroup www-data\n" if os.geteuid() == 0 else "")
            + "TypesConfig /etc/mime.types\nTimeout 300\n"  # as Debian has them
            + "".join(f"Listen {port}\n" for port in ports)
            + site
        )
        super().__init__(["apache2", "-f", str(settings), "-DFOREGROUND"], folder)
        self.wait_for(port, self.errors)
