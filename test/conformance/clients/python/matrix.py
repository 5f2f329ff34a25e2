"""Drives the Python library that the argument names.

test/clients/drivers.ts describes the input and the output.
"""

import asyncio
import os
import sys
import threading
import time

TIMEOUT = float(os.environ["TIMEOUT_SECONDS"])
INTERVAL = float(os.environ["INTERVAL_SECONDS"])
TTL = int(float(os.environ["TTL_SECONDS"]))
SIGNAL = os.environ["SIGNAL_KEY"]


def report(*words):
    os.write(1, (" ".join(" ".join(map(str, words)).split())[:300] + "\n").encode())


def in_thread(function, *args):
    """Gives each blocking call a thread, so that it cannot delay other clients."""
    loop = asyncio.get_running_loop()
    future = loop.create_future()

    def run():
        try:
            loop.call_soon_threadsafe(future.set_result, function(*args))
        except Exception as error:
            loop.call_soon_threadsafe(future.set_exception, error)

    threading.Thread(target=run, daemon=True).start()
    return future


async def repeat(place, action, call):
    while True:
        began = time.monotonic()
        try:
            await call()
            report(place, action, "ok")
        except Exception as error:
            report(place, action, "failed", round(1000 * (time.monotonic() - began)), repr(error))
        await asyncio.sleep(INTERVAL)


async def hold(place, watch, write, renew):
    """`renew` returns the lease's TTL."""

    async def watch_until_it_ends():
        try:
            await watch(lambda value: report(place, "watch", "ok", bytes(value).decode()))
            report(place, "watch", "lost")
        except Exception as error:
            report(place, "watch", "lost", repr(error))

    async def renew_or_report():
        if await renew() <= 0:
            report(place, "lease", "lost")

    await asyncio.gather(
        watch_until_it_ends(),
        repeat(place, "write", write),
        repeat(place, "lease", renew_or_report),
    )


def grpc_target(urls):
    """gRPC libraries join a host and a port into a target, which may list several addresses."""
    host, port = ("ipv4:" + ",".join(url.removeprefix("http://") for url in urls)).rsplit(":", 1)
    # Otherwise the clients in this process would share connections.
    return host, int(port), {"grpc.use_local_subchannel_pool": 1}


async def python_etcd3(place, urls):
    import etcd3

    host, port, options = grpc_target(urls)
    tls = {}
    if directory := os.environ.get("TLS_DIR"):
        host, port = urls[0].removeprefix("https://").split(":")
        tls = dict(
            ca_cert=f"{directory}/ca.crt",
            cert_cert=f"{directory}/tls.crt",
            cert_key=f"{directory}/tls.key",
        )
    client = etcd3.client(host, port, timeout=TIMEOUT, grpc_options=list(options.items()), **tls)
    lease = await in_thread(client.lease, TTL)

    def watch(deliver):
        for event in client.watch(SIGNAL)[0]:
            deliver(event.value)

    await hold(
        place,
        lambda deliver: in_thread(watch, deliver),
        lambda: in_thread(client.put, f"python-etcd3/{place}", "value", lease),
        lambda: in_thread(lambda: lease.refresh()[0].TTL),
    )


async def aetcd(place, urls):
    import aetcd

    host, port, options = grpc_target(urls)
    client = aetcd.Client(host, port, timeout=TIMEOUT, options=options)
    lease = await client.lease(TTL)

    async def watch(deliver):
        async for event in await client.watch(SIGNAL.encode()):
            deliver(event.kv.value)

    async def renew():
        return (await lease.refresh()).TTL

    await hold(
        place, watch, lambda: client.put(f"aetcd/{place}".encode(), b"value", lease=lease.id), renew
    )


async def etcd3gw(place, urls):
    """It takes one endpoint, so the application switches to the next one after a failure."""
    import etcd3gw
    from etcd3gw.lease import Lease

    addresses = [url.removeprefix("http://").split(":") for url in urls]

    def connect(timeout):
        return [
            etcd3gw.client(host, int(port), timeout=timeout, api_path="/v3/")
            for host, port in addresses
        ]

    lease = await in_thread(connect(TIMEOUT)[0].lease, TTL)

    def with_failover(call):
        clients = connect(TIMEOUT)

        def attempt():
            try:
                return call(clients[0])
            except Exception:
                clients.append(clients.pop(0))
                raise

        return lambda: in_thread(attempt)

    def watch(deliver):
        for event in connect(None)[0].watch(SIGNAL)[0]:
            deliver(event["kv"]["value"])

    await hold(
        place,
        lambda deliver: in_thread(watch, deliver),
        with_failover(lambda client: client.put(f"etcd3gw/{place}", "value", lease)),
        with_failover(lambda client: Lease(lease.id, client).refresh()),
    )


async def etcd_client_py(place, urls):
    """Its lease_grant does not return the ID, so the lease is granted over JSON."""
    import etcd_client
    import requests

    grant = await in_thread(
        lambda: requests.post(f"{urls[0]}/v3/lease/grant", json={"TTL": TTL}, timeout=TIMEOUT)
    )
    lease = int(grant.json()["ID"])
    async with etcd_client.Client(urls).connect() as writer, \
            etcd_client.Client(urls).connect() as keeper:

        async def watch(deliver):
            async with etcd_client.Client(urls).connect() as watcher:
                async for event in watcher.watch(SIGNAL.encode()):
                    deliver(event.value)

        async def renew():
            await asyncio.wait_for(keeper.lease_keep_alive(lease), TIMEOUT)
            return TTL  # it raises an error if the lease has expired

        key = f"etcd-client-py/{place}".encode()
        await hold(
            place, watch, lambda: asyncio.wait_for(writer.put(key, b"value"), TIMEOUT), renew
        )


async def main(drive):
    places = [place.split("=") for place in os.environ["PLACES"].split()]
    await asyncio.gather(*(drive(name, urls.split(",")) for name, urls in places))


DRIVERS = {
    "python-etcd3": python_etcd3,
    "aetcd": aetcd,
    "etcd3gw": etcd3gw,
    "etcd-client-py": etcd_client_py,
}
asyncio.run(main(DRIVERS[sys.argv[1]]))
