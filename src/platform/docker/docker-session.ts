/** Interactive sessions with containers, over the engine's hijacked connections. */

import { Duplex } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import type Dockerode from "dockerode";
import type { Exec } from "dockerode";
import type { RuntimeSession, RuntimeSessionOptions } from "../../agent/ports/runtime.ts";
import { assert } from "../../lib/assert.ts";
import { doublingMs } from "../../lib/backoff.ts";
import { demultiplex, type EngineFrame } from "./demultiplex.ts";
import { dial } from "./dial.ts";
import { statusOf } from "./docker-errors.ts";
import type { ExecStarts } from "./exec-starts.ts";

/**
 * The engine leaves a session at these keys. Its own choice, Ctrl-P and Ctrl-Q, would hold back every Ctrl-P of a shell.
 */
const detachKeys = "ctrl-^,ctrl-_,ctrl-^";
const pollDelays = { delayMsMin: 10, delayMsMax: 500 };
const beginningMsMax = 30_000;

/** A command in the container `id`, which runs. */
export async function openExec(
  starts: ExecStarts,
  id: string,
  command: readonly string[],
  { stdin, stdout, stderr, tty }: RuntimeSessionOptions,
): Promise<RuntimeSession> {
  const exec = await starts.create(id, {
    Cmd: [...command],
    AttachStdin: stdin,
    AttachStdout: stdout,
    AttachStderr: stderr && !tty,
    Tty: tty,
    DetachKeys: detachKeys,
  });
  const socket = await exec.start({ hijack: true, stdin: true, Tty: tty });
  let isClosed = false;
  return {
    ...talk(socket, tty),
    resize: (columns, rows) => resizing(tty, () => exec.resize({ w: columns, h: rows })),
    async exitCode() {
      // A command may close its output long before it ends.
      for (let attempt = 0; ; attempt += 1) {
        const { Running: isRunning, ExitCode: code } = await exec.inspect();
        if (!isRunning || isClosed) return code ?? -1;
        await pause(doublingMs(pollDelays, attempt));
      }
    },
    async close() {
      isClosed = true;
      socket.destroy();
      await endExec(exec);
    },
  };
}

/** The first process of the container `id`, which runs. */
export async function attach(
  docker: Dockerode,
  id: string,
  { stdin, stdout, stderr, tty }: RuntimeSessionOptions,
): Promise<RuntimeSession> {
  const container = docker.getContainer(id);
  const options = { stream: true, stdin, stdout, stderr: stderr && !tty, detachKeys };
  // Avoids `container.attach`: it also sends the options as a body, which Podman forwards to the container's input.
  const request = { path: `/containers/${id}/attach?`, method: "POST", hijack: true, isStream: true };
  const socket = duplex(await dial(docker, { ...request, statusCodes: { 200: true }, options, file: Buffer.alloc(0) }));
  return {
    ...talk(socket, tty),
    resize: (columns, rows) => resizing(tty, () => container.resize({ w: columns, h: rows })),
    exitCode: async () => (await container.inspect()).State.ExitCode,
    async close() {
      socket.destroy();
    },
  };
}

function duplex(socket: unknown): Duplex {
  assert(socket instanceof Duplex, "a hijacked connection goes both ways");
  return socket;
}

function talk(socket: Duplex, tty: boolean): Pick<RuntimeSession, "output" | "write" | "endInput"> {
  // Writing after the process has ended fails, and the writer gets the error.
  socket.on("error", () => {});
  const chunks = bytesOf(socket);
  return {
    output: tty ? plain(chunks) : demultiplex(chunks),
    write: (bytes) =>
      new Promise((resolve, reject) => {
        socket.write(bytes, (error) => (error ? reject(error) : resolve()));
      }),
    endInput: () => socket.end(),
  };
}

async function* bytesOf(socket: Duplex): AsyncGenerator<Uint8Array> {
  for await (const chunk of socket) yield typeof chunk === "string" ? Buffer.from(chunk) : chunk;
}

async function* plain(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<EngineFrame> {
  for await (const bytes of chunks) yield { channel: 1, bytes };
}

/** A process that has ended meanwhile has no terminal any more. */
async function resizing(tty: boolean, resize: () => Promise<unknown>): Promise<void> {
  if (!tty) return;
  try {
    await resize();
  } catch (thrown) {
    if (statusOf(thrown) === undefined) throw thrown;
  }
}

/** Kills a command that still runs, for the engine does not; one that only begins, as soon as it has begun. */
export async function endExec(exec: Exec): Promise<void> {
  for (let waitedMs = 0; waitedMs < beginningMsMax; waitedMs += pollDelays.delayMsMax) {
    const { Running: isRunning, Pid: pid, ExitCode: code, CanRemove: isRemovable } = await exec.inspect();
    if (isRunning && pid > 0) return killGroup(pid);
    // Before a command begins, Docker gives it no exit code, and Podman gives it 0.
    const isYetToBegin = code === null || (code === 0 && pid === 0 && !isRemovable);
    if (!isYetToBegin) return;
    await pause(pollDelays.delayMsMax);
  }
}

/** A command is the leader of a session and a group of its own (runc sees to that): its children go with it. */
function killGroup(pid: number): void {
  for (const target of [-pid, pid]) {
    try {
      process.kill(target, "SIGKILL");
    } catch {
      // Ended by itself.
    }
  }
}
