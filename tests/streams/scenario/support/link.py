"""A network link that can be cut: a TCP forwarder between a node and something that it needs."""
import asyncio
import threading

from conftest import free_port


class Link:
    """Forwards 127.0.0.1:port to a target port. While it is cut, nothing passes and nothing is refused, as when a cable is
    pulled: bytes wait. drop() breaks the connections that are there. on_response is called with each chunk from the target."""

    def __init__(self, target_port, on_response=None):
        self.on_response = on_response
        self.target_port = target_port
        self.port = free_port()
        self.loop = asyncio.new_event_loop()
        self.pass_on = None
        self.writers = set()
        ready = threading.Event()
        self.thread = threading.Thread(target=self._run, args=(ready,), daemon=True)
        self.thread.start()
        ready.wait()

    def _run(self, ready):
        asyncio.set_event_loop(self.loop)

        async def begin():
            self.pass_on = asyncio.Event()
            self.pass_on.set()
            self.server = await asyncio.start_server(self._serve, "127.0.0.1", self.port)
            ready.set()

        self.loop.create_task(begin())
        self.loop.run_forever()

    async def _serve(self, reader, writer):
        self.writers.add(writer)
        try:
            await self.pass_on.wait()
            other_reader, other_writer = await asyncio.open_connection("127.0.0.1", self.target_port)
            self.writers.add(other_writer)
            await asyncio.gather(self._copy(reader, other_writer), self._copy(other_reader, writer, self.on_response))
        except OSError:
            pass
        finally:
            writer.close()

    async def _copy(self, reader, writer, observe=None):
        try:
            while data := await reader.read(1 << 16):
                await self.pass_on.wait()
                writer.write(data)
                await writer.drain()
                if observe:
                    observe(data)
        except OSError:
            pass
        finally:
            writer.close()

    def _do(self, action):
        done = threading.Event()
        self.loop.call_soon_threadsafe(lambda: (action(), done.set()))
        done.wait()

    def cut(self):
        self._do(self.pass_on.clear)

    def heal(self):
        self._do(self.pass_on.set)

    def drop(self):
        self._do(lambda: [writer.transport.abort() for writer in self.writers])

    async def _end(self):
        self.server.close()
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def stop(self):
        asyncio.run_coroutine_threadsafe(self._end(), self.loop).result(timeout=10)
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(timeout=10)
