/** Sends one query to a name server over UDP. */
import { createSocket } from "node:dgram";
import { type DecodedPacket, encode, RECURSION_DESIRED, type RecordType } from "dns-packet";
import { type NameServerAddress, readPacket } from "./zone-primary.ts";

/** Sends a DNS query and returns the answer; undefined after an error or `timeoutMs`. */
export function askNameServer(
  { address, port }: NameServerAddress,
  name: string,
  type: RecordType,
  timeoutMs: number,
): Promise<DecodedPacket | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(address.includes(":") ? "udp6" : "udp4");
    const settle = (answer: DecodedPacket | undefined) => {
      clearTimeout(timer);
      socket.removeAllListeners("message").close();
      resolve(answer);
    };
    const timer = setTimeout(settle, timeoutMs, undefined);
    socket.once("error", () => settle(undefined));
    socket.once("message", (bytes) => settle(readPacket(bytes)));
    // Connect the socket, so that no other host can answer and a closed port gives an error.
    socket.connect(port, address, (error?: Error) => {
      // An unreachable address, such as that of a bridge that is not up yet, causes no `error` event.
      if (error !== undefined) return settle(undefined);
      socket.send(encode({ type: "query", id: 1, flags: RECURSION_DESIRED, questions: [{ name, type }] }));
    });
  });
}
