/**
 * Commands to the bramble that runs on this board, over a Unix socket that only root can use. The socket is in memory, and
 * gone after a reboot.
 */
import { once } from "node:events";
import { mkdir, rm } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { dirname } from "node:path";
import { text } from "node:stream/consumers";
import { messageOf } from "#lib/errors.ts";
import { readHalfOpen } from "./read-half-open.ts";

const socketPath = "/run/bramble/commands.sock";
const commandBytesMax = 100;

/** The command handlers, by name. A handler's error message is shown to the user. */
export type LocalCommands = Readonly<Record<string, () => Promise<void>>>;

/** Serves commands on the Unix socket until `signal` aborts. Rejects if the socket cannot be created. */
export async function serveLocalCommands(
  commands: LocalCommands,
  signal: AbortSignal,
  path = socketPath,
): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  // A killed process leaves its socket behind.
  await rm(path, { force: true });
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    runRequestedCommand(commands, socket).then(
      (problem) => socket.end(problem),
      () => socket.destroy(),
    );
  });
  // Only the owner may write to the socket, and thus connect to it.
  server.listen({ path, readableAll: false, writableAll: false });
  await once(server, "listening", { signal });
  await once(signal, "abort");
  server.close();
}

/** Runs the command named on the socket. Returns its error message, or an empty string on success. */
async function runRequestedCommand(commands: LocalCommands, socket: Socket): Promise<string> {
  let name = "";
  for await (const chunk of readHalfOpen(socket)) if (name.length < commandBytesMax) name += String(chunk);
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined) return "the running bramble is of another version, which does not know this command";
  try {
    await command();
    return "";
  } catch (error) {
    return messageOf(error);
  }
}

/** Sends a command to the local bramble. Returns false if none runs, and rejects if the command fails. */
export async function sendLocalCommand(name: string, path = socketPath): Promise<boolean> {
  const socket = connect({ path, allowHalfOpen: true });
  try {
    await once(socket, "connect");
  } catch (error) {
    if (error instanceof Error && "code" in error && ["ENOENT", "ECONNREFUSED"].includes(String(error.code)))
      return false;
    throw error;
  }
  socket.end(name);
  const problem = await text(socket);
  if (problem !== "") throw new Error(problem);
  return true;
}

/** Whether bramble runs here. Sends an unknown command, which every running release answers with an error. */
export function isBrambleRunning(): Promise<boolean> {
  return sendLocalCommand("ping").catch(() => true);
}
