"""Clients that have only HTTP, over mTLS: Patroni, which keeps its PostgreSQL clusters in etcd, and
OpenStack's etcd3gw.

Prints `ok NAME` or `FAIL NAME: why` for each test. ENDPOINTS (comma-separated), CA_FILE, CERT_FILE
and KEY_FILE are in the environment. With LOGIN_USER and LOGIN_PASSWORD, only Patroni is tested, as
that user.
"""

import json
import os
import sys
import threading
import time
import traceback

import etcd3gw
from patroni.config import Config
from patroni.dcs import get_dcs

# requests would take these for the CA, whatever its session was told.
for variable in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
    os.environ.pop(variable, None)

ADDRESSES = [url.removeprefix("https://") for url in os.environ["ENDPOINTS"].split(",")]
CA_FILE, CERT_FILE, KEY_FILE = (os.environ[name] for name in ("CA_FILE", "CERT_FILE", "KEY_FILE"))
LOGIN = (
    {"username": os.environ["LOGIN_USER"], "password": os.environ["LOGIN_PASSWORD"]}
    if "LOGIN_USER" in os.environ
    else {}
)


def patroni(name):
    """Patroni's view of its store on the node `name`. It reads the variables from the manual."""
    settings = {
        "hosts": ",".join(ADDRESSES),
        "protocol": "https",
        "cacert": CA_FILE,
        "cert": CERT_FILE,
        "key": KEY_FILE,
        **LOGIN,
    }
    os.environ.update({f"PATRONI_ETCD3_{key.upper()}": value for key, value in settings.items()})
    etcd3 = Config("", validator=None)["etcd3"]
    timing = {"ttl": 20, "loop_wait": 5, "retry_timeout": 5}
    return get_dcs({"scope": "orders", "name": name, "etcd3": etcd3, **timing})


def patroni_elects_a_leader():
    first, second = patroni("pg-1"), patroni("pg-2")
    assert first.initialize(sysid="7012345678901234567")
    assert first.touch_member({"role": "replica", "conn_url": "postgres://pg-1"})
    assert second.touch_member({"role": "replica", "conn_url": "postgres://pg-2"})
    assert first.attempt_to_acquire_leader()
    assert not second.attempt_to_acquire_leader()

    cluster = second.get_cluster()
    assert cluster.leader.name == "pg-1", cluster
    assert cluster.initialize == "7012345678901234567", cluster
    assert sorted(member.name for member in cluster.members) == ["pg-1", "pg-2"], cluster
    assert first.update_leader(first.get_cluster(), 4711)

    # A node that waits is woken by the watch when the leader leaves, long before its loop would
    # look again.
    second.event.clear()
    woken = threading.Thread(target=second.watch, args=(cluster.leader.version, 15))
    began = time.monotonic()
    woken.start()
    time.sleep(0.5)
    assert first.delete_leader(first.get_cluster().leader)
    woken.join()
    assert time.monotonic() - began < 5, "the watch did not say that the leader left"
    assert second.attempt_to_acquire_leader()
    assert second.get_cluster().leader.name == "pg-2"


def patroni_changes_its_configuration_once():
    node = patroni("pg-3")
    assert node.set_config_value(json.dumps({"ttl": 30}))
    config = node.get_cluster().config
    assert config.data == {"ttl": 30}, config
    assert node.set_config_value(json.dumps({"ttl": 40}), config.version)
    assert not node.set_config_value(json.dumps({"ttl": 50}), config.version)


def gateway_client():
    """By name, with HTTPS and a certificate."""
    host, port = ADDRESSES[0].split(":")
    return etcd3gw.client(
        host=host,
        port=int(port),
        protocol="https",
        ca_cert=CA_FILE,
        cert_cert=CERT_FILE,
        cert_key=KEY_FILE,
        timeout=10,
    )


def etcd3gw_puts_and_gets():
    client = gateway_client()
    client.put("gw/a", "one")
    assert client.get("gw/a") == [b"one"]
    assert client.replace("gw/a", "one", "two")
    assert not client.replace("gw/a", "one", "three")
    assert client.create("gw/b", "new")
    assert not client.create("gw/b", "again")
    found = {meta["key"]: value for value, meta in client.get_prefix("gw/")}
    assert found == {b"gw/a": b"two", b"gw/b": b"new"}, found
    assert client.delete_prefix("gw/")
    assert client.get("gw/a") == []


def etcd3gw_watches():
    client = gateway_client()
    events, cancel = client.watch_prefix("gw/w/")
    client.put("gw/w/a", "1")
    client.delete("gw/w/a")
    first, second = next(events), next(events)
    cancel()
    assert first["kv"]["value"] == b"1", first
    assert second["type"] == "DELETE", second


def etcd3gw_watches_a_large_revision():
    """It parses each HTTP chunk on its own, so a response of 2 MB must arrive as one."""
    client = gateway_client()
    for number in range(20):
        client.put(f"gw/large/{number:02}", "x" * 1000)
    events, cancel = client.watch_prefix("gw/large/")
    client.put("gw/large/big", "y" * 1_400_000)
    client.delete_prefix("gw/large/")
    received = [next(events) for _ in range(22)]
    cancel()
    assert received[0]["kv"]["value"] == b"y" * 1_400_000
    assert [event["type"] for event in received[1:]] == ["DELETE"] * 21


def etcd3gw_locks_and_leases():
    client = gateway_client()
    lease = client.lease(ttl=60)
    client.put("gw/leased", "x", lease=lease)
    assert lease.refresh() == 60
    assert lease.keys() == [b"gw/leased"]
    assert lease.revoke()
    assert client.get("gw/leased") == []
    with client.lock("gw-lock", ttl=30) as lock:
        assert lock.is_acquired()
        assert not client.lock("gw-lock", ttl=30).acquire()


def etcd3gw_asks_for_members():
    client = gateway_client()
    assert client.status()["version"] == "3.7.3"
    assert len(client.members()) == 3


TESTS = [
    patroni_elects_a_leader,
    patroni_changes_its_configuration_once,
    etcd3gw_puts_and_gets,
    etcd3gw_watches,
    etcd3gw_watches_a_large_revision,
    etcd3gw_locks_and_leases,
    etcd3gw_asks_for_members,
]

failed = False
for test in TESTS:
    name = test.__name__.replace("_", " ")
    if LOGIN:
        if not name.startswith("patroni"):
            continue
        name += " as a declared client"
    try:
        test()
        print(f"ok {name}", flush=True)
    except Exception:
        failed = True
        print(f"FAIL {name}: {traceback.format_exc()}".replace("\n", " | "), flush=True)
# Patroni's watchers are threads that never end.
os._exit(1 if failed else 0)
