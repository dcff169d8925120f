/** The socket to which the tunnel sends its handshakes for a peer that must be called first. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { type Doorbell, doorbellAddress } from "#network/ports.ts";

export function createDoorbell(): Doorbell {
  let socket: Socket | undefined;
  return {
    async open(onRing) {
      if (socket === undefined) {
        const opened = createSocket("udp4").unref();
        await once(opened.bind(0, doorbellAddress), "listening");
        socket = opened.on("message", onRing).on("error", () => {});
      }
      return `${doorbellAddress}:${socket.address().port}`;
    },
    close() {
      socket?.close();
      socket = undefined;
    },
  };
}
