"""Fails if the libraries use a thread, wait, clock, socket or random number that the virtual world lacks.

usage: imports_test.py NM VIRTUAL_OBJECT... -- LIBRARY...

Such a call would run in real time, or reach a real network. Define it in this folder, or name it in HARMLESS.
"""

import re
import subprocess
import sys

OF_THE_WORLD = re.compile(
    r"""^(__)?(uv_|pthread_|thrd_|cnd_|mtx_|sem_|clock|time$|times$|timer|timespec_get|[gs]etitimer|alarm|pause$
    |gettimeofday|getrusage|.*sleep$|sched_|syscall|fork|vfork|clone|posix_spawn|wait|sigwait|sigtimedwait|sigsuspend
    |p?poll|p?select|epoll_|eventfd|inotify_|io_uring|flock|socket|connect|accept|bind$|listen|shutdown|send|recv
    |[gs]etsock|getpeername|get(addr|name)info|gethostby|getifaddrs|res_|BIO_(new_connect|new_accept|s_socket)
    |getentropy|getrandom|arc4random|s?rand|RAND_|sqlite3_(randomness|busy_timeout)|cxa_thread_atexit)
    |^_ZNK?St.*(_clock3now|condition_variable|6thread|this_thread|futex|random_device)
    |^_ZNK?4absl.*(3Now|GetCurrentTime|Mutex|CondVar|Notification|Sleep)""",
    re.VERBOSE,
)
HARMLESS = re.compile(
    r"""uv_(buf_init|strerror|ip[46]_(addr|name)|fs_.*)  # They only compute, or use a file at once.
    |uv_dl(open|sym|close)  # They load libcurl for a URL of keys, which no life has.
    |socket|send|recv|__recv_chk|getsockname|getpeername  # Only for real descriptors, which it lacks.
    |pthread_(attr_.*|atfork|sigmask|mutex_trylock)
    |pthread_once  # No fiber waits inside it.
    |_ZNSt6thread4joinEv  # g++ guesses that a future may be from std::async. No such thread starts.
    |_ZNSt18condition_variable[CD][12]Ev""",
    re.VERBOSE,
)


def symbols(nm, option, files):
    listed = subprocess.run([nm, "--portability", option, *files], check=True, capture_output=True, text=True)
    return {line.split()[0] for line in listed.stdout.splitlines() if line and not line.endswith(":")}


def uncovered(imports, defined):
    of_the_world = {name for name in imports if OF_THE_WORLD.search(name) and not HARMLESS.fullmatch(name)}
    return sorted(of_the_world - {name.removeprefix("__wrap_") for name in defined})


def main(nm, *files):
    defined = symbols(nm, "--defined-only", files[:files.index("--")])
    imports = symbols(nm, "--undefined-only", files[files.index("--") + 1:])
    starts_thread = "_ZNSt6thread15_M_start_threadESt10unique_ptrINS_6_StateESt14default_deleteIS1_EEPFvvE"
    planted = [starts_thread, "epoll_wait", "gettimeofday", "sendto", "uv_udp_init"]
    assert uncovered({*planted, "memcpy", "uv_run"}, defined) == planted, "the check is blind"
    assert "uv_run" in imports, "these aren't the libraries"
    missing = uncovered(imports, defined)
    for name in missing:
        print(f"the libraries use {name}: define it in tests/net/virtual, so that it runs in virtual time")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
