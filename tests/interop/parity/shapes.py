# SPDX-License-Identifier: Apache-2.0
"""Turns a response into its shape: a flat table of fields, without the values that differ from run to run."""

import re

from wire import remoting

# Fields whose values depend on time, addresses, the log position or the work of other tests.
VOLATILE = re.compile(
    r"(?i)timestamp|(pop|access|consume|update|store)_?time|tps|avgpt|version|counter|physic|phyoffset|^size$|^sum$|"
    r"port$|^reviveQid$|handle$|^transaction_?id$|checksum|^seconds$|^nanos$|preparedOffset|storeHost|bornHost|_host$"
)


def normalized(text):
    text = re.sub(
        r" ?\[GTY-\d{3}\]|\s*See https?://\S+ for further details\.|\s*For more information.*|not set any response code", "", text
    )
    text = re.sub(r"^(\w+\.)+\w+Exception: |\s+$", "", text)
    text = re.sub(r"/tmp/\S+", "PATH", text)
    text = re.sub(r"_\d+_\d{5}", "", text)  # see framework.unique()
    text = re.sub(r"/?\d+\.\d+\.\d+\.\d+(:\d+)?", "ADDRESS", text)
    text = re.sub(r"\b[0-9A-F]{32,}\b", "ID", text)
    return re.sub(r"\d{5,}", "N", text)


def flatten(value, path, out, values=True):
    """Adds the leaves of `value` to `out`. Without `values`, only their types count."""
    if isinstance(value, dict):
        out[path] = "object"
        for key, member in value.items():
            name = ",".join(str(part) for _, part in key) if isinstance(key, tuple) else str(key)
            flatten(member, f"{path}.{normalized(name)}", out, values and not VOLATILE.search(name))
    elif isinstance(value, list):
        out[path] = f"list of {len(value)}" if values else "list"
        for index, item in enumerate(sorted(value, key=str) if all(isinstance(one, str) for one in value) else value):
            if values or index == 0:
                flatten(item, f"{path}.{index}", out, values)
    elif value is not None:
        kind = "boolean" if isinstance(value, bool) else "text" if isinstance(value, str) else "number"
        out[path] = normalized(str(value)) if values else kind


def records_of(body):
    records = remoting.decode_records(body)
    for record in records:
        del record["propertiesText"]
        record["body"] = record["body"].decode()
    return records


def of_frame(frame, body=remoting.lenient_json, values=True):
    """`body` decodes the body, and may select a part of it."""
    shape = {"code": str(frame.code)}
    if frame.remark:
        # After an exception, Apache RocketMQ adds its class and a stack trace.
        remark = re.sub(r"^(\w+\.)+\w+Exception: |, (org\.apache|java\.|com\.alibaba).*", "", frame.remark, flags=re.S)
        shape["remark"] = normalized(remark)
    flatten(frame.ext, "header", shape, values)
    if frame.body and frame.code == 0 and body:
        flatten(body(frame.body), "body", shape, values)
    return shape


def fields_of(message):
    """The fields of a Protobuf message that are set."""

    def plain(field, value):
        if field.message_type:
            return fields_of(value)
        if field.enum_type:
            return field.enum_type.values_by_number[value].name
        return value.decode() if isinstance(value, bytes) else value

    out = {}
    for field, value in message.ListFields():
        if field.message_type and field.message_type.GetOptions().map_entry:
            out[field.name] = dict(value)
        elif hasattr(value, "append"):
            out[field.name] = [plain(field, one) for one in value]
        elif field.name != "nanos":
            out[field.name] = plain(field, value)
    return out


def of_message(message):
    shape = {}
    flatten(fields_of(message), "response", shape)
    return shape


def differences(expected, actual):
    """Field -> (expected, actual). Further fields do not count, nor does text that follows the expected wording."""

    def agrees(field, value):
        is_wording = field == "remark" or field.endswith("status.message")
        return actual.get(field, "").startswith(value) if is_wording else actual.get(field) == value

    found = {}
    for field, value in sorted(expected.items()):
        is_part_of_a_missing_field = any(field.startswith(f"{parent}.") and got is None for parent, (_, got) in found.items())
        if not agrees(field, value) and not is_part_of_a_missing_field:
            found[field] = (value, actual.get(field))
    return found
