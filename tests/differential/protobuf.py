"""Kubernetes' protobuf encoding, independent of the one under test."""

import base64
import json
from datetime import datetime, timezone

from .schema import element

MEDIA_TYPE = "application/vnd.kubernetes.protobuf"
MAGIC = b"k8s\0"


def varint(number):
    number &= (1 << 64) - 1
    out = bytearray()
    while number > 0x7F:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes(out) + bytes([number])


def tagged(number, value):
    """One field: an integer as a varint, a string or bytes with their length."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


def encode_value(schema, kind, number, value):
    if value is None:
        return b""
    if kind[0] == "[":
        return b"".join(encode_value(schema, element(kind), number, one) for one in value)
    if kind[0] == "{":
        inner = element(kind)
        out = b""
        for key, one in value.items():
            is_list = inner[0] == "["
            data = tagged(2, encode_value(schema, inner, 1, one)) if is_list else encode_value(schema, inner, 2, one)
            out += tagged(number, tagged(1, key) + data)
        return out
    if kind in schema.types:
        value = encode_message(schema, kind, value)
    elif kind == "bytes":
        value = base64.b64decode(value)
    elif kind == "quantity":
        value = tagged(1, str(value))
    elif kind == "intorstring":
        value = tagged(1, 1) + tagged(3, value) if isinstance(value, str) else tagged(1, 0) + tagged(2, value)
    elif kind in ("time", "microtime"):
        moment = datetime.fromisoformat(value)
        value = tagged(1, int(moment.timestamp())) + tagged(2, moment.microsecond * 1000)
    elif kind == "any":
        value = tagged(1, json.dumps(value, separators=(",", ":"), sort_keys=True))
    return tagged(number, value)


def encode_message(schema, type_name, value):
    # Repeated occurrences of an embedded message merge, so each inlined field can have its own wrapper.
    out = b""
    for name, one in schema.types[type_name].items():
        if one.numbers and value.get(name) is not None:
            data = encode_value(schema, one.kind, one.numbers[-1], value[name])
            for outer in reversed(one.numbers[:-1]):
                data = tagged(outer, data)
            out += data
    return out


def encode(schema, value):
    api_version, kind = value["apiVersion"], value["kind"]
    message = encode_message(schema, schema.type_of(api_version, kind), value)
    return MAGIC + tagged(1, tagged(1, api_version) + tagged(2, kind)) + tagged(2, message)


def split(data):
    """The values of a message's fields, by number."""
    fields, at = {}, 0

    def read_varint():
        nonlocal at
        number = shift = 0
        while True:
            byte = data[at]
            at += 1
            number |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return number - (1 << 64) if number >> 63 else number

    while at < len(data):
        tag, value = read_varint(), read_varint()
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        fields.setdefault(tag >> 3, []).append(value)
    return fields


def decode_value(schema, kind, values):
    if kind[0] == "[":
        return [decode_value(schema, element(kind), [one]) for one in values]
    if kind[0] == "{":
        inner, result = element(kind), {}
        for entry in map(split, values):
            data = entry.get(2, [b""])
            result[entry[1][0].decode()] = decode_value(schema, inner, split(data[0]).get(1, []) if inner[0] == "[" else data)
        return result
    value = values[-1]
    if kind in schema.types:
        return decode_message(schema, kind, b"".join(values))
    if kind in ("int32", "int64", "bool"):
        return bool(value) if kind == "bool" else value
    if kind in ("string", "bytes"):
        return value.decode() if kind == "string" else base64.b64encode(value).decode()
    parts = {number: found[-1] for number, found in split(value).items()}
    if kind == "intorstring":
        return parts.get(3, b"").decode() if parts.get(1) else parts.get(2, 0)
    if not parts:
        return None
    if kind in ("time", "microtime"):
        moment = datetime.fromtimestamp(parts.get(1, 0), timezone.utc).replace(microsecond=parts.get(2, 0) // 1000)
        return moment.isoformat().replace("+00:00", "Z")
    return parts[1].decode() if kind == "quantity" else json.loads(parts[1])


def decode_message(schema, type_name, data):
    """Decodes a message. Zero values are left out, since encoders differ in which they write."""
    top, result = split(data), {}
    for name, one in schema.types[type_name].items():
        fields = top
        for outer in one.numbers[:-1]:
            fields = split(b"".join(fields.get(outer, [])))
        if one.numbers and one.numbers[-1] in fields:
            value = decode_value(schema, one.kind, fields[one.numbers[-1]])
            if value and not (one.kind == "quantity" and value == "0"):
                result[name] = value
    return result


def decode(schema, data):
    envelope = split(data[len(MAGIC):])
    api_version, kind = (split(envelope[1][0])[number][0].decode() for number in (1, 2))
    message = decode_message(schema, schema.type_of(api_version, kind), envelope[2][0])
    return {**message, "apiVersion": api_version, "kind": kind}
