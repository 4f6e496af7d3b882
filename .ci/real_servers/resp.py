"""The wire protocol of Redis, RESP2."""

import asyncio

from .network import Host
from .scenario import Json

PORT = 6379
ERROR = "(error) "


async def call(host: Host, to: Host, *words: object) -> Json:
    """Sends a command from one machine to another one, and returns the reply."""
    arguments = "".join(f"${len(str(word).encode())}\r\n{word}\r\n" for word in words)
    async with host.connection(to, PORT) as (reader, writer):
        writer.write(f"*{len(words)}\r\n{arguments}".encode())
        return await read_reply(reader)


async def read_reply(reader: asyncio.StreamReader) -> Json:
    line = (await reader.readuntil(b"\r\n")).decode()
    match line[0], line[1:-2]:
        case "+", text:
            return text
        case "-", text:
            return ERROR + text
        case ":", number:
            return int(number)
        case _, "-1":
            return None
        case "$", length:
            return (await reader.readexactly(int(length) + 2))[:-2].decode()
        case "*", length:
            return [await read_reply(reader) for _ in range(int(length))]
    raise ValueError(f"unexpected reply {line!r}")
