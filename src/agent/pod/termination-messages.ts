/**
 * The termination messages of containers: the file at `terminationMessagePath`, or the end of the log if a container
 * failed without a message and the pod asks for that.
 */
import { link, open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { ignoreMissing } from "#lib/errors.ts";
import type { AgentContext } from "../agent-context.ts";
import type { Runtime, RuntimeMount } from "../ports/runtime.ts";
import { makeDirectory, makeFile } from "../volumes/make-path.ts";
import type { ObservedPod, PodContainer } from "./observed-pod.ts";

/** Limits of Kubernetes: for one container, for all containers of a pod, and for a log. */
const fileBytesMax = 4_096;
const podBytesMax = 12_288;
const logBytesMax = 2_048;
const logLinesMax = 80;

/** Creates the file for the container's next start with the number `attempt`, and returns its mount. */
export async function mountTerminationMessage(
  podDirectory: string,
  container: Container,
  attempt: number,
): Promise<RuntimeMount> {
  const directory = messageDirectory(podDirectory, container.name);
  await makeDirectory(directory, 0o700);
  // The message of the previous start is kept, because the status still shows it in `lastState`.
  const kept = `${attempt - 1}`;
  for (const name of await readdir(directory)) if (name !== kept) await rm(join(directory, name));
  const source = join(directory, `${attempt}`);
  // The container may run as any user, who must be able to write the file.
  await makeFile(source, 0o666);
  return { source, target: container.terminationMessagePath, readOnly: false };
}

/** A container that starts again mounts the file of the attempt that created it. This makes that the file of `attempt`. */
export async function shareTerminationMessage(
  podDirectory: string,
  containerName: string,
  attempt: number,
  firstAttempt: string,
): Promise<void> {
  const directory = messageDirectory(podDirectory, containerName);
  await rm(join(directory, firstAttempt), { force: true });
  await link(join(directory, `${attempt}`), join(directory, firstAttempt));
}

function messageDirectory(podDirectory: string, containerName: string): string {
  return join(podDirectory, "termination-messages", containerName);
}

export class TerminationMessages {
  readonly #context: AgentContext;
  #byContainer = new Map<string, string>();

  constructor(context: AgentContext) {
    this.#context = context;
  }

  /** The termination messages, by container id. */
  get byContainer(): ReadonlyMap<string, string> {
    return this.#byContainer;
  }

  /** Reads the messages of all containers that have ended since the last call. */
  async update(pod: Pod, observed: ObservedPod): Promise<void> {
    const specs = containersOf(pod);
    const bytesMax = Math.min(fileBytesMax, Math.floor(podBytesMax / specs.length));
    const next = new Map<string, string>();
    for (const container of observed.containers.filter(({ state }) => state === "exited")) {
      const spec = specs.find(({ name }) => name === container.name);
      const known = this.#byContainer.get(container.id);
      next.set(container.id, known ?? (await this.#readMessage(pod, spec, container, bytesMax)));
    }
    this.#byContainer = next;
  }

  async #readMessage(
    pod: Pod,
    spec: Container | undefined,
    container: PodContainer,
    bytesMax: number,
  ): Promise<string> {
    const directory = messageDirectory(join(this.#context.podsDirectory, pod.metadata.uid ?? ""), container.name);
    const written = await readFileEnd(join(directory, `${container.attempt}`), bytesMax);
    if (written !== "" || container.exitCode === 0) return written;
    return spec?.terminationMessagePolicy === "FallbackToLogsOnError"
      ? readLogEnd(this.#context.runtime, container.id, logLinesMax, Math.min(bytesMax, logBytesMax))
      : "";
  }
}

async function readLogEnd(runtime: Runtime, id: string, tailLines: number, bytesMax: number): Promise<string> {
  if ((await runtime.inspect(id)) === undefined) return "";
  const options = { follow: false, tailLines, sinceMs: undefined, timestamps: false, isVerbatim: true };
  let end = Buffer.alloc(0);
  for await (const chunk of runtime.logs(id, options, new AbortController().signal))
    end = Buffer.concat([end, chunk]).subarray(-bytesMax);
  return end.toString("utf8");
}

/** Reads the last `bytesMax` bytes of a file. Returns an empty string if the file does not exist. */
async function readFileEnd(path: string, bytesMax: number): Promise<string> {
  await using file = await open(path, "r").catch(ignoreMissing);
  if (file === undefined) return "";
  const { size } = await file.stat();
  const buffer = Buffer.alloc(Math.min(size, bytesMax));
  const { bytesRead } = await file.read(buffer, 0, buffer.length, size - buffer.length);
  return buffer.toString("utf8", 0, bytesRead);
}
