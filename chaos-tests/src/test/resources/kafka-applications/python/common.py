"""Shared by the Python applications, whose arguments are the bootstrap servers and a new topic."""
import sys
import time
import traceback

SERVERS, TOPIC = sys.argv[1:]
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
START = int(time.time() * 1000)
BINARY = b"\x00\xff\x80"
# Key, value and headers. Clients compress a batch only if that makes it smaller.
RECORDS = [(BINARY, b"x" * 1000, [("a", BINARY), ("a", b"")]), (None, b"", []), (b"", None, [])]


def show(label, value):
    print(f"> {label}: {value}", flush=True)


def show_received(records):
    """Takes tuples of offset, timestamp, key, value and headers."""
    def text(data):
        return "null" if data is None else "<" + data.hex().replace("78" * 1000, "1000 x") + ">"

    lines = [f"{offset} +{timestamp - START}ms {text(key)}={text(value)}"
             + "".join(f" {name}:{text(data)}" for name, data in headers or [])
             for offset, timestamp, key, value, headers in records]
    for index, codec in enumerate(CODECS):
        show(f"received with {codec}", ", ".join(lines[3 * index:3 * index + 3]))


def attempt(label, action, name_of=lambda error: type(error).__name__):
    try:
        action()
        show(label, "accepted")
    except Exception as error:
        traceback.print_exc()
        show(label, name_of(error))
