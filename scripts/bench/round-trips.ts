/**
 * Sends 64 bytes back and forth over one connection, and prints how long each exchange took, in ms:
 *
 *   round-trips.ts serve PORT              prints "ready"; ends with its standard input
 *   round-trips.ts ADDRESS PORT SECONDS
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { readArguments } from "../script-arguments.ts";

const [host = "", port = "", seconds = ""] = readArguments(
  import.meta.filename,
  process.argv[2] === "serve" ? 2 : 3,
  {},
).positionals;
const warmUpMs = 300;

if (host === "serve") {
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => {});
    socket.pipe(socket);
  });
  server.listen(Number(port), "0.0.0.0", () => console.log("ready"));
  process.stdin.resume().on("end", () => process.exit());
} else {
  const socket = connect({ host, port: Number(port), noDelay: true });
  await once(socket, "connect");
  const took: number[] = [];
  const beganMs = performance.now();
  for (;;) {
    const sentMs = performance.now();
    if (sentMs > beganMs + warmUpMs + Number(seconds) * 1_000) break;
    socket.write(Buffer.alloc(64));
    for (let left = 64; left > 0;) {
      const [chunk]: Buffer[] = await once(socket, "data");
      left -= chunk?.length ?? 0;
    }
    if (sentMs > beganMs + warmUpMs) took.push(performance.now() - sentMs);
  }
  socket.destroy();
  console.log(JSON.stringify(took));
}
