"""A strict S3 service on loopback, whose signatures are checked by PyPI's botocore."""

import base64
import hashlib
import re
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

BUCKET, REGION = "bucket", "us-east-1"
KEY_ID, SECRET = "MAGPIETESTS", "made/up+for=these/tests"
PAGE_KEYS = 3
PROOF = re.compile(
    rf"AWS4-HMAC-SHA256 Credential={KEY_ID}/\d{{8}}/{REGION}/s3/aws4_request, ?"
    r"SignedHeaders=(?P<names>[a-z0-9;-]+), ?Signature=(?P<signature>[0-9a-f]{64})"
)


def error(status: int, code: str) -> tuple[int, bytes]:
    """A refusal as S3 words it."""
    return status, f"<Error><Code>{code}</Code><Message>Refused.</Message></Error>".encode()


class S3Service(ThreadingHTTPServer):
    """One bucket, in memory."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.endpoint = f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        self.objects: dict[str, bytes] = {}
        self.pages, self.continuations = 0, 0
        # So many of the next requests are answered with 503, or not at all.
        self.busy_for, self.away_for = 0, 0
        # A bucket with versions answers each deletion with a delete marker.
        self.is_versioned = False
        # A bucket with Object Lock takes no object without Content-MD5.
        self.has_object_lock = False
        # The token of a list's last page, and the one that replaces those of all other pages.
        self.last_token: str | None = None
        self.stuck_token: str | None = None
        # Lists begin with an empty page, as when many delete markers come first.
        self.begins_empty = False
        # The next uploads are answered with 400 and these codes.
        self.upload_refusals: list[str] = []
        # The path below which the service answers, and whether the host must name the bucket.
        self.root, self.needs_bucket_in_host = "", False
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def address(self, folder: str = "chat", bucket: str = BUCKET) -> str:
        """What `magpie backup` takes."""
        return f"s3://{bucket}/{folder}?endpoint={self.endpoint}"

    def stop(self) -> None:
        """Ends it."""
        self.shutdown()
        self.server_close()

    def __exit__(self, *_: object) -> None:
        self.stop()

    def route(
        self, method: str, host: str, path: str, query: dict[str, str], body: bytes
    ) -> tuple[int, bytes]:
        """Answers a request that names the bucket where this service wants it."""
        if not path.startswith(self.root + "/"):
            return error(403, "AccessDenied")
        path = path.removeprefix(self.root)
        if self.needs_bucket_in_host:
            if not host.startswith(BUCKET + "."):
                return error(403, "VirtualHostDomainRequired")
            path = f"/{BUCKET}{path}"
        return self.answer(method, path, query, body)

    def answer(
        self, method: str, path: str, query: dict[str, str], body: bytes
    ) -> tuple[int, bytes]:
        """The status and body for a request that is signed."""
        bucket, _, key = unquote(path)[1:].partition("/")
        if bucket != BUCKET:
            return error(404, "NoSuchBucket")
        if not key:
            is_listing = method == "GET" and query.get("list-type") == "2"
            return (200, self._page(query)) if is_listing else error(400, "InvalidRequest")
        if method == "PUT" and self.upload_refusals:
            return error(400, self.upload_refusals.pop(0))
        if method == "PUT":
            self.objects[key] = body
            return 200, b""
        if method == "DELETE":
            self.objects.pop(key, None)
            return 204, b""
        return (200, self.objects[key]) if key in self.objects else error(404, "NoSuchKey")

    def _page(self, query: dict[str, str]) -> bytes:
        after = ""
        if self.last_token is not None or self.stuck_token is not None:
            self.pages += 1
            assert self.pages < 1_000, "a list without end"
        if token := query.get("continuation-token"):
            self.continuations += 1
            after = base64.b64decode(token.removeprefix("+/&=")).decode()
        prefix = query.get("prefix", "")
        keys = sorted(key for key in self.objects if key.startswith(prefix) and key > after)
        count = 0 if self.begins_empty and not token else PAGE_KEYS
        page = "".join(f"<Contents><Key>{escape(key)}</Key></Contents>" for key in keys[:count])
        page += f"<IsTruncated>{str(len(keys) > count).lower()}</IsTruncated>"
        following = self.last_token
        if len(keys) > count:
            # With signs that need escaping, in XML and in a query.
            last = keys[count - 1] if count else after
            following = "+/&=" + base64.b64encode(last.encode()).decode()
            following = following if self.stuck_token is None else self.stuck_token
        if following is not None:
            page += f"<NextContinuationToken>{escape(following)}</NextContinuationToken>"
        space = "http://s3.amazonaws.com/doc/2006-03-01/"
        return f'<ListBucketResult xmlns="{space}">{page}</ListBucketResult>'.encode()


class Handler(BaseHTTPRequestHandler):
    """One connection."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: S3Service

    def log_message(self, format: str, *args: object) -> None:
        """Says nothing."""

    def _is_signed(self, path: str, query: dict[str, str]) -> bool:
        proof = PROOF.fullmatch(self.headers.get("Authorization", ""))
        names = proof["names"].split(";") if proof else []
        if not proof or not {"host", "x-amz-content-sha256", "x-amz-date"} <= set(names):
            return False
        headers = {name: self.headers[name] for name in names}
        request = AWSRequest(
            self.command, f"http://{self.headers['Host']}{path}", headers, params=query
        )
        request.context["timestamp"] = self.headers["x-amz-date"]
        signer = S3SigV4Auth(Credentials(KEY_ID, SECRET), "s3", REGION)
        text = signer.string_to_sign(request, signer.canonical_request(request))
        return bool(signer.signature(text, request) == proof["signature"])

    def _serve(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        place, service = urlsplit(self.path), self.server
        query = dict(parse_qsl(place.query, keep_blank_values=True))
        checksum = base64.b64encode(hashlib.md5(body).digest()).decode()
        needs_checksum = service.has_object_lock and self.command == "PUT"
        with service.lock:
            if service.away_for:
                service.away_for -= 1
                self.close_connection = True
                return
            if service.busy_for:
                service.busy_for -= 1
                status, answer = error(503, "SlowDown")
            elif not self._is_signed(place.path, query):
                status, answer = error(403, "SignatureDoesNotMatch")
            elif "x-amz-security-token" in self.headers:
                status, answer = error(400, "InvalidToken")
            elif hashlib.sha256(body).hexdigest() != self.headers["x-amz-content-sha256"]:
                status, answer = error(400, "XAmzContentSHA256Mismatch")
            elif needs_checksum and "Content-MD5" not in self.headers:
                status, answer = error(400, "InvalidRequest")
            elif self.headers.get("Content-MD5", checksum) != checksum:
                status, answer = error(400, "BadDigest")
            else:
                host = self.headers["Host"]
                status, answer = service.route(self.command, host, place.path, query, body)
        self.send_response(status)
        if status == 204 and service.is_versioned:
            self.send_header("x-amz-delete-marker", "true")
        if status != 204:
            self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_PUT = do_DELETE = _serve
