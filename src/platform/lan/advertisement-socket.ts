/** UDP messages with which the boards of a LAN announce the Service addresses that they hold. */

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { z } from "zod";
import { lanAdvertisementPort } from "#api/services/kept-ports.ts";
import { messageOf, OperationalError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { Advertisement, Advertisements } from "#network/lan-addresses/ports.ts";

const termMax = 2 ** 31;

const messageSchema = z.object({ holds: z.record(z.ipv4(), z.int().positive().max(termMax)) });

/** Opens the UDP socket, and passes each announcement with its sender to `hear`. Rejects if the port is in use. */
export async function openAdvertisements(
  hear: (from: string, advertisement: Advertisement) => void,
): Promise<Advertisements> {
  const socket = createSocket("udp4");
  socket.bind(lanAdvertisementPort);
  try {
    await once(socket, "listening");
  } catch (cause) {
    socket.close();
    throw new OperationalError(`cannot use UDP port ${lanAdvertisementPort}: ${messageOf(cause)}`, { cause });
  }
  socket.on("error", () => {});
  socket.on("message", (packet, { address }) => {
    const message = jsonAs(messageSchema, packet.toString());
    if (message !== undefined) hear(address, message.holds);
  });
  return {
    // Ignore send errors: they are the same as packet loss.
    send: (to, holds) => socket.send(JSON.stringify({ holds }), lanAdvertisementPort, to, () => {}),
    close: () => socket.close(),
  };
}
