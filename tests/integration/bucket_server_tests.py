# SPDX-License-Identifier: Apache-2.0
"""Backups and tiered storage against real servers with S3's API, and against the replies of others."""
import base64
import calendar
import email.utils
import functools
import itertools
import time
import zlib

import rclone
import seaweedfs
from backup_series_tests import retention
from bucket_tests import PLACE, prepared
from harness.broker import check_acked, free_port
from harness.mock_s3 import MockS3, key_and_certificate
from harness.runner import Skip, Speed, test
from harness.stores import back_up, restored
from harness.tiered_sets import offload
from tier_tests import loaded, tiered


def started(context, server, tls):
    if not server.program():
        raise Skip(f"{server.__name__} is not installed, nor micromamba, which could install it")
    files = key_and_certificate(context) if tls else None
    return {**server.start(context.work, context.processes, free_port, tls=files), "AWS_CA_BUNDLE": str(files[1]) if tls else ""}


def round_trip(context, server, tls):
    variables, place = started(context, server, tls), "s3://backups/message queue+1"
    group = tiered(context, "s3://backups/tier", variables=variables)
    group.start()
    broker = group.leader()
    acked = loaded(broker)
    assert "SignatureDoesNotMatch" in back_up(broker, place, env={**variables, "AWS_SECRET_ACCESS_KEY": "wrong"}, status=1).stderr
    offload(broker)
    check_acked(broker, "T", acked)
    broker.kill()

    plain = context.broker(store=context.work / "plain")
    plain.start()
    acked = loaded(plain)
    back_up(plain, place, env=variables)
    check_acked(restored(context, place, env=variables).leader(), "T", acked)


for each, scheme in ((rclone, "http"), (rclone, "https"), (seaweedfs, "https")):
    test(f"bucket-servers.{each.__name__}-over-{scheme}", speed=Speed.HEAVY)(
        functools.partial(round_trip, server=each, tls=scheme == "https"))


@test("bucket-servers.backup-retention-in-rclone", speed=Speed.HEAVY)
def retention_in_rclone(context):
    retention(context, "s3://backups/message queue+1", env=started(context, rclone, tls=False))


@test("bucket-servers.damaged-requests-and-responses-are-repeated", speed=Speed.HEAVY)
def damaged(context):
    broker, acked, s3 = prepared(context)
    failures = [(400, "XAmzContentSHA256Mismatch"), (400, "IncompleteBody"), (400, "BadDigest"), (200, "InternalError")]
    s3.fault = lambda request: request.command == "PUT" and failures and request.body() and request.refuse(*failures.pop())
    back_up(broker, PLACE, env=s3.variables)
    pages = [b"", b"<html></html>", b"<ListBucketResult><IsTruncated>false</IsTruncated>"]
    s3.fault = lambda request: "list-type" in request.path and pages and request.respond(200, pages.pop())
    back_up(broker, "s3://mq/series", "--keep=1", env=s3.variables)
    check_acked(restored(context, PLACE, env=s3.variables).leader(), "T", acked)
    assert not failures and not pages

    (context.work / "token").write_text("made-up")
    s3.identity_failures = [(400, "InvalidIdentityToken"), (400, "ExpiredTokenException"), (200, "")]
    back_up(broker, "s3://mq/other", env={"AWS_ENDPOINT_URL": s3.url, "AWS_ROLE_ARN": "arn:aws:iam::1:role/mq",
                                          "AWS_WEB_IDENTITY_TOKEN_FILE": context.work / "token"})
    assert not s3.identity_failures


@test("bucket-servers.signatures-follow-the-servers-clock", speed=Speed.HEAVY)
def skew(context):
    broker, _, s3 = prepared(context)

    def with_clock(ahead, request):
        signed = calendar.timegm(time.strptime(request.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        request.date_time_string = lambda: email.utils.formatdate(time.time() + ahead, usegmt=True)
        return abs(time.time() + ahead - signed) > 900 and request.refuse(403, "RequestTimeTooSkewed")

    for ahead in (1200, -86400):
        s3.fault = functools.partial(with_clock, ahead)
        back_up(broker, f"{PLACE}/{ahead}", env=s3.variables)


@test("bucket-servers.redirects-stay-with-the-server", speed=Speed.HEAVY)
def redirects(context):
    (broker, acked, s3), other, seen = prepared(context), MockS3(context), set()

    def redirect(request, location):
        return request.refuse(307, "TemporaryRedirect", headers={"Location": location})

    for target in (lambda path: other.url + path, lambda _: "/login", lambda path: path):
        s3.fault = lambda request, target=target: redirect(request, target(request.path))
        assert "is not followed" in back_up(broker, PLACE, env=s3.variables, status=1).stderr
    assert not other.requests
    s3.fault = lambda r: r.requestline not in seen and not seen.add(r.requestline) and redirect(r, s3.url + r.path)
    back_up(broker, PLACE, env=s3.variables)
    check_acked(restored(context, PLACE, env=s3.variables).leader(), "T", acked)


@test("bucket-servers.only-tls-replaces-the-signed-hash-with-a-crc", speed=Speed.HEAVY)
def checksums(context):
    (broker, _, s3), plain = prepared(context, tls=True), MockS3(context)
    back_up(broker, PLACE, env=plain.variables)
    assert all(len(headers["x-amz-content-sha256"]) == 64 for _, _, headers in plain.requests)
    back_up(broker, PLACE, env=s3.variables)
    sent = {headers["x-amz-checksum-crc32"] for _, _, headers in s3.requests}
    assert all(base64.b64encode(zlib.crc32(body).to_bytes(4, "big")).decode() in sent for body in s3.objects.values())
    for refusal in ((501, "NotImplemented"), (400, "XAmzContentSHA256Mismatch"), (403, "AccessDenied")):
        s3.fault = lambda r, refusal=refusal: "x-amz-checksum-crc32" in r.headers and r.body() and r.refuse(*refusal)
        back_up(broker, f"{PLACE}/{refusal[0]}", env=s3.variables)


@test("bucket-servers.every-kind-of-range-response-is-read", speed=Speed.HEAVY)
def ranges(context):
    s3, kinds = MockS3(context), itertools.cycle(((200, 0, 1 << 30), (206, 5, 1 << 30), (206, 0, 100)))

    def respond(request):
        first, _, last = request.headers.get("Range", "").removeprefix("bytes=").partition("-")
        if not first:
            return False
        data, (code, early, most) = s3.objects[request.key], next(kinds)
        begin, end = int(first) - early, min(int(last) + 1, int(first) + most)
        return request.respond(code, data[begin:end], {"Content-Range": f"bytes {begin}-{end - 1}/{len(data)}"})

    s3.fault = respond
    group = tiered(context, "s3://mq/tier", variables=s3.variables)
    group.start()
    acked = loaded(group.leader())
    offload(group.leader())
    check_acked(group.leader(), "T", acked)
