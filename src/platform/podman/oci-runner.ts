/** Runs one command in a container with its OCI runtime, through the script of Podman's unit (`on-demand-script.ts`). */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { z } from "zod";
import type { ExecSettings } from "#agent/ports/runtime.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import { readKernelFile } from "../host/measurements/kernel-text.ts";
import type { OciContainer } from "./oci-container.ts";

export interface OciCommand extends Omit<ExecSettings, "user"> {
  readonly command: readonly string[];
  /** Counts from the start of the command's process. */
  readonly timeoutMs: number;
}

export type OciOutcome =
  | { readonly type: "exited"; readonly exitCode: number; readonly output: string }
  | { readonly type: "timedOut" }
  /** The runtime has not started the command. */
  | { readonly type: "refused"; readonly reason: string }
  /** Nothing listens at the socket, because the service's script starts no runner. */
  | { readonly type: "noRunner" };

const startMsMax = 10_000;
const startedLine = "started\n";

/** crun mounts itself on a new file in this directory, or else in /tmp, which is on the disk. Here it fails, and uses memory. */
const noCrunFile = "_LIBCONTAINER_STATEDIR=/dev/null";

/** Never rejects. The files of the request lie beside `socketPath`, in memory. */
export async function runInOciContainer(
  socketPath: string,
  container: OciContainer,
  command: OciCommand,
): Promise<OciOutcome> {
  const { id, pid, runtime, flags, variables } = container;
  let directory: string | undefined;
  try {
    directory = await mkdtemp(`${socketPath}-`);
    const processFile = join(directory, "process.json");
    const pidFile = join(directory, "pid");
    await writeFile(processFile, await describeProcess(container, command));
    const words = [
      // The command would otherwise inherit the unit's protection from the OOM killer.
      ...["choom", "-n", readKernelFile(`/proc/${pid}/oom_score_adj`).trim(), "--"],
      ...["env", "-i", ...variables, noCrunFile],
      ...[runtime, ...flags, "exec", "--detach", "--pid-file", pidFile, "--process", processFile, id],
    ];
    return await askRunner(socketPath, [pidFile, ...words], command.timeoutMs);
  } catch (thrown) {
    return { type: "refused", reason: messageOf(thrown) };
  } finally {
    if (directory !== undefined) await rm(directory, { recursive: true, force: true }).catch(() => {});
  }
}

const configSchema = z.object({ process: z.looseObject({ cwd: z.string(), env: z.array(z.string()).default([]) }) });

/** The container's first process with another command: the same user, groups, capabilities, limits and AppArmor profile. */
async function describeProcess({ bundle }: OciContainer, { command, workingDir, env = [] }: OciCommand) {
  const text = await readFile(join(bundle, "config.json"), "utf8");
  const { process: first } = configSchema.parse(JSON.parse(text, keepLargeNumbers));
  return JSON.stringify({
    ...first,
    args: command,
    terminal: false,
    cwd: workingDir ?? first.cwd,
    env: [...first.env, ...env],
  });
}

/** The kernel's value for no limit is too large for a JavaScript number. */
function keepLargeNumbers(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const isRounded = typeof value === "number" && value > Number.MAX_SAFE_INTEGER;
  return isRounded ? rawJson(context?.source ?? String(value)) : value;
}

/** A value that `JSON.stringify` writes as `text`. TypeScript lacks `JSON.rawJSON`. */
export function rawJson(text: string): unknown {
  return (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON(text);
}

/** Sends the request, and a further byte that kills the process if it takes too long. */
function askRunner(socketPath: string, words: readonly string[], timeoutMs: number): Promise<OciOutcome> {
  return new Promise((resolve, reject) => {
    const socket = connect(socketPath).setEncoding("utf8");
    const giveUp = (outcome: OciOutcome) => {
      socket.end("!");
      resolve(outcome);
    };
    let timer = setTimeout(giveUp, startMsMax, { type: "refused", reason: "it does not answer" });
    let answer = "";
    socket.on("data", (part: string) => {
      if (answer === "") {
        clearTimeout(timer);
        timer = setTimeout(giveUp, timeoutMs, { type: "timedOut" });
      }
      answer += part;
    });
    socket.on("error", (error) => {
      if (hasErrorCode(error, "ENOENT") || hasErrorCode(error, "ECONNREFUSED")) resolve({ type: "noRunner" });
      else reject(error);
    });
    socket.on("close", () => {
      clearTimeout(timer);
      resolve(parseAnswer(answer));
    });
    socket.write(`${words.join("\0")}\n`);
  });
}

function parseAnswer(answer: string): OciOutcome {
  const hasStarted = answer.startsWith(startedLine);
  const [, status, output = ""] = /^(\d+)\n(.*)$/s.exec(answer.slice(hasStarted ? startedLine.length : 0)) ?? [];
  if (status === undefined) return { type: "refused", reason: "it has ended without an answer" };
  if (!hasStarted) return { type: "refused", reason: output.trim() };
  // See wait(2). A shell gives the same code to a process that a signal has ended.
  const signal = Number(status) & 0x7f;
  return { type: "exited", exitCode: signal === 0 ? Number(status) >> 8 : 128 + signal, output };
}
