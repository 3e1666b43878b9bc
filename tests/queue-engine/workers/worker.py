"""The queue engine's worker, on asyncio."""

import asyncio
import os
import signal
import sys

SILENCE = 15


async def serve():
    reader, writer = await asyncio.wait_for(asyncio.open_connection("engine", 7000), SILENCE)
    try:
        writer.write(f"{os.environ['EVENKEEL_EXECUTOR_ID']}\n".encode())
        while line := await asyncio.wait_for(reader.readline(), SILENCE):
            for factor in (1, 2, 3):
                await asyncio.sleep(1)
                writer.write(f"{factor * int(line)}\n".encode())
            writer.write(b"end\n")
            await writer.drain()
    finally:
        writer.close()


def stop():
    print("stopping at SIGTERM", flush=True)
    os._exit(0)


async def main():
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop)
    while True:
        try:
            await serve()
        except (OSError, TimeoutError) as error:
            print(f"connecting again: {error!r}", file=sys.stderr)
        await asyncio.sleep(1)


asyncio.run(main())
