"""Runs two Patroni members with PostgreSQL on the etcd API at HOST:PORT, and kills the primary. Prints `ok ...` for each check."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time

import psycopg2

TIMEOUT_S = 180


def reserve_address(stack):
    reservation = stack.enter_context(socket.socket())
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    return f"127.0.0.1:{reservation.getsockname()[1]}"


class Member:
    def __init__(self, stack, directory, name):
        self.address, api, self.data = reserve_address(stack), reserve_address(stack), os.path.join(directory, name)
        with open(f"{self.data}.yml", "w") as file:
            json.dump({
                "scope": "test", "name": name, "etcd3": {"host": sys.argv[1]}, "restapi": {"listen": api, "connect_address": api}, "watchdog": {"mode": "off"},
                "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}, "initdb": ["no-sync", "no-locale"]},
                "postgresql": {
                    "listen": self.address, "connect_address": self.address, "data_dir": self.data, "pgpass": f"{self.data}.pgpass",
                    "parameters": {"unix_socket_directories": directory}, "basebackup": {"checkpoint": "fast"},
                    "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                },
            }, file)
        stack.callback(self.kill)
        self.start()

    def start(self):
        self.process = subprocess.Popen([sys.executable, "-m", "patroni", f"{self.data}.yml"], stdout=sys.stderr)

    def kill(self):
        """As a crash of the machine: the leader's lease is left to expire."""
        self.process.kill()
        self.process.wait()
        path = os.path.join(self.data, "postmaster.pid")
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path) as file:
            os.kill(int(file.readline()), signal.SIGQUIT)

    def expect(self, what, statement, expected):
        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline:
            with contextlib.suppress(psycopg2.Error), contextlib.closing(psycopg2.connect(f"postgresql://postgres@{self.address}")) as connection:
                connection.autocommit, cursor = True, connection.cursor()
                cursor.execute(statement)
                if cursor.fetchone() == expected:
                    return print("ok", what)
            time.sleep(0.5)
        raise SystemExit(f"timed out waiting until {what}")


with contextlib.ExitStack() as stack:
    directory = stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
    first = Member(stack, directory, "first")
    first.expect("the first member takes writes", "CREATE TABLE t (n int); INSERT INTO t VALUES (1) RETURNING n", (1,))
    second = Member(stack, directory, "second")
    second.expect("the second follows it", "SELECT sum(n), pg_is_in_recovery() FROM t", (1, True))
    first.kill()
    second.expect("the second is promoted", "INSERT INTO t SELECT n + 1 FROM t RETURNING n", (2,))
    first.start()
    first.expect("the first returns as a replica", "SELECT pg_is_in_recovery()", (True,))
