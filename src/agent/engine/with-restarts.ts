/**
 * Lets an ended container start again, and shows each of its runs as a container with its own id, labels and log. An engine
 * can neither change labels nor remember an earlier run, so a file in the pod's directory has both.
 */
import { sameJson } from "#lib/same-json.ts";
import { label } from "../pod/observed-pod.ts";
import {
  asideSuffix,
  engineIdOf,
  type Runtime,
  type RuntimeContainer,
  type RuntimeContainerSpec,
  runSeparator,
} from "../ports/runtime.ts";
import { type Restart, type RestartRecords, toRecordedRun } from "./restart-records.ts";

/** Wraps an engine so that it understands `RuntimeContainerSpec.continues`. Other containers pass unchanged. */
export function withRestarts(engine: Runtime, records: RestartRecords): Runtime {
  const listRuns = (container: RuntimeContainer | undefined) =>
    container === undefined ? [] : splitIntoRuns(container, records.get(container.id));

  async function findRun(id: string): Promise<RuntimeContainer | undefined> {
    const container = await engine.inspect(engineIdOf(id));
    await records.refresh();
    return listRuns(container).find((run) => run.id === id);
  }

  /** Whether another run has followed the one with this id, or is about to. */
  const isEarlier = (id: string) => (records.get(engineIdOf(id))?.id ?? id) !== id;

  async function prepareRun(endedId: string, labels: RuntimeContainerSpec["labels"]): Promise<string> {
    const engineId = engineIdOf(endedId);
    const latest = listRuns(await engine.inspect(engineId)).at(-1);
    if (latest?.id !== endedId) throw new Error("the container was removed from the engine");
    // Somebody has started it by hand just now.
    if (latest.state === "running") return endedId;
    // After a failed start, the log is aside already.
    if (!isEarlier(endedId)) await engine.setLogAside(engineId);
    const id = `${engineId}${runSeparator}${labels[label.attempt]}`;
    const showsEarlier = labels[label.role] !== "sandbox";
    const restart = { id, labels: { ...latest.labels, ...labels }, earlier: toRecordedRun(latest), showsEarlier };
    if (!sameJson(restart, records.get(engineId))) await records.set(engineId, restart);
    return id;
  }

  async function remove(id: string): Promise<void> {
    const engineId = engineIdOf(id);
    const restart = records.get(engineId);
    if (restart === undefined) return engine.remove(engineId);
    const latest = listRuns(await engine.inspect(engineId)).at(-1);
    if (latest === undefined || latest.id === id) {
      await engine.remove(engineId);
      records.delete(engineId);
    } else if (id === restart.earlier.id) await records.set(engineId, { ...restart, showsEarlier: false });
  }

  const { isUnchanged } = engine;
  const toEngineNamespace = (namespace: RuntimeContainerSpec["network"]) =>
    typeof namespace === "string" ? namespace : { sandbox: engineIdOf(namespace.sandbox) };

  return {
    engine: engine.engine,
    version: () => engine.version(),
    ping: (signal) => engine.ping(signal),
    revive: (silentMs) => engine.revive(silentMs),
    limitsMemory: () => engine.limitsMemory(),
    keepsContainers: () => engine.keepsContainers(),
    limitTogether: (...given) => engine.limitTogether(...given),
    removeGroup: (group) => engine.removeGroup(group),
    image: (reference) => engine.image(reference),
    pull: (...given) => engine.pull(...given),
    mountsImages: () => engine.mountsImages(),
    images: () => engine.images(),
    removeImage: (image) => engine.removeImage(image),
    imageSpace: () => engine.imageSpace(),
    load: (archive) => engine.load(archive),

    async list(selector) {
      const containers = await engine.list(selector);
      await records.refresh();
      return containers.flatMap(listRuns);
    },
    inspect: findRun,
    ...(isUnchanged && { isUnchanged: (run) => isUnchanged({ ...run, id: engineIdOf(run.id) }) }),
    create({ continues, ...spec }) {
      if (continues !== undefined) return prepareRun(continues, spec.labels);
      const { network, ipc, pid } = spec;
      return engine.create({
        ...spec,
        network: toEngineNamespace(network),
        ipc: toEngineNamespace(ipc),
        pid: toEngineNamespace(pid),
      });
    },
    start: (id) => engine.start(engineIdOf(id)),
    setLogAside: (id) => engine.setLogAside(engineIdOf(id)),
    resize: (id, resources) => engine.resize(engineIdOf(id), resources),
    stop: (id, graceSeconds) => engine.stop(engineIdOf(id), graceSeconds),
    pause: (id) => engine.pause(engineIdOf(id)),
    resume: (id) => engine.resume(engineIdOf(id)),
    remove,
    exec: (id, ...given) => engine.exec(engineIdOf(id), ...given),
    openExec: (id, ...given) => engine.openExec(engineIdOf(id), ...given),
    attach: (id, options) => engine.attach(engineIdOf(id), options),
    logs: (id, options, signal) =>
      engine.logs(engineIdOf(id), isEarlier(id) ? { ...options, isAside: true } : options, signal),
    usage: (id) => engine.usage(engineIdOf(id)),
    files: (id, ...given) => engine.files(engineIdOf(id), ...given),
    async diskUse(ids) {
      const uses = await engine.diskUse(ids && [...new Set(ids.map(engineIdOf))]);
      // The files count once, for the latest run.
      return new Map(Array.from(uses, ([id, use]) => [records.get(id)?.id ?? id, use]));
    },
    events: (selector, onOpen, onChange, signal) =>
      engine.events(
        selector,
        onOpen,
        (change) => {
          const restart = records.get(change.id);
          if (restart !== undefined) onChange({ ...change, id: restart.earlier.id, hasStarted: false });
          onChange({ ...change, id: restart?.id ?? change.id });
        },
        signal,
      ),
  };
}

/** Returns the runs of a container that can be seen, the latest one last. Pure. */
function splitIntoRuns(container: RuntimeContainer, restart: Restart | undefined): readonly RuntimeContainer[] {
  if (restart === undefined) return [container];
  const { state, startedAtMs, finishedAtMs, logFile, imageId, createdAtMs } = container;
  const earlier: RuntimeContainer = {
    ...restart.earlier,
    startedAtMs: restart.earlier.startedAtMs,
    finishedAtMs: restart.earlier.finishedAtMs,
    state: "exited",
    pid: 0,
    imageId,
    createdAtMs,
    ...(logFile !== undefined && { logFile: `${logFile}${asideSuffix}` }),
  };
  // The record is written before the start, which may have failed or been interrupted. A sandbox shows no earlier run, so
  // its runs get new ids even if it is bare, and always has the same start time.
  const hasBegun = state === "running" || startedAtMs !== earlier.startedAtMs;
  if (!hasBegun && restart.showsEarlier) return [earlier];
  // An engine shows the end of the earlier run during this one. A later end is the sign of a restart by hand.
  const hasEarlierEnd = state === "running" && (finishedAtMs ?? 0) <= (earlier.finishedAtMs ?? 0);
  const { id, labels, showsEarlier } = restart;
  const latest = { ...container, id, labels, ...(hasEarlierEnd && { finishedAtMs: undefined }) };
  return showsEarlier ? [earlier, latest] : [latest];
}
