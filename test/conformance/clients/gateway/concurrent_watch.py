"""Watches a prefix with the JSON client that the first argument names, while eight threads write.

The second argument is the member's HOST:PORT. Exits with status 1 unless every event arrives.
"""

import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

LIBRARY, ADDRESS = sys.argv[1:]
HOST, PORT = ADDRESS.split(":")
PREFIX = f"/{LIBRARY}/"
WRITERS, EACH = 8, 40
TIMEOUT_SECONDS = 30


def with_etcd3gw(on_key):
    import etcd3gw

    def connect():
        return etcd3gw.client(HOST, int(PORT), api_path="/v3/")

    # The watch starts at a revision, so no write can precede it.
    revision = int(connect().status()["header"]["revision"]) + 1
    events, _ = connect().watch_prefix(PREFIX, start_revision=revision)

    def receive():
        for event in events:
            on_key(event["kv"]["key"])

    threading.Thread(target=receive, daemon=True).start()
    return connect


def with_etcd3_py(on_key):
    import etcd3

    def connect():
        return etcd3.Client(HOST, int(PORT))

    revision = connect().status().header.revision + 1
    watcher = connect().Watcher(key=PREFIX, prefix=True, start_revision=revision)
    watcher.onEvent(lambda event: on_key(event.key))
    watcher.runDaemon()
    return connect


keys, complete = set(), threading.Event()


def count(key):
    keys.add(key)
    if len(keys) == WRITERS * EACH:
        complete.set()


connect = {"etcd3gw": with_etcd3gw, "etcd3-py": with_etcd3_py}[LIBRARY](count)


def write(writer):
    client = connect()
    for number in range(EACH):
        client.put(f"{PREFIX}{writer}/{number}", "on")


with ThreadPoolExecutor(WRITERS) as pool:
    list(pool.map(write, range(WRITERS)))
complete.wait(TIMEOUT_SECONDS)
print(f"received {len(keys)} of {WRITERS * EACH} events", flush=True)
# The libraries' threads would keep the process alive.
os._exit(0 if complete.is_set() else 1)
