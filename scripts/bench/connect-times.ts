/** Connects so many times, one after the other, and prints how long each took, in ms: connect-times.ts ADDRESS PORT TIMES. */
import { once } from "node:events";
import { connect } from "node:net";
import { readArguments } from "../script-arguments.ts";

const [host = "", port = "", times = ""] = readArguments(import.meta.filename, 3, {}).positionals;
/** Code that runs for the first time is slow. */
const uncounted = 200;
const took: number[] = [];
for (let turn = -uncounted; turn < Number(times); turn += 1) {
  const beganMs = performance.now();
  const socket = connect({ host, port: Number(port) });
  await once(socket, "connect");
  if (turn >= 0) took.push(performance.now() - beganMs);
  // Leaves no port waiting.
  socket.resetAndDestroy();
}
console.log(JSON.stringify(took));
