/**
 * A small Node program that opens connections on request, and passes each socket to its parent unread, because a server
 * may send first. It is a string because it runs in another process. Its test runs it.
 */
import { isSingleExecutable } from "../embedded-files.ts";

/** The argument that makes the single executable, which has no `-e` option, run the program below. */
export const diallerWord = "dial-in-pod";

export const diallerProgram = `
const { connect } = require("node:net");
process.on("message", ({ id, hosts, port, timeoutMs }) => {
  const attempt = (at, reason) => {
    if (at === hosts.length) return process.send({ id, reason });
    const socket = connect({ host: hosts[at], port, allowHalfOpen: true });
    socket.pause();
    const timer = setTimeout(() => socket.destroy(new Error("no answer within " + timeoutMs + " ms")), timeoutMs);
    socket.once("error", (error) => {
      clearTimeout(timer);
      attempt(at + 1, reason ?? error.message);
    });
    socket.once("connect", () => {
      clearTimeout(timer);
      socket.removeAllListeners("error").on("error", () => {});
      process.send({ id }, socket);
    });
  };
  attempt(0, undefined);
});
process.on("disconnect", () => process.exit());
`;

/** The command line that starts the dialler program. */
export const diallerCommand: readonly string[] = isSingleExecutable
  ? [process.execPath, diallerWord]
  : [process.execPath, "-e", diallerProgram];
