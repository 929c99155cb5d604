"""Prints the messages of magpie.proto as JSON Schemas in a Swift file, for /openapi.json.

Tools/generate-protobuf runs this once protoc has accepted the file. The script knows only the
syntax that magpie.proto uses, and refuses any other line.
"""

import json
import re
import sys
from dataclasses import dataclass, field
from pathlib import Path

Schema = dict[str, object]

# The protobuf JSON mapping.
SCALARS: dict[str, Schema] = {
    "string": {"type": "string"},
    "bytes": {"type": "string", "contentEncoding": "base64"},
    "bool": {"type": "boolean"},
    "double": {"type": "number", "format": "double"},
    "int32": {"type": "integer", "format": "int32"},
    "uint32": {"type": "integer", "minimum": 0, "maximum": 2**32 - 1},
    "uint64": {"type": "string", "format": "uint64", "pattern": "^[0-9]{1,20}$"},
}
FIELD = re.compile(r"(?:(optional|repeated) )?(?:map<string, (\w+)>|([\w.]+)) (\w+) = \d+;")


@dataclass
class Field:
    """A field under its name in JSON. `shape` is "repeated", "map", "optional" or empty."""

    name: str
    type: str
    shape: str
    comment: str


@dataclass
class Message:
    """A message with fields, or one that only holds the values of an enumeration."""

    name: str
    comment: str
    fields: list[Field] = field(default_factory=list)
    values: list[str] = field(default_factory=list)

    @property
    def main_list(self) -> str | None:
        """The first list of messages, if the message has nothing else or is a page of a list."""
        names = {one.name for one in self.fields}
        lists = [one for one in self.fields if one.shape == "repeated" and one.type not in SCALARS]
        return lists[0].name if lists and (len(names) == 1 or names & {"cursor", "more"}) else None


def parse(text: str) -> dict[str, Message]:
    """All messages by name. The name of a nested one begins with that of its parent."""
    messages: dict[str, Message] = {}
    scopes: list[Message] = []
    comments: list[str] = []
    for line in map(str.strip, text.splitlines()):
        if line.startswith("//"):
            comments.append(line.removeprefix("//").strip())
            continue
        comment, comments = " ".join(comments), []
        if match := re.fullmatch(r"message (\w+) \{(\}?)", line):
            name = (scopes[-1].name if scopes else "") + match[1]
            messages[name] = Message(name, comment)
            if not match[2]:
                scopes.append(messages[name])
        elif re.fullmatch(r"(enum Value|oneof \w+) \{", line):
            scopes.append(scopes[-1])
        elif line == "}":
            scopes.pop()
        elif match := re.fullmatch(r"([A-Z_]+) = \d+;", line):
            scopes[-1].values.append(match[1])
        elif match := FIELD.fullmatch(line):
            name = re.sub(r"_(\w)", lambda letter: letter[1].upper(), match[4])
            kind = (match[2] or match[3]).removesuffix(".Value")
            if scopes[-1].name + kind in messages and kind not in messages:
                kind = scopes[-1].name + kind
            shape = "map" if match[2] else match[1] or ""
            scopes[-1].fields.append(Field(name, kind, shape, comment))
        elif line and not line.startswith(("syntax ", "package ", "option ", "reserved ")):
            sys.exit(f"proto_schemas.py cannot read this line; teach it the syntax: {line}")
    return messages


def described(schema: Schema, comment: str) -> Schema:
    """The schema with a comment of the .proto as its description."""
    return {**schema, "description": comment} if comment else schema


def field_schema(one: Field) -> Schema:
    """The schema of a field's value."""
    schema: Schema = SCALARS.get(one.type) or {"$ref": f"#/components/schemas/{one.type}"}
    if one.shape == "repeated":
        schema = {"type": "array", "items": schema}
    elif one.shape == "map":
        schema = {"type": "object", "additionalProperties": schema}
    return described(schema, one.comment)


def compact(value: object) -> str:
    """JSON without spaces."""
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def schema_lines(message: Message) -> list[str]:
    """The JSON of a message's schema, with a line for each field."""
    if message.values:
        values = [value for value in message.values if value != "UNSPECIFIED"]
        return [compact(described({"type": "string", "enum": values}, message.comment))]
    head = described({"type": "object"}, message.comment)
    if message.main_list:
        head["required"] = [message.main_list]
    fields = [f'"{one.name}":{compact(field_schema(one))}' for one in message.fields]
    fields = [line + "," for line in fields[:-1]] + fields[-1:]
    return [compact(head)[:-1] + ',"properties":{', *fields, "}}"]


def swift(messages: list[Message]) -> str:
    """The Swift file. Plain string literals cost the compiler almost nothing."""
    cases = {one.name: one.name[0].lower() + one.name[1:] for one in messages}
    lines = [
        "// DO NOT EDIT.",
        "// swift-format-ignore-file",
        "//",
        "// Generated by Tools/generate-protobuf from magpie.proto.",
        "",
        "/// The messages of magpie.proto, by name.",
        "package enum WireSchema: String, Sendable {",
        *(f'    case {case} = "{name}"' for name, case in cases.items()),
        "",
        "    /// The JSON Schema of the message. It refers to others as an OpenAPI document does.",
        "    package var json: String {",
        "        switch self {",
    ]
    indent = " " * 12
    for one in messages:
        text = f"\\#\n{indent}".join(schema_lines(one))
        lines += [f"        case .{cases[one.name]}:", f'{indent}#"""']
        lines += [indent + text, f'{indent}"""#']
    lines += ["        }", "    }", "}"]
    for one in messages:
        if name := one.main_list:
            lines += ["", f"extension Wire{one.name}: WireList {{"]
            lines += [f'    var omittedList: String? {{ {name}.isEmpty ? "{name}" : nil }}', "}"]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    source = Path(sys.argv[1]).read_text(encoding="utf-8")
    sys.stdout.buffer.write(swift(list(parse(source).values())).encode())
