# SPDX-License-Identifier: Apache-2.0
"""The object storage client, through `gantry backup`, against a mock that fails as S3 services do."""
import base64
import hashlib
import time

from harness.broker import check_acked
from harness.mock_s3 import MockS3
from harness.runner import test
from harness.stores import back_up, filled, restored

PLACE = "s3://mq/backups & more"


def prepared(context, tls=False):
    broker = context.broker()
    broker.start()
    return broker, filled(broker, 2500), MockS3(context, tls)


@test("bucket.transient-failures-are-retried")
def retries(context):
    broker, acked, s3 = prepared(context, tls=True)
    failures = [(503, "SlowDown"), (429, "TooManyRequests"), (408, ""), (400, "RequestTimeout"), (500, "InternalError")]
    s3.fault = lambda request: request.command == "PUT" and failures and request.refuse(*failures.pop())
    back_up(broker, PLACE, env=s3.variables)
    assert not failures
    check_acked(restored(context, PLACE, env=s3.variables).leader(), "T", acked)


@test("bucket.a-failed-backup-names-its-cause-and-resumes")
def resumes(context):
    broker, acked, s3 = prepared(context, tls=True)
    s3.fault = lambda request: request.command == "PUT" and len(s3.puts) == 2 and request.refuse(403, "AccessDenied")
    assert "AccessDenied" in back_up(broker, PLACE, env=s3.variables, status=1).stderr
    once = [(403, "ExpiredToken")]  # keys from the environment cannot be renewed, so this is final
    s3.fault = lambda request: request.command == "PUT" and once and request.body() and request.refuse(*once.pop())
    assert "ExpiredToken" in back_up(broker, PLACE, env=s3.variables, status=1).stderr
    s3.fault = lambda request: request.refuse(301, "PermanentRedirect", headers={"x-amz-bucket-region": "eu-west-1"})
    assert "in the region eu-west-1" in back_up(broker, PLACE, env=s3.variables, status=1).stderr
    for name, value, named in (("AWS_CA_BUNDLE", str(context.work / "absent"), "absent"), ("AWS_CA_BUNDLE", "", "certificate"),
                               ("AWS_ACCESS_KEY_ID", "other", "InvalidAccessKeyId"),
                               ("AWS_ACCESS_KEY_ID", "", "AWS_ACCESS_KEY_ID"),
                               ("AWS_S3_ADDRESSING_STYLE", "both", "path or virtual"), ("AWS_ENDPOINT_URL_S3", "s3", "URL_S3")):
        done = back_up(broker, PLACE, env={**s3.variables, name: value}, status=None)
        assert done.returncode in (1, 2) and named in done.stderr, done

    s3.fault = lambda _: False
    back_up(broker, PLACE, env=s3.variables)
    assert len(set(s3.puts)) == len(s3.puts) > 4, s3.puts
    check_acked(restored(context, PLACE, env=s3.variables).leader(), "T", acked)


@test("bucket.virtual-hosts-object-lock-and-encryption")
def other_services(context):
    broker, _, s3 = prepared(context)
    s3.fault = lambda request: request.command == "PUT" and "Content-MD5" not in request.headers and request.refuse(
        400, "InvalidRequest", "Content-MD5 HTTP header is required for Put Object requests with Object Lock parameters")
    host = f"localhost:{s3.server.server_port}"
    variables = {**s3.variables, "AWS_ENDPOINT_URL": "unused", "AWS_ENDPOINT_URL_S3": f"http://{host}",
                 "AWS_S3_ADDRESSING_STYLE": "virtual", "AWS_S3_SERVER_SIDE_ENCRYPTION": "aws:kms", "AWS_S3_SSE_KMS_KEY_ID": "k"}
    for name in ("first", "second"):
        back_up(broker, PLACE, "--keep=1", f"--name={name}", env=variables)
    assert {key.split("/")[1] for key in s3.objects} == {"catalog", "second"}, s3.objects.keys()
    assert {headers["Host"] for _, _, headers in s3.requests} == {f"mq.{host}"}
    last = [headers for method, _, headers in s3.requests if method == "PUT"][1]
    assert (last["x-amz-server-side-encryption"], last["x-amz-server-side-encryption-aws-kms-key-id"]) == ("aws:kms", "k")
    digests = {headers["Content-MD5"] for _, _, headers in s3.requests}
    assert all(base64.b64encode(hashlib.md5(body).digest()).decode() in digests for body in s3.objects.values())


@test("bucket.key-files-are-replaced-during-an-upload")
def key_files(context):
    broker, _, s3 = prepared(context)
    key, secret = context.work / "key", context.work / "secret"
    key.write_bytes(b"key\r\n")
    secret.write_text("made-up")

    def rotate(_):
        if len(s3.puts) == 2:
            key.write_text("next\n")
            s3.keys = {"next": float("inf")}

    s3.fault = rotate
    back_up(broker, PLACE, env={"AWS_ENDPOINT_URL": s3.url, "AWS_ACCESS_KEY_ID_FILE": key, "AWS_SECRET_ACCESS_KEY_FILE": secret})
    assert [s3.requests[at][1] for at in (0, -1)] == ["key", "next"]


@test("bucket.temporary-credentials-are-renewed")
def temporary_credentials(context):
    broker, _, s3 = prepared(context)
    token = context.work / "token"
    services = {
        "web": {"AWS_ROLE_ARN": "arn:aws:iam::1:role/mq", "AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ENDPOINT_URL_STS": s3.url},
        "pod": {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{s3.url}/credentials", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token},
    }

    def expire(request):
        if request.command != "PUT" or len(s3.puts) != 1:
            return
        token.write_text("second+token\n")
        if s3.key_seconds < 60:
            time.sleep(s3.key_seconds / 2 + 1)
        else:
            s3.keys = dict.fromkeys(s3.keys, 0)  # revoked before its time

    s3.fault = expire
    for (name, variables), seconds in zip(services.items(), (4, 3600), strict=True):
        token.write_text("first+token\n")
        s3.puts, s3.identities, s3.key_seconds = [], [], seconds
        back_up(broker, f"{PLACE}/{name}", env={"AWS_ENDPOINT_URL": s3.url, **variables})
        assert (s3.identities[0], s3.identities[-1]) == ("first+token", "second+token"), s3.identities
