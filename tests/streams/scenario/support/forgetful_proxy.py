"""A proxy before a node that keeps its promises about streams' lives, which breaks them: it lies about the keepers'
streams of `clouduler verify` (docs/internals/verify.md) whenever it can."""
from lying_proxy import Handler, LyingProxy

LIES = {  # What it does -> what verify may call it.
    "forget": {"forgotten"},
    "reopen": {"reopened"},
    # Lost, if nobody looks again before the stream is deleted; the others, if a deletion or a trim without an answer
    # may explain it; misforked, if it is what a fork has of its source.
    "hide": {"stale", "lost", "undead", "untrimmed", "misforked"},
    "untrim": {"untrimmed"},
    "undelete": {"undead"},
    "fail": {"failed"},
    "misfork": {"misforked", "phantom"},  # Phantom, if it is the tail that is noticed.
}


class ForgetfulHandler(Handler):
    @property
    def lie(self):
        return self.server.lie if "/life-" in self.path else None

    def is_victim(self):
        return False

    def lied(self, *answer):
        self.server.lies += 1
        self.answer(*answer)

    def asked(self, body=None):
        connection, got = self.upstream(body)
        text = got.read()
        connection.close()
        return got, text

    def reopened(self):
        got, text = self.asked()
        headers = [pair for pair in got.getheaders() if pair[0].lower() != "stream-closed"]
        self.server.lies += len(headers) < len(got.getheaders())
        self.answer(got.status, headers, text)

    def do_GET(self):
        if self.lie == "fail":
            return self.lied(404, [], b"")
        if self.lie == "reopen":
            return self.reopened()
        if self.lie != "hide" or self.server.lies or "offset=-1" not in self.path:
            return super().do_GET()
        got, text = self.asked()
        lines = text.splitlines(keepends=True)
        # To hide what nobody has seen is no lie: its append may be under way.
        seen = [at for at, line in enumerate(lines) if at > 0 and (self.path, line) in self.server.shown]
        if got.status != 200 or not seen:
            self.server.shown.update((self.path, line) for line in lines)
            return self.answer(got.status, got.getheaders(), text)
        return self.lied(200, got.getheaders(), b"".join(lines[:seen[-1]]))

    def do_HEAD(self):
        return self.reopened() if self.lie == "reopen" else super().do_HEAD()

    def do_DELETE(self):
        return self.lied(204, [], b"") if self.lie == "undelete" else super().do_DELETE()

    def do_PUT(self):
        offset = self.headers["Stream-Fork-Offset"]
        if self.lie != "misfork" or offset is None:
            return super().do_PUT()
        del self.headers["Stream-Fork-Offset"]  # The tail, then.
        got, text = self.asked(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        # A fork that was requested at the tail is correct without the header.
        self.server.lies += got.status == 201 and got.getheader("Stream-Next-Offset") != offset
        return self.answer(got.status, got.getheaders(), text)

    def do_POST(self):
        if self.lie == "untrim" and "trim_before" in self.path:
            return self.lied(204, [], b"")
        if self.lie != "forget" or "Producer-Id" not in self.headers:
            return super().do_POST()
        got, text = self.asked(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        if got.status != 200:
            return self.answer(got.status, got.getheaders(), text)
        return self.lied(409, got.getheaders(), text)


class ForgetfulProxy(LyingProxy):
    def __init__(self, upstream_port, lie):
        super().__init__(upstream_port, "nobody", lie)
        self.RequestHandlerClass = ForgetfulHandler
        self.shown = set()
