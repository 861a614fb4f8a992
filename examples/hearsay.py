"""A client of a hearsay cluster over HTTP, with Python's standard library alone.

    client = Client("127.0.0.1:7100", "127.0.0.1:7101", user="42")
    client.update("rate", {"movieId": 1, "rating": 4.5})
    client.query("average", {"movieId": 1})

The client has read-your-writes and monotonic reads at every front end. If a front end does not answer, the client
tries the next one. A retried update takes effect only once. Use one client per thread.

    python3 examples/hearsay.py 127.0.0.1:7100,127.0.0.1:7101 42 query average '{"movieId": 1}'
"""

import http.client
import json
import os
import random
import select
import sys
import time
import urllib.parse


# Errors after which the same request may succeed.
PASSING = ("UNAVAILABLE", "TIMEOUT", "OVERLOADED")


class HearsayError(Exception):
    """`code` is one of docs/reference/errors.md; `definite`: the request has had no effect, and will have none."""

    def __init__(self, code, message, definite):
        super().__init__(f"{code}: {message}")
        self.code = code
        self.definite = definite


class Client:
    def __init__(self, *frontends, user="", timeout=10.0, token=""):
        """`frontends` are `HOST:PORT` or URLs; each call may take `timeout` seconds, retries included."""
        self.user = user
        self.token = token
        self._frontends = list(frontends)
        self._timeout = timeout
        self._timestamp = ""
        self._idle = None

    def query(self, name, arguments=None, consistency="auto"):
        """The answer; `consistency` is auto, causal or fresh."""
        options = {"user": self.user, "consistency": consistency}
        return self._ask("POST", f"/v1/query/{name}", options, arguments)["value"]

    def update(self, name, arguments=None):
        """Returns the result of a forced update, or None for a causal update."""
        # The key identifies the update, so a retry at any front end is recognised.
        key = self._ask("GET", "/v1/key", {"user": self.user})
        options = {"user": self.user}
        return self._ask("POST", f"/v1/update/{name}", options, arguments, key)["result"]

    def watch(self, name, arguments=None, consistency="auto"):
        """Yields the query's current answer, then each new answer."""
        last = object()
        while True:
            for value in self._events(name, arguments, consistency):
                if value != last:
                    last = value
                    yield value

    def look_up(self, name, arguments=None):
        """Completes an update's arguments with outside data, such as a postcode's location."""
        return self._ask("POST", f"/v1/lookup/{name}", {"user": self.user}, arguments)

    def _ask(self, method, path, options, arguments=None, key=None):
        """Retries a request, with the same body and headers, until it is answered."""
        deadline = time.monotonic() + self._timeout
        headers = {"Hearsay-Timestamp": self._timestamp}
        if key is not None:
            headers["Idempotency-Key"] = key
        body = None if method == "GET" else json.dumps(arguments or {})
        pause = 0.05
        definite = True
        while True:
            left = max(deadline - time.monotonic(), 0.001)
            # Move on to another front end if this one stays silent.
            patience = left if len(self._frontends) == 1 else min(left, 3.0)
            limit = {} if method == "GET" else {"timeoutMs": int(patience * 1000) + 1}
            address = f"{path}?{urllib.parse.urlencode({**options, **limit})}"
            try:
                return self._send(method, address, body, headers, patience + 0.5)
            except HearsayError as error:
                problem = error
                is_final = error.code not in PASSING
            except (OSError, http.client.HTTPException) as error:
                words = f"{self._frontends[0]} does not answer: {error or type(error).__name__}"
                problem = HearsayError("UNAVAILABLE", words, isinstance(error, ConnectionRefusedError))
                is_final = False
            # An earlier attempt may have taken effect.
            definite = problem.definite = problem.definite and definite
            if is_final or time.monotonic() + pause >= deadline:
                raise problem
            self._move_on()
            time.sleep(pause * random.uniform(0.5, 1))
            pause = min(2 * pause, 1)

    def close(self):
        """Closes the connection that is kept alive. The next call opens another."""
        if self._idle:
            self._idle.close()
        self._idle = None

    def _move_on(self):
        self.close()
        self._frontends.append(self._frontends.pop(0))

    def _request(self, method, address, body, headers, timeout):
        """Sends a request to the current front end, and returns the connection."""
        frontend = self._frontends[0]
        url = urllib.parse.urlsplit(frontend if "://" in frontend else f"http://{frontend}")
        kind = http.client.HTTPSConnection if url.scheme in ("https", "wss") else http.client.HTTPConnection
        # An idle connection is readable only if the server has closed it.
        if self._idle and (not self._idle.sock or select.select([self._idle.sock], [], [], 0)[0]):
            self.close()
        connection, self._idle = self._idle or kind(url.netloc, timeout=timeout), None
        login = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        connection.request(method, url.path.rstrip("/") + address, body, {**headers, **login})
        connection.sock.settimeout(timeout)
        return connection

    def _send(self, method, address, body, headers, timeout):
        connection = self._request(method, address, body, headers, timeout)
        response = connection.getresponse()
        text = response.read().decode()
        self._idle = connection
        self._timestamp = response.getheader("Hearsay-Timestamp") or self._timestamp
        if response.status != 200:
            raise self._error_in(text, response.status)
        is_json = response.getheader("Content-Type") == "application/json"
        return json.loads(text) if is_json else text.strip()

    def _events(self, name, arguments, consistency):
        """Yields one front end's answers until the connection ends."""
        options = {"user": self.user, "consistency": consistency, "args": json.dumps(arguments or {})}
        address = f"/v1/watch/{name}?{urllib.parse.urlencode(options)}"
        connection = None
        kind = "message"
        try:
            # The front end sends a keep-alive at least every 15 seconds.
            connection = self._request("GET", address, None, {"Hearsay-Timestamp": self._timestamp}, 40)
            response = connection.getresponse()
            if response.status != 200:
                raise self._error_in(response.read().decode(), response.status)
            for line in response:
                field, _, text = line.decode().rstrip("\n").partition(": ")
                if field == "event":
                    kind = text
                elif field == "id":
                    self._timestamp = text
                elif field == "data" and kind == "failed":
                    raise self._error_in(text, 200)
                elif field == "data":
                    yield json.loads(text)["value"]
        except HearsayError as error:
            if error.code not in PASSING:
                raise
        except (OSError, http.client.HTTPException):
            pass
        finally:
            if connection:
                connection.close()
        self._move_on()
        time.sleep(0.2)

    @staticmethod
    def _error_in(text, status):
        try:
            return HearsayError(**json.loads(text)["error"])
        except (ValueError, KeyError, TypeError):
            return HearsayError("UNAVAILABLE", f"status {status}: {text.strip()}", False)


def main(frontends, user, what, name, arguments="{}"):
    client = Client(*frontends.split(","), user=user, token=os.environ.get("HEARSAY_TOKEN", ""))
    ask = {"query": client.query, "update": client.update, "lookup": client.look_up, "watch": client.watch}
    answer = ask[what](name, json.loads(arguments))
    for value in answer if what == "watch" else [answer]:
        print(json.dumps(value, ensure_ascii=False), flush=True)


if __name__ == "__main__":
    if len(sys.argv) not in (5, 6):
        sys.exit("usage: hearsay.py URL[,URL...] USER query|update|lookup|watch NAME [JSON]")
    try:
        main(*sys.argv[1:])
    except HearsayError as error:
        sys.exit(f"error {error}")
