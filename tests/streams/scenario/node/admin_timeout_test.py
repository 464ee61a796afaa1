"""Admin commands end at their --timeout even if the node accepts connections and never responds."""
import concurrent.futures

from conftest import stands_still, wait_for

COMMANDS = ["admin transfer s --to-node 1 --wait", "admin rebalance", "admin drain 1", "topic compact t"]


def test_commands_do_not_wait_for_a_hung_node(node):
    node.pause()
    wait_for("the node to stop", lambda: stands_still(node.process.pid))

    def run(command):
        return node.cli(*command.split(), "--timeout", 1, "--admin-endpoint", node.admin_url, check=False)
    with concurrent.futures.ThreadPoolExecutor(len(COMMANDS)) as pool:
        for done in pool.map(run, COMMANDS):
            assert done.returncode == 1 and b"no progress within --timeout" in done.stderr, done
