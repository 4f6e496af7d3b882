"""Machines and their network.

Each machine is a network namespace with a loopback and a TUN device. This process forwards packets
between those devices and nowhere else, so the servers use the TCP of Linux and have no route out.
"""

import asyncio
import contextlib
import ctypes
import fcntl
import os
import random
import socket
import struct
import subprocess
from collections.abc import AsyncIterator
from pathlib import Path

from .scenario import Json, delay_bounds, draw_delay, tagged

# The names of a sender and a receiver.
Link = tuple[str, str]
Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]

# `OSError` includes timeouts.
CONNECTION_ERRORS = (OSError, EOFError)
# A shorter usual delay is left out: a timer for each packet would make this process late.
DELAY_SECONDS_MIN = 0.01
# The player mounts a file system of its own here.
DISKS = Path("/dev/shm")
IPV4_DESTINATION = slice(16, 20)

LIBC = ctypes.CDLL(None, use_errno=True)
CLONE_NEWNET = 0x40000000
TUNSETIFF = 0x400454CA
SIOCSIFFLAGS, SIOCSIFADDR, SIOCSIFNETMASK = 0x8914, 0x8916, 0x891C
IFF_UP, IFF_TUN, IFF_NO_PI = 0x1, 0x1, 0x1000


class Host:
    """The machine of one node."""

    def __init__(self, node: Json, number: int) -> None:
        self.name: str = node["name"]
        self.number = number
        self.role, self.settings = tagged(node["role"])
        self.is_late = bool(node.get("late"))
        self.folder = DISKS / str(number)
        self.was_wiped = False
        self.n_moves = 0
        # `None` while the machine has no power.
        self.namespace: int | None = None
        self.process: subprocess.Popen[bytes] | None = None
        self.idle_connections: dict[Host, Connection] = {}

    @property
    def address(self) -> str:
        return f"10.0.{self.n_moves}.{self.number}"

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def enter(self) -> None:
        """Puts new sockets and processes on this machine, until the next `await`."""
        if self.namespace is None:
            raise ConnectionRefusedError(f"{self.name} has no power")
        if LIBC.setns(self.namespace, CLONE_NEWNET):
            raise RuntimeError(f"setns: {os.strerror(ctypes.get_errno())}")

    async def connect(self, to: "Host", port: int) -> Connection:
        self.enter()
        raw = socket.socket(proto=socket.IPPROTO_TCP)
        raw.setblocking(False)
        try:
            await asyncio.get_running_loop().sock_connect(raw, (to.address, port))
        except BaseException:
            raw.close()
            raise
        return await asyncio.open_connection(sock=raw)

    @contextlib.asynccontextmanager
    async def connection(self, to: "Host", port: int) -> AsyncIterator[Connection]:
        """Lends a connection, which is kept unless the borrower fails or is canceled."""
        connection = self.idle_connections.pop(to, None)
        if connection is None or connection[0].at_eof() or connection[1].is_closing():
            connection = await self.connect(to, port)
        try:
            yield connection
        except BaseException:
            connection[1].close()
            raise
        self.idle_connections[to] = connection


class Network:
    def __init__(self, settings: Json) -> None:
        self.usual = {"rate": settings.get("loss", "0%")}
        if delay_bounds(settings.get("delay", "0ms"))[1] > DELAY_SECONDS_MIN:
            self.usual["takes"] = settings["delay"]
        self.cuts: set[Link] = set()
        # The options of the steps `delay` and `loss`.
        self.impairments: dict[Link, Json] = {}
        self.last_arrivals: dict[Link, float] = {}
        # The names and devices of the machines with power, by address.
        self.devices: dict[bytes, tuple[str, int]] = {}
        self.loop = asyncio.get_running_loop()

    def power_on(self, host: Host) -> None:
        """A new namespace has no connections, like a machine after a reboot."""
        if LIBC.unshare(CLONE_NEWNET):
            raise RuntimeError(f"unshare: {os.strerror(ctypes.get_errno())}")
        host.namespace = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        device = create_device(host.address)
        self.devices[socket.inet_aton(host.address)] = host.name, device
        self.loop.add_reader(device, self.read_packets, host.name, device)

    def power_off(self, host: Host) -> None:
        if host.namespace is not None:
            _, device = self.devices.pop(socket.inet_aton(host.address))
            # The device stays open, because closing it blocks.
            self.loop.remove_reader(device)
            host.namespace = None
            host.idle_connections.clear()

    def impair(self, link: Link, options: Json) -> None:
        self.impairments[link] = self.impairments.get(link, self.usual) | options

    def read_packets(self, sender: str, device: int) -> None:
        with contextlib.suppress(BlockingIOError):
            while packet := os.read(device, 65536):
                if receiver := self.devices.get(packet[IPV4_DESTINATION]):
                    self.forward((sender, receiver[0]), packet)

    def forward(self, link: Link, packet: bytes) -> None:
        quality = self.impairments.get(link, self.usual)
        if link in self.cuts or random.uniform(0, 100) < float(quality["rate"].rstrip("%")):
            return
        if "takes" not in quality:
            self.deliver(packet)
            return
        # Packets keep their order, because TCP would take reordering for loss.
        earliest = self.last_arrivals.get(link, 0) + 1e-6
        self.last_arrivals[link] = max(earliest, self.loop.time() + draw_delay(quality["takes"]))
        self.loop.call_at(self.last_arrivals[link], self.deliver, packet)

    def deliver(self, packet: bytes) -> None:
        if receiver := self.devices.get(packet[IPV4_DESTINATION]):
            os.write(receiver[1], packet)


def create_device(address: str) -> int:
    """Sets up the devices of the current namespace. The layouts are those of `struct ifreq`."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"net", IFF_TUN | IFF_NO_PI))
    with socket.socket() as control:
        for request, value in (SIOCSIFADDR, address), (SIOCSIFNETMASK, "255.255.0.0"):
            packed = struct.pack("16sH2x4s16x", b"net", socket.AF_INET, socket.inet_aton(value))
            fcntl.ioctl(control, request, packed)
        for name in b"lo", b"net":
            fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", name, IFF_UP))
    return device
