"""Operations that wait for ever. A comment marks the line that the helper must report for each, if any."""

import asyncio
import socket
import threading

import faultline

PAIRS = []


def silent():
    PAIRS.append(socket.socketpair())
    return PAIRS[-1][0]


async def receive():
    reader, _writer = await asyncio.open_connection(sock=silent())
    await reader.readline()  # coroutine task


class Waits(faultline.Operations):
    def connect(self, cluster):
        print("half a line", end="")

    def driver(self, key):
        silent().makefile().readline()  # driver

    def native(self, key):
        silent().recv(1)  # native

    async def coroutine(self, key):
        await receive()

    async def task(self, key):
        await asyncio.create_task(receive())

    async def two_tasks(self, key):
        await asyncio.gather(receive(), receive())

    async def timer(self, key):
        await asyncio.sleep(600)

    def other_thread(self, key):
        thread = threading.Thread(target=self.driver, args=[key])
        thread.start()
        thread.join()


faultline.serve(Waits())
