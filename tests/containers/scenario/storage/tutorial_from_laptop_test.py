"""The whole tutorial for three machines from a laptop, and the stream stack at a domain."""
import pytest
from laptop_lab import LaptopLab
from storage_lab import INIT_STORAGE, SYSTEMS, TUTORIAL, storage_lab

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(2400)]

STREAM = "curl -fsS --noproxy '*' -H \"Authorization: Bearer $(cat app.token)\" 'https://streams.example.com/v1/stream/{}'"


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_tutorial_works_from_a_laptop_and_browsers_get_streams_over_http2(system, tmp_path):
    with storage_lab(system, tmp_path, kind=LaptopLab) as lab:
        for step in TUTORIAL[TUTORIAL.index(INIT_STORAGE):]:
            lab.follow(step)
        assert "https://streams.example.com" in lab.run_commands("clouduler storage deploy-streams --domain streams.example.com")
        read = STREAM.format("orders?offset=-1") + " -w ' %{http_version}'"
        assert lab.wait("the stream at its domain", lambda: lab.run_commands(read)).split() == ["hello", "2"]
        events = lab.run_commands(f"""
            {STREAM.format("orders?offset=now&live=sse")} -N --max-time 10 >events || true &
            until [ -s events ]; do sleep 0.1; done
            . streams/client.env; echo again | clouduler stream append orders --token-file app.token
            wait; cat events""")
        assert "again" in events
        assert lab.pebble.orders() == 2
