"""Keeps the users of a WebRTC gateway registered while they are connected.

    gateway.py PORT sip:192.0.2.7:5060 LIFETIME [sip1:5580,sip2:5580]

A connection to PORT on loopback stands for a browser. Its first line is its address, such as sip:alice@example.org.
"""

import asyncio
import contextlib
import os
import secrets
import sys

from opensips_bin import Contact, Error, NotConfirmedError, aio

port, own_uri, lifetime = int(sys.argv[1]), sys.argv[2], int(sys.argv[3])
agents = sys.argv[4] if len(sys.argv) > 4 else None


async def serve(cluster: aio.Cluster, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    aor = (await reader.readline()).decode(errors="replace").strip()
    # Servers send calls to the gateway, which finds the browser by the user of this URI.
    contact = Contact(aor, own_uri.replace(":", f":{secrets.token_hex(8)}@", 1), expires_in=lifetime)
    try:
        # A server that has missed the contact gets it later.
        with contextlib.suppress(NotConfirmedError):
            await cluster.hold(contact)
        writer.write(f"registered {contact.uri}\n".encode())
        with contextlib.suppress(ConnectionError):
            while await reader.read(4096):
                pass
        await cluster.remove(contact)
    except Error as error:
        writer.write(f"failed: {error}\n".encode())
    except asyncio.CancelledError:
        pass  # The gateway stops, and leaving the cluster removes all its contacts.
    writer.close()


async def main() -> None:
    async with aio.connect(agents, token=os.environ.get("AGENT_TOKEN")) as cluster:
        server = await asyncio.start_server(lambda *ends: serve(cluster, *ends), "127.0.0.1", port)
        print("listening on port", server.sockets[0].getsockname()[1], flush=True)
        await server.serve_forever()


with contextlib.suppress(KeyboardInterrupt):
    asyncio.run(main())
