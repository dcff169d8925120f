/**
 * Sandboxes without a container. Mounts hold their namespaces and shared memory, which Podman's containers join by path.
 * A file on the disk has their labels. A reboot removes the mounts, so the sandbox has then ended, as a container would have.
 */
import { randomBytes } from "node:crypto";
import { existsSync, statfsSync } from "node:fs";
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import type { RuntimeContainer, RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { kernelDate } from "#lib/dates.ts";
import { hasErrorCode, ignoreMissing, messageOf, OperationalError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { runInShell } from "../host/command-shell.ts";
import { CommandError, commandSucceeds } from "../host/run-command.ts";
import { boardMounts } from "../host/volumes/board-mounts.ts";
import { writeWhole } from "../host/write-durably.ts";
import type { JoinedContainer } from "./podman-container.ts";

const recordSchema = z.object({
  name: z.string(),
  labels: z.record(z.string(), z.string()),
  hostname: z.string(),
  createdAtMs: z.number().transform(kernelDate),
  hasOwnNetwork: z.boolean(),
  sysctls: z.record(z.string(), z.string()),
});
type SandboxRecord = z.infer<typeof recordSchema>;

/** These errors of a read are not caused by its file. */
const shortageCodes = ["EMFILE", "ENFILE", "ENOMEM"];
const idPattern = /^sandbox-[0-9a-f]{32}$/;
/** The type of the file system of namespaces, in statfs(2). */
const namespaceFileSystem = 0x6e736673;

/**
 * Runs in the new namespaces, with the sandbox's directory and its kernel parameters as arguments. The shared memory is like
 * that of Podman's containers. The network namespace is mounted last, since that mount marks the sandbox as running.
 */
const startScript = `cd "$0"
for parameter; do echo "\${parameter#*=}" >"/proc/sys/\${parameter%%=*}"; done
ip link set lo up
mount -t tmpfs -o mode=1777,size=64000k,nosuid,nodev,noexec shm shm
exec mount --no-canonicalize --bind /proc/self/ns/net "$0/net"`;

export interface SandboxPlaces {
  /** The directory of the records, which outlasts a reboot. */
  readonly records: () => Promise<string>;
  /** The directory of the mounts. */
  readonly mounts: () => string;
}

export function isBareSandbox(id: string): boolean {
  return idPattern.test(id);
}

/** Omits the id, which differs at each attempt: every distinct message is written to the voters' disks. */
function creationError(id: string, cause: unknown): OperationalError {
  const reason = (cause instanceof CommandError && cause.stderr) || messageOf(cause);
  return new OperationalError(`cannot create the pod's sandbox: ${reason.replaceAll(id, "…")}`, { cause });
}

export class BareSandboxes {
  readonly #places: SandboxPlaces;
  /** A record never changes, but other processes may add and remove some. */
  readonly #records = new Map<string, SandboxRecord>();
  readonly #onDamage: ((damage: string) => void) | undefined;
  readonly #damaged = new Set<string>();
  #isPermitted = false;

  /** With `onDamage`, a sandbox with a damaged record is removed and reported. Without it, it is only left out. */
  constructor(places: SandboxPlaces, onDamage?: (damage: string) => void) {
    this.#onDamage = onDamage;
    this.#places = places;
  }

  /** False if this process may not create the namespaces, because its unit forbids that. */
  async isPermitted(): Promise<boolean> {
    this.#isPermitted ||= await commandSucceeds(runInShell, ["unshare", "--ipc", "true"]);
    return this.#isPermitted;
  }

  /** Returns the id of the new sandbox, or of the one that has the name already. `sysctls` are those of its own network. */
  async create(
    spec: Pick<RuntimeContainerSpec, "name" | "labels" | "network">,
    hostname: string,
    sysctls: SandboxRecord["sysctls"],
  ): Promise<string> {
    const { name, labels, network } = spec;
    for (const [id, record] of await this.#readRecords()) if (record.name === name) return id;
    const id = `sandbox-${randomBytes(16).toString("hex")}`;
    const record = {
      name,
      labels,
      hostname,
      createdAtMs: kernelDate(Date.now()),
      hasOwnNetwork: network === "own",
      sysctls,
    };
    const directory = await this.#places.records();
    await mkdir(directory, { recursive: true });
    try {
      // Podman flushes the disk when it creates the first container. Until then, the sandbox may as well be lost.
      await writeWhole(join(directory, id), JSON.stringify(record));
    } catch (cause) {
      throw creationError(id, cause);
    }
    return id;
  }

  async start(id: string): Promise<void> {
    const record = await this.#readRecord(id);
    if (record === undefined) throw new Error("the sandbox was removed before its start");
    if (this.isRunning(id)) return;
    try {
      await this.#mount(id, record);
    } catch (cause) {
      throw creationError(id, cause);
    }
  }

  async #mount(id: string, record: SandboxRecord): Promise<void> {
    // Removes what an interrupted start has left.
    await this.stop(id);
    const directory = this.#directory(id);
    await mkdir(join(directory, "shm"), { recursive: true, mode: 0o700 });
    for (const file of ["ipc", "net"]) await writeFile(join(directory, file), "");
    const namespaces = [`--ipc=${directory}/ipc`, ...(record.hasOwnNetwork ? ["--net"] : [])];
    const parameters = Object.entries(record.sysctls).map(([key, value]) => `${key.replaceAll(".", "/")}=${value}`);
    await runInShell(["unshare", ...namespaces, "sh", "-ec", startScript, directory, ...parameters]);
  }

  /** Containers that have joined the namespaces keep them. */
  async stop(id: string): Promise<void> {
    await boardMounts.unmountBelow(this.#directory(id));
    await rm(this.#directory(id), { recursive: true, force: true });
  }

  async remove(id: string): Promise<void> {
    await this.stop(id);
    await rm(join(await this.#places.records(), id), { recursive: true, force: true });
    this.#records.delete(id);
  }

  isRunning(id: string): boolean {
    const path = join(this.#directory(id), "net");
    return existsSync(path) && statfsSync(path).type === namespaceFileSystem;
  }

  async inspect(id: string): Promise<JoinedContainer | undefined> {
    const record = await this.#readRecord(id);
    return record && this.#describe(id, record);
  }

  /** Sandboxes with the label `label`, or with `label=value`. */
  async list(label: string): Promise<readonly RuntimeContainer[]> {
    const [key = "", value] = label.split(/=(.*)/s);
    return [...(await this.#readRecords())]
      .filter(([, { labels }]) => Object.hasOwn(labels, key) && labels[key] === (value ?? labels[key]))
      .map(([id, record]) => this.#describe(id, record));
  }

  #describe(id: string, { labels, hostname, createdAtMs }: SandboxRecord): JoinedContainer {
    const directory = this.#directory(id);
    return {
      id,
      labels,
      state: this.isRunning(id) ? "running" : "exited",
      pid: 0,
      networkPath: join(directory, "net"),
      exitCode: 0,
      outOfMemory: false,
      error: "",
      imageId: "",
      createdAtMs,
      startedAtMs: createdAtMs,
      finishedAtMs: undefined,
      hostname,
      directory,
      namespaces: directory,
    };
  }

  #directory(id: string): string {
    return join(this.#places.mounts(), id);
  }

  async #readRecords(): Promise<ReadonlyMap<string, SandboxRecord>> {
    const names = (await readdir(await this.#places.records()).catch(ignoreMissing)) ?? [];
    const records = new Map<string, SandboxRecord>();
    for (const id of names.filter(isBareSandbox)) {
      const record = this.#records.get(id) ?? (await this.#readRecord(id));
      if (record !== undefined) records.set(id, record);
    }
    return records;
  }

  /** A damaged record counts as a lost sandbox, unless it was read before: its pod starts again in a new one. */
  async #readRecord(id: string): Promise<SandboxRecord | undefined> {
    const text = await readRecordText(join(await this.#places.records(), id));
    if (text === undefined) {
      this.#records.delete(id);
      return undefined;
    }
    const record = jsonAs(recordSchema, text) ?? this.#records.get(id);
    if (record === undefined) await this.#removeDamaged(id);
    else this.#records.set(id, record);
    return record;
  }

  /** Tries once, and never rejects, because the caller may work for another pod. */
  async #removeDamaged(id: string): Promise<void> {
    if (this.#onDamage === undefined || this.#damaged.has(id)) return;
    this.#damaged.add(id);
    const failure = await this.remove(id).then(
      () => "",
      (thrown: unknown) => ` and cannot be removed (${messageOf(thrown)})`,
    );
    this.#onDamage(
      `the record of ${id} was damaged${failure}, so its pod needed a new sandbox (see dmesg for disk errors)`,
    );
  }
}

/** Returns undefined if the file is missing, and an empty text if it is unreadable. */
async function readRecordText(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8").catch(ignoreMissing);
  } catch (thrown) {
    if (shortageCodes.some((code) => hasErrorCode(thrown, code))) throw thrown;
    return "";
  }
}
