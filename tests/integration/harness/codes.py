# SPDX-License-Identifier: Apache-2.0
"""The request and response codes of the remoting protocol, under RocketMQ's names."""
import enum
import re
from pathlib import Path

# A unit test keeps the page's table equal to the programs.
_PAGE = Path(__file__).resolve().parents[3] / "docs/reference/protocol/request-codes.md"
Request = enum.IntEnum("Request", {name: int(code) for code, name in re.findall(r"\n\| (\d+) \| (\w+) \|", _PAGE.read_text())})


class Response(enum.IntEnum):
    SUCCESS = 0
    SYSTEM_ERROR = 1
    SYSTEM_BUSY = 2
    SERVICE_NOT_AVAILABLE = 14
    NO_PERMISSION = 16
    PULL_NOT_FOUND = 19
    PULL_RETRY_IMMEDIATELY = 20
    PULL_OFFSET_MOVED = 21
    SUBSCRIPTION_NOT_EXIST = 24
