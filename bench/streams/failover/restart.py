"""A node with many streams is killed, and is back before it is taken over: for how long its neighbour does not answer meanwhile."""
import concurrent.futures
import http.client
import time

from join import create
from takeover import MeasuredCluster

AFTERWARDS_SEC = 3  # The neighbour may be behind the one that is ready.


def measure(dir, streams, level):
    """`level`: the cluster's format level; None: the newest."""
    cluster = MeasuredCluster(dir, "files")
    try:
        owner = cluster.start(newest_format=level, node_timeout_sec=600)
        create(owner, streams)
        neighbour = http.client.HTTPConnection("127.0.0.1", cluster.start(node_timeout_sec=600).port)

        def restart():
            owner.kill9()
            began = time.monotonic()
            owner.start()
            took = time.monotonic() - began
            time.sleep(AFTERWARDS_SEC)
            return took
        longest = 0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            ready = pool.submit(restart)
            while not ready.done():
                began = time.monotonic()
                neighbour.request("GET", "/v1/stream/?limit=1&prefix=none")
                neighbour.getresponse().read()
                longest = max(longest, time.monotonic() - began)
                time.sleep(0.002)
        return {"ready": ready.result(), "longest": longest}
    finally:
        cluster.stop()
