"""Two replicas write while they are apart. Then Python carries their frames, and both are equal.

Usage: python3 two_replicas.py [path/to/libsyncline.so.0]
"""
import contextlib
import ctypes
import json
import sys
import threading


class Text(ctypes.Structure):
    _fields_ = [("data", ctypes.c_char_p), ("size", ctypes.c_size_t)]


class Bytes(ctypes.Structure):
    _fields_ = [("data", ctypes.c_void_p), ("size", ctypes.c_size_t)]


Writer = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p)
Wake = ctypes.CFUNCTYPE(None, ctypes.c_void_p)

lib = ctypes.CDLL(sys.argv[1] if len(sys.argv) > 1 else "libsyncline.so.0")
lib.sl_last_error.restype = ctypes.c_char_p


def to_c(argument):
    """Turns str and bytes into sl_text."""
    if isinstance(argument, str):
        argument = argument.encode()
    return Text(argument, len(argument)) if isinstance(argument, bytes) else argument


def call(function, *arguments):
    """Calls a function that returns an sl_code, and raises its error."""
    if function(*map(to_c, arguments)) != 0:
        raise RuntimeError(lib.sl_last_error().decode(errors="replace"))


def fetch(function, *arguments):
    """Calls a function whose last parameter is an sl_bytes, and returns these bytes."""
    result = Bytes()
    call(function, *arguments, ctypes.byref(result))
    data = ctypes.string_at(result.data, result.size)
    lib.sl_free(result)
    return data


@contextlib.contextmanager
def handle(create, free, *arguments):
    """Creates a handle, and frees it at the end of the `with` block."""
    result = ctypes.c_void_p()
    call(create, *arguments, ctypes.byref(result))
    try:
        yield result
    finally:
        free(result)


def write(keyspace, change):
    """Runs change(update) as one atomic change. An exception cancels the change and reaches the caller."""
    raised = []

    @Writer
    def writer(_context, update):
        try:
            change(ctypes.c_void_p(update))
            return 0
        except BaseException as error:  # An exception can't pass through C.
            raised.append(error)
            return 1

    try:
        call(lib.sl_write, keyspace, "", writer, None, None)
    finally:
        if raised:
            raise raised[0]


def buy(shop, item, count):
    def change(update):
        call(lib.sl_put, update, '["cart"]', "or_set", json.dumps(item), "")
        call(lib.sl_add, update, '["sold"]', "pn_counter", ctypes.c_int64(count))

    write(shop, change)


def carry(sender, receiver):
    """Moves all frames from one link to the other. Returns the seconds until the next call is due."""
    next_ms = ctypes.c_uint32()
    call(lib.sl_run, sender, ctypes.byref(next_ms))
    while frame := fetch(lib.sl_send, sender):
        call(lib.sl_receive, receiver, frame)
        next_ms.value = 0
    return next_ms.value / 1000


def sync(one, other, done):
    """Links two replicas until done() returns true."""
    woken = threading.Event()
    wake = Wake(lambda _context: woken.set())  # It must live as long as the links.
    with (
        handle(lib.sl_connect, lib.sl_disconnect, one, "", wake, None) as there,
        handle(lib.sl_connect, lib.sl_disconnect, other, "", wake, None) as back,
    ):
        while not done():
            woken.clear()
            woken.wait(min(carry(there, back), carry(back, there)))


def digest(keyspace):
    return fetch(lib.sl_digest, keyspace, None)


def main():
    with (
        handle(lib.sl_open, lib.sl_close, "") as phone,
        handle(lib.sl_open, lib.sl_close, "") as till,
        handle(lib.sl_keyspace_open, lib.sl_keyspace_free, phone, "shop") as on_phone,
        handle(lib.sl_keyspace_open, lib.sl_keyspace_free, till, "shop") as at_till,
    ):
        buy(on_phone, "apples", 2)
        buy(at_till, "bread", 1)
        with contextlib.suppress(TypeError):
            buy(at_till, "cheese", "many")  # The second step fails, so the cart gets no cheese.

        sync(phone, till, lambda: digest(on_phone) == digest(at_till))
        print(fetch(lib.sl_json, on_phone, "").decode())


if __name__ == "__main__":
    main()
